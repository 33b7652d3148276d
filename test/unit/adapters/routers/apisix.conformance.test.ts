import * as fc from 'fast-check';
import { apisixRouter } from '../../../../src/adapters/routers/apisix/apisix.ts';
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
  type WeightedBackend,
  withSpecFields,
} from './weighted-backends.ts';

const ROUTE_REF: ObjectRef = {
  apiVersion: 'apisix.apache.org/v2',
  kind: 'ApisixRoute',
  plural: 'apisixroutes',
  namespace: 'shop',
  name: 'checkout',
};

const getHttpRules = (object: KubeObject) => asArray(asRecord(object['spec'])['http']).map(asRecord);
/** APISIX treats a backend without a weight as weight 100. */
const getEffectiveWeight = (weight: unknown): number => (typeof weight === 'number' ? weight : 100);
const readServiceBackend = (entry: unknown): WeightedBackend => {
  const { serviceName, weight, ...rest } = asRecord(entry);
  return { name: String(serviceName), weight: getEffectiveWeight(weight), rest, pair: String(rest['servicePort']) };
};
const readUpstreamBackend = (entry: unknown): WeightedBackend => {
  const { name, weight, ...rest } = asRecord(entry);
  return { name: `ApisixUpstream ${name}`, weight: getEffectiveWeight(weight), rest };
};
const backendReader: BackendListReader = {
  kind: 'ApisixRoute',
  lists: (object) =>
    getHttpRules(object).map(({ backends, upstreams }) => [
      ...asArray(backends).map(readServiceBackend),
      ...asArray(upstreams).map(readUpstreamBackend),
    ]),
  blank: (object) =>
    withSpecFields(object, {
      http: getHttpRules(object).map((rule) => ({ ...rule, backends: null, upstreams: null })),
    }),
};

const buildHttpRule = (index: number, backends: unknown, changes: object = {}) => ({
  name: `rule-${index}`,
  match: { hosts: ['shop.example'], paths: [`/${index}/*`] },
  backends,
  ...changes,
});
const buildApisixRoute = (http: unknown, changes: object = {}): KubeObject =>
  buildObjectForRef(ROUTE_REF, { http, ...changes });
const withStatusCondition = (object: KubeObject, changes: object = {}, type = 'Accepted'): KubeObject => ({
  ...object,
  status: {
    conditions: [{ type, status: 'True', reason: type, observedGeneration: object.metadata.generation, ...changes }],
  },
});
const buildRoutesSnapshot = createSnapshotBuilder('apisixroutes');
const buildAcceptedSnapshot = (http: unknown, changes: object = {}): ClusterSnapshot =>
  buildRoutesSnapshot(withStatusCondition(buildApisixRoute(http, changes)));
const buildBackend = (serviceName: string, weight?: number, servicePort: number | string = 80) => ({
  serviceName,
  servicePort,
  ...(weight === undefined ? {} : { weight }),
});

const weightArbitrary = fc.option(fc.integer({ min: 0, max: 1000 }), { nil: undefined });
const otherBackendArbitrary = fc
  .tuple(fc.constantFrom('search', 'legacy'), fc.constantFrom(80, 'http'), weightArbitrary)
  .map(([name, port, weight]) => buildBackend(name, weight, port));
const ruleArbitrary = fc
  .tuple(
    fc.constantFrom([80], [80, 'grpc']),
    fc.array(fc.option(fc.integer({ min: 1, max: 1000 }), { nil: undefined }), { minLength: 2, maxLength: 2 }),
    fc.array(otherBackendArbitrary, { maxLength: 2 }),
    fc.nat({ max: 2 }),
    fc.option(weightArbitrary, { nil: null }),
  )
  .map(([ports, weights, foreign, stableIndex, upstream]) => ({
    backends: [
      ...foreign.slice(0, stableIndex),
      ...ports.map((port, index) => ({
        ...buildBackend('checkout', weights[index], port),
        resolveGranularity: 'endpoint',
      })),
      ...foreign.slice(stableIndex),
    ],
    ...(upstream === null
      ? {}
      : { upstreams: [{ name: 'outside', ...(upstream === undefined ? {} : { weight: upstream }) }] }),
  }));
