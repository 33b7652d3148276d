// The state machine of a group, composed from that of one rollout. It is just as pure.

import { isTerminalPhase, type Rollout } from '../../../../base/model/rollout.ts';
import type { RolloutEvent } from '../../../../base/model/rollout-events.ts';
import { updateRollout } from '../../../../base/model/update-rollout.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { findCommandRejection, isCommandRecorded } from '../commands.ts';
import { applyRolloutEvent, handleRolloutEvent, makeNextStateTransition, withWaitsAndEffects } from '../decide.ts';
import { isWaitingForLead, makeNextGroupTransition } from './transitions.ts';
import { combineMembers } from './view.ts';

export interface MemberEvent {
  /** The index of the member that the event is for. Unset if it is for all, as a cancellation is. */
  readonly memberIndex?: number;
  readonly event: RolloutEvent;
}

const LEAD_POLL_INTERVAL_MS: Ms = 1_000;

/**
 * Passes a command to all members. It counts as accepted if any member accepts it, because only one may be waiting for
 * approval. All members record the same answer, and only one of them removes the command's annotation.
 */
const handleGroupCommand = (
  members: readonly Rollout[],
  event: Extract<RolloutEvent, { kind: 'commanded' }>,
): readonly Rollout[] => {
  const { command, now } = event;
  if (members.some((member) => isCommandRecorded(member, command))) return members;
  const openMembers = members.filter(({ phase }) => !isTerminalPhase(phase));
  const isAccepted = openMembers.some((member) => findCommandRejection(member, command) === null);
  const rejection = isAccepted ? null : findCommandRejection(combineMembers(members), command);
  return members.map((member) =>
    updateRollout(handleRolloutEvent(member, event), {
      control: {
        commands: [
          ...member.control.commands,
          { ...command, at: now, rejection, isAcknowledged: member !== openMembers[0] },
        ],
      },
    }),
  );
};

const handleMemberEvent = (
  members: readonly Rollout[],
  { memberIndex: recipient, event }: MemberEvent,
  recorded: Rollout | undefined,
): readonly Rollout[] => {
  if (event.kind === 'commanded') return handleGroupCommand(members, event);
  if (recipient === undefined) return members.map((member) => handleRolloutEvent(member, event));
  return members.map((member, index) => (index === recipient ? handleRolloutEvent(member, event, recorded) : member));
};

/** Records that a member waits for others, so that this time does not count towards its stage's timeout. */
const withGroupWait = (member: Rollout, members: readonly Rollout[], now: Ms): Rollout => {
  const stage = { ...member.stage, waitedForGroupAt: now };
  if (isWaitingForLead(member, members))
    return { ...member, stage: { ...stage, countedUntil: now, retryAt: now + LEAD_POLL_INTERVAL_MS } };
  return makeNextStateTransition(member, now) === member ? member : { ...member, stage };
};

/**
 * Computes the next state of all members from one event. A rollout of one Deployment is passed on to
 * `applyRolloutEvent`. `recorded` is the recipient after `recordRolloutEvent`, if the caller already has that.
 */
export const applyMemberEvent = (
  members: readonly Rollout[],
  memberEvent: MemberEvent,
  recorded?: Rollout,
): readonly Rollout[] => {
  const { event } = memberEvent;
  if (members.length === 1) return members.map((member) => applyRolloutEvent(member, event, recorded));

  let current = handleMemberEvent(members, memberEvent, recorded);
  let next = makeNextGroupTransition(current, event.now);
  while (next !== current) {
    current = next;
    next = makeNextGroupTransition(current, event.now);
  }
  return current.map((member, index) => {
    if (member !== members[index]) return withWaitsAndEffects(withGroupWait(member, current, event.now), event.now);
    // Each save holds all members, so it also stands for the periodic save of the others.
    return event.kind === 'saved' ? updateRollout(member, { effects: { savedAt: event.now } }) : member;
  });
};
