import { describe, expect, test } from 'vitest';
import type { RunOutcome } from '../../../src/base/model/outcome.ts';
import type { Rollout } from '../../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../../src/base/model/traffic.ts';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { formatJournalEntryLines } from '../../../src/report/console.ts';
import {
  buildActionOutputs,
  buildResultOutput,
  getFinalWeightPercent,
  getOutcomeExitCode,
  getOutcomeStatus,
} from '../../../src/report/result.ts';
import { promotedRollout, REPORT_FIXTURES, rolledBackRollout } from '../../fakes/report-fixtures.ts';
import { buildTestPlan, buildTestRollout, toEpochMs } from '../../fakes/rollout.ts';
import { OPEN_ROLLOUT_FIXTURES } from './open-rollout-fixtures.ts';
import { rolloutPausedAtPromotion, rolloutPausedAtWeight } from './open-rollouts.ts';

const toFinishedOutcome = (rollout: Rollout): RunOutcome => ({ kind: 'finished', rollout });
const buildRollbackOutcome = (code: 'cancelled' | 'aborted-by-user' | 'hold-expired'): RunOutcome =>
  toFinishedOutcome({ ...rolledBackRollout, reason: { code, text: 'why', metric: null } });
const getFixtureOutcome = (name: string): RunOutcome =>
  (OPEN_ROLLOUT_FIXTURES[name] ?? REPORT_FIXTURES[name])?.situation as RunOutcome;
const NO_REPORT_LINKS = { commentUrl: null, reportPath: null };

describe('status and exit code', () => {
  test.each([
    ['promoted', toFinishedOutcome(promotedRollout), 0, 0],
    ['rolled-back', toFinishedOutcome(rolledBackRollout), 1, 0],
    ['aborted', buildRollbackOutcome('cancelled'), 1, 0],
    ['aborted', buildRollbackOutcome('aborted-by-user'), 1, 0],
    ['rolled-back', buildRollbackOutcome('hold-expired'), 1, 0],
    ['halted', getFixtureOutcome('halted-promoting'), 1, 1],
    ['paused', toFinishedOutcome(rolloutPausedAtWeight), 0, 0],
    ['paused', toFinishedOutcome(rolloutPausedAtPromotion), 0, 0],
    ['accepted', getFixtureOutcome('status'), 0, 0],
    ['accepted', getFixtureOutcome('handed-over'), 0, 0],
    ['accepted', getFixtureOutcome('sweep'), 0, 0],
    ['accepted', getFixtureOutcome('sweep-failed'), 1, 1],
    ['rejected', getFixtureOutcome('rejected-by-config'), 1, 1],
    ['unchanged', getFixtureOutcome('unchanged'), 0, 0],
    ['promoted', getFixtureOutcome('first-release'), 0, 0],
    ['rolled-back', getFixtureOutcome('first-release-not-ready'), 1, 0],
    ['planned', getFixtureOutcome('first-release-planned'), 0, 0],
    ['planned', getFixtureOutcome('planned'), 0, 0],
  ] as const)(
    'reports the status %s with the right exit code, with and without `fail-on-rollback`',
    (status, outcome, code, codeWithoutFailing) => {
      expect(getOutcomeStatus(outcome)).toBe(status);
      expect(getOutcomeExitCode(outcome, true)).toBe(code);
      expect(getOutcomeExitCode(outcome, false)).toBe(codeWithoutFailing);
    },
  );
});

describe('getFinalWeightPercent', () => {
  test('returns the new version’s final share of traffic, or null if no release ran', () => {
    expect(getFinalWeightPercent(toFinishedOutcome(promotedRollout))).toBe(100);
    expect(getFinalWeightPercent(toFinishedOutcome(rolledBackRollout))).toBe(0);
    expect(getFinalWeightPercent(getFixtureOutcome('unchanged'))).toBe(100);
    expect(getFinalWeightPercent(getFixtureOutcome('first-release'))).toBe(100);
    expect(getFinalWeightPercent(getFixtureOutcome('first-release-not-ready'))).toBe(0);
    expect(getFinalWeightPercent(getFixtureOutcome('first-release-planned'))).toBeNull();
    expect(getFinalWeightPercent(getFixtureOutcome('halted-promoting'))).toBe(100);
    expect(getFinalWeightPercent(getFixtureOutcome('planned'))).toBeNull();
    expect(getFinalWeightPercent(getFixtureOutcome('rejected-by-config'))).toBeNull();
  });

  test('returns the last confirmed weight for a rollout that halted before stable changed', () => {
    const traffic = {
      ...buildTestRollout().traffic,
      desired: toTrafficSplit(1250),
      verified: toTrafficSplit(1250),
    };

    expect(getFinalWeightPercent(toFinishedOutcome(buildTestRollout({ phase: 'halted', traffic })))).toBe(12.5);
    expect(
      getFinalWeightPercent(
        toFinishedOutcome(buildTestRollout({ phase: 'halted', traffic: { ...traffic, verified: null } })),
      ),
    ).toBeNull();
  });
});

