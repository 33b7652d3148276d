import { type Agent, type IncomingMessage, request as requestHttp } from 'node:http';
import { type RequestOptions, request as requestHttps } from 'node:https';
import type { LocalFault } from '../../ports/cluster.ts';
import { tokenExpiresAt } from '../../util/jwt.ts';
import { redactor } from '../../util/redact.ts';
import { retryAfterMs } from '../../util/retry-after.ts';
import { ok, type Result } from '../../util/units.ts';
import { credentialsIn } from '../kubeconfig/credentials.ts';
import type { Problem } from '../kubeconfig/document.ts';
import { type KubeconfigOptions, type LoadedKubeconfig, loadKubeconfig } from '../kubeconfig/load.ts';
import {
  CredentialError,
  certificateExpiresAt,
  credentialReader,
  loginAtTerminal,
  useCredential,
} from './credentials.ts';

// Sends API requests with retries, and reloads the kubeconfig when credentials expire.

const DEADLINE_MS = 10_000;
const READ_TRIES = 3;
/** Three times as long each time. */
const FIRST_PAUSE_MS = 200;
/** A longer wait that the server asks for is the caller's to spend. */
const LONGEST_RETRY_WAIT_MS = 2_000;
/** The kubeconfig file may be replaced before its credentials expire. Reloading starts this early, at this interval. */
const RELOAD_EARLY_MS = 60_000;
const RELOAD_EVERY_MS = 30_000;

export interface ClusterOptions extends KubeconfigOptions {
  readonly userAgent: string;
  /** Called for every request, including retries. `proxied` requests are forwarded to a Service or pod. */
  readonly onRequest?: (kind: 'api' | 'proxied') => void;
  /** Of each attempt; 10 s when left out. */
  readonly deadlineMs?: number;
  /** A person is at the terminal, so the first run of a credential plugin may prompt. Renewals never do. */
  readonly isInteractive?: boolean;
}

export type Outcome =
  | { readonly kind: 'answer'; readonly answer: Answer }
  | {
      readonly kind: 'unreachable';
      readonly message: string;
      readonly isTooLarge?: true;
      readonly transient: boolean;
      readonly local?: LocalFault;
    };

export interface Session {
  readonly loaded: LoadedKubeconfig;
  /** Epoch ms; null if unknown, or if the credentials refresh. */
  readonly expiresAt: number | null;
  readonly redact: (text: string) => string;
}

export interface Sender {
  session(): Session;
  /** Reads are tried again; a 401 makes the kubeconfig be read anew once. Never rejects. */
  send(call: Call, signal: AbortSignal): Promise<Outcome>;
}

export const createSender = (options: ClusterOptions): Result<Sender, Problem> => {
  const first = openSession(options, options.isInteractive);
  if (!first.ok) return first;
  let session = first.value;
  let reloadAt = 0;
  // Another job of this machine may have chosen another context meanwhile: a rollout stays in the cluster where it began.
  const { server, context } = session.loaded;
  const reload = (): void => {
    const same = openSession({ ...options, context });
    const renewed = same.ok ? same : openSession(options);
    if (renewed.ok && renewed.value.loaded.server === server) session = renewed.value;
    reloadAt = Date.now() + RELOAD_EVERY_MS;
  };
  const authorised = async (call: Call, signal: AbortSignal): Promise<Outcome> => {
    const endsSoon = session.expiresAt !== null && Date.now() > session.expiresAt - RELOAD_EARLY_MS;
    if (endsSoon && Date.now() > reloadAt) reload();
    const used = session;
    const outcome = await sendOnce(call, used, options, signal);
    if (outcome.kind !== 'answer' || outcome.answer.status !== 401) return outcome;
    // Of many calls that are refused at once, the first reloads for all.
    if (session === used) reload();
    // The call was refused before anything was done, so that a write may be sent again too.
    return session === used ? outcome : sendOnce(call, session, options, signal);
  };
  return ok({
    session: () => session,
    send: (call, signal) =>
      (call.method === 'GET' || call.isQuestion === true) && call.isOnce !== true
        ? withRetries(authorised, call, signal, options.deadlineMs ?? DEADLINE_MS)
        : authorised(call, signal),
  });
};

/**
 * When credentials end is known of static tokens and client certificates. A plugin or a token file gives new ones: the
 * end of what they gave last is not the end.
 */
