import { describe, expect, test } from 'vitest';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus, readRouteWeights } from '../harness/rollout-control.ts';
import {
  expectCleanedUp,
  expectRejected,
  inShop,
  type ReleaseRun,
  type Shop,
  type StepInputs,
} from '../harness/shop.ts';

/** Runs a release, and returns the canary's replica count at the start of each weight. */
const runAndRecordCanarySizes = async (
  shop: Shop,
  inputs: StepInputs,
): Promise<[Record<string, unknown>, ReleaseRun]> => {
  const byWeight: Record<string, unknown> = {};
  const onLine = (): void => {
    const [, weight] = readRouteWeights(shop);
    const canary = shop.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout-canary');
    if (weight && canary !== null) byWeight[weight] ??= (canary.spec as { replicas: number }).replicas;
  };
  const release = await shop.release({ weights: '10, 90', ...inputs }, { onLine });
  expectStatus(release, 'promoted', 'completed', 0);
  await expectCleanedUp(shop);
  return [byWeight, release];
};

describe.concurrent("the canary's size when stable has 4 pods", () => {
  test(
    'starts the canary at `min-canary-replicas`, and scales it with the weight',
    inShop({ app: { replicas: 4 } }, async (shop) => {
      const [byWeight] = await runAndRecordCanarySizes(shop, { 'min-canary-replicas': '3' });
      expect(byWeight).toMatchObject({ 10: 3, 90: 4, 100: 4 });
    }),
  );

  test(
    'keeps `canary-replicas` until the canary gets all traffic, and warns if that is too few',
    inShop({ app: { replicas: 4 } }, async (shop) => {
      const [byWeight, release] = await runAndRecordCanarySizes(shop, { 'canary-replicas': '2', interval: '45s' });
      expect(byWeight).toMatchObject({ 10: 2, 90: 2, 100: 4 });
      expectFinding(release, 'canary-undersized', 'warning', '90%');
    }),
  );

  test(
    'rejects `canary-replicas` with `route: replicas`',
    inShop({}, async (shop) => {
      const release = await shop.release({ route: 'replicas', 'canary-replicas': '2' });
      expectRejected(shop, release, 'invalid-config');
      expectFinding(release, 'conflicting-inputs', 'error', 'canary-replicas');
    }),
  );
});
