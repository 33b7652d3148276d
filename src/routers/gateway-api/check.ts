import type { Finding } from '../../findings/finding.ts';
import { finding } from '../../findings/finding.ts';
import { conditionOf } from '../../kube/objects/conditions.ts';
import { refText } from '../../kube/objects/objects.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { routeFinding, splitsConnections } from '../base/findings.ts';
import { complaint } from '../base/status.ts';
import type { Dialect, Route, Rule, Sides } from '../base/weighted/dialect.ts';
import { hasStable } from '../base/weighted/rules.ts';
import { inboundFinding, linkerdFindings } from './linkerd.ts';
import { profilesOf } from './profiles.ts';
import { parentsOf } from './status.ts';

const acceptanceFindings = (route: Route, claimed: boolean): readonly Finding[] => {
  const refuse = (message: string, advice?: string): Finding =>
    finding('route-not-accepted', refText(route.ref), message, advice);
  const parents = parentsOf(route);
  if (parents.length === 0) return [refuse(`${refText(route.ref)} has no parentRefs, so that no gateway serves it`)];
  return parents.flatMap(({ text, statuses }) => {
    if (statuses.length === 0)
      return [
        refuse(
          `${text} says nothing about ${refText(route.ref)}: does its controller run?`,
          'If it is gone, take it out of spec.parentRefs: no weight could ever be confirmed.',
        ),
      ];
    return statuses.flatMap((status) => {
      const accepted = conditionOf(status, 'Accepted');
      const resolved = conditionOf(status, 'ResolvedRefs');
      if (accepted?.['status'] !== 'True')
        return [refuse(`${text} does not accept ${refText(route.ref)}${accepted ? `: ${complaint(accepted)}` : ''}`)];
      // A new backend may be unknown for a moment; before the first write nothing is new.
      if (claimed) return [];
      if (resolved?.['status'] === 'False')
        return [refuse(`${text} does not find all backends of ${refText(route.ref)}: ${complaint(resolved)}`)];
      const partial = conditionOf(status, 'PartiallyInvalid');
      return partial?.['status'] === 'True'
        ? [refuse(`${text} does not take all rules of ${refText(route.ref)}: ${complaint(partial)}`)]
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
        `: ${text} is its parent, so only callers in the mesh are split: the others stay with stable`,
      ),
      ...(missesWaypoint(statuses)
        ? [
            routeFinding(
              'istio-no-waypoint',
              route,
              `: Istio knows no waypoint of ${text}, so that callers in ambient mode are not split`,
              'Set the label `istio.io/use-waypoint` on the Service or its namespace; callers with a sidecar need none.',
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
        `: ${rule.text} has sessionPersistence, which holds users on a pod and on no version here: beside the canary, requests of one user go to both`,
        'See that no pod alone remembers what a user did before.',
      )
    : routeFinding(
        'route-version-affinity',
        route,
        `: ${rule.text} has sessionPersistence: users with a session on the canary stay there at weight 0`,
        'They return to stable when the entry is removed, at the end of a roll back.',
      );

const ruleFindings = (route: Route, rule: Rule, sides: Sides): readonly Finding[] => {
  const fields = fieldsOf(listOf(fieldsOf(route.object['spec'])['rules'])[rule.index]);
  const foreignNamespace = route.ref.namespace !== sides.namespace;
  return [
    ...(fields['sessionPersistence'] === undefined ? [] : [sessionWarning(route, rule)]),
    ...(foreignNamespace
      ? [
          routeFinding(
            'gateway-reference-grant',
            route,
            `: ${rule.text} leads into namespace ${sides.namespace}: a ReferenceGrant there must cover Service ${sides.canaryService} too`,
            'A ReferenceGrant without `to[].name` covers every Service.',
          ),
        ]
      : []),
  ];
};

/** What the gateways say of the route, and what its rules mean for users. */
export const checkRoute: NonNullable<Dialect['check']> = (route, sides, claimed) => {
  const inbound = claimed ? null : inboundFinding(route);
  if (inbound !== null) return [inbound];
  return [...acceptanceFindings(route, claimed), ...(claimed ? [] : startFindings(route, sides))];
};

const startFindings = (route: Route, sides: Sides): readonly Finding[] => [
  ...meshFindings(route),
  ...(['TLSRoute', 'TCPRoute'].includes(route.ref.kind) ? [splitsConnections(route)] : []),
  ...linkerdFindings(route),
  ...route.rules.filter(hasStable).flatMap((rule) => ruleFindings(route, rule, sides)),
];
