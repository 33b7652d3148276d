import { describe, expect, test } from 'vitest';
import type { Plan, Target } from '../../../src/model/plan.ts';
import { CONDUCT } from '../../fakes/conduct.ts';
import { SLOW } from './bench.ts';
import { AUTOSCALED, aPlan, ERRORS, JUDGEMENT, LATENCY, PAIR, PODS, SUCCESSION } from './plan.ts';
import { script } from './script.ts';
import type { WalkOptions } from './walk.ts';
import { CALM, type Trouble } from './world.ts';

interface Scenario {
  readonly file: string;
  readonly plan?: Partial<Plan>;
  readonly trouble?: Partial<Trouble>;
  /** The commands, crashes and takeovers to simulate. */
  readonly walk?: WalkOptions;
}

const podSteps: Plan['steps'] = [
  { asked: 2_500, weight: 2_500, intervalMs: 30_000, canaryReplicas: 1, approval: false },
  { asked: 5_000, weight: 5_000, intervalMs: 30_000, canaryReplicas: 3, approval: false },
];

const approvedSteps: Plan['steps'] = aPlan().steps.map((step, index) => ({ ...step, approval: index === 0 }));
const untilPromotionPlan: Partial<Plan> = { conduct: { ...CONDUCT, until: { kind: 'promotion' } } };
const lastStepPlan: Partial<Plan> = { promoteAt: 'last-step' };
const autoscaledPlan: Partial<Plan> = { target: { ...aPlan().target, ...AUTOSCALED } };
const existingCanaryPlan: Partial<Plan> = { target: { ...aPlan().target, pair: PAIR } as Target };
const canaryAsNextStablePlan: Partial<Plan> = {
  target: { ...aPlan().target, canaryDeployment: 'checkout-2', canaryService: null, pair: null, succeeds: SUCCESSION },
  abilities: { ...aPlan().abilities, zeroWeightEntry: false },
};
const buildPauseCommand = (at: number) => ({ at, name: 'pause' }) as const;
const resumeAfterMinute: WalkOptions = { opened: { after: 60_000, command: 'resume' } };

const latencyPlan: Partial<Plan> = {
  metrics: [SLOW],
  judgement: {
    ...JUDGEMENT,
    metrics: { latency: { phi: 1, tolerance: 1.1, bounds: [0.25], part: 1, history: null } },
  },
};
const buildRequireEvidencePlan = (requireEvidence: number): Partial<Plan> => ({
  judgement: { ...JUDGEMENT, requireEvidence },
});

