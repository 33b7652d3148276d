import type { Rollout } from '../rollout/model/rollout.ts';
import type { Arm, Ms } from '../util/units.ts';
import { subjectOf } from './metric-state.ts';

/** Until when stable's series may count the old version, and since when a pod that appears is of the new one. */
export interface Update {
  readonly from: Ms;
  readonly to: Ms;
}

/**
 * The first scrape after stable's update has the old version's last requests too. Where the release is the fix, those are
 * failures. null: what the arm counts now is of one version.
 */
export const updateOf = (rollout: Rollout, arm: Arm): Update | null => {
  const { committedAt, stage, plan } = rollout;
  if (arm !== 'stable' || committedAt === null || subjectOf(rollout) !== 'stable') return null;
  if (stage.name === 'read-stable' || stage.name === 'await-stable')
    return { from: committedAt, to: Number.POSITIVE_INFINITY };
  // `return-some` lasts two scrapes; without a router there is none.
  return stage.name === 'return-some' || !plan.abilities.allTraffic ? { from: committedAt, to: stage.since } : null;
};
