// Reads and renews credentials from exec plugins and token files.
import { spawn, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { RequestOptions } from 'node:https';
import type { ProcessEnvironment } from '../../base/kubeconfig/files.ts';
import { type LoadedKubeconfig, OWN_AUTH_PROVIDER } from '../../base/kubeconfig/load.ts';
import type { RenewableCredential } from '../../base/kubeconfig/user.ts';
import { decodeText } from '../../base/util/decode-text.ts';

/** A credential plugin that runs for this long is assumed to be hung or waiting for user input. */
const PLUGIN_TIMEOUT_MS = 30_000;
/** A credential is renewed this long before it expires, so that it cannot expire while a request is in flight. */
const RENEW_EARLY_MS = 60_000;
const TOKEN_FILE_READ_INTERVAL_MS = 30_000;
/** While a renewal is running, the old credential is still used if it is valid for at least this long. */
const MIN_REMAINING_VALIDITY_MS = 5_000;
const RENEW_RETRY_MS = 10_000;

export interface Credential {
  readonly token: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  /** The expiry time in epoch milliseconds. Null if the credential is used until the API server rejects it. */
  readonly expiresAt: number | null;
}

/** An error in obtaining a credential, with a message that is suitable for the user. */
export class CredentialError extends Error {
  readonly isFromPlugin: boolean;
  constructor(message: string, isFromPlugin = true) {
    super(message);
    this.isFromPlugin = isFromPlugin;
    this.name = 'CredentialError';
  }
}

/**
 * Creates a function that returns the current credential from a token file or an exec plugin. @kubernetes/client-node
 * does not read token files, and reruns a plugin only after its credential has expired.
 *
 * A plugin's credential is renewed in the background a minute before expiry. Requests use the old credential while it
 * is valid, so they neither wait for the plugin nor fail with it. `now` returns epoch milliseconds.
 */
export const createCredentialReader = (
  source: RenewableCredential,
  environment: ProcessEnvironment,
  now: () => number = Date.now,
  initialCredential: Credential | null = null,
): (() => Promise<Credential>) => {
  let current: { readonly credential: Credential; readonly renewAt: number } | null = null;
  let pendingRenewal: Promise<Credential> | null = null;
  const cacheCredential = (credential: Credential): Credential => {
    const renewAt = source.kind === 'exec' ? (credential.expiresAt ?? Number.POSITIVE_INFINITY) - RENEW_EARLY_MS : 0;
    current = { credential, renewAt: Math.max(renewAt, now() + TOKEN_FILE_READ_INTERVAL_MS) };
    return credential;
  };
  if (initialCredential !== null) cacheCredential(initialCredential);
  const fetchCredential = async (): Promise<Credential> =>
    cacheCredential(source.kind === 'exec' ? await runCredentialPlugin(source, environment) : readTokenFile(source));
  const renewCredential = (): Promise<Credential> => {
    pendingRenewal ??= fetchCredential().finally(() => {
      pendingRenewal = null;
    });
    return pendingRenewal;
  };
  return async () => {
    const cached = current;
    if (cached !== null && now() < cached.renewAt) return cached.credential;
    if (
      cached === null ||
      now() > (cached.credential.expiresAt ?? Number.POSITIVE_INFINITY) - MIN_REMAINING_VALIDITY_MS
    )
      return renewCredential();
    const renewal = renewCredential().catch(() => {
      current = { ...cached, renewAt: now() + RENEW_RETRY_MS };
      return cached.credential;
    });
    // Reading a token file is fast, so it is awaited. An exec plugin renews in the background.
    return source.kind === 'exec' ? cached.credential : renewal;
  };
};

/**
 * Registers the credential as an authenticator, so that @kubernetes/client-node applies it together with its other
 * request options.
 */
export const registerCredentialProvider = (
  kubeconfig: LoadedKubeconfig,
  getCredential: () => Promise<Credential>,
): void => {
  kubeconfig.config.addAuthenticator({
    isAuthProvider: (user) => user.authProvider?.name === OWN_AUTH_PROVIDER,
    applyAuthentication: async (_user, options: RequestOptions) => {
      const { token, cert, key } = await getCredential();
      if (token !== null) options.headers = { ...options.headers, Authorization: `Bearer ${token}` };
      if (cert !== null) options.cert = cert;
      if (key !== null) options.key = key;
    },
  });
};

/** The error does not quote the `tokenFile` path, because users sometimes put the token itself there. */
const readTokenFile = ({ path, fallbackToken }: RenewableCredential & { readonly kind: 'token-file' }): Credential => {
  const token = readFileTextOrEmpty(path) || fallbackToken;
  if (token === null)
    throw new CredentialError("the kubeconfig's tokenFile cannot be read as text, or is empty", false);
  return { token, cert: null, key: null, expiresAt: null };
};

const readFileTextOrEmpty = (path: string): string => {
  try {
    const text = decodeText(readFileSync(path));
    return text.ok ? text.value.trim() : '';
  } catch {
    return '';
  }
};

type ExecPlugin = RenewableCredential & { readonly kind: 'exec' };

/**
 * Builds an exec plugin's environment. As in client-go, `KUBERNETES_EXEC_INFO` overrides any variable of that name, and
 * includes the cluster only if the plugin requests it.
 *
 * Sources: `refreshCredsLocked` in client-go v0.36.3, plugin/pkg/client/auth/exec/exec.go, and
 * https://kubernetes.io/docs/reference/access-authn-authz/authentication/#input-and-output-formats
 */
const buildPluginEnvironment = (
  exec: ExecPlugin,
  environment: ProcessEnvironment,
  interactive: boolean,
): NodeJS.ProcessEnv => {
  const spec = { interactive, ...(exec.cluster === null ? {} : { cluster: exec.cluster }) };
  const info = { apiVersion: exec.apiVersion, kind: 'ExecCredential', spec };
  return { ...environment, ...exec.env, KUBERNETES_EXEC_INFO: JSON.stringify(info) };
};

const runCredentialPlugin = async (exec: ExecPlugin, environment: ProcessEnvironment): Promise<Credential> =>
  parseExecCredential(await capturePluginOutput(exec, buildPluginEnvironment(exec, environment, false)), exec);

/**
 * Runs the credential plugin on the terminal without a time limit, so that it can prompt for a code or wait for a
 * browser login. The call blocks, which is safe before the first API request. Returns null if the plugin fails, and the
 * first request then reports the cause.
 */
export const runPluginInteractively = (exec: ExecPlugin, environment: ProcessEnvironment): Credential | null => {
  const interactive = exec.isNeverInteractive !== true;
  const { status, stdout } = spawnSync(exec.command, [...exec.args], {
    env: buildPluginEnvironment(exec, environment, interactive),
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    encoding: 'utf8',
  });
  try {
    return status === 0 ? parseExecCredential(stdout, exec) : null;
  } catch {
    return null;
  }
};

const parseExecCredential = (output: string, exec: ExecPlugin): Credential => {
  try {
    const { status } = JSON.parse(output);
    const expiryMs = Date.parse(String(status.expirationTimestamp ?? ''));
    const asNonEmptyString = (value: unknown): string | null =>
      typeof value === 'string' && value !== '' ? value : null;
    return {
      token: asNonEmptyString(status.token),
      cert: asNonEmptyString(status.clientCertificateData),
      key: asNonEmptyString(status.clientKeyData),
      expiresAt: Number.isNaN(expiryMs) ? null : expiryMs,
    };
  } catch {
    throw new CredentialError(`${describeCredentialPlugin(exec)} did not print an ExecCredential`);
  }
};

const capturePluginOutput = (exec: ExecPlugin, env: NodeJS.ProcessEnv): Promise<string> =>
  new Promise((resolve, reject) => {
    const plugin = spawn(exec.command, [...exec.args], { env, timeout: PLUGIN_TIMEOUT_MS, windowsHide: true });
    let output = '';
    let stderrTail = '';
    plugin.stdin.end();
    plugin.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      output += chunk;
    });
    plugin.stderr.setEncoding('utf8').on('data', (chunk: string) => {
      stderrTail = (stderrTail + chunk).slice(-4096);
    });
    plugin.on('error', () =>
      reject(
        new CredentialError(
          `${describeCredentialPlugin(exec)} cannot be started${formatRedactedPluginMessage(exec.installHint) || formatInstallHint(exec)}`,
        ),
      ),
    );
    const onPluginExit = (code: number | null, signal: NodeJS.Signals | null): void => {
      const exitReason = signal ?? `exit code ${code}`;
      const interactiveHint = exec.requiresTerminal
        ? '; it requires an interactive terminal (interactiveMode: Always)'
        : '';
      if (code === 0) resolve(output);
      else
        reject(
          new CredentialError(
            `${describeCredentialPlugin(exec)} failed (${exitReason}${interactiveHint})${formatRedactedPluginMessage(getLastLine(stderrTail))}`,
          ),
        );
    };
    plugin.on('close', onPluginExit);
    // If the credential plugin was killed, its `exit` event is enough. A child process of the plugin may keep its
    // output open forever, so `close` might never fire.
    plugin.on('exit', (code, signal) => {
      if (signal !== null) onPluginExit(code, signal);
    });
  });

