import { describe, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { parsePrintedPermissions } from '../e2e/harness/roles.ts';
import { type PodAppOptions, type ServedRequest, servePodApp } from '../sandbox/pod-app.ts';
import { readDocsYamlBlocks } from '../sandbox/runner/workflow.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { startTestHttpServer } from '../unit/system/http/server.ts';
import { expectFinding, listFindingRuleIds } from './findings.ts';
import { LONG_TIMEOUT, waitMs } from './lifecycle.ts';
import { HOLDING_WEIGHT } from './log-lines.ts';
import {
  expectStatus,
  getRolloutEntries,
  readSavedState,
  readShopStableImage,
  runCommandJob,
  sendCommandByAnnotation,
  startShopRelease,
} from './rollout-control.ts';
import { startMockServerForTest } from './serve.ts';
import {
  expectCleanedUp,
  expectRejected,
  findPatchedCanaryWeight,
  GOOD_IMAGE,
  inShop,
  type ReleaseRun,
  runActionWithoutCluster,
  type Shop,
  STABLE_IMAGE,
  type StepInputs,
} from './shop.ts';

const API_KEY = 'load-key-7f3c91d2e8';
const UNDER_LOAD = /Analysing the canary under load/;
/** Taking over from a dead run means watching its Lease for the full 30 s. */
const DEAD_RUN_TIMEOUT_MS = 180_000;

const [GUIDE_READ_INPUTS = {}, GUIDE_WRITE_INPUTS = {}, GUIDE_URL_INPUTS = {}] = readDocsYamlBlocks<{
  with: StepInputs;
}>('guides/load-testing.md').map((block) =>
  Object.fromEntries(Object.entries(block.with).map(([name, text]) => [name, text.replace(/\$\{\{.*\}\}/, API_KEY)])),
);
const LOAD_INPUTS: StepInputs = { load: '/api/orders', prometheus: '', weights: '20, 50', interval: '10s' };

const buildImageWithBehaviour = (behaviour: string): string => `registry.example/checkout:2.0.0-${behaviour}`;
const isServedByCanary = ({ pod }: ServedRequest): boolean => pod.startsWith('checkout-canary-');

interface LoadResult {
  readonly load?: readonly {
    readonly errors: { readonly canary: Readonly<Record<'requests' | 'failures', number>> };
  }[];
}
const getLoadResult = (release: ReleaseRun): LoadResult => release.result as LoadResult;

/** Returns the time at which the canary first got a weight above 0, or Infinity if it never did. */
const findFirstShiftTime = ({ cluster }: Shop): number =>
  cluster.writes().find((call) => !call.dryRun && Number(findPatchedCanaryWeight(call) ?? 0) > 0)?.at ??
  Number.POSITIVE_INFINITY;

const limitChangeToCanary =
  (change: NonNullable<PodAppOptions['change']>): NonNullable<PodAppOptions['change']> =>
  (reply, request, pod) =>
    isServedByCanary(request) ? change(reply, request, pod) : reply;

const expectMetricRollback = (release: ReleaseRun, metric: string): void =>
  expect(release.outputs, release.stdout).toMatchObject({
    status: 'rolled-back',
    'reason-code': 'metric-failed',
    'failed-metric': metric,
  });

describe.concurrent('`load` without metrics', () => {
  test(
    '`load` promotes a good version that has no users, at the request rates in the guide',
    inShop({}, async (shop) => {
      const served = servePodApp(shop);
      const release = await shop.release({ ...LOAD_INPUTS, ...GUIDE_READ_INPUTS });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.findings).toEqual([]);
      expect(release.annotations).toEqual([]);
      const shiftTime = findFirstShiftTime(shop);
      const lastSeconds = served.filter(({ at }) => at > shiftTime - 8_000 && at <= shiftTime);
      const rates = [true, false].flatMap((canary) =>
        ['/api/orders', '/api/search?q=shoes'].map((path) =>
          Math.round(
            lastSeconds.filter((request) => isServedByCanary(request) === canary && request.path === path).length / 8,
          ),
        ),
      );
      expect(rates).toEqual([5, 10, 5, 10]);
      const lastStepEnd = Date.parse(release.result.steps.at(-1)?.endedAt ?? '');
      expect(Math.abs((served.at(-1)?.at ?? 0) - lastStepEnd)).toBeLessThan(1_000);
      expect(new Set(served.map(({ method, headers }) => `${method} ${headers['x-canary-rollout']}`))).toEqual(
        new Set(['GET load']),
      );
      expect(release.result.harm).toEqual({ canaryRequests: null, canaryFailures: null });
      expect(getLoadResult(release).load).toMatchObject([
        { request: 'GET /api/orders', errors: { canary: { failures: 0 } } },
        { request: 'GET /api/search', errors: { canary: { failures: 0 } } },
      ]);
      await expectCleanedUp(shop);
    }),
  );

  test.each([
    ['hang', 'load: errors'],
    ['notfound', 'load: errors'],
    ['bad50', 'load: errors'],
    ['empty', 'load: size'],
    ['slow400', 'load: latency'],
  ])('`load` rolls back a %s version on `%s` before any user reaches it', (behaviour, metric) =>
    inShop({ rps: 50 }, async (shop) => {
      servePodApp(shop);
      const release = await shop.release({ ...LOAD_INPUTS, image: buildImageWithBehaviour(behaviour) });

      expectMetricRollback(release, metric);
      expect(findFirstShiftTime(shop)).toBe(Number.POSITIVE_INFINITY);
      expect(new Set(shop.traffic.records.map(({ version, code }) => `${version} ${code}`))).toEqual(
        new Set(['1.4.1 200']),
      );
      expect(release.result.harm).toEqual({ canaryRequests: 0, canaryFailures: 0 });
      await expectCleanedUp(shop);
    })(),
  );

  test(
    '`load` rolls back a version that starts to hang at a later step',
    inShop({}, async (shop) => {
      const hangs = (at: number): boolean => at > findFirstShiftTime(shop) + 12_000;
      servePodApp(shop, {
        change: limitChangeToCanary((reply, { at }) => (hangs(at) ? { ...reply, afterMs: 1 / 0 } : reply)),
      });
      const release = await shop.release({ ...LOAD_INPUTS, interval: '20s' });

      expectMetricRollback(release, 'load: errors');
      expect(release.result.steps.at(-1)?.verdict).toBe('failed');
    }),
  );

  test(
    '`load` does not pass a canary on its fast responses while other requests still hang',
    inShop({}, async (shop) => {
      const hangs = (at: number): boolean => Math.floor(at / 1_000) % 4 === 0;
      servePodApp(shop, {
        change: limitChangeToCanary((reply, { at }) => (hangs(at) ? { ...reply, afterMs: 1 / 0 } : reply)),
      });
      const release = await shop.release({ ...LOAD_INPUTS, load: '{ path: /api/orders, within: 30s }' });

      expectMetricRollback(release, 'load: errors');
      expect(findFirstShiftTime(shop)).toBe(Number.POSITIVE_INFINITY);
    }),
  );

  test(
    '`load` runs in the first step of `route: selector`, and stops the switch to a bad version',
    inShop({ rps: 20, target: 'service/checkout' }, async (shop) => {
      servePodApp(shop);
      const inputs = { ...LOAD_INPUTS, route: 'selector', weights: '', interval: '2s', 'keep-stable': '2s' };

      expectMetricRollback(await shop.release({ ...inputs, image: buildImageWithBehaviour('hang') }), 'load: errors');
      expect(new Set(shop.traffic.records.map(({ version }) => version))).toEqual(new Set(['1.4.1']));
      const goodRelease = await shop.release(inputs);
      expectStatus(goodRelease, 'promoted', 'completed', 0);
      expect(goodRelease.stdout).not.toMatch(UNDER_LOAD);
    }),
  );

  test.each<[string, NonNullable<PodAppOptions['change']>]>([
    ['a body of half the size', limitChangeToCanary((reply) => ({ ...reply, body: reply.body.slice(1_000) }))],
    ['a body of ten times the size', limitChangeToCanary((reply) => ({ ...reply, body: reply.body.repeat(10) }))],
    [
      'a new endpoint that stable lacks',
      (reply, request) =>
        request.path === '/api/new' && !isServedByCanary(request) ? { ...reply, status: 404 } : reply,
    ],
  ])('`load` promotes a version with %s', (_what, change) =>
    inShop({}, async (shop) => {
      servePodApp(shop, { change });
      expectStatus(await shop.release({ ...LOAD_INPUTS, load: '/api/orders /api/new' }), 'promoted', 'completed', 0);
    })(),
  );

  test(
    '`load` never passes a request that fails on both stable and the canary',
    inShop({}, async (shop) => {
      servePodApp(shop, { change: (reply, { path }) => (path === '/api/typo' ? { ...reply, status: 401 } : reply) });
      const release = await shop.release({ ...LOAD_INPUTS, load: '/api/orders /api/typo', 'no-data-timeout': '10s' });

      expectStatus(release, 'rolled-back', 'metric-no-data', 1);
      expect(release.outputs['failed-metric']).toBe('load: errors');
      expectFinding(release, 'load-fails-on-stable', 'warning', '/api/typo', '401');
      expect(findFirstShiftTime(shop)).toBe(Number.POSITIVE_INFINITY);
    }),
  );

  test.each([
    { kind: 'status', code: 429, reason: 'TooManyRequests', message: 'by order of the test' },
    { kind: 'status', code: 503, reason: 'ServiceUnavailable', message: 'by order of the test' },
  ] as const)("`load` waits out the API server's own $kind $code, and does not blame the canary", (answer) =>
    inShop({}, async (shop) => {
      servePodApp(shop);
      const fault = { until: 0, hits: 0 };
      shop.cluster.faults.push({
        matches: ({ path }) => {
          if (!/\/pods\/checkout-canary-.*\/proxy/.test(path)) return false;
          fault.until ||= Date.now() + 20_000;
          fault.hits += Number(Date.now() < fault.until);
          return Date.now() < fault.until;
        },
        answer,
      });
      const release = await shop.release(LOAD_INPUTS);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(findFirstShiftTime(shop)).toBeGreaterThan(fault.until + 9_000);
      expect(fault.hits).toBeLessThanOrEqual(answer.code === 429 ? 21 : 101);
    })(),
  );

  test(
    '`load` ignores a deleted canary pod, and continues with its replacement',
    inShop({}, async (shop) => {
      const deletedPods = new Set<string>();
      const served = servePodApp(shop, { change: (reply, { pod }) => (deletedPods.has(pod) ? null : reply) });
      const run = startShopRelease(shop, { ...LOAD_INPUTS, interval: '30s' });
      await run.waitForLogLine(UNDER_LOAD);
      await shop.until('requests', () => served.filter(isServedByCanary).length > 10);
      const name = served.find(isServedByCanary)?.pod ?? '';
      deletedPods.add(name);
      await fetch(new URL(`/api/v1/namespaces/shop/pods/${name}`, shop.cluster.url), {
        method: 'DELETE',
        headers: { authorization: `Bearer ${shop.cluster.adminToken}` },
      });
      const release = await run.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      expect(getLoadResult(release).load?.[0]?.errors.canary.failures).toBe(0);
    }),
  );

  test(
    'with `route: replicas`, `load` starts at the first weight, reports that, and `promote` cannot skip it',
    inShop({}, async (shop) => {
      servePodApp(shop);
      const run = startShopRelease(shop, {
        ...LOAD_INPUTS,
        route: 'replicas',
        weights: '25',
        image: buildImageWithBehaviour('hang'),
      });
      await run.waitForLogLine(HOLDING_WEIGHT);
      await sendCommandByAnnotation(shop, 'promote');
      const release = await run.ended;

      expectMetricRollback(release, 'load: errors');
      expect(listFindingRuleIds(release)).toContain('load-after-first-user');
    }),
  );

  test(
    'a `load` failure is only a warning with `mode: dry-run`',
    inShop({}, async (shop) => {
      servePodApp(shop);
      const release = await shop.release({
        ...LOAD_INPUTS,
        mode: 'dry-run',
        image: buildImageWithBehaviour('notfound'),
      });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings.filter((text) => text.includes('load: errors'))).toHaveLength(1);
    }),
  );
});

