import { type Finding, finding } from '../findings/finding.ts';
import type { MetricsProvider } from '../ports/metrics-provider.ts';
import type { Preset, PresetVariant } from '../ports/preset.ts';
import { HTTP_ERRORS, isStatusLabel, statusClass } from '../promql/statuses.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { BoundQuery, Series } from '../rollout/model/sample.ts';
import type { AskedMetric, CountedSpec, LatencySpec, MetricSpec, PresetSpec } from '../rollout/model/spec.ts';
import type { Ms } from '../util/units.ts';
import {
  AUTO,
  chosenFinding,
  metricOf,
  type Named,
  noLatency,
  nothingFound,
  notUsable,
  onlyHalf,
  ownChosen,
  ownUnclear,
  type Polled,
  type Resolved,
  type ResolvedPresets,
  whereOf,
} from './preset-findings.ts';

/** As presets of pods select them. */
const USUAL = 'namespace="{{namespace}}", pod=~"{{pods}}"';
/**
 * The first are those of the scrape configuration that most people copy, and of Flagger's Prometheus (its chart,
 * templates/prometheus.yaml). The others come where one page tells of many pods, as a collector's does:
 * https://github.com/prometheus-community/helm-charts/issues/1368.
 */
const OTHERS = [
  'kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}"',
  'exported_namespace="{{namespace}}", exported_pod=~"{{pods}}"',
];

/** Also those of OpenTelemetry's collector, and of scrape configurations that people have written themselves. */
const POD_LABELS: readonly string[] = [
  USUAL,
  ...OTHERS,
  'k8s_namespace_name="{{namespace}}", k8s_pod_name=~"{{pods}}"',
  'namespace="{{namespace}}", pod_name=~"{{pods}}"',
];

interface OtherLabels {
  readonly pods: string;
  /** Any counter of the presets by these labels: one question tells whether the others are worth asking. */
  readonly any: string;
}

const usualOf = ({ variants }: Preset): readonly PresetVariant[] =>
  variants.filter(({ requests }) => requests.includes(USUAL));

/** Alternative labels under which the provider may have stable's pods. */
const byOtherLabels = (presets: readonly Preset[]): readonly OtherLabels[] => {
  const names = [...new Set(presets.flatMap(usualOf).map(({ requests }) => metricOf(requests)))];
  return names.length === 0 ? [] : OTHERS.map((pods) => ({ pods, any: `{__name__=~"${names.join('|')}", ${pods}}` }));
};

/** The presets of pods, with other labels in the place of the usual ones. */
const asOtherLabels = (presets: readonly Preset[], { pods }: OtherLabels): readonly Preset[] =>
  presets.flatMap((preset) => {
    const variants = usualOf(preset).map(({ requests, failures, histogram, ...rest }) => ({
      ...rest,
      requests: requests.replace(USUAL, pods),
      failures: failures.replace(USUAL, pods),
      histogram: histogram?.replace(USUAL, pods) ?? null,
    }));
    return variants.length === 0 ? [] : [{ ...preset, variants }];
  });

// Apps name their counters as they like, so that no list of names is ever complete: here the source says what there is.

/** Stable's series that a selector matches, with the metric name in the id. Empty if the provider does not respond. */
type Browse = (selector: string) => Promise<readonly Series[]>;

const PLAINLY = { onNoData: 'wait', dryRun: false, replicaLabels: [], ceiling: null, floor: null, slo: null } as const;

export const browsing =
  (
    source: Pick<MetricsProvider, 'sample'>,
    bind: (metrics: readonly MetricSpec[]) => readonly BoundQuery[],
    { now, signal }: { readonly now: Ms; readonly signal: AbortSignal },
  ): Browse =>
  async (selector) => {
    const queries = bind([{ kind: 'counted', name: selector, requests: selector, failures: selector, ...PLAINLY }]);
    const named = queries.map((query) => ({ ...query, named: true as const }));
    const samples = await source.sample(named, now, now, signal);
    return samples.flatMap((sample) => (sample.kind === 'counters' ? sample.requests : []));
  };

