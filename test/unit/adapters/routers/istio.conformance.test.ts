import * as fc from 'fast-check';
import { istioRouter } from '../../../../src/adapters/routers/istio/istio.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import { listWeightViolations } from './controller-validation.ts';
import { virtualServiceSettings } from './one-backend.ts';
import {
  buildIstioDestination,
  buildIstioTarget,
  buildIstioVirtualService,
  buildVirtualServiceRef,
  buildVirtualServiceSnapshot,
  getIstioDestinations,
  listIstioRules,
  mapIstioDestinations,
  mapVirtualServices,
  readIstioSplits,
  readUnownedIstioFields,
} from './virtual-services.ts';

const HOSTS = ['checkout', 'checkout.shop', 'checkout.shop.svc', 'checkout.shop.svc.cluster.local'] as const;
const buildPortSelector = (number: number) => ({ port: { number } });
const buildUriMatch = (prefix: string): UnknownRecord => ({ match: [{ uri: { prefix } }] });

// Generators of random VirtualServices

const weightArbitrary = fc.option(fc.integer({ min: 0, max: 900 }), { nil: undefined });
const otherDestinationArbitrary = fc
  .tuple(
    fc.constantFrom('search', 'checkout.other', 'checkout-canary.other', 'checkout.example.com', 'legacy'),
    weightArbitrary,
    fc.constantFrom({}, { subset: 'v1' }, buildPortSelector(81)),
  )
  .map(([host, weight, rest]) => buildIstioDestination(host, weight, rest));
const stableArbitrary = fc
  .tuple(
    fc.constantFrom(...HOSTS),
    fc.constantFrom(
      [{}],
      [buildPortSelector(80)],
      [{ subset: 'v1' }],
      [buildPortSelector(80), buildPortSelector(81)],
      [{ subset: 'v1', ...buildPortSelector(80) }],
    ),
    fc.array(fc.integer({ min: 1, max: 900 }), { minLength: 2, maxLength: 2 }),
    fc.constantFrom<UnknownRecord>({}, { headers: { request: { set: { 'x-arm': 'a' } } } }),
  )
  .map(([host, rests, weights, entryFields]) =>
    rests.map((rest, index) => ({ ...buildIstioDestination(host, weights[index], rest), ...entryFields })),
  );
/** A rule's only destination gets all traffic, so its weight may be absent or any value. */
const soleDestinationArbitrary = fc
  .tuple(fc.constantFrom(...HOSTS), fc.constantFrom(undefined, 0, 1, 100))
  .map(([host, weight]) => [buildIstioDestination(host, weight)]);
const sharedDestinationsArbitrary = fc
  .tuple(stableArbitrary, fc.array(otherDestinationArbitrary, { maxLength: 3 }), fc.nat({ max: 3 }), fc.boolean())
  .map(([stable, foreign, stableIndex, hasIdleSubset]) => [
    ...foreign.slice(0, stableIndex),
    ...stable,
    ...(hasIdleSubset ? [buildIstioDestination('checkout', 0, { subset: 'v0' })] : []),
    ...foreign.slice(stableIndex),
  ])
  // Keeps lists with several destinations, or whose only destination has an explicit weight.
  .filter((entries) => entries.length > 1 || entries[0]?.['weight'] !== undefined);
const ruleArbitrary = fc
  .tuple(fc.oneof(soleDestinationArbitrary, sharedDestinationsArbitrary), fc.constantFrom('/', '/a', '/b', null))
  .map(([route, prefix]) => ({ ...(prefix === null ? {} : buildUriMatch(prefix)), timeout: '10s', route }));
const unrelatedRules: readonly UnknownRecord[] = [
  { ...buildUriMatch('/old'), redirect: { uri: '/new' } },
  { ...buildUriMatch('/up'), directResponse: { status: 200 } },
  { ...buildUriMatch('/search'), route: [buildIstioDestination('search')], mirror: { host: 'audit' } },
];
const httpArbitrary = fc
  .tuple(
    fc.array(ruleArbitrary, { minLength: 1, maxLength: 3 }),
    fc.array(fc.constantFrom(...unrelatedRules), { maxLength: 2 }),
    fc.boolean(),
  )
  .map(([stableRules, otherRules, areOthersFirst]) =>
    areOthersFirst ? [...otherRules, ...stableRules] : [...stableRules, ...otherRules],
  );
const specArbitrary = fc
  .tuple(httpArbitrary, fc.option(sharedDestinationsArbitrary), fc.option(soleDestinationArbitrary))
  .map(([http, tcp, tls]) => ({
    http,
    ...(tcp === null ? {} : { tcp: [{ match: [{ port: 9000 }], route: tcp }] }),
    ...(tls === null ? {} : { tls: [{ match: [{ port: 443, sniHosts: ['a.example'] }], route: tls }] }),
  }));

// VirtualServices that the router must reject

