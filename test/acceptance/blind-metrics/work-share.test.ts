import { expect, test } from 'vitest';
import { inShop, type Shop, type StepInputs } from '../harness/shop.ts';
import { type AppPod, createRandom, readCanaryWeight, releaseWithOwnSeries, type Tick } from './own-series.ts';

const buildOwnMetric = (counter: string): string => `- name: errors
  requests: ${counter}{namespace="{{namespace}}", pod=~"{{pods}}"}
  failures: ${counter}{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}`;
const OWN_COUNTERS = buildOwnMetric('http_requests_total');
const PRESET = '- preset: http';

interface Service {
  readonly rps?: number;
  /** Health checks of a load balancer, for each pod. The app counts them like users. */
  readonly hasHealthChecks?: boolean;
  /** The share of the requests that take the route. The others go to stable. */
  readonly routedShare?: number;
  /** The share of its requests that the new version counts. */
  readonly countedShare?: number;
  readonly counter?: string;
  /** Selects the canary pods whose scrapes fail. They go on serving. */
  readonly isUnscraped?: (podIndex: number, weight: number, secondsAtWeight: number) => boolean;
  readonly metrics: string;
  readonly inputs?: StepInputs;
}

const createTraffic = (shop: Shop, service: Service): Tick => {
  const { rps = 20, routedShare = 1, countedShare = 1, counter = 'http_requests_total' } = service;
  const random = createRandom();
  let [second, lastWeight, weightSince] = [0, 0, 0];
  return (pods) => {
    second += 1;
    const weight = readCanaryWeight(shop);
    if (weight !== lastWeight) [lastWeight, weightSince] = [weight, second];
    const canaryPods = pods.filter(({ name }) => name.includes('canary'));
    const stablePods = pods.filter((pod) => !canaryPods.includes(pod));
    const count = (pod: AppPod | undefined, amount: number) => pod?.add(counter, { code: '200' }, amount);
    for (const pod of pods) count(pod, Number(service.hasHealthChecks === true && second % 3 === 0));
    for (let slot = 0; slot < 4 * rps; slot += 1) {
      if (random() >= 0.25) continue;
      const targets = random() < weight * routedShare ? canaryPods : stablePods;
      const pod = targets[Math.floor(random() * targets.length)];
      count(pod, Number(!pod?.isNew || random() < countedShare));
    }
    for (const [index, pod] of canaryPods.entries())
      if (service.isUnscraped?.(index, weight, second - weightSince)) pod.failScrapes();
  };
};

const PROBED = { hasHealthChecks: true, rps: 2 };
const LONG_STEPS = { weights: '50, 80', interval: '3m' };

test.each<[string, Service, string]>([
  ['own counters pass an equal version', { metrics: OWN_COUNTERS }, 'completed'],
  ['own counters pass although some users bypass the route', { metrics: OWN_COUNTERS, routedShare: 0.7 }, 'completed'],
  [
    'own counters stop a version that hangs on most requests',
    { metrics: OWN_COUNTERS, countedShare: 0.3 },
    'metric-failed',
  ],
  ['own counters stop a canary without users', { metrics: OWN_COUNTERS, routedShare: 0 }, 'weight-not-confirmed'],
  [
    'own counters stop a canary that may get only health checks',
    { metrics: OWN_COUNTERS, ...PROBED, rps: 5, routedShare: 0 },
    'weight-not-confirmed',
  ],
  [
    'a preset stops a canary that gets only health checks',
    { metrics: PRESET, ...PROBED, rps: 0, inputs: { weights: '' } },
    'metric-no-data',
  ],
  [
    'a preset passes few users beside health checks',
    { metrics: PRESET, ...PROBED, inputs: { weights: '' } },
    'completed',
  ],
  [
    'fewer database queries pass',
    { metrics: buildOwnMetric('db_queries_total'), counter: 'db_queries_total', countedShare: 0.2 },
    'completed',
  ],
  [
    'scrapes that fail for a while are no hang',
    {
      metrics: PRESET,
      inputs: LONG_STEPS,
      isUnscraped: (index, weight, seconds) => index === 0 && weight === 0.5 && seconds > 40,
    },
    'completed',
  ],
  [
    'a pod that stays unscraped is missing data',
    { metrics: PRESET, inputs: LONG_STEPS, isUnscraped: (index, weight) => index === 0 && weight >= 0.8 },
    'metric-no-data',
  ],
  [
    'a canary that is not scraped at full load is missing data',
    { metrics: PRESET, isUnscraped: (_, weight) => weight === 1 },
    'metric-no-data',
  ],
])('%s', (_, service, reasonCode) =>
  inShop({ app: { replicas: 4 }, prometheus: { scrapeIntervalMs: 60_000 } }, async (shop) => {
    const inputs = { route: 'httproute/checkout', weights: '20, 50', metrics: service.metrics, ...service.inputs };
    const run = await releaseWithOwnSeries(shop, createTraffic(shop, service), inputs);

    expect(run.result.reasonCode, run.result.reason).toBe(reasonCode);
    // Health checks can match the share of one low weight.
    if (reasonCode === 'weight-not-confirmed' && !service.hasHealthChecks)
      expect(run.outputs['result']).not.toContain('"V3"');
    if (service.isUnscraped !== undefined) expect(run.stdout).not.toMatch(/Rechecking|fresh pod/);
  })(),
);
