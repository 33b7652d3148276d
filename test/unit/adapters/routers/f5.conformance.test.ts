import * as fc from 'fast-check';
import { f5Router } from '../../../../src/adapters/routers/f5/f5.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot, getSnapshotObject } from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import {
  buildF5Split,
  buildF5Upstream,
  buildPassAction,
  buildVirtualServer,
  DEFAULT_F5_UPSTREAMS,
  f5BackendReaders,
  getF5Routes,
  getF5Upstreams,
  listF5ValidationErrors,
  VIRTUAL_SERVER_REF,
  VIRTUAL_SERVER_ROUTE_REF,
  withF5Routes,
} from './virtual-servers.ts';
import {
  createSplitReader,
  createUnownedFieldsReader,
  mapSnapshotObjects,
  withSpecFields,
} from './weighted-backends.ts';

// Models how the F5 NGINX Ingress Controller serves a route, from its source at 0eb3072 (5.5).

const SOURCE = 'github.com/nginx/kubernetes-ingress at 0eb3072, internal/configs/virtualserver.go';

const buildSingleRouteSnapshot = (route: Readonly<Record<string, unknown>>, changes: object = {}): ClusterSnapshot =>
  createClusterSnapshot([
    {
      ref: VIRTUAL_SERVER_REF,
      object: buildVirtualServer(VIRTUAL_SERVER_REF, [route], [buildF5Upstream('main', 'checkout', changes)]),
    },
  ]);

/** Describes a setting of stable's upstream, which is copied for the canary. */
const buildUpstreamSetting = (settings: Readonly<Record<string, unknown>>): SecondBackendEffect => ({
  how: 'with each backend',
  source: `${SOURCE}, generateUpstream and generateLocationForProxying`,
  world: buildSingleRouteSnapshot({ path: '/', action: buildPassAction('main') }, settings),
  read: (snapshot, service) => {
    const serviceUpstream = getF5Upstreams(getSnapshotObject(snapshot, VIRTUAL_SERVER_REF)).find(
      (candidate) => candidate['service'] === service,
    );
    return serviceUpstream === undefined ? null : Object.keys(settings).map((name) => serviceUpstream[name]);
  },
});

const policySetting: SecondBackendEffect = {
  how: 'not touched',
  source: `${SOURCE}, addPoliciesCfgToLocations: each split has the policies of its route, with the same zones`,
};

/**
 * A route with a single action must be converted to splits, for which the controller generates a different NGINX
 * config.
 */
const singleActionEffects: SecondBackendEffects = {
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
      { path: '/', action: buildPassAction('main') },
      { sessionCookie: { enable: true, name: 'srv' } },
    ),
    rule: 'route-pod-affinity',
  },
  'health checks': buildUpstreamSetting({ healthCheck: { enable: true, path: '/healthz' } }),
  'TLS to the pods': buildUpstreamSetting({ tls: { enable: true } }),
  'timeouts and buffers': {
    how: 'refused',
    source: 'https://github.com/nginx/kubernetes-ingress/issues/7937',
    world: buildSingleRouteSnapshot({ path: '/', action: buildPassAction('main') }, { 'client-max-body-size': '50m' }),
    rule: 'f5-body-size',
    data: /413/,
  },
  retries: buildUpstreamSetting({ 'next-upstream': 'error http_502', 'next-upstream-tries': 2 }),
  'rate limits': policySetting,
  'choice of a pod': buildUpstreamSetting({ 'lb-method': 'least_conn', 'max-conns': 32 }),
};

const alreadySplitSetting: SecondBackendEffect = {
  how: 'not touched',
  source: `${SOURCE}, generateSplits: it is written as splits already`,
};

