import fc from 'fast-check';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { skipperRouter } from '../../../src/routers/skipper/skipper.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { worldOf } from '../../conformance/world.ts';
import { weightFaults } from './faults.ts';
import { foreignBy, objectFor, type Reading, splitsBy, withSpec, worldWith } from './lists.ts';
import { targetOf } from './routes.ts';

const ref: ObjectRef = {
  apiVersion: 'zalando.org/v1',
  kind: 'RouteGroup',
  plural: 'routegroups',
  namespace: 'shop',
  name: 'checkout',
};

const specOf = (object: KubeObject) => asRecord(object['spec']);
const definedAs = (object: KubeObject, name: unknown): string => {
  const found = asArray(specOf(object)['backends'])
    .map(asRecord)
    .find((backend) => backend['name'] === name);
  return String(found?.['serviceName'] ?? name);
};
const split = (object: KubeObject, list: unknown) => {
  const entries = asArray(list).map(asRecord);
  const isEven = entries.every(({ weight }) => Number(weight ?? 0) === 0);
  return entries.map(({ weight, backendName, ...rest }) => ({
    name: definedAs(object, backendName),
    weight: isEven ? 1 : Number(weight ?? 0),
    rest: definedAs(object, backendName).startsWith('checkout') ? rest : { backendName, ...rest },
    pair: String(backendName).replace(/-canary$/, ''),
  }));
};

const reading: Reading = {
  kind: 'RouteGroup',
  lists: (object) => {
    const { defaultBackends, routes } = specOf(object);
    return [defaultBackends, ...asArray(routes).map((route) => asRecord(route)['backends'])]
      .filter((list) => asArray(list).length > 0)
      .map((list) => split(object, list));
  },
  blank: (object) => {
    const { backends, defaultBackends: _default, routes, ...rest } = specOf(object);
    return {
      ...object,
      spec: {
        ...rest,
        backends: asArray(backends).filter((backend) => asRecord(backend)['serviceName'] !== 'checkout-canary'),
        routes: asArray(routes).map((route) => ({ ...asRecord(route), backends: null })),
      },
    };
  },
};

const service = (name: string, serviceName: string, servicePort = 80) => ({
  name,
  type: 'service',
  serviceName,
  servicePort,
});
const to = (backendName: string, weight?: number) => ({ backendName, ...(weight === undefined ? {} : { weight }) });
const BACKENDS = [
  service('search', 'search'),
  service('app', 'checkout'),
  service('admin', 'checkout', 8080),
  { name: 'gone', type: 'shunt' },
];
const group = (spec: Readonly<Record<string, unknown>>): KubeObject =>
  objectFor(ref, { hosts: ['shop.example'], backends: BACKENDS, ...spec });
const worldOfGroups = worldWith('routegroups');

const listArbitrary = fc
  .tuple(
    fc.constantFrom(['app'], ['admin'], ['app', 'admin']),
    fc.uniqueArray(fc.constantFrom('search', 'gone'), { maxLength: 2 }),
    fc.array(fc.integer({ min: 0, max: 900 }), { minLength: 2, maxLength: 2 }),
    fc.array(fc.integer({ min: 1, max: 900 }), { minLength: 2, maxLength: 2 }),
    fc.nat({ max: 2 }),
    fc.boolean(),
  )
  .map(([own, names, weights, ours, at, isEven]) => {
    const foreign = names.map((name, index) => to(name, isEven ? undefined : weights[index]));
    const stable = own.map((name, index) => to(name, isEven ? undefined : ours[index]));
    return [...foreign.slice(0, at), ...stable, ...foreign.slice(at)];
  });
const groupArbitrary = fc
  .tuple(listArbitrary, fc.array(fc.option(listArbitrary, { nil: null }), { maxLength: 3 }))
  .map(([defaultBackends, routes]) =>
    group({
      defaultBackends,
      routes: [
        ...routes.map((backends, index) => ({ pathSubtree: `/${index}`, ...(backends === null ? {} : { backends }) })),
        { path: '/gone', backends: [to('gone')] },
      ],
    }),
  );

const broken: RouterFixture['broken'] = [
  wrong('a group that does not exist', worldOf([]), 'route-missing'),
  wrong(
    'a group that leads elsewhere',
    worldOfGroups(group({ defaultBackends: [to('search')] })),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'definitions that are no list',
    worldOfGroups(group({ backends: { app: 1 }, defaultBackends: [to('app')] })),
    'route-unreadable',
    /spec\.backends/,
  ),
  wrong(
    'routes that are no list',
    worldOfGroups(group({ defaultBackends: [to('app')], routes: 'x' })),
    'route-unreadable',
    /spec\.routes is/,
  ),
  wrong(
    'a weight that is no whole number',
    worldOfGroups(group({ routes: [{ backends: [to('app', 0.5), to('search', 1)] }] })),
    'route-unreadable',
    /spec\.routes\[0\]\.backends/,
  ),
  wrong(
    'a stable Service of weight 0',
    worldOfGroups(group({ defaultBackends: [to('app', 0), to('search', 1)] })),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a group that names the canary already',
    worldOfGroups(
      group({
        backends: [...BACKENDS, service('next', 'checkout-canary')],
        defaultBackends: [to('app', 9), to('next', 1)],
      }),
    ),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'a definition of the canary that nothing leads to',
    worldOfGroups(group({ backends: [...BACKENDS, service('next', 'checkout-canary')], defaultBackends: [to('app')] })),
    'route-name-conflict',
    /spec\.backends.*next/,
  ),
  wrong(
    'a foreign definition with the name of the canary',
    worldOfGroups(group({ backends: [...BACKENDS, service('app-canary', 'search')], defaultBackends: [to('app')] })),
    'route-name-conflict',
    /spec\.backends.*app-canary/,
  ),
  wrong(
    'a route with a Traffic predicate',
    worldOfGroups(group({ routes: [{ path: '/', predicates: ['Traffic(0.2)'], backends: [to('app')] }] })),
    'skipper-traffic-predicate',
    /spec\.routes\[0\].*Traffic\(\)/,
  ),
  wrong(
    'a route with a Traffic predicate and the default backends',
    worldOfGroups(
      group({ defaultBackends: [to('app')], routes: [{ path: '/', predicates: ['Traffic(0.2, "c", "A")'] }] }),
    ),
    'skipper-traffic-predicate',
    /Traffic\(\)/,
  ),
];

