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

// Pairs the readings of both versions by time, and adds them to the evidence.

const NO_RECENT_READINGS: Recent = { readings: { stable: [], canary: [] }, open: [], uncovered: [], settled: null };

/** Returns how long recent readings are kept for time alignment. */
const getReadingRetentionMs = ({ plan }: Rollout): Ms => Math.max(45_000, 4 * plan.timings.counterMs);

/**
 * Returns the metric state without its provisional evidence, which was computed before all of the reference version's
 * pods had been scraped.
 */
export const settledOf = (metric: MetricState): MetricState =>
  metric.recent?.settled == null
    ? metric
    : { ...metric, ...metric.recent.settled, recent: { ...metric.recent, settled: null } };

/**
 * Prepares a metric state for saving. Provisional evidence becomes final. Readings that are still waiting for the
 * reference version become pending counts, and are compared with its next requests.
 */
export const withoutReadings = ({ recent, ...metric }: MetricState): MetricState => {
  const { uncovered = [] } = recent ?? {};
  const withUncoveredCounts = (stream: Stream, index: number): Stream =>
    addPendingCounts(stream, metric.subject, tallyOf(uncovered, index));
  return uncovered.length === 0 ? metric : { ...metric, streams: metric.streams.map(withUncoveredCounts) };
};

export interface Scraped {
  /** The readings that qualify for analysis. */
  readonly readings: readonly Reading[];
  readonly targets: number;
}

/**
 * Compares both versions' readings from one poll, and adds them to the evidence. `metric` must contain only final
 * evidence.
 */
export const compare = (
  rollout: Rollout,
  spec: EvidenceSpec,
  metric: MetricState,
  scraped: Readonly<Record<Arm, Scraped>>,
  now: Ms,
): MetricState => {
  const subject = subjectOf(rollout);
  const before = metric.recent ?? NO_RECENT_READINGS;
  const mergeReadings = (version: Arm): readonly Reading[] =>
    [...before.readings[version], ...scraped[version].readings].sort((a, b) => a.to - b.to);
  const readings = { stable: mergeReadings('stable'), canary: mergeReadings('canary') };
  const { warmUp, opened } = trackPodWarmUp(
    rollout,
    metric.warmUp,
    scraped[subject].readings,
    evidenceStep(rollout, subject),
    now,
  );
  const open = [...before.open, ...opened];
  const state = spec.kind === 'latency' ? { ...metric, warmUp } : metric;
  const isOneSided = isReferenceWithoutTraffic(rollout, subject) || isIdle(rollout, spec, subject);
  if (rollout.phase === 'rolling-back' || countsCohort(rollout) || isOneSided) {
    const pairs = toUnpairedReadings(open, scraped[other(subject)].readings);
    return {
      ...addReadingPairs(rollout, spec, state, pairs),
      recent: pruneRecentReadings(rollout, readings, NO_RECENT_READINGS, null),
    };
  }
  const aligned = align(open, {
    subject: readings[subject],
    reference: readings[other(subject)],
    targets: scraped[other(subject)].targets,
    scrapeMs: spec.store?.bucketMs ?? rollout.plan.timings.counterMs,
  });
  const settled = addReadingPairs(rollout, spec, state, aligned.settled);
  const { streams, responses, latency } = settled;
  const settledState = aligned.provisional.length === 0 ? null : { streams, responses, latency };
  return {
    ...addReadingPairs(rollout, spec, settled, aligned.provisional),
    recent: pruneRecentReadings(rollout, readings, aligned, settledState),
  };
};

/**
 * Wraps readings without aligning them by time. Used for a cohort, during a rollback, and when one version is planned
 * to get no traffic.
 */
const toUnpairedReadings = (open: readonly OpenReading[], reference: readonly Reading[]): readonly Pair[] => {
  const noCounts = { requests: 0, failures: [], counts: {} };
  const noReference = { reference: null, referenceRequests: 0, msByPod: {} };
  const step = open.at(-1)?.step ?? 0;
  return [
    ...reference.map(
      (reading): Pair => ({
        ...noReference,
        step,
        warmth: 'cold',
        to: reading.to,
        subject: noCounts,
        reference: reading,
      }),
    ),
    ...open.map(
      (reading): Pair => ({
        ...noReference,
        step: reading.step,
        warmth: reading.warmth,
        to: reading.to,
        subject: reading,
      }),
    ),
  ];
};

const pruneRecentReadings = (
  rollout: Rollout,
  readings: Recent['readings'],
  { open, uncovered }: Pick<Recent, 'open' | 'uncovered'>,
  settled: Compared | null,
): Recent => {
  const newest = Math.max(readings.stable.at(-1)?.to ?? 0, readings.canary.at(-1)?.to ?? 0);
  const oldest = open.reduce((at, { from }) => Math.min(at, from), newest - getReadingRetentionMs(rollout));
  const keepRecent = (version: Arm): readonly Reading[] => readings[version].filter(({ to }) => to >= oldest);
  return { readings: { stable: keepRecent('stable'), canary: keepRecent('canary') }, open, uncovered, settled };
};

