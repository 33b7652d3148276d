import { createFinding, type Finding } from '../../findings/finding.ts';
import { findStatusCondition } from '../../kube/objects/conditions.ts';
import { formatObjectRef } from '../../kube/objects/objects.ts';
import type { Verification } from '../../model/traffic.ts';
import { asArray, asRecord, asString, toCanonicalJson, type UnknownRecord } from '../../util/shape.ts';
import { buildSplitsConnectionsFinding, createRouteFinding } from '../base/findings.ts';
import { formatControllerMessage, selectWeakestVerification } from '../base/status.ts';
import type { RouteAdapter, RouteRule, WeightedRoute } from '../base/weighted/adapter.ts';
import { hasStableBackend } from '../base/weighted/rules.ts';
import { getGatewayProfile, listParentStatuses, listRouteGatewayProfiles } from './profiles.ts';

/**
 * Builds a comparable key for a parentRef, with the API's defaults filled in. A status may name its parent more fully
 * than the spec does.
 */
const toParentRefKey = (parent: UnknownRecord, namespace: string): string =>
  toCanonicalJson([
    // Linkerd writes the group as `core` where the spec may have an empty string.
    asString(parent['group'])?.replace(/^core$/, '') ?? 'gateway.networking.k8s.io',
    asString(parent['kind']) ?? 'Gateway',
    asString(parent['namespace']) ?? namespace,
    parent['name'],
    parent['sectionName'] ?? null,
    parent['port'] ?? null,
  ]);

const formatParentRef = (parent: UnknownRecord, namespace: string): string => {
  const section = asString(parent['sectionName']);
  const name = `${asString(parent['namespace']) ?? namespace}/${asString(parent['name']) ?? '?'}`;
  return `${asString(parent['kind']) ?? 'Gateway'} ${name}${section === null ? '' : ` (${section})`}`;
};

export interface RouteParent {
  readonly text: string;
  /** True if the parent is a Service instead of a Gateway, so that the callers' mesh proxies split the traffic. */
  readonly isMesh: boolean;
  /** One status for each controller that handles the route for this parent. */
  readonly statuses: readonly UnknownRecord[];
}

/** Lists the route's current parents with their statuses. Statuses of removed parents are ignored. */
const listRouteParents = ({ object, ref }: WeightedRoute): readonly RouteParent[] =>
  asArray(asRecord(object['spec'])['parentRefs'])
    .map(asRecord)
    .map((parent) => ({
      text: formatParentRef(parent, ref.namespace),
      isMesh: parent['kind'] === 'Service',
      statuses: listParentStatuses(object).filter(
        ({ parentRef }) => toParentRefKey(asRecord(parentRef), ref.namespace) === toParentRefKey(parent, ref.namespace),
      ),
    }));

/**
 * Returns true if a condition refers to an older generation. Not every implementation sets `observedGeneration`, so a
 * condition without it does not count as stale.
 */
const isConditionStale = (condition: UnknownRecord, generation: number): boolean => {
  const observedGeneration = condition['observedGeneration'];
  return typeof observedGeneration === 'number' && observedGeneration > 0 && observedGeneration < generation;
};

/** Returns true if the condition's `observedGeneration` shows that the controller has processed the current spec. */
const isConditionForCurrentGeneration = (condition: UnknownRecord, generation: number): boolean => {
  const observedGeneration = condition['observedGeneration'];
  return typeof observedGeneration === 'number' && observedGeneration >= generation && observedGeneration > 0;
};

