// Generates docs/account.yaml, the quick start's ServiceAccount and RBAC, from the permissions that the adapters
// declare. `npm run docs` runs it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gatewayApiRouter } from '../src/adapters/routers/gateway-api/gateway-api.ts';
import type { Permission } from '../src/base/kube/objects.ts';
import {
  BASE_PERMISSIONS,
  buildServiceProxyPermission,
  formatRoleYaml,
  mergePermissions,
} from '../src/base/kube/rbac.ts';
import { deploymentWorkload } from '../src/core/workloads/index.ts';
import { networkPoliciesCheck } from '../src/preflight/rules/policies/copied.ts';

const ACCOUNT_NAME = 'canary-rollout';
const APP_NAMESPACE = 'shop';
const MONITORING_NAMESPACE = 'monitoring';

const PROMETHEUS_PERMISSION = buildServiceProxyPermission({ name: 'prometheus', port: '9090' }, 'query Prometheus');

/** Without `list`, the canary could run outside stable's NetworkPolicies unchecked. */
const NETWORK_POLICY_PERMISSIONS = networkPoliciesCheck.permissions.map((permission) => ({
  ...permission,
  verbs: ['list'],
}));

/**
 * Lists the RBAC permissions for a release through an HTTPRoute. The optional `watch` is included, because it replaces
 * polling, and so are Events.
 */
const listQuickStartPermissions = (): readonly Permission[] =>
  mergePermissions([
    ...BASE_PERMISSIONS.map((permission) =>
      permission.resource === 'events' ? { ...permission, verbs: permission.optional ?? [] } : permission,
    ),
    ...deploymentWorkload.permissions.filter(({ verbs, optional }) => verbs.length > 0 || optional?.includes('watch')),
    ...NETWORK_POLICY_PERMISSIONS,
    ...gatewayApiRouter.permissions.filter(
      ({ group, resource }) => group === 'gateway.networking.k8s.io' && resource === 'httproutes',
    ),
  ])
    .filter(({ verbs }) => verbs.length > 0)
    .map(({ optional = [], ...permission }) => ({
      ...permission,
      verbs: [...permission.verbs, ...optional.filter((verb) => verb === 'watch')],
    }));

/** Renders the Role of account.yaml for docs/reference/rbac.md, with each rule's purpose in a comment above it. */
export const renderMinimalRole = (): string => {
  const granted = listQuickStartPermissions();
  const lines = formatRoleYaml(granted, APP_NAMESPACE).trimEnd().split('\n');
  const rules = lines.splice(-granted.length).flatMap((rule, index) => [`  # ${granted[index]?.why}`, rule]);
  return ['```yaml', ...lines, ...rules, '```'].join('\n');
};

const renderRoleBinding = (namespace: string): string =>
  `apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: ${ACCOUNT_NAME}, namespace: ${namespace} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: ${ACCOUNT_NAME} }
subjects: [{ kind: ServiceAccount, name: ${ACCOUNT_NAME}, namespace: ${APP_NAMESPACE} }]
`;

export const renderAccountYaml = (): string =>
  [
    `# ServiceAccount and RBAC for releases in namespace ${APP_NAMESPACE}, with Prometheus in ${MONITORING_NAMESPACE}. Replace both namespaces with your own.
apiVersion: v1
kind: ServiceAccount
metadata: { name: ${ACCOUNT_NAME}, namespace: ${APP_NAMESPACE} }
`,
    `# This token does not expire. Delete this Secret to revoke it.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata: { name: ${ACCOUNT_NAME}, namespace: ${APP_NAMESPACE}, annotations: { kubernetes.io/service-account.name: ${ACCOUNT_NAME} } }
`,
    formatRoleYaml(listQuickStartPermissions(), APP_NAMESPACE),
    renderRoleBinding(APP_NAMESPACE),
    `# resourceNames is NAME:PORT exactly as in the input \`prometheus: service://${MONITORING_NAMESPACE}/${PROMETHEUS_PERMISSION.resourceName}\`.\n${formatRoleYaml([PROMETHEUS_PERMISSION], MONITORING_NAMESPACE)}`,
    renderRoleBinding(MONITORING_NAMESPACE),
  ].join('---\n');

if (import.meta.main) writeFileSync(join(import.meta.dirname, '../docs/account.yaml'), renderAccountYaml());
