import { describe, expect, test } from 'vitest';
import { blocksOn, inputsIn, type Job } from '../sandbox/runner/workflow.ts';
import { HOLDING } from './log-lines.ts';
import { BAD, expectClean, GOOD, type Inputs, inShop, type Shop, STABLE } from './shop.ts';
import { begin, expectStatus, imageOfStable } from './steering.ts';

const RECIPES = blocksOn<Partial<Job> & { readonly load?: Job }>('guides/smoke-tests.md');
const backgroundStepJob = RECIPES.find(({ steps }) => steps?.some((step) => 'background' in step)) as Job;
const separateLoadJob = RECIPES.find(({ load }) => load !== undefined)?.load;

const readRecipeInputs = (shop: Shop, job: Job | undefined): Inputs => ({
  ...inputsIn(job, { 'secrets.KUBECONFIG': shop.cluster.kubeconfig() })[0],
  prometheus: shop.prometheus.url,
});

describe.concurrent("the guide's load test recipes", () => {
  test.each([
    [GOOD, 'promoted', GOOD],
    [BAD, 'rolled-back', STABLE],
  ])('a background load test lets an app without users be analysed: %s is %s', (image, status, stable) =>
    inShop({ prometheus: { scrapeIntervalMs: 5_000 } }, async (shop) => {
      // Both workflow steps start together, and the load tool takes a few seconds to start.
      setTimeout(() => shop.traffic.start({ rps: 20, target: 'httproute/checkout' }), 5_000);
      const release = await shop.release({ ...readRecipeInputs(shop, backgroundStepJob), image, interval: '20s' });

      expect(release.outputs['status'], release.stdout).toBe(status);
      expect(release.result.harm.canaryRequests).toBeGreaterThan(0);
      expect(imageOfStable(shop)).toBe(stable);
    })(),
  );

  test(
    'a load test in a second job aborts the release when it fails',
    inShop({ rps: 20 }, async (shop) => {
      const release = begin(shop, { interval: '60s' });
      await release.said(HOLDING);
      const clearedInputs = { image: '', route: '', weights: '', interval: '', drain: '' };
      const abortStep = await shop.release({ ...clearedInputs, ...readRecipeInputs(shop, separateLoadJob) });

      expect(abortStep.code, abortStep.stdout).toBe(0);
      expectStatus(await release.ended, 'aborted', 'aborted-by-user', 1);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    }),
  );
});
