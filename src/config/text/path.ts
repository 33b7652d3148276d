import { kubeconfigText } from '../../kube/kubeconfig/text.ts';
import { quote, unfilled } from './words.ts';

/** The first of them that is there is read when the input `config` is not given. */
export const DEFAULT_CONFIG_PATHS: readonly string[] = ['.github/canary.yml', '.github/canary.yaml'];

/** What came of the attempt to read a file of the workspace. */
export type WorkspaceText =
  | { readonly kind: 'read'; readonly text: string }
  | { readonly kind: 'missing' }
  /** `inside`: of a folder, the paths of its YAML files. */
  | { readonly kind: 'refused'; readonly why: string; readonly inside?: readonly string[] };

/** Other actions take a file's text where ours take its path. Nothing of it is quoted: it may hold credentials. */
export const textForPath = (given: string, what: string): string | null => {
  const found = kubeconfigText(given);
  if (found.kind === 'content' && /\bclusters["']?\s*:/.test(found.text))
    return `Expected the path of ${what}, got a kubeconfig. Pass it as \`kubeconfig\``;
  return /^[\w-]+:\s|^\{\s*"/m.test(found.kind === 'content' ? found.text : given)
    ? `Expected the path of ${what}, got file content. Commit it as a file, or write it to one in an earlier step`
    : null;
};

/**
 * Why a path is invalid, or null if it is lexically inside the workspace. Symlinks are not resolved here, so the
 * reader checks the real path again. `what` is a noun phrase such as `the config file`.
 */
export const pathProblem = (path: string, what = 'the config file'): string | null => {
  const parts = path.split(/[/\\]/);
  if (path.trim() === '') return `The path of ${what} is empty`;
  const text = textForPath(path, what);
  if (text !== null) return text;
  if (/\p{Cc}/u.test(path)) return `The path ${quote(path)} contains a control character`;
  if (/^(?:[/\\]|[A-Za-z]:|~)/.test(path))
    return `Invalid path ${quote(path)}. Use a path to ${what} that is relative to the workspace`;
  if (/^[a-z][a-z0-9+.-]*:/i.test(path)) return `${quote(path)} is a URL. Use the path of ${what} in the workspace`;
  if (parts.includes('..')) return `Invalid path ${quote(path)}. Keep ${what} inside the workspace, without \`..\``;
  if (parts.some((part) => part.toLowerCase() === '.git'))
    return `Invalid path ${quote(path)}. Keep ${what} outside \`.git\``;
  return null;
};

/** A `$` is valid in a path, so this only explains a missing file, or warns; null: the path has no variable. */
export const variableIn = (path: string): string | null =>
  /\$[{(A-Z]/.test(path) ? `Invalid path ${quote(path)}. ${unfilled(path) ?? 'Variables are not expanded here'}` : null;

/** That a file is not there: with the one that has the other ending of YAML, else with `advice`. */
export const missingFile = (
  path: string,
  advice: string,
  read: (path: string) => { readonly kind: string },
): string => {
  const variable = variableIn(path);
  if (variable !== null) return variable;
  const other = path.replace(/\.ya?ml$/, (ending) => (ending === '.yml' ? '.yaml' : '.yml'));
  const isThere = other !== path && read(other).kind === 'read';
  return `${quote(path)} does not exist in the workspace. ${isThere ? `Did you mean ${quote(other)}?` : advice}`;
};
