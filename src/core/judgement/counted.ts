import { countsCohort } from '../cohort.ts';
import type { MetricState, Rollout, Stream, Tally } from '../rollout.ts';
import type { Sample } from '../sample.ts';
import { ALL_TRAFFIC, type Arm, type Ms } from '../units.ts';
import { scrapesIn } from './ahead.ts';
import { noClumps, withReference, withSubject } from './clumps.ts';
import { type Counted, countArm } from './counting.ts';
import { addTallies, addTick, frozenLimit } from './evidence.ts';
import { type Gap, type Increment, sum } from './increments.ts';
import { calibrationOf, type EvidenceSpec, settingsOf } from './judgement.ts';
import { lateScope } from './late-counts.ts';
import { inForce, relearnt } from './learning.ts';
import { type Answers, anew, NONE_UNSHARED, NOTHING, noData, other, subjectOf, unusable } from './metric-state.ts';
import { notCounted } from './no-counter.ts';
import { updateOf } from './old-version.ts';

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
  // Evidence about the canary says nothing about the updated stable.
  const metric: MetricState =
    before.subject === subject
      ? before
      : {
          ...before,
          subject,
          streams: before.streams.map(anew),
        };
  const since = countsFrom(rollout, before);
  const canary = foldArm(rollout, metric, 'canary', of('canary'), { since, now });
  const stable = foldArm(rollout, canary.metric, 'stable', of('stable'), { since, now });
  const counted: MetricState = {
    ...withShare(stable.metric, [canary.gap, stable.gap]),
    streams: stable.metric.streams.map((stream) => withTick(rollout, spec, stream)),
  };
  const why = subject === 'canary' ? (canary.why ?? stable.why) : (stable.why ?? canary.why);
  const dropped = [...canary.dropped, ...stable.dropped];
  if (why !== null) return { metric: noData(rollout, counted, why, now), dropped };
  return { metric: { ...counted, noDataSince: null, noDataWhy: null, sampledAt: now }, dropped };
};

const foldArm = (
  rollout: Rollout,
  metric: MetricState,
  arm: Arm,
  sample: Sample | undefined,
  { since, now }: { readonly since: Ms; readonly now: Ms },
): Folded & { readonly why: string | null; readonly gap: Gap } => {
  const why =
    unusable(sample, arm) ?? missingCounters(metric, arm, sample) ?? fallingCounters(rollout, metric, arm, sample);
  if (why !== null || (sample?.kind !== 'counters' && sample?.kind !== 'buckets'))
    return { metric, dropped: [], why: why ?? '', gap: 'open' };
  const { plan, observation, stage } = rollout;
  const counted = countArm(metric, sample, {
    arm,
    bounds: metric.streams.map(({ bound }) => bound),
    since,
    scrapeMs: plan.timings.counterMs,
    ignoreFirstMs: plan.judgement.ignoreFirstMs,
    // What keeps its versions itself may scale them to nothing and back between two requests.
    bornAfter: plan.target.succeeds === undefined ? undefined : (metric.sampledAt ?? undefined),
    update: updateOf(rollout, arm),
    seen: observation?.[arm] ?? null,
    seenAt: observation?.at ?? 0,
    ...lateScope(rollout, metric, arm),
    now,
  });
  const shared = afterVerified(counted.requests, stage.verifiedAt);
  const scrapes = scrapesIn(shared, sample.isAhead === true ? plan.timings.counterMs : null);
  return {
    why: null,
    dropped: counted.dropped,
    gap: counted.gap,
    metric: added(taught(rollout, metric, arm, counted), arm, counted, shared, scrapes),
  };
};

