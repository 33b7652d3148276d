import { describe, expect, test } from 'vitest';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, runCommandJob } from '../harness/rollout-control.ts';
import { expectRejected, GOOD_IMAGE, inShop, onFirstMatchingLine, type Shop } from '../harness/shop.ts';

const APP = buildShopObjects({ templateAnnotations: { 'sandbox/logs-jobs': 'true' } });
const WORKER = { objects: APP.slice(0, 1) };
const INPUTS = { route: 'replicas', weights: '25, 50', interval: '30s', prometheus: '', metrics: '- preset: logs' };
const FAILING = { ...INPUTS, image: `${GOOD_IMAGE}-noisy`, 'pod-logs': 'summary' };

const breakLogs = ({ cluster }: Shop): void => {
  const answer = { kind: 'status', code: 500, reason: 'InternalError', message: 'no route to the kubelet' } as const;
  cluster.faults.push({ matches: ({ resource }) => resource === 'pods/log', answer });
};
const breakLogsInFirstStep = (shop: Shop) => ({ onLine: onFirstMatchingLine(HOLDING_WEIGHT, () => breakLogs(shop)) });

describe('`preset: logs`', () => {
  test(
    'promotes a worker that fails as rarely as stable, with at most six log requests in ten seconds',
    inShop(WORKER, async (shop) => {
      const release = await shop.release({ ...INPUTS, 'pod-logs': 'off' });

      expectStatus(release, 'promoted', 'completed', 0);
      const passed = { metrics: [{ name: 'log errors', verdict: 'pass' }] };
      expect(release.result.steps).toMatchObject([passed, passed]);
      expect(release.result.findings.map(({ rule }) => rule)).not.toContain('metrics-not-configured');
      expect(release.result.findings.map(({ rule }) => rule)).not.toContain('logs-only');
      const preflightReads = 3;
      const reads = shop.cluster.calls.filter(({ resource }) => resource === 'pods/log');
      expect(reads.length).toBeLessThanOrEqual(preflightReads + 6 * 6);
    }),
  );

  test(
    'rolls back a worker that fails 5% of its jobs, hides its password, and counts no harmed requests',
    inShop(WORKER, async (shop) => {
      const release = await shop.release(FAILING);

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.result.steps).toMatchObject([
        { metrics: [{ verdict: 'failed', canary: expect.closeTo(60, -1) }] },
      ]);
      expect(release.result.harm.canaryFailures).toBeNull();
      expect(release.summary).toContain('postgres://***@db');
      expect(release.everything).not.toContain('hunter2');
    }),
  );

  test(
    'rolls back beside a request metric that passes',
    inShop({ objects: APP, rps: 20 }, async (shop) => {
      const metrics = `${ERRORS_METRIC.trimEnd()}\n- preset: logs`;
      const release = await shop.release({ image: FAILING.image, weights: '20', interval: '60s', metrics });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.result.steps[0]?.metrics).toMatchObject([
        { canary: 0 },
        { name: 'log errors', verdict: 'failed' },
      ]);
    }),
  );

  test(
    'a dry run saves its counts without log text, continues after `resume`, and only reports',
    inShop(WORKER, async (shop) => {
      await shop.release({ ...FAILING, interval: '80s', until: '25', metrics: '- preset: logs\n  dry-run: true' });
      const savedState = JSON.stringify(shop.cluster.list('v1', 'ConfigMap', 'shop'));
      expect(savedState).toContain('coveredPodMs');
      expect(savedState).not.toMatch(/hunter2|postgres/);

      const release = await runCommandJob(shop, 'resume', { prometheus: '' });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.steps.map(({ metrics }) => metrics[0]?.canary)).toEqual([
        expect.closeTo(60, -1),
        expect.closeTo(60, -1),
      ]);
      expect(release.summary).toContain('Dry run: **log errors** would have triggered a rollback');
    }),
  );

  test(
    'rolls back for lack of data if the logs become unreadable',
    inShop(WORKER, async (shop) => {
      const release = await shop.release({ ...INPUTS, 'no-data-timeout': '1m' }, breakLogsInFirstStep(shop));

      expectStatus(release, 'rolled-back', 'metric-no-data', 1);
    }),
  );

  test(
    'with `on-no-data: ignore`, promotes despite unreadable logs and marks the steps as not analysed',
    inShop(WORKER, async (shop) => {
      const metrics = '- preset: logs\n  on-no-data: ignore';
      const release = await shop.release({ ...INPUTS, metrics }, breakLogsInFirstStep(shop));

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.steps).toMatchObject([{ notAnalysed: true }, { notAnalysed: true }]);
    }),
  );

  test(
    'rejects other keys, a plan without a split, and unreadable logs',
    inShop({}, async (shop) => {
      const invalid = await shop.release({ ...INPUTS, metrics: '- preset: logs\n  ceiling: 1%' });
      expectRejected(shop, invalid, 'invalid-config');
      expectFinding(invalid, 'invalid-metric', 'error', '`ceiling`');
      expectFinding(await shop.release({ metrics: INPUTS.metrics, weights: '100' }), 'logs-no-split', 'error');
      breakLogs(shop);
      expectFinding(await shop.release(INPUTS), 'logs-unreadable', 'error');
    }),
  );

  test(
    "warns if stable's log is empty",
    inShop({ objects: buildShopObjects({ templateAnnotations: { 'sandbox/logs': '' } }) }, async (shop) => {
      expectFinding(await shop.release({ ...INPUTS, command: 'plan' }), 'logs-empty', 'warning');
    }),
  );
});

describe('an app that never had a request', () => {
  const IDLE = { objects: APP };
  const RELEASE = { image: GOOD_IMAGE, weights: '50', interval: '15s' };

  test(
    'gets a warning before traffic if only its logs are analysed, but not with `load`',
    inShop(IDLE, async (shop) => {
      const inputs = { ...RELEASE, prometheus: '', metrics: '- preset: logs' };
      expectFinding(await shop.release({ ...inputs, command: 'plan' }), 'logs-only', 'warning');
      const withLoad = await shop.release({ ...inputs, command: 'plan', load: '/api/orders' });
      expect(withLoad.result.status).toBe('planned');
      expect(withLoad.everything).not.toContain('logs-only');

      const lines: string[] = [];
      await shop.release(inputs, { onLine: (line) => void lines.push(line) });
      expect(lines.join('\n')).toMatch(/logs-only.*Creating canary/s);
    }),
  );

  test(
    'is rejected with `preset: auto`, and advised to use `load`',
    inShop(IDLE, async (shop) => {
      const rejection = await shop.release({ ...RELEASE, metrics: '- preset: auto' });
      expectFinding(rejection, 'preset-no-data', 'error');
      expect(rejection.summary).toContain('`load`');
    }),
  );
});
