import { createFinding, type Finding } from '../findings/finding.ts';
import { findPlaceholders } from '../model/placeholders.ts';
import type { Target } from '../model/plan.ts';
import type { BoundQuery, Series } from '../model/sample.ts';
import type { ConfiguredMetric, CountedSpec, LatencySpec, MetricSpec, PresetSpec } from '../model/spec.ts';
import type { MetricsProvider } from '../ports/metrics-provider.ts';
import type { Preset, PresetVariant } from '../ports/preset.ts';
import { getHttpStatusClass, HTTP_ERROR_PATTERN, isStatusLabel } from '../promql/statuses.ts';
import type { Ms } from '../util/units.ts';
import {
  AUTO_PRESET,
  buildAppCounterSelectedFinding,
  buildNoLatencyFinding,
  buildOneProtocolFinding,
  buildPresetSelectedFinding,
  formatMetricLocation,
  getSelectorMetricName,
  type PresetMiss,
  type PresetResolution,
  type PresetSummary,
  type ResolvedPresets,
  rejectAmbiguousCounters,
  rejectAutoPreset,
  rejectUnusablePreset,
} from './preset-findings.ts';

/** The label matchers with which presets select a version's pods. */
const STANDARD_POD_MATCHERS = 'namespace="{{namespace}}", pod=~"{{pods}}"';
/**
 * Alternative pod labels. The first pair comes from the most widely copied scrape configuration, and from Flagger's
 * Prometheus chart (templates/prometheus.yaml). The second appears when one metrics endpoint reports on many pods, as a
 * collector does: https://github.com/prometheus-community/helm-charts/issues/1368
 */
const ALTERNATIVE_POD_MATCHERS = [
  'kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}"',
  'exported_namespace="{{namespace}}", exported_pod=~"{{pods}}"',
];

/** All known pod label matchers, including those of the OpenTelemetry Collector and of custom scrape configurations. */
const ALL_POD_MATCHERS: readonly string[] = [
  STANDARD_POD_MATCHERS,
  ...ALTERNATIVE_POD_MATCHERS,
  'k8s_namespace_name="{{namespace}}", k8s_pod_name=~"{{pods}}"',
  'namespace="{{namespace}}", pod_name=~"{{pods}}"',
];

interface AlternativePodLabels {
  readonly pods: string;
  /**
   * Selects any preset counter with these labels. This single query shows whether the presets are worth querying one by
   * one.
   */
  readonly anyCounterSelector: string;
}

const listStandardLabelVariants = ({ variants }: Preset): readonly PresetVariant[] =>
  variants.filter(({ requests }) => requests.includes(STANDARD_POD_MATCHERS));

/** Lists the alternative labels under which the metrics provider may store stable's pods. */
const listAlternativePodLabels = (presets: readonly Preset[]): readonly AlternativePodLabels[] => {
  const names = [
    ...new Set(presets.flatMap(listStandardLabelVariants).map(({ requests }) => getSelectorMetricName(requests))),
  ];
  return names.length === 0
    ? []
    : ALTERNATIVE_POD_MATCHERS.map((pods) => ({
        pods,
        anyCounterSelector: `{__name__=~"${names.join('|')}", ${pods}}`,
      }));
};

/** Returns the pod-based presets, with the standard pod labels replaced by these alternative ones. */
const withAlternativePodLabels = (presets: readonly Preset[], { pods }: AlternativePodLabels): readonly Preset[] =>
  presets.flatMap((preset) => {
    const variants = listStandardLabelVariants(preset).map(({ requests, failures, histogram, ...rest }) => ({
      ...rest,
      requests: requests.replace(STANDARD_POD_MATCHERS, pods),
      failures: failures.replace(STANDARD_POD_MATCHERS, pods),
      histogram: histogram?.replace(STANDARD_POD_MATCHERS, pods) ?? null,
    }));
    return variants.length === 0 ? [] : [{ ...preset, variants }];
  });

// Apps name their counters freely, so no list of names is complete. The functions below discover counters from the
// metrics provider.

/**
 * Returns stable's series that match a selector, with the metric name in each id. The result is empty if the provider
 * does not respond.
 */
