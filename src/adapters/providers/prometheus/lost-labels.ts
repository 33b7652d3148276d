import { type BoundQuery, parseSeriesLabels, type Sample, type Series } from '../../../base/model/sample.ts';
import type { MetricsProvider } from '../../../base/ports/metrics-provider.ts';
import { unwrapNativeHistogramCount } from '../../../base/promql/selectors.ts';
import { createInvalidMetricSample } from '../samples.ts';
import { createCachingSelectorCompiler, type SelectorCompiler } from '../scrape/counters.ts';

type CountedQuery = BoundQuery & { readonly kind: 'counted' };

/**
 * Wraps a metrics provider to detect a canary that has renamed the label on which `failures` filters. That selector
 * would then match nothing. The canary's sample is marked invalid if all of stable's series have the label and none of
 * the canary's do.
 */
export const withMissingLabelDetection = (provider: MetricsProvider): MetricsProvider => {
  const selectors = createCachingSelectorCompiler();
  return {
    ...provider,
    sample: async (queries, from, to, signal) => {
      const samples = await provider.sample(queries, from, to, signal);
      return samples.map((sample) => {
        const query = queries.find(({ metric, version }) => metric === sample.metric && version === sample.version);
        const stable = samples.find(({ metric, version }) => metric === sample.metric && version === 'stable');
        if (query?.kind !== 'counted' || sample.version !== 'canary') return sample;
        const missingLabel = findLabelMissingFromCanary(selectors, query, sample, stable);
        if (missingLabel === null) return sample;
        return createInvalidMetricSample(
          sample,
          `the canary's series are missing the label \`${missingLabel}\`, which \`failures\` filters on`,
        );
      });
    },
  };
};

const findLabelMissingFromCanary = (
  selectors: SelectorCompiler,
  { requests, failures }: CountedQuery,
  canary: Sample,
  stable: Sample | undefined,
): string | null => {
  if (canary.kind !== 'counters' || stable?.kind !== 'counters' || canary.failures.length > 0) return null;
  const [requestSelector, failureSelector] = [
    selectors(unwrapNativeHistogramCount(requests)),
    selectors(unwrapNativeHistogramCount(failures)),
  ];
  if (
    !requestSelector.ok ||
    !failureSelector.ok ||
    requestSelector.value.metric === null ||
    requestSelector.value.metric !== failureSelector.value.metric
  )
    return null;
  // Only label matchers that `failures` has and `requests` lacks are checked. If the canary lost a label that both use,
  // it would have no request series at all.
  const failureMatchers = failureSelector.value.matchers.filter(
    ({ text, matches }) =>
      !matches('') && !requestSelector.value.matchers.some((requestMatcher) => requestMatcher.text === text),
  );
  const hasLabel = ({ label }: { readonly label: string }, { id }: Series): boolean => parseSeriesLabels(id).has(label);
  const unmatched = failureMatchers.find(
    (matcher) =>
      stable.requests.length > 0 &&
      stable.requests.every((series) => hasLabel(matcher, series)) &&
      !canary.requests.some((series) => hasLabel(matcher, series)),
  );
  return unmatched?.label ?? null;
};
