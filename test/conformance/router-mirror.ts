import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../src/base/kube/fencing-tokens.ts';
import type { ObjectRef } from '../../src/base/kube/refs.ts';
import type { Target } from '../../src/base/model/target.ts';
import type { Traffic } from '../../src/base/model/traffic.ts';
import type { Json } from '../../src/base/util/units.ts';
import {
  createRouterDriver,
  createValidatingWriteHook,
  getRestorableContent,
  type RouterFixture,
  removeFencingTokens,
} from './router-fixture.ts';
import { applyRequestsOrThrow, type ClusterSnapshot, tryApplyRequest } from './world.ts';

const buildMirrorTraffic = (canary: number, mirror: number): Traffic => ({ canary, headerRouting: null, mirror });

/** Defines the conformance tests for a router that can mirror requests to the canary. */
export const defineRouterMirrorTests = (fixture: RouterFixture): void => {
  const { router, world, weights, written } = fixture;
  const target: Target = { ...fixture.target, mirrorsRequests: true };
  const onWrite = createValidatingWriteHook(fixture);
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = createRouterDriver({ ...fixture, target }, guard);
  const userRefs: readonly ObjectRef[] = fixture.kept ?? written;
  const [firstWeight = 0] = weights;
  const errors = router.check(driver.read(world), target).filter(({ severity }) => severity === 'error');
  if (!router.capabilities.supportsMirror) return;
  if (errors.length > 0) {
    test('rejects mirroring on an unsupported route with `mirror-route-unsupported`', () => {
      expect(errors.map(({ rule }) => rule)).toContain('mirror-route-unsupported');
    });
    return;
  }
  const setTraffic = (snapshot: ClusterSnapshot, traffic: Traffic, original: Json): ClusterSnapshot => {
    const planned = router.planTraffic(driver.read(snapshot), target, traffic, guard, original);
    if (!planned.ok) throw new Error(planned.problem);
    return applyRequestsOrThrow(snapshot, planned.value, onWrite);
  };
  const readTraffic = (snapshot: ClusterSnapshot, original: Json): unknown => {
    const current = router.readTraffic(driver.read(snapshot), target, original);
    return current.ok ? current.value : current.problem;
  };

  describe('traffic mirroring', () => {
    test('starts and stops mirroring as the desired traffic changes', () => {
      let { world: snapshot, original } = driver.start(world);
      for (const traffic of [
        buildMirrorTraffic(0, 0),
        buildMirrorTraffic(0, 2000),
        buildMirrorTraffic(firstWeight, 0),
        buildMirrorTraffic(0, 10_000),
      ]) {
        snapshot = setTraffic(snapshot, traffic, original);
        expect(readTraffic(snapshot, original)).toEqual(traffic);
        expect(router.planTraffic(driver.read(snapshot), target, traffic, guard, original)).toEqual({
          ok: true,
          value: [],
        });
      }
    });

    test('stops mirroring on rollback, even with a patch that was planned before mirroring began', () => {
      const { world: started, original } = driver.start(world);
      const entered = setTraffic(started, buildMirrorTraffic(0, 0), original);
      const deferredRollback = router.planDeferredRollback(driver.read(entered), target, guard);
      const snapshot = setTraffic(entered, buildMirrorTraffic(0, 2000), original);
      const rollback = router.planRollback(driver.read(snapshot), target, guard, original);

      for (const requests of [deferredRollback, rollback]) {
        expect(requests.length).toBeGreaterThan(0);
        expect(readTraffic(applyRequestsOrThrow(snapshot, requests, onWrite), original)).toEqual(
          buildMirrorTraffic(0, 0),
        );
        const committed = removeFencingTokens(snapshot, userRefs, [guard.rollbackToken.key]);
        for (const request of requests) expect(tryApplyRequest(committed, request, onWrite)).toBeNull();
      }
    });

    test("removes all traces of mirroring from the user's objects on restore", () => {
      const { world: started, original } = driver.start(world);
      const snapshot = setTraffic(started, buildMirrorTraffic(0, 2000), original);

      expect(getRestorableContent(driver.restore(snapshot, original), userRefs)).toEqual(
        getRestorableContent(started, userRefs),
      );
      expect(getRestorableContent(driver.restore(driver.back(snapshot, original), original), userRefs)).toEqual(
        getRestorableContent(started, userRefs),
      );
    });
  });
};
