import type { RecordedCommand } from '../../../src/base/model/command.ts';
import type { RolloutEntry, RunOutcome } from '../../../src/base/model/outcome.ts';
import type { Plan, PlannedStep } from '../../../src/base/model/plan.ts';
import type { ReasonCode } from '../../../src/base/model/reason.ts';
import type { Rollout } from '../../../src/base/model/rollout.ts';
import type { RolloutPolicy } from '../../../src/base/model/spec.ts';
import { toTrafficSplit } from '../../../src/base/model/traffic.ts';
import type { RolloutChanges } from '../../../src/base/model/update-rollout.ts';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { promotedRollout, type ReportFixture } from '../../fakes/report-fixtures.ts';
import {
  buildStepRecord,
  buildTestObservation,
  buildTestPlan,
  buildTestRollout,
  toEpochMs,
} from '../../fakes/rollout.ts';
import { UNGATED_ROLLOUT_POLICY } from '../../fakes/rollout-policy.ts';

/** Fixtures of open rollouts: paused, awaiting approval, orphaned or halted. */

export const buildPlanWithPolicy = (policy: Partial<RolloutPolicy>, changes: Partial<Plan> = {}): Plan =>
  buildTestPlan({ policy: { ...UNGATED_ROLLOUT_POLICY, ...policy }, ...changes });

export const buildStepsWithApproval = (index: number): readonly PlannedStep[] =>
  buildTestPlan().steps.map((step, stepIndex) => ({ ...step, needsApproval: stepIndex === index }));

export const buildRecordedCommand = (time: string, changes: Partial<RecordedCommand> = {}): RecordedCommand => ({
  name: 'pause',
  rolloutId: 'r-812-1',
  sender: 'octocat',
  id: time,
  annotationValue: '{}',
  at: toEpochMs(time),
  rejection: null,
  isAcknowledged: true,
  ...changes,
});

export const toFinishedReportFixture = (rollout: Rollout, now = rollout.record.finishedAt ?? 0): ReportFixture => ({
  situation: { kind: 'finished', rollout },
  now,
});
export const toRunningReportFixture = (rollout: Rollout, now: string): ReportFixture => ({
  situation: { kind: 'running', rollout },
  now: toEpochMs(now),
});

export const updatedStableStatus = { ...buildTestObservation().stable } as NonNullable<
  Rollout['observation']
>['stable'] &
  object;
export const oldStableStatus = {
  ...updatedStableStatus,
  images: [{ container: 'checkout', image: 'ghcr.io/acme/checkout:1.4.1' }],
};
export const readyCanaryStatus = { ...updatedStableStatus, uid: 'u2', templateHash: 'canary' };

export const rolloutPausedAtWeight = buildTestRollout({
  plan: buildPlanWithPolicy({ until: { kind: 'weight', weight: 2000 } }),
  phase: 'left',
  control: {
    phaseOnReopen: 'progressing',
    isUntilReached: true,
    paused: { by: 'until: 20%', since: toEpochMs('10:05:15') },
  },
  reason: { code: 'paused', text: 'the job ends here on purpose (`until: 20%`)', metric: null },
  record: {
    steps: [
      buildStepRecord(500, '10:02:10'),
      buildStepRecord(1000, '10:03:12'),
      buildStepRecord(2000, '10:04:14', { verdict: 'running' }),
    ],
    finishedAt: toEpochMs('10:05:15'),
  },
});

export const rolloutPausedAtPromotion = buildTestRollout(
  updateRollout(promotedRollout, {
    plan: buildPlanWithPolicy({ until: { kind: 'promotion' }, holdMs: 24 * 3_600_000 }),
    phase: 'left',
    control: {
      phaseOnReopen: 'promoting',
      isUntilReached: true,
      paused: { by: 'until: promotion', since: toEpochMs('10:07:31') },
    },
    stage: { ...promotedRollout.stage, name: 'commit' },
    reason: { code: 'paused', text: 'stable is to be updated by the deploy step that follows', metric: null },
    traffic: {
      desired: toTrafficSplit(10_000),
      verified: toTrafficSplit(10_000),
    },
    observation: buildTestObservation({
      observedTraffic: toTrafficSplit(10_000),
      isRouteRestored: false,
      stable: oldStableStatus,
      canary: readyCanaryStatus,
    }),
    record: { finishedAt: toEpochMs('10:07:31') },
  }),
);

