import { describe, expect, test } from 'vitest';
import { type DocumentedJob, getActionStepInputs, readDocsYamlBlocks } from '../../sandbox/runner/workflow.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, readShopStableImage, startShopRelease } from '../harness/rollout-control.ts';
import {
  BAD_IMAGE,
  expectCleanedUp,
  GOOD_IMAGE,
  inShop,
  type Shop,
  STABLE_IMAGE,
  type StepInputs,
} from '../harness/shop.ts';

const RECIPES = readDocsYamlBlocks<Partial<DocumentedJob> & { readonly load?: DocumentedJob }>('guides/smoke-tests.md');
const backgroundStepJob = RECIPES.find(({ steps }) => steps?.some((step) => 'background' in step)) as DocumentedJob;
const separateLoadJob = RECIPES.find(({ load }) => load !== undefined)?.load;

const readRecipeInputs = (shop: Shop, job: DocumentedJob | undefined): StepInputs => ({
  ...getActionStepInputs(job, { 'secrets.KUBECONFIG': shop.cluster.kubeconfig() })[0],
  prometheus: shop.prometheus.url,
});

describe.concurrent("the guide's load test recipes", () => {
  test.each([
    [GOOD_IMAGE, 'promoted', GOOD_IMAGE],
    [BAD_IMAGE, 'rolled-back', STABLE_IMAGE],
  ])('a background load test lets an app without users be analysed: %s is %s', (image, status, stable) =>
    inShop({ prometheus: { scrapeIntervalMs: 5_000 } }, async (shop) => {
      // Both workflow steps start together, and the load tool takes a few seconds to start.
      setTimeout(() => shop.traffic.start({ rps: 20, target: 'httproute/checkout' }), 5_000);
      const release = await shop.release({ ...readRecipeInputs(shop, backgroundStepJob), image, interval: '20s' });

      expect(release.outputs['status'], release.stdout).toBe(status);
      expect(release.result.harm.canaryRequests).toBeGreaterThan(0);
      expect(readShopStableImage(shop)).toBe(stable);
    })(),
  );

  test(
    'a load test in a second job aborts the release when it fails',
    inShop({ rps: 20 }, async (shop) => {
      const release = startShopRelease(shop, { interval: '60s' });
      await release.waitForLogLine(HOLDING_WEIGHT);
      const clearedInputs = { image: '', route: '', weights: '', interval: '', drain: '' };
      const abortStep = await shop.release({ ...clearedInputs, ...readRecipeInputs(shop, separateLoadJob) });

      expect(abortStep.code, abortStep.stdout).toBe(0);
      expectStatus(await release.ended, 'aborted', 'aborted-by-user', 1);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );
});
