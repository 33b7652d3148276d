import { expect, test } from 'vitest';
import type { LastRelease } from '../../../../src/base/kube/last-release.ts';
import type { RunAttempt } from '../../../../src/base/model/run-order.ts';
import type { Spec } from '../../../../src/base/model/spec.ts';
import {
  buildOlderRunWarning,
  rejectIfNewerRunExists,
  skipRepeatedRollback,
} from '../../../../src/releases/commands/run-order.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';

const subject = { namespace: 'shop', deployment: 'checkout', images: [] };
const run = (number: number, attempt = 1, workflow = 'release.yml'): RunAttempt => ({
  order: { workflow, number, trigger: 'push main' },
  attempt,
  step: 'undo',
});

test.each([
  ['rejects a late push', 'run', run(4), 'rejected', undefined],
  ['warns about the re-run of an older push', 'run', run(4, 2), undefined, 'run-order'],
  ['accepts its own next step', 'run', run(5), undefined, undefined],
  ['accepts a lower number from another workflow', 'run', run(4, 1, 'other.yml'), undefined, undefined],
  ['accepts an older rollback', 'rollback', run(4), undefined, undefined],
] as const)('the release of run 5 %s', (_, command, incoming, outcome, warning) => {
  const input = { spec: buildTestSpec({ command }), run: incoming };
  expect(rejectIfNewerRunExists(input, run(5), subject)?.kind).toBe(outcome);
  expect(buildOlderRunWarning(input, run(5))?.rule).toBe(warning);
});

test.each<['skips' | 'runs', string, RunAttempt, LastRelease]>([
  ['skips', 'its own re-run', run(5, 2), run(5)],
  ['skips', 'a re-run of only the rollback job', run(5, 2), { ...run(5), releasedBy: run(5) }],
  ['skips', "a re-run after another run's re-run had released", run(5, 2), { ...run(5), releasedBy: run(4, 2) }],
  ['runs', 'a re-run that has released again', run(5, 2), { ...run(5), releasedBy: run(5, 2) }],
  ['runs', 'a re-run of an unfinished rollback', run(5, 2), { ...run(5), openRollback: 'hash' }],
  ['runs', 'a re-run of another step', run(5, 2), { ...run(5), step: 'other' }],
  ['runs', 'the re-run of a newer run', run(6, 2), run(5)],
  ['runs', 'the first attempt of an older run', run(4), run(5)],
  ['skips', 'the re-run of an older run', run(4, 2), run(5)],
  ['runs', 'the re-run of another workflow', run(4, 2, 'other.yml'), run(5)],
  ['runs', 'an older re-run that has just released', run(4, 2), { ...run(5), releasedBy: run(4, 2) }],
  ['skips', 'an older re-run that released in an earlier attempt', run(4, 3), { ...run(5), releasedBy: run(4, 2) }],
  ['skips', "an older re-run after another run's release", run(4, 2), { ...run(5), releasedBy: run(3, 2) }],
  ['skips', 'its own unnumbered re-run', { id: 'a', attempt: 2 }, { rollbackRunId: 'a' }],
  ['runs', 'another unnumbered re-run', { id: 'b', attempt: 2 }, { rollbackRunId: 'a' }],
  ['runs', 'the same unnumbered attempt', { id: 'a' }, { rollbackRunId: 'a' }],
])('after a rollback, `rollback` %s %s', (expected, _, incoming, last) => {
  const decide = (command: Spec['command'], lastRelease: LastRelease) =>
    skipRepeatedRollback({ spec: buildTestSpec({ command }), run: incoming }, lastRelease, subject)?.kind;
  expect(decide('rollback', { ...last, isRollback: true })).toBe(expected === 'skips' ? 'unchanged' : undefined);
  expect(decide('rollback', last)).toBeUndefined();
  expect(decide('run', { ...last, isRollback: true })).toBeUndefined();
});
