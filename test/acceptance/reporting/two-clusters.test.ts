import { describe, expect, test } from 'vitest';
import { buildPullRequestEvent, buildPushEvent } from '../../sandbox/github/events.ts';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, startShopRelease } from '../harness/rollout-control.ts';
import type { ReleaseRun, Shop, StepInputs } from '../harness/shop.ts';
import { BAD_IMAGE, expectCleanedUp, GOOD_IMAGE, HEAD_SHA, inShop, STABLE_IMAGE } from '../harness/shop.ts';

const GITHUB_OPTIONS = { pulls: [{ number: 7, headSha: HEAD_SHA }] };
const REPORTING_INPUTS: StepInputs = { comment: 'auto', 'commit-status': 'auto', metrics: ERRORS_METRIC };
const event = buildPullRequestEvent({ number: 7, headSha: HEAD_SHA });

/** Wraps a test body in two clusters with the same Deployment. Both report to the first one's GitHub. */
const inTwoShops = (body: (eu: Shop, us: Shop) => Promise<void>): (() => Promise<void>) =>
  inShop({ rps: 200, github: GITHUB_OPTIONS }, (eu) => inShop({ rps: 200 }, (us) => body(eu, us))());

/** Runs two matrix jobs: a good version in one cluster, and a bad version in the other. */
const releaseInBothClusters = (
  eu: Shop,
  us: Shop,
  names: readonly [StepInputs, StepInputs],
): Promise<readonly [ReleaseRun, ReleaseRun]> =>
  Promise.all([
    eu.release({ ...REPORTING_INPUTS, ...names[0], image: GOOD_IMAGE }, { event }),
    us.release({ ...REPORTING_INPUTS, ...names[1], image: BAD_IMAGE }, { event, github: eu.github }),
  ]);

const listCommentHeadlines = ({ github }: Shop): readonly string[] =>
  github.comments.map(({ body }) => /^### (.*?)(?: after| · |$)/m.exec(body)?.[1] ?? '').sort();
/** Returns the latest state of each commit status, by context. */
const getLatestStatuses = ({ github }: Shop): Readonly<Record<string, string>> =>
  Object.fromEntries(github.statuses.map(({ context, state }) => [context, state]));

describe.concurrent('one Deployment in two clusters, promoted in one and rolled back in the other', () => {
  test(
    'reports a promotion in one cluster and a rollback in the other, each with its `cluster-name`',
    inTwoShops(async (eu, us) => {
      const [good, bad] = await releaseInBothClusters(eu, us, [{ 'cluster-name': 'eu' }, { 'cluster-name': 'us' }]);

      expectStatus(good, 'promoted', 'completed', 0);
      expectStatus(bad, 'rolled-back', 'metric-failed', 1);
      expect(listCommentHeadlines(eu)).toEqual([
        expect.stringMatching(/^🔴 checkout in us: .* rolled back/),
        expect.stringMatching(/^🟢 checkout in eu: .* serves all traffic/),
      ]);
      expect(getLatestStatuses(eu)).toEqual({
        'canary-rollout/shop/checkout (eu)': 'success',
        'canary-rollout/shop/checkout (us)': 'failure',
      });
      expect(`${good.stdout}${bad.stdout}`).not.toContain('another cluster');
    }),
  );

  test(
    "reports both clusters' outcomes without `cluster-name`, and suggests setting it",
    inTwoShops(async (eu, us) => {
      const runs = await releaseInBothClusters(eu, us, [{}, {}]);

      expect(listCommentHeadlines(eu)).toEqual([
        expect.stringMatching(/^🔴 checkout: .* rolled back/),
        expect.stringMatching(/^🟢 checkout: .* serves all traffic/),
      ]);
      expect(Object.values(getLatestStatuses(eu)).sort()).toEqual(['failure', 'success']);
      const runsWithHint = runs.filter(({ summary }) => summary.includes('`cluster-name: NAME`'));
      expect(runsWithHint.length).toBeGreaterThan(0);
      for (const { annotations } of runsWithHint)
        expect(annotations.some(({ message }) => /also released in another cluster.*cluster-name/.test(message))).toBe(
          true,
        );
    }),
  );
});

describe.concurrent('reports without `cluster-name`', () => {
  const reportingInputs = { comment: 'auto', 'commit-status': 'auto' };

  test(
    'an unchanged run does not overwrite the report of another cluster',
    inShop({ github: GITHUB_OPTIONS }, (eu) =>
      inShop({}, async (us) => {
        const rejected = await us.release({ ...reportingInputs, service: 'nowhere' }, { event, github: eu.github });
        const unchanged = await eu.release({ ...reportingInputs, image: STABLE_IMAGE }, { event });

        expectStatus(rejected, 'rejected', 'service-not-found', 1);
        expectStatus(unchanged, 'unchanged', 'already-running', 0);
        expect(listCommentHeadlines(eu)).toEqual([
          expect.stringMatching(/^⚪ checkout: nothing was touched/),
          expect.stringMatching(/^🟢 checkout: nothing to do/),
        ]);
        expect(Object.values(getLatestStatuses(eu))).toEqual(['failure', 'success']);
        expect(unchanged.summary).toContain('`cluster-name: NAME`');
      })(),
    ),
  );

  test(
    'does not mistake a recreated Deployment for one in another cluster',
    inShop({ github: GITHUB_OPTIONS }, async (shop) => {
      await shop.release({ ...reportingInputs, image: STABLE_IMAGE }, { event });
      shop.cluster.delete('apps/v1', 'Deployment', 'shop', 'checkout');
      shop.cluster.apply(buildShopObjects());
      await shop.ready('shop', 'checkout');
      const secondRun = await shop.release({ ...reportingInputs, image: STABLE_IMAGE }, { event });

      expectStatus(secondRun, 'unchanged', 'already-running', 0);
      expect([listCommentHeadlines(shop).length, Object.keys(getLatestStatuses(shop)).length]).toEqual([1, 1]);
      expect(secondRun.everything).not.toContain('another cluster');
    }),
  );
});

describe.concurrent('a rollout with `cluster-name`', () => {
  test(
    "an `abort` job without `cluster-name` updates the named cluster's comment and status",
    inShop({ github: GITHUB_OPTIONS }, async (shop) => {
      const reports = { comment: 'auto', 'commit-status': 'auto' };
      const release = startShopRelease(shop, { ...reports, interval: '60s', 'cluster-name': 'eu' }, { event });
      await release.waitForLogLine(HOLDING_WEIGHT);
      await release.die();
      const abort = await shop.release(
        { ...reports, command: 'abort', image: '' },
        { event: buildPushEvent(HEAD_SHA) },
      );

      expectStatus(abort, 'aborted', 'aborted-by-user', 1);
      expect(listCommentHeadlines(shop)).toEqual([expect.stringMatching(/^⏹️ checkout in eu: .* aborted/)]);
      expect(getLatestStatuses(shop)).toEqual({ 'canary-rollout/shop/checkout (eu)': 'failure' });
      expect(JSON.parse(abort.outputs['result'] ?? '').rollout.cluster).toBe('eu');
      await expectCleanedUp(shop);
    }),
  );
});
