import { readFileSync } from 'node:fs';
import { withoutBearer } from './credentials.ts';
import { entries, type Fields, fields, textOf } from './document.ts';

/** Credentials that client-node does not read, or does not renew in time; ours to apply. */
export type OwnCredential =
  | {
      readonly kind: 'token-file';
      readonly path: string;
      /** Used while the file cannot be read; null: there is none. */
      readonly spare: string | null;
    }
  | ({ readonly kind: 'exec' } & Plugin);

export interface Plugin {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly apiVersion: string;
  /** The cluster information passed to the plugin; null if none. */
  readonly cluster: Fields | null;
  /** How to get it, in the words of whoever wrote the kubeconfig. */
  readonly installHint: string;
  /** It says that it cannot do without a person at a terminal. */
  readonly needsPerson: boolean;
  /** `interactiveMode: Never`: it does not get stdin, even at a terminal. */
  readonly refusesInput?: true;
}

/** People copy it from a header, with the scheme before it. No token has a space. */
export const tokenOf = (user: Fields): string => withoutBearer(textOf(user['token']));

/**
 * A token file wins over a token, and both over a plugin: client-go v0.36.3, transport/round_trippers.go,
 * `NewBearerAuthWithRefreshRoundTripper`, and plugin/pkg/client/auth/exec/exec.go, `UpdateTransportConfig`.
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
    cluster: exec['provideClusterInfo'] === true ? clusterInfo(cluster, server) : null,
    installHint: textOf(exec['installHint']),
    needsPerson: exec['interactiveMode'] === 'Always',
    ...(exec['interactiveMode'] === 'Never' && { refusesInput: true }),
  };
};

/** client-go v0.36.3, rest/exec.go, `ConfigToExecCluster`; fields of pkg/apis/clientauthentication/v1/types.go. */
const clusterInfo = (cluster: Fields, server: string): Fields => {
  const extension = entries(cluster['extensions']).find(({ name }) => name === 'client.authentication.k8s.io/exec');
  const all = {
    server,
    'tls-server-name': cluster['tls-server-name'],
    'insecure-skip-tls-verify': cluster['insecure-skip-tls-verify'],
    'certificate-authority-data': textOf(cluster['certificate-authority-data']) || base64Of(cluster),
    'proxy-url': cluster['proxy-url'],
    'disable-compression': cluster['disable-compression'],
    config: extension?.['extension'],
  };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined && value !== ''));
};

const base64Of = (cluster: Fields): string => {
  const path = textOf(cluster['certificate-authority']);
  try {
    return path === '' ? '' : readFileSync(path).toString('base64');
  } catch {
    // The first request says so.
    return '';
  }
};

/**
 * Whom the user acts as. client-node 2.0.1 sends the name only, so that a right which comes from a group would be missing.
 * client-go v0.36.3, transport/round_trippers.go, `impersonatingRoundTripper`; without a name the rest means nothing.
 */
export const impersonation = (user: Fields): Readonly<Record<string, string | readonly string[]>> => {
  const name = textOf(user['as']);
  if (name === '') return {};
  const [uid, groups] = [textOf(user['as-uid']), textsOf(user['as-groups'])];
  const extra = Object.entries(fields(user['as-user-extra'])).map(([key, values]): [string, readonly string[]] => [
    `Impersonate-Extra-${headerName(key)}`,
    textsOf(values),
  ]);
  return {
    'Impersonate-User': name,
    ...(uid === '' ? {} : { 'Impersonate-Uid': uid }),
    ...(groups.length === 0 ? {} : { 'Impersonate-Group': groups }),
    ...Object.fromEntries(extra.filter(([, values]) => values.length > 0)),
  };
};

const textsOf = (value: unknown): readonly string[] => (Array.isArray(value) ? value.map(textOf) : []);

/** Bytes that no header's name may have are written as `%2F`: the same file, `headerKeyEscape`. */
const headerName = (key: string): string =>
  [...Buffer.from(key)]
    .map((byte) => String.fromCharCode(byte))
    .map((letter) =>
      /[\w!#$&'*+.^`|~-]/.test(letter)
        ? letter
        : `%${letter.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
    )
    .join('');
