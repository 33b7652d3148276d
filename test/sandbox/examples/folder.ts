// Reads the folders of examples/. Tests and the demo load the same files that users copy.
import { globSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import type { RbacRule } from '../cluster/access.ts';
import type { KubeObject } from '../cluster/objects.ts';
import type { ExampleWorkflow } from './jobs.ts';

export const EXAMPLES_ROOT = join(import.meta.dirname, '../../../examples');

export interface Example {
  readonly name: string;
  readonly path: string;
  readonly manifests: readonly KubeObject[];
  readonly rbac: readonly KubeObject[];
  readonly workflows: readonly ExampleWorkflow[];
}

interface RbacObject extends KubeObject {
  readonly rules?: readonly RbacRule[];
  readonly roleRef?: { readonly kind: string; readonly name: string };
  readonly subjects?: readonly { readonly kind: string; readonly name: string; readonly namespace?: string }[];
}

export const readYamlObjects = (file: string): readonly KubeObject[] =>
  parseAllDocuments(readFileSync(file, 'utf8')).map((document) => document.toJS() as KubeObject);

export const readExample = (name: string): Example => {
  const path = join(EXAMPLES_ROOT, name);
  const workflows = globSync('workflows/*.yml', { cwd: path })
    .sort()
    .map((file) => ({ ...parse(readFileSync(join(path, file), 'utf8')), file: basename(file) }) as ExampleWorkflow);
  const [manifests, rbac] = [readYamlObjects(join(path, 'manifests.yaml')), readYamlObjects(join(path, 'rbac.yaml'))];
  return { name, path, manifests, rbac, workflows };
};

/**
 * Reads every example folder that is for a workflow. One that lacks the usual files fails instead of being skipped.
 */
export const readAllExamples = (): readonly Example[] =>
  [...new Set(globSync('*/*', { cwd: EXAMPLES_ROOT }).map(dirname))]
    .filter((name) => name !== 'dashboards' && name !== 'in-cluster')
    .sort()
    .map(readExample);

/** The rules of the Roles that are bound to the ServiceAccount. A Role without a binding grants nothing. */
export const listGrantedRules = (rbac: readonly RbacObject[]): readonly RbacRule[] => {
  const account = rbac.find(({ kind }) => kind === 'ServiceAccount')?.metadata;
  const isServiceAccountSubject = ({ kind, name, namespace }: NonNullable<RbacObject['subjects']>[number]): boolean =>
    kind === 'ServiceAccount' && name === account?.name && namespace === account.namespace;
  return rbac
    .filter(({ subjects }) => subjects?.some(isServiceAccountSubject))
    .flatMap(({ roleRef, metadata: { namespace } }) =>
      rbac
        .filter(({ kind, metadata }) => kind === roleRef?.kind && metadata.name === roleRef.name)
        .filter(({ kind, metadata }) => kind === 'ClusterRole' || metadata.namespace === namespace)
        .flatMap(({ rules = [] }) => rules)
        .map((rule) => (namespace === undefined ? rule : { ...rule, namespaces: [namespace] })),
    );
};
