import type { Exposed, Labels } from '../counters.ts';

/** One of `metric_relabel_configs`, as far as scenarios need them: prometheus v3.5, model/relabel/relabel.go. */
export interface RelabelRule {
  readonly source_labels?: readonly string[] | undefined;
  /** Must match the whole value. */
  readonly regex?: string | undefined;
  readonly target_label?: string | undefined;
  readonly replacement?: string | undefined;
  readonly action?: 'replace' | 'drop' | 'labeldrop' | undefined;
}

const afterOne = (labels: Labels, rule: RelabelRule): Labels | null => {
  const { source_labels: sources = [], regex = '(.*)', target_label: target = '', replacement = '$1', action } = rule;
  const pattern = new RegExp(`^(?:${regex})$`, 's');
  if (action === 'labeldrop') return Object.fromEntries(Object.entries(labels).filter(([name]) => !pattern.test(name)));
  const value = sources.map((name) => labels[name] ?? '').join(';');
  if (!pattern.test(value)) return labels;
  if (action === 'drop') return null;
  const { [target]: _, ...others } = labels;
  const written = value.replace(pattern, replacement);
  return written === '' ? others : { ...others, [target]: written };
};

/** The same labels become the same object at every scrape, which `seriesKey` counts on to be quick. */
export const relabelling = (rules: readonly RelabelRule[]): ((found: readonly Exposed[]) => readonly Exposed[]) => {
  const known = new WeakMap<Labels, { readonly labels: Labels | null }>();
  const changed = (labels: Labels): Labels | null => {
    const before = known.get(labels);
    if (before !== undefined) return before.labels;
    const after = rules.reduce<Labels | null>((left, rule) => (left === null ? null : afterOne(left, rule)), labels);
    known.set(labels, { labels: after });
    return after;
  };
  return (found) =>
    found.flatMap(({ labels, value }) => {
      const after = changed(labels);
      return after === null ? [] : [{ labels: after, value }];
    });
};
