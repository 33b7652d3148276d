import { findObviousFailure } from '../../../src/analysis/backstop.ts';
import { applyLatestDispersionEstimate, withLearnedDispersion } from '../../../src/analysis/dispersion-learning.ts';
import {
  addRequestCounts,
  computeEvidenceScore,
  type EvidenceSettings,
  NO_EVIDENCE,
  updateEvidence,
} from '../../../src/analysis/evidence.ts';
import {
  createDispersionState,
  recordReferenceDispersion,
  recordSubjectBursts,
} from '../../../src/analysis/overdispersion.ts';
import {
  analyseMetrics,
  buildEvidenceSettings,
  type EvidenceSpec,
  MIN_FAILURES_FOR_ROLLBACK,
  ODDS_THRESHOLDS,
} from '../../../src/analysis/verdict.ts';
import type { Calibration, PlannedAnalysis } from '../../../src/model/plan.ts';
import type { EvidenceStream, MetricVerdict, RequestCounts, Rollout } from '../../../src/model/rollout.ts';
import { isStepClockStopped } from '../../../src/rollout/machine/step-gate.ts';
import { type Ending, INTERVAL, WEIGHTS, weightOf } from './ramp.ts';
import type { Random } from './random.ts';
import { canaryPods, TICK, type Traffic, type World } from './world.ts';

const NOTHING: RequestCounts = { requests: 0, failures: 0 };
const MIN_REQUESTS = 20;
/** Seconds that steps may stand for evidence in all, and that one may lack requests. */
const PATIENCE = 300;

