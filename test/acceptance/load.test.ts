import { describe, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { rightsIn } from '../e2e/harness/roles.ts';
import { type AppOptions, type Served, serveApp } from '../sandbox/pod-app.ts';
import { blocksOn } from '../sandbox/runner/workflow.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { startServer } from '../unit/system/http/server.ts';
import { expectFinding, rulesIn } from './findings.ts';
import { LONG, pass } from './lifecycle.ts';
import { HOLDING } from './log-lines.ts';
import { serve } from './serve.ts';
import {
  canaryWeight,
  expectClean,
  expectRejected,
  GOOD,
  type Inputs,
  inShop,
  type Release,
  releaseWithoutCluster,
  type Shop,
  STABLE,
} from './shop.ts';
import { annotate, begin, entriesOf, expectStatus, give, imageOfStable, stateOf } from './steering.ts';

const KEY = 'load-key-7f3c91d2e8';
const UNDER_LOAD = /Analysing the canary under load/;
/** The lease of a dead run is watched for its whole 30 s. */
const DEAD_MS = 180_000;

const [READS = {}, WRITES = {}, PUBLIC = {}] = blocksOn<{ with: Inputs }>('guides/load-testing.md').map((block) =>
  Object.fromEntries(Object.entries(block.with).map(([name, text]) => [name, text.replace(/\$\{\{.*\}\}/, KEY)])),
);
const LOAD: Inputs = { load: '/api/orders', prometheus: '', weights: '20, 50', interval: '10s' };

const tagged = (word: string): string => `registry.example/checkout:2.0.0-${word}`;
const isCanary = ({ pod }: Served): boolean => pod.startsWith('checkout-canary-');

interface WithLoad {
  readonly load?: readonly {
    readonly errors: { readonly canary: Readonly<Record<'requests' | 'failures', number>> };
  }[];
}
const resultOf = (release: Release): WithLoad => release.result as WithLoad;

/** When the canary first got a weight; Infinity: never. */
const firstWeightAt = ({ cluster }: Shop): number =>
  cluster.writes().find((call) => !call.dryRun && Number(canaryWeight(call) ?? 0) > 0)?.at ?? Number.POSITIVE_INFINITY;

const onCanary =
  (change: NonNullable<AppOptions['change']>): NonNullable<AppOptions['change']> =>
  (reply, request, pod) =>
    isCanary(request) ? change(reply, request, pod) : reply;

const expectFailed = (release: Release, metric: string): void =>
  expect(release.outputs, release.stdout).toMatchObject({
    status: 'rolled-back',
    'reason-code': 'metric-failed',
    'failed-metric': metric,
  });

describe.concurrent('`load` without metrics', () => {
  test(
    'promotes a good version that has no users, at the rates of the guide',
    inShop({}, async (shop) => {
      const served = serveApp(shop);
      const release = await shop.release({ ...LOAD, ...READS });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.findings).toEqual([]);
      expect(release.annotations).toEqual([]);
      const shifted = firstWeightAt(shop);
      const lastSeconds = served.filter(({ at }) => at > shifted - 8_000 && at <= shifted);
      const rates = [true, false].flatMap((canary) =>
        ['/api/orders', '/api/search?q=shoes'].map((path) =>
          Math.round(lastSeconds.filter((one) => isCanary(one) === canary && one.path === path).length / 8),
        ),
      );
      expect(rates).toEqual([5, 10, 5, 10]);
      const lastStepEnd = Date.parse(release.result.steps.at(-1)?.endedAt ?? '');
      expect(Math.abs((served.at(-1)?.at ?? 0) - lastStepEnd)).toBeLessThan(1_000);
      expect(new Set(served.map(({ method, headers }) => `${method} ${headers['x-canary-rollout']}`))).toEqual(
        new Set(['GET load']),
      );
      expect(release.result.harm).toEqual({ canaryRequests: null, canaryFailures: null });
      expect(resultOf(release).load).toMatchObject([
        { request: 'GET /api/orders', errors: { canary: { failures: 0 } } },
        { request: 'GET /api/search', errors: { canary: { failures: 0 } } },
      ]);
      await expectClean(shop);
    }),
  );

  test.each([
    ['hang', 'load: errors'],
    ['notfound', 'load: errors'],
    ['bad50', 'load: errors'],
    ['empty', 'load: size'],
    ['slow400', 'load: latency'],
  ])('rolls back %s as `%s` before any user reaches it', (word, metric) =>
    inShop({ rps: 50 }, async (shop) => {
      serveApp(shop);
      const release = await shop.release({ ...LOAD, image: tagged(word) });

      expectFailed(release, metric);
      expect(firstWeightAt(shop)).toBe(Number.POSITIVE_INFINITY);
      expect(new Set(shop.traffic.records.map(({ version, code }) => `${version} ${code}`))).toEqual(
        new Set(['1.4.1 200']),
      );
      expect(release.result.harm).toEqual({ canaryRequests: 0, canaryFailures: 0 });
      await expectClean(shop);
    })(),
  );

  test(
    'rolls back a version that begins to hang at a later step',
    inShop({}, async (shop) => {
      const hangs = (at: number): boolean => at > firstWeightAt(shop) + 12_000;
      serveApp(shop, { change: onCanary((reply, { at }) => (hangs(at) ? { ...reply, afterMs: 1 / 0 } : reply)) });
      const release = await shop.release({ ...LOAD, interval: '20s' });

      expectFailed(release, 'load: errors');
      expect(release.result.steps.at(-1)?.verdict).toBe('failed');
    }),
  );

  test(
    'does not pass on the quick responses while others still hang',
    inShop({}, async (shop) => {
      const hangs = (at: number): boolean => Math.floor(at / 1_000) % 4 === 0;
      serveApp(shop, { change: onCanary((reply, { at }) => (hangs(at) ? { ...reply, afterMs: 1 / 0 } : reply)) });
      const release = await shop.release({ ...LOAD, load: '{ path: /api/orders, within: 30s }' });

      expectFailed(release, 'load: errors');
      expect(firstWeightAt(shop)).toBe(Number.POSITIVE_INFINITY);
    }),
  );

  test(
    'uses the first step of `route: selector`, and keeps the switch from a bad version',
    inShop({ rps: 20, target: 'service/checkout' }, async (shop) => {
      serveApp(shop);
      const inputs = { ...LOAD, route: 'selector', weights: '', interval: '2s', 'keep-stable': '2s' };

      expectFailed(await shop.release({ ...inputs, image: tagged('hang') }), 'load: errors');
      expect(new Set(shop.traffic.records.map(({ version }) => version))).toEqual(new Set(['1.4.1']));
      const good = await shop.release(inputs);
      expectStatus(good, 'promoted', 'completed', 0);
      expect(good.stdout).not.toMatch(UNDER_LOAD);
    }),
  );

  test.each<[string, NonNullable<AppOptions['change']>]>([
    ['a body of half the size', onCanary((reply) => ({ ...reply, body: reply.body.slice(1_000) }))],
    ['a body of ten times the size', onCanary((reply) => ({ ...reply, body: reply.body.repeat(10) }))],
    [
      'a new endpoint that stable lacks',
      (reply, one) => (one.path === '/api/new' && !isCanary(one) ? { ...reply, status: 404 } : reply),
    ],
  ])('promotes a version with %s', (_what, change) =>
    inShop({}, async (shop) => {
      serveApp(shop, { change });
      expectStatus(await shop.release({ ...LOAD, load: '/api/orders /api/new' }), 'promoted', 'completed', 0);
    })(),
  );

  test(
    'never passes a request that both versions fail',
    inShop({}, async (shop) => {
      serveApp(shop, { change: (reply, { path }) => (path === '/api/typo' ? { ...reply, status: 401 } : reply) });
      const release = await shop.release({ ...LOAD, load: '/api/orders /api/typo', 'no-data-timeout': '10s' });

      expectStatus(release, 'rolled-back', 'metric-no-data', 1);
      expect(release.outputs['failed-metric']).toBe('load: errors');
      expectFinding(release, 'load-fails-on-stable', 'warning', '/api/typo', '401');
      expect(firstWeightAt(shop)).toBe(Number.POSITIVE_INFINITY);
    }),
  );

  test.each([
    { kind: 'status', code: 429, reason: 'TooManyRequests', message: 'by order of the test' },
    { kind: 'status', code: 503, reason: 'ServiceUnavailable', message: 'by order of the test' },
  ] as const)("waits out the API server's own $kind $code, which says nothing about the canary", (answer) =>
    inShop({}, async (shop) => {
      serveApp(shop);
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
      const release = await shop.release(LOAD);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(firstWeightAt(shop)).toBeGreaterThan(fault.until + 9_000);
      expect(fault.hits).toBeLessThanOrEqual(answer.code === 429 ? 21 : 101);
    })(),
  );

  test(
    'ignores a canary pod that is deleted, and goes on with its successor',
    inShop({}, async (shop) => {
      const gone = new Set<string>();
      const served = serveApp(shop, { change: (reply, { pod }) => (gone.has(pod) ? null : reply) });
      const run = begin(shop, { ...LOAD, interval: '30s' });
      await run.said(UNDER_LOAD);
      await shop.until('requests', () => served.filter(isCanary).length > 10);
      const name = served.find(isCanary)?.pod ?? '';
      gone.add(name);
      await fetch(new URL(`/api/v1/namespaces/shop/pods/${name}`, shop.cluster.url), {
        method: 'DELETE',
        headers: { authorization: `Bearer ${shop.cluster.adminToken}` },
      });
      const release = await run.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      expect(resultOf(release).load?.[0]?.errors.canary.failures).toBe(0);
    }),
  );

  test(
    'analyses from the first weight with `route: replicas`, says so, and is not skipped by `promote`',
    inShop({}, async (shop) => {
      serveApp(shop);
      const run = begin(shop, { ...LOAD, route: 'replicas', weights: '25', image: tagged('hang') });
      await run.said(HOLDING);
      await annotate(shop, 'promote');
      const release = await run.ended;

      expectFailed(release, 'load: errors');
      expect(rulesIn(release)).toContain('load-after-first-user');
    }),
  );

  test(
    'only reports with `mode: dry-run`',
    inShop({}, async (shop) => {
      serveApp(shop);
      const release = await shop.release({ ...LOAD, mode: 'dry-run', image: tagged('notfound') });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings.filter((text) => text.includes('load: errors'))).toHaveLength(1);
    }),
  );
});

