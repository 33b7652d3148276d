import type { ReportFinding } from '../../../base/findings/finding.ts';
import { aboutRoute, reportSplitsConnections } from '../base/findings.ts';
import type { RouteCheck, RouteRule, WeightedRoute } from '../base/weighted/adapter.ts';
import { hasStableBackend } from '../base/weighted/rules.ts';
import { listRouteGatewayProfiles } from './profiles.ts';
import {
  findParentCondition,
  getGatewayRouteSpec,
  type HttpBackendRef,
  type HttpRouteRule,
  listBackendRefs,
  listGatewayRouteRules,
  type RouteParentStatus,
} from './resources.ts';
import { checkParentsAcceptRoute, listRouteParents } from './status.ts';

/**
 * Linkerd's policy controller ignores the whole route if any rule has one of these filters, and its status does not
 * report that. Unknown fields, such as a rule's name, are only skipped. Up to 2.20, Linkerd cannot even parse CORS and
 * ExternalAuth, because its types are from Gateway API 1.2.1 (gateway-api 0.16 for Rust).
 *
 * Source: github.com/linkerd/linkerd2 at version-2.16 to version-2.20,
 * policy-controller/k8s/index/src/outbound/index/http.rs and grpc.rs ("is not supported", "unknown filter").
 */
const LINKERD_UNSUPPORTED_FILTERS = new Set(['RequestMirror', 'URLRewrite', 'ExtensionRef', 'CORS', 'ExternalAuth']);
/**
 * Filters that Linkerd cannot parse, even on a backendRef. Other unsupported filters on a backendRef only make that
 * backend return errors, as it did before the rollout.
 */
const LINKERD_UNPARSABLE_FILTERS = new Set(['CORS', 'ExternalAuth']);

const listFilterTypes = ({ filters = [] }: HttpRouteRule | HttpBackendRef): readonly string[] =>
  filters.flatMap(({ type }) => type ?? []);

const listFiltersUnsupportedByLinkerd = (rule: HttpRouteRule): readonly string[] => [
  ...new Set([
    ...listFilterTypes(rule).filter((type) => LINKERD_UNSUPPORTED_FILTERS.has(type)),
    ...listBackendRefs(rule)
      .flatMap(listFilterTypes)
      .filter((type) => LINKERD_UNPARSABLE_FILTERS.has(type)),
  ]),
];

/**
 * An unsupported filter is an error if Linkerd is the route's only implementation, because no traffic would be split.
 * It is only a warning if a gateway also serves the route.
 */
const checkLinkerdFilters = (route: WeightedRoute, report: ReportFinding): void => {
  const profiles = listRouteGatewayProfiles(route.object).map(({ name }) => name);
  if (!profiles.includes('linkerd')) return;
  const isLinkerdOnly = profiles.every((name) => name === 'linkerd');
  const options = isLinkerdOnly ? { allow: `${route.ref.kind}/${route.ref.name}` } : ({ severity: 'warning' } as const);
  for (const [index, rule] of listGatewayRouteRules(route.object).entries()) {
    const types = listFiltersUnsupportedByLinkerd(rule);
    if (types.length === 0) continue;
    const text = `: spec.rules[${index}] has the filter ${types.join(' and ')}, which Linkerd does not support. It ignores the whole route, so no traffic would be split`;
    const advice = `Remove ${types.join(' and ')}. If the rule is for another Service, move it to a separate route.`;
    report('linkerd-unsupported-filter', { ...aboutRoute(route, text), advice, ...options });
  }
};

/**
 * A route whose parent is a Linkerd Server sees requests only after their pod has been chosen, so it cannot split
 * traffic: https://linkerd.io/2/reference/httproute/
 */
const isLinkerdInboundRoute = (route: WeightedRoute): boolean => {
  const parents = getGatewayRouteSpec(route.object).parentRefs ?? [];
  return parents.length > 0 && parents.every(({ group, kind }) => kind === 'Server' && group === 'policy.linkerd.io');
};

/**
 * In ambient mode, Istio reports a missing waypoint only in the message of `ResolvedWaypoints`. The condition's status
 * is always True (pilot/pkg/config/kube/gateway/conditions.go).
 */
