import { randomBytes } from 'node:crypto';
import type { AddressInfo } from 'node:net';
import type { Identity, RbacRule } from './access.ts';
import { CLUSTER_ADMIN_RULES } from './access.ts';
import type { ClusterContext, ClusterPace } from './context.ts';
import { DEFAULT_PACE, GATEWAYS } from './context.ts';
import { startControllers } from './controllers.ts';
import { withServerDefaults } from './defaults.ts';
import type { DataPlane } from './gateway.ts';
import { startGatewayController } from './gateway.ts';
import type { KnativeActivator } from './knative.ts';
import { startKnative } from './knative.ts';
import type { KubeObject } from './objects.ts';
import { startNginxAndIstioProxies } from './proxies.ts';
import type { PodHttpHandler } from './proxy.ts';
import type { AuditEntry } from './requests.ts';
import type { ApiResource } from './resources.ts';
import { findResourceByKind, RARE_KINDS } from './resources.ts';
import type { ApiServerState, ClusterFault } from './server.ts';
import { createApiServer } from './server.ts';
import {
  compactWatchHistory,
  createObjectStore,
  createStoredObject,
  deleteStoredObject,
  findStoredObject,
  listStoredObjects,
  updateStoredObject,
} from './store.ts';
import { validateObject } from './validate.ts';

export interface SandboxCluster {
  readonly url: string;
  readonly adminToken: string;
  /** The cluster's delays. Tests can change them while it runs. */
  readonly pace: ClusterPace;
  /** All requests so far, including reads. `writes` returns only the write requests. */
  readonly calls: AuditEntry[];
  readonly faults: ClusterFault[];
  /** Kinds, such as `ServiceMonitor`, that this cluster treats as not installed. */
  readonly unserved: Set<string>;
  /** Maps an image to a text that makes its tag resolve to a different digest, as if the tag had been pushed again. */
  readonly movedImages: Map<string, string>;
  /** Maps an image to the repository that nodes report for it. The digest does not change. */
  readonly namedImages: Map<string, string>;
  /** Images that new pods cannot pull, as written in the pod spec. */
  readonly goneImages: Set<string>;
  /** Maps `NAMESPACE/NAME:PORT` to the URL to which the Service proxy forwards requests. */
  readonly proxied: Map<string, string>;
  /** Maps a path of an aggregated API, such as an external metric, to the function that returns its response. */
  readonly aggregatedApis: ApiServerState['aggregatedApis'];
  /** The HTTP endpoints that pods serve through the API server's proxy. */
  readonly podPages: PodHttpHandler[];
  /** The logs that pods write over time, by the pod's name. */
  readonly podLogs: ApiServerState['podLogs'];
  readonly dataPlane: DataPlane;
  /** Knative's activator, which receives the requests for a revision that has no pods. */
  readonly activator: KnativeActivator;
  readonly context: ClusterContext;
  /** True while the mock Helm changes an object. The audit counts that change as the product's. */
  isHelmWriting: boolean;
  /** Returns the requests that tried to change an object. Dry runs and access reviews are left out. */
  writes(): AuditEntry[];
  /** Creates a token with exactly these RBAC permissions. */
  token(user: string, rules: readonly RbacRule[]): string;
  revokeToken(token: string): void;
  /** Creates or replaces objects as a cluster admin. This is not recorded in `calls`. */
  apply(objects: readonly object[]): void;
  get(apiVersion: string, kind: string, namespace: string, name: string): KubeObject | null;
  list(apiVersion: string, kind: string, namespace: string): KubeObject[];
  delete(apiVersion: string, kind: string, namespace: string, name: string): void;
  /**
   * Closes all open watches. With `forget`, a watch from an old resourceVersion gets 410, so clients must list again.
   */
  dropWatches(options?: { readonly forget: boolean }): void;
  kubeconfig(token?: string): string;
  stop(): Promise<void>;
}

const requireServedResource = (apiVersion: string, kind: string): ApiResource => {
  const resource = findResourceByKind(apiVersion, kind);
  if (resource === undefined) throw new Error(`the sandbox does not serve ${apiVersion} ${kind}`);
  return resource;
};

const applyObject = (context: ClusterContext, manifest: KubeObject): void => {
  const resource = requireServedResource(manifest.apiVersion, manifest.kind);
  const namespace = resource.namespaced ? (manifest.metadata.namespace ?? 'default') : '';
  const object = withServerDefaults({
    ...manifest,
    metadata: { ...manifest.metadata, ...(resource.namespaced && { namespace }) },
  });
  const before = findStoredObject(context.store, resource, namespace, object.metadata.name);
  validateObject(resource, object, before ?? null);
  if (before === undefined) createStoredObject(context.store, resource, object, { manager: 'kubectl' });
  else updateStoredObject(context.store, resource, before, object, { manager: 'kubectl' });
};

const buildKubeconfig = (server: string, token: string, namespace: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    // The server speaks plain HTTP on loopback, which clients only accept with `insecure-skip-tls-verify`.
    clusters: [{ name: 'sandbox', cluster: { server, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'deployer', user: { token } }],
    contexts: [{ name: 'sandbox', context: { cluster: 'sandbox', user: 'deployer', namespace } }],
    'current-context': 'sandbox',
  });

