import type { ServerResponse } from 'node:http';
import { createClusterClient } from '../../../../../src/adapters/cluster/cluster.ts';
import type { EndpointOptions } from '../../../../../src/adapters/providers/web/provider.ts';
import { createHttpClient } from '../../../../../src/adapters/system/http/http.ts';
import { POLL_TO } from '../../../../conformance/metric-source-subject.ts';
import { startTestHttpServer } from '../../../../isolated/http/server.ts';

export const WEB_ENDPOINT_SECRET = 's3cr3t-t0k3n-of-the-web';

/** Starts one server that acts as both the web endpoint, with `web` set to `/ours`, and the API server. */
export const startEndpointServer = async (respond: (response: ServerResponse) => void, timeoutMs = 10_000) => {
  const server = await startTestHttpServer((_request, response) => respond(response));
  const kubeconfig = JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'a', cluster: { server: server.origin, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'a', user: { token: WEB_ENDPOINT_SECRET } }],
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
    'current-context': 'a',
  });
  const cluster = createClusterClient({
    kubeconfig,
    contextName: null,
    env: {},
    userAgent: 'test',
    findProxy: () => null,
  });
  if (!cluster.ok) throw new Error(cluster.problem.message);
  const options: EndpointOptions = {
    web: { url: `${server.origin}/ours`, headers: [['X-Key', WEB_ENDPOINT_SECRET]], ca: null },
    http: createHttpClient({ env: {} }),
    cluster: cluster.value,
    clock: { now: () => POLL_TO },
    timeoutMs,
  };
  return { ...server, options };
};
