// Reads the file that `manifest` names, and explains a path that is not one file in the workspace.

import type { KubeObject } from '../../base/kube/objects.ts';
import { formatNameList } from '../../base/util/name-suggestions.ts';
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
  if (result.kind === 'refused')
    return reject(explainFolderPassedAsManifest(path, result.inside ?? [], result.why, reader));

  const { objects, issues } = parseManifestObjects(path, result.text, reader);
  reader.onManifestObjects?.((objects ?? []).map(({ content }) => content as KubeObject));
  for (const { position, message, rule } of issues) reader.report(position, message, rule);
  return objects === null || issues.length > 0 ? null : { path, objects };
};

const MAX_FOLDER_FILES = 100;

/** A folder with a Chart.yaml is a Helm chart: https://helm.sh/docs/topics/charts/#the-chart-file-structure */
const CHART_FILE = /(?:^|\/)Chart\.yaml$/;
/**
 * Matches a kustomization file. A folder with such a file is never reported as having no Deployment, because the
 * kustomization may include one from outside the folder.
 */
const KUSTOMIZATION_FILE = /(?:^|\/)kustomization\.ya?ml$/;

/**
 * Builds the error for a folder passed as `manifest`, as users would pass it to `kubectl apply -f` or `helm upgrade`.
 * It suggests a file from `yamlFiles` if possible.
 */
const explainFolderPassedAsManifest = (
  path: string,
  yamlFiles: readonly string[],
  fallbackMessage: string,
  { readWorkspaceFile }: Pick<ConfigReader, 'readWorkspaceFile'>,
): string => {
  if (yamlFiles.some((file) => CHART_FILE.test(file)))
    return `${quoteUserValue(path)} is a Helm chart. Render it first with \`helm template\`, using the release's name and values, and pass the output file`;
  const files = yamlFiles.slice(0, MAX_FOLDER_FILES).map((file) => {
    const result = readWorkspaceFile(file);
    return { file, text: result.kind === 'read' ? result.text : null };
  });
  const deploymentFiles = files.filter(({ text }) => /^kind: *["']?Deployment\b/m.test(text ?? ''));
  if (deploymentFiles.length > 0)
    return `${fallbackMessage}. Found a Deployment in ${formatNameList(deploymentFiles.map(({ file }) => quoteUserValue(file)))}`;
  const filesWithoutDeployment = files.filter(
    ({ file, text }) => text?.includes('Deployment') === false && !KUSTOMIZATION_FILE.test(file),
  );
  return yamlFiles.length > 0 && filesWithoutDeployment.length === yamlFiles.length
    ? `${quoteUserValue(path)} is a folder, and none of its top-level YAML files contains a Deployment. Pass the file that does, and apply other kinds with \`kubectl apply\``
    : fallbackMessage;
};
