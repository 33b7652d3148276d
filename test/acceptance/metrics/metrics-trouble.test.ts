import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectRejected, inShop, type ShopOptions } from '../harness/shop.ts';

const buildQueryMetric = (query: string): string => `- name: load\n  query: ${JSON.stringify(query)}\n  max: 1000\n`;

const WITH_TRAFFIC: ShopOptions = { rps: 100 };

describe.concurrent('an unusable metric', () => {
  test(
    'rejects a PromQL syntax error with its position, before any request',
    inShop({}, async (shop) => {
      const release = await shop.release({ metrics: buildQueryMetric('sum(rate(http_requests_total[1m])') });

      expectRejected(shop, release, 'invalid-config');
      expect(release.summary).toMatch(/`metrics:2:\d+`/);
      expect(shop.prometheus.requests).toEqual([]);
      expect(shop.cluster.calls).toEqual([]);
    }),
  );

  test(
    '`plan` warns if a query returns NaN for stable',
    inShop(WITH_TRAFFIC, async (shop) => {
      const query = 'sum(http_requests_total{pod=~"{{pods}}"}) * 0 / 0';
      const release = await shop.release({ command: 'plan', metrics: buildQueryMetric(query) });

      expect(release.outputs['status']).toBe('planned');
      expectFinding(release, 'query-nan', 'warning', 'stable');
    }),
  );

  test(
    'rolls back if a query returns NaN for the canary until `no-data-timeout`',
    inShop(WITH_TRAFFIC, async (shop) => {
      const nan = { resultType: 'vector', result: [{ metric: {}, value: [Date.now() / 1000, 'NaN'] }] };
      shop.prometheus.faults.push({
        matches: (query) => /sum\(.*canary/.test(query),
        answer: { kind: 'result', data: nan },
      });
      const metrics = buildQueryMetric('sum(http_requests_total{pod=~"{{pods}}"})');
      const release = await shop.release({ metrics, 'no-data-timeout': '2s' });

      expect(release.outputs).toMatchObject({
        status: 'rolled-back',
        'reason-code': 'metric-no-data',
        'failed-metric': 'load',
        'final-weight': '0',
      });
      expect(release.outputs['reason']).toContain('had no usable data');
    }),
  );
});

describe.concurrent('the connection to the metrics provider', () => {
  test(
    'reports an unreachable Prometheus as `metrics-unreachable`, with its address',
    inShop({}, async (shop) => {
      await shop.prometheus.stop();
      const release = await shop.release({ metrics: ERRORS_METRIC });

      expectRejected(shop, release, 'metrics-unreachable');
      expect(release.outputs['reason']).toContain(new URL(shop.prometheus.url).host);
    }),
  );

  test(
    'does not follow a redirect from Prometheus, so that its headers reach no other host',
    inShop({}, async (shop) => {
      await inShop({}, async (redirectTarget) => {
        const location = `${redirectTarget.prometheus.url}/api/v1/query?query=up`;
        shop.prometheus.faults.push({ answer: { kind: 'redirect', location } });
        const release = await shop.release({
          metrics: ERRORS_METRIC,
          'prometheus-headers': 'Authorization: Bearer travelling-token',
        });

        expectRejected(shop, release, 'metrics-unreachable');
        expect(shop.prometheus.requests.map(({ headers }) => headers.authorization)).toContain(
          'Bearer travelling-token',
        );
        expect(redirectTarget.prometheus.requests).toEqual([]);
        expect(release.everything).not.toContain('travelling-token');
      })();
    }),
  );

  test.each(['http://169.254.169.254/latest', 'http://metadata.google.internal/'])(
    'rejects a cloud metadata address as the Prometheus URL: %s',
    async (prometheus) => {
      await inShop({}, async (shop) => {
        const release = await shop.release({ metrics: ERRORS_METRIC, prometheus });

        expect(release.outputs['status']).toBe('rejected');
        expect(release.everything).toMatch(/link-local or cloud metadata address/);
        expect(shop.cluster.writes()).toEqual([]);
      })();
    },
  );
});
