import { createAuthenticators } from '../../../../../src/adapters/providers/auth/index.ts';
import type { AuthSpec } from '../../../../../src/base/model/auth-spec.ts';
import type { Http, HttpOptions, HttpResult } from '../../../../../src/base/ports/http.ts';
import { parseConfigToSpec } from '../../../../../src/config/read.ts';
import { createFakeClock } from '../../../../fakes/clock.ts';
import {
  AWS_ROLE_ARN,
  AZURE_CLIENT_ID,
  buildOidcEnv,
  type CloudRequest,
  type CloudResponse,
  createMockCloudAuth,
  GOOGLE_IDENTITY_PROVIDER,
} from '../../../../sandbox/clouds.ts';

type StringMap = Readonly<Record<string, string>>;

export const LOGIN_PROMETHEUS_URL = 'https://store.test';
export const RUNNER_OIDC_ENV = buildOidcEnv('https://runner.test');
export const CLOUD_LOGIN_INPUTS = [
  `aws role=${AWS_ROLE_ARN} region=eu-west-1`,
  `google provider=${GOOGLE_IDENTITY_PROVIDER}`,
  `azure client-id=${AZURE_CLIENT_ID} tenant-id=acme.test`,
] as const;
export const LOGIN_HTTP_OPTIONS: HttpOptions = {
  headers: [],
  ca: null,
  timeoutMs: 10_000,
  signal: new AbortController().signal,
};

/** Parses the inputs, and returns the Prometheus login. If there is none, returns the error or warning messages. */
export const parseLoginOrMessages = (inputs: StringMap, file?: string): AuthSpec | string => {
  const result = parseConfigToSpec(
    {
      inputs: { deployment: 'a', image: 'a:1', ...inputs },
      unknownInputs: [],
      file: file === undefined ? null : { path: 'canary.yml', text: file },
    },
    { routeKinds: [], unsupportedRoutes: [], presetNames: [] },
  );
  if (result.kind === 'invalid') return result.issues.map(({ message }) => message).join('\n');
  return (
    (result.kind === 'release' ? result.spec.providers.prometheus?.login : null) ??
    result.warnings.map(({ message }) => message).join('\n')
  );
};

export const parseLoginOrThrow = (text: string, prometheus = LOGIN_PROMETHEUS_URL): AuthSpec => {
  const login = parseLoginOrMessages({ prometheus, 'prometheus-login': text });
  if (typeof login === 'string') throw new Error(login);
  return login;
};

/**
 * Simulates a GitHub Actions job with a cloud login. All requests are answered in memory, so nothing connects to these
 * addresses.
 */
export const createJobWithLogin = (text: string, env: StringMap = RUNNER_OIDC_ENV, files: StringMap = {}) => {
  const clock = createFakeClock();
  const clouds = createMockCloudAuth(clock.now);
  const requests: CloudRequest[] = [];
  const masked: string[] = [];
  const faults: { answer?: (request: CloudRequest) => CloudResponse | Promise<never> | null } = {};
  const respond = async (url: string, requestBody: string, options: HttpOptions): Promise<HttpResult> => {
    const headers = Object.fromEntries(options.headers.map(([name, value]) => [name.toLowerCase(), value]));
    const request = { url: new URL(url), headers, body: requestBody };
    requests.push(request);
    const [status, body] =
      (await faults.answer?.(request)) ??
      clouds.answer(request) ??
      (clouds.admits(request) ? [200, 'data'] : [403, JSON.stringify(headers)]);
    return { kind: 'answer', status, body, retryAfterMs: null };
  };
  const unauthenticatedHttp: Http = {
    get: (url, options) => respond(url, '', options),
    send: (_method, ...rest) => respond(...rest),
  };
  const logins = createAuthenticators({
    http: unauthenticatedHttp,
    clock,
    env,
    readFile: (path) => files[path] ?? null,
    maskSecrets: (secrets) => masked.push(...secrets),
  });
  const http = logins.logIn(parseLoginOrThrow(text));
  const query = async (url = `${LOGIN_PROMETHEUS_URL}/q`, options = LOGIN_HTTP_OPTIONS): Promise<string> => {
    const response = await http.get(url, options);
    // Lets a credential renewal that runs in the background finish.
    await new Promise(setImmediate);
    return response.kind === 'answer' ? response.body : response.message;
  };
  /** Sends one request per simulated minute, and returns the distinct responses. */
  const queryEachMinute = async (minutes: number): Promise<readonly string[]> => {
    const answers = new Set<string>();
    for (let minute = 0; minute < minutes; minute += 1) {
      answers.add(await query());
      clock.advance(60_000);
    }
    return [...answers];
  };
  const listRequestedHosts = (): readonly string[] => requests.map(({ url }) => url.host);
  return {
    clock,
    clouds,
    requests,
    masked,
    faults,
    logins,
    ask: query,
    askFor: queryEachMinute,
    hosts: listRequestedHosts,
  };
};
