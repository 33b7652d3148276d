import { buildFencingTokenPath, createFencingGuard } from '../../../../src/kube/objects/fencing-tokens.ts';
import {
  buildAddOperation,
  buildJsonPatchRequest,
  buildTestOperation,
} from '../../../../src/kube/objects/json-patch.ts';
import {
  CONFIG_MAP,
  createObjectRef,
  DEPLOYMENT,
  type KubeObject,
  type ObjectCache,
  SERVICE,
  toCacheKey,
} from '../../../../src/kube/objects/objects.ts';
import type { Plan, Target } from '../../../../src/model/plan.ts';
import type { WatchdogSpec } from '../../../../src/model/spec.ts';
import type { WatchdogOrders } from '../../../../src/ports/watchdog.ts';
import { createJobWatchdog } from '../../../../src/rollout/watchdog/index.ts';
import { grpcRoute, httpRoute } from '../../routers/routes.ts';
import { aPlan as corePlan, PODS } from '../plan.ts';

export const STATE_UID = 'state-uid';
export const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r1');

/** As the job's inputs name it. */
export const OWN: WatchdogSpec = {
  image: 'example.com/tools@sha256:0123',
  serviceAccount: 'watchdog',
  afterMs: 60_000,
};
export const jobWatchdog = createJobWatchdog(OWN);

export const aPlan = (change: Partial<Plan> = {}): Plan => {
  const plan = corePlan({
    watchdog: OWN,
    ...change,
  });
  const routes = plan.abilities.unit === 'pods' ? [] : [httpRoute(), grpcRoute('checkout-grpc')];
  return { ...plan, target: { ...plan.target, routes, ...change.target } as Target };
};

const markTest = (kind: string) => buildTestOperation(buildFencingTokenPath(kind, guard.wayBack), guard.wayBack.value);

const routeBack = (ref: ReturnType<typeof httpRoute>) =>
  buildJsonPatchRequest(ref, [
    markTest(ref.kind),
    buildTestOperation('/spec/rules/0/backendRefs/0/name', 'checkout'),
    buildAddOperation('/spec/rules/0/backendRefs/0/weight', 100),
    buildAddOperation('/spec/rules/0/backendRefs/1/weight', 0),
  ]);

/** What the adapters plan for two routes. */
export const orders = (change: Partial<WatchdogOrders> = {}): WatchdogOrders => ({
  plan: aPlan(),
  guard,
  returns: [routeBack(httpRoute()), routeBack(grpcRoute('checkout-grpc'))],
  lastResort: buildJsonPatchRequest(createObjectRef(SERVICE, 'shop', 'checkout-canary'), [
    markTest('Service'),
    buildAddOperation('/spec/selector', { app: 'checkout' }),
  ]),
  ...change,
});

/** What the adapters plan where pods are the weight. */
export const podOrders = (): WatchdogOrders => ({
  plan: aPlan({ abilities: PODS }),
  guard,
  returns: [
    buildJsonPatchRequest(createObjectRef(DEPLOYMENT, 'shop', 'checkout-canary'), [
      markTest('Deployment'),
      buildAddOperation('/spec/replicas', 0),
    ]),
  ],
  lastResort: null,
});

const STATE: KubeObject = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'canary-rollout-checkout', namespace: 'shop', uid: STATE_UID },
};

export const seenWith = (job: KubeObject | null, state: KubeObject | null = STATE): ObjectCache => ({
  objects: new Map([
    [toCacheKey(jobWatchdog.ref(aPlan().target)), job],
    [toCacheKey(createObjectRef(CONFIG_MAP, 'shop', 'canary-rollout-checkout')), state],
  ]),
  lists: new Map(),
});

/** As it would be created. */
export const jobFor = (given = orders()): KubeObject => {
  const [request] = jobWatchdog.creation(given, STATE_UID);
  if (request === undefined) throw new Error('the plan asks for no watchdog');
  return request.body as unknown as KubeObject;
};

/** As the cluster would have it. */
export const aJob = (status: object = {}, metadata: object = {}): KubeObject => {
  const job = jobFor();
  return { ...job, metadata: { ...job.metadata, uid: 'job-uid', resourceVersion: '7', ...metadata }, status };
};
