import { generateKeyPairSync, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { API_URL, getStackKubeconfigPath, STACK_USERS, type StackFolders } from './settings.ts';

export type TokensByUser = ReadonlyMap<string, string>;

/**
 * Writes the signing keys for ServiceAccount tokens, and a separate cluster-admin token for each component, so that the
 * audit log distinguishes them.
 */
export const writeKeysAndTokens = ({ run }: StackFolders): TokensByUser => {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  fs.writeFileSync(join(run, 'sa.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }), { mode: 0o600 });
  fs.writeFileSync(join(run, 'sa.pub'), publicKey.export({ type: 'spki', format: 'pem' }));
  const tokens = new Map<string, string>(STACK_USERS.map((user) => [user, randomBytes(24).toString('hex')]));
  const lines = [...tokens].map(([user, token]) => `${token},${user},${user},system:masters\n`);
  fs.writeFileSync(join(run, 'tokens.csv'), lines.join(''), { mode: 0o600 });
  return tokens;
};

export const readApiServerCertificate = ({ run }: StackFolders): string =>
  fs.readFileSync(join(run, 'certs/apiserver.crt'), 'utf8');

/** Builds a kubeconfig as JSON, which is valid YAML and can be read without a YAML parser. */
export const buildStackKubeconfig = (certificate: string, token: string, namespace: string, user: string): string => {
  const cluster = { server: API_URL, 'certificate-authority-data': Buffer.from(certificate).toString('base64') };
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'stack', cluster }],
    users: [{ name: user, user: { token } }],
    contexts: [{ name: 'stack', context: { cluster: 'stack', user, namespace } }],
    'current-context': 'stack',
  });
};

export const writeKubeconfigs = (folders: StackFolders, tokens: TokensByUser): void => {
  const certificate = readApiServerCertificate(folders);
  for (const user of STACK_USERS) {
    const text = buildStackKubeconfig(certificate, tokens.get(user) ?? '', 'default', user);
    fs.writeFileSync(getStackKubeconfigPath(folders, user), text, { mode: 0o600 });
  }
};