describe.concurrent('`load` with writes and headers', () => {
  test(
    '`plan` sends no POST load, and requires the `pods/proxy` verb for that method',
    inShop({}, async (shop) => {
      const served = servePodApp(shop);
      const plan = await shop.release({ ...LOAD_INPUTS, ...GUIDE_WRITE_INPUTS, command: 'plan' });

      expectStatus(plan, 'planned', 'planned', 0);
      expect(served).toEqual([]);
      const permissions = parsePrintedPermissions(plan.summary);
      expect(permissions.filter(({ resource }) => resource === 'pods/proxy').map(({ verb }) => verb)).toEqual([
        'create',
      ]);
      const rules = permissions
        .filter(({ resource }) => resource !== 'pods/proxy')
        .map(({ group, resource, verb }) => ({ apiGroups: [group], resources: [resource], verbs: [verb] }));
      const kubeconfig = shop.cluster.kubeconfig(shop.cluster.token('octocat', rules));
      const rejected = await shop.release({ ...LOAD_INPUTS, ...GUIDE_WRITE_INPUTS, kubeconfig });
      expectRejected(shop, rejected, 'forbidden');
      expect(rejected.outputs['reason']).toContain('pods/proxy');
    }),
  );

  test(
    'does not save `load` headers or bodies, so `resume` needs those inputs again',
    inShop({}, async (shop) => {
      const served = servePodApp(shop);
      const paused = await shop.release({ ...LOAD_INPUTS, ...GUIDE_WRITE_INPUTS, until: '20' });

      expectStatus(paused, 'paused', 'paused', 0);
      expect(JSON.stringify(readSavedState(shop))).not.toMatch(new RegExp(`${API_KEY}|sku`));
      expect(paused.everything).not.toContain(API_KEY);
      expectStatus(await runCommandJob(shop, 'resume'), 'rejected', 'command-refused', 1);
      const before = served.length;
      expectStatus(await runCommandJob(shop, 'resume', GUIDE_WRITE_INPUTS), 'promoted', 'completed', 0);
      expect(served.length).toBeGreaterThan(before + 90);
      const requestFields = served.map(({ method, body, headers }) => [
        method,
        body,
        headers['content-type'],
        headers['x-api-key'],
      ]);
      expect(new Set(requestFields.map(String))).toEqual(new Set([`POST,{"sku":"test"},application/json,${API_KEY}`]));
    }),
  );

  test(
    '`resume` continues a GET-only `load` without repeating its inputs',
    inShop({}, async (shop) => {
      const state = { isBroken: false };
      servePodApp(shop, { change: limitChangeToCanary((reply) => (state.isBroken ? { ...reply, body: '' } : reply)) });
      expectStatus(await shop.release({ ...LOAD_INPUTS, until: '20' }), 'paused', 'paused', 0);
      state.isBroken = true;

      expectMetricRollback(await runCommandJob(shop, 'resume'), 'load: size');
    }),
  );
});

