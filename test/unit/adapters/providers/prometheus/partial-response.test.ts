import { describe, expect, test } from 'vitest';
import { parseQueryReply } from '../../../../../src/adapters/providers/prometheus/response.ts';

const DATA = { resultType: 'vector', result: [{ metric: {}, value: [10, '1'] }] };

const parseSuccessResponse = (extraFields: object) =>
  parseQueryReply(200, JSON.stringify({ status: 'success', data: DATA, ...extraFields }), null);

const getResponseError = (extraFields: object): string | null => {
  const answer = parseSuccessResponse(extraFields);
  return answer.ok ? null : `${answer.problem.code}: ${answer.problem.message}`;
};

describe('partial Prometheus responses', () => {
  // These warnings are the servers' real texts, from the sources cited in src/adapters/providers/prometheus/error-text.ts.
  test.each([
    ['Thanos, with a store that is down', 'receive series from Addr: 10.0.0.1:10901: rpc error: code = Unavailable'],
    [
      'Thanos, with a store that is slow',
      'failed to receive any data in 30s from Addr: 10.0.0.1:10901: context canceled',
    ],
    ['Thanos, with no store left', 'No StoreAPIs matched for this query'],
    [
      'Thanos, behind another Thanos',
      'remote query warning (10.0.0.1:10901): receive series from Addr: 10.0.0.2:10901: EOF',
    ],
    ['Cortex, without a zone', 'query result may contain partial data'],
    ['Prometheus, with a failing remote read', 'error sending request: Post "http://10.0.0.1/api/v1/read": EOF'],
    ['Prometheus, truncated by a limit', 'results truncated due to limit'],
    [
      'PromQL, which dropped a mix of histograms and floats',
      'PromQL warning: encountered a mix of histograms and floats for metric name "latency" (1:5)',
    ],
    [
      'PromQL, which dropped buckets without `le`',
      'PromQL warning: bucket label "le" is missing or has a malformed value of "" for metric name "latency" (1:25)',
    ],
  ])('reports a partial response for the warning of %s', (_source, warning) => {
    expect(getResponseError({ warnings: [warning] })).toBe(`metrics-unreachable: partial response: ${warning}`);
  });

  test('reports a partial response if VictoriaMetrics sets `isPartial`', () => {
    expect(getResponseError({ isPartial: true })).toBe(
      'metrics-unreachable: partial response: some storage nodes did not respond',
    );
  });

  test('finds a partial-data warning after harmless PromQL infos', () => {
    const info =
      'PromQL info: metric might not be a counter, name does not end in _total/_sum/_count/_bucket: "x" (1:6)';

    expect(getResponseError({ warnings: [info, info, 'query result may contain partial data'] })).toContain(
      'partial data',
    );
  });

  test('shortens a partial-response warning to one printable line', () => {
    const message = getResponseError({ warnings: [`down\r\n::error::x\u2028${'y'.repeat(5_000)}`] }) ?? '';

    expect(message).toMatch(/^[\x20-\x7e…]+$/);
    expect(message.length).toBeLessThan(300);
  });

  test('reports a partial response for a warning in an unknown format', () => {
    expect(getResponseError({ warnings: [{ code: 1 }] })).toContain('partial response');
  });
});

describe('Prometheus responses with a harmless warning about the query', () => {
  test.each([
    'PromQL info: metric might not be a counter, name does not end in _total/_sum/_count/_bucket: "x" (1:6)',
    'PromQL info: input to histogram_quantile needed to be fixed for monotonicity for metric name "x" (1:20)',
    'PromQL warning: quantile value should be between 0 and 1, got 90 (1:10)',
    'PromQL warning: this native histogram metric is not a counter: "x" (1:6)',
    'remote query warning (10.0.0.1:10901): PromQL info: metric might not be a counter: "x"',
    'value "yes" for parameter "stats" is deprecated and will be rejected in the next major release',
  ])('treats a response as complete despite the warning: %s', (warning) => {
    expect(parseSuccessResponse({ warnings: [warning] })).toEqual(parseSuccessResponse({}));
  });

  test('treats a response as complete if it has only `infos`, empty `warnings` or `isPartial: false`', () => {
    for (const extraFields of [
      { infos: ['PromQL info: x'] },
      { warnings: [] },
      { warnings: null },
      { isPartial: false },
    ]) {
      expect(parseSuccessResponse(extraFields)).toEqual(parseSuccessResponse({}));
    }
  });
});
