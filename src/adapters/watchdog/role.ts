// Formats the RBAC permissions that the watchdog's ServiceAccount needs.
import { CONFIG_MAP, DEPLOYMENT, getApiGroup, LEASE, SERVICE } from '../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../base/kube/refs.ts';
import { buildStateObjectName } from '../../base/kube/state-name.ts';
import { getStateOwner } from '../../base/model/group.ts';
import type { Target } from '../../base/model/target.ts';
import type { Watchdog } from '../../base/ports/watchdog.ts';
import { buildWatchdogName } from './job.ts';

/**
 * Lists the objects that the watchdog patches to return traffic: the routes and the canary Service, or the canary
 * Deployment with `route: replicas`.
 */
const listRollbackPatchTargets = ({
  namespace,
  routes,
  routerObjects = [],
  canaryService,
  canaryDeployment,
}: Target): readonly ObjectRef[] => {
  if (routes.length === 0) return [createObjectRef(DEPLOYMENT, namespace, canaryDeployment)];
  const refs = [...routes, ...routerObjects];
  if (canaryService !== null) refs.push(createObjectRef(SERVICE, namespace, canaryService));
  return refs;
};

const formatPolicyRule = (ref: ObjectRef, verbs: string): string =>
  `  - { apiGroups: ["${getApiGroup(ref)}"], resources: ["${ref.plural}"], resourceNames: [${JSON.stringify(ref.name)}], verbs: [${verbs}] }`;

/**
 * Formats the watchdog's Role and RoleBinding as YAML, limited to named objects. The action never creates them itself.
 */
export const formatWatchdogRole: Watchdog['formatRole'] = ({ target, watchdog }) => {
  if (watchdog === null) return null;
  const { namespace, deployment } = target;
  const stateRefs = [LEASE, CONFIG_MAP].map((type) =>
    createObjectRef(type, namespace, buildStateObjectName(getStateOwner(target))),
  );
  const rules = [
    ...stateRefs.map((ref) => [ref, 'get'] as const),
    ...listRollbackPatchTargets(target).map((ref) => [ref, 'get, patch'] as const),
  ];
  const roles = [...Map.groupBy(rules, ([ref]) => ref.namespace)].map(([roleNamespace, namespaceRules]) => {
    // A watchdog Role in another namespace, such as a shared gateway's, gets the rollout's namespace as a name prefix.
    // Otherwise same-named Deployments from different namespaces would need the same Role name there.
    const name = JSON.stringify(
      `${roleNamespace === namespace ? '' : `${namespace}-`}${buildWatchdogName(deployment)}`,
    );
    const metadata = `metadata: { name: ${name}, namespace: ${JSON.stringify(roleNamespace)} }`;
    return [
      'apiVersion: rbac.authorization.k8s.io/v1',
      'kind: Role',
      metadata,
      'rules:',
      ...namespaceRules.map(([ref, verbs]) => formatPolicyRule(ref, verbs)),
      '---',
      'apiVersion: rbac.authorization.k8s.io/v1',
      'kind: RoleBinding',
      metadata,
      `roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: ${name} }`,
      'subjects:',
      `  - { kind: ServiceAccount, name: ${JSON.stringify(watchdog.serviceAccount)}, namespace: ${JSON.stringify(namespace)} }`,
      '',
    ].join('\n');
  });
  return roles.join('---\n');
};
