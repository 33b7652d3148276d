import { type Finding, finding } from '../findings/finding.ts';
import type { Preset, PresetVariant } from '../ports/preset.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { AskedMetric, MetricSpec, PresetSpec } from '../rollout/model/spec.ts';
import { type Browse, ownCounters } from './app-counters.ts';
import { asOtherLabels, byOtherLabels } from './pod-labels.ts';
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
import { countedOf, latencyOf } from './preset-metrics.ts';

/**
 * Whether the store has data of stable for a metric; a finding of `metric-not-found` is a no. One that `allow` could accept:
 * there is data, which would not show failures. Any other finding: it could not be asked, or its data cannot be used.
 */
export type Probe = (metric: MetricSpec) => Promise<boolean | Finding>;

/**
 * Turns each `preset` into counted and latency metrics that the store has data of stable for. `auto` takes the first of
 * `presets` that has data and tells the arms apart, and a warning says which. `ceiling`, `floor` and `slo` limit failures
 * only. Nothing is guessed: a preset that counts both arms as one is refused with the reason. Asks one thing after the
 * other, and nothing more once the store could not be asked.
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

const OWN_HISTOGRAM = 'For latency, give a metric with `histogram` of your own.';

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

/** The metrics of the first that the store has; else what was looked for. */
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

/** The first spelling of a preset that the store has data of stable for. */
const probePreset = async (
  spec: PresetSpec,
  preset: Preset,
  target: Target,
  probe: Probe,
): Promise<Found | Polled | { readonly kind: 'unasked'; readonly finding: Finding }> => {
  const why = whyNotSeparate(preset, target);
  // Whoever asked for it by name is told why; `auto` tells it only where the store has such series.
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
  if (preset.variants.length === 0) return preset.blended?.why ?? `${preset.title} does not count by version`;
  const reasons = preset.variants.map((variant) => misfit(variant, target));
  return reasons.includes(null) ? null : [...new Set(reasons)].join('; ');
};

const misfit = (variant: PresetVariant, target: Target): string | null => {
  const used = placeholdersIn(variant.requests).map(({ name }) => name);
  const isByService = !used.includes('pods') && !used.includes('deployment');
  if (isByService && target.subsets !== undefined)
    return `requests are counted by Service, and the Service ${target.service} has the pods of others too`;
  if (isByService && target.canaryService === null) {
    return target.service === null
      ? 'requests are counted by Service, and there is none'
      : `requests are counted by Service, and both versions are behind the Service ${target.service}`;
  }
  return callsOf(target) === 'grpc' && variant.calls === 'http'
    ? 'what is counted does not show which gRPC calls failed'
    : null;
};

/** What the routes carry. An HTTPRoute may carry gRPC too, and pods behind no route anything: the store tells. */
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
      'two metrics have this name',
      'give the preset another `name`',
    ),
  );
};