type SeriesBrowser = (selector: string) => Promise<readonly Series[]>;

const DEFAULT_METRIC_OPTIONS = {
  onNoData: 'wait',
  dryRun: false,
  replicaLabels: [],
  ceiling: null,
  floor: null,
  slo: null,
} as const;

export const createSeriesBrowser =
  (
    source: Pick<MetricsProvider, 'sample'>,
    bind: (metrics: readonly MetricSpec[]) => readonly BoundQuery[],
    { now, signal }: { readonly now: Ms; readonly signal: AbortSignal },
  ): SeriesBrowser =>
  async (selector) => {
    const queries = bind([
      { kind: 'counted', name: selector, requests: selector, failures: selector, ...DEFAULT_METRIC_OPTIONS },
    ]);
    const namedQueries = queries.map((query) => ({ ...query, named: true as const }));
    const samples = await source.sample(namedQueries, now, now, signal);
    return samples.flatMap((sample) => (sample.kind === 'counters' ? sample.requests : []));
  };

/** A counter of stable's pods that has an HTTP status label. */
interface AppCounter extends PresetVariant {
  /**
   * True if the name shows that the counter counts incoming requests. A counter of outgoing requests might not reveal a
   * bad version.
   */
  readonly countsIncomingRequests: boolean;
}

const REQUEST_COUNTER_NAME_PATTERN = '.*(http|request|response).*_(total|count)|.*([cC]ode|[sS]tatus)(_total)?';
/** Metric and label names are restricted to safe characters, because they are inserted into queries and messages. */
const SAFE_PROMETHEUS_NAME = /^[A-Za-z_]\w{0,119}$/;
/** Matches counters of outgoing calls, scrapes, sizes and failures only, which cannot serve as a request total. */
const UNRELATED_COUNTER_NAME =
  /client|outgoing|outbound|egress|upstream|external|promhttp|size|bytes|active|error|fail|exception/i;
const INCOMING_COUNTER_NAME = /^(?:https?_)?(?:requests?|responses?)_|(?:^|_)(?:server|incoming|inbound)_/;

export const discoverAppCounters = async (
  browse: SeriesBrowser,
  deployment: string,
): Promise<readonly AppCounter[]> => {
  for (const pods of ALL_POD_MATCHERS) {
    const counters = extractAppCounters(
      await browse(`{__name__=~"${REQUEST_COUNTER_NAME_PATTERN}", ${pods}}`),
      pods,
      deployment,
    );
    if (counters.length > 0) return counters;
  }
  return [];
};

type Labels = Readonly<Record<string, string>>;

const extractAppCounters = (series: readonly Series[], pods: string, deployment: string): readonly AppCounter[] => {
  const labelSets = series.map(({ id }): Labels => Object.fromEntries(JSON.parse(id) as [string, string][]));
  const names = [...new Set(labelSets.map((labels) => labels['__name__'] ?? ''))]
    .filter((name) => SAFE_PROMETHEUS_NAME.test(name) && !UNRELATED_COUNTER_NAME.test(stripAppPrefix(name, deployment)))
    .sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
  return names.flatMap((name) => {
    const status = findStatusLabelWithSuccesses(labelSets.filter((labels) => labels['__name__'] === name));
    if (status === undefined) return [];
    return {
      calls: 'http',
      requests: `${name}{${pods}, ${status}!=""}`,
      failures: `${name}{${pods}, ${status}=~"${HTTP_ERROR_PATTERN}"}`,
      ...findMatchingHistogram(name, names, pods),
      countsIncomingRequests:
        /_(?:total|count)$/.test(name) && INCOMING_COUNTER_NAME.test(stripAppPrefix(name, deployment)),
    };
  });
};

const stripAppPrefix = (name: string, deployment: string): string => {
  const prefix = `${deployment.replaceAll(/\W/g, '_')}_`;
  return name.startsWith(prefix) ? name.slice(prefix.length) : name;
};