describe.concurrent('`load` with writes and headers', () => {
  test(
    'is not sent by a plan, which asks for the verbs of its methods',
    inShop({}, async (shop) => {
      const served = serveApp(shop);
      const plan = await shop.release({ ...LOAD, ...WRITES, command: 'plan' });

      expectStatus(plan, 'planned', 'planned', 0);
      expect(served).toEqual([]);
      const rights = rightsIn(plan.summary);
      expect(rights.filter(({ resource }) => resource === 'pods/proxy').map(({ verb }) => verb)).toEqual(['create']);
      const rules = rights
        .filter(({ resource }) => resource !== 'pods/proxy')
        .map(({ group, resource, verb }) => ({ apiGroups: [group], resources: [resource], verbs: [verb] }));
      const kubeconfig = shop.cluster.kubeconfig(shop.cluster.token('octocat', rules));
      const refused = await shop.release({ ...LOAD, ...WRITES, kubeconfig });
      expectRejected(shop, refused, 'forbidden');
      expect(refused.outputs['reason']).toContain('pods/proxy');
    }),
  );

  test(
    'saves neither headers nor bodies, so `resume` needs the inputs again',
    inShop({}, async (shop) => {
      const served = serveApp(shop);
      const paused = await shop.release({ ...LOAD, ...WRITES, until: '20' });

      expectStatus(paused, 'paused', 'paused', 0);
      expect(JSON.stringify(stateOf(shop))).not.toMatch(new RegExp(`${KEY}|sku`));
      expect(paused.everything).not.toContain(KEY);
      expectStatus(await give(shop, 'resume'), 'rejected', 'command-refused', 1);
      const before = served.length;
      expectStatus(await give(shop, 'resume', WRITES), 'promoted', 'completed', 0);
      expect(served.length).toBeGreaterThan(before + 90);
      const seen = served.map(({ method, body, headers }) => [
        method,
        body,
        headers['content-type'],
        headers['x-api-key'],
      ]);
      expect(new Set(seen.map(String))).toEqual(new Set([`POST,{"sku":"test"},application/json,${KEY}`]));
    }),
  );

  test(
    'goes on in a `resume` job without inputs when it has only GET requests',
    inShop({}, async (shop) => {
      const state = { isBroken: false };
      serveApp(shop, { change: onCanary((reply) => (state.isBroken ? { ...reply, body: '' } : reply)) });
      expectStatus(await shop.release({ ...LOAD, until: '20' }), 'paused', 'paused', 0);
      state.isBroken = true;

      expectFailed(await give(shop, 'resume'), 'load: size');
    }),
  );
});

