import * as fc from 'fast-check';
import { nginxRouter } from '../../../../src/adapters/routers/nginx/nginx.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import {
  buildNginxIngress,
  buildNginxIngressRef,
  buildNginxPath,
  buildNginxRule,
  buildNginxSnapshot,
  listNginxCanaryErrors,
  NGINX_PREFIX,
  readIngressUserFields,
  readNginxSplits,
} from './nginx-ingresses.ts';
import { buildRouterTarget } from './routes.ts';

const weights = [10, 50, 100, 500, 1250, 2000, 3330, 5000, 8000, 9990, 10_000];
const stableIngress = buildNginxIngress(buildNginxIngressRef(), [
  buildNginxRule('shop.example', buildNginxPath('checkout')),
]);

const otherPathArbitrary = fc
  .tuple(fc.constantFrom('search', 'legacy', 'checkout-v2'), fc.constantFrom('/s', '/l', '/checkout'))
  .map(([service, value]) => buildNginxPath(service, value));
const stablePathArbitrary = fc
  .tuple(
    fc.constantFrom('', '/', '/pay', '/pay/(.*)'),
    fc.constantFrom({ number: 80 }, { name: 'http' }),
    fc.constantFrom('Prefix', 'Exact', 'ImplementationSpecific'),
  )
  .map(([value, port, type]) => buildNginxPath('checkout', value, port, type));
const rulesArbitrary = fc
  .tuple(
    fc.uniqueArray(fc.constantFrom('a.example', 'b.example', '*.c.example', null), { minLength: 1, maxLength: 3 }),
    stablePathArbitrary,
    fc.array(otherPathArbitrary, { maxLength: 3 }),
    fc.boolean(),
  )
  .map(([hosts, stablePath, others, isFirst]) => [
    ...hosts.map((host) => buildNginxRule(host, ...(isFirst ? [stablePath, ...others] : [...others, stablePath]))),
    buildNginxRule('d.example', buildNginxPath('search')),
    { host: 'e.example' },
  ]);
const snapshotArbitrary = fc
  .tuple(
    rulesArbitrary,
    fc.constantFrom(undefined, { 'cert-manager.io/cluster-issuer': 'le', [`${NGINX_PREFIX}proxy-body-size`]: '8m' }),
    fc.constantFrom({}, { tls: [{ hosts: ['a.example'], secretName: 'a' }] }, { ingressClassName: 'nginx-internal' }),
  )
  .map(([rules, annotations, spec]) =>
    buildNginxSnapshot(
      buildNginxIngress(buildNginxIngressRef(), rules, { spec, ...(annotations === undefined ? {} : { annotations }) }),
    ),
  );

const toSnapshot = (object: KubeObject) => buildNginxSnapshot(object);
const buildSnapshotWithRules = (rules: readonly unknown[], options: Parameters<typeof buildNginxIngress>[2] = {}) =>
  toSnapshot(buildNginxIngress(buildNginxIngressRef(), rules, options));