/** A route that already has splits keeps its form when the canary is added. */
const splitRouteEffects: SecondBackendEffects = {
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
const buildValidSnapshot = (
  ref: ObjectRef,
  routes: unknown,
  upstreams: unknown = DEFAULT_F5_UPSTREAMS,
): ClusterSnapshot => createClusterSnapshot([{ ref, object: withStatus(buildVirtualServer(ref, routes, upstreams)) }]);

const buildProxyAction = (name: string) => ({
  proxy: { upstream: name, rewritePath: '/v2', requestHeaders: { pass: true } },
});
const redirect = { redirect: { url: 'https://new.example', code: 301 } };
const stableActionArbitrary = fc.constantFrom(
  { action: buildPassAction('main') },
  { action: buildProxyAction('main') },
  { action: buildPassAction('grpc') },
  { splits: [buildF5Split(100, 'main'), buildF5Split(0, 'search')] },
  { splits: [{ weight: 0, action: redirect }, buildF5Split(100, 'grpc')] },
);
const otherActionArbitrary = fc.constantFrom(
  { action: redirect },
  { action: buildPassAction('search') },
  { splits: [buildF5Split(30, 'search'), { weight: 70, action: redirect }] },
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

const singleActionRoutes = [{ path: '/', action: buildPassAction('main') }];
const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase('a server that does not exist', createClusterSnapshot([]), 'route-missing'),
  buildInvalidRouteCase(
    'a server that routes to another Service',
    buildValidSnapshot(VIRTUAL_SERVER_REF, [{ path: '/', action: buildPassAction('search') }]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a server whose upstream is of another namespace',
    buildValidSnapshot(VIRTUAL_SERVER_REF, singleActionRoutes, [buildF5Upstream('main', 'other/checkout')]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a server whose routes are not a list',
    buildValidSnapshot(VIRTUAL_SERVER_REF, {}),
    'route-unreadable',
    /spec\.routes.*list/,
  ),
  buildInvalidRouteCase(
    'an action that is not an object',
    buildValidSnapshot(VIRTUAL_SERVER_REF, [{ action: 7 }]),
    'route-unreadable',
    /spec\.routes\[0\]/,
  ),
  buildInvalidRouteCase(
    'a split without an action',
    buildValidSnapshot(VIRTUAL_SERVER_REF, [{ splits: [{ weight: 100 }] }]),
    'route-unreadable',
    /spec\.routes\[0\]/,
  ),
  buildInvalidRouteCase(
    'splits in which another upstream has a weight',
    buildValidSnapshot(VIRTUAL_SERVER_REF, [
      { path: '/', splits: [buildF5Split(90, 'main'), buildF5Split(10, 'search')] },
    ]),
    'route-weights-inexact',
    /spec\.routes\[0\].*search.*100/,
  ),
  buildInvalidRouteCase(
    'two splits for the Service',
    buildValidSnapshot(VIRTUAL_SERVER_REF, [
      { path: '/', splits: [buildF5Split(50, 'main'), buildF5Split(50, 'grpc')] },
    ]),
    'f5-duplicate-splits',
  ),
  buildInvalidRouteCase(
    'a server whose stable Service has weight 0',
    buildValidSnapshot(VIRTUAL_SERVER_REF, [
      { path: '/', splits: [buildF5Split(0, 'main'), buildF5Split(100, 'search')] },
    ]),
    'route-already-split',
    /Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'a server that already has the canary backend',
    buildValidSnapshot(
      VIRTUAL_SERVER_REF,
      [{ path: '/', splits: [buildF5Split(90, 'main'), buildF5Split(10, 'next')] }],
      [...DEFAULT_F5_UPSTREAMS, buildF5Upstream('next', 'checkout-canary')],
    ),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    "a server that already has an upstream with the canary's name",
    buildValidSnapshot(VIRTUAL_SERVER_REF, singleActionRoutes, [
      ...DEFAULT_F5_UPSTREAMS,
      buildF5Upstream('main-canary', 'search'),
    ]),
    'route-name-conflict',
    /spec\.upstreams.*main-canary/,
  ),
  buildInvalidRouteCase(
    'a server whose upstream has a subselector',
    buildValidSnapshot(VIRTUAL_SERVER_REF, singleActionRoutes, [
      buildF5Upstream('main', 'checkout', { subselector: { version: 'v1' } }),
    ]),
    'f5-subselector',
    /main/,
  ),
  buildInvalidRouteCase(
    'a rewritten path that the controller may refuse in splits',
    buildValidSnapshot(VIRTUAL_SERVER_REF, [
      { path: '/', action: { proxy: { upstream: 'main', rewritePath: '/a"b' } } },
    ]),
    'f5-rewrite-path',
    /rewritePath.*quote/,
  ),
  buildInvalidRouteCase(
    'a server that the controller rejects',
    mapSnapshotObjects(buildValidSnapshot(VIRTUAL_SERVER_REF, singleActionRoutes), (object) =>
      withStatus(object, 'Invalid', 'spec.host: Duplicate'),
    ),
    'route-not-accepted',
    /spec\.host/,
  ),
];

const prependRoute = (object: KubeObject): KubeObject =>
  withF5Routes(object, [{ path: '/new', action: buildPassAction('search') }, ...getF5Routes(object)]);
const prependUpstream = (object: KubeObject): KubeObject =>
  withSpecFields(object, { upstreams: [buildF5Upstream('new'), ...getF5Upstreams(object)] });
const prependSplit = (object: KubeObject): KubeObject =>
  withF5Routes(
    object,
    getF5Routes(object).map((route) =>
      route['splits'] === undefined
        ? route
        : { ...route, splits: [buildF5Split(0, 'search'), ...asArray(route['splits'])] },
    ),
  );

const buildFixture = (
  title: string,
  ref: ObjectRef,
  routes: readonly unknown[],
  upstreams = DEFAULT_F5_UPSTREAMS,
): RouterFixture => ({
  title: `f5, ${title}`,
  router: f5Router,
  target: buildRouterTarget([ref], { router: 'f5' }),
  written: [ref],
  world: buildValidSnapshot(ref, routes, upstreams),
  worlds: routesArbitrary.map((random) => buildValidSnapshot(ref, random)),
  weights: [100, 500, 1200, 2000, 5000, 8000, 9900, 10_000],
  faults: listF5ValidationErrors,
  settle: (snapshot) => snapshot,
  refuse: {
    world: (snapshot) => mapSnapshotObjects(snapshot, (object) => withStatus(object, 'Invalid')),
    code: 'route-not-accepted',
  },
  splits: createSplitReader(f5BackendReaders),
  foreign: createUnownedFieldsReader(f5BackendReaders),
  inserts: [prependRoute, prependUpstream, prependSplit],
  revert: (_object, start) => start,
  broken: ref === VIRTUAL_SERVER_REF ? invalidRouteCases : [],
  restores: true,
  testsGeneration: true,
});

defineRouterConformanceTests({
  ...buildFixture('a VirtualServer with one action', VIRTUAL_SERVER_REF, singleActionRoutes),
  oneBackend: singleActionEffects,
});
defineRouterConformanceTests({
  ...buildFixture('a VirtualServer with splits, matches and delegation', VIRTUAL_SERVER_REF, [
    { path: '/other', route: 'shop/other' },
    { path: '/search', splits: [buildF5Split(30, 'search'), { weight: 70, action: redirect }] },
    {
      path: '/',
      'location-snippets': '# kept',
      matches: [
        { ...buildHeaderConditions('a'), action: buildPassAction('main') },
        { ...buildHeaderConditions('b'), splits: [{ weight: 0, action: redirect }, buildF5Split(100, 'grpc')] },
      ],
      action: buildProxyAction('main'),
    },
  ]),
  oneBackend: splitRouteEffects,
});
defineRouterConformanceTests(
  buildFixture('a VirtualServerRoute', VIRTUAL_SERVER_ROUTE_REF, [
    { path: '/api/search', action: buildPassAction('search') },
    { path: '/api', splits: [buildF5Split(100, 'main'), buildF5Split(0, 'search')] },
  ]),
);
defineRouterConformanceTests(
  buildFixture(
    'a Service with its namespace',
    VIRTUAL_SERVER_REF,
    [{ path: '/', action: buildPassAction('main') }],
    [
      buildF5Upstream('search', 'shop/search'),
      buildF5Upstream('main', 'shop/checkout'),
      buildF5Upstream('grpc', 'checkout', { port: 9000 }),
    ],
  ),
);
