// Builds the RBAC file, which has Roles and RoleBindings for a ServiceAccount with a token, or for a cloud's user.

import { truncateNameWithHash } from '../../../base/kube/fencing-tokens.ts';
import {
  formatRoleAndBindingYaml,
  formatServiceAccountYaml,
  groupPermissionsByNamespace,
} from '../../../base/kube/rbac.ts';
import type { NeededPermissions } from '../../../preflight/permissions/needed-permissions.ts';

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
 * file does not overwrite another. If `user` is set, the Roles are bound to it instead.
 */
export const buildRbacFileYaml = (
  { namespace, deployment }: { readonly namespace: string; readonly deployment: string },
  { permissions, watchdogRbacYaml }: NeededPermissions,
  user: string | null,
): string => {
  const buildRoleName = (roleNamespace: string): string => {
    const workloadName = roleNamespace === namespace ? deployment : `${namespace}-${deployment}`;
    return truncateNameWithHash(`${CI_SERVICE_ACCOUNT}-${workloadName}`, MAX_NAME_LENGTH);
  };
  const documents: string[] = [];
  if (user === null)
    documents.push(formatServiceAccountYaml(CI_SERVICE_ACCOUNT, namespace), formatTokenSecretYaml(namespace));
  const subject = user ?? formatServiceAccountUser(namespace);
  for (const [roleNamespace, rolePermissions] of groupPermissionsByNamespace(permissions, namespace))
    documents.push(formatRoleAndBindingYaml(rolePermissions, roleNamespace, subject, buildRoleName(roleNamespace)));
  // The watchdogs of several Deployments share one ServiceAccount.
  documents.push(...new Set(watchdogRbacYaml?.split(/^---\n/m)));
  return `# RBAC for canary releases of ${namespace}/${deployment}.\n${documents.join('---\n')}`;
};
