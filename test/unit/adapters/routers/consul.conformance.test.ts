import * as fc from 'fast-check';
import { consulRouter } from '../../../../src/adapters/routers/consul.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { UnknownRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import { consulServiceSplitterCrd } from '../../../e2e/schemas/consul.ts';
import {
  buildConsulSplit,
  buildServiceSplitter,
  buildSplittersSnapshot,
  getConsulSplits,
  SPLITTER_REF,
  withSyncedCondition,
} from './consul-splitters.ts';
import { createCrdValidator } from './controller-validation.ts';
import { buildRouterTarget } from './routes.ts';
import {
  type BackendListReader,
  createSplitReader,
  createUnownedFieldsReader,
  mapSnapshotObjects,
  withSpecFields,
} from './weighted-backends.ts';

const CONSUL_SOURCE = 'github.com/hashicorp/consul 1.22.0, agent';
const CONSUL_K8S_SOURCE = 'github.com/hashicorp/consul-k8s at a507b1d, control-plane';

/** A split without `service` routes to the service that the ServiceSplitter is named after. */
const getSplitService = ({ service }: UnknownRecord): string => String(service ?? SPLITTER_REF.name);
/** Scales a weight to basis points as Consul does: agent/structs/config_entry_discoverychain.go (scaleWeight). */
const scaleWeight = (weight: unknown): number => Math.round(Math.fround(Math.fround(Number(weight ?? 0)) * 100));

const backendReader: BackendListReader = {
  kind: SPLITTER_REF.kind,
  lists: (object) => [
    getConsulSplits(object).map((split) => {
      const { service: _service, weight, ...rest } = split;
      return { name: getSplitService(split), weight: scaleWeight(weight), rest };
    }),
  ],
  blank: (object) => withSpecFields(object, { splits: null }),
};

const listSchemaErrors = createCrdValidator(consulServiceSplitterCrd);

/**
 * Lists the errors of the admission webhook, which sums float32 weights
 * (control-plane/api/v1alpha1/servicesplitter_types.go, validate), and of Consul
 * (agent/structs/config_entry_discoverychain.go, ServiceSplitterConfigEntry.Validate). A weight that Consul would round
 * is also an error.
 */
const listControllerErrors = (object: KubeObject): readonly string[] => {
  const splits = getConsulSplits(object);
  const weights = splits.map(({ weight = 0 }) => Number(weight));
  const names = splits.map((split) =>
    JSON.stringify([getSplitService(split), split['serviceSubset'], split['namespace']]),
  );
  const sum = weights.reduce((total, weight) => Math.fround(total + Math.fround(weight)), 0);
  const sumScaled = weights.reduce((total, weight) => total + scaleWeight(weight), 0);
  return [
    ...listSchemaErrors(object),
    ...(sum === 100 ? [] : [`the sum of weights must add up to 100 percent, but adds up to ${sum}`]),
    ...(sumScaled === 10_000 ? [] : [`the sum of all split weights must be 100, not ${sumScaled / 100}`]),
    ...weights
      .filter((weight) => weight !== 0 && (weight < 0.01 || weight > 100))
      .map((weight) => `${weight} is no percentage between 0.01 and 100`),
    ...names.filter((name, index) => names.indexOf(name) !== index).map((name) => `${name} occurs more than once`),
    ...weights.filter((weight) => scaleWeight(weight) / 100 !== weight).map((weight) => `${weight} would be rounded`),
  ];
};

const splitsArbitrary = fc
  .tuple(fc.uniqueArray(fc.constantFrom('search', 'legacy', 'old'), { maxLength: 3 }), fc.nat({ max: 3 }))
  .map(([names, stableIndex]) => {
    const others = names.map((name) => buildConsulSplit(name, 0));
    return [...others.slice(0, stableIndex), buildConsulSplit('checkout', 100), ...others.slice(stableIndex)];
  });

