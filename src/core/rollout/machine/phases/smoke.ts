import type { Rollout } from '../../../../base/model/rollout.ts';
import { defineStage, type StageDefinition } from './stage-definition.ts';

/** The timeout allows three attempts of the slowest smoke test, plus a few attempts that could not be sent. */
const SMOKE_STAGE_TIMEOUT_MS = 180_000;

/** Returns the result of the smoke tests in the current stage, or null if there is none yet. */
export const findSmokeTestResult = ({
  stage: { name, since },
  checks: { smokeTestResult },
}: Rollout): Rollout['checks']['smokeTestResult'] | null =>
  name === 'smoke' && smokeTestResult !== undefined && smokeTestResult.at > since ? smokeTestResult : null;

/**
 * The stage that runs the user's smoke tests: before the canary gets users, and again after each new weight takes
 * effect.
 */
export const smokeStage: StageDefinition = defineStage('smoke', 'check-failed', {
  shouldRun: ({ plan }) => plan.smokeTests !== undefined && plan.smokeTests.length > 0,
  waitingFor: (rollout) => (findSmokeTestResult(rollout) === null ? 'the results of `checks`' : null),
  deadlineMs: () => SMOKE_STAGE_TIMEOUT_MS,
});
