import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { type ReportFixture, rolledBackRollout } from '../../fakes/report-fixtures.ts';
import {
  buildErrorStepMetric,
  buildStepRecord,
  buildTestObservation,
  buildTestPlan,
  buildTestRollout,
  toEpochMs,
} from '../../fakes/rollout.ts';
import { NAMED_CLUSTER_FIXTURES } from './cluster-fixtures.ts';
import { toFinishedReportFixture, toRunningReportFixture, updatedStableStatus } from './open-rollouts.ts';
import { WORKFLOW_CHECK_FIXTURES } from './workflow-fixtures.ts';

const TOO_FEW_REQUESTS_TEXT = 'the canary had 7 of the 20 requests that a step needs';

/**
 * Report fixtures for rollouts that end or wait without a metric verdict against the new version. They also include the
 * cluster and workflow fixtures.
 */
export const INCONCLUSIVE_ROLLOUT_FIXTURES: Readonly<Record<string, ReportFixture>> = {
  ...NAMED_CLUSTER_FIXTURES,
  ...WORKFLOW_CHECK_FIXTURES,
  'not-judged': toFinishedReportFixture(
    updateRollout(rolledBackRollout, {
      record: {
        steps: [
          buildStepRecord(500, '10:02:10', {
            endedAt: toEpochMs('10:04:24'),
            verdict: 'failed',
            metrics: [
              buildErrorStepMetric([0, 7], [0, 150], { verdict: 'pending', explanation: TOO_FEW_REQUESTS_TEXT }),
            ],
          }),
        ],
      },
      reason: {
        code: 'metric-no-data',
        text: `could not be judged: errors: ${TOO_FEW_REQUESTS_TEXT}, for 1m`,
        metric: 'errors',
      },
    }),
  ),
  'does-not-start': toRunningReportFixture(
    buildTestRollout({
      phase: 'preparing',
      record: { steps: [] },
      step: -1,
      stage: { ...buildTestRollout().stage, name: 'canary' },
      traffic: { ...buildTestRollout().traffic, verified: null, firstTrafficAt: null },
      observation: buildTestObservation({
        canary: {
          ...updatedStableStatus,
          ready: 0,
          problem: 'pod checkout-canary-1: container app: CrashLoopBackOff; last exit code 1, 1 restart',
          startFailure: 'CrashLoopBackOff',
        },
      }),
    }),
    '10:02:15',
  ),
  'first-numbers': toRunningReportFixture(
    buildTestRollout({
      plan: buildTestPlan(),
      record: {
        steps: [
          buildStepRecord(500, '10:02:10', {
            endedAt: null,
            heldMs: 2_000,
            verdict: 'running',
            metrics: [buildErrorStepMetric([0, 0], [0, 0], { verdict: 'pending' })],
          }),
        ],
      },
      step: 0,
    }),
    '10:02:13',
  ),
};
