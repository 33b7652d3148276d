import fc from 'fast-check';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { consulRouter } from '../../../src/routers/consul.ts';
import type { UnknownRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { serviceSplitter } from '../../e2e/schemas/consul.ts';
import { entry, SPLITTER, splitsIn, splitter, synced, worldOfSplitters } from './consul-splitters.ts';
import { schemaFaults } from './faults.ts';
import { foreignBy, mapWorld, type Reading, splitsBy, withSpec } from './lists.ts';
import { targetOf } from './routes.ts';

const CONSUL_SOURCE = 'github.com/hashicorp/consul 1.22.0, agent';
const CONSUL_K8S_SOURCE = 'github.com/hashicorp/consul-k8s at a507b1d, control-plane';

/** A split without `service` routes to the service that the ServiceSplitter is named after. */
const getSplitService = ({ service }: UnknownRecord): string => String(service ?? SPLITTER.name);
/** Scales a weight to basis points as Consul does: agent/structs/config_entry_discoverychain.go (scaleWeight). */
const scaleWeight = (weight: unknown): number => Math.round(Math.fround(Math.fround(Number(weight ?? 0)) * 100));

const backendReader: Reading = {
  kind: SPLITTER.kind,
  lists: (object) => [
    splitsIn(object).map((split) => {
      const { service: _service, weight, ...rest } = split;
      return { name: getSplitService(split), weight: scaleWeight(weight), rest };
    }),
  ],
  blank: (object) => withSpec(object, { splits: null }),
};

const listSchemaErrors = schemaFaults(serviceSplitter);

/**
 * Lists the errors of the admission webhook, which sums float32 weights
 * (control-plane/api/v1alpha1/servicesplitter_types.go, validate), and of Consul
 * (agent/structs/config_entry_discoverychain.go, ServiceSplitterConfigEntry.Validate). A weight that Consul would round
 * is also an error.
 */
const listControllerErrors = (object: KubeObject): readonly string[] => {
  const splits = splitsIn(object);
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
    const others = names.map((name) => entry(name, 0));
    return [...others.slice(0, stableIndex), entry('checkout', 100), ...others.slice(stableIndex)];
  });

const buildSnapshot = (splits: unknown): World => worldOfSplitters(splitter(splits));

const invalidRouteCases: RouterFixture['broken'] = [
  wrong('a splitter that does not exist', worldOf([]), 'route-missing'),
  wrong(
    'a splitter that leads elsewhere',
    buildSnapshot([entry('search', 100)]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong('a splitter without splits', buildSnapshot(undefined), 'route-unreadable', /spec\.splits/),
  wrong('a weight of three decimals', buildSnapshot([entry('checkout', 99.999)]), 'route-unreadable'),
  wrong(
    'others that get something',
    buildSnapshot([entry('checkout', 99.5), entry('search', 0.5)]),
    'route-weights-inexact',
    /search.*100/,
  ),
  wrong(
    'a splitter that names the canary already',
    buildSnapshot([entry('checkout', 90), entry('checkout-canary', 10)]),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'a splitter by subsets of stable',
    buildSnapshot([entry('checkout', 100, { serviceSubset: 'v1' })]),
    'consul-split-scope',
    /spec\.splits\[0\].*v1.*checkout.*checkout-canary/,
  ),
  wrong(
    'a splitter that is only being migrated',
    worldOfSplitters(
      splitter([entry('checkout', 100)], { annotations: { 'consul.hashicorp.com/migrate-entry': 'true' } }),
    ),
    'consul-migrate-entry',
    /consul\.hashicorp\.com\/migrate-entry/,
  ),
  wrong(
    'a splitter that Consul has not taken',
    mapWorld(buildSnapshot([entry('checkout', 100)]), (object) =>
      synced(object, 'False', 'ConsulAgentError', 'uses inconsistent protocols'),
    ),
    'route-not-accepted',
    /ConsulAgentError/,
  ),
];

/** Describes a setting that Consul keeps in config entries named after a service, which no router reads. */
const buildPerServiceSetting = (file: string): Fares => ({
  how: 'not touched',
  source: `${CONSUL_SOURCE}/${file}; an entry for stable's service alone is told by the check mesh-policies`,
});
const headers = { requestHeaders: { set: { 'x-team': 'shop' } }, responseHeaders: { remove: ['x-debug'] } };
const oneBackend: OneBackend = {
  authentication: buildPerServiceSetting('structs/config_entry_intentions.go'),
  rewrites: {
    how: 'with each backend',
    source: `${CONSUL_K8S_SOURCE}/api/v1alpha1/servicesplitter_types.go (ServiceSplit)`,
    world: buildSnapshot([entry('checkout', 100, headers)]),
    read: (snapshot, service) =>
      [...snapshot.values()]
        .flatMap(splitsIn)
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
  target: targetOf([SPLITTER], { router: 'consul' }),
  written: [SPLITTER],
  world: buildSnapshot(splits),
  worlds: splitsArbitrary.map(buildSnapshot),
  weights: [1, 7, 29, 57, 1234, 3333, 5000, 8001, 9999, 10_000],
  faults: listControllerErrors,
  settle: (snapshot) => snapshot,
  refuse: {
    world: (snapshot) => mapWorld(snapshot, (object) => synced(object, 'False', 'ExternallyManagedConfigError')),
    code: 'route-not-accepted',
  },
  splits: splitsBy([backendReader]),
  foreign: foreignBy([backendReader]),
  inserts: [(object) => withSpec(object, { splits: [entry('new', 0), ...splitsIn(object)] })],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
});

routerConformance({ ...buildFixture('one split', [entry('checkout', 100)]), oneBackend });
routerConformance(
  buildFixture('idle splits of others, with weights and without', [
    entry('search', 0),
    entry('checkout', 100),
    { service: 'old' },
  ]),
);
routerConformance(buildFixture('a split without a name', [{ weight: 100 }]));
