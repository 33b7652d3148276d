import type { Plan } from '../../../src/base/model/plan.ts';
import { createAbortReason } from '../../../src/base/model/reason.ts';
import type { Rollout } from '../../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../../src/base/model/traffic.ts';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { promotedRollout, type ReportFixture, rolledBackRollout } from '../../fakes/report-fixtures.ts';
import {
  buildStepRecord,
  buildTestObservation,
  buildTestPlan,
  buildTestRollout,
  toEpochMs,
} from '../../fakes/rollout.ts';
import { INCONCLUSIVE_ROLLOUT_FIXTURES } from './inconclusive-fixtures.ts';
import {
  buildAcceptedCommandOutcome,
  buildAllOnCanaryObservation,
  buildHaltedRollout,
  buildOpenRolloutEntry,
  buildPlanWithPolicy,
  buildRecordedCommand,
  buildStepsWithApproval,
  entriesInEveryState,
  oldStableStatus,
  readyCanaryStatus,
  rolloutAwaitingApproval,
  rolloutPausedAtPromotion,
  rolloutPausedAtWeight,
  rolloutPausedByUser,
  toFinishedReportFixture,
  toRunningReportFixture,
  updatedStableStatus,
} from './open-rollouts.ts';
import { PREVIEW_FIXTURES, previewPlan } from './preview-fixtures.ts';

export const buildPlannedFixture = (plan: Plan): ReportFixture => ({
  now: toEpochMs('10:02:00'),
  situation: {
    kind: 'planned',
    reason: { code: 'planned', text: 'The plan was made and nothing was written.', metric: null },
    details: {
      plan,
      findings: [],
      minDurationMs: 372_000,
      writtenObjects: [],
      rbacRoleYaml: 'kind: Role',
      watchdogRbacYaml: plan.watchdog === null ? null : 'kind: Role\n---\nkind: RoleBinding',
      peakResources: { podCount: 20, cpu: 5, memory: 2 ** 32 },
      forecast: null,
    },
  },
});