/** Finds a status label that has a 2xx or 3xx value. A counter without successes does not count all requests. */
const findStatusLabelWithSuccesses = (labelSets: readonly Labels[]): string | undefined =>
  labelSets
    .flatMap((labels) => Object.entries(labels))
    .find(
      ([label, value]) =>
        SAFE_PROMETHEUS_NAME.test(label) && isStatusLabel(label) && [2, 3].includes(getHttpStatusClass(value) ?? 0),
    )?.[0];

/** Finds the latency histogram whose name has the same prefix as the counter. */
const findMatchingHistogram = (
  name: string,
  names: readonly string[],
  pods: string,
): Pick<PresetVariant, 'histogram' | 'unit'> => {
  const getNamePrefix = (metricName: string): string => metricName.replace(/(?:request|response).*/, '');
  const durationCounter = [name, ...names].find(
    (metricName) =>
      /_(?:s|secs?|seconds|ms|millis|milliseconds)_count$/.test(metricName) &&
      getNamePrefix(metricName) === getNamePrefix(name),
  );
  return durationCounter === undefined
    ? { histogram: null, unit: null }
    : {
        histogram: `${durationCounter.replace(/_count$/, '_bucket')}{${pods}}`,
        unit: /_s[a-z]*_count$/.test(durationCounter) ? 's' : 'ms',
      };
};

/**
 * Returns whether the metrics provider has data for stable. A `metric-not-found` finding means no. A finding that
 * `allow` accepts means that the data would not show failures. Any other finding means that the query failed or the
 * data is unusable.
 */
export type MetricProbe = (metric: MetricSpec) => Promise<boolean | Finding>;

/**
 * Resolves each `preset` to counter and latency metrics that have data for stable. `auto` takes the first preset that
 * has data and distinguishes the versions, and a note says which. `ceiling`, `floor` and `slo` apply to failures only.
 * A preset that cannot distinguish the versions is rejected. Queries run in sequence, and stop once the provider is
 * unreachable.
 */
export const resolvePresets = async (
  configuredMetrics: readonly ConfiguredMetric[],
  presets: readonly Preset[],
  target: Target,
  probe: MetricProbe,
  browse: SeriesBrowser = async () => [],
): Promise<ResolvedPresets> => {
  const metrics: MetricSpec[] = [];
  const findings: Finding[] = [];
  const probeForData: MetricProbe = async (metric) => {
    const probeResult = await probe(metric);
    return typeof probeResult === 'object' &&
      probeResult.code === 'metric-not-found' &&
      !isMissingStatusFinding(probeResult)
      ? false
      : probeResult;
  };
  for (const spec of configuredMetrics) {
    if (spec.kind !== 'preset') {
      metrics.push(spec);
      continue;
    }
    const resolution = await resolvePreset(spec, presets, target, probeForData, browse);
    metrics.push(...resolution.metrics);
    findings.push(...resolution.findings);
    if (resolution.isUnreachable) break;
  }
  return { metrics, findings: [...findings, ...checkDuplicateMetricNames(metrics)] };
};

const CUSTOM_HISTOGRAM_ADVICE = 'For latency, add a metric with your own `histogram`.';

const isMissingStatusFinding = ({ allow }: Finding): boolean => allow !== undefined;

const resolvePreset = async (
  spec: PresetSpec,
  presets: readonly Preset[],
  target: Target,
  probe: MetricProbe,
  browse: SeriesBrowser,
): Promise<PresetResolution> => {
  const isAuto = spec.preset === AUTO_PRESET;
  const candidates = isAuto ? presets : presets.filter(({ name }) => name === spec.preset);
  const standardResult = await resolveFirstPresetWithData(spec, candidates, target, probe, browse);
  if (!Array.isArray(standardResult)) return standardResult;
  for (const labels of listAlternativePodLabels(candidates)) {
    const selectors = { requests: labels.anyCounterSelector, failures: labels.anyCounterSelector };
    if ((await probe(buildErrorRateMetric(spec, spec.name, selectors, target))) !== true) continue;
    const alternativeResult = await resolveFirstPresetWithData(
      spec,
      withAlternativePodLabels(candidates, labels),
      target,
      probe,
      browse,
    );
    if (!Array.isArray(alternativeResult)) return alternativeResult;
  }
  if (!isAuto) return rejectUnusablePreset(spec, presets, standardResult[0] ?? null);
  return (await resolveFromAppCounters(spec, target, probe, browse)) ?? rejectAutoPreset(spec, standardResult);
};