const verifyParentStatus = (route: WeightedRoute, parent: string, status: UnknownRecord): Verification | null => {
  const generation = route.object.metadata.generation ?? 0;
  const acceptedCondition = findStatusCondition(status, 'Accepted');
  const resolvedCondition = findStatusCondition(status, 'ResolvedRefs');
  const partialCondition = findStatusCondition(status, 'PartiallyInvalid');
  const createPendingVerification = (waitingFor: string) => ({ kind: 'pending', waitingFor }) as const;
  if (acceptedCondition === null || isConditionStale(acceptedCondition, generation))
    return createPendingVerification(`${parent} to accept ${formatObjectRef(route.ref)}`);
  if (acceptedCondition['status'] === 'False')
    return {
      kind: 'refused',
      code: 'route-not-accepted',
      reason: `${parent} rejected ${formatObjectRef(route.ref)}: ${formatControllerMessage(acceptedCondition)}`,
    };
  if (acceptedCondition['status'] !== 'True')
    return createPendingVerification(`${parent} to accept ${formatObjectRef(route.ref)}`);
  if (
    resolvedCondition === null ||
    isConditionStale(resolvedCondition, generation) ||
    resolvedCondition['status'] !== 'True'
  ) {
    const detail =
      resolvedCondition === null || resolvedCondition['status'] === 'True'
        ? ''
        : ` (${formatControllerMessage(resolvedCondition)})`;
    const pendingVerification = createPendingVerification(
      `${parent} to resolve the backends of ${formatObjectRef(route.ref)}${detail}`,
    );
    const isRouteApplied =
      resolvedCondition?.['status'] === 'False' &&
      isConditionForCurrentGeneration(resolvedCondition, generation) &&
      isConditionForCurrentGeneration(acceptedCondition, generation);
    return isRouteApplied ? { ...pendingVerification, taken: isRouteApplied } : pendingVerification;
  }
  if (partialCondition?.['status'] === 'True')
    return createPendingVerification(
      `${parent} to accept all rules of ${formatObjectRef(route.ref)} (${formatControllerMessage(partialCondition)})`,
    );
  return verifyDataPlaneConditions(route, parent, status, acceptedCondition);
};

/**
 * Determines the verification level of an accepted route, which depends on the implementation. Returns null if the
 * router's default level applies.
 */
const verifyDataPlaneConditions = (
  route: WeightedRoute,
  parent: string,
  status: UnknownRecord,
  acceptedCondition: UnknownRecord,
): Verification | null => {
  const generation = route.object.metadata.generation ?? 0;
  const { accepted: acceptanceLevel, applied } = getGatewayProfile(status['controllerName']);
  const reportedConditions = applied
    .map((type) => findStatusCondition(status, type))
    .filter((condition) => condition !== null);
  const unmetCondition = reportedConditions.find(
    (condition) => condition['status'] !== 'True' || isConditionStale(condition, generation),
  );
  if (unmetCondition !== undefined)
    return {
      kind: 'pending',
      waitingFor: `${parent} to apply ${formatObjectRef(route.ref)} (${formatControllerMessage(unmetCondition)})`,
    };
  const isProven =
    acceptanceLevel === 'V1' &&
    isConditionForCurrentGeneration(acceptedCondition, generation) &&
    reportedConditions.length === applied.length;
  return isProven ? null : { kind: 'reached', rung: 'V0' };
};

/**
 * Verifies that every parent has accepted the current route. Returns null if all of them confirm that for this
 * generation.
 */
export const verifyGatewayRouteStatus = (route: WeightedRoute): Verification | null => {
  const parents = listRouteParents(route);
  const verifications = parents.flatMap(({ text, statuses }) =>
    statuses.length === 0
      ? [{ kind: 'pending', waitingFor: `${text} to report a status for ${formatObjectRef(route.ref)}` } as const]
      : statuses.flatMap((status) => verifyParentStatus(route, text, status) ?? []),
  );
  return selectWeakestVerification(verifications) ?? null;
};

/**
 * Linkerd's policy controller ignores the whole route if any rule has one of these filters, and its status does not
 * report that. Unknown fields, such as a rule's name, are only skipped.
 *
 * Source: github.com/linkerd/linkerd2 at version-2.16 to version-2.20,
 * policy-controller/k8s/index/src/outbound/index/http.rs and grpc.rs ("is not supported", "unknown filter"). Up to 2.20
 * it cannot even parse CORS and ExternalAuth, because its types are from Gateway API 1.2.1 (gateway-api 0.16 for Rust).
 */
const LINKERD_UNSUPPORTED_FILTERS = new Set(['RequestMirror', 'URLRewrite', 'ExtensionRef', 'CORS', 'ExternalAuth']);
/**
 * Filters that Linkerd cannot parse, even on a backendRef. Other unsupported filters on a backendRef only make that
 * backend return errors, as it did before the rollout.
 */
