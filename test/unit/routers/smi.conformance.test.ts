import fc from 'fast-check';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { smiRouter } from '../../../src/routers/smi.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { type World, worldOf } from '../../conformance/world.ts';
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
const backendsOf = (object: KubeObject): readonly unknown[] => asArray(asRecord(object['spec'])['backends']);

const reading: Reading = {
  kind: 'TrafficSplit',
  lists: (object) => [
    backendsOf(object).map((entry) => {
      const { service, weight, ...rest } = asRecord(entry);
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
  wrong('a split that does not exist', worldOf([]), 'route-missing'),
  wrong(
    'a split that leads elsewhere',
    worldOfSplits(split(V4, [entry('search', 1)])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'a split whose backends are no list',
    worldOfSplits(split(V4, { service: 'checkout' })),
    'route-unreadable',
    /spec\.backends.*Services/,
  ),
  wrong(
    'a weight that is no whole number',
    worldOfSplits(split(V4, [{ service: 'checkout', weight: 0.5 }, entry('b', 1)])),
    'route-unreadable',
    /weights/,
  ),
  wrong(
    'a weight that is a quantity',
    worldOfSplits(split(V4, [{ service: 'checkout', weight: '500m' }])),
    'route-unreadable',
    /weights/,
  ),
  wrong(
    'a split that names stable twice',
    worldOfSplits(split(V4, [entry('checkout', 1), entry('checkout', 2)])),
    'route-unreadable',
    /Service checkout/,
  ),
  wrong(
    'a split whose stable Service has weight 0',
    worldOfSplits(split(V4, [entry('checkout', 0), entry('b', 1)])),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a split that names the canary already',
    worldOfSplits(split(V4, [entry('checkout', 90), entry('checkout-canary', 10)])),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'a split that Flagger made',
    mapWorld(worldOfSplits(split(V4, [entry('checkout', 1)])), (object) => ({
      ...object,
      metadata: {
        ...object.metadata,
        ownerReferences: [{ apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: 'u' }],
      },
    })),
    'route-owned-by-controller',
    /Canary checkout/,
  ),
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
  router: smiRouter,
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
for (const version of smiRouter.kinds.flatMap(({ versions }) => versions).slice(1))
  routerConformance(fixtureOf(version, ref(version), [entry('checkout', 1)]));
