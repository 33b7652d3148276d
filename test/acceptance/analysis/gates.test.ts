import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { BAD_IMAGE, expectRejected, inShop, type Shop } from '../harness/shop.ts';

const PODS_MATCHER = 'pod=~"{{pods}}"';
const REQUESTS = `http_requests_total{${PODS_MATCHER}}`;
const inShopWithTraffic = (body: (shop: Shop) => Promise<void>) =>
  inShop({ rps: 100, prometheus: { scrapeIntervalMs: 1_000 } }, body);
const toMetricsInput = (...metrics: readonly object[]): string => JSON.stringify(metrics);

describe('5xx responses that `failures` does not count', () => {
  const buildCountedMetric = (failures: string, overrides: object = {}) => ({
    name: 'errors',
    requests: REQUESTS,
    failures,
    ...overrides,
  });
  const skipAuditOfCounts = (shop: Shop): void =>
    shop.skipAuditCheck('counts', '`failures` leaves the 5xx responses out on purpose');
  const MISSING_SERIES = `http_errors_total{${PODS_MATCHER}}`;
  const STEPS = { weights: '50', interval: '20s' };

  test.each([
    ['a metric that no pod exports', MISSING_SERIES],
    ['another status', `http_requests_total{${PODS_MATCHER}, code="503"}`],
    ['a label value that no series has', `http_requests_total{${PODS_MATCHER}, namespace="$NAMESPACE", code=~"5.."}`],
  ])('rolls back on uncounted 5xx responses when `failures` selects %s', (_, failures) =>
    inShopWithTraffic(async (shop) => {
      skipAuditOfCounts(shop);
      const release = await shop.release({
        ...STEPS,
        image: BAD_IMAGE,
        metrics: toMetricsInput(buildCountedMetric(failures)),
      });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.outputs['reason']).toContain('does not count');
    })(),
  );

  test.each([
    ['it excludes them', [buildCountedMetric(`http_requests_total{${PODS_MATCHER}, code=~"5..", code!="500"}`)]],
    ['the metric is a dry run', [buildCountedMetric(MISSING_SERIES, { 'dry-run': true })]],
    [
      'another metric has a threshold for them',
      [
        buildCountedMetric(MISSING_SERIES),
        {
          name: 'tolerant',
          query: `sum(rate(http_requests_total{${PODS_MATCHER}, code=~"5.."}[{{window}}]))`,
          max: 1000,
        },
      ],
    ],
  ])('does not roll back for 5xx responses outside `failures` when %s', (_, metrics) =>
    inShopWithTraffic(async (shop) => {
      skipAuditOfCounts(shop);
      shop.skipAuditCheck('harm', 'the team asked for it');
      expectStatus(
        await shop.release({ ...STEPS, image: BAD_IMAGE, metrics: toMetricsInput(...metrics) }),
        'promoted',
        'completed',
        0,
      );
    })(),
  );

  test(
    'does not roll back for uncounted 5xx responses if stable has as many',
    inShop({ rps: 100, app: { image: BAD_IMAGE }, prometheus: { scrapeIntervalMs: 1_000 } }, async (shop) => {
      skipAuditOfCounts(shop);
      const image = BAD_IMAGE.replace(':', ':9');
      const release = await shop.release({
        ...STEPS,
        weights: '10, 50',
        image,
        metrics: toMetricsInput(buildCountedMetric(MISSING_SERIES)),
      });

      expectStatus(release, 'promoted', 'completed', 0);
    }),
  );
});

