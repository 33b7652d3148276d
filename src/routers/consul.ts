import type { Finding } from '../findings/finding.ts';
import { findStatusCondition } from '../kube/objects/conditions.ts';
import { formatObjectRef, type KubeObject } from '../kube/objects/objects.ts';
import type { Verification } from '../model/traffic.ts';
import type { SupportedRouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import { asArray, asRecord, asString, type UnknownRecord } from '../util/shape.ts';
import { ok, problem } from '../util/units.ts';
import { createRouteFinding } from './base/findings.ts';
import type { UnsplittableKindAdapter } from './base/kinds.ts';
import { formatControllerMessage } from './base/status.ts';
import type { RouteAdapter, ServiceNames, WeightedRoute } from './base/weighted/adapter.ts';
import {
  type BackendDescription,
  type BackendListFormat,
  classifyBackendService,
  createBackendListWriters,
  parseBackendList,
} from './base/weighted/entries.ts';
import { createWeightedRouter } from './base/weighted/router.ts';

// Source paths in this file's comments refer to control-plane/ in github.com/hashicorp/consul-k8s at a507b1d
// (2.1.0-dev). Paths under agent/ refer to github.com/hashicorp/consul 1.22.0.

const GROUP = 'consul.hashicorp.com';
const SERVICE_SPLITTER: SupportedRouteKind = {
  apiVersion: `${GROUP}/v1alpha1`,
  kind: 'ServiceSplitter',
  plural: 'servicesplitters',
  aliases: ['servicesplitter', 'servicesplitters', 'service-splitter'],
  versions: ['v1alpha1'],
  yields: true,
};

/**
 * Consul's Go types omit empty fields and read missing ones as empty, so the two cases are equivalent
 * (api/v1alpha1/servicesplitter_types.go).
 */
const asNonEmptyString = (value: unknown): string | null => asString(value) || null;

/**
 * Returns the Consul service that a split routes to. It defaults to the name of the object itself (ToConsul, Validate).
 */
const getSplitServiceName = (entry: UnknownRecord, { metadata }: KubeObject): string =>
  asNonEmptyString(entry['service']) ?? metadata.name;

/**
 * Returns true if a split names a partition, or a Consul namespace other than the object's. Consul Enterprise
 * namespaces may mirror Kubernetes namespaces (namespaces/namespaces.go, ConsulNamespace).
 */
const targetsOtherNamespaceOrPartition = (entry: UnknownRecord, namespace: string): boolean =>
  asNonEmptyString(entry['partition']) !== null || (asNonEmptyString(entry['namespace']) ?? namespace) !== namespace;

const createConsulSplitParser =
  (object: KubeObject, serviceNames: ServiceNames) =>
  (entry: UnknownRecord): BackendDescription => {
    const namespace = object.metadata.namespace ?? serviceNames.namespace;
    const name = getSplitServiceName(entry, object);
    const scope = [entry['serviceSubset'], entry['namespace'], entry['partition']].map(asNonEmptyString);
    return {
      role: targetsOtherNamespaceOrPartition(entry, namespace)
        ? 'foreign'
        : classifyBackendService({ name, namespace }, serviceNames),
      name,
      pair: '',
      key: [name, ...scope].join('/'),
      identity: ['/service', '/serviceSubset'],
    };
  };

/**
 * A Consul split without a weight has weight 0, even if it is the only split. The field is a float32 that is omitted
 * when it is zero.
 */
const SPLIT_LIST_FORMAT: BackendListFormat = { weight: 'weight', absent: () => 0, decimals: 2 };

const parseServiceSplitterRules: RouteAdapter['rules'] = (object, serviceNames) => {
  const { splits } = asRecord(object['spec']);
  const backends = parseBackendList(
    splits,
    '/spec/splits',
    createConsulSplitParser(object, serviceNames),
    SPLIT_LIST_FORMAT,
  );
  return backends === null
    ? problem('spec.splits is not a list of services whose weights have at most two decimals')
    : ok([{ index: 0, text: 'spec.splits', signature: 'splits', backends, form: null }]);
};

/**
 * The reasons in Consul's `Synced` condition that a retry does not fix
 * (controllers/configentries/configentry_controller.go, ReconcileEntry).
 */
const PERMANENT_ERROR_REASONS = ['ExternallyManagedConfigError', 'MigrationFailedError'];

/**
 * The `Synced` condition has no generation, so it can reject a weight but not confirm it. A rejection by Consul has the
 * same reason as a failure to reach Consul, and both are retried at least every five seconds
 * (configentry_controller.go, setupWithManager).
 */
const verifyServiceSplitterStatus: NonNullable<RouteAdapter['status']> = ({ ref, object }): Verification | null => {
  const syncedCondition = findStatusCondition(object['status'], 'Synced') ?? {};
  if (syncedCondition['status'] === 'True') return null;
  const text = formatControllerMessage(syncedCondition);
  if (PERMANENT_ERROR_REASONS.includes(asString(syncedCondition['reason']) ?? ''))
    return { kind: 'refused', code: 'route-not-accepted', reason: `Consul rejected ${formatObjectRef(ref)}: ${text}` };
  return { kind: 'pending', waitingFor: `Consul to accept ${formatObjectRef(ref)}${text === '' ? '' : ` (${text})`}` };
};

const checkSplitterSynced = (route: WeightedRoute): readonly Finding[] => {
  const syncedCondition = findStatusCondition(route.object['status'], 'Synced');
  if (syncedCondition?.['status'] === 'True') return [];
  const text = syncedCondition === null ? '' : formatControllerMessage(syncedCondition);
  return [
    createRouteFinding(
      'route-not-accepted',
      route,
      ` is not synced with Consul${text === '' ? ': its status has no condition Synced=True' : `: ${text}`}`,
      "Check that Consul's connect injector is running, and that every service in the splitter uses the protocol http, http2 or grpc (ServiceDefaults, ProxyDefaults).",
    ),
  ];
};

const MIGRATE_ENTRY_ANNOTATION = `${GROUP}/migrate-entry`;

/**
 * With the `migrate-entry` annotation, Consul accepts only the config that it already has (configentry_controller.go,
 * ReconcileEntry).
 */
const checkMigrateEntryAnnotation = (route: WeightedRoute): readonly Finding[] =>
  route.object.metadata.annotations?.[MIGRATE_ENTRY_ANNOTATION] === 'true'
    ? [
        createRouteFinding(
          'consul-migrate-entry',
          route,
          ` has the annotation ${MIGRATE_ENTRY_ANNOTATION}, so Consul ignores changes to it`,
          'Remove the annotation. The splitter is synced and no longer needs it.',
        ),
      ]
    : [];

/**
 * Rejects a stable split with a subset, a partition or another namespace, because a copy of it would not route to the
 * canary correctly.
 */
const checkStableSplitScope = (route: WeightedRoute, serviceNames: ServiceNames): readonly Finding[] => {
  const namespace = route.object.metadata.namespace ?? serviceNames.namespace;
  return asArray(asRecord(route.object['spec'])['splits'])
    .map(asRecord)
    .flatMap((entry, index): readonly Finding[] => {
      const location = `spec.splits[${index}]`;
      const subset = asNonEmptyString(entry['serviceSubset']);
      if (getSplitServiceName(entry, route.object) !== serviceNames.service) return [];
      if (targetsOtherNamespaceOrPartition(entry, namespace))
        return [
          createRouteFinding(
            'consul-split-scope',
            route,
            `: ${location} sets a Consul namespace or partition for service ${serviceNames.service}, which may not match Service ${serviceNames.service}`,
            "Remove `namespace` and `partition` from the split if they match the splitter's own.",
          ),
        ];
      // The subset is defined by stable's ServiceResolver, and the canary is a separate Consul service
      // (agent/consul/discoverychain/compile.go).
      return subset === null
        ? []
        : [
            createRouteFinding(
              'consul-split-scope',
              route,
              `: ${location} routes to the subset ${subset} of service ${serviceNames.service}, but service ${serviceNames.canaryService} has no subsets`,
              'Remove `serviceSubset` from the split. The canary is a separate service.',
            ),
          ];
    });
};

/**
 * Requests to a Consul service are split only by the ServiceSplitter with the same name
 * (agent/consul/discoverychain/compile.go).
 */
const checkSplitterNameMatchesService = (route: WeightedRoute, { service }: ServiceNames): readonly Finding[] =>
  route.ref.name === service
    ? []
    : [
        createRouteFinding(
          'route-partial-split',
          route,
          `: only requests to Consul service ${route.ref.name} are split. Requests to service ${service} stay on stable`,
          `To split all requests, use the ServiceSplitter ${service}. If it does not exist, create it with \`splits: [{ service: ${service}, weight: 100 }]\`.`,
        ),
      ];

const checkServiceSplitter: NonNullable<RouteAdapter['check']> = (route, serviceNames, isRolloutStarted) =>
  isRolloutStarted
    ? checkMigrateEntryAnnotation(route)
    : [
        ...checkSplitterSynced(route),
        ...checkMigrateEntryAnnotation(route),
        ...checkStableSplitScope(route, serviceNames),
        ...checkSplitterNameMatchesService(route, serviceNames),
      ];

/**
 * ServiceSplitter weights must add up to 100, may have two decimals, and may be 0
 * (api/v1alpha1/servicesplitter_types.go, validate). A service without pods is allowed
 * (agent/consul/discoverychain/compile.go, getResolverNode).
 */
const serviceSplitter: RouteAdapter = {
  kind: SERVICE_SPLITTER,
  limits: { sum: { total: 100, decimals: 2 }, maxBackends: null },
  zeroWeightEntry: true,
  noneIfAbsent: true,
  rules: parseServiceSplitterRules,
  ...createBackendListWriters('service', ({ text }) => text),
  check: checkServiceSplitter,
  status: verifyServiceSplitterStatus,
};

/**
 * A ServiceRouter's route passes through its destination's splitter, unless it targets a subset
 * (agent/consul/discoverychain/compile.go).
 */
const serviceRouter: UnsplittableKindAdapter = {
  kind: {
    apiVersion: SERVICE_SPLITTER.apiVersion,
    kind: 'ServiceRouter',
    plural: 'servicerouters',
    versions: SERVICE_SPLITTER.versions,
  },
  routesToService: (object, { name }) =>
    asArray(asRecord(object['spec'])['routes'])
      .map((route) => asRecord(asRecord(route)['destination']))
      .some(
        (destination) =>
          asNonEmptyString(destination['serviceSubset']) !== null && getSplitServiceName(destination, object) === name,
      ),
};

/**
 * The router for Consul on Kubernetes. The callers' proxies split traffic according to a ServiceSplitter, and the
 * canary is a separate Consul service.
 */
export const consulRouter: TrafficRouter = createWeightedRouter({
  name: 'consul',
  title: 'Consul: ServiceSplitter',
  adapters: [serviceSplitter],
  unsplit: [serviceRouter],
  // Consul's `Synced` condition has no generation, and there is no status for the proxies.
  rung: 'V0',
  // Changes are pushed to the controller, the Consul servers and the proxies. No propagation time is published.
  settleMs: 10_000,
  writes: ['`spec.splits[].weight`', 'an entry of `spec.splits` for the canary'],
});
