import { countsCohort } from '../rollout/model/cohort.ts';
import type { Compared, OpenReading, Recent, WarmUp } from '../rollout/model/metric.ts';
import type { Reading } from '../rollout/model/readings.ts';
import type { MetricState, Rollout, Stream, Tally } from '../rollout/model/rollout.ts';
import { ALL_TRAFFIC, type Arm, type Ms } from '../util/units.ts';
import { align, type Pair } from './alignment.ts';
import { againstBaseline, isIdle } from './baseline.ts';
import { tallyOf } from './counting.ts';
import { addTallies, addTick, frozenLimit } from './evidence.ts';
import { withProfiles } from './latency-profiles.ts';
import { inForce, relearnt } from './learning.ts';
import { NOTHING, other, subjectOf } from './metric-state.ts';
import { withResponses } from './responses.ts';
import { calibrationOf, type EvidenceSpec, settingsOf } from './verdict.ts';

// Readings of both arms, paired by time, become evidence.

const NOTHING_RECENT: Recent = { readings: { stable: [], canary: [] }, open: [], uncovered: [], settled: null };

/** For how long readings are kept. */
const recentMs = ({ plan }: Rollout): Ms => Math.max(45_000, 4 * plan.timings.counterMs);

/** The state without what counts only provisionally. */
export const settledOf = (metric: MetricState): MetricState =>
  metric.recent?.settled == null
    ? metric
    : { ...metric, ...metric.recent.settled, recent: { ...metric.recent, settled: null } };

/** For a state that is saved: provisional evidence is final, and what waits for the reference goes with its next requests. */
export const withoutReadings = ({ recent, ...metric }: MetricState): MetricState => {
  const { uncovered = [] } = recent ?? {};
  const waiting = (stream: Stream, index: number): Stream =>
    withPending(stream, metric.subject, tallyOf(uncovered, index));
  return uncovered.length === 0 ? metric : { ...metric, streams: metric.streams.map(waiting) };
};

export interface Scraped {
  /** The readings that may be analysed. */
  readonly readings: readonly Reading[];
  readonly targets: number;
}

/** Compares what one poll brought. `metric`: a settled state. */
export const compare = (
  rollout: Rollout,
  spec: EvidenceSpec,
  metric: MetricState,
  scraped: Readonly<Record<Arm, Scraped>>,
  now: Ms,
): MetricState => {
  const subject = subjectOf(rollout);
  const before = metric.recent ?? NOTHING_RECENT;
  const all = (arm: Arm): readonly Reading[] =>
    [...before.readings[arm], ...scraped[arm].readings].sort((a, b) => a.to - b.to);
  const readings = { stable: all('stable'), canary: all('canary') };
  const { warmUp, opened } = warmedUp(
    rollout,
    metric.warmUp,
    scraped[subject].readings,
    evidenceStep(rollout, subject),
    now,
  );
  const open = [...before.open, ...opened];
  const state = spec.kind === 'latency' ? { ...metric, warmUp } : metric;
  const isOneSided = hasNoReference(rollout, subject) || isIdle(rollout, spec, subject);
  if (rollout.phase === 'rolling-back' || countsCohort(rollout) || isOneSided) {
    const pairs = unpaired(open, scraped[other(subject)].readings);
    return { ...withPairs(rollout, spec, state, pairs), recent: kept(rollout, readings, NOTHING_RECENT, null) };
  }
  const aligned = align(open, {
    subject: readings[subject],
    reference: readings[other(subject)],
    targets: scraped[other(subject)].targets,
    scrapeMs: spec.store?.bucketMs ?? rollout.plan.timings.counterMs,
  });
  const settled = withPairs(rollout, spec, state, aligned.settled);
  const { streams, responses, latency } = settled;
  const base = aligned.provisional.length === 0 ? null : { streams, responses, latency };
  return {
    ...withPairs(rollout, spec, settled, aligned.provisional),
    recent: kept(rollout, readings, aligned, base),
  };
};

/** Where the arms are not compared over time: a cohort, a rollback, or an arm that gets no traffic by plan. */
const unpaired = (open: readonly OpenReading[], reference: readonly Reading[]): readonly Pair[] => {
  const none = { requests: 0, failures: [], counts: {} };
  const alone = { reference: null, referenceRequests: 0, msByPod: {} };
  const step = open.at(-1)?.step ?? 0;
  return [
    ...reference.map((one): Pair => ({ ...alone, step, warmth: 'cold', to: one.to, subject: none, reference: one })),
    ...open.map((one): Pair => ({ ...alone, step: one.step, warmth: one.warmth, to: one.to, subject: one })),
  ];
};

