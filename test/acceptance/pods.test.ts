import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { expectFinding } from './findings.ts';
import { pass, under } from './followed.ts';
import { HOLDING } from './log-lines.ts';
import { BAD, expectRejected, GOOD, inShop, type Shop, when } from './shop.ts';
import { expectStatus, give } from './steering.ts';

const NO_STORE = { prometheus: '' } as const;

const podsOf = ({ cluster }: Shop) => cluster.list('v1', 'Pod', 'shop').map(({ metadata }) => metadata);
const isCanary = ({ name }: { readonly name: string }): boolean => name.includes('canary');

const crash = (shop: Shop, pods = podsOf(shop).filter(isCanary).slice(0, 1)): void => {
  for (const { name } of [...pods, ...pods, ...pods]) shop.restart('shop', name);
};

describe('pods that restart', () => {
  test(
    'end a release that Flagger carries out, whose report has their errors',
    under('Flagger', async (shop) => {
      const running = await shop.underWay({ image: `${GOOD}-noisy`, 'pod-logs': 'summary' });
      await pass(3_000);
      crash(
        shop,
        podsOf(shop).filter(({ name }) => !name.includes('primary')),
      );
      const release = await running.ended;

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.summary).toMatch(/crash loop.*rolled-back\.md.*×, new\) level=error/s);
    }),
  );

  test(
    'end a release that has no metrics, in the middle of a long step',
    inShop({}, async (shop) => {
      const release = await shop.release(
        { ...NO_STORE, interval: '30m' },
        { onLine: when(HOLDING, () => crash(shop)) },
      );

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.summary).toContain('its pods keep restarting or failing probes');
      expect(release.result.reason).toMatch(
        /restarted 3 times \(last: exit code 1\), stable pods stayed up\. Pod \S+ is in a crash loop/,
      );
    }),
  );

  test.each([[{}], [{ 'promote-at': 'last-step' }], [{ route: 'replicas' }]])(
    'are seen before a short last step is promoted: %o',
    (more) =>
      inShop({}, async (shop) => {
        const release = await shop.release({ ...NO_STORE, ...more }, { onLine: when(HOLDING, () => crash(shop)) });

        expectStatus(release, 'rolled-back', 'metric-failed', 1);
      })(),
  );

  test(
    'count between two jobs',
    inShop({}, async (shop) => {
      await shop.release({ ...NO_STORE, weights: '20, 50', until: '20' });
      crash(shop);

      expectStatus(await give(shop, 'resume'), 'rolled-back', 'metric-failed', 1);
    }),
  );

  test(
    'are only reported where those of stable do the same',
    inShop({}, async (shop) => {
      const release = await shop.release(NO_STORE, { onLine: when(HOLDING, () => crash(shop, podsOf(shop))) });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.summary).toMatch(/pods restarted 6 times.*restarted 9 times/);
    }),
  );

  test(
    'are only reported with `dry-run`, the one key that the preset takes',
    inShop({}, async (shop) => {
      const wrong = await shop.release({ ...NO_STORE, metrics: '- preset: pods\n  ceiling: 1%' });
      expectRejected(shop, wrong, 'invalid-config');
      expectFinding(wrong, 'invalid-metric', 'error', '`dry-run`', '`ceiling`');
      const metrics = '- preset: pods\n  dry-run: true';
      const release = await shop.release({ ...NO_STORE, metrics }, { onLine: when(HOLDING, () => crash(shop)) });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.summary).toContain('Dry run: **pods** would have triggered a rollback');
    }),
  );
});

describe('the report', () => {
  const LINE = '×, new) level=error msg="order 4711: column discount does not exist"';

  test(
    "of a rollback has the canary's first errors above the steps, and leads to a page that exists",
    inShop({ rps: 100 }, async (shop) => {
      const env = { GITHUB_ACTION_REPOSITORY: 'platform/canary', GITHUB_ACTION_REF: 'v1' };
      const { summary } = await shop.release({ image: BAD, metrics: ERRORS_METRIC, 'pod-logs': 'summary' }, { env });

      const [top] = summary.split('\n|');
      expect(top).toContain(LINE);
      const [, page] = /\]\(\S+\/platform\/canary\/blob\/v1\/(\S+)\)/.exec(top ?? '') ?? [];
      expect(existsSync(new URL(`../../${page}`, import.meta.url))).toBe(true);
    }),
  );

  test(
    'shows new errors, CPU and memory, none of which decides',
    inShop({}, async (shop) => {
      const measure = (): void =>
        shop.cluster.apply(
          podsOf(shop).map(({ name, namespace, labels }) => {
            const usage = isCanary({ name })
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
        { image: `${GOOD}-noisy`, 'pod-logs': 'summary' },
        { onLine: when(HOLDING, measure) },
      );

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.summary).toContain(LINE);
      expect(release.summary).toContain('canary 0.9 CPU and 2 GiB, stable 0.05 CPU and 100 MiB');
      expect(release.stdout + JSON.stringify(release.outputs)).not.toContain('discount');
    }),
  );

  test(
    'reads no log with `pod-logs: off`',
    inShop({}, async (shop) => {
      await shop.release({ image: `${GOOD}-noisy`, 'pod-logs': 'off' });

      expect(shop.cluster.calls.filter(({ resource }) => resource === 'pods/log')).toEqual([]);
    }),
  );
});
