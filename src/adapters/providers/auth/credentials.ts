import type { CredentialExpiry } from '../../../base/ports/auth.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Http, HttpOptions } from '../../../base/ports/http.ts';
import { readJwtClaims } from '../../../base/util/jwt.ts';
import { asRecord, asString, parseJson } from '../../../base/util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import { extractResponseErrorText } from '../prometheus/error-text.ts';

/** Everything that a cloud login may use from the job's environment. */
export interface AuthDependencies {
  readonly http: Http;
  readonly clock: Pick<Clock, 'now'>;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Reads a file. Returns null if it cannot be read. */
  readonly readFile: (path: string) => string | null;
  /** Registers secrets for masking in logs. Each secret is masked before it is used. */
  readonly maskSecrets: (secrets: readonly string[]) => void;
}

export interface AuthRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: HttpOptions['headers'];
  readonly body: string;
}

export interface CloudCredentials {
  readonly authorize: (request: AuthRequest, now: Ms) => AuthRequest;
  /**
   * The credentials' lifetime, counted from when they were requested. Infinity if a new login would return the same
   * credentials.
   */
  readonly lifetimeMs: Ms;
  /** The expiry of credentials that cannot be refreshed. Unset if they can be refreshed, or never expire. */
  readonly expiry?: Omit<CredentialExpiry, 'inputOrHost' | 'origin'>;
}

/** The result of a cloud login: the credentials, or an error message that includes the fix. */
export type LoginResult = Result<CloudCredentials, string>;

/** The default credential lifetime on AWS, Azure and Google Cloud. */
export const HOUR_MS: Ms = 3_600_000;

/** An empty environment variable counts as unset, because login actions clear a variable by making it empty. */
export const readEnvVariable = ({ env }: AuthDependencies, name: string): string | null => env[name]?.trim() || null;

export const getHomeDirectory = (deps: AuthDependencies): string =>
  readEnvVariable(deps, 'HOME') ?? readEnvVariable(deps, 'USERPROFILE') ?? '';

export interface AccessToken {
  readonly token: string;
  readonly lifetimeMs: Ms;
}

export const createBearerCredentials = ({ token, lifetimeMs }: AccessToken): CloudCredentials => ({
  authorize: (request) => ({ ...request, headers: [...request.headers, ['Authorization', `Bearer ${token}`]] }),
  lifetimeMs,
});

export const parseOptionalJson = (text: string | null): unknown => parseJson(text?.trim() ?? '');

const TIMEOUT_MS = 10_000;
const MAX_RESPONSE_BYTES = 1024 * 1024;

/** Returns the text of the first XML element with this name, or null if there is none. */
export const findXmlElementText = (xml: string, name: string): string | null =>
  new RegExp(`<${name}>([^<]+)</${name}>`).exec(xml)?.[1]?.trim() ?? null;

export const buildFormPostRequest = (url: string, fields: Readonly<Record<string, string>>): AuthRequest => ({
  method: 'POST',
  url,
  headers: [['Content-Type', 'application/x-www-form-urlencoded']],
  body: new URLSearchParams(fields).toString(),
});

/**
 * Sends a login request and returns the body of an HTTP 200 response. `advice` is appended to the error message for
 * HTTP 400 to 404. Failed requests are retried, because requesting a token twice is harmless.
 */
