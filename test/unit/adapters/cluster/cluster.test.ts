import type { IncomingMessage, ServerResponse } from 'node:http';
import { afterEach, describe, expect, test } from 'vitest';
import { DEPLOYMENT, POD, type WriteRequest } from '../../../../src/base/kube/objects.ts';
import { createListRef, createObjectRef } from '../../../../src/base/kube/refs.ts';
import { startTestHttpServer } from '../../../isolated/http/server.ts';
import { buildTestKubeconfig, createTestClusterClient } from '../../base/kubeconfig/fixtures.ts';

type RequestHandler = (request: IncomingMessage & { readonly text: string }, response: ServerResponse) => void;

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

const { signal } = new AbortController();
const REF = createObjectRef(DEPLOYMENT, 'shop', 'checkout');
const OBJECT = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'checkout', uid: 'u1' } };

const startMockApiServer = async (
  handle: RequestHandler,
  changes: Parameters<typeof createTestClusterClient>[0] = {},
) => {
  const server = await startTestHttpServer(handle);
  cleanups.push(server.close);
  const cluster = createTestClusterClient({ kubeconfig: buildTestKubeconfig(server.origin), ...changes });
  return { cluster, requests: server.requests, origin: server.origin };
};

const sendJson = (response: ServerResponse, body: unknown, status = 200): void => {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
};
const buildStatusObject = (code: number, message: string, details: unknown = {}) => ({
  kind: 'Status',
  apiVersion: 'v1',
  status: 'Failure',
  message,
  details,
  code,
});
const patchRequest: WriteRequest = {
  verb: 'patch',
  ref: REF,
  contentType: 'application/json-patch+json',
  body: [{ op: 'test', path: '/metadata/uid', value: 'u1' }],
};
const createRequest: WriteRequest = { verb: 'create', ref: REF, contentType: 'application/json', body: OBJECT };

describe('API server reads', () => {
  test("reads an object from its kind's API path, with the bearer token and the user agent", async () => {
    const { cluster, requests } = await startMockApiServer((_request, response) => sendJson(response, OBJECT));

    expect(await cluster.read(REF, signal)).toEqual({ kind: 'ok', value: OBJECT });
    expect(requests[0]).toMatchObject({
      line: 'GET /apis/apps/v1/namespaces/shop/deployments/checkout',
      headers: { authorization: 'Bearer t0k3n-s3cr3t', 'user-agent': 'canary-rollout/test' },
    });
  });

  test('URL-encodes the namespace and name, so that they cannot change the request path', async () => {
    const { cluster, requests } = await startMockApiServer((_request, response) => sendJson(response, OBJECT));

    await cluster.read(createObjectRef(POD, 'a/../b', 'x?y#z'), signal);

    expect(requests[0]?.line).toBe('GET /api/v1/namespaces/a%2F..%2Fb/pods/x%3Fy%23z');
  });

  test('lists all pages, and restores `kind` and `apiVersion` on the items', async () => {
    const { cluster, requests } = await startMockApiServer((request, response) => {
      const isFirst = !request.url?.includes('continue=');
      const name = isFirst ? 'a' : 'b';
      sendJson(response, { items: [{ metadata: { name } }], metadata: isFirst ? { continue: 'n/xt' } : {} });
    });

    const result = await cluster.list(createListRef(POD, 'shop', 'app in (a,b)'), signal);

    expect(result).toEqual({
      kind: 'ok',
      value: ['a', 'b'].map((name) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name } })),
    });
    expect(requests.map(({ line }) => line)).toEqual([
      'GET /api/v1/namespaces/shop/pods?labelSelector=app+in+%28a%2Cb%29&limit=500',
      'GET /api/v1/namespaces/shop/pods?labelSelector=app+in+%28a%2Cb%29&limit=500&continue=n%2Fxt',
    ]);
  });

  test('restarts a list if its continue token has expired (410)', async () => {
    let tokens = 0;
    const { cluster } = await startMockApiServer((request, response) => {
      if (request.url?.includes('continue=1')) sendJson(response, buildStatusObject(410, 'expired'), 410);
      else {
        tokens += 1;
        sendJson(response, { items: [{ metadata: { name: 'a' } }], metadata: tokens === 1 ? { continue: '1' } : {} });
      }
    });

    expect(await cluster.list(createListRef(POD, 'shop'), signal)).toMatchObject({
      kind: 'ok',
      value: [{ kind: 'Pod' }],
    });
  });

  test('retries a read after a broken connection and a 500', async () => {
    const { cluster, requests } = await startMockApiServer((request, response) => {
      if (requests.length === 1) request.socket.destroy();
      else if (requests.length === 2) sendJson(response, buildStatusObject(500, 'etcd leader changed'), 500);
      else sendJson(response, OBJECT);
    });

    expect(await cluster.read(REF, signal)).toMatchObject({ kind: 'ok' });
    expect(requests).toHaveLength(3);
  });

  test('ends a read as unreachable when its signal aborts', async () => {
    const controller = new AbortController();
    const { cluster } = await startMockApiServer(() => controller.abort());

    expect(await cluster.read(REF, controller.signal)).toMatchObject({ kind: 'unreachable' });
  });

  test('times out a read at the deadline', async () => {
    const { cluster, origin } = await startMockApiServer(() => {}, {});
    const shortDeadlineCluster = createTestClusterClient({
      kubeconfig: buildTestKubeconfig(origin),
      attemptTimeoutMs: 50,
    });

    expect(await shortDeadlineCluster.read(REF, signal)).toEqual({
      kind: 'unreachable',
      message: `${origin}: the request timed out`,
    });
    expect(cluster.server).toBe(origin);
  });
});

