import { describe, expect, test } from 'vitest';
import { createPrometheusProvider } from '../../../../../src/adapters/providers/prometheus/index.ts';
import type { PrometheusQueryResult } from '../../../../../src/adapters/providers/prometheus/response.ts';
import { createReplicaMatcher } from '../../../../../src/adapters/providers/prometheus/same-replica.ts';
import { POD } from '../../../../../src/base/kube/objects.ts';
import { createListRef } from '../../../../../src/base/kube/refs.ts';
import type { BoundQuery, Series } from '../../../../../src/base/model/sample.ts';
import { ok, problem } from '../../../../../src/base/util/units.ts';
import {
  type Cursors,
  extractCounterIncrements,
  findCounterDrops,
} from '../../../../../src/core/analysis/counting/increments.ts';
import type { ExposedSample } from '../../../../sandbox/counters.ts';
import { evaluatePromql } from '../../../../sandbox/prometheus/promql.ts';
import {
  createPrometheusReplicas,
  createReplicaSelector,
  type ReplicaOptions,
  recordScrape,
} from '../../../../sandbox/prometheus/replicas.ts';
import { createRandomStream } from '../../../../sandbox/random.ts';
import { formatMatrixResponse } from './server.ts';

const START_TIME = Date.parse('2026-03-01T10:00:00Z');
const SCRAPE_MS = 5_000;
const POLL_INTERVAL_MS = 5_000;
const PODS = ['a-1', 'a-2'];

const query: BoundQuery = {
  metric: 'errors',
  version: 'stable',
  kind: 'counted',
  requests: 'requests_total',
  failures: 'failures_total',
  replicaLabels: ['prometheus_replica'],
  podList: createListRef(POD, 'shop'),
};

/** Simulates the rising counters of two pods in steps of 100 ms. */
const simulateCounters = (endMs: number, seed: number) => {
  const random = createRandomStream(seed);
  const steps: { readonly at: number; readonly exposed: readonly ExposedSample[] }[] = [];
  const counts = new Map<string, number>();
  const add = (name: string, pod: string, amount: number) =>
    counts.set(`${name} ${pod}`, (counts.get(`${name} ${pod}`) ?? 100) + amount);
  for (let at = START_TIME; at <= endMs; at += 100) {
    for (const pod of PODS) {
      const requests = Math.floor(random() * 4);
      add('requests_total', pod, requests);
      add('failures_total', pod, requests > 0 && random() < 0.2 ? 1 : 0);
    }
    const exposed = [...counts].map(([key, value]) => {
      const [name = '', pod = ''] = key.split(' ');
      return { labels: { __name__: name, pod }, value };
    });
    steps.push({ at, exposed });
  }
  return steps;
};

/** Creates a provider in front of two Prometheus replicas that scrape these counters at different times. */
const createTwoReplicaProvider = (steps: ReturnType<typeof simulateCounters>, options: ReplicaOptions) => {
  const replicas = createPrometheusReplicas(options);
  const samples = createReplicaSelector(replicas, options);
  for (const { at, exposed } of steps) {
    for (const replica of replicas) {
      if ((at - START_TIME - replica.skewMs) % SCRAPE_MS === 0) recordScrape(replica, exposed, at);
    }
  }
  return createPrometheusProvider({
    spec: { address: { kind: 'url', url: 'http://store.example' }, headers: [], ca: null },
    http: {
      get: async (url) => {
        const parameters = new URL(url).searchParams;
        const value = evaluatePromql(parameters.get('query') ?? '', samples(), Number(parameters.get('time')) * 1000);
        const series = value.kind === 'matrix' ? value.series : [];
        const result = series.map(({ labels, points }) => ({
          metric: labels,
          values: points.map(([at, count]) => [at / 1000, String(count)]),
        }));
        return { kind: 'answer', status: 200, body: formatMatrixResponse(...result), retryAfterMs: null };
      },
    },
    cluster: { proxy: async () => ({ kind: 'unreachable', message: 'not used' }) },
  });
};

/** Returns a counter's true value at a time, summed over all pods. */
const getTrueCounterTotal = (steps: ReturnType<typeof simulateCounters>, name: string, at: number): number =>
  (steps.findLast((step) => step.at <= at)?.exposed ?? [])
    .filter(({ labels }) => labels['__name__'] === name)
    .reduce((total, { value }) => total + value, 0);

