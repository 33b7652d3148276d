import { type Agent, type IncomingMessage, request as requestHttp } from 'node:http';
import { type RequestOptions, request as requestHttps } from 'node:https';
import type { LocalFault } from '../../ports/cluster.ts';
import { readJwtExpiry } from '../../util/jwt.ts';
import { createSecretRedactor } from '../../util/redact.ts';
import { parseRetryAfter } from '../../util/retry-after.ts';
import { ok, type Result } from '../../util/units.ts';
import { listKubeconfigCredentials } from '../kubeconfig/credentials.ts';
import type { KubeconfigProblem } from '../kubeconfig/document.ts';
import { type KubeconfigOptions, type LoadedKubeconfig, loadKubeconfig } from '../kubeconfig/load.ts';
import {
  CredentialError,
  createCredentialReader,
  readCertificateExpiry,
  registerCredentialProvider,
  runPluginInteractively,
} from './credentials.ts';

// Sends API requests with retries, and reloads the kubeconfig when credentials expire.

const REQUEST_TIMEOUT_MS = 10_000;
const MAX_READ_ATTEMPTS = 3;
/** The backoff before the first retry. It triples with each further retry. */
const INITIAL_BACKOFF_MS = 200;
/**
 * If the API server's `Retry-After` is longer than this, the request is not retried here, and the caller decides
 * whether to wait.
 */
const MAX_RETRY_AFTER_MS = 2_000;
/**
 * The kubeconfig file may be replaced before its credentials expire. It is reloaded from this long before the expiry,
 * once every `RELOAD_INTERVAL_MS`.
 */
const RELOAD_EARLY_MS = 60_000;
const RELOAD_INTERVAL_MS = 30_000;

export interface ClusterOptions extends KubeconfigOptions {
  readonly userAgent: string;
  /** Called for every request, including retries. `proxied` requests are forwarded to a Service or pod. */
  readonly onRequest?: (kind: 'api' | 'proxied') => void;
  /** The timeout of each request attempt. The default is 10s. */
  readonly deadlineMs?: number;
  /** True if a user is at the terminal, so the first run of a credential plugin may prompt. Renewals never prompt. */
  readonly isInteractive?: boolean;
}

export type SendOutcome =
  | { readonly kind: 'answer'; readonly answer: ApiResponse }
  | {
      readonly kind: 'unreachable';
      readonly message: string;
      readonly isTooLarge?: true;
      readonly transient: boolean;
      readonly local?: LocalFault;
    };

export interface ApiSession {
  readonly loaded: LoadedKubeconfig;
  /**
   * The credentials' expiry time in epoch milliseconds. Null if it is unknown, or if the credentials renew themselves.
   */
  readonly expiresAt: number | null;
  readonly redact: (text: string) => string;
}

export interface ApiSender {
  session(): ApiSession;
  /**
   * Sends an API request, and never rejects. Reads are retried. After a 401, the kubeconfig is reloaded and the request
   * is resent once.
   */
  send(call: ApiCall, signal: AbortSignal): Promise<SendOutcome>;
}

export const createApiSender = (options: ClusterOptions): Result<ApiSender, KubeconfigProblem> => {
  const initialSession = createApiSession(options, options.isInteractive);
  if (!initialSession.ok) return initialSession;
  let session = initialSession.value;
  let reloadAt = 0;
  // Another job on this machine may switch the kubeconfig's current context. A reload is accepted only if it has the
  // same API server, so that a rollout stays in its cluster.
  const { server, context } = session.loaded;
  const reloadKubeconfig = (): void => {
    const sameContextSession = createApiSession({ ...options, context });
    const reloadedSession = sameContextSession.ok ? sameContextSession : createApiSession(options);
    if (reloadedSession.ok && reloadedSession.value.loaded.server === server) session = reloadedSession.value;
    reloadAt = Date.now() + RELOAD_INTERVAL_MS;
  };
  const sendWithCredentialReload = async (call: ApiCall, signal: AbortSignal): Promise<SendOutcome> => {
    const expiresSoon = session.expiresAt !== null && Date.now() > session.expiresAt - RELOAD_EARLY_MS;
    if (expiresSoon && Date.now() > reloadAt) reloadKubeconfig();
    const usedSession = session;
    const outcome = await sendRequestOnce(call, usedSession, options, signal);
    if (outcome.kind !== 'answer' || outcome.answer.status !== 401) return outcome;
    // If several concurrent requests get a 401, only the first reloads the kubeconfig.
    if (session === usedSession) reloadKubeconfig();
    // A 401 means that the API server did not process the request, so even a write is safe to resend.
    return session === usedSession ? outcome : sendRequestOnce(call, session, options, signal);
  };
  return ok({
    session: () => session,
    send: (call, signal) =>
      (call.method === 'GET' || call.isReadOnly === true) && call.isSingleAttempt !== true
        ? sendWithRetries(sendWithCredentialReload, call, signal, options.deadlineMs ?? REQUEST_TIMEOUT_MS)
        : sendWithCredentialReload(call, signal),
  });
};

