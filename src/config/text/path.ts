import { classifyKubeconfigInput } from '../../base/kubeconfig/text.ts';
import { describeUnexpandedVariable, quoteUserValue } from './words.ts';

/** If the `config` input is unset, the first of these files that exists is used as the config file. */
export const DEFAULT_CONFIG_PATHS: readonly string[] = ['.github/canary.yml', '.github/canary.yaml'];

/** The result of trying to read a file in the workspace. */
export type WorkspaceFileResult =
  | { readonly kind: 'read'; readonly text: string }
  | { readonly kind: 'missing' }
  | { readonly kind: 'refused'; readonly why: string };

/**
 * Detects a file's content passed where a path is expected, as some other actions accept it. The message does not quote
 * the content, which may hold credentials.
 */
export const findContentInsteadOfPathProblem = (value: string, fileDescription: string): string | null => {
  const kubeconfig = classifyKubeconfigInput(value);
  if (kubeconfig.kind === 'content' && /\bclusters["']?\s*:/.test(kubeconfig.text))
    return `Expected the path of ${fileDescription}, got a kubeconfig. Pass it as \`kubeconfig\``;
  const text = kubeconfig.kind === 'content' ? kubeconfig.text : value;
  if (!/^[\w-]+:\s|^\{\s*"/m.test(text)) return null;
  return `Expected the path of ${fileDescription}, got file content. Commit it as a file, or write it to one beforehand`;
};

/**
 * Explains why a path is invalid, or returns null if it is lexically inside the workspace. Symlinks are not resolved
 * here, so the file reader checks the real path again. `fileDescription` is a noun phrase such as `the config file`.
 */
export const findWorkspacePathProblem = (path: string, fileDescription = 'the config file'): string | null => {
  const parts = path.split(/[/\\]/);
  if (path.trim() === '') return `The path of ${fileDescription} is empty`;
  const contentProblem = findContentInsteadOfPathProblem(path, fileDescription);
  if (contentProblem !== null) return contentProblem;
  if (/\p{Cc}/u.test(path)) return `The path ${quoteUserValue(path)} contains a control character`;
  if (/^(?:[/\\]|[A-Za-z]:|~)/.test(path))
    return `Invalid path ${quoteUserValue(path)}. Use a path to ${fileDescription} that is relative to the workspace`;
  if (/^[a-z][a-z0-9+.-]*:/i.test(path))
    return `${quoteUserValue(path)} is a URL. Use the path of ${fileDescription} in the workspace`;
  if (parts.includes('..'))
    return `Invalid path ${quoteUserValue(path)}. Keep ${fileDescription} inside the workspace, without \`..\``;
  if (parts.some((part) => part.toLowerCase() === '.git'))
    return `Invalid path ${quoteUserValue(path)}. Keep ${fileDescription} outside \`.git\``;
  return null;
};

/**
 * Describes an unexpanded variable in a path, or returns null if there is none. A `$` is valid in a path, so use this
 * only to explain a missing file or to warn.
 */
export const findPathVariableProblem = (path: string): string | null =>
  /\$[{(A-Z]/.test(path)
    ? `Invalid path ${quoteUserValue(path)}. ${describeUnexpandedVariable(path) ?? 'Variables are not expanded here'}`
    : null;

/**
 * Builds the error for a missing file. It points out an unexpanded variable in the path, or suggests an existing file
 * with the other YAML extension. Failing both, it ends with `advice`.
 */
export const describeMissingFile = (
  path: string,
  advice: string,
  readFile: (path: string) => { readonly kind: string },
): string => {
  const variableProblem = findPathVariableProblem(path);
  if (variableProblem !== null) return variableProblem;
  const alternativePath = path.replace(/\.ya?ml$/, (ending) => (ending === '.yml' ? '.yaml' : '.yml'));
  const alternativeExists = alternativePath !== path && readFile(alternativePath).kind === 'read';
  return `${quoteUserValue(path)} does not exist in the workspace. ${alternativeExists ? `Did you mean ${quoteUserValue(alternativePath)}?` : advice}`;
};
