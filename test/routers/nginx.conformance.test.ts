import fc from 'fast-check';
import type { KubeObject } from '../../src/kube/objects/objects.ts';
import { nginx } from '../../src/routers/nginx/nginx.ts';
import { routerConformance } from '../conformance/router.ts';
import type { RouterFixture } from '../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../conformance/router-one-backend.ts';
import { type World, worldOf } from '../conformance/world.ts';
import {
  faultsIn,
  ingress,
  ingressOf,
  ingressWorld,
  NGINX,
  path,
  rule,
  splitsOf,
  untouched,
} from './nginx-ingresses.ts';
import { targetOf } from './routes.ts';

const weights = [10, 50, 100, 500, 1250, 2000, 3330, 5000, 8000, 9990, 10_000];
const simple = ingressOf(ingress(), [rule('shop.example', path('checkout'))]);

const otherPath = fc
  .tuple(fc.constantFrom('search', 'legacy', 'checkout-v2'), fc.constantFrom('/s', '/l', '/checkout'))
  .map(([service, value]) => path(service, value));
const ourPath = fc
  .tuple(
    fc.constantFrom('/', '/pay', '/pay/(.*)'),
    fc.constantFrom({ number: 80 }, { name: 'http' }),
    fc.constantFrom('Prefix', 'Exact', 'ImplementationSpecific'),
  )
  .map(([value, port, type]) => path('checkout', value, port, type));
const rules = fc
  .tuple(
    fc.uniqueArray(fc.constantFrom('a.example', 'b.example', '*.c.example', null), { minLength: 1, maxLength: 3 }),
    ourPath,
    fc.array(otherPath, { maxLength: 3 }),
    fc.boolean(),
  )
  .map(([hosts, ours, others, isFirst]) => [
    ...hosts.map((host) => rule(host, ...(isFirst ? [ours, ...others] : [...others, ours]))),
    rule('d.example', path('search')),
    { host: 'e.example' },
  ]);
const worlds = fc
  .tuple(
    rules,
    fc.constantFrom(undefined, { 'cert-manager.io/cluster-issuer': 'le', [`${NGINX}proxy-body-size`]: '8m' }),
    fc.constantFrom({}, { tls: [{ hosts: ['a.example'], secretName: 'a' }] }, { ingressClassName: 'nginx-internal' }),
  )
  .map(([list, annotations, spec]) =>
    ingressWorld(ingressOf(ingress(), list, { spec, ...(annotations === undefined ? {} : { annotations }) })),
  );

const one = (object: KubeObject) => ingressWorld(object);
const of = (list: readonly unknown[], more: Parameters<typeof ingressOf>[2] = {}) =>
  one(ingressOf(ingress(), list, more));
const ours = [rule('shop.example', path('checkout'))];

const broken: RouterFixture['broken'] = [
  {
    name: 'an Ingress that does not exist',
    world: worldOf([]),
    code: 'route-not-found',
    message: /Ingress shop\/checkout does not exist/,
  },
  {
    name: 'an Ingress that leads elsewhere',
    world: of([rule('shop.example', path('search'))]),
    code: 'route-not-found',
    message: /no rule that leads to Service checkout/,
  },
  {
    name: 'an Ingress whose rules are no list',
    world: of([], { spec: { rules: { a: 1 } } }),
    code: 'route-unsupported',
    message: /spec\.rules is not a list/,
  },
  {
    name: 'a rule whose paths are no list',
    world: of([{ http: { paths: 'x' } }]),
    code: 'route-unsupported',
    message: /spec\.rules\[0\]\.http\.paths is not a list/,
  },
  {
    name: 'an Ingress that is a canary itself',
    world: of(ours, { annotations: { [`${NGINX}canary`]: 'true' } }),
    code: 'route-unsupported',
    message: /is a canary Ingress itself/,
  },
  {
    name: 'a rule that has a canary already',
    world: ingressWorld(
      simple,
      ingressOf(ingress('beta'), [rule('shop.example', path('beta'))], { annotations: { [`${NGINX}canary`]: 'true' } }),
    ),
    code: 'route-unsupported',
    message: /Ingress beta is a canary of shop\.example\/ already/,
  },
  {
    name: 'a default backend that leads to stable',
    world: of(ours, { spec: { defaultBackend: { service: { name: 'checkout', port: { number: 80 } } } } }),
    code: 'route-unsupported',
    message: /its default backend leads to Service checkout/,
  },
  {
    name: 'a rule without a path',
    world: of([rule('shop.example', path('checkout', ''))]),
    code: 'route-unsupported',
    message: /the rule of shop\.example has no path/,
  },
  {
    name: 'TLS that is passed through',
    world: of(ours, { annotations: { [`${NGINX}ssl-passthrough`]: 'true' } }),
    code: 'route-unsupported',
    message: /passes TLS through/,
  },
  {
    name: 'the class of another controller',
    world: of(ours, { spec: { ingressClassName: 'traefik' } }),
    code: 'route-unsupported',
    message: /is of class traefik, whose controller does not read canary annotations/,
  },
  {
    name: "an Ingress of F5's controller",
    world: of(ours, { annotations: { 'nginx.org/mergeable-ingress-type': 'minion' } }),
    code: 'route-unsupported',
    message: /annotations of F5's controller/,
  },
  {
    name: 'an Ingress that Flagger owns',
    world: one({
      ...simple,
      metadata: {
        ...simple.metadata,
        ownerReferences: [{ apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: 'u' }],
      },
    }),
    code: 'owned-by-controller',
    message: /belongs to Canary checkout/,
  },
];

