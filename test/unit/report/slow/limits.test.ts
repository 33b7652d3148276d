import { describe, expect, test } from 'vitest';
import { buildWholeInputPosition, createConfigFinding } from '../../../../src/base/findings/position.ts';
import type { JournalEntry } from '../../../../src/base/model/journal.ts';
import { renderJobSummary, renderPullRequestComment } from '../../../../src/report/comment.ts';
import { formatCommitStatusDescription } from '../../../../src/report/headline.ts';
import { REPORT_FIXTURES, rolledBackRollout } from '../../../fakes/report-fixtures.ts';
import { buildStepRecord, buildTestPlan, buildTestRollout, toEpochMs } from '../../../fakes/rollout.ts';
import { OPEN_ROLLOUT_FIXTURES } from '../open-rollout-fixtures.ts';
import { buildRecordedCommand, entriesInEveryState } from '../open-rollouts.ts';

const buildJournal = (lines: number, length: number): readonly JournalEntry[] =>
  Array.from({ length: lines }, (_, index) => ({
    at: toEpochMs('10:02:00') + index,
    group: 'g',
    level: 'info',
    text: '😀'.repeat(length),
  }));

const ROLLED_BACK_OUTCOME = { kind: 'finished', rollout: rolledBackRollout } as const;
const RENDER_OPTIONS = { now: toEpochMs('10:10:00'), journal: buildJournal(3000, 900), pods: [], showsPodLogs: true };

const areCodeFencesClosed = (markdown: string): boolean => (markdown.match(/^`{3,}/gm) ?? []).length % 2 === 0;
const areDetailsTagsClosed = (markdown: string): boolean =>
  (markdown.match(/<details>/g) ?? []).length === (markdown.match(/<\/details>/g) ?? []).length;

describe('size limits of reports', () => {
  test('drops whole sections from a comment that is too long, and names them', () => {
    const comment = renderPullRequestComment(ROLLED_BACK_OUTCOME, RENDER_OPTIONS);

    expect(comment.length).toBeLessThanOrEqual(64_000);
    expect(comment).toContain("Omitted to fit GitHub's size limit: Event log (UTC).");
    expect(comment).toContain('Analysis details');
    expect(areCodeFencesClosed(comment)).toBe(true);
    expect(areDetailsTagsClosed(comment)).toBe(true);
    expect(comment.isWellFormed()).toBe(true);
  });

  test('keeps the job summary below its size limit in bytes', () => {
    const summary = renderJobSummary(ROLLED_BACK_OUTCOME, RENDER_OPTIONS);

    expect(Buffer.byteLength(summary)).toBeLessThanOrEqual(900_000);
    expect(summary).toContain('Omitted');
    expect(areCodeFencesClosed(summary)).toBe(true);
  });

  test('keeps the headline even if the step table is too long for a comment', () => {
    const steps = Array.from({ length: 1_200 }, (_, index) => buildStepRecord(index + 1, '10:02:10'));
    const rollout = buildTestRollout({ record: { steps }, plan: buildTestPlan({ steps: [] }) });

    const comment = renderPullRequestComment({ kind: 'running', rollout }, { ...RENDER_OPTIONS, journal: [] });

    expect(comment.length).toBeLessThanOrEqual(64_000);
    expect(comment).toMatch(/^### 🟡 checkout/);
    expect(comment).toContain('the table');
  });

  test('truncates thousands of config errors and findings', () => {
    const issue = createConfigFinding('invalid-steps', buildWholeInputPosition('weights'), 'x'.repeat(300));
    const finding = {
      rule: 'rbac-missing',
      severity: 'error',
      code: 'forbidden',
      message: 'y',
      where: 'z',
      advice: null,
      snippet: { language: 'yaml', text: 'a\nb' },
    } as const;
    const rejected = {
      kind: 'rejected',
      reason: { code: 'invalid-config', text: 'many', metric: null },
      findings: [...Array.from({ length: 5000 }, () => issue), ...Array.from({ length: 5000 }, () => finding)],
      subject: null,
    } as const;

    const comment = renderPullRequestComment(rejected, { ...RENDER_OPTIONS, journal: [] });

    expect(comment.length).toBeLessThanOrEqual(64_000);
    expect(comment).toContain('and 4900 more');
    expect(comment).toContain('and 4950 more findings');
  });

  test('truncates a thousand commands, and keeps the step table', () => {
    const commands = Array.from({ length: 1000 }, (_, index) =>
      buildRecordedCommand('10:04:38', { sender: `@${'m'.repeat(300)}${index}`, rejection: '`x` '.repeat(500) }),
    );
    const rollout = buildTestRollout({ control: { commands: commands } });

    const comment = renderPullRequestComment({ kind: 'running', rollout }, { ...RENDER_OPTIONS, journal: [] });

    expect(comment.length).toBeLessThanOrEqual(64_000);
    expect(comment).toContain('Commands (1000)');
    expect(comment).toContain('… 950 omitted …');
    expect(comment).toMatch(/\| \*\*20%\*\* \|/);
    expect(comment).not.toMatch(/@m/);
  });

  test('truncates hundreds of open rollouts and of unmonitored periods', () => {
    const [first] = entriesInEveryState;
    const rollouts = Array.from({ length: 500 }, () => first ?? entriesInEveryState).flat();
    const reason = { code: 'listed', text: 'many', metric: null } as const;
    const unanalysedPeriods = Array.from({ length: 500 }, () => ({
      from: toEpochMs('10:00:00'),
      to: toEpochMs('10:20:00'),
    }));

    const list = renderPullRequestComment(
      { kind: 'accepted', reason, rollouts, failed: false },
      { ...RENDER_OPTIONS, journal: [] },
    );
    const spans = renderPullRequestComment(
      { kind: 'running', rollout: buildTestRollout({ analysis: { unanalysedPeriods } }) },
      { ...RENDER_OPTIONS, journal: [], now: toEpochMs('10:30:00') },
    );

    expect(list.length).toBeLessThanOrEqual(64_000);
    expect(list).toContain('and 300 more');
    expect(spans).toContain('and 495 more times, 166h40m in total');
  });

  test('keeps every commit status description within GitHub’s 140 characters', () => {
    const longName = 'd'.repeat(250);
    const rollout = buildTestRollout({
      plan: buildTestPlan({ target: { ...buildTestPlan().target, deployment: longName } }),
    });

    expect(formatCommitStatusDescription({ kind: 'running', rollout }, 0)).toHaveLength(140);
    for (const { situation: reportSubject, now } of Object.values({ ...REPORT_FIXTURES, ...OPEN_ROLLOUT_FIXTURES })) {
      expect(formatCommitStatusDescription(reportSubject, now).length).toBeLessThanOrEqual(140);
    }
  });

  test('shows pod log lines only if `pod-logs` allows it', () => {
    const { situation: failedOutcome, pods = [] } = REPORT_FIXTURES['canary-never-ready'] ?? {
      situation: ROLLED_BACK_OUTCOME,
    };

    expect(renderPullRequestComment(failedOutcome, { ...RENDER_OPTIONS, pods, showsPodLogs: false })).not.toContain(
      'no such table',
    );
    expect(renderPullRequestComment(failedOutcome, { ...RENDER_OPTIONS, pods, showsPodLogs: false })).toContain(
      'CrashLoopBackOff, 4 restarts',
    );
    expect(renderPullRequestComment(failedOutcome, { ...RENDER_OPTIONS, pods, showsPodLogs: true })).toContain(
      'no such table',
    );
  });
});
