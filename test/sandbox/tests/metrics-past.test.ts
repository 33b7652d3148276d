import { afterEach, describe, expect, test } from 'vitest';
import type { Sandbox, SandboxOptions } from '../../sandbox/index.ts';
import { startSandbox } from '../../sandbox/index.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';

const sandboxes: Sandbox[] = [];
afterEach(async () => {
  for (const sandbox of sandboxes.splice(0)) await sandbox.stop();
});

const startShopSandbox = async (options: SandboxOptions = {}): Promise<Sandbox> => {
  const sandbox = await startSandbox({ prometheus: { scrapeIntervalMs: 100, ...options.prometheus } });
  sandboxes.push(sandbox);
  sandbox.cluster.apply(buildShopObjects({ replicas: 2, templateAnnotations: { 'farm/error-rate': '0.1' } }));
  await sandbox.ready('shop', 'checkout');
  return sandbox;
};

interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly values: readonly (readonly [number, string])[];
}

const queryPrometheus = async ({ prometheus }: Sandbox, query: string): Promise<readonly Series[]> => {
  const response = await fetch(`${prometheus.url}/api/v1/query?${new URLSearchParams({ query })}`);
  return ((await response.json()) as { data: { result: Series[] } }).data.result;
};

const REPLICA_LABEL = 'prometheus_replica';
const listSampleValues = (series: readonly Series[]): readonly number[] =>
  series.flatMap(({ values }) => values.map(([, value]) => Number(value)));

describe('backfilled metrics history', () => {
  test('backfills matching counters and histogram buckets, identically for the same seed', async () => {
    const finalCounts = [];
    for (const _ of [1, 2]) {
      const sandbox = await startShopSandbox();
      sandbox.prometheus.pause();
      sandbox.past({ app: 'checkout', ms: 60_000, rps: 50, seed: 7 });
      const requests = await queryPrometheus(sandbox, 'http_requests_total[2m]');
      const infBuckets = await queryPrometheus(sandbox, 'http_request_duration_seconds_bucket{le="+Inf"}[2m]');

      expect(requests).toHaveLength(4);
      expect(requests.every(({ values }) => values.length > 500)).toBe(true);
      expect(listSampleValues(infBuckets)).toEqual(listSampleValues(requests));
      finalCounts.push(requests.map(({ values }) => Number(values.at(-1)?.[1])).sort((a, b) => a - b));
    }

    expect(finalCounts[0]?.reduce((sum, count) => sum + count)).toBeGreaterThan(2_900);
    expect(finalCounts[1]).toEqual(finalCounts[0]);
  });

  test('joins backfilled history to live traffic without a counter reset', async () => {
    const sandbox = await startShopSandbox();
    sandbox.traffic.start({ rps: 200, target: 'service/checkout' });
    await sandbox.measured();
    sandbox.past({ app: 'checkout', ms: 30_000, rps: 50 });
    await sandbox.until('more requests', () => sandbox.traffic.records.length > 200);

    for (const { values } of await queryPrometheus(sandbox, 'http_requests_total[2m]')) {
      const decreases = values.filter(([, value], index) => Number(value) < Number(values[index - 1]?.[1] ?? 0));
      expect(decreases).toEqual([]);
      const times = values.map(([at]) => at);
      expect(times).toEqual([...times].sort((a, b) => a - b));
    }
  });

  test('alternates between two Prometheus replicas with different sample times', async () => {
    const sandbox = await startShopSandbox({ prometheus: { replicas: { mode: 'in-turn', skewMs: 40 } } });
    sandbox.prometheus.pause();
    sandbox.past({ app: 'checkout', ms: 10_000, rps: 50 });
    const querySampleTimes = async (): Promise<readonly number[]> => {
      const [series] = await queryPrometheus(sandbox, 'http_requests_total{code="200"}[2m]');
      return (series?.values ?? []).map(([at]) => Math.round(at * 1000));
    };

    const [firstTimes, secondTimes, thirdTimes] = [
      await querySampleTimes(),
      await querySampleTimes(),
      await querySampleTimes(),
    ];

    expect(thirdTimes).toEqual(firstTimes);
    expect(firstTimes.filter((at) => secondTimes.includes(at))).toEqual([]);
    expect(Math.abs((firstTimes[5] ?? 0) - (secondTimes[5] ?? 0)) % 100).toSatisfy(
      (gap: number) => gap === 40 || gap === 60,
    );
  });

  test('returns each series twice for two Prometheus replicas without deduplication', async () => {
    const sandbox = await startShopSandbox({ prometheus: { replicas: { mode: 'labelled', skewMs: 40 } } });
    sandbox.prometheus.pause();
    sandbox.past({ app: 'checkout', ms: 10_000, rps: 50 });

    const series = await queryPrometheus(sandbox, 'http_requests_total{code="200"}[2m]');

    expect(series.map(({ metric }) => metric[REPLICA_LABEL]).sort()).toEqual(['a', 'a', 'b', 'b']);
  });

  test('refuses to backfill history for an app without ready pods', async () => {
    const sandbox = await startShopSandbox();

    expect(() => sandbox.past({ app: 'nobody', ms: 1_000, rps: 1 })).toThrow('no pod with app=nobody is ready');
  });
});
