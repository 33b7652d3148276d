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
const stableIngress = ingressOf(ingress(), [rule('shop.example', path('checkout'))]);

const otherPathArbitrary = fc
  .tuple(fc.constantFrom('search', 'legacy', 'checkout-v2'), fc.constantFrom('/s', '/l', '/checkout'))
  .map(([service, value]) => path(service, value));
const stablePathArbitrary = fc
  .tuple(
    fc.constantFrom('', '/', '/pay', '/pay/(.*)'),
    fc.constantFrom({ number: 80 }, { name: 'http' }),
    fc.constantFrom('Prefix', 'Exact', 'ImplementationSpecific'),
  )
  .map(([value, port, type]) => path('checkout', value, port, type));
const rulesArbitrary = fc
  .tuple(
    fc.uniqueArray(fc.constantFrom('a.example', 'b.example', '*.c.example', null), { minLength: 1, maxLength: 3 }),
    stablePathArbitrary,
    fc.array(otherPathArbitrary, { maxLength: 3 }),
    fc.boolean(),
  )
  .map(([hosts, stablePath, others, isFirst]) => [
    ...hosts.map((host) => rule(host, ...(isFirst ? [stablePath, ...others] : [...others, stablePath]))),
    rule('d.example', path('search')),
    { host: 'e.example' },
  ]);
const snapshotArbitrary = fc
  .tuple(
    rulesArbitrary,
    fc.constantFrom(undefined, { 'cert-manager.io/cluster-issuer': 'le', [`${NGINX}proxy-body-size`]: '8m' }),
    fc.constantFrom({}, { tls: [{ hosts: ['a.example'], secretName: 'a' }] }, { ingressClassName: 'nginx-internal' }),
  )
  .map(([rules, annotations, spec]) =>
    ingressWorld(ingressOf(ingress(), rules, { spec, ...(annotations === undefined ? {} : { annotations }) })),
  );

const toSnapshot = (object: KubeObject) => ingressWorld(object);
const buildSnapshotWithRules = (rules: readonly unknown[], options: Parameters<typeof ingressOf>[2] = {}) =>
  toSnapshot(ingressOf(ingress(), rules, options));
const stableRules = [rule('shop.example', path('checkout'))];

