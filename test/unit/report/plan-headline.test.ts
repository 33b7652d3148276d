import { expect, test } from 'vitest';
import { createFinding, type Finding, type RollbackCause } from '../../../src/base/findings/finding.ts';
import type { Plan } from '../../../src/base/model/plan.ts';
import { toMarkdown } from '../../../src/report/inline.ts';
import { buildPlanHeadline } from '../../../src/report/plan-headline.ts';
import { buildThreeStepPlan, COUNTED_ERROR_METRIC } from '../core/rollout/plan.ts';

const buildWarning = (code: Finding['code']): Finding =>
  createFinding('rbac-unreadable', { where: '', message: '', code });
const withRollbackRisk = (finding: Finding, cause: RollbackCause, isCertain = false): Finding => ({
  ...finding,
  rollbackRisk: { cause, isCertain },
});

const HARMLESS_WARNINGS = Array.from({ length: 4 }, () => buildWarning('policy-mismatch'));
const PLAN = buildThreeStepPlan({ metrics: [COUNTED_ERROR_METRIC] });

const renderPlanHeadline = (findings: readonly Finding[], plan: Plan = PLAN): string =>
  toMarkdown(
    buildPlanHeadline({
      kind: 'planned',
      reason: { code: 'planned', text: '', metric: null },
      details: {
        plan,
        findings,
        minDurationMs: 60_000,
        writtenObjects: [],
        rbacRoleYaml: '',
        watchdogRbacYaml: null,
        peakResources: null,
        forecast: null,
      },
    }),
  );

test('the plan headline says "passed pre-flight" if no warning predicts a rollback', () => {
  expect(renderPlanHeadline(HARMLESS_WARNINGS)).toContain('passed pre-flight');
});

test.each([
  ['may', buildWarning('metric-failed')],
  ['may', withRollbackRisk(buildWarning('policy-mismatch'), 'no-series')],
  ['would', withRollbackRisk(buildWarning('invalid-config'), 'pods-do-not-start', true)],
  ['would', { ...buildWarning('metric-no-data'), failsHealthyRelease: true as const }],
])('the plan headline says "%s be rolled back" even if only the fifth warning predicts it', (word, finding) => {
  expect(renderPlanHeadline([...HARMLESS_WARNINGS, finding])).toContain(`${word} be rolled back`);
});

test('the plan headline reports a certain rollback in preference to a possible one', () => {
  const certain = withRollbackRisk(buildWarning('invalid-config'), 'pods-do-not-start', true);

  expect(renderPlanHeadline([buildWarning('metric-failed'), certain])).toContain('would be rolled back');
});

test('the plan headline predicts no rollback for a dry-run metric', () => {
  const plan = buildThreeStepPlan({ metrics: [{ ...COUNTED_ERROR_METRIC, dryRun: true }] });

  expect(renderPlanHeadline([buildWarning('metric-failed')], plan)).toContain('passed pre-flight');
});

test.each<[string, Partial<Plan>]>([
  ['no metrics', { metrics: [] }],
  ['only dry-run metrics', { metrics: [{ ...COUNTED_ERROR_METRIC, dryRun: true }] }],
  ['`mode: dry-run`', { analysis: { ...PLAN.analysis, mode: 'dry-run' } }],
])('the headline of a plan with %s warns of a total failure, whatever else is reported', (_title, changes) => {
  const risk = withRollbackRisk(buildWarning('invalid-config'), 'no-nodes');

  for (const findings of [[], HARMLESS_WARNINGS, [risk]])
    expect(renderPlanHeadline(findings, { ...PLAN, ...changes })).toMatch(/^⚠️.*total failure/);
});

test('the plan headline counts the same warning about two metrics once', () => {
  const findings = ['errors', 'latency'].map((where) =>
    createFinding('metrics-no-history', { where, message: 'No history.' }),
  );

  expect(renderPlanHeadline(findings)).toContain('1 warning');
});

test('the plan headline stays green with a short `progressDeadlineSeconds`', () => {
  expect(renderPlanHeadline([createFinding('progress-deadline-short', { where: '', message: '' })])).toMatch(/^🟢/);
});

test.each([
  ['checkout', '⚠️'],
  [null, '🟢'],
])('a plan with only `preset: logs` and the Service %s starts with %s', (service, icon) => {
  const analysis = { ...PLAN.analysis, logs: { dryRun: false } } as Plan['analysis'];
  const plan = { ...PLAN, metrics: [], analysis, target: { ...PLAN.target, service } };

  expect(renderPlanHeadline([], plan).startsWith(icon)).toBe(true);
});
