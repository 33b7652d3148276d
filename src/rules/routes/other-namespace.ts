// Checks routes that are in a different namespace from their Service.
import { createFinding, type Finding } from '../../findings/finding.ts';
import { GATEWAY_API } from '../../kube/objects/cross-namespace.ts';
import {
  createListRef,
  formatObjectRef,
  getApiGroup,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  toCacheKey,
} from '../../kube/objects/objects.ts';
import type { Target } from '../../model/plan.ts';
import type { ClusterCheck, RuleContext } from '../../ports/rule.ts';
import { asArray, asRecord } from '../../util/shape.ts';

const REFERENCE_GRANT = { apiVersion: `${GATEWAY_API}/v1beta1`, kind: 'ReferenceGrant', plural: 'referencegrants' };

const listCrossNamespaceRoutes = ({ routes, namespace }: Target): readonly ObjectRef[] =>
  routes.filter((ref) => ref.namespace !== namespace);

const listRoutesNeedingReferenceGrant = (target: Target): readonly ObjectRef[] =>
  listCrossNamespaceRoutes(target).filter((ref) => getApiGroup(ref) === GATEWAY_API);

/**
 * True if the ReferenceGrant lets this route reference the Service:
 * https://gateway-api.sigs.k8s.io/api-types/referencegrant/
 */
const grantsRouteAccessToService = (grant: KubeObject, route: ObjectRef, service: string | null): boolean => {
  const listGrantEntries = (list: string) => asArray(asRecord(grant['spec'])[list]).map(asRecord);
  return (
    listGrantEntries('from').some(
      ({ group, kind, namespace }) => group === GATEWAY_API && kind === route.kind && namespace === route.namespace,
    ) &&
    listGrantEntries('to').some(({ group, kind, name }) => !group && kind === 'Service' && (!name || name === service))
  );
};

/**
 * Checks that a ReferenceGrant for stable's Service covers the canary's too. If stable has no grant, the route either
 * needs none (a mesh's consumer route) or reports the error in its status.
 */
const checkReferenceGrants = (target: Target, cache: ObjectCache): readonly Finding[] => {
  const { namespace, service, canaryService } = target;
  const grants = cache.lists.get(toCacheKey(createListRef(REFERENCE_GRANT, namespace)));
  return listRoutesNeedingReferenceGrant(target).flatMap((route) => {
    const where = formatObjectRef(route);
    if (grants === undefined) {
      const message = `${where} needs a ReferenceGrant in namespace ${namespace} that covers Service ${canaryService} too. ReferenceGrants could not be listed.`;
      const advice = 'To check this before a release, grant `list` on referencegrants.';
      return [createFinding('gateway-reference-grant', where, message, advice, { severity: 'warning' })];
    }
    const stableGrant = grants.find((grant) => grantsRouteAccessToService(grant, route, service));
    if (stableGrant === undefined || grants.some((grant) => grantsRouteAccessToService(grant, route, canaryService)))
      return [];
    const message = `ReferenceGrant ${namespace}/${stableGrant.metadata.name} lets ${where} use Service ${service}, but not ${canaryService}. Requests for the canary would fail.`;
    const advice = `Add \`{ group: "", kind: Service, name: ${canaryService} }\` to its \`spec.to\`.`;
    return [createFinding('gateway-reference-grant', where, message, advice)];
  });
};

const checkCrossNamespaceInputs = ({ spec, target }: RuleContext): readonly Finding[] => {
  const [route] = listCrossNamespaceRoutes(target);
  if (route === undefined) return [];
  return (['preview', 'match', 'mirror'] as const)
    .filter((input) => spec[input] !== undefined)
    .map((input) =>
      createFinding(
        input === 'mirror' ? 'mirror-unsupported' : 'preview-unsupported',
        input,
        `\`${input}\` needs the route in the Deployment's namespace, but it is ${formatObjectRef(route)}.`,
        `Remove \`${input}\`, or move the route to namespace ${target.namespace}.`,
      ),
    );
};

export const otherNamespaceCheck: ClusterCheck = {
  name: 'other-namespace',
  reads: () => [],
  optional: ({ target }) =>
    listRoutesNeedingReferenceGrant(target).length === 0 ? [] : [createListRef(REFERENCE_GRANT, target.namespace)],
  // Few releases use a route in another namespace, so the Role omits `list` on ReferenceGrants. The warning suggests it
  // when needed.
  permissions: [],
  find: (context, cache) => [...checkReferenceGrants(context.target, cache), ...checkCrossNamespaceInputs(context)],
};
