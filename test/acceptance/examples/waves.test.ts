import { describe, expect, test } from 'vitest';
import { buildPushEvent } from '../../sandbox/github/events.ts';
import { readDocumentedWorkflow, runDocumentedWorkflow } from '../../sandbox/runner/workflow.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, readShopStableImage, runCommandJob, startShopRelease } from '../harness/rollout-control.ts';
import {
  expectCleanedUp,
  expectClusterUntouched,
  GOOD_IMAGE,
  HEAD_SHA,
  inShop,
  type Shop,
  STABLE_IMAGE,
  type StepInputs,
} from '../harness/shop.ts';

const github = { pulls: [{ number: 7, headSha: HEAD_SHA }] };
const event = buildPushEvent(HEAD_SHA);
const REPORTING_INPUTS: StepInputs = { comment: 'auto', 'commit-status': 'auto' };
const CLUSTER_NAMES = ['eu-west', 'us-east', 'ap-south'];
const CRASHING_INPUTS: StepInputs = { image: `${GOOD_IMAGE}-crash`, 'ready-timeout': '10s' };

type Shops = readonly [Shop, Shop, Shop];

const inThreeShops = (body: (shops: Shops) => Promise<void>): (() => Promise<void>) =>
  inShop({ github }, (eu) => inShop({}, (us) => inShop({}, (ap) => body([eu, us, ap]))())());

const runGuideWorkflow = (
  name: string,
  shops: Shops,
  inputsByCluster: Readonly<Record<string, StepInputs>>,
): ReturnType<typeof runDocumentedWorkflow> =>
  runDocumentedWorkflow(readDocumentedWorkflow('guides/multiple-clusters.md', name), (cluster, inputs, cancel) => {
    const overrides = {
      ...REPORTING_INPUTS,
      image: GOOD_IMAGE,
      weights: '20',
      metrics: '',
      prometheus: '',
      ...inputsByCluster[cluster],
    };
    const shop = shops[CLUSTER_NAMES.indexOf(cluster)] ?? expect.fail(cluster);
    return shop.release({ ...inputs, ...overrides }, { event, github: shops[0].github, cancel });
  });

const listCommentHeadlines = (shop: Shop): readonly string[] =>
  shop.github.comments.map(({ body }) => /^### (.*)/m.exec(body)?.[1] ?? '');
const getAllClustersStatus = (shop: Shop): string | undefined =>
  shop.github.statuses.findLast(({ context }) => context.endsWith('(all clusters)'))?.state;

describe.concurrent("the guide's multi-cluster workflows", () => {
  test(
    'the second wave follows although the registry is a secret',
    inThreeShops(async (shops) => {
      expect(await runGuideWorkflow('waves', shops, {})).toEqual({
        first: ['promoted'],
        rest: ['promoted', 'promoted'],
      });
    }),
  );

  test(
    'a rollback in the first wave stops the next wave, even if its job succeeds',
    inThreeShops(async (shops) => {
      const jobs = await runGuideWorkflow('waves', shops, {
        'eu-west': { ...CRASHING_INPUTS, 'fail-on-rollback': 'false' },
      });

      expect(jobs).toEqual({ first: ['rolled-back'], rest: [] });
      expect(listCommentHeadlines(shops[0])).toEqual([
        '🔴 checkout: rolled back in eu-west · done in 0 of 3 clusters, 2 not started',
      ]);
      expect(getAllClustersStatus(shops[0])).toBe('failure');
      expect(shops[0].github.comments[0]?.body).toContain('rolled-back.md');
      shops.slice(1).forEach(expectClusterUntouched);
    }),
  );

  test(
    'a rollback in one cluster aborts the clusters that wait in lockstep, and the comment names it',
    inThreeShops(async (shops) => {
      const jobs = await runGuideWorkflow('in step', shops, { 'us-east': CRASHING_INPUTS });

      expect(jobs).toEqual({
        canary: ['paused', 'rolled-back', 'paused'],
        finish: [],
        back: ['aborted', 'rejected', 'aborted'],
      });
      expect(listCommentHeadlines(shops[0])).toEqual(['🔴 checkout: rolled back in us-east · done in 0 of 3 clusters']);
      expect(shops[0].github.comments[0]?.body.match(/1\.4\.2 aborted at 20%/g)).toHaveLength(2);
      expect(shops.map(readShopStableImage)).toEqual([STABLE_IMAGE, STABLE_IMAGE, STABLE_IMAGE]);
      for (const shop of shops) await expectCleanedUp(shop);
    }),
  );
});

describe.concurrent('one of several `clusters`', () => {
  const EU_INPUTS = { ...REPORTING_INPUTS, 'cluster-name': 'eu', clusters: 'eu, us' };

  test(
    'a sweep writes the final comment row of a cluster whose runner was lost',
    inShop({ github }, async (shop) => {
      const release = startShopRelease(shop, { ...EU_INPUTS, interval: '60s' }, { event });
      await release.waitForLogLine(HOLDING_WEIGHT);
      await release.die();
      await runCommandJob(shop, 'sweep', REPORTING_INPUTS);

      expect(shop.github.comments.map(({ body }) => body)).toEqual([
        expect.stringMatching(/`eu` \| 1\.4\.2 (aborted|rolled back) at 50%/),
      ]);
      expect(getAllClustersStatus(shop)).toBe('failure');
    }),
  );

  test.each([403, 500])('posts a separate comment for the cluster if commit status requests return %i', (code) =>
    inShop({ github }, async (shop) => {
      shop.github.faults.push({ matches: ({ path }) => path.includes('/status'), answer: { kind: 'status', code } });
      const release = await shop.release(EU_INPUTS, { event });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(listCommentHeadlines(shop)).toEqual([expect.stringMatching(/^🟢 checkout in eu: /)]);
      expect(release.stdout.match(/Could not update the report of all clusters/g)).toHaveLength(1);
    })(),
  );
});
