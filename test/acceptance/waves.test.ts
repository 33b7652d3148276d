import { describe, expect, test } from 'vitest';
import { pushEvent } from '../sandbox/github/events.ts';
import { documented, playWorkflow } from '../sandbox/runner/workflow.ts';
import { HOLDING } from './log-lines.ts';
import { expectClean, expectUntouched, GOOD, HEAD, type Inputs, inShop, type Shop, STABLE } from './shop.ts';
import { begin, expectStatus, give, imageOfStable } from './steering.ts';

const github = { pulls: [{ number: 7, headSha: HEAD }] };
const event = pushEvent(HEAD);
const REPORTS: Inputs = { comment: 'auto', 'commit-status': 'auto' };
const NAMES = ['eu-west', 'us-east', 'ap-south'];
const BROKEN: Inputs = { image: `${GOOD}-crash`, 'ready-timeout': '10s' };

type Shops = readonly [Shop, Shop, Shop];

const inThreeShops = (body: (shops: Shops) => Promise<void>): (() => Promise<void>) =>
  inShop({ github }, (eu) => inShop({}, (us) => inShop({}, (ap) => body([eu, us, ap]))())());

const play = (name: string, shops: Shops, odd: Readonly<Record<string, Inputs>>): ReturnType<typeof playWorkflow> =>
  playWorkflow(documented('guides/multiple-clusters.md', name), (cluster, inputs, cancel) => {
    const quick = { ...REPORTS, image: GOOD, weights: '20', metrics: '', prometheus: '', ...odd[cluster] };
    const shop = shops[NAMES.indexOf(cluster)] ?? expect.fail(cluster);
    return shop.release({ ...inputs, ...quick }, { event, github: shops[0].github, cancel });
  });

const headlines = (shop: Shop): readonly string[] =>
  shop.github.comments.map(({ body }) => /^### (.*)/m.exec(body)?.[1] ?? '');
const stateOfAll = (shop: Shop): string | undefined =>
  shop.github.statuses.findLast(({ context }) => context.endsWith('(all clusters)'))?.state;

describe.concurrent('the workflows for many clusters', () => {
  test(
    'stop the next wave by the result of the first, though its job passes',
    inThreeShops(async (shops) => {
      const jobs = await play('waves', shops, { 'eu-west': { ...BROKEN, 'fail-on-rollback': 'false' } });

      expect(jobs).toEqual({ first: ['rolled-back'], rest: [] });
      expect(headlines(shops[0])).toEqual([
        '🔴 checkout: rolled back in eu-west · done in 0 of 3 clusters, 2 not started',
      ]);
      expect(stateOfAll(shops[0])).toBe('failure');
      expect(shops[0].github.comments[0]?.body).toContain('rolled-back.md');
      shops.slice(1).forEach(expectUntouched);
    }),
  );

  test(
    'take all clusters back that wait in step for a bad one, and name the cause',
    inThreeShops(async (shops) => {
      const jobs = await play('in step', shops, { 'us-east': BROKEN });

      expect(jobs).toEqual({
        canary: ['paused', 'rolled-back', 'paused'],
        finish: [],
        back: ['aborted', 'rejected', 'aborted'],
      });
      expect(headlines(shops[0])).toEqual(['🔴 checkout: rolled back in us-east · done in 0 of 3 clusters']);
      expect(shops[0].github.comments[0]?.body.match(/1\.4\.2 aborted at 20%/g)).toHaveLength(2);
      expect(shops.map(imageOfStable)).toEqual([STABLE, STABLE, STABLE]);
      for (const shop of shops) await expectClean(shop);
    }),
  );
});

describe.concurrent('a cluster of several', () => {
  const EU = { ...REPORTS, 'cluster-name': 'eu', clusters: 'eu, us' };

  test(
    'gets its last row from the sweep that finds its runner lost',
    inShop({ github }, async (shop) => {
      const release = begin(shop, { ...EU, interval: '60s' }, { event });
      await release.said(HOLDING);
      await release.die();
      await give(shop, 'sweep', REPORTS);

      expect(shop.github.comments.map(({ body }) => body)).toEqual([
        expect.stringMatching(/`eu` \| 1\.4\.2 (aborted|rolled back) at 50%/),
      ]);
      expect(stateOfAll(shop)).toBe('failure');
    }),
  );

  test.each([403, 500])('has a comment of its own where statuses are answered with %i', (code) =>
    inShop({ github }, async (shop) => {
      shop.github.faults.push({ matches: ({ path }) => path.includes('/status'), answer: { kind: 'status', code } });
      const release = await shop.release(EU, { event });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(headlines(shop)).toEqual([expect.stringMatching(/^🟢 checkout in eu: /)]);
      expect(release.stdout.match(/Could not update the report of all clusters/g)).toHaveLength(1);
    })(),
  );
});
