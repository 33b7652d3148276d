import fc from 'fast-check';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { f5Router } from '../../../src/routers/f5/f5.ts';
import { asArray } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { objectAt, type World, worldOf } from '../../conformance/world.ts';
import { foreignBy, mapWorld, splitsBy, withSpec } from './lists.ts';
import { targetOf } from './routes.ts';
import {
  faultsIn,
  pass,
  ROUTE,
  readings,
  routesIn,
  SERVER,
  server,
  split,
  UPSTREAMS,
  upstream,
  upstreamsIn,
  withRoutes,
} from './virtual-servers.ts';

// Models how the F5 NGINX Ingress Controller serves a route, from its source at 0eb3072 (5.5).

const SOURCE = 'github.com/nginx/kubernetes-ingress at 0eb3072, internal/configs/virtualserver.go';

const buildSingleRouteSnapshot = (route: Readonly<Record<string, unknown>>, changes: object = {}): World =>
  worldOf([{ ref: SERVER, object: server(SERVER, [route], [upstream('main', 'checkout', changes)]) }]);

/** Describes a setting of stable's upstream, which is copied for the canary. */
const buildUpstreamSetting = (settings: Readonly<Record<string, unknown>>): Fares => ({
  how: 'with each backend',
  source: `${SOURCE}, generateUpstream and generateLocationForProxying`,
  world: buildSingleRouteSnapshot({ path: '/', action: pass('main') }, settings),
  read: (snapshot, service) => {
    const serviceUpstream = upstreamsIn(objectAt(snapshot, SERVER)).find(
      (candidate) => candidate['service'] === service,
    );
    return serviceUpstream === undefined ? null : Object.keys(settings).map((name) => serviceUpstream[name]);
  },
});

const policySetting: Fares = {
  how: 'not touched',
  source: `${SOURCE}, addPoliciesCfgToLocations: each split has the policies of its route, with the same zones`,
};

/**
 * A route with a single action must be converted to splits, for which the controller generates a different NGINX
 * config.
 */
const singleActionEffects: OneBackend = {
  authentication: policySetting,
  rewrites: {
    how: 'refused',
    source: `${SOURCE}, generateRewrites`,
    world: buildSingleRouteSnapshot({ path: '= /pay', action: { proxy: { upstream: 'main', rewritePath: '/v2' } } }),
    rule: 'f5-rewrite-path',
    data: /500/,
  },
  stickiness: {
    how: 'warned of',
    source: `${SOURCE}, generateSessionCookie: of each upstream`,
    world: buildSingleRouteSnapshot(
      { path: '/', action: pass('main') },
      { sessionCookie: { enable: true, name: 'srv' } },
    ),
    rule: 'route-pod-affinity',
  },
  'health checks': buildUpstreamSetting({ healthCheck: { enable: true, path: '/healthz' } }),
  'TLS to the pods': buildUpstreamSetting({ tls: { enable: true } }),
  'timeouts and buffers': {
    how: 'refused',
    source: 'https://github.com/nginx/kubernetes-ingress/issues/7937',
    world: buildSingleRouteSnapshot({ path: '/', action: pass('main') }, { 'client-max-body-size': '50m' }),
    rule: 'f5-body-size',
    data: /413/,
  },
  retries: buildUpstreamSetting({ 'next-upstream': 'error http_502', 'next-upstream-tries': 2 }),
  'rate limits': policySetting,
  'choice of a pod': buildUpstreamSetting({ 'lb-method': 'least_conn', 'max-conns': 32 }),
};

const alreadySplitSetting: Fares = {
  how: 'not touched',
  source: `${SOURCE}, generateSplits: it is written as splits already`,
};

/** A route that already has splits keeps its form when the canary is added. */
const splitRouteEffects: OneBackend = {
  ...singleActionEffects,
  rewrites: alreadySplitSetting,
  'timeouts and buffers': buildUpstreamSetting({
    'read-timeout': '5s',
    buffering: false,
    'client-max-body-size': '1m',
  }),
};

