// Reads and renews credentials from exec plugins and token files.
import { spawn, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { RequestOptions } from 'node:https';
import type { Environment } from '../kubeconfig/files.ts';
import { type LoadedKubeconfig, OWN_PROVIDER } from '../kubeconfig/load.ts';
import { decodedText } from '../kubeconfig/text.ts';
import type { OwnCredential } from '../kubeconfig/user.ts';

/** A plugin that says nothing for this long hangs, or waits for a person. */
const PLUGIN_TIMEOUT_MS = 30_000;
/** Renewed this long before the end, so that no call is sent with a credential that ends on its way. */
const RENEW_EARLY_MS = 60_000;
const TOKEN_FILE_READ_EVERY_MS = 30_000;
/** What is left of a credential that is still sent while a new one is fetched. */
const SPARE_MS = 5_000;
const RENEW_AGAIN_MS = 10_000;

export interface Credential {
  readonly token: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  /** Epoch ms; null: until the server refuses it. */
  readonly expiresAt: number | null;
}

/** Says in words fit for the user why no credential could be had. */
export class CredentialError extends Error {
  readonly isOfPlugin: boolean;
  constructor(message: string, isOfPlugin = true) {
    super(message);
    this.isOfPlugin = isOfPlugin;
    this.name = 'CredentialError';
  }
}

/**
 * Token files, which client-node does not read, and exec plugins, which it asks again only after their credential has
 * ended. A new credential is fetched a minute before the end of the old one, which is used meanwhile: no call waits for a
 * plugin, and a plugin that fails once does no harm while the old credential lasts. `now`: epoch ms.
 */
export const credentialReader = (
  own: OwnCredential,
  environment: Environment,
  now: () => number = Date.now,
  first: Credential | null = null,
): (() => Promise<Credential>) => {
  let current: { readonly credential: Credential; readonly renewAt: number } | null = null;
  let reading: Promise<Credential> | null = null;
  const keep = (credential: Credential): Credential => {
    const renewAt = own.kind === 'exec' ? (credential.expiresAt ?? Number.POSITIVE_INFINITY) - RENEW_EARLY_MS : 0;
    current = { credential, renewAt: Math.max(renewAt, now() + TOKEN_FILE_READ_EVERY_MS) };
    return credential;
  };
  if (first !== null) keep(first);
  const read = async (): Promise<Credential> =>
    keep(own.kind === 'exec' ? await runPlugin(own, environment) : readTokenFile(own));
  const renew = (): Promise<Credential> => {
    reading ??= read().finally(() => {
      reading = null;
    });
    return reading;
  };
  return async () => {
    const known = current;
    if (known !== null && now() < known.renewAt) return known.credential;
    if (known === null || now() > (known.credential.expiresAt ?? Number.POSITIVE_INFINITY) - SPARE_MS) return renew();
    const renewed = renew().catch(() => {
      current = { ...known, renewAt: now() + RENEW_AGAIN_MS };
      return known.credential;
    });
    // A file is there at once; a plugin is not waited for.
    return own.kind === 'exec' ? known.credential : renewed;
  };
};

/** Lets client-node apply our credentials with everything else that it applies. */
export const useCredential = (loaded: LoadedKubeconfig, credential: () => Promise<Credential>): void => {
  loaded.config.addAuthenticator({
    isAuthProvider: (user) => user.authProvider?.name === OWN_PROVIDER,
    applyAuthentication: async (_user, options: RequestOptions) => {
      const { token, cert, key } = await credential();
      if (token !== null) options.headers = { ...options.headers, Authorization: `Bearer ${token}` };
      if (cert !== null) options.cert = cert;
      if (key !== null) options.key = key;
    },
  });
};

/** Its path is not quoted: people put the token itself there. */
const readTokenFile = ({ path, spare }: OwnCredential & { readonly kind: 'token-file' }): Credential => {
  const token = contentOf(path) || spare;
  if (token === null) throw new CredentialError("the kubeconfig's tokenFile cannot be read, or is empty", false);
  return { token, cert: null, key: null, expiresAt: null };
};

const contentOf = (path: string): string => {
  try {
    const bytes = readFileSync(path);
    return (decodedText(bytes) ?? bytes.toString('utf8')).trim();
  } catch {
    return '';
  }
};

type Exec = OwnCredential & { readonly kind: 'exec' };

/**
 * https://kubernetes.io/docs/reference/access-authn-authz/authentication/#input-and-output-formats. The variable comes last
 * and the cluster only when asked for: client-go v0.36.3, plugin/pkg/client/auth/exec/exec.go, `refreshCredsLocked`.
 */
const pluginEnvironment = (exec: Exec, environment: Environment, interactive: boolean): NodeJS.ProcessEnv => {
  const spec = { interactive, ...(exec.cluster === null ? {} : { cluster: exec.cluster }) };
  const info = { apiVersion: exec.apiVersion, kind: 'ExecCredential', spec };
  return { ...environment, ...exec.env, KUBERNETES_EXEC_INFO: JSON.stringify(info) };
};

const runPlugin = async (exec: Exec, environment: Environment): Promise<Credential> =>
  credentialIn(await outputOf(exec, pluginEnvironment(exec, environment, false)), exec);

/**
 * Runs the plugin with the terminal and without a time limit, so that it can ask for a code or wait for a browser login.
 * It blocks, which is safe before the first request. null: it failed, and the first request reports why.
 */
export const loginAtTerminal = (exec: Exec, environment: Environment): Credential | null => {
  const interactive = exec.refusesInput !== true;
  const { status, stdout } = spawnSync(exec.command, [...exec.args], {
    env: pluginEnvironment(exec, environment, interactive),
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    encoding: 'utf8',
  });
  try {
    return status === 0 ? credentialIn(stdout, exec) : null;
  } catch {
    return null;
  }
};

const credentialIn = (output: string, exec: Exec): Credential => {
  try {
    const { status } = JSON.parse(output);
    const end = Date.parse(String(status.expirationTimestamp ?? ''));
    const text = (value: unknown): string | null => (typeof value === 'string' && value !== '' ? value : null);
    return {
      token: text(status.token),
      cert: text(status.clientCertificateData),
      key: text(status.clientKeyData),
      expiresAt: Number.isNaN(end) ? null : end,
    };
  } catch {
    throw new CredentialError(`${pluginName(exec)} did not print an ExecCredential`);
  }
};

const outputOf = (exec: Exec, env: NodeJS.ProcessEnv): Promise<string> =>
  new Promise((resolve, reject) => {
    const plugin = spawn(exec.command, [...exec.args], { env, timeout: PLUGIN_TIMEOUT_MS, windowsHide: true });
    let output = '';
    let complaint = '';
    plugin.stdin.end();
    plugin.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      output += chunk;
    });
    plugin.stderr.setEncoding('utf8').on('data', (chunk: string) => {
      complaint = (complaint + chunk).slice(-4096);
    });
    plugin.on('error', () =>
      reject(
        new CredentialError(`${pluginName(exec)} cannot be started${inWords(exec.installHint) || howToGet(exec)}`),
      ),
    );
    const end = (code: number | null, signal: NodeJS.Signals | null): void => {
      const ending = signal ?? `exit code ${code}`;
      const person = exec.needsPerson ? '; it requires an interactive terminal (interactiveMode: Always)' : '';
      if (code === 0) resolve(output);
      else
        reject(new CredentialError(`${pluginName(exec)} failed (${ending}${person})${inWords(lastLine(complaint))}`));
    };
    plugin.on('close', end);
    // What it has started may hold its output open for ever.
    plugin.on('exit', (code, signal) => {
      if (signal !== null) end(code, signal);
    });
  });

