import fc from 'fast-check';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { skipperRouter } from '../../../src/routers/skipper/skipper.ts';
import { asRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import {
  annotated,
  backendOf,
  ingressOf,
  ingressRef,
  ingressRules,
  jsonIn,
  parsed,
  pathsOf,
  pathTo,
  serviceOf,
} from './ingresses.ts';
import { foreignBy, type Reading, splitsBy, without, withSpec, worldWith } from './lists.ts';
import { targetOf } from './routes.ts';

const WEIGHTS_ANNOTATION = 'zalando.org/backend-weights';

/** Reads the weights as Skipper does. A missing weight is 0, and traffic is split evenly if all weights are 0. */
const readWeightedBackends = (object: KubeObject, paths: readonly unknown[]) => {
  const weights = jsonIn(object, WEIGHTS_ANNOTATION);
  const counts = paths.map((path) => Number(weights[serviceOf(path)] ?? 0));
  const isEven = counts.every((count) => count === 0);
  return paths.map((path, index) => ({
    name: serviceOf(path),
    weight: isEven ? 1 : (counts[index] ?? 0),
    rest: path,
  }));
};

const groupEntriesByPath = (rule: unknown): readonly (readonly unknown[])[] => {
  const paths = pathsOf(rule);
  const texts = [...new Set(paths.map((path) => asRecord(path)['path']))];
  return texts.map((text) => paths.filter((path) => asRecord(path)['path'] === text));
};

const backendReader: Reading = {
  kind: 'Ingress',
  lists: (object) =>
    ingressRules(object).flatMap((rule) =>
      groupEntriesByPath(rule).map((group) => readWeightedBackends(object, group)),
    ),
  blank: (object) => ({
    ...object,
    metadata: { ...object.metadata, annotations: without(object.metadata.annotations, [WEIGHTS_ANNOTATION]) },
    spec: {
      ...asRecord(object['spec']),
      // The other Services' paths must keep their order, wherever the canary's paths are inserted.
      rules: ingressRules(object).map((rule) => ({
        ...asRecord(rule),
        http: pathsOf(rule).filter((path) => serviceOf(path) !== 'checkout-canary'),
      })),
    },
  }),
};

const withBackendWeights = (
  object: KubeObject,
  weights: Readonly<Record<string, unknown>>,
  indent?: number,
): KubeObject => annotated(object, { [WEIGHTS_ANNOTATION]: JSON.stringify(weights, null, indent) });
const buildSnapshot = worldWith('ingresses');
const stableOnlyIngress = ingressOf([{ host: 'shop.example', paths: [pathTo('checkout')] }]);

const namesArbitrary = fc.uniqueArray(fc.constantFrom('search', 'legacy', 'checkout-v2'), { maxLength: 3 });
/** Generates Ingress paths that route to other Services, to stable, or to both. */
const pathsArbitrary = fc
  .array(fc.tuple(fc.boolean(), namesArbitrary, fc.nat({ max: 3 })), { maxLength: 3 })
  .map((groups) =>
    groups.flatMap(([hasStable, names, stableIndex], index) => {
      const entries = hasStable ? [...names.slice(0, stableIndex), 'checkout', ...names.slice(stableIndex)] : names;
      return entries.map((name) => pathTo(name, `/${index}`));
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
    const object = ingressOf([
      { host: 'shop.example', paths: [pathTo('checkout')] },
      ...rules.map((paths) => ({ paths })),
    ]);
    return weights === null ? object : withBackendWeights(object, weights, indent);
  });

const invalidRouteCases: RouterFixture['broken'] = [
  wrong('an Ingress that does not exist', worldOf([]), 'route-missing'),
  wrong(
    'an Ingress that leads elsewhere',
    buildSnapshot(ingressOf([{ paths: [pathTo('search')] }])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'weights that are no JSON',
    buildSnapshot(annotated(stableOnlyIngress, { [WEIGHTS_ANNOTATION]: 'checkout=1' })),
    'route-unreadable',
    /zalando\.org\/backend-weights.*JSON/,
  ),
  wrong(
    'a weight that is no whole number',
    buildSnapshot(withBackendWeights(stableOnlyIngress, { checkout: 99.5 })),
    'route-unreadable',
    /weight.*checkout/,
  ),
  wrong(
    'weights of a monstrous length',
    buildSnapshot(annotated(stableOnlyIngress, { [WEIGHTS_ANNOTATION]: `{"checkout": 1${' '.repeat(4000)}}` })),
    'route-unreadable',
    /4000/,
  ),
  wrong(
    'a Traffic predicate',
    buildSnapshot(
      annotated(stableOnlyIngress, {
        'zalando.org/skipper-predicate': 'Header("x", "y") && Traffic(0.5, "group", "a")',
      }),
    ),
    'skipper-traffic-predicate',
    /zalando\.org\/skipper-predicate.*Traffic\(\)/,
  ),
  wrong(
    'a path that names a Service twice',
    buildSnapshot(ingressOf([{ paths: [pathTo('checkout'), pathTo('checkout', '/', 81)] }])),
    'route-unreadable',
    /spec\.rules\[0\]\.http\.paths\[\/\].*Service checkout/,
  ),
  wrong(
    'a stable Service of weight 0',
    buildSnapshot(withBackendWeights(ingressOf([{ paths: [pathTo('checkout'), pathTo('search')] }]), { search: 1 })),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'an Ingress that names the canary already',
    buildSnapshot(ingressOf([{ paths: [pathTo('checkout'), pathTo('checkout-canary')] }])),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'stable as the default backend',
    buildSnapshot(ingressOf([{ paths: [pathTo('checkout')] }], { defaultBackend: backendOf('checkout') })),
    'route-default-backend',
    /spec\.defaultBackend.*Service checkout/,
  ),
];

const withPrependedPath = (object: KubeObject, path: unknown): KubeObject =>
  withSpec(object, {
    rules: ingressRules(object).map((rule) => ({ ...asRecord(rule), http: { paths: [path, ...pathsOf(rule)] } })),
  });

const SKIPPER_SOURCE = 'github.com/zalando/skipper at v0.27.65';
/**
 * Ingress annotations apply to all paths. Filters that Skipper itself configures per Service name are the exception,
 * but no object shows them.
 */
const ingressLevelSetting: Fares = {
  how: 'not touched',
  source: `${SKIPPER_SOURCE}, dataclients/kubernetes/ingressv1.go (addEndpointsRuleV1): annotations, for all paths of the Ingress`,
};
const oneBackend: OneBackend = {
  authentication: ingressLevelSetting,
  rewrites: ingressLevelSetting,
  stickiness: {
    how: 'warned of',
    source: `${SKIPPER_SOURCE}, dataclients/kubernetes/traffic.go: a route is drawn for each request`,
    world: buildSnapshot(annotated(stableOnlyIngress, { 'zalando.org/skipper-loadbalancer': 'consistentHash' })),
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
  target: targetOf([ingressRef()], { router: 'skipper' }),
  written: [ingressRef()],
  world: buildSnapshot(object),
  worlds: ingressArbitrary.map((random) => buildSnapshot(random)),
  weights: [10, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // Skipper ignores an annotation that is not an object of numbers: github.com/zalando/skipper 0.16.0,
  // dataclients/kubernetes/ingress.go.
  faults: (ingress) =>
    Object.entries(parsed(ingress.metadata.annotations?.[WEIGHTS_ANNOTATION] ?? '{}'))
      .filter(([, weight]) => typeof weight !== 'number')
      .map(([name]) => `the weight of ${name} is no number`),
  settle: (snapshot: World) => snapshot,
  refuse: null,
  splits: splitsBy([backendReader]),
  foreign: foreignBy([backendReader]),
  inserts: [
    (ingress) => withPrependedPath(ingress, pathTo('new', '/new')),
    (ingress) =>
      withBackendWeights(withPrependedPath(ingress, pathTo('new', '/new')), {
        ...jsonIn(ingress, WEIGHTS_ANNOTATION),
        new: 1,
      }),
  ],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
  wholeText: true,
});

routerConformance({ ...buildFixture('Ingress with one path', stableOnlyIngress), oneBackend });
routerConformance(
  buildFixture(
    'Ingress with weights over several lines, and several paths',
    withBackendWeights(
      ingressOf([
        {
          host: 'shop.example',
          paths: [pathTo('checkout', '/pay'), pathTo('search'), pathTo('checkout', '/'), pathTo('legacy', '/old')],
        },
        { host: 'api.example', paths: [pathTo('checkout'), pathTo('search', '/search')] },
      ]),
      { checkout: 3, search: 7, elsewhere: 0.25 },
      2,
    ),
  ),
);
routerConformance(
  buildFixture('Ingress with an even split', ingressOf([{ paths: [pathTo('checkout'), pathTo('search')] }])),
);
