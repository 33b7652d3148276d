import fc from 'fast-check';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { kumaRouter } from '../../../src/routers/kuma.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { meshHttpRoute, meshTcpRoute } from '../../e2e/schemas/kuma.ts';
import { schemaFaults } from './faults.ts';
import {
  allRules,
  byLabels,
  byName,
  byTag,
  isCanary,
  isStable,
  meshRoute,
  refsOf,
  routeOf,
  ruleOf,
  toOf,
  total,
  withRefs,
  worldWith,
} from './kuma-routes.ts';
import { targetOf } from './routes.ts';

/**
 * Returns the route with the canary's backends merged into stable's, and each weight as a share of its rule's total.
 */
const readUnownedFields = (object: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
  const normalized = withRefs(object, (refs) =>
    refs
      .filter((backend) => !isCanary(backend))
      .map((backend) => {
        const copies = isStable(backend)
          ? refs.filter((other) => isCanary(other) && haveSamePortAndForm(backend, other))
          : [];
        return { ...asRecord(backend), weight: total([backend, ...copies]) / (total(refs) || 1) };
      }),
  );
  return { ...normalized, metadata };
};
const haveSamePortAndForm = (backend: unknown, other: unknown): boolean =>
  asRecord(backend)['port'] === asRecord(other)['port'] &&
  (asRecord(backend)['labels'] === undefined) === (asRecord(other)['labels'] === undefined);

const weightArbitrary = fc.option(fc.integer({ min: 0, max: 1000 }), { nil: undefined });
const buildWeightField = (weight: number | undefined): UnknownRecord => (weight === undefined ? {} : { weight });
const otherBackendArbitrary = fc
  .tuple(fc.constantFrom('search', 'legacy'), fc.constantFrom(byName, byTag, byLabels), weightArbitrary)
  .map(([name, buildBackend, weight]) => buildBackend(name, buildWeightField(weight)));
const stableArbitrary = fc
  .tuple(fc.constantFrom(byName, byTag, byLabels), fc.option(fc.integer({ min: 1, max: 1000 }), { nil: undefined }))
  .map(([buildBackend, weight]) => buildBackend('checkout', buildWeightField(weight)));
const rulesArbitrary = fc.array(
  fc
    .tuple(fc.array(otherBackendArbitrary, { maxLength: 2 }), stableArbitrary, fc.constantFrom('/', '/a', '/b'))
    .map(([others, stable, prefix]) => ruleOf([...others, stable], prefix)),
  { minLength: 1, maxLength: 3 },
);

const searchDestination = toOf([ruleOf([byName('search')])], 'search');
const prependDestination = (object: KubeObject): KubeObject => {
  const spec = asRecord(object['spec']);
  return { ...object, spec: { ...spec, to: [searchDestination, ...asArray(spec['to'])] } };
};

const invalidRouteCases: RouterFixture['broken'] = [
  wrong('a route that does not exist', worldOf([]), 'route-missing', /MeshHTTPRoute shop\/checkout/),
  wrong('a route that leads elsewhere', worldWith([searchDestination]), 'route-no-stable-backend', /Service checkout/),
  wrong('destinations that are no list', worldWith('x'), 'route-unreadable', /spec\.to is/),
  wrong('rules that are no list', worldWith([{ rules: {} }]), 'route-unreadable', /spec\.to.*destinations/),
  wrong(
    'a weight that is no whole number',
    worldWith([toOf([ruleOf([byName('checkout', { weight: 0.5 })])])]),
    'route-unreadable',
    /spec\.to\[0\]\.rules\[0\]\.default\.backendRefs/,
  ),
  wrong(
    'a rule without backends, whose destination is the Service',
    worldWith([
      toOf([ruleOf([byName('checkout')]), { matches: [{ path: { type: 'Exact', value: '/x' } }], default: {} }]),
    ]),
    'kuma-no-backend-refs',
    /spec\.to\[0\]\.rules\[1\].*backendRefs/,
  ),
  wrong(
    'a rule that splits the Service by tags',
    worldWith([
      toOf([ruleOf([byName('checkout'), { kind: 'MeshServiceSubset', name: 'checkout', tags: { version: '1' } }])]),
    ]),
    'kuma-subset',
    /MeshServiceSubset/,
  ),
  wrong(
    'a copy of what the global control plane has',
    worldOf([
      {
        ref: meshRoute(),
        object: routeOf([toOf([ruleOf([byName('checkout')])])], meshRoute(), {
          labels: { 'kuma.io/origin': 'global' },
        }),
      },
    ]),
    'route-owned-by-controller',
  ),
];

