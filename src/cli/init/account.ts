// The RBAC file: a ServiceAccount with its token, Roles and RoleBindings.

import { allPermissions, type PermissionsInput } from '../../commands/permissions.ts';
import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { byNamespace, grantYaml, serviceAccountYaml } from '../../kube/objects/rbac.ts';

export const ACCOUNT = 'canary-rollout';

const NAME_LIMIT = 253;

export const userOf = (namespace: string): string => `system:serviceaccount:${namespace}:${ACCOUNT}`;

const tokenYaml = (namespace: string): string => `# This token does not expire. Delete this Secret to revoke it.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: ${ACCOUNT}
  namespace: ${JSON.stringify(namespace)}
  annotations: { kubernetes.io/service-account.name: ${ACCOUNT} }
`;

/** Deployments of a namespace share the ServiceAccount. Each has its own Roles, so that their files do not overwrite each other. */
export const accountYaml = async (input: PermissionsInput): Promise<string> => {
  const { namespace, spec } = input;
  const { permissions, watchdog } = await allPermissions(input);
  const nameIn = (one: string): string =>
    fitName([ACCOUNT, ...(one === namespace ? [] : [namespace]), spec.deployment].join('-'), NAME_LIMIT);
  return [
    `# RBAC for canary releases of ${namespace}/${spec.deployment}.\n${serviceAccountYaml(ACCOUNT, namespace)}`,
    tokenYaml(namespace),
    ...byNamespace(permissions, namespace).map(([one, own]) => grantYaml(own, one, userOf(namespace), nameIn(one))),
    ...(watchdog === null ? [] : [watchdog]),
  ].join('---\n');
};