/**
 * Resolves `preset: auto` from the app's own counters if no preset matches. Returns null if stable's pods have no
 * counter with a status label.
 */
const resolveFromAppCounters = async (
  spec: PresetSpec,
  target: Target,
  probe: MetricProbe,
  browse: SeriesBrowser,
): Promise<PresetResolution | null> => {
  const counters = detectRouteProtocols(target) === 'grpc' ? [] : await discoverAppCounters(browse, target.deployment);
  const variant = counters.find(({ countsIncomingRequests }) => countsIncomingRequests);
  if (variant === undefined) return rejectAmbiguousCounters(spec, counters);
  const preset = { name: 'http', advice: CUSTOM_HISTOGRAM_ADVICE };
  return buildPresetMetrics(spec, { preset, variant }, target, probe, buildAppCounterSelectedFinding(spec, variant));
};

/** Returns the metrics of the first preset that has data, or else the reason why each preset is unusable. */
const resolveFirstPresetWithData = async (
  spec: PresetSpec,
  candidates: readonly Preset[],
  target: Target,
  probe: MetricProbe,
  browse: SeriesBrowser,
): Promise<PresetResolution | PresetMiss[]> => {
  const misses: PresetMiss[] = [];
  for (const preset of candidates) {
    const outcome = await findPresetVariantWithData(spec, preset, target, probe);
    if (outcome.kind === 'unasked') return { metrics: [], findings: [outcome.finding], isUnreachable: true };
    if (outcome.kind === 'found') return buildMetricsWithAppHistogram(spec, outcome, target, probe, browse);
    misses.push(outcome);
  }
  return misses;
};

interface PresetMatch {
  readonly kind: 'found';
  readonly preset: Preset;
  readonly variant: PresetVariant;
}

/** Finds the first variant of a preset that has data for stable. */
const findPresetVariantWithData = async (
  spec: PresetSpec,
  preset: Preset,
  target: Target,
  probe: MetricProbe,
): Promise<PresetMatch | PresetMiss | { readonly kind: 'unasked'; readonly finding: Finding }> => {
  const inseparableReason = explainInseparablePreset(preset, target);
  // An explicitly named preset always reports why it cannot distinguish the versions. With `auto`, a preset without
  // variants reports it only if the provider has its series.
  if (inseparableReason !== null && (spec.preset !== AUTO_PRESET || preset.variants.length > 0))
    return { kind: 'blended', preset, why: inseparableReason };
  const variants = preset.variants.filter((variant) => explainUnsuitableVariant(variant, target) === null);
  const noStatusReasons: string[] = [];
  for (const variant of variants) {
    const probeResult = await probe(buildErrorRateMetric(spec, spec.name, variant, target));
    if (typeof probeResult === 'object' && !isMissingStatusFinding(probeResult))
      return { kind: 'unasked', finding: probeResult };
    if (typeof probeResult === 'object') noStatusReasons.push(probeResult.message.replace(/\.$/, ''));
    else if (probeResult) return { kind: 'found', preset, variant };
  }
  const { blended } = preset;
  const counters = [...new Set(variants.map(({ requests }) => getSelectorMetricName(requests)))];
  if (blended === null) return { kind: 'empty', preset, counters, noStatusReasons };
  const selectors = { requests: blended.requests, failures: blended.requests };
  const probeResult = await probe(buildErrorRateMetric(spec, spec.name, selectors, target));
  if (typeof probeResult === 'object') return { kind: 'unasked', finding: probeResult };
  return probeResult
    ? { kind: 'blended', preset, why: blended.why }
    : { kind: 'empty', preset, counters, noStatusReasons };
};

/**
 * Explains why none of a preset's metrics can distinguish canary from stable for this target. Returns null if one can.
 */
export const explainInseparablePreset = (preset: Preset, target: Target): string | null => {
  if (preset.variants.length === 0)
    return preset.blended?.why ?? `${preset.title} does not break down its metrics by version`;
  const reasons = preset.variants.map((variant) => explainUnsuitableVariant(variant, target));
  return reasons.includes(null) ? null : [...new Set(reasons)].join('; ');
};

