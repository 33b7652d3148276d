import fc from 'fast-check';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { istioRouter } from '../../../src/routers/istio/istio.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { weightFaults } from './faults.ts';
import { virtualServiceSettings } from './one-backend.ts';
import {
  entriesOf,
  foreignOf,
  mapEntries,
  mapRoutes,
  rulesOf,
  serviceOf,
  splitsOf,
  targetOf,
  to,
  virtualService,
  worldWith,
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
  .map(([host, weight, rest]) => to(host, weight, rest));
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
    rests.map((rest, index) => ({ ...to(host, weights[index], rest), ...entryFields })),
  );
/** A rule's only destination gets all traffic, so its weight may be absent or any value. */
const soleDestinationArbitrary = fc
  .tuple(fc.constantFrom(...HOSTS), fc.constantFrom(undefined, 0, 1, 100))
  .map(([host, weight]) => [to(host, weight)]);
const sharedDestinationsArbitrary = fc
  .tuple(stableArbitrary, fc.array(otherDestinationArbitrary, { maxLength: 3 }), fc.nat({ max: 3 }), fc.boolean())
  .map(([stable, foreign, stableIndex, hasIdleSubset]) => [
    ...foreign.slice(0, stableIndex),
    ...stable,
    ...(hasIdleSubset ? [to('checkout', 0, { subset: 'v0' })] : []),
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
  { ...buildUriMatch('/search'), route: [to('search')], mirror: { host: 'audit' } },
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

const buildSingleRuleSnapshot = (...route: readonly unknown[]): World => worldWith({ http: [{ route }] });
const withRouteAnnotations = (snapshot: World, annotations: Record<string, string>): World =>
  mapRoutes(snapshot, (route) => ({ ...route, metadata: { ...route.metadata, annotations } }));

const invalidRouteCases: RouterFixture['broken'] = [
  wrong('a route that does not exist', worldOf([]), 'route-missing', /VirtualService shop\/checkout/),
  wrong(
    'a route that leads to the same name in another namespace',
    buildSingleRuleSnapshot(to('checkout.other.svc.cluster.local')),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong('a route without any rule', worldWith({}), 'route-no-stable-backend', /Service checkout/),
  wrong('rules that are no list', worldWith({ http: {} }), 'route-unreadable', /spec\.http is/),
  wrong('a rule that is none', worldWith({ tcp: ['x'] }), 'route-unreadable', /spec\.tcp\[0\]\.route/),
  wrong(
    'a negative weight',
    buildSingleRuleSnapshot(to('checkout', 101), to('search', -1)),
    'route-unreadable',
    /spec\.http\[0\]\.route.*non-negative/,
  ),
  wrong(
    'a destination without a host',
    buildSingleRuleSnapshot({ destination: {} }),
    'route-unreadable',
    /spec\.http\[0\]\.route/,
  ),
  wrong('weights of 0 only', buildSingleRuleSnapshot(to('checkout', 0), to('search', 0)), 'istio-zero-weights', /0/),
  wrong(
    'weights of 0 only in a rule of others',
    worldWith({ http: [{ route: [to('checkout')] }, { route: [to('a'), to('b')] }] }),
    'istio-zero-weights',
    /spec\.http\[1\].*0/,
  ),
  wrong(
    'stable without a weight beside another destination',
    buildSingleRuleSnapshot(to('checkout'), to('search', 100)),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a rule that names the canary already',
    buildSingleRuleSnapshot(to('checkout', 90), to('checkout-canary.shop.svc.cluster.local', 10)),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'two subsets of stable that both have weight',
    buildSingleRuleSnapshot(to('checkout', 50, { subset: 'v1' }), to('checkout', 50, { subset: 'v2' })),
    'istio-several-subsets',
    /\(v1.*v2\)/,
  ),
  wrong(
    'a rule that is delegated',
    worldWith({ http: [{ delegate: { name: 'checkout-routes' } }] }),
    'istio-delegate',
    /spec\.http\[0\].*VirtualService shop\/checkout-routes/,
  ),
  wrong(
    'a mirror to the canary',
    worldWith({ http: [{ route: [to('checkout')], mirrors: [{ destination: { host: 'checkout-canary' } }] }] }),
    'istio-existing-mirror',
    /Service checkout-canary/,
  ),
  wrong(
    'an object that istiod does not use',
    mapRoutes(buildSingleRuleSnapshot(to('checkout')), (route) => ({
      ...route,
      status: { observedGeneration: '3', validationMessages: [{ type: { code: 'IST0106' }, level: 'ERROR' }] },
    })),
    'route-not-accepted',
    /IST0106/,
  ),
  wrong(
    'weights that would exceed the limit',
    buildSingleRuleSnapshot(to('checkout', 1001), to('search', 1)),
    'route-weights-inexact',
    /1000.*1000000/,
  ),
  wrong(
    'a route that Argo Rollouts writes',
    withRouteAnnotations(buildSingleRuleSnapshot(to('checkout')), {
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
  mapEntries(route, (entries) => (entries.length === 1 ? entries : [to('new', 0), ...entries]));

const buildFixture = (title: string, spec: UnknownRecord): RouterFixture => ({
  title: `istio, ${title}`,
  router: istioRouter,
  target: targetOf([virtualService()]),
  written: [virtualService()],
  world: worldWith(spec),
  worlds: specArbitrary.map(worldWith),
  weights: [10, 50, 100, 500, 1250, 2000, 3330, 5000, 8000, 9900, 9990, 10_000],
  // The weight limits are from istio.io/istio 1.31, pkg/config/validation/validation.go (validateHTTPRouteDestinations,
  // validateRouteDestinations).
  faults: (object) =>
    rulesOf(object).flatMap((rule) => weightFaults(entriesOf(rule), { most: 2 ** 31 - 1, isPositive: true })),
  settle: (snapshot) => snapshot,
  refuse: {
    world: (snapshot) =>
      mapRoutes(snapshot, (route) => ({
        ...route,
        status: {
          observedGeneration: String(route.metadata.generation),
          validationMessages: [{ type: { name: 'SchemaValidationError', code: 'IST0106' }, level: 'ERROR' }],
        },
      })),
    code: 'route-not-accepted',
  },
  splits: splitsOf,
  foreign: foreignOf,
  inserts: [
    prependDestinations,
    (route) => withEditedHttpRules(route, (http) => [{ ...buildUriMatch('/new'), route: [to('search')] }, ...http]),
    (route) =>
      withEditedHttpRules(prependDestinations(route), (http) => [
        { ...buildUriMatch('/too'), route: [to('checkout', 2)] },
        ...http,
      ]),
  ],
  revert: (_route, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
});

routerConformance({
  ...buildFixture('one destination without a weight', { http: [{ route: [to('checkout')] }] }),
  oneBackend: virtualServiceSettings,
});
routerConformance(
  buildFixture('destinations by host, of http, tls and tcp', {
    http: [
      { ...buildUriMatch('/search'), route: [to('search', 100)] },
      {
        ...buildUriMatch('/api'),
        name: 'api',
        retries: { attempts: 0 },
        route: [
          to('legacy', 20, buildPortSelector(80)),
          {
            ...to('checkout.shop.svc.cluster.local', 80, buildPortSelector(80)),
            headers: { request: { set: { 'x-team': 'a' } } },
          },
        ],
      },
      ...unrelatedRules,
      { route: [to('checkout', 0, buildPortSelector(80))] },
    ],
    tls: [
      {
        match: [{ port: 443, sniHosts: ['shop.example'] }],
        route: [to('checkout', undefined, buildPortSelector(443))],
      },
    ],
    tcp: [
      {
        match: [{ port: 9000 }],
        route: [to('checkout', 3, buildPortSelector(9000)), to('legacy', 7, buildPortSelector(9000))],
      },
    ],
  }),
);
routerConformance(
  buildFixture('destinations by subset', {
    http: [
      { ...buildUriMatch('/api'), route: [to('checkout', 100, { subset: 'v1' }), to('checkout', 0, { subset: 'v0' })] },
      { route: [to('checkout', undefined, { subset: 'v1' })] },
    ],
  }),
);

const delegateRef = virtualService('checkout-delegate');
routerConformance({
  ...buildFixture('two VirtualServices, one a delegate', {}),
  target: targetOf([virtualService(), delegateRef]),
  written: [virtualService(), delegateRef],
  world: worldOf([
    { ref: virtualService(), object: serviceOf(virtualService(), { http: [{ route: [to('checkout')] }] }) },
    {
      ref: delegateRef,
      object: {
        ...serviceOf(delegateRef, {}),
        spec: { http: [{ ...buildUriMatch('/d'), route: [to('checkout', 60), to('a', 40)] }] },
      },
    },
  ]),
  worlds: fc.tuple(specArbitrary, specArbitrary).map(([firstSpec, secondSpec]) =>
    worldOf([
      { ref: virtualService(), object: serviceOf(virtualService(), firstSpec) },
      { ref: delegateRef, object: serviceOf(delegateRef, secondSpec) },
    ]),
  ),
});