const isIstioWaypointMissing = (statuses: readonly RouteParentStatus[]): boolean =>
  statuses.some((status) =>
    findParentCondition(status, 'ResolvedWaypoints')?.message?.includes('istio.io/use-waypoint'),
  );

/** Warns about a route whose parent is a Service, because only the traffic of callers in the mesh is split. */
const checkMeshParents = (route: WeightedRoute, report: ReportFinding): void => {
  for (const { displayName, statuses, isMesh } of listRouteParents(route)) {
    if (!isMesh) continue;
    const problem = `: its parent is ${displayName}, so only in-mesh callers are split. Other callers stay on stable`;
    report('route-partial-split', aboutRoute(route, problem));
    if (isIstioWaypointMissing(statuses))
      report('istio-no-waypoint', {
        ...aboutRoute(route, `: ${displayName} has no Istio waypoint, so callers in ambient mode are not split`),
        advice:
          'Set the label `istio.io/use-waypoint` on the Service or its namespace. Callers with a sidecar do not need a waypoint.',
      });
  }
};

const reportSharedClusterPersistence = (route: WeightedRoute, rule: RouteRule, report: ReportFinding): void => {
  if (rule.backends.some(({ fields }) => listFilterTypes(fields).length > 0)) {
    const text = `: ${rule.fieldPath} has sessionPersistence and a backend with filters. This controller then picks the version for each request, and sessions lose their pod`;
    report('route-pod-affinity', {
      ...aboutRoute(route, text),
      advice: 'Move the filters from the backendRef to the rule.',
    });
  } else {
    const text = `: ${rule.fieldPath} has sessionPersistence. Each session stays on its version until that has weight 0, and only new sessions follow the weight`;
    report('route-version-affinity', {
      ...aboutRoute(route, text),
      advice:
        "The canary's share lags behind its weight, so use steps that last as long as a typical session. With `mergeBackends`, requests can fail for a moment when the canary is added and removed. Exclude the Service with `mergeBackends.selector`.",
      routeAffinity: 'until-weight-0',
    });
  }
};

const checkSessionPersistence = (route: WeightedRoute, rule: RouteRule, report: ReportFinding): void => {
  if (listGatewayRouteRules(route.object)[rule.index]?.sessionPersistence === undefined) return;
  const profiles = listRouteGatewayProfiles(route.object);
  if (profiles.every(({ sharesClusterPerRule }) => sharesClusterPerRule === true)) {
    reportSharedClusterPersistence(route, rule, report);
  } else if (profiles.some(({ pinsPodOnly }) => pinsPodOnly === true)) {
    const text = `: ${rule.fieldPath} has sessionPersistence, which this controller applies to pods but not to versions. A user's requests can go to either version`;
    report('route-pod-affinity', {
      ...aboutRoute(route, text),
      advice: 'Keep session state where both versions can read it.',
    });
  } else {
    const text = `: ${rule.fieldPath} has sessionPersistence. Users with a session on the canary stay there, even at weight 0`;
    report('route-version-affinity', {
      ...aboutRoute(route, text),
      advice: 'After a rollback, they return to stable when the canary backend is removed.',
      routeAffinity: 'until-backend-removed',
    });
  }
};

/** Checks a Gateway API route's status, and the settings in its rules that affect a traffic split. */
export const checkGatewayApiRoute: RouteCheck = (route, _serviceNames, isRolloutStarted, report) => {
  if (!isRolloutStarted && isLinkerdInboundRoute(route)) {
    const text =
      ' has a Linkerd Server as its parent. Such a route authorises inbound requests and does not split traffic';
    report('linkerd-inbound-route', {
      ...aboutRoute(route, text),
      advice: 'Use a route whose parent is the Service or a Gateway, or use `route: replicas`.',
    });
    return;
  }
  checkParentsAcceptRoute(route, isRolloutStarted, report);
  if (isRolloutStarted) return;

  checkMeshParents(route, report);
  if (['TLSRoute', 'TCPRoute'].includes(route.ref.kind)) reportSplitsConnections(route, report);
  checkLinkerdFilters(route, report);
  for (const rule of route.rules.filter(hasStableBackend)) checkSessionPersistence(route, rule, report);
};
