// Finds and reads the manifest files of a release on this machine.
import { existsSync, globSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import {
  MAX_MANIFEST_BYTES,
  MAX_MANIFEST_MIB,
  measureSizeWithAliasesExpanded,
} from '../../base/kube/manifests/read.ts';
import type { ManifestFiles } from '../../base/ports/whole-release.ts';
import { decodeText } from '../../base/util/decode-text.ts';

/** The folders from which manifests may be read. */
export interface ManifestRoots {
  readonly workspace: string;
  /** The job's temporary folder (`runner.temp`), or null if there is none. */
  readonly tempFolder: string | null;
  /** Absolute paths that the user typed on the command line. These paths may be outside the workspace. */
  readonly commandLinePaths?: readonly string[];
}

export { MAX_MANIFEST_MIB };

const KUSTOMIZATION_FILE_NAMES = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];

const isPathInsideFolder = (root: string | null, path: string): boolean => {
  if (root === null || !existsSync(root)) return false;
  const relativePath = relative(realpathSync(root), realpathSync(path));
  return !/^\.\.(?:[\\/]|$)/.test(relativePath) && !isAbsolute(relativePath);
};

const rejectManifestPath = (why: string): ManifestFiles => ({ kind: 'refused', why });

/**
 * Lists a folder's YAML and JSON files without its subfolders, as `kubectl apply -f` does. Broken symbolic links are
 * included.
 */
const listManifestFiles = (path: string): readonly string[] => {
  if (!existsSync(path) || !statSync(path).isDirectory()) return [path];
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => !entry.isDirectory() && /\.(?:ya?ml|json)$/.test(entry.name))
    .map(({ name }) => join(path, name))
    .sort();
};

const findKustomizationFolder = (path: string): string | null => {
  if (KUSTOMIZATION_FILE_NAMES.some((name) => existsSync(join(path, name)))) return path;
  return KUSTOMIZATION_FILE_NAMES.includes(basename(path)) ? dirname(path) : null;
};

const readManifestFiles = (workspace: string, paths: readonly string[]): ManifestFiles => {
  if (paths.reduce((sum, path) => sum + statSync(path).size, 0) > MAX_MANIFEST_BYTES)
    return rejectManifestPath(`is larger than ${MAX_MANIFEST_MIB} MiB`);
  const files: { readonly path: string; readonly text: string }[] = [];
  let remainingBytes = MAX_MANIFEST_BYTES;
  for (const fullPath of paths) {
    const path = relative(workspace, fullPath).replaceAll(sep, '/');
    const decoded = decodeText(readFileSync(fullPath));
    if (!decoded.ok) return rejectManifestPath(`cannot be read: ${path} ${decoded.problem}`);
    const text = decoded.value;
    // The sizes of all files, with YAML aliases expanded, are added up. The manifest parser limits only each single
    // file, so many small files could otherwise exceed the total limit.
    remainingBytes -= measureSizeWithAliasesExpanded(text, remainingBytes);
    if (remainingBytes < 0)
      return rejectManifestPath(`is larger than ${MAX_MANIFEST_MIB} MiB when the YAML aliases in ${path} are expanded`);
    files.push({ path, text });
  }
  return { kind: 'files', files };
};

export const findManifestFiles = (
  { workspace, tempFolder, commandLinePaths = [] }: ManifestRoots,
  path: string,
): ManifestFiles => {
  const fullPath = resolve(workspace, path);
  const matches = existsSync(fullPath)
    ? [fullPath]
    : globSync(path, { cwd: workspace }).map((match) => resolve(workspace, match));
  if (matches.length === 0)
    return rejectManifestPath('does not exist. Check the path, and that the repository is checked out');
  const files = [...new Set(matches.sort().flatMap(listManifestFiles))];
  const roots = [workspace, tempFolder, ...commandLinePaths];
  if ([...matches, ...files].some((file) => existsSync(file) && !roots.some((root) => isPathInsideFolder(root, file))))
    return rejectManifestPath('is outside the workspace and `runner.temp`');
  const kustomization = existsSync(fullPath) ? findKustomizationFolder(fullPath) : null;
  if (kustomization !== null) return { kind: 'kustomization', folder: kustomization };
  // An unreadable manifest is an error, as in kubectl. Skipping the file would let `prune` delete its objects.
  const unreadableFile = files.find((file) => !existsSync(file) || !statSync(file).isFile());
  if (unreadableFile !== undefined) {
    const state = existsSync(unreadableFile) ? 'is not a regular file' : 'is a broken symbolic link';
    return rejectManifestPath(`cannot be read: ${relative(workspace, unreadableFile)} ${state}. Fix or remove it`);
  }
  if (files.length === 0)
    return rejectManifestPath('has no .yaml, .yml or .json file. For subfolders, write `FOLDER/**/*.yaml`');
  return readManifestFiles(workspace, files);
};
