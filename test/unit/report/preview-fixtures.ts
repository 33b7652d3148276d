import { toTrafficSplit } from '../../../src/base/model/traffic.ts';
import type { ReportFixture } from '../../fakes/report-fixtures.ts';
import { buildStepRecord, buildTestPlan, buildTestRollout, toEpochMs } from '../../fakes/rollout.ts';
import { buildPlanWithPolicy, toRunningReportFixture } from './open-rollouts.ts';

const headerRouting = { kind: 'header', name: 'x-canary', value: 'always' } as const;
const previewWorkload = {
  deployment: 'preview-checkout',
  service: 'preview-checkout',
  labelOverrides: { app: 'preview-checkout' },
};
const previewStep = { configuredWeight: 0, weight: 0, intervalMs: 60_000, canaryReplicas: 1, needsApproval: true };
const previewTraffic = { ...toTrafficSplit(0), headerRouting };

/** A rollout that waits at weight 0, so that testers can try the preview before any user gets the new version. */
const rolloutAwaitingPreviewApproval = buildTestRollout({
  plan: buildPlanWithPolicy(
    {},
    {
      target: {
        ...buildTestPlan().target,
        preview: { headerRouting, pod: previewWorkload, publicAddress: 'shop.example/pay' },
      },
      steps: [previewStep, ...buildTestPlan().steps],
    },
  ),
  step: 0,
  record: {
    steps: [buildStepRecord(0, '10:02:10', { endedAt: null, verdict: 'running', metrics: [], observedShare: null })],
  },
  traffic: { ...buildTestRollout().traffic, desired: previewTraffic, verified: previewTraffic, firstTrafficAt: null },
  control: {
    approval: { step: 0, since: toEpochMs('10:03:10'), by: null },
    waits: [{ kind: 'approval', since: toEpochMs('10:03:10') }],
  },
});

export const previewPlan = rolloutAwaitingPreviewApproval.plan;

export const PREVIEW_FIXTURES: Readonly<Record<string, ReportFixture>> = {
  'preview-open': toRunningReportFixture(rolloutAwaitingPreviewApproval, '10:04:39'),
  'preview-by-cookie': toRunningReportFixture(
    {
      ...rolloutAwaitingPreviewApproval,
      plan: {
        ...rolloutAwaitingPreviewApproval.plan,
        target: {
          ...rolloutAwaitingPreviewApproval.plan.target,
          preview: { headerRouting: { ...headerRouting, kind: 'cookie', name: 'canary' }, pod: null },
        },
      },
    },
    '10:04:39',
  ),
};
