import type { ReportFinding } from '../../../base/findings/finding.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import {
  createObjectRef,
  formatObjectRef,
  type ObjectRef,
  type ResourceKind,
  toCacheKey,
} from '../../../base/kube/refs.ts';
import type { Target } from '../../../base/model/target.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { asCount, asRecord, asString, isRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { problem } from '../../../base/util/units.ts';
import { aboutRoute, reportPodAffinity } from '../base/findings.ts';
import { createRouteKind } from '../base/kinds.ts';
import { withPreviewRoutes } from '../base/preview/sibling.ts';
import { formatControllerMessage } from '../base/status.ts';
import type { RouteAdapter, RouteCheck, RouteRule, ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  classifyBackend,
  parseBackendList,
  parseRouteRules,
} from '../base/weighted/entries.ts';
import { createWeightedRouter, type WeightedRouterDefinition } from '../base/weighted/router.ts';
import { hasStableBackend, listBackendsByRole } from '../base/weighted/rules.ts';
import { createListWriters } from '../base/weighted/write-backends.ts';
import { APISIX_DATA_PLANE } from '../data-planes/others.ts';
import { apisixPreviewRoute } from './preview.ts';
import {
  type ApisixBackend,
  type ApisixHttpRule,
  type ApisixUpstreamReference,
  findAcceptedCondition,
  getApisixRouteSpec,
  getApisixUpstreamSpec,
  listHttpRules,
  verifyApisixRouteStatus,
} from './resources.ts';

const GROUP = 'apisix.apache.org';
const API_VERSION = `${GROUP}/v2`;

const APISIX_ROUTE = createRouteKind(API_VERSION, 'ApisixRoute', 'apisixroutes');
/**
 * An ApisixUpstream configures the scheme, timeouts, retries, health checks and subsets of the Service with the same
 * name.
 */
const APISIX_UPSTREAM: ResourceKind = { apiVersion: API_VERSION, kind: 'ApisixUpstream', plural: 'apisixupstreams' };

/** An APISIX backend without a weight has weight 100 (`DefaultWeight` in api/v2/shared_types.go). */
const BACKEND_LIST_FORMAT = { weightField: 'weight', getDefaultWeight: () => 100 };

/** An ApisixRoute's backend is always a Service in the route's own namespace. */
const createApisixBackendParser =
  (namespace: string, serviceNames: ServiceNames) =>
  (backend: ApisixBackend): BackendDescription | null => {
    const name = asString(backend.serviceName);
    const port = asCount(backend.servicePort) ?? asString(backend.servicePort);
    if (name === null) return null;
    return {
      role: classifyBackend({ name, namespace }, serviceNames),
      name,
      service: { name, namespace, port },
      pairKey: toCanonicalJson([port, backend.subset ?? null, backend.resolveGranularity ?? null]),
      key: toCanonicalJson(['Service', name, port, backend.subset ?? null]),
      identityPointers: ['/serviceName', '/servicePort'],
    };
  };

/** An entry in a rule's `upstreams` gets a share of the traffic just like its `backends`. */
const parseUpstreamBackend = (upstream: ApisixUpstreamReference): BackendDescription | null => {
  const name = asString(upstream.name);
  return name === null
    ? null
    : {
        role: 'foreign',
        name,
        pairKey: '',
        key: toCanonicalJson(['ApisixUpstream', name]),
        identityPointers: ['/name'],
      };
};

const parseHttpRule = (
  rule: ApisixHttpRule,
  index: number,
  namespace: string,
  serviceNames: ServiceNames,
): RouteRule | string => {
  const text = `spec.http[${index}]`;
  const pointer = `/spec/http/${index}`;
  if (rule.backends === undefined && isRecord(rule.backend))
    return `${text}.backend is a legacy field without weights. Use the list \`backends\``;
  const backends = parseBackendList(
    rule.backends ?? [],
    `${pointer}/backends`,
    createApisixBackendParser(namespace, serviceNames),
    BACKEND_LIST_FORMAT,
  );
  const upstreams = parseBackendList(
    rule.upstreams ?? [],
    `${pointer}/upstreams`,
    parseUpstreamBackend,
    BACKEND_LIST_FORMAT,
  );
  if (backends === null) return `${text}.backends is not a list of Services with integer weights`;
  if (upstreams === null) return `${text}.upstreams is not a list of names with integer weights`;
  const matchKey = toCanonicalJson([rule.name, rule.match]);
  return { index, fieldPath: `${text}.backends`, matchKey, backends: [...backends, ...upstreams], form: null };
};

const parseApisixRouteRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const rules = listHttpRules(object);
  if (!Array.isArray(rules)) return problem('spec.http is not a list');
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  return parseRouteRules(rules, (rule, index) =>
    isRecord(rule) ? parseHttpRule(rule, index, namespace, serviceNames) : `spec.http[${index}] is not a rule`,
  );
};

