import { describe, expect, test } from 'vitest';
import { createFinding, type Finding } from '../../../src/findings/finding.ts';
import {
  createListRef,
  createObjectRef,
  getCachedObject,
  type KubeObject,
  POD,
  toCacheKey,
} from '../../../src/kube/objects/objects.ts';
import type { ClusterCheck } from '../../../src/ports/rule.ts';
import type { Workload } from '../../../src/ports/workload.ts';
import { runPreflight } from '../../../src/preflight/preflight.ts';
import { type FakeCluster, fakeCluster, type Interference } from '../../fakes/cluster.ts';
import { aRoute, aService } from '../rollout/reconciler/adapters.ts';
import { anInput, healthy } from './input.ts';

const STATEFUL_SET = { apiVersion: 'apps/v1', kind: 'StatefulSet', plural: 'statefulsets' };
const NODES = createListRef({ apiVersion: 'v1', kind: 'Node', plural: 'nodes' }, '');
const SAMPLE = createObjectRef(POD, 'shop', 'checkout-canary-sample');
const BODY = { apiVersion: 'v1', kind: 'Pod', metadata: { name: SAMPLE.name, namespace: 'shop' }, spec: {} };

const told = (message: string, severity: Finding['severity'] = 'warning'): Finding =>
  createFinding('stable-deleted', 'here', message, null, { severity });

const checked = (cluster: FakeCluster, change: Partial<Workload>, checks: readonly ClusterCheck[] = []) =>
  runPreflight(
    anInput(cluster, {
      workload: {
        ...healthy,
        samplePod: () => ({ verb: 'create', ref: SAMPLE, contentType: 'application/json', body: BODY }),
        ...change,
      },
      checks,
    }),
  );

const messages = (result: Awaited<ReturnType<typeof runPreflight>>): readonly string[] =>
  'findings' in result ? result.findings.map(({ message }) => message) : [];

const shop = (objects: readonly KubeObject[] = [], interference: Interference | null = null): FakeCluster => {
  const cluster = fakeCluster({ objects: [aRoute(0, {}), aService('checkout', 'checkout'), ...objects] });
  cluster.interfere(interference);
  return cluster;
};

describe('a Deployment that does not exist', () => {
  const other = createObjectRef(STATEFUL_SET, 'shop', 'checkout');
  const missing: Partial<Workload> = {
    sameNameWorkloads: () => [other],
    resolve: (seen) => ({
      target: null,
      findings: [told(getCachedObject(seen, other) === null ? 'nothing of the name' : 'a StatefulSet', 'error')],
    }),
  };
  const stateful: KubeObject = { ...STATEFUL_SET, metadata: { name: 'checkout', namespace: 'shop', uid: 'u' } };

  test('may be something else of the name', async () => {
    expect(messages(await checked(shop([stateful]), missing))).toContain('a StatefulSet');
    expect(messages(await checked(shop(), missing))).toContain('nothing of the name');
  });

  test('is told as missing where other kinds may not be read', async () => {
    const forbidden: Interference = (verb, ref) =>
      verb === 'read' && ref.kind === 'StatefulSet' ? { kind: 'forbidden', message: 'no' } : undefined;

    expect(messages(await checked(shop([stateful], forbidden), missing))).toContain('nothing of the name');
  });
});

describe('checks', () => {
  const looking: ClusterCheck = {
    name: 'looking',
    reads: () => [],
    optional: () => [NODES],
    permissions: [],
    find: (_situation, seen) => [
      told(getCachedObject(seen, SAMPLE) === null ? 'no pod' : 'a pod as it was admitted'),
      told(seen.lists.has(toCacheKey(NODES)) ? 'nodes' : 'no nodes'),
    ],
  };

  test('see the pod that the API server would create', async () => {
    const refusing: Interference = (verb, ref) =>
      verb === 'create' && ref.kind === 'Pod' ? { kind: 'forbidden', message: 'no' } : undefined;

    expect(messages(await checked(shop(), {}, [looking]))).toContain('a pod as it was admitted');
    expect(messages(await checked(shop([], refusing), {}, [looking]))).toContain('no pod');
  });

  test('tell themselves what they miss of the lists that few may read', async () => {
    const forbidden: Interference = (verb) => (verb === 'list' ? { kind: 'forbidden', message: 'no' } : undefined);
    const without = await checked(shop([], forbidden), {}, [looking]);

    expect(messages(await checked(shop(), {}, [looking]))).toContain('nodes');
    expect(messages(without)).toContain('no nodes');
    expect(without).not.toHaveProperty(
      'findings',
      expect.arrayContaining([expect.objectContaining({ rule: 'rbac-unreadable' })]),
    );
  });
});
