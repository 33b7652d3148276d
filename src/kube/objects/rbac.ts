import { shortHash } from './fencing-tokens.ts';
import type { Permission } from './objects.ts';

const LIFE: readonly string[] = ['get', 'create', 'patch', 'delete'];
const ORDER: readonly string[] = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'];

/** What every rollout needs, whatever its router and workload. */
export const OWN_PERMISSIONS: readonly Permission[] = [
  {
    group: '',
    resource: 'configmaps',
    verbs: LIFE,
    // Without it the commands are looked for every four seconds.
    optional: ['watch'],
    why: "save the rollout's state",
  },
  {
    group: 'coordination.k8s.io',
    resource: 'leases',
    verbs: LIFE,
    why: 'lock the Deployment against concurrent rollouts',
  },
  { group: '', resource: 'pods/log', verbs: ['get'], why: 'show the last log lines of failing canary pods' },
  {
    group: 'metrics.k8s.io',
    resource: 'pods',
    verbs: [],
    optional: ['list'],
    why: 'report CPU and memory usage of both versions',
  },
];

/**
 * GET through the API server's proxy to one port of one Service. RBAC compares `resourceNames` with the path segment as it is
 * sent, `[https:]NAME:PORT`, so the bare name of the Service matches nothing (kubernetes/kubernetes: `NewRequestInfo` in
 * apiserver/pkg/endpoints/request/requestinfo.go at 008b365, `ResourceNameMatches` in pkg/apis/rbac/v1/evaluation_helpers.go
 * at 03bf11a).
 */
export const serviceProxyPermission = (
  { name, port, scheme }: { readonly name: string; readonly port: string; readonly scheme?: 'https' },
  why: string,
): Permission => ({
  group: '',
  resource: 'services/proxy',
  name: `${scheme === 'https' ? 'https:' : ''}${name}:${port}`,
  verbs: ['get'],
  why,
});

const keyOf = ({ namespace, group, resource, name }: Permission): string =>
  `${namespace ?? ''}/${group}/${resource}/${name ?? ''}`;

const inOrder = (...lists: readonly (readonly string[])[]): readonly string[] =>
  ORDER.filter((verb) => lists.some((list) => list.includes(verb)));

const merge = (one: Permission, other: Permission): Permission => {
  const { optional: _optional, ...rest } = one;
  const verbs = inOrder(one.verbs, other.verbs);
  const optional = inOrder(one.optional ?? [], other.optional ?? []).filter((verb) => !verbs.includes(verb));
  const why = one.why === other.why ? one.why : `${one.why}; ${other.why}`;
  return { ...rest, verbs, why, ...(optional.length === 0 ? {} : { optional }) };
};

/** One entry a resource, verbs in the order of the Kubernetes documentation, in the order of first mention. */
export const mergePermissions = (permissions: readonly Permission[]): readonly Permission[] => {
  const merged = new Map<string, Permission>();
  for (const permission of permissions) {
    const before = merged.get(keyOf(permission));
    merged.set(keyOf(permission), merge(before ?? permission, permission));
  }
  return [...merged.values()];
};

const optionalText = ({ verbs, optional = [] }: Permission): string => {
  if (optional.length === 0) return '';
  return verbs.length === 0 ? ' # optional' : ` # optional: ${optional.join(', ')}`;
};

const ruleText = (permission: Permission): string => {
  const { group, resource, name, verbs, optional = [] } = permission;
  const names = name === undefined ? '' : `, resourceNames: [${JSON.stringify(name)}]`;
  const all = inOrder(verbs, optional).join(', ');
  return `  - { apiGroups: ["${group}"], resources: ["${resource}"]${names}, verbs: [${all}] }${optionalText(permission)}`;
};

/**
 * The Role that allows these permissions in one namespace, as YAML to paste. Those of other namespaces are left out. A
 * comment tells what may be left out of a line, or that the line may.
 */
export const roleYaml = (permissions: readonly Permission[], namespace: string, name = 'canary-rollout'): string => {
  const rules = mergePermissions(permissions.filter((one) => (one.namespace ?? namespace) === namespace));
  return [
    'apiVersion: rbac.authorization.k8s.io/v1',
    'kind: Role',
    `metadata: { name: ${name}, namespace: ${JSON.stringify(namespace)} }`,
    'rules:',
    ...rules.map(ruleText),
    '',
  ].join('\n');
};

const SERVICE_ACCOUNT = /^system:serviceaccount:([^:]+):([^:]+)$/;

/** The authenticated user as a RoleBinding subject, or a placeholder if unknown. */
const subjectText = (user: string | null, namespace: string): string => {
  if (user === null)
    return `  # Replace this placeholder with the kubeconfig's identity (see \`kubectl auth whoami\`).\n  - { kind: ServiceAccount, name: YOUR-ACCOUNT, namespace: ${JSON.stringify(namespace)} }`;
  const [, home, name] = SERVICE_ACCOUNT.exec(user) ?? [];
  return home === undefined
    ? `  - { kind: User, apiGroup: rbac.authorization.k8s.io, name: ${JSON.stringify(user)} }`
    : `  - { kind: ServiceAccount, name: ${JSON.stringify(name)}, namespace: ${JSON.stringify(home)} }`;
};

/**
 * A Role and RoleBinding that grant these permissions in one namespace. Their name is a hash of their content, so
 * applying them never overwrites an existing Role.
 */
export const grantYaml = (permissions: readonly Permission[], namespace: string, user: string | null): string => {
  const subject = subjectText(user, namespace);
  const name = `canary-rollout-${shortHash(`${roleYaml(permissions, namespace)}${subject}`)}`;
  return `${roleYaml(permissions, namespace, name)}---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: ${name}, namespace: ${JSON.stringify(namespace)} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: ${name} }
subjects:
${subject}
`;
};
