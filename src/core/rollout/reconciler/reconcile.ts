import type { RolloutCommand } from '../../../base/model/command.ts';
import { listMembers } from '../../../base/model/group.ts';
import { isTerminalPhase, type Rollout } from '../../../base/model/rollout.ts';
import type { RolloutEvent } from '../../../base/model/rollout-events.ts';
import { createMailbox } from '../../../base/util/mailbox.ts';
import { applyMemberEvent, type MemberEvent } from '../machine/group/decide.ts';
import { combineMembers } from '../machine/group/view.ts';
import { recordRolloutEvent } from '../machine/record.ts';
import { getMemberContext, type ReconcileContext } from './context.ts';
import { type EffectRunner, startEffectRunner } from './effect-runner.ts';
import { checkLockAfterSuspension, renewLeaseUntilAborted } from './lease.ts';
import { withSharedSaves } from './shared-save.ts';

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
  const events = createMailbox<MemberEvent>();
  const broadcast = (event: RolloutEvent): void => events.push({ event });
  const stopLoop = new AbortController();
  let rollout = initialRollout;
  let lastEventAt = clock.now();

  const onCancel = (): void => broadcast({ kind: 'cancel-requested', now: clock.now(), rollbackSent: false });
  context.cancelSignal.addEventListener('abort', onCancel, { once: true });
  if (context.cancelSignal.aborted) onCancel();
  const background = [
    renewLeaseUntilAborted(context, stopLoop.signal, (how) => broadcast({ kind: 'lock-lost', now: clock.now(), how })),
    watchCommands(context, stopLoop.signal, (command) => broadcast({ kind: 'commanded', now: clock.now(), command })),
  ];
  const store = rollout.members === undefined ? context.store : withSharedSaves(context.store, () => rollout);
  const runners = listMembers(rollout).map((member, index) =>
    startEffectRunner({ ...getMemberContext(context, member), store }, member, (event) =>
      events.push(event.kind === 'lock-lost' ? { event } : { memberIndex: index, event }),
    ),
  );
  for (const event of initialEvents) broadcast(event);
  broadcast({ kind: 'started', now: clock.now() });
  try {
    while (!isTerminalPhase(rollout.phase)) {
      let next = await events.next();
      const lossReason = await checkLockAfterSuspension(context, lastEventAt);
      lastEventAt = clock.now();
      if (lossReason !== null) next = { event: { kind: 'lock-lost', now: lastEventAt, how: lossReason } };
      rollout = applyEventAndRunEffects(rollout, next, runners);
      yield rollout;
    }
  } finally {
    context.cancelSignal.removeEventListener('abort', onCancel);
    stopLoop.abort();
    await Promise.all([...background, ...runners.map((runner) => runner.stop())]);
  }
}

const applyEventAndRunEffects = (
  rollout: Rollout,
  memberEvent: MemberEvent,
  runners: readonly EffectRunner[],
): Rollout => {
  const { memberIndex: recipientIndex, event } = memberEvent;
  const recipient = recipientIndex === undefined ? undefined : listMembers(rollout)[recipientIndex];
  const recorded = recipient && recordRolloutEvent(recipient, event);
  const members = applyMemberEvent(listMembers(rollout), memberEvent, recorded);
  for (const [index, member] of members.entries()) {
    if (recipientIndex === undefined || recipientIndex === index) runners[index]?.update(event, member, recorded);
    else runners[index]?.update({ kind: 'group-changed', now: event.now }, member);
  }
  return combineMembers(members);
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
