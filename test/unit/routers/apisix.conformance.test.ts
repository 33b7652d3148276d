import fc from 'fast-check';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { apisixRouter } from '../../../src/routers/apisix.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { weightFaults } from './faults.ts';
import { foreignBy, type Item, mapWorld, objectFor, type Reading, splitsBy, withSpec, worldWith } from './lists.ts';
import { targetOf } from './routes.ts';

const REF: ObjectRef = {
  apiVersion: 'apisix.apache.org/v2',
  kind: 'ApisixRoute',
  plural: 'apisixroutes',
  namespace: 'shop',
  name: 'checkout',
};

const httpOf = (object: KubeObject) => asArray(asRecord(object['spec'])['http']).map(asRecord);
/** 100 is what no weight means. */
const weigh = (weight: unknown): number => (typeof weight === 'number' ? weight : 100);
const backendOf = (entry: unknown): Item => {
  const { serviceName, weight, ...rest } = asRecord(entry);
  return { name: String(serviceName), weight: weigh(weight), rest, pair: String(rest['servicePort']) };
};
const upstreamOf = (entry: unknown): Item => {
  const { name, weight, ...rest } = asRecord(entry);
  return { name: `ApisixUpstream ${name}`, weight: weigh(weight), rest };
};
const reading: Reading = {
  kind: 'ApisixRoute',
  lists: (object) =>
    httpOf(object).map(({ backends, upstreams }) => [
      ...asArray(backends).map(backendOf),
      ...asArray(upstreams).map(upstreamOf),
    ]),
  blank: (object) =>
    withSpec(object, { http: httpOf(object).map((rule) => ({ ...rule, backends: null, upstreams: null })) }),
};

const rule = (index: number, backends: unknown, changes: object = {}) => ({
  name: `rule-${index}`,
  match: { hosts: ['shop.example'], paths: [`/${index}/*`] },
  backends,
  ...changes,
});
const route = (http: unknown, changes: object = {}): KubeObject => objectFor(REF, { http, ...changes });
const stated = (object: KubeObject, changes: object = {}, type = 'Accepted'): KubeObject => ({
  ...object,
  status: {
    conditions: [{ type, status: 'True', reason: type, observedGeneration: object.metadata.generation, ...changes }],
  },
});
const worldOfRoutes = worldWith('apisixroutes');
const valid = (http: unknown, changes: object = {}): World => worldOfRoutes(stated(route(http, changes)));
const entry = (serviceName: string, weight?: number, servicePort: number | string = 80) => ({
  serviceName,
  servicePort,
  ...(weight === undefined ? {} : { weight }),
});

const weightArbitrary = fc.option(fc.integer({ min: 0, max: 1000 }), { nil: undefined });
const foreignArbitrary = fc
  .tuple(fc.constantFrom('search', 'legacy'), fc.constantFrom(80, 'http'), weightArbitrary)
  .map(([name, port, weight]) => entry(name, weight, port));
const ruleArbitrary = fc
  .tuple(
    fc.constantFrom([80], [80, 'grpc']),
    fc.array(fc.option(fc.integer({ min: 1, max: 1000 }), { nil: undefined }), { minLength: 2, maxLength: 2 }),
    fc.array(foreignArbitrary, { maxLength: 2 }),
    fc.nat({ max: 2 }),
    fc.option(weightArbitrary, { nil: null }),
  )
  .map(([ports, sizes, foreign, at, upstream]) => ({
    backends: [
      ...foreign.slice(0, at),
      ...ports.map((port, index) => ({ ...entry('checkout', sizes[index], port), resolveGranularity: 'endpoint' })),
      ...foreign.slice(at),
    ],
    ...(upstream === null
      ? {}
      : { upstreams: [{ name: 'outside', ...(upstream === undefined ? {} : { weight: upstream }) }] }),
  }));
const httpArbitrary = fc
  .array(ruleArbitrary, { minLength: 1, maxLength: 3 })
  .map((rules) => [
    rule(9, [entry('search', 7)]),
    ...rules.map(({ backends, ...changes }, index) => rule(index, backends, changes)),
  ]);

const broken: RouterFixture['broken'] = [
  wrong('a route that does not exist', worldOf([]), 'route-missing'),
  wrong('a route that leads elsewhere', valid([rule(0, [entry('search')])]), 'route-no-stable-backend'),
  wrong('a route whose rules are no list', valid('x'), 'route-unreadable', /spec\.http is/),
  wrong('a rule that is none', valid([7]), 'route-unreadable', /spec\.http\[0\].*rule/),
  wrong('a rule whose backends are no list', valid([rule(0, {})]), 'route-unreadable', /spec\.http\[0\]\.backends/),
  wrong(
    'a rule whose upstreams are no list',
    valid([rule(0, [], { upstreams: [{}] })]),
    'route-unreadable',
    /spec\.http\[0\]\.upstreams/,
  ),
  wrong(
    'a rule with one backend in the old form',
    valid([{ name: 'a', backend: entry('checkout') }]),
    'route-unreadable',
    /spec\.http\[0\]\.backend .*`backends`/,
  ),
  wrong('a weight that is no whole number', valid([rule(0, [entry('checkout', 0.5)])]), 'route-unreadable', /integer/),
  wrong('a backend with a subset', valid([rule(0, [{ ...entry('checkout'), subset: 'v1' }])]), 'apisix-subset'),
  wrong(
    'a route whose stable Service has weight 0',
    valid([rule(0, [entry('checkout', 0), entry('b')])]),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a route that names the canary already',
    valid([rule(0, [entry('checkout'), entry('checkout-canary')])]),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'a route that the controller refuses',
    worldOfRoutes(
      stated(route([rule(0, [entry('checkout')])]), { status: 'False', reason: 'InvalidSpec', message: 'no' }),
    ),
    'route-not-accepted',
    /InvalidSpec/,
  ),
];

