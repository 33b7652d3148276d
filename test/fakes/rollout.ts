import type { RequestCounts } from '../../src/base/model/evidence.ts';
import type { Observation } from '../../src/base/model/observation.ts';
import type { Plan } from '../../src/base/model/plan.ts';
import type { Rollout, StepMetric, StepRecord } from '../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../src/base/model/traffic.ts';
import type { RolloutChanges } from '../../src/base/model/update-rollout.ts';
import { updateRollout } from '../../src/base/model/update-rollout.ts';
import { formatRate } from '../../src/base/util/format.ts';
import type { VersionRole } from '../../src/base/util/units.ts';
import { createInitialRollout } from '../../src/core/rollout/machine/start.ts';
import { OWN_COUNTER_ROLE, QUERY_ROLE } from './metric-roles.ts';
import { UNGATED_ROLLOUT_POLICY } from './rollout-policy.ts';

/** Converts a UTC time such as `10:02:05` to a timestamp on 2026-03-01, the date of all fixtures. */
export const toEpochMs = (time: string): number => Date.parse(`2026-03-01T${time}Z`);

const CONTAINER = 'checkout';

export const buildTestPlan = (changes: Partial<Plan> = {}): Plan => ({
  target: {
    rolloutId: 'r-812-1',
    namespace: 'shop',
    deployment: 'checkout',
    canaryDeployment: 'checkout-canary',
    service: 'checkout',
    canaryService: 'checkout-canary',
    router: 'gateway-api',
    routes: [
      {
        apiVersion: 'gateway.networking.k8s.io/v1',
        kind: 'HTTPRoute',
        plural: 'httproutes',
        namespace: 'shop',
        name: 'checkout',
      },
    ],
    labelOverrides: { app: 'checkout-canary' },
    images: [{ container: CONTAINER, image: 'ghcr.io/acme/checkout:1.4.2' }],
    template: null,
    copiedResources: [],
    autoscaler: null,
    existingCanary: null,
    annotations: {},
  },
  run: {
    id: '812',
    url: 'https://example.invalid/acme/shop/actions/runs/812',
    commit: 'c0ffee',
    repository: 'acme/shop',
    actor: 'mona',
    pullRequest: 7,
  },
  capabilities: {
    splitUnit: 'requests',
    weightGranularity: 1,
    verificationLevel: 'V1',
    settleMs: 2000,
    allowsZeroWeight: true,
    supportsAllTraffic: true,
    supportsHeader: false,
    supportsCookie: false,
    supportsMirror: false,
  },
  steps: [500, 1000, 2000, 5000, 8000].map((weight) => ({
    configuredWeight: weight,
    weight,
    intervalMs: 60_000,
    canaryReplicas: Math.ceil((weight / 10_000) * 10),
    needsApproval: false,
  })),
  metrics: [
    {
      ...OWN_COUNTER_ROLE,
      kind: 'counted',
      name: 'errors',
      onNoData: 'wait',
      dryRun: false,
      requests: 'http_requests_total{pod=~"{{pods}}"}',
      failures: 'http_requests_total{pod=~"{{pods}}", code=~"5.."}',
      replicaLabels: [],
      ceiling: null,
      floor: null,
      slo: null,
    },
    {
      ...QUERY_ROLE,
      kind: 'measured',
      name: 'p99',
      onNoData: 'wait',
      dryRun: false,
      query: 'histogram_quantile(0.99, sum by (le) (rate(latency_bucket{pod=~"{{pods}}"}[{{window}}])))',
      min: null,
      max: 0.5,
      maxIncrease: null,
      unit: 's',
      failureLimit: 0,
      failedChecks: null,
      replicaLabels: [],
      intervalMs: 10_000,
    },
  ],
  fromImages: [{ container: CONTAINER, image: 'ghcr.io/acme/checkout:1.4.1' }],
  stableReplicas: 10,
  stableTemplateHash: 'hash',
  fieldOwners: {},
  originalRoutes: null,
  analysis: {
    rollbackOdds: 30,
    holdOdds: 5,
    minFailures: 3,
    minRequests: 20,
    requireEvidence: null,
    ignoreFirstMs: 0,
    mode: 'decide',
    podsMode: 'decide',
    calibrations: {
      errors: {
        dispersion: 1,
        tolerance: 1.1,
        latencyBounds: [],
        evidenceWeight: 1,
        history: { durationMs: 900_000, requestsPerSecond: 205, latestRequestsPerSecond: 205, failureRatio: 0.0008 },
      },
    },
  },
  policy: UNGATED_ROLLOUT_POLICY,
  watchdog: null,
  promoteAt: 'all-traffic',
  bypassingObjects: [],
  timings: {
    timeoutMs: 18_000_000,
    readyTimeoutMs: 300_000,
    drainMs: 30_000,
    noDataTimeoutMs: 300_000,
    verifyTimeoutMs: 60_000,
    settleMs: 2000,
    gitOpsRevertWaitMs: 2000,
    pollIntervalMs: 5000,
    counterIntervalMs: 5000,
    queryIntervalMs: 5000,
    minWindowMs: 20_000,
    finalHoldMs: 10_000,
  },
  ...changes,
});

const buildRequestCounts = (requests: number, failures: number): RequestCounts => ({ requests, failures });

