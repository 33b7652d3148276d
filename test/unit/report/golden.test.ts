import { describe, expect, test } from 'vitest';
import { renderJobSummary, renderPullRequestComment } from '../../../src/report/comment.ts';
import { buildReportHeadline, formatCommitStatusDescription } from '../../../src/report/headline.ts';
import { toPlainText } from '../../../src/report/inline.ts';
import { checkReadability } from '../../audit/readability.ts';
import { buildHostileTextFixture, REPORT_FIXTURES, type ReportFixture } from '../../fakes/report-fixtures.ts';
import { buildHostileOpenFixtures, OPEN_ROLLOUT_FIXTURES } from './open-rollout-fixtures.ts';
import { QUERY_FIXTURES } from './query-fixtures.ts';
import { buildHostileWorkflowFixture } from './workflow-fixtures.ts';

const HOSTILE_TEXT =
  'a|b `c` ```d <img src=x onerror=alert(1)> ::error::x ##[error]y\n# @mona #12 GH-3 https://evil.invalid/o/r/issues/1 [l](https://evil.invalid) **b** "];\u202egpj.exe\u200b -->';

const buildRenderOptions = (fixture: ReportFixture) => ({
  now: fixture.now,
  journal: fixture.journal ?? [],
  pods: fixture.pods ?? [],
  showsPodLogs: true,
});

describe('golden files of reports', () => {
  for (const [name, fixture] of Object.entries({ ...REPORT_FIXTURES, ...OPEN_ROLLOUT_FIXTURES, ...QUERY_FIXTURES })) {
    test(`the pull request comment for "${name}" matches its golden file`, async () => {
      const comment = renderPullRequestComment(fixture.situation, buildRenderOptions(fixture));

      expect(checkReadability(comment)).toEqual([]);
      await expect(comment).toMatchFileSnapshot(`golden/${name}.golden.md`);
    });
  }

  test('the job summary of a rollback shows the details expanded', async () => {
    const fixture = REPORT_FIXTURES['rolled-back-counted'] as ReportFixture;

    await expect(renderJobSummary(fixture.situation, buildRenderOptions(fixture))).toMatchFileSnapshot(
      'golden/summary-rolled-back.golden.md',
    );
  });

  test('escapes hostile names everywhere in the comment', async () => {
    const fixture = buildHostileTextFixture(HOSTILE_TEXT);

    await expect(renderPullRequestComment(fixture.situation, buildRenderOptions(fixture))).toMatchFileSnapshot(
      'golden/hostile.golden.md',
    );
  });

  test('escapes hostile senders, approvers, notes and URLs', async () => {
    const comments = [...buildHostileOpenFixtures(HOSTILE_TEXT), buildHostileWorkflowFixture(HOSTILE_TEXT)].map(
      (fixture) => renderPullRequestComment(fixture.situation, buildRenderOptions(fixture)),
    );

    await expect(comments.join('\n')).toMatchFileSnapshot('golden/hostile-open.golden.md');
  });

  test('headlines and commit status descriptions match their golden file', async () => {
    const lines = Object.entries({ ...REPORT_FIXTURES, ...OPEN_ROLLOUT_FIXTURES, ...QUERY_FIXTURES }).map(
      ([name, { situation, now }]) =>
        `${name}\n  ${toPlainText(buildReportHeadline(situation, now))}\n  ${formatCommitStatusDescription(situation, now)}\n`,
    );

    await expect(lines.join('\n')).toMatchFileSnapshot('golden/headlines.golden.txt');
  });
});
