import { describe, expect, test } from 'vitest';
import { CONFIG_MAP } from '../../../../src/base/kube/objects.ts';
import { createClusterIdLookup } from '../../../../src/front-ends/bootstrap/cluster-id.ts';
import { createFakeCluster, type FakeCluster } from '../../../fakes/cluster.ts';

const ROOT_CA_CONFIG_MAP = { ...CONFIG_MAP, namespace: 'shop', name: 'kube-root-ca.crt' };
const createClusterWithRootCa = (uid: string): FakeCluster =>
  createFakeCluster({
    objects: [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'shop', name: 'kube-root-ca.crt', uid } }],
  });

const readClusterId = (cluster: FakeCluster): Promise<string | null> => {
  const lookup = createClusterIdLookup();
  lookup.setCluster(cluster);
  return lookup.getId('shop');
};

describe('the cluster id', () => {
  test('returns the same cluster id in every run, and a different one for another cluster', async () => {
    const [eu, us] = [createClusterWithRootCa('1'), createClusterWithRootCa('2')];

    expect(await readClusterId(eu)).toMatch(/^[0-9a-f]{10}$/);
    expect(await readClusterId(eu)).toBe(await readClusterId(eu));
    expect(await readClusterId(eu)).not.toBe(await readClusterId(us));
  });

  test('returns no cluster id before connecting, or without the kube-root-ca.crt ConfigMap', async () => {
    expect(await createClusterIdLookup().getId('shop')).toBeNull();
    expect(await readClusterId(createFakeCluster())).toBeNull();
  });

  test('caches the cluster id, but retries if the cluster was unreachable', async () => {
    const cluster = createClusterWithRootCa('1');
    const reads: string[] = [];
    let isDown = true;
    cluster.interfere((verb) => {
      reads.push(verb);
      return isDown ? { kind: 'unreachable', message: 'no answer' } : undefined;
    });
    const lookup = createClusterIdLookup();
    lookup.setCluster(cluster);
    const first = await lookup.getId('shop');
    isDown = false;
    const [second, third] = [await lookup.getId('shop'), await lookup.getId('shop')];

    expect([first, second === third, second === null]).toEqual([null, true, false]);
    expect(reads).toEqual(['read', 'read']);
  });

  test('keeps the cluster id when the cluster renews its certificates', async () => {
    const cluster = createClusterWithRootCa('1');
    const before = await readClusterId(cluster);
    cluster.put(ROOT_CA_CONFIG_MAP, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'kube-root-ca.crt' },
      data: { 'ca.crt': 'new' },
    });

    expect(await readClusterId(cluster)).toBe(before);
  });
});
