// Reads the file that `manifest` names, and explains a path that is not one file in the workspace.

import type { KubeObject } from '../../base/kube/objects.ts';
import { type ConfigReader, getValidInput } from '../reader/fields.ts';
import { describeMissingFile, findContentInsteadOfPathProblem, findWorkspacePathProblem } from '../text/path.ts';
import { quoteUserValue } from '../text/words.ts';
import { type LocatedManifestObject, parseManifestObjects } from './manifest-documents.ts';

const findManifestPathProblem = (reader: ConfigReader, path: string): string | null => {
  if (path.includes('\n'))
    return (
      findContentInsteadOfPathProblem(path, 'the manifest') ??
      '`manifest` takes one file, but several paths are listed. Combine them first with `kustomize build`, or with `cat` if each starts with `---`'
    );
  if (/[*?]/.test(path))
    return `\`manifest\` takes one file, but ${quoteUserValue(path)} is a glob. Combine the files first with \`kustomize build\`, or with \`cat\` if each starts with \`---\``;
  // Only a workflow input may name a manifest outside the workspace. A pull request can change the config file, and
  // must not be able to read files that other steps left on the runner.
  if (reader.getInput('manifest')?.source === 'input' && reader.isJobFile(path)) return null;
  return findWorkspacePathProblem(path, 'the manifest');
};

export interface ManifestFile {
  readonly path: string;
  readonly objects: readonly LocatedManifestObject[];
}

/**
 * Reads the file that `manifest` names. Returns null if the input is unset, or if the file is invalid and was reported.
 */
export const readManifestFileObjects = (reader: ConfigReader): ManifestFile | null => {
  const tree = getValidInput(reader, 'manifest');
  if (tree?.kind !== 'scalar') return null;
  const path = tree.text.trim();
  const reject = (message: string): null => {
    reader.report(tree.place, message);
    return null;
  };
  const pathProblem = findManifestPathProblem(reader, path);
  if (pathProblem !== null) return reject(pathProblem);

  const result = reader.readWorkspaceFile(path);
  if (result.kind === 'missing')
    return reject(
      describeMissingFile(
        path,
        'Check the path, and that the file is checked out or generated',
        reader.readWorkspaceFile,
      ),
    );
  if (result.kind === 'refused') return reject(result.why);

  const { objects, issues } = parseManifestObjects(path, result.text, reader);
  reader.onManifestObjects?.((objects ?? []).map(({ content }) => content as KubeObject));
  for (const { position, message, rule } of issues) reader.report(position, message, rule);
  return objects === null || issues.length > 0 ? null : { path, objects };
};
