import { isDeepStrictEqual } from 'node:util';
import { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import { type Finding, finding } from '../../findings/finding.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { credentialsIn } from './credentials.ts';
import { type Fields, fields, invalid, type KubeconfigDocument, type Problem, textOf } from './document.ts';
import { exportKubeconfig } from './export.ts';
import { findKubeconfig, HOME_CONFIG, type Sources } from './files.ts';
import { impersonation, type OwnCredential, ownCredential, tokenOf } from './user.ts';

export interface KubeconfigOptions extends Sources {
  /** The proxy for the API server's URL; null: none. A `proxy-url` in the file wins. */
  readonly proxyFor: (url: URL) => string | null;
  /** kubectl's `--as`, `--as-group` and `--as-uid`, by the user fields that they override. */
  readonly impersonate?: { readonly as?: string; readonly 'as-groups'?: readonly string[]; readonly 'as-uid'?: string };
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
  /** A likely reason for the API server to reject this kind of credentials; null if there is none. */
  readonly authHint: string | null;
  readonly warnings: readonly Finding[];
  /** For redaction. */
  readonly secrets: readonly string[];
  /** This context alone, with its credentials, as a kubeconfig for another program. */
  readonly exported: () => string;
}

const ONE_DOCUMENT =
  "Like kubectl, the action reads only the first YAML document. Pass only this cluster's kubeconfig, or merge the files with `KUBECONFIG=a:b kubectl config view --raw --flatten`";

/** Reads the files anew each time: a reload after a 401 finds renewed credentials. Problems never quote the file. */
export const loadKubeconfig = (options: KubeconfigOptions): Result<LoadedKubeconfig, Problem> => {
  const found = findKubeconfig(options);
  if (!found.ok) return found;
  const { document, origin } = found.value;
  // The home kubeconfig was not provided for this release, so it must set its current context explicitly.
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
      "The kubeconfig's token is still base64-encoded, as in its Secret. Decode it with `base64 --decode`",
    );
  try {
    const user = { ...chosen.value.user, ...options.impersonate };
    return ok({ ...toLoaded({ ...chosen.value, user }, options), origin });
  } catch {
    return invalid('kubeconfig-wrong-content', "The kubeconfig's cluster or user entry is malformed");
  }
};

/** What `kubectl config view` prints in the place of data: client-go v0.36.3, tools/clientcmd/api/helpers.go. */
const leftOut = ({ cluster, user }: ChosenContext): string | null => {
  const isVerified = cluster['insecure-skip-tls-verify'] !== true;
  const needed = [...Object.values(user), isVerified ? cluster['certificate-authority-data'] : null];
  if (needed.some((value) => typeof value === 'string' && /^\$(?:\{.*\}|[A-Z_]+|\(.*\))$/.test(value)))
    return "The kubeconfig has an unexpanded variable in place of its credentials. A shell expands variables after `<<EOF` but not after `<<'EOF'`, and GitHub only evaluates expressions in the workflow file";
  return needed.some((value) => value === 'REDACTED' || value === 'DATA+OMITTED')
    ? "The kubeconfig's credentials are redacted. Export it with: kubectl config view --raw --flatten --minify"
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
    exported: () => exportKubeconfig({ ...cluster, server }, user, chosen.namespace),
  };
};

/** https://github.com/kubernetes/kubernetes/pull/89069. A proxy before the API server may still take one: it is tried. */
const NO_PASSWORDS =
  'The kubeconfig uses basic authentication, which Kubernetes removed in 1.19. Give its user a `token`, such as a ServiceAccount token';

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

// Selects the context, with its cluster and user.

interface ChosenContext {
  readonly name: string;
  readonly cluster: Fields;
  readonly user: Fields;
  readonly namespace: string;
  readonly server: URL;
  /** Warnings about ignored entries. */
  readonly warnings: readonly Finding[];
}

const MOST_NAMES = 20;
/** `arn:aws:eks:…:cluster/x`, `default/api-x:6443/kube:admin`, `admin@x`: a longer or stranger one may be anything. */
const USUAL_NAME = /^[\w.:/@+ -]{1,200}$/;

/** `base64` of GNU coreutils wraps after 76 characters, and `echo NAME=… >> $GITHUB_ENV` keeps one line. */
const NO_CONTEXT =
  'The kubeconfig has no context, so it may be truncated. If it is base64-encoded, pass all lines, or encode it with `base64 -w0`';

/** kubectl writes the keys in their alphabetical order, so a first line of base64 ends before `server` and `name`. */
const endsInItsCluster = ({ clusters, contexts, users }: KubeconfigDocument): boolean =>
  contexts.length + users.length === 0 && !clusters.some((entry) => 'server' in fields(entry['cluster']));

