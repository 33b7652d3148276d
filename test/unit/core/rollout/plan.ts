import { HPA_KIND } from '../../../../src/base/kube/objects.ts';
import type { Plan, PlannedAnalysis } from '../../../../src/base/model/plan.ts';
import type { PlannedErrors, PlannedQuery } from '../../../../src/base/model/planned-metric.ts';
import type { RouterCapabilities } from '../../../../src/base/model/traffic.ts';
import { OWN_COUNTER_ROLE, QUERY_ROLE } from '../../../fakes/metric-roles.ts';
import { UNGATED_ROLLOUT_POLICY } from '../../../fakes/rollout-policy.ts';

const REQUEST_SPLIT_CAPABILITIES: RouterCapabilities = {
  splitUnit: 'requests',
  weightGranularity: 10,
  verificationLevel: 'V1',
  settleMs: 2_000,
  allowsZeroWeight: true,
  supportsAllTraffic: true,
  supportsHeader: false,
  supportsCookie: false,
  supportsMirror: false,
};

export const POD_SPLIT_CAPABILITIES: RouterCapabilities = {
  ...REQUEST_SPLIT_CAPABILITIES,
  splitUnit: 'pods',
  verificationLevel: 'V2',
  allowsZeroWeight: false,
  supportsAllTraffic: false,
};

export const COUNTED_ERROR_METRIC: PlannedErrors = {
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

export const P99_THRESHOLD_METRIC: PlannedQuery = {
  ...QUERY_ROLE,
  kind: 'measured',
  name: 'p99',
  query: 'p99',
  min: null,
  max: 0.5,
  maxIncrease: null,
  unit: 's',
  failureLimit: 0,
  failedChecks: null,
  intervalMs: 10_000,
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
  podsMode: 'decide',
  calibrations: {},
};

/** Target fields for a stable with a HorizontalPodAutoscaler, which is copied for the canary. */
export const AUTOSCALED_TARGET: Pick<Plan['target'], 'autoscaler' | 'copiedResources'> = {
  autoscaler: {
    ref: { ...HPA_KIND, namespace: 'shop', name: 'checkout' },
    pinnedFields: [{ path: '/spec/minReplicas', originalValue: 1, pinnedValue: 3 }],
  },
  copiedResources: [{ ref: { ...HPA_KIND, namespace: 'shop', name: 'checkout-canary' }, manifest: {} }],
};

/** The original state of a canary Deployment that the user already has. */
export const EXISTING_CANARY_PAIR: NonNullable<Plan['target']['existingCanary']> = {
  replicas: 1,
  images: [{ container: 'checkout', image: 'checkout:1' }],
  allPodsSelector: 'app=checkout',
};

/** Target settings for a workload whose canary becomes the next stable, as in Knative. */
export const CANARY_AS_NEXT_STABLE: NonNullable<Plan['target']['revisions']> = {
  workloadAdapter: 'versions',
  title: 'Service',
  stable: 'checkout-1',
  previousVersion: null,
  newVersion: null,
};

/** Builds a plan with three steps of 30s for three stable pods. */
export const buildThreeStepPlan = (change: Partial<Plan> = {}): Plan => {
  const capabilities = change.capabilities ?? REQUEST_SPLIT_CAPABILITIES;
  return {
    target: {
      rolloutId: 'r1',
      namespace: 'shop',
      deployment: 'checkout',
      canaryDeployment: 'checkout-canary',
      service: 'checkout',
      canaryService: capabilities.splitUnit === 'pods' ? null : 'checkout-canary',
      router: capabilities.splitUnit === 'pods' ? 'replicas' : 'gateway-api',
      routes: [],
      labelOverrides: { app: 'checkout-canary' },
      images: [{ container: 'checkout', image: 'checkout:2' }],
      annotations: {},
      template: null,
      copiedResources: [],
      autoscaler: null,
      existingCanary: null,
    },
    run: { id: '1', url: null, commit: null, repository: null, actor: null, pullRequest: null },
    capabilities,
    steps: [500, 2_000, 5_000].map((weight) => ({
      configuredWeight: weight,
      weight,
      intervalMs: 30_000,
      canaryReplicas: Math.max(1, Math.ceil((weight / 10_000) * 3)),
      needsApproval: false,
    })),
    metrics: [COUNTED_ERROR_METRIC],
    fromImages: [{ container: 'checkout', image: 'checkout:1' }],
    stableReplicas: 3,
    stableTemplateHash: 'template-1',
    fieldOwners: {},
    originalRoutes: null,
    analysis: DEFAULT_PLANNED_ANALYSIS,
    policy: UNGATED_ROLLOUT_POLICY,
    watchdog: null,
    promoteAt: 'all-traffic',
    bypassingObjects: [],
    timings: {
      timeoutMs: 3_600_000,
      readyTimeoutMs: 120_000,
      drainMs: 30_000,
      noDataTimeoutMs: 60_000,
      verifyTimeoutMs: 60_000,
      settleMs: 2_000,
      gitOpsRevertWaitMs: 2_000,
      pollIntervalMs: 5_000,
      counterIntervalMs: 1_000,
      queryIntervalMs: 5_000,
      minWindowMs: 4_000,
      finalHoldMs: 5_000,
    },
    ...change,
  };
};
