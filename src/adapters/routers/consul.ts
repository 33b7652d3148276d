import type { ReportFinding } from '../../base/findings/finding.ts';
import { findStatusCondition, isConditionTrue } from '../../base/kube/conditions.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import type { Verification } from '../../base/model/traffic.ts';
import type { SupportedRouteKind, TrafficRouter } from '../../base/ports/traffic-router.ts';
import { asRecord, asString } from '../../base/util/shape.ts';
import { ok, problem } from '../../base/util/units.ts';
import { aboutRoute } from './base/findings.ts';
import type { UnsplittableKindAdapter } from './base/kinds.ts';
import { formatControllerMessage } from './base/status.ts';
import { asObjectList } from './base/typed-fields.ts';
import type { RouteAdapter, RouteCheck, ServiceNames, WeightedRoute } from './base/weighted/adapter.ts';
import {
  type BackendDescription,
  type BackendListFormat,
  classifyBackend,
  parseBackendList,
} from './base/weighted/entries.ts';
import { createWeightedRouter } from './base/weighted/router.ts';
import { createListWriters } from './base/weighted/write-backends.ts';
import { CONSUL_DATA_PLANE } from './data-planes/envoy.ts';

// Source paths in this file's comments refer to control-plane/ in github.com/hashicorp/consul-k8s at a507b1d
// (2.1.0-dev). Paths under agent/ refer to github.com/hashicorp/consul 1.22.0.

const GROUP = 'consul.hashicorp.com';
const SERVICE_SPLITTER: SupportedRouteKind = {
  apiVersion: `${GROUP}/v1alpha1`,
  kind: 'ServiceSplitter',
  plural: 'servicesplitters',
  aliases: ['servicesplitter', 'servicesplitters', 'service-splitter'],
  versions: ['v1alpha1'],
  isDetectedLast: true,
};

/**
 * The destination of a ServiceSplitter's split or of a ServiceRouter's route. An empty field is equivalent to a missing
 * one, because Consul's Go types omit empty fields (api/v1alpha1/servicesplitter_types.go).
 */
interface ConsulDestination {
  readonly service?: string;
  readonly serviceSubset?: string;
  readonly namespace?: string;
  readonly partition?: string;
}

interface ServiceSplitterSpec {
  readonly splits?: readonly ConsulDestination[];
}

interface ServiceRouterSpec {
  readonly routes?: readonly { readonly destination?: ConsulDestination }[];
}

const getServiceSplitterSpec = (object: KubeObject): ServiceSplitterSpec => asRecord(object['spec']);
const getServiceRouterSpec = (object: KubeObject): ServiceRouterSpec => asRecord(object['spec']);

/**
 * Returns the Consul service that a split routes to. It defaults to the name of the ServiceSplitter or ServiceRouter
 * itself (see `ToConsul` and `Validate` in consul-k8s).
 */
const getSplitServiceName = (split: ConsulDestination, { metadata }: KubeObject): string =>
  split.service || metadata.name;

/**
 * Returns true if a split names a partition, or a Consul namespace other than the object's. Consul Enterprise
 * namespaces may mirror Kubernetes namespaces (namespaces/namespaces.go, ConsulNamespace).
 */
const targetsOtherNamespaceOrPartition = (split: ConsulDestination, namespace: string): boolean =>
  Boolean(split.partition) || (split.namespace || namespace) !== namespace;

const createConsulSplitParser =
  (object: KubeObject, serviceNames: ServiceNames) =>
  (split: ConsulDestination): BackendDescription => {
    const namespace = object.metadata.namespace ?? serviceNames.namespace;
    const name = getSplitServiceName(split, object);
    return {
      role: targetsOtherNamespaceOrPartition(split, namespace)
        ? 'foreign'
        : classifyBackend({ name, namespace }, serviceNames),
      name,
      pairKey: '',
      key: [name, split.serviceSubset, split.namespace, split.partition].join('/'),
      identityPointers: ['/service', '/serviceSubset'],
    };
  };

/**
 * A Consul split without a weight has weight 0, even if it is the only split. The field is a float32 that is omitted
 * when it is zero.
 */
