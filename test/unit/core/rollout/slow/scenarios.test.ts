import { describe, expect, test } from 'vitest';
import type { Plan } from '../../../../../src/base/model/plan.ts';
import type { Target } from '../../../../../src/base/model/target.ts';
import { UNGATED_ROLLOUT_POLICY } from '../../../../fakes/rollout-policy.ts';
import { listBrokenDeadlines } from '../announced-deadlines.ts';
import {
  AUTOSCALED_TARGET,
  buildThreeStepPlan,
  CANARY_AS_NEXT_STABLE,
  COUNTED_ERROR_METRIC,
  DEFAULT_PLANNED_ANALYSIS,
  EXISTING_CANARY_PAIR,
  P99_THRESHOLD_METRIC,
  POD_SPLIT_CAPABILITIES,
} from '../plan.ts';
import { renderRolloutTranscript } from '../transcript.ts';
import { LATENCY_HISTOGRAM_METRIC } from '../verdict-builders.ts';
import type { WalkOptions, WalkTraceEntry } from '../walk.ts';
import { NO_SIMULATED_FAULTS, type SimulatedFaults } from '../world.ts';

interface Scenario {
  readonly file: string;
  readonly plan?: Partial<Plan>;
  readonly trouble?: Partial<SimulatedFaults>;
  /** The commands, crashes and takeovers to simulate. */
  readonly walk?: WalkOptions;
}

const podSteps: Plan['steps'] = [
  { configuredWeight: 2_500, weight: 2_500, intervalMs: 30_000, canaryReplicas: 1, needsApproval: false },
  { configuredWeight: 5_000, weight: 5_000, intervalMs: 30_000, canaryReplicas: 3, needsApproval: false },
];

const approvedSteps: Plan['steps'] = buildThreeStepPlan().steps.map((step, index) => ({
  ...step,
  needsApproval: index === 0,
}));
const untilPromotionPlan: Partial<Plan> = { policy: { ...UNGATED_ROLLOUT_POLICY, until: { kind: 'promotion' } } };
const lastStepPlan: Partial<Plan> = { promoteAt: 'last-step' };
const autoscaledPlan: Partial<Plan> = { target: { ...buildThreeStepPlan().target, ...AUTOSCALED_TARGET } };
const existingCanaryPlan: Partial<Plan> = {
  target: { ...buildThreeStepPlan().target, existingCanary: EXISTING_CANARY_PAIR } as Target,
};
const canaryAsNextStablePlan: Partial<Plan> = {
  target: {
    ...buildThreeStepPlan().target,
    canaryDeployment: 'checkout-2',
    canaryService: null,
    existingCanary: null,
    revisions: CANARY_AS_NEXT_STABLE,
  },
  capabilities: { ...buildThreeStepPlan().capabilities, allowsZeroWeight: false },
};
const buildPauseCommand = (at: number) => ({ at, name: 'pause' }) as const;
const resumeAfterMinute: WalkOptions = { opened: { after: 60_000, command: 'resume' } };

const latencyPlan: Partial<Plan> = {
  metrics: [LATENCY_HISTOGRAM_METRIC],
  analysis: {
    ...DEFAULT_PLANNED_ANALYSIS,
    calibrations: {
      latency: { dispersion: 1, tolerance: 1.1, latencyBounds: [0.25], evidenceWeight: 1, history: null },
    },
  },
};
const buildRequireEvidencePlan = (requireEvidence: number): Partial<Plan> => ({
  analysis: { ...DEFAULT_PLANNED_ANALYSIS, requireEvidence },
});

const smokeTest = { file: 'smoke-test.yml', timeoutMs: 60_000, trigger: 'weights', ref: 'main' } as const;
const workflowCheckPlan: Partial<Plan> = {
  metrics: [],
  workflows: [smokeTest],
};

