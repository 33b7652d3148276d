import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../src/model/rollout.ts';
import { CONDUCT } from '../../../fakes/conduct.ts';
import { aPlan, aRollout } from '../../../fakes/rollout.ts';
import { ours, STATE, setUp } from './store-fixture.ts';

const { signal } = new AbortController();

/** Saves each rollout in turn, and returns the ConfigMap's `data.hold` after each save. */
const listSavedHoldValues = async (...rollouts: readonly Rollout[]): Promise<readonly unknown[]> => {
  const { store, cluster } = setUp();
  const stateStore = store();
  await stateStore.acquire(ours, signal);
  const holdValues: unknown[] = [];
  for (const rollout of rollouts) {
    await stateStore.save(rollout, signal);
    holdValues.push(Object(cluster.get(STATE)?.['data']).hold);
  }
  return holdValues;
};

const plan = aPlan({ conduct: { ...CONDUCT, holdMs: 600_000 } });
const buildPausedRollout = (finishedAt: number): Rollout => ({
  ...aRollout(),
  plan,
  phase: 'left',
  paused: { by: 'octocat', since: 1_000_000 },
  finishedAt,
});

describe('the ConfigMap’s `hold` key, for the watchdog, which cannot parse JSON', () => {
  test('sets no `hold` key while a run is active, even if the rollout is paused', async () => {
    const activeRollout = { ...aRollout(), plan };

    expect(await listSavedHoldValues(activeRollout, { ...activeRollout, paused: { by: 'octocat', since: 1 } })).toEqual(
      [undefined, undefined],
    );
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
    expect(await listSavedHoldValues(buildPausedRollout(1_000_000), { ...aRollout(), plan })).toEqual([
      '600',
      undefined,
    ]);
  });

  test('sets `hold` to `halted` for a halted rollout', async () => {
    expect(await listSavedHoldValues({ ...aRollout(), phase: 'halted' })).toEqual(['halted']);
  });
});
