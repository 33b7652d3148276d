import type { EvidenceStream, RequestCounts } from '../../../src/base/model/evidence.ts';
import type { MetricVerdict } from '../../../src/base/model/metric.ts';
import type { Calibration, PlannedAnalysis } from '../../../src/base/model/plan.ts';
import type { PlannedCounter } from '../../../src/base/model/planned-metric.ts';
import type { Rollout } from '../../../src/base/model/rollout.ts';
import {
  analyseMetrics,
  MIN_FAILURES_FOR_ROLLBACK,
  ODDS_THRESHOLDS,
} from '../../../src/core/analysis/questions/compare-rates.ts';
import {
  applyLatestDispersionEstimate,
  withLearnedDispersion,
} from '../../../src/core/analysis/service/dispersion-learning.ts';
import {
  addReferenceCountsToDispersionEstimate,
  createDispersionState,
  recordFailureBurstsOfTestedVersion,
} from '../../../src/core/analysis/service/overdispersion.ts';
import { findObviousFailure } from '../../../src/core/analysis/statistics/backstop.ts';
import {
  addRequestCounts,
  computeEvidenceScore,
  type EvidenceSettings,
  NO_EVIDENCE,
  updateEvidence,
} from '../../../src/core/analysis/statistics/evidence.ts';
import { buildEvidenceSettings } from '../../../src/core/analysis/windows/evidence-settings.ts';
import { isStepClockStopped } from '../../../src/core/rollout/machine/step-gate.ts';
import { OWN_COUNTER_ROLE } from '../../fakes/metric-roles.ts';
import {
  getSimulatedStepWeight,
  SIMULATED_STEP_SECONDS,
  SIMULATED_WEIGHTS,
  type SimulatedReleaseResult,
} from './ramp.ts';
import type { SeededRandom } from './random.ts';
import {
  countSimulatedCanaryPods,
  SIMULATED_POLL_SECONDS,
  type SimulatedTraffic,
  type TrafficSimulator,
} from './world.ts';

const ZERO_COUNTS: RequestCounts = { requests: 0, failures: 0 };
const MIN_REQUESTS = 20;
/** The seconds for which suspicious evidence may extend steps in total, and for which a step may lack requests. */
const MAX_HOLD_SECONDS = 300;

export const SIMULATED_ERROR_METRIC: PlannedCounter = {
  ...OWN_COUNTER_ROLE,
  kind: 'counted',
  name: 'errors',
  requests: 'requests',
  failures: 'failures',
  onNoData: 'wait',
  dryRun: false,
  replicaLabels: [],
  ceiling: null,
  floor: null,
  slo: null,
};

/** Builds the analysis settings that pre-flight plans for the default inputs. */
const buildDefaultAnalysis = (calibration: Calibration): PlannedAnalysis => ({
  ...ODDS_THRESHOLDS.balanced,
  minFailures: MIN_FAILURES_FOR_ROLLBACK,
  minRequests: MIN_REQUESTS,
  requireEvidence: null,
  ignoreFirstMs: 0,
  mode: 'decide',
  podsMode: 'decide',
  calibrations: { [SIMULATED_ERROR_METRIC.name]: calibration },
});

/** The state of one simulated release so far. Times are in seconds. */
export interface SimulatedProgress {
  readonly step: number;
  /** The time counted on the current step's clock. */
  readonly held: number;
  /** The total time by which suspicious evidence has extended steps. */
  readonly suspected: number;
  readonly seconds: number;
  readonly harmed: number;
  readonly inStep: Readonly<Record<'canary' | 'stable', RequestCounts>>;
  readonly stream: EvidenceStream;
}

const INITIAL_PROGRESS: SimulatedProgress = {
  step: 0,
  held: 0,
  suspected: 0,
  seconds: 0,
  harmed: 0,
  inStep: { canary: ZERO_COUNTS, stable: ZERO_COUNTS },
  stream: {
    latencyBound: null,
    pending: { canary: null, stable: null },
    total: { canary: ZERO_COUNTS, stable: ZERO_COUNTS },
    totalsBeforeStep: [],
    evidence: NO_EVIDENCE,
  },
};

