import https from 'node:https';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { API_URL } from '../stack/settings.ts';
import { getArrayAtPath, getValueAtPath, type KubeObject } from './json.ts';

/** The API path of an object or a collection. */
export type ApiPath = string;

export const apiPaths = {
  namespaces: () => '/api/v1/namespaces',
  pods: (namespace: string) => `/api/v1/namespaces/${namespace}/pods`,
  services: (namespace: string) => `/api/v1/namespaces/${namespace}/services`,
  configMaps: (namespace: string) => `/api/v1/namespaces/${namespace}/configmaps`,
  serviceAccounts: (namespace: string) => `/api/v1/namespaces/${namespace}/serviceaccounts`,
  deployments: (namespace: string) => `/apis/apps/v1/namespaces/${namespace}/deployments`,
  replicaSets: (namespace: string) => `/apis/apps/v1/namespaces/${namespace}/replicasets`,
  jobs: (namespace: string) => `/apis/batch/v1/namespaces/${namespace}/jobs`,
  leases: (namespace: string) => `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`,
  endpointSlices: (namespace: string) => `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`,
  httpRoutes: (namespace: string) => `/apis/gateway.networking.k8s.io/v1/namespaces/${namespace}/httproutes`,
  grpcRoutes: (namespace: string) => `/apis/gateway.networking.k8s.io/v1/namespaces/${namespace}/grpcroutes`,
  roles: (namespace: string) => `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}/roles`,
  roleBindings: (namespace: string) => `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}/rolebindings`,
  clusterRoleBindings: () => '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings',
} as const;

export interface E2eKubeClient {
  /** Resolves with the HTTP status and the body. Rejects only if the API server is unreachable. */
  call(method: string, path: ApiPath, body?: object, contentType?: string): Promise<{ status: number; body: unknown }>;
  /** Gets an object, and throws if it does not exist. */
  get(path: ApiPath): Promise<KubeObject>;
  list(path: ApiPath): Promise<readonly KubeObject[]>;
  /** Creates an object, and throws if the API server rejects it. */
  create(path: ApiPath, object: object): Promise<KubeObject>;
  /** Applies a JSON merge patch, and throws if the API server rejects it. */
  merge(path: ApiPath, patch: object): Promise<KubeObject>;
  /** Watches one object, or the whole collection if `name` is null, until the returned function is called. */
  watch(
    collection: ApiPath,
    name: string | null,
    onObject: (object: KubeObject, type: string) => void,
  ): Promise<() => void>;
  /** Polls until `check` returns true. Throws after the timeout. */
  until(description: string, check: () => Promise<boolean>, timeoutMs?: number): Promise<void>;
}

type CallApi = E2eKubeClient['call'];

/** Returns null for a non-JSON body, which the API server sends for a path that it does not serve. */
const parseResponseBody = (text: string): unknown => (text.startsWith('{') ? JSON.parse(text) : null);

const createApiCaller = (certificate: string, token: string): { call: CallApi; headers: Record<string, string> } => {
  const agent = new https.Agent({ keepAlive: true, ca: certificate });
  const headers = { authorization: `Bearer ${token}` };
  const call: CallApi = (method, path, body, contentType = 'application/json') =>
    new Promise((resolve, reject) => {
      const options = { method, agent, headers: { ...headers, 'content-type': contentType }, timeout: 30_000 };
      const request = https.request(new URL(path, API_URL), options, (response) => {
        let text = '';
        response.setEncoding('utf8');
        response.on('data', (chunk: string) => {
          text += chunk;
        });
        response.on('end', () => resolve({ status: response.statusCode ?? 0, body: parseResponseBody(text) }));
        response.on('error', reject);
      });
      request.on('timeout', () => request.destroy(new Error(`${method} ${path}: timeout`)));
      request.on('error', (error: NodeJS.ErrnoException) => {
        // The server closed an idle connection just as it was reused. The request was not processed, so it is safe to
        // retry (https://nodejs.org/api/http.html#requestreusedsocket).
        if (request.reusedSocket && error.code === 'ECONNRESET')
          call(method, path, body, contentType).then(resolve, reject);
        else reject(error);
      });
      request.end(body && JSON.stringify(body));
    });
  return { call, headers };
};

/** Creates a function that calls `onObject` for each watch event, and resolves once the watch is open. */
const createWatchFunction =
  (certificate: string, headers: Record<string, string>): E2eKubeClient['watch'] =>
  (collection, name, onObject) =>
    new Promise((resolve, reject) => {
      const selector = name === null ? '' : `&fieldSelector=metadata.name=${name}`;
      const url = new URL(`${collection}?watch=true${selector}`, API_URL);
      const request = https.get(url, { ca: certificate, headers, agent: false }, (response) => {
        response.on('error', () => {}); // An error is expected when the case stops the watch.
        createInterface({ input: response })
          .on('line', (line) => {
            const { type, object } = JSON.parse(line) as { type: string; object: KubeObject };
            onObject(object, type);
          })
          .on('error', () => {});
        resolve(() => request.destroy());
      });
      request.on('error', reject);
    });

export const createE2eKubeClient = (certificate: string, token: string): E2eKubeClient => {
  const { call, headers } = createApiCaller(certificate, token);
  const callOrThrow = async (
    method: string,
    path: ApiPath,
    body?: object,
    contentType?: string,
  ): Promise<KubeObject> => {
    const response = await call(method, path, body, contentType);
    if (response.status >= 300)
      throw new Error(`${method} ${path}: ${response.status} ${getValueAtPath(response.body, 'message')}`);
    return response.body as KubeObject;
  };
  return {
    call,
    get: (path) => callOrThrow('GET', path),
    list: async (path) => getArrayAtPath(await callOrThrow('GET', path), 'items') as readonly KubeObject[],
    create: (path, object) => callOrThrow('POST', path, object),
    merge: (path, patch) => callOrThrow('PATCH', path, patch, 'application/merge-patch+json'),
    watch: createWatchFunction(certificate, headers),
    until: async (description, check, timeoutMs = 60_000) => {
      const deadline = Date.now() + timeoutMs;
      while (!(await check())) {
        if (Date.now() > deadline) throw new Error(`timed out after ${timeoutMs / 1000} s waiting for ${description}`);
        await sleep(100);
      }
    },
  };
};
