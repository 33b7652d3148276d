// Runs the effects and the background watches of one Deployment's rollout, and logs its progress.

import { ObjectCache } from '../../../base/kube/objects.ts';
import { type Effect, isTerminalPhase, type Rollout } from '../../../base/model/rollout.ts';
import type { RolloutEvent } from '../../../base/model/rollout-events.ts';
import type { ReconcileContext } from './context.ts';
import { createLoadGenerator } from './load.ts';
import { createProgressLogger } from './progress-log.ts';
import { type LoopState, runEffectSafely } from './run-effect.ts';
import { watchCanaryReadyPods } from './watch-canary.ts';
import { superviseWatchdog } from './watchdog.ts';

export interface EffectRunner {
  /** Logs an event, starts the effects that it has opened, and aborts those that it has closed. */
  update(event: RolloutEvent, rollout: Rollout, recorded?: Rollout): void;
  stop(): Promise<void>;
}

/**
 * The abort controller of each effect that has started and is still open, by effect id. It is null once the effect has
 * finished.
 */
type RunningEffects = Map<number, AbortController | null>;

const abortClosedEffects = (running: RunningEffects, open: readonly Effect[]): void => {
  const openIds = new Set(open.map(({ id }) => id));
  for (const [id, stop] of running) {
    if (openIds.has(id)) continue;
    stop?.abort();
    running.delete(id);
  }
};

export const startEffectRunner = (
  context: ReconcileContext,
  initialRollout: Rollout,
  onEvent: (event: RolloutEvent) => void,
): EffectRunner => {
  const { clock } = context;
  const running: RunningEffects = new Map();
  const stopWatches = new AbortController();
  const loadGenerator = createLoadGenerator(context, initialRollout.plan, stopWatches.signal);
  const loopState: LoopState = { cache: ObjectCache.EMPTY, openEffects: [], writtenSplits: null, loadGenerator };
  const logEvent = createProgressLogger(context.log, clock.now());
  let current = initialRollout;
  const watches = [
    watchCanaryReadyPods(context, initialRollout.plan.target, stopWatches.signal, () =>
      onEvent({ kind: 'pods-lost', now: clock.now() }),
    ),
    superviseWatchdog(
      context,
      () => current,
      stopWatches.signal,
      (text) => context.log({ at: clock.now(), group: 'Watchdog', level: 'warning', text }),
    ),
  ];
  return {
    update: (event, rollout, recorded) => {
      // The late result of a read or timer that was aborted changes nothing, and is not logged.
      if (rollout === current || isTerminalPhase(current.phase)) return;
      logEvent(current, event, rollout, recorded);
      current = rollout;
      loopState.openEffects = rollout.effects.pending;
      abortClosedEffects(running, rollout.effects.pending);
      for (const effect of rollout.effects.pending.filter(({ id }) => !running.has(id))) {
        const stop = new AbortController();
        running.set(effect.id, stop);
        void runEffectSafely(context, rollout, effect, loopState, stop.signal).then((resultEvent) => {
          if (running.has(effect.id)) running.set(effect.id, null);
          if (resultEvent !== null) onEvent(resultEvent);
        });
      }
    },
    stop: async () => {
      stopWatches.abort();
      loopState.openEffects = [];
      abortClosedEffects(running, []);
      await Promise.all(watches);
    },
  };
};
