import * as fc from 'fast-check';
import { kumaRouter } from '../../../../src/adapters/routers/kuma.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import { kumaMeshHttpRouteCrd, kumaMeshTcpRouteCrd } from '../../../e2e/schemas/kuma.ts';
import { createCrdValidator } from './controller-validation.ts';
import {
  buildBackendByLabels,
  buildBackendByName,
  buildBackendByTag,
  buildKumaDestination,
  buildKumaRoute,
  buildKumaRouteRef,
  buildKumaRule,
  buildKumaSnapshot,
  getKumaBackendRefs,
  isKumaCanaryBackend,
  isKumaStableBackend,
  listKumaRules,
  sumKumaWeights,
  withEditedKumaBackends,
} from './kuma-routes.ts';
import { buildRouterTarget } from './routes.ts';

/**
 * Returns the route with the canary's backends merged into stable's, and each weight as a share of its rule's total.
 */
const readUnownedFields = (object: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
  const normalized = withEditedKumaBackends(object, (refs) =>
    refs
      .filter((backend) => !isKumaCanaryBackend(backend))
      .map((backend) => {
        const copies = isKumaStableBackend(backend)
          ? refs.filter((other) => isKumaCanaryBackend(other) && haveSamePortAndForm(backend, other))
          : [];
        return { ...asRecord(backend), weight: sumKumaWeights([backend, ...copies]) / (sumKumaWeights(refs) || 1) };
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
  .tuple(
    fc.constantFrom('search', 'legacy'),
    fc.constantFrom(buildBackendByName, buildBackendByTag, buildBackendByLabels),
    weightArbitrary,
  )
  .map(([name, buildBackend, weight]) => buildBackend(name, buildWeightField(weight)));
const stableArbitrary = fc
  .tuple(
    fc.constantFrom(buildBackendByName, buildBackendByTag, buildBackendByLabels),
    fc.option(fc.integer({ min: 1, max: 1000 }), { nil: undefined }),
  )
  .map(([buildBackend, weight]) => buildBackend('checkout', buildWeightField(weight)));
const rulesArbitrary = fc.array(
  fc
    .tuple(fc.array(otherBackendArbitrary, { maxLength: 2 }), stableArbitrary, fc.constantFrom('/', '/a', '/b'))
    .map(([others, stable, prefix]) => buildKumaRule([...others, stable], prefix)),
  { minLength: 1, maxLength: 3 },
);

const searchDestination = buildKumaDestination([buildKumaRule([buildBackendByName('search')])], 'search');
const prependDestination = (object: KubeObject): KubeObject => {
  const spec = asRecord(object['spec']);
  return { ...object, spec: { ...spec, to: [searchDestination, ...asArray(spec['to'])] } };
};

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase(
    'a route that does not exist',
    createClusterSnapshot([]),
    'route-missing',
    /MeshHTTPRoute shop\/checkout/,
  ),
  buildInvalidRouteCase(
    'a route that routes to another Service',
    buildKumaSnapshot([searchDestination]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase('destinations that are not a list', buildKumaSnapshot('x'), 'route-unreadable', /spec\.to is/),
  buildInvalidRouteCase(
    'rules that are not a list',
    buildKumaSnapshot([{ rules: {} }]),
    'route-unreadable',
    /spec\.to.*destinations/,
  ),
  buildInvalidRouteCase(
    'a weight that is not an integer',
    buildKumaSnapshot([buildKumaDestination([buildKumaRule([buildBackendByName('checkout', { weight: 0.5 })])])]),
    'route-unreadable',
    /spec\.to\[0\]\.rules\[0\]\.default\.backendRefs/,
  ),
  buildInvalidRouteCase(
    'a rule without backends, whose destination is the Service',
    buildKumaSnapshot([
      buildKumaDestination([
        buildKumaRule([buildBackendByName('checkout')]),
        { matches: [{ path: { type: 'Exact', value: '/x' } }], default: {} },
      ]),
    ]),
    'kuma-no-backend-refs',
    /spec\.to\[0\]\.rules\[1\].*backendRefs/,
  ),
  buildInvalidRouteCase(
    'a rule that splits the Service by tags',
    buildKumaSnapshot([
      buildKumaDestination([
        buildKumaRule([
          buildBackendByName('checkout'),
          { kind: 'MeshServiceSubset', name: 'checkout', tags: { version: '1' } },
        ]),
      ]),
    ]),
    'kuma-subset',
    /MeshServiceSubset/,
  ),
  buildInvalidRouteCase(
    'a route that is synced from the global control plane',
    createClusterSnapshot([
      {
        ref: buildKumaRouteRef(),
        object: buildKumaRoute(
          [buildKumaDestination([buildKumaRule([buildBackendByName('checkout')])])],
          buildKumaRouteRef(),
          {
            labels: { 'kuma.io/origin': 'global' },
          },
        ),
      },
    ]),
    'route-owned-by-controller',
  ),
];

const KUMA_SOURCE = 'github.com/kumahq/kuma at 348b652, pkg/plugins/policies';
/** Describes a policy that applies to the route's destination MeshService, regardless of the backends. */
const buildRouteLevelSetting = (policy: string): SecondBackendEffect => ({
  how: 'not touched',
  source: `${KUMA_SOURCE}/${policy}/plugin/v1alpha1/plugin.go (applyToRealResource)`,
});
/** Describes a policy that selects a backend by its MeshService name or pod labels. No router reads these policies. */
const buildPerBackendSetting = (policy: string): SecondBackendEffect => ({
  how: 'not touched',
  source: `${KUMA_SOURCE}/${policy}/plugin/v1alpha1/plugin.go; one that names stable alone is told by the check mesh-policies`,
});
const oneBackend: SecondBackendEffects = {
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

const buildFixture = (title: string, to: readonly unknown[], ref = buildKumaRouteRef()): RouterFixture => ({
  title: `kuma, ${title}`,
  router: kumaRouter,
  target: buildRouterTarget([ref], { router: 'kuma' }),
  written: [ref],
  world: buildKumaSnapshot(to, ref),
  // A MeshTCPRoute allows only one rule per destination.
  worlds: rulesArbitrary.map((rules) =>
    buildKumaSnapshot(
      [searchDestination, buildKumaDestination(ref.kind === 'MeshTCPRoute' ? rules.slice(0, 1) : rules)],
      ref,
    ),
  ),
  weights: [10, 50, 500, 1250, 5000, 9990, 10_000],
  faults: createCrdValidator(kumaMeshHttpRouteCrd, kumaMeshTcpRouteCrd),
  settle: (snapshot) => snapshot,
  refuse: null,
  splits: (snapshot: ClusterSnapshot) =>
    [...snapshot.values()]
      .flatMap(listKumaRules)
      .map(getKumaBackendRefs)
      .filter((refs) => refs.some(isKumaStableBackend))
      .map((refs) => ({
        stable: sumKumaWeights(refs.filter(isKumaStableBackend)),
        canary: sumKumaWeights(refs.filter(isKumaCanaryBackend)),
      })),
  foreign: readUnownedFields,
  inserts: [
    prependDestination,
    (object) => withEditedKumaBackends(object, (refs) => [buildBackendByName('new', { weight: 0 }), ...refs]),
    (object) =>
      prependDestination(
        withEditedKumaBackends(object, (refs) => [buildBackendByLabels('new', { weight: 0 }), ...refs]),
      ),
  ],
  revert: (_route, start) => start,
  broken: ref.kind === 'MeshHTTPRoute' ? invalidRouteCases : [],
  restores: true,
  testsGeneration: true,
});

defineRouterConformanceTests({
  ...buildFixture('a MeshHTTPRoute with two destinations', [
    searchDestination,
    buildKumaDestination([
      buildKumaRule(
        [buildBackendByName('legacy', { weight: 20 }), buildBackendByName('checkout', { weight: 80 })],
        '/api',
      ),
      buildKumaRule([buildBackendByName('checkout')]),
    ]),
  ]),
  oneBackend,
});
defineRouterConformanceTests(
  buildFixture('backends by tag and by labels', [
    buildKumaDestination([
      buildKumaRule([buildBackendByTag('checkout')], '/tag'),
      buildKumaRule([buildBackendByLabels('checkout', { weight: 3 })], '/labels'),
    ]),
  ]),
);
defineRouterConformanceTests(
  buildFixture(
    'a MeshTCPRoute',
    [buildKumaDestination([{ default: { backendRefs: [buildBackendByName('checkout', { port: 5432 })] } }])],
    buildKumaRouteRef('MeshTCPRoute', 'meshtcproutes'),
  ),
);
