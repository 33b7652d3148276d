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
    return `this is a kubeconfig, and the path of ${what} is expected; give it as the input \`kubeconfig\``;
  return /^[\w-]+:\s|^\{\s*"/m.test(found.kind === 'content' ? found.text : given)
    ? `this is the text of a file, and the path of ${what} is expected; commit it as a file, or write it to one in a step before this one`
    : null;
};

/**
 * Why the path of a file is refused, as a sentence; null when it stays inside the workspace by its text. Links cannot be
 * seen here: who reads the file compares the resolved path once more. `what`: as in `the config file`.
 */
export const pathProblem = (path: string, what = 'the config file'): string | null => {
  const parts = path.split(/[/\\]/);
  if (path.trim() === '') return `the path of ${what} is empty`;
  const text = textForPath(path, what);
  if (text !== null) return text;
  if (/\p{Cc}/u.test(path)) return `${quote(path)}: the path has a control character`;
  if (/^(?:[/\\]|[A-Za-z]:|~)/.test(path))
    return `${quote(path)}: ${what} must be inside the workspace; write a relative path`;
  if (/^[a-z][a-z0-9+.-]*:/i.test(path)) return `${quote(path)}: ${what} must be a file of the workspace, not a URL`;
  if (parts.includes('..')) return `${quote(path)}: ${what} must be inside the workspace; \`..\` is not allowed`;
  if (parts.some((part) => part.toLowerCase() === '.git')) return `${quote(path)}: ${what} cannot be inside \`.git\``;
  return null;
};

/** A `$` is valid in a path, so this only explains a missing file, or warns; null: the path has no variable. */
export const variableIn = (path: string): string | null =>
  /\$[{(A-Z]/.test(path) ? `${quote(path)}: ${unfilled(path) ?? 'nothing fills in a variable here'}` : null;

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
  return `${quote(path)} does not exist in the workspace; ${isThere ? `did you mean ${quote(other)}?` : advice}`;
};