export const ERRORS: EvidenceSpec = {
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

/** What preflight plans, with the defaults of the inputs. */
const planned = (calibration: Calibration): PlannedAnalysis => ({
  ...ODDS_THRESHOLDS.balanced,
  minFailures: MIN_FAILURES_FOR_ROLLBACK,
  minRequests: MIN_REQUESTS,
  requireEvidence: null,
  ignoreFirstMs: 0,
  mode: 'decide',
  metrics: { [ERRORS.name]: calibration },
});

/** One release, as far as it has come. Seconds. */
export interface Progress {
  readonly step: number;
  /** The step's clock, and how long steps were longer for suspicion so far. */
  readonly held: number;
  readonly suspected: number;
  readonly seconds: number;
  readonly harmed: number;
  readonly inStep: Readonly<Record<'canary' | 'stable', RequestCounts>>;
  readonly stream: EvidenceStream;
}

const START: Progress = {
  step: 0,
  held: 0,
  suspected: 0,
  seconds: 0,
  harmed: 0,
  inStep: { canary: NOTHING, stable: NOTHING },
  stream: {
    bound: null,
    pending: { canary: null, stable: null },
    total: { canary: NOTHING, stable: NOTHING },
    evidence: NO_EVIDENCE,
  },
};

/**
 * Drives the decider of src/analysis through the plan, one look every tick. `loss`: part of the samples that get lost; `seen`
 * is told of every look.
 */
export const ours = (
  world: World,
  random: Random,
  loss: number,
  calibration: Calibration,
  seen: (now: Progress) => void = () => {},
  look: number = TICK,
): Ending => {
  const judgement = planned(calibration);
  const arriving = createSamples(random, loss);
  let now = START;
  for (;;) {
    const traffic = world.pass(look, weightOf(now.step));
    const stream = taught(now.stream, traffic, calibration);
    const settings = buildEvidenceSettings(ERRORS, withLearnedDispersion(calibration, stream), WEIGHTS.length, null);
    const brought = arriving(traffic);
    const pending = merged(now.stream.pending, brought);
    const { canary, stable } = pending;
    // Both versions are judged over the same time: one whose sample got lost lets the other wait.
    const isTick = canary !== null && stable !== null;
    const tick = { step: now.step, subject: canary ?? NOTHING, reference: stable ?? NOTHING, frozen: null };
    now = {
      ...now,
      seconds: now.seconds + look,
      harmed: now.harmed + traffic.canary.failures,
      inStep: {
        canary: addRequestCounts(now.inStep.canary, brought.canary ?? NOTHING),
        stable: addRequestCounts(now.inStep.stable, brought.stable ?? NOTHING),
      },
      stream: {
        ...stream,
        pending: isTick ? { canary: null, stable: null } : pending,
        evidence: isTick ? updateEvidence(stream.evidence, tick, settings) : stream.evidence,
      },
    };
    seen(now);
    const verdict = isQuiet(now, judgement, settings) ? UNHEARD : verdictOf(now, judgement);
    if (verdict.kind === 'failed') return endingOf(now, true);
    now = afterLook(now, verdict, look);
    if (now.step === WEIGHTS.length) return endingOf(now, false);
  }
};

const taught = (stream: EvidenceStream, { pods }: Traffic, calibration: Calibration): EvidenceStream => {
  if (pods === undefined) return stream;
  const clumps = recordSubjectBursts(stream.clumps ?? createDispersionState(calibration), pods.canary);
  return applyLatestDispersionEstimate(
    { ...stream, clumps: recordReferenceDispersion(clumps, pods.stable, TICK * 1000) },
    calibration,
  );
};

const UNHEARD: MetricVerdict = { kind: 'pending', odds: null, explanation: '' };

/** Within a step, below the odds that hold it, the judge lets the clock run whatever it says: most of the time goes there. */
const isQuiet = ({ held, stream }: Progress, { holdOdds }: PlannedAnalysis, settings: EvidenceSettings): boolean =>
  held + TICK < INTERVAL &&
  computeEvidenceScore(stream.evidence, settings) < holdOdds &&
  findObviousFailure(stream.evidence, null) === null;

const verdictOf = ({ stream, inStep, step, suspected }: Progress, judgement: PlannedAnalysis): MetricVerdict => {
  const [verdict] = analyseMetrics([{ spec: ERRORS, state: { streams: [stream], step: inStep, failuresByPod: {} } }], {
    judgement,
    subject: 'canary',
    steps: WEIGHTS.length,
    isHeldLongEnough: suspected >= PATIENCE,
    isLast: step === WEIGHTS.length - 1,
    canaryPods: canaryPods(weightOf(step)),
  });
  if (verdict === undefined) throw new Error('one metric has one verdict');
  return verdict;
};

/** The clock of a step: it may stand on suspicion, and nothing but a pass ends the step (core/decide.ts). */
const afterLook = (now: Progress, verdict: MetricVerdict, look: number): Progress => {
  const stands = isStepClockStopped(seenByClock(verdict));
  const held = now.held + (stands ? 0 : look);
  const isOver = held >= INTERVAL;
  const suspected = now.suspected + (verdict.kind === 'held' && (stands || isOver) ? look : 0);
  if (isOver && verdict.kind === 'pass')
    return { ...now, suspected, held: 0, step: now.step + 1, inStep: START.inStep };
  if (held > INTERVAL + 2 * PATIENCE) throw new Error('a step without requests is not what this simulates');
  return { ...now, suspected, held };
};

/** As much of a rollout as its clock looks at. */
const seenByClock = (verdict: MetricVerdict): Rollout => {
  const seen = {
    paused: null,
    steps: [],
    plan: { target: {}, steps: [], judgement: { mode: 'decide' }, metrics: [ERRORS] },
    metrics: [{ name: ERRORS.name, verdict, noDataSince: null }],
  };
  return seen as unknown as Rollout;
};

const endingOf = ({ seconds, harmed, suspected, stream }: Progress, rolledBack: boolean): Ending => ({
  phi: stream.clumps?.phi,
  rolledBack,
  seconds,
  harmed,
  atOnce: rolledBack && seconds === TICK,
  held: suspected > 0,
});

type Brought = EvidenceStream['pending'];

const merged = (pending: Brought, more: Brought): Brought => ({
  canary: more.canary === null ? pending.canary : addRequestCounts(pending.canary ?? NOTHING, more.canary),
  stable: more.stable === null ? pending.stable : addRequestCounts(pending.stable ?? NOTHING, more.stable),
});

/** Counters lose nothing: what a lost sample would have brought comes with that version's next one. */
const createSamples = (random: Random, loss: number): ((traffic: Traffic) => Brought) => {
  let unseen: Traffic = { canary: NOTHING, stable: NOTHING };
  const arm = (name: 'canary' | 'stable', traffic: Traffic): RequestCounts | null => {
    const all = addRequestCounts(unseen[name], traffic[name]);
    const arrived = loss === 0 || random.uniform() >= loss;
    unseen = { ...unseen, [name]: arrived ? NOTHING : all };
    return arrived ? all : null;
  };
  return (traffic) => ({ canary: arm('canary', traffic), stable: arm('stable', traffic) });
};
