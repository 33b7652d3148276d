import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Sandbox } from '../../sandbox/index.ts';
import { startSandbox } from '../../sandbox/index.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';

const fixture = {} as { sandbox: Sandbox };

beforeEach(async () => {
  fixture.sandbox = await startSandbox({ pace: { startDelayMs: 1, stopDelayMs: 1 } });
  fixture.sandbox.cluster.apply(buildShopObjects());
  await fixture.sandbox.ready('shop', 'checkout');
});

afterEach(() => fixture.sandbox.stop());

const buildAutoscaler = (spec: object, annotations = {}): object => ({
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { name: 'checkout', namespace: 'shop', annotations },
  spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' }, maxReplicas: 10, ...spec },
});

const getDesiredReplicas = (): unknown => {
  const deployment = fixture.sandbox.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout');
  return (deployment?.spec as { replicas: number } | undefined)?.replicas;
};

const expectScaledTo = async (desiredReplicas: number): Promise<void> => {
  await fixture.sandbox.until(`${desiredReplicas} pods wanted`, () => getDesiredReplicas() === desiredReplicas);
  await fixture.sandbox.ready('shop', 'checkout');
  expect(getDesiredReplicas()).toBe(desiredReplicas);
};

test("the sandbox's HPA keeps its target between `minReplicas` and `maxReplicas`", async () => {
  fixture.sandbox.cluster.apply([buildAutoscaler({ minReplicas: 5 })]);
  await expectScaledTo(5);
  fixture.sandbox.cluster.apply([buildAutoscaler({ minReplicas: 1, maxReplicas: 2 })]);
  await expectScaledTo(2);
});

test("the sandbox's HPA scales to the replicas that its metrics need, but not below `minReplicas`", async () => {
  fixture.sandbox.cluster.apply([buildAutoscaler({ minReplicas: 2 }, { 'sandbox/desired': '6' })]);
  await expectScaledTo(6);
  fixture.sandbox.cluster.apply([buildAutoscaler({ minReplicas: 2 }, { 'sandbox/desired': '1' })]);
  await expectScaledTo(2);
});

test("the sandbox's HPA scales a Deployment back up after it is set below `minReplicas`", async () => {
  fixture.sandbox.cluster.apply([buildAutoscaler({ minReplicas: 3 })]);
  fixture.sandbox.cluster.apply(buildShopObjects({ replicas: 1 }));
  await expectScaledTo(3);
});
