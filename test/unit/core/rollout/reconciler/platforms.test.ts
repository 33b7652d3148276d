import { expect, test } from 'vitest';
import { type KubeObject, NODE, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { createListRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import { readNodesIfDigestsDiffer } from '../../../../../src/core/rollout/reconciler/observe.ts';
import { createFakeCluster } from '../../../../fakes/cluster.ts';
import { buildTestObservation, buildTestRollout } from '../../../../fakes/rollout.ts';
import { createUnabortedSignal } from './adapters.ts';

const NODES: readonly KubeObject[] = [{ apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1', uid: 'u' } }];

const buildObservationWithDigests = (kind: 'done' | 'moving', stableId = 'app@sha256:2') => {
  const base = buildTestObservation();
  const status = base.stable;
  if (status === null) throw new Error('the fake has no stable');
  const progress = kind === 'done' ? ({ kind } as const) : ({ kind: 'pending', waitingFor: 'pods' } as const);
  return {
    ...base,
    stable: { ...status, imageIds: [stableId] },
    canary: { ...status, imageIds: ['app@sha256:1'] },
    progress,
  };
};

const buildObserveEffect = (stage: 'update-stable' | 'remove-canary') =>
  ({
    id: 1,
    kind: 'observe',
    depth: 'pods',
    stage: { kind: stage },
    desired: { canary: 0, headerRouting: null, mirror: 0 },
  }) as never;

const listNodeNamesRead = async (
  observation: ReturnType<typeof buildObservationWithDigests>,
  stage: 'update-stable' | 'remove-canary',
  forbidden = false,
) => {
  const cluster = createFakeCluster({ objects: NODES });
  if (forbidden) cluster.interfere((verb) => (verb === 'list' ? { kind: 'forbidden', message: 'no' } : undefined));
  const cache = await readNodesIfDigestsDiffer(
    cluster,
    buildTestRollout({ promotion: { committedAt: 1 } }),
    observation,
    buildObserveEffect(stage),
    ObjectCache.EMPTY,
    createUnabortedSignal(),
  );
  return cache?.lists.get(toCacheKey(createListRef(NODE, '')))?.map(({ metadata }) => metadata.name) ?? null;
};

test('reads the nodes if the updated stable runs a different digest than the canary', async () => {
  expect(await listNodeNamesRead(buildObservationWithDigests('done'), 'update-stable')).toEqual(['node-1']);
});

test('does not read the nodes during stable’s update, at other stages, or if the digests match', async () => {
  expect(await listNodeNamesRead(buildObservationWithDigests('moving'), 'update-stable')).toBeNull();
  expect(await listNodeNamesRead(buildObservationWithDigests('done'), 'remove-canary')).toBeNull();
  expect(await listNodeNamesRead(buildObservationWithDigests('done', 'app@sha256:1'), 'update-stable')).toBeNull();
});

test('continues without nodes if RBAC forbids listing them', async () => {
  expect(await listNodeNamesRead(buildObservationWithDigests('done'), 'update-stable', true)).toBeNull();
});
