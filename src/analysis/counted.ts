import { type Buckets, nextBorder } from '../rollout/model/buckets.ts';
import { addCounts, type Reading } from '../rollout/model/readings.ts';
import type { MetricState, Rollout } from '../rollout/model/rollout.ts';
import type { Sample } from '../rollout/model/sample.ts';
import { kindOf } from '../rollout/model/workload-kind.ts';
import { ALL_TRAFFIC, type Arm, type Ms } from '../util/units.ts';
import { isIdle, scrapedOnce } from './baseline.ts';
import { compare, type Scraped, settledOf } from './comparing.ts';
import { type Counted, type CountingScope, countArm, tallyOf, updateOf } from './counting.ts';
import { scrapesIn } from './direct-scrape.ts';
import { addTallies } from './evidence.ts';
import type { Gap } from './increments.ts';
import { type Answers, NONE_UNSHARED, noData, subjectOf, unusable, withoutEvidence } from './metric-state.ts';
import { byAppPods, newSeriesScope } from './new-series.ts';
import { notCounted } from './no-counter.ts';
import { type Counts, noOverdispersion, withReference, withSubject } from './overdispersion.ts';
import { withDegraded } from './overload.ts';
import { withTraffic } from './step-traffic.ts';
import { calibrationOf, type EvidenceSpec } from './verdict.ts';

const MOST_PODS = 50;
/** Of a name, which comes from a label that anybody can write. */
const LONGEST_POD = 253;

export interface Folded {
  readonly metric: MetricState;
  /** Pods whose counters went down although they did not begin anew. */
  readonly dropped: readonly string[];
}

/** Folds one tick of a metric that is judged on evidence: raw counters of both arms become tallies and evidence. */
export const foldCounted = (
  rollout: Rollout,
  before: MetricState,
  spec: EvidenceSpec,
  of: Answers,
  now: Ms,
): Folded => {
  const subject = subjectOf(rollout);
  // A rollback keeps the provisional evidence that caused it, for the report.
  const kept = rollout.phase === 'rolling-back' ? before : settledOf(before);
  // Evidence about the canary says nothing about the updated stable.
  const metric = before.subject === subject ? kept : { ...withoutEvidence(before), subject };
  const poll = { spec, since: countsFrom(rollout, before), now, of: answersOf(rollout, before, spec, of) };
  const canary = foldArm(rollout, metric, 'canary', poll);
  const stable = foldArm(rollout, canary.metric, 'stable', poll);
  const shared = withShare(stable.metric, [canary.gap, stable.gap]);
  const compared = compare(rollout, spec, shared, { canary, stable }, now);
  const counted = withDegraded(rollout, spec, withTraffic(rollout, spec, compared));
  const why = subject === 'canary' ? (canary.why ?? stable.why) : (stable.why ?? canary.why);
  const dropped = [...canary.dropped, ...stable.dropped];
  if (why !== null) return { metric: noData(rollout, counted, why, now), dropped };
  return { metric: { ...counted, noDataSince: null, noDataWhy: null, sampledAt: now }, dropped };
};

interface Poll {
  readonly spec: EvidenceSpec;
  readonly of: Answers;
  readonly since: Ms;
  readonly now: Ms;
}

/** The answers with the series that are each arm's own. */
const answersOf = (rollout: Rollout, metric: MetricState, spec: EvidenceSpec, of: Answers): Answers => {
  const [canary, stable] = [of('canary'), of('stable')].map(
    (sample) => sample && byAppPods(scrapedOnce(rollout.plan.target, sample), spec.signals),
  );
  // Stale series are those of an earlier canary, as long as this one has had no request.
  const isEmpty = canary?.kind === 'no-data' && ['empty', 'stale'].includes(canary.why) && spec.onNoData !== 'fail';
  const quiet = isEmpty && mayHaveNoRequest(rollout, metric);
  return (arm) => (arm === 'stable' ? stable : quiet ? { ...NO_REQUESTS, metric: spec.name } : canary);
};

const NO_REQUESTS = { arm: 'canary', kind: 'counters', requests: [], failures: [] } as const;
const NOT_SCRAPED = { readings: [], targets: 0, dropped: [] } as const;

/** A scrape that was stored just before a step began, and is fetched after, counts too. Copies and a cohort's requests do not. */
const analysedSince = (rollout: Rollout, since: Ms): Ms => {
  const first = subjectOf(rollout) === 'canary' ? rollout.steps.find(({ weight }) => weight > 0) : undefined;
  return Math.min(since, first?.startedAt ?? since);
};