const explainUnsuitableVariant = (variant: PresetVariant, target: Target): string | null => {
  const placeholders = findPlaceholders(variant.requests).map(({ name }) => name);
  const isByService = !placeholders.includes('pods') && !placeholders.includes('deployment');
  if (isByService && target.subsets !== undefined)
    return `requests are counted per Service, and Service ${target.service} also selects other workloads' pods`;
  if (isByService && (target.canaryService === null || target.selectors !== undefined)) {
    return target.service === null
      ? 'requests are counted per Service, and the workload has no Service'
      : `requests are counted per Service, and both versions are behind Service ${target.service}`;
  }
  return detectRouteProtocols(target) === 'grpc' && variant.calls === 'http'
    ? 'the metrics do not show which gRPC calls failed'
    : null;
};

/**
 * Returns the routes' protocols. An HTTPRoute or a workload without a route may carry gRPC too, so the result is then
 * `open` and the metrics decide.
 */
const detectRouteProtocols = ({ routes }: Target): 'grpc' | 'both' | 'open' => {
  const grpcRouteCount = routes.filter(({ kind }) => kind === 'GRPCRoute').length;
  if (grpcRouteCount === 0) return 'open';
  return grpcRouteCount === routes.length ? 'grpc' : 'both';
};

const buildPresetMetrics = async (
  spec: PresetSpec,
  { preset, variant }: { readonly preset: PresetSummary; readonly variant: PresetVariant },
  target: Target,
  probe: MetricProbe,
  selectionFinding: Finding = buildPresetSelectedFinding(spec, preset, variant),
): Promise<PresetResolution> => {
  // A metric without its own `name` is named after the preset.
  const name = spec.name === AUTO_PRESET ? preset.name : spec.name;
  const latency = buildLatencyMetric(spec, `${name}: latency`, variant, target);
  const probeResult = latency === null ? false : await probe(latency);
  if (typeof probeResult === 'object') return { metrics: [], findings: [probeResult], isUnreachable: true };
  const notes = [
    ...(spec.preset === AUTO_PRESET ? [selectionFinding] : []),
    ...(detectRouteProtocols(target) === 'both' && variant.calls !== 'any'
      ? [buildOneProtocolFinding(spec, preset, variant.calls)]
      : []),
  ];
  if (latency !== null && probeResult) {
    const metrics = [buildErrorRateMetric(spec, `${name}: failures`, variant, target), latency];
    return { metrics, findings: notes, isUnreachable: false };
  }
  const metrics = [buildErrorRateMetric(spec, name, variant, target)];
  return { metrics, findings: [...notes, buildNoLatencyFinding(spec, preset, variant)], isUnreachable: false };
};

/**
 * Builds a preset's metrics, falling back to the app's own histogram, which may have a non-standard name. The preset's
 * advice on scraping is replaced, because the pods are evidently scraped.
 */
const buildMetricsWithAppHistogram = async (
  spec: PresetSpec,
  match: PresetMatch,
  target: Target,
  probe: MetricProbe,
  browse: SeriesBrowser,
): Promise<PresetResolution> => {
  if (match.preset.kind !== 'application') return buildPresetMetrics(spec, match, target, probe);
  const { variant } = match;
  const preset = { name: match.preset.name, advice: CUSTOM_HISTOGRAM_ADVICE };
  const standardResult = await buildPresetMetrics(spec, { preset, variant }, target, probe);
  if (standardResult.metrics.length !== 1) return standardResult;
  const counters = await discoverAppCounters(browse, target.deployment);
  const appCounter = counters.find(
    ({ requests }) => getSelectorMetricName(requests) === getSelectorMetricName(variant.requests),
  );
  if (appCounter?.histogram == null) return standardResult;
  const variantWithHistogram = { ...variant, histogram: appCounter.histogram, unit: appCounter.unit };
  return buildPresetMetrics(spec, { preset, variant: variantWithHistogram }, target, probe);
};