const KUMA_SOURCE = 'github.com/kumahq/kuma at 348b652, pkg/plugins/policies';
/** Describes a policy that applies to the route's destination MeshService, regardless of the backends. */
const buildRouteLevelSetting = (policy: string): Fares => ({
  how: 'not touched',
  source: `${KUMA_SOURCE}/${policy}/plugin/v1alpha1/plugin.go (applyToRealResource)`,
});
/** Describes a policy that selects a backend by its MeshService name or pod labels. No router reads these policies. */
const buildPerBackendSetting = (policy: string): Fares => ({
  how: 'not touched',
  source: `${KUMA_SOURCE}/${policy}/plugin/v1alpha1/plugin.go; one that names stable alone is told by the check mesh-policies`,
});
const oneBackend: OneBackend = {
  authentication: buildPerBackendSetting('meshtrafficpermission'),
  rewrites: {
    how: 'not touched',
    source: `${KUMA_SOURCE}/meshhttproute/plugin/v1alpha1/listeners.go (prepareRoutes): filters of the rule`,
  },
  stickiness: buildPerBackendSetting('meshloadbalancingstrategy'),
  'health checks': buildPerBackendSetting('meshhealthcheck'),
  'TLS to the pods': {
    how: 'not touched',
    source: `${KUMA_SOURCE}/core/xds/meshroute/clusters.go (GenerateClusters): by the mesh, for each MeshService`,
  },
  'timeouts and buffers': buildRouteLevelSetting('meshtimeout'),
  retries: buildRouteLevelSetting('meshretry'),
  'rate limits': buildPerBackendSetting('meshratelimit'),
  'choice of a pod': buildPerBackendSetting('meshloadbalancingstrategy'),
};

const buildFixture = (title: string, to: readonly unknown[], ref = meshRoute()): RouterFixture => ({
  title: `kuma, ${title}`,
  router: kumaRouter,
  target: targetOf([ref], { router: 'kuma' }),
  written: [ref],
  world: worldWith(to, ref),
  // A MeshTCPRoute allows only one rule per destination.
  worlds: rulesArbitrary.map((rules) =>
    worldWith([searchDestination, toOf(ref.kind === 'MeshTCPRoute' ? rules.slice(0, 1) : rules)], ref),
  ),
  weights: [10, 50, 500, 1250, 5000, 9990, 10_000],
  faults: schemaFaults(meshHttpRoute, meshTcpRoute),
  settle: (snapshot) => snapshot,
  refuse: null,
  splits: (snapshot: World) =>
    [...snapshot.values()]
      .flatMap(allRules)
      .map(refsOf)
      .filter((refs) => refs.some(isStable))
      .map((refs) => ({ stable: total(refs.filter(isStable)), canary: total(refs.filter(isCanary)) })),
  foreign: readUnownedFields,
  inserts: [
    prependDestination,
    (object) => withRefs(object, (refs) => [byName('new', { weight: 0 }), ...refs]),
    (object) => prependDestination(withRefs(object, (refs) => [byLabels('new', { weight: 0 }), ...refs])),
  ],
  revert: (_route, start) => start,
  broken: ref.kind === 'MeshHTTPRoute' ? invalidRouteCases : [],
  restores: true,
  testsGeneration: true,
});

routerConformance({
  ...buildFixture('a MeshHTTPRoute with two destinations', [
    searchDestination,
    toOf([
      ruleOf([byName('legacy', { weight: 20 }), byName('checkout', { weight: 80 })], '/api'),
      ruleOf([byName('checkout')]),
    ]),
  ]),
  oneBackend,
});
routerConformance(
  buildFixture('backends by tag and by labels', [
    toOf([ruleOf([byTag('checkout')], '/tag'), ruleOf([byLabels('checkout', { weight: 3 })], '/labels')]),
  ]),
);
routerConformance(
  buildFixture(
    'a MeshTCPRoute',
    [toOf([{ default: { backendRefs: [byName('checkout', { port: 5432 })] } }])],
    meshRoute('MeshTCPRoute', 'meshtcproutes'),
  ),
);
