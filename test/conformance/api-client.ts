import http from 'node:http';
import https from 'node:https';

/** An RBAC rule, as written in a Role. */
export interface GrantedRbacRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
}

/** The address and credentials of an API server. The namespace exists and is empty. */
export interface ApiServerConnection {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly ca?: string;
  readonly namespace: string;
}

export interface AdminConnection extends ApiServerConnection {
  /** Creates an identity that has only these RBAC permissions in the namespace, and returns its token. */
  grant(rules: readonly GrantedRbacRule[]): Promise<string>;
}

export interface ApiReply {
  readonly code: number;
  readonly contentType: string;
  readonly text: string;
  /** The parsed body, or null if the body is not JSON. */
  readonly body: JsonTree;
}

/** An unvalidated JSON response body. Read its fields with `getBodyField`. */
export type JsonTree = unknown;

export const getBodyField = (tree: JsonTree, ...path: readonly (string | number)[]): JsonTree =>
  path.reduce<JsonTree>(
    (node, key) =>
      typeof node === 'object' && node !== null ? (node as Record<string | number, unknown>)[key] : undefined,
    tree,
  );

export interface ApiClient {
  readonly namespace: string;
  get(path: string, headers?: Readonly<Record<string, string>>): Promise<ApiReply>;
  post(path: string, body: unknown): Promise<ApiReply>;
  put(path: string, body: unknown): Promise<ApiReply>;
  jsonPatch(path: string, operations: unknown): Promise<ApiReply>;
  mergePatch(path: string, patch: unknown): Promise<ApiReply>;
  patchAs(contentType: string, path: string, text: string): Promise<ApiReply>;
  delete(path: string, options?: unknown): Promise<ApiReply>;
  /** Reads watch events until `enough` returns true. After `timeoutMs`, returns the events received so far. */
  watch(path: string, enough: (events: readonly JsonTree[]) => boolean, timeoutMs?: number): Promise<JsonTree[]>;
}

const parseJsonOrNull = (text: string): JsonTree => {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
};

const openHttpRequest = (
  connection: ApiServerConnection,
  method: string,
  path: string,
  headers: Readonly<Record<string, string>>,
  body: string | null,
): Promise<http.IncomingMessage> =>
  new Promise((resolve, reject) => {
    const url = new URL(path, connection.url);
    const client = url.protocol === 'https:' ? https : http;
    // Node frames the body of a DELETE request only if Content-Length is set.
    const lengthHeader = body === null ? {} : { 'content-length': String(Buffer.byteLength(body)) };
    const options = { method, headers: { ...headers, ...lengthHeader }, ca: connection.ca, agent: false };
    const request = client.request(url, options, resolve);
    request.on('error', reject);
    request.end(body ?? undefined);
  });

const sendApiRequest = async (
  connection: ApiServerConnection,
  method: string,
  path: string,
  headers: Readonly<Record<string, string>>,
  body: string | null,
): Promise<ApiReply> => {
  const response = await openHttpRequest(connection, method, path, headers, body);
  const chunks: Buffer[] = [];
  for await (const chunk of response) chunks.push(chunk as Buffer);
  const text = Buffer.concat(chunks).toString('utf8');
  const contentType = response.headers['content-type'] ?? '';
  return { code: response.statusCode ?? 0, contentType, text, body: parseJsonOrNull(text) };
};

const collectWatchEvents = async (
  connection: ApiServerConnection,
  path: string,
  hasEnoughEvents: (events: readonly JsonTree[]) => boolean,
  timeoutMs: number,
): Promise<JsonTree[]> => {
  const events: JsonTree[] = [];
  const response = await openHttpRequest(connection, 'GET', path, connection.headers, null);
  const timer = setTimeout(() => response.destroy(), timeoutMs);
  let partialLine = '';
  try {
    for await (const chunk of response) {
      const lines = `${partialLine}${chunk}`.split('\n');
      partialLine = lines.pop() ?? '';
      events.push(...lines.filter((line) => line !== '').map(parseJsonOrNull));
      if (hasEnoughEvents(events)) break;
    }
  } catch {
    // The timeout destroyed the response stream.
  } finally {
    clearTimeout(timer);
    response.destroy();
  }
  return events;
};

export const createRawApiClient = (connection: ApiServerConnection): ApiClient => {
  const send = (method: string, path: string, contentType: string, body: unknown): Promise<ApiReply> =>
    sendApiRequest(
      connection,
      method,
      path,
      { ...connection.headers, 'content-type': contentType },
      JSON.stringify(body),
    );
  return {
    namespace: connection.namespace,
    get: (path, headers = connection.headers) => sendApiRequest(connection, 'GET', path, headers, null),
    post: (path, body) => send('POST', path, 'application/json', body),
    put: (path, body) => send('PUT', path, 'application/json', body),
    jsonPatch: (path, operations) => send('PATCH', path, 'application/json-patch+json', operations),
    mergePatch: (path, patch) => send('PATCH', path, 'application/merge-patch+json', patch),
    patchAs: (contentType, path, text) =>
      sendApiRequest(connection, 'PATCH', path, { ...connection.headers, 'content-type': contentType }, text),
    delete: (path, options = {}) => send('DELETE', path, 'application/json', options),
    watch: (path, hasEnoughEvents, timeoutMs = 5000) =>
      collectWatchEvents(connection, path, hasEnoughEvents, timeoutMs),
  };
};

/** Builds the Status object that the API server returns for a failed request. */
export const buildFailureStatus = (code: number, reason: string, message: string, details?: object): object => ({
  kind: 'Status',
  apiVersion: 'v1',
  metadata: {},
  status: 'Failure',
  message,
  reason,
  ...(details !== undefined && { details }),
  code,
});

export const buildMinimalDeployment = (name: string, spec: object = {}): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: {
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name: 'app', image: 'registry.example/app:1', ports: [{ containerPort: 80 }] }] },
    },
    ...spec,
  },
});

export const buildMinimalHttpRoute = (name: string, rules: object[]): object => ({
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'HTTPRoute',
  metadata: { name },
  spec: { parentRefs: [{ name: 'nowhere' }], rules },
});
