import * as fc from 'fast-check';
import { skipperRouter } from '../../../../src/adapters/routers/skipper/skipper.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import {
  buildIngressBackend,
  buildIngressPath,
  buildIngressRef,
  buildIngressWithRules,
  getIngressRulePaths,
  getIngressRules,
  getPathServiceName,
  parseJsonLeniently,
  readJsonAnnotation,
  withIngressAnnotations,
} from './ingresses.ts';
import { buildRouterTarget } from './routes.ts';
import {
  type BackendListReader,
  createSnapshotBuilder,
  createSplitReader,
  createUnownedFieldsReader,
  omitAnnotationKeys,
  withSpecFields,
} from './weighted-backends.ts';

const WEIGHTS_ANNOTATION = 'zalando.org/backend-weights';

/** Reads the weights as Skipper does. A missing weight is 0, and traffic is split evenly if all weights are 0. */
const readWeightedBackends = (object: KubeObject, paths: readonly unknown[]) => {
  const weights = readJsonAnnotation(object, WEIGHTS_ANNOTATION);
  const counts = paths.map((path) => Number(weights[getPathServiceName(path)] ?? 0));
  const isEven = counts.every((count) => count === 0);
  return paths.map((path, index) => ({
    name: getPathServiceName(path),
    weight: isEven ? 1 : (counts[index] ?? 0),
    rest: path,
  }));
};

const groupEntriesByPath = (rule: unknown): readonly (readonly unknown[])[] => {
  const paths = getIngressRulePaths(rule);
  const texts = [...new Set(paths.map((path) => asRecord(path)['path']))];
  return texts.map((text) => paths.filter((path) => asRecord(path)['path'] === text));
};

const backendReader: BackendListReader = {
  kind: 'Ingress',
  lists: (object) =>
    getIngressRules(object).flatMap((rule) =>
      groupEntriesByPath(rule).map((group) => readWeightedBackends(object, group)),
    ),
  blank: (object) => ({
    ...object,
    metadata: {
      ...object.metadata,
      annotations: omitAnnotationKeys(object.metadata.annotations, [WEIGHTS_ANNOTATION]),
    },
    spec: {
      ...asRecord(object['spec']),
      // The other Services' paths must keep their order, wherever the canary's paths are inserted.
      rules: getIngressRules(object).map((rule) => ({
        ...asRecord(rule),
        http: getIngressRulePaths(rule).filter((path) => getPathServiceName(path) !== 'checkout-canary'),
      })),
    },
  }),
};

const withBackendWeights = (
  object: KubeObject,
  weights: Readonly<Record<string, unknown>>,
  indent?: number,
): KubeObject => withIngressAnnotations(object, { [WEIGHTS_ANNOTATION]: JSON.stringify(weights, null, indent) });
const buildSnapshot = createSnapshotBuilder('ingresses');
const stableOnlyIngress = buildIngressWithRules([{ host: 'shop.example', paths: [buildIngressPath('checkout')] }]);

const namesArbitrary = fc.uniqueArray(fc.constantFrom('search', 'legacy', 'checkout-v2'), { maxLength: 3 });
/** Generates Ingress paths that route to other Services, to stable, or to both. */
const pathsArbitrary = fc
  .array(fc.tuple(fc.boolean(), namesArbitrary, fc.nat({ max: 3 })), { maxLength: 3 })
  .map((groups) =>
    groups.flatMap(([hasStable, names, stableIndex], index) => {
      const entries = hasStable ? [...names.slice(0, stableIndex), 'checkout', ...names.slice(stableIndex)] : names;
      return entries.map((name) => buildIngressPath(name, `/${index}`));
    }),
  );
const weightsArbitrary = fc.record({
  checkout: fc.integer({ min: 1, max: 900 }),
  search: fc.integer({ min: 0, max: 900 }),
  legacy: fc.integer({ min: 0, max: 900 }),
});
const ingressArbitrary = fc
  .tuple(fc.array(pathsArbitrary, { maxLength: 2 }), fc.option(weightsArbitrary, { nil: null }), fc.constantFrom(0, 1))
  .map(([rules, weights, indent]) => {
    const object = buildIngressWithRules([
      { host: 'shop.example', paths: [buildIngressPath('checkout')] },
      ...rules.map((paths) => ({ paths })),
    ]);
    return weights === null ? object : withBackendWeights(object, weights, indent);
  });

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase('an Ingress that does not exist', createClusterSnapshot([]), 'route-missing'),
  buildInvalidRouteCase(
    'an Ingress that routes to another Service',
    buildSnapshot(buildIngressWithRules([{ paths: [buildIngressPath('search')] }])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'weights that are not JSON',
    buildSnapshot(withIngressAnnotations(stableOnlyIngress, { [WEIGHTS_ANNOTATION]: 'checkout=1' })),
    'route-unreadable',
    /zalando\.org\/backend-weights.*JSON/,
  ),
  buildInvalidRouteCase(
    'a weight that is not an integer',
    buildSnapshot(withBackendWeights(stableOnlyIngress, { checkout: 99.5 })),
    'route-unreadable',
    /weight.*checkout/,
  ),
  buildInvalidRouteCase(
    'an oversized weights annotation',
    buildSnapshot(
      withIngressAnnotations(stableOnlyIngress, { [WEIGHTS_ANNOTATION]: `{"checkout": 1${' '.repeat(4000)}}` }),
    ),
    'route-unreadable',
    /4000/,
  ),
  buildInvalidRouteCase(
    'a Traffic predicate',
    buildSnapshot(
      withIngressAnnotations(stableOnlyIngress, {
        'zalando.org/skipper-predicate': 'Header("x", "y") && Traffic(0.5, "group", "a")',
      }),
    ),
    'skipper-traffic-predicate',
    /zalando\.org\/skipper-predicate.*Traffic\(\)/,
  ),
  buildInvalidRouteCase(
    'a path that names a Service twice',
    buildSnapshot(
      buildIngressWithRules([{ paths: [buildIngressPath('checkout'), buildIngressPath('checkout', '/', 81)] }]),
    ),
    'route-unreadable',
    /spec\.rules\[0\]\.http\.paths\[\/\].*Service checkout/,
  ),
  buildInvalidRouteCase(
    'a stable Service of weight 0',
    buildSnapshot(
      withBackendWeights(
        buildIngressWithRules([{ paths: [buildIngressPath('checkout'), buildIngressPath('search')] }]),
        { search: 1 },
      ),
    ),
    'route-already-split',
    /Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'an Ingress that already has the canary backend',
    buildSnapshot(
      buildIngressWithRules([{ paths: [buildIngressPath('checkout'), buildIngressPath('checkout-canary')] }]),
    ),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'stable as the default backend',
    buildSnapshot(
      buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }], {
        defaultBackend: buildIngressBackend('checkout'),
      }),
    ),
    'route-default-backend',
    /spec\.defaultBackend.*Service checkout/,
  ),
];

