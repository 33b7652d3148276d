import { expect, test } from 'vitest';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { readNamespaceWhenSettled } from '../../../src/preflight/preflight.ts';
import { deploymentWorkload } from '../../../src/workloads/index.ts';
import { type FakeCluster, fakeCluster } from '../../fakes/cluster.ts';
import { signal } from '../rollout/reconciler/adapters.ts';
import { deployment, request, service } from '../workloads/deployment/world.ts';

const HTTP = service('checkout', { app: 'checkout' });
const leaving = (object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
});

/** How long a namespace is waited for that becomes `then` after 12 s. */
const waited = async (objects: readonly KubeObject[], then: readonly KubeObject[]) => {
  let now = 0;
  const said: string[] = [];
  const [before, after] = [objects, then].map((all) => fakeCluster({ objects: all }));
  const answering = () => (now < 12_000 ? before : after) as FakeCluster;
  const cluster: FakeCluster = {
    ...answering(),
    read: (ref, until) => answering().read(ref, until),
    list: (ref, until) => answering().list(ref, until),
  };
  const clock = {
    now: () => now,
    sleepUntil: async (at: number) => {
      now = at;
    },
  };
  const log = ({ text }: { readonly text: string }) => said.push(text);
  const discovered = await readNamespaceWhenSettled(
    { cluster, workload: deploymentWorkload, signal: signal(), clock, log },
    request(),
  );
  expect(discovered.kind).toBe('read');
  return { ms: now, said };
};

const starting = deployment({ status: { readyReplicas: 2, availableReplicas: 2 } });
const ready = [deployment(), HTTP];

test.each<[string, readonly KubeObject[]]>([
  ['pods of stable that are starting', [starting, HTTP]],
  ['a canary Service that is being deleted', [...ready, leaving(service('checkout-canary', { app: 'x' }))]],
])('%s: waited for, and said once', async (_, objects) => {
  expect(await waited(objects, ready)).toEqual({ ms: 15_000, said: [expect.stringContaining('120s')] });
});

test('nothing is waited for where all is well, or where time does not mend it', async () => {
  expect(await waited(ready, ready)).toEqual({ ms: 0, said: [] });
  expect(await waited([starting, HTTP, service('checkout-canary', { app: 'x' })], ready)).toEqual({ ms: 0, said: [] });
});

test('what does not pass is waited for two minutes', async () => {
  expect(await waited([starting, HTTP], [starting, HTTP])).toMatchObject({ ms: 120_000 });
});
