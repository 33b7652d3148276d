import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import { type KubeObject, type ObjectCache, toCacheKey } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { knativeRouter } from '../../../src/routers/knative.ts';
import { objectAt, sendAll, worldOf } from '../../conformance/world.ts';
import {
  CANARY,
  condition,
  entriesOf,
  LATEST,
  NEW,
  OLD,
  pin,
  ref,
  STABLE,
  serviceOf,
  settled,
  target,
} from './ksvc.ts';

const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const FENCING_TOKENS = { [guard.holder.key]: 'token-1', [guard.wayBack.key]: 'r-1' };
const TOKENS_AFTER_PROMOTION = { [guard.holder.key]: 'token-1' };

const toCache = (object: KubeObject): ObjectCache => ({
  objects: new Map([[toCacheKey(ref), object]]),
  lists: new Map(),
});
const original = { [toCacheKey(ref)]: [LATEST] };

/** Runs `restore` on a Knative Service with this traffic, and returns the resulting traffic targets. */
const runRestore = (
  traffic: readonly object[],
  annotations: object,
  serviceState: Parameters<typeof serviceOf>[1],
  savedTraffic = original,
) => {
  const object = serviceOf(traffic, { ...serviceState, metadata: { annotations } });
  const snapshot = sendAll(
    worldOf([{ ref, object }]),
    knativeRouter.restore(toCache(object), target, savedTraffic, guard),
  );
  return entriesOf(objectAt(snapshot, ref));
};

describe("restoring a Knative Service's spec.traffic", () => {
  const ALL_ON_CANARY = [pin(STABLE, 0), pin(CANARY, 100)];

  test('restores `latestRevision: true` after the new revision is promoted', () => {
    expect(
      runRestore(ALL_ON_CANARY, TOKENS_AFTER_PROMOTION, { template: NEW, created: CANARY, ready: CANARY }),
    ).toEqual([LATEST]);
  });

  test('moves a pinned traffic target and its tag to the promoted revision', () => {
    const savedTraffic = { [toCacheKey(ref)]: [pin(STABLE, 100, { tag: 'current' })] };
    const traffic = [pin(STABLE, 0, { tag: 'current' }), pin(CANARY, 100)];

    expect(
      runRestore(traffic, TOKENS_AFTER_PROMOTION, { template: NEW, created: CANARY, ready: CANARY }, savedTraffic),
    ).toEqual([pin(CANARY, 100, { tag: 'current' })]);
  });

  test.each([
    ['is deployed still', { template: NEW, created: CANARY, ready: STABLE }],
    ['is the latest that is ready', { template: OLD, created: 'checkout-00009', ready: CANARY }],
  ])('keeps traffic pinned to stable while the rolled-back revision %s', (_name, serviceState) => {
    expect(runRestore([pin(STABLE, 95), pin(CANARY, 5)], FENCING_TOKENS, serviceState)).toEqual([pin(STABLE, 100)]);
  });

  test('restores `latestRevision: true` once a revision other than the canary is the latest', () => {
    const serviceState = { template: OLD, created: 'checkout-00009', ready: 'checkout-00009' };

    expect(runRestore([pin(STABLE, 100)], FENCING_TOKENS, serviceState)).toEqual([LATEST]);
  });
});

describe('traffic of a Knative Service', () => {
  test('reads traffic that was unpinned externally as 100% canary, and rolls it back', () => {
    const object = serviceOf([LATEST], {
      template: NEW,
      created: CANARY,
      ready: CANARY,
      metadata: { annotations: FENCING_TOKENS },
    });

    expect(knativeRouter.current(toCache(object), target, original)).toEqual({
      ok: true,
      value: toWeightOnlyTraffic(10_000),
    });
    const snapshot = sendAll(
      worldOf([{ ref, object }]),
      knativeRouter.planRollback(toCache(object), target, guard, original),
    );
    expect(entriesOf(objectAt(snapshot, ref))).toEqual([pin(STABLE, 100)]);
  });

  test("a rollback removes the canary's target, because an unready revision would block the route", () => {
    const object = serviceOf([pin(STABLE, 95), pin(CANARY, 5)], { metadata: { annotations: FENCING_TOKENS } });
    const snapshot = sendAll(
      worldOf([{ ref, object }]),
      knativeRouter.planRollback(toCache(object), target, guard, original),
    );

    expect(entriesOf(objectAt(snapshot, ref))).toEqual([pin(STABLE, 100)]);
  });

  test('keeps a 0% target for stable at 100% canary, so that its revision is not garbage-collected', () => {
    const object = serviceOf([pin(STABLE, 50), pin(CANARY, 50)], { metadata: { annotations: FENCING_TOKENS } });
    const planned = knativeRouter.plan(toCache(object), target, toWeightOnlyTraffic(10_000), guard, original);
    if (!planned.ok) throw new Error(planned.problem);

    expect(entriesOf(objectAt(sendAll(worldOf([{ ref, object }]), planned.value), ref))).toEqual([
      pin(STABLE, 0),
      pin(CANARY, 100),
    ]);
  });

  test('cannot read or set the weight while a third revision has traffic', () => {
    const object = serviceOf([pin(STABLE, 80), pin('checkout-00005', 10), pin(CANARY, 10)]);

    expect(knativeRouter.current(toCache(object), target, original)).toMatchObject({
      ok: false,
      problem: /another revision has 10%/,
    });
    expect(knativeRouter.plan(toCache(object), target, toWeightOnlyTraffic(500), guard, original)).toMatchObject({
      ok: false,
    });
  });

  test("quotes Knative's RoutesReady condition while it waits for the weight", () => {
    const object = settled(serviceOf([pin(STABLE, 95), pin(CANARY, 5)]), {
      conditions: [condition('RoutesReady', 'Unknown', 'IngressNotConfigured', 'Ingress has not yet been reconciled.')],
    });

    expect(knativeRouter.verify(toCache(object), target, toWeightOnlyTraffic(500), original)).toEqual({
      kind: 'pending',
      waitingFor: 'Knative to apply Service shop/checkout (IngressNotConfigured: Ingress has not yet been reconciled.)',
    });
  });
});
