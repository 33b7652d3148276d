import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { BAD, expectRejected, inShop, type Shop } from './shop.ts';
import { expectStatus } from './steering.ts';

const PODS = 'pod=~"{{pods}}"';
const REQUESTS = `http_requests_total{${PODS}}`;
const withUsers = (body: (shop: Shop) => Promise<void>) =>
  inShop({ rps: 100, prometheus: { scrapeIntervalMs: 1_000 } }, body);
const metrics = (...list: readonly object[]): string => JSON.stringify(list);

describe('5xx responses that `failures` does not count', () => {
  const counted = (failures: string, more: object = {}) => ({ name: 'errors', requests: REQUESTS, failures, ...more });
  const MISSING = `http_errors_total{${PODS}}`;
  const STEPS = { weights: '50', interval: '20s' };

  test.each([
    ['a metric that nobody exports', MISSING],
    ['another status', `http_requests_total{${PODS}, code="503"}`],
    ['a label value that no series has', `http_requests_total{${PODS}, namespace="$NAMESPACE", code=~"5.."}`],
  ])('roll a bad version back where it names %s', (_, failures) =>
    withUsers(async (shop) => {
      const release = await shop.release({ ...STEPS, image: BAD, metrics: metrics(counted(failures)) });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.outputs['reason']).toContain('does not count');
    })(),
  );

  test.each([
    ['it excludes them', [counted(`http_requests_total{${PODS}, code=~"5..", code!="500"}`)]],
    ['the metric is a dry run', [counted(MISSING, { 'dry-run': true })]],
    [
      'another metric has a threshold for them',
      [
        counted(MISSING),
        { name: 'tolerant', query: `sum(rate(http_requests_total{${PODS}, code=~"5.."}[{{window}}]))`, max: 1000 },
      ],
    ],
  ])('do not decide where %s', (_, list) =>
    withUsers(async (shop) => {
      expectStatus(await shop.release({ ...STEPS, image: BAD, metrics: metrics(...list) }), 'promoted', 'completed', 0);
    })(),
  );

  test(
    'do not roll back a version that has as many as stable',
    inShop({ rps: 100, app: { image: BAD }, prometheus: { scrapeIntervalMs: 1_000 } }, async (shop) => {
      const image = BAD.replace(':', ':9');
      const release = await shop.release({ ...STEPS, weights: '10, 50', image, metrics: metrics(counted(MISSING)) });

      expectStatus(release, 'promoted', 'completed', 0);
    }),
  );
});

describe('a query for errors only, whose selector has no series yet', () => {
  const query = `sum(rate(http_requests_total{${PODS}, code=~"5.."}[{{window}}])) or vector(0)`;
  const STEPS = { weights: '10, 20, 50', interval: '10s' };

  test(
    'takes about as long as a counted metric',
    withUsers(async (shop) => {
      const timed = async (image: string, list: string): Promise<number> => {
        const start = Date.now();
        expectStatus(await shop.release({ ...STEPS, image, metrics: list }), 'promoted', 'completed', 0);
        return Date.now() - start;
      };

      const ofQuery = await timed('registry.example/checkout:3', metrics({ name: 'errors', query, max: 0.5 }));
      const ofCounters = await timed('registry.example/checkout:4', ERRORS_METRIC);

      expect(ofQuery).toBeLessThan(ofCounters + 5_000);
    }),
  );

  test(
    'still rolls a bad version back in a single short step',
    withUsers(async (shop) => {
      const list = metrics({ name: 'errors', query, max: 0.5 });
      const release = await shop.release({ weights: '50', interval: '3s', image: BAD, metrics: list });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
    }),
  );
});

describe('a suspicious gate', () => {
  const SUCCESS = `sum(rate(http_requests_total{${PODS}, code="200"}[{{window}}])) / sum(rate(${REQUESTS}[{{window}}]))`;

  test.each([
    ['a ratio as the limit of a percentage', { query: `100.0 * ${SUCCESS}`, min: 0.99 }, 'unusual-gate'],
    ['an upper limit on the success rate', { query: SUCCESS, max: 0.99 }, 'unusual-gate'],
    [
      'a variable of a dashboard',
      { query: `sum(http_requests_total{${PODS}, namespace="$ns", code="500"}) or vector(0)`, max: 1 },
      'unseen-series',
    ],
  ])('is refused where stable confirms %s, unless it is allowed', (_, gate, allow) =>
    withUsers(async (shop) => {
      const inputs = { metrics: metrics({ name: 'gate', ...gate }) };

      expectRejected(shop, await shop.release(inputs), 'invalid-config');
      expectStatus(await shop.release({ ...inputs, allow, command: 'plan' }), 'planned', 'planned', 0);
    })(),
  );
});

describe('a limit in percent whose scale was inferred', () => {
  // Two metrics are divided, which looks like a ratio and is about 100.
  const query = `sum(rate(${REQUESTS}[{{window}}])) / sum(rate(http_request_duration_seconds_sum{${PODS}}[{{window}}]))`;

  test(
    'is refused where the value of stable contradicts it, until `unit` is set',
    withUsers(async (shop) => {
      const gate = { name: 'score', query, min: '99%' };

      const refused = await shop.release({ metrics: metrics(gate) });
      expectRejected(shop, refused, 'invalid-config');
      expect(refused.everything).toContain('unit: percent');

      const { summary } = await shop.release({ command: 'plan', metrics: metrics({ ...gate, unit: 'percent' }) });
      expect(summary).toContain('`score`: at least 99 (`min: 99%`)');
    }),
  );
});

describe('the plan', () => {
  test(
    'shows each query as it will be sent and each limit as it will be applied',
    withUsers(async (shop) => {
      const rate = (more: string): string =>
        `sum(rate(http_requests_total{namespace="{{namespace}}", ${PODS}${more}}[$__rate_interval]))`;
      const query = `100.0 * ${rate(', code="200"')} / ${rate('')}`;

      const { summary } = await shop.release({
        command: 'plan',
        metrics: metrics({ name: 'ok', query, min: '99.5%' }),
      });

      expect(summary).toContain(query.replaceAll('{{namespace}}', 'shop').replaceAll('$__rate_interval', '{{window}}'));
      expect(summary).toContain('`ok`: at least 99.5');
    }),
  );
});
