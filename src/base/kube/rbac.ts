import { computeShortHash } from './fencing-tokens.ts';
import type { Permission } from './objects.ts';

const LIFECYCLE_VERBS: readonly string[] = ['get', 'create', 'patch', 'delete'];
const VERB_ORDER: readonly string[] = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'];

/** The RBAC permissions that every rollout needs, regardless of its router and workload. */
export const BASE_PERMISSIONS: readonly Permission[] = [
  { group: '', resource: 'configmaps', verbs: LIFECYCLE_VERBS, why: "save the rollout's state" },
  { group: '', resource: 'configmaps', verbs: [], optional: ['watch'], why: 'receive commands without polling' },
  {
    group: 'coordination.k8s.io',
    resource: 'leases',
    verbs: LIFECYCLE_VERBS,
    why: 'lock the Deployment against concurrent rollouts',
  },
  { group: '', resource: 'pods/log', verbs: ['get'], why: 'show the last log lines of failing canary pods' },
  { group: '', resource: 'events', verbs: [], optional: ['create'], why: 'show the release in `kubectl describe`' },
  { group: '', resource: 'events', verbs: [], optional: ['list'], why: 'report why a pod is stuck' },
  {
    group: 'metrics.k8s.io',
    resource: 'pods',
    verbs: [],
    optional: ['list'],
    why: 'report CPU and memory usage of both versions',
  },
];

/**
 * Builds the permission to GET one port of one Service through the API server's proxy. RBAC compares `resourceNames`
 * with the whole path segment, `[https:]NAME:PORT`, so the Service's bare name does not match.
 *
 * Sources in kubernetes/kubernetes: `NewRequestInfo` in apiserver/pkg/endpoints/request/requestinfo.go at 008b365, and
 * `ResourceNameMatches` in pkg/apis/rbac/v1/evaluation_helpers.go at 03bf11a.
 */
export const buildServiceProxyPermission = (
  { name, port, scheme }: { readonly name: string; readonly port: string; readonly scheme?: 'https' },
  why: string,
): Permission => ({
  group: '',
  resource: 'services/proxy',
  resourceName: `${scheme === 'https' ? 'https:' : ''}${name}:${port}`,
  verbs: ['get'],
  why,
});

const getPermissionKey = ({ namespace, group, resource, resourceName }: Permission): string =>
  `${namespace ?? ''}/${group}/${resource}/${resourceName ?? ''}`;

const mergeVerbsInOrder = (...lists: readonly (readonly string[])[]): readonly string[] =>
  VERB_ORDER.filter((verb) => lists.some((list) => list.includes(verb)));

const mergePermissionPair = (permission: Permission, other: Permission): Permission => {
  const { optional: _optional, ...rest } = permission;
  const verbs = mergeVerbsInOrder(permission.verbs, other.verbs);
  const optional = mergeVerbsInOrder(permission.optional ?? [], other.optional ?? []).filter(
    (verb) => !verbs.includes(verb),
  );
  const why = [...new Set([...permission.why.split('; '), ...other.why.split('; ')])].join('; ');
  return { ...rest, verbs, why, ...(optional.length === 0 ? {} : { optional }) };
};

/**
 * Merges permissions into one entry per resource, in order of first appearance. Verbs are sorted as in the Kubernetes
 * documentation.
 */
export const mergePermissions = (permissions: readonly Permission[]): readonly Permission[] => {
  const merged = new Map<string, Permission>();
  for (const permission of permissions) {
    const existing = merged.get(getPermissionKey(permission));
    merged.set(getPermissionKey(permission), mergePermissionPair(existing ?? permission, permission));
  }
  return [...merged.values()];
};

/** Marks an RBAC permission as needed only under a condition that could not be checked. `why` states the condition. */
export const toConditionalPermission = ({ verbs, optional = [], ...rest }: Permission, why: string): Permission => ({
  ...rest,
  verbs: [],
  optional: [...verbs, ...optional],
  isConditional: true,
  why,
});

export interface PermissionTiers {
  readonly required: readonly Permission[];
  readonly conditional: readonly Permission[];
  readonly optional: readonly Permission[];
}

/**
 * Splits RBAC permissions into required, conditional and optional ones. Each verb on a resource appears only in the
 * first of these groups that needs it.
 */
export const splitPermissionsIntoTiers = (permissions: readonly Permission[]): PermissionTiers => {
  const buildPermissionTier = (
    selectVerbs: (permission: Permission) => readonly string[],
    higherTiers: readonly Permission[],
  ): readonly Permission[] => {
    const tier: Permission[] = [];
    for (const permission of permissions) {
      const { optional: _optional, isConditional: _isConditional, ...rest } = permission;
      const isVerbInHigherTier = (verb: string): boolean =>
        higherTiers.some(
          (other) => getPermissionKey(other) === getPermissionKey(permission) && other.verbs.includes(verb),
        );
      const verbs = selectVerbs(permission).filter((verb) => !isVerbInHigherTier(verb));
      if (verbs.length > 0) tier.push({ ...rest, verbs });
    }
    return mergePermissions(tier);
  };
  const required = buildPermissionTier(({ verbs }) => verbs, []);
  const conditional = buildPermissionTier(
    ({ isConditional, optional = [] }) => (isConditional ? optional : []),
    required,
  );
  return {
    required,
    conditional,
    optional: buildPermissionTier(({ optional = [] }) => optional, [...required, ...conditional]),
  };
};

