import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { aPlan, aRollout, aStep, at } from '../../fakes/rollout.ts';
import type { Story } from '../../fakes/stories.ts';
import { planWith, running } from './open-rollouts.ts';

const cohort = { kind: 'header', name: 'x-canary', value: 'always' } as const;
const previewWorkload = {
  deployment: 'preview-checkout',
  service: 'preview-checkout',
  relabel: { app: 'preview-checkout' },
};
const previewStep = { asked: 0, weight: 0, intervalMs: 60_000, canaryReplicas: 1, approval: true };
const previewTraffic = { ...toWeightOnlyTraffic(0), cohort };

/** A rollout that waits at weight 0, so that testers can try the preview before any user gets the new version. */
const rolloutAwaitingPreviewApproval = aRollout({
  plan: planWith(
    {},
    {
      target: { ...aPlan().target, preview: { cohort, own: previewWorkload, address: 'shop.example/pay' } },
      steps: [previewStep, ...aPlan().steps],
    },
  ),
  step: 0,
  steps: [aStep(0, '10:02:10', { endedAt: null, verdict: 'running', metrics: [], observedShare: null })],
  traffic: { ...aRollout().traffic, wanted: previewTraffic, verified: previewTraffic, firstAt: null },
  approval: { step: 0, since: at('10:03:10'), by: null },
  waits: [{ kind: 'approval', since: at('10:03:10') }],
});

export const previewPlan = rolloutAwaitingPreviewApproval.plan;

export const PREVIEW_STORIES: Readonly<Record<string, Story>> = {
  'preview-open': running(rolloutAwaitingPreviewApproval, '10:04:39'),
  'preview-by-cookie': running(
    {
      ...rolloutAwaitingPreviewApproval,
      plan: {
        ...rolloutAwaitingPreviewApproval.plan,
        target: {
          ...rolloutAwaitingPreviewApproval.plan.target,
          preview: { cohort: { ...cohort, kind: 'cookie', name: 'canary' }, own: null },
        },
      },
    },
    '10:04:39',
  ),
};
