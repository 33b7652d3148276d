import * as fc from 'fast-check';
import { replicasRouter } from '../../../../src/adapters/routers/replicas.ts';
import { DEPLOYMENT, ENDPOINT_SLICE, type KubeObject, SERVICE } from '../../../../src/base/kube/objects.ts';
import { createObjectRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot, getSnapshotObject } from '../../../conformance/world.ts';
import { listWeightViolations } from './controller-validation.ts';
import { buildRouterTarget } from './routes.ts';

const stableRef = createObjectRef(DEPLOYMENT, 'shop', 'checkout');
const canaryRef = createObjectRef(DEPLOYMENT, 'shop', 'checkout-canary');
const serviceRef = createObjectRef(SERVICE, 'shop', 'checkout');
const sliceRef = createObjectRef(ENDPOINT_SLICE, 'shop', 'checkout-abc');

const getReplicas = (object: KubeObject): number => Number(asRecord(object['spec'])['replicas'] ?? 1);

const buildDeployment = (name: string, count: unknown, extra: object = {}): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'shop', uid: `uid-${name}`, generation: 1, resourceVersion: '5', labels: { app: name } },
  spec: { replicas: count, template: { spec: { containers: [] } }, ...extra },
});
const buildEndpoint = (pod: string, conditions: object) => ({
  addresses: ['10.0.0.1'],
  conditions,
  targetRef: { kind: 'Pod', name: pod },
});
const buildService = (spec: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec,
});

const buildSnapshot = (count: unknown, extra: object = {}): ClusterSnapshot =>
  withReadyPods(
    createClusterSnapshot([
      { ref: stableRef, object: buildDeployment('checkout', count, extra) },
      { ref: canaryRef, object: buildDeployment('checkout-canary', 0, extra) },
      { ref: serviceRef, object: buildService() },
      {
        ref: sliceRef,
        object: {
          apiVersion: 'discovery.k8s.io/v1',
          kind: 'EndpointSlice',
          metadata: { name: 'checkout-abc', namespace: 'shop', labels: { 'kubernetes.io/service-name': 'checkout' } },
          endpoints: [],
        },
      },
    ]),
  );

/**
 * Marks all pods as ready and lists them in the EndpointSlice, along with one terminating and one unready canary pod.
 */
const withReadyPods = (snapshot: ClusterSnapshot): ClusterSnapshot => {
  const next = new Map(snapshot);
  for (const ref of [stableRef, canaryRef]) {
    const object = getSnapshotObject(snapshot, ref);
    const count = getReplicas(object);
    next.set(toCacheKey(ref), {
      ...object,
      status: { observedGeneration: object.metadata.generation, replicas: count, readyReplicas: count },
    });
  }
  const canaryEndpoints = Array.from({ length: getReplicas(getSnapshotObject(snapshot, canaryRef)) }, (_, index) =>
    buildEndpoint(`checkout-canary-7d9f6-aaaa${index}`, { ready: true }),
  );
  const stableEndpoints = Array.from({ length: getReplicas(getSnapshotObject(snapshot, stableRef)) }, (_, index) =>
    buildEndpoint(`checkout-5c8d4-aaaa${index}`, { ready: true }),
  );
  const terminating = buildEndpoint('checkout-canary-7d9f6-zzzzz', { ready: true, terminating: true });
  const unready = buildEndpoint('checkout-canary-7d9f6-yyyyy', { ready: false });
  next.set(toCacheKey(sliceRef), {
    ...getSnapshotObject(snapshot, sliceRef),
    endpoints: [...stableEndpoints, ...canaryEndpoints, terminating, unready],
  });
  return next;
};

/** Both versions are behind the same Service, so a route to it has one backend before, during and after the rollout. */
const serviceLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source:
    'https://kubernetes.io/docs/reference/networking/virtual-ips/: a Service leads to pods, and knows no versions',
};
const buildSnapshotWithService = (spec: object): ClusterSnapshot =>
  new Map([...buildSnapshot(9)]).set(toCacheKey(serviceRef), buildService(spec));
const oneBackend: SecondBackendEffects = {
  authentication: serviceLevelSetting,
  rewrites: serviceLevelSetting,
  stickiness: {
    how: 'warned of',
    source: 'https://kubernetes.io/docs/reference/networking/virtual-ips/#session-affinity',
    world: buildSnapshotWithService({ sessionAffinity: 'ClientIP' }),
    rule: 'route-version-affinity',
  },
  'health checks': serviceLevelSetting,
  'TLS to the pods': serviceLevelSetting,
  'timeouts and buffers': serviceLevelSetting,
  retries: serviceLevelSetting,
  'rate limits': serviceLevelSetting,
  'choice of a pod': {
    how: 'warned of',
    source: 'https://kubernetes.io/docs/reference/networking/virtual-ips/#internal-traffic-policy',
    world: buildSnapshotWithService({ internalTrafficPolicy: 'Local' }),
    rule: 'replicas-topology',
  },
};

const fixture: RouterFixture = {
  title: 'replicas, with a Service',
  router: replicasRouter,
  target: buildRouterTarget([], { router: 'replicas', canaryService: null }),
  written: [canaryRef],
  world: buildSnapshot(9),
  worlds: fc
    .tuple(fc.integer({ min: 0, max: 600 }), fc.boolean())
    .map(([minReadySeconds, paused]) =>
      buildSnapshot(9, { minReadySeconds, paused, strategy: { type: 'RollingUpdate' } }),
    ),
  weights: [1000, 2500, 5000, 7500],
  // The replica limits are from k8s.io/kubernetes 1.36.3, pkg/apis/apps/validation/validation.go
  // (ValidateDeploymentSpec).
  faults: (object) =>
    listWeightViolations([{ weight: asRecord(object['spec'])['replicas'] }], { maxWeight: 2 ** 31 - 1 }),
  settle: withReadyPods,
  refuse: null,
  splits: (snapshot) => [
    {
      stable: getReplicas(getSnapshotObject(snapshot, stableRef)),
      canary: getReplicas(getSnapshotObject(snapshot, canaryRef)),
    },
  ],
  foreign: (object) => {
    const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
    const { replicas: _replicas, ...spec } = asRecord(object['spec']);
    return { ...object, metadata, spec, status: null };
  },
  inserts: [],
  revert: (object) => ({ ...object, spec: { ...asRecord(object['spec']), replicas: 0 } }),
  broken: [
    buildInvalidRouteCase(
      'a Deployment that does not exist',
      createClusterSnapshot([]),
      'replicas-stable-missing',
      /Deployment shop\/checkout/,
    ),
    buildInvalidRouteCase('a Deployment without pods', buildSnapshot(0), 'replicas-stable-empty'),
    buildInvalidRouteCase(
      'a Deployment whose replica count is not a number',
      createClusterSnapshot([{ ref: stableRef, object: buildDeployment('checkout', 'x') }]),
      'route-unreadable',
      /spec\.replicas/,
    ),
  ],
  restores: false,
  testsGeneration: false,
};

defineRouterConformanceTests({ ...fixture, oneBackend });
defineRouterConformanceTests({
  ...fixture,
  title: 'replicas, without a Service',
  target: buildRouterTarget([], { router: 'replicas', service: null, canaryService: null }),
});
