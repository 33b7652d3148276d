import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { withPlantedSecret } from '../../audit/planted-secret.ts';
import type { MockPrometheus } from '../../sandbox/prometheus/index.ts';
import { startMockPrometheus } from '../../sandbox/prometheus/index.ts';
import { evaluatePromql } from '../../sandbox/prometheus/promql.ts';
import type { SeriesStore } from '../../sandbox/prometheus/samples.ts';
import { appendSample } from '../../sandbox/prometheus/samples.ts';
import type { PromqlValue } from '../../sandbox/prometheus/values.ts';

const START_MS = 1_700_000_000_000;

/**
 * Builds two pods' counters, a histogram, and a gauge that goes stale at 30 s. Pod a counts 2 a second. Pod b counts 4,
 * and resets every 30 s.
 */
const buildSampleStore = (): SeriesStore => {
  const samples: SeriesStore = new Map();
  for (let second = 0; second <= 60; second += 5) {
    const at = START_MS + second * 1000;
    appendSample(samples, { __name__: 'requests', pod: 'a', code: '200' }, at, second * 2);
    appendSample(samples, { __name__: 'requests', pod: 'b', code: '500' }, at, (second % 30) * 4);
    for (const [le, count] of [
      ['0.1', 50],
      ['0.5', 90],
      ['+Inf', 100],
    ] as const)
      appendSample(samples, { __name__: 'latency_bucket', le }, at, (count * second) / 60);
    appendSample(samples, { __name__: 'ended' }, at, second < 30 ? 1 : null);
  }
  return samples;
};

const toEpochMs = (seconds: number): number => START_MS + seconds * 1000;
const evaluateAtSecond = (query: string, seconds = 60): PromqlValue =>
  evaluatePromql(query, buildSampleStore(), toEpochMs(seconds));
const listVectorValues = (value: PromqlValue): number[] =>
  value.kind === 'vector' ? value.samples.map((sample) => sample.value) : [];
const listVectorLabels = (value: PromqlValue): object[] =>
  value.kind === 'vector' ? value.samples.map((sample) => sample.labels) : [];

describe("the sandbox's PromQL engine", () => {
  test.each([
    ['requests', [120, 0]],
    ['requests{pod="a"}', [120]],
    ['requests{code!="200"}', [0]],
    ['requests{code=~"5.."}', [0]],
    ['requests{code!~"5.."}', [120]],
    ['requests{code=~"5"}', []],
    ['{__name__="requests",pod=~"a|c"}', [120]],
    ['sum(requests)', [120]],
    ['count(requests)', [2]],
    ['avg(requests)', [60]],
    ['max by (pod) (requests)', [120, 0]],
    ['sum without (code, pod) (requests)', [120]],
    ['requests / 2', [60, 0]],
    ['requests{pod="a"} / ignoring(code) requests{pod="a"}', [1]],
    ['requests > 5', [120]],
    ['requests > bool 5', [1, 0]],
    ['topk(1, requests)', [120]],
    ['bottomk by (code) (1, requests)', [120, 0]],
    ['sum(missing)', []],
    ['sum(missing) or vector(0)', [0]],
    ['absent(missing)', [1]],
    ['absent(requests)', []],
    ['clamp_min(requests, 10)', [120, 10]],
    ['vector(scalar(requests{pod="a"}) + 1)', [121]],
    ['-requests{pod="a"}', [-120]],
    ['(2 + 3) * requests{pod="a"}', [600]],
    ['requests{pod="a"} offset 20s', [80]],
    ['increase(requests{pod="a"}[20s])', [40]],
    ['rate(requests{pod="a"}[20s])', [2]],
    ['irate(requests{pod="a"}[20s])', [2]],
    ['ended', []],
  ])('evaluates `%s` to %j', (query, expected) => {
    const value = listVectorValues(evaluateAtSecond(query));

    expect(value).toHaveLength(expected.length);
    value.forEach((number, index) => {
      expect(number).toBeCloseTo(expected[index] ?? 0, 6);
    });
  });

  test('handles a counter reset in `increase`', () => {
    // The samples are 80 at 20 s, 100 at 25 s, 0 at 30 s and 20 at 35 s.
    expect(listVectorValues(evaluateAtSecond('increase(requests{pod="b"}[20s])', 35))[0]).toBeCloseTo(
      ((100 - 80 + 0 + 20) / 15) * 20,
      6,
    );
  });

  test('returns raw samples for a range selector, excluding the start of the range', () => {
    const value = evaluateAtSecond('requests{pod="a"}[10s]');

    expect(value).toMatchObject({
      kind: 'matrix',
      series: [
        {
          points: [
            [toEpochMs(55), 110],
            [toEpochMs(60), 120],
          ],
        },
      ],
    });
  });

  test('interpolates `histogram_quantile` within its bucket', () => {
    expect(listVectorValues(evaluateAtSecond('histogram_quantile(0.7, rate(latency_bucket[30s]))'))[0]).toBeCloseTo(
      0.1 + 0.4 * (20 / 40),
      6,
    );
    expect(listVectorValues(evaluateAtSecond('histogram_quantile(0.99, rate(latency_bucket[30s]))'))).toEqual([0.5]);
  });

  test('drops `__name__` in `rate`, and keeps it in a comparison', () => {
    expect(listVectorLabels(evaluateAtSecond('rate(requests{pod="a"}[20s])'))).toEqual([{ pod: 'a', code: '200' }]);
    expect(listVectorLabels(evaluateAtSecond('requests{pod="a"} > 1'))).toEqual([
      { __name__: 'requests', pod: 'a', code: '200' },
    ]);
  });

  test('evaluates 0 / 0 to NaN', () => {
    expect(listVectorValues(evaluateAtSecond('sum(requests{pod="b"}) / sum(requests{pod="b"})'))).toEqual([Number.NaN]);
  });

  test('ignores samples that are older than the five-minute lookback', () => {
    expect(listVectorValues(evaluateAtSecond('requests', 60 + 299))).toHaveLength(2);
    expect(listVectorValues(evaluateAtSecond('requests', 60 + 300))).toEqual([]);
  });

  test.each([
    ['sum(', '1:5: parse error: unclosed left parenthesis'],
    ['a{', '1:3: parse error: unexpected end of input inside braces'],
    ['a b', '1:3: parse error: unexpected identifier "b"'],
    ['a{x=~"("}', '1:3: parse error: error parsing regexp: missing closing ): `^(?:()$`'],
    ['rate(a{x=~"("}[5m])', '1:8: parse error: error parsing regexp: missing closing ): `^(?:()$`'],
    ['1 +', '1:4: parse error: unexpected end of input'],
    ['1 > 2', '1:3: parse error: comparisons between scalars must use BOOL modifier'],
    ['foo(a)', '1:1: parse error: unknown function with name "foo"'],
    ['rate(a)', '1:6: parse error: expected type range vector in call to function "rate", got instant vector'],
    ['', 'unknown position: parse error: no expression found in input'],
    ['{a=""}', '1:1: parse error: vector selector must contain at least one non-empty matcher'],
  ])("rejects the query %j with Prometheus' parse error", (query, message) => {
    expect(() => evaluateAtSecond(query)).toThrow(message);
  });

  test('rejects many-to-many matching in a binary operation', () => {
    expect(() => evaluateAtSecond('requests / on() requests')).toThrow('many-to-many matching not allowed');
  });
});

