import http from 'node:http';
import https from 'node:https';

/** An RBAC rule, as written in a Role. */
export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
}

/** The address and credentials of an API server. The namespace exists and is empty. */
export interface Connection {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly ca?: string;
  readonly namespace: string;
}

export interface Entrance extends Connection {
  /** Creates an identity that has only these RBAC permissions in the namespace, and returns its token. */
  grant(rules: readonly Rule[]): Promise<string>;
}

export interface Reply {
  readonly code: number;
  readonly contentType: string;
  readonly text: string;
  /** The parsed body, or null if the body is not JSON. */
  readonly body: Tree;
}

/** An unvalidated JSON response body. Read its fields with `getBodyField`. */
export type Tree = unknown;

export const at = (tree: Tree, ...path: readonly (string | number)[]): Tree =>
  path.reduce<Tree>(
    (node, key) =>
      typeof node === 'object' && node !== null ? (node as Record<string | number, unknown>)[key] : undefined,
    tree,
  );

export interface ApiClient {
  readonly namespace: string;
  get(path: string, headers?: Readonly<Record<string, string>>): Promise<Reply>;
  post(path: string, body: unknown): Promise<Reply>;
  put(path: string, body: unknown): Promise<Reply>;
  jsonPatch(path: string, operations: unknown): Promise<Reply>;
  mergePatch(path: string, patch: unknown): Promise<Reply>;
  patchAs(contentType: string, path: string, text: string): Promise<Reply>;
  delete(path: string, options?: unknown): Promise<Reply>;
  /** Reads watch events until `enough` returns true. After `timeoutMs`, returns the events received so far. */
  watch(path: string, enough: (events: readonly Tree[]) => boolean, timeoutMs?: number): Promise<Tree[]>;
}

const parseJsonOrNull = (text: string): Tree => {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
};

const openHttpRequest = (
  connection: Connection,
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
  connection: Connection,
  method: string,
  path: string,
  headers: Readonly<Record<string, string>>,
  body: string | null,
): Promise<Reply> => {
  const response = await openHttpRequest(connection, method, path, headers, body);
  const chunks: Buffer[] = [];
  for await (const chunk of response) chunks.push(chunk as Buffer);
  const text = Buffer.concat(chunks).toString('utf8');
  const contentType = response.headers['content-type'] ?? '';
  return { code: response.statusCode ?? 0, contentType, text, body: parseJsonOrNull(text) };
};

const collectWatchEvents = async (
  connection: Connection,
  path: string,
  hasEnoughEvents: (events: readonly Tree[]) => boolean,
  timeoutMs: number,
): Promise<Tree[]> => {
  const events: Tree[] = [];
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

export const apiClient = (connection: Connection): ApiClient => {
  const send = (method: string, path: string, contentType: string, body: unknown): Promise<Reply> =>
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
export const failure = (code: number, reason: string, message: string, details?: object): object => ({
  kind: 'Status',
  apiVersion: 'v1',
  metadata: {},
  status: 'Failure',
  message,
  reason,
  ...(details !== undefined && { details }),
  code,
});

export const deployment = (name: string, spec: object = {}): object => ({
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

export const route = (name: string, rules: object[]): object => ({
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'HTTPRoute',
  metadata: { name },
  spec: { parentRefs: [{ name: 'nowhere' }], rules },
});
