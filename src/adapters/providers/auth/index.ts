import type { AuthSpec } from '../../../base/model/auth-spec.ts';
import type { Authenticate, CredentialExpiry } from '../../../base/ports/auth.ts';
import type { Http, HttpOptions, HttpResult } from '../../../base/ports/http.ts';
import { readJwtExpiry } from '../../../base/util/jwt.ts';
import { createSecretRedactor } from '../../../base/util/redact.ts';
import { problem } from '../../../base/util/units.ts';
import { createAwsLogin } from './aws.ts';
import { logInToAzure } from './azure.ts';
import { type CredentialCache, createCredentialCache } from './credential-cache.ts';
import { type AuthDependencies, type CloudCredentials, HOUR_MS, type LoginResult } from './credentials.ts';
import { logInToGoogle } from './google.ts';

export interface Authenticators {
  readonly logIn: Authenticate;
  /** The HTTP client for requests without a cloud login. It records the expiry of tokens in their headers. */
  readonly http: Http;
  /** Returns the expiry of every credential used so far. */
  readonly listCredentialExpiries: () => readonly CredentialExpiry[];
}

/**
 * The number of newest secrets that are also redacted where a response quotes only part of them. That search is
 * expensive, so older secrets are redacted only where they appear whole.
 */
const MAX_FRAGMENT_REDACTED_SECRETS = 16;
/**
 * Secrets shorter than this are not replaced throughout a response. A short one, such as an emulator's dummy key, could
 * also be an ordinary word in the data.
 */
const MIN_REDACTED_SECRET_LENGTH = 16;

const createCloudLogin = (spec: AuthSpec, deps: AuthDependencies): (() => Promise<LoginResult>) => {
  if (spec.cloud === 'aws') return createAwsLogin(spec, deps);
  return spec.cloud === 'google' ? () => logInToGoogle(spec, deps) : () => logInToAzure(spec, deps);
};

export const createAuthenticators = (baseDeps: AuthDependencies): Authenticators => {
  const secrets = new Set<string>();
  const expiries = new Map<string, CredentialExpiry>();
  const maskSecrets = (values: readonly string[]): void => {
    const newSecrets = values.filter((secret) => secret !== '' && !secrets.has(secret));
    for (const secret of newSecrets) secrets.add(secret);
    baseDeps.maskSecrets(newSecrets);
  };
  // Redacts only exact occurrences of secrets, because searching for parts of every secret would be too expensive. A
  // response may be megabytes long, and during a cloud outage a new OIDC token is added every few seconds.
  const redactWholeSecrets = (text: string): string => {
    let redactedText = text;
    for (const secret of secrets) {
      if (secret.length >= MIN_REDACTED_SECRET_LENGTH) redactedText = redactedText.replaceAll(secret, '***');
    }
    return redactedText;
  };
  const redact: Redactors = {
    wholeSecrets: redactWholeSecrets,
    fragments: (text) =>
      createSecretRedactor([...secrets].slice(-MAX_FRAGMENT_REDACTED_SECRETS))(redactWholeSecrets(text)),
  };
  const deps = { ...baseDeps, maskSecrets };
  const logIn: Authenticate = (spec) => {
    const login = createCloudLogin(spec, deps);
    const loginAndRecordExpiry = async (): Promise<LoginResult> => {
      const result = await login();
      if (result.ok && result.value.expiry !== undefined)
        expiries.set(spec.inputName, { ...result.value.expiry, inputOrHost: spec.inputName, origin: 'login' });
      return result;
    };
    return createAuthenticatedHttp(spec, deps, createCredentialCache(loginAndRecordExpiry, deps.clock), redact);
  };
  return {
    logIn,
    http: withTokenExpiryTracking(deps, (expiry) => expiries.set(expiry.inputOrHost, expiry)),
    listCredentialExpiries: () => [...expiries.values()],
  };
};

const EXPIRING_TOKEN_ADVICE =
  'use a longer-lived token. On AWS, Google Cloud and Azure, replace the header with the cloud login input, which refreshes its credentials';

/**
 * Wraps an HTTP client so that it reports the expiry of tokens in `Authorization` headers. A JWT states its expiry. A
 * Google access token, recognised by its `ya29.` prefix, is assumed to last an hour.
 */
