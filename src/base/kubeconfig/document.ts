// Parses and merges kubeconfig documents.

import { isAbsolute, join, sep } from 'node:path';
import { isMap, parseAllDocuments, type YAMLError } from 'yaml';
import type { RuleId } from '../findings/catalog/index.ts';
import { describeYamlSyntaxError, findPasteMistake, UNKNOWN_ALIAS } from '../kube/manifests/syntax-errors.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { describeKubeconfigDamage, describeLostLineBreaks } from './text.ts';

export type KubeconfigFields = Readonly<Record<string, unknown>>;

export interface KubeconfigDocument {
  readonly clusters: readonly KubeconfigFields[];
  readonly users: readonly KubeconfigFields[];
  readonly contexts: readonly KubeconfigFields[];
  readonly currentContext: string | null;
  /** True if the file has further YAML documents, which are ignored. */
  readonly hasMoreDocuments?: boolean;
}

export interface KubeconfigProblem {
  readonly rule: RuleId;
  readonly message: string;
  /** The advice for the user. If unset, the default advice for an unreachable cluster is shown. */
  readonly advice?: string;
}

export const createKubeconfigError = (rule: RuleId, message: string): Result<never, KubeconfigProblem> =>
  problem({ rule, message });

const KUBECONFIG_FORMS_ADVICE =
  'Use the unchanged output of `kubectl config view --raw --flatten --minify`. The `kubeconfig` input takes it as a path, as YAML or in base64. Store it with `gh secret set KUBECONFIG < FILE`';

/** Creates the error for a text that is no kubeconfig, with advice that shows the accepted forms. */
export const createKubeconfigFormError = (rule: RuleId, message: string): Result<never, KubeconfigProblem> =>
  problem({ rule, message, advice: KUBECONFIG_FORMS_ADVICE });

export const asKubeconfigFields = (value: unknown): KubeconfigFields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : {};
export const asKubeconfigEntries = (value: unknown): readonly KubeconfigFields[] =>
  Array.isArray(value) ? value.map(asKubeconfigFields) : [];
/**
 * Accepts numbers as strings, because a name or password may be all digits and lack the quotes that kubectl requires.
 */
export const asKubeconfigString = (value: unknown): string =>
  typeof value === 'number' || typeof value === 'string' ? String(value) : '';

/**
 * Parses one kubeconfig file, or inline kubeconfig content, which may be incomplete until it is merged with others.
 * `directory` is the file's directory, or null for inline content. Errors do not use the parser's messages, because
 * those quote the text.
 *
 * As in client-go v0.36.3 (tools/clientcmd/loader.go, `Load`), the first YAML document and the last of two duplicate
 * keys are used.
 */
export const readKubeconfigDocument = (
  text: string,
  directory: string | null,
  where: string,
): Result<KubeconfigDocument, KubeconfigProblem> => {
  const damage = describeKubeconfigDamage(text);
  if (damage !== null) return createKubeconfigFormError('kubeconfig-unreadable', `Cannot read ${where}: ${damage}`);
  const content = parseFirstYamlDocument(text);
  if (!content.ok)
    return createKubeconfigFormError('kubeconfig-unreadable', `Cannot parse ${where} as YAML${content.problem}`);
  const { first, hasMore } = content.value;
  if (first !== null && typeof first !== 'object') {
    return createKubeconfigFormError(
      'kubeconfig-wrong-content',
      `Expected a kubeconfig in ${where}, but found a single value`,
    );
  }
  const root = asKubeconfigFields(first);
  if (root['kind'] === 'Secret' && root['clusters'] === undefined) {
    return createKubeconfigError(
      'kubeconfig-wrong-content',
      `Expected a kubeconfig in ${where}, but found a Kubernetes Secret. Build a kubeconfig from its token, as the quick start does, or extract the one in its \`data\``,
    );
  }
  return ok({
    clusters: asKubeconfigEntries(root['clusters']).map((entry) =>
      updateKubeconfigEntry(entry, 'cluster', createClusterPathResolver(directory)),
    ),
    users: asKubeconfigEntries(root['users']).map((entry) =>
      updateKubeconfigEntry(entry, 'user', createUserPathResolver(directory)),
    ),
    contexts: asKubeconfigEntries(root['contexts']),
    currentContext: asKubeconfigString(root['current-context']) || null,
    hasMoreDocuments: hasMore,
  });
};

