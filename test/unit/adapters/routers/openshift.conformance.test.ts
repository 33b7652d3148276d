import * as fc from 'fast-check';
import { openshiftRouter } from '../../../../src/adapters/routers/openshift.ts';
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
  withAnnotations,
  withSpecFields,
} from './weighted-backends.ts';

const buildRouteRef = (name = 'checkout'): ObjectRef => ({
  apiVersion: 'route.openshift.io/v1',
  kind: 'Route',
  plural: 'routes',
  namespace: 'shop',
  name,
});

const getAlternateBackends = (object: KubeObject): readonly unknown[] =>
  asArray(asRecord(object['spec'])['alternateBackends']);
const listBackends = (object: KubeObject): readonly unknown[] => [
  asRecord(object['spec'])['to'],
  ...getAlternateBackends(object),
];

const backendReader: BackendListReader = {
  kind: 'Route',
  lists: (object) => [
    listBackends(object).map((entry) => {
      const { name, weight, ...rest } = asRecord(entry);
      return { name: String(name), weight: typeof weight === 'number' ? weight : 100, rest };
    }),
  ],
  blank: (object) => {
    const { to: _to, alternateBackends: _alternates, ...spec } = asRecord(object['spec']);
    return { ...object, spec };
  },
};

/** Applies the API server's defaults to a Route's backends, and drops an empty alternateBackends list as it does. */
const withServerDefaults = (object: KubeObject): KubeObject => {
  const withBackendDefaults = (entry: unknown) => ({ kind: 'Service', weight: 100, ...asRecord(entry) });
  const { to, alternateBackends, ...spec } = asRecord(object['spec']);
  const list = asArray(alternateBackends).map(withBackendDefaults);
  return {
    ...object,
    spec: { ...spec, to: withBackendDefaults(to), ...(list.length === 0 ? {} : { alternateBackends: list }) },
  };
};

const withAdmittedStatus = (object: KubeObject, status = 'True'): KubeObject => ({
  ...object,
  status: {
    ingress: [
      {
        host: 'shop.example',
        routerName: 'default',
        conditions: [
          status === 'True'
            ? { type: 'Admitted', status }
            : {
                type: 'Admitted',
                status,
                reason: 'HostAlreadyClaimed',
                message: 'route b already exposes shop.example',
              },
        ],
      },
    ],
  },
});

const buildBackend = (name: string, weight?: number) => ({
  kind: 'Service',
  name,
  ...(weight === undefined ? {} : { weight }),
});
const buildRoute = (to: unknown, alternateBackends?: unknown): KubeObject =>
  buildObjectForRef(buildRouteRef(), {
    host: 'shop.example',
    port: { targetPort: 'http' },
    tls: { termination: 'edge' },
    wildcardPolicy: 'None',
    to,
    ...(alternateBackends === undefined ? {} : { alternateBackends }),
  });
const buildRawSnapshot = createSnapshotBuilder('routes');
const buildAdmittedSnapshot = (object: KubeObject): ClusterSnapshot =>
  buildRawSnapshot(withAdmittedStatus(withServerDefaults(object)));

// These stable weights can be split into whole percentages without scaling any weight above the limit of 256.
const stableWeightArbitrary = fc.constantFrom(50, 100, 200);
const routeArbitrary = fc
  .tuple(
    stableWeightArbitrary,
    fc.uniqueArray(fc.constantFrom('search', 'legacy', 'checkout-v2'), { maxLength: 2 }),
    fc.array(fc.integer({ min: 0, max: 128 }), { minLength: 2, maxLength: 2 }),
    fc.nat({ max: 2 }),
  )
  .map(([stableWeight, names, weights, stableIndex]) => {
    const foreign = names.map((name, index) => buildBackend(name, weights[index]));
    const [to, ...alternates] = [
      ...foreign.slice(0, stableIndex),
      buildBackend('checkout', stableWeight),
      ...foreign.slice(stableIndex),
    ];
    return buildRoute(to, alternates);
  });

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase('a route that does not exist', createClusterSnapshot([]), 'route-missing'),
  buildInvalidRouteCase(
    'a route that routes to another Service',
    buildAdmittedSnapshot(buildRoute(buildBackend('search'))),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a route without a backend',
    buildRawSnapshot(withAdmittedStatus(buildRoute(undefined))),
    'route-unreadable',
    /spec\.to.*spec\.alternateBackends/,
  ),
  buildInvalidRouteCase(
    'a route whose alternates are not a list',
    buildRawSnapshot(withAdmittedStatus(buildRoute(buildBackend('checkout', 100), { name: 'x' }))),
    'route-unreadable',
    /Services/,
  ),
  buildInvalidRouteCase(
    'a route that names a Service twice',
    buildAdmittedSnapshot(
      buildRoute(buildBackend('checkout', 100), [buildBackend('search', 10), buildBackend('search', 20)]),
    ),
    'route-unreadable',
    /Service search/,
  ),
  buildInvalidRouteCase(
    'a route whose stable Service has weight 0',
    buildAdmittedSnapshot(buildRoute(buildBackend('checkout', 0), [buildBackend('search', 10)])),
    'route-already-split',
    /Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'a route that already has the canary backend',
    buildAdmittedSnapshot(buildRoute(buildBackend('checkout', 90), [buildBackend('checkout-canary', 10)])),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'a route with no room for another backend',
    buildAdmittedSnapshot(
      buildRoute(
        buildBackend('checkout', 100),
        ['a', 'b', 'c'].map((name) => buildBackend(name, 0)),
      ),
    ),
    'route-too-many-backends',
    /4.*4/,
  ),
  buildInvalidRouteCase(
    'a route whose weights would exceed the limit',
    buildAdmittedSnapshot(buildRoute(buildBackend('checkout', 3), [buildBackend('search', 1)])),
    'route-weights-inexact',
    /100.*256/,
  ),
  buildInvalidRouteCase(
    'a route that the router rejects',
    buildRawSnapshot(withAdmittedStatus(buildRoute(buildBackend('checkout', 100)), 'False')),
    'route-not-accepted',
    /Route shop\/checkout.*HostAlreadyClaimed/,
  ),
  buildInvalidRouteCase(
    'a route that no router has seen',
    buildRawSnapshot(buildRoute(buildBackend('checkout', 100))),
    'route-not-accepted',
    /admitted Route shop\/checkout/,
  ),
  buildInvalidRouteCase(
    'a route with a malformed status',
    mapSnapshotObjects(buildRawSnapshot(buildRoute(buildBackend('checkout', 100))), (object) => ({
      ...object,
      status: { ingress: [null] },
    })),
    'route-not-accepted',
    /\?.*not/,
  ),
];

const routeLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source:
    'openshift/router 4b401a8, images/router/haproxy/conf/haproxy-config.template: a Route is one backend of HAProxy, whose settings are for all of its servers',
};
const HAPROXY_TEMPLATE_SOURCE = 'openshift/router 4b401a8, images/router/haproxy/conf/haproxy-config.template';

const buildSecondBackendEffects = (object: KubeObject): SecondBackendEffects => ({
  authentication: routeLevelSetting,
  rewrites: routeLevelSetting,
  stickiness: {
    how: 'warned of',
    source: `${HAPROXY_TEMPLATE_SOURCE}: a cookie for each server`,
    world: buildAdmittedSnapshot(object),
    rule: 'route-version-affinity',
  },
  'health checks': {
    how: 'not touched',
    source: `${HAPROXY_TEMPLATE_SOURCE}: pods are checked from the second on (ActiveEndpoints), by a connection each 5s, whichever Service they are of`,
  },
  'TLS to the pods': {
    how: 'refused',
    source: `${HAPROXY_TEMPLATE_SOURCE}: verifyhost; pkg/router/template/router.go: VerifyServiceHostname`,
    world: buildAdmittedSnapshot(withSpecFields(object, { tls: { termination: 'reencrypt' } })),
    rule: 'openshift-reencrypt',
  },
  'timeouts and buffers': routeLevelSetting,
  retries: routeLevelSetting,
  'rate limits': routeLevelSetting,
  'choice of a pod': {
    how: 'refused',
    source: `${HAPROXY_TEMPLATE_SOURCE}: balance`,
    world: buildAdmittedSnapshot(withAnnotations(object, { 'haproxy.router.openshift.io/balance': 'leastconn' })),
    rule: 'openshift-leastconn',
    data: /leastconn/,
  },
});

const buildFixture = (title: string, object: KubeObject): RouterFixture => ({
  title: `openshift, ${title}`,
  router: openshiftRouter,
  target: buildRouterTarget([buildRouteRef()], { router: 'openshift' }),
  written: [buildRouteRef()],
  world: buildAdmittedSnapshot(object),
  worlds: routeArbitrary.map(buildAdmittedSnapshot),
  weights: [100, 500, 2000, 5000, 8000, 9900, 10_000],
  onWrite: withServerDefaults,
  // The limits are from github.com/openshift/api 20260501, route/v1/types.go (weight, alternateBackends).
  faults: (object) => listWeightViolations(listBackends(object), { maxWeight: 256, entries: 4 }),
  settle: (snapshot) => snapshot,
  refuse: {
    world: (snapshot) => mapSnapshotObjects(snapshot, (route) => withAdmittedStatus(route, 'False')),
    code: 'route-not-accepted',
  },
  splits: createSplitReader([backendReader]),
  foreign: createUnownedFieldsReader([backendReader]),
  inserts: [
    (route) => withSpecFields(route, { alternateBackends: [buildBackend('new', 0), ...getAlternateBackends(route)] }),
    // Simulates an external edit that makes another backend the Route's primary one.
    (route) => withSpecFields(route, { to: buildBackend('new', 0), alternateBackends: listBackends(route) }),
  ],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  oneBackend: buildSecondBackendEffects(object),
  restores: true,
  testsGeneration: true,
});

defineRouterConformanceTests(buildFixture('one backend', buildRoute(buildBackend('checkout', 100))));
defineRouterConformanceTests(buildFixture('a backend without a weight', buildRoute(buildBackend('checkout'))));
defineRouterConformanceTests(
  // With the canary and the backend that the suite inserts, this Route reaches the limit of four backends.
  buildFixture('an alternate', buildRoute(buildBackend('checkout', 100), [buildBackend('search', 25)])),
);
defineRouterConformanceTests(
  buildFixture('stable as an alternate', buildRoute(buildBackend('search', 50), [buildBackend('checkout', 50)])),
);