/** Resolves the requested or current context to its cluster and user. */
const chooseContext = (document: KubeconfigDocument, wanted: string | null): Result<ChosenContext, Problem> => {
  const name = wanted ?? document.currentContext ?? (isNameless(document) ? '' : null);
  const known = knownNames(document);
  if ((name === null && !document.contexts.some(isWhole)) || endsInItsCluster(document))
    return invalid('kubeconfig-no-context', NO_CONTEXT);
  if (name === null) {
    return invalid(
      'kubeconfig-no-context',
      `The kubeconfig has no current context. Set the \`context\` input to one of: ${known}`,
    );
  }
  const entry = name === '' && isNameless(document) ? {} : named(document.contexts, name);
  if (entry === undefined) {
    const which = wanted === null ? 'the context named in its current-context' : `context${shown(wanted)}`;
    const advice = 'Set `context` to one of these. If none is right, this kubeconfig is for another cluster';
    const message = `The kubeconfig does not contain ${which}. Available contexts: ${known}`;
    return problem({ rule: 'kubeconfig-unknown-context', message, ...(document.contexts.some(isWhole) && { advice }) });
  }
  const context = fields(entry['context']);
  const found = { cluster: textOf(context['cluster']), user: textOf(context['user']) };
  const cluster = named(document.clusters, found.cluster);
  const user = named(document.users, found.user);
  const where = `context${shown(name)}`;
  if (cluster === undefined) return notThere(where, 'cluster', found.cluster);
  if (user === undefined && found.user !== '') return notThere(where, 'user', found.user);
  const server = serverOf(fields(cluster['cluster']), where);
  if (!server.ok) return server;
  return ok({
    name,
    cluster: fields(cluster['cluster']),
    user: fields(user?.['user']),
    namespace: textOf(context['namespace']) || 'default',
    server: server.value,
    warnings: [
      ...hiding(document.clusters, cluster, 'cluster'),
      ...hiding(document.users, user, 'user'),
      ...(user === undefined && document.users.length > 0
        ? [
            finding(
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

/** kubeadm and k3s give every cluster the same names: https://github.com/kubernetes/kubectl/issues/795 */
const hiding = (list: readonly Fields[], first: Fields | undefined, what: string): readonly Finding[] => {
  const name = textOf(first?.['name']);
  return list.some(
    (entry) => textOf(entry['name']) === name && first !== undefined && !isDeepStrictEqual(entry[what], first[what]),
  )
    ? [
        finding(
          'kubeconfig-duplicate-name',
          'kubeconfig',
          `The kubeconfig defines ${what}${shown(name)} twice. The first entry is used`,
          "To use the other entry, give each a unique name, or pass only this cluster's file",
        ),
      ]
    : [];
};

/**
 * One cluster and one user without names, and no context: client-go v0.36.3 finds them by no name (tools/clientcmd/
 * client_config.go, `getCluster`). azure/k8s-set-context wrote this before its third version.
 */
const isNameless = ({ clusters, contexts }: KubeconfigDocument): boolean =>
  contexts.length === 0 && named(clusters, '') !== undefined;

/** A single context with a single cluster is unambiguous, although kubectl would require selecting it. */
const onlyContext = ({ clusters, contexts }: KubeconfigDocument): string | null => {
  const [only, ...others] = contexts;
  return only !== undefined && others.length === 0 && clusters.length === 1 && isWhole(only)
    ? textOf(only['name'])
    : null;
};

const named = (list: readonly Fields[], name: string): Fields | undefined =>
  list.find((entry) => textOf(entry['name']) === name);

/** The last one of a text that was cut off lacks its name, or what it leads to. */
const isWhole = (entry: Fields): boolean =>
  textOf(entry['name']) !== '' && textOf(fields(entry['context'])['cluster']) !== '';

const notThere = (where: string, what: string, name: string): Result<never, Problem> =>
  invalid('kubeconfig-incomplete', `The kubeconfig's ${where} refers to ${what}${shown(name)}, which is not defined`);

/** Nothing for a name that may be a piece of something else. */
export const shown = (name: string): string => (USUAL_NAME.test(name) ? ` "${name}"` : '');

/** None where any entry is odd: then the text was mangled, and a name may be a piece of something else. */
const knownNames = ({ contexts }: KubeconfigDocument): string => {
  const names = contexts.map((entry) => textOf(entry['name']));
  if (names.length === 0) return 'none';
  const isSound = contexts.every((entry) => textOf(fields(entry['context'])['cluster']) !== '');
  if (!isSound || !names.every((name) => USUAL_NAME.test(name)))
    return `${names.length} (names hidden because they look malformed)`;
  return names.slice(0, MOST_NAMES).join(', ');
};

const serverOf = (cluster: Fields, where: string): Result<URL, Problem> => {
  const text = textOf(cluster['server']);
  if (text === '')
    return invalid(
      'kubeconfig-server',
      `The kubeconfig's ${where} has no server. If a step generates the kubeconfig, check that its secrets and variables are set`,
    );
  if (!URL.canParse(text) || !/^https?:$/.test(new URL(text).protocol)) {
    return invalid('kubeconfig-server', `The server of ${where} is not an http or https URL`);
  }
  const server = new URL(text);
  // Credentials over plain http only to this machine, or where the file says that TLS does not matter.
  const isOpen = server.protocol === 'http:' && !isLoopback(server) && cluster['insecure-skip-tls-verify'] !== true;
  if (isOpen)
    return invalid(
      'kubeconfig-plain-http',
      `${server.origin} uses plain HTTP, so credentials would be sent unencrypted`,
    );
  // client-go v0.36.3, tools/clientcmd/client_config.go, `ClientConfig`, drops these two.
  Object.assign(server, { username: '', password: '', search: '', hash: '' });
  return ok(server);
};

const isLoopback = (url: URL): boolean => /^(localhost|\[::1\]|127\.\d+\.\d+\.\d+)$/.test(url.hostname);
