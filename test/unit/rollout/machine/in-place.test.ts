import { describe, expect, test } from 'vitest';
import type { Rollout, VersionStatus } from '../../../../src/model/rollout.ts';
import { applyRolloutEvent } from '../../../../src/rollout/machine/decide.ts';
import { reopenSavedRollout } from '../../../../src/rollout/machine/reopen.ts';
import { aPlan } from '../plan.ts';
import { isPolling, observe, whenever } from './observing.ts';

// `promote-at: last-step`: the ends that no scenario comes to by itself.

const inPlace: typeof whenever = (isIt, trouble) => whenever(isIt, trouble, aPlan({ promoteAt: 'last-step' }));
const updating = inPlace((rollout) => rollout.stage.name === 'stable-ready' && isPolling(rollout));

const armOf = (arm: VersionStatus | null | undefined, change: Partial<VersionStatus>): VersionStatus => {
  if (arm == null) throw new Error('there is no such arm');
  return { ...arm, ...change };
};

const wokenAt = (rollout: Rollout, now: number): Rollout => {
  const wake = rollout.open.find(({ kind }) => kind === 'wake');
  return applyRolloutEvent(rollout, { kind: 'woke', effect: wake?.id ?? -1, now });
};

const where = ({ phase, stage, traffic }: Rollout) => [phase, stage.name, traffic.wanted.canary];

describe('an update in place', () => {
  test('to another image than was judged takes its users away, as far as the canary has pods', () => {
    const { observation } = updating;
    const after = observe(updating, {
      progress: { kind: 'done' },
      stable: armOf(observation?.stable, { imageIds: ['checkout@sha256:2'] }),
      canary: armOf(observation?.canary, { imageIds: ['checkout@sha256:1'] }),
    });

    expect(where(after)).toEqual(['promoting', 'keep-canary', 6_660]);
    expect(after.reason?.code).toBe('image-moved');
  });

  test('that cannot go on leaves the traffic as it is, because old pods of stable serve', () => {
    const reason = 'Stable has 0 of 3 pods updated and 3 ready after progressDeadlineSeconds: no room';
    const after = observe(updating, { progress: { kind: 'failed', code: 'promote-failed', reason } });

    expect(where(after)).toEqual(['halted', 'stable-ready', 5_000]);
    expect(after.reason?.text).toBe(reason);
  });

  test('with nobody left on either side halts: there is no better place', () => {
    const { observation } = updating;
    const after = observe(updating, {
      stable: armOf(observation?.stable, { ready: 0 }),
      canary: armOf(observation?.canary, { ready: 0 }),
    });

    expect(where(after)).toEqual(['halted', 'stable-ready', 5_000]);
  });

  test('sends nothing to stable while a pod of the canary is left', () => {
    const after = observe(updating, { canary: armOf(updating.observation?.canary, { ready: 1 }) });

    expect(where(after)).toEqual(['promoting', 'stable-ready', 5_000]);
  });
});

describe('a canary that should have everything after an update in place', () => {
  const waiting = inPlace(
    (rollout) => rollout.stage.name === 'keep-capacity' && isPolling(rollout) && rollout.stage.write.kind === 'done',
    { stableErrors: 0.4 },
  );

  test('keeps the part that its pods can take when no more of them come up', () => {
    const seen = observe(waiting, { canary: armOf(waiting.observation?.canary, { replicas: 3 }) });
    const after = wokenAt(seen, waiting.stage.since + 121_000);

    expect(where(after)).toEqual(['halted', 'keep-capacity', 6_660]);
    expect(after.reason?.text).toContain(waiting.reason?.text ?? 'no first reason');
    expect(after.reason?.text).toMatch(/\b2m\b.*\b2\/3\b/);
  });

  test('goes on so after a runner that died, and a cancel changes nothing', () => {
    expect(where(reopenSavedRollout(waiting, null, waiting.stage.since + 60_000))).toEqual([
      'promoting',
      'keep-capacity',
      6_660,
    ]);
    const cancelled = applyRolloutEvent(waiting, {
      kind: 'cancel-requested',
      now: waiting.stage.since,
      wayBackSent: false,
    });
    expect(where(cancelled)).toEqual(where(waiting));
  });

  test('is promoted when a person asks for it, judged from 80% on', () => {
    const halted = inPlace(({ phase }) => phase === 'halted', { stableErrors: 0.4 });
    expect(where(halted)).toEqual(['halted', 'keep-canary', 10_000]);
    const opened = reopenSavedRollout(halted, null, halted.finishedAt ?? 0);

    const after = applyRolloutEvent(opened, {
      kind: 'commanded',
      now: (halted.finishedAt ?? 0) + 1_000,
      command: { name: 'promote', rolloutId: null, by: 'octocat', id: null, raw: 'promote' },
    });

    expect(where(after)).toEqual(['promoting', 'update-stable', 10_000]);
  });
});

test('a runner that died while the updated stable is judged looks at stable first', () => {
  const judging = inPlace(({ stage }) => stage.name === 'return-some');

  expect(where(reopenSavedRollout(judging, null, judging.stage.since + 60_000))).toEqual([
    'promoting',
    'stable-ready',
    5_000,
  ]);
});