describe("the sandbox's Prometheus HTTP API", () => {
  const fixture = {} as { prometheus: MockPrometheus };
  beforeEach(async () => {
    fixture.prometheus = await startMockPrometheus(() => new Map(), {
      scrapeIntervalMs: 20,
      authorization: 'Bearer t',
    });
  });
  afterEach(() => fixture.prometheus.stop());

  const get = (path: string, authorization = 'Bearer t'): Promise<Response> =>
    fetch(`${fixture.prometheus.url}${path}`, { headers: { authorization }, redirect: 'manual' });

  test('answers an instant query by GET and by POST, with sample values as strings', async () => {
    const byGet = await (await get('/api/v1/query?query=vector(1)&time=1700000000.5')).json();
    const byPost = await fetch(`${fixture.prometheus.url}/api/v1/query`, {
      method: 'POST',
      headers: { authorization: 'Bearer t' },
      body: new URLSearchParams({ query: 'vector(1)', time: '1700000000.5' }),
    });
    const result = [{ metric: {}, value: [1_700_000_000.5, '1'] }];

    expect(byGet).toEqual({ status: 'success', data: { resultType: 'vector', result } });
    expect(await byPost.json()).toEqual(byGet);
  });

  test("responds to an invalid query with 400 and the error's position", async () => {
    const response = await get('/api/v1/query?query=sum(');

    expect(response.status).toBe(400);
    const error = withPlantedSecret('invalid parameter "query": 1:5: parse error: unclosed left parenthesis');
    expect(await response.json()).toEqual({ status: 'error', errorType: 'bad_data', error });
  });

  test('rejects a query with the wrong bearer token with 401', async () => {
    expect((await get('/api/v1/query?query=vector(1)', 'Bearer x')).status).toBe(401);
  });

  test('scrapes a custom series until the test removes it', async () => {
    const { prometheus } = fixture;
    const querySeries = async (): Promise<unknown[]> =>
      ((await (await get('/api/v1/query?query=special')).json()) as { data: { result: unknown[] } }).data.result;
    const waitForSeriesCount = async (length: number): Promise<void> => {
      while ((await querySeries()).length !== length);
    };
    prometheus.set({ __name__: 'special', name: '|`<img>::error::' }, Number.NaN);
    await waitForSeriesCount(1);
    expect(await querySeries()).toMatchObject([
      { metric: { name: '|`<img>::error::' }, value: [expect.anything(), 'NaN'] },
    ]);
    prometheus.set({ __name__: 'special', name: '|`<img>::error::' }, null);
    await waitForSeriesCount(0);
  });

  test('injects a 429, broken JSON and a redirect into Prometheus responses', async () => {
    const { faults } = fixture.prometheus;
    faults.push({ answer: { kind: 'status', code: 429, retryAfterSeconds: 7 }, times: 1 });
    faults.push({ answer: { kind: 'broken-json' }, times: 1 });
    faults.push({ answer: { kind: 'redirect', location: 'http://elsewhere.example/' }, times: 1 });
    const busy = await get('/api/v1/query?query=a');
    const broken = await get('/api/v1/query?query=a');
    const moved = await get('/api/v1/query?query=a');

    expect([busy.status, busy.headers.get('retry-after')]).toEqual([429, '7']);
    await expect(broken.json()).rejects.toThrow('JSON');
    expect([moved.status, moved.headers.get('location')]).toEqual([302, 'http://elsewhere.example/']);
    expect((await get('/api/v1/query?query=a')).status).toBe(200);
  });
});
