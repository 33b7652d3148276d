import { expect, test } from 'vitest';
import { applyObservedEvent, findFirstSimulatedState, hasOpenPoll } from './observing.ts';

const holding = findFirstSimulatedState((rollout) => rollout.stage.name === 'bake' && hasOpenPoll(rollout));

test.each([
  ['has exited', { startFailure: 'CrashLoopBackOff' }, true],
  ['only fails its probe', {}, false],
])('says whether the canary crashed if its last container %s', (_name, status, isCrash) => {
  const canary = holding.observation?.canary;
  if (canary == null) throw new Error('no canary was seen');
  const { reason } = applyObservedEvent(holding, { canary: { ...canary, ready: 0, ...status } });

  expect(reason?.code).toBe('canary-not-ready');
  expect(reason?.text.includes('crashed')).toBe(isCrash);
});