/** Something of stable's pods that counts by the status of HTTP. */
interface OwnCounter extends PresetVariant {
  /** By its name it counts what the app answers. Another may count what the app asks of others, and show no bad version. */
  readonly isServed: boolean;
}

const COUNTERS = '.*(http|request|response).*_(total|count)|.*([cC]ode|[sS]tatus)(_total)?';
/** Names become part of queries and messages. */
const PLAIN = /^[A-Za-z_]\w{0,119}$/;
/** Calls to others, scrapes, sizes, and counters of failures alone. */
const OF_OTHER_THINGS =
  /client|outgoing|outbound|egress|upstream|external|promhttp|size|bytes|active|error|fail|exception/i;
const SERVED = /^(?:https?_)?(?:requests?|responses?)_|(?:^|_)(?:server|incoming|inbound)_/;

export const ownCounters = async (browse: Browse, deployment: string): Promise<readonly OwnCounter[]> => {
  for (const pods of POD_LABELS) {
    const found = countersIn(await browse(`{__name__=~"${COUNTERS}", ${pods}}`), pods, deployment);
    if (found.length > 0) return found;
  }
  return [];
};

type Labels = Readonly<Record<string, string>>;

const countersIn = (series: readonly Series[], pods: string, deployment: string): readonly OwnCounter[] => {
  const all = series.map(({ id }): Labels => Object.fromEntries(JSON.parse(id) as [string, string][]));
  const names = [...new Set(all.map((labels) => labels['__name__'] ?? ''))]
    .filter((name) => PLAIN.test(name) && !OF_OTHER_THINGS.test(withoutApp(name, deployment)))
    .sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
  return names.flatMap((name) => {
    const status = statusLabel(all.filter((labels) => labels['__name__'] === name));
    if (status === undefined) return [];
    return {
      calls: 'http',
      requests: `${name}{${pods}, ${status}!=""}`,
      failures: `${name}{${pods}, ${status}=~"${HTTP_ERRORS}"}`,
      ...timesOf(name, names, pods),
      isServed: /_(?:total|count)$/.test(name) && SERVED.test(withoutApp(name, deployment)),
    };
  });
};

const withoutApp = (name: string, deployment: string): string => {
  const prefix = `${deployment.replaceAll(/\W/g, '_')}_`;
  return name.startsWith(prefix) ? name.slice(prefix.length) : name;
};

/** One in which some requests went well: where none did, it is no counter of all of them. */
const statusLabel = (all: readonly Labels[]): string | undefined =>
  all
    .flatMap((labels) => Object.entries(labels))
    .find(
      ([label, value]) => PLAIN.test(label) && isStatusLabel(label) && [2, 3].includes(statusClass(value) ?? 0),
    )?.[0];

/** The histogram that begins as the counter does. */
const timesOf = (name: string, names: readonly string[], pods: string): Pick<PresetVariant, 'histogram' | 'unit'> => {
  const stem = (one: string): string => one.replace(/(?:request|response).*/, '');
  const timer = [name, ...names].find(
    (one) => /_(?:s|secs?|seconds|ms|millis|milliseconds)_count$/.test(one) && stem(one) === stem(name),
  );
  return timer === undefined
    ? { histogram: null, unit: null }
    : {
        histogram: `${timer.replace(/_count$/, '_bucket')}{${pods}}`,
        unit: /_s[a-z]*_count$/.test(timer) ? 's' : 'ms',
      };
};

/**
 * Whether the provider has data of stable for a metric. `metric-not-found` means no. A finding that `allow` accepts
 * means that the data would not show failures. Any other finding means that the query failed or the data is unusable.
 */
export type Probe = (metric: MetricSpec) => Promise<boolean | Finding>;

/**
 * Resolves each `preset` to counter and latency metrics that have data for stable. `auto` takes the first preset that
 * has data and distinguishes the versions, and a note says which. `ceiling`, `floor` and `slo` apply to failures only.
 * A preset that cannot distinguish the versions is rejected. Queries run in sequence, and stop once the provider is
 * unreachable.
 */
