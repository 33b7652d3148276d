import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../src/kube/objects/fencing-tokens.ts';
import type { ObjectRef } from '../../src/kube/objects/objects.ts';
import type { Target } from '../../src/model/plan.ts';
import type { Traffic } from '../../src/model/traffic.ts';
import type { Json } from '../../src/util/units.ts';
import { checkedWrite, driverOf, type RouterFixture, specs, unmark } from './router-fixture.ts';
import { send, sendAll, type World } from './world.ts';

const want = (canary: number, mirror: number): Traffic => ({ canary, cohort: null, mirror });

/** What is asked of a router that can send the canary copies of requests. */
export const mirrorConformance = (fixture: RouterFixture): void => {
  const { router, world, weights, written } = fixture;
  const target: Target = { ...fixture.target, mirrors: true };
  const onWrite = checkedWrite(fixture);
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = driverOf({ ...fixture, target }, guard);
  const users: readonly ObjectRef[] = fixture.kept ?? written;
  const [first = 0] = weights;
  const errors = router.check(driver.read(world), target).filter(({ severity }) => severity === 'error');
  if (!router.abilities.mirror) return;
  if (errors.length > 0) {
    test('copies of requests are refused with the reason', () => {
      expect(errors.map(({ rule }) => rule)).toContain('mirror-route-unsupported');
    });
    return;
  }
  const set = (now: World, traffic: Traffic, original: Json): World => {
    const planned = router.plan(driver.read(now), target, traffic, guard, original);
    if (!planned.ok) throw new Error(planned.problem);
    return sendAll(now, planned.value, onWrite);
  };
  const seenIn = (now: World, original: Json): unknown => {
    const current = router.current(driver.read(now), target, original);
    return current.ok ? current.value : current.problem;
  };

  describe('copies of requests', () => {
    test('begin and end as they are wanted, beside any weight', () => {
      let { world: now, original } = driver.start(world);
      for (const traffic of [want(0, 0), want(0, 2000), want(first, 0), want(0, 10_000)]) {
        now = set(now, traffic, original);
        expect(seenIn(now, original)).toEqual(traffic);
        expect(router.plan(driver.read(now), target, traffic, guard, original)).toEqual({ ok: true, value: [] });
      }
    });

    test('are ended by the way back, also by one that was made before they began', () => {
      const { world: started, original } = driver.start(world);
      const entered = set(started, want(0, 0), original);
      const early = router.planDeferredRollback(driver.read(entered), target, guard);
      const now = set(entered, want(0, 2000), original);
      const late = router.planRollback(driver.read(now), target, guard, original);

      for (const requests of [early, late]) {
        expect(requests.length).toBeGreaterThan(0);
        expect(seenIn(sendAll(now, requests, onWrite), original)).toEqual(want(0, 0));
        const committed = unmark(now, users, [guard.wayBack.key]);
        for (const request of requests) expect(send(committed, request, onWrite)).toBeNull();
      }
    });

    test('leave nothing in the objects of the user', () => {
      const { world: started, original } = driver.start(world);
      const now = set(started, want(0, 2000), original);

      expect(specs(driver.restore(now, original), users)).toEqual(specs(started, users));
      expect(specs(driver.restore(driver.back(now, original), original), users)).toEqual(specs(started, users));
    });
  });
};
