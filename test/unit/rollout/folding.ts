import type { Plan } from '../../../src/model/plan.ts';
import type { MetricState, Rollout } from '../../../src/model/rollout.ts';
import type { Sample, Series } from '../../../src/model/sample.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { recordMetricSamples } from '../../../src/rollout/machine/metrics.ts';
import { createInitialRollout } from '../../../src/rollout/machine/start.ts';
import type { Ms, VersionRole } from '../../../src/util/units.ts';
import { aPlan } from './plan.ts';

export const START: Ms = 1_000_000;

/** A look that saw nothing but what is put into it. */
export const LOOK: NonNullable<Rollout['observation']> = {
  at: START,
  asked: toWeightOnlyTraffic(500),
  traffic: null,
  trafficProblem: null,
  changedBy: null,
  asWanted: true,
  verification: null,
  progress: null,
  restored: false,
  stable: null,
  canary: null,
};

/** Totals of an arm's counters, as one pod shows them. */
export type Totals = readonly [failures: number, requests: number];

/** A weight of 5 % that is held since START. */
export const baking = (change: Partial<Plan> = {}): Rollout => {
  const rollout = createInitialRollout(aPlan(change), START);
  return {
    ...rollout,
    phase: 'progressing',
    step: 0,
    stage: { ...rollout.stage, name: 'bake', verifiedAt: START },
    traffic: { ...rollout.traffic, wanted: toWeightOnlyTraffic(500) },
  };
};

/** In a later step, which has begun. */
export const inStep = (rollout: Rollout, step: number): Rollout => ({
  ...rollout,
  step,
  steps: Array.from({ length: step + 1 }, () => ({
    weight: 500,
    intervalMs: 30_000,
    startedAt: START,
    verifiedAt: START,
    endedAt: null,
    heldMs: 0,
    verification: null,
    observedShare: null,
    verdict: 'running',
    metrics: [],
  })),
});

const shows = (pod: string, at: Ms, value: number): Series => ({ id: pod, pod, points: [[at, value]] });

export const counters = (arm: VersionRole, [failures, requests]: Totals, at: Ms, pod = `${arm}-1`): Sample => ({
  metric: 'errors',
  arm,
  kind: 'counters',
  requests: [shows(pod, at, requests)],
  failures: [shows(pod, at, failures)],
});

/** One answer, `seconds` after START, with what the counters of each arm show then. An arm left out has no data. */
export const fold = (
  rollout: Rollout,
  seconds: number,
  totals: Partial<Readonly<Record<VersionRole, Totals>>>,
  metric = 'errors',
): Rollout => {
  const now = START + seconds * 1_000;
  const samples = (['canary', 'stable'] as const).map((arm): Sample => {
    const shown = totals[arm];
    return shown === undefined
      ? { metric, arm, kind: 'no-data', why: 'empty' }
      : { ...counters(arm, shown, now), metric };
  });
  return recordMetricSamples(rollout, [metric], samples, now);
};

/** The same for the metric `latency`: of the totals, those that took longer than 100 ms. */
export const foldSlow = (rollout: Rollout, seconds: number, totals: Readonly<Record<VersionRole, Totals>>): Rollout => {
  const now = START + seconds * 1_000;
  const samples = (['canary', 'stable'] as const).map((arm): Sample => {
    const [slow, requests] = totals[arm];
    const bucket = (bound: number, value: number) => ({
      ...shows(`${arm}-1`, now, value),
      bound,
    });
    const buckets = [bucket(0.1, requests - slow), bucket(Number.POSITIVE_INFINITY, requests)];
    return { metric: 'latency', arm, kind: 'buckets', buckets };
  });
  return recordMetricSamples(rollout, ['latency'], samples, now);
};

export const metricOf = ({ metrics: [metric] }: Rollout): MetricState => {
  if (metric === undefined) throw new Error('the plan has no metric');
  return metric;
};

export const evidenceOf = (rollout: Rollout): MetricState['streams'][number]['evidence'] => {
  const [stream] = metricOf(rollout).streams;
  if (stream === undefined) throw new Error('the metric has no stream');
  return stream.evidence;
};

/** Past the point of no return: stable was updated, and so much of the traffic is still on the canary. */
export const returning = (rollout: Rollout, canary: number): Rollout => ({
  ...rollout,
  phase: 'promoting',
  committedAt: START,
  stage: { ...rollout.stage, name: canary === 0 ? 'return-all' : 'return-some' },
  traffic: { ...rollout.traffic, wanted: toWeightOnlyTraffic(canary) },
});