const invalidRouteCases: RouterFixture['broken'] = [
  wrong('an Ingress that does not exist', worldOf([]), 'route-missing', /Ingress shop\/checkout/),
  wrong(
    'an Ingress that leads elsewhere',
    buildSnapshotWithRules([rule('shop.example', path('search'))]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'an Ingress whose rules are no list',
    buildSnapshotWithRules([], { spec: { rules: { a: 1 } } }),
    'route-unreadable',
    /spec\.rules is/,
  ),
  wrong(
    'a rule whose paths are no list',
    buildSnapshotWithRules([{ http: { paths: 'x' } }]),
    'route-unreadable',
    /spec\.rules\[0\]\.http\.paths/,
  ),
  wrong(
    'an Ingress that is a canary itself',
    buildSnapshotWithRules(stableRules, { annotations: { [`${NGINX}canary`]: 'true' } }),
    'nginx-canary-exists',
    /itself/,
  ),
  wrong(
    'a rule that has a canary already',
    ingressWorld(
      stableIngress,
      ingressOf(ingress('beta'), [rule('shop.example', path('beta'))], { annotations: { [`${NGINX}canary`]: 'true' } }),
    ),
    'nginx-canary-exists',
    /Ingress beta.*shop\.example\//,
  ),
  wrong(
    'a default backend that leads to stable',
    buildSnapshotWithRules(stableRules, {
      spec: { defaultBackend: { service: { name: 'checkout', port: { number: 80 } } } },
    }),
    'route-default-backend',
    /Service checkout/,
  ),
  wrong(
    'TLS that is passed through',
    buildSnapshotWithRules(stableRules, { annotations: { [`${NGINX}ssl-passthrough`]: 'true' } }),
    'nginx-ssl-passthrough',
    /TLS/,
  ),
  wrong(
    'the class of another controller',
    buildSnapshotWithRules(stableRules, { spec: { ingressClassName: 'traefik' } }),
    'nginx-other-controller',
    /traefik/,
  ),
  wrong(
    "an Ingress of F5's controller",
    buildSnapshotWithRules(stableRules, { annotations: { 'nginx.org/mergeable-ingress-type': 'minion' } }),
    'nginx-other-controller',
    /F5 NGINX/,
  ),
  wrong(
    'an Ingress that Flagger owns',
    toSnapshot({
      ...stableIngress,
      metadata: {
        ...stableIngress.metadata,
        ownerReferences: [{ apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: 'u' }],
      },
    }),
    'route-owned-by-controller',
    /Canary checkout/,
  ),
];

/**
 * Reads the annotations that configure an upstream from each Ingress that routes to the Service (controller.go,
 * createUpstreams).
 */
const readUpstreamAnnotations = (snapshot: World, service: string) =>
  [...snapshot.values()]
    .filter(({ spec }) => JSON.stringify(spec).includes(`"name":"${service}"`))
    .map(({ metadata }) =>
      ['load-balance', 'upstream-hash-by', 'service-upstream'].map((key) => metadata.annotations?.[`${NGINX}${key}`]),
    );

const locationLevelSetting: Fares = {
  how: 'not touched',
  source:
    "ingress-nginx v1.15.1, internal/ingress/controller/controller.go, locationApplyAnnotations: a location is made of the user's Ingress, whichever upstream answers",
};

/** `buildAnnotatedSnapshot` must build the fixture's snapshot with the given annotations on every Ingress. */
const buildSecondBackendEffects = (
  buildAnnotatedSnapshot: (annotations: Record<string, string>) => World,
): OneBackend => ({
  authentication: locationLevelSetting,
  rewrites: locationLevelSetting,
  stickiness: {
    how: 'warned of',
    source:
      'ingress-nginx v1.15.1, rootfs/etc/nginx/lua/balancer.lua, route_to_alternative_balancer: who has a cookie of stable stays',
    world: buildAnnotatedSnapshot({ [`${NGINX}affinity`]: 'cookie' }),
    rule: 'route-version-affinity',
  },
  'health checks': {
    how: 'not touched',
    source:
      'ingress-nginx v1.15.1, rootfs/etc/nginx/lua/balancer.lua: it has none, pods count while they are endpoints',
  },
  'TLS to the pods': locationLevelSetting,
  'timeouts and buffers': locationLevelSetting,
  retries: locationLevelSetting,
  'rate limits': locationLevelSetting,
  'choice of a pod': {
    how: 'with each backend',
    source: 'ingress-nginx v1.15.1, internal/ingress/controller/controller.go, createUpstreams',
    world: buildAnnotatedSnapshot({ [`${NGINX}load-balance`]: 'ewma', [`${NGINX}upstream-hash-by`]: '$request_uri' }),
    read: readUpstreamAnnotations,
  },
});

const commonFixtureFields = {
  router: nginxRouter,
  weights,
  faults: faultsIn,
  settle: (snapshot) => snapshot,
  refuse: null,
  splits: splitsOf,
  foreign: untouched,
  // Simulates external edits that add a rule or an annotation to the canary's Ingress.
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
  ...commonFixtureFields,
  title: 'nginx, one Ingress with one rule',
  target: targetOf([ingress()], { router: 'nginx' }),
  written: [ingress('checkout-canary')],
  kept: [ingress()],
  world: toSnapshot(stableIngress),
  worlds: snapshotArbitrary,
  broken: invalidRouteCases,
  oneBackend: buildSecondBackendEffects((annotations) => buildSnapshotWithRules(stableRules, { annotations })),
});

const twoIngressRefs = [ingress('shop'), ingress('checkout')];
const buildTwoIngressSnapshot = (rules: readonly unknown[], options: Parameters<typeof ingressOf>[2] = {}) =>
  ingressWorld(
    ingressOf(twoIngressRefs[0] ?? ingress(), [rule('other.example', path('checkout', '/pay'))], options),
    ingressOf(twoIngressRefs[1] ?? ingress(), rules, options),
  );

routerConformance({
  ...commonFixtureFields,
  title: 'nginx, two Ingresses with rules of others',
  target: targetOf(twoIngressRefs, { router: 'nginx' }),
  written: [ingress('shop-checkout-canary'), ingress('checkout-canary')],
  kept: twoIngressRefs,
  world: buildTwoIngressSnapshot([
    rule('shop.example', path('search', '/search'), path('checkout')),
    { host: 'empty.example' },
  ]),
  worlds: rulesArbitrary.map((rules) => buildTwoIngressSnapshot(rules)),
  broken: [],
  oneBackend: buildSecondBackendEffects((annotations) => buildTwoIngressSnapshot(stableRules, { annotations })),
});
