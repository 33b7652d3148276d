// Finds and reads the manifest files of a release on this machine.
import { existsSync, globSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, join, relative, resolve } from 'node:path';
import { decodedText } from '../kube/kubeconfig/text.ts';
import type { ManifestFiles } from '../ports/application.ts';

/** The folders in which manifests may be. */
export interface ManifestRoots {
  readonly workspace: string;
  /** The job's temporary folder. */
  readonly temporary: string | null;
  /** Absolute paths that the user typed on the command line. They may be anywhere. */
  readonly namedPaths?: readonly string[];
}

export const MAX_MANIFEST_MIB = 64;
const KUSTOMIZATIONS = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];

const isInside = (root: string | null, path: string): boolean => {
  if (root === null || !existsSync(root)) return false;
  const inside = relative(realpathSync(root), realpathSync(path));
  return !/^\.\.(?:[\\/]|$)/.test(inside) && !isAbsolute(inside);
};

/** As `kubectl apply -f`: the YAML and JSON files of a folder, without its subfolders. */
const filesIn = (path: string): readonly string[] =>
  statSync(path).isDirectory()
    ? readdirSync(path)
        .filter((name) => /\.(?:ya?ml|json)$/.test(name))
        .sort()
        .map((name) => join(path, name))
        .filter((file) => existsSync(file) && statSync(file).isFile())
    : [path];

export const findManifestFiles = (
  { workspace, temporary, namedPaths = [] }: ManifestRoots,
  path: string,
): ManifestFiles => {
  const refused = (why: string): ManifestFiles => ({ kind: 'refused', why });
  const full = resolve(workspace, path);
  const matches = existsSync(full) ? [full] : globSync(path, { cwd: workspace }).map((one) => resolve(workspace, one));
  const found = matches.filter((one) => existsSync(one)).sort();
  if (found.length === 0) return refused('does not exist. Check the path, and add a checkout step before this one');
  const files = [...new Set(found.flatMap(filesIn))];
  if ([...found, ...files].some((one) => ![workspace, temporary, ...namedPaths].some((root) => isInside(root, one))))
    return refused('is outside the workspace and `runner.temp`');
  const own = KUSTOMIZATIONS.find((name) => existsSync(join(full, name)) || full === resolve(full, '..', name));
  if (own !== undefined)
    return { kind: 'kustomization', folder: existsSync(join(full, own)) ? full : resolve(full, '..') };
  if (files.length === 0) return refused('has no .yaml, .yml or .json file. For subfolders, write `FOLDER/**/*.yaml`');
  if (files.reduce((sum, file) => sum + statSync(file).size, 0) > MAX_MANIFEST_MIB * 1024 * 1024)
    return refused(`is larger than ${MAX_MANIFEST_MIB} MiB`);
  const read = files.map((file) => ({ path: relative(workspace, file), text: decodedText(readFileSync(file)) }));
  const undecoded = read.find(({ text }) => text === null);
  return undecoded === undefined
    ? { kind: 'files', files: read.map(({ path, text }) => ({ path, text: text ?? '' })) }
    : refused(`has a file that is not UTF-8: ${undecoded.path}`);
};