const parseFirstYamlDocument = (
  text: string,
): Result<{ readonly first: unknown; readonly hasMore: boolean }, string> => {
  try {
    // Warnings are disabled because the YAML parser would quote the kubeconfig in the log.
    const [document, ...laterDocuments] = [
      ...parseAllDocuments(text, { merge: true, uniqueKeys: false, logLevel: 'error' }),
    ];
    const errors = document?.errors ?? [];
    if (errors.some(({ code }) => code === 'RESOURCE_EXHAUSTION')) return problem(`: ${TOO_DEEP}`);
    const [error] = errors;
    const pasteMistake = findPasteMistake(text, error?.linePos?.[0].line ?? 0);
    if (pasteMistake !== null) return problem(` (line ${pasteMistake.line}): ${pasteMistake.message}`);
    if (error !== undefined) return problem(describeSyntaxError(error, text));
    return ok({ first: document?.toJS() ?? null, hasMore: laterDocuments.some(({ contents }) => isMap(contents)) });
  } catch (error) {
    return problem(`: ${describeThrownYamlError(error)}`);
  }
};

const TOO_DEEP = 'it is nested too deeply, far beyond the few levels of a kubeconfig';

const describeSyntaxError = (error: YAMLError, text: string): string => {
  const lostLineBreaks = describeLostLineBreaks(text);
  if (lostLineBreaks !== null) return `: ${lostLineBreaks}`;
  const line = error.linePos?.[0].line ?? 1;
  const isLastLine = line >= text.trimEnd().split('\n').length;
  const suffix = isLastLine ? '. The error is on the last line, so the content may be truncated' : '';
  return ` (line ${line}): ${describeYamlSyntaxError(error, text)}${suffix}`;
};

/** `yaml` 2.9.1 throws a ReferenceError for an alias that it cannot or will not expand (nodes/Alias.js). */
const describeThrownYamlError = (error: unknown): string => {
  if (error instanceof RangeError) return TOO_DEEP;
  if (!(error instanceof ReferenceError)) return 'a `<<` merge key or a tag has an invalid value';
  return error.message.startsWith('Excessive alias count')
    ? 'its aliases expand too often. Replace them with their values'
    : UNKNOWN_ALIAS;
};

/**
 * Merges kubeconfig files. If two files define the same name, the first file's entry is used whole. The first
 * `current-context` that is set wins too (client-go v0.36.3, tools/clientcmd/loader.go,
 * `ClientConfigLoadingRules.Load`).
 */
export const mergeKubeconfigDocuments = (documents: readonly KubeconfigDocument[]): KubeconfigDocument => ({
  clusters: documents.flatMap(({ clusters }) => clusters),
  users: documents.flatMap(({ users }) => users),
  contexts: documents.flatMap(({ contexts }) => contexts),
  currentContext: documents.find(({ currentContext }) => currentContext !== null)?.currentContext ?? null,
  hasMoreDocuments: documents.some(({ hasMoreDocuments }) => hasMoreDocuments),
});

export const isEmptyKubeconfig = (document: KubeconfigDocument): boolean =>
  document.clusters.length + document.users.length + document.contexts.length === 0 && document.currentContext === null;

const updateKubeconfigEntry = (
  entry: KubeconfigFields,
  sectionKey: string,
  change: (section: KubeconfigFields) => KubeconfigFields,
): KubeconfigFields => {
  const section = asKubeconfigFields(entry[sectionKey]);
  return { ...entry, [sectionKey]: { ...section, ...change(section) } };
};

/**
 * Paths in a kubeconfig are relative to that file's directory (client-go v0.36.3, tools/clientcmd/loader.go,
 * `ResolveLocalPaths`).
 */
const resolveRelativePaths = (
  section: KubeconfigFields,
  keys: readonly string[],
  directory: string | null,
): KubeconfigFields => {
  if (directory === null) return {};
  const resolvedPaths: Record<string, string> = {};
  for (const key of keys) {
    const path = asKubeconfigString(section[key]);
    if (path !== '' && !isAbsolute(path)) resolvedPaths[key] = join(directory, path);
  }
  return resolvedPaths;
};

const createClusterPathResolver =
  (directory: string | null) =>
  (cluster: KubeconfigFields): KubeconfigFields =>
    resolveRelativePaths(cluster, ['certificate-authority'], directory);

/**
 * An exec plugin's command is resolved as a path only if it contains a separator. Otherwise it is looked up in `PATH`.
 */
const createUserPathResolver =
  (directory: string | null) =>
  (user: KubeconfigFields): KubeconfigFields => {
    const exec = asKubeconfigFields(user['exec']);
    const command = asKubeconfigString(exec['command']).includes(sep)
      ? resolveRelativePaths(exec, ['command'], directory)
      : {};
    return {
      ...resolveRelativePaths(user, ['client-certificate', 'client-key', 'tokenFile'], directory),
      ...('exec' in user ? { exec: { ...exec, ...command } } : {}),
    };
  };
