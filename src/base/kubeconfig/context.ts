// Selects a kubeconfig's context, with its cluster and user.

import { isDeepStrictEqual } from 'node:util';
import { createFinding, type Finding } from '../findings/finding.ts';
import { ok, problem, type Result } from '../util/units.ts';
import type { KubeconfigDocument, KubeconfigFields, KubeconfigProblem } from './document.ts';
import { asKubeconfigFields, asKubeconfigString, createKubeconfigError } from './document.ts';

export interface ChosenContext {
  readonly name: string;
  readonly cluster: KubeconfigFields;
  readonly user: KubeconfigFields;
  readonly namespace: string;
  readonly server: URL;
  /** Warnings about kubeconfig entries that are ignored. */
  readonly warnings: readonly Finding[];
}

const MAX_LISTED_CONTEXTS = 20;
/**
 * Matches typical context names, such as `arn:aws:eks:…:cluster/x`, `default/api-x:6443/kube:admin` and `admin@x`.
 * Other names are not printed, because they could be part of a secret.
 */
const PRINTABLE_NAME = /^[\w.:/@+ -]{1,200}$/;

/**
 * A kubeconfig without a context is often truncated. GNU `base64` wraps its output after 76 characters, and `echo
 * NAME=… >> $GITHUB_ENV` keeps only the first line.
 */
const NO_CONTEXT_MESSAGE =
  'The kubeconfig has no context, so it may be truncated. If it is base64-encoded, pass all lines, or encode it with `base64 -w0`';

/**
 * Detects a kubeconfig that was cut to its first line of base64. kubectl sorts keys alphabetically, so that line ends
 * before the cluster's `server` and `name`.
 */
const isTruncatedInClusterEntry = ({ clusters, contexts, users }: KubeconfigDocument): boolean =>
  contexts.length + users.length === 0 && !clusters.some((entry) => 'server' in asKubeconfigFields(entry['cluster']));

/** Resolves the requested or current context to its cluster and user. */
export const selectKubeconfigContext = (
  document: KubeconfigDocument,
  requestedName: string | null,
): Result<ChosenContext, KubeconfigProblem> => {
  const name = requestedName ?? document.currentContext ?? (hasUnnamedClusterAndNoContext(document) ? '' : null);
  const contextNames = formatContextNames(document);
  if ((name === null && !document.contexts.some(isCompleteContextEntry)) || isTruncatedInClusterEntry(document))
    return createKubeconfigError('kubeconfig-no-context', NO_CONTEXT_MESSAGE);
  if (name === null) {
    return createKubeconfigError(
      'kubeconfig-no-context',
      `The kubeconfig has no current context. Set the \`context\` input to one of: ${contextNames}`,
    );
  }
  const entry =
    name === '' && hasUnnamedClusterAndNoContext(document) ? {} : findKubeconfigEntryByName(document.contexts, name);
  if (entry === undefined) {
    const contextDescription =
      requestedName === null
        ? 'the context named in its current-context'
        : `context${quoteNameIfPrintable(requestedName)}`;
    const advice = 'Set `context` to one of these. If none is right, this kubeconfig is for another cluster';
    const message = `The kubeconfig does not contain ${contextDescription}. Available contexts: ${contextNames}`;
    return problem({
      rule: 'kubeconfig-unknown-context',
      message,
      ...(document.contexts.some(isCompleteContextEntry) && { advice }),
    });
  }
  const context = asKubeconfigFields(entry['context']);
  const referencedNames = {
    cluster: asKubeconfigString(context['cluster']),
    user: asKubeconfigString(context['user']),
  };
  const cluster = findKubeconfigEntryByName(document.clusters, referencedNames.cluster);
  const user = findKubeconfigEntryByName(document.users, referencedNames.user);
  const where = `context${quoteNameIfPrintable(name)}`;
  if (cluster === undefined) return createUndefinedClusterOrUserError(where, 'cluster', referencedNames.cluster);
  if (user === undefined && referencedNames.user !== '')
    return createUndefinedClusterOrUserError(where, 'user', referencedNames.user);
  const server = parseServerUrl(asKubeconfigFields(cluster['cluster']), where);
  if (!server.ok) return server;

  const warnings = [
    ...checkDuplicateClusterOrUserName(document.clusters, cluster, 'cluster'),
    ...checkDuplicateClusterOrUserName(document.users, user, 'user'),
  ];
  if (user === undefined && document.users.length > 0) {
    const message = `The kubeconfig's ${where} has no user, so no credentials are sent`;
    warnings.push(
      createFinding('kubeconfig-no-user', { where: 'kubeconfig', message, advice: "Set the context's `user`" }),
    );
  }
  return ok({
    name,
    cluster: asKubeconfigFields(cluster['cluster']),
    user: asKubeconfigFields(user?.['user']),
    namespace: asKubeconfigString(context['namespace']) || 'default',
    server: server.value,
    warnings,
  });
};

/**
 * Warns if the selected cluster or user has the same name as a different kubeconfig entry. That is common in merged
 * kubeconfigs, because kubeadm and k3s give every cluster the same names:
 * https://github.com/kubernetes/kubectl/issues/795
 */
