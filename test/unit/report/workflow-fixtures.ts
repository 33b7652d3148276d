import type { RequestedCheck } from '../../../src/base/model/checks.ts';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { type ReportFixture, rolledBackRollout } from '../../fakes/report-fixtures.ts';
import { buildTestPlan, buildTestRollout, toEpochMs } from '../../fakes/rollout.ts';
import { toFinishedReportFixture, toRunningReportFixture } from './open-rollouts.ts';

const RUNS_URL = 'https://github.example/acme/shop/actions/runs';

const buildRequestedCheck = (step: number, changes: Partial<RequestedCheck> = {}): RequestedCheck => ({
  file: 'smoke-test.yml',
  step,
  requestedAt: toEpochMs('10:02:10'),
  endedAt: toEpochMs('10:03:15'),
  state: 'passed',
  run: { id: 900 + step, url: `${RUNS_URL}/${900 + step}` },
  why: null,
  nextPollAt: toEpochMs('10:03:15'),
  ...changes,
});

const plan = buildTestPlan({
  workflows: [{ file: 'smoke-test.yml', timeoutMs: 600_000, trigger: 'weights', ref: 'main' }],
});
const WAITING_REASON = 'it is waiting for an approval or another protection rule of its environment';

/** Report fixtures for rollouts that run one of the user's workflows as a check. */
export const WORKFLOW_CHECK_FIXTURES: Readonly<Record<string, ReportFixture>> = {
  'workflow-waits': toRunningReportFixture(
    buildTestRollout({
      plan,
      checks: {
        workflows: [
          buildRequestedCheck(-1),
          buildRequestedCheck(2, { state: 'started', endedAt: null, why: WAITING_REASON }),
        ],
      },
    }),
    '10:04:00',
  ),
  'workflow-failed': toFinishedReportFixture(
    updateRollout(rolledBackRollout, {
      plan,
      reason: {
        code: 'check-failed',
        text: `the canary failed a check: the workflow smoke-test.yml failed: ${RUNS_URL}/902`,
        metric: null,
      },
      checks: { workflows: [buildRequestedCheck(-1), buildRequestedCheck(2, { state: 'failed', why: 'failed' })] },
    }),
  ),
};

/** Builds a report fixture whose saved workflow checks have hostile file names, reasons and URLs. */
export const buildHostileWorkflowFixture = (hostileText: string): ReportFixture =>
  toRunningReportFixture(
    buildTestRollout({
      plan,
      checks: {
        workflows: [
          buildRequestedCheck(-1, {
            file: hostileText,
            state: 'started',
            endedAt: null,
            why: hostileText,
            run: { id: 1, url: hostileText },
          }),
          buildRequestedCheck(0, {
            file: hostileText,
            run: { id: 1, url: 'https://evil.invalid/o/r/actions/runs/1?x=)[y](z' },
          }),
        ],
      },
    }),
    '10:04:00',
  );
