import { describe, expect, test } from 'vitest';
import { blocksOn, inputsIn, type Job } from '../sandbox/runner/workflow.ts';
import { HOLDING } from './log-lines.ts';
import { BAD, expectClean, GOOD, type Inputs, inShop, type Shop, STABLE } from './shop.ts';
import { begin, expectStatus, imageOfStable } from './steering.ts';

const RECIPES = blocksOn<Partial<Job> & { readonly load?: Job }>('guides/smoke-tests.md');
const inBackground = RECIPES.find(({ steps }) => steps?.some((step) => 'background' in step)) as Job;
const beside = RECIPES.find(({ load }) => load !== undefined)?.load;

const inputsOf = (shop: Shop, job: Job | undefined): Inputs => ({
  ...inputsIn(job, { 'secrets.KUBECONFIG': shop.cluster.kubeconfig() })[0],
  prometheus: shop.prometheus.url,
});

describe.concurrent('the recipe for a load test', () => {
  test.each([
    [GOOD, 'promoted', GOOD],
    [BAD, 'rolled-back', STABLE],
  ])('in the background lets an app without users be judged: %s is %s', (image, status, stable) =>
    inShop({ prometheus: { scrapeIntervalMs: 5_000 } }, async (shop) => {
      // Both steps begin together, and the tool takes its time to start.
      setTimeout(() => shop.traffic.start({ rps: 20, target: 'httproute/checkout' }), 5_000);
      const release = await shop.release({ ...inputsOf(shop, inBackground), image, interval: '20s' });

      expect(release.outputs['status'], release.stdout).toBe(status);
      expect(release.result.harm.canaryRequests).toBeGreaterThan(0);
      expect(imageOfStable(shop)).toBe(stable);
    })(),
  );

  test(
    'in a second job gives the traffic back when it fails',
    inShop({ rps: 20 }, async (shop) => {
      const release = begin(shop, { interval: '60s' });
      await release.said(HOLDING);
      const others = { image: '', route: '', weights: '', interval: '', drain: '' };
      const failed = await shop.release({ ...others, ...inputsOf(shop, beside) });

      expect(failed.code, failed.stdout).toBe(0);
      expectStatus(await release.ended, 'aborted', 'aborted-by-user', 1);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    }),
  );
});
