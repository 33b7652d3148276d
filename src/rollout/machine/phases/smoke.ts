import type { Rollout } from '../../model/rollout.ts';
import { type StageRule, stage } from './rule.ts';

/** Three tries of the slowest check, and a few in which nobody could ask. */
const LONGEST_MS = 180_000;

/** What the canary answered to the user's own checks in this stage; null: nothing yet. */
export const answered = ({ stage: { name, since }, smoked }: Rollout): Rollout['smoked'] | null =>
  name === 'smoke' && smoked !== undefined && smoked.at > since ? smoked : null;

/** The user's own checks: before the first user, and again as soon as a new weight is in force. */
export const smoke: StageRule = stage('smoke', 'check-failed', {
  applies: ({ plan }) => plan.smoke !== undefined && plan.smoke.length > 0,
  waitingFor: (rollout) => (answered(rollout) === null ? 'the results of `checks`' : null),
  deadlineMs: () => LONGEST_MS,
});
