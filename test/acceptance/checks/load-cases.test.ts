import { describe, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { parsePrintedPermissions } from '../../e2e/harness/roles.ts';
import { startTestHttpServer } from '../../isolated/http/server.ts';
import { servePodApp } from '../../sandbox/pod-app.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding, listFindingRuleIds } from '../harness/findings.ts';
import { LONG_TIMEOUT, waitMs } from '../harness/lifecycle.ts';
import {
  API_KEY,
  buildImageWithBehaviour,
  DEAD_RUN_TIMEOUT_MS,
  expectMetricRollback,
  findFirstShiftTime,
  GUIDE_URL_INPUTS,
  GUIDE_WRITE_INPUTS,
  getLoadResult,
  isServedByCanary,
  LOAD_INPUTS,
  limitChangeToCanary,
  UNDER_LOAD,
} from '../harness/load-support.ts';
import {
  expectStatus,
  getRolloutEntries,
  readSavedState,
  readShopStableImage,
  runCommandJob,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { startMockServerForTest } from '../harness/serve.ts';
import {
  expectCleanedUp,
  expectRejected,
  GOOD_IMAGE,
  inShop,
  type Shop,
  STABLE_IMAGE,
  type StepInputs,
} from '../harness/shop.ts';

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
    "`resume` on a slow API server does not warn that the canary's pods are not ready",
    inShop({}, async (shop) => {
      servePodApp(shop);
      expectStatus(await shop.release({ ...LOAD_INPUTS, until: '20' }), 'paused', 'paused', 0);
      const matches = ({ path }: { readonly path: string }): boolean => path.endsWith('/checkout-canary');
      shop.cluster.faults.push({ matches, answer: { kind: 'silence' }, times: 1 });
      const resume = await runCommandJob(shop, 'resume');

      expectStatus(resume, 'promoted', 'completed', 0);
      expect(resume.stdout).not.toContain('Could not analyse `load`');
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
    ['every proxied request for 20s', (path) => path.includes('/proxy'), 20_000],
    ['every third proxied request for a minute', (path, nth) => path.includes('/proxy') && nth % 3 === 0, 60_000],
  ])('does not blame a slower canary for an API server that resets %s', (_what, isHit, forMs) =>
    inShop({}, async (shop) => {
      servePodApp(shop, { change: limitChangeToCanary((reply) => ({ ...reply, afterMs: 80 })) });
      shop.skipAuditCheck('harm', 'the team asked for it');
      const run = startShopRelease(shop, { ...LOAD_INPUTS, load: '- { path: /api/orders, latency: false }' });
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

test.each([
  ['header user-agent regex qa/\\d+', 'user-agent', 'qa/0'],
  ['header cookie regex .*plan=(beta|staff)', 'cookie', 'theme=dark; plan=beta'],
])('`load-url` sends a value that matches `%s`', (preview, name, value) =>
  inShop({}, async (shop) => {
    const origin = await startMockServerForTest(({ headers }) => [200, headers[name] === value ? '' : 'orders']);
    const inputs = { preview, 'load-headers': 'Cookie: theme=dark', 'load-url': origin };
    const release = await shop.release({ ...LOAD_INPUTS, ...GUIDE_URL_INPUTS, ...inputs });

    expect(release.outputs['status'], release.stdout).toBe('rolled-back');
  })(),
);

describe.concurrent('`load` together with metrics', () => {
  test.each([
    { what: 'Prometheus', inputs: { metrics: ERRORS_METRIC, scrape: 'off' }, isCounted: true },
    { what: 'a preset', inputs: { metrics: '- preset: http' }, isCounted: true },
    { what: 'a preset', inputs: { metrics: '- preset: http' }, isCounted: false },
  ])('$what does not count `load` requests as users (app counts them: $isCounted)', ({ inputs, isCounted }) =>
    inShop({ rps: 20, prometheus: { scrapeIntervalMs: 2_000 } }, async (shop) => {
      const served = servePodApp(shop, { isCounted });
      const load = '- { path: /api/orders, rate: 20 }';
      const release = await shop.release({ load, weights: '20', interval: '30s', ...inputs });

      expectStatus(release, 'promoted', 'completed', 0);
      const userRequestCount = shop.traffic.records.filter(({ service }) => service === 'shop/checkout-canary').length;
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
