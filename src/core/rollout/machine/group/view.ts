// Presents a group as one rollout, so that commands and reports need no second set of rules.

import {
  mergeMemberMessages,
  prefixFindingWithDeployment,
  prefixWithDeployment,
} from '../../../../base/model/group.ts';
import { isTerminalPhase, type Rollout } from '../../../../base/model/rollout.ts';
import { updateRollout } from '../../../../base/model/update-rollout.ts';
import { isAwaitingApproval } from '../waiting.ts';

/** A group is open while any member is, and halted if any member is. It has passed only if all have. */
const PHASE_PRECEDENCE: readonly ((member: Rollout) => boolean)[] = [
  ({ phase }) => !isTerminalPhase(phase),
  ({ phase }) => phase === 'halted',
  ({ control }) => control.phaseOnReopen !== null,
  ({ phase }) => phase !== 'passed',
];

const hasOwnReason = ({ reason }: Rollout): boolean => reason !== null && reason.deployment === undefined;

/** Selects the member that decides the group's status: the one that failed, or that waits for a person. */
const selectDecidingMember = (members: readonly Rollout[]): Rollout => {
  const hasPrecedence = PHASE_PRECEDENCE.find((predicate) => members.some(predicate));
  const candidates = hasPrecedence === undefined ? members : members.filter(hasPrecedence);
  const member = candidates.find(hasOwnReason) ?? candidates.find(isAwaitingApproval) ?? candidates[0];
  if (member === undefined) throw new Error('a rollout needs at least one member');
  return member;
};

/** Returns the deciding member's rollout, with all members attached. This is the inverse of `listMembers`. */
export const combineMembers = (members: readonly Rollout[]): Rollout => {
  const member = selectDecidingMember(members);
  return member.plan.target.groupDeployments === undefined ? member : { ...member, members };
};

/** Gives a group the warnings and findings of all its members, for a report. */
export const withMessagesOfAllMembers = (rollout: Rollout): Rollout => {
  const { members } = rollout;
  if (members === undefined) return rollout;
  const warnings = members.map(({ plan, record }) => ({ name: plan.target.deployment, messages: record.warnings }));
  const findings = members.map(({ plan, record }) => ({ name: plan.target.deployment, messages: record.findings }));
  return updateRollout(rollout, {
    record: {
      warnings: mergeMemberMessages(warnings, prefixWithDeployment),
      findings: mergeMemberMessages(findings, prefixFindingWithDeployment),
    },
  });
};
