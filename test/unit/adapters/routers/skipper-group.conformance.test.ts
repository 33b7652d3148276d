import * as fc from 'fast-check';
import { skipperRouter } from '../../../../src/adapters/routers/skipper/skipper.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { createClusterSnapshot } from '../../../conformance/world.ts';
import { listWeightViolations } from './controller-validation.ts';
import { buildRouterTarget } from './routes.ts';
import {
  type BackendListReader,
  buildObjectForRef,
  createSnapshotBuilder,
  createSplitReader,
  createUnownedFieldsReader,
  withSpecFields,
} from './weighted-backends.ts';

const ref: ObjectRef = {
  apiVersion: 'zalando.org/v1',
  kind: 'RouteGroup',
  plural: 'routegroups',
  namespace: 'shop',
  name: 'checkout',
};

const getSpec = (object: KubeObject) => asRecord(object['spec']);
const resolveBackendService = (object: KubeObject, name: unknown): string => {
  const definition = asArray(getSpec(object)['backends'])
    .map(asRecord)
    .find((backend) => backend['name'] === name);
  return String(definition?.['serviceName'] ?? name);
};
const readWeightedBackends = (object: KubeObject, list: unknown) => {
  const entries = asArray(list).map(asRecord);
  const isEven = entries.every(({ weight }) => Number(weight ?? 0) === 0);
  return entries.map(({ weight, backendName, ...rest }) => ({
    name: resolveBackendService(object, backendName),
    weight: isEven ? 1 : Number(weight ?? 0),
    rest: resolveBackendService(object, backendName).startsWith('checkout') ? rest : { backendName, ...rest },
    pair: String(backendName).replace(/-canary$/, ''),
  }));
};

