import { isDeepStrictEqual } from 'node:util';
import { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import { createFinding, type Finding } from '../../findings/finding.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { listKubeconfigCredentials } from './credentials.ts';
import {
  asKubeconfigFields,
  asKubeconfigString,
  createKubeconfigError,
  type KubeconfigDocument,
  type KubeconfigFields,
  type KubeconfigProblem,
} from './document.ts';
import { formatSingleContextKubeconfig } from './export.ts';
import { findKubeconfig, HOME_KUBECONFIG, type KubeconfigSources } from './files.ts';
import { buildImpersonationHeaders, findRenewableCredential, type RenewableCredential, readUserToken } from './user.ts';

export interface KubeconfigOptions extends KubeconfigSources {
  /** Returns the proxy for the API server's URL, or null for none. A `proxy-url` in the kubeconfig takes precedence. */
  readonly proxyFor: (url: URL) => string | null;
  /**
   * The values of kubectl's `--as`, `--as-group` and `--as-uid` flags, keyed by the kubeconfig user fields that they
   * override.
   */
  readonly impersonate?: { readonly as?: string; readonly 'as-groups'?: readonly string[]; readonly 'as-uid'?: string };
}

export interface LoadedKubeconfig {
  readonly config: KubeConfig;
  /** The API server's URL, without a trailing slash. */
  readonly server: string;
  readonly namespace: string;
  readonly context: string;
  /** Describes where the kubeconfig was found, for messages. */
  readonly origin: string;
  readonly renewableCredential: RenewableCredential | null;
  /** Extra headers for every request, in addition to those that @kubernetes/client-node sends. */
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  /** A likely reason why the API server would reject this type of credential, or null if none is known. */
  readonly authHint: string | null;
  readonly warnings: readonly Finding[];
  /** The credentials that must be redacted from all output. */
  readonly secrets: readonly string[];
  /** Returns a kubeconfig with only this context and its credentials, for use by another program. */
  readonly exported: () => string;
}

const MULTIPLE_DOCUMENTS_ADVICE =
  "Like kubectl, the action reads only the first YAML document. Pass only this cluster's kubeconfig, or merge the files with `KUBECONFIG=a:b kubectl config view --raw --flatten`";

/**
 * Reads the kubeconfig files again on every call, so that a reload after a 401 picks up renewed credentials. Errors
 * never quote the file.
 */
export const loadKubeconfig = (options: KubeconfigOptions): Result<LoadedKubeconfig, KubeconfigProblem> => {
  const kubeconfigResult = findKubeconfig(options);
  if (!kubeconfigResult.ok) return kubeconfigResult;
  const { document, origin } = kubeconfigResult.value;
  // The home kubeconfig was not provided for this release, so it must set its current context explicitly.
  const soleContext =
    document.currentContext === null && origin !== HOME_KUBECONFIG ? findSoleContextName(document) : null;
  const contextResult = selectKubeconfigContext(document, options.context ?? soleContext);
  if (!contextResult.ok && document.hasMore === true)
    return problem({
      ...contextResult.problem,
      advice: [MULTIPLE_DOCUMENTS_ADVICE, contextResult.problem.advice ?? []].flat().join('. '),
    });
  if (!contextResult.ok) return contextResult;
  const placeholderMessage = describePlaceholderCredentials(contextResult.value);
  if (placeholderMessage !== null) return createKubeconfigError('kubeconfig-credentials', placeholderMessage);
  if (isBase64EncodedJwt(readUserToken(contextResult.value.user)))
    return createKubeconfigError(
      'kubeconfig-credentials',
      "The kubeconfig's token is still base64-encoded, as in its Secret. Decode it with `base64 --decode`",
    );
  try {
    const user = { ...contextResult.value.user, ...options.impersonate };
    return ok({ ...buildLoadedKubeconfig({ ...contextResult.value, user }, options), origin });
  } catch {
    return createKubeconfigError('kubeconfig-wrong-content', "The kubeconfig's cluster or user entry is malformed");
  }
};

/**
 * Detects credentials that are only placeholders: an unexpanded variable, or the text that `kubectl config view` prints
 * instead of data (client-go v0.36.3, tools/clientcmd/api/helpers.go).
 */
const describePlaceholderCredentials = ({ cluster, user }: ChosenContext): string | null => {
  const isTlsVerified = cluster['insecure-skip-tls-verify'] !== true;
  const requiredValues = [...Object.values(user), isTlsVerified ? cluster['certificate-authority-data'] : null];
  if (requiredValues.some((value) => typeof value === 'string' && /^\$(?:\{.*\}|[A-Z_]+|\(.*\))$/.test(value)))
    return "The kubeconfig has an unexpanded variable in place of its credentials. A shell expands variables after `<<EOF` but not after `<<'EOF'`, and GitHub only evaluates expressions in the workflow file";
  return requiredValues.some((value) => value === 'REDACTED' || value === 'DATA+OMITTED')
    ? "The kubeconfig's credentials are redacted. Export it with: kubectl config view --raw --flatten --minify"
    : null;
};

/**
 * Detects a JWT that is still base64-encoded, as it is in a Secret. A JWT starts with `eyJ`, which encodes to `ZXlK`.
 */
const isBase64EncodedJwt = (token: string): boolean =>
  token.startsWith('ZXlK') && /^eyJ[\w-]+\.[\w-]+\.[\w-]+\s*$/.test(Buffer.from(token, 'base64').toString('latin1'));

const buildLoadedKubeconfig = (
  context: ChosenContext,
  options: KubeconfigOptions,
): Omit<LoadedKubeconfig, 'origin'> => {
  const { cluster, user } = context;
  const server = context.server.href.replace(/\/+$/, '');
  const renewable = findRenewableCredential(user, cluster, server);
  const proxy = asKubeconfigString(cluster['proxy-url']) || options.proxyFor(context.server);
  const config = new KubeConfig();
  const document = {
    clusters: [{ name: 'cluster', cluster: buildClientClusterEntry(cluster, server, proxy) }],
    users: [{ name: 'user', user: buildClientUserEntry(user, renewable !== null) }],
    contexts: [{ name: 'context', context: { cluster: 'cluster', user: 'user' } }],
    'current-context': 'context',
  };
  config.loadFromString(JSON.stringify(document));
  return {
    config,
    server,
    namespace: context.namespace,
    context: context.name,
    renewableCredential: renewable,
    headers: buildImpersonationHeaders(user),
    authHint: renewable === null && hasOnlyPassword(user) ? BASIC_AUTH_HINT : null,
    warnings: context.warnings,
    secrets: listKubeconfigCredentials({ cluster, user, proxy }),
    exported: () => formatSingleContextKubeconfig({ ...cluster, server }, user, context.namespace),
  };
};

/**
 * Basic authentication is still attempted, because a proxy in front of the API server may accept it. Kubernetes removed
 * it in https://github.com/kubernetes/kubernetes/pull/89069
 */
const BASIC_AUTH_HINT =
  'The kubeconfig uses basic authentication, which Kubernetes removed in 1.19. Give its user a `token`, such as a ServiceAccount token';

const hasOnlyPassword = (user: KubeconfigFields): boolean =>
  Boolean(user['password']) &&
  !['token', 'auth-provider', 'client-certificate', 'client-certificate-data'].some((key) => user[key]);

const buildClientClusterEntry = (
  cluster: KubeconfigFields,
  server: string,
  proxy: string | null,
): KubeconfigFields => ({
  ...withoutPathsOverriddenByData(cluster, ['certificate-authority']),
  server,
  ...(proxy === null ? {} : { 'proxy-url': proxy }),
  // @kubernetes/client-node rejects plain HTTP without this flag. `parseServerUrl` has already checked that HTTP is
  // allowed.
  ...(server.startsWith('http:') ? { 'insecure-skip-tls-verify': true } : {}),
});

/** The name under which Canary Rollout's authenticator is registered with @kubernetes/client-node. */
export const OWN_AUTH_PROVIDER = 'canary-rollout';

/**
 * An OIDC ID token is used as a static token, because @kubernetes/client-node 2.0.1 cannot renew it (oidc_auth.js
 * passes `discovery` a string instead of a URL). Its expiry is then known, so a release that would outlast it is not
 * started.
 */
const readOidcIdToken = (user: KubeconfigFields): string => {
  const { name, config } = asKubeconfigFields(user['auth-provider']);
  return name === 'oidc' ? asKubeconfigString(asKubeconfigFields(config)['id-token']).trim() : '';
};

const buildClientUserEntry = (user: KubeconfigFields, hasOwnCredential: boolean): KubeconfigFields => {
  const idToken = readOidcIdToken(user);
  const handledKeys = ['as', 'exec', 'tokenFile', 'token', ...(idToken === '' ? [] : ['auth-provider'])];
  const userFields = withoutPathsOverriddenByData(user, ['client-certificate', 'client-key']);
  const keptFields = Object.fromEntries(Object.entries(userFields).filter(([key]) => !handledKeys.includes(key)));
  return {
    ...keptFields,
    ...(hasOwnCredential
      ? { 'auth-provider': { name: OWN_AUTH_PROVIDER } }
      : { token: readUserToken(user) || idToken }),
  };
};

/**
 * A `-data` field overrides the corresponding file path in client-go v0.36.3 (tools/clientcmd/api/v1/types.go).
 * @kubernetes/client-node prefers the file, so the path is removed.
 */
const withoutPathsOverriddenByData = (entry: KubeconfigFields, names: readonly string[]): KubeconfigFields =>
  Object.fromEntries(
    Object.entries(entry).filter(([key]) => !names.includes(key) || !asKubeconfigString(entry[`${key}-data`])),
  );

// The rest of this file selects the context, with its cluster and user.

interface ChosenContext {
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
 * Truncation is common, because GNU `base64` wraps after 76 characters and `echo NAME=… >> $GITHUB_ENV` keeps only one
 * line.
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
const selectKubeconfigContext = (
  document: KubeconfigDocument,
  requestedName: string | null,
): Result<ChosenContext, KubeconfigProblem> => {
  const name = requestedName ?? document.currentContext ?? (hasOnlyUnnamedEntries(document) ? '' : null);
  const contextNames = formatContextNames(document);
  if ((name === null && !document.contexts.some(isCompleteContextEntry)) || isTruncatedInClusterEntry(document))
    return createKubeconfigError('kubeconfig-no-context', NO_CONTEXT_MESSAGE);
  if (name === null) {
    return createKubeconfigError(
      'kubeconfig-no-context',
      `The kubeconfig has no current context. Set the \`context\` input to one of: ${contextNames}`,
    );
  }
  const entry = name === '' && hasOnlyUnnamedEntries(document) ? {} : findEntryByName(document.contexts, name);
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
  const cluster = findEntryByName(document.clusters, referencedNames.cluster);
  const user = findEntryByName(document.users, referencedNames.user);
  const where = `context${quoteNameIfPrintable(name)}`;
  if (cluster === undefined) return createUndefinedEntryError(where, 'cluster', referencedNames.cluster);
  if (user === undefined && referencedNames.user !== '')
    return createUndefinedEntryError(where, 'user', referencedNames.user);
  const server = parseServerUrl(asKubeconfigFields(cluster['cluster']), where);
  if (!server.ok) return server;
  return ok({
    name,
    cluster: asKubeconfigFields(cluster['cluster']),
    user: asKubeconfigFields(user?.['user']),
    namespace: asKubeconfigString(context['namespace']) || 'default',
    server: server.value,
    warnings: [
      ...checkDuplicateEntryName(document.clusters, cluster, 'cluster'),
      ...checkDuplicateEntryName(document.users, user, 'user'),
      ...(user === undefined && document.users.length > 0
        ? [
            createFinding(
              'kubeconfig-no-user',
              'kubeconfig',
              `The kubeconfig's ${where} has no user, so no credentials are sent`,
              "Set the context's `user`",
            ),
          ]
        : []),
    ],
  });
};

/**
 * Merged kubeconfigs often have duplicate names, because kubeadm and k3s give every cluster the same names:
 * https://github.com/kubernetes/kubectl/issues/795
 */
const checkDuplicateEntryName = (
  list: readonly KubeconfigFields[],
  usedEntry: KubeconfigFields | undefined,
  entryType: string,
): readonly Finding[] => {
  const name = asKubeconfigString(usedEntry?.['name']);
  return list.some(
    (entry) =>
      asKubeconfigString(entry['name']) === name &&
      usedEntry !== undefined &&
      !isDeepStrictEqual(entry[entryType], usedEntry[entryType]),
  )
    ? [
        createFinding(
          'kubeconfig-duplicate-name',
          'kubeconfig',
          `The kubeconfig defines ${entryType}${quoteNameIfPrintable(name)} twice. The first entry is used`,
          "To use the other entry, give each a unique name, or pass only this cluster's file",
        ),
      ]
    : [];
};

/**
 * True for a kubeconfig with an unnamed cluster and no context, as azure/k8s-set-context wrote before v3. client-go
 * v0.36.3 finds the cluster and user by the empty name (tools/clientcmd/client_config.go, `getCluster`).
 */
const hasOnlyUnnamedEntries = ({ clusters, contexts }: KubeconfigDocument): boolean =>
  contexts.length === 0 && findEntryByName(clusters, '') !== undefined;

/** A single context with a single cluster is unambiguous, although kubectl would require selecting it. */
const findSoleContextName = ({ clusters, contexts }: KubeconfigDocument): string | null => {
  const [firstContext, ...others] = contexts;
  return firstContext !== undefined &&
    others.length === 0 &&
    clusters.length === 1 &&
    isCompleteContextEntry(firstContext)
    ? asKubeconfigString(firstContext['name'])
    : null;
};

const findEntryByName = (list: readonly KubeconfigFields[], name: string): KubeconfigFields | undefined =>
  list.find((entry) => asKubeconfigString(entry['name']) === name);

/** In a truncated kubeconfig, the last context may lack its name or its cluster. */
const isCompleteContextEntry = (entry: KubeconfigFields): boolean =>
  asKubeconfigString(entry['name']) !== '' &&
  asKubeconfigString(asKubeconfigFields(entry['context'])['cluster']) !== '';

const createUndefinedEntryError = (where: string, entryType: string, name: string): Result<never, KubeconfigProblem> =>
  createKubeconfigError(
    'kubeconfig-incomplete',
    `The kubeconfig's ${where} refers to ${entryType}${quoteNameIfPrintable(name)}, which is not defined`,
  );

/**
 * Returns the name in quotes after a space. Returns an empty string for an unusual name, which could be part of a
 * secret.
 */
export const quoteNameIfPrintable = (name: string): string => (PRINTABLE_NAME.test(name) ? ` "${name}"` : '');

/**
 * Hides all context names if any entry looks malformed, because in a mangled kubeconfig a name could be part of a
 * secret.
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
