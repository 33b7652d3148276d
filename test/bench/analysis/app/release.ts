// Runs the steps of one release of the realistic application through the real canary analysis, without a cluster. That
// is fast enough for the thousands of releases needed to measure a false positive rate. `bench:releases` runs whole
// releases.

import type { Observation } from '../../../../src/base/model/observation.ts';
import type { Reason } from '../../../../src/base/model/reason.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { hasStageFlag } from '../../../../src/base/model/stages.ts';
import { getCookieGeneration } from '../../../../src/base/model/sticky-round.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { needsTrickle } from '../../../../src/base/model/trickle.ts';
import { updateRollout } from '../../../../src/base/model/update-rollout.ts';
import { ALL_TRAFFIC } from '../../../../src/base/util/units.ts';
import { getMetricCalibration } from '../../../../src/core/analysis/counting/calibration.ts';
import { isTrickleOver } from '../../../../src/core/analysis/verdicts.ts';
import {
  advanceControl,
  startControlOrRecheck,
  withControlResultInReason,
} from '../../../../src/core/rollout/machine/control.ts';
import { describeWaitForMetricsAtWeight } from '../../../../src/core/rollout/machine/first-scrape.ts';
import { recordMetricSamples } from '../../../../src/core/rollout/machine/metrics.ts';
import { finishRecheck } from '../../../../src/core/rollout/machine/recheck.ts';
import { enterStageByName, findStageDefinition } from '../../../../src/core/rollout/machine/stage.ts';
import { createInitialRollout } from '../../../../src/core/rollout/machine/start.ts';
import {
  findMetricFailure,
  hasSuspectMetric,
  isStepClockStopped,
  listReasonsStepMustWait,
} from '../../../../src/core/rollout/machine/step-gate.ts';
import { updateStepRecord } from '../../../../src/core/rollout/machine/steps.ts';
import { bindMetricQueries } from '../../../../src/core/rollout/reconciler/sampling.ts';
import { TICK_MS } from '../../../sandbox/app/app.ts';
import type { Scenario } from '../../../sandbox/app/scenario.ts';
import { createSimulatedCluster, type SimulatedCluster } from './cluster.ts';
import {
  BENCH_EMPTY_CACHE,
  BENCH_SIGNAL,
  buildBenchPlan,
  buildReadyVersionStatus,
  createBenchWorkload,
} from './plan.ts';

const HISTORY_MS = 15 * 60_000;
const POLL_MS = 5_000;
/** The next step's pods start this long before the current step ends, as in the state machine. */
const SCALE_AHEAD_MS = 30_000;

export interface AnalysedReleaseResult {
  /** The reason for the rollback, or null if the canary also passed at full load. */
  readonly reason: Reason | null;
  /** The canary's weight when the release ended, in percent. */
  readonly weight: number;
  readonly seconds: number;
  readonly harmed: number;
  /** The burst size that pre-flight estimated for the error rate. */
  readonly phi: number;
  readonly rechecks: number;
  /** The symptom that each recheck or control tested. */
  readonly recheckedSymptoms: readonly string[];
  readonly profile: Rollout['analysis']['serviceProfile'];
}

const buildObservation = ({ plan }: Rollout, cluster: SimulatedCluster): Observation => ({
  ...{
    polledAt: cluster.state.now,
    desiredTraffic: toTrafficSplit(0),
    observedTraffic: null,
    trafficProblem: null,
    routeChangedBy: null,
    hasDesiredTraffic: true,
  },
  ...{ verification: null, progress: null, isRouteRestored: false },
  stable: buildReadyVersionStatus(plan.stableReplicas),
  canary: {
    ...buildReadyVersionStatus(cluster.readyPods()),
    // The names tell a pod that a control has replaced from one whose scrapes fail.
    restartFingerprints: Object.fromEntries(cluster.listCanaryPods().map((name) => [name, ''])),
  },
});

