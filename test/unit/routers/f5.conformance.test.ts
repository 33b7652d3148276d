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

// How F5's controller serves a route, by its source at 0eb3072 (5.5).

const SOURCE = 'github.com/nginx/kubernetes-ingress at 0eb3072, internal/configs/virtualserver.go';

const worldWith = (route: Readonly<Record<string, unknown>>, changes: object = {}): World =>
  worldOf([{ ref: SERVER, object: server(SERVER, [route], [upstream('main', 'checkout', changes)]) }]);

/** In the upstream, which the canary gets a copy of. */
const inUpstream = (settings: Readonly<Record<string, unknown>>): Fares => ({
  how: 'with each backend',
  source: `${SOURCE}, generateUpstream and generateLocationForProxying`,
  world: worldWith({ path: '/', action: pass('main') }, settings),
  read: (world, service) => {
    const found = upstreamsIn(objectAt(world, SERVER)).find((one) => one['service'] === service);
    return found === undefined ? null : Object.keys(settings).map((name) => found[name]);
  },
});

const byPolicies: Fares = {
  how: 'not touched',
  source: `${SOURCE}, addPoliciesCfgToLocations: each split has the policies of its route, with the same zones`,
};

/** A route with one action becomes another one for NGINX by its splits. */
const ofOneAction: OneBackend = {
  authentication: byPolicies,
  rewrites: {
    how: 'refused',
    source: `${SOURCE}, generateRewrites`,
    world: worldWith({ path: '= /pay', action: { proxy: { upstream: 'main', rewritePath: '/v2' } } }),
    rule: 'f5-rewrite-path',
    data: /500/,
  },
  stickiness: {
    how: 'warned of',
    source: `${SOURCE}, generateSessionCookie: of each upstream`,
    world: worldWith({ path: '/', action: pass('main') }, { sessionCookie: { enable: true, name: 'srv' } }),
    rule: 'route-pod-affinity',
  },
  'health checks': inUpstream({ healthCheck: { enable: true, path: '/healthz' } }),
  'TLS to the pods': inUpstream({ tls: { enable: true } }),
  'timeouts and buffers': {
    how: 'refused',
    source: 'https://github.com/nginx/kubernetes-ingress/issues/7937',
    world: worldWith({ path: '/', action: pass('main') }, { 'client-max-body-size': '50m' }),
    rule: 'f5-body-size',
    data: /413/,
  },
  retries: inUpstream({ 'next-upstream': 'error http_502', 'next-upstream-tries': 2 }),
  'rate limits': byPolicies,
  'choice of a pod': inUpstream({ 'lb-method': 'least_conn', 'max-conns': 32 }),
};

const already: Fares = { how: 'not touched', source: `${SOURCE}, generateSplits: it is written as splits already` };

/** One with splits stays what it is. */
const ofSplits: OneBackend = {
  ...ofOneAction,
  rewrites: already,
  'timeouts and buffers': inUpstream({ 'read-timeout': '5s', buffering: false, 'client-max-body-size': '1m' }),
};

const stated = (object: KubeObject, state = 'Valid', message = ''): KubeObject => ({
  ...object,
  status: { state, reason: state === 'Valid' ? 'AddedOrUpdated' : 'Rejected', message },
});
const worldFor = (at: ObjectRef, routes: unknown, upstreams: unknown = UPSTREAMS): World =>
  worldOf([{ ref: at, object: stated(server(at, routes, upstreams)) }]);

const proxied = (name: string) => ({ proxy: { upstream: name, rewritePath: '/v2', requestHeaders: { pass: true } } });
const redirect = { redirect: { url: 'https://new.example', code: 301 } };
const formArbitrary = fc.constantFrom(
  { action: pass('main') },
  { action: proxied('main') },
  { action: pass('grpc') },
  { splits: [split(100, 'main'), split(0, 'search')] },
  { splits: [{ weight: 0, action: redirect }, split(100, 'grpc')] },
);
const foreignForms = fc.constantFrom(
  { action: redirect },
  { action: pass('search') },
  { splits: [split(30, 'search'), { weight: 70, action: redirect }] },
);
const conditions = (value: string) => ({ conditions: [{ header: 'x-team', value }] });
const routeArbitrary = fc
  .tuple(formArbitrary, fc.array(fc.oneof(formArbitrary, foreignForms), { maxLength: 2 }))
  .map(([form, matches]) => ({
    ...form,
    ...(matches.length === 0 ? {} : { matches: matches.map((one, index) => ({ ...conditions(`${index}`), ...one })) }),
  }));
const routesArbitrary = fc
  .tuple(fc.array(routeArbitrary, { minLength: 1, maxLength: 3 }), fc.array(foreignForms, { maxLength: 1 }))
  .map(([ours, others]) => [...others, ...ours].map((route, index) => ({ path: `/${index}`, ...route })));

