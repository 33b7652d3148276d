// Builds the RBAC file, which has a ServiceAccount, its token Secret, Roles and RoleBindings.

import { allPermissions, type PermissionsInput } from '../../commands/permissions.ts';
import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { byNamespace, grantYaml, serviceAccountYaml } from '../../kube/objects/rbac.ts';

export const ACCOUNT = 'canary-rollout';

const MAX_NAME_LENGTH = 253;

export const userOf = (namespace: string): string => `system:serviceaccount:${namespace}:${ACCOUNT}`;

const formatTokenSecretYaml = (
  namespace: string,
): string => `# This token does not expire. Delete this Secret to revoke it.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: ${ACCOUNT}
  namespace: ${JSON.stringify(namespace)}
  annotations: { kubernetes.io/service-account.name: ${ACCOUNT} }
`;

/**
 * All Deployments of a namespace share one ServiceAccount. Each Deployment has its own Roles, so that applying one RBAC
 * file does not overwrite another.
 */
export const accountYaml = async (input: PermissionsInput): Promise<string> => {
  const { namespace, spec } = input;
  const { permissions, watchdog } = await allPermissions(input);
  const buildRoleName = (roleNamespace: string): string =>
    fitName([ACCOUNT, ...(roleNamespace === namespace ? [] : [namespace]), spec.deployment].join('-'), MAX_NAME_LENGTH);
  return [
    `# RBAC for canary releases of ${namespace}/${spec.deployment}.\n${serviceAccountYaml(ACCOUNT, namespace)}`,
    formatTokenSecretYaml(namespace),
    ...byNamespace(permissions, namespace).map(([roleNamespace, rolePermissions]) =>
      grantYaml(rolePermissions, roleNamespace, userOf(namespace), buildRoleName(roleNamespace)),
    ),
    ...(watchdog === null ? [] : [watchdog]),
  ].join('---\n');
};
