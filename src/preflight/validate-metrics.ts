import { notCounted, severalWorkers } from '../analysis/no-counter.ts';
import { failingStable } from '../analysis/stable-failures.ts';
import { thinTraffic } from '../analysis/traffic-estimate.ts';
import type { EvidenceSpec } from '../analysis/verdict.ts';
import { allowing } from '../findings/allow.ts';
import { type Finding, finding, hasErrors } from '../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../findings/metric-allowances.ts';
import { type ObjectCache, objectIn } from '../kube/objects/objects.ts';
import { type PodProbe, podProbes } from '../kube/objects/pod-probes.ts';
import type { Clock } from '../ports/clock.ts';
import type { MetricsProvider, SourceCheck } from '../ports/metrics-provider.ts';
import type { Preset } from '../ports/preset.ts';
import type { Workload } from '../ports/workload.ts';
import type { Facts } from '../rollout/machine/make-plan.ts';
import type { Entry } from '../rollout/model/journal.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { BoundQuery, Sample } from '../rollout/model/sample.ts';
import type { MeasuredSpec, MetricSpec, Spec, StableCheck } from '../rollout/model/spec.ts';
import { bindQueries } from '../rollout/reconciler/sampling.ts';
import type { Ms } from '../util/units.ts';
import { calibrateAll, type Past, pastOf, readPast, sampleOf, withoutProbes } from './history.ts';
import { whereOf } from './preset-findings.ts';
import { withSeriesRead } from './preset-signals.ts';
import { browsing, resolvePresets } from './presets.ts';

export interface MetricsInput {
  readonly spec: Spec;
  readonly source: MetricsProvider | null;
  readonly presets: readonly Preset[];
  readonly workload: Workload;
  readonly now: Ms;
  readonly signal: AbortSignal;
  /** To wait for scrapes; without them it is asked once. */
  readonly clock?: Clock;
  readonly log?: (entry: Entry) => void;
}

export type CheckedMetrics = Pick<
  Facts,
  'metrics' | 'calibrations' | 'scrapeIntervalMs' | 'counterIntervalMs' | 'paceMs' | 'ahead'
> & {
  readonly findings: readonly Finding[];
};

/** Prometheus is not asked more often, and knows nothing newer. */
const USUAL_PACE_MS: Ms = 5_000;

/** Providers that aggregate into buckets publish them minutes late. */
const RECENT_MS: Ms = 15 * 60_000;

const NOTHING: CheckedMetrics = {
  metrics: [],
  calibrations: {},
  scrapeIntervalMs: null,
  counterIntervalMs: null,
  paceMs: USUAL_PACE_MS,
  findings: [],
};

/** Presets become metrics, the source answers each query for stable, and stable's history sets what evidence weighs. */
export const checkMetrics = async (
  input: MetricsInput,
  target: Target,
  cache: ObjectCache,
): Promise<CheckedMetrics> => {
  const { clock, log, signal, workload } = input;
  if (clock === undefined || log === undefined) return checkOnce(input, target, cache);
  const check = (now: Ms): Promise<CheckedMetrics> => checkOnce({ ...input, now }, target, cache);
  return whenScraped(check, { clock, log, signal }, stableSince(workload, cache, target));
};