describe('outputs for open rollouts', () => {
  test('outputs the weight and the reason of a paused rollout', () => {
    expect(getFinalWeightPercent(toFinishedOutcome(rolloutPausedAtWeight))).toBe(20);
    expect(getFinalWeightPercent(toFinishedOutcome(rolloutPausedAtPromotion))).toBe(100);
    expect(buildActionOutputs(toFinishedOutcome(rolloutPausedAtWeight), NO_REPORT_LINKS)).toMatchObject({
      status: 'paused',
      'reason-code': 'paused',
      'final-weight': '20',
      'steps-completed': '3',
    });
    const incompleteSteps = rolloutPausedAtWeight.record.steps.map((step) => ({ ...step, heldMs: step.heldMs - 1 }));
    expect(
      buildActionOutputs(
        toFinishedOutcome(updateRollout(rolloutPausedAtWeight, { record: { steps: incompleteSteps } })),
        NO_REPORT_LINKS,
      )['steps-completed'],
    ).toBe('2');
    expect(
      buildActionOutputs(toFinishedOutcome({ ...rolloutPausedAtWeight, reason: null }), NO_REPORT_LINKS)['reason-code'],
    ).toBe('paused');
  });

  test('lists open rollouts in the `result` of `status`', async () => {
    const result = buildResultOutput(getFixtureOutcome('status'));

    await expect(`${JSON.stringify(result, null, 2)}\n`).toMatchFileSnapshot('golden/result-status.golden.json');
  });

  test('includes `rollouts` in `result` only for `status` and `sweep`, even if the list is empty', () => {
    expect(buildResultOutput(getFixtureOutcome('status-of-none')).rollouts).toEqual([]);
    expect(buildResultOutput(getFixtureOutcome('sweep')).rollouts?.map(({ phase, weight }) => [phase, weight])).toEqual(
      [
        ['progressing', 20],
        ['rolled-back', 0],
        ['promoted', 100],
        ['paused', 20],
      ],
    );
    expect(buildResultOutput(getFixtureOutcome('handed-over'))).not.toHaveProperty('rollouts');
    expect(buildResultOutput(toFinishedOutcome(promotedRollout))).not.toHaveProperty('rollouts');
  });
});

describe('action outputs', () => {
  test('outputs strings, and empty strings for unknown values', () => {
    const outputs = buildActionOutputs(getFixtureOutcome('rejected-by-config'), NO_REPORT_LINKS);

    expect(outputs).toMatchObject({
      status: 'rejected',
      'reason-code': 'invalid-config',
      'final-weight': '',
      'steps-completed': '0',
      'failed-metric': '',
      'comment-url': '',
      'report-path': '',
    });
  });

  test('outputs the failed metric, the completed steps and the report’s locations after a rollback', () => {
    const outputs = buildActionOutputs(toFinishedOutcome(rolledBackRollout), {
      commentUrl: 'https://a.invalid/1',
      reportPath: '/tmp/report.md',
    });

    expect(outputs).toMatchObject({
      status: 'rolled-back',
      'reason-code': 'metric-failed',
      'final-weight': '0',
      'steps-completed': '2',
      'failed-metric': 'errors',
      'comment-url': 'https://a.invalid/1',
      'report-path': '/tmp/report.md',
    });
  });

  test('the `result` JSON of a rollback matches its golden file', async () => {
    const result = JSON.parse(buildActionOutputs(toFinishedOutcome(rolledBackRollout), NO_REPORT_LINKS).result);

    await expect(`${JSON.stringify(result, null, 2)}\n`).toMatchFileSnapshot('golden/result-rolled-back.golden.json');
  });

  test('reports harm as unknown, not zero, if the canary had traffic but no metric counts requests', () => {
    const plan = buildTestPlan({ metrics: buildTestPlan().metrics.slice(1) });

    expect(buildResultOutput(toFinishedOutcome(buildTestRollout({ ...rolledBackRollout, plan }))).harm).toEqual({
      canaryRequests: null,
      canaryFailures: null,
    });
  });

  test('reports zero harm if the canary never had traffic', () => {
    expect(buildResultOutput(getFixtureOutcome('canary-never-ready')).harm).toEqual({
      canaryRequests: 0,
      canaryFailures: 0,
    });
  });
});

describe('formatJournalEntryLines', () => {
  test('prints a log entry as one line with its time, and spells out a warning’s level', () => {
    expect(
      formatJournalEntryLines({ at: toEpochMs('10:02:05'), group: 'g', level: 'info', text: 'weight 5%' }),
    ).toEqual(['10:02:05  weight 5%']);
    expect(formatJournalEntryLines({ at: toEpochMs('10:02:05'), group: 'g', level: 'warning', text: 'slow' })).toEqual([
      '10:02:05  Warning: slow',
    ]);
  });

  test('indents continuation lines, so that no line can start with a workflow command', () => {
    const lines = formatJournalEntryLines({
      at: toEpochMs('10:02:05'),
      group: 'g',
      level: 'error',
      text: 'a\n::error::x\r\n##[error]y\u001b[2J',
    });

    expect(lines).toEqual(['10:02:05  Error: a', '          | ::error::x', '          | ##[error]y⟨U+001B⟩[2J']);
  });
});
