import { join } from 'node:path';
import { BIN, kubeconfigOf, PORT } from '../settings.ts';
import type { Stack } from '../stack.ts';
import { istioBootstrap } from './istio-bootstrap.ts';
import { ISTIO_GATEWAY, ISTIO_NAMESPACE, istioObjects } from './istio-objects.ts';
import { answers, apply, define, type Mesh, oncePerStack, START_MS, startEnvoy, urlOf, writeJson } from './mesh.ts';
import { scrape } from './scrape-jobs.ts';

export interface Istio extends Mesh {
  /** The plain HTTP URL for Gateway API routes. */
  readonly routesUrl: string;
}

const ISTIOD_ENV = {
  POD_NAME: 'istiod',
  POD_NAMESPACE: ISTIO_NAMESPACE,
  ENABLE_CA_SERVER: 'false',
  PILOT_CERT_PROVIDER: 'none',
  ENABLE_LEADER_ELECTION: 'false',
  PILOT_ENABLE_GATEWAY_API_DEPLOYMENT_CONTROLLER: 'false',
  // The default is 10 s. Parallel cases leave istiod no quiet period, so it would merge consecutive weight changes into
  // one push.
  PILOT_DEBOUNCE_MAX: '200ms',
  // Disables filters that only Istio's own build of Envoy has.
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
      // With automatic mTLS, Envoy's clusters would refer to a secret discovery service that only pilot-agent provides.
      `--meshConfig=${writeJson(stack, 'mesh.json', { enableAutoMtls: false })}`,
      `--grpcAddr=127.0.0.1:${PORT.istiodXds}`,
      `--httpAddr=127.0.0.1:${PORT.istiodHttp}`,
      `--monitoringAddr=127.0.0.1:${PORT.istiodMetrics}`,
      '--secureGRPCAddr=',
      '--httpsAddr=', // Disables the webhooks, which need certificates and are never called.
      '--ctrlz_port=0',
    ],
    ISTIOD_ENV,
  );

/**
 * Starts istiod and a gateway Envoy on a running stack, at most once per stack. Resolves when both are ready.
 * VirtualServices and Gateway API routes both refer to the gateway as `istio-system/canary-gateway`.
 */
export const startIstio = oncePerStack(async (stack: Stack): Promise<Istio> => {
  const { processes, kubectl } = stack;
  await define(stack, 'istio');
  await apply(stack, istioObjects());
  startIstiod(stack);
  await processes.until('istiod ready', () => answers(PORT.istiodHttp, '/ready'), START_MS);
  startEnvoy(stack, 'istio-envoy', writeJson(stack, 'istio-envoy.json', istioBootstrap()));
  await processes.until('the gateway of Istio ready', () => answers(PORT.istioEnvoy, '/ready'), START_MS);
  // The API group is needed, because Istio also has a Gateway kind.
  const gateway = `gateways.gateway.networking.k8s.io/${ISTIO_GATEWAY}`;
  await kubectl(['-n', ISTIO_NAMESPACE, 'wait', '--for=condition=Programmed', gateway, '--timeout=60s']);
  scrape(stack.folders, 'istio-gateway', PORT.istioEnvoy);
  return {
    gatewayUrl: urlOf(PORT.istioGateway),
    routesUrl: urlOf(PORT.istioRoutes),
    metricsUrl: urlOf(PORT.istioEnvoy, '/stats/prometheus'),
  };
});
