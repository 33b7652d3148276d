// What `until` means for a job that takes over a rollout. A gate is only passed by a job that comes after it in the workflow.

import { formatWeight } from '../../util/format.ts';
import type { Rollout } from '../model/rollout.ts';
import { updatesUnderTraffic } from '../model/serving.ts';
import type { Until } from '../model/spec.ts';
import { isDeployedByUser, isInPlace } from './phases/in-place.ts';

export const untilText = (until: Until): string =>
  `until: ${until.kind === 'promotion' ? 'promotion' : formatWeight(until.weight)}`;

/** The rollout is at a gate: it was paused there, or is waiting for the user's deploy step. */
export const isAtGate = (rollout: Rollout): boolean =>
  (rollout.phase === 'left' && rollout.untilReached) ||
  (isDeployedByUser(rollout) && ['read-stable', 'await-stable'].includes(rollout.stage.name));

const anded = (names: readonly string[]): string =>
  names.length < 2 ? (names[0] ?? 'nothing') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

const noPromotionWait = (plan: Rollout['plan']): string | null =>
  isInPlace(plan) ? '`until: promotion` is not available with `promote-at: last-step`' : null;

/** Why a resumed rollout cannot end where a job's `until` says: null when it can, or when nothing was said. */
export const cannotEndThere = (until: Until | null, { plan, step, committedAt }: Rollout): string | null => {
  if (until === null) return null;
  if (committedAt !== null)
    return `it is too late for \`until\`, because ${updatesUnderTraffic(plan) ? 'stable is already being updated' : 'the canary already has all traffic'}`;
  if (until.kind === 'promotion') return noPromotionWait(plan);
  const ahead = plan.steps.slice(step + 1).map(({ asked }) => asked);
  if (ahead.includes(until.weight)) return null;
  const known = [...ahead.map(formatWeight), ...(noPromotionWait(plan) === null ? ['`promotion`'] : [])];
  return `\`until: ${formatWeight(until.weight)}\` does not match a remaining step. Remaining: ${anded(known)}`;
};
