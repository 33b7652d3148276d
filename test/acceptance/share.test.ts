import { describe, expect, test } from 'vitest';
import type { RelabelRule } from '../sandbox/prometheus/relabel.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { AT_WEIGHT_25 } from './log-lines.ts';
import { inShop, type Shop } from './shop.ts';
import { begin, expectStatus } from './steering.ts';

const QUARTER = { weights: '25', interval: '10s', metrics: ERRORS_METRIC, scrape: 'off' } as const;
const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** The store knows only one of stable's three pods. */
const withUnknownPods = (body: (shop: Shop) => Promise<void>): (() => Promise<void>) => {
  const relabel: RelabelRule[] = [];
  return inShop({ prometheus: { relabel } }, async (shop) => {
    const [, ...unknown] = shop.cluster.list('v1', 'Pod', 'shop').map(({ metadata }) => metadata.name);
    relabel.push({ source_labels: ['pod'], regex: unknown.join('|'), action: 'drop' });
    shop.traffic.start({ rps: 100, target: 'httproute/checkout' });
    await shop.measured();
    await body(shop);
  });
};

describe.concurrent('a weight that the router keeps to', () => {
  test(
    'is not doubted for pods of stable that the store does not know',
    withUnknownPods(async (shop) => expectStatus(await shop.release(QUARTER), 'promoted', 'completed', 0)),
  );

  test(
    'is not doubted when one late answer tells of the time before the canary grew, and of its new pods',
    inShop({ rps: 100, pace: { startDelayMs: 7_000 } }, async (shop) => {
      const release = begin(shop, QUARTER);
      await release.said(AT_WEIGHT_25);
      await wait(1_500);
      const until = Date.now() + 7_000;
      shop.prometheus.faults.push({ matches: () => Date.now() < until, answer: { kind: 'status', code: 503 } });

      expectStatus(await release.ended, 'promoted', 'completed', 0);
    }),
  );
});

test(
  'a router that sends far more than the weight is found, though the store does not know all of stable',
  withUnknownPods(async (shop) => {
    const release = begin(shop, QUARTER);
    await release.said(AT_WEIGHT_25);
    const { rules } = shop.cluster.dataPlane;
    const rule = rules.get('httproute/shop/checkout')?.[0] ?? expect.fail('no rule');
    rules.set(rule.route, [{ ...rule, backends: rule.backends.map((one) => ({ ...one, weight: 1 })) }]);

    expectStatus(await release.ended, 'rolled-back', 'weight-not-confirmed', 1);
  }),
);