const insertEntry = (object: KubeObject): KubeObject =>
  withSpec(object, {
    http: httpOf(object).map((one) => ({ ...one, backends: [entry('new', 0), ...asArray(one['backends'])] })),
  });
const insertRule = (object: KubeObject): KubeObject =>
  withSpec(object, { http: [rule(7, [entry('search', 2)]), ...httpOf(object)] });

const CONTROLLER = 'github.com/apache/apisix-ingress-controller at d510f66, internal/adc/translator';
const upstreamWorld = (spec: object, ...names: readonly string[]): World => {
  const type = { ...REF, kind: 'ApisixUpstream', plural: 'apisixupstreams' };
  const upstreams = names.map((name) => ({ ref: { ...type, name }, object: objectFor({ ...type, name }, spec) }));
  return new Map([...valid([rule(0, [entry('checkout')])]), ...worldOf(upstreams)]);
};
const ofRoute: Fares = {
  how: 'not touched',
  source: `${CONTROLLER}/apisixroute.go (buildRoute): plugins and timeout of the rule, for all of its backends`,
};
/** Unless `copy` makes the canary's. */
const ofUpstream = (spec: object): Fares => ({
  how: 'refused',
  source: `${CONTROLLER}/apisixupstream.go (translateApisixUpstreamConfig): by the name of the Service`,
  world: upstreamWorld(spec, 'checkout'),
  rule: 'apisix-upstream-mismatch',
});
const oneBackend: OneBackend = {
  authentication: ofRoute,
  rewrites: ofRoute,
  stickiness: {
    how: 'warned of',
    source:
      'github.com/apache/apisix at f519a0f, apisix/plugins/traffic-split.lua: an upstream is drawn for each request',
    world: upstreamWorld({ loadbalancer: { type: 'chash', key: 'remote_addr' } }, 'checkout', 'checkout-canary'),
    rule: 'route-pod-affinity',
  },
  'health checks': ofUpstream({ healthCheck: { active: { type: 'http' } } }),
  'TLS to the pods': ofUpstream({ scheme: 'https' }),
  'timeouts and buffers': ofUpstream({ timeout: { read: '5s' } }),
  retries: ofUpstream({ retries: 2 }),
  'rate limits': ofRoute,
  'choice of a pod': ofUpstream({ loadbalancer: { type: 'ewma' } }),
};

const fixtureOf = (title: string, http: readonly unknown[], condition = 'Accepted'): RouterFixture => ({
  title: `apisix, ${title}`,
  router: apisixRouter,
  target: targetOf([REF], { router: 'apisix' }),
  written: [REF],
  world: mapWorld(valid(http), (object) => stated(object, {}, condition)),
  worlds: httpArbitrary.map((random) => valid(random, { ingressClassName: 'apisix' })),
  weights: [10, 50, 100, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // weight: a whole number: github.com/argoproj/argo-rollouts 1.9.1, test/e2e/crds/apisix.yaml.
  faults: (object) =>
    httpOf(object).flatMap(({ backends, upstreams }) =>
      [backends, upstreams].flatMap((list) => weightFaults(asArray(list), { most: Number.MAX_SAFE_INTEGER })),
    ),
  settle: (world) => mapWorld(world, (object) => stated(object, {}, condition)),
  refuse: {
    world: (world) => mapWorld(world, (object) => stated(object, { status: 'False' }, condition)),
    code: 'route-not-accepted',
  },
  splits: splitsBy([reading]),
  foreign: foreignBy([reading]),
  inserts: [insertEntry, insertRule],
  revert: (_object, start) => start,
  broken,
  restores: true,
  testsGeneration: true,
});

routerConformance({ ...fixtureOf('one rule with one backend', [rule(0, [entry('checkout')])]), oneBackend });
routerConformance(
  fixtureOf(
    'others, ports and an upstream, by the controller before version 2',
    [
      rule(0, [entry('search', 3), { ...entry('checkout', 7, 'http'), resolveGranularity: 'service' }]),
      rule(1, [entry('checkout'), entry('checkout', 30, 8080)], { upstreams: [{ name: 'outside' }] }),
      rule(2, [entry('search')]),
    ],
    'ResourcesAvailable',
  ),
);
