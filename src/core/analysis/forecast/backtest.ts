import type { Evidence, RequestCounts } from '../../../base/model/evidence.ts';
import type { Backtest, BacktestRemedy } from '../../../base/model/forecast.ts';
import type { Calibration, PlannedAnalysis } from '../../../base/model/plan.ts';
import type { Ms } from '../../../base/util/units.ts';
import { findObviousFailure } from '../comparison/backstop.ts';
import { addRequestCounts, NO_EVIDENCE, updateEvidence, ZERO_COUNTS } from '../comparison/evidence.ts';
import {
  type AnalysisContext,
  analyseMetrics,
  buildEvidenceSettings,
  type EvidenceSpec,
  type MetricInput,
  ODDS_THRESHOLDS,
} from '../comparison/verdict.ts';
import type { PodInterval } from '../service/history.ts';

// The A/A backtest replays the canary analysis on stable's history.

/**
 * The bound on the error test's false positives with `odds: balanced`. A higher rate indicates that failures are not
 * split between pods in proportion to their requests.
 */
export const MAX_FALSE_POSITIVE_RATE = 1 / 30;

export const hasTooManyFalsePositives = (rolledBack: number, releases: number): boolean =>
  rolledBack > MAX_FALSE_POSITIVE_RATE * releases;

/**
 * Replays the analysis on stable's history, with each pod in turn playing the canary against the others. The history is
 * cut into consecutive windows as long as the plan, ending at the newest sample. If the plan is longer than the
 * history, only its first part is replayed.
 */
export const runBacktest = (history: readonly MetricHistory[], plan: BacktestPlan): Backtest => {
  const grid = divideHistoryIntoTimeSlots(history, plan);
  if (grid === null) return { kind: 'impossible', why: 'short' };
  if (grid.podNames.length < 2) return { kind: 'impossible', why: 'pods' };
  const trials = listBacktestTrials(grid, plan);
  if (trials.length === 0) return { kind: 'impossible', why: 'short' };
  const verdicts = trials.map((trial) => ({ trial, ...replayBacktestTrial(grid, history, plan, trial) }));
  const rolledBackTrials = verdicts.filter(({ rolledBack }) => rolledBack);
  const isTooMany = hasTooManyFalsePositives(rolledBackTrials.length, trials.length);
  return {
    kind: 'replayed',
    testedPodCount: new Set(trials.map(({ podIndex }) => podIndex)).size,
    windowMs: countTimeSlotsPerTrial(grid, plan) * plan.pollIntervalMs,
    runCount: trials.length,
    rollbackCount: rolledBackTrials.length,
    heldCount: verdicts.filter(({ wasHeld, rolledBack }) => wasHeld && !rolledBack).length,
    failedRunsByMetric: countByName(verdicts.flatMap(({ failedMetrics }) => failedMetrics)),
    remedies: isTooMany
      ? findFalsePositiveRemedies({ grid, histories: history, plan, rolledBackTrials, trialCount: trials.length })
      : [],
  };
};

const countByName = (names: readonly string[]): Readonly<Record<string, number>> => {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return Object.fromEntries(counts);
};

// --- Replaying a trial ------------------------------------------------------------

interface TrialResult {
  readonly rolledBack: boolean;
  readonly wasHeld: boolean;
  /** The names of the metrics that failed the analysis in this simulated release. */
  readonly failedMetrics: readonly string[];
}

/** The replay state of one error or latency test: its evidence, and each version's counts that are not paired yet. */
interface ReplayStream {
  readonly evidence: Evidence;
  readonly subject: RequestCounts | null;
  readonly reference: RequestCounts | null;
}

const EMPTY_REPLAY_STREAM: ReplayStream = { evidence: NO_EVIDENCE, subject: null, reference: null };

