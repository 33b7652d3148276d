import { describe, expect, test } from 'vitest';
import { sampleEverySecond } from '../../case-sampling.ts';
import { runAppScenario } from '../../sandbox/app/release.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';
import { expectStatus, readShopStableImage, runCommandJob, startShopRelease } from '../harness/rollout-control.ts';
import { cloneSpec, expectCleanedUp, GOOD_IMAGE, inShop, type Shop, STABLE_IMAGE } from '../harness/shop.ts';

const INPUTS = { weights: '20, 50' };

const readCanaryPercent = (shop: Shop): number => {
  const { rules } = shop.object('HTTPRoute', 'checkout').spec as { rules: { backendRefs: { weight: number }[] }[] };
  const [stable = 1, canary = 0] = rules[0]?.backendRefs.map(({ weight }) => weight) ?? [];
  return (100 * canary) / (stable + canary);
};

/** Runs the body on a route of Envoy Gateway. `weights` grows by each weight that the route holds. */
const onEnvoyGateway = (body: (shop: Shop, weights: readonly number[]) => Promise<void>) =>
  inShop({}, async (shop) => {
    const route = shop.object('HTTPRoute', 'checkout');
    const annotations = { 'sandbox/controller': 'gateway.envoyproxy.io/gatewayclass-controller' };
    const spec = { ...(route.spec as object), hostnames: ['shop.example'] };
    shop.cluster.apply([{ ...route, metadata: { ...route.metadata, annotations }, spec }]);
    const original = cloneSpec(shop.object('HTTPRoute', 'checkout'));
    const weights = [0];
    const poll = setInterval(() => {
      if (weights.at(-1) !== readCanaryPercent(shop)) weights.push(readCanaryPercent(shop));
    }, 20);
    await body(shop, weights).finally(() => clearInterval(poll));
    expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(original);
    await expectCleanedUp(shop);
  });

const waitForWeights = async (weights: readonly number[], sequence: string): Promise<void> => {
  while (!weights.join(', ').endsWith(sequence)) await new Promise((resolve) => setTimeout(resolve, 20));
};

describe('on Envoy Gateway', () => {
  test(
    'each version leaves and reaches weight 0 through the smallest weight',
    onEnvoyGateway(async (shop, weights) => {
      expectStatus(await shop.release(INPUTS), 'promoted', 'completed', 0);

      expect(weights).toEqual([0, 0.1, 20, 50, 99.9, 100, 99.9, 80, 0.1, 0]);
    }),
  );

  test(
    'a cancel at the smallest weight rolls back without the first step',
    onEnvoyGateway(async (shop, weights) => {
      const cancel = new AbortController();
      const release = shop.release(INPUTS, { cancel: cancel.signal });
      await waitForWeights(weights, '0.1');
      cancel.abort();
      await release;

      expect(weights).toEqual([0, 0.1, 0]);
    }),
  );

  test.for(
    sampleEverySecond([
      ['0.1', STABLE_IMAGE],
      ['50, 99.9', STABLE_IMAGE],
      ['100, 99.9', GOOD_IMAGE],
      ['80, 0.1', GOOD_IMAGE],
    ] as const),
  )('a sweep ends a rollout whose runner died after the weights %s', ([sequence, image]) =>
    onEnvoyGateway(async (shop, weights) => {
      const run = startShopRelease(shop, INPUTS);
      await waitForWeights(weights, sequence);
      await run.die();

      expectStatus(await runCommandJob(shop, 'sweep'), 'accepted', 'swept', 0);
      expect(readShopStableImage(shop)).toBe(image);
    })(),
  );
});

describe("a router that deletes a version's series at weight 0", () => {
  test.each([
    ['bot-404-sticks', { weights: '50, 100', interval: '12m' }, 'completed'],
    ['fails-at-full-load', { weights: '50' }, 'metric-failed'],
  ])('ends the scenario %s with %j as %s', async (name, inputs, reasonCode) => {
    const scenario = getScenario(name, { exporter: 'traefik', deletesSeriesAtWeightZero: true, rps: 10, inputs });
    const release = await runAppScenario(scenario, 1);

    expect(release.run.outputs['reason-code'], release.run.outputs['reason']).toBe(reasonCode);
    expect(parseResultWithLastWeight(release).warnings).not.toContainEqual(expect.stringContaining('Counters'));
  });
});
