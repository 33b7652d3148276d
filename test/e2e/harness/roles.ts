import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { listAt, textAt } from './json.ts';
import { paths } from './kube.ts';
import { type Context, identityOf, kubeconfigOf } from './shop.ts';

export interface Right {
  readonly group: string;
  readonly resource: string;
  readonly verb: string;
}

/** Extracts the rules that a printed Role marks as optional, as `VERB RESOURCE.GROUP`. */
export const optionalIn = (text: string): readonly string[] =>
  [...text.matchAll(/\["([\w.-]*)"\], resources: \["([\w/]+)"\], verbs: \[([\w, ]+)\] \} # optional: /g)].flatMap(
    ([, group, resource = '', verbs = '']) => verbs.split(', ').map((verb) => `${verb} ${resource}.${group}`),
  );

/**
 * Extracts the single permissions from the Role that `plan` prints. Duplicates are removed, because the Role may be
 * printed in several places.
 */
export const rightsIn = (text: string): readonly Right[] => {
  const blocks = [...text.matchAll(/```ya?ml\n([\s\S]*?)```/g)].map(([, block]) => block ?? '');
  const documents = blocks.flatMap((block) => parseAllDocuments(block).map((document): unknown => document.toJS()));
  const roles = documents.filter((document) => textAt(document, 'kind') === 'Role');
  const permissions = roles
    .flatMap((role) => listAt(role, 'rules'))
    .flatMap((rule) =>
      listAt(rule, 'apiGroups').flatMap((group) =>
        listAt(rule, 'resources').flatMap((resource) =>
          listAt(rule, 'verbs').map((verb) => ({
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
export const grant = async (
  context: Context,
  namespace: string,
  account: string,
  permissions: readonly Right[],
): Promise<string> => {
  const { kube } = context;
  const rules = permissions.map(({ group, resource, verb }) => ({
    apiGroups: [group],
    resources: [resource],
    verbs: [verb],
  }));
  const rbac = 'rbac.authorization.k8s.io';
  const metadata = { name: account, namespace };
  await kube.create(paths.roles(namespace), { apiVersion: `${rbac}/v1`, kind: 'Role', metadata, rules });
  await kube.create(paths.roleBindings(namespace), {
    apiVersion: `${rbac}/v1`,
    kind: 'RoleBinding',
    metadata,
    roleRef: { apiGroup: rbac, kind: 'Role', name: account },
    subjects: [{ kind: 'ServiceAccount', name: account, namespace }],
  });
  return identityOf(context, namespace, account);
};

/**
 * Applies the quick start's docs/account.yaml to this namespace, and returns its kubeconfig. Objects outside the
 * namespace are left out.
 */
export const quickStartAccount = async (context: Context, namespace: string): Promise<string> => {
  const file = join(import.meta.dirname, '../../../docs/account.yaml');
  const documents = parseAllDocuments(readFileSync(file, 'utf8').replaceAll('shop', namespace)).map(
    (document): unknown => document.toJS(),
  );
  const namespacedDocuments = documents.filter((document) => textAt(document, 'metadata', 'namespace') === namespace);
  await context.stack.kubectl(
    ['apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: namespacedDocuments }),
  );
  return kubeconfigOf(context, namespace, 'canary-rollout');
};
