import { describe, expect, test } from 'vitest';
import type { RunOutcome } from '../../../../src/model/outcome.ts';
import type { Reporter } from '../../../../src/ports/reporter.ts';
import { createReporterGroup } from '../../../../src/rollout/reconciler/reporting.ts';
import { aRollout } from '../../../fakes/rollout.ts';

const outcome: RunOutcome = { kind: 'finished', rollout: aRollout({ phase: 'promoted' }) };
const never = new Promise<void>(() => undefined);
const fine = (name: string, heard: string[]): Reporter => ({
  name,
  report: async () => void heard.push(`${name} report`),
  conclude: async () => void heard.push(`${name} conclude`),
});

describe('reporters and the rollout', () => {
  test('a report that is still under way at the end fails nothing, and the others conclude', async () => {
    const warnings: string[] = [];
    const heard: string[] = [];
    const stuck: Reporter = { ...fine('comment', heard), report: () => never };
    const reports = createReporterGroup([stuck, fine('summary', heard)], (text) => warnings.push(text), 20);
    reports.report(aRollout(), []);
    await reports.conclude(outcome, [], []);
    expect(heard).toEqual(['summary report', 'summary conclude', 'comment conclude']);
    expect(warnings).toEqual([expect.stringMatching(/the comment.*0\.02s/)]);
  });

  test('the end of one rollout is not dropped for news of the next', async () => {
    const heard: string[] = [];
    const report: Reporter['report'] = async ({ plan, phase }) => void heard.push(`${plan.target.rolloutId} ${phase}`);
    const reports = createReporterGroup([{ ...fine('comment', heard), report }], () => undefined);
    const { plan } = aRollout();
    for (const rolloutId of ['a', 'b'])
      for (const phase of ['rolling-back', 'rolled-back'] as const)
        reports.report(aRollout({ phase, plan: { ...plan, target: { ...plan.target, rolloutId } } }), []);
    await reports.conclude(outcome, [], []);
    expect(heard).toEqual(['a rolling-back', 'a rolled-back', 'b rolled-back', 'comment conclude']);
  });

  test('a reporter that throws before it has a promise is a warning, once', async () => {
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
    reports.report(aRollout(), []);
    await reports.conclude(outcome, [], []);
    expect(warnings).toEqual([expect.stringMatching(/the comment.*cannot render/)]);
  });
});