const buildSnapshot = (splits: unknown): ClusterSnapshot => buildSplittersSnapshot(buildServiceSplitter(splits));

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase('a splitter that does not exist', createClusterSnapshot([]), 'route-missing'),
  buildInvalidRouteCase(
    'a splitter that routes to another Service',
    buildSnapshot([buildConsulSplit('search', 100)]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase('a splitter without splits', buildSnapshot(undefined), 'route-unreadable', /spec\.splits/),
  buildInvalidRouteCase(
    'a weight of three decimals',
    buildSnapshot([buildConsulSplit('checkout', 99.999)]),
    'route-unreadable',
  ),
  buildInvalidRouteCase(
    'another Service with a non-zero weight',
    buildSnapshot([buildConsulSplit('checkout', 99.5), buildConsulSplit('search', 0.5)]),
    'route-weights-inexact',
    /search.*100/,
  ),
  buildInvalidRouteCase(
    'a splitter that already has the canary backend',
    buildSnapshot([buildConsulSplit('checkout', 90), buildConsulSplit('checkout-canary', 10)]),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'a splitter by subsets of stable',
    buildSnapshot([buildConsulSplit('checkout', 100, { serviceSubset: 'v1' })]),
    'consul-split-scope',
    /spec\.splits\[0\].*v1.*checkout.*checkout-canary/,
  ),
  buildInvalidRouteCase(
    'a splitter that is only being migrated',
    buildSplittersSnapshot(
      buildServiceSplitter([buildConsulSplit('checkout', 100)], {
        annotations: { 'consul.hashicorp.com/migrate-entry': 'true' },
      }),
    ),
    'consul-migrate-entry',
    /consul\.hashicorp\.com\/migrate-entry/,
  ),
  buildInvalidRouteCase(
    'a splitter that Consul has not synced',
    mapSnapshotObjects(buildSnapshot([buildConsulSplit('checkout', 100)]), (object) =>
      withSyncedCondition(object, 'False', 'ConsulAgentError', 'uses inconsistent protocols'),
    ),
    'route-not-accepted',
    /ConsulAgentError/,
  ),
];

/** Describes a setting that Consul keeps in config entries named after a service, which no router reads. */
const buildPerServiceSetting = (file: string): SecondBackendEffect => ({
  how: 'not touched',
  source: `${CONSUL_SOURCE}/${file}; an entry for stable's service alone is told by the check mesh-policies`,
});
const headers = { requestHeaders: { set: { 'x-team': 'shop' } }, responseHeaders: { remove: ['x-debug'] } };
const oneBackend: SecondBackendEffects = {
  authentication: buildPerServiceSetting('structs/config_entry_intentions.go'),
  rewrites: {
    how: 'with each backend',
    source: `${CONSUL_K8S_SOURCE}/api/v1alpha1/servicesplitter_types.go (ServiceSplit)`,
    world: buildSnapshot([buildConsulSplit('checkout', 100, headers)]),
    read: (snapshot, service) =>
      [...snapshot.values()]
        .flatMap(getConsulSplits)
        .filter((split) => getSplitService(split) === service)
        .map(({ requestHeaders, responseHeaders }) => ({ requestHeaders, responseHeaders }))[0],
  },
  stickiness: buildPerServiceSetting('consul/discoverychain/compile.go (getSplitterNode)'),
  'health checks': buildPerServiceSetting('structs/config_entry.go (UpstreamConfig)'),
  'TLS to the pods': {
    how: 'not touched',
    source: `${CONSUL_SOURCE}/xds/clusters.go (makeUpstreamClustersForDiscoveryChain): by the mesh, for each service`,
  },
  'timeouts and buffers': buildPerServiceSetting('structs/config_entry_discoverychain.go (ServiceResolverConfigEntry)'),
  retries: {
    how: 'not touched',
    source: `${CONSUL_SOURCE}/xds/routes.go (makeUpstreamRouteForDiscoveryChain): of a ServiceRouter's destination`,
  },
  'rate limits': buildPerServiceSetting('structs/config_entry.go (ServiceConfigEntry)'),
  'choice of a pod': buildPerServiceSetting('structs/config_entry_discoverychain.go (ServiceResolverConfigEntry)'),
};

const buildFixture = (title: string, splits: readonly unknown[]): RouterFixture => ({
  title: `consul, ${title}`,
  router: consulRouter,
  target: buildRouterTarget([SPLITTER_REF], { router: 'consul' }),
  written: [SPLITTER_REF],
  world: buildSnapshot(splits),
  worlds: splitsArbitrary.map(buildSnapshot),
  weights: [1, 7, 29, 57, 1234, 3333, 5000, 8001, 9999, 10_000],
  faults: listControllerErrors,
  settle: (snapshot) => snapshot,
  refuse: {
    world: (snapshot) =>
      mapSnapshotObjects(snapshot, (object) => withSyncedCondition(object, 'False', 'ExternallyManagedConfigError')),
    code: 'route-not-accepted',
  },
  splits: createSplitReader([backendReader]),
  foreign: createUnownedFieldsReader([backendReader]),
  inserts: [(object) => withSpecFields(object, { splits: [buildConsulSplit('new', 0), ...getConsulSplits(object)] })],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
});

defineRouterConformanceTests({ ...buildFixture('one split', [buildConsulSplit('checkout', 100)]), oneBackend });
defineRouterConformanceTests(
  buildFixture("other Services' idle splits, with and without weights", [
    buildConsulSplit('search', 0),
    buildConsulSplit('checkout', 100),
    { service: 'old' },
  ]),
);
defineRouterConformanceTests(buildFixture('a split without a name', [{ weight: 100 }]));
