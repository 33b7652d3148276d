import { expect, test } from 'vitest';
import { getCliExitCode } from '../../../../src/front-ends/cli/outcome-exit-code.ts';
import type { Colorize } from '../../../../src/front-ends/cli/terminal.ts';
import { renderRolloutView, renderStatusEntry } from '../../../../src/front-ends/cli/view.ts';
import { getOutcomeStatus } from '../../../../src/report/result.ts';
import { findReportedRollout } from '../../../../src/report/subject.ts';
import { buildHostileTextFixture, REPORT_FIXTURES, type ReportFixture } from '../../../fakes/report-fixtures.ts';
import { toEpochMs } from '../../../fakes/rollout.ts';
import { OPEN_ROLLOUT_FIXTURES } from '../../report/open-rollout-fixtures.ts';
import { entriesInEveryState } from '../../report/open-rollouts.ts';

const ALL_FIXTURES = { ...REPORT_FIXTURES, ...OPEN_ROLLOUT_FIXTURES };
const withoutColour: Colorize = (_, text) => text;

const renderFixtureView = (fixture: ReportFixture | undefined): string => {
  const rollout = fixture === undefined ? null : findReportedRollout(fixture.situation);
  if (fixture === undefined || rollout === null) throw new Error('The story has no rollout');
  return renderRolloutView(rollout, fixture.now, withoutColour);
};

test('the live view of each phase and of saved rollouts matches its golden file', async () => {
  const phases = ['preparing', 'running', 'held-no-data', 'approval', 'rolling-back'].map((name) =>
    renderFixtureView(ALL_FIXTURES[name]),
  );
  const statusEntries = entriesInEveryState.map((entry) =>
    renderStatusEntry(entry, toEpochMs('10:10:00'), withoutColour),
  );

  await expect(`${[...phases, ...statusEntries].join('\n\n----\n\n')}\n`).toMatchFileSnapshot('view.golden.txt');
});

test('names from the cluster cannot send escape sequences to the terminal', () => {
  const view = renderFixtureView(buildHostileTextFixture('\x1b[2J\x1b]0;title\x07\r\x9b1m'));

  expect(view.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u);
});

test('each status has its documented exit code', () => {
  const codes = Object.values(ALL_FIXTURES).flatMap(({ situation }) =>
    situation.kind === 'running' ? [] : `${getCliExitCode(situation, true)} ${getOutcomeStatus(situation)}`,
  );

  expect([...new Set(codes)].sort()).toEqual([
    ...['0 accepted', '0 paused', '0 planned', '0 promoted', '0 unchanged'],
    ...['1 aborted', '1 rolled-back', '130 aborted', '2 rejected', '3 accepted', '3 halted'],
  ]);
});
