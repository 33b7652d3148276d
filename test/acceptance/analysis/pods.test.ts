import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { inControllerShop, letTimePass } from '../harness/controller-shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, runCommandJob } from '../harness/rollout-control.ts';
import { BAD_IMAGE, expectRejected, GOOD_IMAGE, inShop, onFirstMatchingLine, type Shop } from '../harness/shop.ts';

const NO_METRICS_PROVIDER = { prometheus: '' } as const;

const listPodMetadata = ({ cluster }: Shop) => cluster.list('v1', 'Pod', 'shop').map(({ metadata }) => metadata);
const isCanaryPod = ({ name }: { readonly name: string }): boolean => name.includes('canary');

const restartPodsThreeTimes = (shop: Shop, pods = listPodMetadata(shop).filter(isCanaryPod).slice(0, 1)): void => {
  for (const { name } of [...pods, ...pods, ...pods]) shop.restart('shop', name);
};

describe('pods that restart', () => {
  test(
    "a crash loop rolls back a Flagger release, and the report shows the pods' errors",
    inControllerShop('Flagger', async (shop) => {
      const running = await shop.underWay({ image: `${GOOD_IMAGE}-noisy`, 'pod-logs': 'summary' });
      await letTimePass(3_000);
      restartPodsThreeTimes(
        shop,
        listPodMetadata(shop).filter(({ name }) => !name.includes('primary')),
      );
      const release = await running.ended;

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.summary).toMatch(/crash loop.*rolled-back\.md.*×, new\) level=error/s);
    }),
  );

  test(
    'a crash loop rolls back a release without metrics in the middle of a long step',
    inShop({}, async (shop) => {
      const release = await shop.release(
        { ...NO_METRICS_PROVIDER, interval: '30m' },
        { onLine: onFirstMatchingLine(HOLDING_WEIGHT, () => restartPodsThreeTimes(shop)) },
      );

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.summary).toContain('its pods keep crashing');
      expect(release.result.reason).toMatch(
        /restarted 3 times \(last: exit code 1\), stable pods stayed up\. Pod \S+ is in a crash loop/,
      );
    }),
  );

  test.each([[{}], [{ 'promote-at': 'last-step' }], [{ route: 'replicas' }]])(
    'detects a crash loop before a short last step is promoted: %o',
    (inputs) =>
      inShop({}, async (shop) => {
        const release = await shop.release(
          { ...NO_METRICS_PROVIDER, ...inputs },
          { onLine: onFirstMatchingLine(HOLDING_WEIGHT, () => restartPodsThreeTimes(shop)) },
        );

        expectStatus(release, 'rolled-back', 'metric-failed', 1);
      })(),
  );

  test(
    '`resume` counts the pod restarts that happened between two jobs',
    inShop({}, async (shop) => {
      await shop.release({ ...NO_METRICS_PROVIDER, weights: '20, 50', until: '20' });
      restartPodsThreeTimes(shop);

      expectStatus(await runCommandJob(shop, 'resume'), 'rolled-back', 'metric-failed', 1);
    }),
  );

  test(
    "only reports canary restarts if stable's pods restart as often",
    inShop({}, async (shop) => {
      const release = await shop.release(NO_METRICS_PROVIDER, {
        onLine: onFirstMatchingLine(HOLDING_WEIGHT, () => restartPodsThreeTimes(shop, listPodMetadata(shop))),
      });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.summary).toMatch(/pods restarted 6 times.*restarted 9 times/);
    }),
  );

  test(
    '`preset: pods` accepts only `dry-run`, which reports restarts without rolling back',
    inShop({}, async (shop) => {
      const invalidRelease = await shop.release({ ...NO_METRICS_PROVIDER, metrics: '- preset: pods\n  ceiling: 1%' });
      expectRejected(shop, invalidRelease, 'invalid-config');
      expectFinding(invalidRelease, 'invalid-metric', 'error', '`dry-run`', '`ceiling`');
      const metrics = '- preset: pods\n  dry-run: true';
      const release = await shop.release(
        { ...NO_METRICS_PROVIDER, metrics },
        { onLine: onFirstMatchingLine(HOLDING_WEIGHT, () => restartPodsThreeTimes(shop)) },
      );

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.summary).toContain('Dry run: **pods** would have triggered a rollback');
    }),
  );
});