export const resolvePresets = async (
  asked: readonly AskedMetric[],
  presets: readonly Preset[],
  target: Target,
  probe: Probe,
  browse: Browse = async () => [],
): Promise<ResolvedPresets> => {
  const metrics: MetricSpec[] = [];
  const findings: Finding[] = [];
  const ask: Probe = async (metric) => {
    const answer = await probe(metric);
    return typeof answer === 'object' && answer.code === 'metric-not-found' && !isBlind(answer) ? false : answer;
  };
  for (const spec of asked) {
    if (spec.kind !== 'preset') {
      metrics.push(spec);
      continue;
    }
    const resolved = await resolveOne(spec, presets, target, ask, browse);
    metrics.push(...resolved.metrics);
    findings.push(...resolved.findings);
    if (resolved.isUnreachable) break;
  }
  return { metrics, findings: [...findings, ...repeatedNames(metrics)] };
};

const OWN_HISTOGRAM = 'For latency, add a metric with your own `histogram`.';

const isBlind = ({ allow }: Finding): boolean => allow !== undefined;

const resolveOne = async (
  spec: PresetSpec,
  presets: readonly Preset[],
  target: Target,
  probe: Probe,
  browse: Browse,
): Promise<Resolved> => {
  const isAuto = spec.preset === AUTO;
  const candidates = isAuto ? presets : presets.filter(({ name }) => name === spec.preset);
  const usual = await probePresets(spec, candidates, target, probe, browse);
  if (!Array.isArray(usual)) return usual;
  for (const labels of byOtherLabels(candidates)) {
    const selectors = { requests: labels.any, failures: labels.any };
    if ((await probe(countedOf(spec, spec.name, selectors, target))) !== true) continue;
    const other = await probePresets(spec, asOtherLabels(candidates, labels), target, probe, browse);
    if (!Array.isArray(other)) return other;
  }
  if (!isAuto) return notUsable(spec, presets, usual[0] ?? null);
  return (await byOwnCounter(spec, target, probe, browse)) ?? nothingFound(spec, usual);
};

/** Where no preset knows the names. null: stable's pods count nothing by a status. */
const byOwnCounter = async (
  spec: PresetSpec,
  target: Target,
  probe: Probe,
  browse: Browse,
): Promise<Resolved | null> => {
  const counters = callsOf(target) === 'grpc' ? [] : await ownCounters(browse, target.deployment);
  const variant = counters.find(({ isServed }) => isServed);
  if (variant === undefined) return ownUnclear(spec, counters);
  const preset = { name: 'http', advice: OWN_HISTOGRAM };
  return withLatency(spec, { preset, variant }, target, probe, ownChosen(spec, variant));
};

/** The metrics of the first preset with data; otherwise what was queried. */
const probePresets = async (
  spec: PresetSpec,
  candidates: readonly Preset[],
  target: Target,
  probe: Probe,
  browse: Browse,
): Promise<Resolved | Polled[]> => {
  const polled: Polled[] = [];
  for (const preset of candidates) {
    const one = await probePreset(spec, preset, target, probe);
    if (one.kind === 'unasked') return { metrics: [], findings: [one.finding], isUnreachable: true };
    if (one.kind === 'found') return withOwnLatency(spec, one, target, probe, browse);
    polled.push(one);
  }
  return polled;
};

interface Found {
  readonly kind: 'found';
  readonly preset: Preset;
  readonly variant: PresetVariant;
}

