import { parseConfigToSpec } from '../../../../src/config/read.ts';
import type { AuthSpec } from '../../../../src/model/auth-spec.ts';
import type { Http, HttpOptions, HttpResult } from '../../../../src/ports/http.ts';
import { createAuthenticators } from '../../../../src/providers/auth/index.ts';
import { fakeClock } from '../../../fakes/clock.ts';
import {
  CLIENT,
  type CloudAnswer,
  type CloudRequest,
  createClouds,
  oidcVariables,
  PROVIDER,
  ROLE,
} from '../../../sandbox/clouds.ts';

type Texts = Readonly<Record<string, string>>;

export const STORE = 'https://store.test';
export const OIDC = oidcVariables('https://runner.test');
export const LOGINS = [
  `aws role=${ROLE} region=eu-west-1`,
  `google provider=${PROVIDER}`,
  `azure client-id=${CLIENT} tenant-id=acme.test`,
] as const;
export const OPTIONS: HttpOptions = { headers: [], ca: null, timeoutMs: 10_000, signal: new AbortController().signal };

/** The login, or what is said against it. */
export const read = (inputs: Texts, file?: string): AuthSpec | string => {
  const found = parseConfigToSpec(
    {
      inputs: { deployment: 'a', image: 'a:1', ...inputs },
      unknownInputs: [],
      file: file === undefined ? null : { path: 'canary.yml', text: file },
    },
    { routeKinds: [], wordsInstead: [], presets: [] },
  );
  if ('issues' in found) return found.issues.map(({ message }) => message).join('\n');
  return (
    ('spec' in found ? found.spec.sources.prometheus?.login : null) ??
    found.warnings.map(({ message }) => message).join('\n')
  );
};

export const loginOf = (text: string, prometheus = STORE): AuthSpec => {
  const login = read({ prometheus, 'prometheus-login': text });
  if (typeof login === 'string') throw new Error(login);
  return login;
};

/** A job whose every request is answered in memory: no address here is ever connected to. */
export const jobWith = (text: string, environment: Texts = OIDC, files: Texts = {}) => {
  const clock = fakeClock();
  const clouds = createClouds(clock.now);
  const requests: CloudRequest[] = [];
  const masked: string[] = [];
  const faults: { answer?: (request: CloudRequest) => CloudAnswer | Promise<never> | null } = {};
  const answer = async (url: string, sent: string, options: HttpOptions): Promise<HttpResult> => {
    const headers = Object.fromEntries(options.headers.map(([name, value]) => [name.toLowerCase(), value]));
    const request = { url: new URL(url), headers, body: sent };
    requests.push(request);
    const [status, body] =
      (await faults.answer?.(request)) ??
      clouds.answer(request) ??
      (clouds.admits(request) ? [200, 'data'] : [403, JSON.stringify(headers)]);
    return { kind: 'answer', status, body, retryAfterMs: null };
  };
  const plain: Http = { get: (url, options) => answer(url, '', options), send: (_method, ...rest) => answer(...rest) };
  const logins = createAuthenticators({
    http: plain,
    clock,
    environment,
    readFile: (path) => files[path] ?? null,
    mask: (all) => masked.push(...all),
  });
  const http = logins.logIn(loginOf(text));
  const ask = async (url = `${STORE}/q`, options = OPTIONS): Promise<string> => {
    const got = await http.get(url, options);
    // A renewal goes on beside the request.
    await new Promise(setImmediate);
    return got.kind === 'answer' ? got.body : got.message;
  };
  /** What was answered to one request a minute. */
  const askFor = async (minutes: number): Promise<readonly string[]> => {
    const answers = new Set<string>();
    for (let minute = 0; minute < minutes; minute += 1) {
      answers.add(await ask());
      clock.advance(60_000);
    }
    return [...answers];
  };
  const hosts = (): readonly string[] => requests.map(({ url }) => url.host);
  return { clock, clouds, requests, masked, faults, logins, ask, askFor, hosts };
};
