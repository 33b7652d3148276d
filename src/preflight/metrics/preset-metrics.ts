// Builds the error rate and latency metrics for one of a preset's alternative sets of metric and label names.

import type { CountedSpec, LatencySpec, PresetSpec } from '../../base/model/metric-spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { Preset, PresetVariant } from '../../base/ports/preset.ts';
import { toNativeHistogramCount } from '../../base/promql/selectors.ts';
import { HTTP_ERROR_PATTERN } from '../../base/promql/statuses.ts';

/**
 * The defaults for how a preset's series are interpreted: their status, pod and route labels, health probes and
 * baseline. `preset-signals.ts` fills them in from stable's series.
 */
export const EMPTY_SIGNALS = {
  statusLabel: null,
  podLabel: null,
  routeLabels: [],
  busiestRoutes: [],
  probes: [],
  scrapeCounting: 'not-counted',
  baselineFailureRatios: [],
} as const;

type SharedMetricOptions = Pick<CountedSpec, 'onNoData' | 'dryRun' | 'replicaLabels' | 'signals'>;

const getSharedMetricOptions = (
  { onNoData, dryRun, replicaLabels, disabledChecks = [] }: PresetSpec,
  { deletesSeriesByService }: Pick<PresetVariant, 'deletesSeriesByService'>,
): SharedMetricOptions => ({
  onNoData,
  dryRun,
  replicaLabels,
  signals: { ...EMPTY_SIGNALS, disabledChecks, ...(deletesSeriesByService && { deletesSeriesByService }) },
});

export const buildErrorRateMetric = (
  spec: PresetSpec,
  name: string,
  variant: Pick<PresetVariant, 'requests' | 'failures' | 'canary' | 'unansweredStatus' | 'deletesSeriesByService'>,
  target: Target,
): CountedSpec => {
  const { canary, unansweredStatus } = variant;
  const statuses =
    unansweredStatus === undefined || spec.disabledChecks?.includes('unanswered')
      ? HTTP_ERROR_PATTERN
      : `${HTTP_ERROR_PATTERN}|${unansweredStatus}`;
  const buildVersionSelectors = ({ requests, failures }: Pick<PresetVariant, 'requests' | 'failures'>) => ({
    requests: expandRoutePlaceholders(requests, target),
    failures: expandRoutePlaceholders(failures.replace(`"${HTTP_ERROR_PATTERN}"`, `"${statuses}"`), target),
  });
  const { ceiling, floor, slo } = spec;
  const canaryOverride = canary === undefined ? {} : { canarySelectors: buildVersionSelectors(canary) };
  return {
    kind: 'counted',
    name,
    ...getSharedMetricOptions(spec, variant),
    ceiling,
    floor,
    slo,
    ...buildVersionSelectors(variant),
    ...canaryOverride,
  };
};

/** Builds a metric that only tests whether a selector has series. */
export const buildSeriesProbe = (spec: PresetSpec, selector: string, target: Target): CountedSpec =>
  buildErrorRateMetric(spec, spec.name, { requests: selector, failures: selector }, target);

export const narrowSelector = (selector: string, matcher: string): string => `${selector.slice(0, -1)}, ${matcher}}`;

/** Returns an app's preset with the variants that read a histogram's `_count`, changed to read a native histogram. */
export const withNativeHistogramCounts = (preset: Preset): Preset => {
  const toNativeCount = (selector: string): string => toNativeHistogramCount(selector.replace('_count{', '{'));
  const variants = preset.variants
    .filter(({ requests }) => requests.includes('_count{'))
    .map((variant) => ({
      ...variant,
      requests: toNativeCount(variant.requests),
      failures: toNativeCount(variant.failures),
    }));
  return { ...preset, variants };
};

/** The suffix that replaces `_bucket` in a metric's name, for each form without classic buckets. */
const SUFFIX_BY_FORM = { summary: '_count', native: '' } as const;

export const buildLatencyMetric = (
  spec: PresetSpec,
  name: string,
  variant: PresetVariant,
  target: Target,
  form?: LatencySpec['form'],
): LatencySpec | null => {
  if (variant.histogram === null) return null;
  const toSelector = (buckets: string): string =>
    expandRoutePlaceholders(
      form === undefined ? buckets : buckets.replace('_bucket{', `${SUFFIX_BY_FORM[form]}{`),
      target,
    );
  const { canary, latencyUnit } = variant;
  const needsConversionToMs = spec.boundUnit === 's' && latencyUnit === 'ms';
  const bound = needsConversionToMs && spec.bound !== null ? Number((spec.bound * 1000).toPrecision(12)) : spec.bound;
  const histogram = toSelector(variant.histogram);
  const canaryOverride = canary?.histogram == null ? {} : { canaryHistogram: toSelector(canary.histogram) };
  const limits = { ceiling: null, floor: null, slo: null };
  return {
    kind: 'latency',
    name,
    ...getSharedMetricOptions(spec, variant),
    ...limits,
    histogram,
    ...canaryOverride,
    ...(form && { form }),
    bound,
    unit: latencyUnit,
  };
};

/**
 * Expands `{{route}}` and its namespace to match every route of the rollout. Route names need no regex escaping,
 * because their only special character is the dot.
 */
const expandRoutePlaceholders = (selector: string, { routes, namespace }: Target): string => {
  let expandedSelector = selector;
  const namespaces = [...new Set(routes.map((route) => route.namespace))].join('|');
  if (namespaces !== namespace && namespaces !== '') {
    const namespacePattern = namespaces.includes('|') ? `(${namespaces})` : namespaces;
    expandedSelector = expandedSelector.replace(ROUTE_NAMESPACE_PLACEHOLDER, namespacePattern);
  }
  if (routes.length > 1) {
    const namePattern = routes.map(({ name }) => name.replace(/[^A-Za-z0-9-]/g, '.')).join('|');
    expandedSelector = expandedSelector.replaceAll('{{route}}', namePattern);
  }
  return expandedSelector;
};

const ROUTE_NAMESPACE_PLACEHOLDER = /\{\{namespace\}\}(?=[^{]*\{\{route\}\})/g;