const checkOnce = async (input: MetricsInput, target: Target, cache: ObjectCache): Promise<CheckedMetrics> => {
  const { source, spec, signal } = input;
  if (source === null || spec.metrics.length === 0) return NOTHING;
  const ask = (metrics: readonly MetricSpec[]): readonly BoundQuery[] => queriesOfStable(input, target, cache, metrics);
  const resolved = await resolvePresets(
    spec.metrics,
    presetsFor(input, target, cache),
    target,
    async (metric) => {
      const { findings } = await source.check(ask([metric]), signal);
      return findings.find(({ severity }) => severity === 'error') ?? true;
    },
    browsing(source, ask, input),
  );
  if (hasErrors(resolved.findings)) return { ...NOTHING, findings: resolved.findings };
  const queries = ask(resolved.metrics);
  const answered = await checkOnStable(input, source, resolved.metrics, ask);
  const { scrapeIntervalMs, counterIntervalMs = null, paceMs } = answered;
  const { allow } = spec.surroundings;
  // A preset's selectors are known to be right.
  const own = spec.metrics.filter(({ kind }) => kind !== 'preset').map(({ name }) => name);
  const notices = spec.command === 'plan' ? (answered.notices ?? []) : [];
  const mild = mildWhereSilent(spec, resolved.metrics);
  const isAsleep = input.workload.isAsleep?.(cache, target, 'stable') === true;
  const told = isAsleep ? answered.findings.map(untried) : answered.findings;
  const findings = [
    ...allowing([...resolved.findings, ...told.map(mild)], allow),
    ...notices.filter(({ where }) => own.some((name) => where === whereOf({ name }))),
  ];
  // Per-pod variance matters most at the step with the fewest pods.
  const stablePods = input.workload.observe(cache, target).stable?.replicas ?? 1;
  const canaryPods = Math.max(1, Math.ceil(((spec.steps[0]?.weight ?? 0) / 10_000) * stablePods));
  const checked = { metrics: resolved.metrics.map(withoutChecks), scrapeIntervalMs, counterIntervalMs, paceMs };
  if (hasErrors(findings)) return { ...checked, calibrations: {}, findings };
  const [read, ahead] = await Promise.all([readPast(input, source, queries), source.readAhead?.(queries, signal)]);
  const probes = probesOf(input, target, cache);
  const analysed = resolved.metrics
    .filter(isEvidence)
    .map((metric) => withSeriesRead(metric, pastOf(read, metric), probes));
  const past = withoutProbes(read, analysed);
  const calibrated = calibrateAll(analysed, past, canaryPods, target.sticky !== undefined);
  const ofSelectors = analysed.flatMap((metric) => selectorFindings(spec, metric, read, own.includes(metric.name)));
  const workers = analysed
    .flatMap((metric) => severalWorkers(whereOf(metric), sampleOf(read.history, metric)) ?? [])
    .slice(0, 1);
  // They count the same requests: one of them says it.
  const thin = hasErrors(ofSelectors)
    ? []
    : analysed.flatMap((metric) => thinFor(spec, metric, past) ?? []).slice(0, 1);
  return {
    ...checked,
    ...calibrated,
    metrics: checked.metrics.map((metric) => calibrated.metrics.find(({ name }) => name === metric.name) ?? metric),
    ahead: ahead ?? undefined,
    findings: [...findings, ...calibrated.findings, ...allowing(ofSelectors.map(mild), allow), ...workers, ...thin],
  };
};

/** The source's own check, and then the checks that the configuration left to stable's data. */
const checkOnStable = async (
  { spec, now, signal }: MetricsInput,
  source: MetricsProvider,
  metrics: readonly MetricSpec[],
  bind: (metrics: readonly MetricSpec[]) => readonly BoundQuery[],
): Promise<SourceCheck> => {
  const answered = await source.check(bind(metrics), signal);
  const confirmed = await confirmedChecks(
    metrics,
    async (metric) => (await source.sample(bind([metric]), now - RECENT_MS, now, signal))[0],
  );
  // A suspicious gate is no reason to hold up a rollback.
  const mild = (one: Finding): Finding => (spec.command === 'rollback' ? { ...one, severity: 'warning' } : one);
  return { ...answered, findings: [...confirmed.map(mild), ...answered.findings] };
};

/** Of the containers that are released: a sidecar answers its own probes. */
const probesOf = ({ workload }: MetricsInput, target: Target, cache: ObjectCache): readonly PodProbe[] => {
  const probes = workload.pods(cache, target, 'stable').slice(0, 1).flatMap(podProbes);
  const released = target.images.map(({ container }) => container);
  return probes.filter(({ container }) => released.length === 0 || released.includes(container));
};

/** With the spellings that the routes tell. */
const presetsFor = ({ presets }: MetricsInput, target: Target, cache: ObjectCache): readonly Preset[] => {
  const routes = target.routes.flatMap((ref) => objectIn(cache, ref) ?? []);
  return presets.map((preset) => {
    const told = preset.variantsOf?.(routes, target) ?? [];
    return told.length === 0 ? preset : { ...preset, variants: [...told, ...preset.variants] };
  });
};

