import type { ExposedSample, Labels } from '../counters.ts';
import { getCachedSeriesKey } from './samples.ts';

/**
 * An entry of `metric_relabel_configs`, with the fields that the scenarios need (prometheus v3.5,
 * model/relabel/relabel.go).
 */
export interface RelabelRule {
  readonly source_labels?: readonly string[] | undefined;
  /** The regular expression must match the whole value. */
  readonly regex?: string | undefined;
  readonly target_label?: string | undefined;
  readonly replacement?: string | undefined;
  readonly action?: 'replace' | 'drop' | 'labeldrop' | undefined;
}

const applyRelabelRule = (labels: Labels, rule: RelabelRule): Labels | null => {
  const { source_labels: sources = [], regex = '(.*)', target_label: target = '', replacement = '$1', action } = rule;
  const pattern = new RegExp(`^(?:${regex})$`, 's');
  if (action === 'labeldrop') return Object.fromEntries(Object.entries(labels).filter(([name]) => !pattern.test(name)));
  const value = sources.map((name) => labels[name] ?? '').join(';');
  if (!pattern.test(value)) return labels;
  if (action === 'drop') return null;
  const { [target]: _, ...others } = labels;
  const newValue = value.replace(pattern, replacement);
  return newValue === '' ? others : { ...others, [target]: newValue };
};

/** Returns the same relabelled object at every scrape, because series keys are cached by object identity. */
export const createRelabeller = (
  rules: readonly RelabelRule[],
): ((samples: readonly ExposedSample[]) => readonly ExposedSample[]) => {
  const cache = new WeakMap<Labels, { readonly labels: Labels | null }>();
  const relabel = (labels: Labels): Labels | null => {
    const cached = cache.get(labels);
    if (cached !== undefined) return cached.labels;
    const relabelled = rules.reduce<Labels | null>(
      (current, rule) => (current === null ? null : applyRelabelRule(current, rule)),
      labels,
    );
    cache.set(labels, { labels: relabelled });
    return relabelled;
  };
  // The rules imitate another metrics library. If that lacks a label, it exports the sum over the label's values.
  return (samples) => {
    const samplesBySeries = new Map<string, ExposedSample>();
    for (const sample of samples) {
      const labels = relabel(sample.labels);
      if (labels === null) continue;
      const key = getCachedSeriesKey(labels);
      samplesBySeries.set(key, { labels, value: sample.value + (samplesBySeries.get(key)?.value ?? 0) });
    }
    return [...samplesBySeries.values()];
  };
};