/**
 * A session has an expiry time only with a static token or client certificate. An exec plugin or a token file keeps
 * supplying new credentials.
 */
const createApiSession = (options: ClusterOptions, mayPrompt = false): Result<ApiSession, KubeconfigProblem> => {
  const result = loadKubeconfig(options);
  if (!result.ok) return result;
  const kubeconfig = result.value;
  const secrets = new Set(kubeconfig.secrets);
  if (kubeconfig.renewableCredential !== null) {
    const initialCredential =
      mayPrompt && kubeconfig.renewableCredential.kind === 'exec'
        ? runPluginInteractively(kubeconfig.renewableCredential, options.environment)
        : null;
    const readCredential = createCredentialReader(
      kubeconfig.renewableCredential,
      options.environment,
      Date.now,
      initialCredential,
    );
    registerCredentialProvider(kubeconfig, async () => {
      const credential = await readCredential();
      for (const secret of listKubeconfigCredentials({ token: credential.token, key: credential.key }))
        secrets.add(secret);
      return credential;
    });
  }
  return ok({
    loaded: kubeconfig,
    expiresAt: getStaticCredentialExpiry(kubeconfig),
    redact: (text) => createSecretRedactor([...secrets])(text),
  });
};

const getStaticCredentialExpiry = ({ config, renewableCredential }: LoadedKubeconfig): number | null => {
  if (renewableCredential !== null) return null;
  const user = config.getCurrentUser();
  if (user?.token) return readJwtExpiry(user.token);
  return user?.certData ? readCertificateExpiry(Buffer.from(user.certData, 'base64')) : null;
};

/** The API server reports only "Unauthorized", so the expiry time is taken from the credential itself. */
const describeExpiredCredentials = ({ expiresAt }: ApiSession): string | null => {
  const expiry = new Date(expiresAt ?? Number.NaN);
  return expiry.getTime() <= Date.now()
    ? `The kubeconfig's credentials expired on ${expiry.toISOString().slice(0, 16).replace('T', ' at ')} UTC. Update the secret with new credentials`
    : null;
};

const sendRequestOnce = async (
  call: ApiCall,
  session: ApiSession,
  options: ClusterOptions,
  signal: AbortSignal,
): Promise<SendOutcome> => {
  options.onRequest?.(/\/(?:services|pods)\/[^/]+\/proxy\//.test(call.path) ? 'proxied' : 'api');
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(options.deadlineMs ?? REQUEST_TIMEOUT_MS)]);
  try {
    const response = await fetchApiResponse(session.loaded, call, options.userAgent, deadline);
    const authHint = describeExpiredCredentials(session) ?? session.loaded.authHint;
    return {
      kind: 'answer',
      answer: response.status === 401 && authHint !== null ? { ...response, authHint } : response,
    };
  } catch (error) {
    const reason = error instanceof TransportError ? error : new TransportError('the connection failed', true);
    const message = session.redact(`${session.loaded.server}: ${reason.message}`);
    const { transient, local } = reason;
    const isTooLarge = reason instanceof TooLargeError;
    return { kind: 'unreachable', message, transient, ...(local && { local }), ...(isTooLarge && { isTooLarge }) };
  }
};

/** Retries transient failures with backoff, and returns the outcome of the last attempt. */
const sendWithRetries = async (
  send: (call: ApiCall, signal: AbortSignal) => Promise<SendOutcome>,
  call: ApiCall,
  signal: AbortSignal,
  deadlineMs: number,
): Promise<SendOutcome> => {
  const giveUpAt = Date.now() + deadlineMs;
  for (let attempt = 1; ; attempt += 1) {
    const outcome = await send(call, signal);
    const waitMs = getRetryDelayMs(outcome);
    const isLastAttempt = attempt === MAX_READ_ATTEMPTS || Date.now() >= giveUpAt;
    if (waitMs === null || isLastAttempt || signal.aborted) return outcome;
    await sleepUnlessAborted(Math.max(waitMs, INITIAL_BACKOFF_MS * 3 ** (attempt - 1)), signal);
  }
};

