// With `--oldest`, the stack's control plane is the oldest Kubernetes that the README claims.

import fs from 'node:fs';
import { basename, join } from 'node:path';
import { parseAllDocuments } from 'yaml';

/** The variable also reaches the process that the stack starts in its namespaces. */
export const OLDEST_VARIABLE = 'CANARY_STACK_OLDEST';
export const isOldestKubernetes = (): boolean => process.env[OLDEST_VARIABLE] === '1';

/** Copies a folder of CRDs without what Kubernetes 1.23 refuses: CEL rules, selectable fields and admission policies. */
export const copyDefinitionsForOldest = (source: string, parent: string): string => {
  const folder = join(parent, basename(source));
  fs.mkdirSync(folder, { recursive: true });
  const isNewer = (key: string): boolean => key === 'x-kubernetes-validations' || key === 'selectableFields';
  for (const file of fs.readdirSync(source)) {
    const documents = parseAllDocuments(fs.readFileSync(join(source, file), 'utf8'))
      .map((document) => document.toJS({ maxAliasCount: -1 }))
      .filter((object) => object != null && !object.kind.startsWith('ValidatingAdmissionPolicy'))
      .map((object) => `---\n${JSON.stringify(object, (key, value) => (isNewer(key) ? undefined : value))}\n`);
    if (documents.length > 0) fs.writeFileSync(join(folder, file), documents.join(''));
  }
  return folder;
};

/**
 * Against Kubernetes 1.23, kubectl validates by itself. That rejects OpenShift's official CRD, and waits for the OpenAPI
 * document, which the server rebuilds after each new CRD. A case that asks for validation still gets it.
 */
export const withoutClientValidation = (args: readonly string[]): readonly string[] =>
  isOldestKubernetes() && args.includes('apply') && !args.some((arg) => arg.startsWith('--validate'))
    ? [...args, '--validate=false']
    : args;
