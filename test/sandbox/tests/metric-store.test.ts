import { afterAll, describe } from 'vitest';
import { definePrometheusServerConformanceTests, type LivePrometheus } from '../../conformance/metric-store.ts';
import type { Sandbox } from '../../sandbox/index.ts';
import { startSandbox } from '../../sandbox/index.ts';
import type { ReplicaOptions } from '../../sandbox/prometheus/replicas.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';

const SCRAPE_INTERVAL_MS = 500;

describe.each<[string, ReplicaOptions | undefined]>([
  ['', undefined],
  [' with series from two replicas', { mode: 'labelled', skewMs: 180 }],
])("the sandbox's Prometheus%s", { meta: { sharesSandbox: true } }, (_name, replicas) => {
  const sandboxes: Sandbox[] = [];
  afterAll(async () => {
    for (const sandbox of sandboxes) await sandbox.stop();
  });

  definePrometheusServerConformanceTests(async (): Promise<LivePrometheus> => {
    const sandbox = await startSandbox({
      prometheus: { scrapeIntervalMs: SCRAPE_INTERVAL_MS, ...(replicas && { replicas }) },
    });
    sandboxes.push(sandbox);
    sandbox.cluster.apply(buildShopObjects({ templateAnnotations: { 'farm/error-rate': '0.2' } }));
    await sandbox.ready('shop', 'checkout');
    sandbox.past({ app: 'checkout', ms: 12 * 60_000, rps: 20 });
    sandbox.traffic.start({ rps: 50, target: 'httproute/checkout' });
    await sandbox.until('users', () => sandbox.traffic.records.length > 50);
    return { url: sandbox.prometheus.url, namespace: 'shop', scrapeIntervalMs: SCRAPE_INTERVAL_MS };
  });
});
