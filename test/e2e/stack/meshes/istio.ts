import { join } from 'node:path';
import { BIN, kubeconfigOf, PORT } from '../settings.ts';
import type { Stack } from '../stack.ts';
import { istioBootstrap } from './istio-bootstrap.ts';
import { ISTIO_GATEWAY, ISTIO_NAMESPACE, istioObjects } from './istio-objects.ts';
import { answers, apply, define, type Mesh, oncePerStack, START_MS, startEnvoy, urlOf, writeJson } from './mesh.ts';
import { scrape } from './scrape-jobs.ts';

export interface Istio extends Mesh {
  /** HTTP without TLS, for routes of the Gateway API. */
  readonly routesUrl: string;
}

const ENVIRONMENT = {
  POD_NAME: 'istiod',
  POD_NAMESPACE: ISTIO_NAMESPACE,
  ENABLE_CA_SERVER: 'false',
  PILOT_CERT_PROVIDER: 'none',
  ENABLE_LEADER_ELECTION: 'false',
  PILOT_ENABLE_GATEWAY_API_DEPLOYMENT_CONTROLLER: 'false',
  // 10 s by default: many cases at a time leave it no quiet moment, and what came one after the other would go out together.
  PILOT_DEBOUNCE_MAX: '200ms',
  // Filters that only Istio's own build of Envoy has.
  PILOT_ENABLE_METADATA_EXCHANGE: 'false',
  PILOT_ENABLE_ALPN_FILTER: 'false',
};

const startIstiod = (stack: Stack): void =>
  stack.processes.start(
    'istiod',
    join(BIN, 'pilot-discovery'),
    [
      'discovery',
      `--kubeconfig=${kubeconfigOf(stack.folders, 'istiod')}`,
      // Otherwise clusters name a secret service that only pilot-agent provides.
      `--meshConfig=${writeJson(stack, 'mesh.json', { enableAutoMtls: false })}`,
      `--grpcAddr=127.0.0.1:${PORT.istiodXds}`,
      `--httpAddr=127.0.0.1:${PORT.istiodHttp}`,
      `--monitoringAddr=127.0.0.1:${PORT.istiodMetrics}`,
      '--secureGRPCAddr=',
      '--httpsAddr=', // Its webhooks would need certificates; nothing calls them.
      '--ctrlz_port=0',
    ],
    ENVIRONMENT,
  );

/**
 * istiod and an Envoy as its gateway, on a running stack; once per stack. Resolves when both serve. VirtualServices name the
 * gateway `istio-system/canary-gateway`, routes of the Gateway API have it as their parent.
 */
export const startIstio = oncePerStack(async (stack: Stack): Promise<Istio> => {
  const { processes, kubectl } = stack;
  await define(stack, 'istio');
  await apply(stack, istioObjects());
  startIstiod(stack);
  await processes.until('istiod ready', () => answers(PORT.istiodHttp, '/ready'), START_MS);
  startEnvoy(stack, 'istio-envoy', writeJson(stack, 'istio-envoy.json', istioBootstrap()));
  await processes.until('the gateway of Istio ready', () => answers(PORT.istioEnvoy, '/ready'), START_MS);
  // The full name: Istio has Gateways of its own.
  const gateway = `gateways.gateway.networking.k8s.io/${ISTIO_GATEWAY}`;
  await kubectl(['-n', ISTIO_NAMESPACE, 'wait', '--for=condition=Programmed', gateway, '--timeout=60s']);
  scrape(stack.folders, 'istio-gateway', PORT.istioEnvoy);
  return {
    gatewayUrl: urlOf(PORT.istioGateway),
    routesUrl: urlOf(PORT.istioRoutes),
    metricsUrl: urlOf(PORT.istioEnvoy, '/stats/prometheus'),
  };
});
