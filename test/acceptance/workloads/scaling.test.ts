import { describe, expect, test } from 'vitest';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import type { Shop } from '../harness/shop.ts';
import { expectCleanedUp, filterApiCalls, getPatchOperations, inShop, onFirstMatchingLine } from '../harness/shop.ts';

/** Scales stable, as a user would during a step. */
const scaleStable = (shop: Shop, replicas: number): void => {
  const object = shop.object('Deployment', 'checkout');
  shop.cluster.apply([{ ...object, spec: { ...(object.spec as object), replicas } } as object]);
};

const listCanarySizes = (shop: Shop): readonly unknown[] =>
  filterApiCalls(shop.cluster.writes(), 'patch', 'deployments')
    .filter(({ name }) => name === 'checkout-canary')
    .flatMap(getPatchOperations)
    .filter(({ op, path }) => op !== 'test' && path === '/spec/replicas')
    .map(({ value }) => value);

describe.concurrent('scaling stable during a step', () => {
  test(
    'scales the canary up within the same step when stable is scaled up',
    inShop({ rps: 50 }, async (shop) => {
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => scaleStable(shop, 6));
      const release = await shop.release({ interval: '8s' }, { onLine });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted', 'steps-completed': '1' });
      expect(release.result.steps).toHaveLength(1);
      // The canary gets half of six pods for the step, and all six for the promotion.
      expect(listCanarySizes(shop)).toEqual([3, 6]);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    'rolls back when stable is scaled down during a step, while stable can still take the traffic',
    inShop({ rps: 50 }, async (shop) => {
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => scaleStable(shop, 2));
      const release = await shop.release({ interval: '60s' }, { onLine });

      expect(release.outputs, release.stdout).toMatchObject({
        status: 'rolled-back',
        'reason-code': 'stable-changed',
        'final-weight': '0',
      });
      expect(release.outputs['reason']).toMatch(/Deployment checkout\D+3\D+2 pods/);
      expect(shop.object('Deployment', 'checkout').spec).toMatchObject({ replicas: 2 });
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );
});
