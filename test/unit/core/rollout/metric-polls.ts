import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { Plan } from '../../../../src/base/model/plan.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import type { Sample, Series } from '../../../../src/base/model/sample.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { updateRollout } from '../../../../src/base/model/update-rollout.ts';
import type { Ms, VersionRole } from '../../../../src/base/util/units.ts';
import { recordMetricSamples } from '../../../../src/core/rollout/machine/metrics.ts';
import { createInitialRollout } from '../../../../src/core/rollout/machine/start.ts';
import { buildThreeStepPlan } from './plan.ts';

export const ROLLOUT_START: Ms = 1_000_000;

/** An observation without route or pod data. Tests add the fields that they need. */
export const EMPTY_OBSERVATION: NonNullable<Rollout['observation']> = {
  polledAt: ROLLOUT_START,
  desiredTraffic: toTrafficSplit(500),
  observedTraffic: null,
  trafficProblem: null,
  routeChangedBy: null,
  hasDesiredTraffic: true,
  verification: null,
  progress: null,
  isRouteRestored: false,
  stable: null,
  canary: null,
};

/** The cumulative counters of one version, as a single pod exposes them. */
export type CounterTotals = readonly [failures: number, requests: number];

/** Builds a rollout that has held a weight of 5% since `ROLLOUT_START`. */
export const buildRolloutAtFirstWeight = (change: Partial<Plan> = {}): Rollout => {
  const rollout = createInitialRollout(buildThreeStepPlan(change), ROLLOUT_START);
  return {
    ...rollout,
    phase: 'progressing',
    step: 0,
    stage: { ...rollout.stage, name: 'bake', verifiedAt: ROLLOUT_START },
    traffic: { ...rollout.traffic, desired: toTrafficSplit(500) },
  };
};

/** Returns the rollout in the given step, with a running record for each step up to it. */
export const withCurrentStep = (rollout: Rollout, step: number): Rollout =>
  updateRollout(rollout, {
    step,
    record: {
      steps: Array.from({ length: step + 1 }, () => ({
        weight: 500,
        intervalMs: 30_000,
        startedAt: ROLLOUT_START,
        verifiedAt: ROLLOUT_START,
        endedAt: null,
        heldMs: 0,
        verification: null,
        observedShare: null,
        verdict: 'running',
        metrics: [],
      })),
    },
  });

const buildSinglePointSeries = (pod: string, at: Ms, value: number): Series => ({
  id: pod,
  pod,
  points: [[at, value]],
});

export const buildErrorCounterSample = (
  version: VersionRole,
  [failures, requests]: CounterTotals,
  at: Ms,
  pod = `${version}-1`,
): Sample => ({
  metric: 'errors',
  version: version,
  kind: 'counters',
  requests: [buildSinglePointSeries(pod, at, requests)],
  failures: [buildSinglePointSeries(pod, at, failures)],
});

/**
 * Records one metrics poll, `seconds` after the start, with each version's counter totals. An omitted version has no
 * data.
 */
export const recordCounterTotals = (
  rollout: Rollout,
  seconds: number,
  totals: Partial<Readonly<Record<VersionRole, CounterTotals>>>,
  metric = 'errors',
): Rollout => {
  const now = ROLLOUT_START + seconds * 1_000;
  const samples = (['canary', 'stable'] as const).map((version): Sample => {
    const versionTotals = totals[version];
    return versionTotals === undefined
      ? { metric, version: version, kind: 'no-data', why: 'empty' }
      : { ...buildErrorCounterSample(version, versionTotals, now), metric };
  });
  return recordMetricSamples(rollout, [metric], samples, now);
};

/**
 * Records one poll of the `latency` metric. The failures in the totals are the requests that took longer than 100 ms.
 */
export const recordLatencyTotals = (
  rollout: Rollout,
  seconds: number,
  totals: Readonly<Record<VersionRole, CounterTotals>>,
): Rollout => {
  const now = ROLLOUT_START + seconds * 1_000;
  const samples = (['canary', 'stable'] as const).map((version): Sample => {
    const [slow, requests] = totals[version];
    const buildBucket = (bound: number, value: number) => ({
      ...buildSinglePointSeries(`${version}-1`, now, value),
      bound,
    });
    const buckets = [buildBucket(0.1, requests - slow), buildBucket(Number.POSITIVE_INFINITY, requests)];
    return { metric: 'latency', version: version, kind: 'buckets', buckets };
  });
  return recordMetricSamples(rollout, ['latency'], samples, now);
};

export const getFirstMetricState = ({
  analysis: {
    metrics: [metric],
  },
}: Rollout): MetricState => {
  if (metric === undefined) throw new Error('the plan has no metric');
  return metric;
};

export const getFirstMetricEvidence = (rollout: Rollout): MetricState['streams'][number]['evidence'] => {
  const [stream] = getFirstMetricState(rollout).streams;
  if (stream === undefined) throw new Error('the metric has no stream');
  return stream.evidence;
};

/** Returns the rollout after stable's update, past the point of no return, with `canaryWeight` still on the canary. */
export const withTrafficReturningToStable = (rollout: Rollout, canaryWeight: number): Rollout =>
  updateRollout(rollout, {
    phase: 'promoting',
    promotion: { committedAt: ROLLOUT_START },
    stage: { ...rollout.stage, name: canaryWeight === 0 ? 'return-all' : 'return-some' },
    traffic: { desired: toTrafficSplit(canaryWeight) },
  });
