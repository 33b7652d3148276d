import { createJobWatchdog } from '../../../../src/adapters/watchdog/index.ts';
import { buildFencingTokenPath, createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import { JsonPatch } from '../../../../src/base/kube/json-patch.ts';
import { CONFIG_MAP, DEPLOYMENT, type KubeObject, ObjectCache, SERVICE } from '../../../../src/base/kube/objects.ts';
import { createObjectRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import type { Plan } from '../../../../src/base/model/plan.ts';
import type { WatchdogSpec } from '../../../../src/base/model/spec.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import type { WatchdogOrders } from '../../../../src/base/ports/watchdog.ts';
import { buildThreeStepPlan, POD_SPLIT_CAPABILITIES } from '../../core/rollout/plan.ts';
import { buildGrpcRouteRef, buildHttpRouteRef } from '../routers/routes.ts';

export const STATE_CONFIG_MAP_UID = 'state-uid';
export const watchdogFencingGuard = createFencingGuard('shop', 'checkout', 'token-1', 'r1');

/** The watchdog settings from the job's inputs. */
export const WATCHDOG_INPUTS: WatchdogSpec = {
  image: 'example.com/tools@sha256:0123',
  serviceAccount: 'watchdog',
  afterMs: 60_000,
};
export const jobWatchdog = createJobWatchdog(WATCHDOG_INPUTS);

export const buildWatchdogPlan = (change: Partial<Plan> = {}): Plan => {
  const plan = buildThreeStepPlan({
    watchdog: WATCHDOG_INPUTS,
    ...change,
  });
  const routes =
    plan.capabilities.splitUnit === 'pods' ? [] : [buildHttpRouteRef(), buildGrpcRouteRef('checkout-grpc')];
  return { ...plan, target: { ...plan.target, routes, ...change.target } as Target };
};

const buildRollbackTokenTest = (kind: string) =>
  JsonPatch.test(
    buildFencingTokenPath(kind, watchdogFencingGuard.rollbackToken),
    watchdogFencingGuard.rollbackToken.value,
  );

const buildRouteRollbackPatch = (ref: ReturnType<typeof buildHttpRouteRef>) =>
  JsonPatch.request(ref, [
    buildRollbackTokenTest(ref.kind),
    JsonPatch.test('/spec/rules/0/backendRefs/0/name', 'checkout'),
    JsonPatch.add('/spec/rules/0/backendRefs/0/weight', 100),
    JsonPatch.add('/spec/rules/0/backendRefs/1/weight', 0),
  ]);

/** Builds the watchdog's orders as the routers plan them for two routes. */
export const buildRouteWatchdogOrders = (change: Partial<WatchdogOrders> = {}): WatchdogOrders => ({
  plan: buildWatchdogPlan(),
  guard: watchdogFencingGuard,
  stable: null,
  rollbackPatches: [
    buildRouteRollbackPatch(buildHttpRouteRef()),
    buildRouteRollbackPatch(buildGrpcRouteRef('checkout-grpc')),
  ],
  fallbackSelectorPatch: JsonPatch.request(createObjectRef(SERVICE, 'shop', 'checkout-canary'), [
    buildRollbackTokenTest('Service'),
    JsonPatch.add('/spec/selector', { app: 'checkout' }),
  ]),
  ...change,
});

/** Builds the watchdog's orders for a rollout that splits traffic by pods. */
export const buildReplicaWatchdogOrders = (): WatchdogOrders => ({
  plan: buildWatchdogPlan({ capabilities: POD_SPLIT_CAPABILITIES }),
  guard: watchdogFencingGuard,
  stable: null,
  rollbackPatches: [
    JsonPatch.request(createObjectRef(DEPLOYMENT, 'shop', 'checkout-canary'), [
      buildRollbackTokenTest('Deployment'),
      JsonPatch.add('/spec/replicas', 0),
    ]),
  ],
  fallbackSelectorPatch: null,
});

const STATE_CONFIG_MAP: KubeObject = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'canary-rollout-checkout', namespace: 'shop', uid: STATE_CONFIG_MAP_UID },
};

export const buildCacheWithJob = (job: KubeObject | null, state: KubeObject | null = STATE_CONFIG_MAP): ObjectCache =>
  new ObjectCache({
    objects: new Map([
      [toCacheKey(jobWatchdog.getJobRef(buildWatchdogPlan().target)), job],
      [toCacheKey(createObjectRef(CONFIG_MAP, 'shop', 'canary-rollout-checkout')), state],
    ]),
    lists: new Map(),
  });

/** Builds the watchdog Job as it is sent in the create request. */
export const buildWatchdogJobManifest = (watchdogOrders = buildRouteWatchdogOrders()): KubeObject => {
  const [request] = jobWatchdog.planCreation(watchdogOrders, STATE_CONFIG_MAP_UID);
  if (request === undefined) throw new Error('the plan asks for no watchdog');
  return request.body as unknown as KubeObject;
};

/** Builds the watchdog Job as the API server returns it, with a uid, a resourceVersion and a status. */
export const buildStoredWatchdogJob = (status: object = {}, metadata: object = {}): KubeObject => {
  const job = buildWatchdogJobManifest();
  return { ...job, metadata: { ...job.metadata, uid: 'job-uid', resourceVersion: '7', ...metadata }, status };
};