/**
 * Returns the delay that the API server requests before a retry, or 0 if it requests none. Returns null if the read
 * should not be retried.
 */
const getRetryDelayMs = (outcome: SendOutcome): number | null => {
  if (outcome.kind === 'unreachable') return outcome.transient ? 0 : null;
  const { status, retryAfterMs } = outcome.answer;
  if (status !== 429 && status < 500) return null;
  const waitMs = retryAfterMs ?? 0;
  return waitMs > MAX_RETRY_AFTER_MS ? null : waitMs;
};

/** The sleep ends early, without an error, if the signal aborts. */
const sleepUnlessAborted = (waitMs: number, signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const timer = setTimeout(finishSleep, waitMs);
    function finishSleep(): void {
      clearTimeout(timer);
      signal.removeEventListener('abort', finishSleep);
      resolve();
    }
    signal.addEventListener('abort', finishSleep, { once: true });
  });

// The rest of this file sends a single HTTP request to the API server.

/**
 * This limit exceeds any realistic API response. A page of 500 objects of 1 MiB each would be larger, but does not
 * occur in practice.
 */
const MAX_BODY_BYTES = 64 * 1024 * 1024;
/**
 * This is below the idle timeouts of API servers and load balancers, so that no request is sent on a connection that is
 * about to close.
 */
const IDLE_CONNECTION_TIMEOUT_MS = 20_000;

export interface ApiCall {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** The request path, including the query string. */
  readonly path: string;
  readonly contentType: string | null;
  readonly body: string | null;
  readonly accept: string;
  /** True for a POST that changes nothing, such as an access review. It is retried like a GET. */
  readonly isReadOnly?: true;
  /** True if the request is never retried, because the next poll follows soon anyway. */
  readonly isSingleAttempt?: true;
  readonly maxResponseBytes?: number;
  /** Extra headers for the proxied backend. The client's own headers take precedence. */
  readonly headers?: readonly (readonly [name: string, value: string])[];
}

export const buildGetCall = (path: string, accept = 'application/json'): ApiCall => ({
  method: 'GET',
  path,
  contentType: null,
  body: null,
  accept,
});

export interface ApiResponse {
  /** For a 401, a hint about the likely problem with this type of credential. */
  readonly authHint?: string;
  readonly status: number;
  readonly body: string;
  readonly retryAfterMs: number | null;
}

/** The request got no HTTP response. The error message contains no credentials. */
class TransportError extends Error {
  /** True if retrying the request may help. */
  readonly transient: boolean;
  readonly local: LocalFault | undefined;
  constructor(message: string, transient: boolean, local?: LocalFault) {
    super(message);
    this.name = 'TransportError';
    this.transient = transient;
    this.local = local;
  }
}

class TooLargeError extends TransportError {}

class ResetError extends TransportError {}

/** True if the other side closed an established connection before its response was complete. */
export const isConnectionReset = (error: unknown): boolean => error instanceof ResetError;

/**
 * Sends one request with the TLS, authentication and proxy settings of @kubernetes/client-node. Throws a TransportError
 * if no response arrives.
 */
export const fetchApiResponse = async (
  kubeconfig: LoadedKubeconfig,
  call: ApiCall,
  userAgent: string,
  signal: AbortSignal,
): Promise<ApiResponse> => {
  const response = await openApiResponseStream(kubeconfig, call, userAgent, signal);
  try {
    const body = await readResponseText(response, call.maxResponseBytes ?? MAX_BODY_BYTES);
    const retryAfter = response.headers['retry-after'] ?? null;
    return { status: response.statusCode ?? 0, body, retryAfterMs: parseRetryAfter(retryAfter, Date.now()) };
  } catch (error) {
    throw asTransportError(error, signal);
  }
};

/** Sends a request and returns the response with its body unread, so that a watch can stream it. */
export const openApiResponseStream = async (
  kubeconfig: LoadedKubeconfig,
  call: ApiCall,
  userAgent: string,
  signal: AbortSignal,
): Promise<IncomingMessage> => {
  try {
    const options = await buildRequestOptions(kubeconfig, call, userAgent, signal);
    const url = new URL(kubeconfig.server + call.path);
    return await new Promise<IncomingMessage>((resolve, reject) => {
      const request = (url.protocol === 'https:' ? requestHttps : requestHttp)(url, options, resolve);
      request.on('error', reject);
      request.end(call.body ?? undefined);
    });
  } catch (error) {
    throw asTransportError(error, signal);
  }
};

