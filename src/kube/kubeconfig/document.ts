// Parses and merges kubeconfig documents.

import { isAbsolute, join, sep } from 'node:path';
import { isMap, parseAllDocuments } from 'yaml';
import type { RuleId } from '../../findings/catalog/index.ts';
import { ok, problem, type Result } from '../../util/units.ts';

export type Fields = Readonly<Record<string, unknown>>;

export interface KubeconfigDocument {
  readonly clusters: readonly Fields[];
  readonly users: readonly Fields[];
  readonly contexts: readonly Fields[];
  readonly currentContext: string | null;
  /** True if the file has further YAML documents, which are ignored. */
  readonly hasMore?: boolean;
}

export interface Problem {
  readonly rule: RuleId;
  readonly message: string;
  /** The advice for the user. If unset, the default advice for an unreachable cluster is shown. */
  readonly advice?: string;
}

export const invalid = (rule: RuleId, message: string): Result<never, Problem> => problem({ rule, message });

export const fields = (value: unknown): Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : {};
export const entries = (value: unknown): readonly Fields[] => (Array.isArray(value) ? value.map(fields) : []);
/**
 * Accepts numbers as strings, because a name or password may be all digits and lack the quotes that kubectl requires.
 */
export const textOf = (value: unknown): string =>
  typeof value === 'number' ? String(value) : typeof value === 'string' ? value : '';

/**
 * Parses one kubeconfig file, or inline kubeconfig content. It may be incomplete, because only the merged result has to
 * be complete. Like client-go v0.36.3 (tools/clientcmd/loader.go, `Load`), it uses the first YAML document and the last
 * of two duplicate keys.
 *
 * `directory` is the file's directory, or null for inline content. Errors give only a position, because the parser's
 * messages quote the text.
 */
export const readKubeconfigDocument = (
  text: string,
  directory: string | null,
  where: string,
): Result<KubeconfigDocument, Problem> => {
  const content = parseFirstYamlDocument(text);
  if (!content.ok) return invalid('kubeconfig-unreadable', `Cannot parse ${where} as YAML${content.problem}`);
  const { first, hasMore } = content.value;
  if (first !== null && typeof first !== 'object') {
    return invalid('kubeconfig-wrong-content', `Expected a kubeconfig in ${where}, but found a single value`);
  }
  const root = fields(first);
  if (root['kind'] === 'Secret' && root['clusters'] === undefined) {
    return invalid(
      'kubeconfig-wrong-content',
      `Expected a kubeconfig in ${where}, but found a Kubernetes Secret. Build a kubeconfig from its token, as the quick start does, or extract the one in its \`data\``,
    );
  }
  return ok({
    clusters: entries(root['clusters']).map((entry) =>
      updateEntrySection(entry, 'cluster', createClusterPathResolver(directory)),
    ),
    users: entries(root['users']).map((entry) => updateEntrySection(entry, 'user', createUserPathResolver(directory))),
    contexts: entries(root['contexts']),
    currentContext: textOf(root['current-context']) || null,
    hasMore,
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
    const [error] = document?.errors ?? [];
    if (error !== undefined)
      return problem(error.linePos === undefined ? '' : formatErrorLineHint(error.linePos[0].line, text));
    return ok({ first: document?.toJS() ?? null, hasMore: laterDocuments.some(({ contents }) => isMap(contents)) });
  } catch {
    return problem('');
  }
};

/** A syntax error on the last line suggests that the kubeconfig was truncated. */
const formatErrorLineHint = (line: number, text: string): string =>
  ` (line ${line})${line < text.trimEnd().split('\n').length ? '' : '. The error is on the last line, so the content may be truncated'}`;

/**
 * If two files define the same name, the first file's entry is used whole. The first `current-context` that is set also
 * wins (client-go v0.36.3, tools/clientcmd/loader.go, `ClientConfigLoadingRules.Load`).
 */
export const mergedDocuments = (documents: readonly KubeconfigDocument[]): KubeconfigDocument => ({
  clusters: documents.flatMap(({ clusters }) => clusters),
  users: documents.flatMap(({ users }) => users),
  contexts: documents.flatMap(({ contexts }) => contexts),
  currentContext: documents.find(({ currentContext }) => currentContext !== null)?.currentContext ?? null,
  hasMore: documents.some(({ hasMore }) => hasMore),
});

export const isEmptyDocument = (document: KubeconfigDocument): boolean =>
  document.clusters.length + document.users.length + document.contexts.length === 0 && document.currentContext === null;

const updateEntrySection = (entry: Fields, sectionKey: string, change: (section: Fields) => Fields): Fields => {
  const section = fields(entry[sectionKey]);
  return { ...entry, [sectionKey]: { ...section, ...change(section) } };
};

/**
 * Paths in a kubeconfig are relative to that file's directory (client-go v0.36.3, tools/clientcmd/loader.go,
 * `ResolveLocalPaths`).
 */
const resolveRelativePaths = (section: Fields, keys: readonly string[], directory: string | null): Fields =>
  Object.fromEntries(
    keys.flatMap((key) => {
      const path = textOf(section[key]);
      return path === '' || directory === null || isAbsolute(path) ? [] : [[key, join(directory, path)]];
    }),
  );

const createClusterPathResolver =
  (directory: string | null) =>
  (cluster: Fields): Fields =>
    resolveRelativePaths(cluster, ['certificate-authority'], directory);

/**
 * An exec plugin's command is resolved as a path only if it contains a separator. Otherwise it is looked up in `PATH`.
 */
const createUserPathResolver =
  (directory: string | null) =>
  (user: Fields): Fields => {
    const exec = fields(user['exec']);
    const command = textOf(exec['command']).includes(sep) ? resolveRelativePaths(exec, ['command'], directory) : {};
    return {
      ...resolveRelativePaths(user, ['client-certificate', 'client-key', 'tokenFile'], directory),
      ...('exec' in user ? { exec: { ...exec, ...command } } : {}),
    };
  };
