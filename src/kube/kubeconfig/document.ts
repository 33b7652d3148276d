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
  /** Further YAML documents follow, which do not count. */
  readonly hasMore?: boolean;
}

export interface Problem {
  readonly rule: RuleId;
  readonly message: string;
  /** Absent: what leads on from a cluster that cannot be reached. */
  readonly advice?: string;
}

export const invalid = (rule: RuleId, message: string): Result<never, Problem> => problem({ rule, message });

export const fields = (value: unknown): Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : {};
export const entries = (value: unknown): readonly Fields[] => (Array.isArray(value) ? value.map(fields) : []);
/** Names and passwords may be all digits, without the quotes that kubectl would insist on. */
export const textOf = (value: unknown): string =>
  typeof value === 'number' ? String(value) : typeof value === 'string' ? value : '';

/**
 * One file, or what was given in its place. Nothing need be in it: what counts is all files together. The first YAML
 * document counts, and the last of two equal keys, as in client-go v0.36.3 (tools/clientcmd/loader.go, `Load`).
 * `directory`: of the file; null when it is none. Problems say where, never what: a parser's words quote the text.
 */
export const readKubeconfigDocument = (
  text: string,
  directory: string | null,
  where: string,
): Result<KubeconfigDocument, Problem> => {
  const content = parsed(text);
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
    clusters: entries(root['clusters']).map((entry) => changed(entry, 'cluster', clusterPaths(directory))),
    users: entries(root['users']).map((entry) => changed(entry, 'user', userPaths(directory))),
    contexts: entries(root['contexts']),
    currentContext: textOf(root['current-context']) || null,
    hasMore,
  });
};

const parsed = (text: string): Result<{ readonly first: unknown; readonly hasMore: boolean }, string> => {
  try {
    // A warning would quote the text in the log.
    const [document, ...more] = [...parseAllDocuments(text, { merge: true, uniqueKeys: false, logLevel: 'error' })];
    const [error] = document?.errors ?? [];
    if (error !== undefined) return problem(error.linePos === undefined ? '' : lineText(error.linePos[0].line, text));
    return ok({ first: document?.toJS() ?? null, hasMore: more.some(({ contents }) => isMap(contents)) });
  } catch {
    return problem('');
  }
};

/** A text that was cut off goes wrong in its last line. */
const lineText = (line: number, text: string): string =>
  ` (line ${line})${line < text.trimEnd().split('\n').length ? '' : '. The error is on the last line, so the content may be truncated'}`;

/**
 * Of two entries with one name the first file's counts, whole; so does the first current context that is set.
 * client-go v0.36.3, tools/clientcmd/loader.go, `ClientConfigLoadingRules.Load`.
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

const changed = (entry: Fields, part: string, change: (inner: Fields) => Fields): Fields => {
  const inner = fields(entry[part]);
  return { ...entry, [part]: { ...inner, ...change(inner) } };
};

/** Paths are relative to the file that they stand in: client-go v0.36.3, tools/clientcmd/loader.go, `ResolveLocalPaths`. */
const absolute = (inner: Fields, keys: readonly string[], directory: string | null): Fields =>
  Object.fromEntries(
    keys.flatMap((key) => {
      const path = textOf(inner[key]);
      return path === '' || directory === null || isAbsolute(path) ? [] : [[key, join(directory, path)]];
    }),
  );

const clusterPaths =
  (directory: string | null) =>
  (cluster: Fields): Fields =>
    absolute(cluster, ['certificate-authority'], directory);

/** The command of a plugin is one only where it has a separator: without one it is looked for in the PATH. */
const userPaths =
  (directory: string | null) =>
  (user: Fields): Fields => {
    const exec = fields(user['exec']);
    const command = textOf(exec['command']).includes(sep) ? absolute(exec, ['command'], directory) : {};
    return {
      ...absolute(user, ['client-certificate', 'client-key', 'tokenFile'], directory),
      ...('exec' in user ? { exec: { ...exec, ...command } } : {}),
    };
  };
