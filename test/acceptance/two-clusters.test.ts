import { describe, expect, test } from 'vitest';
import { pullRequestEvent, pushEvent } from '../sandbox/github/events.ts';
import { ERRORS_METRIC, shopObjects } from '../sandbox/shop.ts';
import { HOLDING } from './log-lines.ts';
import type { Inputs, Release, Shop } from './shop.ts';
import { BAD, expectClean, GOOD, HEAD, inShop, STABLE } from './shop.ts';
import { begin, expectStatus } from './steering.ts';

const PULLS = { pulls: [{ number: 7, headSha: HEAD }] };
const REPORTS: Inputs = { comment: 'auto', 'commit-status': 'auto', metrics: ERRORS_METRIC };
const event = pullRequestEvent({ number: 7, headSha: HEAD });

/** Two clusters with the same Deployment, and the GitHub of the first. */
const inTwoShops = (body: (eu: Shop, us: Shop) => Promise<void>): (() => Promise<void>) =>
  inShop({ rps: 200, github: PULLS }, (eu) => inShop({ rps: 200 }, (us) => body(eu, us))());

/** The jobs of a matrix: a good version in one cluster, one that fails in the other. */
const releaseInBoth = (eu: Shop, us: Shop, names: readonly [Inputs, Inputs]): Promise<readonly [Release, Release]> =>
  Promise.all([
    eu.release({ ...REPORTS, ...names[0], image: GOOD }, { event }),
    us.release({ ...REPORTS, ...names[1], image: BAD }, { event, github: eu.github }),
  ]);

const headlines = ({ github }: Shop): readonly string[] =>
  github.comments.map(({ body }) => /^### (.*?)(?: after| · |$)/m.exec(body)?.[1] ?? '').sort();
/** The last word of each commit status. */
const statuses = ({ github }: Shop): Readonly<Record<string, string>> =>
  Object.fromEntries(github.statuses.map(({ context, state }) => [context, state]));

describe.concurrent('one Deployment in two clusters, promoted in one and rolled back in the other', () => {
  test(
    'has both verdicts, each with the name of its cluster',
    inTwoShops(async (eu, us) => {
      const [good, bad] = await releaseInBoth(eu, us, [{ 'cluster-name': 'eu' }, { 'cluster-name': 'us' }]);

      expectStatus(good, 'promoted', 'completed', 0);
      expectStatus(bad, 'rolled-back', 'metric-failed', 1);
      expect(headlines(eu)).toEqual([
        expect.stringMatching(/^🔴 checkout in us: .* rolled back/),
        expect.stringMatching(/^🟢 checkout in eu: .* serves all traffic/),
      ]);
      expect(statuses(eu)).toEqual({
        'canary-rollout/shop/checkout (eu)': 'success',
        'canary-rollout/shop/checkout (us)': 'failure',
      });
      expect(`${good.stdout}${bad.stdout}`).not.toContain('another cluster');
    }),
  );

  test(
    'has both verdicts without names too, and who reads them learns what to add',
    inTwoShops(async (eu, us) => {
      const runs = await releaseInBoth(eu, us, [{}, {}]);

      expect(headlines(eu)).toEqual([
        expect.stringMatching(/^🔴 checkout: .* rolled back/),
        expect.stringMatching(/^🟢 checkout: .* serves all traffic/),
      ]);
      expect(Object.values(statuses(eu)).sort()).toEqual(['failure', 'success']);
      const told = runs.filter(({ summary }) => summary.includes('`cluster-name: NAME`'));
      expect(told.length).toBeGreaterThan(0);
      for (const { annotations } of told)
        expect(annotations.some(({ message }) => /also released in another cluster.*cluster-name/.test(message))).toBe(
          true,
        );
    }),
  );
});

describe.concurrent('without names', () => {
  const quick = { comment: 'auto', 'commit-status': 'auto' };

  test(
    'a run that finds nothing to do leaves the word of another cluster alone',
    inShop({ github: PULLS }, (eu) =>
      inShop({}, async (us) => {
        const refused = await us.release({ ...quick, service: 'nowhere' }, { event, github: eu.github });
        const unchanged = await eu.release({ ...quick, image: STABLE }, { event });

        expectStatus(refused, 'rejected', 'service-not-found', 1);
        expectStatus(unchanged, 'unchanged', 'already-running', 0);
        expect(headlines(eu)).toEqual([
          expect.stringMatching(/^⚪ checkout: nothing was touched/),
          expect.stringMatching(/^🟢 checkout: nothing to do/),
        ]);
        expect(Object.values(statuses(eu))).toEqual(['failure', 'success']);
        expect(unchanged.summary).toContain('`cluster-name: NAME`');
      })(),
    ),
  );

  test(
    'a Deployment that was deleted and made anew is not taken for one of another cluster',
    inShop({ github: PULLS }, async (shop) => {
      await shop.release({ ...quick, image: STABLE }, { event });
      shop.cluster.delete('apps/v1', 'Deployment', 'shop', 'checkout');
      shop.cluster.apply(shopObjects());
      await shop.ready('shop', 'checkout');
      const again = await shop.release({ ...quick, image: STABLE }, { event });

      expectStatus(again, 'unchanged', 'already-running', 0);
      expect([headlines(shop).length, Object.keys(statuses(shop)).length]).toEqual([1, 1]);
      expect(again.everything).not.toContain('another cluster');
    }),
  );
});

describe.concurrent('a rollout in a cluster with a name', () => {
  test(
    'is reported in the same place by a job that ends it and does not know the name',
    inShop({ github: PULLS }, async (shop) => {
      const reports = { comment: 'auto', 'commit-status': 'auto' };
      const release = begin(shop, { ...reports, interval: '60s', 'cluster-name': 'eu' }, { event });
      await release.said(HOLDING);
      await release.die();
      const abort = await shop.release({ ...reports, command: 'abort', image: '' }, { event: pushEvent(HEAD) });

      expectStatus(abort, 'aborted', 'aborted-by-user', 1);
      expect(headlines(shop)).toEqual([expect.stringMatching(/^⏹️ checkout in eu: .* aborted/)]);
      expect(statuses(shop)).toEqual({ 'canary-rollout/shop/checkout (eu)': 'failure' });
      expect(JSON.parse(abort.outputs['result'] ?? '').rollout.cluster).toBe('eu');
      await expectClean(shop);
    }),
  );
});
