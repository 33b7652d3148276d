// The A/A backtest replays the canary analysis on stable's history.

import type { Evidence, RequestCounts } from '../../../base/model/evidence.ts';
import type { Backtest, BacktestRemedy } from '../../../base/model/forecast.ts';
import type { Calibration, PlannedAnalysis } from '../../../base/model/plan.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { findHistoryEnd, measureTimeSpan, type PodInterval } from '../counting/intervals.ts';
import { subtractUserCounts } from '../counting/user-counts.ts';
import { ODDS_THRESHOLDS } from '../questions/compare-rates.ts';
import { findObviousFailure } from '../statistics/backstop.ts';
import {
  addRequestCounts,
  computeFailureRatio,
  NO_EVIDENCE,
  sumRequestCounts,
  updateEvidence,
  ZERO_COUNTS,
} from '../statistics/evidence.ts';
import { buildEvidenceSettings } from '../windows/evidence-settings.ts';
import { analyseSimulatedMetrics, type SimulatedMetric } from './simulate.ts';

/** One metric's counts on stable's pods before the rollout. */
export interface MetricHistory {
  readonly spec: PlannedCounter;
  readonly calibration: Calibration;
  /** An error metric has one entry without a bound. A latency metric has one for each histogram bound. */
  readonly streams: readonly { readonly latencyBound: number | null; readonly intervals: readonly PodInterval[] }[];
}

/** The part of a rollout plan that the backtest needs. */
export interface BacktestPlan {
  readonly steps: readonly { readonly ms: Ms }[];
  /** The time between two polls, which is also the length of a time slot in the backtest. */
  readonly pollIntervalMs: Ms;
  readonly analysis: PlannedAnalysis;
}

/** The counts in each time slot. A slot without a scrape is empty. */
type Slots = (RequestCounts | undefined)[];

interface SlottedStream {
  readonly latencyBound: number | null;
  readonly slotsByPod: ReadonlyMap<string, Slots>;
  readonly allPods: Slots;
}

type SlottedMetric = Omit<MetricHistory, 'streams'> & { readonly streams: readonly SlottedStream[] };

/** One simulated release: the pod that plays the canary, and its range of time slots. */
type Trial = { readonly pod: string; readonly start: number; readonly end: number };

/** Limits the time slots that the backtest replays, over all pods and metrics, to about one second of computation. */
const MAX_REPLAYED_TIME_SLOTS = 200_000;

/**
 * The bound on the error test's false positives with `odds: balanced`. A higher rate indicates that failures are not
 * split between pods in proportion to their requests.
 */
const MAX_FALSE_POSITIVE_RATE = 1 / 30;

export const hasTooManyFalsePositives = (rolledBack: number, releases: number): boolean =>
  rolledBack > MAX_FALSE_POSITIVE_RATE * releases;

/**
 * Replays the analysis on stable's history, with each pod in turn playing the canary against the others. The history is
 * cut into consecutive windows as long as the plan, ending at the newest sample. If the plan is longer than the
 * history, only its first part is replayed. With very many pods, only a sample of them is used.
 *
 * The backtest is impossible with fewer than two pods, or if the history is too short for any trial with traffic.
 */
export const runBacktest = (histories: readonly MetricHistory[], plan: BacktestPlan): Backtest => {
  const { pollIntervalMs: slotMs } = plan;
  const intervals = histories.flatMap(({ streams }) => streams.flatMap((stream) => stream.intervals));
  const slotCount = Math.floor(measureTimeSpan(intervals) / slotMs);
  if (slotCount < 1) return { kind: 'impossible', why: 'short' };
  const pods = [...new Set(intervals.map(({ pod }) => pod))].sort();
  if (pods.length < 2) return { kind: 'impossible', why: 'pods' };

  const from = findHistoryEnd(intervals) - slotCount * slotMs;
  const metrics = histories.map((history) => divideIntoSlots(history, from, slotMs));
  const streams = metrics.flatMap((metric) => metric.streams);
  const planMs = sumBy(plan.steps, ({ ms }) => ms);
  const slotsPerTrial = Math.min(slotCount, Math.max(1, Math.ceil(planMs / slotMs)));
  const trials = listTrials(pods, slotCount, slotsPerTrial, streams.length);
  // The first stream alone decides which trials count, so a pod that only another metric has never plays the canary.
  const runs = trials.filter((trial) => hasTraffic(streams[0], trial)).map((trial) => replay(metrics, plan, trial));
  if (runs.length === 0) return { kind: 'impossible', why: 'short' };

  const rollbacks = runs.filter(({ isRolledBack }) => isRolledBack);
  const failedRunsByMetric = new Map<string, number>();
  for (const name of runs.flatMap(({ failedMetrics }) => [...failedMetrics]))
    failedRunsByMetric.set(name, (failedRunsByMetric.get(name) ?? 0) + 1);
  const needsRemedy = hasTooManyFalsePositives(rollbacks.length, runs.length);
  return {
    kind: 'replayed',
    testedPodCount: new Set(runs.map(({ pod }) => pod)).size,
    windowMs: slotsPerTrial * slotMs,
    runCount: runs.length,
    rollbackCount: rollbacks.length,
    heldCount: runs.filter(({ wasHeld, isRolledBack }) => wasHeld && !isRolledBack).length,
    failedRunsByMetric: Object.fromEntries(failedRunsByMetric),
    remedies: needsRemedy ? findRemedies(metrics, plan, rollbacks, runs.length) : [],
  };
};