const scopeOf = (rollout: Rollout, metric: MetricState, arm: Arm, { spec, of, since, now }: Poll): CountingScope => {
  const { plan, observation, smoked } = rollout;
  const { signals } = spec;
  const isOwn = arm === 'canary' && spec.store === undefined;
  return {
    arm,
    bounds: metric.streams.map(({ bound }) => bound),
    since,
    scrapeMs: plan.timings.counterMs,
    ignoreFirstMs: plan.judgement.ignoreFirstMs,
    // What keeps its versions itself may scale them to nothing and back between two requests.
    bornAfter: kindOf(plan.target).updatesStable ? undefined : (metric.sampledAt ?? undefined),
    ...(isOwn && newSeriesScope(rollout, metric, { stable: of('stable'), since, signals })),
    ...(spec.store === undefined && { analysedSince: analysedSince(rollout, since) }),
    signals,
    checks: isOwn && smoked !== undefined ? { at: smoked.at, requests: plan.smoke ?? [] } : undefined,
    update: updateOf(rollout, arm),
    seen: observation?.[arm] ?? null,
    seenAt: observation?.at ?? 0,
    ...lateScope(rollout, metric, arm),
    now,
  };
};

const foldArm = (
  rollout: Rollout,
  metric: MetricState,
  arm: Arm,
  poll: Poll,
): Folded & Scraped & { readonly why: string | null; readonly gap: Gap } => {
  const sample = poll.of(arm);
  if (isIdle(rollout, poll.spec, arm) || (sample?.kind === 'counters' && sample.requests === NO_REQUESTS.requests))
    return { ...NOT_SCRAPED, metric, why: null, gap: 'none' };
  const why =
    unusable(sample, arm) ?? missingCounters(poll.spec, arm, sample) ?? fallingCounters(rollout, metric, arm, sample);
  if (why !== null || (sample?.kind !== 'counters' && sample?.kind !== 'buckets'))
    return { ...NOT_SCRAPED, metric, why: why ?? '', gap: 'open' };
  const counted = countArm(metric, sample, scopeOf(rollout, metric, arm, poll));
  const { verifiedAt } = rollout.stage;
  const shared = verifiedAt === null ? [] : counted.readings.filter(({ from }) => from >= verifiedAt);
  const scrapes = scrapesIn(shared, sample.isAhead === true ? rollout.plan.timings.counterMs : null);
  const next = added(taught(rollout, metric, arm, counted), arm, counted);
  return {
    why: null,
    dropped: counted.dropped,
    gap: counted.gap,
    readings: counted.analysed,
    targets: counted.pods,
    metric: { ...next, ...withShared(next, arm, shared, counted.pods, scrapes) },
  };
};

const taught = ({ plan }: Rollout, metric: MetricState, arm: Arm, { analysed }: Counted): MetricState => {
  const calibration = calibrationOf(plan.judgement, metric.name);
  if (calibration.learns !== true) return metric;
  const learn = arm === metric.subject ? withSubject : withReference;
  const countsOf = (index: number): readonly Counts[] =>
    analysed.map(({ pod, to, requests, failures }) => ({
      pod: pod ?? '',
      at: to,
      requests,
      failures: Math.min(requests, failures[index] ?? 0),
    }));
  const streams = metric.streams.map((stream, index) => ({
    ...stream,
    clumps: learn(stream.clumps ?? noOverdispersion(calibration), countsOf(index), plan.timings.counterMs),
  }));
  return { ...metric, streams };
};

/**
 * Where stable's past was known, this was settled before the start: refused, or allowed. Later the pods of stable are
 * replaced, and what is a sum over them falls with each.
 */
const fallingCounters = (
  { phase, plan }: Rollout,
  { name }: MetricState,
  arm: Arm,
  sample: Sample | undefined,
): string | null => {
  const isOpen = phase === 'progressing' && calibrationOf(plan.judgement, name).history === null;
  const key = isOpen ? notCounted(sample) : null;
  return key === null
    ? null
    : `\`${key}\` does not select counters. ${arm === 'stable' ? "Stable's" : "The canary's"} values keep decreasing`;
};

