import { describe, expect, test } from 'vitest';
import { ACCESS_LOG_SECRET } from '../../sandbox/app/access-log.ts';
import {
  failWith500,
  injectFault,
  matchEveryRequest,
  matchShareOfRequests,
  slowDownBy,
} from '../../sandbox/app/faults.ts';
import { buildShopWithProbes, NEW_IMAGE, runQuickStartRelease, runWithUserTraffic } from '../../sandbox/app/release.ts';
import { type Scenario, STATUS_HANGS } from '../../sandbox/app/scenario.ts';
import { patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import type { Sandbox } from '../../sandbox/index.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { GOOD_IMAGE, inShop, type ResultOutput, type StepInputs } from '../harness/shop.ts';

const SPLITS = {
  'by pod count': { route: null, inputs: { route: 'replicas', weights: '25, 50', interval: '75s' } },
  'behind a route': { route: 'httproute/shop/checkout', inputs: { weights: '10, 25, 50' } },
} as const;
type Split = keyof typeof SPLITS;

const ROUTES = [
  { name: '/products', share: 0.9, ms: 40, clientError: [404, 0.02] },
  { name: '/basket/4711/pay', share: 0.1, ms: 90 },
] as const;
const FAILING_ROUTE = injectFault(({ route }) => route.endsWith('/pay'), failWith500);
const hang = () => ({ code: STATUS_HANGS });

type Release = (
  inputs?: StepInputs,
) => Promise<{ result: ResultOutput; summary: string; text: string; harmed: number }>;

/** Runs an app that has only an access log. Its releases have neither `metrics` nor `prometheus`. */
const withApp = <Value>(
  split: Split,
  settings: Partial<Scenario>,
  seed: number,
  body: (release: Release, sandbox: Sandbox) => Promise<Value>,
): Promise<Value> => {
  const defaults = { rps: 12, routes: ROUTES, exporter: 'none', accessLog: 'combined' } as const;
  const scenario: Scenario = { name: 'access log', expect: 'limit', ...defaults, ...settings };
  const { route, inputs: splitInputs } = SPLITS[split];
  const objects = buildShopWithProbes(scenario).filter(({ kind }) => route !== null || kind !== 'HTTPRoute');
  return runWithUserTraffic(scenario, { objects, newImage: NEW_IMAGE, route }, { seed }, (sandbox, app) =>
    body(async (inputs) => {
      const allInputs = {
        image: NEW_IMAGE,
        metrics: '',
        prometheus: '',
        ...splitInputs,
        ...scenario.inputs,
        ...inputs,
      };
      const { run, harmed } = await runQuickStartRelease(sandbox, app, scenario, allInputs);
      const text = JSON.stringify([run.stdout, run.outputs, run.annotations]);
      return { result: JSON.parse(run.outputs['result'] ?? 'null'), summary: run.summary, text, harmed };
    }, sandbox),
  );
};

const releaseApp = (split: Split, settings: Partial<Scenario>, seed = 1) =>
  withApp(split, settings, seed, (release) => release());

const PROMOTED = { status: 'promoted', analysed: true };
const NOT_ANALYSED = { status: 'promoted', analysed: false };
const ROLLED_BACK = { status: 'rolled-back', reasonCode: 'metric-failed' };

const forbidLogs = ({ cluster }: Sandbox): void => {
  const answer = { kind: 'status', code: 403, reason: 'Forbidden', message: 'pods/log is forbidden' } as const;
  cluster.faults.push({ matches: ({ resource }) => resource === 'pods/log', answer });
};

describe.each(Object.keys(SPLITS) as Split[])('an app with only an access log, %s', (split) => {
  test.each([
    ['combined', 1],
    ['puma', 2],
    ['fastify', 3],
    ['pino', 4],
  ] as const)('is promoted if it is good, with the format %s and seed %i', async (accessLog, seed) => {
    const { result } = await releaseApp(split, { accessLog }, seed);

    expect(result).toMatchObject({ ...PROMOTED, warnings: [] });
  });

  test('is promoted if the new version changes to another known format', async () => {
    const { result } = await releaseApp(split, { accessLog: 'pino', newAccessLog: 'combined' });

    expect(result).toMatchObject(PROMOTED);
  });

  test.each<[string, Partial<Scenario>]>([
    ['it has no users', { rps: 0 }],
    ['it has no users, and its probes request `/` without a user agent', { rps: 0, probePath: '/', accessLog: 'puma' }],
    ['the new version changes to an unknown format', { newAccessLog: 'unknown' }],
    ['the new version stops logging', { newAccessLog: 'none' }],
  ])('is promoted as not analysed if %s', async (_, settings) => {
    expect((await releaseApp(split, settings)).result).toMatchObject(NOT_ANALYSED);
  });

  test('is promoted as not analysed if its log is forbidden', async () => {
    const { result } = await withApp(split, {}, 1, (release, sandbox) => {
      forbidLogs(sandbox);
      return release();
    });

    expect(result).toMatchObject({ ...NOT_ANALYSED, notAnalysedCause: 'no-metrics' });
  });

  test('is rolled back for 500s on one route', async () => {
    const { result, harmed } = await releaseApp(split, { change: FAILING_ROUTE, errorRate: 0 });

    expect(result).toMatchObject({ ...ROLLED_BACK, steps: [{}] });
    expect(result.harm.canaryFailures).toBeLessThanOrEqual(harmed);
    expect(harmed).toBeLessThan(25);
  });

  test.each([
    ['every request', matchEveryRequest],
    ['half of the requests', matchShareOfRequests(0.5)],
  ])('is rolled back if %s hangs', async (_, condition) => {
    const { result } = await releaseApp(split, { rps: 25, change: injectFault(condition, hang) });

    expect(result.status).toBe('rolled-back');
  });

  test('is rolled back if a third of the requests hang, and stable has only just been released', async () => {
    const change = injectFault(matchShareOfRequests(0.35), hang);
    const { result, text } = await releaseApp(split, {
      change,
      historyMs: 90_000,
      inputs: { 'no-data-timeout': '1m' },
    });

    expect(result.status, text).toBe('rolled-back');
  });

  test('is rolled back if it is three times slower', async () => {
    const change = injectFault(matchEveryRequest, slowDownBy(3));
    const { result } = await releaseApp(split, { accessLog: 'fastify', change });

    expect(result).toMatchObject(ROLLED_BACK);
    expect(result.steps.at(-1)?.metrics).toContainEqual(
      expect.objectContaining({ name: 'access log: latency', verdict: 'failed' }),
    );
  });
});

describe('a busy service whose log is cut off', () => {
  const inputs = { weights: '50', interval: '45s' };
  const BUSY = { accessLog: 'huge-pino', rps: 70, replicas: 2, historyMs: 30_000, inputs } as const;

  test.each(Object.keys(SPLITS) as Split[])('is promoted if it is good, %s', async (split) => {
    expect((await releaseApp(split, BUSY)).result).toMatchObject(PROMOTED);
  });

  test('is rolled back for 500s on one route', async () => {
    expect((await releaseApp('behind a route', { ...BUSY, change: FAILING_ROUTE })).result).toMatchObject(ROLLED_BACK);
  });

  test('is promoted with more pods than are read', async () => {
    const { result } = await releaseApp('behind a route', { replicas: 44, rps: 60, historyMs: 120_000, inputs });

    expect(result).toMatchObject(PROMOTED);
  });
});

test('a version that hangs after 25 requests is rolled back without a router', async () => {
  const change: Scenario['change'] = (_, { isNew, served }) => (isNew && served > 25 ? hang() : null);
  const inputs = { interval: '30s' };
  const { result, summary } = await releaseApp('by pod count', { rps: 8, replicas: 2, change, inputs });

  expect(result.status, summary).toBe('rolled-back');
});

test.each([1, 2, 3, 4])('a good version with three keep-alive clients is promoted (seed %i)', async (seed) => {
  const app = { rps: 8, replicas: 2, historyMs: 60_000, connections: { count: 3, seconds: 60 } };
  const { result, summary } = await releaseApp('by pod count', app, seed);

  expect(result.status, summary).toBe('promoted');
});

test.each([
  ['good', {}, PROMOTED],
  ['failing', { change: FAILING_ROUTE }, ROLLED_BACK],
])('the log decides a %s version if a young stable hides its shared counters', async (_, app, outcome) => {
  const inputs = { metrics: '- preset: auto', prometheus: 'service://monitoring/prometheus:9090' };
  const workers = { exporter: 'pods', workers: 4, historyMs: 40_000, inputs } as const;
  const { result, summary } = await releaseApp('by pod count', { ...workers, ...app });

  expect(result, summary).toMatchObject(outcome);
});

test('the report of a version that fails on every route gives their paths', async () => {
  const change = injectFault(matchShareOfRequests(0.3), failWith500);
  const { summary } = await releaseApp('behind a route', { change, inputs: { 'pod-logs': 'summary' } });

  expect(summary).toMatch(/\/\(route-[\da-f]{4}\) is \/products/);
});

test('an outage of the logs during a step blocks nothing', async () => {
  const { result } = await withApp('behind a route', {}, 1, (release, sandbox) => {
    setTimeout(() => forbidLogs(sandbox), 45_000);
    return release();
  });

  expect(result.status).toBe('promoted');
});

test.each([
  ['summary', true],
  ['', false],
])('with `pod-logs: %s` in a public repository, only the summary may show a path', async (podLogs, isShown) => {
  const routes = [
    { name: '/products', share: 0.97, ms: 40 },
    { ...ROUTES[1], share: 0.03 },
  ];
  await withApp('behind a route', { routes, rps: 40, change: FAILING_ROUTE }, 1, async (release, { cluster }) => {
    const saved: string[] = [];
    cluster.context.store.listeners.add(({ object }) => void saved.push(JSON.stringify(object)));

    const { result, summary, text } = await release({ 'pod-logs': podLogs });

    expect(result.reason).toMatch(/\/\(route-[\da-f]{4}\)/);
    expect(summary.includes('/basket/*/pay')).toBe(isShown);
    expect(text + saved.join() + (isShown ? '' : summary)).not.toMatch(
      new RegExp(`basket|products|${ACCESS_LOG_SECRET}`),
    );
  });
});

test('`pod-logs: off` reads no log', async () => {
  await withApp('behind a route', {}, 1, async (release, { cluster }) => {
    expect((await release({ 'pod-logs': 'off', weights: '50' })).result).toMatchObject(NOT_ANALYSED);
    expect(cluster.calls.filter(({ resource }) => resource === 'pods/log')).toEqual([]);
  });
});

test('a job that resumes the rollout counts each request once, and reads a log once in 5 s', async () => {
  await withApp('behind a route', { accessLog: 'pino' }, 1, async (release, { cluster, recorder }) => {
    await release({ weights: '25, 50', until: '25' });
    await new Promise((resolve) => setTimeout(resolve, 120_000));
    const [resumedAt, callCount] = [Date.now(), cluster.calls.length];

    const { result } = await release({ command: 'resume', image: '', weights: '', interval: '', route: '' });

    expect(result).toMatchObject(PROMOTED);
    const served = recorder.requests.filter(({ pod, isSynthetic }) => pod?.includes('canary') && !isSynthetic).length;
    expect(result.harm.canaryRequests).toBeLessThanOrEqual(served);
    expect(result.harm.canaryRequests).toBeGreaterThan(0.95 * served);
    const reads = cluster.calls.slice(callCount).filter(({ resource }) => resource === 'pods/log');
    const busiestLog = Math.max(...[...Map.groupBy(reads, ({ name }) => name).values()].map(({ length }) => length));
    expect(busiestLog).toBeLessThan((Date.now() - resumedAt) / 5_000 + 5);
  });
});

const formatLine = (path: string, status: number): string =>
  `10.0.0.1 - - [09/Jan/2027:14:00:00 +0000] "GET ${path} HTTP/1.1" ${status} 12 "-" "-"`;

test.each([
  ['- preset: logs', formatLine('/checkout', 500)],
  ['', formatLine('/checkout', 500)],
  ['', 'ERROR no currency'],
])(
  'with the metrics "%s", a stable that has just started, and the canary line %s, it is rolled back',
  (metrics, line) =>
    inShop({ objects: buildShopObjects({ route: null }) }, async (shop) => {
      // The sandbox returns these ten lines, with the current time, each time that a log is read.
      const timer = setInterval(() => {
        for (const pod of shop.cluster.list('v1', 'Pod', 'shop')) {
          if (pod.metadata.annotations?.['sandbox/logs'] !== undefined) continue;
          const last = JSON.stringify(pod.spec).includes(GOOD_IMAGE) ? line : formatLine('/checkout', 200);
          const log = [...Array(9).fill(formatLine('/', 200)), last].join('\n');
          patchClusterObject(shop.cluster, pod, { metadata: { annotations: { 'sandbox/logs': log } } });
        }
      }, 1_000);
      const inputs = { route: 'replicas', weights: '25, 50', interval: '3m', prometheus: '', metrics };

      const run = await shop.release(inputs, { timeoutMs: 3_600_000 }).finally(() => clearInterval(timer));

      expect(run.result).toMatchObject(ROLLED_BACK);
    })(),
);
