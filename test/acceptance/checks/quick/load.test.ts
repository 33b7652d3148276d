import { expect, test } from 'vitest';
import { servePodApp } from '../../../sandbox/pod-app.ts';
import {
  buildImageWithBehaviour,
  expectMetricRollback,
  findFirstShiftTime,
  GUIDE_READ_INPUTS,
  getLoadResult,
  isServedByCanary,
  LOAD_INPUTS,
} from '../../harness/load-support.ts';
import { expectStatus } from '../../harness/rollout-control.ts';
import { expectCleanedUp, inShop } from '../../harness/shop.ts';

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
  '`load` rolls back a version that takes 120 ms instead of 40 ms, and shows both means without unfolding',
  inShop({}, async (shop) => {
    servePodApp(shop, { change: (reply, request) => ({ ...reply, afterMs: isServedByCanary(request) ? 120 : 40 }) });
    const release = await shop.release({ ...LOAD_INPUTS, interval: '60s' }, { timeoutMs: 600_000 });

    expectMetricRollback(release, 'load: latency');
    expect(findFirstShiftTime(shop)).toBe(Number.POSITIVE_INFINITY);
    expect(release.summary.split('<details>')[0]).toMatch(/Latency under load, mean: canary 12\d ms, stable 4\d ms/);
  }),
);
