import { describe, expect, test } from 'vitest';
import { CONFIG_MAP } from '../../../../src/kube/objects/objects.ts';
import { createClusterIdLookup } from '../../../../src/rollout/reconciler/cluster-id.ts';
import { type FakeCluster, fakeCluster } from '../../../fakes/cluster.ts';

const PUBLISHED = { ...CONFIG_MAP, namespace: 'shop', name: 'kube-root-ca.crt' };
const aCluster = (uid: string): FakeCluster =>
  fakeCluster({
    objects: [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'shop', name: 'kube-root-ca.crt', uid } }],
  });

const markOf = (cluster: FakeCluster): Promise<string | null> => {
  const mark = createClusterIdLookup();
  mark.setCluster(cluster);
  return mark.getId('shop');
};

describe('the mark of a cluster', () => {
  test('is the same in every run, and another in every other cluster', async () => {
    const [eu, us] = [aCluster('1'), aCluster('2')];

    expect(await markOf(eu)).toMatch(/^[0-9a-f]{10}$/);
    expect(await markOf(eu)).toBe(await markOf(eu));
    expect(await markOf(eu)).not.toBe(await markOf(us));
  });

  test('is not known before a cluster is connected, nor in one that publishes nothing', async () => {
    expect(await createClusterIdLookup().getId('shop')).toBeNull();
    expect(await markOf(fakeCluster())).toBeNull();
  });

  test('is read once, and again where the cluster could not be reached', async () => {
    const cluster = aCluster('1');
    const reads: string[] = [];
    let isDown = true;
    cluster.interfere((verb) => {
      reads.push(verb);
      return isDown ? { kind: 'unreachable', message: 'no answer' } : undefined;
    });
    const mark = createClusterIdLookup();
    mark.setCluster(cluster);
    const first = await mark.getId('shop');
    isDown = false;
    const [second, third] = [await mark.getId('shop'), await mark.getId('shop')];

    expect([first, second === third, second === null]).toEqual([null, true, false]);
    expect(reads).toEqual(['read', 'read']);
  });

  test('stays when the cluster renews its certificates', async () => {
    const cluster = aCluster('1');
    const before = await markOf(cluster);
    cluster.put(PUBLISHED, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'kube-root-ca.crt' },
      data: { 'ca.crt': 'new' },
    });

    expect(await markOf(cluster)).toBe(before);
  });
});
