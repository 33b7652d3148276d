import { readFileSync } from 'node:fs';
import { asKubeconfigEntries, asKubeconfigFields, asKubeconfigString, type KubeconfigFields } from './document.ts';

/**
 * A credential that Canary Rollout reads and renews itself, because @kubernetes/client-node does not read it or renews
 * it too late.
 */
export type RenewableCredential =
  | {
      readonly kind: 'token-file';
      readonly path: string;
      /** The kubeconfig's static token, which is used while the token file cannot be read. Null if there is none. */
      readonly fallbackToken: string | null;
    }
  | ({ readonly kind: 'exec' } & ExecPluginConfig);

export interface ExecPluginConfig {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly apiVersion: string;
  /** The cluster information for the exec plugin, or null unless `provideClusterInfo` is set. */
  readonly cluster: KubeconfigFields | null;
  readonly installHint: string;
  /** True for `interactiveMode: Always`, which means that the plugin needs a user at a terminal. */
  readonly requiresTerminal: boolean;
  /** True for `interactiveMode: Never`, which means that the plugin gets no stdin, even at a terminal. */
  readonly isNeverInteractive?: true;
}

/** The token is trimmed, because a YAML block scalar ends with a line break. */
export const readUserToken = (user: KubeconfigFields): string => asKubeconfigString(user['token']).trim();

/**
 * A token file takes precedence over a static token, and both take precedence over an exec plugin (client-go v0.36.3,
 * transport/round_trippers.go, `NewBearerAuthWithRefreshRoundTripper`, and plugin/pkg/client/auth/exec/exec.go,
 * `UpdateTransportConfig`).
 */
export const findRenewableCredential = (
  user: KubeconfigFields,
  cluster: KubeconfigFields,
  server: string,
): RenewableCredential | null => {
  const token = readUserToken(user);
  const path = asKubeconfigString(user['tokenFile']);
  if (path !== '') return { kind: 'token-file', path, fallbackToken: token || null };
  const exec = asKubeconfigFields(user['exec']);
  if (token !== '' || asKubeconfigString(exec['command']) === '') return null;
  const env = asKubeconfigEntries(exec['env']).map((entry): [string, string] => [
    asKubeconfigString(entry['name']),
    asKubeconfigString(entry['value']),
  ]);
  return {
    kind: 'exec',
    command: asKubeconfigString(exec['command']),
    args: Array.isArray(exec['args']) ? exec['args'].map(String) : [],
    env: Object.fromEntries(env.filter(([name]) => name !== '')),
    apiVersion: asKubeconfigString(exec['apiVersion']) || 'client.authentication.k8s.io/v1',
    cluster: exec['provideClusterInfo'] === true ? buildExecClusterInfo(cluster, server) : null,
    installHint: asKubeconfigString(exec['installHint']),
    requiresTerminal: exec['interactiveMode'] === 'Always',
    ...(exec['interactiveMode'] === 'Never' && { isNeverInteractive: true }),
  };
};

/**
 * Builds the cluster information for an exec plugin as client-go v0.36.3 does (rest/exec.go, `ConfigToExecCluster`).
 * The fields are defined in pkg/apis/clientauthentication/v1/types.go.
 */
const buildExecClusterInfo = (cluster: KubeconfigFields, server: string): KubeconfigFields => {
  const extension = asKubeconfigEntries(cluster['extensions']).find(
    ({ name }) => name === 'client.authentication.k8s.io/exec',
  );
  const info = {
    server,
    'tls-server-name': cluster['tls-server-name'],
    'insecure-skip-tls-verify': cluster['insecure-skip-tls-verify'],
    'certificate-authority-data':
      asKubeconfigString(cluster['certificate-authority-data']) || readCaFileAsBase64(cluster),
    'proxy-url': cluster['proxy-url'],
    'disable-compression': cluster['disable-compression'],
    config: extension?.['extension'],
  };
  return Object.fromEntries(Object.entries(info).filter(([, value]) => value !== undefined && value !== ''));
};

const readCaFileAsBase64 = (cluster: KubeconfigFields): string => {
  const path = asKubeconfigString(cluster['certificate-authority']);
  try {
    return path === '' ? '' : readFileSync(path).toString('base64');
  } catch {
    // An unreadable CA file is ignored here, because the first API request fails on it and reports the error.
    return '';
  }
};

/**
 * Builds the `Impersonate-*` headers for a kubeconfig user. @kubernetes/client-node 2.0.3 sends only the user name, so
 * RBAC permissions granted to a group would be missing. Without a user name, no header is sent (client-go v0.36.3,
 * transport/round_trippers.go, `impersonatingRoundTripper`).
 */
export const buildImpersonationHeaders = (
  user: KubeconfigFields,
): Readonly<Record<string, string | readonly string[]>> => {
  const name = asKubeconfigString(user['as']);
  if (name === '') return {};
  const [uid, groups] = [asKubeconfigString(user['as-uid']), asStringList(user['as-groups'])];
  const extra = Object.entries(asKubeconfigFields(user['as-user-extra'])).map(
    ([key, values]): [string, readonly string[]] => [
      `Impersonate-Extra-${escapeHeaderName(key)}`,
      asStringList(values),
    ],
  );
  return {
    'Impersonate-User': name,
    ...(uid === '' ? {} : { 'Impersonate-Uid': uid }),
    ...(groups.length === 0 ? {} : { 'Impersonate-Group': groups }),
    ...Object.fromEntries(extra.filter(([, values]) => values.length > 0)),
  };
};

const asStringList = (value: unknown): readonly string[] => (Array.isArray(value) ? value.map(asKubeconfigString) : []);

/**
 * Percent-encodes the bytes that are not allowed in a header name (client-go v0.36.3, transport/round_trippers.go,
 * `headerKeyEscape`).
 */
const escapeHeaderName = (key: string): string =>
  [...Buffer.from(key)]
    .map((byte) => String.fromCharCode(byte))
    .map((letter) =>
      /[\w!#$&'*+.^`|~-]/.test(letter)
        ? letter
        : `%${letter.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
    )
    .join('');
