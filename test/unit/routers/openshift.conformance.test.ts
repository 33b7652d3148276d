import fc from 'fast-check';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { openshiftRouter } from '../../../src/routers/openshift.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { weightFaults } from './faults.ts';
import {
  foreignBy,
  mapWorld,
  objectFor,
  type Reading,
  splitsBy,
  withAnnotations,
  withSpec,
  worldWith,
} from './lists.ts';
import { targetOf } from './routes.ts';

const ref = (name = 'checkout'): ObjectRef => ({
  apiVersion: 'route.openshift.io/v1',
  kind: 'Route',
  plural: 'routes',
  namespace: 'shop',
  name,
});

const alternatesOf = (object: KubeObject): readonly unknown[] => asArray(asRecord(object['spec'])['alternateBackends']);
const entriesOf = (object: KubeObject): readonly unknown[] => [asRecord(object['spec'])['to'], ...alternatesOf(object)];

const reading: Reading = {
  kind: 'Route',
  lists: (object) => [
    entriesOf(object).map((entry) => {
      const { name, weight, ...rest } = asRecord(entry);
      return { name: String(name), weight: typeof weight === 'number' ? weight : 100, rest };
    }),
  ],
  blank: (object) => {
    const { to: _to, alternateBackends: _alternates, ...spec } = asRecord(object['spec']);
    return { ...object, spec };
  },
};

/** What the API server fills in, and that it keeps no empty list. */
const defaulted = (object: KubeObject): KubeObject => {
  const fill = (entry: unknown) => ({ kind: 'Service', weight: 100, ...asRecord(entry) });
  const { to, alternateBackends, ...spec } = asRecord(object['spec']);
  const list = asArray(alternateBackends).map(fill);
  return { ...object, spec: { ...spec, to: fill(to), ...(list.length === 0 ? {} : { alternateBackends: list }) } };
};

