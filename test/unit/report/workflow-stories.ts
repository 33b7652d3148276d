import type { RequestedCheck } from '../../../src/model/checks.ts';
import { aPlan, aRollout, at } from '../../fakes/rollout.ts';
import { rolledBack, type Story } from '../../fakes/stories.ts';
import { finished, running } from './open-rollouts.ts';

const URL = 'https://github.example/acme/shop/actions/runs';

const asked = (step: number, changes: Partial<RequestedCheck> = {}): RequestedCheck => ({
  file: 'smoke-test.yml',
  step,
  askedAt: at('10:02:10'),
  endedAt: at('10:03:15'),
  state: 'passed',
  run: { id: 900 + step, url: `${URL}/${900 + step}` },
  why: null,
  nextAt: at('10:03:15'),
  ...changes,
});

const plan = aPlan({ workflows: [{ file: 'smoke-test.yml', withinMs: 600_000, at: 'weights', ref: 'main' }] });
const waits = 'it is waiting for an approval or another protection rule of its environment';

/** What workflows of the user have to say. */
export const WORKFLOW_STORIES: Readonly<Record<string, Story>> = {
  'workflow-waits': running(
    aRollout({ plan, workflows: [asked(-1), asked(2, { state: 'started', endedAt: null, why: waits })] }),
    '10:04:00',
  ),
  'workflow-failed': finished({
    ...rolledBack,
    plan,
    reason: {
      code: 'check-failed',
      text: `the canary failed a check: the workflow smoke-test.yml failed: ${URL}/902`,
      metric: null,
    },
    workflows: [asked(-1), asked(2, { state: 'failed', why: 'failed' })],
  }),
};

/** What others write into the state. */
export const hostileWorkflows = (evil: string): Story =>
  running(
    aRollout({
      plan,
      workflows: [
        asked(-1, { file: evil, state: 'started', endedAt: null, why: evil, run: { id: 1, url: evil } }),
        asked(0, { file: evil, run: { id: 1, url: 'https://evil.invalid/o/r/actions/runs/1?x=)[y](z' } }),
      ],
    }),
    '10:04:00',
  );
