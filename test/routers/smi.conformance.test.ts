import fc from 'fast-check';
import type { KubeObject, ObjectRef } from '../../src/kube/objects/objects.ts';
import { smi } from '../../src/routers/smi.ts';
import { fieldsOf, listOf } from '../../src/util/shape.ts';
import { routerConformance } from '../conformance/router.ts';
import type { RouterFixture } from '../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../conformance/router-one-backend.ts';
import { type World, worldOf } from '../conformance/world.ts';
import { weightFaults } from './faults.ts';
import { foreignBy, mapWorld, objectFor, type Reading, splitsBy, withSpec, worldWith } from './lists.ts';
import { targetOf } from './routes.ts';

const ref = (version: string, name = 'checkout'): ObjectRef => ({
  apiVersion: `split.smi-spec.io/${version}`,
  kind: 'TrafficSplit',
  plural: 'trafficsplits',
  namespace: 'shop',
  name,
});
const V4 = ref('v1alpha4');
const backendsOf = (object: KubeObject): readonly unknown[] => listOf(fieldsOf(object['spec'])['backends']);

const reading: Reading = {
  kind: 'TrafficSplit',
  lists: (object) => [
    backendsOf(object).map((entry) => {
      const { service, weight, ...rest } = fieldsOf(entry);
      return { name: String(service), weight: Number(weight), rest };
    }),
  ],
  blank: (object) => withSpec(object, { backends: null }),
};

const split = (at: ObjectRef, backends: unknown, changes: Readonly<Record<string, unknown>> = {}): KubeObject =>
  objectFor(at, { service: 'checkout-all', backends, ...changes });
const worldOfSplits = worldWith('trafficsplits');
const entry = (service: string, weight: number) => ({ service, weight });

const backendsArbitrary = fc
  .tuple(
    fc.integer({ min: 1, max: 900 }),
    fc.uniqueArray(fc.constantFrom('search', 'legacy', 'checkout-v2'), { maxLength: 3 }),
    fc.array(fc.integer({ min: 0, max: 900 }), { minLength: 3, maxLength: 3 }),
    fc.nat({ max: 3 }),
  )
  .map(([own, names, weights, at]) => {
    const foreign = names.map((name, index) => entry(name, weights[index] ?? 0));
    return [...foreign.slice(0, at), entry('checkout', own), ...foreign.slice(at)];
  });

const broken: RouterFixture['broken'] = [
  { name: 'a split that does not exist', world: worldOf([]), code: 'route-not-found', message: /does not exist/ },
  {
    name: 'a split that leads elsewhere',
    world: worldOfSplits(split(V4, [entry('search', 1)])),
    code: 'route-not-found',
    message: /no rule that leads to Service checkout/,
  },
  {
    name: 'a split whose backends are no list',
    world: worldOfSplits(split(V4, { service: 'checkout' })),
    code: 'route-unsupported',
    message: /spec\.backends is not a list of Services with whole weights/,
  },
  {
    name: 'a weight that is no whole number',
    world: worldOfSplits(split(V4, [{ service: 'checkout', weight: 0.5 }, entry('b', 1)])),
    code: 'route-unsupported',
    message: /whole weights/,
  },
  {
    name: 'a weight that is a quantity',
    world: worldOfSplits(split(V4, [{ service: 'checkout', weight: '500m' }])),
    code: 'route-unsupported',
    message: /whole weights/,
  },
  {
    name: 'a split that names stable twice',
    world: worldOfSplits(split(V4, [entry('checkout', 1), entry('checkout', 2)])),
    code: 'route-unsupported',
    message: /names Service checkout more than once/,
  },
  {
    name: 'a split whose stable Service has weight 0',
    world: worldOfSplits(split(V4, [entry('checkout', 0), entry('b', 1)])),
    code: 'route-unsupported',
    message: /already split: Service checkout has weight 0/,
  },
  {
    name: 'a split that names the canary already',
    world: worldOfSplits(split(V4, [entry('checkout', 90), entry('checkout-canary', 10)])),
    code: 'route-unsupported',
    message: /already split: it names Service checkout-canary/,
  },
  {
    name: 'a split that Flagger made',
    world: mapWorld(worldOfSplits(split(V4, [entry('checkout', 1)])), (object) => ({
      ...object,
      metadata: {
        ...object.metadata,
        ownerReferences: [{ apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: 'u' }],
      },
    })),
    code: 'owned-by-controller',
    message: /belongs to Canary checkout/,
  },
];

const insertFirst = (object: KubeObject): KubeObject =>
  withSpec(object, { backends: [entry('new', 0), ...backendsOf(object)] });

/** Which other settings a mesh has, and what they go by, is each mesh's own. */
const ofMesh: Fares = {
  how: 'not touched',
  source:
    'github.com/servicemeshinterface/smi-spec at 11fbee2, apis/traffic-split/v1alpha4/traffic-split.md: a split has backends and weights alone',
};
const oneBackend: OneBackend = {
  authentication: ofMesh,
  rewrites: ofMesh,
  stickiness: ofMesh,
  'health checks': ofMesh,
  'TLS to the pods': ofMesh,
  'timeouts and buffers': ofMesh,
  retries: ofMesh,
  'rate limits': ofMesh,
  'choice of a pod': ofMesh,
};

const fixtureOf = (title: string, at: ObjectRef, backends: readonly unknown[]): RouterFixture => ({
  title: `smi, ${title}`,
  router: smi,
  target: targetOf([at], { router: 'smi' }),
  written: [at],
  world: worldOfSplits(split(at, backends)),
  worlds: backendsArbitrary.map((random) => worldOfSplits(split(at, random, { matches: [] }))),
  weights: [10, 50, 100, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // weight: required, a number: github.com/argoproj/argo-rollouts 1.9.1, test/e2e/crds/split.yaml.
  faults: (object) => weightFaults(backendsOf(object), { most: Number.MAX_SAFE_INTEGER, isRequired: true }),
  settle: (world: World) => world,
  refuse: null,
  splits: splitsBy([reading]),
  foreign: foreignBy([reading]),
  inserts: [insertFirst],
  revert: (_object, start) => start,
  broken: at.apiVersion === V4.apiVersion ? broken : [],
  restores: true,
  testsGeneration: true,
});

routerConformance({ ...fixtureOf('one backend', V4, [entry('checkout', 100)]), oneBackend });
routerConformance(
  fixtureOf('foreign backends around stable', V4, [entry('search', 3), entry('checkout', 7), entry('legacy', 0)]),
);
for (const version of smi.kinds.flatMap(({ versions }) => versions).slice(1))
  routerConformance(fixtureOf(version, ref(version), [entry('checkout', 1)]));
