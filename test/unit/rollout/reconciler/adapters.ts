import { buildFencingTokenPath, createFencingGuard } from '../../../../src/kube/objects/fencing-tokens.ts';
import {
  buildAddOperation,
  buildJsonPatchRequest,
  buildTestOperation,
} from '../../../../src/kube/objects/json-patch.ts';
import {
  createObjectRef,
  DEPLOYMENT,
  getCachedObject,
  type KubeObject,
  POD,
  SERVICE,
} from '../../../../src/kube/objects/objects.ts';
import type { Plan } from '../../../../src/model/plan.ts';
import { toWeightOnlyTraffic } from '../../../../src/model/traffic.ts';
import type { StateStore } from '../../../../src/ports/state-store.ts';
import type { TrafficRouter } from '../../../../src/ports/traffic-router.ts';
import type { Workload } from '../../../../src/ports/workload.ts';
import type { ReconcileContext } from '../../../../src/rollout/reconciler/context.ts';
import { asRecord } from '../../../../src/util/shape.ts';
import { ok } from '../../../../src/util/units.ts';
import { fakeClock } from '../../../fakes/clock.ts';
import type { FakeCluster } from '../../../fakes/cluster.ts';
import { aPlan as corePlan } from '../plan.ts';

export const ROUTE = createObjectRef(
  { apiVersion: 'example.com/v1', kind: 'Split', plural: 'splits' },
  'shop',
  'checkout',
);
export const CANARY_SERVICE = createObjectRef(SERVICE, 'shop', 'checkout-canary');
export const STABLE_SERVICE = createObjectRef(SERVICE, 'shop', 'checkout');
export const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r1');
export const MARKS = { [guard.holder.key]: guard.holder.value, [guard.wayBack.key]: guard.wayBack.value };

export const aPlan = (change: Partial<Plan> = {}): Plan => {
  const plan = corePlan(change);
  return { ...plan, target: { ...plan.target, routes: [ROUTE] } };
};

export const aRoute = (weight: number, annotations: Readonly<Record<string, string>> = MARKS): KubeObject => ({
  apiVersion: 'example.com/v1',
  kind: 'Split',
  metadata: { name: 'checkout', namespace: 'shop', annotations },
  spec: { weight },
});

export const aService = (name: string, app: string, annotations?: Readonly<Record<string, string>>): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'shop', ...(annotations === undefined ? {} : { annotations }) },
  spec: { selector: { app } },
});

const readRouteWeight = (object: KubeObject | null): number => Number(asRecord(object?.['spec'])['weight'] ?? 0);

/** A mock router whose route object holds a single number, `spec.weight`. */
export const router: TrafficRouter = {
  name: 'split',
  title: 'a number',
  kinds: [{ apiVersion: 'example.com/v1', kind: 'Split', plural: 'splits', aliases: ['split'], versions: ['v1'] }],
  abilities: corePlan().abilities,
  writes: [],
  permissions: [],
  candidates: (objects) => objects.map(({ metadata }) => ({ ...ROUTE, name: metadata.name })),
  routesToService: () => null,
  reads: ({ routes }) => routes,
  check: () => [],
  original: () => null,
  current: (cache) => ok(toWeightOnlyTraffic(readRouteWeight(getCachedObject(cache, ROUTE)))),
  plan: (cache, _target, desiredTraffic, { holder }) =>
    ok(
      readRouteWeight(getCachedObject(cache, ROUTE)) === desiredTraffic.canary
        ? []
        : [
            buildJsonPatchRequest(ROUTE, [
              buildTestOperation(buildFencingTokenPath('Split', holder), holder.value),
              buildAddOperation('/spec/weight', desiredTraffic.canary),
            ]),
          ],
    ),
  planRollback: (cache, _target, { wayBack }) =>
    readRouteWeight(getCachedObject(cache, ROUTE)) === 0
      ? []
      : [
          buildJsonPatchRequest(ROUTE, [
            buildTestOperation(buildFencingTokenPath('Split', wayBack), wayBack.value),
            buildAddOperation('/spec/weight', 0),
          ]),
        ],
  planDeferredRollback: (_cache, _target, { wayBack }) => [
    buildJsonPatchRequest(ROUTE, [
      buildTestOperation(buildFencingTokenPath('Split', wayBack), wayBack.value),
      buildAddOperation('/spec/weight', 0),
    ]),
  ],
  restore: () => [],
  verify: () => ({ kind: 'reached', rung: 'V1' }),
  fields: () => ({}),
};

export const workload: Workload = {
  name: 'none',
  permissions: [],
  discoveryReads: () => [],
  sameNameWorkloads: () => [],
  offer: () => ({ write: null, findings: [] }),
  services: () => [],
  resolve: () => ({ target: null, findings: [] }),
  isUnchanged: () => false,
  reads: () => [CANARY_SERVICE, STABLE_SERVICE],
  plan: () => ok([]),
  samplePod: () => ({
    verb: 'create',
    ref: { ...POD, namespace: 'shop', name: 'checkout-canary-sample' },
    contentType: 'application/json',
    body: {},
  }),
  peak: () => ({ pods: 0, cpu: null, memory: null }),
  progress: () => ({ kind: 'done' }),
  observe: () => ({ stable: null, canary: null }),
  podsExpression: () => ({ stable: 'checkout-1-.*', canary: null }),
  podsOf: () => ({ ...POD, namespace: 'shop', labelSelector: 'app=checkout' }),
  stable: (namespace, name) => createObjectRef(DEPLOYMENT, namespace, name),
  canary: (target) => createObjectRef(DEPLOYMENT, target.namespace, target.canaryDeployment),
  marked: () => [],
  pods: () => [],
};

export const aStore = (change: Partial<StateStore> = {}): StateStore => ({
  load: async () => ({ kind: 'none', lock: null }),
  acquire: async () => ({ kind: 'acquired', token: 'token-2', rollout: null }),
  renew: async () => ({ kind: 'saved' }),
  heldUntil: () => Number.POSITIVE_INFINITY,
  save: async () => ({ kind: 'saved' }),
  release: async () => ({ kind: 'saved' }),
  commands: async function* () {},
  acknowledge: async () => ({ kind: 'saved' }),
  pending: async () => ({ kind: 'ok', value: null }),
  submitCommand: async (command) => ({ kind: 'ok', value: { ...command, raw: command.name } }),
  ...change,
});

export const aContext = (cluster: FakeCluster, change: Partial<ReconcileContext> = {}): ReconcileContext => ({
  cluster,
  store: aStore(),
  router,
  workload,
  watchdog: null,
  source: null,
  clock: fakeClock(),
  guard,
  log: () => undefined,
  cancelled: new AbortController().signal,
  ...change,
});

export const signal = (): AbortSignal => new AbortController().signal;