/**
 * Simulates one release under the real canary analysis of src/core/analysis. `loss` is the share of samples that are lost,
 * and `onPoll` is called after every poll.
 */
export const simulateActionRelease = (
  world: TrafficSimulator,
  random: SeededRandom,
  loss: number,
  calibration: Calibration,
  onPoll: (progress: SimulatedProgress) => void = () => {},
  pollSeconds: number = SIMULATED_POLL_SECONDS,
): SimulatedReleaseResult => {
  const analysis = buildDefaultAnalysis(calibration);
  const scrapeCounts = createLossyScraper(random, loss);
  let progress = INITIAL_PROGRESS;
  for (;;) {
    const traffic = world.pass(pollSeconds, getSimulatedStepWeight(progress.step));
    const stream = withDispersionUpdate(progress.stream, traffic, calibration);
    const settings = buildEvidenceSettings(
      SIMULATED_ERROR_METRIC,
      withLearnedDispersion(calibration, stream),
      SIMULATED_WEIGHTS.length,
      null,
    );
    const scraped = scrapeCounts(traffic);
    const pending = addScrapedCounts(progress.stream.pending, scraped);
    const { canary, stable } = pending;
    // Both versions are compared over the same period, so if one version's sample is lost, the other's counts wait.
    const isTick = canary !== null && stable !== null;
    const tick = {
      step: progress.step,
      subject: canary ?? ZERO_COUNTS,
      reference: stable ?? ZERO_COUNTS,
      referenceUpperLimit: null,
    };
    progress = {
      ...progress,
      seconds: progress.seconds + pollSeconds,
      harmed: progress.harmed + traffic.canary.failures,
      inStep: {
        canary: addRequestCounts(progress.inStep.canary, scraped.canary ?? ZERO_COUNTS),
        stable: addRequestCounts(progress.inStep.stable, scraped.stable ?? ZERO_COUNTS),
      },
      stream: {
        ...stream,
        pending: isTick ? { canary: null, stable: null } : pending,
        evidence: isTick ? updateEvidence(stream.evidence, tick, settings) : stream.evidence,
      },
    };
    onPoll(progress);
    const verdict = canSkipAnalysis(progress, analysis, settings)
      ? SKIPPED_VERDICT
      : analyseErrorMetric(progress, analysis);
    if (verdict.kind === 'failed') return buildReleaseResult(progress, true);
    progress = advanceStepClock(progress, verdict, pollSeconds);
    if (progress.step === SIMULATED_WEIGHTS.length) return buildReleaseResult(progress, false);
  }
};

const withDispersionUpdate = (
  stream: EvidenceStream,
  { pods }: SimulatedTraffic,
  calibration: Calibration,
): EvidenceStream => {
  if (pods === undefined) return stream;
  const overdispersion = recordFailureBurstsOfTestedVersion(
    stream.overdispersion ?? createDispersionState(calibration),
    pods.canary,
  );
  return applyLatestDispersionEstimate(
    {
      ...stream,
      overdispersion: addReferenceCountsToDispersionEstimate(
        overdispersion,
        pods.stable,
        SIMULATED_POLL_SECONDS * 1000,
      ),
    },
    calibration,
  );
};

const SKIPPED_VERDICT: MetricVerdict = { kind: 'pending', evidenceScore: null, explanation: '' };

/**
 * True if the full analysis can be skipped, which saves most of the run time. Before a step's end, evidence below the
 * hold threshold cannot stop its clock.
 */
const canSkipAnalysis = (
  { held, stream }: SimulatedProgress,
  { holdOdds }: PlannedAnalysis,
  settings: EvidenceSettings,
): boolean =>
  held + SIMULATED_POLL_SECONDS < SIMULATED_STEP_SECONDS &&
  computeEvidenceScore(stream.evidence, settings) < holdOdds &&
  findObviousFailure(stream.evidence, null) === null;