/**
 * Returns true if a rule in `spec.stream` routes to the Service. Like HTTP backends, stream backends are in the route's
 * own namespace.
 */
const hasStreamRuleForService = (object: KubeObject, { namespace, service }: ServiceNames): boolean =>
  (object.metadata.namespace ?? namespace) === namespace &&
  (getApisixRouteSpec(object).stream ?? []).some(({ backend }) => backend?.serviceName === service);

const checkStreamRules = (route: WeightedRoute, serviceNames: ServiceNames, report: ReportFinding): void => {
  if (!hasStreamRuleForService(route.object, serviceNames)) return;
  const text =
    ': spec.stream also routes to the Service. Stream rules cannot be split, so their connections stay on stable';
  report('route-partial-split', aboutRoute(route, text));
};

/**
 * Rejects a backend that uses a subset. A subset selects stable's pods by label, and the equivalent canary pods cannot
 * be determined.
 */
const checkBackendSubsets = (route: WeightedRoute, report: ReportFinding): void => {
  for (const rule of route.rules) {
    for (const { fields } of listBackendsByRole(rule, 'stable')) {
      const backend: ApisixBackend = fields;
      if (!backend.subset) continue;
      report('apisix-subset', {
        ...aboutRoute(route, `: ${rule.fieldPath} uses a subset of the Service`),
        advice: 'Route to the whole Service. The canary gets its own Service.',
      });
    }
  }
};

const hasTrafficSplitPlugin = (rule: ApisixHttpRule | undefined): boolean =>
  (rule?.plugins ?? []).some(({ name, enable }) => name === 'traffic-split' && enable === true);

/**
 * Reports an ApisixRoute rule with its own `traffic-split` plugin, which would override the canary weight. The APISIX
 * controller implements weights with the same plugin on an APISIX service, and the route's plugin wins:
 * https://github.com/apache/apisix-ingress-controller at d510f66 (internal/adc/translator/apisixroute.go) and
 * https://github.com/apache/apisix at f519a0f (apisix/plugin.lua, merge_service_route).
 */
const checkTrafficSplitPlugin = (route: WeightedRoute, report: ReportFinding): void => {
  for (const { index } of route.rules.filter(hasStableBackend)) {
    if (!hasTrafficSplitPlugin(listHttpRules(route.object)[index])) continue;
    const text = `: spec.http[${index}].plugins has traffic-split, which overrides all weights. The canary would get no traffic`;
    report('apisix-traffic-split-plugin', {
      ...aboutRoute(route, text),
      advice: 'Replace the plugin with rules that use `match` and `backends`, or use `route: replicas`.',
    });
  }
};

/**
 * Reports that adding the canary can briefly fail requests. When APISIX is configured through its Admin API, the APISIX
 * service references the canary's upstream before that upstream is created. Until it exists, APISIX returns 500 for all
 * of the service's requests: https://github.com/api7/adc at 1c37ce4 (libs/differ/src/differv3.ts, order) and
 * https://github.com/apache/apisix at f519a0f (apisix/plugins/traffic-split.lua, access).
 */
const reportTransientErrors = (route: WeightedRoute, report: ReportFinding): void => {
  const text =
    ": APISIX can return 500 for a few milliseconds when the canary backend is added, for stable's requests too";
  report('apisix-transient-errors', {
    ...aboutRoute(route, text),
    advice: "The ingress controller's `apisix-standalone` provider is not affected.",
  });
};

const checkApisixRoute: RouteCheck = (route, serviceNames, isRolloutStarted, report) => {
  const condition = findAcceptedCondition(route);
  if (condition?.['status'] === 'False')
    report('route-not-accepted', aboutRoute(route, ` is not accepted: ${formatControllerMessage(condition)}`));
  if (isRolloutStarted) return;

  reportTransientErrors(route, report);
  checkStreamRules(route, serviceNames, report);
  checkBackendSubsets(route, report);
  checkTrafficSplitPlugin(route, report);
};

const buildApisixUpstreamRef = ({ namespace }: Target, service: string | null | undefined): ObjectRef | null =>
  service == null ? null : createObjectRef(APISIX_UPSTREAM, namespace, service);

/** Lists the names of the top-level spec fields that differ between two ApisixUpstreams. */
const listDifferingSpecFields = (upstream: KubeObject, otherUpstream: KubeObject): readonly string[] => {
  const spec = asRecord(upstream['spec']);
  const otherSpec = asRecord(otherUpstream['spec']);
  const keys = new Set([...Object.keys(spec), ...Object.keys(otherSpec)]);
  return [...keys].filter((key) => toCanonicalJson(spec[key] ?? null) !== toCanonicalJson(otherSpec[key] ?? null));
};

/**
 * Consistent hashing does not pin users to a version, because APISIX chooses the upstream by weight alone:
 * https://github.com/apache/apisix at f519a0f (apisix/plugins/traffic-split.lua).
 */
