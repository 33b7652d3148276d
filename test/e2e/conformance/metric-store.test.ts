import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe } from 'vitest';
import { definePrometheusServerConformanceTests, type LivePrometheus } from '../../conformance/metric-store.ts';

const MIN_SCRAPES = 12;
const SCRAPE_TIMEOUT_MS = 40_000;

/** Returns the number of samples in the last 2 minutes, for the series that has the fewest. */
const countScrapes = async ({ url, namespace }: LivePrometheus): Promise<number> => {
  const query = `min(count_over_time(http_requests_total{namespace="${namespace}"}[2m]))`;
  const response = await fetch(`${url}/api/v1/query?${new URLSearchParams({ query })}`);
  const { data } = (await response.json()) as { data: { result: readonly { value: readonly [number, string] }[] } };
  return Number(data.result[0]?.value[1] ?? 0);
};

describe('a real metrics provider', () => {
  definePrometheusServerConformanceTests(async () => {
    const { metrics } = JSON.parse(fs.readFileSync(process.env['CANARY_E2E_ENTRANCE'] ?? '', 'utf8')) as {
      readonly metrics: LivePrometheus;
    };
    const deadline = Date.now() + SCRAPE_TIMEOUT_MS;
    while ((await countScrapes(metrics)) < MIN_SCRAPES) {
      if (Date.now() > deadline)
        throw new Error(`Prometheus has no request metrics for namespace ${metrics.namespace}`);
      await sleep(200);
    }
    return metrics;
  });
});