const stableRules = [buildNginxRule('shop.example', buildNginxPath('checkout'))];

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase(
    'an Ingress that does not exist',
    createClusterSnapshot([]),
    'route-missing',
    /Ingress shop\/checkout/,
  ),
  buildInvalidRouteCase(
    'an Ingress that routes to another Service',
    buildSnapshotWithRules([buildNginxRule('shop.example', buildNginxPath('search'))]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'an Ingress whose rules are not a list',
    buildSnapshotWithRules([], { spec: { rules: { a: 1 } } }),
    'route-unreadable',
    /spec\.rules is/,
  ),
  buildInvalidRouteCase(
    'a rule whose paths are not a list',
    buildSnapshotWithRules([{ http: { paths: 'x' } }]),
    'route-unreadable',
    /spec\.rules\[0\]\.http\.paths/,
  ),
  buildInvalidRouteCase(
    'an Ingress that is a canary itself',
    buildSnapshotWithRules(stableRules, { annotations: { [`${NGINX_PREFIX}canary`]: 'true' } }),
    'nginx-canary-exists',
    /itself/,
  ),
  buildInvalidRouteCase(
    'a rule that already has a canary',
    buildNginxSnapshot(
      stableIngress,
      buildNginxIngress(buildNginxIngressRef('beta'), [buildNginxRule('shop.example', buildNginxPath('beta'))], {
        annotations: { [`${NGINX_PREFIX}canary`]: 'true' },
      }),
    ),
    'nginx-canary-exists',
    /Ingress beta.*shop\.example\//,
  ),
  buildInvalidRouteCase(
    'a default backend that routes to stable',
    buildSnapshotWithRules(stableRules, {
      spec: { defaultBackend: { service: { name: 'checkout', port: { number: 80 } } } },
    }),
    'route-default-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'SSL passthrough',
    buildSnapshotWithRules(stableRules, { annotations: { [`${NGINX_PREFIX}ssl-passthrough`]: 'true' } }),
    'nginx-ssl-passthrough',
    /TLS/,
  ),
  buildInvalidRouteCase(
    'the class of another controller',
    buildSnapshotWithRules(stableRules, { spec: { ingressClassName: 'traefik' } }),
    'nginx-other-controller',
    /traefik/,
  ),
  buildInvalidRouteCase(
    "an Ingress of F5's controller",
    buildSnapshotWithRules(stableRules, { annotations: { 'nginx.org/mergeable-ingress-type': 'minion' } }),
    'nginx-other-controller',
    /F5 NGINX/,
  ),
  buildInvalidRouteCase(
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
const readUpstreamAnnotations = (snapshot: ClusterSnapshot, service: string) =>
  [...snapshot.values()]
    .filter(({ spec }) => JSON.stringify(spec).includes(`"name":"${service}"`))
    .map(({ metadata }) =>
      ['load-balance', 'upstream-hash-by', 'service-upstream'].map(
        (key) => metadata.annotations?.[`${NGINX_PREFIX}${key}`],
      ),
    );

const locationLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source:
    "ingress-nginx v1.15.1, internal/ingress/controller/controller.go, locationApplyAnnotations: a location is made of the user's Ingress, whichever upstream answers",
};

/** `buildAnnotatedSnapshot` must build the fixture's snapshot with the given annotations on every Ingress. */
const buildSecondBackendEffects = (
  buildAnnotatedSnapshot: (annotations: Record<string, string>) => ClusterSnapshot,
): SecondBackendEffects => ({
  authentication: locationLevelSetting,
  rewrites: locationLevelSetting,
  stickiness: {
    how: 'warned of',
    source:
      'ingress-nginx v1.15.1, rootfs/etc/nginx/lua/balancer.lua, route_to_alternative_balancer: who has a cookie of stable stays',
    world: buildAnnotatedSnapshot({ [`${NGINX_PREFIX}affinity`]: 'cookie' }),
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
    world: buildAnnotatedSnapshot({
      [`${NGINX_PREFIX}load-balance`]: 'ewma',
      [`${NGINX_PREFIX}upstream-hash-by`]: '$request_uri',
    }),
    read: readUpstreamAnnotations,
  },
});

const commonFixtureFields = {
  router: nginxRouter,
  weights,
  faults: listNginxCanaryErrors,
  settle: (snapshot) => snapshot,
  refuse: null,
  splits: readNginxSplits,
  foreign: readIngressUserFields,
  // Simulates external edits that add a rule or an annotation to the canary's Ingress.
  inserts: [
    (object) => ({
      ...object,
      spec: {
        ...(object['spec'] as object),
        rules: [
          buildNginxRule('x.example', buildNginxPath('x')),
          ...((object['spec'] as { rules: unknown[] }).rules ?? []),
        ],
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

defineRouterConformanceTests({
  ...commonFixtureFields,
  title: 'nginx, one Ingress with one rule',
  target: buildRouterTarget([buildNginxIngressRef()], { router: 'nginx' }),
  written: [buildNginxIngressRef('checkout-canary')],
  kept: [buildNginxIngressRef()],
  world: toSnapshot(stableIngress),
  worlds: snapshotArbitrary,
  broken: invalidRouteCases,
  oneBackend: buildSecondBackendEffects((annotations) => buildSnapshotWithRules(stableRules, { annotations })),
});

const twoIngressRefs = [buildNginxIngressRef('shop'), buildNginxIngressRef('checkout')];
const buildTwoIngressSnapshot = (rules: readonly unknown[], options: Parameters<typeof buildNginxIngress>[2] = {}) =>
  buildNginxSnapshot(
    buildNginxIngress(
      twoIngressRefs[0] ?? buildNginxIngressRef(),
      [buildNginxRule('other.example', buildNginxPath('checkout', '/pay'))],
      options,
    ),
    buildNginxIngress(twoIngressRefs[1] ?? buildNginxIngressRef(), rules, options),
  );

defineRouterConformanceTests({
  ...commonFixtureFields,
  title: 'nginx, two Ingresses with rules for other Services',
  target: buildRouterTarget(twoIngressRefs, { router: 'nginx' }),
  written: [buildNginxIngressRef('shop-checkout-canary'), buildNginxIngressRef('checkout-canary')],
  kept: twoIngressRefs,
  world: buildTwoIngressSnapshot([
    buildNginxRule('shop.example', buildNginxPath('search', '/search'), buildNginxPath('checkout')),
    { host: 'empty.example' },
  ]),
  worlds: rulesArbitrary.map((rules) => buildTwoIngressSnapshot(rules)),
  broken: [],
  oneBackend: buildSecondBackendEffects((annotations) => buildTwoIngressSnapshot(stableRules, { annotations })),
});