const LINKERD_UNPARSABLE_FILTERS = new Set(['CORS', 'ExternalAuth']);

const listFilterTypes = (ruleOrBackend: unknown): readonly string[] =>
  asArray(asRecord(ruleOrBackend)['filters']).flatMap((filter) => asString(asRecord(filter)['type']) ?? []);

const listFiltersUnsupportedByLinkerd = (rule: UnknownRecord): readonly string[] => [
  ...new Set([
    ...listFilterTypes(rule).filter((type) => LINKERD_UNSUPPORTED_FILTERS.has(type)),
    ...asArray(rule['backendRefs'])
      .flatMap(listFilterTypes)
      .filter((type) => LINKERD_UNPARSABLE_FILTERS.has(type)),
  ]),
];

/**
 * An unsupported filter is an error if Linkerd is the route's only implementation, because no traffic would be split.
 * It is only a warning if a gateway also serves the route.
 */
const checkLinkerdFilters = (route: WeightedRoute): readonly Finding[] => {
  const profiles = listRouteGatewayProfiles(route.object).map(({ name }) => name);
  if (!profiles.includes('linkerd')) return [];
  const isLinkerdOnly = profiles.every((name) => name === 'linkerd');
  return asArray(asRecord(route.object['spec'])['rules']).flatMap((rule, index) => {
    const types = listFiltersUnsupportedByLinkerd(asRecord(rule));
    if (types.length === 0) return [];
    const text = `: spec.rules[${index}] has the filter ${types.join(' and ')}, which Linkerd does not support. It ignores the whole route, so no traffic would be split`;
    const advice = `Remove ${types.join(' and ')}. If the rule is for another Service, move it to a separate route.`;
    const options = isLinkerdOnly
      ? { allow: `${route.ref.kind}/${route.ref.name}` }
      : ({ severity: 'warning' } as const);
    return [createRouteFinding('linkerd-unsupported-filter', route, text, advice, options)];
  });
};

/**
 * A route whose parent is a Linkerd Server sees requests only after their pod has been chosen, so it cannot split
 * traffic: https://linkerd.io/2/reference/httproute/
 */
const checkLinkerdInboundRoute = (route: WeightedRoute): Finding | null => {
  const parents = asArray(asRecord(route.object['spec'])['parentRefs']).map(asRecord);
  const isInbound = parents.every(({ group, kind }) => kind === 'Server' && group === 'policy.linkerd.io');
  if (parents.length === 0 || !isInbound) return null;
  return createRouteFinding(
    'linkerd-inbound-route',
    route,
    ' has a Linkerd Server as its parent. Such a route authorises inbound requests and does not split traffic',
    'Use a route whose parent is the Service or a Gateway, or use `route: replicas`.',
  );
};

const checkParentsAcceptRoute = (route: WeightedRoute, isRolloutStarted: boolean): readonly Finding[] => {
  const buildNotAcceptedFinding = (message: string, advice?: string): Finding =>
    createFinding('route-not-accepted', formatObjectRef(route.ref), message, advice);
  const parents = listRouteParents(route);
  if (parents.length === 0)
    return [buildNotAcceptedFinding(`${formatObjectRef(route.ref)} has no parentRefs, so no Gateway serves it`)];
  return parents.flatMap(({ text, statuses }) => {
    if (statuses.length === 0)
      return [
        buildNotAcceptedFinding(
          `${text} has not reported a status for ${formatObjectRef(route.ref)}`,
          'Check that its controller is running. If the parent no longer exists, remove it from spec.parentRefs, or weight changes cannot be confirmed.',
        ),
      ];
    return statuses.flatMap((status) => {
      const acceptedCondition = findStatusCondition(status, 'Accepted');
      const resolvedCondition = findStatusCondition(status, 'ResolvedRefs');
      if (acceptedCondition?.['status'] !== 'True')
        return [
          buildNotAcceptedFinding(
            `${text} has not accepted ${formatObjectRef(route.ref)}${acceptedCondition ? `: ${formatControllerMessage(acceptedCondition)}` : ''}`,
          ),
        ];
      // `ResolvedRefs` is only checked before the first write, because the new canary backend may be unresolved for a
      // moment.
      if (isRolloutStarted) return [];
      if (resolvedCondition?.['status'] === 'False')
        return [
          buildNotAcceptedFinding(
            `${text} cannot resolve all backends of ${formatObjectRef(route.ref)}: ${formatControllerMessage(resolvedCondition)}`,
          ),
        ];
      const partialCondition = findStatusCondition(status, 'PartiallyInvalid');
      return partialCondition?.['status'] === 'True'
        ? [
            buildNotAcceptedFinding(
              `${text} has not accepted all rules of ${formatObjectRef(route.ref)}: ${formatControllerMessage(partialCondition)}`,
            ),
          ]
        : [];
    });
  });
};

