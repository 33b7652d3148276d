import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { getArrayAtPath, getStringAtPath } from './json.ts';
import { apiPaths } from './kube.ts';
import { createAccountKubeconfig, issueAccountKubeconfig, type SuiteContext } from './shop.ts';

export interface RbacGrant {
  readonly group: string;
  readonly resource: string;
  readonly verb: string;
}

/** Extracts the rules that a printed Role marks as optional, as `VERB RESOURCE.GROUP`. */
export const parseOptionalPermissions = (text: string): readonly string[] =>
  [...text.matchAll(/\["([\w.-]*)"\], resources: \["([\w/]+)"\], verbs: \[([\w, ]+)\] \} # optional: /g)].flatMap(
    ([, group, resource = '', verbs = '']) => verbs.split(', ').map((verb) => `${verb} ${resource}.${group}`),
  );

/**
 * Extracts the single permissions from the Role that `plan` prints. Duplicates are removed, because the Role may be
 * printed in several places.
 */
export const parsePrintedPermissions = (text: string): readonly RbacGrant[] => {
  const blocks = [...text.matchAll(/```ya?ml\n([\s\S]*?)```/g)].map(([, block]) => block ?? '');
  const documents = blocks.flatMap((block) => parseAllDocuments(block).map((document): unknown => document.toJS()));
  const roles = documents.filter((document) => getStringAtPath(document, 'kind') === 'Role');
  const permissions = roles
    .flatMap((role) => getArrayAtPath(role, 'rules'))
    .flatMap((rule) =>
      getArrayAtPath(rule, 'apiGroups').flatMap((group) =>
        getArrayAtPath(rule, 'resources').flatMap((resource) =>
          getArrayAtPath(rule, 'verbs').map((verb) => ({
            group: String(group),
            resource: String(resource),
            verb: String(verb),
          })),
        ),
      ),
    );
  return [
    ...new Map(
      permissions.map((permission) => [`${permission.verb} ${permission.resource}.${permission.group}`, permission]),
    ).values(),
  ];
};

/** Creates a ServiceAccount with exactly these RBAC permissions, and returns its kubeconfig. */
export const createAccountWithPermissions = async (
  context: SuiteContext,
  namespace: string,
  account: string,
  permissions: readonly RbacGrant[],
): Promise<string> => {
  const { kube } = context;
  const rules = permissions.map(({ group, resource, verb }) => ({
    apiGroups: [group],
    resources: [resource],
    verbs: [verb],
  }));
  const rbac = 'rbac.authorization.k8s.io';
  const metadata = { name: account, namespace };
  await kube.create(apiPaths.roles(namespace), { apiVersion: `${rbac}/v1`, kind: 'Role', metadata, rules });
  await kube.create(apiPaths.roleBindings(namespace), {
    apiVersion: `${rbac}/v1`,
    kind: 'RoleBinding',
    metadata,
    roleRef: { apiGroup: rbac, kind: 'Role', name: account },
    subjects: [{ kind: 'ServiceAccount', name: account, namespace }],
  });
  return createAccountKubeconfig(context, namespace, account);
};

/**
 * Applies the quick start's docs/account.yaml to this namespace, and returns its kubeconfig. Objects outside the
 * namespace are left out.
 */
export const applyQuickStartAccount = async (context: SuiteContext, namespace: string): Promise<string> => {
  const file = join(import.meta.dirname, '../../../docs/account.yaml');
  const documents = parseAllDocuments(readFileSync(file, 'utf8').replaceAll('shop', namespace)).map(
    (document): unknown => document.toJS(),
  );
  const namespacedDocuments = documents.filter(
    (document) => getStringAtPath(document, 'metadata', 'namespace') === namespace,
  );
  await context.stack.kubectl(
    ['apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: namespacedDocuments }),
  );
  return issueAccountKubeconfig(context, namespace, 'canary-rollout');
};