describe('API server writes', () => {
  test('sends writes with fieldManager and strict validation, and with dryRun only on request', async () => {
    const { cluster, requests } = await startMockApiServer((_request, response) => sendJson(response, OBJECT));

    await cluster.send(createRequest, { dryRun: false, signal });
    await cluster.send(patchRequest, { dryRun: true, signal });

    expect(requests.map(({ line }) => line)).toEqual([
      'POST /apis/apps/v1/namespaces/shop/deployments?fieldManager=canary-rollout&fieldValidation=Strict',
      'PATCH /apis/apps/v1/namespaces/shop/deployments/checkout?fieldManager=canary-rollout&fieldValidation=Strict&dryRun=All',
    ]);
    expect(requests.map(({ headers }) => headers['content-type'])).toEqual([
      'application/json',
      'application/json-patch+json',
    ]);
    expect(JSON.parse(requests[1]?.body ?? '')).toEqual(patchRequest.body);
  });

  test('escapes `<`, `>` and `&` like the API server, whose JSON Patch `test` compares raw text', async () => {
    const { cluster, requests } = await startMockApiServer((_request, response) => sendJson(response, OBJECT));

    await cluster.send(
      { ...patchRequest, body: [{ op: 'test', path: '/a', value: '<a> & b' }] },
      { dryRun: false, signal },
    );

    expect(requests[0]?.body).toContain('"\\u003ca\\u003e \\u0026 b"');
  });

  test('puts dryRun into the DeleteOptions body of a dry-run delete', async () => {
    const { cluster, requests } = await startMockApiServer((_request, response) =>
      sendJson(response, buildStatusObject(200, '')),
    );
    const body = { preconditions: { uid: 'u1' } };

    await cluster.send({ verb: 'delete', ref: REF, contentType: 'application/json', body }, { dryRun: true, signal });

    expect(JSON.parse(requests[0]?.body ?? '')).toEqual({
      kind: 'DeleteOptions',
      apiVersion: 'v1',
      preconditions: { uid: 'u1' },
      dryRun: ['All'],
    });
  });

  test.each<[string, (request: IncomingMessage, response: ServerResponse) => void]>([
    ['a 500', (_request, response) => sendJson(response, buildStatusObject(500, 'no'), 500)],
    ['a 429', (_request, response) => sendJson(response, buildStatusObject(429, 'no'), 429)],
    ['a broken connection', (request) => request.socket.destroy()],
  ])('does not retry a write after %s', async (_name, handle) => {
    const { cluster, requests } = await startMockApiServer(handle);

    expect((await cluster.send(patchRequest, { dryRun: false, signal })).kind).not.toBe('ok');
    expect(requests).toHaveLength(1);
  });
});