export const OPEN_ROLLOUT_FIXTURES: Readonly<Record<string, ReportFixture>> = {
  ...INCONCLUSIVE_ROLLOUT_FIXTURES,
  ...PREVIEW_FIXTURES,
  'planned-with-preview': buildPlannedFixture(previewPlan),
  'left-at-weight': toFinishedReportFixture(rolloutPausedAtWeight),
  'left-by-cancel': toFinishedReportFixture(
    updateRollout(rolloutPausedAtWeight, {
      plan: buildPlanWithPolicy({ onCancel: 'keep' }, { run: { ...buildTestPlan().run, pullRequest: null } }),
      control: { isUntilReached: false, paused: { by: 'the cancelled run', since: toEpochMs('10:04:50') } },
      reason: { code: 'cancelled', text: 'the workflow run was cancelled', metric: null },
    }),
  ),
  'left-over-night': toFinishedReportFixture(
    updateRollout(rolloutPausedAtWeight, {
      plan: buildPlanWithPolicy(
        {
          until: { kind: 'weight', weight: 2000 },
          holdMs: 20 * 3_600_000,
          approval: { approvers: ['octocat', 'mona'], selfApproval: false, timeoutMs: 3_600_000 },
        },
        {
          watchdog: { image: 'ghcr.io/acme/kubectl@sha256:0', serviceAccount: 'watchdog', afterMs: 60_000 },
          steps: buildStepsWithApproval(2),
        },
      ),
      control: { approval: { step: 2, since: toEpochMs('10:05:15'), by: null } },
      analysis: { unanalysedPeriods: [{ from: toEpochMs('10:03:00'), to: toEpochMs('10:03:40') }] },
    }),
  ),
  'left-for-deploy': toFinishedReportFixture(rolloutPausedAtPromotion),
  'left-for-deploy-done': toFinishedReportFixture({
    ...rolloutPausedAtPromotion,
    observation: buildAllOnCanaryObservation({ ...updatedStableStatus, templateHash: 'new' }),
  }),
  paused: toRunningReportFixture(rolloutPausedByUser, '10:05:30'),
  approval: toRunningReportFixture(rolloutAwaitingApproval, '10:17:15'),
  'approval-by-anybody': toRunningReportFixture(
    {
      ...rolloutAwaitingApproval,
      plan: buildPlanWithPolicy(
        {},
        { steps: buildStepsWithApproval(2), run: { ...buildTestPlan().run, pullRequest: null } },
      ),
    },
    '10:17:15',
  ),
  'resumed-unwatched': toRunningReportFixture(
    buildTestRollout({
      analysis: {
        unanalysedPeriods: [
          { from: toEpochMs('10:04:00'), to: toEpochMs('10:21:00') },
          { from: toEpochMs('23:50:00'), to: toEpochMs('23:59:00') + 1_320_000 },
        ],
      },
      control: {
        pausedBetweenJobsMs: 1_020_000,
        commands: [
          buildRecordedCommand('10:21:00', {
            name: 'resume',
            sender: 'octocat (https://github.example.com/acme/shop/pull/7)',
          }),
        ],
      },
    }),
    '10:30:00',
  ),
  'promoted-by-promote': toFinishedReportFixture(
    updateRollout(promotedRollout, {
      control: { skipsSteps: true, commands: [buildRecordedCommand('10:04:38', { name: 'promote' })] },
      record: {
        steps: [
          ...promotedRollout.record.steps.slice(0, 2),
          buildStepRecord(2000, '10:04:14', { verdict: 'skipped', heldMs: 20_000 }),
        ],
      },
    }),
  ),
  'promoted-after-approval': toFinishedReportFixture(
    updateRollout(promotedRollout, {
      plan: buildPlanWithPolicy({}, { steps: buildStepsWithApproval(2) }),
      control: {
        commands: [
          buildRecordedCommand('10:04:50', {
            name: 'resume',
            sender: 'mona',
            rejection: 'mona started the rollout and may not approve it',
          }),
          buildRecordedCommand('10:05:10', { name: 'resume', sender: '@octocat' }),
          buildRecordedCommand('10:06:00', {
            name: 'resume',
            sender: 'hubot',
            rejection: 'it is neither paused nor waiting for an approval',
          }),
        ],
      },
    }),
  ),
  'command-refused': {
    now: toEpochMs('10:20:00'),
    situation: {
      kind: 'rejected',
      reason: { code: 'command-refused', text: 'it is neither paused nor waiting for an approval', metric: null },
      findings: [],
      subject: { namespace: 'shop', deployment: 'checkout', images: [] },
    },
  },
  'aborted-by-comment': toFinishedReportFixture(
    updateRollout(rolledBackRollout, {
      record: {
        steps: [
          ...rolledBackRollout.record.steps.slice(0, 2),
          buildStepRecord(2000, '10:04:14', { verdict: 'aborted', heldMs: 10_400 }),
        ],
      },
      reason: createAbortReason('octocat'),
      control: {
        commands: [
          buildRecordedCommand('10:03:00', {
            name: 'resume',
            sender: 'mona',
            rejection: 'it is neither paused nor waiting for an approval',
          }),
          buildRecordedCommand('10:04:24', { name: 'abort', sender: null }),
        ],
      },
    }),
  ),
  'hold-expired': toFinishedReportFixture({
    ...rolledBackRollout,
    reason: { code: 'hold-expired', text: 'paused by octocat, for longer than 1h', metric: null },
  }),
  'halted-promote-failed': toFinishedReportFixture(
    buildHaltedRollout('promote-failed', 'waited 5m for stable: `ImagePullBackOff` on 1 of 10 pods', {
      observation: buildAllOnCanaryObservation({
        ...updatedStableStatus,
        templateHash: 'new',
        rolledOut: false,
        ready: 9,
        problem: 'ImagePullBackOff on 1 of 10 pods',
      }),
    }),
  ),
  'halted-with-route-affinity': toFinishedReportFixture(
    buildHaltedRollout('promote-failed', 'waited 5m for stable', {
      plan: buildTestPlan({ target: { ...buildTestPlan().target, routeAffinity: 'until-weight-0' } }),
      observation: buildAllOnCanaryObservation({
        ...updatedStableStatus,
        templateHash: 'new',
        rolledOut: false,
        ready: 9,
      }),
    }),
  ),
  'halted-stable-not-updated': toFinishedReportFixture(
    buildHaltedRollout('stable-not-updated', 'waited 5m for stable on the judged image', {
      plan: rolloutPausedAtPromotion.plan,
      control: { isUntilReached: true },
      stage: { ...promotedRollout.stage, name: 'await-stable' },
      observation: buildAllOnCanaryObservation(oldStableStatus),
    }),
  ),
  'halted-image-moved': toFinishedReportFixture(
    buildHaltedRollout('image-moved', 'stable runs `sha256:cd34`, which is not the image that was judged', {
      observation: buildAllOnCanaryObservation({
        ...updatedStableStatus,
        templateHash: 'new',
        imageIds: [`ghcr.io/acme/checkout@sha256:${'cd34'.repeat(16)}`],
      }),
    }),
  ),
  'halted-going-back': toFinishedReportFixture(
    updateRollout(rolledBackRollout, {
      phase: 'halted',
      control: { phaseOnReopen: 'rolling-back' },
      reason: {
        code: 'metric-failed',
        text: 'errors: too many; then: waited 2m for the router to confirm 0%',
        metric: 'errors',
      },
      traffic: { verified: toTrafficSplit(2000), rollbackDoneAt: null },
      observation: buildTestObservation({
        observedTraffic: toTrafficSplit(2000),
        isRouteRestored: false,
        stable: oldStableStatus,
        canary: readyCanaryStatus,
      }),
    }),
  ),
  'halted-lock-lost': toFinishedReportFixture({
    ...buildTestRollout({ phase: 'halted', record: { finishedAt: toEpochMs('10:05:00') } }),
    reason: {
      code: 'lock-lost',
      text: 'https://github.example.com/acme/shop/actions/runs/813 took the lock',
      metric: null,
    },
  }),
  'planned-with-waits': buildPlannedFixture(
    buildPlanWithPolicy(
      {
        until: { kind: 'weight', weight: 2000 },
        approval: { approvers: ['octocat'], selfApproval: true, timeoutMs: 1_800_000 },
      },
      {
        steps: buildStepsWithApproval(2),
        watchdog: { image: 'a/b@sha256:0', serviceAccount: 'watchdog', afterMs: 60_000 },
      },
    ),
  ),
  'planned-until-promotion': buildPlannedFixture(buildPlanWithPolicy({ until: { kind: 'promotion' } })),
  status: {
    now: toEpochMs('10:20:00'),
    situation: buildAcceptedCommandOutcome('listed', '7 rollouts are open', entriesInEveryState),
  },
  'status-of-one': {
    now: toEpochMs('10:20:00'),
    situation: buildAcceptedCommandOutcome('listed', '1 rollout is open', entriesInEveryState.slice(2, 3)),
  },
  'status-of-none': {
    now: toEpochMs('10:20:00'),
    situation: buildAcceptedCommandOutcome('listed', 'no rollout is open', []),
  },
  sweep: {
    now: toEpochMs('10:20:00'),
    situation: buildAcceptedCommandOutcome('swept', 'the rollouts that nobody drove were made safe', [
      buildOpenRolloutEntry('checkout', buildTestRollout(), { lock: 'held', note: 'its run is alive: left alone' }),
      buildOpenRolloutEntry(
        'payment',
        { ...rolledBackRollout, reason: { code: 'cancelled', text: 'its run was lost', metric: null } },
        {
          note: 'rolled back',
        },
      ),
      buildOpenRolloutEntry('search', promotedRollout, { note: 'promotion finished' }),
      buildOpenRolloutEntry('catalogue', rolloutPausedAtWeight, {
        note: 'judged over the last 15m: good; it may wait until 11:05 UTC',
      }),
    ]),
  },
  'sweep-failed': {
    now: toEpochMs('10:20:00'),
    situation: buildAcceptedCommandOutcome(
      'sweep-failed',
      'a rollout that nobody drives could not be made safe',
      [
        buildOpenRolloutEntry('checkout', rolloutPausedAtWeight, { note: 'left alone' }),
        buildOpenRolloutEntry('payment', buildTestRollout(), {
          note: 'forbidden: may not patch `httproutes`',
          failed: true,
        }),
      ],
      true,
    ),
  },
  'handed-over': {
    now: toEpochMs('10:20:00'),
    situation: buildAcceptedCommandOutcome('handed-over', 'the run that drives the rollout has acted on the command', [
      buildOpenRolloutEntry('checkout', buildTestRollout(), { lock: 'held' }),
    ]),
  },
  'handed-over-unanswered': {
    now: toEpochMs('10:20:00'),
    situation: buildAcceptedCommandOutcome(
      'handed-over',
      'the command was left for the run that holds the lock; it has not acted on it yet',
      [],
    ),
  },
  'halted-rolling-back-a-promotion': toFinishedReportFixture(
    buildHaltedRollout('promote-failed', 'waited 5m for stable', {
      plan: buildTestPlan({ target: { ...buildTestPlan().target, template: { spec: {} } } }),
      observation: buildAllOnCanaryObservation({
        ...updatedStableStatus,
        templateHash: 'new',
        rolledOut: false,
        ready: 9,
      }),
    }),
  ),
  'undoing-at-deploy': toRunningReportFixture(
    buildTestRollout(
      updateRollout(rolloutPausedAtPromotion, {
        phase: 'promoting',
        control: { phaseOnReopen: null, paused: null },
        promotion: { isUndoing: true },
        stage: { ...promotedRollout.stage, name: 'return-some' },
        reason: createAbortReason('octocat'),
        record: { finishedAt: null },
      }),
    ),
    '10:20:00',
  ),
  'undone-at-deploy': toFinishedReportFixture(
    buildTestRollout(
      updateRollout(rolloutPausedAtPromotion, {
        phase: 'rolled-back',
        control: { phaseOnReopen: null, paused: null, commands: [buildRecordedCommand('10:19:50', { name: 'abort' })] },
        promotion: { isUndoing: true },
        reason: createAbortReason('octocat'),
        traffic: {
          ...promotedRollout.traffic,
          desired: toTrafficSplit(0),
          verified: toTrafficSplit(0),
        },
        record: { finishedAt: toEpochMs('10:20:31') },
      }),
    ),
  ),
  'lock-held-by-run': {
    now: toEpochMs('10:20:00'),
    situation: {
      kind: 'rejected',
      reason: {
        code: 'lock-held',
        text: 'another rollout has held the lock since 2026-03-01T10:01:12.123456Z (https://github.example.com/acme/shop/actions/runs/811, step 2 of 5)',
        metric: null,
      },
      findings: [],
      subject: { namespace: 'shop', deployment: 'checkout', images: [] },
    },
  },
};

