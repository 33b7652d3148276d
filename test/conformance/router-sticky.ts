import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../src/kube/objects/fencing-tokens.ts';
import type { Target } from '../../src/model/plan.ts';
import { type Traffic, toWeightOnlyTraffic } from '../../src/model/traffic.ts';
import type { Json } from '../../src/util/units.ts';
import { checkedWrite, driverOf, type RouterFixture, specs, unmark } from './router-fixture.ts';
import { send, sendAll, type World } from './world.ts';

export const COOKIE = { name: 'canary-0123456789', maxAge: 90_000 } as const;

export const pinned = (canary: number): Traffic => ({ ...toWeightOnlyTraffic(canary), sticky: true });

/** What is asked of a router that supports `sticky`. */
export const stickyConformance = (fixture: RouterFixture): void => {
  const { router, world, worlds, weights, written } = fixture;
  if (router.sticky === undefined) return;
  const target: Target = { ...fixture.target, sticky: COOKIE };
  const onWrite = checkedWrite(fixture);
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = driverOf({ ...fixture, target }, guard);
  const [first = 0, second = 0] = weights;
  const errorsIn = (now: World): readonly string[] =>
    router.check(driver.read(now), target).flatMap(({ severity, rule }) => (severity === 'error' ? [rule] : []));
  if (errorsIn(world).length > 0) {
    test('sticky sessions are refused with the reason', () => {
      expect(errorsIn(world).filter((rule) => !rule.startsWith('sticky-'))).toEqual([]);
    });
  }
  const plan = (now: World, traffic: Traffic, original: Json) =>
    router.plan(driver.read(now), target, traffic, guard, original);
  const set = (now: World, traffic: Traffic, original: Json): World => {
    const planned = plan(now, traffic, original);
    if (!planned.ok) throw new Error(planned.problem);
    expect(planned.value.length, 'one write for weights and cookies').toBeLessThanOrEqual(written.length);
    return sendAll(now, planned.value, onWrite);
  };
  const seenIn = (now: World, original: Json): unknown => {
    const current = router.current(driver.read(now), target, original);
    return current.ok ? current.value : current.problem;
  };
  /** The fixture's own world, and those of its random ones that are accepted. */
  const inEach = (body: (started: World, original: Json) => void): void => {
    const holds = (found: World): void => {
      if (errorsIn(found).length > 0) return;
      const { world: started, original } = driver.start(found);
      body(started, original);
    };
    fc.assert(fc.property(worlds, holds), { numRuns: 15, examples: [[world]] });
  };
  if (errorsIn(world).length > 0) return;

  describe('sticky sessions', () => {
    test('begin and end with the weights', () =>
      inEach((started, original) => {
        let now = started;
        for (const traffic of [
          toWeightOnlyTraffic(0),
          pinned(first),
          pinned(second),
          toWeightOnlyTraffic(10_000),
          toWeightOnlyTraffic(first),
        ]) {
          now = set(now, traffic, original);
          expect(seenIn(now, original)).toEqual(traffic);
          expect(plan(now, traffic, original)).toEqual({ ok: true, value: [] });
          expect(
            router.check(driver.read(fixture.settle(now)), target, original).map(({ rule }) => rule),
          ).not.toContain('route-changed');
        }
      }));

    test("are ended by a rollback, and by the watchdog's patch from before the first weight", () =>
      inEach((started, original) => {
        const entered = set(started, toWeightOnlyTraffic(0), original);
        const early = router.planDeferredRollback(driver.read(entered), target, guard);
        const split = set(entered, pinned(first), original);
        for (const now of [split, set(split, toWeightOnlyTraffic(10_000), original)]) {
          for (const requests of [early, router.planRollback(driver.read(now), target, guard, original)]) {
            const back = sendAll(now, requests, onWrite);
            expect(seenIn(back, original)).toEqual(toWeightOnlyTraffic(0));
            expect(router.planRollback(driver.read(back), target, guard, original)).toEqual([]);
            const committed = unmark(now, written, [guard.wayBack.key]);
            for (const request of requests) expect(send(committed, request, onWrite)).toBeNull();
          }
        }
      }));

    test("leave nothing in the user's objects", () =>
      inEach((started, original) => {
        const now = set(started, pinned(first), original);
        for (const end of [now, driver.back(now, original), set(now, toWeightOnlyTraffic(0), original)]) {
          const restored = driver.restore(end, original);
          expect(specs(restored, written)).toEqual(specs(started, written));
          expect(router.restore(driver.read(restored), target, original, guard)).toEqual([]);
        }
      }));

    test('are not confirmed by the weights alone', () =>
      inEach((started, original) => {
        const verdict = (now: World): string =>
          router.verify(driver.read(fixture.settle(now)), target, pinned(first), original).kind;
        expect(verdict(set(started, toWeightOnlyTraffic(first), original))).toBe('pending');
        expect(verdict(set(started, pinned(first), original))).toBe('reached');
      }));
  });
};
