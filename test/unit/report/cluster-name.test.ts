import { describe, expect, test } from 'vitest';
import { createConfigFinding, getInputPosition } from '../../../src/findings/position.ts';
import { buildInvalidConfigRejection, buildRejection } from '../../../src/model/rejection.ts';
import { renderJobSummary, renderPullRequestComment } from '../../../src/report/comment.ts';
import { formatCommitStatusDescription } from '../../../src/report/headline.ts';
import { formatOtherClusterWarning, type OtherClusterReport } from '../../../src/report/other-cluster.ts';
import { buildActionOutputs } from '../../../src/report/result.ts';
import type { ReportSubject } from '../../../src/report/subject.ts';
import { at } from '../../fakes/rollout.ts';
import { rolledBack, STORIES } from '../../fakes/stories.ts';
import { inCluster } from './cluster-stories.ts';
import { OPEN_STORIES } from './stories.ts';

const NOW = at('10:20:00');
const said = (situation: ReportSubject | undefined): string =>
  situation === undefined ? '' : formatCommitStatusDescription(situation, NOW, 'eu-west');

describe('the name of a cluster', () => {
  test('stands in the first line of a run that began no rollout', () => {
    const subject = { namespace: 'shop', deployment: 'checkout', images: [] };
    const issue = createConfigFinding('invalid-steps', getInputPosition('weights'), 'no');

    expect(
      [
        said(buildInvalidConfigRejection([issue])),
        said(buildRejection('cluster-unreachable', 'no answer', subject)),
        said({
          kind: 'unchanged',
          reason: { code: 'already-running', text: 'it runs', metric: null },
          subject,
          findings: [],
        }),
        said(STORIES['first-release']?.situation),
        said(OPEN_STORIES['status']?.situation),
        said(OPEN_STORIES['status-of-none']?.situation),
        said(OPEN_STORIES['sweep']?.situation),
        said(OPEN_STORIES['sweep-failed']?.situation),
      ].join('\n'),
    ).toMatchInlineSnapshot(`
      "⚪ canary-rollout in eu-west: nothing was touched: 1 error in the configuration
      ⚪ checkout in eu-west: nothing was touched: no answer
      🟢 checkout in eu-west: nothing to do: it runs
      🟢 checkout in eu-west: first release: created and ready, without canary analysis
      ⚠️ 7 open rollouts in eu-west, 2 of them orphaned
      ⚪ no rollout is open in eu-west
      🟢 sweep in eu-west: 4 open rollouts, all safe
      ⛔ sweep in eu-west: 1 of 2 open rollouts could not be recovered"
    `);
  });

  test('is the one that the rollout began with, whatever this run calls it', () => {
    expect(said({ kind: 'finished', rollout: inCluster(rolledBack, 'us-east') })).toMatch(/^🔴 checkout in us-east: /);
    expect(said({ kind: 'finished', rollout: rolledBack })).toMatch(/^🔴 checkout: /);
  });

  test('is in the result', () => {
    const nowhere = { commentUrl: null, reportPath: null };
    const clusterIn = (situation: Parameters<typeof buildActionOutputs>[0]): unknown =>
      JSON.parse(buildActionOutputs(situation, { ...nowhere, cluster: 'eu-west' }).result).rollout.cluster;

    expect(clusterIn({ kind: 'finished', rollout: inCluster(rolledBack, 'us-east') })).toBe('us-east');
    expect(clusterIn({ kind: 'finished', rollout: rolledBack })).toBeUndefined();
    expect(clusterIn(STORIES['first-release']?.situation as Parameters<typeof buildActionOutputs>[0])).toBe('eu-west');
  });
});

describe('a report beside that of another cluster', () => {
  const others: readonly OtherClusterReport[] = [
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
  const extras = { now: NOW, journal: [], pods: [], podLines: false };

  test('says below its first line where the other is, and how to tell them apart', async () => {
    const summary = renderJobSummary({ kind: 'finished', rollout: rolledBack }, { ...extras, others });

    await expect(summary).toMatchFileSnapshot('golden/cluster-without-name.golden.md');
  });

  test('does not insist on another cluster: this one may have been made anew, or its namespace', () => {
    const summary = renderJobSummary({ kind: 'finished', rollout: rolledBack }, { ...extras, others });

    for (const text of [summary, ...others.map(formatOtherClusterWarning)])
      expect(text).toMatch(/also released in another cluster, or its namespace was recreated/);
  });

  test('says nothing of it where there is none', () => {
    expect(renderPullRequestComment({ kind: 'finished', rollout: rolledBack }, { ...extras, others: [] })).toBe(
      renderPullRequestComment({ kind: 'finished', rollout: rolledBack }, extras),
    );
  });
});
