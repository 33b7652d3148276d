// The steps of one release of the realistic application, through the real analysis but without a cluster. That is fast enough
// for the thousands of releases that a false positive rate needs. `bench:releases` plays whole releases.

import { getMetricCalibration } from '../../../../src/analysis/verdict.ts';
import type { Reason } from '../../../../src/model/reason.ts';
import type { Observation, Rollout } from '../../../../src/model/rollout.ts';
import { toWeightOnlyTraffic } from '../../../../src/model/traffic.ts';
import { recordMetricSamples } from '../../../../src/rollout/machine/metrics.ts';
import { enterStageByName } from '../../../../src/rollout/machine/stage.ts';
import { createInitialRollout } from '../../../../src/rollout/machine/start.ts';
import {
  findMetricFailure,
  hasSuspectMetric,
  isStepClockStopped,
  listReasonsStepMustWait,
} from '../../../../src/rollout/machine/step-gate.ts';
import { updateStepRecord } from '../../../../src/rollout/machine/steps.ts';
import { bindMetricQueries } from '../../../../src/rollout/reconciler/sampling.ts';
import { createApp, type PodStatus, TICK_MS } from '../../../sandbox/app/app.ts';
import { scrapeMsOf } from '../../../sandbox/app/release.ts';
import type { Scenario } from '../../../sandbox/app/scenario.ts';
import type { Samples } from '../../../sandbox/prometheus/samples.ts';
import { armStatus, planOf, SEEN, SIGNAL, sourceOf, workloadOf } from './plan.ts';

const START = Date.parse('2026-03-01T10:00:00Z');
const HISTORY_MS = 15 * 60_000;
const POLL_MS = 5_000;
/** As in the state machine: the next step's pods start so long before this one ends. */
const SCALE_AHEAD_MS = 30_000;

export interface Ending {
  /** null: the last step passed. */
  readonly reason: Reason | null;
  /** In percent. */
  readonly weight: number;
  readonly seconds: number;
  readonly harmed: number;
  /** The burst size that pre-flight estimated for the error rate. */
  readonly phi: number;
}

const worldOf = (scenario: Scenario, seed: number) => {
  const { replicas = 3, startSeconds = 10 } = scenario;
  const samples: Samples = new Map();
  const state = { now: START, weight: 0, readyAt: [] as number[] };
  const stable = Array.from({ length: replicas }, (_, at) => ({
    name: `checkout-old-${at}`,
    isNew: false,
    isReady: true,
  }));
  const canary = (): readonly PodStatus[] =>
    state.readyAt.map((at, index) => ({ name: `checkout-canary-${index}`, isNew: true, isReady: at <= state.now }));
  const ready = (pods: readonly PodStatus[]): readonly string[] => pods.flatMap((pod) => (pod.isReady ? pod.name : []));
  const backends = () => [
    { service: 'checkout', weight: 10_000 - state.weight, pods: ready(stable) },
    { service: 'checkout-canary', weight: state.weight, pods: ready(canary()) },
  ];
  const platform = {
    pods: () => [...stable, ...canary()],
    backends,
    restart: () => {},
    samples,
    scrapeMs: scrapeMsOf(seed),
  };
  const app = createApp(scenario, platform, seed);
  return {
    state,
    app,
    source: sourceOf(samples, () => state.now),
    readyPods: (): number => ready(canary()).length,
    scale: (pods: number): void => {
      while (state.readyAt.length < pods) state.readyAt.push(state.now + startSeconds * 1000);
    },
    pass: (ms: number): void => {
      for (const end = state.now + ms; state.now < end; app.tick(state.now)) state.now += TICK_MS;
    },
  };
};

type World = ReturnType<typeof worldOf>;

const observationOf = ({ plan }: Rollout, world: World): Observation => ({
  ...{
    at: world.state.now,
    asked: toWeightOnlyTraffic(0),
    traffic: null,
    trafficProblem: null,
    changedBy: null,
    asWanted: true,
  },
  ...{ verification: null, progress: null, restored: false },
  ...{ stable: armStatus(plan.stableReplicas), canary: armStatus(world.readyPods()) },
});

const atStep = (rollout: Rollout, step: number, now: number): Rollout => {
  const traffic = { ...rollout.traffic, firstAt: rollout.traffic.firstAt ?? now };
  const passed = updateStepRecord(rollout, now, 'passed');
  return enterStageByName(
    enterStageByName({ ...passed, phase: 'progressing', step, traffic }, 'shift', now),
    'bake',
    now,
  );
};

/** One poll, and the step's clock as core/machine/decide.ts keeps it. */
const polled = async (rollout: Rollout, scenario: Scenario, world: World, intervalMs: number): Promise<Rollout> => {
  const { plan, stage } = rollout;
  const { now } = world.state;
  const isUp = stage.heldMs >= intervalMs;
  const clocked: Rollout = {
    ...rollout,
    observation: observationOf(rollout, world),
    suspectedMs: rollout.suspectedMs + (isUp && hasSuspectMetric(rollout) ? POLL_MS : 0),
    stage: isUp
      ? stage
      : { ...stage, heldMs: stage.heldMs + (isStepClockStopped(rollout) ? 0 : POLL_MS), countedUntil: now },
  };
  const queries = bindMetricQueries(plan.metrics, workloadOf(scenario), SEEN, plan.target, { windowMs: intervalMs });
  const from = Math.min(...rollout.metrics.map(({ sampledAt }) => sampledAt ?? stage.since)) - plan.timings.minWindowMs;
  const samples = await world.source.sample(queries, from, now, SIGNAL);
  const names = plan.metrics.map(({ name }) => name);
  return updateStepRecord(recordMetricSamples(clocked, names, samples, now), now);
};

export const release = async (scenario: Scenario, seed: number): Promise<Ending> => {
  const world = worldOf(scenario, seed);
  const { state } = world;
  world.pass(HISTORY_MS + (seed % 60) * TICK_MS);
  const plan = await planOf(scenario, world.source, state.now);
  let rollout = createInitialRollout(plan, state.now);
  const end = (reason: Reason | null): Ending => ({
    reason,
    weight: state.weight / 100,
    seconds: (state.now - (rollout.traffic.firstAt ?? 0)) / 1000,
    harmed: world.app.totals().harmed,
    phi: getMetricCalibration(plan.judgement, plan.metrics.find(({ kind }) => kind === 'counted')?.name ?? '').phi,
  });
  for (const [step, { weight, intervalMs, canaryReplicas }] of plan.steps.entries()) {
    world.scale(canaryReplicas);
    while (world.readyPods() < canaryReplicas) world.pass(TICK_MS);
    state.weight = weight;
    rollout = atStep(rollout, step, state.now);
    while (rollout.stage.heldMs < intervalMs || listReasonsStepMustWait(rollout).length > 0) {
      world.pass(POLL_MS);
      rollout = await polled(rollout, scenario, world, intervalMs);
      const reason = findMetricFailure(rollout, state.now);
      if (reason !== null) return end(reason);
      if (rollout.stage.heldMs >= intervalMs - SCALE_AHEAD_MS && !hasSuspectMetric(rollout))
        world.scale(plan.steps[step + 1]?.canaryReplicas ?? plan.stableReplicas);
    }
  }
  return end(null);
};