const buildSingleRuleSnapshot = (...route: readonly unknown[]): ClusterSnapshot =>
  buildVirtualServiceSnapshot({ http: [{ route }] });
const withRouteAnnotations = (snapshot: ClusterSnapshot, annotations: Record<string, string>): ClusterSnapshot =>
  mapVirtualServices(snapshot, (route) => ({ ...route, metadata: { ...route.metadata, annotations } }));

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase(
    'a route that does not exist',
    createClusterSnapshot([]),
    'route-missing',
    /VirtualService shop\/checkout/,
  ),
  buildInvalidRouteCase(
    'a route that routes to the same name in another namespace',
    buildSingleRuleSnapshot(buildIstioDestination('checkout.other.svc.cluster.local')),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a route without any rule',
    buildVirtualServiceSnapshot({}),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'rules that are not a list',
    buildVirtualServiceSnapshot({ http: {} }),
    'route-unreadable',
    /spec\.http is/,
  ),
  buildInvalidRouteCase(
    'a rule that is not an object',
    buildVirtualServiceSnapshot({ tcp: ['x'] }),
    'route-unreadable',
    /spec\.tcp\[0\]\.route/,
  ),
  buildInvalidRouteCase(
    'a negative weight',
    buildSingleRuleSnapshot(buildIstioDestination('checkout', 101), buildIstioDestination('search', -1)),
    'route-unreadable',
    /spec\.http\[0\]\.route.*non-negative/,
  ),
  buildInvalidRouteCase(
    'a destination without a host',
    buildSingleRuleSnapshot({ destination: {} }),
    'route-unreadable',
    /spec\.http\[0\]\.route/,
  ),
  buildInvalidRouteCase(
    'only weights of 0',
    buildSingleRuleSnapshot(buildIstioDestination('checkout', 0), buildIstioDestination('search', 0)),
    'istio-zero-weights',
    /0/,
  ),
  buildInvalidRouteCase(
    "only weights of 0 in another Service's rule",
    buildVirtualServiceSnapshot({
      http: [
        { route: [buildIstioDestination('checkout')] },
        { route: [buildIstioDestination('a'), buildIstioDestination('b')] },
      ],
    }),
    'istio-zero-weights',
    /spec\.http\[1\].*0/,
  ),
  buildInvalidRouteCase(
    'stable without a weight, next to another destination',
    buildSingleRuleSnapshot(buildIstioDestination('checkout'), buildIstioDestination('search', 100)),
    'route-already-split',
    /Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'a rule that already has the canary backend',
    buildSingleRuleSnapshot(
      buildIstioDestination('checkout', 90),
      buildIstioDestination('checkout-canary.shop.svc.cluster.local', 10),
    ),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'two subsets of stable that both have weight',
    buildSingleRuleSnapshot(
      buildIstioDestination('checkout', 50, { subset: 'v1' }),
      buildIstioDestination('checkout', 50, { subset: 'v2' }),
    ),
    'istio-several-subsets',
    /\(v1.*v2\)/,
  ),
  buildInvalidRouteCase(
    'a rule that is delegated',
    buildVirtualServiceSnapshot({ http: [{ delegate: { name: 'checkout-routes' } }] }),
    'istio-delegate',
    /spec\.http\[0\].*VirtualService shop\/checkout-routes/,
  ),
  buildInvalidRouteCase(
    'a mirror to the canary',
    buildVirtualServiceSnapshot({
      http: [{ route: [buildIstioDestination('checkout')], mirrors: [{ destination: { host: 'checkout-canary' } }] }],
    }),
    'istio-existing-mirror',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'an object that istiod does not use',
    mapVirtualServices(buildSingleRuleSnapshot(buildIstioDestination('checkout')), (route) => ({
      ...route,
      status: { observedGeneration: '3', validationMessages: [{ type: { code: 'IST0106' }, level: 'ERROR' }] },
    })),
    'route-not-accepted',
    /IST0106/,
  ),
  buildInvalidRouteCase(
    'weights that would exceed the limit',
    buildSingleRuleSnapshot(buildIstioDestination('checkout', 1001), buildIstioDestination('search', 1)),
    'route-weights-inexact',
    /1000.*1000000/,
  ),
  buildInvalidRouteCase(
    'a route that Argo Rollouts writes',
    withRouteAnnotations(buildSingleRuleSnapshot(buildIstioDestination('checkout')), {
      'argo-rollouts.argoproj.io/managed-by-rollouts': 'x',
    }),
    'route-owned-by-controller',
    /Argo Rollouts/,
  ),
];

// Fixtures for the conformance suite

const withEditedHttpRules = (route: KubeObject, edit: (http: readonly unknown[]) => readonly unknown[]): KubeObject => {
  const spec = asRecord(route['spec']);
  return { ...route, spec: { ...spec, http: edit(asArray(spec['http'])) } };
};
const prependDestinations = (route: KubeObject): KubeObject =>
  mapIstioDestinations(route, (entries) =>
    entries.length === 1 ? entries : [buildIstioDestination('new', 0), ...entries],
  );

