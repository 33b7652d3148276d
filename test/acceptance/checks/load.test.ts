import { describe, expect, test } from 'vitest';
import { type PodAppOptions, servePodApp } from '../../sandbox/pod-app.ts';
import { expectFinding, listFindingRuleIds } from '../harness/findings.ts';
import {
  buildImageWithBehaviour,
  expectMetricRollback,
  findFirstShiftTime,
  getLoadResult,
  isServedByCanary,
  LOAD_INPUTS,
  limitChangeToCanary,
  UNDER_LOAD,
} from '../harness/load-support.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, sendCommandByAnnotation, startShopRelease } from '../harness/rollout-control.ts';
import { inShop } from '../harness/shop.ts';

describe.concurrent('`load` without metrics', () => {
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
