import { describe, expect, test } from 'vitest';
import { parsePrometheusResponse } from '../../../../src/providers/prometheus/response.ts';

const DATA = { resultType: 'vector', result: [{ metric: {}, value: [10, '1'] }] };

const read = (more: object) =>
  parsePrometheusResponse(200, JSON.stringify({ status: 'success', data: DATA, ...more }), null);

const messageOf = (more: object): string | null => {
  const answer = read(more);
  return answer.ok ? null : `${answer.problem.code}: ${answer.problem.message}`;
};

describe('an answer that is not all', () => {
  // The words of the stores themselves, from the sources that src/providers/prometheus/error-text.ts names.
  test.each([
    ['Thanos, with a store that is down', 'receive series from Addr: 10.0.0.1:10901: rpc error: code = Unavailable'],
    [
      'Thanos, with a store that is slow',
      'failed to receive any data in 30s from Addr: 10.0.0.1:10901: context canceled',
    ],
    ['Thanos, with no store left', 'No StoreAPIs matched for this query'],
    ['Thanos, below another', 'remote query warning (10.0.0.1:10901): receive series from Addr: 10.0.0.2:10901: EOF'],
    ['Cortex, without a zone', 'query result may contain partial data'],
    ['Prometheus, with a remote store that fails', 'error sending request: Post "http://10.0.0.1/api/v1/read": EOF'],
    ['Prometheus, cut by a limit', 'results truncated due to limit'],
    [
      'PromQL, which left out series of two kinds',
      'PromQL warning: encountered a mix of histograms and floats for metric name "latency" (1:5)',
    ],
    [
      'PromQL, which left out buckets without a bound',
      'PromQL warning: bucket label "le" is missing or has a malformed value of "" for metric name "latency" (1:25)',
    ],
  ])('is an error in the words of %s', (_who, warning) => {
    expect(messageOf({ warnings: [warning] })).toBe(`metrics-unreachable: partial response: ${warning}`);
  });

  test('is an error where VictoriaMetrics marks it', () => {
    expect(messageOf({ isPartial: true })).toBe(
      'metrics-unreachable: partial response: some storage nodes did not respond',
    );
  });

  test('is found behind remarks that say nothing about the data', () => {
    const info =
      'PromQL info: metric might not be a counter, name does not end in _total/_sum/_count/_bucket: "x" (1:6)';

    expect(messageOf({ warnings: [info, info, 'query result may contain partial data'] })).toContain('partial data');
  });

  test('is told on one line, and not at any length', () => {
    const message = messageOf({ warnings: [`down\r\n::error::x\u2028${'y'.repeat(5_000)}`] }) ?? '';

    expect(message).toMatch(/^[\x20-\x7e…]+$/);
    expect(message.length).toBeLessThan(300);
  });

  test('is an error also where the reason has a form that nobody knows', () => {
    expect(messageOf({ warnings: [{ code: 1 }] })).toContain('partial response');
  });
});

describe('an answer with a remark about the query', () => {
  test.each([
    'PromQL info: metric might not be a counter, name does not end in _total/_sum/_count/_bucket: "x" (1:6)',
    'PromQL info: input to histogram_quantile needed to be fixed for monotonicity for metric name "x" (1:20)',
    'PromQL warning: quantile value should be between 0 and 1, got 90 (1:10)',
    'PromQL warning: this native histogram metric is not a counter: "x" (1:6)',
    'remote query warning (10.0.0.1:10901): PromQL info: metric might not be a counter: "x"',
    'value "yes" for parameter "stats" is deprecated and will be rejected in the next major release',
  ])('is a whole answer: %s', (warning) => {
    expect(read({ warnings: [warning] })).toEqual(read({}));
  });

  test('in the field for infos, without warnings or complete by its own word is a whole answer', () => {
    for (const more of [{ infos: ['PromQL info: x'] }, { warnings: [] }, { warnings: null }, { isPartial: false }]) {
      expect(read(more)).toEqual(read({}));
    }
  });
});