const buildInitialObjects = (namespaces: readonly string[]): KubeObject[] => [
  ...namespaces.map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })),
  // A real cluster publishes its CA certificate in every namespace.
  ...namespaces.map((namespace) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'kube-root-ca.crt', namespace },
    data: { 'ca.crt': '' },
  })),
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'prometheus', namespace: 'monitoring' },
    spec: { ports: [{ name: 'web', port: 9090 }] },
  },
];

const isWriteRequest = ({ verb, dryRun, resource }: AuditEntry): boolean =>
  ['create', 'update', 'patch', 'delete'].includes(verb) && !dryRun && !resource.endsWith('accessreviews');

const createObjectAccess = (
  context: ClusterContext,
  unserved: Set<string>,
): Pick<SandboxCluster, 'apply' | 'get' | 'list' | 'delete'> => ({
  apply: (objects) => {
    for (const object of objects as readonly KubeObject[]) {
      if (findResourceByKind(object.apiVersion, object.kind)?.isRare === true) unserved.delete(object.kind);
      applyObject(context, object);
    }
  },
  get: (apiVersion, kind, namespace, name) =>
    findStoredObject(context.store, requireServedResource(apiVersion, kind), namespace, name) ?? null,
  list: (apiVersion, kind, namespace) => [
    ...listStoredObjects(context.store, requireServedResource(apiVersion, kind), namespace),
  ],
  delete: (apiVersion, kind, namespace, name) => {
    const resource = requireServedResource(apiVersion, kind);
    const object = findStoredObject(context.store, resource, namespace, name);
    if (object) deleteStoredObject(context.store, resource, object);
  },
});

const createClusterContext = (pace: Partial<ClusterPace>): ClusterContext => ({
  store: createObjectStore(),
  pace: { ...DEFAULT_PACE, ...pace },
  timers: new Set(),
  due: new Set(),
  state: { stopped: false },
});

const createApiServerState = (context: ClusterContext): ApiServerState => ({
  store: context.store,
  tokens: new Map<string, Identity>(),
  calls: [],
  faults: [],
  watches: new Set(),
  unserved: new Set(RARE_KINDS),
  proxied: new Map(),
  podPages: [],
  podLogs: new Map(),
  aggregatedApis: new Map(),
});

const addToken = (state: ApiServerState, user: string, rules: readonly RbacRule[]): string => {
  const token = `sandbox-${randomBytes(16).toString('hex')}`;
  state.tokens.set(token, { user, rules });
  return token;
};

const dropWatches = (state: ApiServerState, forget: boolean): void => {
  if (forget) compactWatchHistory(state.store);
  for (const response of [...state.watches]) response.destroy();
};

/**
 * Starts a mock Kubernetes API server on 127.0.0.1, with controllers for workloads, endpoints, garbage collection and a
 * gateway.
 */
export const startCluster = async (
  options: {
    readonly pace?: Partial<ClusterPace>;
    readonly namespaces?: readonly string[];
    readonly namespace?: string;
  } = {},
): Promise<SandboxCluster> => {
  const context = createClusterContext(options.pace ?? {});
  const movedImages = new Map<string, string>();
  const namedImages = new Map<string, string>();
  const goneImages = new Set<string>();
  startControllers(context, { moved: movedImages, named: namedImages, gone: goneImages });
  const dataPlane = startGatewayController(context);
  startNginxAndIstioProxies(context, dataPlane);
  const activator = startKnative(context, dataPlane);
  const state = createApiServerState(context);
  const server = createApiServer(state);
  // Keeps idle connections open as a real API server does, so that a slow client does not find its connection closed.
  server.keepAliveTimeout = 180_000;
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const adminToken = addToken(state, 'admin', CLUSTER_ADMIN_RULES);
  const access = createObjectAccess(context, state.unserved);
  const namespaces = ['default', 'monitoring', ...(options.namespaces ?? ['shop'])];
  access.apply([...buildInitialObjects(namespaces), buildGateway(options.namespace ?? 'shop', namespaces)]);
  const { calls, faults, unserved, proxied, podPages, podLogs, aggregatedApis } = state;
  const shared = {
    url,
    adminToken,
    pace: context.pace,
    calls,
    faults,
    unserved,
    movedImages,
    namedImages,
    goneImages,
    proxied,
    podPages,
    podLogs,
    aggregatedApis,
    dataPlane,
    activator,
    context,
  };
  return {
    ...shared,
    ...access,
    isHelmWriting: false,
    writes: () => calls.filter(isWriteRequest),
    token: (user, rules) => addToken(state, user, rules),
    revokeToken: (token) => void state.tokens.delete(token),
    dropWatches: ({ forget } = { forget: false }) => dropWatches(state, forget),
    kubeconfig: (token = adminToken) => buildKubeconfig(url, token, options.namespace ?? 'default'),
    stop: () => stopCluster(context, server),
  };
};

const buildGateway = (namespace: string, namespaces: readonly string[]): KubeObject => ({
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: GATEWAYS.kind,
  metadata: { name: 'web', namespace: namespaces.includes(namespace) ? namespace : 'default' },
  spec: { gatewayClassName: 'sandbox', listeners: [{ name: 'http', protocol: 'HTTP', port: 80 }] },
});

const stopCluster = async (context: ClusterContext, server: ReturnType<typeof createApiServer>): Promise<void> => {
  context.state.stopped = true;
  for (const timer of context.timers) clearTimeout(timer);
  const closed = new Promise<void>((resolve) => server.close(() => resolve()));
  server.closeAllConnections();
  await closed;
};
