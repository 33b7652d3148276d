// Writes docs/account.yaml, what the quick start applies, from the rights that the adapters name: `npm run docs`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Permission } from '../src/kube/objects/objects.ts';
import { mergePermissions, OWN_PERMISSIONS, roleYaml, serviceProxyPermission } from '../src/kube/objects/rbac.ts';
import { gatewayApi } from '../src/routers/gateway-api/gateway-api.ts';
import { deploymentWorkload } from '../src/workloads/index.ts';

const NAME = 'canary-rollout';
const SHOP = 'shop';
const MONITORING = 'monitoring';

const STORE = serviceProxyPermission({ name: 'prometheus', port: '9090' }, 'query Prometheus');

/** Of a release by an HTTPRoute. To watch instead of asking again and again is worth its line. */
const permissions = (): readonly Permission[] =>
  mergePermissions([
    ...OWN_PERMISSIONS,
    ...deploymentWorkload.permissions,
    ...gatewayApi.permissions.filter(
      ({ group, resource }) => group === 'gateway.networking.k8s.io' && resource === 'httproutes',
    ),
  ])
    .filter(({ verbs }) => verbs.length > 0)
    .map(({ optional = [], ...needed }) => ({
      ...needed,
      verbs: [...needed.verbs, ...optional.filter((verb) => verb === 'watch')],
    }));

const binding = (namespace: string): string =>
  `apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: ${NAME}, namespace: ${namespace} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: ${NAME} }
subjects: [{ kind: ServiceAccount, name: ${NAME}, namespace: ${SHOP} }]
`;

export const accountYaml = (): string =>
  [
    `# An account for releases in the namespace ${SHOP}, judged by a Prometheus in ${MONITORING}: put your namespaces in their place.
apiVersion: v1
kind: ServiceAccount
metadata: { name: ${NAME}, namespace: ${SHOP} }
`,
    `# Its token does not expire: delete this Secret to revoke it.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata: { name: ${NAME}, namespace: ${SHOP}, annotations: { kubernetes.io/service-account.name: ${NAME} } }
`,
    roleYaml(permissions(), SHOP),
    binding(SHOP),
    `# resourceNames is NAME:PORT exactly as in the input \`prometheus: service://${MONITORING}/${STORE.name}\`.\n${roleYaml([STORE], MONITORING)}`,
    binding(MONITORING),
  ].join('---\n');

if (import.meta.main) writeFileSync(join(import.meta.dirname, '../docs/account.yaml'), accountYaml());
