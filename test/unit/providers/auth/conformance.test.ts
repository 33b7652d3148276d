import { createAuthenticators } from '../../../../src/providers/auth/index.ts';
import { createPrometheusProvider } from '../../../../src/providers/prometheus/index.ts';
import { createHttpClient } from '../../../../src/system/http/http.ts';
import { metricSourceConformance } from '../../../conformance/metric-source.ts';
import { cases } from '../../../many.ts';
import { createClouds, oidcVariables } from '../../../sandbox/clouds.ts';
import { startServer } from '../../system/http/server.ts';
import { answerByScript, noProxy, QUERIES } from '../prometheus/server.ts';
import { LOGINS, loginOf, OPTIONS } from './job.ts';

for (const text of LOGINS.slice(0, cases(1, LOGINS.length)))
  metricSourceConformance(`prometheus with the login of ${text.split(' ')[0]}`, async (script) => {
    const clouds = createClouds(Date.now);
    const getNewestSecret = (): string => [...clouds.issued.keys()].at(-1) ?? '';
    const { origin, close } = await startServer((request, response) => {
      const cloudRequest = { url: new URL(request.url ?? '', origin), headers: request.headers, body: request.text };
      const authResponse = clouds.answer(cloudRequest) ?? (clouds.admits(cloudRequest) ? null : ([401, ''] as const));
      if (authResponse === null) answerByScript(script, getNewestSecret())(request, response);
      else response.writeHead(authResponse[0]).end(authResponse[1]);
    });
    const http = createHttpClient({ environment: {} });
    const { logIn } = createAuthenticators({
      http,
      clock: Date,
      environment: oidcVariables(origin),
      readFile: () => null,
      mask: () => undefined,
    });
    const login = loginOf(`${text} endpoint=${origin}`, origin);
    const authenticatedHttp = logIn(login);
    const source = createPrometheusProvider({
      spec: { address: { kind: 'url', url: origin }, headers: [], ca: null, login },
      http,
      logIn: () => authenticatedHttp,
      cluster: noProxy,
      timeoutMs: 1_500,
    });
    // The secret that the mock Prometheus echoes exists only after a login. The server answers `/oidc` without the
    // script.
    await authenticatedHttp.get(`${origin}/oidc`, OPTIONS);
    return { source, secret: getNewestSecret(), ...QUERIES, close };
  });
