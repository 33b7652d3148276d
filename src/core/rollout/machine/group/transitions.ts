// Keeps the members of a group together. Each member's own state machine proposes its next transition, and three rules
// decide:
//
// 1. If one member goes back to the old version, all do.
// 2. A member enters the next section when all members are ready for it.
// 3. If no member can go on, all end as the member that paused or halted.

import { prefixWithDeployment } from '../../../../base/model/group.ts';
import type { Reason } from '../../../../base/model/reason.ts';
import { isTerminalPhase, type Rollout } from '../../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../../base/model/stages.ts';
import { updateRollout } from '../../../../base/model/update-rollout.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { canUndoPromotion, isMovedPortUnderTraffic } from '../commands.ts';
import { makeNextStateTransition } from '../decide.ts';
import { withFailedCanaryKept } from '../held-canary.ts';
import { undoPromotion } from '../read-stable.ts';
import { dropCancellableEffects, enterTerminalPhase, startRollback } from '../transitions.ts';
import { getSection, SECTIONS } from './sections.ts';

interface Proposal {
  readonly current: Rollout;
  /** The member after its next transition. It is the same object as `current` while the member is busy. */
  readonly next: Rollout;
}

/** A halt before the point of no return is a rollback that could not begin or end. */
const isGoingBack = ({ phase, promotion }: Rollout): boolean =>
  phase === 'rolling-back' ||
  phase === 'rolled-back' ||
  promotion.isUndoing ||
  (phase === 'halted' && promotion.committedAt === null);

/** True if a task of the whole release has failed. A promotion fails and is undone at once only by such a task. */
const hasReleaseTaskFailed = ({ reason, promotion }: Rollout): boolean =>
  reason?.code === 'migration-failed' ||
  reason?.code === 'release-incomplete' ||
  (promotion.isUndoing && reason?.code === 'promote-failed');

const buildReasonForOtherMembers = (failed: Rollout): Reason => {
  const { reason } = failed;
  if (reason?.deployment !== undefined) return reason;
  const { deployment } = failed.plan.target;
  if (reason !== null && hasReleaseTaskFailed(failed)) return { ...reason, deployment, isReleaseWide: true };
  const text = prefixWithDeployment(reason?.text ?? 'The rollout stopped', deployment);
  return { code: reason?.code ?? 'internal-error', text, metric: null, deployment };
};

const followRollback = (member: Rollout, reason: Reason, now: Ms): Rollout => {
  if (isTerminalPhase(member.phase) || isGoingBack(member)) return member;
  if (member.promotion.committedAt === null) return startRollback(member, reason, now);
  // A failed `helm upgrade --atomic` moves the ports back itself, and the other members must follow it.
  const canGoBack = canUndoPromotion(member) || isMovedPortUnderTraffic(member);
  return canGoBack ? undoPromotion(dropCancellableEffects(member), reason, now) : member;
};

const isFailure = ({ current, next }: Proposal): boolean =>
  next !== current && (next.phase === 'halted' || (isGoingBack(next) && !isGoingBack(current)));

const getWantedSection = ({ current, next }: Proposal): number =>
  next !== current && next.phase === 'left' ? Math.max(getSection(current), SECTIONS.pause) : getSection(next);

/** All members pass the point of no return at one instant, so that a cancellation treats them alike. */
const withSharedCommitTime = (member: Rollout, now: Ms): Rollout =>
  hasStageFlag(member.stage, 'isPointOfNoReturn')
    ? updateRollout(member, { promotion: { committedAt: member.promotion.committedAt ?? now } })
    : member;

const advanceTogether = (proposals: readonly Proposal[], now: Ms): readonly Rollout[] => {
  const openSection = Math.min(...proposals.map(getWantedSection));
  return proposals.map(({ current, next }) => {
    if (next === current || next.phase === 'left') return current;
    return getSection(next) <= Math.max(openSection, getSection(current)) ? withSharedCommitTime(next, now) : current;
  });
};

const endLikeStoppedMember = (member: Rollout, stopped: Rollout, now: Ms): Rollout => {
  if (isTerminalPhase(member.phase)) return member;
  const { control, reason } = stopped;
  if (stopped.phase === 'left')
    return enterTerminalPhase(
      updateRollout(member, { control: { paused: control.paused, isUntilReached: control.isUntilReached } }),
      'left',
      reason,
      now,
    );
  if (stopped.phase === 'halted') return enterTerminalPhase(member, 'halted', buildReasonForOtherMembers(stopped), now);
  return withFailedCanaryKept(enterTerminalPhase(member, 'rolled-back', member.reason, now), now);
};

const endTogether = (proposals: readonly Proposal[], now: Ms): readonly Rollout[] => {
  const members = proposals.map(({ current, next }) => (next.phase === 'left' ? next : current));
  const stoppedMembers = members.filter(({ control }) => control.phaseOnReopen !== null);
  const stopped = stoppedMembers.find(({ phase }) => phase === 'halted') ?? stoppedMembers[0];
  return stopped === undefined ? members : members.map((member) => endLikeStoppedMember(member, stopped, now));
};

/** True if the member must not write its stable yet, because the lead has not promoted or reverted the release. */
export const isWaitingForLead = (member: Rollout, [lead]: readonly Rollout[]): boolean => {
  if (member === lead || lead?.stage.name !== member.stage.name || lead.stage.write.kind === 'done') return false;
  return hasStageFlag(member.stage, 'waitsForLeadWrite');
};

/** Makes at most one transition for each member. Returns the same list if nothing changes. */
export const makeNextGroupTransition = (members: readonly Rollout[], now: Ms): readonly Rollout[] => {
  const hasChanged = (next: readonly Rollout[]): boolean => next.some((member, index) => member !== members[index]);

  const failed = members.find(isGoingBack);
  if (failed !== undefined) {
    const followers = members.map((member) => followRollback(member, buildReasonForOtherMembers(failed), now));
    if (hasChanged(followers)) return followers;
  }

  const proposals = members.map((current) => ({ current, next: makeNextStateTransition(current, now) }));
  if (proposals.some(isFailure))
    return proposals.map((proposal) => (isFailure(proposal) ? proposal.next : proposal.current));
  const advanced = advanceTogether(proposals, now);
  if (hasChanged(advanced)) return advanced;

  const isBusy = ({ current, next }: Proposal): boolean =>
    next === current && !isTerminalPhase(current.phase) && !isWaitingForLead(current, members);
  if (proposals.some(isBusy)) return members;
  const ended = endTogether(proposals, now);
  return hasChanged(ended) ? ended : members;
};
