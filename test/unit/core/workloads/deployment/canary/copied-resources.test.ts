import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../../../../src/base/kube/copied-kinds.ts';
import { createFencingGuard } from '../../../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject, WriteRequest } from '../../../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../../../src/base/kube/refs.ts';
import type { WorkloadStage } from '../../../../../../src/base/model/rollout.ts';
import type { CopiedResource, Target } from '../../../../../../src/base/model/target.ts';
import { deploymentWorkload } from '../../../../../../src/core/workloads/index.ts';
import {
  buildCacheFromObjects,
  buildClusterIpService,
  buildHealthyDeployment,
  resolveTargetOrThrow,
  WORKLOAD_NAMESPACE,
  workloadGuard,
} from '../world.ts';

const STABLE_OBJECTS = [buildHealthyDeployment(), buildClusterIpService('checkout', { app: 'checkout' })];
const COPY_BODY = { metadata: { labels: { team: 'a' }, annotations: { why: 'audit' } }, spec: { podSelector: {} } };
const buildCopiedResource = (name: string, namespace = WORKLOAD_NAMESPACE): CopiedResource => ({
  ref: createObjectRef(COPIED_RESOURCE_KINDS.NetworkPolicy, namespace, name),
  manifest: COPY_BODY,
});
const TARGET: Target = {
  ...resolveTargetOrThrow(STABLE_OBJECTS),
  copiedResources: [buildCopiedResource('one-canary'), buildCopiedResource('two-canary')],
};
const CREATE_STAGE: WorkloadStage = { kind: 'copies' };
const REMOVE_STAGE: WorkloadStage = { kind: 'remove-copies' };

/** Builds a cache that also holds the copied resources, which are read only for the writes that concern them. */
const buildCacheWithCopies = (target: Target, objects: readonly KubeObject[]) =>
  buildCacheFromObjects(
    [...deploymentWorkload.listReads(target, true), ...target.copiedResources.map(({ ref }) => ref)],
    [...STABLE_OBJECTS, ...objects],
  );

const planStage = (
  stage: WorkloadStage,
  objects: readonly KubeObject[],
  target = TARGET,
  fencingGuard = workloadGuard,
) => deploymentWorkload.planStage(buildCacheWithCopies(target, objects), target, stage, fencingGuard);
const getStageProgress = (stage: WorkloadStage, objects: readonly KubeObject[]) =>
  deploymentWorkload.readProgress(buildCacheWithCopies(TARGET, objects), TARGET, stage);

const unwrapRequests = (planned: ReturnType<typeof planStage>): readonly WriteRequest[] => {
  if (!planned.ok) throw new Error(planned.problem);
  return planned.value;
};
const toCreatedObject = ({ ref, body }: WriteRequest, changes: Record<string, unknown> = {}): KubeObject => {
  const stored = JSON.parse(JSON.stringify(body)) as KubeObject;
  return { ...stored, metadata: { ...stored.metadata, uid: `uid-${ref.name}`, resourceVersion: '9', ...changes } };
};
const CREATED_COPIES = unwrapRequests(planStage(CREATE_STAGE, [])).map((request) => toCreatedObject(request));