describe.concurrent('`load` and broken connections', () => {
  const createEveryThirdTrigger = (): (() => boolean) => {
    let count = 0;
    return () => ++count % 3 === 0;
  };

  test.each(['content-length', 'chunked'] as const)(
    'rolls back a canary that cuts off a third of its %s responses',
    (cutOff) =>
      inShop({}, async (shop) => {
        const isDue = createEveryThirdTrigger();
        servePodApp(shop, { change: limitChangeToCanary((reply) => (isDue() ? { ...reply, cutOff } : reply)) });

        expectMetricRollback(await shop.release(LOAD_INPUTS), 'load: errors');
        expect(findFirstShiftTime(shop)).toBe(Number.POSITIVE_INFINITY);
      })(),
  );

  test.each([{ 'Content-Length': '200' }, {}])(
    'counts a truncated `load-url` response as an error, with headers %j',
    (framing) =>
      inShop({}, async (shop) => {
        const isDue = createEveryThirdTrigger();
        const server = await startTestHttpServer(({ headers }, response) => {
          response.writeHead(200, framing);
          response.write('x');
          if (headers['x-canary'] === 'always' && isDue()) setTimeout(() => response.destroy(), 1);
          else response.end('x'.repeat(199));
        });
        onTestFinished(server.close);

        expectMetricRollback(
          await shop.release({ ...LOAD_INPUTS, ...GUIDE_URL_INPUTS, 'load-headers': '', 'load-url': server.origin }),
          'load: errors',
        );
      })(),
  );

  test.each<[string, (path: string, nth: number) => boolean, number]>([
    ['every request for 300ms', () => true, 300],
    ['every request for 8s', () => true, 8_000],
    ['every proxied request for 20s', (path) => path.includes('/proxy'), 20_000],
    ['every third proxied request for a minute', (path, nth) => path.includes('/proxy') && nth % 3 === 0, 60_000],
  ])('does not blame a slower canary for an API server that resets %s', (_what, isHit, forMs) =>
    inShop({}, async (shop) => {
      servePodApp(shop, { change: limitChangeToCanary((reply) => ({ ...reply, afterMs: 80 })) });
      const run = startShopRelease(shop, LOAD_INPUTS);
      await run.waitForLogLine(UNDER_LOAD);
      await waitMs(3_450);
      const fault = { until: Date.now() + forMs, seen: 0, hits: 0 };
      const matches = ({ path }: { readonly path: string }): boolean => {
        const isReset = Date.now() < fault.until && isHit(path, ++fault.seen);
        fault.hits += Number(isReset);
        return isReset;
      };
      shop.cluster.faults.push({ matches, answer: { kind: 'reset' } });

      expectStatus(await run.ended, 'promoted', 'completed', 0);
      expect(fault.hits).toBeGreaterThan(1);
    })(),
  );

  test(
    "rolls back for lack of data if the API server fails only the canary's `load` requests",
    inShop({}, async (shop) => {
      servePodApp(shop);
      const isDue = createEveryThirdTrigger();
      shop.cluster.faults.push({
        matches: ({ path }) => /\/pods\/checkout-canary-.*\/proxy/.test(path) && isDue(),
        answer: { kind: 'status', code: 500, reason: 'InternalError', message: 'by order of the test' },
      });
      const release = await shop.release(LOAD_INPUTS, LONG_TIMEOUT);

      expectStatus(release, 'rolled-back', 'metric-no-data', 1);
      expect(release.outputs['reason']).toMatch(/only the canary's requests.*by order of the test/);
      expect(findFirstShiftTime(shop)).toBe(Number.POSITIVE_INFINITY);
    }),
  );
});

test.each([
  ['/api/orders', ['load-redirected']],
  ['{ path: /api/orders, status: 302 }', []],
  ['{ path: /api/orders, status: 200 }', ['load-fails-on-stable']],
])('`plan` with `load: %s`, which stable redirects, reports %j', (load, rules) =>
  inShop({}, async (shop) => {
    servePodApp(shop, { change: (reply) => ({ ...reply, status: 302, body: '' }) });

    expect(listFindingRuleIds(await shop.release({ ...LOAD_INPUTS, command: 'plan', load }))).toEqual(rules);
  })(),
);

test('rejects `rate: 0` with a single error', async () => {
  expect(listFindingRuleIds(await runActionWithoutCluster({ load: '- { path: /, rate: 0 }', interval: '1m' }))).toEqual(
    ['invalid-type'],
  );
});

test.each([
  ['promoted', 'orders'],
  ['rolled-back', ''],
])('`load-url` reaches the canary through the preview header: %s', (status, body) =>
  inShop({}, async (shop) => {
    const tokens = new Set<unknown>();
    const origin = await startMockServerForTest(({ headers }) => {
      tokens.add(headers['authorization']);
      return [200, headers['x-canary'] === 'always' ? body : 'orders'];
    });
    const headers = { 'load-headers': `Authorization: Bearer ${API_KEY}` };
    const release = await shop.release({ ...LOAD_INPUTS, ...GUIDE_URL_INPUTS, ...headers, 'load-url': origin });

    expect(release.outputs['status'], release.stdout).toBe(status);
    expect(tokens).toEqual(new Set([`Bearer ${API_KEY}`]));
    expect(shop.cluster.calls.filter(({ resource }) => resource === 'pods/proxy')).toEqual([]);
  })(),
);

describe.concurrent('`load` together with metrics', () => {
  const METRICS = { Prometheus: { metrics: ERRORS_METRIC, scrape: 'off' }, 'a preset': { metrics: '- preset: http' } };
  const cases = Object.entries(METRICS).flatMap(([what, inputs]) =>
    [true, false].map((isCounted) => ({ what, inputs, isCounted })),
  );

  test.each(cases)(
    '$what does not count `load` requests as users (app counts them: $isCounted)',
    ({ inputs, isCounted }) =>
      inShop({ rps: 20, prometheus: { scrapeIntervalMs: 2_000 } }, async (shop) => {
        const served = servePodApp(shop, { isCounted });
        const load = '- { path: /api/orders, rate: 20 }';
        const release = await shop.release({ load, weights: '20, 50', interval: '30s', ...inputs });

        expectStatus(release, 'promoted', 'completed', 0);
        const userRequestCount = shop.traffic.records.filter(
          ({ service }) => service === 'shop/checkout-canary',
        ).length;
        expect(served.filter(isServedByCanary).length).toBeGreaterThan(2 * userRequestCount);
        expect(release.result.harm.canaryRequests).toBeLessThanOrEqual(userRequestCount);
        expect(release.result.harm.canaryRequests).toBeGreaterThan(0.8 * userRequestCount);
        for (const { weight, observedShare } of release.result.steps)
          expect(Math.abs((observedShare ?? 0) - weight)).toBeLessThan(8);
      })(),
  );

  test(
    '`load` requests do not count towards `min-requests`',
    inShop({ prometheus: { scrapeIntervalMs: 2_000 } }, async (shop) => {
      const stop = shop.traffic.start({ rps: 50, target: 'httproute/checkout' });
      await shop.measured();
      stop();
      servePodApp(shop);
      const inputs = { load: '/api/orders', interval: '10s', 'min-requests': '10', 'no-data-timeout': '20s' };

      expectStatus(await shop.release({ ...inputs, metrics: ERRORS_METRIC }), 'rolled-back', 'metric-no-data', 1);
    }),
  );

  test(
    '`plan` suggests a working `load` snippet when there is too little traffic',
    inShop({ prometheus: { scrapeIntervalMs: 5_000 } }, async (shop) => {
      const stop = shop.traffic.start({ rps: 10, target: 'httproute/checkout' });
      await shop.until('users', () => shop.traffic.records.length > 20);
      stop();
      await new Promise((resolve) => setTimeout(resolve, 16 * 60_000));
      shop.cluster.podPages.unshift((_pod, _port, path) => (path === '/' ? 'home' : null));
      const plan = await shop.release({ command: 'plan', metrics: ERRORS_METRIC });

      expectFinding(plan, 'metrics-low-traffic', 'warning');
      const [snippet = ''] = /^ *load: \|\n[^`]+/m.exec(plan.summary) ?? [];
      const { load } = parse(snippet) as { load: string };
      const release = await shop.release({ load, metrics: `${ERRORS_METRIC}  on-no-data: ignore\n` });
      expectStatus(release, 'promoted', 'completed', 0);
      expect(getLoadResult(release).load?.[0]?.errors.canary.requests).toBeGreaterThanOrEqual(50);
    }),
  );
});

describe.concurrent('a run that is interrupted under load, before the first weight', () => {
  const killRunnerUnderLoad = async (shop: Shop, inputs: StepInputs): Promise<void> => {
    const run = startShopRelease(shop, inputs);
    await shop.until('the saved stage', () => readSavedState(shop)?.stage.name === 'load', 60_000);
    expect((await run.die()).signal).toBe('SIGKILL');
  };

  test.each([
    [GOOD_IMAGE, 'promoted', GOOD_IMAGE],
    [buildImageWithBehaviour('notfound'), 'rolled-back', STABLE_IMAGE],
  ])(
    'after a runner dies under load, the next run analyses %s again: %s',
    (image, status, stable) =>
      inShop({ rps: 20 }, async (shop) => {
        servePodApp(shop);
        await killRunnerUnderLoad(shop, { ...LOAD_INPUTS, image });
        const next = await shop.release({ ...LOAD_INPUTS, image });

        expect(next.outputs['status'], next.stdout).toBe(status);
        expect(readShopStableImage(shop)).toBe(stable);
        expect(Number.isFinite(findFirstShiftTime(shop))).toBe(status === 'promoted');
        expect(shop.traffic.report().lostBy).toEqual({});
        await expectCleanedUp(shop);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test(
    'a sweep rolls back a run that died under load, and sends no load itself',
    inShop({ rps: 20 }, async (shop) => {
      const served = servePodApp(shop);
      await killRunnerUnderLoad(shop, LOAD_INPUTS);
      const before = Date.now();
      const sweep = await runCommandJob(shop, 'sweep', { deployment: '' });

      expect(getRolloutEntries(sweep), sweep.stdout).toMatchObject([{ phase: 'rolled-back' }]);
      expect(served.filter(({ at }) => at > before + 1_000)).toEqual([]);
      await expectCleanedUp(shop);
    }),
    DEAD_RUN_TIMEOUT_MS,
  );

  test(
    'a cancellation stops the load and cleans up',
    inShop({ rps: 20, post: true }, async (shop) => {
      const served = servePodApp(shop);
      const run = startShopRelease(shop, { ...LOAD_INPUTS, image: buildImageWithBehaviour('hang') });
      await shop.until('requests', () => served.filter(isServedByCanary).length > 5, 60_000);
      const before = Date.now();

      expectStatus(await run.cancel(), 'aborted', 'cancelled', 1);
      expect(served.filter(({ at }) => at > before + 1_000)).toEqual([]);
      await expectCleanedUp(shop);
    }),
  );
});
