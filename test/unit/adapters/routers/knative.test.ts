import { describe, expect, test } from 'vitest';
import { knativeRouter } from '../../../../src/adapters/routers/knative.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import { type KubeObject, ObjectCache } from '../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { applyRequestsOrThrow, createClusterSnapshot, getSnapshotObject } from '../../../conformance/world.ts';
import {
  buildKnativeService,
  buildKsvcCondition,
  buildPinnedTarget,
  CANARY_REVISION,
  getKnativeTraffic,
  knativeServiceRef,
  knativeTarget,
  LATEST_REVISION_TARGET,
  NEW_KNATIVE_TEMPLATE,
  OLD_KNATIVE_TEMPLATE,
  STABLE_REVISION,
  withReconciledKnativeStatus,
} from './knative-services.ts';

const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const FENCING_TOKENS = { [guard.holder.key]: 'token-1', [guard.rollbackToken.key]: 'r-1' };
const TOKENS_AFTER_PROMOTION = { [guard.holder.key]: 'token-1' };

const toCache = (object: KubeObject): ObjectCache =>
  new ObjectCache({
    objects: new Map([[toCacheKey(knativeServiceRef), object]]),
    lists: new Map(),
  });
const original = { [toCacheKey(knativeServiceRef)]: [LATEST_REVISION_TARGET] };

/** Runs `restore` on a Knative Service with this traffic, and returns the resulting traffic targets. */
const runRestore = (
  traffic: readonly object[],
  annotations: object,
  serviceState: Parameters<typeof buildKnativeService>[1],
  savedTraffic = original,
) => {
  const object = buildKnativeService(traffic, { ...serviceState, metadata: { annotations } });
  const snapshot = applyRequestsOrThrow(
    createClusterSnapshot([{ ref: knativeServiceRef, object }]),
    knativeRouter.restore(toCache(object), knativeTarget, savedTraffic, guard),
  );
  return getKnativeTraffic(getSnapshotObject(snapshot, knativeServiceRef));
};

describe("restoring a Knative Service's spec.traffic", () => {
  const ALL_ON_CANARY = [buildPinnedTarget(STABLE_REVISION, 0), buildPinnedTarget(CANARY_REVISION, 100)];

  test('restores `latestRevision: true` after the new revision is promoted', () => {
    expect(
      runRestore(ALL_ON_CANARY, TOKENS_AFTER_PROMOTION, {
        template: NEW_KNATIVE_TEMPLATE,
        created: CANARY_REVISION,
        ready: CANARY_REVISION,
      }),
    ).toEqual([LATEST_REVISION_TARGET]);
  });

  test('moves a pinned traffic target and its tag to the promoted revision', () => {
    const savedTraffic = {
      [toCacheKey(knativeServiceRef)]: [buildPinnedTarget(STABLE_REVISION, 100, { tag: 'current' })],
    };
    const traffic = [
      buildPinnedTarget(STABLE_REVISION, 0, { tag: 'current' }),
      buildPinnedTarget(CANARY_REVISION, 100),
    ];

    expect(
      runRestore(
        traffic,
        TOKENS_AFTER_PROMOTION,
        { template: NEW_KNATIVE_TEMPLATE, created: CANARY_REVISION, ready: CANARY_REVISION },
        savedTraffic,
      ),
    ).toEqual([buildPinnedTarget(CANARY_REVISION, 100, { tag: 'current' })]);
  });

  test.each([
    ['is still in the template', { template: NEW_KNATIVE_TEMPLATE, created: CANARY_REVISION, ready: STABLE_REVISION }],
    [
      'is the latest ready revision',
      { template: OLD_KNATIVE_TEMPLATE, created: 'checkout-00009', ready: CANARY_REVISION },
    ],
  ])('keeps traffic pinned to stable while the rolled-back revision %s', (_name, serviceState) => {
    expect(
      runRestore(
        [buildPinnedTarget(STABLE_REVISION, 95), buildPinnedTarget(CANARY_REVISION, 5)],
        FENCING_TOKENS,
        serviceState,
      ),
    ).toEqual([buildPinnedTarget(STABLE_REVISION, 100)]);
  });

  test('restores `latestRevision: true` once a revision other than the canary is the latest', () => {
    const serviceState = { template: OLD_KNATIVE_TEMPLATE, created: 'checkout-00009', ready: 'checkout-00009' };

    expect(runRestore([buildPinnedTarget(STABLE_REVISION, 100)], FENCING_TOKENS, serviceState)).toEqual([
      LATEST_REVISION_TARGET,
    ]);
  });
});