export const buildHaltedRollout = (code: ReasonCode, text: string, changes: RolloutChanges = {}): Rollout =>
  updateRollout(
    rolloutPausedAtPromotion,
    {
      plan: buildTestPlan(),
      phase: 'halted',
      control: { isUntilReached: false, paused: null },
      stage: { ...promotedRollout.stage, name: 'stable-ready' },
      reason: { code, text, metric: null },
      record: { finishedAt: toEpochMs('10:12:31') },
    },
    changes,
  );

export const buildAllOnCanaryObservation = (stable: typeof updatedStableStatus): Rollout['observation'] =>
  buildTestObservation({
    observedTraffic: toTrafficSplit(10_000),
    isRouteRestored: false,
    stable,
    canary: readyCanaryStatus,
  });

export const buildOpenRolloutEntry = (
  deployment: string,
  rollout: Rollout | null,
  changes: Partial<RolloutEntry> = {},
): RolloutEntry => ({
  namespace: 'shop',
  deployment,
  rollout,
  lock: 'free',
  runUrl: 'https://github.example.com/acme/shop/actions/runs/812',
  note: null,
  failed: false,
  ...changes,
});

export const buildAcceptedCommandOutcome = (
  code: ReasonCode,
  text: string,
  rollouts: readonly RolloutEntry[],
  failed = false,
): RunOutcome => ({
  kind: 'accepted',
  reason: { code, text, metric: null },
  rollouts,
  failed,
});

export const rolloutAwaitingApproval: Rollout = buildTestRollout({
  plan: buildPlanWithPolicy(
    { approval: { approvers: ['octocat', 'hubot'], selfApproval: false, timeoutMs: 3_600_000 } },
    { steps: buildStepsWithApproval(2) },
  ),
  control: {
    approval: { step: 2, since: toEpochMs('10:05:15'), by: null },
    waits: [{ kind: 'approval', since: toEpochMs('10:05:15') }],
  },
  record: {
    steps: [
      buildStepRecord(500, '10:02:10'),
      buildStepRecord(1000, '10:03:12'),
      buildStepRecord(2000, '10:04:14', { endedAt: null, verdict: 'running' }),
    ],
  },
});

export const rolloutPausedByUser: Rollout = buildTestRollout({
  control: {
    paused: { by: 'octocat', since: toEpochMs('10:04:38') },
    waits: [
      { kind: 'paused', by: 'octocat', since: toEpochMs('10:04:38') },
      { kind: 'no-data', metric: 'p99', since: toEpochMs('10:05:00'), why: 'no data from the canary' },
    ],
    commands: [buildRecordedCommand('10:04:38')],
  },
});

export const entriesInEveryState: readonly RolloutEntry[] = [
  buildOpenRolloutEntry('checkout', buildTestRollout(), { lock: 'held' }),
  buildOpenRolloutEntry('cart', rolloutAwaitingApproval, { lock: 'held' }),
  buildOpenRolloutEntry('catalogue', rolloutPausedAtWeight),
  buildOpenRolloutEntry('search', rolloutPausedAtPromotion),
  buildOpenRolloutEntry('payment', buildTestRollout()),
  buildOpenRolloutEntry(
    'mail',
    buildHaltedRollout('promote-failed', 'stable did not become ready: `ImagePullBackOff` on 1 of 3 pods'),
  ),
  buildOpenRolloutEntry('login', null, {
    runUrl: null,
    note: 'its state has version 2, which this version does not know',
  }),
];
