import type { MetricsProvider } from '../../ports/metrics-provider.ts';
import { type BoundQuery, labelsOf, type Sample, type Series } from '../../rollout/model/sample.ts';
import { invalidSample } from '../samples.ts';
import { createSelectors, type Selectors } from '../scrape/counters.ts';

type Counted = BoundQuery & { readonly kind: 'counted' };

/**
 * If a new version renames the label that identifies failures, `failures` matches nothing. When all stable series have
 * that label and no canary series does, the canary's sample is invalid.
 */
export const checkingLabels = (source: MetricsProvider): MetricsProvider => {
  const selectors = createSelectors();
  return {
    ...source,
    sample: async (queries, from, to, signal) => {
      const samples = await source.sample(queries, from, to, signal);
      return samples.map((sample) => {
        const query = queries.find(({ metric, arm }) => metric === sample.metric && arm === sample.arm);
        const stable = samples.find(({ metric, arm }) => metric === sample.metric && arm === 'stable');
        if (query?.kind !== 'counted' || sample.arm !== 'canary') return sample;
        const lost = lostLabel(selectors, query, sample, stable);
        if (lost === null) return sample;
        return invalidSample(
          sample,
          `the canary's series are missing the label \`${lost}\`, which \`failures\` filters on`,
        );
      });
    },
  };
};

const lostLabel = (
  selectors: Selectors,
  { requests, failures }: Counted,
  canary: Sample,
  stable: Sample | undefined,
): string | null => {
  if (canary.kind !== 'counters' || stable?.kind !== 'counters' || canary.failures.length > 0) return null;
  const [all, failed] = [selectors(requests), selectors(failures)];
  if (!all.ok || !failed.ok || all.value.metric === null || all.value.metric !== failed.value.metric) return null;
  // Labels that `requests` also filters on must exist, or there would be no series.
  const asked = failed.value.matchers.filter(
    ({ text, matches }) => !matches('') && !all.value.matchers.some((one) => one.text === text),
  );
  const has = ({ label }: { readonly label: string }, { id }: Series): boolean => labelsOf(id).has(label);
  const lost = asked.find(
    (matcher) =>
      stable.requests.length > 0 &&
      stable.requests.every((one) => has(matcher, one)) &&
      !canary.requests.some((one) => has(matcher, one)),
  );
  return lost?.label ?? null;
};
