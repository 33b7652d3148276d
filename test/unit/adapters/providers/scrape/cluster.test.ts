import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createAppPodScraper } from '../../../../../src/adapters/providers/scrape/index.ts';
import { POD } from '../../../../../src/base/kube/objects.ts';
import { createListRef } from '../../../../../src/base/kube/refs.ts';
import type { Http } from '../../../../../src/base/ports/http.ts';
import { type Sandbox, startSandbox } from '../../../../sandbox/index.ts';
import { buildShopObjects } from '../../../../sandbox/shop.ts';
import { createTestClusterClient } from '../../../base/kubeconfig/fixtures.ts';
import { buildPodCounterQuery } from '../pods.ts';

const context = {} as { sandbox: Sandbox };
const { signal } = new AbortController();
const unreachableHttp: Pick<Http, 'get'> = { get: async () => ({ kind: 'unreachable', message: 'no route to host' }) };
const QUERY = buildPodCounterQuery({
  podList: createListRef(POD, 'shop', 'app=checkout'),
  requests: 'http_requests_total{namespace="shop", pod=~"checkout-.*"}',
  failures: 'http_requests_total{namespace="shop", pod=~"checkout-.*", code=~"5.."}',
});

beforeEach(async () => {
  context.sandbox = await startSandbox({ pace: { startDelayMs: 20, stopDelayMs: 20 } });
  context.sandbox.cluster.apply(buildShopObjects());
  await context.sandbox.ready('shop', 'checkout');
  const stop = context.sandbox.traffic.start({ rps: 500, target: 'httproute/checkout' });
  await context.sandbox.until('requests on each pod', () => context.sandbox.traffic.counters.size === 3);
  stop();
});
afterEach(() => context.sandbox.stop());

const createScraperWithKubeconfig = (kubeconfig: string) => {
  const cluster = createTestClusterClient({ kubeconfig });
  const spec = { kind: 'port', port: '9102', path: '/metrics' } as const;
  return createAppPodScraper({ spec, cluster, http: unreachableHttp, clock: { now: Date.now } });
};

describe('scraping pods through the API server', () => {
  test('scrapes each pod through the pod proxy, and counts all the requests it served', async () => {
    const { cluster, traffic } = context.sandbox;
    const before = cluster.calls.length;

    const [sample] = await createScraperWithKubeconfig(cluster.kubeconfig()).sample([QUERY], 0, 0, signal);

    const counts = sample?.kind === 'counters' ? sample.requests.map(({ points }) => points.at(-1)?.[1] ?? 0) : [];
    expect(counts.reduce((sum, count) => sum + count, 0)).toBe(
      traffic.records.filter(({ pod }) => pod !== null).length,
    );
    const calls = cluster.calls.slice(before).map(({ verb, resource }) => `${verb} ${resource}`);
    expect(calls).toEqual(['list pods', 'get pods/proxy', 'get pods/proxy', 'get pods/proxy']);
  });

  test('reports the missing `pods/proxy` permission in the pre-flight check', async () => {
    const { cluster } = context.sandbox;
    const token = cluster.token('ci', [
      { verbs: ['list'], apiGroups: [''], resources: ['pods'], namespaces: ['shop'] },
    ]);

    const { findings } = await createScraperWithKubeconfig(cluster.kubeconfig(token)).check([QUERY], signal);

    expect(findings).toMatchObject([
      {
        severity: 'error',
        code: 'forbidden',
        message: expect.stringMatching(/User "ci" cannot get resource "pods\/proxy"/),
        advice: expect.stringContaining('`get` on `pods/proxy`'),
      },
    ]);
  });
});
