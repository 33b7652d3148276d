import type { ReportFinding } from '../../../base/findings/finding.ts';
import { formatObjectRef } from '../../../base/kube/refs.ts';
import type { Verification } from '../../../base/model/traffic.ts';
import { asCount, asRecord, asString, isRecord } from '../../../base/util/shape.ts';
import { aboutRoute, reportPodAffinity } from '../base/findings.ts';
import { truncateQuotedText } from '../base/status.ts';
import type { RouteCheck, ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import { hasStableBackend, listBackendsByRole } from '../base/weighted/rules.ts';
import {
  findUpstreamPort,
  type GlooRouteAction,
  getBackendDestination,
  listGlooRoutes,
  locateGlooRouteList,
  MAX_DISCOVERED_UPSTREAM_NAME_LENGTH,
} from './routes.ts';

/**
 * Gloo's status states, indexed by the numbers that older versions write instead of these names (projects/gloo/api/v1,
 * Status.State).
 */
const STATUS_STATES: readonly string[] = ['Pending', 'Accepted', 'Rejected', 'Warning'];

interface GlooStatus {
  readonly state: string;
  readonly reason: string;
}

/** The status that one Gloo installation writes. The API server does not validate it. */
interface ReportedGlooStatus {
  readonly state?: unknown;
  readonly reason?: unknown;
}

/** Lists one status for each Gloo installation that reports on the route. These statuses have no generation. */
const listGlooStatuses = ({ object }: Pick<WeightedRoute, 'object'>): readonly GlooStatus[] => {
  const status: { readonly statuses?: unknown } = asRecord(object['status']);
  return Object.values(asRecord(status.statuses)).map((reportedStatus) => {
    const { state, reason }: ReportedGlooStatus = asRecord(reportedStatus);
    const text = truncateQuotedText(asString(reason) ?? '');
    return { state: asString(state) ?? STATUS_STATES[asCount(state) ?? 0] ?? '?', reason: text };
  });
};

const formatGlooStatus = (route: WeightedRoute, { state, reason }: GlooStatus): string =>
  `Gloo ${state === 'Rejected' ? 'rejected' : 'reports a warning for'} ${formatObjectRef(route.ref)}: ${reason}`;

/** A Gloo warning counts as pending, because it usually means that discovery has not created an Upstream yet. */
export const verifyGlooRouteStatus = (route: WeightedRoute): Verification | null => {
  const statuses = listGlooStatuses(route);
  const rejection = statuses.find(({ state }) => state === 'Rejected');
  const warning = statuses.find(({ state }) => state === 'Warning');
  if (rejection !== undefined)
    return { kind: 'refused', code: 'route-not-accepted', reason: formatGlooStatus(route, rejection) };
  if (warning === undefined) return null;
  return {
    kind: 'pending',
    waitingFor: `Gloo to accept ${formatObjectRef(route.ref)} (${warning.reason})`,
    areWeightsApplied: true,
  };
};

const reportEndOfLife = (report: ReportFinding): void =>
  report('router-end-of-life', {
    where: 'route',
    message: 'Open source Gloo Gateway reaches end of life on 2026-12-31 and gets no fixes after that',
    advice: 'Move the route to the Gateway API with kgateway: docs/routers/gateway-api.md.',
  });

const listActionUpstreamNames = (action: GlooRouteAction | undefined): readonly string[] => {
  const multiDestinations = (action?.multi?.destinations ?? []).map(({ destination }) => destination);
  return [action?.single, ...multiDestinations]
    .map((destination) => destination?.upstream?.name)
    .filter((name) => name !== undefined);
};

/**
 * Describes the Gloo routes that may reach stable indirectly, through a delegated RouteTable, an UpstreamGroup or an
 * Upstream. The rollout cannot split their traffic by patching this object.
 */
const describeIndirectGlooDestinations = ({ object }: WeightedRoute): readonly string[] =>
  listGlooRoutes(object).flatMap(({ delegateAction, routeAction }, index) => {
    const text = `${locateGlooRouteList(object).fieldPath}[${index}]`;
    if (isRecord(delegateAction)) return [`${text} delegates to another RouteTable`];
    if (isRecord(routeAction?.upstreamGroup)) return [`${text} routes to an UpstreamGroup`];
    return listActionUpstreamNames(routeAction).map(
      (name) => `${text} routes to Upstream ${name.slice(0, MAX_DISCOVERED_UPSTREAM_NAME_LENGTH)}`,
    );
  });

const checkIndirectRoutes = (route: WeightedRoute, { service }: ServiceNames, report: ReportFinding): void => {
  if (route.rules.some(hasStableBackend)) return;
  const advice = `Set \`route\` to the RouteTable that routes directly to Service ${service}. UpstreamGroups and static Upstreams are not supported; use \`kube\` destinations.`;
  for (const text of describeIndirectGlooDestinations(route).slice(0, 3))
    report('gloo-indirect-destination', { ...aboutRoute(route, `: ${text}`), advice });
};

const checkUpstreamNameLength = (route: WeightedRoute, serviceNames: ServiceNames, report: ReportFinding): void => {
  for (const rule of route.rules) {
    for (const backend of listBackendsByRole(rule, 'stable')) {
      const port = findUpstreamPort(getBackendDestination(backend));
      const canaryUpstreamName = `${serviceNames.namespace}-${serviceNames.canaryService}-${port}`;
      if (port === undefined || canaryUpstreamName.length <= MAX_DISCOVERED_UPSTREAM_NAME_LENGTH) continue;
      const message = `: ${rule.fieldPath} uses an Upstream. The discovered Upstream of Service ${serviceNames.canaryService} would get a truncated name that cannot be predicted`;
      const advice = 'Reference the Service directly with `kube: { ref: { name, namespace }, port }`.';
      report('gloo-upstream-name', { ...aboutRoute(route, message), advice });
    }
  }
};

/** Checks the `lbHash` and `subset` settings, which do not work as expected once the canary is a second destination. */
const checkGlooAffinityAndSubsets = (route: WeightedRoute, report: ReportFinding): void => {
  const glooRoutes = listGlooRoutes(route.object);
  for (const rule of route.rules.filter(hasStableBackend)) {
    if (isRecord(glooRoutes[rule.index]?.options?.lbHash))
      reportPodAffinity(route, `${rule.fieldPath}.options.lbHash`, report);
    // Gloo rejects a route whose subset is not defined by its Upstream (translator/route_config.go,
    // checkThatSubsetMatchesUpstream).
    if (listBackendsByRole(rule, 'stable').some((backend) => isRecord(getBackendDestination(backend).subset))) {
      const text = `: ${rule.fieldPath} routes to a subset of the Service. The canary's Upstream has subsets only if Service annotations define them`;
      report('gloo-subset', {
        ...aboutRoute(route, text),
        advice: 'Route to the whole Service. The canary gets its own Service.',
      });
    }
  }
};

export const checkGlooRoute: RouteCheck = (route, serviceNames, isRolloutStarted, report) => {
  // Before the first write, even a Gloo warning blocks the rollout, because it could later be mistaken for one caused
  // by the canary.
  const problemStatus = listGlooStatuses(route).find(
    ({ state }) => state === 'Rejected' || (state === 'Warning' && !isRolloutStarted),
  );
  if (!isRolloutStarted) reportEndOfLife(report);
  if (problemStatus !== undefined)
    report('route-not-accepted', {
      where: formatObjectRef(route.ref),
      message: formatGlooStatus(route, problemStatus),
      advice: 'Fix the problem that Gloo reports, then retry.',
    });
  if (isRolloutStarted) return;
  checkUpstreamNameLength(route, serviceNames, report);
  checkGlooAffinityAndSubsets(route, report);
  checkIndirectRoutes(route, serviceNames, report);
};