const insertEntries = (object: KubeObject): KubeObject => {
  const { defaultBackends, routes } = specOf(object);
  return withSpec(object, {
    ...(defaultBackends === undefined ? {} : { defaultBackends: [to('gone', 0), ...asArray(defaultBackends)] }),
    routes: asArray(routes).map((route) => {
      const { backends, ...rest } = asRecord(route);
      return backends === undefined ? rest : { ...rest, backends: [to('gone', 0), ...asArray(backends)] };
    }),
  });
};

const SKIPPER = 'github.com/zalando/skipper at v0.27.65';
const ofGroup: Fares = {
  how: 'not touched',
  source: `${SKIPPER}, dataclients/kubernetes/routegroup.go (transformExplicitGroupRoute): filters and annotations of the group`,
};
const withAlgorithm = (algorithm: string) =>
  worldOfGroups(
    group({ backends: [{ ...service('app', 'checkout'), algorithm }], defaultBackends: [{ backendName: 'app' }] }),
  );
const oneBackend: OneBackend = {
  authentication: ofGroup,
  rewrites: ofGroup,
  stickiness: {
    how: 'warned of',
    source: `${SKIPPER}, dataclients/kubernetes/traffic.go: a route is drawn for each request`,
    world: withAlgorithm('consistentHash'),
    rule: 'route-pod-affinity',
    data: /consistentHash.*app/,
  },
  'health checks': ofGroup,
  'TLS to the pods': ofGroup,
  'timeouts and buffers': ofGroup,
  retries: ofGroup,
  'rate limits': ofGroup,
  'choice of a pod': {
    how: 'with each backend',
    source: `${SKIPPER}, dataclients/kubernetes/routegroup.go (applyServiceBackend)`,
    world: withAlgorithm('powerOfRandomNChoices'),
    read: (world, name) =>
      [...world.values()]
        .flatMap((object) => asArray(specOf(object)['backends']).map(asRecord))
        .find(({ serviceName }) => serviceName === name)?.['algorithm'],
  },
};

/** github.com/zalando/skipper 0.16.0, dataclients/kubernetes/definitions/routegroups.go (validate). */
const faultsIn = (object: KubeObject): readonly string[] => {
  const { backends, defaultBackends, routes } = specOf(object);
  const names = asArray(backends).map((backend) => asRecord(backend)['name']);
  const lists = [defaultBackends, ...asArray(routes).map((route) => asRecord(route)['backends'])].map(asArray);
  return [
    ...names.filter((name, index) => names.indexOf(name) !== index).map((name) => `${name} is defined twice`),
    ...lists.flatMap((list) => weightFaults(list, { most: Number.MAX_SAFE_INTEGER })),
    ...lists
      .flat()
      .map((entry) => asRecord(entry)['backendName'])
      .filter((name) => !names.includes(name))
      .map((name) => `${name} is not defined`),
  ];
};

const fixtureOf = (title: string, object: KubeObject): RouterFixture => ({
  title: `skipper, ${title}`,
  router: skipperRouter,
  target: targetOf([ref], { router: 'skipper' }),
  written: [ref],
  world: worldOfGroups(object),
  worlds: groupArbitrary.map((random) => worldOfGroups(random)),
  weights: [10, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  faults: faultsIn,
  settle: (world) => world,
  refuse: null,
  splits: splitsBy([reading]),
  foreign: foreignBy([reading]),
  inserts: [
    insertEntries,
    (one) => withSpec(one, { backends: [service('new', 'new'), ...asArray(specOf(one)['backends'])] }),
    (one) => withSpec(one, { routes: [{ path: '/new', backends: [to('search')] }, ...asArray(specOf(one)['routes'])] }),
  ],
  revert: (_object, start) => start,
  broken,
  restores: true,
  testsGeneration: true,
});

routerConformance({
  ...fixtureOf('RouteGroup with one default backend', group({ defaultBackends: [to('app')] })),
  oneBackend,
});
routerConformance(
  fixtureOf(
    'RouteGroup with routes of their own',
    group({
      defaultBackends: [to('app', 4), to('search', 1)],
      routes: [
        { pathSubtree: '/', filters: ['setRequestHeader("x", "y")'] },
        { pathSubtree: '/admin', methods: ['GET'], backends: [to('admin')] },
        { pathSubtree: '/both', backends: [to('app'), to('admin'), to('search')] },
        { path: '/gone', backends: [to('gone')] },
      ],
    }),
  ),
);