/** These install hints match docs/guides/cloud-authentication.md. */
const INSTALL_HINTS: ReadonlyMap<string, string> = new Map([
  ['kubelogin', 'for AKS, use `azure/use-kubelogin`, and then `kubelogin convert-kubeconfig --login workloadidentity`'],
  ['aws-iam-authenticator', 'for EKS, `aws eks update-kubeconfig` writes a kubeconfig that does not need it'],
  [
    'gke-gcloud-auth-plugin',
    'use `google-github-actions/setup-gcloud` with `install_components: gke-gcloud-auth-plugin`',
  ],
]);

const formatInstallHint = (exec: ExecPlugin): string => {
  const hint = INSTALL_HINTS.get(getPluginFileName(exec));
  return `: install it first${hint === undefined ? '' : `; ${hint}`}`;
};

const getPluginFileName = ({ command }: ExecPlugin): string => command.split(/[\\/]/).at(-1) ?? '';

/**
 * Names a credential plugin in messages by its file name only. The rest of its command is not printed, because it could
 * contain any text, including a secret.
 */
const describeCredentialPlugin = (exec: ExecPlugin): string => {
  const name = getPluginFileName(exec);
  return /^[\w.+ -]{1,64}$/.test(name) ? `the credential plugin ${name}` : 'the credential plugin';
};

/** Credential plugins usually print their advice on the last line of stderr. */
const getLastLine = (text: string): string => text.trim().split('\n').at(-1) ?? '';

/**
 * Matches any string long enough to be a token, so that it can be masked. Plain URLs are captured separately and kept,
 * because they link to install instructions.
 */
const URL_OR_TOKEN = /(https:\/\/[a-z./-]+)(?![\w+=./-])|[\w+/=.-]{32,}/g;
const formatRedactedPluginMessage = (text: string): string => {
  const line = text.replaceAll(/\s+/g, ' ').trim();
  return line === '' ? '' : `: ${line.replaceAll(URL_OR_TOKEN, (_, url?: string) => url ?? '***').slice(0, 200)}`;
};

/** Returns the expiry time of a PEM client certificate in epoch milliseconds, or null if it cannot be parsed. */
export const readCertificateExpiry = (pem: string | Buffer): number | null => {
  try {
    const expiryMs = Date.parse(new X509Certificate(pem).validTo);
    return Number.isNaN(expiryMs) ? null : expiryMs;
  } catch {
    return null;
  }
};
