import type { Http, HttpAnswer, HttpOptions } from '../../ports/http.ts';
import type { AuthSpec } from '../../rollout/model/auth-spec.ts';
import { problem } from '../../util/units.ts';
import type { AuthDependencies, Credentials, Obtained } from './credentials.ts';
import type { Renewing } from './renewing.ts';

export type Redact = Readonly<Record<'whole' | 'pieces', (text: string) => string>>;

interface Call {
  readonly method: 'GET' | Parameters<Http['send']>[0];
  readonly url: string;
  readonly body: string;
  readonly options: HttpOptions;
}

/** The login goes on for whoever asks next. */
const awaited = (login: () => Promise<Obtained>, { signal, timeoutMs }: HttpOptions): Promise<Obtained> =>
  new Promise((resolve) => {
    const end = (got: Obtained): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', giveUp);
      resolve(got);
    };
    const giveUp = (): void => end(problem('the call was given up'));
    const timer = setTimeout(() => end(problem(`no credentials came within ${timeoutMs / 1000} s`)), timeoutMs);
    signal.addEventListener('abort', giveUp);
    if (signal.aborted) giveUp();
    else void login().then(end);
  });

/** Amazon's JSON protocols may say it with 400. */
const isRefusal = (answer: HttpAnswer): boolean =>
  answer.kind === 'answer' &&
  (answer.status === 401 || answer.status === 403 || (answer.status === 400 && answer.body.includes('ExpiredToken')));

export const loggedIn = (
  spec: AuthSpec,
  { http, clock }: AuthDependencies,
  credentials: Renewing,
  redact: Redact,
): Http => {
  const send = ({ options, ...call }: Call, { authorize }: Credentials): Promise<HttpAnswer> => {
    const { url, headers } = authorize({ ...call, headers: options.headers }, clock.now());
    const sent = { ...options, headers };
    return call.method === 'GET' ? http.get(url, sent) : http.send(call.method, url, call.body, sent);
  };
  const ask = async (call: Call): Promise<HttpAnswer> => {
    if (URL.parse(call.url)?.origin !== spec.origin)
      return { kind: 'unreachable', message: `the credentials of \`${spec.input}\` go to ${spec.origin} only` };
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
