// A group is a release of several Deployments with one verdict. Each changed Deployment is a member, with a rollout of
// its own. The members share one lock and one saved state. The first member leads: it runs the migrations and Helm.

import type { Plan } from './plan.ts';
import type { Rollout } from './rollout.ts';
import type { Spec } from './spec.ts';
import type { Target } from './target.ts';

/** Lists the Deployments that the `deployment` input names. */
export const listNamedDeployments = ({
  deployment,
  groupDeployments,
}: Pick<Spec, 'deployment' | 'groupDeployments'>): readonly string[] => groupDeployments ?? [deployment];

/** Returns the Deployment after which the lock, the saved state and the commit status are named. */
export const getStateOwner = ({
  deployment,
  groupDeployments,
}: Pick<Target, 'deployment' | 'groupDeployments'>): string => groupDeployments?.[0] ?? deployment;

/** Lists the rollouts of a group. A rollout of one Deployment is its own only member. */
export const listMembers = (rollout: Rollout): readonly Rollout[] => rollout.members ?? [rollout];

export const getLeadMember = (rollout: Rollout): Rollout => rollout.members?.[0] ?? rollout;

/** True if this member was ready to go on at its last poll, and another was not. */
export const isWaitingForGroup = ({ stage, effects }: Rollout): boolean =>
  stage.waitedForGroupAt !== undefined && stage.waitedForGroupAt >= effects.polledAt;

/**
 * Merges the members' messages. A message that all members have appears once, and any other is passed to `withName`,
 * together with its member's name.
 */
export const mergeMemberMessages = <Message>(
  members: readonly { readonly name: string; readonly messages: readonly Message[] }[],
  withName: (message: Message, name: string) => Message,
): readonly Message[] => {
  const keysByMember = members.map(({ messages }) => new Set(messages.map((message) => JSON.stringify(message))));
  const isShared = (message: Message): boolean => keysByMember.every((keys) => keys.has(JSON.stringify(message)));
  const merged = members[0]?.messages.filter(isShared) ?? [];
  for (const { name, messages } of members)
    merged.push(...messages.filter((message) => !isShared(message)).map((message) => withName(message, name)));
  return merged;
};

export const prefixWithDeployment = (text: string, name: string): string => `${name}: ${text}`;

export const prefixFindingWithDeployment = <Finding extends { readonly message: string }>(
  finding: Finding,
  name: string,
): Finding => ({ ...finding, message: prefixWithDeployment(finding.message, name) });

export const findMemberByName = <Member extends { readonly plan: Plan }>(
  members: readonly Member[],
  deployment: string,
): Member | undefined => members.find(({ plan }) => plan.target.deployment === deployment);
