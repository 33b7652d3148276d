import { describe, expect, test } from 'vitest';
import type { PrometheusQueryResult } from '../../../../../src/adapters/providers/prometheus/response.ts';
import { sampleExpressionCounters } from '../../../../../src/adapters/providers/prometheus/sample-expression.ts';
import { POD } from '../../../../../src/base/kube/objects.ts';
import { createListRef } from '../../../../../src/base/kube/refs.ts';

const { signal } = new AbortController();
const span = { from: 0, to: 10_000, signal };
const commonQueryFields = {
  version: 'canary',
  replicaLabels: [],
  podList: createListRef(POD, 'shop', 'app=checkout'),
} as const;
const buildMeasuredQuery = (query: string) =>
  ({ ...commonQueryFields, metric: 'p99', kind: 'measured', readsRawCounters: true, query }) as const;

/** Creates a query runner that returns one series of `x_count`, and records its queries. */
const createFakeQueryRunner = (shouldFail = false) => {
  const queries: string[] = [];
  const series = [{ labels: { __name__: 'x_count', pod: 'a' }, points: [[1_000, 5] as const] }];
  const refused: PrometheusQueryResult = {
    ok: false,
    problem: { code: 'metrics-unreachable', message: 'no', retryAfterMs: null },
  };
  const runQuery = async (query: string): Promise<PrometheusQueryResult> => {
    queries.push(query);
    return shouldFail ? refused : { ok: true, value: { type: 'matrix', series } };
  };
  return { asked: queries, ask: runQuery };
};

describe('sampleExpressionCounters', () => {
  const query = 'sum(rate(x_sum[1m])) / sum(rate(x_count{a="b"}[1m])) + up';

  test('returns the raw points of the request counters inside a PromQL expression', async () => {
    const { asked, ask } = createFakeQueryRunner();

    expect(await sampleExpressionCounters(ask, buildMeasuredQuery(query), span)).toEqual({
      metric: 'p99',
      version: 'canary',
      kind: 'counters',
      requests: [{ id: '[["pod","a"]]', pod: 'a', points: [[1_000, 5]] }],
      failures: [],
    });
    expect(asked).toEqual(['x_count{a="b"}[10000ms]']);
  });

  test("returns no data for an expression's counters if a query for them fails", async () => {
    expect(
      await sampleExpressionCounters(createFakeQueryRunner(true).ask, buildMeasuredQuery(query), span),
    ).toMatchObject({ kind: 'no-data' });
  });

  test.each([
    ['seconds', 'rate(process_cpu_seconds_total[1m])'],
    ['bytes', 'rate(sent_bytes_total[1m])'],
    ['gauges', 'queue_length'],
  ])('sends no counter query for an expression that reads %s', async (_, expression) => {
    const { asked, ask } = createFakeQueryRunner();

    expect(await sampleExpressionCounters(ask, buildMeasuredQuery(expression), span)).toMatchObject({
      kind: 'no-data',
    });
    expect(asked).toEqual([]);
  });
});