/** The simulated router applies a weight at once. */
const enterVerifiedStage = (before: Rollout, name: 'start-trickle' | 'shift', now: number): Rollout => {
  const rollout = enterStageByName(before, name, now);
  return updateStepRecord({ ...rollout, stage: { ...rollout.stage, verifiedAt: now } }, now);
};

const enterStep = (rollout: Rollout, step: number, now: number): Rollout => {
  const traffic = { ...rollout.traffic, firstTrafficAt: rollout.traffic.firstTrafficAt ?? now };
  const started: Rollout = { ...rollout, phase: 'progressing', step, traffic };
  const [shift, hold] = needsTrickle(started) ? (['start-trickle', 'trickle'] as const) : (['shift', 'bake'] as const);
  const shifted = enterVerifiedStage(started, shift, now);
  return enterStageByName(shifted, hold, now);
};

const enterFullLoadStage = (rollout: Rollout, now: number): Rollout =>
  enterStageByName(enterStageByName({ ...rollout, phase: 'promoting' }, 'all-traffic', now), 'full-load', now);

/** Samples the metrics once, and advances the step's clock as src/core/rollout/machine/decide.ts does. */
const pollMetricsOnce = async (
  rollout: Rollout,
  scenario: Scenario,
  cluster: SimulatedCluster,
  intervalMs: number,
): Promise<Rollout> => {
  const { plan, stage } = rollout;
  const { now } = cluster.state;
  const isIntervalOver = stage.heldMs >= intervalMs;
  const advancedRollout: Rollout = updateRollout(rollout, {
    observation: buildObservation(rollout, cluster),
    analysis: {
      stepExtensionMs: rollout.analysis.stepExtensionMs + (isIntervalOver && hasSuspectMetric(rollout) ? POLL_MS : 0),
    },
    stage: isIntervalOver
      ? stage
      : { ...stage, heldMs: stage.heldMs + (isStepClockStopped(rollout) ? 0 : POLL_MS), countedUntil: now },
  });
  const queries = bindMetricQueries(plan.metrics, createBenchWorkload(scenario), BENCH_EMPTY_CACHE, plan.target, {
    windowMs: intervalMs,
  });
  const from =
    Math.min(...rollout.analysis.metrics.map(({ sampledAt }) => sampledAt ?? stage.since)) - plan.timings.minWindowMs;
  const samples = await cluster.source.sample(queries, from, now, BENCH_SIGNAL);
  const names = plan.metrics.map(({ name }) => name);
  return updateStepRecord(recordMetricSamples(advancedRollout, names, samples, now), now);
};

/** Runs a recheck or a control. Returns the rollout as it is rolling back, or with its step started again. */
const runRecheck = async (
  rollout: Rollout,
  scenario: Scenario,
  cluster: SimulatedCluster,
  intervalMs: number,
): Promise<Rollout> => {
  const { state } = cluster;
  let current = rollout;
  while (hasStageFlag(current.stage, 'isRecheck')) {
    const { name } = current.stage;
    const replacesPods = name === 'control-start' || name === 'control-end';
    if (replacesPods) cluster.replaceCanaryPods(name === 'control-end');
    state.weight = current.traffic.desired.canary;
    current = { ...current, stage: { ...current.stage, verifiedAt: state.now } };
    const isWaiting = (): boolean =>
      replacesPods
        ? cluster.readyPods() < state.canary.length
        : findStageDefinition(current)?.waitingFor(current, state.now) != null;
    while (isWaiting()) {
      cluster.pass(POLL_MS);
      current = await pollMetricsOnce(current, scenario, cluster, intervalMs);
    }
    current = name === 'recheck' ? finishRecheck(current, state.now) : advanceControl(current, state.now);
  }
  const rechecks = (current.analysis.rechecks ?? []).map((recheck) => ({
    ...recheck,
    restoredAt: recheck.restoredAt ?? state.now,
  }));
  return updateRollout(current, { analysis: { rechecks } });
};

