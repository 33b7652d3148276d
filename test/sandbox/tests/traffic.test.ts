import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Sandbox } from '../../sandbox/index.ts';
import { startSandbox } from '../../sandbox/index.ts';
import { createNamedRandomStreams, createRandomStream } from '../../sandbox/random.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { computeVersionShare } from '../../sandbox/traffic-report.ts';

const fixture = {} as { sandbox: Sandbox };
beforeEach(async () => {
  fixture.sandbox = await startSandbox({ pace: { startDelayMs: 20, stopDelayMs: 120 } });
});
afterEach(() => fixture.sandbox.stop());

const buildWeightedRoute = (stable: number, canary: number): object => ({
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'HTTPRoute',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: {
    parentRefs: [{ name: 'web' }],
    rules: [
      {
        backendRefs: [
          { name: 'checkout', port: 80, weight: stable },
          { name: 'canary', port: 80, weight: canary },
        ],
      },
    ],
  },
});

const deployStableAndCanary = async (canaryTag = '2.0'): Promise<void> => {
  const { cluster } = fixture.sandbox;
  cluster.apply(buildShopObjects({ route: null, image: 'registry.example/checkout:1.0' }));
  cluster.apply(buildShopObjects({ route: null, name: 'canary', image: `registry.example/checkout:${canaryTag}` }));
  await fixture.sandbox.ready('shop', 'checkout');
  await fixture.sandbox.ready('shop', 'canary');
  await fixture.sandbox.until('endpoints', () =>
    ['checkout', 'canary'].every((name) => cluster.dataPlane.endpoints.get(`shop/${name}`)?.length === 3),
  );
};

const waitForRequests = (count: number): Promise<void> =>
  fixture.sandbox.until(`${count} requests`, () => fixture.sandbox.traffic.records.length >= count);

describe('user traffic in the sandbox', () => {
  test("splits user traffic by the route's weights", async () => {
    await deployStableAndCanary();
    fixture.sandbox.cluster.apply([buildWeightedRoute(80, 20)]);
    await fixture.sandbox.until('applied', () => fixture.sandbox.cluster.dataPlane.rules.size === 1);
    fixture.sandbox.traffic.start({ rps: 1000, target: 'httproute/checkout' });
    await waitForRequests(2000);

    const share =
      computeVersionShare(fixture.sandbox.traffic.records.slice(0, 2000), '2.0', 0, Number.POSITIVE_INFINITY) ?? 0;
    // The traffic is seeded, and its share must be within 4 standard errors of the weight.
    expect(Math.abs(share - 0.2)).toBeLessThan(4 * Math.sqrt((0.2 * 0.8) / 2000));
    expect(fixture.sandbox.traffic.report().lost).toBe(0);
  });

  test('sends no traffic to a backend with weight 0', async () => {
    await deployStableAndCanary();
    fixture.sandbox.cluster.apply([buildWeightedRoute(100, 0)]);
    await fixture.sandbox.until('applied', () => fixture.sandbox.cluster.dataPlane.rules.size === 1);
    fixture.sandbox.traffic.start({ rps: 1000, target: 'httproute/checkout' });
    await waitForRequests(300);

    expect(Object.keys(fixture.sandbox.traffic.report().versions)).toEqual(['1.0']);
  });

  test('loses the requests for a Service without ready pods or a missing Service, and records why', async () => {
    const { cluster, traffic } = fixture.sandbox;
    await deployStableAndCanary();
    cluster.apply([buildWeightedRoute(0, 1)]);
    await fixture.sandbox.until('applied', () => cluster.dataPlane.rules.size === 1);
    cluster.delete('apps/v1', 'Deployment', 'shop', 'canary');
    await fixture.sandbox.until('no endpoints', () => cluster.dataPlane.endpoints.get('shop/canary')?.length === 0);
    const stop = traffic.start({ rps: 1000, target: 'httproute/checkout' });
    await waitForRequests(20);
    cluster.delete('v1', 'Service', 'shop', 'canary');
    await fixture.sandbox.until('no service', () => traffic.records.at(-1)?.code === 500);
    stop();

    const { lost, sent, lostBy } = traffic.report();
    expect(lost).toBe(sent);
    expect(Object.keys(lostBy).toSorted()).toEqual(['no-endpoints', 'no-service']);
    expect(traffic.records[0]).toMatchObject({ code: 503, lost: 'no-endpoints', version: null });
  });

  test('loses no requests during a rolling update', async () => {
    fixture.sandbox.cluster.apply(buildShopObjects());
    await fixture.sandbox.ready('shop', 'checkout');
    await fixture.sandbox.until(
      'endpoints',
      () => fixture.sandbox.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 3,
    );
    fixture.sandbox.traffic.start({ rps: 1000, target: 'httproute/checkout' });
    fixture.sandbox.cluster.apply(buildShopObjects({ image: 'registry.example/checkout:1.4.2' }));
    await fixture.sandbox.until('only the new version', () =>
      fixture.sandbox.traffic.records.slice(-50).every(({ version }) => version === '1.4.2'),
    );

    expect(fixture.sandbox.traffic.report().lost).toBe(0);
  });

  test('loses requests when a pod stops without a delay', async () => {
    const templateAnnotations = { 'sandbox/stop-delay': '0s' };
    fixture.sandbox.cluster.apply(buildShopObjects({ templateAnnotations, replicas: 1 }));
    await fixture.sandbox.ready('shop', 'checkout');
    await fixture.sandbox.until(
      'endpoints',
      () => fixture.sandbox.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 1,
    );
    fixture.sandbox.traffic.start({ rps: 1000, target: 'httproute/checkout' });
    await waitForRequests(10);
    fixture.sandbox.cluster.apply(buildShopObjects({ replicas: 0 }));

    await fixture.sandbox.until('a loss', () => (fixture.sandbox.traffic.report().lostBy['refused'] ?? 0) > 0);
  });

  test("spreads a Service's traffic over its ready pods when there is no route", async () => {
    fixture.sandbox.cluster.apply(buildShopObjects({ route: null }));
    await fixture.sandbox.ready('shop', 'checkout');
    fixture.sandbox.traffic.start({ rps: 1000, target: 'service/checkout' });
    await waitForRequests(200);

    expect(fixture.sandbox.traffic.report().versions['1.4.1']?.pods).toHaveLength(3);
  });

  test('draws the same failures from a named random stream for the same seed', () => {
    const drawFailures = (seed: number): boolean[] => {
      const random = createNamedRandomStreams(seed)('failures 2.0-bad5');
      return Array.from({ length: 2000 }, () => random() < 0.05);
    };

    expect(drawFailures(3)).toEqual(drawFailures(3));
    expect(drawFailures(3)).not.toEqual(drawFailures(4));
    expect(Math.abs(drawFailures(3).filter(Boolean).length - 100)).toBeLessThan(40);
  });

  test('rejects a traffic rate above 1000 requests a second', () => {
    expect(() => fixture.sandbox.traffic.start({ rps: 1001, target: 'service/checkout' })).toThrow('up to 1000');
  });
});

test('a seeded random stream is reproducible, stays in [0, 1) and averages 0.5', () => {
  const draw = (seed: number): number[] => {
    const random = createRandomStream(seed);
    return Array.from({ length: 4000 }, random);
  };
  const numbers = draw(1);

  expect(draw(1)).toEqual(numbers);
  expect(Math.min(...numbers)).toBeGreaterThanOrEqual(0);
  expect(Math.max(...numbers)).toBeLessThan(1);
  expect(numbers.reduce((sum, number) => sum + number, 0) / 4000).toBeCloseTo(0.5, 1);
});
