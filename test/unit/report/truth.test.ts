import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../../src/base/model/traffic.ts';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { renderPullRequestComment } from '../../../src/report/comment.ts';
import { formatCommitStatusDescription } from '../../../src/report/headline.ts';
import { rolledBackRollout } from '../../fakes/report-fixtures.ts';
import { buildTestObservation, buildTestRollout, toEpochMs } from '../../fakes/rollout.ts';
import { OPEN_ROLLOUT_FIXTURES } from './open-rollout-fixtures.ts';
import { rolloutPausedAtWeight } from './open-rollouts.ts';

const renderRunningComment = (rollout: Rollout): string =>
  renderPullRequestComment(
    { kind: 'running', rollout },
    { now: toEpochMs('10:04:40'), journal: [], pods: [], showsPodLogs: false },
  );

describe('the accuracy of reports', () => {
  const rollingBack: Rollout = updateRollout(rolledBackRollout, {
    phase: 'rolling-back',
    record: { finishedAt: null },
    stage: { ...rolledBackRollout.stage, name: 'way-back', verifiedAt: null },
  });

  test('does not report an accepted rollback patch as confirmed', () => {
    expect(renderRunningComment(rollingBack)).toContain(
      'was accepted at 10:04:25 UTC (0.6s after the verdict) and is not confirmed yet.',
    );
    expect(renderRunningComment(rollingBack)).not.toContain('All traffic is on');
    expect(formatCommitStatusDescription({ kind: 'running', rollout: rollingBack }, 0)).toContain(
      'shifting traffic back',
    );
  });

  test('reports how a rollback was confirmed', () => {
    const confirmed = { ...rollingBack, stage: { ...rollingBack.stage, verifiedAt: toEpochMs('10:04:27') } };

    expect(renderRunningComment(confirmed)).toContain(
      'All traffic is on `1.4.1` again, returned at 10:04:25 UTC (0.6s after the verdict), accepted by the router.',
    );
  });

  test('reports the last observed weight if a rollout halts with its weight unconfirmed', () => {
    const traffic = {
      ...buildTestRollout().traffic,
      desired: toTrafficSplit(0),
      verified: toTrafficSplit(2000),
    };
    const reason = { code: 'weight-not-confirmed', text: 'no answer', metric: null } as const;
    const describeHalted = (observation: Rollout['observation']): string =>
      formatCommitStatusDescription(
        { kind: 'finished', rollout: buildTestRollout({ phase: 'halted', traffic, reason, observation }) },
        0,
      );

    expect(describeHalted(buildTestObservation({ observedTraffic: toTrafficSplit(1000) }))).toContain(
      '10% of traffic on 1.4.2, the rest on 1.4.1',
    );
    expect(describeHalted(null)).toContain('the traffic split could not be confirmed');
  });

  test('reports "rolled back at 100%" for a rollback after the point of no return', () => {
    const undone = updateRollout(rolledBackRollout, {
      promotion: { committedAt: toEpochMs('10:04:00'), isUndoing: true },
    });

    expect(formatCommitStatusDescription({ kind: 'finished', rollout: undone }, 0)).toContain('rolled back at 100%');
  });

  test('does not call a canary healthy while a metric has no data', () => {
    const held: Rollout = updateRollout(buildTestRollout(), {
      control: {
        waits: [
          { kind: 'approval', since: toEpochMs('10:04:00') },
          { kind: 'no-data', metric: 'errors', since: toEpochMs('10:04:10'), why: 'no data' },
        ],
      },
    });

    expect(formatCommitStatusDescription({ kind: 'running', rollout: held }, toEpochMs('10:05:00'))).not.toContain(
      'healthy',
    );
    expect(renderRunningComment(held)).toContain('No data for `errors` since 10:04:10 UTC');
  });

  test('reports a paused rollout as healthy only until its job ended', () => {
    expect(
      formatCommitStatusDescription({ kind: 'finished', rollout: rolloutPausedAtWeight }, toEpochMs('10:30:00')),
    ).toContain('healthy until 10:05 UTC');
    expect(renderRunningComment(rolloutPausedAtWeight)).not.toContain('healthy so far');
  });

  test('offers a command only if it would be accepted', () => {
    const approvers = { approvers: ['octocat'], selfApproval: true, timeoutMs: 1 };
    const plan = {
      ...rolloutPausedAtWeight.plan,
      policy: { ...rolloutPausedAtWeight.plan.policy, approval: approvers },
    };

    expect(renderRunningComment(rolloutPausedAtWeight)).toContain('command=promote@r-812-1');
    expect(renderRunningComment({ ...rolloutPausedAtWeight, plan })).not.toContain('command=promote@r-812-1');
    expect(renderRunningComment({ ...rolloutPausedAtWeight, plan })).toContain('command=abort@r-812-1');
  });

  test('offers no kubectl command if a name is unsafe in a shell', () => {
    const target = { ...rolloutPausedAtWeight.plan.target, namespace: 'shop; rm -rf x' };
    const comment = renderRunningComment({ ...rolloutPausedAtWeight, plan: { ...rolloutPausedAtWeight.plan, target } });

    expect(comment).not.toContain('kubectl');
    expect(comment).toContain('command: resume');
  });

  test('omits all manual cleanup commands if the first one is unsafe to paste', () => {
    const haltedOutcome = OPEN_ROLLOUT_FIXTURES['halted-promote-failed']?.situation;
    const rollout = haltedOutcome?.kind === 'finished' ? haltedOutcome.rollout : rolloutPausedAtWeight;
    const fromImages = [{ container: 'checkout', image: 'a/b:1$(x)' }];
    const comment = renderRunningComment({ ...rollout, plan: { ...rollout.plan, fromImages } });

    expect(renderRunningComment(rollout)).toContain('delete deployment/checkout-canary');
    expect(comment).not.toContain('delete deployment/checkout-canary');
    expect(comment).toContain('# Read-only');
  });
});