const analyseErrorMetric = (
  { stream, inStep, step, suspected }: SimulatedProgress,
  analysis: PlannedAnalysis,
): MetricVerdict => {
  const [verdict] = analyseMetrics(
    [{ spec: SIMULATED_ERROR_METRIC, state: { streams: [stream], step: inStep, failuresByPod: {} } }],
    {
      analysis,
      versionUnderTest: 'canary',
      stepCount: SIMULATED_WEIGHTS.length,
      hasReachedMaxHold: suspected >= MAX_HOLD_SECONDS,
      isLastStep: step === SIMULATED_WEIGHTS.length - 1,
      canaryPods: countSimulatedCanaryPods(getSimulatedStepWeight(step)),
    },
  );
  if (verdict === undefined) throw new Error('expected one verdict for the metric');
  return verdict;
};

/**
 * Advances the step's clock as src/core/rollout/machine/decide.ts does. Suspicious evidence can stop the clock, and only a
 * passing verdict ends the step.
 */
const advanceStepClock = (
  progress: SimulatedProgress,
  verdict: MetricVerdict,
  pollSeconds: number,
): SimulatedProgress => {
  const isClockStopped = isStepClockStopped(buildRolloutForStepClock(verdict));
  const held = progress.held + (isClockStopped ? 0 : pollSeconds);
  const isOver = held >= SIMULATED_STEP_SECONDS;
  const suspected = progress.suspected + (verdict.kind === 'held' && (isClockStopped || isOver) ? pollSeconds : 0);
  if (isOver && verdict.kind === 'pass')
    return { ...progress, suspected, held: 0, step: progress.step + 1, inStep: INITIAL_PROGRESS.inStep };
  if (held > SIMULATED_STEP_SECONDS + 2 * MAX_HOLD_SECONDS)
    throw new Error('the simulation does not support a step without requests');
  return { ...progress, suspected, held };
};

/** Builds only those fields of a rollout that `isStepClockStopped` reads. */
const buildRolloutForStepClock = (verdict: MetricVerdict): Rollout => {
  const quality = { stable: 'complete', canary: 'complete' };
  const partialRollout = {
    plan: { target: {}, steps: [], analysis: { mode: 'decide' }, metrics: [SIMULATED_ERROR_METRIC] },
    analysis: { metrics: [{ name: SIMULATED_ERROR_METRIC.name, verdict, quality, noDataSince: null }] },
    control: { paused: null },
    record: { steps: [] },
    checks: {},
    promotion: {},
  };
  return partialRollout as unknown as Rollout;
};

const buildReleaseResult = (
  { seconds, harmed, suspected, stream }: SimulatedProgress,
  rolledBack: boolean,
): SimulatedReleaseResult => ({
  phi: stream.overdispersion?.dispersion,
  rolledBack,
  seconds,
  harmed,
  atOnce: rolledBack && seconds === SIMULATED_POLL_SECONDS,
  held: suspected > 0,
});

type ScrapedCounts = EvidenceStream['pending'];

const addScrapedCounts = (pending: ScrapedCounts, scraped: ScrapedCounts): ScrapedCounts => ({
  canary: scraped.canary === null ? pending.canary : addRequestCounts(pending.canary ?? ZERO_COUNTS, scraped.canary),
  stable: scraped.stable === null ? pending.stable : addRequestCounts(pending.stable ?? ZERO_COUNTS, scraped.stable),
});

/**
 * Creates a scraper that loses a share of its samples. Counters are cumulative, so a lost sample's counts arrive with
 * that version's next sample.
 */
const createLossyScraper = (random: SeededRandom, loss: number): ((traffic: SimulatedTraffic) => ScrapedCounts) => {
  let unscraped: SimulatedTraffic = { canary: ZERO_COUNTS, stable: ZERO_COUNTS };
  const scrapeVersion = (name: 'canary' | 'stable', traffic: SimulatedTraffic): RequestCounts | null => {
    const total = addRequestCounts(unscraped[name], traffic[name]);
    const hasArrived = loss === 0 || random.uniform() >= loss;
    unscraped = { ...unscraped, [name]: hasArrived ? ZERO_COUNTS : total };
    return hasArrived ? total : null;
  };
  return (traffic) => ({ canary: scrapeVersion('canary', traffic), stable: scrapeVersion('stable', traffic) });
};
