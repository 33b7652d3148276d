import { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import type { Finding } from '../../findings/finding.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { type ChosenContext, chooseContext, onlyContext } from './context.ts';
import { credentialsIn } from './credentials.ts';
import { type Fields, fields, invalid, type Problem, textOf } from './document.ts';
import { findKubeconfig, HOME_CONFIG, type Sources } from './files.ts';
import { impersonation, type OwnCredential, ownCredential, tokenOf } from './user.ts';

export interface KubeconfigOptions extends Sources {
  /** The proxy for the API server's URL; null: none. A `proxy-url` in the file wins. */
  readonly proxyFor: (url: URL) => string | null;
}

export interface LoadedKubeconfig {
  readonly config: KubeConfig;
  /** Without a slash at the end. */
  readonly server: string;
  readonly namespace: string;
  readonly context: string;
  /** Where it was found, in words. */
  readonly origin: string;
  readonly own: OwnCredential | null;
  /** Sent with every request, beside what client-node sends. */
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  /** Why the API server may refuse these credentials, by their kind; null: nothing is known. */
  readonly authHint: string | null;
  readonly warnings: readonly Finding[];
  /** For redaction. */
  readonly secrets: readonly string[];
}

const ONE_DOCUMENT =
  'Only its first YAML document is read, as by kubectl: give the one of this cluster alone, or join the files by `KUBECONFIG=a:b kubectl config view --raw --flatten`';

/** Reads the files anew each time: a reload after a 401 finds renewed credentials. Problems never quote the file. */
export const loadKubeconfig = (options: KubeconfigOptions): Result<LoadedKubeconfig, Problem> => {
  const found = findKubeconfig(options);
  if (!found.ok) return found;
  const { document, origin } = found.value;
  // One that nobody has given for this release must say by itself that it is meant.
  const only = document.currentContext === null && origin !== HOME_CONFIG ? onlyContext(document) : null;
  const chosen = chooseContext(document, options.context ?? only);
  if (!chosen.ok && document.hasMore === true)
    return problem({ ...chosen.problem, advice: [ONE_DOCUMENT, chosen.problem.advice ?? []].flat().join('. ') });
  if (!chosen.ok) return chosen;
  const omitted = leftOut(chosen.value);
  if (omitted !== null) return invalid('kubeconfig-credentials', omitted);
  if (isStillEncoded(tokenOf(chosen.value.user)))
    return invalid(
      'kubeconfig-credentials',
      `the token of the kubeconfig is still in base64, as its Secret has it: write what \`base64 --decode\` makes of it`,
    );
  try {
    return ok({ ...toLoaded(chosen.value, options), origin });
  } catch {
    return invalid('kubeconfig-wrong-content', 'the kubeconfig cannot be used: its cluster or user has a wrong form');
  }
};

/** What `kubectl config view` prints in the place of data: client-go v0.36.3, tools/clientcmd/api/helpers.go. */
const leftOut = ({ cluster, user }: ChosenContext): string | null => {
  const isVerified = cluster['insecure-skip-tls-verify'] !== true;
  const needed = [...Object.values(user), isVerified ? cluster['certificate-authority-data'] : null];
  if (needed.some((value) => typeof value === 'string' && /^\$(?:\{.*\}|[A-Z_]+|\(.*\))$/.test(value)))
    return "the kubeconfig has a variable in the place of its credentials, which nothing has filled in: a shell does so after `<<EOF`, not after `<<'EOF'`, and GitHub only in the workflow itself";
  return needed.some((value) => value === 'REDACTED' || value === 'DATA+OMITTED')
    ? 'the kubeconfig was printed without its credentials. kubectl prints them with: kubectl config view --raw --flatten --minify'
    : null;
};

/** A JWT begins with `{"` in base64, which no API server reads when that is encoded once more. */
const isStillEncoded = (token: string): boolean =>
  token.startsWith('ZXlK') && /^eyJ[\w-]+\.[\w-]+\.[\w-]+\s*$/.test(Buffer.from(token, 'base64').toString('latin1'));

const toLoaded = (chosen: ChosenContext, options: KubeconfigOptions): Omit<LoadedKubeconfig, 'origin'> => {
  const { cluster, user } = chosen;
  const server = chosen.server.href.replace(/\/+$/, '');
  const own = ownCredential(user, cluster, server);
  const proxy = textOf(cluster['proxy-url']) || options.proxyFor(chosen.server);
  const config = new KubeConfig();
  const document = {
    clusters: [{ name: 'cluster', cluster: clusterFor(cluster, server, proxy) }],
    users: [{ name: 'user', user: userFor(user, own !== null) }],
    contexts: [{ name: 'context', context: { cluster: 'cluster', user: 'user' } }],
    'current-context': 'context',
  };
  config.loadFromString(JSON.stringify(document));
  return {
    config,
    server,
    namespace: chosen.namespace,
    context: chosen.name,
    own,
    headers: impersonation(user),
    authHint: own === null && hasOnlyPassword(user) ? NO_PASSWORDS : null,
    warnings: chosen.warnings,
    secrets: credentialsIn({ cluster, user, proxy }),
  };
};

/** https://github.com/kubernetes/kubernetes/pull/89069. A proxy before the API server may still take one: it is tried. */
const NO_PASSWORDS =
  'The kubeconfig logs in with a name and a password, which Kubernetes does not take since 1.19: give its user a `token`, such as that of a ServiceAccount';

const hasOnlyPassword = (user: Fields): boolean =>
  Boolean(user['password']) &&
  !['token', 'auth-provider', 'client-certificate', 'client-certificate-data'].some((key) => user[key]);

const clusterFor = (cluster: Fields, server: string, proxy: string | null): Fields => ({
  ...withoutShadowed(cluster, ['certificate-authority']),
  server,
  ...(proxy === null ? {} : { 'proxy-url': proxy }),
  // client-node refuses http otherwise; whether http may be used was decided before.
  ...(server.startsWith('http:') ? { 'insecure-skip-tls-verify': true } : {}),
});

/** The name of our authenticator in the configuration handed to client-node. */
export const OWN_PROVIDER = 'canary-rollout';

/**
 * client-node 2.0.1 cannot renew it (oidc_auth.js hands `discovery` a text where that takes a URL). As a plain token its end is
 * known, and a release that would outlast it is not begun.
 */
const idTokenOf = (user: Fields): string => {
  const { name, config } = fields(user['auth-provider']);
  return name === 'oidc' ? textOf(fields(config)['id-token']).trim() : '';
};

const userFor = (user: Fields, isOwn: boolean): Fields => {
  const idToken = idTokenOf(user);
  const own = ['as', 'exec', 'tokenFile', 'token', ...(idToken === '' ? [] : ['auth-provider'])];
  const all = withoutShadowed(user, ['client-certificate', 'client-key']);
  const kept = Object.fromEntries(Object.entries(all).filter(([key]) => !own.includes(key)));
  return {
    ...kept,
    ...(isOwn ? { 'auth-provider': { name: OWN_PROVIDER } } : { token: tokenOf(user) || idToken }),
  };
};

/** Data wins over the file of the same name: client-go v0.36.3, tools/clientcmd/api/v1/types.go. client-node has it the other way. */
const withoutShadowed = (all: Fields, names: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(all).filter(([key]) => !names.includes(key) || !textOf(all[`${key}-data`])));
