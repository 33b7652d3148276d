import { describe, expect, test } from 'vitest';
import type { RunOutcome } from '../../../../src/base/model/outcome.ts';
import type { Reporter } from '../../../../src/base/ports/reporter.ts';
import { createReporterGroup } from '../../../../src/front-ends/bootstrap/reporter-group.ts';
import { buildTestRollout } from '../../../fakes/rollout.ts';

const outcome: RunOutcome = { kind: 'finished', rollout: buildTestRollout({ phase: 'promoted' }) };
const neverResolves = new Promise<void>(() => undefined);
const createRecordingReporter = (name: string, calls: string[]): Reporter => ({
  name,
  report: async () => void calls.push(`${name} report`),
  conclude: async () => void calls.push(`${name} conclude`),
});

describe('createReporterGroup', () => {
  test('warns about a report that hangs at the end, and still concludes every reporter', async () => {
    const warnings: string[] = [];
    const calls: string[] = [];
    const stuck: Reporter = { ...createRecordingReporter('comment', calls), report: () => neverResolves };
    const reports = createReporterGroup(
      [stuck, createRecordingReporter('summary', calls)],
      (text) => warnings.push(text),
      20,
    );
    reports.report(buildTestRollout(), []);
    await reports.conclude(outcome, [], []);
    expect(calls).toEqual(['summary report', 'summary conclude', 'comment conclude']);
    expect(warnings).toEqual([expect.stringMatching(/the comment.*0\.02s/)]);
  });

  test('delivers a rollout’s final report even if updates for the next rollout follow', async () => {
    const calls: string[] = [];
    const report: Reporter['report'] = async ({ plan, phase }) => void calls.push(`${plan.target.rolloutId} ${phase}`);
    const reports = createReporterGroup([{ ...createRecordingReporter('comment', calls), report }], () => undefined);
    const { plan } = buildTestRollout();
    for (const rolloutId of ['a', 'b'])
      for (const phase of ['rolling-back', 'rolled-back'] as const)
        reports.report(buildTestRollout({ phase, plan: { ...plan, target: { ...plan.target, rolloutId } } }), []);
    await reports.conclude(outcome, [], []);
    expect(calls).toEqual(['a rolling-back', 'a rolled-back', 'b rolled-back', 'comment conclude']);
  });

  test('warns once about a reporter that throws synchronously', async () => {
    const warnings: string[] = [];
    const broken: Reporter = {
      name: 'comment',
      report: () => {
        throw new Error('cannot render');
      },
      conclude: () => {
        throw new Error('cannot render');
      },
    };
    const reports = createReporterGroup([broken], (text) => warnings.push(text), 20);
    reports.report(buildTestRollout(), []);
    await reports.conclude(outcome, [], []);
    expect(warnings).toEqual([expect.stringMatching(/the comment.*cannot render/)]);
  });
});