const usesConsistentHashing = (upstream: KubeObject): boolean => {
  const spec = getApisixUpstreamSpec(upstream);
  return [spec, ...(spec.portLevelSettings ?? [])].some(({ loadbalancer }) => loadbalancer?.type === 'chash');
};

/**
 * Checks that the canary Service has the same ApisixUpstream settings as stable. Otherwise APISIX would connect to the
 * two versions differently.
 */
const checkCanaryApisixUpstream: NonNullable<WeightedRouterDefinition['checkRelated']> = (cache, target, report) => {
  const stable = buildApisixUpstreamRef(target, target.service);
  const canary = buildApisixUpstreamRef(target, target.canaryService);
  if (stable === null || canary === null) return;
  const stableUpstream = cache.get(stable);
  if (stableUpstream === null) return;
  const isCopiedByRollout = target.copiedResources.some(({ ref }) => toCacheKey(ref) === toCacheKey(canary));
  if (!isCopiedByRollout) {
    const canaryUpstream = cache.get(canary);
    const differingFields = canaryUpstream === null ? [] : listDifferingSpecFields(stableUpstream, canaryUpstream);
    if (canaryUpstream === null) {
      report('apisix-upstream-mismatch', {
        where: formatObjectRef(stable),
        message: `${formatObjectRef(stable)} configures connections to the stable Service, but the canary Service has no ApisixUpstream`,
        advice: `Set \`copy: ${stable.kind}\` to copy it for the rollout, or create a permanent ${formatObjectRef(canary)} with the same spec.`,
        allow: `${stable.kind}/${stable.name}`,
      });
    } else if (differingFields.length > 0) {
      report('apisix-upstream-mismatch', {
        where: formatObjectRef(stable),
        message: `${formatObjectRef(canary)} differs from ${formatObjectRef(stable)} in ${differingFields.slice(0, 5).join(', ')}`,
        advice: `Give it the same spec, or delete it and set \`copy: ${stable.kind}\`.`,
        severity: 'warning',
      });
    }
  }
  if (usesConsistentHashing(stableUpstream)) reportPodAffinity({ ref: stable }, 'loadbalancer chash', report);
};

/** The preview pod has its own Service, which also needs an ApisixUpstream if stable has one. */
const checkPreviewApisixUpstream: NonNullable<WeightedRouterDefinition['checkRelated']> = (cache, target, report) => {
  const stable = buildApisixUpstreamRef(target, target.service);
  const preview = buildApisixUpstreamRef(target, target.preview?.pod?.service);
  if (stable === null || preview === null || cache.get(stable) === null) return;
  if (cache.get(preview) !== null) return;
  report('apisix-upstream-mismatch', {
    where: formatObjectRef(stable),
    message: `${formatObjectRef(stable)} configures connections to the stable Service, but the \`preview\` Service has no ApisixUpstream`,
    advice: `Create a permanent ${formatObjectRef(preview)} with the same spec, or remove \`preview\`.`,
    allow: `${stable.kind}/${stable.name}`,
  });
};

const apisixRouteAdapter: RouteAdapter = {
  kind: APISIX_ROUTE,
  weightLimits: { relative: { maxWeight: 1_000_000, weightTotal: 1000 }, maxBackends: null },
  allowsZeroWeight: true,
  parseRules: parseApisixRouteRules,
  routesOutsideRules: (object, serviceNames) => hasStreamRuleForService(object, serviceNames) || null,
  ...createListWriters('serviceName', ({ fieldPath }) => fieldPath),
  check: checkApisixRoute,
  readStatus: verifyApisixRouteStatus,
};

const apisixWeightedRouter = createWeightedRouter({
  name: 'apisix',
  title: 'Apache APISIX: ApisixRoute',
  dataPlanes: [APISIX_DATA_PLANE],
  adapters: [apisixRouteAdapter],
  verificationLevel: 'V1',
  // The APISIX controller applies changes within a few seconds. No official figure is published.
  settleMs: 10_000,
  permissions: [
    {
      group: GROUP,
      resource: APISIX_UPSTREAM.plural,
      verbs: ['get'],
      why: 'check whether the canary Service needs an ApisixUpstream',
    },
  ],
  listRelatedReads: (target) =>
    [target.service, target.canaryService, target.preview?.pod?.service]
      .map((service) => buildApisixUpstreamRef(target, service))
      .filter((ref) => ref !== null),
  checkRelated: (cache, target, report) => {
    checkCanaryApisixUpstream(cache, target, report);
    checkPreviewApisixUpstream(cache, target, report);
  },
  writtenFields: ['`spec.http[].backends[].weight`', 'an entry of `spec.http[].backends` for the canary'],
});

/** The router for Apache APISIX, which sets weights in the ingress controller's ApisixRoutes. */
export const apisixRouter: TrafficRouter = withPreviewRoutes(apisixWeightedRouter, [apisixPreviewRoute]);
