import fc from 'fast-check';
import {
  createObjectRef,
  DEPLOYMENT,
  ENDPOINT_SLICE,
  type KubeObject,
  SERVICE,
  toCacheKey,
} from '../../../src/kube/objects/objects.ts';
import { replicasRouter } from '../../../src/routers/replicas.ts';
import { asRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { objectAt, type World, worldOf } from '../../conformance/world.ts';
import { weightFaults } from './faults.ts';
import { targetOf } from './routes.ts';

const stable = createObjectRef(DEPLOYMENT, 'shop', 'checkout');
const canary = createObjectRef(DEPLOYMENT, 'shop', 'checkout-canary');
const service = createObjectRef(SERVICE, 'shop', 'checkout');
const slice = createObjectRef(ENDPOINT_SLICE, 'shop', 'checkout-abc');

const countOf = (object: KubeObject): number => Number(asRecord(object['spec'])['replicas'] ?? 1);

const deployment = (name: string, count: unknown, extra: object = {}): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'shop', uid: `uid-${name}`, generation: 1, resourceVersion: '5', labels: { app: name } },
  spec: { replicas: count, template: { spec: { containers: [] } }, ...extra },
});
const endpoint = (pod: string, conditions: object) => ({
  addresses: ['10.0.0.1'],
  conditions,
  targetRef: { kind: 'Pod', name: pod },
});
const serviceObject = (spec: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec,
});

const worldWith = (count: unknown, extra: object = {}): World =>
  settled(
    worldOf([
      { ref: stable, object: deployment('checkout', count, extra) },
      { ref: canary, object: deployment('checkout-canary', 0, extra) },
      { ref: service, object: serviceObject() },
      {
        ref: slice,
        object: {
          apiVersion: 'discovery.k8s.io/v1',
          kind: 'EndpointSlice',
          metadata: { name: 'checkout-abc', namespace: 'shop', labels: { 'kubernetes.io/service-name': 'checkout' } },
          endpoints: [],
        },
      },
    ]),
  );

/** Pods are ready and in the slice, beside one that terminates and one that is not ready. */
const settled = (world: World): World => {
  const next = new Map(world);
  for (const ref of [stable, canary]) {
    const object = objectAt(world, ref);
    const count = countOf(object);
    next.set(toCacheKey(ref), {
      ...object,
      status: { observedGeneration: object.metadata.generation, replicas: count, readyReplicas: count },
    });
  }
  const pods = Array.from({ length: countOf(objectAt(world, canary)) }, (_, index) =>
    endpoint(`checkout-canary-7d9f6-aaaa${index}`, { ready: true }),
  );
  const others = Array.from({ length: countOf(objectAt(world, stable)) }, (_, index) =>
    endpoint(`checkout-5c8d4-aaaa${index}`, { ready: true }),
  );
  const leaving = endpoint('checkout-canary-7d9f6-zzzzz', { ready: true, terminating: true });
  const unready = endpoint('checkout-canary-7d9f6-yyyyy', { ready: false });
  next.set(toCacheKey(slice), { ...objectAt(world, slice), endpoints: [...others, ...pods, leaving, unready] });
  return next;
};

/** Both versions are behind the one Service: whatever leads there has one backend before, meanwhile and after. */
const ofService: Fares = {
  how: 'not touched',
  source:
    'https://kubernetes.io/docs/reference/networking/virtual-ips/: a Service leads to pods, and knows no versions',
};
const behind = (spec: object): World => new Map([...worldWith(9)]).set(toCacheKey(service), serviceObject(spec));
const oneBackend: OneBackend = {
  authentication: ofService,
  rewrites: ofService,
  stickiness: {
    how: 'warned of',
    source: 'https://kubernetes.io/docs/reference/networking/virtual-ips/#session-affinity',
    world: behind({ sessionAffinity: 'ClientIP' }),
    rule: 'route-version-affinity',
  },
  'health checks': ofService,
  'TLS to the pods': ofService,
  'timeouts and buffers': ofService,
  retries: ofService,
  'rate limits': ofService,
  'choice of a pod': {
    how: 'warned of',
    source: 'https://kubernetes.io/docs/reference/networking/virtual-ips/#internal-traffic-policy',
    world: behind({ internalTrafficPolicy: 'Local' }),
    rule: 'replicas-topology',
  },
};

const fixture: RouterFixture = {
  title: 'replicas, with a Service',
  router: replicasRouter,
  target: targetOf([], { router: 'replicas', canaryService: null }),
  written: [canary],
  world: worldWith(9),
  worlds: fc
    .tuple(fc.integer({ min: 0, max: 600 }), fc.boolean())
    .map(([minReadySeconds, paused]) => worldWith(9, { minReadySeconds, paused, strategy: { type: 'RollingUpdate' } })),
  weights: [1000, 2500, 5000, 7500],
  // k8s.io/kubernetes 1.36.3, pkg/apis/apps/validation/validation.go (ValidateDeploymentSpec).
  faults: (object) => weightFaults([{ weight: asRecord(object['spec'])['replicas'] }], { most: 2 ** 31 - 1 }),
  settle: settled,
  refuse: null,
  splits: (world) => [{ stable: countOf(objectAt(world, stable)), canary: countOf(objectAt(world, canary)) }],
  foreign: (object) => {
    const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
    const { replicas: _replicas, ...spec } = asRecord(object['spec']);
    return { ...object, metadata, spec, status: null };
  },
  inserts: [],
  revert: (object) => ({ ...object, spec: { ...asRecord(object['spec']), replicas: 0 } }),
  broken: [
    wrong('a Deployment that does not exist', worldOf([]), 'replicas-stable-missing', /Deployment shop\/checkout/),
    wrong('a Deployment without pods', worldWith(0), 'replicas-stable-empty'),
    wrong(
      'a Deployment whose count is no number',
      worldOf([{ ref: stable, object: deployment('checkout', 'x') }]),
      'route-unreadable',
      /spec\.replicas/,
    ),
  ],
  restores: false,
  testsGeneration: false,
};

routerConformance({ ...fixture, oneBackend });
routerConformance({
  ...fixture,
  title: 'replicas, without a Service',
  target: targetOf([], { router: 'replicas', service: null, canaryService: null }),
});
