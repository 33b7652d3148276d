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

const WEIGHTS = 'zalando.org/backend-weights';

/** Skipper's own arithmetic: an absent weight is 0, and where all are 0 each gets the same. */
const split = (object: KubeObject, paths: readonly unknown[]) => {
  const weights = jsonIn(object, WEIGHTS);
  const counts = paths.map((path) => Number(weights[serviceOf(path)] ?? 0));
  const isEven = counts.every((count) => count === 0);
  return paths.map((path, index) => ({
    name: serviceOf(path),
    weight: isEven ? 1 : (counts[index] ?? 0),
    rest: path,
  }));
};

const groupsOf = (rule: unknown): readonly (readonly unknown[])[] => {
  const paths = pathsOf(rule);
  const texts = [...new Set(paths.map((path) => asRecord(path)['path']))];
  return texts.map((text) => paths.filter((path) => asRecord(path)['path'] === text));
};

const reading: Reading = {
  kind: 'Ingress',
  lists: (object) => ingressRules(object).flatMap((rule) => groupsOf(rule).map((group) => split(object, group))),
  blank: (object) => ({
    ...object,
    metadata: { ...object.metadata, annotations: without(object.metadata.annotations, [WEIGHTS]) },
    spec: {
      ...asRecord(object['spec']),
      // Others stay in their order, whatever is between them.
      rules: ingressRules(object).map((rule) => ({
        ...asRecord(rule),
        http: pathsOf(rule).filter((path) => serviceOf(path) !== 'checkout-canary'),
      })),
    },
  }),
};

const weighted = (object: KubeObject, weights: Readonly<Record<string, unknown>>, indent?: number): KubeObject =>
  annotated(object, { [WEIGHTS]: JSON.stringify(weights, null, indent) });
const worldOfIngresses = worldWith('ingresses');
const alone = ingressOf([{ host: 'shop.example', paths: [pathTo('checkout')] }]);

const namesArbitrary = fc.uniqueArray(fc.constantFrom('search', 'legacy', 'checkout-v2'), { maxLength: 3 });
/** Some paths, each with stable or without, and others beside it. */
const pathsArbitrary = fc
  .array(fc.tuple(fc.boolean(), namesArbitrary, fc.nat({ max: 3 })), { maxLength: 3 })
  .map((groups) =>
    groups.flatMap(([isOurs, names, at], index) => {
      const entries = isOurs ? [...names.slice(0, at), 'checkout', ...names.slice(at)] : names;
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
    return weights === null ? object : weighted(object, weights, indent);
  });

const broken: RouterFixture['broken'] = [
  wrong('an Ingress that does not exist', worldOf([]), 'route-missing'),
  wrong(
    'an Ingress that leads elsewhere',
    worldOfIngresses(ingressOf([{ paths: [pathTo('search')] }])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'weights that are no JSON',
    worldOfIngresses(annotated(alone, { [WEIGHTS]: 'checkout=1' })),
    'route-unreadable',
    /zalando\.org\/backend-weights.*JSON/,
  ),
  wrong(
    'a weight that is no whole number',
    worldOfIngresses(weighted(alone, { checkout: 99.5 })),
    'route-unreadable',
    /weight.*checkout/,
  ),
  wrong(
    'weights of a monstrous length',
    worldOfIngresses(annotated(alone, { [WEIGHTS]: `{"checkout": 1${' '.repeat(4000)}}` })),
    'route-unreadable',
    /4000/,
  ),
  wrong(
    'a Traffic predicate',
    worldOfIngresses(
      annotated(alone, { 'zalando.org/skipper-predicate': 'Header("x", "y") && Traffic(0.5, "group", "a")' }),
    ),
    'skipper-traffic-predicate',
    /zalando\.org\/skipper-predicate.*Traffic\(\)/,
  ),
  wrong(
    'a path that names a Service twice',
    worldOfIngresses(ingressOf([{ paths: [pathTo('checkout'), pathTo('checkout', '/', 81)] }])),
    'route-unreadable',
    /spec\.rules\[0\]\.http\.paths\[\/\].*Service checkout/,
  ),
  wrong(
    'a stable Service of weight 0',
    worldOfIngresses(weighted(ingressOf([{ paths: [pathTo('checkout'), pathTo('search')] }]), { search: 1 })),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'an Ingress that names the canary already',
    worldOfIngresses(ingressOf([{ paths: [pathTo('checkout'), pathTo('checkout-canary')] }])),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'stable as the default backend',
    worldOfIngresses(ingressOf([{ paths: [pathTo('checkout')] }], { defaultBackend: backendOf('checkout') })),
    'route-default-backend',
    /spec\.defaultBackend.*Service checkout/,
  ),
];

const withFirst = (object: KubeObject, path: unknown): KubeObject =>
  withSpec(object, {
    rules: ingressRules(object).map((rule) => ({ ...asRecord(rule), http: { paths: [path, ...pathsOf(rule)] } })),
  });

const SKIPPER = 'github.com/zalando/skipper at v0.27.65';
/** But for filters that Skipper itself has for a Service by its name: no object shows them. */
const ofIngress: Fares = {
  how: 'not touched',
  source: `${SKIPPER}, dataclients/kubernetes/ingressv1.go (addEndpointsRuleV1): annotations, for all paths of the Ingress`,
};
const oneBackend: OneBackend = {
  authentication: ofIngress,
  rewrites: ofIngress,
  stickiness: {
    how: 'warned of',
    source: `${SKIPPER}, dataclients/kubernetes/traffic.go: a route is drawn for each request`,
    world: worldOfIngresses(annotated(alone, { 'zalando.org/skipper-loadbalancer': 'consistentHash' })),
    rule: 'route-pod-affinity',
    data: /consistentHash/,
  },
  'health checks': ofIngress,
  'TLS to the pods': ofIngress,
  'timeouts and buffers': ofIngress,
  retries: ofIngress,
  'rate limits': ofIngress,
  'choice of a pod': ofIngress,
};

const fixtureOf = (title: string, object: KubeObject): RouterFixture => ({
  title: `skipper, ${title}`,
  router: skipperRouter,
  target: targetOf([ingressRef()], { router: 'skipper' }),
  written: [ingressRef()],
  world: worldOfIngresses(object),
  worlds: ingressArbitrary.map((random) => worldOfIngresses(random)),
  weights: [10, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // A text that is no object of numbers is left out: github.com/zalando/skipper 0.16.0, dataclients/kubernetes/ingress.go.
  faults: (one) =>
    Object.entries(parsed(one.metadata.annotations?.[WEIGHTS] ?? '{}'))
      .filter(([, weight]) => typeof weight !== 'number')
      .map(([name]) => `the weight of ${name} is no number`),
  settle: (world: World) => world,
  refuse: null,
  splits: splitsBy([reading]),
  foreign: foreignBy([reading]),
  inserts: [
    (one) => withFirst(one, pathTo('new', '/new')),
    (one) => weighted(withFirst(one, pathTo('new', '/new')), { ...jsonIn(one, WEIGHTS), new: 1 }),
  ],
  revert: (_object, start) => start,
  broken,
  restores: true,
  testsGeneration: true,
  wholeText: true,
});

routerConformance({ ...fixtureOf('Ingress with one path', alone), oneBackend });
routerConformance(
  fixtureOf(
    'Ingress with weights over several lines, and several paths',
    weighted(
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
  fixtureOf('Ingress with an even split', ingressOf([{ paths: [pathTo('checkout'), pathTo('search')] }])),
);