describe('pods that are OOM-killed', () => {
  const oomKillPods = (shop: Shop, pods = listPodMetadata(shop).filter(isCanaryPod).slice(0, 1)): void => {
    for (const { name } of pods) shop.restart('shop', name, 'OOMKilled');
  };
  const OOM_HEADLINE = /rolled back.*ran out of memory \(OOMKilled\)/;

  test.each([[{}], [{ route: 'replicas' }], [{ weights: '50' }]])('rolls back at the first kill: %o', (inputs) =>
    inShop({}, async (shop) => {
      const release = await shop.release(
        { ...NO_METRICS_PROVIDER, ...inputs },
        { onLine: onFirstMatchingLine(HOLDING_WEIGHT, () => oomKillPods(shop)) },
      );

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.summary).toMatch(OOM_HEADLINE);
    })(),
  );

  test(
    'names the kill as the cause if failed requests started the rollback',
    inShop({ rps: 100 }, async (shop) => {
      const release = await shop.release(
        { image: BAD_IMAGE, metrics: ERRORS_METRIC, interval: '5m', trickle: 'false' },
        { onLine: onFirstMatchingLine(HOLDING_WEIGHT, () => oomKillPods(shop)) },
      );

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.result.reason).toMatch(/OOMKilled.*First symptom/);
    }),
  );

  test(
    'rolls back a Flagger release at the first kill',
    inControllerShop('Flagger', async (shop) => {
      const running = await shop.underWay({ image: GOOD_IMAGE });
      await letTimePass(3_000);
      oomKillPods(
        shop,
        listPodMetadata(shop).filter(({ name }) => !name.includes('primary')),
      );
      const release = await running.ended;

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.summary).toMatch(/^#.*rolled back.*was OOMKilled/m);
    }),
  );

  test(
    'promotes the canary if stable was OOM-killed shortly before the rollout',
    inShop({}, async (shop) => {
      oomKillPods(shop, listPodMetadata(shop).slice(0, 1));
      const release = await shop.release(NO_METRICS_PROVIDER, {
        onLine: onFirstMatchingLine(HOLDING_WEIGHT, () => oomKillPods(shop)),
      });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.summary).toContain('last: OOMKilled');
    }),
  );

  test(
    'only reports the kill with `dry-run`',
    inShop({}, async (shop) => {
      const release = await shop.release(
        { ...NO_METRICS_PROVIDER, metrics: '- preset: pods\n  dry-run: true' },
        { onLine: onFirstMatchingLine(HOLDING_WEIGHT, () => oomKillPods(shop)) },
      );

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.summary).toMatch(/would have triggered a rollback.*OOMKilled/);
    }),
  );
});

describe('pod logs and resource usage in the report', () => {
  const ERROR_LOG_LINE = '×, new) level=error msg="order 4711: column discount does not exist"';

  test(
    "a rollback report shows the canary's first errors above the steps, and links to an existing page",
    inShop({ rps: 100 }, async (shop) => {
      const env = { GITHUB_ACTION_REPOSITORY: 'platform/canary', GITHUB_ACTION_REF: 'v1' };
      const { summary } = await shop.release(
        { image: BAD_IMAGE, metrics: ERRORS_METRIC, 'pod-logs': 'summary' },
        { env },
      );

      const [aboveSteps] = summary.split('\n|');
      expect(aboveSteps).toContain(ERROR_LOG_LINE);
      const [, page] = /\]\(\S+\/platform\/canary\/blob\/v1\/(\S+)\)/.exec(aboveSteps ?? '') ?? [];
      expect(existsSync(new URL(`../../../${page}`, import.meta.url))).toBe(true);
    }),
  );

  test(
    'reports new log errors, CPU and memory, but does not roll back for them',
    inShop({}, async (shop) => {
      const applyPodMetrics = (): void =>
        shop.cluster.apply(
          listPodMetadata(shop).map(({ name, namespace, labels }) => {
            const usage = isCanaryPod({ name })
              ? { cpu: '900000000n', memory: '2Gi' }
              : { cpu: '50m', memory: '102400Ki' };
            return {
              apiVersion: 'metrics.k8s.io/v1beta1',
              kind: 'PodMetrics',
              metadata: { name, namespace, labels },
              containers: [{ usage }],
            };
          }),
        );
      const release = await shop.release(
        { image: `${GOOD_IMAGE}-noisy`, 'pod-logs': 'summary' },
        { onLine: onFirstMatchingLine(HOLDING_WEIGHT, applyPodMetrics) },
      );

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.summary).toContain(ERROR_LOG_LINE);
      expect(release.summary).toContain('canary 0.9 CPU and 2 GiB, stable 0.05 CPU and 100 MiB');
      expect(release.stdout + JSON.stringify(release.outputs)).not.toContain('discount');
    }),
  );

  test(
    'reads no pod logs with `pod-logs: off`',
    inShop({}, async (shop) => {
      await shop.release({ image: `${GOOD_IMAGE}-noisy`, 'pod-logs': 'off' });

      expect(shop.cluster.calls.filter(({ resource }) => resource === 'pods/log')).toEqual([]);
    }),
  );
});