const openSession = (options: ClusterOptions, mayPrompt = false): Result<Session, Problem> => {
  const result = loadKubeconfig(options);
  if (!result.ok) return result;
  const loaded = result.value;
  const secrets = new Set(loaded.secrets);
  if (loaded.own !== null) {
    const first = mayPrompt && loaded.own.kind === 'exec' ? loginAtTerminal(loaded.own, options.environment) : null;
    const read = credentialReader(loaded.own, options.environment, Date.now, first);
    useCredential(loaded, async () => {
      const credential = await read();
      for (const secret of credentialsIn({ token: credential.token, key: credential.key })) secrets.add(secret);
      return credential;
    });
  }
  return ok({ loaded, expiresAt: expiryOf(loaded), redact: (text) => redactor([...secrets])(text) });
};

const expiryOf = ({ config, own }: LoadedKubeconfig): number | null => {
  if (own !== null) return null;
  const user = config.getCurrentUser();
  if (user?.token) return tokenExpiresAt(user.token);
  return user?.certData ? certificateExpiresAt(Buffer.from(user.certData, 'base64')) : null;
};

/** The API server says no more than "Unauthorized"; the credential itself tells when it ended. */
const ended = ({ expiresAt }: Session): string | null => {
  const end = new Date(expiresAt ?? Number.NaN);
  return end.getTime() <= Date.now()
    ? `The kubeconfig's credentials expired on ${end.toISOString().slice(0, 16).replace('T', ' at ')} UTC. Update the secret with new credentials`
    : null;
};

const sendOnce = async (
  call: Call,
  session: Session,
  options: ClusterOptions,
  signal: AbortSignal,
): Promise<Outcome> => {
  options.onRequest?.(/\/(?:services|pods)\/[^/]+\/proxy\//.test(call.path) ? 'proxied' : 'api');
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(options.deadlineMs ?? DEADLINE_MS)]);
  try {
    const answer = await exchange(session.loaded, call, options.userAgent, deadline);
    const authHint = ended(session) ?? session.loaded.authHint;
    return { kind: 'answer', answer: answer.status === 401 && authHint !== null ? { ...answer, authHint } : answer };
  } catch (error) {
    const reason = error instanceof TransportError ? error : new TransportError('the connection failed', true);
    const message = session.redact(`${session.loaded.server}: ${reason.message}`);
    const { transient, local } = reason;
    const isTooLarge = reason instanceof TooLargeError;
    return { kind: 'unreachable', message, transient, ...(local && { local }), ...(isTooLarge && { isTooLarge }) };
  }
};

/** The last outcome counts, whatever it is. */
const withRetries = async (
  send: (call: Call, signal: AbortSignal) => Promise<Outcome>,
  call: Call,
  signal: AbortSignal,
  deadlineMs: number,
): Promise<Outcome> => {
  const giveUpAt = Date.now() + deadlineMs;
  for (let tries = 1; ; tries += 1) {
    const outcome = await send(call, signal);
    const waitMs = waitBeforeRetry(outcome);
    const isLast = tries === READ_TRIES || Date.now() >= giveUpAt;
    if (waitMs === null || isLast || signal.aborted) return outcome;
    await pause(Math.max(waitMs, FIRST_PAUSE_MS * 3 ** (tries - 1)), signal);
  }
};

/** What the server asks for before a read is worth trying again; null: it is not worth it. */
const waitBeforeRetry = (outcome: Outcome): number | null => {
  if (outcome.kind === 'unreachable') return outcome.transient ? 0 : null;
  const { status, retryAfterMs } = outcome.answer;
  if (status !== 429 && status < 500) return null;
  const wait = retryAfterMs ?? 0;
  return wait > LONGEST_RETRY_WAIT_MS ? null : wait;
};

/** Ends early when the signal fires. */
const pause = (waitMs: number, signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const timer = setTimeout(end, waitMs);
    function end(): void {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    }
    signal.addEventListener('abort', end, { once: true });
  });

// One HTTP request to the API server.

/** Above every answer that makes sense: a page of 500 objects of 1 MiB would be larger, and none is. */
const LARGEST_BODY_BYTES = 64 * 1024 * 1024;
/** Below the idle limits of API servers and load balancers, so that no request is sent on a connection about to close. */
const IDLE_CONNECTION_MS = 20_000;

