// Sets up a shop without a router, for `route: selector`.
import { expect } from 'vitest';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { expectCleanedUp, inShop, type Shop, type ShopOptions, type StepInputs } from './shop.ts';

export const SELECTOR_INPUTS: StepInputs = { route: 'selector', weights: '', interval: '5s', 'keep-stable': '20s' };

export const readCheckoutSelector = (shop: Shop): unknown =>
  (shop.object('Service', 'checkout').spec as { readonly selector?: unknown }).selector;

/** Returns the versions that served users, in order, without consecutive repeats. */
export const listServedVersions = ({ traffic }: Shop): readonly (string | null)[] =>
  traffic.records.map(({ version }) => version).filter((version, index, versions) => version !== versions[index - 1]);

const snapshotService = (shop: Shop): unknown => {
  const { metadata, spec } = shop.object('Service', 'checkout');
  return structuredClone({ uid: metadata.uid, labels: metadata.labels, annotations: metadata.annotations ?? {}, spec });
};

/**
 * Wraps a test body in a shop whose users call the Service. Asserts afterwards that no request was lost and that the
 * Service is restored.
 */
export const inSelectorShop = (body: (shop: Shop) => Promise<void>, options: ShopOptions = {}): (() => Promise<void>) =>
  inShop({ objects: buildShopObjects({ route: null }), ...options }, async (shop) => {
    await shop.ready('shop', 'checkout');
    await shop.until('the endpoints', () => (shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length ?? 0) >= 3);
    shop.traffic.start({ rps: 50, target: 'service/checkout' });
    await shop.measured();
    const before = snapshotService(shop);
    await body(shop);
    expect(shop.traffic.report().lostBy).toEqual({});
    expect(snapshotService(shop)).toEqual(before);
    await expectCleanedUp(shop);
  });
