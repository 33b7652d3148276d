import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../../src/base/kube/copied-kinds.ts';
import { createFencingGuard, readFencingToken } from '../../../../src/base/kube/fencing-tokens.ts';
import { type KubeObject, ObjectCache, type WriteRequest } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import type { Plan } from '../../../../src/base/model/plan.ts';
import { planSchema } from '../../../../src/base/model/plan.ts';
import type { WriteIntent } from '../../../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import type { Workload } from '../../../../src/base/ports/workload.ts';
import { ok } from '../../../../src/base/util/units.ts';
import { createInitialRollout } from '../../../../src/core/rollout/machine/start.ts';
import { executeWriteIntent } from '../../../../src/core/rollout/reconciler/write.ts';
import { buildPlannedWrites } from '../../../../src/preflight/dry-run.ts';
import { runPreflight } from '../../../../src/preflight/preflight.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';
import {
  buildSplitRoute,
  buildSplitRoutePlan,
  createMockReconcileContext,
  createUnabortedSignal,
  mockSplitRouter,
  mockWorkload,
  reconcilerFencingGuard,
  SPLIT_ROUTE_REF,
} from '../../core/rollout/reconciler/adapters.ts';
import { buildPreflightInput } from '../input.ts';

const COPY_REF = createObjectRef(COPIED_RESOURCE_KINDS.NetworkPolicy, 'shop', 'checkout-canary');
const TAKEOVER_GUARD = createFencingGuard('shop', 'checkout', 'token-2', 'r1');

const buildPlanWithCopy = (plural = COPY_REF.plural): Plan => {
  const plan = buildSplitRoutePlan();
  const copiedResources = [{ ref: { ...COPY_REF, plural }, manifest: { spec: {} } }];
  return { ...plan, target: { ...plan.target, copiedResources } };
};

/** A workload that creates the target's copied resources unchanged. */
const copyingWorkload: Workload = {
  ...mockWorkload,
  planStage: (_cache, { copiedResources }, { kind }) =>
    ok(
      kind === 'copies'
        ? copiedResources.map(
            ({ ref, manifest }): WriteRequest => ({
              verb: 'create',
              ref,
              contentType: 'application/json',
              body: manifest,
            }),
          )
        : [],
    ),
};

describe('resources copied for the canary', () => {
  test('includes copied resources in the planned dry-run writes', () => {
    const { requests } = buildPlannedWrites({
      cluster: createFakeCluster(),
      router: mockSplitRouter,
      workload: copyingWorkload,
      watchdog: null,
      guard: reconcilerFencingGuard,
      cache: ObjectCache.EMPTY,
      plan: buildPlanWithCopy(),
    });

    expect(requests.map(({ verb, ref }) => `${verb} ${ref.kind}/${ref.name}`)).toContain(
      'create NetworkPolicy/checkout-canary',
    );
  });

  test("updates a copied resource's fencing tokens when another run takes over", async () => {
    const fencingTokens = {
      [reconcilerFencingGuard.holder.key]: reconcilerFencingGuard.holder.value,
      [reconcilerFencingGuard.rollbackToken.key]: reconcilerFencingGuard.rollbackToken.value,
    };
    const existingCopy: KubeObject = {
      ...COPY_REF,
      metadata: { name: COPY_REF.name, namespace: 'shop', annotations: fencingTokens },
    };
    const cluster = createFakeCluster({ objects: [existingCopy, buildSplitRoute(0)] });

    await executeWriteIntent(
      createMockReconcileContext(cluster, { workload: copyingWorkload, guard: TAKEOVER_GUARD }),
      createInitialRollout(buildPlanWithCopy(), 0),
      { kind: 'hold' },
      ObjectCache.EMPTY,
      { signal: createUnabortedSignal(), updateCache: () => undefined },
    );

    const after = cluster.get(COPY_REF);
    expect(
      after === null
        ? null
        : [readFencingToken(after, TAKEOVER_GUARD.holder), readFencingToken(after, TAKEOVER_GUARD.rollbackToken)],
    ).toEqual(['token-2', 'r1']);
  });

  test('still shifts and rolls back traffic if a copied resource cannot be read', async () => {
    const cluster = createFakeCluster({ objects: [buildSplitRoute(500)] });
    cluster.interfere((_verb, ref) => (ref.kind === COPY_REF.kind ? { kind: 'forbidden', message: 'no' } : undefined));
    const context = createMockReconcileContext(cluster, { workload: copyingWorkload });
    const options = { signal: createUnabortedSignal(), updateCache: () => undefined };
    const runIntent = (intent: WriteIntent) =>
      executeWriteIntent(context, createInitialRollout(buildPlanWithCopy(), 0), intent, ObjectCache.EMPTY, options);

    expect(await runIntent({ kind: 'traffic', desired: toTrafficSplit(700) })).toMatchObject({
      kind: 'done',
    });
    expect(await runIntent({ kind: 'rollback' })).toMatchObject({ kind: 'done' });
    expect(cluster.get(SPLIT_ROUTE_REF)?.['spec']).toEqual({ weight: 0 });
    expect(await runIntent({ kind: 'workload', stage: { kind: 'remove-copies' } })).toMatchObject({
      kind: 'refused',
    });
  });

  test('rejects a saved plan that lists a Secret as a copied resource', () => {
    expect(planSchema.safeParse(buildPlanWithCopy()).error).toBeUndefined();
    expect(planSchema.safeParse(buildPlanWithCopy('secrets')).success).toBe(false);
  });

  test('requires RBAC permissions to create and delete only the kinds listed in `copy`', async () => {
    const reviewedPermissions: string[] = [];
    const cluster = createFakeCluster({
      allowed: ({ resource, verb }) => {
        reviewedPermissions.push(`${verb} ${resource}`);
        return resource !== 'networkpolicies' || verb !== 'create';
      },
    });
    const spec = buildTestSpec();
    const result = await runPreflight(
      buildPreflightInput(cluster, {
        spec: { ...spec, clusterOptions: { ...spec.clusterOptions, copiedKinds: ['NetworkPolicy'] } },
        run: buildPlanWithCopy().run,
        workload: copyingWorkload,
      }),
    );

    expect(result).toMatchObject({
      kind: 'rejected',
      findings: [{ code: 'forbidden', message: expect.stringContaining('networkpolicies') }],
    });
    expect(reviewedPermissions).toEqual(
      expect.arrayContaining(['list networkpolicies', 'patch networkpolicies', 'delete networkpolicies']),
    );
    expect(reviewedPermissions.join()).not.toContain('poddisruptionbudgets');
  });
});
