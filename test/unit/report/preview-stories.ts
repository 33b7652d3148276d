import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { aPlan, aRollout, aStep, at } from '../../fakes/rollout.ts';
import type { Story } from '../../fakes/stories.ts';
import { planWith, running } from './open-rollouts.ts';

const cohort = { kind: 'header', name: 'x-canary', value: 'always' } as const;
const own = { deployment: 'preview-checkout', service: 'preview-checkout', relabel: { app: 'preview-checkout' } };
const first = { asked: 0, weight: 0, intervalMs: 60_000, canaryReplicas: 1, approval: true };
const open = { ...toWeightOnlyTraffic(0), cohort };

/** Somebody is to look at the new version before its first user. */
const waiting = aRollout({
  plan: planWith(
    {},
    {
      target: { ...aPlan().target, preview: { cohort, own, address: 'shop.example/pay' } },
      steps: [first, ...aPlan().steps],
    },
  ),
  step: 0,
  steps: [aStep(0, '10:02:10', { endedAt: null, verdict: 'running', metrics: [], observedShare: null })],
  traffic: { ...aRollout().traffic, wanted: open, verified: open, firstAt: null },
  approval: { step: 0, since: at('10:03:10'), by: null },
  waits: [{ kind: 'approval', since: at('10:03:10') }],
});

export const previewPlan = waiting.plan;

export const PREVIEW_STORIES: Readonly<Record<string, Story>> = {
  'preview-open': running(waiting, '10:04:39'),
  'preview-by-cookie': running(
    {
      ...waiting,
      plan: {
        ...waiting.plan,
        target: {
          ...waiting.plan.target,
          preview: { cohort: { ...cohort, kind: 'cookie', name: 'canary' }, own: null },
        },
      },
    },
    '10:04:39',
  ),
};
