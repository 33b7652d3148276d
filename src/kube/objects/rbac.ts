import { shortHash } from './fencing-tokens.ts';
import type { Permission } from './objects.ts';

const LIFE: readonly string[] = ['get', 'create', 'patch', 'delete'];
const ORDER: readonly string[] = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'];

/** What every rollout needs, whatever its router and workload. */
export const OWN_PERMISSIONS: readonly Permission[] = [
  { group: '', resource: 'configmaps', verbs: LIFE, why: "save the rollout's state" },
  { group: '', resource: 'configmaps', verbs: [], optional: ['watch'], why: 'receive commands without polling' },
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
  const why = [...new Set([...one.why.split('; '), ...other.why.split('; ')])].join('; ');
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

/** The same permission, needed only under a condition that could not be checked. */
export const conditional = ({ verbs, optional = [], ...rest }: Permission, why: string): Permission => ({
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

/** Each verb once, as `verbs` of the highest tier that has it. */
export const tiersOf = (permissions: readonly Permission[]): PermissionTiers => {
  const tier = (verbsOf: (one: Permission) => readonly string[], above: readonly Permission[]): readonly Permission[] =>
    mergePermissions(
      permissions.flatMap((one) => {
        const { optional: _optional, isConditional: _isConditional, ...rest } = one;
        const isAbove = (verb: string): boolean =>
          above.some((other) => keyOf(other) === keyOf(one) && other.verbs.includes(verb));
        const verbs = verbsOf(one).filter((verb) => !isAbove(verb));
        return verbs.length === 0 ? [] : [{ ...rest, verbs }];
      }),
    );
  const required = tier(({ verbs }) => verbs, []);
  const conditional = tier(({ isConditional, optional = [] }) => (isConditional ? optional : []), required);
  return { required, conditional, optional: tier(({ optional = [] }) => optional, [...required, ...conditional]) };
};

const ruleText = ({ group, resource, name, verbs }: Permission): string => {
  const names = name === undefined ? '' : `, resourceNames: [${JSON.stringify(name)}]`;
  return `  - { apiGroups: ["${group}"], resources: ["${resource}"]${names}, verbs: [${verbs.join(', ')}] }`;
};

const tierLines = (heading: string, mark: string, rules: readonly Permission[]): readonly string[] =>
  rules.length === 0 ? [] : [`  # ${heading}`, ...rules.map((one) => `${ruleText(one)} # ${mark}${one.why}`)];

const inNamespace = (permissions: readonly Permission[], namespace: string): readonly Permission[] =>
  permissions.filter((one) => (one.namespace ?? namespace) === namespace).map((one) => ({ ...one, namespace }));

/**
 * The Role that allows these permissions in one namespace, as YAML to paste. Those of other namespaces are left out.
 * Conditional and optional rules are listed apart, each with its condition or purpose.
 */
export const roleYaml = (permissions: readonly Permission[], namespace: string, name = 'canary-rollout'): string => {
  const { required, conditional, optional } = tiersOf(inNamespace(permissions, namespace));
  return [
    'apiVersion: rbac.authorization.k8s.io/v1',
    'kind: Role',
    `metadata: { name: ${name}, namespace: ${JSON.stringify(namespace)} }`,
    'rules:',
    ...required.map(ruleText),
    ...tierLines(
      'These depend on facts that could not be checked. Delete those that do not apply.',
      'needed ',
      conditional,
    ),
    ...tierLines('A release works without these.', 'optional: ', optional),
    '',
  ].join('\n');
};

/** The permissions by namespace, the rollout's first. */
export const byNamespace = (
  permissions: readonly Permission[],
  namespace: string,
): readonly (readonly [namespace: string, permissions: readonly Permission[]])[] =>
  [...Map.groupBy(permissions, (one) => one.namespace ?? namespace)].sort(
    ([one], [other]) => Number(other === namespace) - Number(one === namespace),
  );

/** One Role for each namespace. */
export const rolesYaml = (permissions: readonly Permission[], namespace: string): string =>
  byNamespace(permissions, namespace)
    .map(([one, own]) => roleYaml(own, one))
    .join('---\n');

export const serviceAccountYaml = (name: string, namespace: string): string => `apiVersion: v1
kind: ServiceAccount
metadata: { name: ${JSON.stringify(name)}, namespace: ${JSON.stringify(namespace)} }
`;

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
 * A Role and RoleBinding that grant these permissions in one namespace. By default their name is a hash of their content,
 * so applying them never overwrites an existing Role.
 */
export const grantYaml = (
  permissions: readonly Permission[],
  namespace: string,
  user: string | null,
  named?: string,
): string => {
  const subject = subjectText(user, namespace);
  const name = named ?? `canary-rollout-${shortHash(`${roleYaml(permissions, namespace)}${subject}`)}`;
  return `${roleYaml(permissions, namespace, name)}---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: ${name}, namespace: ${JSON.stringify(namespace)} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: ${name} }
subjects:
${subject}
`;
};