const backendReader: BackendListReader = {
  kind: 'RouteGroup',
  lists: (object) => {
    const { defaultBackends, routes } = getSpec(object);
    return [defaultBackends, ...asArray(routes).map((route) => asRecord(route)['backends'])]
      .filter((list) => asArray(list).length > 0)
      .map((list) => readWeightedBackends(object, list));
  },
  blank: (object) => {
    const { backends, defaultBackends: _default, routes, ...rest } = getSpec(object);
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

const buildServiceBackend = (name: string, serviceName: string, servicePort = 80) => ({
  name,
  type: 'service',
  serviceName,
  servicePort,
});
const buildBackendRef = (backendName: string, weight?: number) => ({
  backendName,
  ...(weight === undefined ? {} : { weight }),
});
const BACKENDS = [
  buildServiceBackend('search', 'search'),
  buildServiceBackend('app', 'checkout'),
  buildServiceBackend('admin', 'checkout', 8080),
  { name: 'gone', type: 'shunt' },
];
const buildRouteGroup = (spec: Readonly<Record<string, unknown>>): KubeObject =>
  buildObjectForRef(ref, { hosts: ['shop.example'], backends: BACKENDS, ...spec });
const buildSnapshot = createSnapshotBuilder('routegroups');

const backendRefsArbitrary = fc
  .tuple(
    fc.constantFrom(['app'], ['admin'], ['app', 'admin']),
    fc.uniqueArray(fc.constantFrom('search', 'gone'), { maxLength: 2 }),
    fc.array(fc.integer({ min: 0, max: 900 }), { minLength: 2, maxLength: 2 }),
    fc.array(fc.integer({ min: 1, max: 900 }), { minLength: 2, maxLength: 2 }),
    fc.nat({ max: 2 }),
    fc.boolean(),
  )
  .map(([stableNames, names, weights, stableWeights, stableIndex, isEven]) => {
    const foreign = names.map((name, index) => buildBackendRef(name, isEven ? undefined : weights[index]));
    const stable = stableNames.map((name, index) => buildBackendRef(name, isEven ? undefined : stableWeights[index]));
    return [...foreign.slice(0, stableIndex), ...stable, ...foreign.slice(stableIndex)];
  });
const groupArbitrary = fc
  .tuple(backendRefsArbitrary, fc.array(fc.option(backendRefsArbitrary, { nil: null }), { maxLength: 3 }))
  .map(([defaultBackends, routes]) =>
    buildRouteGroup({
      defaultBackends,
      routes: [
        ...routes.map((backends, index) => ({ pathSubtree: `/${index}`, ...(backends === null ? {} : { backends }) })),
        { path: '/gone', backends: [buildBackendRef('gone')] },
      ],
    }),
  );

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase('a group that does not exist', createClusterSnapshot([]), 'route-missing'),
  buildInvalidRouteCase(
    'a group that routes to another Service',
    buildSnapshot(buildRouteGroup({ defaultBackends: [buildBackendRef('search')] })),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'definitions that are not a list',
    buildSnapshot(buildRouteGroup({ backends: { app: 1 }, defaultBackends: [buildBackendRef('app')] })),
    'route-unreadable',
    /spec\.backends/,
  ),
  buildInvalidRouteCase(
    'routes that are not a list',
    buildSnapshot(buildRouteGroup({ defaultBackends: [buildBackendRef('app')], routes: 'x' })),
    'route-unreadable',
    /spec\.routes is/,
  ),
  buildInvalidRouteCase(
    'a weight that is not an integer',
    buildSnapshot(
      buildRouteGroup({ routes: [{ backends: [buildBackendRef('app', 0.5), buildBackendRef('search', 1)] }] }),
    ),
    'route-unreadable',
    /spec\.routes\[0\]\.backends/,
  ),
  buildInvalidRouteCase(
    'a stable Service of weight 0',
    buildSnapshot(buildRouteGroup({ defaultBackends: [buildBackendRef('app', 0), buildBackendRef('search', 1)] })),
    'route-already-split',
    /Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'a group that already has the canary backend',
    buildSnapshot(
      buildRouteGroup({
        backends: [...BACKENDS, buildServiceBackend('next', 'checkout-canary')],
        defaultBackends: [buildBackendRef('app', 9), buildBackendRef('next', 1)],
      }),
    ),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'an unused backend definition for the canary',
    buildSnapshot(
      buildRouteGroup({
        backends: [...BACKENDS, buildServiceBackend('next', 'checkout-canary')],
        defaultBackends: [buildBackendRef('app')],
      }),
    ),
    'route-name-conflict',
    /spec\.backends.*next/,
  ),
  buildInvalidRouteCase(
    "another Service's backend definition with the canary's name",
    buildSnapshot(
      buildRouteGroup({
        backends: [...BACKENDS, buildServiceBackend('app-canary', 'search')],
        defaultBackends: [buildBackendRef('app')],
      }),
    ),
    'route-name-conflict',
    /spec\.backends.*app-canary/,
  ),
  buildInvalidRouteCase(
    'a route with a Traffic predicate',
    buildSnapshot(
      buildRouteGroup({ routes: [{ path: '/', predicates: ['Traffic(0.2)'], backends: [buildBackendRef('app')] }] }),
    ),
    'skipper-traffic-predicate',
    /spec\.routes\[0\].*Traffic\(\)/,
  ),
  buildInvalidRouteCase(
    'a route with a Traffic predicate and the default backends',
    buildSnapshot(
      buildRouteGroup({
        defaultBackends: [buildBackendRef('app')],
        routes: [{ path: '/', predicates: ['Traffic(0.2, "c", "A")'] }],
      }),
    ),
    'skipper-traffic-predicate',
    /Traffic\(\)/,
  ),
];

const prependBackendRefs = (object: KubeObject): KubeObject => {
  const { defaultBackends, routes } = getSpec(object);
  return withSpecFields(object, {
    ...(defaultBackends === undefined
      ? {}
      : { defaultBackends: [buildBackendRef('gone', 0), ...asArray(defaultBackends)] }),
    routes: asArray(routes).map((route) => {
      const { backends, ...rest } = asRecord(route);
      return backends === undefined ? rest : { ...rest, backends: [buildBackendRef('gone', 0), ...asArray(backends)] };
    }),
  });
};

const SKIPPER_SOURCE = 'github.com/zalando/skipper at v0.27.65';
const groupLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source: `${SKIPPER_SOURCE}, dataclients/kubernetes/routegroup.go (transformExplicitGroupRoute): filters and annotations of the group`,
};
const buildSnapshotWithAlgorithm = (algorithm: string) =>
  buildSnapshot(
    buildRouteGroup({
      backends: [{ ...buildServiceBackend('app', 'checkout'), algorithm }],
      defaultBackends: [{ backendName: 'app' }],
    }),
  );
