// Compares the shares and counts in a report with the requests that were really sent.
import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { LONG_TIMEOUT, waitMs } from '../harness/lifecycle.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { inShop, onFirstMatchingLine, type ResultOutput, type Shop } from '../harness/shop.ts';

const PRESET = '- preset: auto';

/** Prometheus applies service discovery updates every 5 s, so a new pod serves users before its first scrape. */
const isDiscovered = (_cluster: unknown, { metadata }: KubeObject): boolean =>
  Date.now() - Date.parse(metadata.creationTimestamp ?? '') > 7_000;

const computeSentShare = ({ traffic }: Shop, { startedAt, endedAt }: ResultOutput['steps'][number]): number => {
  const records = traffic.records.filter(({ at }) => at > Date.parse(startedAt) + 500 && at < Date.parse(endedAt));
  return (100 * records.filter(({ pod }) => pod?.includes('-canary-')).length) / records.length;
};

describe('the observed share while the canary scales up for the next weight', () => {
  test.for([
    { scrapeIntervalMs: 1_000, interval: '10s', metrics: ERRORS_METRIC, rps: 500, isMeasurable: true },
    { scrapeIntervalMs: 5_000, interval: '10s', metrics: PRESET, rps: 20, isMeasurable: false },
    { scrapeIntervalMs: 15_000, interval: '60s', metrics: PRESET, rps: 60, isMeasurable: true },
  ])('is true or absent with scrapes every $scrapeIntervalMs ms and steps of $interval (%#)', (setup) => {
    const { scrapeIntervalMs, interval, metrics, rps, isMeasurable } = setup;
    const options = { prometheus: { scrapeIntervalMs }, pace: { startDelayMs: 2_000 }, isScraped: isDiscovered };
    return inShop(options, async (shop) => {
      shop.traffic.start({ rps, target: 'httproute/checkout' });
      await waitMs(10_000 + 4 * scrapeIntervalMs);
      const { result } = await shop.release({ weights: '20, 50', interval, metrics }, LONG_TIMEOUT);

      expect(result.steps.map(({ observedShare }) => observedShare !== null)).toEqual([isMeasurable, isMeasurable]);
      for (const step of result.steps.filter(({ observedShare }) => observedShare !== null))
        expect(Math.abs((step.observedShare ?? 0) - computeSentShare(shop, step))).toBeLessThan(2.5);
    })();
  });
});

describe.for([1_000, 3_500, 6_000, 8_500])(
  'the observed share when the cluster changes %i ms into a step',
  (afterMs) => {
    const changeDuringStep = async (
      shop: Shop,
      change: () => void,
    ): Promise<ResultOutput['steps'][number] | undefined> => {
      shop.traffic.start({ rps: 300, target: 'httproute/checkout' });
      await waitMs(15_000);
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => void setTimeout(change, afterMs));
      const inputs = { weights: '50', interval: '25s', metrics: ERRORS_METRIC, until: '50' };
      return (await shop.release(inputs, { ...LONG_TIMEOUT, onLine })).result.steps[0];
    };
    const options = { prometheus: { scrapeIntervalMs: 1_000 }, isScraped: isDiscovered };

    test(
      "leaves out the time in which stable's new pods served without being scraped",
      inShop(options, async (shop) => {
        const step = await changeDuringStep(shop, () => {
          const stable = shop.object('Deployment', 'checkout');
          shop.cluster.apply([{ ...stable, spec: { ...(stable['spec'] as object), replicas: 12 } }]);
        });

        expect(Math.abs((step?.observedShare ?? 0) - 50)).toBeLessThan(2);
      }),
    );

    test(
      'leaves out the time after another writer took the canary off the route',
      inShop(options, async (shop) => {
        const { spec } = shop.object('HTTPRoute', 'checkout');
        const step = await changeDuringStep(shop, () =>
          shop.cluster.apply([{ ...shop.object('HTTPRoute', 'checkout'), spec }]),
        );

        expect(step?.verdict).toBe('failed');
        // Only a poll that finds the route unchanged confirms the scrapes before it.
        if (afterMs > 5_000) expect(Math.abs((step?.observedShare ?? 0) - 50)).toBeLessThan(2);
        else expect(step?.observedShare).toBeNull();
      }),
    );
  },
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
    const inputs = { weights: '20', interval: '40s', metrics: ERRORS_METRIC, mode: 'dry-run', until: '20' };
    const { result } = await shop.release(inputs, LONG_TIMEOUT).finally(() => clearInterval(swing));

    const { explanation = '', requests, failures } = result.steps[0]?.metrics[0] ?? {};
    const shownCounts = [...explanation.replaceAll(',', '').matchAll(/\((\d+\/\d+)\)/g)].map(([, counts]) => counts);
    expect(failures?.stable).toBeGreaterThan(100);
    expect(shownCounts).toEqual([`${failures?.canary}/${requests?.canary}`, `${failures?.stable}/${requests?.stable}`]);
  }),
);

test.for([
  { rps: 2, inputs: { weights: '20, 50' }, status: 'promoted' },
  { rps: 10, inputs: { weights: '20', until: '20' }, status: 'paused' },
])('the impact says "at least" if users of a release that is $status may have been taken for scrapes', (setup) =>
  inShop({ prometheus: { scrapeIntervalMs: 15_000 } }, async (shop) => {
    shop.traffic.start({ rps: setup.rps, target: 'httproute/checkout' });
    await waitMs(120_000);
    const { result } = await shop.release({ ...setup.inputs, interval: '90s', metrics: PRESET }, LONG_TIMEOUT);

    const sent = shop.traffic.records.filter(({ pod }) => pod?.includes('-canary-')).length;
    expect(result).toMatchObject({ status: setup.status, harm: { isLowerBound: true } });
    expect(result.harm.canaryRequests).toBeLessThan(sent);
  })(),
);