const withStatus = (object: KubeObject, state = 'Valid', message = ''): KubeObject => ({
  ...object,
  status: { state, reason: state === 'Valid' ? 'AddedOrUpdated' : 'Rejected', message },
});
const buildValidSnapshot = (ref: ObjectRef, routes: unknown, upstreams: unknown = UPSTREAMS): World =>
  worldOf([{ ref, object: withStatus(server(ref, routes, upstreams)) }]);

const buildProxyAction = (name: string) => ({
  proxy: { upstream: name, rewritePath: '/v2', requestHeaders: { pass: true } },
});
const redirect = { redirect: { url: 'https://new.example', code: 301 } };
const stableActionArbitrary = fc.constantFrom(
  { action: pass('main') },
  { action: buildProxyAction('main') },
  { action: pass('grpc') },
  { splits: [split(100, 'main'), split(0, 'search')] },
  { splits: [{ weight: 0, action: redirect }, split(100, 'grpc')] },
);
const otherActionArbitrary = fc.constantFrom(
  { action: redirect },
  { action: pass('search') },
  { splits: [split(30, 'search'), { weight: 70, action: redirect }] },
);
const buildHeaderConditions = (value: string) => ({ conditions: [{ header: 'x-team', value }] });
const routeArbitrary = fc
  .tuple(stableActionArbitrary, fc.array(fc.oneof(stableActionArbitrary, otherActionArbitrary), { maxLength: 2 }))
  .map(([form, matches]) => ({
    ...form,
    ...(matches.length === 0
      ? {}
      : { matches: matches.map((match, index) => ({ ...buildHeaderConditions(`${index}`), ...match })) }),
  }));
const routesArbitrary = fc
  .tuple(fc.array(routeArbitrary, { minLength: 1, maxLength: 3 }), fc.array(otherActionArbitrary, { maxLength: 1 }))
  .map(([stableRoutes, otherRoutes]) =>
    [...otherRoutes, ...stableRoutes].map((route, index) => ({ path: `/${index}`, ...route })),
  );