/** The first variant of a preset that has data for stable. */
const probePreset = async (
  spec: PresetSpec,
  preset: Preset,
  target: Target,
  probe: Probe,
): Promise<Found | Polled | { readonly kind: 'unasked'; readonly finding: Finding }> => {
  const why = whyNotSeparate(preset, target);
  // A named preset always reports the reason; `auto` only if the provider has such series.
  if (why !== null && (spec.preset !== AUTO || preset.variants.length > 0)) return { kind: 'blended', preset, why };
  const variants = preset.variants.filter((variant) => misfit(variant, target) === null);
  const blind: string[] = [];
  for (const variant of variants) {
    const answer = await probe(countedOf(spec, spec.name, variant, target));
    if (typeof answer === 'object' && !isBlind(answer)) return { kind: 'unasked', finding: answer };
    if (typeof answer === 'object') blind.push(answer.message.replace(/\.$/, ''));
    else if (answer) return { kind: 'found', preset, variant };
  }
  const { blended } = preset;
  const counters = [...new Set(variants.map(({ requests }) => metricOf(requests)))];
  if (blended === null) return { kind: 'empty', preset, counters, blind };
  const selectors = { requests: blended.requests, failures: blended.requests };
  const answer = await probe(countedOf(spec, spec.name, selectors, target));
  if (typeof answer === 'object') return { kind: 'unasked', finding: answer };
  return answer ? { kind: 'blended', preset, why: blended.why } : { kind: 'empty', preset, counters, blind };
};

/** Why nothing that a preset counts could tell canary from stable for this target, in words; null: something can. */
export const whyNotSeparate = (preset: Preset, target: Target): string | null => {
  if (preset.variants.length === 0)
    return preset.blended?.why ?? `${preset.title} does not break down its metrics by version`;
  const reasons = preset.variants.map((variant) => misfit(variant, target));
  return reasons.includes(null) ? null : [...new Set(reasons)].join('; ');
};

const misfit = (variant: PresetVariant, target: Target): string | null => {
  const used = placeholdersIn(variant.requests).map(({ name }) => name);
  const isByService = !used.includes('pods') && !used.includes('deployment');
  if (isByService && target.subsets !== undefined)
    return `requests are counted per Service, and Service ${target.service} also selects other workloads' pods`;
  if (isByService && (target.canaryService === null || target.selectors !== undefined)) {
    return target.service === null
      ? 'requests are counted per Service, and the workload has no Service'
      : `requests are counted per Service, and both versions are behind Service ${target.service}`;
  }
  return callsOf(target) === 'grpc' && variant.calls === 'http'
    ? 'the metrics do not show which gRPC calls failed'
    : null;
};

/** The routes' protocols. An HTTPRoute may carry gRPC too, and pods without a route anything, so the metrics decide. */
const callsOf = ({ routes }: Target): 'grpc' | 'both' | 'open' => {
  const ofGrpc = routes.filter(({ kind }) => kind === 'GRPCRoute').length;
  if (ofGrpc === 0) return 'open';
  return ofGrpc === routes.length ? 'grpc' : 'both';
};

const withLatency = async (
  spec: PresetSpec,
  { preset, variant }: { readonly preset: Named; readonly variant: PresetVariant },
  target: Target,
  probe: Probe,
  selected: Finding = chosenFinding(spec, preset, variant),
): Promise<Resolved> => {
  // A metric that was given no name of its own has that of the preset.
  const name = spec.name === AUTO ? preset.name : spec.name;
  const latency = latencyOf(spec, `${name}: latency`, variant, target);
  const answer = latency === null ? false : await probe(latency);
  if (typeof answer === 'object') return { metrics: [], findings: [answer], isUnreachable: true };
  const chosen = [
    ...(spec.preset === AUTO ? [selected] : []),
    ...(callsOf(target) === 'both' && variant.calls !== 'any' ? [onlyHalf(spec, preset, variant.calls)] : []),
  ];
  if (latency !== null && answer) {
    const metrics = [countedOf(spec, `${name}: failures`, variant, target), latency];
    return { metrics, findings: chosen, isUnreachable: false };
  }
  const metrics = [countedOf(spec, name, variant, target)];
  return { metrics, findings: [...chosen, noLatency(spec, preset, variant)], isUnreachable: false };
};

