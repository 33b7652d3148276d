// Compares the shares and counts in a report with the requests that were really sent.
// test/unit/core/analysis/slow/measured-share.test.ts covers the share while pods start and are not scraped yet.
import { expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { LONG_TIMEOUT, waitMs } from '../harness/lifecycle.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { inShop, onFirstMatchingLine } from '../harness/shop.ts';

const PRESET = '- preset: auto';

/** Prometheus applies service discovery updates every 5 s, so a new pod serves users before its first scrape. */
const isDiscovered = (_cluster: unknown, { metadata }: KubeObject): boolean =>
  Date.now() - Date.parse(metadata.creationTimestamp ?? '') > 7_000;

test.for([3_500, 6_000])(
  'the observed share leaves out the time after another writer took the canary off the route, %i ms into a step',
  (afterMs) =>
    inShop({ prometheus: { scrapeIntervalMs: 1_000 }, isScraped: isDiscovered }, async (shop) => {
      const { spec } = shop.object('HTTPRoute', 'checkout');
      const restoreRoute = () => shop.cluster.apply([{ ...shop.object('HTTPRoute', 'checkout'), spec }]);
      shop.traffic.start({ rps: 300, target: 'httproute/checkout' });
      await waitMs(15_000);
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => void setTimeout(restoreRoute, afterMs));
      const inputs = { weights: '50', interval: '25s', trickle: 'false', metrics: ERRORS_METRIC, until: '50' };
      const [step] = (await shop.release(inputs, { ...LONG_TIMEOUT, onLine })).result.steps;

      expect(step?.verdict).toBe('failed');
      // Only a poll that finds the route unchanged confirms the scrapes before it.
      if (afterMs > 5_000) expect(Math.abs((step?.observedShare ?? 0) - 50)).toBeLessThan(2);
      else expect(step?.observedShare).toBeNull();
    })(),
);

test(
  'the verdicts show the counts of the steps while the error rate of both versions swings',
  inShop({ rps: 50, prometheus: { scrapeIntervalMs: 3_000 } }, async (shop) => {
    let errorRate = 0;
    const swing = setInterval(() => {
      errorRate = 0.3 - errorRate;
      const pods = shop.cluster.list('v1', 'Pod', 'shop').filter(({ metadata }) => !metadata.deletionTimestamp);
      const annotate = (pod: KubeObject): KubeObject => ({
        ...pod,
        metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, 'farm/error-rate': `${errorRate}` } },
      });
      shop.cluster.apply(pods.map(annotate));
    }, 4_000);
    // The swing would otherwise count as a broken service, whose verdict shows only its recent scrapes.
    const metrics = `${ERRORS_METRIC}  overload: false`;
    const inputs = { weights: '20', interval: '40s', metrics, mode: 'dry-run', until: '20' };
    const { result } = await shop.release(inputs, LONG_TIMEOUT).finally(() => clearInterval(swing));

    const { explanation = '', requests, failures } = result.steps[0]?.metrics[0] ?? {};
    const shownCounts = [...explanation.replaceAll(',', '').matchAll(/\((\d+\/\d+)\)/g)].map(([, counts]) => counts);
    expect(failures?.stable).toBeGreaterThan(100);
    expect(shownCounts).toEqual([`${failures?.canary}/${requests?.canary}`, `${failures?.stable}/${requests?.stable}`]);
  }),
);

test(
  'the impact says "at least" if users may have been taken for scrapes',
  inShop({ prometheus: { scrapeIntervalMs: 15_000 } }, async (shop) => {
    shop.traffic.start({ rps: 10, target: 'httproute/checkout' });
    await waitMs(120_000);
    const { result } = await shop.release(
      { weights: '20', until: '20', interval: '90s', metrics: PRESET },
      LONG_TIMEOUT,
    );

    const sent = shop.traffic.records.filter(({ pod }) => pod?.includes('-canary-')).length;
    expect(result).toMatchObject({ status: 'paused', harm: { isLowerBound: true } });
    expect(result.harm.canaryRequests).toBeLessThan(sent);
  }),
);
