import type { RolloutCommand } from '../../model/command.ts';
import type { Effect, Rollout, RolloutEvent } from '../../model/rollout.ts';
import { createMailbox } from '../../util/mailbox.ts';
import { applyRolloutEvent } from '../machine/decide.ts';
import { recordRolloutEvent } from '../machine/record.ts';
import { isTerminalPhase } from '../machine/stage.ts';
import type { ReconcileContext } from './context.ts';
import { checkLockAfterSuspension, renewLeaseUntilAborted } from './lease.ts';
import { createLoadGenerator } from './load.ts';
import { EMPTY_CACHE } from './observe.ts';
import { createProgressLogger } from './progress-log.ts';
import { type LoopState, runEffectSafely } from './run-effect.ts';
import { watchCanaryReadyPods } from './watch-canary.ts';
import { superviseWatchdog } from './watchdog.ts';

/**
 * Runs the state machine until the rollout is in a terminal phase, and yields the rollout after every event. The loop
 * starts new effects, aborts the reads and timers that are not needed any more, and feeds the results back as events. A
 * write that was sent cannot be aborted. `initialEvents` has the commands that were pending when this job took over the
 * rollout.
 */
export async function* runReconcileLoop(
  context: ReconcileContext,
  initialRollout: Rollout,
  initialEvents: readonly RolloutEvent[] = [],
): AsyncGenerator<Rollout> {
  const { clock } = context;
  const events = createMailbox<RolloutEvent>();
  const running: RunningEffects = new Map();
  const stopLoop = new AbortController();
  const load = createLoadGenerator(context, initialRollout.plan, stopLoop.signal);
  const loopState: LoopState = { cache: EMPTY_CACHE, open: [], writtenSplits: null, load };
  let rollout = initialRollout;
  let lastEventAt = clock.now();
  const logEvent = createProgressLogger(context.log, lastEventAt);

  const onCancel = (): void => {
    events.push({ kind: 'cancel-requested', now: clock.now(), wayBackSent: false });
  };
  context.cancelled.addEventListener('abort', onCancel, { once: true });
  if (context.cancelled.aborted) onCancel();
  const background = [
    renewLeaseUntilAborted(context, stopLoop.signal, (how) =>
      events.push({ kind: 'lock-lost', now: clock.now(), how }),
    ),
    watchCommands(context, stopLoop.signal, (command) => events.push({ kind: 'commanded', now: clock.now(), command })),
    watchCanaryReadyPods(context, initialRollout.plan.target, stopLoop.signal, () =>
      events.push({ kind: 'pods-lost', now: clock.now() }),
    ),
    superviseWatchdog(
      context,
      () => rollout,
      stopLoop.signal,
      (text) => context.log({ at: clock.now(), group: 'Watchdog', level: 'warning', text }),
    ),
  ];
  for (const event of initialEvents) events.push(event);
  events.push({ kind: 'started', now: clock.now() });
  try {
    while (!isTerminalPhase(rollout.phase)) {
      const next = await events.next();
      const lossReason = await checkLockAfterSuspension(context, lastEventAt);
      lastEventAt = clock.now();
      const event: RolloutEvent = lossReason === null ? next : { kind: 'lock-lost', now: lastEventAt, how: lossReason };
      const before = rollout;
      const recorded = recordRolloutEvent(before, event);
      rollout = applyRolloutEvent(before, event, recorded);
      // The late result of a read or timer that was aborted changes nothing, and is not logged.
      if (rollout !== before) logEvent(before, event, rollout, recorded);
      loopState.open = rollout.open;
      abortClosedEffects(running, rollout.open);
      for (const effect of rollout.open.filter(({ id }) => !running.has(id))) {
        const stop = new AbortController();
        running.set(effect.id, stop);
        void runEffectSafely(context, rollout, effect, loopState, stop.signal).then((resultEvent) => {
          if (running.has(effect.id)) running.set(effect.id, null);
          if (resultEvent !== null) events.push(resultEvent);
        });
      }
      yield rollout;
    }
  } finally {
    context.cancelled.removeEventListener('abort', onCancel);
    stopLoop.abort();
    loopState.open = [];
    for (const stop of running.values()) stop?.abort();
    await Promise.all(background);
  }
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

/**
 * Watches the state ConfigMap for commands such as `pause`, and passes them to `onCommand`. If they cannot be read, the
 * rollout continues without them.
 */
const watchCommands = async (
  { store }: ReconcileContext,
  signal: AbortSignal,
  onCommand: (command: RolloutCommand) => void,
): Promise<void> => {
  try {
    for await (const command of store.watchCommands(signal)) onCommand(command);
  } catch {
    // The watch was aborted, or it failed permanently. The next run will find any pending command.
  }
};
