// Writes docs/account.yaml, what the quick start applies, from the permissions that the adapters declare: `npm run docs`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Permission } from '../src/kube/objects/objects.ts';
import {
  BASE_PERMISSIONS,
  buildServiceProxyPermission,
  formatRoleYaml,
  mergePermissions,
} from '../src/kube/objects/rbac.ts';
import { gatewayApiRouter } from '../src/routers/gateway-api/gateway-api.ts';
import { networkPoliciesCheck } from '../src/rules/policies/copied.ts';
import { deploymentWorkload } from '../src/workloads/index.ts';

const NAME = 'canary-rollout';
const SHOP = 'shop';
const MONITORING = 'monitoring';

const PROMETHEUS = buildServiceProxyPermission({ name: 'prometheus', port: '9090' }, 'query Prometheus');

/** Without `list`, the canary could run outside stable's NetworkPolicies unchecked. */
const NETWORK_POLICIES = networkPoliciesCheck.permissions.map((permission) => ({ ...permission, verbs: ['list'] }));

/** The permissions for a release through an HTTPRoute. The optional `watch` is included, because it replaces polling. */
const permissions = (): readonly Permission[] =>
  mergePermissions([
    ...BASE_PERMISSIONS,
    ...deploymentWorkload.permissions.filter(({ verbs, optional }) => verbs.length > 0 || optional?.includes('watch')),
    ...NETWORK_POLICIES,
    ...gatewayApiRouter.permissions.filter(
      ({ group, resource }) => group === 'gateway.networking.k8s.io' && resource === 'httproutes',
    ),
  ])
    .filter(({ verbs }) => verbs.length > 0)
    .map(({ optional = [], ...needed }) => ({
      ...needed,
      verbs: [...needed.verbs, ...optional.filter((verb) => verb === 'watch')],
    }));

/** For docs/reference/rbac.md: the Role of account.yaml, with each rule's purpose above it. */
export const minimalRole = (): string => {
  const granted = permissions();
  const lines = formatRoleYaml(granted, SHOP).trimEnd().split('\n');
  const rules = lines.splice(-granted.length).flatMap((rule, index) => [`  # ${granted[index]?.why}`, rule]);
  return ['```yaml', ...lines, ...rules, '```'].join('\n');
};

const binding = (namespace: string): string =>
  `apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: ${NAME}, namespace: ${namespace} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: ${NAME} }
subjects: [{ kind: ServiceAccount, name: ${NAME}, namespace: ${SHOP} }]
`;

export const accountYaml = (): string =>
  [
    `# ServiceAccount and RBAC for releases in namespace ${SHOP}, with Prometheus in ${MONITORING}. Replace both namespaces with your own.
apiVersion: v1
kind: ServiceAccount
metadata: { name: ${NAME}, namespace: ${SHOP} }
`,
    `# This token does not expire. Delete this Secret to revoke it.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata: { name: ${NAME}, namespace: ${SHOP}, annotations: { kubernetes.io/service-account.name: ${NAME} } }
`,
    formatRoleYaml(permissions(), SHOP),
    binding(SHOP),
    `# resourceNames is NAME:PORT exactly as in the input \`prometheus: service://${MONITORING}/${PROMETHEUS.name}\`.\n${formatRoleYaml([PROMETHEUS], MONITORING)}`,
    binding(MONITORING),
  ].join('---\n');

if (import.meta.main) writeFileSync(join(import.meta.dirname, '../docs/account.yaml'), accountYaml());
