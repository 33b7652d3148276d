import { describe, expect, test } from 'vitest';
import type { RelabelRule } from '../../sandbox/prometheus/relabel.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { AT_WEIGHT_25 } from '../harness/log-lines.ts';
import { expectStatus, startShopRelease } from '../harness/rollout-control.ts';
import { inShop, type Shop } from '../harness/shop.ts';

const WEIGHT_25_INPUTS = { weights: '25', interval: '10s', metrics: ERRORS_METRIC, scrape: 'off' } as const;
const waitMs = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Wraps a test body in a shop where Prometheus has metrics for only one of stable's three pods. */
const withUnknownPods = (body: (shop: Shop) => Promise<void>): (() => Promise<void>) => {
  const relabel: RelabelRule[] = [];
  return inShop({ prometheus: { relabel } }, async (shop) => {
    const [, ...droppedPods] = shop.cluster.list('v1', 'Pod', 'shop').map(({ metadata }) => metadata.name);
    relabel.push({ source_labels: ['pod'], regex: droppedPods.join('|'), action: 'drop' });
    shop.traffic.start({ rps: 100, target: 'httproute/checkout' });
    await shop.measured();
    await body(shop);
  });
};

describe.concurrent('confirmation of a weight that the router applies correctly', () => {
  test(
    'confirms the weight although Prometheus has no metrics for some stable pods',
    withUnknownPods(async (shop) => expectStatus(await shop.release(WEIGHT_25_INPUTS), 'promoted', 'completed', 0)),
  );

  test(
    "confirms the weight when a late Prometheus response spans the canary's scale-up",
    inShop({ rps: 100, pace: { startDelayMs: 7_000 } }, async (shop) => {
      const release = startShopRelease(shop, WEIGHT_25_INPUTS);
      await release.waitForLogLine(AT_WEIGHT_25);
      await waitMs(1_500);
      const outageEnd = Date.now() + 7_000;
      shop.prometheus.faults.push({ matches: () => Date.now() < outageEnd, answer: { kind: 'status', code: 503 } });

      expectStatus(await release.ended, 'promoted', 'completed', 0);
    }),
  );
});

test(
  'rolls back if the router sends far more than the weight, even if some stable pods have no metrics',
  withUnknownPods(async (shop) => {
    const release = startShopRelease(shop, WEIGHT_25_INPUTS);
    await release.waitForLogLine(AT_WEIGHT_25);
    const { rules } = shop.cluster.dataPlane;
    const rule = rules.get('httproute/shop/checkout')?.[0] ?? expect.fail('no rule');
    rules.set(rule.route, [{ ...rule, backends: rule.backends.map((backend) => ({ ...backend, weight: 1 })) }]);

    expectStatus(await release.ended, 'rolled-back', 'weight-not-confirmed', 1);
  }),
);

test(
  'a canary is not reported as hanging while the router takes longer than the step to apply its weight',
  inShop({ rps: 40, prometheus: { scrapeIntervalMs: 2_000 } }, async (shop) => {
    Object.assign(shop.cluster.pace, { routeApplyDelayMs: 20_000, routeStatusDelayMs: 20_000 });
    const inputs = { weights: '2, 50', interval: '15s', drain: '25s', metrics: '- preset: auto' };

    expectStatus(await shop.release(inputs, { timeoutMs: 900_000 }), 'promoted', 'completed', 0);
  }),
);
