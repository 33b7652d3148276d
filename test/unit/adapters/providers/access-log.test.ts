import { describe, expect, test } from 'vitest';
import { createAccessLogProvider } from '../../../../src/adapters/providers/access-log/index.ts';
import { MAX_RECENT_LOG_BYTES } from '../../../../src/base/calls/response-limits.ts';
import { type KubeObject, POD } from '../../../../src/base/kube/objects.ts';
import { createListRef } from '../../../../src/base/kube/refs.ts';
import { formatAccessLogSelector } from '../../../../src/base/model/access-log.ts';
import { type BoundQuery, parseSeriesLabels, type Sample, type Series } from '../../../../src/base/model/sample.ts';
import type { Cluster } from '../../../../src/base/ports/cluster.ts';
import { sumBy } from '../../../../src/base/util/sums.ts';
import {
  appendLogLine,
  type ContainerLog,
  formatKubeletLog,
  restartContainerLog,
} from '../../../sandbox/cluster/logs.ts';

const START = Date.parse('2027-01-09T14:00:00Z');
const { signal } = new AbortController();

const formatLine = (path: string, status = 200): string =>
  `10.0.0.1 - - [09/Jan/2027:14:00:00 +0000] "GET ${path} HTTP/1.1" ${status} 12 0.0200`;

/** Simulates the canary's pods and their kubelet, whose clock is ahead by `skewMs`. */
const createNode = ({ podCount = 1, skewMs = 0, logsProbes = false } = {}) => {
  const logs = new Map<string, ContainerLog>();
  const state = { now: START, restartCount: 0, reads: 0, unreadable: [] as string[] };
  const names = Array.from({ length: podCount }, (_, index) => `pod-${index}`);
  const buildPod = (name: string): KubeObject => ({
    ...{ apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'shop' } },
    spec: { containers: [{ name: 'app', readinessProbe: { httpGet: { path: '/healthz' } } }] },
    status: {
      conditions: [{ type: 'Ready', status: 'True' }],
      containerStatuses: [
        { name: 'app', restartCount: state.restartCount, state: { running: { startedAt: '2027-01-09T10:00:00Z' } } },
      ],
    },
  });
  const cluster: Pick<Cluster, 'list' | 'readLogs'> = {
    list: async () => ({ kind: 'ok', value: names.map(buildPod) }),
    readLogs: async ({ name }, _container, tailLines, isPrevious, _signal, seconds) => {
      state.reads += 1;
      if (state.unreadable.includes(name)) return { kind: 'forbidden', message: 'forbidden' };
      const query = `timestamps=true&tailLines=${tailLines}&sinceSeconds=${seconds}&limitBytes=${MAX_RECENT_LOG_BYTES}`;
      const lines = logs.get(name)?.[isPrevious ? 'previous' : 'lines'] ?? [];
      return { kind: 'ok', value: formatKubeletLog(lines, new URLSearchParams(query), state.now + skewMs) };
    },
  };
  const selector = formatAccessLogSelector({ container: 'app', logsProbes });
  const common = { version: 'canary', replicaLabels: [], podList: createListRef(POD, 'shop', 'app=a') } as const;
  const queries: BoundQuery[] = [
    { ...common, metric: 'errors', kind: 'counted', requests: selector, failures: selector },
    { ...common, metric: 'latency', kind: 'latency', histogram: selector },
  ];
  const startJob = () => {
    const provider = createAccessLogProvider({ cluster, clock: { now: () => state.now } });
    return {
      provider,
      sample: (from = START) => provider.sample(queries, from, state.now, signal),
      readHistory: () => provider.readHistory(queries, state.now - 900_000, state.now, signal),
    };
  };
  /** Lets time pass, in which each pod writes `perSecond` lines a second. */
  const serve = (seconds: number, perSecond: number, getLine = (_index: number) => formatLine('/')): void => {
    const count = seconds * perSecond;
    for (let index = 0; index < count; index += 1)
      for (const name of names)
        appendLogLine(logs, name, state.now + skewMs + Math.ceil(((index + 1) * 1_000) / perSecond), getLine(index));
    state.now += seconds * 1_000;
  };
  return { state, logs, serve, startJob, ...startJob() };
};

const sumLastValues = (series: readonly Series[]): number => sumBy(series, ({ points }) => points.at(-1)?.[1] ?? 0);
const listRequests = (sample?: Sample): readonly Series[] => (sample?.kind === 'counters' ? sample.requests : []);
const summarise = ([sample]: readonly Sample[]) =>
  sample?.kind === 'counters'
    ? { requests: sumLastValues(sample.requests), isPartial: sample.isPartial === true }
    : sample?.kind;