const smokeTest = { file: 'smoke-test.yml', withinMs: 60_000, at: 'weights', ref: 'main' } as const;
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
  { file: 'workflow-at-the-start-only', plan: { ...workflowCheckPlan, workflows: [{ ...smokeTest, at: 'start' }] } },
  { file: 'workflow-where-pods-are-the-weight', plan: { ...workflowCheckPlan, abilities: PODS, steps: podSteps } },
  { file: 'workflow-cancelled', plan: workflowCheckPlan, trouble: { cancelAt: 25_000 } },
  {
    file: 'workflow-while-it-is-bad',
    plan: { ...workflowCheckPlan, metrics: [ERRORS] },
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
  { file: 'no-data-ignored', plan: { metrics: [{ ...ERRORS, onNoData: 'ignore' }] }, trouble: { dataFrom: 3_600_000 } },
  { file: 'no-data-fails', plan: { metrics: [{ ...ERRORS, onNoData: 'fail' }] }, trouble: { dataFrom: 3_600_000 } },
  { file: 'too-few-requests', trouble: { traffic: 2 } },
  {
    file: 'metric-fails-within-its-limit',
    plan: { metrics: [{ ...LATENCY, failureLimit: 9 }] },
    trouble: { latency: 0.8 },
  },
  { file: 'metric-fails', plan: { metrics: [LATENCY] }, trouble: { latency: 0.8 } },
  { file: 'canary-never-ready', trouble: { canaryStarts: false } },
  { file: 'canary-dies', trouble: { canaryDiesAt: 20_000 } },
  { file: 'weight-never-confirmed', trouble: { confirms: false } },
  { file: 'route-changed', trouble: { foreignAt: 20_000 } },
  { file: 'stable-changed', trouble: { stableChangedAt: 20_000 } },
  { file: 'cancel-with-a-write-in-flight', trouble: { slow: 1, cancelAt: 76_200 } },
  { file: 'cancel-while-baking', trouble: { cancelAt: 20_000 } },
  { file: 'cancel-after-the-commit', trouble: { cancelAt: 95_000 } },
  { file: 'cancel-while-cleaning', trouble: { cancelAt: 106_500 } },
  { file: 'stable-never-ready', trouble: { stableStarts: false } },
  { file: 'updated-stable-is-worse', trouble: { stableErrors: 0.4 } },
  { file: 'way-back-refused-three-times', trouble: { canaryErrors: 0.3, wayBackRefusals: 3 } },
  { file: 'saves-fail', trouble: { saves: 'fail' } },
  { file: 'timeout', plan: { timings: { ...aPlan().timings, timeoutMs: 45_000 } } },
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
    plan: { conduct: { ...CONDUCT, holdMs: 30_000 } },
    walk: { commands: [buildPauseCommand(20_000)] },
  },
  {
    file: 'bad-while-paused',
    trouble: { canaryErrors: 0.3, errorsFrom: 2_000 },
    walk: { commands: [buildPauseCommand(42_000)] },
  },
  { file: 'promoted-early', walk: { commands: [{ at: 20_000, name: 'promote' }] } },
  { file: 'aborted', walk: { commands: [{ at: 20_000, name: 'abort' }] } },
  { file: 'abort-after-the-commit-is-refused', walk: { commands: [{ at: 95_000, name: 'abort' }] } },
  { file: 'approved', plan: { steps: approvedSteps }, walk: { commands: [{ at: 60_000, name: 'resume' }] } },
  { file: 'nobody-approves', plan: { steps: approvedSteps } },
  {
    file: 'approval-by-somebody-else',
    plan: {
      steps: approvedSteps,
      conduct: { ...CONDUCT, approval: { approvers: ['hubot'], selfApproval: false, timeoutMs: 60_000 } },
    },
    walk: { commands: [{ at: 60_000, name: 'resume' }] },
  },
  {
    file: 'until-a-weight',
    plan: { conduct: { ...CONDUCT, until: { kind: 'weight', weight: 2_000 } } },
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
    plan: { conduct: { ...CONDUCT, until: { kind: 'promotion' }, holdMs: 30_000 } },
    walk: { opened: { after: 60_000, command: null } },
  },
  {
    file: 'cancel-keeps',
    plan: { conduct: { ...CONDUCT, onCancel: 'keep' } },
    trouble: { cancelAt: 20_000 },
    walk: resumeAfterMinute,
  },
  { file: 'others-reach-stable', trouble: { outside: 4, updateMs: 45_000 } },
  { file: 'others-reach-stable-at-the-last-step', plan: lastStepPlan, trouble: { outside: 20 } },
  { file: 'last-step', plan: lastStepPlan },
  { file: 'last-step-of-5', plan: { ...lastStepPlan, steps: aPlan().steps.slice(0, 1) } },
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
    plan: { metrics: [{ ...ERRORS, onNoData: 'ignore' }] },
    trouble: { canaryErrors: 0.05, errorsUntil: 11_000 },
  },
  { file: 'held-then-rolled-back', trouble: { errors: 0.01, canaryErrors: 0.04 } },
  { file: 'slow-latency', plan: latencyPlan, trouble: { slowRequests: 0.01, canarySlow: 0.2 } },
  { file: 'fast-enough', plan: latencyPlan, trouble: { slowRequests: 0.01 } },
  {
    file: 'incident-hits-both',
    plan: { metrics: [{ ...ERRORS, ceiling: 0.02 }] },
    trouble: { errors: 0.005, incident: { from: 20_000, to: 50_000, errors: 0.08 } },
  },
  { file: 'stable-is-worse', trouble: { errors: 0.05, canaryErrors: -0.045, stableErrors: -0.045 } },
  {
    file: 'dry-run',
    plan: { judgement: { ...JUDGEMENT, mode: 'dry-run' } },
    trouble: { canaryErrors: 0.3 },
  },
  {
    file: 'dry-run-without-data',
    plan: { judgement: { ...JUDGEMENT, mode: 'dry-run' } },
    trouble: { dataFrom: 3_600_000 },
  },
  {
    file: 'dry-run-of-one-metric',
    plan: { metrics: [{ ...ERRORS, dryRun: true }, LATENCY] },
    trouble: { canaryErrors: 0.3 },
  },
  { file: 'require-evidence', plan: buildRequireEvidencePlan(5), trouble: { errors: 0.01 } },
  { file: 'require-evidence-that-never-comes', plan: buildRequireEvidencePlan(1.1), trouble: { errors: 0.01 } },
  { file: 'counter-reset', trouble: { errors: 0.01, restartsAt: 25_000 } },
  { file: 'two-stores-differ', trouble: { errors: 0.01, lagsAt: 20_000 } },
  { file: 'only-late-fault', trouble: { errors: 0.01, canaryErrors: 0.2, errorsFrom: 5_000 } },
  {
    file: 'failed-checks',
    plan: { metrics: [{ ...LATENCY, failedChecks: 3 }] },
    trouble: { latency: 0.8 },
  },
  {
    file: 'held-while-scaling',
    trouble: { canaryErrors: 0.14, errorsSince: 107_500, errorsUntil: 108_500, startMs: 42_000 },
  },
  { file: 'replicas-good', plan: { abilities: PODS, steps: podSteps } },
  { file: 'replicas-bad', plan: { abilities: PODS, steps: podSteps }, trouble: { canaryErrors: 0.3 } },
];

describe('transcripts of simulated rollouts', () => {
  test.each(SCENARIOS)(
    'the simulated rollout $file matches its golden transcript',
    async ({ file, plan, trouble, walk }) => {
      const text = script(aPlan(plan), { ...CALM, ...trouble }, walk);

      await expect(text).toMatchFileSnapshot(`scenarios/${file}.txt`);
    },
  );
});
