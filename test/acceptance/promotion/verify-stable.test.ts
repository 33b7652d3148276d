// Tests that a run reads stable back after its last write, and reports success only for the version that it released.
import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import type { AuditEntry } from '../../sandbox/cluster/requests.ts';
import { buildConfigMapManifest, buildRoutedService } from '../../sandbox/manifests.ts';
import { buildGroupRelease, inGroupShop } from '../harness/group-shop.ts';
import { inKnativeShop, readCheckoutKsvc } from '../harness/ksvc.ts';
import { LONG_TIMEOUT } from '../harness/lifecycle.ts';
import { expectStatus, runCommandJob } from '../harness/rollout-control.ts';
import { expectCleanedUp, inShop, type Shop } from '../harness/shop.ts';
import { onFirstWriteInStage } from '../harness/stages.ts';
import { expectTeamCleanedUp, inTeam, TEAM_TOOLS } from '../harness/team.ts';

const HOTFIX_IMAGE = 'registry.example/checkout:hotfix';

const deployHotfix = ({ cluster }: Shop, workload: KubeObject): void =>
  cluster.apply([
    JSON.parse(JSON.stringify(workload), (key, value: unknown) => (key === 'image' ? HOTFIX_IMAGE : value)),
  ]);

/** Calls back once, before the API server handles the first matching request. */
const onFirstCall = ({ cluster }: Shop, matches: (call: AuditEntry) => boolean, callback: () => void): void => {
  let isDone = false;
  cluster.faults.push({
    matches: (call) => {
      if (isDone || !matches(call)) return false;
      isDone = true;
      callback();
      return false;
    },
    answer: { kind: 'silence' },
  });
};

const isReleaseRecordWrite = (deployment: string) => (call: AuditEntry) =>
  call.name === deployment && JSON.stringify(call.body).includes('last-release');

describe('stable is changed while the run cleans up', () => {
  test(
    'an `image` release halts and names the image, and the next release starts afresh',
    inShop({}, async (shop) => {
      onFirstWriteInStage(shop, 'promoting/unclaim', false, () =>
        deployHotfix(shop, shop.object('Deployment', 'checkout')),
      );
      const release = await shop.release();

      expectStatus(release, 'halted', 'stable-not-updated', 1);
      expect(release.result.reason).toContain(HOTFIX_IMAGE);
      expect(release.outputs['final-weight']).toBe('0');
      await expectCleanedUp(shop);
      await shop.ready('shop', 'checkout');
      expectStatus(await shop.release(), 'promoted', 'completed', 0);
    }),
  );

  test(
    'a release of a Knative Service halts',
    inKnativeShop({ rps: 20 }, async (shop) => {
      onFirstWriteInStage(shop, 'promoting/unclaim', false, () => deployHotfix(shop, readCheckoutKsvc(shop)));

      expectStatus(await shop.release({ route: '', deployment: 'ksvc/checkout' }), 'halted', 'stable-not-updated', 1);
    }),
  );

  test('a release of several services halts, and names the one that was changed', () =>
    inGroupShop('helm', async (team) => {
      onFirstCall(team, isReleaseRecordWrite('web'), () => deployHotfix(team, team.object('Deployment', 'admin')));
      const release = await team.deploy(buildGroupRelease('2'));

      expectStatus(release, 'halted', 'stable-not-updated', 1);
      expect(release.result.services?.map(({ status }) => status)).toEqual(['promoted', 'promoted', 'halted']);
      expectTeamCleanedUp(team);
    }));

  test.each(TEAM_TOOLS)('a release with %s and without a canary halts', (tool) => {
    const build = (mode: string) => [buildConfigMapManifest('other', { mode }), ...buildRoutedService('web', '1')];
    return inTeam({ tool, installed: build('1'), inputs: { deployment: 'web' } }, async (team) => {
      const isLockRelease = ({ verb, resource }: AuditEntry): boolean => verb === 'delete' && resource === 'leases';
      onFirstCall(team, isLockRelease, () => deployHotfix(team, team.object('Deployment', 'web')));

      expectStatus(await team.deploy(build('2')), 'halted', 'stable-not-updated', 1);
    });
  });
});

test(
  'a run that cannot read stable back halts, and `promote` finishes the promotion',
  inShop({}, async (shop) => {
    const matches = ({ verb, resource }: AuditEntry): boolean =>
      verb === 'get' && resource === 'deployments' && shop.cluster.writes().some(isReleaseRecordWrite('checkout'));
    shop.cluster.faults.push({ matches, answer: { kind: 'status', code: 500, reason: 'InternalError', message: '' } });
    const release = await shop.release({}, LONG_TIMEOUT);

    expect(release.outputs['status']).toBe('halted');
    shop.cluster.faults.length = 0;
    expectStatus(await runCommandJob(shop, 'promote'), 'promoted', 'completed', 0);
    await expectCleanedUp(shop);
  }),
);