const withTokenExpiryTracking = (
  { http, clock }: AuthDependencies,
  onExpiry: (expiry: CredentialExpiry) => void,
): Http => {
  const startedAt = clock.now();
  const recordExpiry = (url: string, options: HttpOptions): HttpOptions => {
    const token = options.headers.find(([name]) => name.toLowerCase() === 'authorization')?.[1] ?? '';
    const jwtExpiry = readJwtExpiry(token);
    const expiresAt = jwtExpiry ?? (/^bearer ya29\./i.test(token) ? startedAt + HOUR_MS : 0);
    // A token that had already expired at the start needs no expiry warning. The provider either rejects it, which is
    // reported anyway, or ignores it.
    if (expiresAt > startedAt)
      onExpiry({
        inputOrHost: URL.parse(url)?.host ?? '',
        expiresAt,
        isKnown: jwtExpiry !== null,
        origin: 'header',
        advice: EXPIRING_TOKEN_ADVICE,
      });
    return options;
  };
  return {
    get: (url, options) => http.get(url, recordExpiry(url, options)),
    send: (method, url, body, options) => http.send(method, url, body, recordExpiry(url, options)),
  };
};

type Redactors = Readonly<Record<'wholeSecrets' | 'fragments', (text: string) => string>>;

interface HttpCall {
  readonly method: 'GET' | Parameters<Http['send']>[0];
  readonly url: string;
  readonly body: string;
  readonly options: HttpOptions;
}

/**
 * Waits for a cloud login until the request times out or is cancelled. The login then continues in the background, so
 * that the next request can use it.
 */
const waitForLogin = (login: () => Promise<LoginResult>, { signal, timeoutMs }: HttpOptions): Promise<LoginResult> =>
  new Promise((resolve) => {
    const finish = (result: LoginResult): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', onAbort);
      resolve(result);
    };
    const onAbort = (): void => finish(problem('the request was cancelled'));
    const timer = setTimeout(
      () => finish(problem(`timed out after ${timeoutMs / 1000}s waiting for credentials`)),
      timeoutMs,
    );
    signal.addEventListener('abort', onAbort);
    if (signal.aborted) onAbort();
    else void login().then(finish);
  });

/** AWS JSON APIs may report an expired token with HTTP 400 instead of 401 or 403. */
const isAuthRejection = (response: HttpResult): boolean =>
  response.kind === 'answer' &&
  (response.status === 401 ||
    response.status === 403 ||
    (response.status === 400 && response.body.includes('ExpiredToken')));

const createAuthenticatedHttp = (
  spec: AuthSpec,
  { http, clock }: AuthDependencies,
  credentials: CredentialCache,
  redact: Redactors,
): Http => {
  const send = ({ options, ...call }: HttpCall, { authorize }: CloudCredentials): Promise<HttpResult> => {
    const { url, headers } = authorize({ ...call, headers: options.headers }, clock.now());
    const authorizedOptions = { ...options, headers };
    return call.method === 'GET'
      ? http.get(url, authorizedOptions)
      : http.send(call.method, url, call.body, authorizedOptions);
  };
  const sendWithLogin = async (call: HttpCall): Promise<HttpResult> => {
    const { inputName, providerOrigin } = spec;
    if (URL.parse(call.url)?.origin !== providerOrigin)
      return { kind: 'unreachable', message: `the credentials of \`${inputName}\` are sent only to ${providerOrigin}` };
    const login = await waitForLogin(credentials.get, call.options);
    if (!login.ok)
      return { kind: 'unreachable', message: `\`${spec.inputName}: ${spec.cloud}\` failed: ${login.problem}` };
    const response = await send(call, login.value);
    if (!isAuthRejection(response)) return response;
    const retryLogin = await waitForLogin(() => credentials.replaceRejected(login.value), call.options);
    return retryLogin.ok && retryLogin.value !== login.value ? send(call, retryLogin.value) : response;
  };
  // Redacts credentials from a provider's response. Its errors and warnings may quote them, and that text ends up in
  // GitHub comments, which the runner does not mask.
  const redactResponse = (response: HttpResult): HttpResult => {
    if (response.kind === 'unreachable') return { ...response, message: redact.fragments(response.message) };
    const body = response.status < 300 ? redact.wholeSecrets(response.body) : redact.fragments(response.body);
    return { ...response, body };
  };
  return {
    get: async (url, options) => redactResponse(await sendWithLogin({ method: 'GET', url, body: '', options })),
    send: async (method, url, body, options) => redactResponse(await sendWithLogin({ method, url, body, options })),
  };
};