export const fetchLoginResponseBody = async (
  { http }: AuthDependencies,
  { method, url, headers, body }: AuthRequest,
  advice: string,
): Promise<Result<string, string>> => {
  // The login request gets its own abort signal, because several queries may be waiting for it. Cancelling one query
  // must not cancel the login.
  const signal = new AbortController().signal;
  const options = {
    headers,
    ca: null,
    timeoutMs: TIMEOUT_MS,
    signal,
    maxResponseBytes: MAX_RESPONSE_BYTES,
    retries: 2,
  };
  const response = await (method === 'GET' ? http.get(url, options) : http.send('POST', url, body, options));
  if (response.kind === 'unreachable') return problem(response.message);
  const { status } = response;
  if (status === 200) return ok(response.body);
  const errorMessage =
    asString(asRecord(parseOptionalJson(response.body))['error_description']) ??
    findXmlElementText(response.body, 'Message');
  const errorText = extractResponseErrorText(errorMessage ?? response.body);
  const adviceSuffix = status >= 400 && status <= 404 ? `; ${advice}` : '';
  return problem(
    `${new URL(url).host} returned HTTP ${status}${errorText === null ? '' : `: ${errorText}`}${adviceSuffix}`,
  );
};

/** Fetches a JSON response, and returns the token in `field` after masking it. */
export const fetchAccessToken = async (
  deps: AuthDependencies,
  request: AuthRequest,
  advice: string,
  field = 'access_token',
): Promise<Result<AccessToken, string>> => {
  const response = await fetchLoginResponseBody(deps, request, advice);
  if (!response.ok) return response;
  const fields = asRecord(parseOptionalJson(response.value));
  const token = asString(fields[field]) ?? '';
  if (!/^[!-~]+$/.test(token)) return problem(`${new URL(request.url).host} returned no token`);
  deps.maskSecrets([token]);
  const seconds = Number(fields['expires_in']);
  return ok({ token, lifetimeMs: seconds > 0 ? seconds * 1000 : HOUR_MS });
};

/** Returns the URL for GitHub's OIDC token, or null if the job lacks the `id-token: write` permission. */
export const getJobOidcTokenUrl = (deps: AuthDependencies): URL | null =>
  URL.parse(readEnvVariable(deps, 'ACTIONS_ID_TOKEN_REQUEST_URL') ?? '');

const ID_TOKEN_PERMISSION_ADVICE = 'give the job `permissions: id-token: write`';

/** Requests a new GitHub OIDC token on every call, because a token is valid for only a few minutes. */
export const fetchJobOidcToken = async (deps: AuthDependencies, audience: string): Promise<Result<string, string>> => {
  const url = getJobOidcTokenUrl(deps);
  const requestToken = readEnvVariable(deps, 'ACTIONS_ID_TOKEN_REQUEST_TOKEN');
  if (url === null || requestToken === null) return problem(`the job has no OIDC token; ${ID_TOKEN_PERMISSION_ADVICE}`);
  deps.maskSecrets([requestToken]);
  url.searchParams.set('audience', audience);
  const request: AuthRequest = {
    method: 'GET',
    url: url.href,
    headers: [['Authorization', `Bearer ${requestToken}`]],
    body: '',
  };
  const response = await fetchAccessToken(deps, request, ID_TOKEN_PERMISSION_ADVICE, 'value');
  return response.ok ? ok(response.value.token) : response;
};

/**
 * Reads a runner pod's projected ServiceAccount token. The file is read on every call, because the kubelet rotates it.
 */
export const readOidcTokenFile = (
  deps: AuthDependencies,
  path: string,
  settingName: string,
): Result<string, string> => {
  const token = deps.readFile(path)?.trim() ?? '';
  if (!/^[\w-]+\.[\w-]+\.[\w-]+$/.test(token))
    return problem(`the file in ${settingName} is unreadable or does not contain an OIDC token`);
  deps.maskSecrets([token]);
  return ok(token);
};

/**
 * Builds the advice for a rejected OIDC login, which quotes the token's subject and audience. The usual cause is that
 * the cloud trusts a different subject, for example because a job's `environment` changes it.
 */
export const buildOidcTrustPolicyAdvice = (trustingParty: string, token: string): string => {
  const { sub, aud } = readJwtClaims(token);
  return `check that ${trustingParty} trusts the subject \`${extractResponseErrorText(String(sub))}\` with the audience \`${extractResponseErrorText(String(aud))}\``;
};