/**
 * Lists a trial for each pod and window. The windows end with the newest slot, so the oldest slots may be left over. If
 * that would replay too many slots, only every nth pod is used.
 */
const listTrials = (pods: readonly string[], slotCount: number, slotsPerTrial: number, streamCount: number) => {
  const firstSlot = slotCount % slotsPerTrial;
  const stride = Math.ceil((pods.length * (slotCount - firstSlot) * streamCount) / MAX_REPLAYED_TIME_SLOTS);
  const sampledPods = pods.filter((_, index) => index % stride === 0);
  const trials: Trial[] = [];
  for (let start = firstSlot; start < slotCount; start += slotsPerTrial)
    for (const pod of sampledPods) trials.push({ pod, start, end: start + slotsPerTrial });
  return trials;
};

/** Puts each scrape's counts into the time slot in which it ends, because the live analysis would see them then. */
const divideIntoSlots = (history: MetricHistory, from: Ms, slotMs: Ms): SlottedMetric => {
  const toSlots = (intervals: readonly PodInterval[]): Slots => {
    const slots: Slots = [];
    for (const interval of intervals.filter(({ to }) => to > from)) {
      const index = Math.ceil((interval.to - from) / slotMs) - 1;
      slots[index] = addRequestCounts(slots[index] ?? ZERO_COUNTS, interval);
    }
    return slots;
  };
  const streams = history.streams.map(({ latencyBound, intervals }) => {
    const slotsByPod = new Map([...Map.groupBy(intervals, ({ pod }) => pod)].map(([pod, own]) => [pod, toSlots(own)]));
    return { latencyBound, slotsByPod, allPods: toSlots(intervals) };
  });
  return { ...history, streams };
};

/**
 * True if a trial's pod existed throughout, and both it and the others had requests. Not every slot has a scrape, so
 * one in the trial's first quarter and one in its last are enough to show that the pod existed.
 */
const hasTraffic = (stream: SlottedStream | undefined, { pod, start, end }: Trial): boolean => {
  if (stream === undefined) return false;
  const podSlots = stream.slotsByPod.get(pod) ?? [];
  const wasScraped = (from: number, to: number): boolean => podSlots.slice(from, to).some((slot) => slot !== undefined);
  const quarter = Math.max(1, Math.floor((end - start) / 4));
  const existedThroughout = wasScraped(start, start + quarter) && wasScraped(end - quarter, end);
  const countRequests = (slots: Slots): number => sumBy(slots.slice(start, end), (counts) => counts?.requests ?? 0);
  const podRequests = countRequests(podSlots);
  return existedThroughout && podRequests > 0 && countRequests(stream.allPods) > podRequests;
};

/**
 * Returns one stream's evidence after each slot of a trial, whose pod is the subject and all others the reference.
 * Counts are pending until both sides have some, as in a rollout.
 */
const replayStream = (metric: SlottedMetric, stream: SlottedStream, plan: BacktestPlan, trial: Trial) => {
  const { latencyBound, slotsByPod, allPods } = stream;
  const settings = buildEvidenceSettings(metric.spec, metric.calibration, plan.steps.length, latencyBound);
  const states: SimulatedMetric['streams'][number][] = [];
  let evidence = NO_EVIDENCE;
  let pendingOfPod = ZERO_COUNTS;
  let pendingOfAll = ZERO_COUNTS;
  for (let slot = trial.start; slot < trial.end; slot += 1) {
    pendingOfPod = addRequestCounts(pendingOfPod, slotsByPod.get(trial.pod)?.[slot] ?? ZERO_COUNTS);
    pendingOfAll = addRequestCounts(pendingOfAll, allPods[slot] ?? ZERO_COUNTS);
    const pendingOfOthers = subtractUserCounts(pendingOfAll, pendingOfPod);
    if (pendingOfPod.requests > 0 && pendingOfOthers.requests > 0) {
      const step = findStepOfSlot(plan, slot - trial.start);
      evidence = updateEvidence(evidence, { step, subject: pendingOfPod, reference: pendingOfOthers }, settings);
      pendingOfPod = ZERO_COUNTS;
      pendingOfAll = ZERO_COUNTS;
    }
    states.push({ latencyBound, evidence });
  }
  return states;
};