/** Analyses one step, or the full load after the last one. Returns the rollout with its `reason` set if it failed. */
const analyseWeight = async (
  before: Rollout,
  scenario: Scenario,
  cluster: SimulatedCluster,
  index: number,
): Promise<Rollout> => {
  const { state } = cluster;
  const { plan } = before;
  const step = plan.steps[index];
  const intervalMs = step?.intervalMs ?? 0;
  const pods = step?.canaryReplicas ?? plan.stableReplicas;
  cluster.scale(pods);
  while (cluster.readyPods() < pods) cluster.pass(TICK_MS);

  if (plan.target.sticky !== undefined) state.stickyRound = getCookieGeneration(before);
  let rollout = step === undefined ? enterFullLoadStage(before, state.now) : enterStep(before, index, state.now);
  state.weight = rollout.traffic.desired.canary;
  const isTrickle = rollout.stage.name === 'trickle';
  const isWaiting = (): boolean => {
    if (isTrickle) return !isTrickleOver(rollout, state.now);
    if (step === undefined)
      return describeWaitForMetricsAtWeight(rollout, state.now) !== null || hasSuspectMetric(rollout);
    return rollout.stage.heldMs < intervalMs || listReasonsStepMustWait(rollout).length > 0;
  };
  while (isWaiting()) {
    cluster.pass(POLL_MS);
    rollout = await pollMetricsOnce(rollout, scenario, cluster, intervalMs);
    const reason = findMetricFailure(rollout, state.now);
    if (reason !== null) {
      const rechecking = startControlOrRecheck(rollout, reason, state.now);
      if (rechecking === null) return { ...rollout, reason: withControlResultInReason(rollout, reason) };
      rollout = await runRecheck(rechecking, scenario, cluster, intervalMs);
      return rollout.reason === null ? analyseWeight(rollout, scenario, cluster, index) : rollout;
    }
    if (!isTrickle && rollout.stage.heldMs >= intervalMs - SCALE_AHEAD_MS && !hasSuspectMetric(rollout))
      cluster.scale(plan.steps[index + 1]?.canaryReplicas ?? plan.stableReplicas);
  }
  if (!isTrickle) return updateStepRecord(rollout, state.now, 'passed');
  const shifted = enterVerifiedStage(rollout, 'shift', state.now);
  return analyseWeight(shifted, scenario, cluster, index);
};

export const runAnalysedRelease = async (scenario: Scenario, seed: number): Promise<AnalysedReleaseResult> => {
  const { earlierRelease, change: _change, ...service } = scenario;
  const earlier = earlierRelease && (await runAnalysedRelease({ ...service, ...earlierRelease }, seed + 1000));
  const cluster = createSimulatedCluster(scenario, seed);
  const { state } = cluster;
  cluster.pass((scenario.historyMs ?? HISTORY_MS) + (seed % 60) * TICK_MS);
  const plan = await buildBenchPlan(scenario, cluster.source, state.now);
  let rollout = createInitialRollout(
    { ...plan, ...(earlier?.profile && { serviceProfile: earlier.profile }) },
    state.now,
  );
  let index = -1;
  while (index < plan.steps.length && rollout.reason === null) {
    index += 1;
    rollout = await analyseWeight(rollout, scenario, cluster, index);
  }
  return {
    reason: rollout.reason,
    weight: (plan.steps[index]?.weight ?? ALL_TRAFFIC) / 100,
    seconds: (state.now - (rollout.traffic.firstTrafficAt ?? 0)) / 1000,
    harmed: cluster.app.totals().harmed,
    phi: getMetricCalibration(plan.analysis, plan.metrics.find(({ kind }) => kind === 'counted')?.name ?? '')
      .dispersion,
    rechecks: rollout.analysis.rechecks?.length ?? 0,
    recheckedSymptoms: (rollout.analysis.rechecks ?? []).map(({ control, doubt }) => control?.symptom ?? doubt.signal),
    profile: rollout.analysis.serviceProfile,
  };
};
