// Checks routes that are in a different namespace from their Service.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { GATEWAY_API } from '../../../base/kube/cross-namespace.ts';
import { getApiGroup, type KubeObject } from '../../../base/kube/objects.ts';
import { createListRef, formatObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import type { Target } from '../../../base/model/target.ts';
import { asArray, asRecord } from '../../../base/util/shape.ts';
import { type CheckContext, defineRule, findListedObjects } from '../define-rule.ts';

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
 * Checks that the ReferenceGrant that lets a route use stable's Service covers the canary's Service too. Nothing is
 * reported if stable's Service has no grant. The route then either needs none (a mesh's consumer route), or shows the
 * error in its own status.
 */
const checkReferenceGrants = (context: CheckContext, report: ReportFinding): void => {
  const { namespace, service, canaryService } = context.target;
  const grants = findListedObjects(context, REFERENCE_GRANT);
  for (const route of listRoutesNeedingReferenceGrant(context.target)) {
    const where = formatObjectRef(route);
    if (grants === null) {
      const message = `${where} needs a ReferenceGrant in namespace ${namespace} that covers Service ${canaryService} too. ReferenceGrants could not be listed.`;
      const advice = 'To check this before a release, grant `list` on referencegrants.';
      report('gateway-reference-grant', { where, message, advice, severity: 'warning' });
      continue;
    }
    const stableGrant = grants.find((grant) => grantsRouteAccessToService(grant, route, service));
    const isCanaryGranted = grants.some((grant) => grantsRouteAccessToService(grant, route, canaryService));
    if (stableGrant === undefined || isCanaryGranted) continue;
    const message = `ReferenceGrant ${namespace}/${stableGrant.metadata.name} lets ${where} use Service ${service}, but not ${canaryService}. Requests for the canary would fail.`;
    const advice = `Add \`{ group: "", kind: Service, name: ${canaryService} }\` to its \`spec.to\`.`;
    report('gateway-reference-grant', { where, message, advice });
  }
};

const checkCrossNamespaceInputs = ({ spec, target }: CheckContext, report: ReportFinding): void => {
  const [route] = listCrossNamespaceRoutes(target);
  if (route === undefined) return;
  for (const input of ['preview', 'match', 'mirror'] as const) {
    if (spec[input] === undefined) continue;
    report(input === 'mirror' ? 'mirror-unsupported' : 'preview-unsupported', {
      where: input,
      message: `\`${input}\` needs the route in the Deployment's namespace, but it is ${formatObjectRef(route)}.`,
      advice: `Remove \`${input}\`, or move the route to namespace ${target.namespace}.`,
    });
  }
};

export const otherNamespaceCheck = defineRule({
  name: 'other-namespace',
  // Few releases use a route in another namespace, so the generated Role omits `list` on ReferenceGrants. If a release
  // needs that permission and lacks it, a warning suggests granting it.
  optionalReads: ({ target }) =>
    listRoutesNeedingReferenceGrant(target).length === 0 ? [] : [createListRef(REFERENCE_GRANT, target.namespace)],
  check: (context, report) => {
    checkReferenceGrants(context, report);
    checkCrossNamespaceInputs(context, report);
  },
});
