import { describe, expect, test } from 'vitest';
import { createListRef, POD } from '../../../../src/kube/objects/objects.ts';
import type { PrometheusQueryResult } from '../../../../src/providers/prometheus/response.ts';
import { sampleExpressionCounters } from '../../../../src/providers/prometheus/sample.ts';

const { signal } = new AbortController();
const span = { from: 0, to: 10_000, signal };
const common = { arm: 'canary', replicaLabels: [], pods: createListRef(POD, 'shop', 'app=checkout') } as const;
const measured = (query: string) => ({ ...common, metric: 'p99', kind: 'measured', counters: true, query }) as const;

/** A store that has one series, of `x_count`, and remembers what it was asked. */
const aStore = (fails = false) => {
  const asked: string[] = [];
  const series = [{ labels: { __name__: 'x_count', pod: 'a' }, points: [[1_000, 5] as const] }];
  const refused: PrometheusQueryResult = {
    ok: false,
    problem: { code: 'metrics-unreachable', message: 'no', retryAfterMs: null },
  };
  const ask = async (query: string): Promise<PrometheusQueryResult> => {
    asked.push(query);
    return fails ? refused : { ok: true, value: { type: 'matrix', series } };
  };
  return { asked, ask };
};

describe('what a measured query counts', () => {
  const query = 'sum(rate(x_sum[1m])) / sum(rate(x_count{a="b"}[1m])) + up';

  test('is told as raw points of its counters, whatever the query makes of them', async () => {
    const { asked, ask } = aStore();

    expect(await sampleExpressionCounters(ask, measured(query), span)).toEqual({
      metric: 'p99',
      arm: 'canary',
      kind: 'counters',
      requests: [{ id: '[["pod","a"]]', pod: 'a', points: [[1_000, 5]] }],
      failures: [],
    });
    expect(asked).toEqual(['x_count{a="b"}[10000ms]']);
  });

  test('is not known where the store refuses a part of it', async () => {
    expect(await sampleExpressionCounters(aStore(true).ask, measured(query), span)).toMatchObject({ kind: 'no-data' });
  });

  test.each([
    ['seconds', 'rate(process_cpu_seconds_total[1m])'],
    ['bytes', 'rate(sent_bytes_total[1m])'],
    ['gauges', 'queue_length'],
  ])('is nothing where it reads %s', async (_, other) => {
    const { asked, ask } = aStore();

    expect(await sampleExpressionCounters(ask, measured(other), span)).toMatchObject({ kind: 'no-data' });
    expect(asked).toEqual([]);
  });
});
