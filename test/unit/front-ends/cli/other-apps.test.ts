import { expect, test } from 'vitest';
import { toRejectedOutcome } from '../../../../src/base/model/rejection.ts';
import { withOtherRolloutsAsAdvice } from '../../../../src/front-ends/cli/other-apps.ts';
import { renderPullRequestComment } from '../../../../src/report/comment.ts';

const IDLE = { outcome: toRejectedOutcome('no-rollout', '`command: rollback` undoes it', null), failedPods: [] };

test("an abort of an idle app gives the command for each other app's rollout, and not `rollback`", () => {
  const messages = ['ledger', 'checkout', 'payments', 'search'].map(
    (name) => `The rollout of shop/${name} was left alone. To abort it, run \`canary-rollout abort ${name} -n shop\``,
  );
  const { outcome } = withOtherRolloutsAsAdvice(IDLE, messages);
  const report = renderPullRequestComment(outcome, { now: 0, journal: [], pods: [], showsPodLogs: false });

  for (const message of messages) expect(report).toContain(message);
  expect(report).not.toContain('rollback');
});

test('an abort of an idle app keeps its advice if no other app has a rollout', () => {
  expect(withOtherRolloutsAsAdvice(IDLE, [])).toBe(IDLE);
});
