// Checks for a route that is in another namespace than its Service.
import { type Finding, finding } from '../../findings/finding.ts';
import { GATEWAY_API } from '../../kube/objects/cross-namespace.ts';
import {
  groupOf,
  type KubeObject,
  listRef,
  type ObjectCache,
  type ObjectRef,
  refKey,
  refText,
} from '../../kube/objects/objects.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf, listOf } from '../../util/shape.ts';

const REFERENCE_GRANT = { apiVersion: `${GATEWAY_API}/v1beta1`, kind: 'ReferenceGrant', plural: 'referencegrants' };

const elsewhere = ({ routes, namespace }: Target): readonly ObjectRef[] =>
  routes.filter((ref) => ref.namespace !== namespace);

const needingGrants = (target: Target): readonly ObjectRef[] =>
  elsewhere(target).filter((ref) => groupOf(ref) === GATEWAY_API);

/** https://gateway-api.sigs.k8s.io/api-types/referencegrant/ */
const covers = (grant: KubeObject, route: ObjectRef, service: string | null): boolean => {
  const entries = (list: string) => listOf(fieldsOf(grant['spec'])[list]).map(fieldsOf);
  return (
    entries('from').some(
      ({ group, kind, namespace }) => group === GATEWAY_API && kind === route.kind && namespace === route.namespace,
    ) && entries('to').some(({ group, kind, name }) => !group && kind === 'Service' && (!name || name === service))
  );
};

/** Without a grant for stable, the route needs none (a mesh's consumer route) or its status reports the error. */
const grantFindings = (target: Target, seen: ObjectCache): readonly Finding[] => {
  const { namespace, service, canaryService } = target;
  const grants = seen.lists.get(refKey(listRef(REFERENCE_GRANT, namespace)));
  return needingGrants(target).flatMap((route) => {
    const where = refText(route);
    if (grants === undefined) {
      const message = `${where} needs a ReferenceGrant in namespace ${namespace} that covers Service ${canaryService} too. ReferenceGrants could not be listed.`;
      const advice = 'To check this before a release, grant `list` on referencegrants.';
      return [finding('gateway-reference-grant', where, message, advice, { severity: 'warning' })];
    }
    const own = grants.find((grant) => covers(grant, route, service));
    if (own === undefined || grants.some((grant) => covers(grant, route, canaryService))) return [];
    const message = `ReferenceGrant ${namespace}/${own.metadata.name} lets ${where} use Service ${service}, but not ${canaryService}. Requests for the canary would fail.`;
    const advice = `Add \`{ group: "", kind: Service, name: ${canaryService} }\` to its \`spec.to\`.`;
    return [finding('gateway-reference-grant', where, message, advice)];
  });
};

const unsupportedInputs = ({ spec, target }: Situation): readonly Finding[] => {
  const [route] = elsewhere(target);
  if (route === undefined) return [];
  return (['preview', 'match', 'mirror'] as const)
    .filter((input) => spec[input] !== undefined)
    .map((input) =>
      finding(
        input === 'mirror' ? 'mirror-unsupported' : 'preview-unsupported',
        input,
        `\`${input}\` needs the route in the Deployment's namespace, but it is ${refText(route)}.`,
        `Remove \`${input}\`, or move the route to namespace ${target.namespace}.`,
      ),
    );
};

export const otherNamespace: ClusterRule = {
  name: 'other-namespace',
  reads: () => [],
  optional: ({ target }) => (needingGrants(target).length === 0 ? [] : [listRef(REFERENCE_GRANT, target.namespace)]),
  // Few releases have such a route, so the Role does not ask for it. The warning does.
  permissions: [],
  find: (situation, seen) => [...grantFindings(situation.target, seen), ...unsupportedInputs(situation)],
};