const kept = (
  rollout: Rollout,
  readings: Recent['readings'],
  { open, uncovered }: Pick<Recent, 'open' | 'uncovered'>,
  settled: Compared | null,
): Recent => {
  const newest = Math.max(readings.stable.at(-1)?.to ?? 0, readings.canary.at(-1)?.to ?? 0);
  const oldest = open.reduce((at, { from }) => Math.min(at, from), newest - recentMs(rollout));
  const since = (arm: Arm): readonly Reading[] => readings[arm].filter(({ to }) => to >= oldest);
  return { readings: { stable: since('stable'), canary: since('canary') }, open, uncovered, settled };
};

const withPairs = (rollout: Rollout, spec: EvidenceSpec, metric: MetricState, pairs: readonly Pair[]): MetricState => {
  const subject = subjectOf(rollout);
  const isAnalysed = rollout.phase !== 'rolling-back' && !countsCohort(rollout);
  const streams = metric.streams.map((stream, index) =>
    pairs.reduce((current, pair) => {
      const mine =
        pair.subject.failures.length === 0 ? current : withPending(current, subject, tallyOf([pair.subject], index));
      const both = pair.reference === null ? mine : withPending(mine, other(subject), tallyOf([pair.reference], index));
      return isAnalysed ? withTick(rollout, spec, both, pair.step) : both;
    }, stream),
  );
  if (!isAnalysed) return { ...metric, streams };
  if (spec.kind === 'latency')
    return { ...metric, streams, latency: withProfiles(metric.latency, pairs, metric.counts?.[other(subject)] ?? {}) };
  const isPreset = spec.signals !== undefined && subject === 'canary';
  return { ...metric, streams, ...(isPreset && { responses: withResponses(rollout, metric.responses ?? [], pairs) }) };
};

const withPending = (stream: Stream, arm: Arm, more: Tally): Stream => ({
  ...stream,
  pending: { ...stream.pending, [arm]: addTallies(stream.pending[arm] ?? NOTHING, more) },
});

/** The return to stable has two steps of its own. */
const RETURN_STEPS = 2;

/** What waited for the other arm becomes evidence when the reference has had a request. */
const withTick = (rollout: Rollout, spec: EvidenceSpec, stream: Stream, step: number): Stream => {
  const subject = subjectOf(rollout);
  const [mine, theirs] = [stream.pending[subject], stream.pending[other(subject)]];
  const planned = calibrationOf(rollout.plan.judgement, spec.name);
  const isAlone = hasNoReference(rollout, subject);
  const isReady = mine !== null && (isAlone || (theirs !== null && theirs.requests > 0));
  if (!isReady) return stream;
  const learnt = relearnt(stream, planned);
  const calibration = inForce(planned, learnt);
  const frozen = isAlone ? frozenLimit(stream.total[other(subject)], calibration.phi) : null;
  const tick = {
    step,
    subject: mine,
    reference: theirs ?? NOTHING,
    frozen,
  };
  const settings = settingsOf(spec, calibration, stepsOf(rollout, subject), stream.bound);
  const evidence = isIdle(rollout, spec, other(subject))
    ? againstBaseline(learnt, tick, settings)
    : addTick(learnt.evidence, tick, settings);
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

// New pods are slow at first: empty caches, lazy connections, a JIT compiler. Routers do not count by pod, so the warm-up is
// that of the whole arm, and begins again whenever it gets more ready pods.

/** After the first a gross slowdown counts, after the second any that matters. */
const WARM_UP_MS = { started: 30_000, warm: 120_000 } as const;
/** Of each pod, however long they take to come. */
const FIRST_REQUESTS = 20;

const warmthOf = ({ since, pods, requests }: WarmUp, { from }: Reading): OpenReading['warmth'] => {
  if (from - since < WARM_UP_MS.started || requests < FIRST_REQUESTS * pods) return 'cold';
  return from - since < WARM_UP_MS.warm ? 'started' : 'warm';
};

/** The subject's new readings, each with its step and with how warm the pods were. */
const warmedUp = (
  rollout: Rollout,
  before: WarmUp | undefined,
  readings: readonly Reading[],
  step: number,
  now: Ms,
): { readonly warmUp: WarmUp; readonly opened: readonly OpenReading[] } => {
  const pods = Math.max(1, rollout.observation?.[subjectOf(rollout)]?.ready ?? before?.pods ?? 1);
  let warmUp = before === undefined || pods > before.pods ? { since: now, pods, requests: 0 } : { ...before, pods };
  const opened = readings.map((reading) => {
    const warmth = warmthOf(warmUp, reading);
    warmUp = { ...warmUp, requests: warmUp.requests + (reading.to > warmUp.since ? reading.requests : 0) };
    return { ...reading, step, warmth };
  });
  return { warmUp, opened };
};
