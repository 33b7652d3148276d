import { expect, test } from 'vitest';
import { createFinding, type Finding } from '../../../src/findings/finding.ts';
import { withRollbackRisk } from '../../../src/findings/rollback-risk.ts';
import type { Plan } from '../../../src/model/plan.ts';
import { buildPlanHeadline } from '../../../src/report/headline.ts';
import { inlineTextToMarkdown } from '../../../src/report/inline.ts';
import { aPlan, ERRORS } from '../rollout/plan.ts';

const warning = (code: Finding['code']): Finding => createFinding('rbac-unreadable', '', '', null, { code });
const HARMLESS = Array.from({ length: 4 }, () => warning('policy-mismatch'));
const PLAN = aPlan({ metrics: [ERRORS] });

const headline = (findings: readonly Finding[], plan: Plan = PLAN): string =>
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

test('warnings that predict no rollback leave the version releasable', () => {
  expect(headline(HARMLESS)).toContain('can be released');
});

test.each([
  ['may', warning('metric-failed')],
  ['may', withRollbackRisk(warning('policy-mismatch'), 'no-series')],
  ['would', withRollbackRisk(warning('invalid-config'), 'pods-do-not-start', true)],
  ['would', { ...warning('metric-no-data'), cannotSucceed: true as const }],
])('a fifth warning that predicts a rollback makes the first line say that it %s happen', (word, found) => {
  expect(headline([...HARMLESS, found])).toContain(`${word} be rolled back`);
});

test('a certain rollback comes before a possible one', () => {
  const certain = withRollbackRisk(warning('invalid-config'), 'pods-do-not-start', true);

  expect(headline([warning('metric-failed'), certain])).toContain('would be rolled back');
});

test('a metric that only reports predicts no rollback', () => {
  const plan = aPlan({ metrics: [{ ...ERRORS, dryRun: true }] });

  expect(headline([warning('metric-failed')], plan)).toContain('can be released');
});