const buildFixture = (title: string, spec: UnknownRecord): RouterFixture => ({
  title: `istio, ${title}`,
  router: istioRouter,
  target: buildIstioTarget([buildVirtualServiceRef()]),
  written: [buildVirtualServiceRef()],
  world: buildVirtualServiceSnapshot(spec),
  worlds: specArbitrary.map(buildVirtualServiceSnapshot),
  weights: [10, 50, 100, 500, 1250, 2000, 3330, 5000, 8000, 9900, 9990, 10_000],
  // The weight limits are from istio.io/istio 1.31, pkg/config/validation/validation.go (validateHTTPRouteDestinations,
  // validateRouteDestinations).
  faults: (object) =>
    listIstioRules(object).flatMap((rule) =>
      listWeightViolations(getIstioDestinations(rule), { maxWeight: 2 ** 31 - 1, isPositive: true }),
    ),
  settle: (snapshot) => snapshot,
  refuse: {
    world: (snapshot) =>
      mapVirtualServices(snapshot, (route) => ({
        ...route,
        status: {
          observedGeneration: String(route.metadata.generation),
          validationMessages: [{ type: { name: 'SchemaValidationError', code: 'IST0106' }, level: 'ERROR' }],
        },
      })),
    code: 'route-not-accepted',
  },
  splits: readIstioSplits,
  foreign: readUnownedIstioFields,
  inserts: [
    prependDestinations,
    (route) =>
      withEditedHttpRules(route, (http) => [
        { ...buildUriMatch('/new'), route: [buildIstioDestination('search')] },
        ...http,
      ]),
    (route) =>
      withEditedHttpRules(prependDestinations(route), (http) => [
        { ...buildUriMatch('/too'), route: [buildIstioDestination('checkout', 2)] },
        ...http,
      ]),
  ],
  revert: (_route, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
});

defineRouterConformanceTests({
  ...buildFixture('one destination without a weight', { http: [{ route: [buildIstioDestination('checkout')] }] }),
  oneBackend: virtualServiceSettings,
});
defineRouterConformanceTests(
  buildFixture('destinations by host, of http, tls and tcp', {
    http: [
      { ...buildUriMatch('/search'), route: [buildIstioDestination('search', 100)] },
      {
        ...buildUriMatch('/api'),
        name: 'api',
        retries: { attempts: 0 },
        route: [
          buildIstioDestination('legacy', 20, buildPortSelector(80)),
          {
            ...buildIstioDestination('checkout.shop.svc.cluster.local', 80, buildPortSelector(80)),
            headers: { request: { set: { 'x-team': 'a' } } },
          },
        ],
      },
      ...unrelatedRules,
      { route: [buildIstioDestination('checkout', 0, buildPortSelector(80))] },
    ],
    tls: [
      {
        match: [{ port: 443, sniHosts: ['shop.example'] }],
        route: [buildIstioDestination('checkout', undefined, buildPortSelector(443))],
      },
    ],
    tcp: [
      {
        match: [{ port: 9000 }],
        route: [
          buildIstioDestination('checkout', 3, buildPortSelector(9000)),
          buildIstioDestination('legacy', 7, buildPortSelector(9000)),
        ],
      },
    ],
  }),
);
defineRouterConformanceTests(
  buildFixture('destinations by subset', {
    http: [
      {
        ...buildUriMatch('/api'),
        route: [
          buildIstioDestination('checkout', 100, { subset: 'v1' }),
          buildIstioDestination('checkout', 0, { subset: 'v0' }),
        ],
      },
      { route: [buildIstioDestination('checkout', undefined, { subset: 'v1' })] },
    ],
  }),
);

const delegateRef = buildVirtualServiceRef('checkout-delegate');
defineRouterConformanceTests({
  ...buildFixture('two VirtualServices, one a delegate', {}),
  target: buildIstioTarget([buildVirtualServiceRef(), delegateRef]),
  written: [buildVirtualServiceRef(), delegateRef],
  world: createClusterSnapshot([
    {
      ref: buildVirtualServiceRef(),
      object: buildIstioVirtualService(buildVirtualServiceRef(), {
        http: [{ route: [buildIstioDestination('checkout')] }],
      }),
    },
    {
      ref: delegateRef,
      object: {
        ...buildIstioVirtualService(delegateRef, {}),
        spec: {
          http: [
            { ...buildUriMatch('/d'), route: [buildIstioDestination('checkout', 60), buildIstioDestination('a', 40)] },
          ],
        },
      },
    },
  ]),
  worlds: fc.tuple(specArbitrary, specArbitrary).map(([firstSpec, secondSpec]) =>
    createClusterSnapshot([
      { ref: buildVirtualServiceRef(), object: buildIstioVirtualService(buildVirtualServiceRef(), firstSpec) },
      { ref: delegateRef, object: buildIstioVirtualService(delegateRef, secondSpec) },
    ]),
  ),
});
