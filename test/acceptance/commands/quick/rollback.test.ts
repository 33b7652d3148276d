import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../sandbox/cluster/objects.ts';
import { ERRORS_METRIC } from '../../../sandbox/shop.ts';
import { expectFinding } from '../../harness/findings.ts';
import type { Shop } from '../../harness/shop.ts';
import {
  BAD_IMAGE,
  expectCleanedUp,
  expectRejected,
  filterApiCalls,
  GOOD_IMAGE,
  getPatchOperations,
  inShop,
  STABLE_IMAGE,
} from '../../harness/shop.ts';

const ROLLBACK_INPUTS = { command: 'rollback', image: '' } as const;

type Container = { name: string; image: string; env?: readonly object[] };
type DeploymentSpec = { revisionHistoryLimit?: number; template: { spec: { containers: Container[] } } };

const readStableSpec = (shop: Shop): DeploymentSpec =>
  structuredClone(shop.object('Deployment', 'checkout').spec) as unknown as DeploymentSpec;
const readStableTemplate = (shop: Shop): DeploymentSpec['template'] => readStableSpec(shop).template;

/** Simulates the user's own deploy step, which edits stable's spec. */
const deployEditedStable = async (
  shop: Shop,
  edit: (spec: DeploymentSpec, container: Container) => void,
): Promise<void> => {
  const spec = readStableSpec(shop);
  for (const container of spec.template.spec.containers) edit(spec, container);
  shop.cluster.apply([
    { ...shop.object('Deployment', 'checkout'), spec: spec as unknown as KubeObject['spec'] } as object,
  ]);
  await shop.ready('shop', 'checkout');
};

describe.concurrent('`command: rollback` after a promotion', () => {
  test(
    '`rollback` releases the previous version step by step, and loses no request',
    inShop({ rps: 50 }, async (shop) => {
      const before = readStableTemplate(shop);
      const promotion = await shop.release();
      const writeCount = shop.cluster.writes().length;
      const rollback = await shop.release({ ...ROLLBACK_INPUTS, metrics: ERRORS_METRIC, interval: '3s' });

      expect(promotion.outputs, promotion.stdout).toMatchObject({ status: 'promoted' });
      expect(rollback.outputs, rollback.stdout).toMatchObject({
        status: 'promoted',
        'final-weight': '100',
        'steps-completed': '1',
      });
      expect(rollback.result.rollout).toMatchObject({ fromImages: [GOOD_IMAGE], toImages: [STABLE_IMAGE] });
      expect(rollback.result.steps).toMatchObject([{ weight: 50, metrics: [{ name: 'errors', verdict: 'pass' }] }]);
      expect(readStableTemplate(shop)).toEqual(before);
      const updates = filterApiCalls(shop.cluster.writes().slice(writeCount), 'patch', 'deployments').filter((call) =>
        getPatchOperations(call).some(({ op, path }) => op !== 'test' && path.startsWith('/spec/template')),
      );
      expect(updates).toHaveLength(1);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    '`rollback` restores the whole pod template, and names the fields that differ without their values',
    inShop({}, async (shop) => {
      const before = readStableTemplate(shop);
      await deployEditedStable(shop, (_spec, container) => {
        container.env = [{ name: 'LEVEL', value: 'confidential' }];
      });
      const release = await shop.release(ROLLBACK_INPUTS);

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(readStableTemplate(shop)).toEqual(before);
      expectFinding(release, 'rollback-changes-config', 'warning', ': template.spec.containers[checkout].env.');
      expect(release.everything).not.toContain('confidential');
      await expectCleanedUp(shop);
    }),
  );

  test(
    'a `rollback` to a worse version is itself rolled back',
    inShop({ app: { image: BAD_IMAGE }, rps: 100 }, async (shop) => {
      await deployEditedStable(shop, (_spec, container) => {
        container.image = GOOD_IMAGE;
      });
      const release = await shop.release({ ...ROLLBACK_INPUTS, metrics: ERRORS_METRIC, interval: '30s' });

      expect(release.outputs, release.stdout).toMatchObject({
        status: 'rolled-back',
        'reason-code': 'metric-failed',
        'final-weight': '0',
      });
      expect(readStableTemplate(shop).spec.containers.map(({ image }) => image)).toEqual([GOOD_IMAGE]);
      await expectCleanedUp(shop);
    }),
  );
});

describe.concurrent('`command: rollback` without an earlier version', () => {
  test(
    'rejects `rollback` if the Deployment has no earlier revision',
    inShop({}, async (shop) => {
      const release = await shop.release(ROLLBACK_INPUTS);

      expectRejected(shop, release, 'nothing-to-roll-back');
      expectFinding(release, 'rollback-no-revision', 'error');
      expect(release.result.reason).not.toContain('revisionHistoryLimit: 0');
    }),
  );

  test(
    'rejects `rollback` and names `revisionHistoryLimit: 0` as the cause',
    inShop({}, async (shop) => {
      await deployEditedStable(shop, (spec, container) => {
        spec.revisionHistoryLimit = 0;
        container.image = GOOD_IMAGE;
      });
      const countReplicaSets = (): number => shop.cluster.list('apps/v1', 'ReplicaSet', 'shop').length;
      await shop.until('the deletion of the old ReplicaSet', () => countReplicaSets() === 1);
      const release = await shop.release(ROLLBACK_INPUTS);

      expectRejected(shop, release, 'nothing-to-roll-back');
      expect(release.outputs['reason']).toContain('revisionHistoryLimit: 0');
      expectFinding(release, 'rollback-no-revision', 'error');
      expect(release.summary).toMatch(/revisionHistoryLimit\D+1\b/);
    }),
  );
});
