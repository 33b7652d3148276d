import { describe, expect, test } from 'vitest';
import { buildPullRequestEvent, buildPushEvent } from '../../sandbox/github/events.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, startShopRelease } from '../harness/rollout-control.ts';
import { expectCleanedUp, HEAD_SHA, inShop, type Shop, STABLE_IMAGE } from '../harness/shop.ts';

const GITHUB_OPTIONS = { pulls: [{ number: 7, headSha: HEAD_SHA }] };
const event = buildPullRequestEvent({ number: 7, headSha: HEAD_SHA });

const listCommentHeadlines = ({ github }: Shop): readonly string[] =>
  github.comments.map(({ body }) => /^### (.*?)(?: after| · |$)/m.exec(body)?.[1] ?? '').sort();
/** Returns the latest state of each commit status, by context. */
const getLatestStatuses = ({ github }: Shop): Readonly<Record<string, string>> =>
  Object.fromEntries(github.statuses.map(({ context, state }) => [context, state]));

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
