import * as fc from 'fast-check';
import { emissaryRouter } from '../../../../src/adapters/routers/emissary.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { createClusterSnapshot } from '../../../conformance/world.ts';
import { listWeightViolations } from './controller-validation.ts';
import {
  buildMapping,
  buildMappingRef,
  buildMappingsSnapshot,
  readMappingSplits,
  readMappingUserFields,
} from './mappings.ts';
import { buildRouterTarget } from './routes.ts';

const weights = [100, 500, 1200, 2000, 5000, 8000, 9900, 10_000];
const buildSnapshot = (spec: object, metadata: object = {}) =>
  buildMappingsSnapshot(buildMapping(buildMappingRef(), spec, metadata));

const specArbitrary = fc.record(
  {
    service: fc.constantFrom(
      'checkout',
      'checkout:80',
      'checkout.shop:8080',
      'http://checkout',
      'https://checkout.shop.svc.cluster.local:443',
    ),
    hostname: fc.constantFrom('shop.example', '*', '*.example'),
    prefix: fc.constantFrom('/', '/pay/'),
    headers: fc.constantFrom({ 'x-team': 'a' }, {}),
    timeout_ms: fc.nat(9999),
    stats_name: fc.constant('shop'),
    labels: fc.constant({ ambassador: [{ request_label: ['x'] }] }),
  },
  { requiredKeys: ['service', 'hostname', 'prefix'] },
);
const otherMappings = [
  buildMapping(buildMappingRef('search'), { prefix: '/search/', service: 'search' }),
  buildMapping(buildMappingRef('mirror'), { service: 'checkout', shadow: true, prefix: '/mirror/' }),
];

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase(
    'a Mapping that does not exist',
    createClusterSnapshot([]),
    'route-missing',
    /Mapping shop\/checkout/,
  ),
  buildInvalidRouteCase(
    'a Mapping that routes to another Service',
    buildSnapshot({ service: 'search' }),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a Mapping that routes to the Service of another namespace',
    buildSnapshot({ service: 'checkout.other:80' }),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a Mapping that only mirrors',
    buildSnapshot({ shadow: true }),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a Mapping whose service is not a string',
    buildSnapshot({ service: { name: 'checkout' } }),
    'route-unreadable',
  ),
  buildInvalidRouteCase('a Mapping with a weight', buildSnapshot({ weight: 90 }), 'emissary-mapping-group', /weight/),
  buildInvalidRouteCase(
    'a Mapping that shares its prefix',
    buildMappingsSnapshot(
      buildMapping(buildMappingRef(), {}),
      buildMapping(buildMappingRef('beta'), { service: 'beta', weight: 10 }),
    ),
    'emissary-mapping-group',
    /shop\.example\/.*Mapping beta/,
  ),
  buildInvalidRouteCase(
    'a Mapping that Emissary reports as Inactive',
    buildMappingsSnapshot({
      ...buildMapping(buildMappingRef(), {}),
      status: { state: 'Inactive', reason: 'bad regex' },
    }),
    'route-not-accepted',
  ),
];

const EMISSARY_SOURCE = 'github.com/emissary-ingress/emissary at v4.1.0, python/ambassador/src/ambassador';
/** Describes a setting that is a field of each Service's own Mapping. */
const buildMappingSetting = (field: string, value: unknown): SecondBackendEffect => ({
  how: 'with each backend',
  source: `${EMISSARY_SOURCE}/ir/irhttpmappinggroup.py (add_mapping, add_cluster_for_mapping), envoy/v3/v3route.py`,
  world: buildSnapshot({ [field]: value }),
  read: (snapshot, service) =>
    [...snapshot.values()]
      .map((object) => asRecord(object['spec']))
      .find((spec) => spec['service'] === `${service}:80`)?.[field],
});
const oneBackend: SecondBackendEffects = {
  authentication: buildMappingSetting('bypass_auth', true),
  rewrites: buildMappingSetting('host_rewrite', 'checkout.example'),
  stickiness: {
    how: 'warned of',
    source: `${EMISSARY_SOURCE}/envoy/v3/v3route.py: each Mapping is a route of its own, which is drawn for each request`,
    world: buildSnapshot({ load_balancer: { policy: 'ring_hash', source_ip: true } }),
    rule: 'route-pod-affinity',
    data: /load_balancer ring_hash/,
  },
  'health checks': buildMappingSetting('health_checks', [{ health_check: { http: { path: '/' } } }]),
  'TLS to the pods': buildMappingSetting('tls', 'pods'),
  'timeouts and buffers': buildMappingSetting('timeout_ms', 9000),
  retries: buildMappingSetting('retry_policy', { retry_on: '5xx', num_retries: 2 }),
  'rate limits': buildMappingSetting('labels', { ambassador: [{ group: [{ generic_key: { value: 'a' } }] }] }),
  'choice of a pod': buildMappingSetting('load_balancer', { policy: 'least_request' }),
};

const buildFixture = (title: string, ref: ObjectRef, snapshot: RouterFixture['world']): RouterFixture => ({
  title,
  router: emissaryRouter,
  target: buildRouterTarget([ref], { router: 'emissary' }),
  written: [{ ...ref, name: 'checkout-canary' }],
  kept: [ref],
  world: snapshot,
  worlds: specArbitrary.map((spec) => buildMappingsSnapshot(buildMapping(ref, spec), ...otherMappings)),
  weights,
  // The weight limit is from github.com/emissary-ingress/emissary/v3 3.9.1, python/ambassador/ir/irbasemappinggroup.py
  // (normalize_weights_in_mappings).
  faults: (object) => listWeightViolations([object['spec']], { maxWeight: 100 }),
  settle: (unchanged) => unchanged,
  refuse: null,
  splits: readMappingSplits,
  foreign: readMappingUserFields,
  inserts: [
    (object: KubeObject): KubeObject => ({
      ...object,
      metadata: { ...object.metadata, annotations: { 'a.example/first': '1', ...object.metadata.annotations } },
    }),
    (object: KubeObject): KubeObject => ({ ...object, spec: { timeout_ms: 1, ...(object['spec'] as object) } }),
  ],
  revert: (object) => object,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: false,
});

defineRouterConformanceTests({
  ...buildFixture('emissary, one Mapping', buildMappingRef(), buildSnapshot({})),
  oneBackend,
});
defineRouterConformanceTests({
  ...buildFixture(
    'emissary, a v2 Mapping among other Mappings',
    buildMappingRef('checkout', 'v2'),
    buildMappingsSnapshot(
      buildMapping(buildMappingRef('checkout', 'v2'), {
        hostname: undefined,
        host: 'shop.example',
        service: 'https://checkout.shop',
      }),
      ...otherMappings,
    ),
  ),
  broken: [],
});
