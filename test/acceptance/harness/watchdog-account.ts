import type { Shop } from './shop.ts';

export const SHOP_WATCHDOG_INPUTS = {
  'watchdog-image': `registry.example/kubectl@sha256:${'0'.repeat(64)}`,
  'watchdog-service-account': 'watchdog',
} as const;

/** Creates the watchdog's ServiceAccount, as docs/operate/watchdog.md requires, and returns the watchdog's inputs. */
export const setUpWatchdogAccount = (shop: Shop): typeof SHOP_WATCHDOG_INPUTS => {
  shop.cluster.apply([{ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'watchdog', namespace: 'shop' } }]);
  return SHOP_WATCHDOG_INPUTS;
};
