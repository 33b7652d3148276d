import { describe, expect, test } from 'vitest';
import { discoverAppCounters } from '../../../src/preflight/presets.ts';

const found = (...all: readonly (readonly [name: string, labels: Record<string, string>])[]) =>
  discoverAppCounters(
    async () =>
      all.map(([name, labels]) => ({
        id: JSON.stringify([['__name__', name], ...Object.entries(labels)]),
        pod: null,
        points: [],
      })),
    'client-api',
  );

describe("a counter of an app's own", () => {
  test('is found with its label for the status, and with the histogram that begins like it', async () => {
    const [first] = await found(
      ['client_api_http_requests_total', { status: 'ok', http_code: '200' }],
      ['db_request_duration_seconds_count', {}],
      ['client_api_http_request_duration_ms_count', {}],
    );

    expect(first).toMatchObject({
      failures: 'client_api_http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", http_code=~"5.."}',
      histogram: 'client_api_http_request_duration_ms_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}',
      unit: 'ms',
      isServed: true,
    });
  });

  test('is not taken for what the app answers where it has the name of somebody else', async () => {
    expect(await found(['payments_requests_total', { code: '200' }])).toMatchObject([{ isServed: false }]);
  });

  test.each([
    ['calls to others', 'http_client_requests_seconds_count', { status: '200' }],
    ['scrapes', 'promhttp_metric_handler_requests_total', { code: '200' }],
    ['failures alone', 'http_responses_total', { code: '500' }],
    ['no status', 'http_requests_total', { shard: '200' }],
    ['under a name that would change a query', 'requests_total"} or x{a="_total', { code: '200' }],
    ['under such a label', 'requests_total', { 'code"}': '200' }],
  ])('is none where it counts %s', async (_, name, labels) => {
    expect(await found([name, labels])).toEqual([]);
  });
});