describe.concurrent('`load` and broken connections', () => {
  const everyThird = (): (() => boolean) => {
    let count = 0;
    return () => ++count % 3 === 0;
  };

  test.each(['content-length', 'chunked'] as const)(
    'rolls back a canary that cuts off a third of its %s responses',
    (cutOff) =>
      inShop({}, async (shop) => {
        const isDue = everyThird();
        serveApp(shop, { change: onCanary((reply) => (isDue() ? { ...reply, cutOff } : reply)) });

        expectFailed(await shop.release(LOAD), 'load: errors');
        expect(firstWeightAt(shop)).toBe(Number.POSITIVE_INFINITY);
      })(),
  );

  test.each([{ 'Content-Length': '200' }, {}])('counts a response of `load-url` that is cut off, with %j', (framing) =>
    inShop({}, async (shop) => {
      const isDue = everyThird();
      const server = await startServer(({ headers }, response) => {
        response.writeHead(200, framing);
        response.write('x');
        if (headers['x-canary'] === 'always' && isDue()) setTimeout(() => response.destroy(), 1);
        else response.end('x'.repeat(199));
      });
      onTestFinished(server.close);

      expectFailed(
        await shop.release({ ...LOAD, ...PUBLIC, 'load-headers': '', 'load-url': server.origin }),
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
      serveApp(shop, { change: onCanary((reply) => ({ ...reply, afterMs: 80 })) });
      const run = begin(shop, LOAD);
      await run.said(UNDER_LOAD);
      await pass(3_450);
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
    'does not pass a canary while only its requests go missing, and says so',
    inShop({}, async (shop) => {
      serveApp(shop);
      const isDue = everyThird();
      shop.cluster.faults.push({
        matches: ({ path }) => /\/pods\/checkout-canary-.*\/proxy/.test(path) && isDue(),
        answer: { kind: 'status', code: 500, reason: 'InternalError', message: 'by order of the test' },
      });
      const release = await shop.release(LOAD, LONG);

      expectStatus(release, 'rolled-back', 'metric-no-data', 1);
      expect(release.outputs['reason']).toMatch(/only the canary's requests.*by order of the test/);
      expect(firstWeightAt(shop)).toBe(Number.POSITIVE_INFINITY);
    }),
  );
});

test.each([
  ['/api/orders', ['load-redirected']],
  ['{ path: /api/orders, status: 302 }', []],
  ['{ path: /api/orders, status: 200 }', ['load-fails-on-stable']],
])('a plan with `load: %s`, which stable redirects, reports %j', (load, rules) =>
  inShop({}, async (shop) => {
    serveApp(shop, { change: (reply) => ({ ...reply, status: 302, body: '' }) });

    expect(rulesIn(await shop.release({ ...LOAD, command: 'plan', load }))).toEqual(rules);
  })(),
);

test('`rate: 0` is rejected with one error', async () => {
  expect(rulesIn(await releaseWithoutCluster({ load: '- { path: /, rate: 0 }', interval: '1m' }))).toEqual([
    'invalid-type',
  ]);
});

test.each([
  ['promoted', 'orders'],
  ['rolled-back', ''],
])('`load-url` tells the versions apart by the preview header: %s', (status, body) =>
  inShop({}, async (shop) => {
    const tokens = new Set<unknown>();
    const origin = await serve(({ headers }) => {
      tokens.add(headers['authorization']);
      return [200, headers['x-canary'] === 'always' ? body : 'orders'];
    });
    const headers = { 'load-headers': `Authorization: Bearer ${KEY}` };
    const release = await shop.release({ ...LOAD, ...PUBLIC, ...headers, 'load-url': origin });

    expect(release.outputs['status'], release.stdout).toBe(status);
    expect(tokens).toEqual(new Set([`Bearer ${KEY}`]));
    expect(shop.cluster.calls.filter(({ resource }) => resource === 'pods/proxy')).toEqual([]);
  })(),
);

describe.concurrent('`load` beside metrics', () => {
  const METRICS = { Prometheus: { metrics: ERRORS_METRIC, scrape: 'off' }, 'a preset': { metrics: '- preset: http' } };
  const cases = Object.entries(METRICS).flatMap(([what, inputs]) =>
    [true, false].map((isCounted) => ({ what, inputs, isCounted })),
  );

  test.each(cases)('is not counted as users by $what (in the counters: $isCounted)', ({ inputs, isCounted }) =>
    inShop({ rps: 20, prometheus: { scrapeIntervalMs: 2_000 } }, async (shop) => {
      const served = serveApp(shop, { isCounted });
      const load = '- { path: /api/orders, rate: 20 }';
      const release = await shop.release({ load, weights: '20, 50', interval: '30s', ...inputs });

      expectStatus(release, 'promoted', 'completed', 0);
      const users = shop.traffic.records.filter(({ service }) => service === 'shop/checkout-canary').length;
      expect(served.filter(isCanary).length).toBeGreaterThan(2 * users);
      expect(release.result.harm.canaryRequests).toBeLessThanOrEqual(users);
      expect(release.result.harm.canaryRequests).toBeGreaterThan(0.8 * users);
      for (const { weight, observedShare } of release.result.steps)
        expect(Math.abs((observedShare ?? 0) - weight)).toBeLessThan(8);
    })(),
  );

  test(
    'does not satisfy `min-requests`',
    inShop({ prometheus: { scrapeIntervalMs: 2_000 } }, async (shop) => {
      const stop = shop.traffic.start({ rps: 50, target: 'httproute/checkout' });
      await shop.measured();
      stop();
      serveApp(shop);
      const inputs = { load: '/api/orders', interval: '10s', 'min-requests': '10', 'no-data-timeout': '20s' };

      expectStatus(await shop.release({ ...inputs, metrics: ERRORS_METRIC }), 'rolled-back', 'metric-no-data', 1);
    }),
  );

  test(
    'is what a plan with too little traffic prints, and those lines work',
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
      expect(resultOf(release).load?.[0]?.errors.canary.requests).toBeGreaterThanOrEqual(50);
    }),
  );
});

describe.concurrent('a runner that dies under load, before the first weight', () => {
  const dies = async (shop: Shop, inputs: Inputs): Promise<void> => {
    const run = begin(shop, inputs);
    await shop.until('the saved stage', () => stateOf(shop)?.stage.name === 'load', 60_000);
    expect((await run.die()).signal).toBe('SIGKILL');
  };

  test.each([
    [GOOD, 'promoted', GOOD],
    [tagged('notfound'), 'rolled-back', STABLE],
  ])(
    'leaves %s to the next run, which analyses it: %s',
    (image, status, stable) =>
      inShop({ rps: 20 }, async (shop) => {
        serveApp(shop);
        await dies(shop, { ...LOAD, image });
        const next = await shop.release({ ...LOAD, image });

        expect(next.outputs['status'], next.stdout).toBe(status);
        expect(imageOfStable(shop)).toBe(stable);
        expect(Number.isFinite(firstWeightAt(shop))).toBe(status === 'promoted');
        expect(shop.traffic.report().lostBy).toEqual({});
        await expectClean(shop);
      })(),
    DEAD_MS,
  );

  test(
    'is rolled back by a sweep, which sends nothing',
    inShop({ rps: 20 }, async (shop) => {
      const served = serveApp(shop);
      await dies(shop, LOAD);
      const before = Date.now();
      const swept = await give(shop, 'sweep', { deployment: '' });

      expect(entriesOf(swept), swept.stdout).toMatchObject([{ phase: 'rolled-back' }]);
      expect(served.filter(({ at }) => at > before + 1_000)).toEqual([]);
      await expectClean(shop);
    }),
    DEAD_MS,
  );

  test(
    'or is cancelled, stops sending and leaves nothing',
    inShop({ rps: 20, post: true }, async (shop) => {
      const served = serveApp(shop);
      const run = begin(shop, { ...LOAD, image: tagged('hang') });
      await shop.until('requests', () => served.filter(isCanary).length > 5, 60_000);
      const before = Date.now();

      expectStatus(await run.cancel(), 'aborted', 'cancelled', 1);
      expect(served.filter(({ at }) => at > before + 1_000)).toEqual([]);
      await expectClean(shop);
    }),
  );
});