const replayBacktestTrial = (
  grid: HistoryGrid,
  history: readonly MetricHistory[],
  plan: BacktestPlan,
  { podIndex, startSlot, endSlot }: Trial,
): TrialResult => {
  let replayStreams = grid.streamsByMetric.map((streams) => streams.map(() => EMPTY_REPLAY_STREAM));
  const failedMetrics = new Set<string>();
  let wasHeld = false;
  for (let cell = startSlot; cell < endSlot; cell += 1) {
    const step = findStepAtTime(plan, (cell - startSlot) * plan.pollIntervalMs);
    replayStreams = history.map((metric, index) =>
      (grid.streamsByMetric[index] ?? []).map((stream, at) => {
        const before = replayStreams[index]?.[at] ?? EMPTY_REPLAY_STREAM;
        const next = addTimeSlotCounts(before, stream, podIndex, cell);
        if (next.subject === null || next.reference === null) return next;
        const tick = { step, subject: next.subject, reference: next.reference, referenceUpperLimit: null };
        const settings = buildEvidenceSettings(metric.spec, metric.calibration, plan.steps.length, stream.latencyBound);
        return { ...EMPTY_REPLAY_STREAM, evidence: updateEvidence(before.evidence, tick, settings) };
      }),
    );
    if (!canReachHoldThreshold(replayStreams, plan)) continue;
    const verdicts = analyseMetrics(
      buildBacktestMetricInputs(grid, history, replayStreams),
      buildBacktestAnalysisContext(history, plan),
    );
    const failing = history.filter((_, index) => verdicts[index]?.kind === 'failed');
    for (const { spec } of failing) failedMetrics.add(spec.name);
    if (failing.some(({ spec }) => !spec.dryRun))
      return { rolledBack: true, wasHeld, failedMetrics: [...failedMetrics] };
    // A suspect metric delays the rollout only at the end of a step, so a `held` verdict earlier in the step is not
    // counted.
    const isStepEnd =
      cell + 1 === endSlot || findStepAtTime(plan, (cell + 1 - startSlot) * plan.pollIntervalMs) !== step;
    wasHeld ||=
      isStepEnd && verdicts.some(({ kind }, index) => kind === 'held' && history[index]?.spec.dryRun === false);
  }
  return { rolledBack: false, wasHeld, failedMetrics: [...failedMetrics] };
};

/**
 * A cheap check that lets the backtest skip the full analysis. The evidence score is a mean of likelihood ratios, so it
 * cannot reach a threshold unless one of those ratios does.
 */
const canReachHoldThreshold = (
  replayStreams: readonly (readonly ReplayStream[])[],
  { analysis }: BacktestPlan,
): boolean => {
  const limit = Math.log(Math.min(analysis.holdOdds, analysis.rollbackOdds));
  const reachesLimit = (logs: readonly number[]): boolean => logs.some((log) => log >= limit);
  return replayStreams.some((streams) =>
    streams.some(
      ({ evidence }) =>
        evidence.starts.some(({ logRatios }) => reachesLimit(logRatios)) ||
        reachesLimit(evidence.ceiling.subject) ||
        findObviousFailure(evidence, null) !== null,
    ),
  );
};

/**
 * Adds one time slot of history to the backtest's pending counts. The pod that plays the canary and the other pods are
 * thereby counted over the same time.
 */
const addTimeSlotCounts = (
  before: ReplayStream,
  { countsByPod, allPods }: StreamGrid,
  pod: number,
  cell: number,
): ReplayStream => {
  const podGrid = countsByPod[pod];
  const podCounts = getTimeSlotCounts(podGrid, cell);
  const allCounts = getTimeSlotCounts(allPods, cell);
  const others = {
    requests: allCounts.requests - podCounts.requests,
    failures: allCounts.failures - podCounts.failures,
  };
  const [podIncrements, allIncrements] = [podGrid?.incrementCounts[cell] ?? 0, allPods.incrementCounts[cell] ?? 0];
  return {
    evidence: before.evidence,
    subject: podIncrements === 0 ? before.subject : addRequestCounts(before.subject ?? ZERO_COUNTS, podCounts),
    reference:
      allIncrements === podIncrements ? before.reference : addRequestCounts(before.reference ?? ZERO_COUNTS, others),
  };
};

const findStepAtTime = ({ steps }: BacktestPlan, ms: Ms): number => {
  let end = 0;
  const index = steps.findIndex((step) => {
    end += step.ms;
    return ms < end;
  });
  return index < 0 ? steps.length - 1 : index;
};

const ZERO_COUNTS_BY_VERSION = { stable: ZERO_COUNTS, canary: ZERO_COUNTS };
const NO_PENDING_COUNTS = { stable: null, canary: null };

