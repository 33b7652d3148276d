import fc from 'fast-check';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { nginxRouter } from '../../../src/routers/nginx/nginx.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { type World, worldOf } from '../../conformance/world.ts';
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
    fc.constantFrom('', '/', '/pay', '/pay/(.*)'),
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
  wrong('an Ingress that does not exist', worldOf([]), 'route-missing', /Ingress shop\/checkout/),
  wrong(
    'an Ingress that leads elsewhere',
    of([rule('shop.example', path('search'))]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'an Ingress whose rules are no list',
    of([], { spec: { rules: { a: 1 } } }),
    'route-unreadable',
    /spec\.rules is/,
  ),
  wrong(
    'a rule whose paths are no list',
    of([{ http: { paths: 'x' } }]),
    'route-unreadable',
    /spec\.rules\[0\]\.http\.paths/,
  ),
  wrong(
    'an Ingress that is a canary itself',
    of(ours, { annotations: { [`${NGINX}canary`]: 'true' } }),
    'nginx-canary-exists',
    /itself/,
  ),
  wrong(
    'a rule that has a canary already',
    ingressWorld(
      simple,
      ingressOf(ingress('beta'), [rule('shop.example', path('beta'))], { annotations: { [`${NGINX}canary`]: 'true' } }),
    ),
    'nginx-canary-exists',
    /Ingress beta.*shop\.example\//,
  ),
  wrong(
    'a default backend that leads to stable',
    of(ours, { spec: { defaultBackend: { service: { name: 'checkout', port: { number: 80 } } } } }),
    'route-default-backend',
    /Service checkout/,
  ),
  wrong(
    'TLS that is passed through',
    of(ours, { annotations: { [`${NGINX}ssl-passthrough`]: 'true' } }),
    'nginx-ssl-passthrough',
    /TLS/,
  ),
  wrong(
    'the class of another controller',
    of(ours, { spec: { ingressClassName: 'traefik' } }),
    'nginx-other-controller',
    /traefik/,
  ),
  wrong(
    "an Ingress of F5's controller",
    of(ours, { annotations: { 'nginx.org/mergeable-ingress-type': 'minion' } }),
    'nginx-other-controller',
    /F5 NGINX/,
  ),
  wrong(
    'an Ingress that Flagger owns',
    one({
      ...simple,
      metadata: {
        ...simple.metadata,
        ownerReferences: [{ apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: 'u' }],
      },
    }),
    'route-owned-by-controller',
    /Canary checkout/,
  ),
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
    rule: 'route-version-affinity',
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
  router: nginxRouter,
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