/** Builds report fixtures of open rollouts in which every untrusted text is `hostileText`. */
export const buildHostileOpenFixtures = (hostileText: string): readonly ReportFixture[] => {
  const plan = buildPlanWithPolicy({
    approval: { approvers: [hostileText, `${hostileText}2`], selfApproval: false, timeoutMs: 3_600_000 },
  });
  const target = { ...plan.target, rolloutId: hostileText, images: [{ container: hostileText, image: hostileText }] };
  const hostileRollout: Rollout = updateRollout(rolloutAwaitingApproval, {
    plan: { ...plan, target, run: { ...plan.run, actor: hostileText, cluster: hostileText } },
    control: {
      waits: [
        ...rolloutAwaitingApproval.control.waits,
        { kind: 'paused', by: hostileText, since: toEpochMs('10:04:00') },
      ],
      commands: [
        buildRecordedCommand('10:04:00', { sender: hostileText, rejection: hostileText, annotationValue: hostileText }),
      ],
      paused: { by: hostileText, since: toEpochMs('10:04:00') },
    },
  });
  const pausedRollout: Rollout = updateRollout(hostileRollout, {
    phase: 'left',
    control: { phaseOnReopen: 'progressing' },
    record: { finishedAt: toEpochMs('10:05:00') },
  });
  const sweepOutcome = buildAcceptedCommandOutcome('swept', hostileText, [
    buildOpenRolloutEntry(hostileText, hostileRollout, {
      namespace: hostileText,
      runUrl: hostileText,
      note: hostileText,
    }),
    buildOpenRolloutEntry(hostileText, {
      ...hostileRollout,
      phase: 'halted',
      reason: { code: 'promote-failed', text: hostileText, metric: null },
    }),
    buildOpenRolloutEntry(hostileText, null, {
      runUrl: 'https://evil.invalid/o/r/actions/runs/1?x=)[y](z',
      note: hostileText,
    }),
  ]);
  const handedOverOutcome = buildAcceptedCommandOutcome(
    'handed-over',
    `${hostileText} (https://evil.invalid/o/r/actions/runs/1)`,
    [],
  );
  return [
    toRunningReportFixture(hostileRollout, '10:06:00'),
    toFinishedReportFixture(pausedRollout),
    toFinishedReportFixture(
      updateRollout(pausedRollout, {
        control: { phaseOnReopen: 'promoting' },
        promotion: { committedAt: toEpochMs('10:04:30') },
      }),
    ),
    { situation: sweepOutcome, now: toEpochMs('10:20:00') },
    { situation: handedOverOutcome, now: toEpochMs('10:20:00') },
  ];
};