/** Pods that have the usual counter may have another name for their histogram. They are scraped: that is no advice. */
const withOwnLatency = async (
  spec: PresetSpec,
  found: Found,
  target: Target,
  probe: Probe,
  browse: Browse,
): Promise<Resolved> => {
  if (found.preset.kind !== 'application') return withLatency(spec, found, target, probe);
  const { variant } = found;
  const preset = { name: found.preset.name, advice: OWN_HISTOGRAM };
  const usual = await withLatency(spec, { preset, variant }, target, probe);
  if (usual.metrics.length !== 1) return usual;
  const counters = await ownCounters(browse, target.deployment);
  const own = counters.find(({ requests }) => metricOf(requests) === metricOf(variant.requests));
  if (own?.histogram == null) return usual;
  const timed = { ...variant, histogram: own.histogram, unit: own.unit };
  return withLatency(spec, { preset, variant: timed }, target, probe);
};

const repeatedNames = (metrics: readonly MetricSpec[]): readonly Finding[] => {
  const names = metrics.map(({ name }) => name);
  const repeated = [...new Set(names.filter((name, index) => names.indexOf(name) !== index))];
  return repeated.map((name) =>
    finding(
      'metrics-duplicate-name',
      whereOf({ name }),
      'Two metrics have this name.',
      'Give the preset a different `name`.',
    ),
  );
};

// The metrics that one spelling of a preset becomes.

/** `preset-signals.ts` completes it from stable's series. */
const UNREAD = {
  statusLabel: null,
  podLabel: null,
  routeLabels: [],
  routes: [],
  probes: [],
  scrapes: 'not-counted',
  baseline: [],
} as const;

type Common = Pick<CountedSpec, 'onNoData' | 'dryRun' | 'replicaLabels' | 'signals'>;

const commonOf = ({ onNoData, dryRun, replicaLabels, off = [] }: PresetSpec): Common => ({
  onNoData,
  dryRun,
  replicaLabels,
  signals: { ...UNREAD, off },
});

const countedOf = (
  spec: PresetSpec,
  name: string,
  { canary, unanswered, ...stable }: Pick<PresetVariant, 'requests' | 'failures' | 'canary' | 'unanswered'>,
  target: Target,
): CountedSpec => {
  const statuses =
    unanswered === undefined || spec.off?.includes('unanswered') ? HTTP_ERRORS : `${HTTP_ERRORS}|${unanswered}`;
  const ofArm = ({ requests, failures }: Pick<PresetVariant, 'requests' | 'failures'>) => ({
    requests: withRoutes(requests, target),
    failures: withRoutes(failures.replace(`"${HTTP_ERRORS}"`, `"${statuses}"`), target),
  });
  const { ceiling, floor, slo } = spec;
  const own = canary === undefined ? {} : { canary: ofArm(canary) };
  return { kind: 'counted', name, ...commonOf(spec), ceiling, floor, slo, ...ofArm(stable), ...own };
};

const latencyOf = (spec: PresetSpec, name: string, variant: PresetVariant, target: Target): LatencySpec | null => {
  if (variant.histogram === null) return null;
  const { canary, unit } = variant;
  const isOther = spec.boundUnit === 's' && unit === 'ms';
  const bound = isOther && spec.bound !== null ? Number((spec.bound * 1000).toPrecision(12)) : spec.bound;
  const histogram = withRoutes(variant.histogram, target);
  const own = canary?.histogram == null ? {} : { canaryHistogram: withRoutes(canary.histogram, target) };
  const limits = { ceiling: null, floor: null, slo: null };
  return { kind: 'latency', name, ...commonOf(spec), ...limits, histogram, ...own, bound, unit };
};

/** The placeholder is one name; of several routes all count. Names hold no character of a regular expression but the dot. */
const withRoutes = (selector: string, { routes, namespace }: Target): string => {
  const namespaces = [...new Set(routes.map((route) => route.namespace))].join('|');
  const placed = [namespace, ''].includes(namespaces)
    ? selector
    : selector.replace(ROUTE_NAMESPACE, namespaces.includes('|') ? `(${namespaces})` : namespaces);
  return routes.length < 2
    ? placed
    : placed.replaceAll('{{route}}', routes.map(({ name }) => name.replace(/[^A-Za-z0-9-]/g, '.')).join('|'));
};

const ROUTE_NAMESPACE = /\{\{namespace\}\}(?=[^{]*\{\{route\}\})/g;