const httpArbitrary = fc
  .array(ruleArbitrary, { minLength: 1, maxLength: 3 })
  .map((rules) => [
    buildHttpRule(9, [buildBackend('search', 7)]),
    ...rules.map(({ backends, ...changes }, index) => buildHttpRule(index, backends, changes)),
  ]);

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase('a route that does not exist', createClusterSnapshot([]), 'route-missing'),
  buildInvalidRouteCase(
    'a route that routes to another Service',
    buildAcceptedSnapshot([buildHttpRule(0, [buildBackend('search')])]),
    'route-no-stable-backend',
  ),
  buildInvalidRouteCase(
    'a route whose rules are not a list',
    buildAcceptedSnapshot('x'),
    'route-unreadable',
    /spec\.http is/,
  ),
  buildInvalidRouteCase(
    'a rule that is not an object',
    buildAcceptedSnapshot([7]),
    'route-unreadable',
    /spec\.http\[0\].*rule/,
  ),
  buildInvalidRouteCase(
    'a rule whose backends are not a list',
    buildAcceptedSnapshot([buildHttpRule(0, {})]),
    'route-unreadable',
    /spec\.http\[0\]\.backends/,
  ),
  buildInvalidRouteCase(
    'a rule whose upstreams are not a list',
    buildAcceptedSnapshot([buildHttpRule(0, [], { upstreams: [{}] })]),
    'route-unreadable',
    /spec\.http\[0\]\.upstreams/,
  ),
  buildInvalidRouteCase(
    'a rule with one backend in the old form',
    buildAcceptedSnapshot([{ name: 'a', backend: buildBackend('checkout') }]),
    'route-unreadable',
    /spec\.http\[0\]\.backend .*`backends`/,
  ),
  buildInvalidRouteCase(
    'a weight that is not an integer',
    buildAcceptedSnapshot([buildHttpRule(0, [buildBackend('checkout', 0.5)])]),
    'route-unreadable',
    /integer/,
  ),
  buildInvalidRouteCase(
    'a backend with a subset',
    buildAcceptedSnapshot([buildHttpRule(0, [{ ...buildBackend('checkout'), subset: 'v1' }])]),
    'apisix-subset',
  ),
  buildInvalidRouteCase(
    'a route whose stable Service has weight 0',
    buildAcceptedSnapshot([buildHttpRule(0, [buildBackend('checkout', 0), buildBackend('b')])]),
    'route-already-split',
    /Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'a route that already has the canary backend',
    buildAcceptedSnapshot([buildHttpRule(0, [buildBackend('checkout'), buildBackend('checkout-canary')])]),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'a route that the controller rejects',
    buildRoutesSnapshot(
      withStatusCondition(buildApisixRoute([buildHttpRule(0, [buildBackend('checkout')])]), {
        status: 'False',
        reason: 'InvalidSpec',
        message: 'no',
      }),
    ),
    'route-not-accepted',
    /InvalidSpec/,
  ),
];

const prependBackend = (object: KubeObject): KubeObject =>
  withSpecFields(object, {
    http: getHttpRules(object).map((httpRule) => ({
      ...httpRule,
      backends: [buildBackend('new', 0), ...asArray(httpRule['backends'])],
    })),
  });
const prependRule = (object: KubeObject): KubeObject =>
  withSpecFields(object, { http: [buildHttpRule(7, [buildBackend('search', 2)]), ...getHttpRules(object)] });

const CONTROLLER_SOURCE = 'github.com/apache/apisix-ingress-controller at d510f66, internal/adc/translator';
const buildSnapshotWithUpstreams = (spec: object, ...names: readonly string[]): ClusterSnapshot => {
  const type = { ...ROUTE_REF, kind: 'ApisixUpstream', plural: 'apisixupstreams' };
  const upstreams = names.map((name) => ({
    ref: { ...type, name },
    object: buildObjectForRef({ ...type, name }, spec),
  }));
  return new Map([
    ...buildAcceptedSnapshot([buildHttpRule(0, [buildBackend('checkout')])]),
    ...createClusterSnapshot(upstreams),
  ]);
};
const routeLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source: `${CONTROLLER_SOURCE}/apisixroute.go (buildRoute): plugins and timeout of the rule, for all of its backends`,
};
/**
 * A setting in stable's ApisixUpstream is rejected unless the canary has an ApisixUpstream too, which `copy` can
 * create.
 */
