import { type Finding, finding } from '../../findings/finding.ts';
import { conditionOf } from '../../kube/objects/conditions.ts';
import { refText } from '../../kube/objects/objects.ts';
import type { Verification } from '../../rollout/model/traffic.ts';
import { canonical, type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { routeFinding, splitsConnections } from '../base/findings.ts';
import { complaint, leastSure } from '../base/status.ts';
import type { Dialect, Route, Rule } from '../base/weighted/dialect.ts';
import { hasStable } from '../base/weighted/rules.ts';
import { profileOf, profilesOf, statusesOf } from './profiles.ts';

/** A parentRef with the API's defaults filled in: a status may name its parent more fully than the spec. */
const parentKey = (parent: Fields, namespace: string): string =>
  canonical([
    // Linkerd writes `core` where the spec may say ''.
    textOf(parent['group'])?.replace(/^core$/, '') ?? 'gateway.networking.k8s.io',
    textOf(parent['kind']) ?? 'Gateway',
    textOf(parent['namespace']) ?? namespace,
    parent['name'],
    parent['sectionName'] ?? null,
    parent['port'] ?? null,
  ]);

const parentText = (parent: Fields, namespace: string): string => {
  const section = textOf(parent['sectionName']);
  const name = `${textOf(parent['namespace']) ?? namespace}/${textOf(parent['name']) ?? '?'}`;
  return `${textOf(parent['kind']) ?? 'Gateway'} ${name}${section === null ? '' : ` (${section})`}`;
};

export interface Parent {
  readonly text: string;
  /** A Service in place of a gateway: the mesh of its callers splits. */
  readonly isMesh: boolean;
  /** One for each controller that has taken the route for this parent. */
  readonly statuses: readonly Fields[];
}

/** The status of each current parent. Statuses of removed parents are ignored. */
const parentsOf = ({ object, ref }: Route): readonly Parent[] =>
  listOf(fieldsOf(object['spec'])['parentRefs'])
    .map(fieldsOf)
    .map((parent) => ({
      text: parentText(parent, ref.namespace),
      isMesh: parent['kind'] === 'Service',
      statuses: statusesOf(object).filter(
        ({ parentRef }) => parentKey(fieldsOf(parentRef), ref.namespace) === parentKey(parent, ref.namespace),
      ),
    }));

/** Not every implementation sets `observedGeneration`: an absent one says nothing, a smaller one is about an older spec. */
const isOld = (condition: Fields, generation: number): boolean => {
  const observed = condition['observedGeneration'];
  return typeof observed === 'number' && observed > 0 && observed < generation;
};

/** The controller says of itself that it has worked on this very spec. */
const isTaken = (condition: Fields, generation: number): boolean => {
  const observed = condition['observedGeneration'];
  return typeof observed === 'number' && observed >= generation && observed > 0;
};

const verdictOf = (route: Route, parent: string, status: Fields): Verification | null => {
  const generation = route.object.metadata.generation ?? 0;
  const accepted = conditionOf(status, 'Accepted');
  const resolved = conditionOf(status, 'ResolvedRefs');
  const partial = conditionOf(status, 'PartiallyInvalid');
  const pending = (waitingFor: string) => ({ kind: 'pending', waitingFor }) as const;
  if (accepted === null || isOld(accepted, generation)) return pending(`${parent} to accept ${refText(route.ref)}`);
  if (accepted['status'] === 'False')
    return {
      kind: 'refused',
      code: 'route-not-accepted',
      reason: `${parent} rejected ${refText(route.ref)}: ${complaint(accepted)}`,
    };
  if (accepted['status'] !== 'True') return pending(`${parent} to accept ${refText(route.ref)}`);
  if (resolved === null || isOld(resolved, generation) || resolved['status'] !== 'True') {
    const why = resolved === null || resolved['status'] === 'True' ? '' : ` (${complaint(resolved)})`;
    const missing = pending(`${parent} to resolve the backends of ${refText(route.ref)}${why}`);
    const taken = resolved?.['status'] === 'False' && isTaken(resolved, generation) && isTaken(accepted, generation);
    return taken ? { ...missing, taken } : missing;
  }
  if (partial?.['status'] === 'True')
    return pending(`${parent} to accept all rules of ${refText(route.ref)} (${complaint(partial)})`);
  return appliedVerdict(route, parent, status, accepted);
};

/** The verification level of an accepted route, by implementation. null: the router's default. */
const appliedVerdict = (route: Route, parent: string, status: Fields, accepted: Fields): Verification | null => {
  const generation = route.object.metadata.generation ?? 0;
  const { accepted: rung, applied } = profileOf(status['controllerName']);
  const reported = applied.map((type) => conditionOf(status, type)).filter((one) => one !== null);
  const missing = reported.find((condition) => condition['status'] !== 'True' || isOld(condition, generation));
  if (missing !== undefined)
    return { kind: 'pending', waitingFor: `${parent} to apply ${refText(route.ref)} (${complaint(missing)})` };
  const isProven = rung === 'V1' && isTaken(accepted, generation) && reported.length === applied.length;
  return isProven ? null : { kind: 'reached', rung: 'V0' };
};

/** Whether every parent has accepted the route as it is now. null: all have, and say so of this generation. */
export const acceptance = (route: Route): Verification | null => {
  const parents = parentsOf(route);
  const verdicts = parents.flatMap(({ text, statuses }) =>
    statuses.length === 0
      ? [{ kind: 'pending', waitingFor: `${text} to report a status for ${refText(route.ref)}` } as const]
      : statuses.flatMap((status) => verdictOf(route, text, status) ?? []),
  );
  return leastSure(verdicts) ?? null;
};

/**
 * With one of these in any rule, Linkerd's policy controller leaves the whole route out, and its status says nothing of it:
 * github.com/linkerd/linkerd2 at version-2.16 to version-2.20, policy-controller/k8s/index/src/outbound/index/http.rs and
 * grpc.rs ("is not supported", "unknown filter"). CORS and ExternalAuth are not even read up to 2.20: its types are those of
 * Gateway API 1.2.1 (gateway-api 0.16 for Rust). Fields that it does not know, as a rule's name, it passes over.
 */
const UNREAD = new Set(['RequestMirror', 'URLRewrite', 'ExtensionRef', 'CORS', 'ExternalAuth']);
/**
 * Filters that Linkerd cannot parse, even on a backend. There, the others only make that backend return errors, as it
 * already did.
 */
const UNKNOWN = new Set(['CORS', 'ExternalAuth']);

const typesIn = (holder: unknown): readonly string[] =>
  listOf(fieldsOf(holder)['filters']).flatMap((filter) => textOf(fieldsOf(filter)['type']) ?? []);

const unreadIn = (rule: Fields): readonly string[] => [
  ...new Set([
    ...typesIn(rule).filter((type) => UNREAD.has(type)),
    ...listOf(rule['backendRefs'])
      .flatMap(typesIn)
      .filter((type) => UNKNOWN.has(type)),
  ]),
];

/** If Linkerd is the only parent, nothing would be split. A gateway that also serves the route still splits. */
const linkerdFindings = (route: Route): readonly Finding[] => {
  const profiles = profilesOf(route.object).map(({ name }) => name);
  if (!profiles.includes('linkerd')) return [];
  const isAlone = profiles.every((name) => name === 'linkerd');
  return listOf(fieldsOf(route.object['spec'])['rules']).flatMap((rule, index) => {
    const types = unreadIn(fieldsOf(rule));
    if (types.length === 0) return [];
    const text = `: spec.rules[${index}] has the filter ${types.join(' and ')}, which Linkerd does not support. It ignores the whole route, so no traffic would be split`;
    const advice = `Remove ${types.join(' and ')}. If the rule is for another Service, move it to a separate route.`;
    const more = isAlone ? { allow: `${route.ref.kind}/${route.ref.name}` } : ({ severity: 'warning' } as const);
    return [routeFinding('linkerd-unsupported-filter', route, text, advice, more)];
  });
};

/** A route on a Server has its requests when their pod is chosen: https://linkerd.io/2/reference/httproute/ */
const inboundFinding = (route: Route): Finding | null => {
  const parents = listOf(fieldsOf(route.object['spec'])['parentRefs']).map(fieldsOf);
  const isInbound = parents.every(({ group, kind }) => kind === 'Server' && group === 'policy.linkerd.io');
  if (parents.length === 0 || !isInbound) return null;
  return routeFinding(
    'linkerd-inbound-route',
    route,
    ' has a Linkerd Server as its parent. Such a route authorises inbound requests and does not split traffic',
    'Use a route whose parent is the Service or a Gateway, or use `route: replicas`.',
  );
};

const acceptanceFindings = (route: Route, claimed: boolean): readonly Finding[] => {
  const refuse = (message: string, advice?: string): Finding =>
    finding('route-not-accepted', refText(route.ref), message, advice);
  const parents = parentsOf(route);
  if (parents.length === 0) return [refuse(`${refText(route.ref)} has no parentRefs, so no Gateway serves it`)];
  return parents.flatMap(({ text, statuses }) => {
    if (statuses.length === 0)
      return [
        refuse(
          `${text} has not reported a status for ${refText(route.ref)}`,
          'Check that its controller is running. If the parent no longer exists, remove it from spec.parentRefs, or weight changes cannot be confirmed.',
        ),
      ];
    return statuses.flatMap((status) => {
      const accepted = conditionOf(status, 'Accepted');
      const resolved = conditionOf(status, 'ResolvedRefs');
      if (accepted?.['status'] !== 'True')
        return [refuse(`${text} has not accepted ${refText(route.ref)}${accepted ? `: ${complaint(accepted)}` : ''}`)];
      // A new backend may be unknown for a moment; before the first write nothing is new.
      if (claimed) return [];
      if (resolved?.['status'] === 'False')
        return [refuse(`${text} cannot resolve all backends of ${refText(route.ref)}: ${complaint(resolved)}`)];
      const partial = conditionOf(status, 'PartiallyInvalid');
      return partial?.['status'] === 'True'
        ? [refuse(`${text} has not accepted all rules of ${refText(route.ref)}: ${complaint(partial)}`)]
        : [];
    });
  });
};

/**
 * Istio in ambient mode says in the message whether a waypoint will split: the condition itself is always True
 * (pilot/pkg/config/kube/gateway/conditions.go).
 */
const missesWaypoint = (statuses: readonly Fields[]): boolean =>
  statuses.some((status) =>
    (textOf(conditionOf(status, 'ResolvedWaypoints')?.['message']) ?? '').includes('istio.io/use-waypoint'),
  );

/** A Service as parent: only callers that are in the mesh are split. */
const meshFindings = (route: Route): readonly Finding[] => {
  return parentsOf(route)
    .filter(({ isMesh }) => isMesh)
    .flatMap(({ text, statuses }) => [
      routeFinding(
        'route-partial-split',
        route,
        `: its parent is ${text}, so only in-mesh callers are split. Other callers stay on stable`,
      ),
      ...(missesWaypoint(statuses)
        ? [
            routeFinding(
              'istio-no-waypoint',
              route,
              `: ${text} has no Istio waypoint, so callers in ambient mode are not split`,
              'Set the label `istio.io/use-waypoint` on the Service or its namespace. Callers with a sidecar do not need a waypoint.',
            ),
          ]
        : []),
    ]);
};

const sessionWarning = (route: Route, rule: Rule): Finding =>
  profilesOf(route.object).some(({ holdsPodOnly }) => holdsPodOnly === true)
    ? routeFinding(
        'route-pod-affinity',
        route,
        `: ${rule.text} has sessionPersistence, which this controller applies to pods but not to versions. A user's requests can go to either version`,
        'Keep session state where both versions can read it.',
      )
    : routeFinding(
        'route-version-affinity',
        route,
        `: ${rule.text} has sessionPersistence. Users with a session on the canary stay there, even at weight 0`,
        'After a rollback, they return to stable when the canary backend is removed.',
      );

const ruleFindings = (route: Route, rule: Rule): readonly Finding[] => {
  const fields = fieldsOf(listOf(fieldsOf(route.object['spec'])['rules'])[rule.index]);
  return fields['sessionPersistence'] === undefined ? [] : [sessionWarning(route, rule)];
};

/** Checks the route's status and the side effects of its rules. */
export const checkRoute: NonNullable<Dialect['check']> = (route, _sides, claimed) => {
  const inbound = claimed ? null : inboundFinding(route);
  if (inbound !== null) return [inbound];
  return [...acceptanceFindings(route, claimed), ...(claimed ? [] : startFindings(route))];
};

const startFindings = (route: Route): readonly Finding[] => [
  ...meshFindings(route),
  ...(['TLSRoute', 'TCPRoute'].includes(route.ref.kind) ? [splitsConnections(route)] : []),
  ...linkerdFindings(route),
  ...route.rules.filter(hasStable).flatMap((rule) => ruleFindings(route, rule)),
];