/** A histogram without the user's bound says nothing about it. Other bounds may differ between the versions. */
const missingCounters = (spec: EvidenceSpec, arm: Arm, sample: Sample | undefined): string | null => {
  const isCounted = spec.kind === 'counted';
  if (isCounted && sample?.kind === 'counters') return sample.requests.length === 0 ? `no data from the ${arm}` : null;
  if (isCounted || sample?.kind !== 'buckets')
    return `no ${isCounted ? 'counters' : 'histogram buckets'} from the ${arm}`;
  const has = (bound: number): boolean => sample.buckets.some((one) => one.bound === bound);
  const missing = [Number.POSITIVE_INFINITY, ...(spec.bound === null ? [] : [spec.bound])].find((bound) => !has(bound));
  if (missing !== undefined)
    return `no bucket with le="${Number.isFinite(missing) ? missing : '+Inf'}" from the ${arm}`;
  return sample.buckets.some(({ bound }) => Number.isFinite(bound)) ? null : `only the +Inf bucket from the ${arm}`;
};

const added = (metric: MetricState, arm: Arm, counted: Counted): MetricState => ({
  ...metric,
  cursors: counted.cursors,
  doubts: counted.doubts,
  lives: counted.lives,
  routes: counted.routes,
  streams: metric.streams.map((stream, index) => ({
    ...stream,
    total: { ...stream.total, [arm]: addTallies(stream.total[arm], tallyOf(counted.analysed, index)) },
  })),
  step: { ...metric.step, [arm]: addTallies(metric.step[arm], counted.step) },
  total: { ...metric.total, [arm]: addTallies(metric.total[arm], counted.all) },
  ...(metric.subject === 'canary' && withCounts(metric, arm, counted.readings)),
  ...(counted.dropped.length > 0 && { isPartial: true }),
  ...(arm === 'canary' && { failuresByPod: withPods(metric.failuresByPod, counted.failuresByPod) }),
  ...(arm === 'canary' && counted.scrapedUntil !== null && { scrapedUntil: counted.scrapedUntil }),
});

const withCounts = ({ counts }: MetricState, arm: Arm, readings: readonly Reading[]): Pick<MetricState, 'counts'> => {
  const before = counts ?? { stable: {}, canary: {} };
  return { counts: { ...before, [arm]: addCounts([before[arm], ...readings.map((one) => one.counts)]) } };
};

const withPods = (
  known: MetricState['failuresByPod'],
  more: MetricState['failuresByPod'],
): MetricState['failuresByPod'] => {
  const all = new Map(Object.entries(known));
  for (const [name, failures] of Object.entries(more)) {
    const pod = name.slice(0, LONGEST_POD);
    all.set(pod, (all.get(pod) ?? 0) + failures);
  }
  return Object.fromEntries([...all].slice(0, MOST_PODS));
};

/**
 * A rollout that was taken up again counts from where it was last seen to: nothing twice, and nothing left out, while the
 * weight stands as it did, whatever is done first.
 */
const countsFrom = (rollout: Rollout, { cursors, sampledAt }: MetricState): Ms => {
  const isTakenUp = Object.keys(cursors).length === 0 && sampledAt !== null;
  const isOfStep = rollout.stage.name === 'bake' || (isTakenUp && standsAsBefore(rollout));
  const since = isOfStep ? stepStart(rollout) : rollout.stage.since;
  return isTakenUp ? Math.max(since, sampledAt) : since;
};

const standsAsBefore = ({ phase, stage }: Rollout): boolean =>
  phase === 'progressing' || stage.name === 'capacity' || stage.name === 'all-traffic';

const stepStart = (rollout: Rollout): Ms => rollout.steps.at(-1)?.startedAt ?? rollout.stage.since;

// The requests of a step from which its observed share of the traffic is computed.

const NO_TIME: Readonly<Record<Arm, Ms>> = { stable: 0, canary: 0 };

/** For how long the pods of an arm were counted, on average. */
const coveredMs = (shared: readonly Reading[], pods: number): Ms => {
  const spans = new Map<string | null, readonly [from: Ms, to: Ms]>();
  for (const { pod, from, to } of shared) {
    const [first, last] = spans.get(pod) ?? [from, to];
    spans.set(pod, [Math.min(first, from), Math.max(last, to)]);
  }
  return [...spans.values()].reduce((all, [from, to]) => all + to - from, 0) / Math.max(1, pods);
};

/** A share is of requests that were counted on both arms over the same time: what one of them lacks is waited for, or left out. */
const withShare = (metric: MetricState, gaps: readonly Gap[]): MetricState => {
  const { share, shareScrapes, shareMs, unshared } = metric;
  const { ms = NO_TIME } = unshared;
  if (gaps.includes('lost')) return { ...metric, unshared: NONE_UNSHARED };
  if (gaps.includes('open')) return metric;
  return {
    ...metric,
    share: { stable: share.stable + unshared.stable, canary: share.canary + unshared.canary },
    shareScrapes: shareScrapes + unshared.scrapes,
    shareMs: shareMs && { stable: shareMs.stable + ms.stable, canary: shareMs.canary + ms.canary },
    unshared: NONE_UNSHARED,
  };
};

