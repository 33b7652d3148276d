// Builds a rollout plan with the real pre-flight, `preset: auto` and the default inputs. Prometheus is queried in
// process, without HTTP.

import { PRESETS } from '../../../../src/adapters/providers/presets/index.ts';
import { createProviderFromQueryRunner } from '../../../../src/adapters/providers/prometheus/index.ts';
import type { RunQuery } from '../../../../src/adapters/providers/prometheus/response.ts';
import { type KubeObject, ObjectCache, POD } from '../../../../src/base/kube/objects.ts';
import { createListRef } from '../../../../src/base/kube/refs.ts';
import { DEFAULT_WEIGHTS } from '../../../../src/base/model/default-weights.ts';
import type { VersionStatus } from '../../../../src/base/model/observation.ts';
import type { Plan } from '../../../../src/base/model/plan.ts';
import type { Spec } from '../../../../src/base/model/spec.ts';
import { buildStickyCookie } from '../../../../src/base/model/sticky.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import type { MetricsProvider } from '../../../../src/base/ports/metrics-provider.ts';
import type { Workload } from '../../../../src/base/ports/workload.ts';
import { ok } from '../../../../src/base/util/units.ts';
import { buildRolloutPlan } from '../../../../src/core/rollout/machine/make-plan.ts';
import { deploymentWorkload } from '../../../../src/core/workloads/deployment/index.ts';
import { validateMetrics } from '../../../../src/preflight/metrics/validate-metrics.ts';
import type { Scenario } from '../../../sandbox/app/scenario.ts';
import { evaluatePromql } from '../../../sandbox/prometheus/promql.ts';
import type { SeriesStore } from '../../../sandbox/prometheus/samples.ts';

export const BENCH_EMPTY_CACHE: ObjectCache = new ObjectCache({ objects: new Map(), lists: new Map() });
export const BENCH_SIGNAL = new AbortController().signal;
const MINUTE = 60_000;

const TARGET: Target = {
  ...{ rolloutId: 'bench', namespace: 'shop', deployment: 'checkout', canaryDeployment: 'checkout-canary' },
  ...{ service: 'checkout', canaryService: 'checkout-canary', router: 'gateway-api', routes: [], images: [] },
  ...{
    labelOverrides: {},
    template: null,
    copiedResources: [],
    autoscaler: null,
    existingCanary: null,
    annotations: {},
  },
};

const SPEC: Spec = {
  ...{ command: 'run', images: [], manifest: null, deployment: 'checkout', canaryDeployment: null, namespace: 'shop' },
  ...{ service: null, route: null, podLogs: 'off', failOnRollback: true, lockWaitMs: 0, onExpired: 'rollback' },
  ...{ timeoutMs: 60 * MINUTE, readyTimeoutMs: 5 * MINUTE, drainMs: 30_000, noDataTimeoutMs: 5 * MINUTE },
  steps: DEFAULT_WEIGHTS.map((weight) => ({ weight, intervalMs: MINUTE, needsApproval: false })),
  metrics: [
    {
      ...{ kind: 'preset', preset: 'auto', name: 'auto', onNoData: 'wait', dryRun: false, replicaLabels: [] },
      ...{ bound: null, ceiling: null, floor: null, slo: null },
    },
  ],
  providers: { prometheus: null, podScrape: null, routerScrape: null },
  analysis: { sensitivity: 'balanced', requireEvidence: null, ignoreFirstMs: 0, minRequests: 20, mode: 'decide' },
  policy: {
    until: null,
    holdMs: 0,
    onCancel: 'rollback',
    approval: { approvers: [], selfApproval: true, timeoutMs: 0 },
  },
  clusterOptions: { allow: [], copiedKinds: [], promoteAt: 'all-traffic' },
  watchdog: null,
  smokeTests: [],
};

export const buildReadyVersionStatus = (ready: number): VersionStatus => ({
  ...{ uid: '', replicas: ready, ready, readyEndpoints: ready, rolledOut: true, templateHash: '' },
  ...{ images: [], imageIds: [], problem: null, restartFingerprints: null },
});

export const createBenchWorkload = ({
  replicas = 3,
  probePath = '/healthz',
  probeSeconds = 10,
}: Scenario): Workload => {
  const probe = { httpGet: { path: probePath }, periodSeconds: probeSeconds };
  const containers = [{ name: 'checkout', readinessProbe: probe, livenessProbe: probe }];
  const pod: KubeObject = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'checkout-old-0' }, spec: { containers } };
  return {
    ...deploymentWorkload,
    observe: () => ({ stable: buildReadyVersionStatus(replicas), canary: null }),
    listPods: () => [pod],
    getPodsRef: () => createListRef(POD, 'shop', ''),
    podsExpression: () => ({ stable: 'checkout-old-.+', canary: 'checkout-canary-.+' }),
  };
};

export const createInProcessMetricsProvider = (samples: SeriesStore, now: () => number): MetricsProvider => {
  const runQuery: RunQuery = async (query, queryTime) => {
    const at = queryTime ?? now();
    const value = evaluatePromql(query, samples, at);
    if (value.kind === 'matrix') return ok({ type: 'matrix', series: value.series });
    const vector = value.kind === 'vector' ? value.samples : [];
    return ok({
      type: 'vector',
      series: vector.map(({ labels, value: sampleValue }) => ({ labels, points: [[at, sampleValue]] })),
    });
  };
  return createProviderFromQueryRunner(runQuery);
};

export const buildBenchPlan = async (scenario: Scenario, provider: MetricsProvider, now: number): Promise<Plan> => {
  const input = {
    spec: SPEC,
    provider,
    presets: PRESETS,
    workload: createBenchWorkload(scenario),
    now,
    signal: BENCH_SIGNAL,
  };
  const isSticky = scenario.inputs?.['sticky'] === 'true';
  const target = isSticky ? { ...TARGET, sticky: buildStickyCookie(TARGET, SPEC.timeoutMs) } : TARGET;
  const validated = await validateMetrics(input, target, BENCH_EMPTY_CACHE);
  const planResult = buildRolloutPlan(SPEC, {
    ...{
      ...validated,
      target,
      settleMs: 0,
      revertWaitMs: 0,
      readsPerPoll: 1,
      smokeTests: [],
      fieldOwners: {},
      originalRoutes: null,
    },
    ...{ stableReplicas: scenario.replicas ?? 3, stableTemplateHash: '', fromImages: [] },
    run: { id: '', url: null, commit: null, repository: null, actor: null, pullRequest: null },
    capabilities: {
      ...{
        splitUnit: 'requests',
        weightGranularity: 10,
        verificationLevel: 'V1',
        settleMs: 0,
        allowsZeroWeight: true,
        supportsAllTraffic: true,
      },
      ...{ supportsHeader: false, supportsCookie: false, supportsMirror: false },
    },
  });
  if (!planResult.ok || validated.metrics.length === 0)
    throw new Error(`${scenario.name}: ${validated.findings[0]?.message}`);
  return planResult.value.plan;
};