describe('creating and removing copied resources', () => {
  test("creates a copy with both fencing tokens, the managed-by label and the run's annotation", () => {
    expect(unwrapRequests(planStage(CREATE_STAGE, []))[0]).toEqual({
      verb: 'create',
      ref: TARGET.copiedResources[0]?.ref,
      contentType: 'application/json',
      body: {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: {
          name: 'one-canary',
          namespace: WORKLOAD_NAMESPACE,
          labels: { team: 'a', 'app.kubernetes.io/managed-by': 'canary-rollout' },
          annotations: {
            why: 'audit',
            'example.com/run': 'https://example.invalid/1',
            [workloadGuard.holder.key]: workloadGuard.holder.value,
            [workloadGuard.rollbackToken.key]: workloadGuard.rollbackToken.value,
          },
        },
        spec: { podSelector: {} },
      },
    });
  });

  test('creates only the missing copies, and is done once all exist', () => {
    expect(unwrapRequests(planStage(CREATE_STAGE, CREATED_COPIES.slice(0, 1))).map(({ ref }) => ref.name)).toEqual([
      'two-canary',
    ]);
    expect(unwrapRequests(planStage(CREATE_STAGE, CREATED_COPIES))).toEqual([]);
    expect(getStageProgress(CREATE_STAGE, CREATED_COPIES.slice(0, 1))).toEqual({
      kind: 'pending',
      waitingFor: 'NetworkPolicy shop/two-canary to be created',
    });
    expect(getStageProgress(CREATE_STAGE, CREATED_COPIES)).toEqual({ kind: 'done' });
  });

  test("ignores a kind, name, owner, finalizer or status injected into a copy's saved body", () => {
    const metadata = { name: 'other', namespace: 'kube-system', ownerReferences: [{ uid: 'x' }], finalizers: ['a/b'] };
    const manifest = { ...COPY_BODY, kind: 'Secret', metadata, status: { ready: true } };
    const hostile = { ...TARGET, copiedResources: [{ ...buildCopiedResource('one-canary'), manifest }] };
    const [stored] = unwrapRequests(planStage(CREATE_STAGE, [], hostile)).map((request) => toCreatedObject(request));

    expect(stored).toMatchObject({
      kind: 'NetworkPolicy',
      metadata: { name: 'one-canary', namespace: WORKLOAD_NAMESPACE },
    });
    expect(Object.keys(stored ?? {}).sort()).toEqual(['apiVersion', 'kind', 'metadata', 'spec']);
    expect(stored?.metadata).not.toHaveProperty('ownerReferences');
    expect(stored?.metadata).not.toHaveProperty('finalizers');
  });

  test("refuses to create a copy outside the rollout's namespace", () => {
    const elsewhere = { ...TARGET, copiedResources: [buildCopiedResource('one-canary', 'kube-system')] };

    expect(planStage(CREATE_STAGE, [], elsewhere)).toEqual({
      ok: false,
      problem: "NetworkPolicy kube-system/one-canary is not in the rollout's namespace.",
    });
  });

  test('refuses to replace an object that is unmanaged, held by another run or being deleted', () => {
    const otherRunGuard = createFencingGuard(WORKLOAD_NAMESPACE, 'checkout', 'token-2', 'r1');
    const foreign = CREATED_COPIES.map((copy) => ({ ...copy, metadata: { ...copy.metadata, labels: {} } }));
    const terminating = CREATED_COPIES.map((copy) => ({
      ...copy,
      metadata: { ...copy.metadata, deletionTimestamp: 'now' },
    }));

    expect(planStage(CREATE_STAGE, foreign)).toMatchObject({
      problem: expect.stringContaining('not locked by this run'),
    });
    expect(planStage(CREATE_STAGE, CREATED_COPIES, TARGET, otherRunGuard)).toMatchObject({
      problem: expect.stringContaining('not locked by this run'),
    });
    expect(planStage(CREATE_STAGE, terminating)).toMatchObject({
      problem: expect.stringContaining('still being deleted'),
    });
  });

  test('deletes its own copies with preconditions, and leaves other objects alone', () => {
    const [firstCopy, secondCopy] = CREATED_COPIES;
    if (firstCopy === undefined || secondCopy === undefined) throw new Error('two copies');
    const foreign = { ...firstCopy, metadata: { ...firstCopy.metadata, labels: {} } };

    expect(unwrapRequests(planStage(REMOVE_STAGE, CREATED_COPIES))).toMatchObject([
      { verb: 'delete', body: { preconditions: { uid: 'uid-one-canary', resourceVersion: '9' } } },
      { verb: 'delete', body: { preconditions: { uid: 'uid-two-canary', resourceVersion: '9' } } },
    ]);
    expect(unwrapRequests(planStage(REMOVE_STAGE, [foreign, secondCopy])).map(({ ref }) => ref.name)).toEqual([
      'two-canary',
    ]);
    expect(planStage(REMOVE_STAGE, [foreign])).toMatchObject({
      problem: expect.stringContaining('not locked by this run'),
    });
    expect(unwrapRequests(planStage(REMOVE_STAGE, []))).toEqual([]);
    expect([getStageProgress(REMOVE_STAGE, [secondCopy]), getStageProgress(REMOVE_STAGE, [])]).toEqual([
      { kind: 'pending', waitingFor: 'NetworkPolicy shop/two-canary to be removed' },
      { kind: 'done' },
    ]);
  });
});

describe('deletion policy of the canary Deployment', () => {
  const canary = toCreatedObject(
    unwrapRequests(planStage({ kind: 'canary', replicas: 1 }, [])).find(
      ({ ref }) => ref.kind === 'Deployment',
    ) as WriteRequest,
  );

  test.each([
    ['are awaited if copied resources must outlive them', TARGET, 'Foreground'],
    ['are not awaited if there are no copied resources', { ...TARGET, copiedResources: [] }, 'Background'],
  ])("the canary's terminating pods %s", (_, target, propagationPolicy) => {
    expect(unwrapRequests(planStage({ kind: 'remove-canary' }, [canary], target))).toMatchObject([
      { body: { propagationPolicy } },
    ]);
  });
});