export interface Call {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** With the query. */
  readonly path: string;
  readonly contentType: string | null;
  readonly body: string | null;
  readonly accept: string;
  /** It changes nothing though it is no GET: a question that is posted. */
  readonly isQuestion?: true;
  /** Not tried again: the next one comes soon anyway. */
  readonly isOnce?: true;
  readonly largestBytes?: number;
  /** Extra headers for the proxied backend. The client's own headers take precedence. */
  readonly headers?: readonly (readonly [name: string, value: string])[];
}

export const get = (path: string, accept = 'application/json'): Call => ({
  method: 'GET',
  path,
  contentType: null,
  body: null,
  accept,
});

export interface Answer {
  /** Of a 401: what is known to be wrong with credentials of this kind. */
  readonly authHint?: string;
  readonly status: number;
  readonly body: string;
  readonly retryAfterMs: number | null;
}

/** No answer came; the message holds no credentials. */
class TransportError extends Error {
  /** Whether trying again can help. */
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

/** One request over client-node's TLS, authentication and proxy settings. Throws a TransportError when no answer came. */
export const exchange = async (
  loaded: LoadedKubeconfig,
  call: Call,
  userAgent: string,
  signal: AbortSignal,
): Promise<Answer> => {
  const response = await open(loaded, call, userAgent, signal);
  try {
    const body = await textOf(response, call.largestBytes ?? LARGEST_BODY_BYTES);
    const retryAfter = response.headers['retry-after'] ?? null;
    return { status: response.statusCode ?? 0, body, retryAfterMs: retryAfterMs(retryAfter, Date.now()) };
  } catch (error) {
    throw asTransportError(error, signal);
  }
};

/** As `exchange`, with the body still to be read: for watches. */
export const open = async (
  loaded: LoadedKubeconfig,
  call: Call,
  userAgent: string,
  signal: AbortSignal,
): Promise<IncomingMessage> => {
  try {
    const options = await optionsFor(loaded, call, userAgent, signal);
    const url = new URL(loaded.server + call.path);
    return await new Promise<IncomingMessage>((resolve, reject) => {
      const request = (url.protocol === 'https:' ? requestHttps : requestHttp)(url, options, resolve);
      request.on('error', reject);
      request.end(call.body ?? undefined);
    });
  } catch (error) {
    throw asTransportError(error, signal);
  }
};

const optionsFor = async (
  loaded: LoadedKubeconfig,
  call: Call,
  userAgent: string,
  signal: AbortSignal,
): Promise<RequestOptions> => {
  // `timeout` is for idle connections: it only marks an active request, whose deadline is the signal.
  const options: RequestOptions = { timeout: IDLE_CONNECTION_MS };
  await loaded.config.applyToHTTPSOptions(options);
  signal.throwIfAborted();
  if (typeof options.agent === 'object') adapt(options.agent, options);
  const body = call.body === null ? {} : { 'Content-Length': String(Buffer.byteLength(call.body)) };
  const type = call.contentType === null ? {} : { 'Content-Type': call.contentType };
  const headers = {
    ...Object.fromEntries(call.headers ?? []),
    ...options.headers,
    ...loaded.headers,
    Accept: call.accept,
    'User-Agent': userAgent,
    ...type,
    ...body,
  };
  return { ...options, method: call.method, headers, signal };
};

/**
 * client-node makes one agent per configuration, which closes each connection after a request, and keeps to the client
 * certificate that it began with: a plugin may have given a new one. Node has connections of its own for each certificate.
 */
const adapt = (agent: Agent, { cert, key }: RequestOptions): void => {
  Object.assign(agent, { keepAlive: true });
  const isNew = cert !== undefined && key !== undefined;
  if (isNew && 'options' in agent) Object.assign(agent.options ?? {}, { cert, key });
};

const textOf = async (response: IncomingMessage, largestBytes: number): Promise<string> => {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response) {
    chunks.push(chunk);
    size += chunk.length;
    if (size > largestBytes)
      throw new TooLargeError(`the response is larger than ${largestBytes / 1024 / 1024} MiB`, false);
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
  // client-node 2.0.1, gcp_auth.js and azure_auth.js: the error has the whole command.
  if (/^(?:Failed to refresh token|Token is expired)/.test(error.message))
    return new TransportError(LEGACY_AUTH_PROVIDER, false);
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  if (/CERT|SIGNATURE/.test(code))
    return new TransportError(`the server's certificate is not trusted (${code})`, false);
  // Node quotes the path, and people put the key itself where its path belongs.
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
