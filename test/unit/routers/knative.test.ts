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
const MARKS = { [guard.holder.key]: 'token-1', [guard.wayBack.key]: 'r-1' };
const COMMITTED = { [guard.holder.key]: 'token-1' };

const seen = (object: KubeObject): ObjectCache => ({ objects: new Map([[toCacheKey(ref), object]]), lists: new Map() });
const original = { [toCacheKey(ref)]: [LATEST] };

/** What `restore` leaves of this traffic. */
const restored = (
  traffic: readonly object[],
  annotations: object,
  told: Parameters<typeof serviceOf>[1],
  before = original,
) => {
  const object = serviceOf(traffic, { ...told, metadata: { annotations } });
  const world = sendAll(worldOf([{ ref, object }]), knativeRouter.restore(seen(object), target, before, guard));
  return entriesOf(objectAt(world, ref));
};

describe('putting spec.traffic back', () => {
  const ALL_NEW = [pin(STABLE, 0), pin(CANARY, 100)];

  test('follows the latest revision again once the new one is stable', () => {
    expect(restored(ALL_NEW, COMMITTED, { template: NEW, created: CANARY, ready: CANARY })).toEqual([LATEST]);
  });

  test('names the new revision where the old one was named, with its tag', () => {
    const before = { [toCacheKey(ref)]: [pin(STABLE, 100, { tag: 'current' })] };
    const now = [pin(STABLE, 0, { tag: 'current' }), pin(CANARY, 100)];

    expect(restored(now, COMMITTED, { template: NEW, created: CANARY, ready: CANARY }, before)).toEqual([
      pin(CANARY, 100, { tag: 'current' }),
    ]);
  });

  test.each([
    ['is deployed still', { template: NEW, created: CANARY, ready: STABLE }],
    ['is the latest that is ready', { template: OLD, created: 'checkout-00009', ready: CANARY }],
  ])('never follows the latest revision while the refused one %s', (_name, told) => {
    expect(restored([pin(STABLE, 95), pin(CANARY, 5)], MARKS, told)).toEqual([pin(STABLE, 100)]);
  });

  test('follows it again once another is', () => {
    const told = { template: OLD, created: 'checkout-00009', ready: 'checkout-00009' };

    expect(restored([pin(STABLE, 100)], MARKS, told)).toEqual([LATEST]);
  });
});

describe('traffic of a Service of Knative', () => {
  test('that somebody has unpinned is all on the canary, and is returned', () => {
    const object = serviceOf([LATEST], {
      template: NEW,
      created: CANARY,
      ready: CANARY,
      metadata: { annotations: MARKS },
    });

    expect(knativeRouter.current(seen(object), target, original)).toEqual({
      ok: true,
      value: toWeightOnlyTraffic(10_000),
    });
    const world = sendAll(
      worldOf([{ ref, object }]),
      knativeRouter.planRollback(seen(object), target, guard, original),
    );
    expect(entriesOf(objectAt(world, ref))).toEqual([pin(STABLE, 100)]);
  });

  test('without a share for the canary does not name it: a revision that is not ready would keep the list from its effect', () => {
    const object = serviceOf([pin(STABLE, 95), pin(CANARY, 5)], { metadata: { annotations: MARKS } });
    const world = sendAll(
      worldOf([{ ref, object }]),
      knativeRouter.planRollback(seen(object), target, guard, original),
    );

    expect(entriesOf(objectAt(world, ref))).toEqual([pin(STABLE, 100)]);
  });

  test('all on the canary still names stable, which is not collected then', () => {
    const object = serviceOf([pin(STABLE, 50), pin(CANARY, 50)], { metadata: { annotations: MARKS } });
    const planned = knativeRouter.plan(seen(object), target, toWeightOnlyTraffic(10_000), guard, original);
    if (!planned.ok) throw new Error(planned.problem);

    expect(entriesOf(objectAt(sendAll(worldOf([{ ref, object }]), planned.value), ref))).toEqual([
      pin(STABLE, 0),
      pin(CANARY, 100),
    ]);
  });

  test('is not in force while another revision has a part of it, and cannot be set then', () => {
    const object = serviceOf([pin(STABLE, 80), pin('checkout-00005', 10), pin(CANARY, 10)]);

    expect(knativeRouter.current(seen(object), target, original)).toMatchObject({
      ok: false,
      problem: /another revision has 10%/,
    });
    expect(knativeRouter.plan(seen(object), target, toWeightOnlyTraffic(500), guard, original)).toMatchObject({
      ok: false,
    });
  });

  test('waits for Knative in its own words', () => {
    const object = settled(serviceOf([pin(STABLE, 95), pin(CANARY, 5)]), {
      conditions: [condition('RoutesReady', 'Unknown', 'IngressNotConfigured', 'Ingress has not yet been reconciled.')],
    });

    expect(knativeRouter.verify(seen(object), target, toWeightOnlyTraffic(500), original)).toEqual({
      kind: 'pending',
      waitingFor: 'Knative to apply Service shop/checkout (IngressNotConfigured: Ingress has not yet been reconciled.)',
    });
  });
});