const queriesOfStable = (
  { spec, workload }: MetricsInput,
  target: Target,
  cache: ObjectCache,
  metrics: readonly MetricSpec[],
): readonly BoundQuery[] => {
  const shortest = Math.min(...spec.steps.map(({ intervalMs }) => intervalMs));
  const options = { windowMs: Math.max(60_000, shortest), arms: ['stable'] } as const;
  return bindQueries(metrics, workload, cache, target, options).map((query) => {
    const metric = metrics.find(({ name }) => name === query.metric);
    return query.kind === 'measured' && metric?.kind === 'measured'
      ? { ...query, limits: { min: metric.min, max: metric.max, maxIncrease: metric.maxIncrease } }
      : query;
  });
};

const isEvidence = (metric: MetricSpec): metric is EvidenceSpec => metric.kind !== 'measured';

/** Stable is scaled to zero and has no series, which must not reject the release. */
const untried = (one: Finding): Finding =>
  one.code === 'metric-not-found'
    ? {
        ...one,
        severity: 'warning',
        advice: 'Stable is scaled to zero because it has no traffic, so the metric could not be tested.',
      }
    : one;

/** Selectors that mislead a verdict do no harm where a metric never decides: people may be trying it out. */
const mildWhereSilent = ({ judgement }: Spec, metrics: readonly MetricSpec[]): ((one: Finding) => Finding) => {
  const silent = metrics.filter(({ dryRun }) => dryRun || judgement.mode === 'dry-run').map(whereOf);
  const misleads = ({ allow }: Finding): boolean => Object.values(METRIC_ALLOWANCES).some((one) => one === allow);
  return (one) => (misleads(one) && silent.includes(one.where) ? { ...one, severity: 'warning' } : one);
};

/** What stable's own counts say about the selectors that a user wrote. */
const selectorFindings = (
  { command }: Spec,
  metric: EvidenceSpec,
  { history, current }: Past,
  isOwn: boolean,
): readonly Finding[] => {
  const past = sampleOf(history, metric);
  const key = notCounted(past);
  if (key !== null) return [noCounter(metric, key)];
  const failing = isOwn
    ? failingStable(whereOf(metric), past?.kind === 'counters' ? past : sampleOf(current, metric))
    : null;
  if (failing === null) return [];
  // During `command: rollback`, stable may well be failing every request.
  return [command === 'rollback' ? { ...failing, severity: 'warning' } : failing];
};

const thinFor = (spec: Spec, metric: EvidenceSpec, { history }: Past): Finding | null => {
  const decides = !metric.dryRun && spec.judgement.mode !== 'dry-run' && metric.onNoData !== 'ignore';
  return decides ? thinTraffic(whereOf(metric), sampleOf(history, metric), spec) : null;
};

const noCounter = (metric: EvidenceSpec, key: string): Finding =>
  finding(
    'counter-is-gauge',
    whereOf(metric),
    `\`${key}\` does not select counters. Stable's series dropped repeatedly to values well above 0 in the last 15 minutes, like a gauge or a recorded rate.`,
    'Select the raw counters, or use `query` for this value. If a pod runs several worker processes with separate counters, expose their sum (multiprocess mode).',
    { allow: METRIC_ALLOWANCES.gauge },
  );

interface Waiting {
  readonly clock: Clock;
  readonly log: (entry: Entry) => void;
  readonly signal: AbortSignal;
}

/** Providers scrape every 15 to 60s, and a rate needs two scrapes. */
const YOUNG_MS: Ms = 90_000;
const SECOND_SCRAPE_MS: Ms = 150_000;
const PACE_MS: Ms = 5_000;

/**
 * Retries while stable's pods are too new to have been scraped, so that back-to-back releases do not need a manual
 * re-run.
 */
