import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../src/base/kube/fencing-tokens.ts';
import type { Target } from '../../src/base/model/target.ts';
import { type Traffic, toTrafficSplit } from '../../src/base/model/traffic.ts';
import type { Json } from '../../src/base/util/units.ts';
import {
  createRouterDriver,
  createValidatingWriteHook,
  getRestorableContent,
  type RouterFixture,
  removeFencingTokens,
} from './router-fixture.ts';
import { applyRequestsOrThrow, type ClusterSnapshot, tryApplyRequest } from './world.ts';

export const TEST_STICKY_COOKIE = { name: 'canary-0123456789', maxAge: 90_000 } as const;

export const buildStickyTraffic = (canary: number): Traffic => ({
  ...toTrafficSplit(canary),
  sticky: true,
});

/** Defines the conformance tests for a router that supports `sticky`. */
export const defineRouterStickyTests = (fixture: RouterFixture): void => {
  const { router, world, worlds, weights, written, kept = [] } = fixture;
  if (router.stickyKindsText === undefined) return;
  const target: Target = { ...fixture.target, sticky: TEST_STICKY_COOKIE };
  const onWrite = createValidatingWriteHook(fixture);
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = createRouterDriver({ ...fixture, target }, guard);
  const [firstWeight = 0, secondWeight = 0] = weights;
  const listErrorRules = (snapshot: ClusterSnapshot): readonly string[] =>
    router.check(driver.read(snapshot), target).flatMap(({ severity, rule }) => (severity === 'error' ? [rule] : []));
  if (listErrorRules(world).length > 0) {
    test('rejects `sticky` on an unsupported route with only `sticky-*` rules', () => {
      expect(listErrorRules(world).filter((rule) => !rule.startsWith('sticky-'))).toEqual([]);
    });
  }
  const planTraffic = (snapshot: ClusterSnapshot, traffic: Traffic, original: Json) =>
    router.planTraffic(driver.read(snapshot), target, traffic, guard, original);
  const setTraffic = (snapshot: ClusterSnapshot, traffic: Traffic, original: Json): ClusterSnapshot => {
    const planned = planTraffic(snapshot, traffic, original);
    if (!planned.ok) throw new Error(planned.problem);
    // A router with a canary copy keeps the cookie on the user's route. Its own tests check the order of the writes.
    const weightWrites = planned.value.filter(({ ref }) => !kept.some(({ name }) => name === ref.name));
    expect(weightWrites.length, 'weights and cookies must change in one write per object').toBeLessThanOrEqual(
      written.length,
    );
    return applyRequestsOrThrow(snapshot, planned.value, onWrite);
  };
  const readTraffic = (snapshot: ClusterSnapshot, original: Json): unknown => {
    const current = router.readTraffic(driver.read(snapshot), target, original);
    return current.ok ? current.value : current.problem;
  };
  /** Runs the body on the fixture's snapshot, and on each random snapshot that the router accepts. */
  const runOnValidSnapshots = async (
    body: (started: ClusterSnapshot, original: Json, initial: ClusterSnapshot) => void,
  ): Promise<void> => {
    const runIfValid = (snapshot: ClusterSnapshot): void => {
      if (listErrorRules(snapshot).length > 0) return;
      const { world: started, original } = driver.enter(snapshot);
      body(started, original, snapshot);
    };
    await fc.assert(fc.property(worlds, runIfValid), { numRuns: 15, examples: [[world]] });
  };
  if (listErrorRules(world).length > 0) return;

  describe('sticky sessions', () => {
    test('starts and ends sticky sessions together with the weights', () =>
      runOnValidSnapshots((started, original) => {
        let snapshot = started;
        for (const traffic of [
          toTrafficSplit(0),
          buildStickyTraffic(firstWeight),
          buildStickyTraffic(secondWeight),
          toTrafficSplit(10_000),
          toTrafficSplit(firstWeight),
        ]) {
          snapshot = setTraffic(snapshot, traffic, original);
          expect(readTraffic(snapshot, original)).toEqual(traffic);
          expect(planTraffic(snapshot, traffic, original)).toEqual({ ok: true, value: [] });
          expect(
            router.check(driver.read(fixture.settle(snapshot)), target, original).map(({ rule }) => rule),
          ).not.toContain('route-changed');
        }
      }));

    test("ends sticky sessions on rollback, and with the watchdog's patch from before the first weight", () =>
      runOnValidSnapshots((started, original) => {
        const entered = setTraffic(started, toTrafficSplit(0), original);
        const deferredRollback = router.planDeferredRollback(driver.read(entered), target, guard);
        const split = setTraffic(entered, buildStickyTraffic(firstWeight), original);
        for (const snapshot of [split, setTraffic(split, toTrafficSplit(10_000), original)]) {
          for (const requests of [
            deferredRollback,
            router.planRollback(driver.read(snapshot), target, guard, original),
          ]) {
            const rolledBack = applyRequestsOrThrow(snapshot, requests, onWrite);
            expect(readTraffic(rolledBack, original)).toEqual(toTrafficSplit(0));
            expect(router.planRollback(driver.read(rolledBack), target, guard, original)).toEqual([]);
            const committed = removeFencingTokens(snapshot, written, [guard.rollbackToken.key]);
            for (const request of requests) expect(tryApplyRequest(committed, request, onWrite)).toBeNull();
          }
        }
      }));

    test("removes all traces of sticky sessions from the user's objects on restore", () =>
      runOnValidSnapshots((started, original, initial) => {
        const refs = [...written, ...kept];
        const snapshot = setTraffic(started, buildStickyTraffic(firstWeight), original);
        for (const end of [
          snapshot,
          driver.back(snapshot, original),
          setTraffic(snapshot, toTrafficSplit(0), original),
        ]) {
          const restored = driver.restore(end, original);
          expect(getRestorableContent(restored, refs)).toEqual(getRestorableContent(initial, refs));
          expect(router.restore(driver.read(restored), target, original, guard)).toEqual([]);
        }
      }));

    test('does not confirm sticky traffic if only the weights are set', () =>
      runOnValidSnapshots((started, original) => {
        const getVerificationKind = (snapshot: ClusterSnapshot): string =>
          router.verify(driver.read(fixture.settle(snapshot)), target, buildStickyTraffic(firstWeight), original).kind;
        expect(getVerificationKind(setTraffic(started, toTrafficSplit(firstWeight), original))).toBe('pending');
        expect(getVerificationKind(setTraffic(started, buildStickyTraffic(firstWeight), original))).toBe('reached');
      }));
  });
};
