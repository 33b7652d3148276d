import { expect, test } from 'vitest';
import { createFinding, type Finding } from '../../../src/findings/finding.ts';
import { withRollbackRisk } from '../../../src/findings/rollback-risk.ts';
import type { Plan } from '../../../src/model/plan.ts';
import { buildPlanHeadline } from '../../../src/report/headline.ts';
import { inlineTextToMarkdown } from '../../../src/report/inline.ts';
import { buildThreeStepPlan, COUNTED_ERROR_METRIC } from '../rollout/plan.ts';

const buildWarning = (code: Finding['code']): Finding => createFinding('rbac-unreadable', '', '', null, { code });
const HARMLESS_WARNINGS = Array.from({ length: 4 }, () => buildWarning('policy-mismatch'));
const PLAN = buildThreeStepPlan({ metrics: [COUNTED_ERROR_METRIC] });

const renderPlanHeadline = (findings: readonly Finding[], plan: Plan = PLAN): string =>
  inlineTextToMarkdown(
    buildPlanHeadline({
      kind: 'planned',
      reason: { code: 'planned', text: '', metric: null },
      details: {
        plan,
        findings,
        durationMs: 60_000,
        touches: [],
        role: '',
        watchdogRole: null,
        peak: null,
        foresight: null,
      },
    }),
  );

test('the plan headline says "can be released" if no warning predicts a rollback', () => {
  expect(renderPlanHeadline(HARMLESS_WARNINGS)).toContain('can be released');
});

test.each([
  ['may', buildWarning('metric-failed')],
  ['may', withRollbackRisk(buildWarning('policy-mismatch'), 'no-series')],
  ['would', withRollbackRisk(buildWarning('invalid-config'), 'pods-do-not-start', true)],
  ['would', { ...buildWarning('metric-no-data'), cannotSucceed: true as const }],
])('the plan headline says "%s be rolled back" even if only the fifth warning predicts it', (word, finding) => {
  expect(renderPlanHeadline([...HARMLESS_WARNINGS, finding])).toContain(`${word} be rolled back`);
});

test('the plan headline reports a certain rollback in preference to a possible one', () => {
  const certain = withRollbackRisk(buildWarning('invalid-config'), 'pods-do-not-start', true);

  expect(renderPlanHeadline([buildWarning('metric-failed'), certain])).toContain('would be rolled back');
});

test('the plan headline predicts no rollback for a dry-run metric', () => {
  const plan = buildThreeStepPlan({ metrics: [{ ...COUNTED_ERROR_METRIC, dryRun: true }] });

  expect(renderPlanHeadline([buildWarning('metric-failed')], plan)).toContain('can be released');
});