const buildBacktestMetricInputs = (
  grid: HistoryGrid,
  history: readonly MetricHistory[],
  replayStreams: readonly (readonly ReplayStream[])[],
): readonly MetricInput[] =>
  history.map(({ spec }, index) => ({
    spec,
    state: {
      step: ZERO_COUNTS_BY_VERSION,
      failuresByPod: {},
      streams: (grid.streamsByMetric[index] ?? []).map(({ latencyBound }, at) => ({
        latencyBound,
        pending: NO_PENDING_COUNTS,
        total: ZERO_COUNTS_BY_VERSION,
        evidence: replayStreams[index]?.[at]?.evidence ?? NO_EVIDENCE,
      })),
    },
  }));

const buildBacktestAnalysisContext = (
  history: readonly MetricHistory[],
  { analysis, steps }: BacktestPlan,
): AnalysisContext => ({
  analysis: {
    ...analysis,
    calibrations: Object.fromEntries(history.map(({ spec, calibration }) => [spec.name, calibration])),
  },
  versionUnderTest: 'canary',
  stepCount: steps.length,
  hasReachedMaxHold: false,
  isLastStep: false,
  canaryPods: 1,
});

// --- Remedies for false positives -------------------------------------------------

const PHI_FACTORS = [1.5, 2, 3, 4, 6, 10];
const FLOOR_FACTORS = [2, 3, 5];

interface FalsePositives {
  readonly grid: HistoryGrid;
  readonly histories: readonly MetricHistory[];
  readonly plan: BacktestPlan;
  readonly rolledBackTrials: readonly { readonly trial: Trial; readonly failedMetrics: readonly string[] }[];
  readonly trialCount: number;
}

/**
 * Finds settings that reduce the backtest's false positives enough: a higher rollback threshold, a `floor`, or a larger
 * dispersion factor (phi). Each is tried on its own, and its mildest sufficient value is returned.
 *
 * Only the simulated releases that were rolled back are replayed, because no remedy can push another release's score
 * over the threshold. For phi, this holds because a power mean falls with its exponent.
 */
const findFalsePositiveRemedies = ({
  grid,
  histories,
  plan,
  rolledBackTrials,
  trialCount,
}: FalsePositives): readonly BacktestRemedy[] => {
  const [name = ''] =
    Object.entries(countByName(rolledBackTrials.flatMap(({ failedMetrics }) => failedMetrics))).sort(
      ([, a], [, b]) => b - a,
    )[0] ?? [];
  const noisiestMetric = histories.find(({ spec }) => spec.name === name);
  if (noisiestMetric === undefined) return [];
  const countRemainingRollbacks = (
    change: (metric: MetricHistory) => MetricHistory,
    analysis: PlannedAnalysis = plan.analysis,
  ): number => {
    const metrics = histories.map((metric) => (metric === noisiestMetric ? change(metric) : metric));
    return rolledBackTrials.filter(
      ({ trial }) => replayBacktestTrial(grid, metrics, { ...plan, analysis }, trial).rolledBack,
    ).length;
  };
  const isStrict = plan.analysis.rollbackOdds >= ODDS_THRESHOLDS.strict.rollbackOdds;
  const tryStrictOdds = (): BacktestRemedy => ({
    kind: 'strict',
    rolledBack: countRemainingRollbacks((metric) => metric, { ...plan.analysis, ...ODDS_THRESHOLDS.strict }),
  });
  const floors = FLOOR_FACTORS.map((factor) =>
    roundUpToTwoDigits(factor * computeHistoricalFailureRatio(noisiestMetric)),
  ).map((floor) => (): BacktestRemedy => {
    const rolledBack = countRemainingRollbacks((metric) => ({ ...metric, spec: { ...metric.spec, floor } }));
    return { kind: 'floor', metric: name, floor, rolledBack };
  });
  const phis = PHI_FACTORS.map((factor) => factor * noisiestMetric.calibration.dispersion).map(
    (dispersion) => (): BacktestRemedy => {
      const rolledBack = countRemainingRollbacks((metric) => ({
        ...metric,
        calibration: { ...metric.calibration, dispersion },
      }));
      return { kind: 'dispersion', metric: name, dispersion, rolledBack };
    },
  );
  const canSetFloor = noisiestMetric.spec.kind === 'counted' && noisiestMetric.spec.floor === null;
  return [isStrict ? [] : [tryStrictOdds], canSetFloor ? floors : [], phis].flatMap((group) =>
    findFirstSufficientCandidate(group, ({ rolledBack }) => !hasTooManyFalsePositives(rolledBack, trialCount)),
  );
};