const buildRequestOptions = async (
  kubeconfig: LoadedKubeconfig,
  call: ApiCall,
  userAgent: string,
  signal: AbortSignal,
): Promise<RequestOptions> => {
  // `timeout` closes only idle connections. An active request is limited by the abort signal instead.
  const options: RequestOptions = { timeout: IDLE_CONNECTION_TIMEOUT_MS };
  await kubeconfig.config.applyToHTTPSOptions(options);
  signal.throwIfAborted();
  if (typeof options.agent === 'object') configureHttpAgent(options.agent, options);
  const lengthHeader = call.body === null ? {} : { 'Content-Length': String(Buffer.byteLength(call.body)) };
  const typeHeader = call.contentType === null ? {} : { 'Content-Type': call.contentType };
  const headers = {
    ...Object.fromEntries(call.headers ?? []),
    ...options.headers,
    ...kubeconfig.headers,
    Accept: call.accept,
    'User-Agent': userAgent,
    ...typeHeader,
    ...lengthHeader,
  };
  return { ...options, method: call.method, headers, signal };
};

/**
 * Enables keep-alive and updates the client certificate on the HTTP agent. @kubernetes/client-node creates one agent
 * per configuration, which closes each connection after a request and keeps its first certificate even if a plugin
 * renews it. Node pools connections separately for each certificate.
 */
const configureHttpAgent = (agent: Agent, { cert, key }: RequestOptions): void => {
  Object.assign(agent, { keepAlive: true });
  const hasClientCertificate = cert !== undefined && key !== undefined;
  if (hasClientCertificate && 'options' in agent) Object.assign(agent.options ?? {}, { cert, key });
};

const readResponseText = async (response: IncomingMessage, maxBytes: number): Promise<string> => {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response) {
    chunks.push(chunk);
    size += chunk.length;
    if (size > maxBytes) throw new TooLargeError(`the response is larger than ${maxBytes / 1024 / 1024} MiB`, false);
  }
  return Buffer.concat(chunks).toString('utf8');
};

const LEGACY_AUTH_PROVIDER =
  'the kubeconfig uses an `auth-provider`, which returned no token and which kubectl no longer supports; regenerate the kubeconfig with `gke-gcloud-auth-plugin` (GKE) or `kubelogin` (AKS)';

const asTransportError = (error: unknown, signal: AbortSignal): TransportError => {
  if (error instanceof TransportError) return error;
  if (error instanceof CredentialError)
    return new TransportError(error.message, false, error.isOfPlugin ? 'credential-plugin' : undefined);
  if (signal.aborted) {
    const isDeadline = signal.reason instanceof DOMException && signal.reason.name === 'TimeoutError';
    return new TransportError(isDeadline ? 'the request timed out' : 'the request was cancelled', isDeadline);
  }
  if (!(error instanceof Error)) return new TransportError('the connection failed', true);
  // The original error is not shown because it contains the auth provider's whole command (client-node 2.0.1,
  // gcp_auth.js and azure_auth.js).
  if (/^(?:Failed to refresh token|Token is expired)/.test(error.message))
    return new TransportError(LEGACY_AUTH_PROVIDER, false);
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  if (/CERT|SIGNATURE/.test(code))
    return new TransportError(`the server's certificate is not trusted (${code})`, false);
  // Node's error is not shown because it quotes the path, and users sometimes paste the private key where its path
  // belongs.
  if (code === 'ENOENT' || 'path' in error) {
    return new TransportError(
      `a file referenced by the kubeconfig cannot be read (${code}); \`kubectl config view --raw --flatten --minify\` prints a self-contained kubeconfig, and inline content needs a key ending in \`-data\`, such as \`certificate-authority-data\``,
      false,
      'kubeconfig-file',
    );
  }
  if (error.message.startsWith('Bad response: ')) {
    return new TransportError(`the proxy refused to connect (${error.message.slice(14)})`, false);
  }
  if (code === 'ECONNRESET') return new ResetError(error.message || code, true);
  return new TransportError(error.message || code || 'the connection failed', true);
};
