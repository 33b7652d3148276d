import { readFileSync } from 'node:fs';
import { withoutBearer } from './credentials.ts';
import { entries, type Fields, fields, textOf } from './document.ts';

/**
 * A credential that Canary Rollout reads and renews itself, because @kubernetes/client-node does not read it or renews
 * it too late.
 */
export type OwnCredential =
  | {
      readonly kind: 'token-file';
      readonly path: string;
      /** The kubeconfig's static token, which is used while the token file cannot be read. Null if there is none. */
      readonly spare: string | null;
    }
  | ({ readonly kind: 'exec' } & Plugin);

export interface Plugin {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly apiVersion: string;
  /** The cluster information for the exec plugin, or null unless `provideClusterInfo` is set. */
  readonly cluster: Fields | null;
  /** The kubeconfig's instructions for installing the exec plugin. */
  readonly installHint: string;
  /** True for `interactiveMode: Always`, which means that the plugin needs a user at a terminal. */
  readonly needsPerson: boolean;
  /** True for `interactiveMode: Never`, which means that the plugin gets no stdin, even at a terminal. */
  readonly refusesInput?: true;
}

/**
 * Users sometimes copy a token from a header together with `Bearer`. A real token never contains a space, so the prefix
 * is safe to strip.
 */
export const tokenOf = (user: Fields): string => withoutBearer(textOf(user['token']));

/**
 * A token file takes precedence over a static token, and both take precedence over an exec plugin (client-go v0.36.3,
 * transport/round_trippers.go, `NewBearerAuthWithRefreshRoundTripper`, and plugin/pkg/client/auth/exec/exec.go,
 * `UpdateTransportConfig`).
 */
export const ownCredential = (user: Fields, cluster: Fields, server: string): OwnCredential | null => {
  const token = tokenOf(user);
  const path = textOf(user['tokenFile']);
  if (path !== '') return { kind: 'token-file', path, spare: token || null };
  const exec = fields(user['exec']);
  if (token !== '' || textOf(exec['command']) === '') return null;
  const env = entries(exec['env']).map((entry): [string, string] => [textOf(entry['name']), textOf(entry['value'])]);
  return {
    kind: 'exec',
    command: textOf(exec['command']),
    args: Array.isArray(exec['args']) ? exec['args'].map(String) : [],
    env: Object.fromEntries(env.filter(([name]) => name !== '')),
    apiVersion: textOf(exec['apiVersion']) || 'client.authentication.k8s.io/v1',
    cluster: exec['provideClusterInfo'] === true ? buildExecClusterInfo(cluster, server) : null,
    installHint: textOf(exec['installHint']),
    needsPerson: exec['interactiveMode'] === 'Always',
    ...(exec['interactiveMode'] === 'Never' && { refusesInput: true }),
  };
};

/**
 * Builds the cluster information for an exec plugin as client-go v0.36.3 does (rest/exec.go, `ConfigToExecCluster`).
 * The fields are defined in pkg/apis/clientauthentication/v1/types.go.
 */
const buildExecClusterInfo = (cluster: Fields, server: string): Fields => {
  const extension = entries(cluster['extensions']).find(({ name }) => name === 'client.authentication.k8s.io/exec');
  const info = {
    server,
    'tls-server-name': cluster['tls-server-name'],
    'insecure-skip-tls-verify': cluster['insecure-skip-tls-verify'],
    'certificate-authority-data': textOf(cluster['certificate-authority-data']) || readCaFileAsBase64(cluster),
    'proxy-url': cluster['proxy-url'],
    'disable-compression': cluster['disable-compression'],
    config: extension?.['extension'],
  };
  return Object.fromEntries(Object.entries(info).filter(([, value]) => value !== undefined && value !== ''));
};

const readCaFileAsBase64 = (cluster: Fields): string => {
  const path = textOf(cluster['certificate-authority']);
  try {
    return path === '' ? '' : readFileSync(path).toString('base64');
  } catch {
    // The first API request reports the unreadable CA file.
    return '';
  }
};

/**
 * Builds all the impersonation headers, because @kubernetes/client-node 2.0.1 sends only the user name, and RBAC
 * permissions granted to a group would be missing. Without a user name, no header is sent (client-go v0.36.3,
 * transport/round_trippers.go, `impersonatingRoundTripper`).
 */
export const impersonation = (user: Fields): Readonly<Record<string, string | readonly string[]>> => {
  const name = textOf(user['as']);
  if (name === '') return {};
  const [uid, groups] = [textOf(user['as-uid']), asStringList(user['as-groups'])];
  const extra = Object.entries(fields(user['as-user-extra'])).map(([key, values]): [string, readonly string[]] => [
    `Impersonate-Extra-${escapeHeaderName(key)}`,
    asStringList(values),
  ]);
  return {
    'Impersonate-User': name,
    ...(uid === '' ? {} : { 'Impersonate-Uid': uid }),
    ...(groups.length === 0 ? {} : { 'Impersonate-Group': groups }),
    ...Object.fromEntries(extra.filter(([, values]) => values.length > 0)),
  };
};

const asStringList = (value: unknown): readonly string[] => (Array.isArray(value) ? value.map(textOf) : []);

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
