import { afterEach, expect, test } from 'vitest';
import { createHttpClient } from '../../../src/adapters/system/http/http.ts';
import { startTestHttpServer } from './server.ts';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

const OPTIONS = { headers: [], ca: null, timeoutMs: 2_000, signal: new AbortController().signal };

const startFixedResponseServer = async (status: number, body: string) => {
  const server = await startTestHttpServer((_request, response) => response.writeHead(status).end(body));
  cleanups.push(server.close);
  return server;
};

test('`maxResponseBytes` limits the response size of a single request', async () => {
  const { origin } = await startFixedResponseServer(200, 'x'.repeat(1024 * 1024 + 1));
  const http = createHttpClient({ env: {} });

  expect(await http.get(origin, { ...OPTIONS, maxResponseBytes: 1024 * 1024 })).toMatchObject({
    kind: 'unreachable',
    message: expect.stringContaining('larger than 1 MiB'),
  });
  expect(await http.get(origin, OPTIONS)).toMatchObject({ kind: 'answer', status: 200 });
});

test('`retries: 0` disables retries for a request', async () => {
  const { origin, requests } = await startFixedResponseServer(503, 'no');
  const http = createHttpClient({ env: {} });

  expect(await http.get(origin, { ...OPTIONS, retries: 0 })).toMatchObject({ kind: 'answer', status: 503 });
  expect(requests).toHaveLength(1);
});