type FailuresAndRequests = readonly [failures: number, requests: number];

/** Builds a step's `errors` metric from the `[failures, requests]` of each version. */
export const buildErrorStepMetric = (
  canary: FailuresAndRequests,
  stable: FailuresAndRequests,
  changes: Partial<StepMetric> = {},
): StepMetric => ({
  name: 'errors',
  verdict: 'pass',
  canary: canary[1] === 0 ? null : canary[0] / canary[1],
  stable: stable[1] === 0 ? null : stable[0] / stable[1],
  unit: null,
  requests: { canary: canary[1], stable: stable[1] },
  failures: { canary: canary[0], stable: stable[0] },
  odds: null,
  explanation: `canary ${formatRate(canary[0], canary[1])}, stable ${formatRate(stable[0], stable[1])}`,
  ...changes,
});

export const buildLatencyStepMetric = (
  canary: number | null,
  stable: number | null,
  changes: Partial<StepMetric> = {},
): StepMetric => ({
  name: 'p99',
  verdict: canary === null ? 'pending' : 'pass',
  canary,
  stable,
  unit: 's',
  requests: null,
  failures: null,
  odds: null,
  explanation: canary === null ? 'not measured yet' : 'within its thresholds',
  ...changes,
});

/**
 * Builds the record of a 60s step that begins at `start` and is verified 1s later. Its verdict is `passed` by default.
 */
export const buildStepRecord = (weight: number, start: string, changes: Partial<StepRecord> = {}): StepRecord => ({
  weight,
  intervalMs: 60_000,
  startedAt: toEpochMs(start),
  verifiedAt: toEpochMs(start) + 1000,
  endedAt: toEpochMs(start) + 61_000,
  heldMs: 60_000,
  verification: 'V3',
  observedShare: weight - 10,
  verdict: 'passed',
  metrics: [buildErrorStepMetric([1, 1000], [8, 9000]), buildLatencyStepMetric(0.212, 0.208)],
  ...changes,
});

export const buildTestObservation = (changes: Partial<Observation> = {}): Observation => ({
  polledAt: toEpochMs('10:08:00'),
  desiredTraffic: toTrafficSplit(0),
  observedTraffic: toTrafficSplit(0),
  trafficProblem: null,
  routeChangedBy: null,
  hasDesiredTraffic: true,
  verification: { kind: 'reached', level: 'V1' },
  progress: null,
  isRouteRestored: true,
  stable: {
    uid: 'u1',
    replicas: 10,
    ready: 10,
    readyEndpoints: 10,
    rolledOut: true,
    templateHash: 'hash',
    images: [{ container: CONTAINER, image: 'ghcr.io/acme/checkout:1.4.2' }],
    imageIds: [`ghcr.io/acme/checkout@sha256:${'ab12'.repeat(16)}`],
    problem: null,
    restartFingerprints: null,
  },
  canary: null,
  ...changes,
});

const sumStepCounts = (steps: readonly StepRecord[], name: string, version: VersionRole): RequestCounts =>
  steps
    .flatMap(({ metrics }) => metrics.filter((metric) => metric.name === name))
    .reduce(
      (sum, { requests, failures }) =>
        buildRequestCounts(sum.requests + (requests?.[version] ?? 0), sum.failures + (failures?.[version] ?? 0)),
      buildRequestCounts(0, 0),
    );

/** Builds a healthy rollout in its third step. The metric totals are summed from the steps. */
export const buildTestRollout = (changes: RolloutChanges = {}): Rollout => {
  const plan = changes.plan ?? buildTestPlan();
  const steps = changes.record?.steps ?? [
    buildStepRecord(500, '10:02:10'),
    buildStepRecord(1000, '10:03:12'),
    buildStepRecord(2000, '10:04:14', { endedAt: null, heldMs: 24_300, verdict: 'running' }),
  ];
  const desiredTraffic = toTrafficSplit(steps.at(-1)?.weight ?? 0);
  const initialRollout = createInitialRollout(plan, toEpochMs('10:02:00'));
  return updateRollout(
    initialRollout,
    {
      phase: 'progressing',
      stage: {
        name: 'bake',
        since: toEpochMs('10:04:15'),
        write: { kind: 'none' },
        wasPolled: true,
        writeRetries: 0,
        problem: null,
        problemCode: null,
        retryAt: 0,
        verifiedAt: toEpochMs('10:04:15'),
        heldMs: 24_300,
        countedUntil: toEpochMs('10:04:39'),
      },
      step: steps.length - 1,
      traffic: {
        desired: desiredTraffic,
        verified: desiredTraffic,
        verificationLevel: 'V1',
        firstTrafficAt: steps.length === 0 ? null : toEpochMs('10:02:10'),
      },
      analysis: {
        metrics: initialRollout.analysis.metrics.map((metric) => ({
          ...metric,
          total: {
            stable: sumStepCounts(steps, metric.name, 'stable'),
            canary: sumStepCounts(steps, metric.name, 'canary'),
          },
          verdict: { kind: 'pass', evidenceScore: null, explanation: '' },
        })),
      },
      record: { steps },
      effects: { polledAt: toEpochMs('10:04:39'), revision: 1, savedRevision: 1 },
    },
    changes,
  );
};