describe('a log that can be read completely', () => {
  test.each([0, 40_000, -40_000])('counts each line once if the clocks differ by %i ms', async (skewMs) => {
    const node = createNode({ skewMs });
    await node.sample();
    for (const seconds of [5, 6, 1, 13, 5]) {
      node.serve(seconds, 30);
      await node.sample();
    }
    node.serve(10, 0);

    expect(summarise(await node.sample())).toEqual({ requests: 900, isPartial: false });
  });

  test('yields failures, buckets and sums from one read, and no path', async () => {
    const node = createNode();
    node.serve(5, 2, (index) => formatLine('/secret/7?token=abc', [500, 499, 404][index] ?? 200));

    const [errors, latency] = await node.sample();
    await node.sample();

    expect(node.state.reads).toBe(1);
    expect(errors?.kind === 'counters' && sumLastValues(errors.failures)).toBe(2);
    if (latency?.kind !== 'buckets') throw new Error('no buckets');
    const countUpTo = (bound: number): number => sumLastValues(latency.buckets.filter((each) => each.bound === bound));
    expect([0.01, 0.025, Number.POSITIVE_INFINITY].map(countUpTo)).toEqual([0, 10, 10]);
    expect(sumLastValues(latency.sums ?? [])).toBeCloseTo(0.2);
    expect(JSON.stringify([errors, latency])).not.toMatch(/secret|token/);
  });

  test('names at most 30 routes, and none for a scanner', async () => {
    const node = createNode();
    const toWord = (index: number): string => [...String(index)].map((digit) => 'abcdefghij'[Number(digit)]).join('');
    const countRoutes = async (): Promise<number> =>
      new Set(listRequests((await node.sample())[0]).map(({ id }) => parseSeriesLabels(id).get('path'))).size;

    node.serve(5, 100, (index) => formatLine(`/${toWord(index)}`, 404));
    expect(await countRoutes()).toBe(1);
    node.serve(5, 100, (index) => formatLine(`/products/${toWord(index)}`));
    expect(await countRoutes()).toBe(14);
    node.serve(5, 100, (index) => formatLine(`/${toWord(index)}`));
    expect(await countRoutes()).toBe(30);
  });

  test('keeps the last lines of a container that restarted', async () => {
    const node = createNode();
    await node.sample();
    node.serve(3, 10);
    restartContainerLog(node.logs, 'pod-0');
    node.state.restartCount += 1;
    node.serve(2, 10);

    expect(summarise(await node.sample())).toEqual({ requests: 50, isPartial: false });
  });

  test('gives a later job the same points', async () => {
    const node = createNode();
    node.serve(22, 10);
    const before = await node.sample();
    node.serve(38, 10);

    const [resumed] = await node.startJob().sample(START + 22_000);

    expect(summarise(before)).toMatchObject({ requests: 200 });
    expect(listRequests(resumed).map(({ points }) => points[0])).toContainEqual([START + 20_000, 0]);
    expect(sumLastValues(listRequests(resumed))).toBe(400);
  });

  test('makes up for a failed read', async () => {
    const node = createNode({ podCount: 2 });
    await node.sample();
    node.state.unreadable = ['pod-1'];
    node.serve(5, 10);
    expect(summarise(await node.sample())).toMatchObject({ isPartial: false });
    node.state.unreadable = [];
    node.serve(5, 10);

    expect(summarise(await node.sample())).toEqual({ requests: 200, isPartial: false });
  });

  test('passes its lines on to the comparison of logged errors', async () => {
    const node = createNode();
    for (let read = 0; read < 4; read += 1) {
      node.serve(5, 1);
      await node.sample();
    }

    expect(node.provider.recallLogLines?.('pod-0', 'app', START + 10_000)).toHaveLength(10);
    expect(node.provider.recallLogLines?.('pod-0', 'sidecar', START + 10_000)).toBeNull();
  });
});

describe('a sample is partial', () => {
  test.each([
    ['lines', 2_500, 'GET / 200 1 - 1 ms'],
    ['bytes', 100, formatLine(`/${'a'.repeat(5_000)}`)],
  ])('if a read exceeds the limit on %s', async (_, perSecond, line) => {
    const node = createNode();
    await node.sample();
    node.serve(5, perSecond, () => line);

    expect(summarise(await node.sample())).toMatchObject({ isPartial: true });
  });

  test("if the canary's log was rotated", async () => {
    const node = createNode();
    node.serve(5, 10);
    await node.sample();
    node.serve(3, 10);
    node.logs.clear();
    node.serve(2, 10);

    expect(summarise(await node.sample())).toEqual({ requests: 70, isPartial: true });
  });

  test('if there are too many pods, whose reads stay bounded', async () => {
    const node = createNode({ podCount: 50 });
    for (let poll = 0; poll < 12; poll += 1) {
      node.serve(5, 1);
      expect(summarise(await node.sample())).toMatchObject({ isPartial: true });
    }

    expect(node.state.reads).toBeLessThanOrEqual(144);
  });
});

test('a silent log counts 0, and an unreadable one is an error', async () => {
  const node = createNode();
  expect(summarise(await node.sample())).toEqual({ requests: 0, isPartial: false });
  node.state.unreadable = ['pod-0'];
  node.serve(5, 0);

  expect(summarise(await node.sample())).toBe('error');
});

test("a ready pod that lacks the probes in stable's log is an error, and one with only probes counts 0", async () => {
  const node = createNode({ logsProbes: true });
  node.serve(5, 10, () => 'answered with 200');
  expect(summarise(await node.sample())).toBe('error');
  node.serve(5, 1, () => formatLine('/healthz'));

  expect(summarise(await node.sample())).toMatchObject({ requests: 0 });
});

test.each([
  ['a long log', 1_000, 2, 900],
  ['a log that was rotated', 120, 2, 115],
  ['a log that exceeds a read', 200, 100, 95],
])('the history of %s has the true rate', async (_, seconds, perSecond, coveredSeconds) => {
  const node = createNode({ podCount: 2 });
  node.serve(seconds, perSecond);

  const series = listRequests((await node.readHistory())[0]);

  const times = series[0]?.points.map(([at]) => at) ?? [];
  const span = (Math.max(...times) - Math.min(...times)) / 1_000;
  expect(node.state.reads).toBe(2);
  expect(span).toBeGreaterThanOrEqual(coveredSeconds - 15);
  expect(sumLastValues(series) / span).toBe(2 * perSecond);
});
