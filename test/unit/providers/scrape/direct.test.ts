import { describe, expect, test } from 'vitest';
import { countScrapesPerPod } from '../../../../src/analysis/direct-scrape.ts';
import type { KubeObject } from '../../../../src/kube/objects/objects.ts';
import type { Series } from '../../../../src/model/sample.ts';
import type { MetricsProvider } from '../../../../src/ports/metrics-provider.ts';
import { doesScrapeMatchPrometheus } from '../../../../src/providers/scrape/direct/agreement.ts';
import {
  chooseDirectScrapeMetrics,
  createSampleMerger,
  findMetricsEndpointCandidates,
} from '../../../../src/providers/scrape/direct/index.ts';
import type { CounterSample } from '../../../../src/providers/scrape/direct/series-pairing.ts';
import { counted, podNamed, podWorld, requestsTotal, signal } from '../pods.ts';

/** `values` by second. */
const series = (labels: object, values: Readonly<Record<number, number>> = { 0: 100 }): Series => ({
  id: JSON.stringify(Object.entries({ pod: 's-1', code: '200', ...labels })),
  pod: 's-1',
  points: Object.entries(values).map(([second, value]) => [Number(second) * 1_000, value]),
});
const told = (...requests: readonly Series[]): CounterSample => ({
  metric: 'errors',
  arm: 'stable',
  kind: 'counters',
  requests,
  failures: [],
});
const JOB = { job: 'pods' };

describe('where pods have their metrics', () => {
  const metadata = { name: 'shop', namespace: 'shop', labels: { team: 'a' } };
  const monitor = (kind: string, matchLabels: object, spec: object): KubeObject => ({
    apiVersion: 'monitoring.coreos.com/v1',
    kind,
    metadata,
    spec: { selector: { matchLabels }, ...spec },
  });
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { selector: { app: 'stable' }, ports: [{ name: 'web', port: 80, targetPort: 'http' }] },
  };
  const first = async (objects: readonly KubeObject[], annotations = {}): Promise<string | undefined> =>
    (await findMetricsEndpointCandidates(podNamed('s-1', { annotations }), podWorld(objects).cluster, signal)).map(
      ({ by, endpoint: { scheme, port, path } }) => `${scheme}:${port}${path} ${by}`,
    )[0];

  test.each([
    [
      'https:8080/m PodMonitor shop',
      [
        monitor(
          'PodMonitor',
          { app: 'stable' },
          { podMetricsEndpoints: [{ port: 'http', path: '/m', scheme: 'HTTPS' }] },
        ),
      ],
    ],
    [
      'http:8080/metrics ServiceMonitor shop',
      [service, monitor('ServiceMonitor', { team: 'a' }, { endpoints: [{ port: 'web' }] })],
    ],
    [
      'http:9102/metrics the port name',
      [service, monitor('ServiceMonitor', { team: 'b' }, { endpoints: [{ port: 'web' }] })],
    ],
    [
      'http:9102/metrics the port name',
      [monitor('PodMonitor', {}, { podMetricsEndpoints: [{ port: 'http', path: '/../x' }] })],
    ],
  ])('is found: %s', async (place, objects) => expect(await first(objects)).toBe(place));

  test('is not guessed of a pod that asks not to be scraped', async () => {
    expect(await first([], { 'prometheus.io/scrape': 'false' })).toBeUndefined();
  });
});

describe('store and pods', () => {
  test('agree where pods write their own names, and the store honours these', () => {
    expect(doesScrapeMatchPrometheus(counted(), told(series(JOB)), told(series({ exported_pod: 's-1' })))).toBe(true);
  });

  test('agree where the store only adds and renames labels', () => {
    expect(
      doesScrapeMatchPrometheus(
        counted(),
        told(series({ ...JOB, endpoint: 'web', exported_endpoint: '/a' })),
        told(series({ endpoint: '/a' })),
      ),
    ).toBe(true);
  });

  test.each([
    ['rewrites a label', [series({ path: '/:id' })], [series({ path: '/7' })]],
    ['drops series', [series({ path: '/' })], [series({ path: '/' }), series({ path: '/healthz' })]],
    ['scrapes twice', [series(JOB), series({ job: 'again' })], [series({})]],
    ['has counted more', [series(JOB, { 0: 101 })], [series({})]],
  ])('do not where the store %s', (_, stored, read) =>
    expect(doesScrapeMatchPrometheus(counted(), told(...stored), told(...read))).toBe(false),
  );

  test('do not where only the store has the label that tells failures', () => {
    expect(
      doesScrapeMatchPrometheus(
        counted({ failures: 'x{class="5xx"}' }),
        told(series({ class: '2xx' })),
        told(series({})),
      ),
    ).toBe(false);
  });

  test.each([
    [0, ['errors']],
    [1, []],
  ])('are joined, where a reading counts as %i requests, for %j', async (cost, metrics) => {
    const status = { podIP: '10.1.2.3', conditions: [{ type: 'Ready', status: 'True' }] };
    const world = podWorld([{ ...podNamed('s-1'), status }]);
    world.pages.get = () => requestsTotal(100 + cost * world.asked.length);
    const sample = async () => [told(series(JOB))];
    const store: MetricsProvider = {
      sample,
      history: sample,
      check: async () => ({ findings: [], scrapeIntervalMs: null, paceMs: 0 }),
    };

    expect((await chooseDirectScrapeMetrics(store, [counted()], world, signal)).metrics).toEqual(metrics);
    expect(world.asked.filter((what) => what.startsWith('direct'))).toEqual([]);
  });
});

describe('a counter of both', () => {
  test('has the time before the first reading from the store', () => {
    expect(createSampleMerger()(told(series(JOB, { 0: 1, 15: 5 })), told(series({}, { 20: 7 })), 0)).toEqual(
      told(series(JOB, { 0: 1, 15: 5, 20: 7 })),
    );
  });

  test.each([
    ['goes on from the store when its pod is silent', { 15: 5, 30: 9 }, { 15: 5, 20: 7, 30: 9 }],
    ["does not fall because the store's clock is ahead", { 22: 6, 37: 9 }, { 20: 7, 37: 9 }],
    ['falls when its pod began anew', { 45: 2 }, { 20: 7, 45: 2 }],
  ])('%s, under its first id', (_, stored, joined) => {
    const join = createSampleMerger();
    join({ metric: 'errors', arm: 'stable', kind: 'no-data', why: 'empty' }, told(series({}, { 20: 7 })), 0);

    expect(join(told(series(JOB, stored)), undefined, 0)).toEqual(told(series({}, joined)));
  });

  test('has to be quiet for as long as the store would need to see it', () => {
    const seconds = (length: number) =>
      Array.from({ length }, (_, at) => ({
        from: at * 1_000,
        to: at * 1_000 + 1_000,
        pod: 'c',
        requests: 0,
        failures: [0],
        counts: {},
      }));

    expect([14, 15].flatMap((length) => countScrapesPerPod(seconds(length), 15_000).map(Math.floor))).toEqual([0, 1]);
  });
});
