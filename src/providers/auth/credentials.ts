import type { CredentialEnd } from '../../ports/auth.ts';
import type { Clock } from '../../ports/clock.ts';
import type { Http, HttpOptions } from '../../ports/http.ts';
import { claimsOf } from '../../util/jwt.ts';
import { fieldsOf, parseJson, textOf } from '../../util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { wordsOf } from '../prometheus/error-text.ts';

/** All that a login may use of the job. */
export interface AuthDependencies {
  readonly http: Http;
  readonly clock: Pick<Clock, 'now'>;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** null: it cannot be read. */
  readonly readFile: (path: string) => string | null;
  /** Each secret is masked before it is used. */
  readonly mask: (secrets: readonly string[]) => void;
}

export interface Request {
  readonly method: string;
  readonly url: string;
  readonly headers: HttpOptions['headers'];
  readonly body: string;
}

export interface Credentials {
  readonly authorize: (request: Request, now: Ms) => Request;
  /** From when they were asked for; Infinity: asking again gives the same. */
  readonly lastsMs: Ms;
  /** Set if the credentials expire and cannot be refreshed. */
  readonly end?: Omit<CredentialEnd, 'where' | 'from'>;
}

/** The problem is a clause that says what to do. */
export type Obtained = Result<Credentials, string>;

/** The default credential lifetime in all three clouds. */
export const HOUR_MS: Ms = 3_600_000;

/** Login actions clear a variable by making it empty. */
export const variable = ({ environment }: AuthDependencies, name: string): string | null =>
  environment[name]?.trim() || null;

export const homeOf = (deps: AuthDependencies): string => variable(deps, 'HOME') ?? variable(deps, 'USERPROFILE') ?? '';

export interface Token {
  readonly token: string;
  readonly lastsMs: Ms;
}

export const bearer = ({ token, lastsMs }: Token): Credentials => ({
  authorize: (request) => ({ ...request, headers: [...request.headers, ['Authorization', `Bearer ${token}`]] }),
  lastsMs,
});

export const jsonIn = (text: string | null): unknown => parseJson(text?.trim() ?? '');

const TIMEOUT_MS = 10_000;
const LARGEST_BYTES = 1024 * 1024;

/** The text of the first element of this name. */
export const elementIn = (xml: string, name: string): string | null =>
  new RegExp(`<${name}>([^<]+)</${name}>`).exec(xml)?.[1]?.trim() ?? null;

export const formTo = (url: string, fields: Readonly<Record<string, string>>): Request => ({
  method: 'POST',
  url,
  headers: [['Content-Type', 'application/x-www-form-urlencoded']],
  body: new URLSearchParams(fields).toString(),
});

/** The body of a good answer. `advice` goes with a refusal. Asking twice for a token does no harm, so it is tried again. */
export const fetchText = async (
  { http }: AuthDependencies,
  { method, url, headers, body }: Request,
  advice: string,
): Promise<Result<string, string>> => {
  // Several requests wait for one login: none of them may end it for the others.
  const signal = new AbortController().signal;
  const options = { headers, ca: null, timeoutMs: TIMEOUT_MS, signal, largestBytes: LARGEST_BYTES, retries: 2 };
  const answer = await (method === 'GET' ? http.get(url, options) : http.send('POST', url, body, options));
  if (answer.kind === 'unreachable') return problem(answer.message);
  const { status } = answer;
  if (status === 200) return ok(answer.body);
  const stated = textOf(fieldsOf(jsonIn(answer.body))['error_description']) ?? elementIn(answer.body, 'Message');
  const words = wordsOf(stated ?? answer.body);
  const next = status >= 400 && status <= 404 ? `; ${advice}` : '';
  return problem(`${new URL(url).host} returned HTTP ${status}${words === null ? '' : `: ${words}`}${next}`);
};

/** The token in `field` of a JSON answer, masked. */
export const fetchToken = async (
  deps: AuthDependencies,
  request: Request,
  advice: string,
  field = 'access_token',
): Promise<Result<Token, string>> => {
  const answer = await fetchText(deps, request, advice);
  if (!answer.ok) return answer;
  const fields = fieldsOf(jsonIn(answer.value));
  const token = textOf(fields[field]) ?? '';
  if (!/^[!-~]+$/.test(token)) return problem(`${new URL(request.url).host} returned no token`);
  deps.mask([token]);
  const seconds = Number(fields['expires_in']);
  return ok({ token, lastsMs: seconds > 0 ? seconds * 1000 : HOUR_MS });
};

/** The job's OIDC token URL; null if the job lacks the permission. */
export const jobTokenUrl = (deps: AuthDependencies): URL | null =>
  URL.parse(variable(deps, 'ACTIONS_ID_TOKEN_REQUEST_URL') ?? '');

const PERMISSION = 'give the job `permissions: id-token: write`';

/** A new one each time: it lasts for minutes. */
export const jobToken = async (deps: AuthDependencies, audience: string): Promise<Result<string, string>> => {
  const url = jobTokenUrl(deps);
  const key = variable(deps, 'ACTIONS_ID_TOKEN_REQUEST_TOKEN');
  if (url === null || key === null) return problem(`the job has no OIDC token; ${PERMISSION}`);
  deps.mask([key]);
  url.searchParams.set('audience', audience);
  const request: Request = { method: 'GET', url: url.href, headers: [['Authorization', `Bearer ${key}`]], body: '' };
  const answer = await fetchToken(deps, request, PERMISSION, 'value');
  return answer.ok ? ok(answer.value.token) : answer;
};

/** The projected token of a runner pod. It is read each time, because the kubelet rotates it. */
export const fileToken = (deps: AuthDependencies, path: string, namedBy: string): Result<string, string> => {
  const token = deps.readFile(path)?.trim() ?? '';
  if (!/^[\w-]+\.[\w-]+\.[\w-]+$/.test(token))
    return problem(`the file in ${namedBy} is unreadable or does not contain an OIDC token`);
  deps.mask([token]);
  return ok(token);
};

/** Most refusals come from a subject other than the one that was set up: an `environment` changes it. */
export const trustAdvice = (who: string, token: string): string => {
  const { sub, aud } = claimsOf(token);
  return `check that ${who} trusts the subject \`${wordsOf(String(sub))}\` with the audience \`${wordsOf(String(aud))}\``;
};
