import { buildFencingTokenPath, createFencingGuard } from '../../../../../src/base/kube/fencing-tokens.ts';
import { JsonPatch } from '../../../../../src/base/kube/json-patch.ts';
import { DEPLOYMENT, type KubeObject, POD, SERVICE } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../../src/base/kube/refs.ts';
import type { Plan } from '../../../../../src/base/model/plan.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import type { StateStore } from '../../../../../src/base/ports/state-store.ts';
import type { TrafficRouter } from '../../../../../src/base/ports/traffic-router.ts';
import type { Workload } from '../../../../../src/base/ports/workload.ts';
import { asRecord } from '../../../../../src/base/util/shape.ts';
import { ok } from '../../../../../src/base/util/units.ts';
import type { ReconcileContext } from '../../../../../src/core/rollout/reconciler/context.ts';
import { createFakeClock } from '../../../../fakes/clock.ts';
import type { FakeCluster } from '../../../../fakes/cluster.ts';
import { buildThreeStepPlan } from '../plan.ts';

export const SPLIT_ROUTE_REF = createObjectRef(
  { apiVersion: 'example.com/v1', kind: 'Split', plural: 'splits' },
  'shop',
  'checkout',
);
export const CANARY_SERVICE_REF = createObjectRef(SERVICE, 'shop', 'checkout-canary');
export const STABLE_SERVICE_REF = createObjectRef(SERVICE, 'shop', 'checkout');
export const reconcilerFencingGuard = createFencingGuard('shop', 'checkout', 'token-1', 'r1');
export const OWN_FENCING_ANNOTATIONS = {
  [reconcilerFencingGuard.holder.key]: reconcilerFencingGuard.holder.value,
  [reconcilerFencingGuard.rollbackToken.key]: reconcilerFencingGuard.rollbackToken.value,
};

export const buildSplitRoutePlan = (change: Partial<Plan> = {}): Plan => {
  const plan = buildThreeStepPlan(change);
  return { ...plan, target: { ...plan.target, routes: [SPLIT_ROUTE_REF] } };
};

export const buildSplitRoute = (
  weight: number,
  annotations: Readonly<Record<string, string>> = OWN_FENCING_ANNOTATIONS,
): KubeObject => ({
  apiVersion: 'example.com/v1',
  kind: 'Split',
  metadata: { name: 'checkout', namespace: 'shop', annotations },
  spec: { weight },
});

export const buildServiceSelectingApp = (
  name: string,
  app: string,
  annotations?: Readonly<Record<string, string>>,
): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'shop', ...(annotations === undefined ? {} : { annotations }) },
  spec: { selector: { app } },
});

const readRouteWeight = (object: KubeObject | null): number => Number(asRecord(object?.['spec'])['weight'] ?? 0);

/** A mock router whose route object holds a single number, `spec.weight`. */
export const mockSplitRouter: TrafficRouter = {
  name: 'split',
  title: 'a number',
  kinds: [{ apiVersion: 'example.com/v1', kind: 'Split', plural: 'splits', aliases: ['split'], versions: ['v1'] }],
  capabilities: buildThreeStepPlan().capabilities,
  writtenFields: [],
  permissions: [],
  selectRoutes: (objects) => objects.map(({ metadata }) => ({ ...SPLIT_ROUTE_REF, name: metadata.name })),
  routesToService: () => null,
  listReads: ({ routes }) => routes,
  check: () => [],
  recordOriginal: () => null,
  readTraffic: (cache) => ok(toTrafficSplit(readRouteWeight(cache.get(SPLIT_ROUTE_REF)))),
  planTraffic: (cache, _target, desiredTraffic, { holder }) =>
    ok(
      readRouteWeight(cache.get(SPLIT_ROUTE_REF)) === desiredTraffic.canary
        ? []
        : [
            JsonPatch.request(SPLIT_ROUTE_REF, [
              JsonPatch.test(buildFencingTokenPath('Split', holder), holder.value),
              JsonPatch.add('/spec/weight', desiredTraffic.canary),
            ]),
          ],
    ),
  planRollback: (cache, _target, { rollbackToken }) =>
    readRouteWeight(cache.get(SPLIT_ROUTE_REF)) === 0
      ? []
      : [
          JsonPatch.request(SPLIT_ROUTE_REF, [
            JsonPatch.test(buildFencingTokenPath('Split', rollbackToken), rollbackToken.value),
            JsonPatch.add('/spec/weight', 0),
          ]),
        ],
  planDeferredRollback: (_cache, _target, { rollbackToken }) => [
    JsonPatch.request(SPLIT_ROUTE_REF, [
      JsonPatch.test(buildFencingTokenPath('Split', rollbackToken), rollbackToken.value),
      JsonPatch.add('/spec/weight', 0),
    ]),
  ],
  restore: () => [],
  verify: () => ({ kind: 'reached', level: 'V1' }),
  listWrittenFields: () => ({}),
};

export const mockWorkload: Workload = {
  name: 'none',
  permissions: [],
  discoveryReads: () => [],
  sameNameWorkloads: () => [],
  planManifestWrite: () => ({ write: null, findings: [] }),
  listServices: () => [],
  resolve: () => ({ target: null, findings: [] }),
  isUnchanged: () => false,
  listReads: () => [CANARY_SERVICE_REF, STABLE_SERVICE_REF],
  planStage: () => ok([]),
  samplePod: () => ({
    verb: 'create',
    ref: { ...POD, namespace: 'shop', name: 'checkout-canary-sample' },
    contentType: 'application/json',
    body: {},
  }),
  computePeakResources: () => ({ podCount: 0, cpu: null, memory: null }),
  readProgress: () => ({ kind: 'done' }),
  observe: () => ({ stable: null, canary: null }),
  podsExpression: () => ({ stable: 'checkout-1-.*', canary: null }),
  getPodsRef: () => ({ ...POD, namespace: 'shop', labelSelector: 'app=checkout' }),
  getStableRef: (namespace, name) => createObjectRef(DEPLOYMENT, namespace, name),
  getCanaryRef: (target) => createObjectRef(DEPLOYMENT, target.namespace, target.canaryDeployment),
  listFencedObjects: () => [],
  listPods: () => [],
};

export const createMockStateStore = (change: Partial<StateStore> = {}): StateStore => ({
  load: async () => ({ kind: 'none', lock: null }),
  acquire: async () => ({ kind: 'acquired', token: 'token-2', rollout: null }),
  renew: async () => ({ kind: 'saved' }),
  heldUntil: () => Number.POSITIVE_INFINITY,
  save: async () => ({ kind: 'saved' }),
  findSizeProblem: () => null,
  saveReservation: async () => ({ kind: 'saved' }),
  openOther: () => createMockStateStore(),
  release: async () => ({ kind: 'saved' }),
  watchCommands: async function* () {},
  acknowledge: async () => ({ kind: 'saved' }),
  takePendingCommand: async () => ({ kind: 'ok', value: null }),
  submitCommand: async (command) => ({ kind: 'ok', value: { ...command, annotationValue: command.name } }),
  ...change,
});

export const createMockReconcileContext = (
  cluster: FakeCluster,
  change: Partial<ReconcileContext> = {},
): ReconcileContext => ({
  cluster,
  store: createMockStateStore(),
  router: mockSplitRouter,
  workload: mockWorkload,
  watchdog: null,
  provider: null,
  clock: createFakeClock(),
  guard: reconcilerFencingGuard,
  log: () => undefined,
  cancelSignal: new AbortController().signal,
  ...change,
});

export const createUnabortedSignal = (): AbortSignal => new AbortController().signal;