const withPrependedPath = (object: KubeObject, path: unknown): KubeObject =>
  withSpecFields(object, {
    rules: getIngressRules(object).map((rule) => ({
      ...asRecord(rule),
      http: { paths: [path, ...getIngressRulePaths(rule)] },
    })),
  });

const SKIPPER_SOURCE = 'github.com/zalando/skipper at v0.27.65';
/**
 * Ingress annotations apply to all paths. Filters that Skipper itself configures per Service name are the exception,
 * but no object shows them.
 */
const ingressLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source: `${SKIPPER_SOURCE}, dataclients/kubernetes/ingressv1.go (addEndpointsRuleV1): annotations, for all paths of the Ingress`,
};
const oneBackend: SecondBackendEffects = {
  authentication: ingressLevelSetting,
  rewrites: ingressLevelSetting,
  stickiness: {
    how: 'warned of',
    source: `${SKIPPER_SOURCE}, dataclients/kubernetes/traffic.go: a route is drawn for each request`,
    world: buildSnapshot(
      withIngressAnnotations(stableOnlyIngress, { 'zalando.org/skipper-loadbalancer': 'consistentHash' }),
    ),
    rule: 'route-pod-affinity',
    data: /consistentHash/,
  },
  'health checks': ingressLevelSetting,
  'TLS to the pods': ingressLevelSetting,
  'timeouts and buffers': ingressLevelSetting,
  retries: ingressLevelSetting,
  'rate limits': ingressLevelSetting,
  'choice of a pod': ingressLevelSetting,
};

const buildFixture = (title: string, object: KubeObject): RouterFixture => ({
  title: `skipper, ${title}`,
  router: skipperRouter,
  target: buildRouterTarget([buildIngressRef()], { router: 'skipper' }),
  written: [buildIngressRef()],
  world: buildSnapshot(object),
  worlds: ingressArbitrary.map((random) => buildSnapshot(random)),
  weights: [10, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // Skipper ignores an annotation that is not an object of numbers: github.com/zalando/skipper 0.16.0,
  // dataclients/kubernetes/ingress.go.
  faults: (ingress) =>
    Object.entries(parseJsonLeniently(ingress.metadata.annotations?.[WEIGHTS_ANNOTATION] ?? '{}'))
      .filter(([, weight]) => typeof weight !== 'number')
      .map(([name]) => `the weight of ${name} is no number`),
  settle: (snapshot: ClusterSnapshot) => snapshot,
  refuse: null,
  splits: createSplitReader([backendReader]),
  foreign: createUnownedFieldsReader([backendReader]),
  inserts: [
    (ingress) => withPrependedPath(ingress, buildIngressPath('new', '/new')),
    (ingress) =>
      withBackendWeights(withPrependedPath(ingress, buildIngressPath('new', '/new')), {
        ...readJsonAnnotation(ingress, WEIGHTS_ANNOTATION),
        new: 1,
      }),
  ],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
  wholeText: true,
});

defineRouterConformanceTests({ ...buildFixture('Ingress with one path', stableOnlyIngress), oneBackend });
defineRouterConformanceTests(
  buildFixture(
    'Ingress with weights over several lines, and several paths',
    withBackendWeights(
      buildIngressWithRules([
        {
          host: 'shop.example',
          paths: [
            buildIngressPath('checkout', '/pay'),
            buildIngressPath('search'),
            buildIngressPath('checkout', '/'),
            buildIngressPath('legacy', '/old'),
          ],
        },
        { host: 'api.example', paths: [buildIngressPath('checkout'), buildIngressPath('search', '/search')] },
      ]),
      { checkout: 3, search: 7, elsewhere: 0.25 },
      2,
    ),
  ),
);
defineRouterConformanceTests(
  buildFixture(
    'Ingress with an even split',
    buildIngressWithRules([{ paths: [buildIngressPath('checkout'), buildIngressPath('search')] }]),
  ),
);
