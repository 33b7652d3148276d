// Finds and reads the manifest files of a release on this machine.
import { existsSync, globSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { encodingOf } from '../kube/kubeconfig/text.ts';
import { MAX_MANIFEST_BYTES, MAX_MANIFEST_MIB, measureExpandedSize } from '../kube/manifests/read.ts';
import type { ManifestFiles } from '../ports/application.ts';

/** The folders in which manifests may be. */
export interface ManifestRoots {
  readonly workspace: string;
  /** The job's temporary folder. */
  readonly temporary: string | null;
  /** Absolute paths that the user typed on the command line. They may be anywhere. */
  readonly namedPaths?: readonly string[];
}

export { MAX_MANIFEST_MIB };

const KUSTOMIZATIONS = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];

const isInside = (root: string | null, path: string): boolean => {
  if (root === null || !existsSync(root)) return false;
  const inside = relative(realpathSync(root), realpathSync(path));
  return !/^\.\.(?:[\\/]|$)/.test(inside) && !isAbsolute(inside);
};

const refuse = (why: string): ManifestFiles => ({ kind: 'refused', why });

/** As `kubectl apply -f`: the YAML and JSON files of a folder, without its subfolders. Broken links are included. */
const listFiles = (path: string): readonly string[] => {
  if (!existsSync(path) || !statSync(path).isDirectory()) return [path];
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => !entry.isDirectory() && /\.(?:ya?ml|json)$/.test(entry.name))
    .map(({ name }) => join(path, name))
    .sort();
};

const findKustomization = (path: string): string | null => {
  if (KUSTOMIZATIONS.some((name) => existsSync(join(path, name)))) return path;
  return KUSTOMIZATIONS.includes(basename(path)) ? dirname(path) : null;
};

/** As for kubectl, a byte that is not UTF-8 becomes U+FFFD. Returns null for a binary file. */
const decodeManifest = (bytes: Uint8Array): string | null => {
  const text = new TextDecoder(encodingOf(bytes)).decode(bytes);
  return text.includes('\0') ? null : text;
};

const readFiles = (workspace: string, paths: readonly string[]): ManifestFiles => {
  if (paths.reduce((sum, path) => sum + statSync(path).size, 0) > MAX_MANIFEST_BYTES)
    return refuse(`is larger than ${MAX_MANIFEST_MIB} MiB`);
  const files: { readonly path: string; readonly text: string }[] = [];
  let remainingBytes = MAX_MANIFEST_BYTES;
  for (const fullPath of paths) {
    const path = relative(workspace, fullPath);
    const text = decodeManifest(readFileSync(fullPath));
    if (text === null) return refuse(`has a file that is not UTF-8: ${path}`);
    // The reader limits each file. Many small files could still add up.
    remainingBytes -= measureExpandedSize(text, remainingBytes);
    if (remainingBytes < 0)
      return refuse(`is larger than ${MAX_MANIFEST_MIB} MiB when the YAML aliases in ${path} are expanded`);
    files.push({ path, text });
  }
  return { kind: 'files', files };
};

export const findManifestFiles = (
  { workspace, temporary, namedPaths = [] }: ManifestRoots,
  path: string,
): ManifestFiles => {
  const full = resolve(workspace, path);
  const matches = existsSync(full)
    ? [full]
    : globSync(path, { cwd: workspace }).map((match) => resolve(workspace, match));
  if (matches.length === 0) return refuse('does not exist. Check the path, and add a checkout step before this one');
  const files = [...new Set(matches.sort().flatMap(listFiles))];
  const roots = [workspace, temporary, ...namedPaths];
  if ([...matches, ...files].some((file) => existsSync(file) && !roots.some((root) => isInside(root, file))))
    return refuse('is outside the workspace and `runner.temp`');
  const kustomization = existsSync(full) ? findKustomization(full) : null;
  if (kustomization !== null) return { kind: 'kustomization', folder: kustomization };
  // kubectl fails too. Skipping the file would let `prune` delete its objects.
  const unreadable = files.find((file) => !existsSync(file) || !statSync(file).isFile());
  if (unreadable !== undefined) {
    const state = existsSync(unreadable) ? 'is not a regular file' : 'is a broken symbolic link';
    return refuse(`cannot be read: ${relative(workspace, unreadable)} ${state}. Fix or remove it`);
  }
  if (files.length === 0) return refuse('has no .yaml, .yml or .json file. For subfolders, write `FOLDER/**/*.yaml`');
  return readFiles(workspace, files);
};