const SPLIT_LIST_FORMAT: BackendListFormat = { weightField: 'weight', getDefaultWeight: () => 0, weightDecimals: 2 };

const parseServiceSplitterRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const backends = parseBackendList(
    getServiceSplitterSpec(object).splits,
    '/spec/splits',
    createConsulSplitParser(object, serviceNames),
    SPLIT_LIST_FORMAT,
  );
  return backends === null
    ? problem('spec.splits is not a list of services whose weights have at most two decimals')
    : ok([{ index: 0, fieldPath: 'spec.splits', matchKey: 'splits', backends, form: null }]);
};

/**
 * The reasons in Consul's `Synced` condition that a retry does not fix
 * (controllers/configentries/configentry_controller.go, ReconcileEntry).
 */
const PERMANENT_ERROR_REASONS = ['ExternallyManagedConfigError', 'MigrationFailedError'];

/**
 * Reads a ServiceSplitter's `Synced` condition. It has no generation, so it can reject a weight but not confirm it.
 *
 * Only permanent errors count as a rejection. A config that Consul refuses gets the same reason as a failure to reach
 * Consul. Both are retried at least every five seconds (configentry_controller.go, setupWithManager).
 */
const verifyServiceSplitterStatus: NonNullable<RouteAdapter['readStatus']> = ({ ref, object }): Verification | null => {
  const syncedCondition = findStatusCondition(object['status'], 'Synced') ?? {};
  if (isConditionTrue(syncedCondition)) return null;
  const text = formatControllerMessage(syncedCondition);
  if (PERMANENT_ERROR_REASONS.includes(asString(syncedCondition['reason']) ?? ''))
    return { kind: 'refused', code: 'route-not-accepted', reason: `Consul rejected ${formatObjectRef(ref)}: ${text}` };
  return { kind: 'pending', waitingFor: `Consul to accept ${formatObjectRef(ref)}${text === '' ? '' : ` (${text})`}` };
};

const checkSplitterSynced = (route: WeightedRoute, report: ReportFinding): void => {
  const syncedCondition = findStatusCondition(route.object['status'], 'Synced');
  if (isConditionTrue(syncedCondition)) return;
  const text = syncedCondition === null ? '' : formatControllerMessage(syncedCondition);
  const problem = ` is not synced with Consul${text === '' ? ': its status has no condition Synced=True' : `: ${text}`}`;
  report('route-not-accepted', {
    ...aboutRoute(route, problem),
    advice:
      "Check that Consul's connect injector is running, and that every service in the splitter uses the protocol http, http2 or grpc (ServiceDefaults, ProxyDefaults).",
  });
};

const MIGRATE_ENTRY_ANNOTATION = `${GROUP}/migrate-entry`;

/**
 * Reports a ServiceSplitter with the `migrate-entry` annotation. Consul then accepts only the config that it already
 * has, so it would ignore new weights (configentry_controller.go, ReconcileEntry).
 */
const checkMigrateEntryAnnotation = (route: WeightedRoute, report: ReportFinding): void => {
  if (route.object.metadata.annotations?.[MIGRATE_ENTRY_ANNOTATION] !== 'true') return;
  report('consul-migrate-entry', {
    ...aboutRoute(route, ` has the annotation ${MIGRATE_ENTRY_ANNOTATION}, so Consul ignores changes to it`),
    advice: 'Remove the annotation. The splitter is synced and no longer needs it.',
  });
};

/**
 * Rejects a ServiceSplitter whose split for stable sets a subset, a partition or another namespace. A copy of that
 * split would not route to the canary correctly.
 */
