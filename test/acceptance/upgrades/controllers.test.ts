// Tests the current version against the notes that released versions left on a Flagger Canary.
import { describe, expect, test } from 'vitest';
import { readReleasedSnapshot, shiftTimesToPresent } from '../../released/snapshot.ts';
import { viewStatus } from '../../sandbox/cluster/objects.ts';
import { patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { type ControllerShop, expectControllerRolloutEnded, inControllerShop } from '../harness/controller-shop.ts';
import { GOOD_IMAGE, STABLE_IMAGE } from '../harness/shop.ts';

const NOTE_ANNOTATION = 'canary-rollout.github.io/release';

/** A snapshot has no status, so Flagger releases its pod template up to the same weight. Returns the release's id. */
const restorePausedRelease = async (shop: ControllerShop, version: string): Promise<string> => {
  const { objects, takenAt } = readReleasedSnapshot(version, 'flagger-paused-at-20');
  const findObject = (wanted: string) =>
    objects.find(({ kind, metadata }) => kind === wanted && metadata.name === 'checkout');
  const { cluster, controller } = shop;
  await shop.users();
  patchClusterObject(cluster, controller.holder(), { spec: findObject('Deployment')?.spec });
  await shop.until('20%', () => viewStatus<{ canaryWeight: number }>(controller.object()).canaryWeight === 20, 600_000);
  const note = shiftTimesToPresent(findObject('Canary')?.metadata.annotations?.[NOTE_ANNOTATION] ?? '', takenAt);
  patchClusterObject(cluster, controller.object(), {
    metadata: { annotations: { [NOTE_ANNOTATION]: note } },
    spec: findObject('Canary')?.spec,
  });
  return JSON.parse(note).id;
};

describe.each(['db1b7385', '7fd7f4e3', '3782051f2', '1.2.0'])('a Flagger release that version %s paused', (version) => {
  test.each([
    ['resume', 'promoted', GOOD_IMAGE],
    ['abort', 'aborted', STABLE_IMAGE],
  ])('`%s` ends it as %s, under its own id', (command, status, image) =>
    inControllerShop('Flagger', async (shop) => {
      const id = await restorePausedRelease(shop, version);
      const ended = await shop.give(command);

      expect(ended.outputs['status'], ended.stdout).toBe(status);
      expect(ended.result.rollout?.id).toBe(id);
      expectControllerRolloutEnded(shop, image);
    })(),
  );
});