const singleActionRoutes = [{ path: '/', action: pass('main') }];
const invalidRouteCases: RouterFixture['broken'] = [
  wrong('a server that does not exist', worldOf([]), 'route-missing'),
  wrong(
    'a server that leads elsewhere',
    buildValidSnapshot(SERVER, [{ path: '/', action: pass('search') }]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'a server whose upstream is of another namespace',
    buildValidSnapshot(SERVER, singleActionRoutes, [upstream('main', 'other/checkout')]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong('a server whose routes are no list', buildValidSnapshot(SERVER, {}), 'route-unreadable', /spec\.routes.*list/),
  wrong('an action that is none', buildValidSnapshot(SERVER, [{ action: 7 }]), 'route-unreadable', /spec\.routes\[0\]/),
  wrong(
    'a split without an action',
    buildValidSnapshot(SERVER, [{ splits: [{ weight: 100 }] }]),
    'route-unreadable',
    /spec\.routes\[0\]/,
  ),
  wrong(
    'splits with others that get something',
    buildValidSnapshot(SERVER, [{ path: '/', splits: [split(90, 'main'), split(10, 'search')] }]),
    'route-weights-inexact',
    /spec\.routes\[0\].*search.*100/,
  ),
  wrong(
    'two splits for the Service',
    buildValidSnapshot(SERVER, [{ path: '/', splits: [split(50, 'main'), split(50, 'grpc')] }]),
    'f5-duplicate-splits',
  ),
  wrong(
    'a server whose stable Service has weight 0',
    buildValidSnapshot(SERVER, [{ path: '/', splits: [split(0, 'main'), split(100, 'search')] }]),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a server that names the canary already',
    buildValidSnapshot(
      SERVER,
      [{ path: '/', splits: [split(90, 'main'), split(10, 'next')] }],
      [...UPSTREAMS, upstream('next', 'checkout-canary')],
    ),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'a server with an upstream of the name that the canary gets',
    buildValidSnapshot(SERVER, singleActionRoutes, [...UPSTREAMS, upstream('main-canary', 'search')]),
    'route-name-conflict',
    /spec\.upstreams.*main-canary/,
  ),
  wrong(
    'a server whose upstream takes a part of the pods',
    buildValidSnapshot(SERVER, singleActionRoutes, [upstream('main', 'checkout', { subselector: { version: 'v1' } })]),
    'f5-subselector',
    /main/,
  ),
  wrong(
    'a rewritten path that the controller may refuse in splits',
    buildValidSnapshot(SERVER, [{ path: '/', action: { proxy: { upstream: 'main', rewritePath: '/a"b' } } }]),
    'f5-rewrite-path',
    /rewritePath.*quote/,
  ),
  wrong(
    'a server that the controller refuses',
    mapWorld(buildValidSnapshot(SERVER, singleActionRoutes), (object) =>
      withStatus(object, 'Invalid', 'spec.host: Duplicate'),
    ),
    'route-not-accepted',
    /spec\.host/,
  ),
];

const prependRoute = (object: KubeObject): KubeObject =>
  withRoutes(object, [{ path: '/new', action: pass('search') }, ...routesIn(object)]);
const prependUpstream = (object: KubeObject): KubeObject =>
  withSpec(object, { upstreams: [upstream('new'), ...upstreamsIn(object)] });
const prependSplit = (object: KubeObject): KubeObject =>
  withRoutes(
    object,
    routesIn(object).map((route) =>
      route['splits'] === undefined ? route : { ...route, splits: [split(0, 'search'), ...asArray(route['splits'])] },
    ),
  );

const buildFixture = (
  title: string,
  ref: ObjectRef,
  routes: readonly unknown[],
  upstreams = UPSTREAMS,
): RouterFixture => ({
  title: `f5, ${title}`,
  router: f5Router,
  target: targetOf([ref], { router: 'f5' }),
  written: [ref],
  world: buildValidSnapshot(ref, routes, upstreams),
  worlds: routesArbitrary.map((random) => buildValidSnapshot(ref, random)),
  weights: [100, 500, 1200, 2000, 5000, 8000, 9900, 10_000],
  faults: faultsIn,
  settle: (snapshot) => snapshot,
  refuse: {
    world: (snapshot) => mapWorld(snapshot, (object) => withStatus(object, 'Invalid')),
    code: 'route-not-accepted',
  },
  splits: splitsBy(readings),
  foreign: foreignBy(readings),
  inserts: [prependRoute, prependUpstream, prependSplit],
  revert: (_object, start) => start,
  broken: ref === SERVER ? invalidRouteCases : [],
  restores: true,
  testsGeneration: true,
});

routerConformance({
  ...buildFixture('a VirtualServer with one action', SERVER, singleActionRoutes),
  oneBackend: singleActionEffects,
});
routerConformance({
  ...buildFixture('a VirtualServer with splits, matches and delegation', SERVER, [
    { path: '/other', route: 'shop/other' },
    { path: '/search', splits: [split(30, 'search'), { weight: 70, action: redirect }] },
    {
      path: '/',
      'location-snippets': '# kept',
      matches: [
        { ...buildHeaderConditions('a'), action: pass('main') },
        { ...buildHeaderConditions('b'), splits: [{ weight: 0, action: redirect }, split(100, 'grpc')] },
      ],
      action: buildProxyAction('main'),
    },
  ]),
  oneBackend: splitRouteEffects,
});
routerConformance(
  buildFixture('a VirtualServerRoute', ROUTE, [
    { path: '/api/search', action: pass('search') },
    { path: '/api', splits: [split(100, 'main'), split(0, 'search')] },
  ]),
);
routerConformance(
  buildFixture(
    'a Service with its namespace',
    SERVER,
    [{ path: '/', action: pass('main') }],
    [
      upstream('search', 'shop/search'),
      upstream('main', 'shop/checkout'),
      upstream('grpc', 'checkout', { port: 9000 }),
    ],
  ),
);
