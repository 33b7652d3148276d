// Queries Prometheus over real connections, each of which reaches one replica, as behind a ClusterIP.
import type { Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { createPrometheusProvider } from '../../../src/adapters/providers/prometheus/index.ts';
import { createHttpClient } from '../../../src/adapters/system/http/http.ts';
import { POD } from '../../../src/base/kube/objects.ts';
import { createListRef } from '../../../src/base/kube/refs.ts';
import type { BoundQuery } from '../../../src/base/model/sample.ts';
import { clusterWithoutProxy, formatMatrixResponse } from '../../unit/adapters/providers/prometheus/server.ts';
import { startTestHttpServer } from './server.ts';

const NOW = Date.parse('2026-03-01T10:00:00Z');
const POLLS = 10;

const query: BoundQuery = {
  metric: 'errors',
  version: 'stable',
  kind: 'counted',
  requests: 'requests_total',
  failures: 'failures_total',
  replicaLabels: [],
  podList: createListRef(POD, 'shop'),
};

/** New connections go to the replicas in turn, and each replica has scraped one second earlier than the last. */
const pollReplicas = async (replicas: number) => {
  const replicaBySocket = new Map<Socket, number>();
  const server = await startTestHttpServer(({ socket }, response) => {
    const replica = replicaBySocket.get(socket) ?? replicaBySocket.size % replicas;
    replicaBySocket.set(socket, replica);
    response.end(formatMatrixResponse({ metric: { pod: 'a-1' }, values: [[NOW / 1000 - replica, '1']] }));
  });
  onTestFinished(server.close);
  const provider = createPrometheusProvider({
    spec: { address: { kind: 'url', url: server.origin }, headers: [], ca: null },
    http: createHttpClient({ env: {} }),
    cluster: clusterWithoutProxy,
  });
  let mixedPolls = 0;
  for (let poll = 0; poll < POLLS; poll += 1) {
    const [sample] = await provider.sample([query], NOW, NOW, new AbortController().signal);
    if (sample?.kind !== 'counters') throw new Error(`the provider gave ${JSON.stringify(sample)}`);
    if (sample.requests[0]?.points[0]?.[0] !== sample.failures[0]?.points[0]?.[0]) mixedPolls += 1;
  }
  return { mixedPolls, connections: replicaBySocket.size };
};

test('requests and failures come from one replica if each connection reaches its own', async () =>
  expect((await pollReplicas(2)).mixedPolls).toBe(0));

test('the connections to a single Prometheus are reused', async () =>
  expect((await pollReplicas(1)).connections).toBeLessThan(POLLS));