/**
 * Evaluates the candidates one at a time and stops at the first that is sufficient, because each needs a full replay of
 * the backtest.
 */
const findFirstSufficientCandidate = <T>(
  factories: readonly (() => T)[],
  isSufficient: (value: T) => boolean,
): readonly T[] => {
  for (const create of factories) {
    const value = create();
    if (isSufficient(value)) return [value];
  }
  return [];
};

const computeHistoricalFailureRatio = ({ streams }: MetricHistory): number => {
  const ticks = streams[0]?.intervals ?? [];
  const requests = ticks.reduce((sum, tick) => sum + tick.requests, 0);
  return requests === 0 ? 0 : ticks.reduce((sum, tick) => sum + tick.failures, 0) / requests;
};

/** Rounds a ratio up to two significant digits, as a user would write it in the config. */
const roundUpToTwoDigits = (ratio: number): number => {
  if (ratio <= 0) return 0;
  const unit = 10 ** (Math.floor(Math.log10(ratio)) - 1);
  return Number((Math.ceil(ratio / unit) * unit).toPrecision(2));
};

// The rest of this file lays out stable's history on a time grid for the A/A backtest.

/** One metric's counts on stable's pods before the rollout. */
export interface MetricHistory {
  readonly spec: EvidenceSpec;
  readonly calibration: Calibration;
  readonly streams: readonly StreamHistory[];
}

interface StreamHistory {
  /** The latency bound in the histogram's unit. Null if failed requests are counted instead of slow ones. */
  readonly latencyBound: number | null;
  readonly intervals: readonly PodInterval[];
}

/** The part of a rollout plan that the backtest needs. */
export interface BacktestPlan {
  readonly steps: readonly { readonly ms: Ms }[];
  /** The time between two polls, which is also the length of a time slot in the backtest. */
  readonly pollIntervalMs: Ms;
  readonly analysis: PlannedAnalysis;
}

/** Stable's history, divided into time slots (cells) of one poll interval each. */
interface HistoryGrid {
  readonly podNames: readonly string[];
  readonly slotCount: number;
  /**
   * Each metric's counts by time slot, in the order of the backtest's input. An error metric has one entry, and a
   * latency metric has one for each histogram bound.
   */
  readonly streamsByMetric: readonly (readonly StreamGrid[])[];
}

interface StreamGrid {
  readonly latencyBound: number | null;
  /** The counts of each pod, in the same order as the pod names in `HistoryGrid.podNames`. */
  readonly countsByPod: readonly PodGrid[];
  readonly allPods: PodGrid;
}

/**
 * A pod's counts in each time slot. `incrementCounts` is the number of counter increments in the slot, including those
 * of zero.
 */
interface PodGrid {
  readonly requests: Float64Array;
  readonly failures: Float64Array;
  readonly incrementCounts: Uint16Array;
}

/** One simulated release: the index of the pod that plays the canary, and the range of time slots. */
interface Trial {
  readonly podIndex: number;
  readonly startSlot: number;
  readonly endSlot: number;
}

/** Limits the time slots that the backtest replays, over all pods and metrics, to about one second of computation. */
const MAX_REPLAYED_TIME_SLOTS = 200_000;

/**
 * Puts each counter increment into the time slot in which it ends, because the live analysis would see it then. Returns
 * null if the history is shorter than one slot.
 */
const divideHistoryIntoTimeSlots = (
  history: readonly MetricHistory[],
  { pollIntervalMs }: BacktestPlan,
): HistoryGrid | null => {
  const { from, to, pods } = measureHistoryExtent(history);
  const slotCount = Math.floor((to - from) / pollIntervalMs);
  if (!(slotCount >= 1)) return null;
  const podIndexes = new Map(pods.map((pod, index) => [pod, index]));
  // The oldest part of the history is dropped if it does not fill a whole time slot.
  const start = to - slotCount * pollIntervalMs;
  const buildStreamGrid = ({ latencyBound, intervals }: StreamHistory): StreamGrid => {
    const [allPods, podGrids] = [
      createEmptyPodTimeSlots(slotCount),
      pods.map(() => createEmptyPodTimeSlots(slotCount)),
    ];
    for (const tick of intervals) {
      const cell = Math.ceil((tick.to - start) / pollIntervalMs) - 1;
      const pod = podGrids[podIndexes.get(tick.pod) ?? -1];
      if (cell < 0 || cell >= slotCount || pod === undefined) continue;
      addScrapeCountsToTimeSlot(pod, cell, tick);
      addScrapeCountsToTimeSlot(allPods, cell, tick);
    }
    return { latencyBound, countsByPod: podGrids, allPods };
  };
  return { podNames: pods, slotCount, streamsByMetric: history.map(({ streams }) => streams.map(buildStreamGrid)) };
};

