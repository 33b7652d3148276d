import { setTimeout as sleep } from 'node:timers/promises';
import { retry } from '../../base/calls/retry.ts';
import { listKubeconfigCredentials } from '../../base/kubeconfig/credentials.ts';
import type { KubeconfigProblem } from '../../base/kubeconfig/document.ts';
import { type KubeconfigOptions, type LoadedKubeconfig, loadKubeconfig } from '../../base/kubeconfig/load.ts';
import type { ExpiringLogin, LocalFault } from '../../base/ports/cluster.ts';
import { readJwtExpiry } from '../../base/util/jwt.ts';
import { createSecretRedactor } from '../../base/util/redact.ts';
import { ok, type Result } from '../../base/util/units.ts';
import { findExpiringLogin } from './cloud-login.ts';
import {
  createCredentialReader,
  readCertificateExpiry,
  registerCredentialProvider,
  runPluginInteractively,
} from './credentials.ts';
import { type ApiCall, type ApiResponse, fetchApiResponse, TooLargeError, TransportError } from './transport.ts';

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
 * This long before its credentials expire, the kubeconfig starts to be reloaded every `RELOAD_INTERVAL_MS`, because
 * another process may have written new credentials to it.
 */
const RELOAD_EARLY_MS = 60_000;
const RELOAD_INTERVAL_MS = 30_000;

export interface ClusterOptions extends KubeconfigOptions {
  readonly userAgent: string;
  /** Called for every request, including retries. `proxied` requests are forwarded to a Service or pod. */
  readonly onRequest?: (kind: 'api' | 'proxied') => void;
  /** The timeout of each request attempt. The default is 10s. */
  readonly attemptTimeoutMs?: number;
  /** True if a user is at the terminal, so the first run of a credential plugin may prompt. Renewals never prompt. */
  readonly isInteractive?: boolean;
}

export type SendOutcome =
  | { readonly kind: 'answer'; readonly answer: ApiResponse }
  | {
      readonly kind: 'unreachable';
      readonly message: string;
      readonly isTooLarge?: true;
      readonly isTransient: boolean;
      readonly localFault?: LocalFault;
    };

