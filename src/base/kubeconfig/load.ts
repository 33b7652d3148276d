import { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import type { Finding } from '../findings/finding.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { type ChosenContext, findSoleContextName, selectKubeconfigContext } from './context.ts';
import { BEARER_PREFIX, listKubeconfigCredentials } from './credentials.ts';
import {
  asKubeconfigFields,
  asKubeconfigString,
  createKubeconfigError,
  type KubeconfigFields,
  type KubeconfigProblem,
} from './document.ts';
import { formatSingleContextKubeconfig } from './export.ts';
import { findKubeconfig, HOME_KUBECONFIG, type KubeconfigSources } from './files.ts';
import { buildImpersonationHeaders, findRenewableCredential, type RenewableCredential, readUserToken } from './user.ts';

export interface KubeconfigOptions extends KubeconfigSources {
  /** Returns the proxy for the API server's URL, or null for none. A `proxy-url` in the kubeconfig takes precedence. */
  readonly findProxy: (url: URL) => string | null;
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
  readonly contextName: string;
  /** Describes where the kubeconfig was found, for messages. */
  readonly sourceDescription: string;
  readonly renewableCredential: RenewableCredential | null;
  /** Extra headers for every request, in addition to those that @kubernetes/client-node sends. */
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  /** A likely reason why the API server would reject this type of credential, or null if none is known. */
  readonly authHint: string | null;
  readonly warnings: readonly Finding[];
  /** The credentials that must be redacted from all output. */
  readonly secrets: readonly string[];
  /** Returns a kubeconfig with only this context and its credentials, for use by another program. */
  readonly exportContext: () => string;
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
  const { document, sourceDescription } = kubeconfigResult.value;
  // Without `current-context`, a kubeconfig's only context is used. `~/.kube/config` is the exception, because it was
  // not provided for this release and may point to an unrelated cluster.
  const soleContext =
    document.currentContext === null && sourceDescription !== HOME_KUBECONFIG ? findSoleContextName(document) : null;
  const contextResult = selectKubeconfigContext(document, options.contextName ?? soleContext);
  if (!contextResult.ok && document.hasMoreDocuments === true)
    return problem({
      ...contextResult.problem,
      advice: [MULTIPLE_DOCUMENTS_ADVICE, contextResult.problem.advice ?? []].flat().join('. '),
    });
  if (!contextResult.ok) return contextResult;
  const credentialsMessage =
    describePlaceholderCredentials(contextResult.value) ?? describeUnusableLogin(contextResult.value.user);
  if (credentialsMessage !== null) return createKubeconfigError('kubeconfig-credentials', credentialsMessage);
  try {
    const user = { ...contextResult.value.user, ...options.impersonate };
    return ok({ ...buildLoadedKubeconfig({ ...contextResult.value, user }, options), sourceDescription });
  } catch {
    return createKubeconfigError('kubeconfig-wrong-content', "The kubeconfig's cluster or user entry is malformed");
  }
};

/**
 * kubectl has removed these auth providers, and its errors name the same plugins (client-go v0.36.3,
 * plugin/pkg/client/auth, gcp/gcp_stub.go and azure/azure_stub.go).
 */
const REMOVED_AUTH_PROVIDERS: ReadonlyMap<unknown, string> = new Map([
  ['gcp', 'Install `gke-gcloud-auth-plugin`, and run `gcloud container clusters get-credentials` again'],
  ['azure', 'Install `kubelogin`, and run `kubelogin convert-kubeconfig`'],
]);

const describeUnusableLogin = (user: KubeconfigFields): string | null => {
  const { name } = asKubeconfigFields(user['auth-provider']);
  const replacement = REMOVED_AUTH_PROVIDERS.get(name);
  if (replacement !== undefined)
    return `The kubeconfig logs in with the auth provider \`${name}\`, which kubectl has removed. ${replacement}`;
  const token = readUserToken(user);
  if (BEARER_PREFIX.test(token)) return "The kubeconfig's token starts with `Bearer`. Write only the token itself";
  return isBase64EncodedJwt(token)
    ? "The kubeconfig's token is still base64-encoded, as in its Secret. Decode it with `base64 --decode`"
    : null;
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
): Omit<LoadedKubeconfig, 'sourceDescription'> => {
  const { cluster, user } = context;
  const server = context.server.href.replace(/\/+$/, '');
  const renewable = findRenewableCredential(user, cluster, server);
  const proxy = asKubeconfigString(cluster['proxy-url']) || options.findProxy(context.server);
  const config = new KubeConfig();
  const document = {
    clusters: [{ name: 'cluster', cluster: buildClusterEntryForKubeClient(cluster, server, proxy) }],
    users: [{ name: 'user', user: buildUserEntryForKubeClient(user, renewable !== null) }],
    contexts: [{ name: 'context', context: { cluster: 'cluster', user: 'user' } }],
    'current-context': 'context',
  };
  config.loadFromString(JSON.stringify(document));
  return {
    config,
    server,
    namespace: context.namespace,
    contextName: context.name,
    renewableCredential: renewable,
    headers: buildImpersonationHeaders(user),
    authHint: renewable === null && hasOnlyPassword(user) ? BASIC_AUTH_HINT : null,
    warnings: context.warnings,
    secrets: listKubeconfigCredentials({ cluster, user, proxy }),
    exportContext: () => formatSingleContextKubeconfig({ ...cluster, server }, user, context.namespace),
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

const buildClusterEntryForKubeClient = (
  cluster: KubeconfigFields,
  server: string,
  proxy: string | null,
): KubeconfigFields => ({
  ...withoutPathsOverriddenByInlineData(cluster, ['certificate-authority']),
  server,
  // With `socks5`, kubectl lets the proxy resolve the server's name: https://pkg.go.dev/net/http#Transport. The client's
  // socks-proxy-agent 10.1.1 does that only with `socks5h` (`parseSocksURL`).
  ...(proxy === null ? {} : { 'proxy-url': proxy.replace(/^socks5h?:/i, 'socks5h:') }),
  // @kubernetes/client-node rejects plain HTTP without `insecure-skip-tls-verify`. `parseServerUrl` has already checked
  // that HTTP is allowed.
  ...(server.startsWith('http:') ? { 'insecure-skip-tls-verify': true } : {}),
});

/** The name under which Canary Rollout's authenticator is registered with @kubernetes/client-node. */
export const OWN_AUTH_PROVIDER = 'canary-rollout';

/**
 * An OIDC ID token is used as a static token, because @kubernetes/client-node 2.0.3 cannot renew it (oidc_auth.js
 * passes `discovery` a string instead of a URL). Its expiry is then known, so a release that would outlast it is not
 * started.
 */
const readOidcIdToken = (user: KubeconfigFields): string => {
  const { name, config } = asKubeconfigFields(user['auth-provider']);
  return name === 'oidc' ? asKubeconfigString(asKubeconfigFields(config)['id-token']).trim() : '';
};

const buildUserEntryForKubeClient = (user: KubeconfigFields, hasOwnCredential: boolean): KubeconfigFields => {
  const idToken = readOidcIdToken(user);
  const handledKeys = ['as', 'exec', 'tokenFile', 'token'];
  if (idToken !== '') handledKeys.push('auth-provider');
  const userFields = withoutPathsOverriddenByInlineData(user, ['client-certificate', 'client-key']);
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
const withoutPathsOverriddenByInlineData = (entry: KubeconfigFields, names: readonly string[]): KubeconfigFields =>
  Object.fromEntries(
    Object.entries(entry).filter(([key]) => !names.includes(key) || !asKubeconfigString(entry[`${key}-data`])),
  );
