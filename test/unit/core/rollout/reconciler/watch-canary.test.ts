import { expect, test } from 'vitest';
import { DEPLOYMENT, type KubeObject } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../../src/base/kube/refs.ts';
import type { Cluster } from '../../../../../src/base/ports/cluster.ts';
import { watchCanaryReadyPods } from '../../../../../src/core/rollout/reconciler/watch-canary.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/deployment/index.ts';
import { createFakeClock } from '../../../../fakes/clock.ts';
import { createFakeCluster, type FakeCluster } from '../../../../fakes/cluster.ts';
import { buildSplitRoutePlan } from './adapters.ts';

const { target } = buildSplitRoutePlan();
const CANARY = createObjectRef(DEPLOYMENT, 'shop', 'checkout-canary');

const buildDeploymentWithReadyPods = (readyReplicas: number, name = 'checkout-canary'): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'shop', generation: 1 },
  spec: { replicas: 3, template: { metadata: {}, spec: { containers: [{ name: 'app', image: 'app:2' }] } } },
  status: { observedGeneration: 1, readyReplicas },
});

const waitForNextTick = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/**
 * Sets each number of ready canary pods in turn, and returns the total of pod-loss notifications after each. Null
 * deletes the canary.
 */
const countPodLossNotifications = async (
  cluster: FakeCluster,
  readyCounts: readonly (number | null)[],
): Promise<readonly number[]> => {
  const abortController = new AbortController();
  let notifications = 0;
  const onPodsLost = (): void => {
    notifications += 1;
  };
  const watchPromise = watchCanaryReadyPods(
    { cluster, workload: deploymentWorkload, clock: createFakeClock() },
    target,
    abortController.signal,
    onPodsLost,
  );
  const totals: number[] = [];
  for (const ready of readyCounts) {
    await waitForNextTick();
    if (ready === null) cluster.remove(CANARY);
    else cluster.put(CANARY, buildDeploymentWithReadyPods(ready));
    await waitForNextTick();
    totals.push(notifications);
  }
  abortController.abort();
  await watchPromise;
  return totals;
};

test('notifies immediately when the canary loses ready pods, but not when it gains some', async () => {
  const cluster = createFakeCluster({
    objects: [buildDeploymentWithReadyPods(1), buildDeploymentWithReadyPods(5, 'checkout')],
  });

  expect(await countPodLossNotifications(cluster, [3, 2, 2, 3, 0])).toEqual([0, 1, 1, 1, 2]);
});

test('notifies when the canary is deleted, but not when it is created', async () => {
  expect(await countPodLossNotifications(createFakeCluster(), [1, null])).toEqual([0, 1]);
});

test('reopens a watch that ends or breaks after a minute', async () => {
  const abortController = new AbortController();
  const clock = createFakeClock();
  const openedAt: number[] = [];
  const watch: Cluster['watch'] = async function* () {
    openedAt.push(clock.now());
    if (openedAt.length === 3) abortController.abort();
    if (openedAt.length === 2) throw new Error('socket hang up');
    yield* [];
  };

  await watchCanaryReadyPods(
    { cluster: { ...createFakeCluster(), watch }, workload: deploymentWorkload, clock },
    target,
    abortController.signal,
    () => {},
  );

  expect(openedAt.map((at) => at - (openedAt[0] ?? 0))).toEqual([0, 60_000, 120_000]);
});