export interface ApiSession {
  readonly kubeconfig: LoadedKubeconfig;
  /**
   * The credentials' expiry time in epoch milliseconds. Null if it is unknown, or if the credentials renew themselves.
   */
  readonly expiresAt: number | null;
  /** Set if `expiresAt` comes from the kind of cloud login, and not from a JWT or a certificate. */
  readonly cloudLogin: ExpiringLogin | null;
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

export const createApiRequestSender = (options: ClusterOptions): Result<ApiSender, KubeconfigProblem> => {
  const initialSession = createApiSession(options, options.isInteractive);
  if (!initialSession.ok) return initialSession;
  let session = initialSession.value;
  let reloadAt = 0;
  let wasAccepted = false;
  // Another job on this machine may switch the kubeconfig's current context. A reload is accepted only if it has the
  // same API server, so that a rollout stays in its cluster.
  const { server, contextName } = session.kubeconfig;
  const reloadKubeconfig = (): void => {
    const sameContextSession = createApiSession({ ...options, contextName });
    const reloadedSession = sameContextSession.ok ? sameContextSession : createApiSession(options);
    if (reloadedSession.ok && reloadedSession.value.kubeconfig.server === server) session = reloadedSession.value;
    reloadAt = Date.now() + RELOAD_INTERVAL_MS;
  };
  const sendWithCredentialReload = async (call: ApiCall, signal: AbortSignal): Promise<SendOutcome> => {
    const expiresSoon = session.expiresAt !== null && Date.now() > session.expiresAt - RELOAD_EARLY_MS;
    if (expiresSoon && Date.now() > reloadAt) reloadKubeconfig();
    const usedSession = session;
    const outcome = await sendRequestOnce(call, usedSession, options, signal);
    if (outcome.kind === 'answer' && outcome.answer.status < 300) wasAccepted = true;
    if (outcome.kind !== 'answer' || outcome.answer.status !== 401) return outcome;
    // If several concurrent requests get a 401, only the first reloads the kubeconfig.
    if (session === usedSession) reloadKubeconfig();
    // A 401 means that the API server did not process the request, so even a write is safe to resend.
    const resent = session === usedSession ? outcome : await sendRequestOnce(call, session, options, signal);
    if (resent.kind !== 'answer' || resent.answer.status !== 401) return resent;
    const authHint = explainRejectedCredentials(session, wasAccepted);
    return authHint === null ? resent : { ...resent, answer: { ...resent.answer, authHint } };
  };
  return ok({
    session: () => session,
    send: (call, signal) => {
      const isRetryable = (call.method === 'GET' || call.isReadOnly === true) && call.isSingleAttempt !== true;
      if (!isRetryable) return sendWithCredentialReload(call, signal);
      return sendWithRetries(sendWithCredentialReload, call, signal, options.attemptTimeoutMs ?? REQUEST_TIMEOUT_MS);
    },
  });
};

/** Loads the kubeconfig, and prepares its credentials for API requests. */
const createApiSession = (options: ClusterOptions, mayPrompt = false): Result<ApiSession, KubeconfigProblem> => {
  const result = loadKubeconfig(options);
  if (!result.ok) return result;
  const kubeconfig = result.value;
  const secrets = new Set(kubeconfig.secrets);
  if (kubeconfig.renewableCredential !== null) {
    const initialCredential =
      mayPrompt && kubeconfig.renewableCredential.kind === 'exec'
        ? runPluginInteractively(kubeconfig.renewableCredential, options.env)
        : null;
    const readCredential = createCredentialReader(
      kubeconfig.renewableCredential,
      options.env,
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
  const cloudLogin = findExpiringLogin(kubeconfig, options.env, Date.now());
  return ok({
    kubeconfig,
    expiresAt: cloudLogin?.expiresAt ?? getStaticCredentialExpiry(kubeconfig),
    cloudLogin,
    redact: (text) => createSecretRedactor([...secrets])(text),
  });
};

const getStaticCredentialExpiry = ({ config, renewableCredential }: LoadedKubeconfig): number | null => {
  if (renewableCredential !== null) return null;
  const user = config.getCurrentUser();
  if (user?.token) return readJwtExpiry(user.token);
  return user?.certData ? readCertificateExpiry(Buffer.from(user.certData, 'base64')) : null;
};

/** Returns the likely cause of a 401, or null. The API server itself reports only "Unauthorized". */
const explainRejectedCredentials = (
  { expiresAt, cloudLogin, kubeconfig }: ApiSession,
  wasAccepted: boolean,
): string | null => {
  const expiry = new Date(expiresAt ?? Number.NaN);
  const hasExpired = expiry.getTime() <= Date.now();
  if (cloudLogin !== null && (hasExpired || wasAccepted))
    return `The login has probably expired. ${cloudLogin.description}. ${cloudLogin.advice}`;
  if (hasExpired)
    return `The kubeconfig's credentials expired on ${expiry.toISOString().slice(0, 16).replace('T', ' at ')} UTC. Update the secret with new credentials`;
  return wasAccepted ? 'They worked earlier, so they have probably expired or been revoked' : kubeconfig.authHint;
};

const sendRequestOnce = async (
  call: ApiCall,
  session: ApiSession,
  options: ClusterOptions,
  signal: AbortSignal,
): Promise<SendOutcome> => {
  options.onRequest?.(/\/(?:services|pods)\/[^/]+\/proxy\//.test(call.path) ? 'proxied' : 'api');
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(options.attemptTimeoutMs ?? REQUEST_TIMEOUT_MS)]);
  try {
    return { kind: 'answer', answer: await fetchApiResponse(session.kubeconfig, call, options.userAgent, deadline) };
  } catch (error) {
    const reason = error instanceof TransportError ? error : new TransportError('the connection failed', true);
    const message = session.redact(`${session.kubeconfig.server}: ${reason.message}`);
    const { isTransient, localFault } = reason;
    const isTooLarge = reason instanceof TooLargeError;
    return {
      kind: 'unreachable',
      message,
      isTransient,
      ...(localFault && { localFault }),
      ...(isTooLarge && { isTooLarge }),
    };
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
  return retry(() => send(call, signal), {
    maxAttempts: MAX_READ_ATTEMPTS,
    shouldRetry: (outcome) => getRetryDelayMs(outcome) !== null && Date.now() < giveUpAt && !signal.aborted,
    beforeRetry: (index, outcome) => {
      const waitMs = Math.max(getRetryDelayMs(outcome) ?? 0, INITIAL_BACKOFF_MS * 3 ** index);
      return sleep(waitMs, undefined, { signal }).catch(() => undefined);
    },
  });
};

/**
 * Returns the delay that the API server requests before a retry, or 0 if it requests none. Returns null if the read
 * should not be retried.
 */
const getRetryDelayMs = (outcome: SendOutcome): number | null => {
  if (outcome.kind === 'unreachable') return outcome.isTransient ? 0 : null;
  const { status, retryAfterMs } = outcome.answer;
  if (status !== 429 && status < 500) return null;
  const waitMs = retryAfterMs ?? 0;
  return waitMs > MAX_RETRY_AFTER_MS ? null : waitMs;
};
