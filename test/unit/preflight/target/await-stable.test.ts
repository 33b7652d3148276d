import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { deploymentWorkload } from '../../../../src/core/workloads/index.ts';
import { readNamespaceUntilTransientErrorsClear } from '../../../../src/preflight/target/discover-namespace.ts';
import { createFakeCluster, type FakeCluster } from '../../../fakes/cluster.ts';
import { createUnabortedSignal } from '../../core/rollout/reconciler/adapters.ts';
import {
  buildCheckoutWorkloadRequest,
  buildClusterIpService,
  buildHealthyDeployment,
} from '../../core/workloads/deployment/world.ts';

const STABLE_SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const withDeletionTimestamp = (object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
});

/** Measures how long the pre-flight check waits for a namespace whose objects change to `laterObjects` after 12 s. */
const measureWait = async (objects: readonly KubeObject[], laterObjects: readonly KubeObject[]) => {
  let now = 0;
  const logLines: string[] = [];
  const [before, after] = [objects, laterObjects].map((clusterObjects) =>
    createFakeCluster({ objects: clusterObjects }),
  );
  const getCurrentCluster = () => (now < 12_000 ? before : after) as FakeCluster;
  const cluster: FakeCluster = {
    ...getCurrentCluster(),
    read: (ref, until) => getCurrentCluster().read(ref, until),
    list: (ref, until) => getCurrentCluster().list(ref, until),
  };
  const clock = {
    now: () => now,
    sleepUntil: async (at: number) => {
      now = at;
    },
  };
  const log = ({ text }: { readonly text: string }) => logLines.push(text);
  const discovered = await readNamespaceUntilTransientErrorsClear(
    { cluster, workload: deploymentWorkload, signal: createUnabortedSignal(), clock, log },
    buildCheckoutWorkloadRequest(),
    300_000,
  );
  expect(discovered.kind).toBe('read');
  return { ms: now, said: logLines };
};

const startingDeployment = buildHealthyDeployment({ status: { readyReplicas: 2, availableReplicas: 2 } });
const readyObjects = [buildHealthyDeployment(), STABLE_SERVICE];

test.each<[string, readonly KubeObject[]]>([
  ['stable pods that are starting', [startingDeployment, STABLE_SERVICE]],
  [
    'a canary Service that is being deleted',
    [...readyObjects, withDeletionTimestamp(buildClusterIpService('checkout-canary', { app: 'x' }))],
  ],
])('waits for %s, and logs that once', async (_, objects) => {
  expect(await measureWait(objects, readyObjects)).toEqual({ ms: 15_000, said: [expect.stringContaining('300s')] });
});

test('does not wait if stable is ready, or if there is a problem that waiting cannot fix', async () => {
  expect(await measureWait(readyObjects, readyObjects)).toEqual({ ms: 0, said: [] });
  expect(
    await measureWait(
      [startingDeployment, STABLE_SERVICE, buildClusterIpService('checkout-canary', { app: 'x' })],
      readyObjects,
    ),
  ).toEqual({ ms: 0, said: [] });
});

test("stops waiting for stable's pods after `ready-timeout`", async () => {
  expect(await measureWait([startingDeployment, STABLE_SERVICE], [startingDeployment, STABLE_SERVICE])).toMatchObject({
    ms: 300_000,
  });
});