const buildUpstreamSetting = (spec: object): SecondBackendEffect => ({
  how: 'refused',
  source: `${CONTROLLER_SOURCE}/apisixupstream.go (translateApisixUpstreamConfig): by the name of the Service`,
  world: buildSnapshotWithUpstreams(spec, 'checkout'),
  rule: 'apisix-upstream-mismatch',
});
const oneBackend: SecondBackendEffects = {
  authentication: routeLevelSetting,
  rewrites: routeLevelSetting,
  stickiness: {
    how: 'warned of',
    source:
      'github.com/apache/apisix at f519a0f, apisix/plugins/traffic-split.lua: an upstream is drawn for each request',
    world: buildSnapshotWithUpstreams(
      { loadbalancer: { type: 'chash', key: 'remote_addr' } },
      'checkout',
      'checkout-canary',
    ),
    rule: 'route-pod-affinity',
  },
  'health checks': buildUpstreamSetting({ healthCheck: { active: { type: 'http' } } }),
  'TLS to the pods': buildUpstreamSetting({ scheme: 'https' }),
  'timeouts and buffers': buildUpstreamSetting({ timeout: { read: '5s' } }),
  retries: buildUpstreamSetting({ retries: 2 }),
  'rate limits': routeLevelSetting,
  'choice of a pod': buildUpstreamSetting({ loadbalancer: { type: 'ewma' } }),
};

const buildFixture = (title: string, http: readonly unknown[], condition = 'Accepted'): RouterFixture => ({
  title: `apisix, ${title}`,
  router: apisixRouter,
  target: buildRouterTarget([ROUTE_REF], { router: 'apisix' }),
  written: [ROUTE_REF],
  world: mapSnapshotObjects(buildAcceptedSnapshot(http), (object) => withStatusCondition(object, {}, condition)),
  worlds: httpArbitrary.map((random) => buildAcceptedSnapshot(random, { ingressClassName: 'apisix' })),
  weights: [10, 50, 100, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // The CRD requires an integer weight: github.com/argoproj/argo-rollouts 1.9.1, test/e2e/crds/apisix.yaml.
  faults: (object) =>
    getHttpRules(object).flatMap(({ backends, upstreams }) =>
      [backends, upstreams].flatMap((list) =>
        listWeightViolations(asArray(list), { maxWeight: Number.MAX_SAFE_INTEGER }),
      ),
    ),
  settle: (snapshot) => mapSnapshotObjects(snapshot, (object) => withStatusCondition(object, {}, condition)),
  refuse: {
    world: (snapshot) =>
      mapSnapshotObjects(snapshot, (object) => withStatusCondition(object, { status: 'False' }, condition)),
    code: 'route-not-accepted',
  },
  splits: createSplitReader([backendReader]),
  foreign: createUnownedFieldsReader([backendReader]),
  inserts: [prependBackend, prependRule],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
});

defineRouterConformanceTests({
  ...buildFixture('one rule with one backend', [buildHttpRule(0, [buildBackend('checkout')])]),
  oneBackend,
});
defineRouterConformanceTests(
  buildFixture(
    'other backends, ports and an upstream, with a controller before version 2',
    [
      buildHttpRule(0, [
        buildBackend('search', 3),
        { ...buildBackend('checkout', 7, 'http'), resolveGranularity: 'service' },
      ]),
      buildHttpRule(1, [buildBackend('checkout'), buildBackend('checkout', 30, 8080)], {
        upstreams: [{ name: 'outside' }],
      }),
      buildHttpRule(2, [buildBackend('search')]),
    ],
    'ResourcesAvailable',
  ),
);
