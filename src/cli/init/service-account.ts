// Builds the RBAC file, which has a ServiceAccount, its token Secret, Roles and RoleBindings.

import { listAllReleasePermissions, type PermissionsInput } from '../../commands/permissions.ts';
import { truncateNameWithHash } from '../../kube/objects/fencing-tokens.ts';
import {
  formatRoleAndBindingYaml,
  formatServiceAccountYaml,
  groupPermissionsByNamespace,
} from '../../kube/objects/rbac.ts';

export const CI_SERVICE_ACCOUNT = 'canary-rollout';

const MAX_NAME_LENGTH = 253;

export const formatServiceAccountUser = (namespace: string): string =>
  `system:serviceaccount:${namespace}:${CI_SERVICE_ACCOUNT}`;

const formatTokenSecretYaml = (
  namespace: string,
): string => `# This token does not expire. Delete this Secret to revoke it.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: ${CI_SERVICE_ACCOUNT}
  namespace: ${JSON.stringify(namespace)}
  annotations: { kubernetes.io/service-account.name: ${CI_SERVICE_ACCOUNT} }
`;

/**
 * All Deployments of a namespace share one ServiceAccount. Each Deployment has its own Roles, so that applying one RBAC
 * file does not overwrite another.
 */
export const buildRbacFileYaml = async (input: PermissionsInput): Promise<string> => {
  const { namespace, spec } = input;
  const { permissions, watchdog } = await listAllReleasePermissions(input);
  const buildRoleName = (roleNamespace: string): string => {
    const workloadName = roleNamespace === namespace ? spec.deployment : `${namespace}-${spec.deployment}`;
    return truncateNameWithHash(`${CI_SERVICE_ACCOUNT}-${workloadName}`, MAX_NAME_LENGTH);
  };
  const documents = [
    `# RBAC for canary releases of ${namespace}/${spec.deployment}.\n${formatServiceAccountYaml(CI_SERVICE_ACCOUNT, namespace)}`,
    formatTokenSecretYaml(namespace),
    ...groupPermissionsByNamespace(permissions, namespace).map(([roleNamespace, rolePermissions]) =>
      formatRoleAndBindingYaml(
        rolePermissions,
        roleNamespace,
        formatServiceAccountUser(namespace),
        buildRoleName(roleNamespace),
      ),
    ),
  ];
  if (watchdog !== null) documents.push(watchdog);
  return documents.join('---\n');
};