const oneBackend: SecondBackendEffects = {
  authentication: groupLevelSetting,
  rewrites: groupLevelSetting,
  stickiness: {
    how: 'warned of',
    source: `${SKIPPER_SOURCE}, dataclients/kubernetes/traffic.go: a route is drawn for each request`,
    world: buildSnapshotWithAlgorithm('consistentHash'),
    rule: 'route-pod-affinity',
    data: /consistentHash.*app/,
  },
  'health checks': groupLevelSetting,
  'TLS to the pods': groupLevelSetting,
  'timeouts and buffers': groupLevelSetting,
  retries: groupLevelSetting,
  'rate limits': groupLevelSetting,
  'choice of a pod': {
    how: 'with each backend',
    source: `${SKIPPER_SOURCE}, dataclients/kubernetes/routegroup.go (applyServiceBackend)`,
    world: buildSnapshotWithAlgorithm('powerOfRandomNChoices'),
    read: (snapshot, name) =>
      [...snapshot.values()]
        .flatMap((object) => asArray(getSpec(object)['backends']).map(asRecord))
        .find(({ serviceName }) => serviceName === name)?.['algorithm'],
  },
};

/**
 * Lists the errors that Skipper reports for a RouteGroup: github.com/zalando/skipper 0.16.0,
 * dataclients/kubernetes/definitions/routegroups.go (validate).
 */
const listControllerErrors = (object: KubeObject): readonly string[] => {
  const { backends, defaultBackends, routes } = getSpec(object);
  const names = asArray(backends).map((backend) => asRecord(backend)['name']);
  const lists = [defaultBackends, ...asArray(routes).map((route) => asRecord(route)['backends'])].map(asArray);
  return [
    ...names.filter((name, index) => names.indexOf(name) !== index).map((name) => `${name} is defined twice`),
    ...lists.flatMap((list) => listWeightViolations(list, { maxWeight: Number.MAX_SAFE_INTEGER })),
    ...lists
      .flat()
      .map((entry) => asRecord(entry)['backendName'])
      .filter((name) => !names.includes(name))
      .map((name) => `${name} is not defined`),
  ];
};

const buildFixture = (title: string, object: KubeObject): RouterFixture => ({
  title: `skipper, ${title}`,
  router: skipperRouter,
  target: buildRouterTarget([ref], { router: 'skipper' }),
  written: [ref],
  world: buildSnapshot(object),
  worlds: groupArbitrary.map((random) => buildSnapshot(random)),
  weights: [10, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  faults: listControllerErrors,
  settle: (snapshot) => snapshot,
  refuse: null,
  splits: createSplitReader([backendReader]),
  foreign: createUnownedFieldsReader([backendReader]),
  inserts: [
    prependBackendRefs,
    (routeGroup) =>
      withSpecFields(routeGroup, {
        backends: [buildServiceBackend('new', 'new'), ...asArray(getSpec(routeGroup)['backends'])],
      }),
    (routeGroup) =>
      withSpecFields(routeGroup, {
        routes: [{ path: '/new', backends: [buildBackendRef('search')] }, ...asArray(getSpec(routeGroup)['routes'])],
      }),
  ],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
});

defineRouterConformanceTests({
  ...buildFixture(
    'RouteGroup with one default backend',
    buildRouteGroup({ defaultBackends: [buildBackendRef('app')] }),
  ),
  oneBackend,
});
defineRouterConformanceTests(
  buildFixture(
    'RouteGroup with routes of their own',
    buildRouteGroup({
      defaultBackends: [buildBackendRef('app', 4), buildBackendRef('search', 1)],
      routes: [
        { pathSubtree: '/', filters: ['setRequestHeader("x", "y")'] },
        { pathSubtree: '/admin', methods: ['GET'], backends: [buildBackendRef('admin')] },
        {
          pathSubtree: '/both',
          backends: [buildBackendRef('app'), buildBackendRef('admin'), buildBackendRef('search')],
        },
        { path: '/gone', backends: [buildBackendRef('gone')] },
      ],
    }),
  ),
);
