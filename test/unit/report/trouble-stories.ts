import { anObservation, aPlan, aRollout, aStep, at, counted } from '../../fakes/rollout.ts';
import { rolledBack, type Story } from '../../fakes/stories.ts';
import { CLUSTER_STORIES } from './cluster-stories.ts';
import { arm, finished, running } from './open-rollouts.ts';
import { WORKFLOW_STORIES } from './workflow-stories.ts';

const TOO_FEW_REQUESTS_TEXT = 'the canary had 7 of the 20 requests that a step needs';

/**
 * Report fixtures for rollouts that end or wait without a metric verdict against the new version. They also include the
 * cluster and workflow fixtures.
 */
export const TROUBLE_STORIES: Readonly<Record<string, Story>> = {
  ...CLUSTER_STORIES,
  ...WORKFLOW_STORIES,
  'not-judged': finished({
    ...rolledBack,
    steps: [
      aStep(500, '10:02:10', {
        endedAt: at('10:04:24'),
        verdict: 'failed',
        metrics: [counted([0, 7], [0, 150], { verdict: 'pending', explanation: TOO_FEW_REQUESTS_TEXT })],
      }),
    ],
    reason: {
      code: 'metric-no-data',
      text: `could not be judged: errors: ${TOO_FEW_REQUESTS_TEXT}, for 1m`,
      metric: 'errors',
    },
  }),
  'does-not-start': running(
    aRollout({
      phase: 'preparing',
      steps: [],
      step: -1,
      stage: { ...aRollout().stage, name: 'canary' },
      traffic: { ...aRollout().traffic, verified: null, firstAt: null },
      observation: anObservation({
        canary: {
          ...arm,
          ready: 0,
          problem: 'pod checkout-canary-1: container app: CrashLoopBackOff; last exit code 1, 1 restart',
          failure: 'CrashLoopBackOff',
        },
      }),
    }),
    '10:02:15',
  ),
  'first-numbers': running(
    aRollout({
      plan: aPlan(),
      steps: [
        aStep(500, '10:02:10', {
          endedAt: null,
          heldMs: 2_000,
          verdict: 'running',
          metrics: [counted([0, 0], [0, 0], { verdict: 'pending' })],
        }),
      ],
      step: 0,
    }),
    '10:02:13',
  ),
};
