// Detects Gateway API routes that would lose requests to the header match of `sticky`, `match` or `preview`. Matches
// are ranked across all routes of a host: https://gateway-api.sigs.k8s.io/reference/spec/#httprouterule
// `sticky.ts` and `preview.ts` check the rules within one route.

import { collectFindings } from '../../../base/findings/finding.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../base/kube/managed.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { createListRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { hasMatchStep } from '../../../base/model/matched-users.ts';
import type { Target } from '../../../base/model/target.ts';
import type { NeighbourCheck } from '../../../base/ports/traffic-router.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { aboutRoute } from '../base/findings.ts';
import { listExistingRoutes } from '../base/kinds.ts';
import { listRuleMatches, wouldPreviewOverrideMatch } from '../base/preview/adapter.ts';
import { listRouteGatewayProfiles } from './profiles.ts';
import {
  getGatewayRouteSpec,
  type HttpRouteRule,
  listActiveBackendRefs,
  listGatewayRouteRules,
  type ParentReference,
} from './resources.ts';

type HeaderMatchInput = 'sticky' | 'match' | 'preview';

const findHeaderMatchInput = (target: Target): HeaderMatchInput | null => {
  if (target.sticky !== undefined) return 'sticky';
  if (target.preview === undefined) return null;
  return hasMatchStep(target) ? 'match' : 'preview';
};

const isReferencedBy = ({ metadata }: KubeObject, ref: ObjectRef): boolean =>
  metadata.namespace === ref.namespace && metadata.name === ref.name;

/** Lists the user's other routes of this kind, in all namespaces if RBAC allows that. */
const listOtherRoutes = (cache: ObjectCache, ref: ObjectRef): readonly KubeObject[] => {
  const clusterRoutes = cache.list(createListRef(ref, ''));
  const routes = clusterRoutes.length > 0 ? clusterRoutes : cache.list(createListRef(ref, ref.namespace));
  return routes.filter(
    (route) => !isReferencedBy(route, ref) && route.metadata.labels?.[MANAGED_BY_LABEL] !== MANAGED_BY_VALUE,
  );
};

const listParents = (route: KubeObject): readonly ParentReference[] =>
  (getGatewayRouteSpec(route).parentRefs ?? []).map((parent) => ({
    kind: 'Gateway',
    namespace: route.metadata.namespace ?? '',
    ...parent,
  }));

const PARENT_FIELDS = ['kind', 'namespace', 'name', 'sectionName', 'port'] as const;

/** A parent without `sectionName` or `port` stands for all listeners. */
const canShareListener = (parent: ParentReference, other: ParentReference): boolean =>
  PARENT_FIELDS.every((key) => parent[key] === undefined || other[key] === undefined || parent[key] === other[key]);

/**
 * The more specific hostname wins before matches are ranked, so only equal hostnames compete. A route without hostnames
 * has that of its listener, which is not read.
 */
const compareHosts = (route: KubeObject, other: KubeObject): 'same' | 'different' | 'unknown' => {
  const otherParents = listParents(other);
  if (!listParents(route).some((parent) => otherParents.some((otherParent) => canShareListener(parent, otherParent))))
    return 'different';
  const { hostnames = [] } = getGatewayRouteSpec(route);
  const { hostnames: otherHostnames = [] } = getGatewayRouteSpec(other);
  if (hostnames.length === 0 && otherHostnames.length === 0) return 'same';
  if (hostnames.length === 0 || otherHostnames.length === 0) return 'unknown';
  return hostnames.some((hostname) => otherHostnames.includes(hostname)) ? 'same' : 'different';
};

/** A tie goes to the older route, and then to the first by namespace and name. */
const toTieBreakKey = ({ metadata }: KubeObject): string =>
  `${metadata.creationTimestamp} ${metadata.namespace}/${metadata.name}`;

const wouldLoseRequests = (other: KubeObject, route: KubeObject, target: Target): boolean => {
  const isStableRule = (rule: HttpRouteRule): boolean => listActiveBackendRefs(rule, target.service ?? '').length > 0;
  // In another route of this rollout, stable's rules get the same header match, so they keep their rank.
  const isSplitToo = target.routes.some((ref) => isReferencedBy(other, ref));
  const otherRules = listGatewayRouteRules(other).filter((rule) => !isSplitToo || !isStableRule(rule));
  const stableMatches = listRuleMatches(listGatewayRouteRules(route).filter(isStableRule));

  const isOlder = toTieBreakKey(other) < toTieBreakKey(route);
  // Traefik ignores the age of routes (3.7, pkg/provider/kubernetes/gateway/httproute.go, loadHTTPRoute).
  const isTraefik = listRouteGatewayProfiles(route).some(({ name }) => name === 'traefik');
  // `match` and `preview` create a new route, which is younger than all others.
  const winsTies = !isTraefik && (isOlder || target.sticky === undefined);
  return listRuleMatches(otherRules).some((match) =>
    stableMatches.some(
      (stableMatch) =>
        wouldPreviewOverrideMatch(match, stableMatch, winsTies) ||
        (isOlder && toCanonicalJson(match) === toCanonicalJson(stableMatch)),
    ),
  );
};

export const outrankedRoutesCheck: NeighbourCheck = {
  listReads: (target) =>
    findHeaderMatchInput(target) === null
      ? []
      : target.routes.flatMap((ref) => [createListRef(ref, ref.namespace), createListRef(ref, '')]),
  check: (cache, target) =>
    collectFindings((report) => {
      const input = findHeaderMatchInput(target);
      if (input === null) return;
      for (const route of listExistingRoutes(cache, target)) {
        const { ref, object } = route;
        for (const other of listOtherRoutes(cache, ref)) {
          const hosts = compareHosts(object, other);
          if (hosts === 'different' || !wouldLoseRequests(other, object, target)) continue;
          const otherName = `${ref.kind} ${other.metadata.namespace}/${other.metadata.name}`;
          const overlap =
            hosts === 'same' ? 'has the same host and path' : 'has the same path and may have the same host';
          const harmsUsers = hosts === 'same' && input !== 'preview';
          const text = `: \`${input}\` adds a header match that can outrank a rule of ${otherName}, which ${overlap}. Requests that match both would reach ${target.deployment} instead`;
          report('route-outranks-other-route', {
            ...aboutRoute(route, text),
            advice: `Give that rule its own host or path, or remove \`${input}\`.`,
            ...(harmsUsers ? { allow: `${ref.kind}/${other.metadata.name}` } : { severity: 'warning' }),
          });
        }
      }
    }),
};
