import type { Authenticate, CredentialEnd } from '../../ports/auth.ts';
import type { Http, HttpAnswer, HttpOptions } from '../../ports/http.ts';
import type { AuthSpec } from '../../rollout/model/auth-spec.ts';
import { tokenExpiresAt } from '../../util/jwt.ts';
import { redactor } from '../../util/redact.ts';
import { problem } from '../../util/units.ts';
import { awsAuth } from './aws.ts';
import { azureAuth } from './azure.ts';
import { type AuthDependencies, type Credentials, HOUR_MS, type Obtained } from './credentials.ts';
import { googleAuth } from './google.ts';
import { type Renewing, renewing } from './renewing.ts';

export interface Authenticators {
  readonly logIn: Authenticate;
  /** For unauthenticated requests. */
  readonly http: Http;
  /** The expiry of every credential used so far. */
  readonly credentialEnds: () => readonly CredentialEnd[];
}

/** So many secrets are hidden in pieces too; the others whole. */
const NEWEST = 16;
/** A shorter key, as emulators take it, may be a word of the data. */
const SHORTEST = 16;

const obtainerOf = (spec: AuthSpec, means: AuthDependencies): (() => Promise<Obtained>) => {
  if (spec.cloud === 'aws') return awsAuth(spec, means);
  return spec.cloud === 'google' ? () => googleAuth(spec, means) : () => azureAuth(spec, means);
};

export const createAuthenticators = (given: AuthDependencies): Authenticators => {
  const secrets = new Set<string>();
  const ends = new Map<string, CredentialEnd>();
  const mask = (all: readonly string[]): void => {
    const fresh = all.filter((one) => one !== '' && !secrets.has(one));
    for (const one of fresh) secrets.add(one);
    given.mask(fresh);
  };
  // Looking for pieces is dear: data may be megabytes, and a cloud that is down costs a new OIDC token every few seconds.
  const whole = (text: string): string =>
    [...secrets].reduce((rest, one) => (one.length < SHORTEST ? rest : rest.replaceAll(one, '***')), text);
  const redact: Redact = { whole, pieces: (text) => redactor([...secrets].slice(-NEWEST))(whole(text)) };
  const means = { ...given, mask };
  const logIn: Authenticate = (spec) => {
    const obtain = obtainerOf(spec, means);
    const noted = async (): Promise<Obtained> => {
      const got = await obtain();
      if (got.ok && got.value.end !== undefined)
        ends.set(spec.input, { ...got.value.end, where: spec.input, from: 'login' });
      return got;
    };
    return loggedIn(spec, means, renewing(noted, means.clock), redact);
  };
  return {
    logIn,
    http: noticingEnds(means, (end) => ends.set(end.where, end)),
    credentialEnds: () => [...ends.values()],
  };
};

const ADVICE =
  'use a longer-lived token. On AWS, Google Cloud and Azure, replace the header with the cloud login input, which refreshes its credentials';

/** Tells of each token in a header that ends: a JWT says when, and Google's access tokens are known by their first letters. */
const noticingEnds = ({ http, clock }: AuthDependencies, tell: (end: CredentialEnd) => void): Http => {
  const startedAt = clock.now();
  const notice = (url: string, options: HttpOptions): HttpOptions => {
    const token = options.headers.find(([name]) => name.toLowerCase() === 'authorization')?.[1] ?? '';
    const told = tokenExpiresAt(token);
    const at = told ?? (/^bearer ya29\./i.test(token) ? startedAt + HOUR_MS : 0);
    // An expired token is either rejected by the provider or irrelevant to it.
    if (at > startedAt)
      tell({ where: URL.parse(url)?.host ?? '', at, isKnown: told !== null, from: 'header', advice: ADVICE });
    return options;
  };
  return {
    get: (url, options) => http.get(url, notice(url, options)),
    send: (method, url, body, options) => http.send(method, url, body, notice(url, options)),
  };
};

type Redact = Readonly<Record<'whole' | 'pieces', (text: string) => string>>;

interface Call {
  readonly method: 'GET' | Parameters<Http['send']>[0];
  readonly url: string;
  readonly body: string;
  readonly options: HttpOptions;
}

/** On a timeout the login continues, so that the next caller can use it. */
const awaited = (login: () => Promise<Obtained>, { signal, timeoutMs }: HttpOptions): Promise<Obtained> =>
  new Promise((resolve) => {
    const end = (got: Obtained): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', giveUp);
      resolve(got);
    };
    const giveUp = (): void => end(problem('the request was cancelled'));
    const timer = setTimeout(
      () => end(problem(`timed out after ${timeoutMs / 1000}s waiting for credentials`)),
      timeoutMs,
    );
    signal.addEventListener('abort', giveUp);
    if (signal.aborted) giveUp();
    else void login().then(end);
  });

/** Amazon's JSON protocols may say it with 400. */
const isRefusal = (answer: HttpAnswer): boolean =>
  answer.kind === 'answer' &&
  (answer.status === 401 || answer.status === 403 || (answer.status === 400 && answer.body.includes('ExpiredToken')));

const loggedIn = (spec: AuthSpec, { http, clock }: AuthDependencies, credentials: Renewing, redact: Redact): Http => {
  const send = ({ options, ...call }: Call, { authorize }: Credentials): Promise<HttpAnswer> => {
    const { url, headers } = authorize({ ...call, headers: options.headers }, clock.now());
    const sent = { ...options, headers };
    return call.method === 'GET' ? http.get(url, sent) : http.send(call.method, url, call.body, sent);
  };
  const ask = async (call: Call): Promise<HttpAnswer> => {
    if (URL.parse(call.url)?.origin !== spec.origin)
      return { kind: 'unreachable', message: `the credentials of \`${spec.input}\` are sent only to ${spec.origin}` };
    const first = await awaited(credentials.current, call.options);
    if (!first.ok) return { kind: 'unreachable', message: `\`${spec.input}: ${spec.cloud}\` failed: ${first.problem}` };
    const answer = await send(call, first.value);
    if (!isRefusal(answer)) return answer;
    const second = await awaited(() => credentials.instead(first.value), call.options);
    return second.ok && second.value !== first.value ? send(call, second.value) : answer;
  };
  // A refusal or a warning may quote the request, and goes into comments, which the runner does not mask.
  const hidden = (answer: HttpAnswer): HttpAnswer => {
    if (answer.kind === 'unreachable') return { ...answer, message: redact.pieces(answer.message) };
    return { ...answer, body: redact[answer.status < 300 ? 'whole' : 'pieces'](answer.body) };
  };
  return {
    get: async (url, options) => hidden(await ask({ method: 'GET', url, body: '', options })),
    send: async (method, url, body, options) => hidden(await ask({ method, url, body, options })),
  };
};