const simple = [{ path: '/', action: pass('main') }];
const broken: RouterFixture['broken'] = [
  wrong('a server that does not exist', worldOf([]), 'route-missing'),
  wrong(
    'a server that leads elsewhere',
    worldFor(SERVER, [{ path: '/', action: pass('search') }]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'a server whose upstream is of another namespace',
    worldFor(SERVER, simple, [upstream('main', 'other/checkout')]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong('a server whose routes are no list', worldFor(SERVER, {}), 'route-unreadable', /spec\.routes.*list/),
  wrong('an action that is none', worldFor(SERVER, [{ action: 7 }]), 'route-unreadable', /spec\.routes\[0\]/),
  wrong(
    'a split without an action',
    worldFor(SERVER, [{ splits: [{ weight: 100 }] }]),
    'route-unreadable',
    /spec\.routes\[0\]/,
  ),
  wrong(
    'splits with others that get something',
    worldFor(SERVER, [{ path: '/', splits: [split(90, 'main'), split(10, 'search')] }]),
    'route-weights-inexact',
    /spec\.routes\[0\].*search.*100/,
  ),
  wrong(
    'two splits for the Service',
    worldFor(SERVER, [{ path: '/', splits: [split(50, 'main'), split(50, 'grpc')] }]),
    'f5-duplicate-splits',
  ),
  wrong(
    'a server whose stable Service has weight 0',
    worldFor(SERVER, [{ path: '/', splits: [split(0, 'main'), split(100, 'search')] }]),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a server that names the canary already',
    worldFor(
      SERVER,
      [{ path: '/', splits: [split(90, 'main'), split(10, 'next')] }],
      [...UPSTREAMS, upstream('next', 'checkout-canary')],
    ),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'a server with an upstream of the name that the canary gets',
    worldFor(SERVER, simple, [...UPSTREAMS, upstream('main-canary', 'search')]),
    'route-name-conflict',
    /spec\.upstreams.*main-canary/,
  ),
  wrong(
    'a server whose upstream takes a part of the pods',
    worldFor(SERVER, simple, [upstream('main', 'checkout', { subselector: { version: 'v1' } })]),
    'f5-subselector',
    /main/,
  ),
  wrong(
    'a rewritten path that the controller may refuse in splits',
    worldFor(SERVER, [{ path: '/', action: { proxy: { upstream: 'main', rewritePath: '/a"b' } } }]),
    'f5-rewrite-path',
    /rewritePath.*quote/,
  ),
  wrong(
    'a server that the controller refuses',
    mapWorld(worldFor(SERVER, simple), (object) => stated(object, 'Invalid', 'spec.host: Duplicate')),
    'route-not-accepted',
    /spec\.host/,
  ),
];

const insertRoute = (object: KubeObject): KubeObject =>
  withRoutes(object, [{ path: '/new', action: pass('search') }, ...routesIn(object)]);
const insertUpstream = (object: KubeObject): KubeObject =>
  withSpec(object, { upstreams: [upstream('new'), ...upstreamsIn(object)] });
const insertSplit = (object: KubeObject): KubeObject =>
  withRoutes(
    object,
    routesIn(object).map((route) =>
      route['splits'] === undefined ? route : { ...route, splits: [split(0, 'search'), ...asArray(route['splits'])] },
    ),
  );

const fixtureOf = (title: string, at: ObjectRef, routes: readonly unknown[], upstreams = UPSTREAMS): RouterFixture => ({
  title: `f5, ${title}`,
  router: f5Router,
  target: targetOf([at], { router: 'f5' }),
  written: [at],
  world: worldFor(at, routes, upstreams),
  worlds: routesArbitrary.map((random) => worldFor(at, random)),
  weights: [100, 500, 1200, 2000, 5000, 8000, 9900, 10_000],
  faults: faultsIn,
  settle: (world) => world,
  refuse: { world: (world) => mapWorld(world, (object) => stated(object, 'Invalid')), code: 'route-not-accepted' },
  splits: splitsBy(readings),
  foreign: foreignBy(readings),
  inserts: [insertRoute, insertUpstream, insertSplit],
  revert: (_object, start) => start,
  broken: at === SERVER ? broken : [],
  restores: true,
  testsGeneration: true,
});

routerConformance({ ...fixtureOf('a VirtualServer with one action', SERVER, simple), oneBackend: ofOneAction });
routerConformance({
  ...fixtureOf('a VirtualServer with splits, matches and delegation', SERVER, [
    { path: '/other', route: 'shop/other' },
    { path: '/search', splits: [split(30, 'search'), { weight: 70, action: redirect }] },
    {
      path: '/',
      'location-snippets': '# kept',
      matches: [
        { ...conditions('a'), action: pass('main') },
        { ...conditions('b'), splits: [{ weight: 0, action: redirect }, split(100, 'grpc')] },
      ],
      action: proxied('main'),
    },
  ]),
  oneBackend: ofSplits,
});
routerConformance(
  fixtureOf('a VirtualServerRoute', ROUTE, [
    { path: '/api/search', action: pass('search') },
    { path: '/api', splits: [split(100, 'main'), split(0, 'search')] },
  ]),
);
routerConformance(
  fixtureOf(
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