/** Returns the index of the plan's step in which a trial's slot begins. `index` counts from the trial's start. */
const findStepOfSlot = ({ steps, pollIntervalMs }: BacktestPlan, index: number): number =>
  steps.findLastIndex((_, step) => sumBy(steps.slice(0, step), ({ ms }) => ms) <= index * pollIntervalMs);

/**
 * False if this evidence cannot hold or fail the rollout, so that the full analysis can be skipped. The score is a mean
 * of likelihood ratios, and so never above the largest. An obvious failure needs no score.
 */
const mayHoldOrFail = (evidence: Evidence, { analysis }: BacktestPlan): boolean => {
  const logs = [...evidence.starts.flatMap(({ logRatios }) => logRatios), ...evidence.ceilingLogRatios];
  return Math.max(...logs) >= Math.log(analysis.holdOdds) || findObviousFailure(evidence, null) !== null;
};

/**
 * Analyses one trial slot by slot, until it ends or is rolled back, and returns it with its outcome. A dry-run metric
 * appears in `failedMetrics`, but neither holds nor rolls back.
 */
const replay = (metrics: readonly SlottedMetric[], plan: BacktestPlan, trial: Trial) => {
  const replayed = metrics.map((metric) => ({
    ...metric,
    statesByStream: metric.streams.map((stream) => replayStream(metric, stream, plan, trial)),
  }));
  const slotCount = trial.end - trial.start;
  const result = { ...trial, isRolledBack: false, wasHeld: false, failedMetrics: new Set<string>() };
  for (let slot = 0; slot < slotCount && !result.isRolledBack; slot += 1) {
    const current = replayed.map(({ spec, calibration, statesByStream }) => {
      return { spec, calibration, streams: statesByStream.flatMap((states) => states[slot] ?? []) };
    });
    if (!current.some(({ streams }) => streams.some(({ evidence }) => mayHoldOrFail(evidence, plan)))) continue;

    const verdicts = analyseSimulatedMetrics(current, plan);
    // A suspect metric delays the rollout only at the end of a step.
    const isStepEnd = slot === slotCount - 1 || findStepOfSlot(plan, slot + 1) > findStepOfSlot(plan, slot);
    for (const [index, { spec }] of metrics.entries()) {
      const kind = verdicts[index]?.kind;
      if (kind === 'failed') result.failedMetrics.add(spec.name);
      if (spec.dryRun) continue;
      if (kind === 'failed') result.isRolledBack = true;
      if (kind === 'held' && isStepEnd) result.wasHeld = true;
    }
  }
  return result;
};

const FLOOR_MULTIPLES = [2, 3, 5];

/** Lists the floors to try for an error metric that has none: round multiples of stable's error rate, lowest first. */
const listCandidateFloors = ({ spec, streams }: SlottedMetric): readonly number[] => {
  if (spec.kind !== 'counted' || spec.floor !== null) return [];
  const slots = streams[0]?.allPods.filter((slot) => slot !== undefined) ?? [];
  const failureRatio = computeFailureRatio(sumRequestCounts(slots));
  return FLOOR_MULTIPLES.map((factor) => Number((factor * failureRatio).toPrecision(2)));
};

/**
 * Finds the settings that reduce the backtest's false positives enough: `odds: strict`, or the lowest sufficient
 * `floor`. Only the runs that were rolled back are replayed, because neither setting can raise a score.
 */
const findRemedies = (
  metrics: readonly SlottedMetric[],
  plan: BacktestPlan,
  rollbacks: readonly Trial[],
  runCount: number,
): readonly BacktestRemedy[] => {
  const countRollbacks = (changed: readonly SlottedMetric[], analysis: PlannedAnalysis): number =>
    rollbacks.filter((trial) => replay(changed, { ...plan, analysis }, trial).isRolledBack).length;
  const remedies: BacktestRemedy[] = [];
  const whenStrict = countRollbacks(metrics, { ...plan.analysis, ...ODDS_THRESHOLDS.strict });
  if (!hasTooManyFalsePositives(whenStrict, runCount)) remedies.push({ kind: 'strict', rolledBack: whenStrict });

  for (const [index, metric] of metrics.entries())
    for (const floor of listCandidateFloors(metric)) {
      const withFloor = metrics.with(index, { ...metric, spec: { ...metric.spec, floor } });
      const rolledBack = countRollbacks(withFloor, plan.analysis);
      if (!hasTooManyFalsePositives(rolledBack, runCount))
        return [...remedies, { kind: 'floor', metric: metric.spec.name, floor, rolledBack }];
    }
  return remedies;
};