/** What makes an upstream, on the Ingresses that lead to a Service (controller.go, createUpstreams). */
const upstreamOf = (world: World, service: string) =>
  [...world.values()]
    .filter(({ spec }) => JSON.stringify(spec).includes(`"name":"${service}"`))
    .map(({ metadata }) =>
      ['load-balance', 'upstream-hash-by', 'service-upstream'].map((key) => metadata.annotations?.[`${NGINX}${key}`]),
    );

const ofLocation: Fares = {
  how: 'not touched',
  source:
    "ingress-nginx v1.15.1, internal/ingress/controller/controller.go, locationApplyAnnotations: a location is made of the user's Ingress, whichever upstream answers",
};

/** `worldWith`: every Ingress of the fixture with these annotations. */
const oneBackend = (worldWith: (annotations: Record<string, string>) => World): OneBackend => ({
  authentication: ofLocation,
  rewrites: ofLocation,
  stickiness: {
    how: 'warned of',
    source:
      'ingress-nginx v1.15.1, rootfs/etc/nginx/lua/balancer.lua, route_to_alternative_balancer: who has a cookie of stable stays',
    world: worldWith({ [`${NGINX}affinity`]: 'cookie' }),
    message: /users with a cookie stay with stable/,
  },
  'health checks': {
    how: 'not touched',
    source:
      'ingress-nginx v1.15.1, rootfs/etc/nginx/lua/balancer.lua: it has none, pods count while they are endpoints',
  },
  'TLS to the pods': ofLocation,
  'timeouts and buffers': ofLocation,
  retries: ofLocation,
  'rate limits': ofLocation,
  'choice of a pod': {
    how: 'with each backend',
    source: 'ingress-nginx v1.15.1, internal/ingress/controller/controller.go, createUpstreams',
    world: worldWith({ [`${NGINX}load-balance`]: 'ewma', [`${NGINX}upstream-hash-by`]: '$request_uri' }),
    read: upstreamOf,
  },
});

const base = {
  router: nginx,
  weights,
  faults: faultsIn,
  settle: (world) => world,
  refuse: null,
  splits: splitsOf,
  foreign: untouched,
  // Somebody adds a rule and an annotation to the canary's Ingress.
  inserts: [
    (object) => ({
      ...object,
      spec: {
        ...(object['spec'] as object),
        rules: [rule('x.example', path('x')), ...((object['spec'] as { rules: unknown[] }).rules ?? [])],
      },
    }),
    (object) => ({
      ...object,
      metadata: { ...object.metadata, annotations: { 'a.example/first': '1', ...object.metadata.annotations } },
    }),
  ],
  revert: (object) => object,
  restores: true,
  testsGeneration: false,
} satisfies Partial<RouterFixture>;

routerConformance({
  ...base,
  title: 'nginx, one Ingress with one rule',
  target: targetOf([ingress()], { router: 'nginx' }),
  written: [ingress('checkout-canary')],
  kept: [ingress()],
  world: one(simple),
  worlds,
  broken,
  oneBackend: oneBackend((annotations) => of(ours, { annotations })),
});

const two = [ingress('shop'), ingress('checkout')];
const both = (list: readonly unknown[], more: Parameters<typeof ingressOf>[2] = {}) =>
  ingressWorld(
    ingressOf(two[0] ?? ingress(), [rule('other.example', path('checkout', '/pay'))], more),
    ingressOf(two[1] ?? ingress(), list, more),
  );

routerConformance({
  ...base,
  title: 'nginx, two Ingresses with rules of others',
  target: targetOf(two, { router: 'nginx' }),
  written: [ingress('shop-checkout-canary'), ingress('checkout-canary')],
  kept: two,
  world: both([rule('shop.example', path('search', '/search'), path('checkout')), { host: 'empty.example' }]),
  worlds: rules.map((list) => both(list)),
  broken: [],
  oneBackend: oneBackend((annotations) => both(ours, { annotations })),
});
