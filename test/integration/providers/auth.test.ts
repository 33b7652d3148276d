import { createAuthenticators } from '../../../src/adapters/providers/auth/index.ts';
import { createPrometheusProvider } from '../../../src/adapters/providers/prometheus/index.ts';
import { createHttpClient } from '../../../src/adapters/system/http/http.ts';
import { chooseCaseCount } from '../../case-sampling.ts';
import { defineSeriesProviderConformanceTests } from '../../conformance/metric-source.ts';
import { startTestHttpServer } from '../../isolated/http/server.ts';
import { buildOidcEnv, createMockCloudAuth } from '../../sandbox/clouds.ts';
import { CLOUD_LOGIN_INPUTS, LOGIN_HTTP_OPTIONS, parseLoginOrThrow } from '../../unit/adapters/providers/auth/job.ts';
import {
  CONFORMANCE_QUERIES,
  clusterWithoutProxy,
  createScriptedPrometheusHandler,
} from '../../unit/adapters/providers/prometheus/server.ts';

for (const text of CLOUD_LOGIN_INPUTS.slice(0, chooseCaseCount(1, CLOUD_LOGIN_INPUTS.length)))
  defineSeriesProviderConformanceTests(`prometheus with the login of ${text.split(' ')[0]}`, async (script) => {
    const clouds = createMockCloudAuth(Date.now);
    const getNewestSecret = (): string => [...clouds.issued.keys()].at(-1) ?? '';
    const { origin, close } = await startTestHttpServer((request, response) => {
      const cloudRequest = { url: new URL(request.url ?? '', origin), headers: request.headers, body: request.text };
      const authResponse = clouds.answer(cloudRequest) ?? (clouds.admits(cloudRequest) ? null : ([401, ''] as const));
      if (authResponse === null) createScriptedPrometheusHandler(script, getNewestSecret())(request, response);
      else response.writeHead(authResponse[0]).end(authResponse[1]);
    });
    const http = createHttpClient({ env: {} });
    const { logIn } = createAuthenticators({
      http,
      clock: Date,
      env: buildOidcEnv(origin),
      readFile: () => null,
      maskSecrets: () => undefined,
    });
    const login = parseLoginOrThrow(`${text} endpoint=${origin}`, origin);
    const authenticatedHttp = logIn(login);
    const source = createPrometheusProvider({
      spec: { address: { kind: 'url', url: origin }, headers: [], ca: null, login },
      http,
      logIn: () => authenticatedHttp,
      cluster: clusterWithoutProxy,
      timeoutMs: 1_500,
    });
    // The secret that the mock Prometheus echoes exists only after a login. The server answers `/oidc` without the
    // script.
    await authenticatedHttp.get(`${origin}/oidc`, LOGIN_HTTP_OPTIONS);
    return { source, secret: getNewestSecret(), ...CONFORMANCE_QUERIES, close };
  });
