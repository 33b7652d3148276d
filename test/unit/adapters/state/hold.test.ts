import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { updateRollout } from '../../../../src/base/model/update-rollout.ts';
import { buildTestPlan, buildTestRollout } from '../../../fakes/rollout.ts';
import { UNGATED_ROLLOUT_POLICY } from '../../../fakes/rollout-policy.ts';
import { createStateStoreFixture, firstRunHolder, STATE_CONFIG_MAP_REF } from './store-fixture.ts';

const { signal } = new AbortController();

/** Saves each rollout in turn, and returns the ConfigMap's `data.hold` after each save. */
const listSavedHoldValues = async (...rollouts: readonly Rollout[]): Promise<readonly unknown[]> => {
  const { store, cluster } = createStateStoreFixture();
  const stateStore = store();
  await stateStore.acquire(firstRunHolder, signal);
  const holdValues: unknown[] = [];
  for (const rollout of rollouts) {
    await stateStore.save(rollout, signal);
    holdValues.push(Object(cluster.get(STATE_CONFIG_MAP_REF)?.['data']).hold);
  }
  return holdValues;
};

const plan = buildTestPlan({ policy: { ...UNGATED_ROLLOUT_POLICY, holdMs: 600_000 } });
const buildPausedRollout = (finishedAt: number): Rollout =>
  updateRollout(buildTestRollout(), {
    plan,
    phase: 'left',
    control: { paused: { by: 'octocat', since: 1_000_000 } },
    record: { finishedAt },
  });

describe('the ConfigMap’s `hold` key, for the watchdog, which cannot parse JSON', () => {
  test('sets no `hold` key while a run is active, even if the rollout is paused', async () => {
    const activeRollout = { ...buildTestRollout(), plan };

    expect(
      await listSavedHoldValues(
        activeRollout,
        updateRollout(activeRollout, { control: { paused: { by: 'octocat', since: 1 } } }),
      ),
    ).toEqual([undefined, undefined]);
  });

  test('sets `hold` to the remaining seconds once the job has deliberately left the rollout paused', async () => {
    expect(
      await listSavedHoldValues(
        buildPausedRollout(1_000_000),
        buildPausedRollout(1_100_500),
        buildPausedRollout(9_000_000),
      ),
    ).toEqual(['600', '500', '0']);
  });

  test('removes the `hold` key when a run resumes the rollout', async () => {
    expect(await listSavedHoldValues(buildPausedRollout(1_000_000), { ...buildTestRollout(), plan })).toEqual([
      '600',
      undefined,
    ]);
  });

  test('sets `hold` to `halted` for a halted rollout', async () => {
    expect(await listSavedHoldValues({ ...buildTestRollout(), phase: 'halted' })).toEqual(['halted']);
  });
});
