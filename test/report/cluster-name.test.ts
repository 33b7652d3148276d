import { describe, expect, test } from 'vitest';
import { atInput, findingAt } from '../../src/findings/position.ts';
import { renderComment, renderSummary } from '../../src/report/comment.ts';
import { statusDescription } from '../../src/report/headline.ts';
import { type OtherCluster, otherClusterWarning } from '../../src/report/other-cluster.ts';
import { outputsOf } from '../../src/report/result.ts';
import type { Situation } from '../../src/report/subject.ts';
import { misconfigured, rejection } from '../../src/rollout/model/rejection.ts';
import { at } from '../fakes/rollout.ts';
import { rolledBack, STORIES } from '../fakes/stories.ts';
import { inCluster } from './cluster-stories.ts';
import { OPEN_STORIES } from './stories.ts';

const NOW = at('10:20:00');
const said = (situation: Situation | undefined): string =>
  situation === undefined ? '' : statusDescription(situation, NOW, 'eu-west');

describe('the name of a cluster', () => {
  test('stands in the first line of a run that began no rollout', () => {
    const subject = { namespace: 'shop', deployment: 'checkout', images: [] };
    const issue = findingAt('invalid-steps', atInput('weights'), 'no');

    expect(
      [
        said(misconfigured([issue])),
        said(rejection('cluster-unreachable', 'no answer', subject)),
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
    const clusterIn = (situation: Parameters<typeof outputsOf>[0]): unknown =>
      JSON.parse(outputsOf(situation, { ...nowhere, cluster: 'eu-west' }).result).rollout.cluster;

    expect(clusterIn({ kind: 'finished', rollout: inCluster(rolledBack, 'us-east') })).toBe('us-east');
    expect(clusterIn({ kind: 'finished', rollout: rolledBack })).toBeUndefined();
    expect(clusterIn(STORIES['first-release']?.situation as Parameters<typeof outputsOf>[0])).toBe('eu-west');
  });
});

describe('a report beside that of another cluster', () => {
  const others: readonly OtherCluster[] = [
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
    const summary = renderSummary({ kind: 'finished', rollout: rolledBack }, { ...extras, others });

    await expect(summary).toMatchFileSnapshot('golden/cluster-without-name.golden.md');
  });

  test('does not insist on another cluster: this one may have been made anew, or its namespace', () => {
    const summary = renderSummary({ kind: 'finished', rollout: rolledBack }, { ...extras, others });

    for (const text of [summary, ...others.map(otherClusterWarning)])
      expect(text).toMatch(/also released in another cluster, or its namespace was recreated/);
  });

  test('says nothing of it where there is none', () => {
    expect(renderComment({ kind: 'finished', rollout: rolledBack }, { ...extras, others: [] })).toBe(
      renderComment({ kind: 'finished', rollout: rolledBack }, extras),
    );
  });
});