const formatPolicyRule = ({ group, resource, resourceName, verbs }: Permission): string => {
  const names = resourceName === undefined ? '' : `, resourceNames: [${JSON.stringify(resourceName)}]`;
  return `  - { apiGroups: ["${group}"], resources: ["${resource}"]${names}, verbs: [${verbs.join(', ')}] }`;
};

const formatPermissionTier = (
  heading: string,
  commentPrefix: string,
  rules: readonly Permission[],
): readonly string[] => {
  if (rules.length === 0) return [];
  const ruleLines = rules.map((permission) => `${formatPolicyRule(permission)} # ${commentPrefix}${permission.why}`);
  return [`  # ${heading}`, ...ruleLines];
};

const selectPermissionsInNamespace = (permissions: readonly Permission[], namespace: string): readonly Permission[] =>
  permissions
    .filter((permission) => (permission.namespace ?? namespace) === namespace)
    .map((permission) => ({ ...permission, namespace }));

/**
 * Formats the Role that grants these permissions in one namespace, as YAML to paste. Permissions for other namespaces
 * are left out. Conditional and optional rules are listed separately, each with its condition or purpose.
 */
export const formatRoleYaml = (
  permissions: readonly Permission[],
  namespace: string,
  name = 'canary-rollout',
): string => {
  const { required, conditional, optional } = splitPermissionsIntoTiers(
    selectPermissionsInNamespace(permissions, namespace),
  );
  return [
    'apiVersion: rbac.authorization.k8s.io/v1',
    'kind: Role',
    `metadata: { name: ${name}, namespace: ${JSON.stringify(namespace)} }`,
    'rules:',
    ...required.map(formatPolicyRule),
    ...formatPermissionTier(
      'These depend on facts that could not be checked. Delete those that do not apply.',
      'needed ',
      conditional,
    ),
    ...formatPermissionTier('A release works without these.', 'optional: ', optional),
    '',
  ].join('\n');
};

/** Groups permissions by namespace, with the rollout's namespace first. */
export const groupPermissionsByNamespace = (
  permissions: readonly Permission[],
  namespace: string,
): readonly (readonly [namespace: string, permissions: readonly Permission[]])[] =>
  [...Map.groupBy(permissions, (permission) => permission.namespace ?? namespace)].sort(
    ([a], [b]) => Number(b === namespace) - Number(a === namespace),
  );

/** Formats a YAML document with one Role for each namespace. */
export const formatRolesPerNamespace = (permissions: readonly Permission[], namespace: string): string =>
  groupPermissionsByNamespace(permissions, namespace)
    .map(([roleNamespace, rolePermissions]) => formatRoleYaml(rolePermissions, roleNamespace))
    .join('---\n');

export const formatServiceAccountYaml = (name: string, namespace: string): string => `apiVersion: v1
kind: ServiceAccount
metadata: { name: ${JSON.stringify(name)}, namespace: ${JSON.stringify(namespace)} }
`;

const SERVICE_ACCOUNT_USERNAME = /^system:serviceaccount:([^:]+):([^:]+)$/;

/** Formats the authenticated user as a RoleBinding subject, or a placeholder if the user is unknown. */
const formatRoleBindingSubject = (user: string | null, namespace: string): string => {
  if (user === null)
    return `  # Replace this placeholder with the kubeconfig's identity (see \`kubectl auth whoami\`).\n  - { kind: ServiceAccount, name: YOUR-ACCOUNT, namespace: ${JSON.stringify(namespace)} }`;
  const [, accountNamespace, name] = SERVICE_ACCOUNT_USERNAME.exec(user) ?? [];
  return accountNamespace === undefined
    ? `  - { kind: User, apiGroup: rbac.authorization.k8s.io, name: ${JSON.stringify(user)} }`
    : `  - { kind: ServiceAccount, name: ${JSON.stringify(name)}, namespace: ${JSON.stringify(accountNamespace)} }`;
};

/**
 * Formats a Role and RoleBinding that grant these permissions in one namespace. By default their name includes a hash
 * of their content, so applying them does not overwrite a different Role.
 */
export const formatRoleAndBindingYaml = (
  permissions: readonly Permission[],
  namespace: string,
  user: string | null,
  customName?: string,
): string => {
  const subject = formatRoleBindingSubject(user, namespace);
  const name =
    customName ?? `canary-rollout-${computeShortHash(`${formatRoleYaml(permissions, namespace)}${subject}`)}`;
  return `${formatRoleYaml(permissions, namespace, name)}---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: ${name}, namespace: ${JSON.stringify(namespace)} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: ${name} }
subjects:
${subject}
`;
};
