import { describe, expect, test } from 'vitest';
import { buildGroupRelease, GROUP_SERVICES, inGroupShop } from '../harness/group-shop.ts';
import {
  LIFECYCLE_SHOP_OPTIONS,
  LONG_TIMEOUT,
  NEXT_IMAGE,
  runUntilHalted,
  TWO_STEP_INPUTS,
  waitMs,
} from '../harness/lifecycle.ts';
import { asActor, expectStatus, runCommandJob } from '../harness/rollout-control.ts';
import { GOOD_IMAGE, inShop, type Shop } from '../harness/shop.ts';

const HISTORY_NAME = 'canary-history-checkout';

const readHistory = ({ cluster }: Pick<Shop, 'cluster'>, deployment = 'checkout') =>
  Object.values(cluster.get('v1', 'ConfigMap', 'shop', `canary-history-${deployment}`)?.['data'] ?? {})
    .map((text) => JSON.parse(text))
    .toSorted((a, b) => a.finishedAt.localeCompare(b.finishedAt));

const listEvents = ({ cluster }: Shop) =>
  cluster.list('v1', 'Event', 'shop').toSorted((a, b) => a.metadata.name.localeCompare(b.metadata.name));

describe('the release history', () => {
  test(
    'records a promotion, a rollback and a failed release, but no plan',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release({ command: 'plan' });
      await shop.release({}, asActor('octocat'));
      await shop.release({ command: 'rollback', image: '' });
      await shop.release({ ...TWO_STEP_INPUTS, image: `${NEXT_IMAGE}-bad50` }, LONG_TIMEOUT);

      expect(readHistory(shop)).toMatchObject([
        { status: 'promoted', images: [GOOD_IMAGE], actor: 'octocat', runUrl: expect.stringContaining('/runs/') },
        { status: 'promoted', version: '1.4.1', isRollback: true },
        { status: 'rolled-back', reasonCode: 'metric-failed', isRollback: false },
      ]);
      expect(shop.object('ConfigMap', HISTORY_NAME).metadata.ownerReferences).toMatchObject([
        { uid: shop.object('Deployment', 'checkout').metadata.uid },
      ]);
    }),
  );

  test(
    'records a rollout that a sweep or the next release ends',
    inShop({}, async (shop) => {
      await shop.release({ until: '50', hold: '1s' });
      expect(readHistory(shop)).toEqual([]);
      await waitMs(2_000);
      await runCommandJob(shop, 'sweep', { deployment: '' });
      await shop.release({ until: '50' });
      await shop.release({ image: NEXT_IMAGE });

      expect(readHistory(shop).map(({ reasonCode }) => reasonCode)).toEqual([
        'hold-expired',
        'superseded',
        'completed',
      ]);
    }),
  );

  test(
    'keeps one entry for a halted release that is undone later',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await runUntilHalted(shop);
      expect(readHistory(shop)).toMatchObject([{ status: 'halted' }]);
      await shop.release({ command: 'abort', image: '' }, LONG_TIMEOUT);

      expect(readHistory(shop)).toMatchObject([{ status: 'aborted' }]);
    }),
  );

  test(
    'drops the oldest of 21 releases, and keeps keys that it does not understand',
    inShop({}, async (shop) => {
      await shop.release();
      const [record] = readHistory(shop);
      const data: Record<string, string> = { notes: 'not JSON' };
      for (let day = 10; day < 30; day++)
        data[`day-${day}`] = JSON.stringify({ ...record, id: `day-${day}`, finishedAt: `2020-01-${day}T00:00:00Z` });
      shop.cluster.apply([{ ...shop.object('ConfigMap', HISTORY_NAME), data }]);
      await shop.release({ image: NEXT_IMAGE });

      const keys = Object.keys(shop.object('ConfigMap', HISTORY_NAME)['data'] ?? {});
      expect(Object.keys(data).filter((key) => !keys.includes(key))).toEqual(['day-10']);
      expect(keys).toHaveLength(21);
    }),
  );

  test(
    "leaves a user's ConfigMap of the same name alone, and warns",
    inShop({}, async (shop) => {
      const metadata = { name: HISTORY_NAME, namespace: 'shop' };
      shop.cluster.apply([{ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { mine: '1' } }]);
      const before = structuredClone(shop.object('ConfigMap', HISTORY_NAME));
      const release = await shop.release();

      expectStatus(release, 'promoted', 'completed', 0);
      expect(shop.object('ConfigMap', HISTORY_NAME)).toEqual(before);
      expect(release.stdout).toMatch(new RegExp(`::warning.*${HISTORY_NAME}`));
    }),
  );

  test('records a release of several services for each of them', () =>
    inGroupShop('apply', async (team) => {
      await team.deploy(buildGroupRelease('1.4.2'));

      for (const deployment of GROUP_SERVICES)
        expect(readHistory(team, deployment).at(-1)).toMatchObject({ deployment, status: 'promoted' });
    }));

  test('records a release that needs no canary for each of its services', () =>
    inGroupShop('apply', async (team) => {
      await team.deploy(buildGroupRelease('1.4.2', { web: '1', api: '1', admin: '1', mode: '1' }));

      for (const deployment of GROUP_SERVICES)
        expect(readHistory(team, deployment)).toMatchObject([{ deployment, status: 'promoted' }]);
    }));
});

describe('Events', () => {
  test(
    'tell each step once, also across two jobs',
    inShop({}, async (shop) => {
      await shop.release({ weights: '20, 50', until: '20' });
      await runCommandJob(shop, 'resume');

      expect(listEvents(shop).map((event) => event['reason'])).toEqual([
        'CanaryStarted',
        'CanaryStep',
        'CanaryPaused',
        'CanaryCommand',
        'CanaryStep',
        'CanaryPromoting',
        'CanaryPromoted',
      ]);
      for (const event of listEvents(shop))
        expect(event['involvedObject']).toMatchObject({ uid: shop.object('Deployment', 'checkout').metadata.uid });
    }),
  );

  test(
    'are tried once if RBAC forbids them, and the history is still written',
    inShop({}, async (shop) => {
      shop.cluster.faults.push({
        matches: ({ resource }) => resource === 'events',
        answer: { kind: 'status', code: 403, reason: 'Forbidden', message: 'events is forbidden' },
      });
      const release = await shop.release();

      expect(shop.cluster.calls.filter(({ resource }) => resource === 'events')).toHaveLength(1);
      expect(release.stdout).not.toMatch(/::warning.*(history|events)/);
      expect(readHistory(shop)).toMatchObject([{ status: 'promoted' }]);
    }),
  );
});

test.for(['status', 'sweep', 'pause', 'rollback', 'plan'])(
  '`%s` says where it searched if it finds nothing',
  (command) =>
    inShop({}, async (shop) => {
      const { summary } = await shop.release({
        command,
        deployment: 'cart',
        image: command === 'plan' ? GOOD_IMAGE : '',
      });

      expect(summary).toContain(`\`${new URL(shop.cluster.url).origin}\`, namespace \`shop\`, Deployment \`cart\``);
    })(),
);
