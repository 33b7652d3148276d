import { expect, test } from 'vitest';
import { createObjectRef, DEPLOYMENT, type KubeObject } from '../../../../src/kube/objects/objects.ts';
import type { Cluster } from '../../../../src/ports/cluster.ts';
import { watchCanaryReadyPods } from '../../../../src/rollout/reconciler/observe.ts';
import { deploymentWorkload } from '../../../../src/workloads/deployment/index.ts';
import { fakeClock } from '../../../fakes/clock.ts';
import { type FakeCluster, fakeCluster } from '../../../fakes/cluster.ts';
import { aPlan } from './adapters.ts';

const { target } = aPlan();
const CANARY = createObjectRef(DEPLOYMENT, 'shop', 'checkout-canary');

const withReady = (readyReplicas: number, name = 'checkout-canary'): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'shop', generation: 1 },
  spec: { replicas: 3, template: { metadata: {}, spec: { containers: [{ name: 'app', image: 'app:2' }] } } },
  status: { observedGeneration: 1, readyReplicas },
});

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** How often it was told after each number of ready pods. */
const told = async (cluster: FakeCluster, numbers: readonly (number | null)[]): Promise<readonly number[]> => {
  const over = new AbortController();
  let times = 0;
  const lost = (): void => {
    times += 1;
  };
  const heeding = watchCanaryReadyPods(
    { cluster, workload: deploymentWorkload, clock: fakeClock() },
    target,
    over.signal,
    lost,
  );
  const all: number[] = [];
  for (const ready of numbers) {
    await turn();
    if (ready === null) cluster.remove(CANARY);
    else cluster.put(CANARY, withReady(ready));
    await turn();
    all.push(times);
  }
  over.abort();
  await heeding;
  return all;
};

test('fewer ready canary pods are told at once, and more are not', async () => {
  const cluster = fakeCluster({ objects: [withReady(1), withReady(5, 'checkout')] });

  expect(await told(cluster, [3, 2, 2, 3, 0])).toEqual([0, 1, 1, 1, 2]);
});

test('neither is a canary that is not there yet, but one that was deleted is', async () => {
  expect(await told(fakeCluster(), [1, null])).toEqual([0, 1]);
});

test('a watch that is refused, or breaks, is opened again after a minute', async () => {
  const over = new AbortController();
  const clock = fakeClock();
  const openedAt: number[] = [];
  const watch: Cluster['watch'] = async function* () {
    openedAt.push(clock.now());
    if (openedAt.length === 3) over.abort();
    if (openedAt.length === 2) throw new Error('socket hang up');
    yield* [];
  };

  await watchCanaryReadyPods(
    { cluster: { ...fakeCluster(), watch }, workload: deploymentWorkload, clock },
    target,
    over.signal,
    () => {},
  );

  expect(openedAt.map((at) => at - (openedAt[0] ?? 0))).toEqual([0, 60_000, 120_000]);
});
