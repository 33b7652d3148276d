// Logs in with a kubeconfig's `auth-provider` named `gcp` or `azure`. kubectl and @kubernetes/client-node have removed
// both, but workflows for earlier versions of the action may use them.
import { exec } from 'node:child_process';
import type { RequestOptions } from 'node:https';
import { promisify } from 'node:util';
import { JSONPath } from 'jsonpath-plus';
import { asKubeconfigFields, asKubeconfigString, type KubeconfigFields } from '../../base/kubeconfig/document.ts';
import type { ProcessEnvironment } from '../../base/kubeconfig/files.ts';
import type { LoadedKubeconfig } from '../../base/kubeconfig/load.ts';
import { asArray } from '../../base/util/shape.ts';
import { CredentialError, PLUGIN_TIMEOUT_MS } from './credentials.ts';

const PROVIDER_NAMES: readonly unknown[] = ['gcp', 'azure'];

const NO_TOKEN_MESSAGE =
  'the kubeconfig uses an `auth-provider`, which returned no token and which kubectl no longer supports; regenerate the kubeconfig with `gke-gcloud-auth-plugin` (GKE) or `kubelogin` (AKS)';

interface AccessToken {
  readonly value: string;
  /** The expiry time in epoch milliseconds, or NaN if it is unknown. */
  readonly expiresAt: number;
}

const isUsable = ({ value, expiresAt }: AccessToken): boolean => value !== '' && !(expiresAt < Date.now());

const readStoredToken = (config: KubeconfigFields): AccessToken => ({
  value: asKubeconfigString(config['access-token']),
  expiresAt: config['expiry']
    ? Date.parse(String(config['expiry']))
    : Number.parseInt(String(config['expires-on']), 10) * 1_000,
});

/** Reads the first match of a path in kubectl's notation, such as `{.credential.access_token}`. */
const readOutputField = (output: object, path: unknown): string => {
  const matches = JSONPath({ path: `$${asKubeconfigString(path).slice(1, -1)}`, json: output });
  return asKubeconfigString(asArray(matches).flat()[0]);
};

/** The command's own error is not shown, because it quotes arguments and output that may be secret. */
const runTokenCommand = async (config: KubeconfigFields, env: ProcessEnvironment): Promise<AccessToken> => {
  const program = asKubeconfigString(config['cmd-path']);
  if (program === '') throw new CredentialError(NO_TOKEN_MESSAGE, false);
  let token: AccessToken;
  try {
    // On Windows, gcloud is a batch file, which needs a shell.
    const command = `"${program}" ${asKubeconfigString(config['cmd-args'])}`;
    const running = promisify(exec)(command, { env, timeout: PLUGIN_TIMEOUT_MS });
    // A wrapper script that reads its standard input would otherwise wait until the timeout.
    running.child.stdin?.end();
    const output = JSON.parse((await running).stdout);
    token = {
      value: readOutputField(output, config['token-key']),
      expiresAt: Date.parse(readOutputField(output, config['expiry-key'])),
    };
  } catch {
    throw new CredentialError(NO_TOKEN_MESSAGE, false);
  }
  if (token.value === '') throw new CredentialError(NO_TOKEN_MESSAGE, false);
  return token;
};

/** Uses the kubeconfig's token until it expires, and then runs the provider's command for a new one. */
export const registerLegacyAuthProvider = (
  kubeconfig: LoadedKubeconfig,
  environment: ProcessEnvironment,
  addSecret: (token: string) => void,
): void => {
  let token: AccessToken | null = null;
  let pendingRenewal: Promise<AccessToken> | null = null;
  kubeconfig.config.addAuthenticator({
    isAuthProvider: (user) => PROVIDER_NAMES.includes(user.authProvider?.name),
    applyAuthentication: async (user, options: RequestOptions) => {
      const config = asKubeconfigFields(user.authProvider.config);
      token ??= readStoredToken(config);
      if (!isUsable(token)) {
        pendingRenewal ??= runTokenCommand(config, environment).finally(() => {
          pendingRenewal = null;
        });
        token = await pendingRenewal;
        addSecret(token.value);
      }
      options.headers = { ...options.headers, Authorization: `Bearer ${token.value}` };
    },
  });
};
