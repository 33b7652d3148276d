import { HORIZONTAL_POD_AUTOSCALER } from '../../../../src/base/kube/objects/objects.ts';
import type { CountedSpec, MeasuredSpec } from '../../../../src/base/model/metric-spec.ts';
import type { Plan, PlannedAnalysis } from '../../../../src/base/model/plan.ts';
import type { RouterCapabilities } from '../../../../src/base/model/traffic.ts';
import { UNGATED_ROLLOUT_POLICY } from '../../../fakes/rollout-policy.ts';

const REQUEST_SPLIT_CAPABILITIES: RouterCapabilities = {
  unit: 'requests',
  granularity: 10,
  rung: 'V1',
  settleMs: 2_000,
  zeroWeightEntry: true,
  allTraffic: true,
  header: false,
  cookie: false,
  mirror: false,
};

export const POD_SPLIT_CAPABILITIES: RouterCapabilities = {
  ...REQUEST_SPLIT_CAPABILITIES,
  unit: 'pods',
  rung: 'V2',
  zeroWeightEntry: false,
  allTraffic: false,
};

export const COUNTED_ERROR_METRIC: CountedSpec = {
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

export const P99_THRESHOLD_METRIC: MeasuredSpec = {
  kind: 'measured',
  name: 'p99',
  query: 'p99',
  min: null,
  max: 0.5,
  maxIncrease: null,
  unit: 's',
  failureLimit: 0,
  failedChecks: null,
  everyMs: 10_000,
  onNoData: 'wait',
  dryRun: false,
  replicaLabels: [],
};

export const DEFAULT_PLANNED_ANALYSIS: PlannedAnalysis = {
  rollbackOdds: 30,
  holdOdds: 5,
  minFailures: 3,
  minRequests: 20,
  requireEvidence: null,
  ignoreFirstMs: 0,
  mode: 'decide',
  metrics: {},
};

/** Target fields for a stable with a HorizontalPodAutoscaler, which is copied for the canary. */
export const AUTOSCALED_TARGET: Pick<Plan['target'], 'autoscaler' | 'companions'> = {
  autoscaler: {
    ref: { ...HORIZONTAL_POD_AUTOSCALER, namespace: 'shop', name: 'checkout' },
    fields: [{ path: '/spec/minReplicas', was: 1, held: 3 }],
  },
  companions: [{ ref: { ...HORIZONTAL_POD_AUTOSCALER, namespace: 'shop', name: 'checkout-canary' }, body: {} }],
};

/** The original state of a canary Deployment that the user already has. */
export const EXISTING_CANARY_PAIR: NonNullable<Plan['target']['pair']> = {
  replicas: 1,
  images: [{ container: 'checkout', image: 'checkout:1' }],
  arms: 'app=checkout',
};

/** Target settings for a workload whose canary becomes the next stable, as in Knative. */
export const CANARY_AS_NEXT_STABLE: NonNullable<Plan['target']['succeeds']> = {
  workload: 'versions',
  title: 'Service',
  stable: 'checkout-1',
  before: null,
  released: null,
};

/** Builds a plan with three steps of 30s for three stable pods. */
export const buildThreeStepPlan = (change: Partial<Plan> = {}): Plan => {
  const capabilities = change.abilities ?? REQUEST_SPLIT_CAPABILITIES;
  return {
    target: {
      rolloutId: 'r1',
      namespace: 'shop',
      deployment: 'checkout',
      canaryDeployment: 'checkout-canary',
      service: 'checkout',
      canaryService: capabilities.unit === 'pods' ? null : 'checkout-canary',
      router: capabilities.unit === 'pods' ? 'replicas' : 'gateway-api',
      routes: [],
      relabel: { app: 'checkout-canary' },
      images: [{ container: 'checkout', image: 'checkout:2' }],
      annotations: {},
      template: null,
      companions: [],
      autoscaler: null,
      pair: null,
    },
    run: { id: '1', url: null, commit: null, repository: null, actor: null, pullRequest: null },
    abilities: capabilities,
    steps: [500, 2_000, 5_000].map((weight) => ({
      asked: weight,
      weight,
      intervalMs: 30_000,
      canaryReplicas: Math.max(1, Math.ceil((weight / 10_000) * 3)),
      approval: false,
    })),
    metrics: [COUNTED_ERROR_METRIC],
    fromImages: [{ container: 'checkout', image: 'checkout:1' }],
    stableReplicas: 3,
    stableTemplate: 'template-1',
    uids: {},
    original: null,
    judgement: DEFAULT_PLANNED_ANALYSIS,
    conduct: UNGATED_ROLLOUT_POLICY,
    watchdog: null,
    promoteAt: 'all-traffic',
    beside: [],
    timings: {
      timeoutMs: 3_600_000,
      readyMs: 120_000,
      drainMs: 30_000,
      noDataMs: 60_000,
      verifyMs: 60_000,
      settleMs: 2_000,
      standMs: 2_000,
      observeMs: 5_000,
      counterMs: 1_000,
      sampleMs: 5_000,
      minWindowMs: 4_000,
      returnMs: 5_000,
    },
    ...change,
  };
};