const admitted = (object: KubeObject, status = 'True'): KubeObject => ({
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

const entry = (name: string, weight?: number) => ({
  kind: 'Service',
  name,
  ...(weight === undefined ? {} : { weight }),
});
const routeWith = (to: unknown, alternateBackends?: unknown): KubeObject =>
  objectFor(ref(), {
    host: 'shop.example',
    port: { targetPort: 'http' },
    tls: { termination: 'edge' },
    wildcardPolicy: 'None',
    to,
    ...(alternateBackends === undefined ? {} : { alternateBackends }),
  });
const bare = worldWith('routes');
const worldOfRoutes = (object: KubeObject): World => bare(admitted(defaulted(object)));

// Weights whose proportion to the others can be split into a hundred parts below 256.
const ownArbitrary = fc.constantFrom(50, 100, 200);
const routeArbitrary = fc
  .tuple(
    ownArbitrary,
    fc.uniqueArray(fc.constantFrom('search', 'legacy', 'checkout-v2'), { maxLength: 2 }),
    fc.array(fc.integer({ min: 0, max: 128 }), { minLength: 2, maxLength: 2 }),
    fc.nat({ max: 2 }),
  )
  .map(([own, names, weights, at]) => {
    const foreign = names.map((name, index) => entry(name, weights[index]));
    const [to, ...alternates] = [...foreign.slice(0, at), entry('checkout', own), ...foreign.slice(at)];
    return routeWith(to, alternates);
  });

const broken: RouterFixture['broken'] = [
  wrong('a route that does not exist', worldOf([]), 'route-missing'),
  wrong(
    'a route that leads elsewhere',
    worldOfRoutes(routeWith(entry('search'))),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'a route without a backend',
    bare(admitted(routeWith(undefined))),
    'route-unreadable',
    /spec\.to.*spec\.alternateBackends/,
  ),
  wrong(
    'a route whose alternates are no list',
    bare(admitted(routeWith(entry('checkout', 100), { name: 'x' }))),
    'route-unreadable',
    /Services/,
  ),
  wrong(
    'a route that names a Service twice',
    worldOfRoutes(routeWith(entry('checkout', 100), [entry('search', 10), entry('search', 20)])),
    'route-unreadable',
    /Service search/,
  ),
  wrong(
    'a route whose stable Service has weight 0',
    worldOfRoutes(routeWith(entry('checkout', 0), [entry('search', 10)])),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a route that names the canary already',
    worldOfRoutes(routeWith(entry('checkout', 90), [entry('checkout-canary', 10)])),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'a route without a place for one more backend',
    worldOfRoutes(
      routeWith(
        entry('checkout', 100),
        ['a', 'b', 'c'].map((name) => entry(name, 0)),
      ),
    ),
    'route-too-many-backends',
    /4.*4/,
  ),
  wrong(
    'a route whose weights would exceed the limit',
    worldOfRoutes(routeWith(entry('checkout', 3), [entry('search', 1)])),
    'route-weights-inexact',
    /100.*256/,
  ),
  wrong(
    'a route that the router refuses',
    bare(admitted(routeWith(entry('checkout', 100)), 'False')),
    'route-not-accepted',
    /Route shop\/checkout.*HostAlreadyClaimed/,
  ),
  wrong(
    'a route that no router has seen',
    bare(routeWith(entry('checkout', 100))),
    'route-not-accepted',
    /admitted Route shop\/checkout/,
  ),
  wrong(
    'a route with a strange status',
    mapWorld(bare(routeWith(entry('checkout', 100))), (object) => ({ ...object, status: { ingress: [null] } })),
    'route-not-accepted',
    /\?.*not/,
  ),
];

const ofBackend: Fares = {
  how: 'not touched',
  source:
    'openshift/router 4b401a8, images/router/haproxy/conf/haproxy-config.template: a Route is one backend of HAProxy, whose settings are for all of its servers',
};
const TEMPLATE = 'openshift/router 4b401a8, images/router/haproxy/conf/haproxy-config.template';

const oneBackendOf = (object: KubeObject): OneBackend => ({
  authentication: ofBackend,
  rewrites: ofBackend,
  stickiness: {
    how: 'warned of',
    source: `${TEMPLATE}: a cookie for each server`,
    world: worldOfRoutes(object),
    rule: 'route-version-affinity',
  },
  'health checks': {
    how: 'not touched',
    source: `${TEMPLATE}: pods are checked from the second on (ActiveEndpoints), by a connection each 5s, whichever Service they are of`,
  },
  'TLS to the pods': {
    how: 'refused',
    source: `${TEMPLATE}: verifyhost; pkg/router/template/router.go: VerifyServiceHostname`,
    world: worldOfRoutes(withSpec(object, { tls: { termination: 'reencrypt' } })),
    rule: 'openshift-reencrypt',
  },
  'timeouts and buffers': ofBackend,
  retries: ofBackend,
  'rate limits': ofBackend,
  'choice of a pod': {
    how: 'refused',
    source: `${TEMPLATE}: balance`,
    world: worldOfRoutes(withAnnotations(object, { 'haproxy.router.openshift.io/balance': 'leastconn' })),
    rule: 'openshift-leastconn',
    data: /leastconn/,
  },
});

const fixtureOf = (title: string, object: KubeObject): RouterFixture => ({
  title: `openshift, ${title}`,
  router: openshiftRouter,
  target: targetOf([ref()], { router: 'openshift' }),
  written: [ref()],
  world: worldOfRoutes(object),
  worlds: routeArbitrary.map(worldOfRoutes),
  weights: [100, 500, 2000, 5000, 8000, 9900, 10_000],
  onWrite: defaulted,
  // github.com/openshift/api 20260501, route/v1/types.go (weight, alternateBackends).
  faults: (object) => weightFaults(entriesOf(object), { most: 256, entries: 4 }),
  settle: (world) => world,
  refuse: { world: (world) => mapWorld(world, (one) => admitted(one, 'False')), code: 'route-not-accepted' },
  splits: splitsBy([reading]),
  foreign: foreignBy([reading]),
  inserts: [
    (one) => withSpec(one, { alternateBackends: [entry('new', 0), ...alternatesOf(one)] }),
    // Somebody makes another backend the first one.
    (one) => withSpec(one, { to: entry('new', 0), alternateBackends: entriesOf(one) }),
  ],
  revert: (_object, start) => start,
  broken,
  oneBackend: oneBackendOf(object),
  restores: true,
  testsGeneration: true,
});

routerConformance(fixtureOf('one backend', routeWith(entry('checkout', 100))));
routerConformance(fixtureOf('a backend without a weight', routeWith(entry('checkout'))));
routerConformance(
  // With the canary and the one that somebody inserts, these are as many as a route takes.
  fixtureOf('an alternate', routeWith(entry('checkout', 100), [entry('search', 25)])),
);
routerConformance(fixtureOf('stable as an alternate', routeWith(entry('search', 50), [entry('checkout', 50)])));