describe('traffic of a Knative Service', () => {
  test('reads traffic that was unpinned externally as 100% canary, and rolls it back', () => {
    const object = buildKnativeService([LATEST_REVISION_TARGET], {
      template: NEW_KNATIVE_TEMPLATE,
      created: CANARY_REVISION,
      ready: CANARY_REVISION,
      metadata: { annotations: FENCING_TOKENS },
    });

    expect(knativeRouter.readTraffic(toCache(object), knativeTarget, original)).toEqual({
      ok: true,
      value: toTrafficSplit(10_000),
    });
    const snapshot = applyRequestsOrThrow(
      createClusterSnapshot([{ ref: knativeServiceRef, object }]),
      knativeRouter.planRollback(toCache(object), knativeTarget, guard, original),
    );
    expect(getKnativeTraffic(getSnapshotObject(snapshot, knativeServiceRef))).toEqual([
      buildPinnedTarget(STABLE_REVISION, 100),
    ]);
  });

  test("a rollback removes the canary's target, because an unready revision would block the route", () => {
    const object = buildKnativeService(
      [buildPinnedTarget(STABLE_REVISION, 95), buildPinnedTarget(CANARY_REVISION, 5)],
      { metadata: { annotations: FENCING_TOKENS } },
    );
    const snapshot = applyRequestsOrThrow(
      createClusterSnapshot([{ ref: knativeServiceRef, object }]),
      knativeRouter.planRollback(toCache(object), knativeTarget, guard, original),
    );

    expect(getKnativeTraffic(getSnapshotObject(snapshot, knativeServiceRef))).toEqual([
      buildPinnedTarget(STABLE_REVISION, 100),
    ]);
  });

  test('keeps a 0% target for stable at 100% canary, so that its revision is not garbage-collected', () => {
    const object = buildKnativeService(
      [buildPinnedTarget(STABLE_REVISION, 50), buildPinnedTarget(CANARY_REVISION, 50)],
      { metadata: { annotations: FENCING_TOKENS } },
    );
    const planned = knativeRouter.planTraffic(toCache(object), knativeTarget, toTrafficSplit(10_000), guard, original);
    if (!planned.ok) throw new Error(planned.problem);

    expect(
      getKnativeTraffic(
        getSnapshotObject(
          applyRequestsOrThrow(createClusterSnapshot([{ ref: knativeServiceRef, object }]), planned.value),
          knativeServiceRef,
        ),
      ),
    ).toEqual([buildPinnedTarget(STABLE_REVISION, 0), buildPinnedTarget(CANARY_REVISION, 100)]);
  });

  test('cannot read or set the weight while a third revision has traffic', () => {
    const object = buildKnativeService([
      buildPinnedTarget(STABLE_REVISION, 80),
      buildPinnedTarget('checkout-00005', 10),
      buildPinnedTarget(CANARY_REVISION, 10),
    ]);

    expect(knativeRouter.readTraffic(toCache(object), knativeTarget, original)).toMatchObject({
      ok: false,
      problem: expect.stringMatching(/another revision has 10%/),
    });
    expect(
      knativeRouter.planTraffic(toCache(object), knativeTarget, toTrafficSplit(500), guard, original),
    ).toMatchObject({
      ok: false,
    });
  });

  test("quotes Knative's RoutesReady condition while it waits for the weight", () => {
    const object = withReconciledKnativeStatus(
      buildKnativeService([buildPinnedTarget(STABLE_REVISION, 95), buildPinnedTarget(CANARY_REVISION, 5)]),
      {
        conditions: [
          buildKsvcCondition('RoutesReady', 'Unknown', 'IngressNotConfigured', 'Ingress has not yet been reconciled.'),
        ],
      },
    );

    expect(knativeRouter.verify(toCache(object), knativeTarget, toTrafficSplit(500), original)).toEqual({
      kind: 'pending',
      waitingFor: 'Knative to apply Service shop/checkout (IngressNotConfigured: Ingress has not yet been reconciled.)',
    });
  });
});