const measureHistoryExtent = (history: readonly MetricHistory[]) => {
  let [from, to] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
  const pods = new Set<string>();
  for (const { streams } of history)
    for (const { intervals } of streams)
      for (const tick of intervals) {
        from = Math.min(from, tick.from);
        to = Math.max(to, tick.to);
        pods.add(tick.pod);
      }
  return { from, to, pods: [...pods].sort() };
};

const createEmptyPodTimeSlots = (cells: number): PodGrid => ({
  requests: new Float64Array(cells),
  failures: new Float64Array(cells),
  incrementCounts: new Uint16Array(cells),
});

const addScrapeCountsToTimeSlot = (pod: PodGrid, cell: number, { requests, failures }: PodInterval): void => {
  pod.requests[cell] = (pod.requests[cell] ?? 0) + requests;
  pod.failures[cell] = (pod.failures[cell] ?? 0) + failures;
  pod.incrementCounts[cell] = (pod.incrementCounts[cell] ?? 0) + 1;
};

const getTimeSlotCounts = (pod: PodGrid | undefined, cell: number): RequestCounts => ({
  requests: pod?.requests[cell] ?? 0,
  failures: pod?.failures[cell] ?? 0,
});

/** Returns the plan's length in time slots, capped at the length of the history. */
const countTimeSlotsPerTrial = ({ slotCount }: HistoryGrid, { steps, pollIntervalMs }: BacktestPlan): number =>
  Math.min(slotCount, Math.max(1, Math.ceil(steps.reduce((sum, { ms }) => sum + ms, 0) / pollIntervalMs)));

/**
 * Lists one simulated release for each pod in each time window. With very many pods, only a sample of them is used. The
 * windows are consecutive, and end where the history ends.
 */
const listBacktestTrials = (grid: HistoryGrid, plan: BacktestPlan): readonly Trial[] => {
  const length = countTimeSlotsPerTrial(grid, plan);
  const windows = Math.floor(grid.slotCount / length);
  const streams = grid.streamsByMetric.reduce((sum, streamGrids) => sum + streamGrids.length, 0);
  const stride = Math.max(1, Math.ceil((grid.podNames.length * windows * length * streams) / MAX_REPLAYED_TIME_SLOTS));
  const pods = grid.podNames.map((_, index) => index).filter((index) => index % stride === 0);
  return Array.from({ length: windows }, (_, index) => grid.slotCount - (windows - index) * length).flatMap(
    (startSlot) =>
      pods
        .map((podIndex) => ({ podIndex, startSlot, endSlot: startSlot + length }))
        .filter((trial) => hasTrafficThroughoutTrial(grid, trial)),
  );
};

/**
 * A simulated release is only valid if its pod existed for the whole time window, and both that pod and the others had
 * requests.
 */
const hasTrafficThroughoutTrial = (
  { streamsByMetric }: HistoryGrid,
  { podIndex, startSlot, endSlot }: Trial,
): boolean => {
  const stream = streamsByMetric.find((streamGrids) => streamGrids.length > 0)?.[0];
  const podGrid = stream?.countsByPod[podIndex];
  if (stream === undefined || podGrid === undefined) return false;
  const quarter = Math.max(1, Math.floor((endSlot - startSlot) / 4));
  const hasDataBetween = (start: number, end: number): boolean =>
    podGrid.incrementCounts.subarray(start, end).some((count) => count > 0);
  const podRequests = sumTimeSlotRange(podGrid.requests, startSlot, endSlot);
  return (
    hasDataBetween(startSlot, startSlot + quarter) &&
    hasDataBetween(endSlot - quarter, endSlot) &&
    podRequests > 0 &&
    sumTimeSlotRange(stream.allPods.requests, startSlot, endSlot) > podRequests
  );
};

const sumTimeSlotRange = (values: Float64Array, from: number, to: number): number =>
  values.subarray(from, to).reduce((sum, value) => sum + value, 0);
