import { homedir } from 'node:os';
import { join } from 'node:path';
import { copyDefinitionsForOldest, isOldestKubernetes } from './oldest.ts';

/** The ports are fixed. Every stack has its own network namespace, so they never collide. */
export const PORT = {
  etcd: 2379,
  etcdPeer: 2380,
  api: 6443,
  controllerManager: 10257,
  scheduler: 10259,
  /** Traefik's entry point for HTTP and gRPC without TLS. */
  gateway: 8000,
  /** Raw TCP needs one entry point for each route kind, because two catch-all routes would collide on a shared one. */
  gatewayTcp: 8001,
  gatewayTcpRoutes: 8002,
  /** Traefik's entry point for TLS passthrough to the pods. */
  gatewayTls: 8003,
  /** Serves Traefik's metrics and /ping. */
  traefik: 8082,
  prometheus: 9190,
  /** The container ports of every pod. */
  farm: 8080,
  farmGrpc: 8081,
  farmTls: 8443,
  farmMetrics: 9102,
  /** Istio's ports, if it runs: the Istio Gateway, Envoy's metrics, and the Gateway API Gateway. */
  istioGateway: 8010,
  istioEnvoy: 8011,
  istioRoutes: 8012,
  istiodXds: 15010,
  istiodHttp: 15080,
  istiodMetrics: 15014,
  /** Contour's ports, if it runs. */
  contourGateway: 8020,
  contourEnvoy: 8021,
  contourEnvoyAdmin: 8022,
  contourHttp: 8023,
  contourDebug: 8024,
  contourXds: 8025,
  /** The ports of ingress-nginx, if it runs. */
  ingressNginx: 8030,
  ingressNginxTls: 8031,
  ingressNginxDefaultServer: 8032,
  ingressNginxWebhook: 8033,
  ingressNginxMetrics: 10254,
  /** Skipper's ports, if it runs. */
  skipper: 8040,
  skipperMetrics: 8041,
  skipperApiProxy: 8042,
  /** The ports of Envoy Gateway's two Envoys, if they run. */
  envoyGateway: 8050,
  envoyGatewayMetrics: 8051,
  envoyGatewayAdmin: 8052,
  mergedEnvoyGateway: 8060,
  mergedEnvoyGatewayMetrics: 8061,
  mergedEnvoyGatewayAdmin: 8062,
  /** The ports of Flagger and Argo Rollouts, if they run. */
  flagger: 8181,
  argo: 8390,
  argoHealth: 8391,
  /** The ports of Argo CD and Flux, if they run. */
  argoCdRedis: 8400,
  argoCdRepoServer: 8401,
  argoCdRepoServerMetrics: 8402,
  argoCdController: 8403,
  fluxHealth: 8410,
} as const;

export const POD_NETWORK = '10.244.0.0/16';
export const SERVICE_NETWORK = '10.96.0.0/16';
export const NODES = ['node-1', 'node-2'] as const;
export const SCRAPE_INTERVAL = '1s';
/** The load generator sends its time in this header, in epoch ms, so that the farm can log a delayed request. */
export const SENT_AT_HEADER = 'x-sent-at';

/** Traefik's ingress-nginx provider serves this class, so that the class `nginx` is left to the real controller. */
export const TRAEFIK_NGINX_CLASS = 'traefik-nginx';
export const TRAEFIK_NGINX_CONTROLLER = 'traefik.io/ingress-nginx';

export const BIN = process.env['CANARY_STACK_BIN'] ?? join(homedir(), '.cache/canary-rollout-stack/bin');
export const STACK_SOURCE_FOLDER = import.meta.dirname;
export const GATEWAY_URL = `http://127.0.0.1:${PORT.gateway}`;
export const PROMETHEUS_URL = `http://127.0.0.1:${PORT.prometheus}`;
export const API_URL = `https://127.0.0.1:${PORT.api}`;

/** The API server's clients, under the names that they have in the audit log. */
export const STACK_USERS = [
  'harness',
  'farm',
  'kwok',
  'traefik',
  'controller-manager',
  'scheduler',
  'istiod',
  'contour',
  'ingress-nginx',
  'envoy-gateway',
  'skipper',
  'flagger',
  'argo',
  'argocd',
  'flux',
] as const;
export type StackUser = (typeof STACK_USERS)[number];

/** The folders in which one stack keeps its files. */
export interface StackFolders {
  /** The folder for logs, keys and kubeconfigs. */
  readonly run: string;
  /** The data folder is on tmpfs, so that etcd and Prometheus do not wait for fsync. */
  readonly data: string;
}

export const getStackKubeconfigPath = (folders: StackFolders, user: StackUser): string =>
  join(folders.run, `kubeconfig-${user}`);
export const getAuditLogPath = (folders: StackFolders): string => join(folders.data, 'audit.log');
export const getFarmRequestLogPath = (folders: StackFolders): string => join(folders.data, 'requests.log');
export const getManifestsFolder = (name: string): string => {
  const folder = join(BIN, 'manifests', name);
  return isOldestKubernetes() ? copyDefinitionsForOldest(folder, join(BIN, 'oldest/manifests')) : folder;
};
export const getControlPlaneProgram = (name: string): string => join(BIN, isOldestKubernetes() ? 'oldest' : '', name);