const checkDuplicateMetricNames = (metrics: readonly MetricSpec[]): readonly Finding[] => {
  const names = metrics.map(({ name }) => name);
  const duplicateNames = [...new Set(names.filter((name, index) => names.indexOf(name) !== index))];
  return duplicateNames.map((name) =>
    createFinding(
      'metrics-duplicate-name',
      formatMetricLocation({ name }),
      'Two metrics have this name.',
      'Give the preset a different `name`.',
    ),
  );
};

// The functions below build the metrics for one variant of a preset.

/** The initial signals of a preset's metric. `preset-signals.ts` completes them from stable's series. */
const EMPTY_SIGNALS = {
  statusLabel: null,
  podLabel: null,
  routeLabels: [],
  routes: [],
  probes: [],
  scrapes: 'not-counted',
  baseline: [],
} as const;

type SharedMetricOptions = Pick<CountedSpec, 'onNoData' | 'dryRun' | 'replicaLabels' | 'signals'>;

const getSharedMetricOptions = ({ onNoData, dryRun, replicaLabels, off = [] }: PresetSpec): SharedMetricOptions => ({
  onNoData,
  dryRun,
  replicaLabels,
  signals: { ...EMPTY_SIGNALS, off },
});

const buildErrorRateMetric = (
  spec: PresetSpec,
  name: string,
  { canary, unanswered, ...stable }: Pick<PresetVariant, 'requests' | 'failures' | 'canary' | 'unanswered'>,
  target: Target,
): CountedSpec => {
  const statuses =
    unanswered === undefined || spec.off?.includes('unanswered')
      ? HTTP_ERROR_PATTERN
      : `${HTTP_ERROR_PATTERN}|${unanswered}`;
  const buildVersionSelectors = ({ requests, failures }: Pick<PresetVariant, 'requests' | 'failures'>) => ({
    requests: expandRoutePlaceholders(requests, target),
    failures: expandRoutePlaceholders(failures.replace(`"${HTTP_ERROR_PATTERN}"`, `"${statuses}"`), target),
  });
  const { ceiling, floor, slo } = spec;
  const canaryOverride = canary === undefined ? {} : { canary: buildVersionSelectors(canary) };
  return {
    kind: 'counted',
    name,
    ...getSharedMetricOptions(spec),
    ceiling,
    floor,
    slo,
    ...buildVersionSelectors(stable),
    ...canaryOverride,
  };
};

const buildLatencyMetric = (
  spec: PresetSpec,
  name: string,
  variant: PresetVariant,
  target: Target,
): LatencySpec | null => {
  if (variant.histogram === null) return null;
  const { canary, unit } = variant;
  const needsConversionToMs = spec.boundUnit === 's' && unit === 'ms';
  const bound = needsConversionToMs && spec.bound !== null ? Number((spec.bound * 1000).toPrecision(12)) : spec.bound;
  const histogram = expandRoutePlaceholders(variant.histogram, target);
  const canaryOverride =
    canary?.histogram == null ? {} : { canaryHistogram: expandRoutePlaceholders(canary.histogram, target) };
  const limits = { ceiling: null, floor: null, slo: null };
  return {
    kind: 'latency',
    name,
    ...getSharedMetricOptions(spec),
    ...limits,
    histogram,
    ...canaryOverride,
    bound,
    unit,
  };
};

/**
 * Expands `{{route}}` and its namespace to match every route of the rollout. Route names need no regex escaping,
 * because their only special character is the dot.
 */
const expandRoutePlaceholders = (selector: string, { routes, namespace }: Target): string => {
  const namespaces = [...new Set(routes.map((route) => route.namespace))].join('|');
  const namespacedSelector = [namespace, ''].includes(namespaces)
    ? selector
    : selector.replace(ROUTE_NAMESPACE_PLACEHOLDER, namespaces.includes('|') ? `(${namespaces})` : namespaces);
  return routes.length < 2
    ? namespacedSelector
    : namespacedSelector.replaceAll(
        '{{route}}',
        routes.map(({ name }) => name.replace(/[^A-Za-z0-9-]/g, '.')).join('|'),
      );
};

const ROUTE_NAMESPACE_PLACEHOLDER = /\{\{namespace\}\}(?=[^{]*\{\{route\}\})/g;
