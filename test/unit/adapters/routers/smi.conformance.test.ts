import * as fc from 'fast-check';
import { smiRouter } from '../../../../src/adapters/routers/smi.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import { listWeightViolations } from './controller-validation.ts';
import { buildRouterTarget } from './routes.ts';
import {
  type BackendListReader,
  buildObjectForRef,
  createSnapshotBuilder,
  createSplitReader,
  createUnownedFieldsReader,
  mapSnapshotObjects,
  withSpecFields,
} from './weighted-backends.ts';

const buildTrafficSplitRef = (version: string, name = 'checkout'): ObjectRef => ({
  apiVersion: `split.smi-spec.io/${version}`,
  kind: 'TrafficSplit',
  plural: 'trafficsplits',
  namespace: 'shop',
  name,
});
const V1ALPHA4_REF = buildTrafficSplitRef('v1alpha4');
const getBackends = (object: KubeObject): readonly unknown[] => asArray(asRecord(object['spec'])['backends']);

const backendReader: BackendListReader = {
  kind: 'TrafficSplit',
  lists: (object) => [
    getBackends(object).map((entry) => {
      const { service, weight, ...rest } = asRecord(entry);
      return { name: String(service), weight: Number(weight), rest };
    }),
  ],
  blank: (object) => withSpecFields(object, { backends: null }),
};

const buildTrafficSplit = (
  ref: ObjectRef,
  backends: unknown,
  changes: Readonly<Record<string, unknown>> = {},
): KubeObject => buildObjectForRef(ref, { service: 'checkout-all', backends, ...changes });
const buildSnapshot = createSnapshotBuilder('trafficsplits');
const buildBackend = (service: string, weight: number) => ({ service, weight });

const backendsArbitrary = fc
  .tuple(
    fc.integer({ min: 1, max: 900 }),
    fc.uniqueArray(fc.constantFrom('search', 'legacy', 'checkout-v2'), { maxLength: 3 }),
    fc.array(fc.integer({ min: 0, max: 900 }), { minLength: 3, maxLength: 3 }),
    fc.nat({ max: 3 }),
  )
  .map(([stableWeight, names, weights, stableIndex]) => {
    const foreign = names.map((name, index) => buildBackend(name, weights[index] ?? 0));
    return [...foreign.slice(0, stableIndex), buildBackend('checkout', stableWeight), ...foreign.slice(stableIndex)];
  });

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase('a split that does not exist', createClusterSnapshot([]), 'route-missing'),
  buildInvalidRouteCase(
    'a split that routes to another Service',
    buildSnapshot(buildTrafficSplit(V1ALPHA4_REF, [buildBackend('search', 1)])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a split whose backends are not a list',
    buildSnapshot(buildTrafficSplit(V1ALPHA4_REF, { service: 'checkout' })),
    'route-unreadable',
    /spec\.backends.*Services/,
  ),
  buildInvalidRouteCase(
    'a weight that is not an integer',
    buildSnapshot(buildTrafficSplit(V1ALPHA4_REF, [{ service: 'checkout', weight: 0.5 }, buildBackend('b', 1)])),
    'route-unreadable',
    /weights/,
  ),
  buildInvalidRouteCase(
    'a weight that is a quantity',
    buildSnapshot(buildTrafficSplit(V1ALPHA4_REF, [{ service: 'checkout', weight: '500m' }])),
    'route-unreadable',
    /weights/,
  ),
  buildInvalidRouteCase(
    'a split that names stable twice',
    buildSnapshot(buildTrafficSplit(V1ALPHA4_REF, [buildBackend('checkout', 1), buildBackend('checkout', 2)])),
    'route-unreadable',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a split whose stable Service has weight 0',
    buildSnapshot(buildTrafficSplit(V1ALPHA4_REF, [buildBackend('checkout', 0), buildBackend('b', 1)])),
    'route-already-split',
    /Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'a split that already has the canary backend',
    buildSnapshot(buildTrafficSplit(V1ALPHA4_REF, [buildBackend('checkout', 90), buildBackend('checkout-canary', 10)])),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'a split that Flagger created',
    mapSnapshotObjects(buildSnapshot(buildTrafficSplit(V1ALPHA4_REF, [buildBackend('checkout', 1)])), (object) => ({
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

const prependBackend = (object: KubeObject): KubeObject =>
  withSpecFields(object, { backends: [buildBackend('new', 0), ...getBackends(object)] });

/** A TrafficSplit has only backends and weights. All other settings are specific to each mesh. */
const meshLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source:
    'github.com/servicemeshinterface/smi-spec at 11fbee2, apis/traffic-split/v1alpha4/traffic-split.md: a split has backends and weights alone',
};
const oneBackend: SecondBackendEffects = {
  authentication: meshLevelSetting,
  rewrites: meshLevelSetting,
  stickiness: meshLevelSetting,
  'health checks': meshLevelSetting,
  'TLS to the pods': meshLevelSetting,
  'timeouts and buffers': meshLevelSetting,
  retries: meshLevelSetting,
  'rate limits': meshLevelSetting,
  'choice of a pod': meshLevelSetting,
};

const buildFixture = (title: string, ref: ObjectRef, backends: readonly unknown[]): RouterFixture => ({
  title: `smi, ${title}`,
  router: smiRouter,
  target: buildRouterTarget([ref], { router: 'smi' }),
  written: [ref],
  world: buildSnapshot(buildTrafficSplit(ref, backends)),
  worlds: backendsArbitrary.map((random) => buildSnapshot(buildTrafficSplit(ref, random, { matches: [] }))),
  weights: [10, 50, 100, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // The CRD requires a numeric weight: github.com/argoproj/argo-rollouts 1.9.1, test/e2e/crds/split.yaml.
  faults: (object) =>
    listWeightViolations(getBackends(object), { maxWeight: Number.MAX_SAFE_INTEGER, isRequired: true }),
  settle: (snapshot: ClusterSnapshot) => snapshot,
  refuse: null,
  splits: createSplitReader([backendReader]),
  foreign: createUnownedFieldsReader([backendReader]),
  inserts: [prependBackend],
  revert: (_object, start) => start,
  broken: ref.apiVersion === V1ALPHA4_REF.apiVersion ? invalidRouteCases : [],
  restores: true,
  testsGeneration: true,
});

defineRouterConformanceTests({
  ...buildFixture('one backend', V1ALPHA4_REF, [buildBackend('checkout', 100)]),
  oneBackend,
});
defineRouterConformanceTests(
  buildFixture('other backends before and after stable', V1ALPHA4_REF, [
    buildBackend('search', 3),
    buildBackend('checkout', 7),
    buildBackend('legacy', 0),
  ]),
);
for (const version of smiRouter.kinds.flatMap(({ versions }) => versions).slice(1))
  defineRouterConformanceTests(buildFixture(version, buildTrafficSplitRef(version), [buildBackend('checkout', 1)]));
