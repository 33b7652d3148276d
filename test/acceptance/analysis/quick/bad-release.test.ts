import { describe, expect, test } from 'vitest';
import { readCharts } from '../../../pictures/mermaid.ts';
import { buildPullRequestEvent } from '../../../sandbox/github/events.ts';
import { ERRORS_METRIC } from '../../../sandbox/shop.ts';
import type { ReleaseRun, Shop } from '../../harness/shop.ts';
import {
  BAD_IMAGE,
  cloneSpec,
  expectCleanedUp,
  filterApiCalls,
  HEAD_SHA,
  inShop,
  listWeightOperations,
  STABLE_IMAGE,
} from '../../harness/shop.ts';

const SLOW_IMAGE = 'registry.example/checkout:1.5.0-slow80';
const buildDurationRateQuery = (part: string): string =>
  `sum(rate(http_request_duration_seconds_${part}{pod=~"{{pods}}"}[{{window}}]))`;

const buildLatencyMetric = (limits: string): string => `- name: mean latency
  query: ${buildDurationRateQuery('sum')} / ${buildDurationRateQuery('count')}
  every: 1s
  unit: s
${limits}`;

/** Asserts that stable has all traffic again, that the route is restored, and that no request was lost. */
const expectRolledBack = async (shop: Shop, release: ReleaseRun, before: unknown): Promise<void> => {
  expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'final-weight': '0' });
  expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
    template: { spec: { containers: [{ image: STABLE_IMAGE }] } },
  });
  expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectCleanedUp(shop);
};

describe.concurrent('a release that fails requests', () => {
  test(
    'rolls back a canary with errors, fails the workflow step and reports the failed metric',
    inShop({ post: true, rps: 200, github: { pulls: [{ number: 7, headSha: HEAD_SHA }] } }, async (shop) => {
      const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      const release = await shop.release(
        { image: BAD_IMAGE, weights: '20, 50', metrics: ERRORS_METRIC, comment: 'auto', 'commit-status': 'auto' },
        { event: buildPullRequestEvent({ number: 7, headSha: HEAD_SHA }) },
      );

      await expectRolledBack(shop, release, before);
      expect(release.code).toBe(1);
      expect(release.outputs).toMatchObject({
        'reason-code': 'metric-failed',
        'failed-metric': 'errors',
        'steps-completed': '0',
      });
      expect(release.result.steps).toMatchObject([
        { weight: 20, verdict: 'failed', metrics: [{ name: 'errors', verdict: 'failed' }] },
      ]);
      const failures = shop.traffic.report().versions['1.5.0-bad50']?.failures ?? 0;
      expect(failures).toBeGreaterThan(0);
      expect(release.result.harm.canaryFailures).toBe(failures);
      const [comment] = shop.github.comments;
      expect(comment?.body).toMatch(/🔴 checkout: `1\.5\.0-bad50` rolled back at 20%/);
      expect(comment?.body).toContain('**What failed**: errors: canary ');
      expect(comment?.body).toContain('All traffic is on `1.4.1` again');
      for (const report of [comment?.body ?? '', release.summary]) {
        const [weights, errors] = readCharts(report);
        expect(weights?.lines.at(-1)?.y).toEqual([20, 20, 0, 0]);
        expect(Math.max(...(errors?.lines.at(-1)?.y ?? []))).toBeGreaterThan(25);
      }
      expect(release.stdout).not.toContain('xychart');
      expect(shop.github.statuses.at(-1)).toMatchObject({ sha: HEAD_SHA, state: 'failure' });
    }),
  );

  test(
    'returns traffic to stable with the first write of a rollback',
    inShop({ post: true, rps: 200 }, async (shop) => {
      // In a short step, the canary would be scaled for the next weight before the verdict.
      const inputs = { image: BAD_IMAGE, metrics: ERRORS_METRIC, interval: '60s', trickle: 'false' };
      const release = await shop.release(inputs);
      const writes = shop.cluster
        .writes()
        .filter(({ resource }) => !['configmaps', 'leases', 'events'].includes(resource));
      const shiftIndex = writes.findIndex((call) =>
        listWeightOperations(call).some(({ path, value }) => path.endsWith('/1/weight') && value !== 0),
      );

      expect(release.outputs['status']).toBe('rolled-back');
      expect(shiftIndex).toBeGreaterThan(0);
      expect(listWeightOperations(writes[shiftIndex + 1] as (typeof writes)[number])).toMatchObject([
        { path: '/spec/rules/0/backendRefs/0/weight' },
        { path: '/spec/rules/0/backendRefs/1/weight', value: 0 },
      ]);
      const [firstDelete] = filterApiCalls(writes, 'delete', 'deployments');
      expect(firstDelete?.name).toBe('checkout-canary');
    }),
  );

  test(
    'does not fail the workflow step if `fail-on-rollback` is false',
    inShop({ post: true, rps: 200 }, async (shop) => {
      const release = await shop.release({ image: BAD_IMAGE, metrics: ERRORS_METRIC, 'fail-on-rollback': 'false' });

      expect(release.outputs).toMatchObject({ status: 'rolled-back', 'failed-metric': 'errors' });
      expect([release.code, release.post?.code]).toEqual([0, 0]);
    }),
  );
});

describe.concurrent('a `query` metric', () => {
  test(
    'rolls back when a query exceeds its `max`',
    inShop({ rps: 100 }, async (shop) => {
      const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      const release = await shop.release({
        image: SLOW_IMAGE,
        interval: '4s',
        metrics: buildLatencyMetric('  max: 0.05\n'),
      });

      await expectRolledBack(shop, release, before);
      expect(release.outputs).toMatchObject({ 'reason-code': 'metric-failed', 'failed-metric': 'mean latency' });
      expect(release.outputs['reason']).toMatch(/exceeds the threshold of 50\s?ms/);
    }),
  );

  test(
    "rolls back when a query exceeds stable's value by more than `max-increase`",
    inShop({ rps: 100 }, async (shop) => {
      const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      const release = await shop.release({
        image: SLOW_IMAGE,
        interval: '4s',
        metrics: buildLatencyMetric('  max-increase: 50%\n'),
      });

      await expectRolledBack(shop, release, before);
      expect(release.outputs).toMatchObject({ 'reason-code': 'metric-failed', 'failed-metric': 'mean latency' });
      expect(release.outputs['reason']).toMatch(/stable's .* plus 50%/);
    }),
  );

  test(
    'tolerates `failure-limit` failed measurements, and rolls back at the next',
    inShop({ rps: 100 }, async (shop) => {
      const metrics = buildLatencyMetric('  max: 0.05\n  failure-limit: 1\n');
      const release = await shop.release({ image: SLOW_IMAGE, interval: '20s', metrics });

      expect(release.outputs).toMatchObject({ status: 'rolled-back', 'failed-metric': 'mean latency' });
      expect(release.outputs['reason']).toContain('(2 failed measurements, 1 tolerated)');
    }),
  );

  test(
    'promotes when a query stays within its thresholds',
    inShop({ rps: 100 }, async (shop) => {
      const release = await shop.release({
        metrics: buildLatencyMetric('  max: 0.05\n  max-increase: 400%\n'),
        interval: '2s',
      });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(release.result.steps[0]?.metrics).toMatchObject([
        { name: 'mean latency', verdict: 'pass' },
        { name: 'http: failures' },
      ]);
    }),
  );
});