const checkDuplicateClusterOrUserName = (
  list: readonly KubeconfigFields[],
  usedEntry: KubeconfigFields | undefined,
  entryType: string,
): readonly Finding[] => {
  if (usedEntry === undefined) return [];
  const name = asKubeconfigString(usedEntry['name']);
  const hasDifferentDuplicate = list.some(
    (entry) => asKubeconfigString(entry['name']) === name && !isDeepStrictEqual(entry[entryType], usedEntry[entryType]),
  );
  if (!hasDifferentDuplicate) return [];
  const message = `The kubeconfig defines ${entryType}${quoteNameIfPrintable(name)} twice. The first entry is used`;
  const advice = "To use the other entry, give each a unique name, or pass only this cluster's file";
  return [createFinding('kubeconfig-duplicate-name', { where: 'kubeconfig', message, advice })];
};

/**
 * True for a kubeconfig with an unnamed cluster and no context, as azure/k8s-set-context wrote before v3. client-go
 * v0.36.3 finds the cluster and user by the empty name (tools/clientcmd/client_config.go, `getCluster`).
 */
const hasUnnamedClusterAndNoContext = ({ clusters, contexts }: KubeconfigDocument): boolean =>
  contexts.length === 0 && findKubeconfigEntryByName(clusters, '') !== undefined;

/**
 * Returns the name of the kubeconfig's only context, or null if there are several contexts or clusters. The only
 * context is unambiguous, so it can be used without `current-context`, although kubectl does not allow that.
 */
export const findSoleContextName = ({ clusters, contexts }: KubeconfigDocument): string | null => {
  const [firstContext, ...others] = contexts;
  if (firstContext === undefined || others.length > 0 || clusters.length !== 1) return null;
  return isCompleteContextEntry(firstContext) ? asKubeconfigString(firstContext['name']) : null;
};

const findKubeconfigEntryByName = (list: readonly KubeconfigFields[], name: string): KubeconfigFields | undefined =>
  list.find((entry) => asKubeconfigString(entry['name']) === name);

/** In a truncated kubeconfig, the last context may lack its name or its cluster. */
const isCompleteContextEntry = (entry: KubeconfigFields): boolean =>
  asKubeconfigString(entry['name']) !== '' &&
  asKubeconfigString(asKubeconfigFields(entry['context'])['cluster']) !== '';

const createUndefinedClusterOrUserError = (
  where: string,
  entryType: string,
  name: string,
): Result<never, KubeconfigProblem> =>
  createKubeconfigError(
    'kubeconfig-incomplete',
    `The kubeconfig's ${where} refers to ${entryType}${quoteNameIfPrintable(name)}, which is not defined`,
  );

/**
 * Returns a kubeconfig entry's name in quotes, with a leading space. Returns an empty string for an unusual name, which
 * could be part of a secret.
 */
export const quoteNameIfPrintable = (name: string): string => (PRINTABLE_NAME.test(name) ? ` "${name}"` : '');

/**
 * Lists a kubeconfig's context names for an error message. All names are hidden if any entry looks malformed, because a
 * name in a mangled kubeconfig could be part of a secret.
 */
const formatContextNames = ({ contexts }: KubeconfigDocument): string => {
  const names = contexts.map((entry) => asKubeconfigString(entry['name']));
  if (names.length === 0) return 'none';
  const areContextsComplete = contexts.every(
    (entry) => asKubeconfigString(asKubeconfigFields(entry['context'])['cluster']) !== '',
  );
  if (!areContextsComplete || !names.every((name) => PRINTABLE_NAME.test(name)))
    return `${names.length} (names hidden because they look malformed)`;
  return names.slice(0, MAX_LISTED_CONTEXTS).join(', ');
};

const parseServerUrl = (cluster: KubeconfigFields, where: string): Result<URL, KubeconfigProblem> => {
  const text = asKubeconfigString(cluster['server']);
  if (text === '')
    return createKubeconfigError(
      'kubeconfig-server',
      `The kubeconfig's ${where} has no server. If a step generates the kubeconfig, check that its secrets and variables are set`,
    );
  if (!URL.canParse(text) || !/^https?:$/.test(new URL(text).protocol)) {
    return createKubeconfigError('kubeconfig-server', `The server of ${where} is not an http or https URL`);
  }
  const server = new URL(text);
  // Plain HTTP is allowed only to localhost, or if the kubeconfig sets `insecure-skip-tls-verify`.
  const isUnencrypted =
    server.protocol === 'http:' && !isLoopbackUrl(server) && cluster['insecure-skip-tls-verify'] !== true;
  if (isUnencrypted)
    return createKubeconfigError(
      'kubeconfig-plain-http',
      `${server.origin} uses plain HTTP, so credentials would be sent unencrypted`,
    );
  // client-go v0.36.3 also drops the URL's query and fragment (tools/clientcmd/client_config.go, `ClientConfig`).
  Object.assign(server, { username: '', password: '', search: '', hash: '' });
  return ok(server);
};

const isLoopbackUrl = (url: URL): boolean => /^(localhost|\[::1\]|127\.\d+\.\d+\.\d+)$/.test(url.hostname);