const addReadingPairs = (
  rollout: Rollout,
  spec: EvidenceSpec,
  metric: MetricState,
  pairs: readonly Pair[],
): MetricState => {
  const subject = subjectOf(rollout);
  const isAnalysed = rollout.phase !== 'rolling-back' && !countsCohort(rollout);
  const streams = metric.streams.map((stream, index) =>
    pairs.reduce((current, pair) => {
      const withSubjectCounts =
        pair.subject.failures.length === 0
          ? current
          : addPendingCounts(current, subject, tallyOf([pair.subject], index));
      const withBothCounts =
        pair.reference === null
          ? withSubjectCounts
          : addPendingCounts(withSubjectCounts, other(subject), tallyOf([pair.reference], index));
      return isAnalysed ? movePendingIntoEvidence(rollout, spec, withBothCounts, pair.step) : withBothCounts;
    }, stream),
  );
  if (!isAnalysed) return { ...metric, streams };
  if (spec.kind === 'latency')
    return { ...metric, streams, latency: withProfiles(metric.latency, pairs, metric.counts?.[other(subject)] ?? {}) };
  const isPreset = spec.signals !== undefined && subject === 'canary';
  return { ...metric, streams, ...(isPreset && { responses: withResponses(rollout, metric.responses ?? [], pairs) }) };
};

const addPendingCounts = (stream: Stream, version: Arm, counts: Tally): Stream => ({
  ...stream,
  pending: { ...stream.pending, [version]: addTallies(stream.pending[version] ?? NOTHING, counts) },
});

/** After the promotion, traffic returns to stable in two analysed steps. */
const RETURN_STEPS = 2;

/**
 * Adds the pending request and failure counts to the evidence, once the reference version has had at least one request.
 */
const movePendingIntoEvidence = (rollout: Rollout, spec: EvidenceSpec, stream: Stream, step: number): Stream => {
  const subject = subjectOf(rollout);
  const [subjectCounts, referenceCounts] = [stream.pending[subject], stream.pending[other(subject)]];
  const plannedCalibration = calibrationOf(rollout.plan.judgement, spec.name);
  const isWithoutReference = isReferenceWithoutTraffic(rollout, subject);
  const isReady =
    subjectCounts !== null && (isWithoutReference || (referenceCounts !== null && referenceCounts.requests > 0));
  if (!isReady) return stream;
  const rescaledStream = relearnt(stream, plannedCalibration);
  const calibration = inForce(plannedCalibration, rescaledStream);
  const frozen = isWithoutReference ? frozenLimit(stream.total[other(subject)], calibration.phi) : null;
  const tick = {
    step,
    subject: subjectCounts,
    reference: referenceCounts ?? NOTHING,
    frozen,
  };
  const settings = settingsOf(spec, calibration, stepsOf(rollout, subject), stream.bound);
  const evidence = isIdle(rollout, spec, other(subject))
    ? againstBaseline(rescaledStream, tick, settings)
    : addTick(rescaledStream.evidence, tick, settings);
  return {
    ...rescaledStream,
    pending: {
      stable: carryOverExcessFailures(stream.pending.stable),
      canary: carryOverExcessFailures(stream.pending.canary),
    },
    evidence,
  };
};

/**
 * A scrape between the two queries can make failures arrive before their requests. Those failures are counted when the
 * requests arrive.
 */
const carryOverExcessFailures = (pending: Tally | null): Tally | null =>
  pending !== null && pending.failures > pending.requests
    ? { requests: 0, failures: pending.failures - pending.requests }
    : null;

/**
 * True if the plan sends no traffic to the reference version. This is never inferred from request counts, because they
 * arrive late.
 */
const isReferenceWithoutTraffic = ({ traffic, plan }: Rollout, subject: Arm): boolean =>
  plan.abilities.unit === 'requests' && traffic.wanted.canary === (subject === 'canary' ? ALL_TRAFFIC : 0);

export const stepsOf = ({ plan }: Rollout, subject: Arm): number =>
  subject === 'canary' ? plan.steps.length : RETURN_STEPS;

/**
 * Returns the index of the step that new evidence belongs to. While the canary scales up for the next step, this is
 * still the step of the current weight.
 */
export const evidenceStep = (rollout: Rollout, subject: Arm): number =>
  subject === 'canary'
    ? Math.max(0, Math.min(rollout.step, rollout.steps.length - 1))
    : Number(isReferenceWithoutTraffic(rollout, subject));

// New pods are slow at first because of empty caches, lazy connections and JIT compilation. Routers do not count by
// pod, so the warm-up applies to the whole version, and restarts whenever it gets more ready pods.

/** After `started`, only a severe slowdown can fail the analysis. After `warm`, any relevant slowdown can. */
const WARM_UP_MS = { started: 30_000, warm: 120_000 } as const;
/** Each pod also needs this many requests to warm up, however long they take to arrive. */
const WARM_UP_REQUESTS_PER_POD = 20;

const classifyPodWarmth = ({ since, pods, requests }: WarmUp, { from }: Reading): OpenReading['warmth'] => {
  if (from - since < WARM_UP_MS.started || requests < WARM_UP_REQUESTS_PER_POD * pods) return 'cold';
  return from - since < WARM_UP_MS.warm ? 'started' : 'warm';
};

/** Labels each new reading of the version under test with its step and with how warm the pods were. */
const trackPodWarmUp = (
  rollout: Rollout,
  before: WarmUp | undefined,
  readings: readonly Reading[],
  step: number,
  now: Ms,
): { readonly warmUp: WarmUp; readonly opened: readonly OpenReading[] } => {
  const pods = Math.max(1, rollout.observation?.[subjectOf(rollout)]?.ready ?? before?.pods ?? 1);
  let warmUp = before === undefined || pods > before.pods ? { since: now, pods, requests: 0 } : { ...before, pods };
  const newReadings = readings.map((reading) => {
    const warmth = classifyPodWarmth(warmUp, reading);
    warmUp = { ...warmUp, requests: warmUp.requests + (reading.to > warmUp.since ? reading.requests : 0) };
    return { ...reading, step, warmth };
  });
  return { warmUp, opened: newReadings };
};