const taught = ({ plan }: Rollout, metric: MetricState, arm: Arm, { countsOf }: Counted): MetricState => {
  const calibration = calibrationOf(plan.judgement, metric.name);
  if (calibration.learns !== true) return metric;
  const learn = arm === metric.subject ? withSubject : withReference;
  const streams = metric.streams.map((stream, index) => ({
    ...stream,
    clumps: learn(stream.clumps ?? noClumps(calibration), countsOf(index), plan.timings.counterMs),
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
    : `\`${key}\` selects no counters: ${arm === 'stable' ? "stable's" : "the canary's"} fall again and again`;
};

/** A histogram without a bound that is judged says nothing about it. */
const missingCounters = (metric: MetricState, arm: Arm, sample: Sample | undefined): string | null => {
  const isCounted = metric.streams.some(({ bound }) => bound === null);
  if (isCounted && sample?.kind === 'counters') return sample.requests.length === 0 ? `no data from the ${arm}` : null;
  if (isCounted || sample?.kind !== 'buckets')
    return `no ${isCounted ? 'counters' : 'buckets of a histogram'} from the ${arm}`;
  const has = (bound: number): boolean => sample.buckets.some((one) => one.bound === bound);
  const wanted = [Number.POSITIVE_INFINITY, ...metric.streams.flatMap(({ bound }) => bound ?? [])];
  const missing = wanted.find((bound) => !has(bound));
  return missing === undefined ? null : `no bucket of ${Number.isFinite(missing) ? missing : '+Inf'} from the ${arm}`;
};

const added = (
  metric: MetricState,
  arm: Arm,
  counted: Counted,
  shared: readonly Increment[],
  scrapes: readonly number[],
): MetricState => ({
  ...metric,
  cursors: counted.cursors,
  doubts: counted.doubts,
  lives: counted.lives,
  streams: metric.streams.map((stream, index) => withPending(stream, arm, counted.judged[index] ?? null)),
  step: { ...metric.step, [arm]: addTallies(metric.step[arm], counted.step) },
  total: { ...metric.total, [arm]: addTallies(metric.total[arm], counted.all) },
  ...withShared(metric, arm, shared, counted.pods, scrapes),
  ...(arm === 'canary' ? { failuresByPod: withPods(metric.failuresByPod, counted.failuresByPod) } : {}),
});

const NO_TIME: Readonly<Record<Arm, Ms>> = { stable: 0, canary: 0 };

/** For how long the pods of an arm were counted, on average. */
const coveredMs = (shared: readonly Increment[], pods: number): Ms => {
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

const withPending = (stream: Stream, arm: Arm, more: Tally | null): Stream => {
  if (more === null) return stream;
  return {
    ...stream,
    pending: { ...stream.pending, [arm]: addTallies(stream.pending[arm] ?? NOTHING, more) },
    total: { ...stream.total, [arm]: addTallies(stream.total[arm], more) },
  };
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

/** The return to stable has two steps of its own. */
const RETURN_STEPS = 2;

/** What waited for the other arm becomes evidence when both have moved on: both are judged over the same time. */
const withTick = (rollout: Rollout, spec: EvidenceSpec, stream: Stream): Stream => {
  const subject = subjectOf(rollout);
  const [mine, theirs] = [stream.pending[subject], stream.pending[other(subject)]];
  const planned = calibrationOf(rollout.plan.judgement, spec.name);
  const isAlone = hasNoReference(rollout, subject);
  const isReady = mine !== null && (isAlone || (theirs !== null && theirs.requests > 0));
  if (!isReady || rollout.phase === 'rolling-back' || countsCohort(rollout)) return stream;
  const learnt = relearnt(stream, planned);
  const calibration = inForce(planned, learnt);
  const frozen = isAlone ? frozenLimit(stream.total[other(subject)], calibration.phi) : null;
  const tick = {
    step: evidenceStep(rollout, subject),
    subject: mine,
    reference: theirs ?? NOTHING,
    frozen,
  };
  const evidence = addTick(
    learnt.evidence,
    tick,
    settingsOf(spec, calibration, stepsOf(rollout, subject), stream.bound),
  );
  return {
    ...learnt,
    pending: { stable: ahead(stream.pending.stable), canary: ahead(stream.pending.canary) },
    evidence,
  };
};

/** Failures whose requests were not seen yet, because a scrape came between the two queries, count when these come. */
const ahead = (pending: Tally | null): Tally | null =>
  pending !== null && pending.failures > pending.requests
    ? { requests: 0, failures: pending.failures - pending.requests }
    : null;

/** By plan no request goes to the arm that would be compared with; never concluded from counts, which come late. */
const hasNoReference = ({ traffic, plan }: Rollout, subject: Arm): boolean =>
  plan.abilities.unit === 'requests' && traffic.wanted.canary === (subject === 'canary' ? ALL_TRAFFIC : 0);

export const stepsOf = ({ plan }: Rollout, subject: Arm): number =>
  subject === 'canary' ? plan.steps.length : RETURN_STEPS;

/** Index of the step that evidence is counted for now: of the weight in force, while capacity for the next is made. */
export const evidenceStep = (rollout: Rollout, subject: Arm): number =>
  subject === 'canary'
    ? Math.max(0, Math.min(rollout.step, rollout.steps.length - 1))
    : Number(hasNoReference(rollout, subject));

/** Pods are scraped each in its own moment: what counts is how often one of them was, not how many moments there are. */
const withShared = (
  { unshared, quietScrapes }: MetricState,
  arm: Arm,
  shared: readonly Increment[],
  pods: number,
  counts: readonly number[],
): Pick<MetricState, 'unshared' | 'quietScrapes'> => {
  const requests = sum(shared);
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

const afterVerified = (increments: readonly Increment[], verifiedAt: Ms | null): readonly Increment[] =>
  verifiedAt === null ? [] : increments.filter(({ from }) => from >= verifiedAt);