/** The steps are those of docs/reference/rbac.md, "EKS, GKE and AKS". */
const BROUGHT_BY: ReadonlyMap<string, string> = new Map([
  [
    'kubelogin',
    'for AKS, use `azure/use-kubelogin`, and `azure/aks-set-context` with `use-kubelogin` for a non-interactive kubeconfig',
  ],
  ['aws-iam-authenticator', 'for EKS, `aws eks update-kubeconfig` writes a kubeconfig that does not need it'],
  [
    'gke-gcloud-auth-plugin',
    'use `google-github-actions/setup-gcloud` with `install_components: gke-gcloud-auth-plugin`',
  ],
]);

const howToGet = (exec: Exec): string => {
  const known = BROUGHT_BY.get(fileName(exec));
  return `: install it in an earlier step${known === undefined ? '' : `; ${known}`}`;
};

const fileName = ({ command }: Exec): string => command.split(/[\\/]/).at(-1) ?? '';

/** The file's name without its folder, which may be a piece of anything. */
const pluginName = (exec: Exec): string => {
  const name = fileName(exec);
  return /^[\w.+ -]{1,64}$/.test(name) ? `the credential plugin ${name}` : 'the credential plugin';
};

/** Plugins say there what to do. */
const lastLine = (text: string): string => text.trim().split('\n').at(-1) ?? '';

/** Whatever is long enough to be a token is left out, and not the page that says how to install a plugin. */
const TOKEN = /(https:\/\/[a-z./-]+)(?![\w+=./-])|[\w+/=.-]{32,}/g;
const inWords = (text: string): string => {
  const line = text.replaceAll(/\s+/g, ' ').trim();
  return line === '' ? '' : `: ${line.replaceAll(TOKEN, (_, page?: string) => page ?? '***').slice(0, 200)}`;
};

/** When a PEM client certificate ends, epoch ms; null when it cannot be read. */
export const certificateExpiresAt = (pem: string | Buffer): number | null => {
  try {
    const end = Date.parse(new X509Certificate(pem).validTo);
    return Number.isNaN(end) ? null : end;
  } catch {
    return null;
  }
};
