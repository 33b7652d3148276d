// Handles the `until` input of a job that takes over a rollout. `until` sets a gate, at which a job ends and leaves the
// rollout paused. Only a job that comes after that gate in the workflow may continue past it.

import type { Rollout } from '../../../base/model/rollout.ts';
import { isStableUpdatedInPlace, isStableUpdatedUnderTraffic } from '../../../base/model/serving.ts';
import type { Until } from '../../../base/model/spec.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import { formatWeight } from '../../../base/util/format.ts';
import { isStableDeployedByUser } from './phases/in-place.ts';

export const formatUntilGate = (until: Until): string =>
  `until: ${until.kind === 'weight' ? formatWeight(until.weight) : until.kind}`;

/** True if the rollout was paused at an `until` gate, or is waiting for the user's deploy step. */
export const isAtUntilGate = (rollout: Rollout): boolean =>
  (rollout.phase === 'left' && rollout.control.isUntilReached && !endsAtVerdict(rollout.plan)) ||
  (isStableDeployedByUser(rollout) && hasStageFlag(rollout.stage, 'awaitsUserDeploy'));

const joinWithAnd = (names: readonly string[]): string =>
  names.length < 2 ? (names[0] ?? 'nothing') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

const findUntilPromotionProblem = (plan: Rollout['plan']): string | null =>
  isStableUpdatedInPlace(plan) ? '`until: promotion` is not available with `promote-at: last-step`' : null;

/** Returns why a resumed rollout cannot stop at the job's `until`. Returns null if it can, or if `until` is not set. */
export const findUntilGateProblem = (until: Until | null, { plan, step, promotion }: Rollout): string | null => {
  if (until === null) return null;
  // The pre-flight checks depend on who updates stable, so a later job cannot change that.
  if (endsAtVerdict(plan))
    return until.kind === 'verdict' ? null : 'the rollout was started with `until: verdict`. Remove `until`';
  if (until.kind === 'verdict') return '`until: verdict` must be set when the rollout starts';
  if (promotion.committedAt !== null)
    return `it is too late for \`until\`, because ${isStableUpdatedUnderTraffic(plan) ? 'stable is already being updated' : 'the canary already has all traffic'}`;
  if (until.kind === 'promotion') return findUntilPromotionProblem(plan);
  if (plan.stableOwner !== undefined)
    return `${plan.stableOwner} manages stable, so the rollout must keep \`until: promotion\``;
  const remainingWeights = plan.steps.slice(step + 1).map(({ configuredWeight }) => configuredWeight);
  if (remainingWeights.includes(until.weight)) return null;
  const choices = remainingWeights.map(formatWeight);
  if (findUntilPromotionProblem(plan) === null) choices.push('`promotion`');
  return `\`until: ${formatWeight(until.weight)}\` does not match a remaining step. Remaining: ${joinWithAnd(choices)}`;
};