/**
 * In ambient mode, Istio reports a missing waypoint only in the message of `ResolvedWaypoints`. The condition's status
 * is always True (pilot/pkg/config/kube/gateway/conditions.go).
 */
const isIstioWaypointMissing = (statuses: readonly UnknownRecord[]): boolean =>
  statuses.some((status) =>
    (asString(findStatusCondition(status, 'ResolvedWaypoints')?.['message']) ?? '').includes('istio.io/use-waypoint'),
  );

/** Warns about a route whose parent is a Service, because only the traffic of callers in the mesh is split. */
const checkMeshParents = (route: WeightedRoute): readonly Finding[] => {
  return listRouteParents(route)
    .filter(({ isMesh }) => isMesh)
    .flatMap(({ text, statuses }) => [
      createRouteFinding(
        'route-partial-split',
        route,
        `: its parent is ${text}, so only in-mesh callers are split. Other callers stay on stable`,
      ),
      ...(isIstioWaypointMissing(statuses)
        ? [
            createRouteFinding(
              'istio-no-waypoint',
              route,
              `: ${text} has no Istio waypoint, so callers in ambient mode are not split`,
              'Set the label `istio.io/use-waypoint` on the Service or its namespace. Callers with a sidecar do not need a waypoint.',
            ),
          ]
        : []),
    ]);
};

const buildSessionPersistenceFinding = (route: WeightedRoute, rule: RouteRule): Finding =>
  listRouteGatewayProfiles(route.object).some(({ holdsPodOnly }) => holdsPodOnly === true)
    ? createRouteFinding(
        'route-pod-affinity',
        route,
        `: ${rule.text} has sessionPersistence, which this controller applies to pods but not to versions. A user's requests can go to either version`,
        'Keep session state where both versions can read it.',
      )
    : createRouteFinding(
        'route-version-affinity',
        route,
        `: ${rule.text} has sessionPersistence. Users with a session on the canary stay there, even at weight 0`,
        'After a rollback, they return to stable when the canary backend is removed.',
      );

const checkSessionPersistence = (route: WeightedRoute, rule: RouteRule): readonly Finding[] => {
  const fields = asRecord(asArray(asRecord(route.object['spec'])['rules'])[rule.index]);
  return fields['sessionPersistence'] === undefined ? [] : [buildSessionPersistenceFinding(route, rule)];
};

/** Checks a Gateway API route's status, and the settings in its rules that affect a traffic split. */
export const checkGatewayApiRoute: NonNullable<RouteAdapter['check']> = (route, _sides, isRolloutStarted) => {
  const inboundFinding = isRolloutStarted ? null : checkLinkerdInboundRoute(route);
  if (inboundFinding !== null) return [inboundFinding];
  return [
    ...checkParentsAcceptRoute(route, isRolloutStarted),
    ...(isRolloutStarted ? [] : checkRouteBeforeRollout(route)),
  ];
};

const checkRouteBeforeRollout = (route: WeightedRoute): readonly Finding[] => [
  ...checkMeshParents(route),
  ...(['TLSRoute', 'TCPRoute'].includes(route.ref.kind) ? [buildSplitsConnectionsFinding(route)] : []),
  ...checkLinkerdFilters(route),
  ...route.rules.filter(hasStableBackend).flatMap((rule) => checkSessionPersistence(route, rule)),
];