describe('API server responses', () => {
  const GENERIC_422_MESSAGE = 'the server rejected our request due to an error in our request';
  const CAUSE = { causes: [{ reason: 'FieldValueInvalid', field: 'spec.replicas', message: 'must be positive' }] };

  test.each<[string, WriteRequest, number, string, unknown, object]>([
    ['a 409', patchRequest, 409, 'modified', {}, { kind: 'conflict' }],
    ['a 409 on create', createRequest, 409, 'already exists', {}, { kind: 'conflict' }],
    [
      'a failed JSON Patch `test` (422 with empty details)',
      patchRequest,
      422,
      GENERIC_422_MESSAGE,
      {},
      { kind: 'conflict' },
    ],
    [
      'a failed JSON Patch `test` with another message',
      patchRequest,
      422,
      'testing value /metadata/uid failed',
      undefined,
      { kind: 'conflict' },
    ],
    [
      'a 422 with causes',
      patchRequest,
      422,
      'invalid',
      CAUSE,
      { kind: 'invalid', causes: [{ field: 'spec.replicas', message: 'must be positive' }] },
    ],
    [
      'a 422 from an admission webhook',
      patchRequest,
      422,
      'admission webhook "x" denied the request',
      {},
      { kind: 'invalid' },
    ],
    ['a 422 on create', createRequest, 422, GENERIC_422_MESSAGE, {}, { kind: 'invalid' }],
    ['a 404', patchRequest, 404, 'not found', {}, { kind: 'missing' }],
    ['a 403', patchRequest, 403, 'may not patch', {}, { kind: 'forbidden', message: 'may not patch' }],
    ['a 400', createRequest, 400, 'strict decoding error: unknown field "spec.x"', {}, { kind: 'invalid' }],
    ['a 401', patchRequest, 401, 'Unauthorized', {}, { kind: 'unauthorised' }],
    ['a 502', patchRequest, 502, 'bad gateway', {}, { kind: 'unreachable' }],
    ['a 307', patchRequest, 307, '', {}, { kind: 'unreachable', message: expect.stringContaining('not followed') }],
  ])('maps %s to the matching result kind', async (_name, request, code, message, details, expected) => {
    const { cluster } = await startMockApiServer((_request, response) =>
      sendJson(response, buildStatusObject(code, message, details), code),
    );

    expect(await cluster.send(request, { dryRun: false, signal })).toMatchObject(expected);
  });

  test.each([429, 503])('reports a %s with Retry-After as throttled, with the delay', async (code) => {
    const { cluster } = await startMockApiServer((_request, response) => {
      response.setHeader('retry-after', '5');
      sendJson(response, buildStatusObject(code, 'slow down'), code);
    });

    expect(await cluster.send(patchRequest, { dryRun: false, signal })).toMatchObject({
      kind: 'throttled',
      retryAfterMs: 5_000,
    });
  });

  test('reports a response that is not JSON as not coming from a Kubernetes API server', async () => {
    const { cluster } = await startMockApiServer((_request, response) => response.end('<html>Log in</html>'));

    expect(await cluster.read(REF, signal)).toMatchObject({
      kind: 'unreachable',
      message: expect.stringContaining('not a Kubernetes API server'),
    });
  });

  test('redacts the token from an API server error that echoes it', async () => {
    const { cluster } = await startMockApiServer((request, response) =>
      sendJson(response, buildStatusObject(403, `no: ${request.headers.authorization}`), 403),
    );

    const result = await cluster.read(REF, signal);

    expect(result).toEqual({ kind: 'forbidden', message: 'no: Bearer ***' });
  });

  test("reports a refused connection as unreachable, with the server's URL", async () => {
    const cluster = createTestClusterClient({ kubeconfig: buildTestKubeconfig('http://127.0.0.1:1') });

    expect(await cluster.send(patchRequest, { dryRun: false, signal })).toMatchObject({
      kind: 'unreachable',
      message: expect.stringMatching(/^http:\/\/127\.0\.0\.1:1: .*ECONNREFUSED/),
    });
  });
});

describe('watches', () => {
  test('a watch yields events, even across chunk boundaries, until the server closes it', async () => {
    const { cluster, requests } = await startMockApiServer((_request, response) => {
      response.write(`${JSON.stringify({ type: 'ADDED', object: OBJECT })}\n{"type":"MODI`);
      response.end(`FIED","object":${JSON.stringify(OBJECT)}}\n`);
    });
    const types: string[] = [];

    for await (const event of cluster.watch(createListRef(DEPLOYMENT, 'shop', 'a=b'), signal)) types.push(event.type);

    expect(types).toEqual(['ADDED', 'MODIFIED']);
    expect(requests[0]?.line).toContain('/deployments?labelSelector=a%3Db&watch=1');
  });

  test('passes a field selector to the API server for both watch and list', async () => {
    const { cluster, requests } = await startMockApiServer((_request, response) => sendJson(response, { items: [] }));
    const singleNameList = { ...createListRef(DEPLOYMENT, 'shop'), fieldSelector: 'metadata.name=checkout' };

    for await (const _event of cluster.watch(singleNameList, signal));
    await cluster.list({ ...singleNameList, namespace: '' }, signal);

    expect(requests.map(({ line }) => line.replace(/&timeoutSeconds=\d+/, ''))).toEqual([
      'GET /apis/apps/v1/namespaces/shop/deployments?fieldSelector=metadata.name%3Dcheckout&watch=1',
      'GET /apis/apps/v1/deployments?fieldSelector=metadata.name%3Dcheckout&limit=500',
    ]);
  });

  test.each<[string, RequestHandler]>([
    [
      'an error event',
      (_request, response) =>
        response.end(`${JSON.stringify({ type: 'ERROR', object: buildStatusObject(410, 'old') })}\n`),
    ],
    ['a 403', (_request, response) => sendJson(response, buildStatusObject(403, 'no'), 403)],
    ['a broken connection', (request) => request.socket.destroy()],
  ])('a watch ends without throwing on %s', async (_name, handle) => {
    const { cluster } = await startMockApiServer(handle);
    const events: unknown[] = [];

    for await (const event of cluster.watch(createListRef(DEPLOYMENT, 'shop'), signal)) events.push(event);

    expect(events).toEqual([]);
  });

  test('a watch ends when its signal aborts', async () => {
    const controller = new AbortController();
    const { cluster } = await startMockApiServer((_request, response) => {
      response.write(`${JSON.stringify({ type: 'ADDED', object: OBJECT })}\n`);
    });
    let events = 0;

    for await (const _event of cluster.watch(createListRef(DEPLOYMENT, 'shop'), controller.signal)) {
      events += 1;
      controller.abort();
    }

    expect(events).toBe(1);
  });
});