describe('an errors-only query whose selector has no series yet', () => {
  const query = `sum(rate(http_requests_total{${PODS_MATCHER}, code=~"5.."}[{{window}}])) or vector(0)`;
  const STEPS = { weights: '10, 20, 50', interval: '10s' };

  test(
    'a query without series takes about as long to pass as a counted metric',
    inShopWithTraffic(async (shop) => {
      const measureReleaseMs = async (image: string, metrics: string): Promise<number> => {
        const start = Date.now();
        expectStatus(await shop.release({ ...STEPS, image, metrics }), 'promoted', 'completed', 0);
        return Date.now() - start;
      };

      const queryMs = await measureReleaseMs(
        'registry.example/checkout:3',
        toMetricsInput({ name: 'errors', query, max: 0.5 }),
      );
      const countersMs = await measureReleaseMs('registry.example/checkout:4', ERRORS_METRIC);

      expect(queryMs).toBeLessThan(countersMs + 5_000);
    }),
  );

  test(
    'a query that starts without series still rolls back a bad version in one short step',
    inShopWithTraffic(async (shop) => {
      const metrics = toMetricsInput({ name: 'errors', query, max: 0.5 });
      const release = await shop.release({ weights: '50', interval: '3s', image: BAD_IMAGE, metrics });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
    }),
  );
});

describe('a suspicious query or threshold', () => {
  const SUCCESS_RATE = `sum(rate(http_requests_total{${PODS_MATCHER}, code="200"}[{{window}}])) / sum(rate(${REQUESTS}[{{window}}]))`;

  test.each([
    ['a ratio as the threshold of a percentage', { query: `100.0 * ${SUCCESS_RATE}`, min: 0.99 }, 'unusual-gate'],
    ['an upper threshold on the success rate', { query: SUCCESS_RATE, max: 0.99 }, 'unusual-gate'],
    [
      'an unresolved dashboard variable',
      { query: `sum(http_requests_total{${PODS_MATCHER}, namespace="$ns", code="500"}) or vector(0)`, max: 1 },
      'unseen-series',
    ],
  ])("rejects %s if stable's data confirms the mistake, unless it is in `allow`", (_, gate, allow) =>
    inShopWithTraffic(async (shop) => {
      const inputs = { metrics: toMetricsInput({ name: 'gate', ...gate }) };

      expectRejected(shop, await shop.release(inputs), 'invalid-config');
      expectStatus(await shop.release({ ...inputs, allow, command: 'plan' }), 'planned', 'planned', 0);
    })(),
  );
});

describe('a percent threshold whose scale was inferred', () => {
  // The query divides two metrics, so it looks like a ratio, but its value is about 100.
  const query = `sum(rate(${REQUESTS}[{{window}}])) / sum(rate(http_request_duration_seconds_sum{${PODS_MATCHER}}[{{window}}]))`;

  test(
    "rejects an inferred percent scale that stable's value contradicts, until `unit` is set",
    inShopWithTraffic(async (shop) => {
      const gate = { name: 'score', query, min: '99%' };

      const rejectedRelease = await shop.release({ metrics: toMetricsInput(gate) });
      expectRejected(shop, rejectedRelease, 'invalid-config');
      expect(rejectedRelease.everything).toContain('unit: percent');

      const { summary } = await shop.release({
        command: 'plan',
        metrics: toMetricsInput({ ...gate, unit: 'percent' }),
      });
      expect(summary).toContain('`score`: at least 99 (`min: 99%`)');
    }),
  );
});

describe('the plan', () => {
  test(
    '`plan` shows each query as it will be sent and each threshold as it will be applied',
    inShopWithTraffic(async (shop) => {
      const buildRateQuery = (extraMatchers: string): string =>
        `sum(rate(http_requests_total{namespace="{{namespace}}", ${PODS_MATCHER}${extraMatchers}}[{{window}}]))`;
      const query = `100.0 * ${buildRateQuery(', code="200"')} / ${buildRateQuery('')}`;

      const { summary } = await shop.release({
        command: 'plan',
        metrics: toMetricsInput({ name: 'ok', query, min: '99.5%' }),
      });

      expect(summary).toContain(query.replaceAll('{{namespace}}', 'shop'));
      expect(summary).toContain('`ok`: at least 99.5');
    }),
  );
});