/** Polls the provider as a rollout does, and sums the counter increments. */
const pollAndSumIncrements = async (source: ReturnType<typeof createTwoReplicaProvider>, from: number, to: number) => {
  const { signal } = new AbortController();
  const totals: Record<'requests' | 'failures', { cursors: Cursors; total: number; falls: number }> = {
    requests: { cursors: {}, total: 0, falls: 0 },
    failures: { cursors: {}, total: 0, falls: 0 },
  };
  for (let now = from; now <= to; now += POLL_INTERVAL_MS) {
    const [sample] = await source.sample([query], from, now, signal);
    if (sample?.kind !== 'counters') throw new Error(`the store gave ${JSON.stringify(sample)}`);
    for (const side of ['requests', 'failures'] as const) {
      const series: readonly Series[] = sample[side];
      const scope = { keyPrefix: side, podKeyPrefix: 'stable', countFrom: from };
      totals[side].falls += findCounterDrops(totals[side].cursors, series, scope).length;
      const extracted = extractCounterIncrements(totals[side].cursors, series, {
        ...scope,
        scrapeMs: SCRAPE_MS,
        decreasesByPod: new Map(),
      });
      totals[side].cursors = extracted.cursors;
      totals[side].total += extracted.increments.reduce((total, { amount }) => total + amount, 0);
    }
  }
  return totals;
};

test.each(['in-turn', 'at-random'] as const)(
  'requests and failures come from the same replica if the replicas answer %s',
  async (mode) => {
    const to = START_TIME + 120_000;
    const provider = createTwoReplicaProvider(simulateCounters(to, 1), { mode, skewMs: 1_900 });
    const listScrapeTimes = (series: readonly Series[]) => series.map(({ points }) => points.map(([at]) => at));

    for (let now = START_TIME + 20_000; now <= to; now += POLL_INTERVAL_MS) {
      const [sample] = await provider.sample([query], START_TIME, now, new AbortController().signal);
      if (sample?.kind !== 'counters') throw new Error(`the provider gave ${JSON.stringify(sample)}`);
      expect(sample.failures).toHaveLength(PODS.length);
      expect(listScrapeTimes(sample.failures)).toEqual(listScrapeTimes(sample.requests));
    }
  },
);

describe('counters whose timestamps differ from those of the requests', () => {
  const respondAt = async (at: number): Promise<PrometheusQueryResult> =>
    ok({ type: 'matrix', series: [{ labels: { pod: 'a-1' }, points: [[at, 1]] }] });

  /** Polls once for each function, which gives the response to each attempt. Returns the attempts of each poll. */
  const countAttempts = async (...polls: ((attempt: number) => Promise<PrometheusQueryResult>)[]) => {
    const { fetchFromSameReplica } = createReplicaMatcher();
    const attempts = polls.map(() => 0);
    for (const [index, respond] of polls.entries())
      await fetchFromSameReplica('errors', respondAt(1_000), () => {
        attempts[index] = (attempts[index] ?? 0) + 1;
        return respond(attempts[index]);
      });
    return attempts;
  };
  const neverMatch = () => respondAt(2_000);

  test('are queried repeatedly only in the first poll, and again after a match', async () =>
    expect(await countAttempts(neverMatch, neverMatch, () => respondAt(1_000), neverMatch)).toEqual([20, 1, 1, 20]));

  test('do not make every poll time out', async () => {
    const timeOut = async (attempt: number): Promise<PrometheusQueryResult> =>
      attempt < 3 ? respondAt(2_000) : problem({ code: 'metric-no-data', message: 'timeout' } as never);

    expect(await countAttempts(timeOut, timeOut)).toEqual([3, 1]);
  });
});

describe.each<ReplicaOptions['mode']>(['in-turn', 'at-random', 'labelled'])('two Prometheus replicas (%s)', (mode) => {
  test.each([200, 1_900, 2_500, 4_800])(
    'counts each request once if the replicas scrape %i ms apart',
    async (skewMs) => {
      const from = START_TIME + 60_000;
      const to = from + 120_000;
      const steps = simulateCounters(to, skewMs);

      const { requests, failures } = await pollAndSumIncrements(
        createTwoReplicaProvider(steps, { mode, skewMs }),
        from,
        to,
      );

      for (const [name, side] of [
        ['requests_total', requests],
        ['failures_total', failures],
      ] as const) {
        // The start and the end are each known only to within a scrape, so the total must lie between these bounds.
        const upperBound = getTrueCounterTotal(steps, name, to) - getTrueCounterTotal(steps, name, from - SCRAPE_MS);
        const lowerBound =
          getTrueCounterTotal(steps, name, to - 2 * SCRAPE_MS) - getTrueCounterTotal(steps, name, from);
        expect(side.falls).toBe(0);
        expect(side.total).toBeGreaterThanOrEqual(lowerBound);
        expect(side.total).toBeLessThanOrEqual(upperBound);
      }
    },
  );
});