describe('access reviews, logs and the service proxy', () => {
  test('sends one access review per permission, and returns the results in order', async () => {
    const { cluster, requests } = await startMockApiServer((request, response) => {
      const { resource } = JSON.parse(request.text).spec.resourceAttributes;
      sendJson(response, { status: { allowed: resource === 'pods' } }, 201);
    });
    const accessQuery = { verb: 'get', group: '', namespace: 'shop', name: null };

    const result = await cluster.can(
      [
        { ...accessQuery, resource: 'pods/log' },
        { ...accessQuery, resource: 'secrets' },
      ],
      signal,
    );

    expect(result).toEqual({ kind: 'ok', value: [true, false] });
    const reviewedAttributes = requests.map(({ body }) => JSON.parse(body).spec.resourceAttributes);
    expect(reviewedAttributes).toContainEqual({
      verb: 'get',
      group: '',
      resource: 'pods',
      subresource: 'log',
      namespace: 'shop',
    });
  });

  test('retries an access review after a 429', async () => {
    const { cluster, requests } = await startMockApiServer((_request, response) => {
      if (requests.length === 1) response.writeHead(429, { 'retry-after': '0' }).end();
      else sendJson(response, { status: { allowed: true } }, 201);
    });
    const accessQuery = { verb: 'get', group: '', resource: 'pods', namespace: 'shop', name: null };

    expect(await cluster.can([accessQuery], signal)).toEqual({ kind: 'ok', value: [true] });
    expect(requests).toHaveLength(2);
  });

  test("reads the last lines of a container's log, with a byte limit", async () => {
    const { cluster, requests } = await startMockApiServer((_request, response) => response.end('one\ntwo\n'));

    const logs = await cluster.readLogs(createObjectRef(POD, 'shop', 'p-1'), 'app', 20, true, signal);

    expect(logs).toEqual({ kind: 'ok', value: 'one\ntwo\n' });
    expect(requests[0]?.line).toBe(
      'GET /api/v1/namespaces/shop/pods/p-1/log?container=app&tailLines=20&previous=true&limitBytes=65536',
    );
  });

  const SERVICE = { namespace: 'monitoring', name: 'prometheus', port: '9090' };

  test("the service proxy returns the Service's response, even an error", async () => {
    const kinds: string[] = [];
    const { cluster, requests } = await startMockApiServer(
      (_request, response) => response.writeHead(400).end('{"status":"error"}'),
      {},
    );
    const countingCluster = createTestClusterClient({
      kubeconfig: buildTestKubeconfig(cluster.server),
      onRequest: (kind) => kinds.push(kind),
    });

    const result = await countingCluster.proxy(SERVICE, '/api/v1/query?query=up', signal);

    expect(result).toMatchObject({ kind: 'ok', value: { status: 400, body: '{"status":"error"}' } });
    expect(requests[0]?.line).toBe(
      'GET /api/v1/namespaces/monitoring/services/prometheus:9090/proxy/api/v1/query?query=up',
    );
    expect(kinds).toEqual(['proxied']);
  });

  test("the service proxy reports the API server's own 403 as forbidden", async () => {
    const { cluster } = await startMockApiServer((_request, response) =>
      sendJson(response, buildStatusObject(403, 'services/proxy: no'), 403),
    );

    expect(await cluster.proxy(SERVICE, '/', signal)).toEqual({ kind: 'forbidden', message: 'services/proxy: no' });
  });
});
