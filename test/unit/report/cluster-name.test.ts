import { describe, expect, test } from 'vitest';
import { buildWholeInputPosition, createConfigFinding } from '../../../src/base/findings/position.ts';
import { rejectInvalidConfig, toRejectedOutcome } from '../../../src/base/model/rejection.ts';
import { renderJobSummary, renderPullRequestComment } from '../../../src/report/comment.ts';
import { formatCommitStatusDescription } from '../../../src/report/headline.ts';
import { formatOtherClusterWarning, type OtherClusterReport } from '../../../src/report/other-cluster.ts';
import { buildActionOutputs } from '../../../src/report/result.ts';
import type { ReportSubject } from '../../../src/report/subject.ts';
import { REPORT_FIXTURES, rolledBackRollout } from '../../fakes/report-fixtures.ts';
import { toEpochMs } from '../../fakes/rollout.ts';
import { withClusterName } from './cluster-fixtures.ts';
import { OPEN_ROLLOUT_FIXTURES } from './open-rollout-fixtures.ts';

const NOW = toEpochMs('10:20:00');
const formatStatusInCluster = (reportSubject: ReportSubject | undefined): string =>
  reportSubject === undefined ? '' : formatCommitStatusDescription(reportSubject, NOW, 'eu-west');

describe('the cluster name in reports', () => {
  test('names the cluster in the commit status of a run that started no rollout', () => {
    const subject = { namespace: 'shop', deployment: 'checkout', images: [] };
    const issue = createConfigFinding('invalid-steps', buildWholeInputPosition('weights'), 'no');

    expect(
      [
        formatStatusInCluster(rejectInvalidConfig([issue])),
        formatStatusInCluster(toRejectedOutcome('cluster-unreachable', 'no answer', subject)),
        formatStatusInCluster({
          kind: 'unchanged',
          reason: { code: 'already-running', text: 'it runs', metric: null },
          subject,
          findings: [],
        }),
        formatStatusInCluster(REPORT_FIXTURES['first-release']?.situation),
        formatStatusInCluster(OPEN_ROLLOUT_FIXTURES['status']?.situation),
        formatStatusInCluster(OPEN_ROLLOUT_FIXTURES['status-of-none']?.situation),
        formatStatusInCluster(OPEN_ROLLOUT_FIXTURES['sweep']?.situation),
        formatStatusInCluster(OPEN_ROLLOUT_FIXTURES['sweep-failed']?.situation),
      ].join('\n'),
    ).toMatchInlineSnapshot(`
      "⚪ canary-rollout in eu-west: nothing was touched: 1 error in the configuration
      ⚪ checkout in eu-west: nothing was touched: no answer
      🟢 checkout in eu-west: nothing to do: it runs
      🟢 checkout in eu-west: first release: created and ready · not analysed: there is no stable to compare with
      ⚠️ 7 open rollouts in eu-west, 2 of them orphaned
      ⚪ no rollout is open in eu-west
      🟢 sweep in eu-west: 4 open rollouts, all safe
      ⛔ sweep in eu-west: 1 of 2 open rollouts could not be recovered"
    `);
  });

  test('uses the cluster name that the rollout started with, not the current run’s', () => {
    expect(formatStatusInCluster({ kind: 'finished', rollout: withClusterName(rolledBackRollout, 'us-east') })).toMatch(
      /^🔴 checkout in us-east: /,
    );
    expect(formatStatusInCluster({ kind: 'finished', rollout: rolledBackRollout })).toMatch(/^🔴 checkout: /);
  });

  test('includes the cluster name in `result`', () => {
    const noLinks = { commentUrl: null, reportPath: null };
    const getResultCluster = (reportSubject: Parameters<typeof buildActionOutputs>[0]): unknown =>
      JSON.parse(buildActionOutputs(reportSubject, { ...noLinks, cluster: 'eu-west' }).result).rollout.cluster;

    expect(getResultCluster({ kind: 'finished', rollout: withClusterName(rolledBackRollout, 'us-east') })).toBe(
      'us-east',
    );
    expect(getResultCluster({ kind: 'finished', rollout: rolledBackRollout })).toBeUndefined();
    expect(
      getResultCluster(REPORT_FIXTURES['first-release']?.situation as Parameters<typeof buildActionOutputs>[0]),
    ).toBe('eu-west');
  });
});

describe('a report for a Deployment that is also released in another cluster', () => {
  const otherClusters: readonly OtherClusterReport[] = [
    {
      kind: 'comment',
      deployment: 'shop/checkout',
      url: 'https://github.example.com/acme/shop/pull/7#issuecomment-1001',
    },
    {
      kind: 'status',
      deployment: 'shop/checkout',
      taken: 'canary-rollout/shop/checkout',
      own: 'canary-rollout/shop/checkout (cluster 3f9a2c1b4d)',
    },
  ];
  const extras = { now: NOW, journal: [], pods: [], showsPodLogs: false };

  test('points to the other cluster’s report, and explains how to tell the two apart', async () => {
    const summary = renderJobSummary({ kind: 'finished', rollout: rolledBackRollout }, { ...extras, otherClusters });

    await expect(summary).toMatchFileSnapshot('golden/cluster-without-name.golden.md');
  });

  test('mentions a recreated namespace as an alternative to another cluster', () => {
    const summary = renderJobSummary({ kind: 'finished', rollout: rolledBackRollout }, { ...extras, otherClusters });

    for (const text of [summary, ...otherClusters.map(formatOtherClusterWarning)])
      expect(text).toMatch(/also released in another cluster, or its namespace was recreated/);
  });

  test('does not mention another cluster if there is none', () => {
    expect(
      renderPullRequestComment({ kind: 'finished', rollout: rolledBackRollout }, { ...extras, otherClusters: [] }),
    ).toBe(renderPullRequestComment({ kind: 'finished', rollout: rolledBackRollout }, extras));
  });
});
