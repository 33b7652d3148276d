import type { ServerResponse } from 'node:http';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createPrometheusClient } from '../../../src/adapters/providers/prometheus/query.ts';
import { graphiteVendor } from '../../../src/adapters/providers/vendors/list.ts';
import { fetchVendorRows } from '../../../src/adapters/providers/vendors/request.ts';
import { fetchEndpointJson } from '../../../src/adapters/providers/web/json-endpoint.ts';
import { createHttpClient } from '../../../src/adapters/system/http/http.ts';
import {
  MAX_API_RESPONSE_BYTES,
  MAX_HTTP_RESPONSE_BYTES,
  MAX_LIST_PAGES,
  MAX_WEB_RESPONSE_BYTES,
} from '../../../src/base/calls/response-limits.ts';
import { createListRef } from '../../../src/base/kube/refs.ts';
import { SERVED_DEPLOYMENT_REF } from '../../unit/adapters/state/one-deployment.ts';
import { buildTestKubeconfig, createTestClusterClient } from '../../unit/base/kubeconfig/fixtures.ts';
import { sendEndlessBody, startTestHttpServer } from './server.ts';

const { signal } = new AbortController();
const DEPLOYMENTS = createListRef(SERVED_DEPLOYMENT_REF, 'shop');

/** Starts one server that is both the API server and the metrics provider. */
const startServer = async (respond: (response: ServerResponse) => void = sendEndlessBody) => {
  const { origin, requests, close } = await startTestHttpServer((_request, response) => respond(response));
  onTestFinished(close);
  const cluster = createTestClusterClient({ kubeconfig: buildTestKubeconfig(origin) });
  return { origin, requests, clients: { cluster, http: createHttpClient({ env: {} }) } };
};

/** Matches a message that names the limit, and then something that the user can change. */
const matchLimitAndRemedy = (maxBytes: number, remedy: string): unknown =>
  expect.stringMatching(new RegExp(`\\b${maxBytes / 2 ** 20} MiB\\. .*${remedy}`));

describe.each([
  ['url', MAX_HTTP_RESPONSE_BYTES],
  ['service', MAX_API_RESPONSE_BYTES],
] as const)('an endless response from a provider with an address of the kind `%s`', (kind, maxBytes) => {
  const buildSpec = (url: string) => ({
    address: kind === 'url' ? { kind, url } : ({ kind, namespace: 'monitoring', name: 'store', port: '80' } as const),
    headers: [],
    ca: null,
  });

  test('ends a Prometheus query without a retry', async () => {
    const { origin, requests, clients } = await startServer();

    const result = await createPrometheusClient({ ...clients, spec: buildSpec(origin) }).runQuery('up', null, signal);

    expect(result).toMatchObject({
      problem: { code: 'metrics-unreachable', message: matchLimitAndRemedy(maxBytes, 'series') },
    });
    expect(requests).toHaveLength(1);
  });

  test("ends a vendor's query without a retry", async () => {
    const { origin, requests, clients } = await startServer();
    const range = { from: 0, to: 60_000, bucketMs: 60_000, settings: {}, isProxied: kind === 'service', queries: [] };
    const spec = { ...buildSpec(origin), name: 'graphite', bucketMs: 60_000, delayMs: 0, settings: {} };

    const result = await fetchVendorRows({ ...clients, vendor: graphiteVendor, spec }, range, signal);

    expect(result).toMatchObject({
      problem: { code: 'metrics-unreachable', message: matchLimitAndRemedy(maxBytes, 'series') },
    });
    expect(requests).toHaveLength(1);
  });
});

test("an endless response from a metric's `url` is refused", async () => {
  const { origin, clients } = await startServer();

  const result = await fetchEndpointJson({ ...clients, web: undefined }, origin, signal);

  expect(JSON.stringify(result)).toEqual(matchLimitAndRemedy(MAX_WEB_RESPONSE_BYTES, '`url`'));
});

describe('the API server', () => {
  test('is not asked again after an endless response', async () => {
    const { requests, clients } = await startServer();

    expect(await clients.cluster.read(SERVED_DEPLOYMENT_REF, signal)).toMatchObject({
      isPermanent: true,
      message: matchLimitAndRemedy(MAX_API_RESPONSE_BYTES, '`server`'),
    });
    expect(requests).toHaveLength(1);
  });

  test('cannot continue a list for ever', async () => {
    const page = JSON.stringify({ items: [], metadata: { continue: 'more' } });
    const { requests, clients } = await startServer((response) => response.end(page));

    expect(await clients.cluster.list(DEPLOYMENTS, signal)).toMatchObject({
      isPermanent: true,
      message: expect.stringMatching(new RegExp(`${MAX_LIST_PAGES} pages\\. .*\`server\``)),
    });
    expect(requests).toHaveLength(MAX_LIST_PAGES);
  });

  test('cannot fill the memory with one endless watch event', async () => {
    const { clients } = await startServer();
    const events = clients.cluster.watch(DEPLOYMENTS, signal)[Symbol.asyncIterator]();

    expect(await events.next()).toMatchObject({ done: true });
  });
});