const checkStableSplit = (route: WeightedRoute, serviceNames: ServiceNames, report: ReportFinding): void => {
  const namespace = route.object.metadata.namespace ?? serviceNames.namespace;
  const splits = getServiceSplitterSpec(route.object).splits ?? [];
  for (const [index, split] of splits.entries()) {
    if (getSplitServiceName(split, route.object) !== serviceNames.service) continue;
    const location = `spec.splits[${index}]`;
    if (targetsOtherNamespaceOrPartition(split, namespace)) {
      const text = `: ${location} sets a Consul namespace or partition for service ${serviceNames.service}, which may not match Service ${serviceNames.service}`;
      report('consul-split-scope', {
        ...aboutRoute(route, text),
        advice: "Remove `namespace` and `partition` from the split if they match the splitter's own.",
      });
    } else if (split.serviceSubset) {
      // A Consul subset is defined by stable's ServiceResolver. The canary is a separate Consul service, so a copy of
      // this split would name a subset that the canary does not have (agent/consul/discoverychain/compile.go).
      const text = `: ${location} routes to the subset ${split.serviceSubset} of service ${serviceNames.service}, but service ${serviceNames.canaryService} has no subsets`;
      report('consul-split-scope', {
        ...aboutRoute(route, text),
        advice: 'Remove `serviceSubset` from the split. The canary is a separate service.',
      });
    }
  }
};

/**
 * Requests to a Consul service are split only by the ServiceSplitter with the same name
 * (agent/consul/discoverychain/compile.go).
 */
const checkSplitterName = (route: WeightedRoute, { service }: ServiceNames, report: ReportFinding): void => {
  if (route.ref.name === service) return;
  const text = `: only requests to Consul service ${route.ref.name} are split. Requests to service ${service} stay on stable`;
  report('route-partial-split', {
    ...aboutRoute(route, text),
    advice: `To split all requests, use the ServiceSplitter ${service}. If it does not exist, create it with \`splits: [{ service: ${service}, weight: 100 }]\`.`,
  });
};

const checkServiceSplitter: RouteCheck = (route, serviceNames, isRolloutStarted, report) => {
  if (!isRolloutStarted) checkSplitterSynced(route, report);
  checkMigrateEntryAnnotation(route, report);
  if (isRolloutStarted) return;
  checkStableSplit(route, serviceNames, report);
  checkSplitterName(route, serviceNames, report);
};

/**
 * ServiceSplitter weights must add up to 100, may have two decimals, and may be 0
 * (api/v1alpha1/servicesplitter_types.go, validate). A service without pods is allowed
 * (agent/consul/discoverychain/compile.go, getResolverNode).
 */
const serviceSplitter: RouteAdapter = {
  kind: SERVICE_SPLITTER,
  weightLimits: { sum: { total: 100, decimals: 2 }, maxBackends: null },
  allowsZeroWeight: true,
  missingWeightIsZero: true,
  parseRules: parseServiceSplitterRules,
  ...createListWriters('service', ({ fieldPath }) => fieldPath),
  check: checkServiceSplitter,
  readStatus: verifyServiceSplitterStatus,
};

/**
 * Detects ServiceRouter routes that bypass the canary weights. A route passes through its destination's
 * ServiceSplitter, unless it targets a subset (agent/consul/discoverychain/compile.go).
 */
const serviceRouter: UnsplittableKindAdapter = {
  kind: {
    apiVersion: SERVICE_SPLITTER.apiVersion,
    kind: 'ServiceRouter',
    plural: 'servicerouters',
    versions: SERVICE_SPLITTER.versions,
  },
  routesToService: (object, { name }) =>
    asObjectList(getServiceRouterSpec(object).routes).some(
      ({ destination }) => destination?.serviceSubset && getSplitServiceName(destination, object) === name,
    ),
};

/**
 * The router for Consul on Kubernetes. The callers' proxies split traffic according to a ServiceSplitter, and the
 * canary is a separate Consul service.
 */
export const consulRouter: TrafficRouter = createWeightedRouter({
  name: 'consul',
  title: 'Consul: ServiceSplitter',
  dataPlanes: [CONSUL_DATA_PLANE],
  adapters: [serviceSplitter],
  unsplittableKinds: [serviceRouter],
  // A weight can only be confirmed as stored by the API server (level V0). Consul's `Synced` condition has no
  // generation, and there is no status for the proxies.
  verificationLevel: 'V0',
  // Consul pushes a change through its controller and servers to the proxies, and publishes no figure for how long that
  // takes.
  settleMs: 10_000,
  writtenFields: ['`spec.splits[].weight`', 'an entry of `spec.splits` for the canary'],
});