export const whenScraped = async <Checked extends { readonly findings: readonly Finding[] }>(
  check: (now: Ms) => Promise<Checked>,
  { clock, log, signal }: Waiting,
  bornAt: Ms | null,
): Promise<Checked> => {
  const start = clock.now();
  let checked = await check(start);
  for (let isLogged = false; !signal.aborted; isLogged = true) {
    const now = clock.now();
    const until = isOnceScraped(checked.findings) ? start + SECOND_SCRAPE_MS : (bornAt ?? 0) + YOUNG_MS;
    if (now >= until || !isMissing(checked.findings)) return checked;
    const text = `Waiting up to ${Math.ceil((until - now) / 1000)}s for the metrics provider to scrape stable's new pods`;
    if (!isLogged) log({ at: now, group: 'Prepare', level: 'info', text });
    await clock.sleepUntil(now + PACE_MS, signal).catch(() => undefined);
    checked = await check(clock.now());
  }
  return checked;
};

const errorsIn = (findings: readonly Finding[]): readonly Finding[] =>
  findings.filter(({ severity }) => severity === 'error');

/** Nothing else is wrong. */
const isMissing = (findings: readonly Finding[]): boolean => {
  const errors = errorsIn(findings);
  return errors.length > 0 && errors.every(({ passes }) => passes !== undefined);
};

const isOnceScraped = (findings: readonly Finding[]): boolean =>
  errorsIn(findings).some(({ passes }) => passes === 'soon');

/** When the oldest of stable's pods was made; null: none was read. */
const stableSince = (workload: Workload, cache: ObjectCache, target: Target): Ms | null => {
  const names = new Set(Object.keys(workload.observe(cache, target).stable?.lives ?? {}));
  const born = [...cache.lists.values()].flat().flatMap(({ metadata }) => {
    const at = names.has(metadata.name) ? Date.parse(metadata.creationTimestamp ?? '') : Number.NaN;
    return Number.isNaN(at) ? [] : [at];
  });
  return born.length === 0 ? null : Math.min(...born);
};

/** Stable's current answer to a metric. */
type SampleOf = (metric: MeasuredSpec) => Promise<Sample | undefined>;

/** The suspicions about queries and limits that stable's data confirms. Without an answer nothing is confirmed. */
const confirmedChecks = async (metrics: readonly MetricSpec[], sampleOf: SampleOf): Promise<readonly Finding[]> => {
  const found = metrics.map((metric) => (metric.kind === 'measured' ? checkMetric(metric, sampleOf) : []));
  return (await Promise.all(found)).flat();
};

const checkMetric = async (metric: MeasuredSpec, sampleOf: SampleOf): Promise<readonly Finding[]> => {
  const { stableChecks = [] } = metric;
  const sample = stableChecks.some(({ when }) => 'above' in when) ? await sampleOf(metric) : undefined;
  const findings = stableChecks.map(async (check): Promise<readonly Finding[]> => {
    const { when } = check;
    if ('isEmpty' in when) {
      const probe = await sampleOf({ ...metric, query: when.isEmpty });
      const isEmpty = probe?.kind === 'no-data' && probe.why === 'empty';
      return isEmpty ? [findingOf(metric, check, METRIC_ALLOWANCES.unseen, 'No series has this label value.')] : [];
    }
    if (sample?.kind !== 'value' || sample.value <= when.above || sample.value > (when.upTo ?? sample.value)) return [];
    const state = `The query returns ${Number(sample.value.toPrecision(4))} for stable.`;
    return [findingOf(metric, check, METRIC_ALLOWANCES.gate, state)];
  });
  return (await Promise.all(findings)).flat();
};

const findingOf = (metric: MeasuredSpec, check: StableCheck, allow: string, state: string): Finding => {
  const { severity, message, advice, when } = check;
  const rule = 'isEmpty' in when ? 'selector-unknown-value' : 'query-unusual-gate';
  return finding(rule, whereOf(metric), `${state} ${message}`, advice, { severity, code: 'invalid-config', allow });
};

/** They are no part of the plan. */
const withoutChecks = (metric: MetricSpec): MetricSpec => {
  if (metric.kind !== 'measured') return metric;
  const { stableChecks: _, ...rest } = metric;
  return rest;
};