/** Pods are scraped each in its own moment: what counts is how often one of them was, not how many moments there are. */
const withShared = (
  { unshared, quietScrapes }: MetricState,
  arm: Arm,
  shared: readonly Reading[],
  pods: number,
  counts: readonly number[],
): Pick<MetricState, 'unshared' | 'quietScrapes'> => {
  const { requests } = tallyOf(shared);
  const { ms = NO_TIME } = unshared;
  const counted = {
    ...unshared,
    [arm]: unshared[arm] + requests,
    ms: { ...ms, [arm]: ms[arm] + coveredMs(shared, pods) },
  };
  if (arm === 'stable' || shared.length === 0) return { unshared: counted, quietScrapes };
  return {
    unshared: { ...counted, scrapes: unshared.scrapes + Math.max(...counts) },
    quietScrapes: requests > 0 ? 0 : quietScrapes + Math.min(...counts),
  };
};

/**
 * From when on a store's counts are evidence. They come steps after they were counted, so it is not the start of the step. A
 * bucket that may hold copies, a cohort, or stable's old version is left out whole.
 */
export const evidenceSince = (rollout: Rollout, store: Buckets): Ms => {
  const { steps, stage } = rollout;
  if (subjectOf(rollout) === 'stable') return nextBorder(store, stage.since);
  const first = steps.find(({ weight }) => weight > 0) ?? steps.at(-1);
  const since = first?.startedAt ?? stage.since;
  return first === steps[0] ? since : nextBorder(store, since);
};

/** What differs in counting where a store of buckets answers the metric; nothing where none does. */
const lateScope = (rollout: Rollout, { name, toldUntil }: MetricState, arm: Arm): Partial<CountingScope> => {
  const store = rollout.plan.metrics.find((spec) => spec.name === name)?.store;
  if (store === undefined) return {};
  const since = Math.max(evidenceSince(rollout, store), toldUntil?.[arm] ?? 0);
  return {
    since,
    stepSince: Math.max(since, rollout.steps.at(-1)?.startedAt ?? 0),
    scrapeMs: store.bucketMs,
    ignoreFirstMs: nextBorder(store, rollout.plan.judgement.ignoreFirstMs),
    bornAfter: undefined,
  };
};

// Most services have too little traffic for `min-requests` in their first steps.

/** A step that expects only just enough requests misses them half of the time. */
const MARGIN = 1.25;

/** Requests per ms to both arms, as counted in this step or else before the rollout; null: not known yet. */
const rateOf = ({ plan, traffic }: Rollout, { name, share, shareMs }: MetricState): number | null => {
  if (shareMs === undefined || shareMs.stable === 0) {
    const { history } = calibrationOf(plan.judgement, name);
    return history === null ? null : history.requestsPerSecond / 1000;
  }
  const [stable, canary] = [share.stable / shareMs.stable, share.canary / Math.max(1, shareMs.canary)];
  const rest = 1 - traffic.wanted.canary / ALL_TRAFFIC;
  // A canary that hangs counts nothing.
  return Math.max(stable + canary, rest > 0 ? stable / rest : 0);
};

/** Whether the requests that the current step can expect are too few to wait for. */
export const isQuietStep = (rollout: Rollout, metric: MetricState): boolean => {
  const { judgement, steps } = rollout.plan;
  const step = steps[Math.min(rollout.step, rollout.steps.length - 1)];
  const rate = judgement.carriesOver === true && metric.subject === 'canary' ? rateOf(rollout, metric) : null;
  if (rate === null || step === undefined || step.weight === 0) return false;
  return (rate * step.weight * step.intervalMs) / ALL_TRAFFIC < MARGIN * judgement.minRequests;
};

/** A series appears with its first request. Whether the canary may well have had none yet. */
const mayHaveNoRequest = (rollout: Rollout, metric: MetricState): boolean => {
  if (metric.total.canary.requests > 0) return false;
  // After a selector switch, `silentCanary` decides how long that may last.
  if (rollout.plan.target.selectors !== undefined) return true;
  if (!isQuietStep(rollout, metric)) return false;
  const weighted = rollout.steps.reduce((sum, { weight, heldMs }) => sum + (weight * heldMs) / ALL_TRAFFIC, 0);
  return (rateOf(rollout, metric) ?? 0) * weighted < rollout.plan.judgement.minRequests;
};