const SCENARIOS: readonly Scenario[] = [
  { file: 'workflow-passes', plan: workflowCheckPlan },
  {
    file: 'workflow-takes-longer-than-the-step',
    plan: workflowCheckPlan,
    trouble: { runs: { takesMs: 40_000, ends: 'success' } },
  },
  { file: 'workflow-fails', plan: workflowCheckPlan, trouble: { runs: { takesMs: 12_000, ends: 'failure' } } },
  { file: 'workflow-hangs', plan: workflowCheckPlan, trouble: { runs: { takesMs: 3_600_000, ends: 'success' } } },
  {
    file: 'workflow-at-the-start-only',
    plan: { ...workflowCheckPlan, workflows: [{ ...smokeTest, trigger: 'start' }] },
  },
  {
    file: 'workflow-where-pods-are-the-weight',
    plan: { ...workflowCheckPlan, capabilities: POD_SPLIT_CAPABILITIES, steps: podSteps },
  },
  { file: 'workflow-cancelled', plan: workflowCheckPlan, trouble: { cancelAt: 25_000 } },
  {
    file: 'workflow-while-it-is-bad',
    plan: { ...workflowCheckPlan, metrics: [COUNTED_ERROR_METRIC] },
    trouble: { canaryErrors: 0.5 },
  },
  {
    file: 'workflow-and-promoted-early',
    plan: workflowCheckPlan,
    walk: { commands: [{ at: 25_000, name: 'promote' }] },
  },
  { file: 'workflow-after-a-crash', plan: workflowCheckPlan, walk: { crashAfter: 60, resumes: true } },
  { file: 'good-release' },
  { file: 'good-release-without-metrics', plan: { metrics: [] } },
  { file: 'bad-release', trouble: { canaryErrors: 0.3 } },
  { file: 'autoscaled', plan: autoscaledPlan },
  { file: 'autoscaled-and-bad', plan: autoscaledPlan, trouble: { canaryErrors: 0.3 } },
  { file: 'pair', plan: existingCanaryPlan },
  { file: 'pair-bad', plan: existingCanaryPlan, trouble: { canaryErrors: 0.3 } },
  { file: 'pair-cancelled', plan: existingCanaryPlan, trouble: { cancelAt: 20_000 } },
  { file: 'succession', plan: canaryAsNextStablePlan },
  { file: 'succession-bad', plan: canaryAsNextStablePlan, trouble: { canaryErrors: 0.3 } },
  { file: 'succession-cancelled', plan: canaryAsNextStablePlan, trouble: { cancelAt: 20_000 } },
  { file: 'succession-never-ready', plan: canaryAsNextStablePlan, trouble: { canaryStarts: false } },
  {
    file: 'succession-after-a-crash-at-the-end',
    plan: canaryAsNextStablePlan,
    walk: { crashAfter: 470, resumes: true },
  },
  { file: 'bad-only-at-50', trouble: { canaryErrors: 0.3, errorsFrom: 5_000 } },
  { file: 'no-data-then-data', trouble: { dataFrom: 40_000 } },
  { file: 'no-data-for-too-long', trouble: { dataFrom: 3_600_000 } },
  {
    file: 'no-data-ignored',
    plan: { metrics: [{ ...COUNTED_ERROR_METRIC, onNoData: 'ignore' }] },
    trouble: { dataFrom: 3_600_000 },
  },
  {
    file: 'no-data-fails',
    plan: { metrics: [{ ...COUNTED_ERROR_METRIC, onNoData: 'fail' }] },
    trouble: { dataFrom: 3_600_000 },
  },
  { file: 'too-few-requests', trouble: { traffic: 2 } },
  {
    file: 'metric-holds-until-its-limit',
    plan: { metrics: [{ ...P99_THRESHOLD_METRIC, failureLimit: 9 }] },
    trouble: { latency: 0.8 },
  },
  { file: 'metric-fails', plan: { metrics: [P99_THRESHOLD_METRIC] }, trouble: { latency: 0.8 } },
  { file: 'canary-never-ready', trouble: { canaryStarts: false } },
  { file: 'canary-dies', trouble: { canaryDiesAt: 20_000 } },
  { file: 'weight-never-confirmed', trouble: { confirms: false } },
  { file: 'route-changed', trouble: { foreignAt: 20_000 } },
  { file: 'stable-changed', trouble: { stableChangedAt: 20_000 } },
  { file: 'cancel-with-a-write-in-flight', trouble: { slow: 1, cancelAt: 76_200 } },
  { file: 'cancel-while-baking', trouble: { cancelAt: 20_000 } },
  { file: 'cancel-after-the-commit', trouble: { cancelAt: 100_000 } },
  { file: 'cancel-while-cleaning', trouble: { cancelAt: 113_330 } },
  { file: 'stable-never-ready', trouble: { stableStarts: false } },
  { file: 'updated-stable-is-worse', trouble: { stableErrors: 0.4 } },
  { file: 'way-back-refused-three-times', trouble: { canaryErrors: 0.3, wayBackRefusals: 3 } },
  { file: 'saves-fail', trouble: { saves: 'fail' } },
  { file: 'timeout', plan: { timings: { ...buildThreeStepPlan().timings, timeoutMs: 45_000 } } },
  {
    file: 'paused-and-resumed',
    walk: {
      commands: [
        { at: 20_000, name: 'pause' },
        { at: 60_000, name: 'resume' },
      ],
    },
  },
  {
    file: 'paused-for-too-long',
    plan: { policy: { ...UNGATED_ROLLOUT_POLICY, holdMs: 30_000 } },
    walk: { commands: [buildPauseCommand(20_000)] },
  },
  {
    file: 'bad-while-paused',
    trouble: { canaryErrors: 0.3, errorsFrom: 2_000 },
    walk: { commands: [buildPauseCommand(42_000)] },
  },
  { file: 'promoted-early', walk: { commands: [{ at: 20_000, name: 'promote' }] } },
  { file: 'aborted', walk: { commands: [{ at: 20_000, name: 'abort' }] } },
  { file: 'abort-after-the-commit-is-refused', walk: { commands: [{ at: 100_000, name: 'abort' }] } },
  { file: 'approved', plan: { steps: approvedSteps }, walk: { commands: [{ at: 60_000, name: 'resume' }] } },
  { file: 'nobody-approves', plan: { steps: approvedSteps } },
  {
    file: 'approval-by-somebody-else',
    plan: {
      steps: approvedSteps,
      policy: {
        ...UNGATED_ROLLOUT_POLICY,
        approval: { approvers: ['hubot'], selfApproval: false, timeoutMs: 60_000 },
      },
    },
    walk: { commands: [{ at: 60_000, name: 'resume' }] },
  },
  {
    file: 'until-a-weight',
    plan: { policy: { ...UNGATED_ROLLOUT_POLICY, until: { kind: 'weight', weight: 2_000 } } },
    walk: resumeAfterMinute,
  },
  { file: 'until-promotion', plan: untilPromotionPlan, trouble: { deploys: 'stable' }, walk: resumeAfterMinute },
  {
    file: 'until-promotion-and-route-put-back',
    plan: untilPromotionPlan,
    trouble: { deploys: 'stable and route' },
    walk: resumeAfterMinute,
  },
  { file: 'until-promotion-without-deploy', plan: untilPromotionPlan, walk: resumeAfterMinute },
  {
    file: 'until-promotion-then-abort',
    plan: untilPromotionPlan,
    walk: { opened: { after: 60_000, command: 'abort' } },
  },
  {
    file: 'until-promotion-then-promote',
    plan: untilPromotionPlan,
    walk: { opened: { after: 60_000, command: 'promote' } },
  },
  {
    file: 'until-promotion-for-too-long',
    plan: { policy: { ...UNGATED_ROLLOUT_POLICY, until: { kind: 'promotion' }, holdMs: 30_000 } },
    walk: { opened: { after: 60_000, command: null } },
  },
  {
    file: 'cancel-keeps',
    plan: { policy: { ...UNGATED_ROLLOUT_POLICY, onCancel: 'keep' } },
    trouble: { cancelAt: 20_000 },
    walk: resumeAfterMinute,
  },
  { file: 'others-reach-stable', trouble: { outside: 4, updateMs: 45_000 } },
  { file: 'others-reach-stable-at-the-last-step', plan: lastStepPlan, trouble: { outside: 20 } },
  { file: 'last-step', plan: lastStepPlan },
  { file: 'last-step-of-5', plan: { ...lastStepPlan, steps: buildThreeStepPlan().steps.slice(0, 1) } },
  { file: 'last-step-stable-never-ready', plan: lastStepPlan, trouble: { stableStarts: false } },
  { file: 'last-step-stable-dies', plan: lastStepPlan, trouble: { stableDies: true } },
  { file: 'last-step-updated-stable-is-worse', plan: lastStepPlan, trouble: { stableErrors: 0.4 } },
  { file: 'last-step-canary-dies', plan: lastStepPlan, trouble: { canaryDiesAt: 96_000 } },
  { file: 'last-step-cancelled', plan: lastStepPlan, trouble: { cancelAt: 96_000 } },
  { file: 'last-step-cancelled-while-it-returns', plan: lastStepPlan, trouble: { cancelAt: 100_000 } },
  { file: 'last-step-promoted-early', plan: lastStepPlan, walk: { commands: [{ at: 20_000, name: 'promote' }] } },
  { file: 'runner-dies-and-another-goes-on', walk: { crashAfter: 60, resumes: true } },
  { file: 'runner-dies-and-another-goes-back', walk: { crashAfter: 60 } },
  {
    file: 'held-then-fades',
    trouble: { errors: 0.005, canaryErrors: 0.08, errorsUntil: 11_000 },
  },
  { file: 'held-long-enough', trouble: { canaryErrors: 0.05, errorsUntil: 11_000 } },
  {
    file: 'held-although-missing-data-is-ignored',
    plan: { metrics: [{ ...COUNTED_ERROR_METRIC, onNoData: 'ignore' }] },
    trouble: { canaryErrors: 0.05, errorsUntil: 11_000 },
  },
  { file: 'held-then-rolled-back', trouble: { errors: 0.01, canaryErrors: 0.04 } },
  { file: 'slow-latency', plan: latencyPlan, trouble: { slowRequests: 0.01, canarySlow: 0.2 } },
  { file: 'new-pods-fail-at-first', trouble: { firstFailures: 5 } },
  { file: 'fast-enough', plan: latencyPlan, trouble: { slowRequests: 0.01 } },
  {
    file: 'incident-hits-both',
    plan: { metrics: [{ ...COUNTED_ERROR_METRIC, ceiling: 0.02 }] },
    trouble: { errors: 0.005, incident: { from: 20_000, to: 50_000, errors: 0.08 } },
  },
  { file: 'stable-is-worse', trouble: { errors: 0.05, canaryErrors: -0.045, stableErrors: -0.045 } },
  {
    file: 'dry-run',
    plan: { analysis: { ...DEFAULT_PLANNED_ANALYSIS, mode: 'dry-run' } },
    trouble: { canaryErrors: 0.3 },
  },
  {
    file: 'dry-run-without-data',
    plan: { analysis: { ...DEFAULT_PLANNED_ANALYSIS, mode: 'dry-run' } },
    trouble: { dataFrom: 3_600_000 },
  },
  {
    file: 'dry-run-of-one-metric',
    plan: { metrics: [{ ...COUNTED_ERROR_METRIC, dryRun: true }, P99_THRESHOLD_METRIC] },
    trouble: { canaryErrors: 0.3 },
  },
  { file: 'require-evidence', plan: buildRequireEvidencePlan(5), trouble: { errors: 0.01 } },
  { file: 'require-evidence-that-never-comes', plan: buildRequireEvidencePlan(1.1), trouble: { errors: 0.01 } },
  { file: 'counter-reset', trouble: { errors: 0.01, restartsAt: 25_000 } },
  { file: 'two-stores-differ', trouble: { errors: 0.01, lagsAt: 20_000 } },
  { file: 'only-late-fault', trouble: { errors: 0.01, canaryErrors: 0.2, errorsFrom: 5_000 } },
  {
    file: 'failed-checks',
    plan: { metrics: [{ ...P99_THRESHOLD_METRIC, failedChecks: 3 }] },
    trouble: { latency: 0.8 },
  },
  {
    file: 'held-while-scaling',
    trouble: { canaryErrors: 0.14, errorsSince: 107_500, errorsUntil: 108_500, startMs: 42_000 },
  },
  { file: 'replicas-good', plan: { capabilities: POD_SPLIT_CAPABILITIES, steps: podSteps } },
  {
    file: 'replicas-bad',
    plan: { capabilities: POD_SPLIT_CAPABILITIES, steps: podSteps },
    trouble: { canaryErrors: 0.3 },
  },
];

describe('transcripts of simulated rollouts', () => {
  test.each(SCENARIOS)(
    'the simulated rollout $file keeps its deadlines and matches its golden transcript',
    async ({ file, plan, trouble, walk }) => {
      const trace: WalkTraceEntry[] = [];
      const options = { ...walk, each: (entry: WalkTraceEntry) => trace.push(entry) };
      const text = renderRolloutTranscript(buildThreeStepPlan(plan), { ...NO_SIMULATED_FAULTS, ...trouble }, options);

      expect(listBrokenDeadlines(trace)).toEqual([]);
      await expect(text).toMatchFileSnapshot(`scenarios/${file}.txt`);
    },
  );
});
