import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { RuleId } from '../../src/base/findings/catalog/index.ts';
import { createFencingGuard, readFencingToken } from '../../src/base/kube/fencing-tokens.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../src/base/kube/managed.ts';
import type { WriteRequest } from '../../src/base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../src/base/kube/refs.ts';
import type { ReasonCode } from '../../src/base/model/reason.ts';
import { toTrafficSplit } from '../../src/base/model/traffic.ts';
import type { TrafficRouter } from '../../src/base/ports/traffic-router.ts';
import { asArray, asRecord } from '../../src/base/util/shape.ts';
import type { BasisPoints, Json } from '../../src/base/util/units.ts';
import { chooseCaseCount } from '../case-sampling.ts';
import { applyJsonPatchLikeApiServer } from '../fakes/json-patch.ts';
import {
  buildFindingMatcher,
  createRouterDriver,
  createValidatingWriteHook,
  getRestorableContent,
  type RouterFixture,
  removeFencingTokens,
} from './router-fixture.ts';
import { defineRouterMirrorTests } from './router-mirror.ts';
import { defineSecondBackendTests } from './router-one-backend.ts';
import { defineRouterPreviewTests } from './router-preview.ts';
import { defineRouterStickyTests } from './router-sticky.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  getSnapshotObject,
  listPatchOperations,
  tryApplyRequest,
  withDeletedObjects,
  withUpdatedObject,
} from './world.ts';

/** Defines the extra tests for a router that creates the objects which hold its weights. */
const defineObjectCreationTests = (fixture: RouterFixture, kept: readonly ObjectRef[]): void => {
  const { router, target, written, world, weights } = fixture;
  const onWrite = createValidatingWriteHook(fixture);
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = createRouterDriver(fixture, guard);
  const [firstWeight = 0] = weights;
  const filterCreateRequests = (requests: readonly WriteRequest[]) => requests.filter(({ verb }) => verb === 'create');
  /** Makes the router's objects look like someone else's objects with the same names. */
  const withForeignOwnership = (snapshot: ClusterSnapshot): ClusterSnapshot =>
    removeFencingTokens(
      written.reduce((updated, ref) => {
        const object = getSnapshotObject(updated, ref);
        const labels = { app: 'other' };
        return withUpdatedObject(updated, ref, { ...object, metadata: { ...object.metadata, labels } });
      }, snapshot),
      written,
      [guard.holder.key, guard.rollbackToken.key],
    );

  describe('objects that the router creates', () => {
    test('lists the objects it will create in `creates` and `reads`', () => {
      expect(router.listCreatedObjects?.(target)).toEqual(written);
      for (const ref of written) expect(router.listReads(target)).toContainEqual(ref);
    });

    test('creates its objects with both fencing tokens and the managed-by label, and no canary traffic', () => {
      const { world: snapshot, original } = driver.start(world);

      for (const weight of [0, firstWeight]) {
        const created = filterCreateRequests(driver.planned(snapshot, weight, original));
        expect(created.map(({ ref }) => ref)).toEqual(written);
        for (const request of created) {
          const after = tryApplyRequest(snapshot, request, onWrite) ?? snapshot;
          const object = getSnapshotObject(after, request.ref);
          expect(object.metadata.labels?.[MANAGED_BY_LABEL]).toBe(MANAGED_BY_VALUE);
          expect(readFencingToken(object, guard.holder)).toBe(guard.holder.value);
          expect(readFencingToken(object, guard.rollbackToken)).toBe(guard.rollbackToken.value);
          expect(fixture.splits(after).every(({ canary }) => canary === 0)).toBe(true);
        }
      }
    });

    test('fails a repeated create request, and plans no further write', () => {
      const { world: started, original } = driver.start(world);
      const created = filterCreateRequests(driver.planned(started, 0, original));
      const snapshot = applyRequestsOrThrow(started, created, onWrite);

      for (const request of created) expect(tryApplyRequest(snapshot, request, onWrite)).toBeNull();
      expect(driver.planned(snapshot, 0, original)).toEqual([]);
    });

    test('recreates an object deleted after the point of no return without the rollback token', () => {
      const { world: started, original } = driver.start(world);
      const committed = removeFencingTokens(
        driver.set(started, firstWeight, original),
        [...kept, ...written],
        [guard.rollbackToken.key],
      );

      const recreated = driver.set(withDeletedObjects(committed, written), firstWeight, original);

      expect(driver.share(recreated, original)).toBe(firstWeight);
      for (const ref of written)
        expect(readFencingToken(getSnapshotObject(recreated, ref), guard.rollbackToken)).toBeNull();
      for (const request of router.planDeferredRollback(driver.read(recreated), target, guard))
        expect(tryApplyRequest(recreated, request, onWrite)).toBeNull();
    });

    test("neither changes nor deletes someone else's object with the same name", () => {
      const { world: started, original } = driver.start(world);
      const snapshot = withForeignOwnership(driver.set(started, firstWeight, original));
      const cache = driver.read(snapshot);

      expect(router.planRollback(cache, target, guard, original)).toEqual([]);
      expect(router.planDeferredRollback(cache, target, guard)).toEqual([]);
      expect(router.restore(cache, target, original, guard)).toEqual([]);
      for (const request of driver.planned(snapshot, 0, original))
        expect(tryApplyRequest(snapshot, request, onWrite)).toBeNull();
    });

    test('fails to delete an object that changed after it was read', () => {
      const { world: started, original } = driver.start(world);
      const snapshot = driver.set(started, firstWeight, original);
      const requests = router.restore(driver.read(snapshot), target, original, guard);
      const changed = driver.back(snapshot, original);

      expect(requests.map(({ verb }) => verb)).toEqual(written.map(() => 'delete'));
      for (const request of requests) expect(tryApplyRequest(changed, request, onWrite)).toBeNull();
      const restored = driver.restore(changed, original);
      for (const ref of written) expect(restored.has(toCacheKey(ref))).toBe(false);
    });

    test("can set weight 0 even after the user's routes are deleted", () => {
      const { world: started, original } = driver.start(world);
      const snapshot = withDeletedObjects(driver.set(started, firstWeight, original), kept);

      expect(router.readTraffic(driver.read(snapshot), target, original).ok).toBe(false);
      expect(
        router.planTraffic(
          driver.read(snapshot),
          target,
          { canary: firstWeight, headerRouting: null, mirror: 0 },
          guard,
          original,
        ).ok,
      ).toBe(false);
      for (const rolledBack of [driver.set(snapshot, 0, original), driver.back(snapshot, original)])
        for (const { canary } of fixture.splits(rolledBack)) expect(canary).toBe(0);
    });
  });
};

/** The expected reason code of each rule. Reason codes are public, so the rule catalog must not change them. */
const REASON_CODE_BY_RULE: Partial<Record<RuleId, ReasonCode>> = {
  'route-missing': 'route-not-found',
  'route-no-stable-backend': 'route-not-found',
  'route-delegates': 'route-not-found',
  'route-not-accepted': 'route-not-accepted',
  'route-owned-by-controller': 'owned-by-controller',
  'replicas-stable-missing': 'deployment-not-found',
  'replicas-stable-empty': 'stable-not-healthy',
};

/** Defines the tests of the routes that a router must reject before the first write, and of its declared limits. */
const defineRouteRejectionTests = (fixture: RouterFixture): void => {
  const { router, target, world, weights } = fixture;
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = createRouterDriver(fixture, guard);
  const [firstWeight = 0] = weights;

  describe('rejected routes and unsupported features', () => {
    test.each(fixture.broken)('rejects the route ($name) with $rule', ({ world: broken, ...expected }) => {
      const errors = router.check(driver.read(broken), target).filter(({ severity }) => severity === 'error');

      expect(errors).toContainEqual(buildFindingMatcher(expected));
      expect(errors.find(({ rule }) => rule === expected.rule)?.code).toBe(
        REASON_CODE_BY_RULE[expected.rule] ?? 'route-unsupported',
      );
    });

    test.each(fixture.broken)('never throws on an invalid route: $name', ({ world: broken }) => {
      const cache = driver.read(broken);
      const original = router.recordOriginal(cache, target);

      expect(() => {
        router.readTraffic(cache, target, original);
        router.planTraffic(cache, target, toTrafficSplit(firstWeight), guard, original);
        router.planRollback(cache, target, guard, original);
        router.planDeferredRollback(cache, target, guard);
        router.restore(cache, target, original, guard);
        router.verify(cache, target, toTrafficSplit(firstWeight), original);
        router.listWrittenFields(cache, target);
        router.settleMs?.(cache, target);
      }).not.toThrow();
    });

    test('plans header, cookie and mirror traffic only if its capabilities include them', () => {
      const { world: snapshot, original } = driver.start(world);
      const canPlan = (traffic: Parameters<TrafficRouter['planTraffic']>[2]) =>
        router.planTraffic(driver.read(snapshot), target, traffic, guard, original).ok;
      const { supportsHeader, supportsCookie, supportsMirror } = router.capabilities;

      expect(
        canPlan({ canary: firstWeight, headerRouting: { kind: 'header', name: 'x-canary', value: '1' }, mirror: 0 }),
      ).toBe(supportsHeader);
      expect(
        canPlan({ canary: firstWeight, headerRouting: { kind: 'cookie', name: 'canary', value: '1' }, mirror: 0 }),
      ).toBe(supportsCookie);
      expect(canPlan({ canary: firstWeight, headerRouting: null, mirror: 1000 })).toBe(supportsMirror);
    });

    test('plans 100% canary traffic only if its capabilities include `allTraffic`', () => {
      const { world: snapshot, original } = driver.start(world);

      const result = router.planTraffic(driver.read(snapshot), target, toTrafficSplit(10_000), guard, original);

      expect(result.ok).toBe(router.capabilities.supportsAllTraffic);
    });
  });
};

/** The seed is fixed, so every run generates the same cases. A failure message includes it. */
const PROPERTY_TEST_OPTIONS = { seed: 20_261_121, numRuns: chooseCaseCount(25, 150) };

/** Replaces each number that a patch writes with a string, including numbers inside an annotation's value. */
const withNonNumericWeights = (body: unknown): readonly unknown[] =>
  asArray(body).map((operation) =>
    asRecord(operation)['op'] === 'test'
      ? operation
      : JSON.parse(
          JSON.stringify(operation, (key, value: unknown) => {
            if (key === 'value' && typeof value === 'string') return value.replaceAll(/\b\d+\b/g, '"many"');
            return typeof value === 'number' ? 'many' : value;
          }),
        ),
  );

/** Defines the tests that every router must pass. Behaviour that is specific to one router has its own tests. */
export const defineRouterConformanceTests = (fixture: RouterFixture): void => {
  const { router, target, written, kept, world, weights, refuse } = fixture;
  const onWrite = createValidatingWriteHook(fixture);
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = createRouterDriver(fixture, guard);
  const [firstWeight = 0, secondWeight = 0] = weights;
  const lastWeight = weights.at(-1) ?? 0;
  const expectNeverEmpty = (snapshot: ClusterSnapshot): void => {
    for (const { stable, canary } of fixture.splits(snapshot)) expect(stable + canary).toBeGreaterThan(0);
  };
  const getUserOwnedParts = (snapshot: ClusterSnapshot): unknown =>
    (kept ?? written).map((ref) => fixture.foreign(getSnapshotObject(snapshot, ref)));

  describe(`router ${fixture.title}`, () => {
    defineRouterPreviewTests(fixture);
    defineRouterMirrorTests(fixture);
    defineRouterStickyTests(fixture);

    describe('setting a weight', () => {
      test('reports no errors and weight 0 for a valid route', () => {
        expect(router.check(driver.read(world), target).filter(({ severity }) => severity === 'error')).toEqual([]);
        expect(driver.share(world, router.recordOriginal(driver.read(world), target))).toBe(0);
      });

      test("the fixture's validation catches a non-numeric weight in each written object", () => {
        const { world: snapshot, original } = driver.enter(world);

        for (const { ref, body } of driver.planned(snapshot, lastWeight, original)) {
          expect(fixture.faults(getSnapshotObject(snapshot, ref))).toEqual([]);
          expect(
            fixture.faults(applyJsonPatchLikeApiServer(getSnapshotObject(snapshot, ref), withNonNumericWeights(body))),
          ).not.toEqual([]);
        }
      });

      test('reads back every weight that it sets, and the native weights match', () => {
        let { world: snapshot, original } = driver.start(world);
        for (const weight of [...weights, firstWeight]) {
          snapshot = driver.set(snapshot, weight, original);
          expect(driver.share(snapshot, original)).toBe(weight);
          for (const { stable, canary } of fixture.splits(snapshot))
            if (stable + canary > 0) expect(Math.floor((canary * 10_000) / (canary + stable))).toBe(weight);
          expectNeverEmpty(snapshot);
        }
      });

      test('writes nothing if the weight is already set', () => {
        const { world: snapshot, original } = driver.start(world);

        for (const weight of [0, ...weights]) {
          const once = driver.set(snapshot, weight, original);
          expect(driver.planned(once, weight, original)).toEqual([]);
        }
      });

      test('sends at most one patch per object to set a weight', () => {
        const { world: snapshot, original } = driver.enter(world);

        const requests = driver.planned(snapshot, lastWeight, original);

        expect(requests.length).toBeGreaterThan(0);
        expect(new Set(requests.map(({ ref }) => ref.name)).size).toBe(requests.length);
      });

      test("leaves the user's other fields and their order unchanged", () => {
        let { world: snapshot, original } = driver.start(world);
        const before = getUserOwnedParts(snapshot);

        for (const weight of weights) {
          snapshot = driver.set(snapshot, weight, original);
          expect(getUserOwnedParts(snapshot)).toEqual(before);
        }
        snapshot = driver.back(snapshot, original);
        expect(getUserOwnedParts(snapshot)).toEqual(before);
        expect(getUserOwnedParts(driver.restore(snapshot, original))).toEqual(before);
      });

      test('declares its written fields for as many objects as it writes', () => {
        const declared = Object.keys(router.listWrittenFields(driver.read(world), target));

        expect(declared).toHaveLength(written.length);
      });

      test('detects a reverted canary backend, and can set the weight again', () => {
        const { world: snapshot, original } = driver.start(world);
        let reverted = driver.set(snapshot, firstWeight, original);
        if (kept !== undefined) reverted = withDeletedObjects(reverted, written);
        else
          for (const ref of written)
            reverted = withUpdatedObject(
              reverted,
              ref,
              fixture.revert(getSnapshotObject(reverted, ref), getSnapshotObject(snapshot, ref)),
              onWrite,
            );

        expect(driver.share(reverted, original)).not.toBe(firstWeight);
        expect(driver.share(driver.set(reverted, firstWeight, original), original)).toBe(firstWeight);
      });
    });

    describe('fencing', () => {
      test('a weight patch fails after another run takes over the rollout', () => {
        const { world: snapshot, original } = driver.enter(world);
        const takenOver = createRouterDriver(fixture, {
          ...guard,
          holder: { ...guard.holder, value: 'token-2' },
        }).claim(snapshot);

        for (const request of driver.planned(snapshot, firstWeight, original))
          expect(tryApplyRequest(takenOver, request, onWrite)).toBeNull();
      });

      test('a restore request fails after another run takes over the rollout', () => {
        const { world: started, original } = driver.start(world);
        const snapshot = driver.set(started, firstWeight, original);
        const takenOver = createRouterDriver(fixture, {
          ...guard,
          holder: { ...guard.holder, value: 'token-2' },
        }).claim(snapshot);

        const requests = router.restore(driver.read(snapshot), target, original, guard);

        expect(requests.length > 0).toBe(fixture.restores);
        for (const request of requests) expect(tryApplyRequest(takenOver, request, onWrite)).toBeNull();
      });

      test('a rollback patch still works after another run takes over the rollout', () => {
        const { world: started, original } = driver.start(world);
        const snapshot = driver.set(started, firstWeight, original);
        const takenOver = createRouterDriver(fixture, {
          ...guard,
          holder: { ...guard.holder, value: 'token-2' },
        }).claim(snapshot);

        const rolledBack = applyRequestsOrThrow(
          takenOver,
          router.planRollback(driver.read(snapshot), target, guard, original),
          onWrite,
        );

        expect(driver.share(rolledBack, original)).toBe(0);
      });

      test('a rollback patch fails once the rollback token is removed', () => {
        const { world: started, original } = driver.start(world);
        const snapshot = driver.set(started, firstWeight, original);
        const requests = router.planRollback(driver.read(snapshot), target, guard, original);
        const committed = removeFencingTokens(snapshot, written, [guard.rollbackToken.key]);

        expect(requests.length).toBeGreaterThan(0);
        for (const request of requests) expect(tryApplyRequest(committed, request, onWrite)).toBeNull();
      });

      test('weight patches test the uid and holder token, and rollback patches test the rollback token', () => {
        const { world: started, original } = driver.start(world);
        const snapshot = driver.set(started, firstWeight, original);
        const listTestedPaths = (request: WriteRequest) =>
          listPatchOperations(request).flatMap(({ op, path }) => (op === 'test' ? [path.replaceAll('~1', '/')] : []));

        for (const request of driver.planned(snapshot, secondWeight, original)) {
          expect(listTestedPaths(request)).toContain('/metadata/uid');
          expect(listTestedPaths(request).some((path) => path.endsWith(guard.holder.key))).toBe(true);
          expect(listTestedPaths(request).includes('/metadata/generation')).toBe(fixture.testsGeneration);
        }
        for (const request of router.planRollback(driver.read(snapshot), target, guard, original)) {
          expect(listTestedPaths(request)).not.toContain('/metadata/generation');
          expect(listTestedPaths(request).some((path) => path.endsWith(guard.rollbackToken.key))).toBe(true);
          expect(listTestedPaths(request).some((path) => path.endsWith(guard.holder.key))).toBe(false);
        }
      });

      if (fixture.testsGeneration || kept !== undefined)
        test('a patch planned from a stale read fails, and one from a fresh read works', () => {
          const { world: snapshot, original } = driver.enter(world);
          const stale = driver.planned(snapshot, firstWeight, original);
          const changed = driver.set(snapshot, secondWeight, original);

          for (const request of stale) expect(tryApplyRequest(changed, request, onWrite)).toBeNull();
          expect(driver.share(driver.set(changed, firstWeight, original), original)).toBe(firstWeight);
        });
    });

    describe('rollback', () => {
      test('rolls back from every weight, and writes nothing once stable has all traffic', () => {
        const { world: snapshot, original } = driver.start(world);

        for (const weight of [0, ...weights]) {
          const rolledBack = driver.back(driver.set(snapshot, weight, original), original);
          expect(driver.share(rolledBack, original)).toBe(0);
          expectNeverEmpty(rolledBack);
          expect(router.planRollback(driver.read(rolledBack), target, guard, original)).toEqual([]);
        }
      });

      test('plans no rollback patch before the first weight', () => {
        const { world: snapshot, original } = driver.start(world);

        expect(router.planRollback(driver.read(snapshot), target, guard, original)).toEqual([]);
      });

      test(`${fixture.wholeText === true ? 'when planned again, ' : ''}a rollback patch undoes a weight that was written after it was first planned`, () => {
        const { world: snapshot, original } = driver.start(world);
        const low = driver.set(snapshot, firstWeight, original);
        const requests = router.planRollback(driver.read(low), target, guard, original);
        const high = driver.set(low, secondWeight, original);

        if (fixture.wholeText === true)
          for (const request of requests) expect(tryApplyRequest(high, request, onWrite)).toBeNull();
        const rolledBack =
          fixture.wholeText === true ? driver.back(high, original) : applyRequestsOrThrow(high, requests, onWrite);

        expect(driver.share(rolledBack, original)).toBe(0);
        expectNeverEmpty(rolledBack);
      });

      for (const [index, insert] of fixture.inserts.entries())
        test(`a rollback keeps another writer's insertion ${index}, whether planned before or after it`, () => {
          const { world: started, original } = driver.start(world);
          const snapshot = driver.set(started, firstWeight, original);
          const staleRollback = router.planRollback(driver.read(snapshot), target, guard, original);
          const changed = written.reduce(
            (updated, ref) => withUpdatedObject(updated, ref, insert(getSnapshotObject(updated, ref)), onWrite),
            snapshot,
          );
          const before = getUserOwnedParts(changed);

          for (const request of staleRollback)
            expect(getUserOwnedParts(tryApplyRequest(changed, request, onWrite) ?? changed)).toEqual(before);
          const rolledBack = driver.back(changed, original);

          expect(driver.share(rolledBack, original)).toBe(0);
          expect(getUserOwnedParts(rolledBack)).toEqual(before);
          expect(getUserOwnedParts(driver.restore(changed, original))).toEqual(before);
        });
    });

    describe('deferred rollback for the watchdog', () => {
      // If weight 0 removes the canary backend, there is nothing to roll back before the first weight or after a
      // rollback.
      const { allowsZeroWeight, splitUnit } = router.capabilities;
      const keepsEntry = allowsZeroWeight || splitUnit === 'pods' || target.selectors !== undefined;
      const initialWeight = keepsEntry ? 0 : firstWeight;

      test('a deferred rollback patch returns all traffic from every weight, and is safe to repeat', () => {
        const { world: started, original } = driver.start(world);
        const snapshot = driver.set(started, initialWeight, original);
        const requests = router.planDeferredRollback(driver.read(snapshot), target, guard);

        expect(requests.map(({ ref }) => ref.name)).toEqual(written.map(({ name }) => name));
        for (const weight of [initialWeight, ...weights]) {
          const rolledBack = applyRequestsOrThrow(driver.set(snapshot, weight, original), requests, onWrite);
          expect(driver.share(rolledBack, original)).toBe(0);
          expectNeverEmpty(rolledBack);
          expect(getUserOwnedParts(rolledBack)).toEqual(getUserOwnedParts(snapshot));
          if (keepsEntry)
            expect(getRestorableContent(applyRequestsOrThrow(rolledBack, requests, onWrite), written)).toEqual(
              getRestorableContent(rolledBack, written),
            );
          else for (const request of requests) expect(tryApplyRequest(rolledBack, request, onWrite)).toBeNull();
        }
      });

      test('a deferred rollback patch tests the rollback token, but not the holder token', () => {
        const { world: started, original } = driver.start(world);
        const snapshot = driver.set(started, firstWeight, original);
        const takenOver = createRouterDriver(fixture, {
          ...guard,
          holder: { ...guard.holder, value: 'token-2' },
        }).claim(snapshot);

        for (const request of router.planDeferredRollback(driver.read(snapshot), target, guard)) {
          expect(
            tryApplyRequest(removeFencingTokens(snapshot, written, [guard.rollbackToken.key]), request, onWrite),
          ).toBeNull();
          applyRequestsOrThrow(takenOver, [request], onWrite);
        }
      });
    });

    describe('restoring the original route', () => {
      test('restores the original spec, and leaves absent fields absent', () => {
        const { world: snapshot, original } = driver.start(world);

        for (const weight of [0, ...weights]) {
          const restored = driver.restore(driver.set(snapshot, weight, original), original);
          if (fixture.restores)
            expect(getRestorableContent(restored, written)).toEqual(getRestorableContent(world, written));
          expect(router.restore(driver.read(restored), target, original, guard)).toEqual([]);
        }
      });

      test('plans no restore request before the first write', () => {
        const { world: snapshot, original } = driver.start(world);

        expect(router.restore(driver.read(snapshot), target, original, guard)).toEqual([]);
      });

      test('restores the route from an `original` that was saved as JSON and read back', () => {
        const { world: snapshot, original } = driver.start(world);
        const saved: Json = JSON.parse(JSON.stringify(original));

        const restored = driver.restore(driver.set(snapshot, lastWeight, saved), saved);

        if (fixture.restores)
          expect(getRestorableContent(restored, written)).toEqual(getRestorableContent(world, written));
        expect(driver.share(driver.set(snapshot, lastWeight, saved), saved)).toBe(lastWeight);
      });

      test.each([
        ['null', null],
        ['a string', 'x'],
        ['a list', [1, 2]],
        ['an object with the wrong shape', { a: { b: [null, { index: 'x' }] } }],
      ])('still rolls back if the saved `original` is %s', (_name, corruptOriginal) => {
        const { world: started, original } = driver.start(world);
        const snapshot = driver.set(started, firstWeight, original);

        const rolledBack = driver.back(snapshot, corruptOriginal);

        expect(driver.share(rolledBack, original)).toBe(0);
        expect(() =>
          router.planTraffic(driver.read(snapshot), target, toTrafficSplit(secondWeight), guard, corruptOriginal),
        ).not.toThrow();
        expectNeverEmpty(driver.restore(rolledBack, corruptOriginal));
      });

      test('restores the original spec of any valid route after any sequence of weights', async () => {
        await fc.assert(
          fc.property(
            fixture.worlds,
            fc.array(fc.constantFrom(0, ...weights), { minLength: 1, maxLength: 6 }),
            fc.boolean(),
            (random, sequence, shouldRollBack) => {
              const { world: started, original } = driver.start(random);
              let snapshot = started;
              for (const weight of sequence) {
                snapshot = driver.set(snapshot, weight, original);
                expect(driver.share(snapshot, original)).toBe(weight);
                expectNeverEmpty(snapshot);
                expect(getUserOwnedParts(snapshot)).toEqual(getUserOwnedParts(started));
              }
              if (shouldRollBack) snapshot = driver.back(snapshot, original);
              const restored = driver.restore(snapshot, original);
              if (fixture.restores)
                expect(getRestorableContent(restored, written)).toEqual(getRestorableContent(random, written));
              expect(getUserOwnedParts(restored)).toEqual(getUserOwnedParts(started));
            },
          ),
          PROPERTY_TEST_OPTIONS,
        );
      });
    });

    describe('verifying a weight', () => {
      const verifyWeight = (snapshot: ClusterSnapshot, weight: BasisPoints, original: Json) =>
        router.verify(driver.read(snapshot), target, toTrafficSplit(weight), original);

      test('reports `pending` until the weight is written', () => {
        const { world: snapshot, original } = driver.start(world);

        expect(verifyWeight(snapshot, firstWeight, original)).toMatchObject({ kind: 'pending' });
      });

      test("reports `pending` until the controller's status catches up, then its declared verification level", () => {
        const { world: snapshot, original } = driver.start(world);
        const weighted = driver.set(snapshot, firstWeight, original);

        if (router.capabilities.verificationLevel !== 'V0')
          expect(verifyWeight(weighted, firstWeight, original).kind).toBe('pending');
        expect(verifyWeight(fixture.settle(weighted), firstWeight, original)).toEqual({
          kind: 'reached',
          level: router.capabilities.verificationLevel,
        });
      });

      test('confirms weight 0 after a rollback', () => {
        const { world: snapshot, original } = driver.start(world);
        const rolledBack = fixture.settle(driver.back(driver.set(snapshot, firstWeight, original), original));

        expect(verifyWeight(rolledBack, 0, original)).toEqual({
          kind: 'reached',
          level: router.capabilities.verificationLevel,
        });
      });

      if (refuse !== null)
        test('reports that the controller rejected the route', () => {
          const { world: snapshot, original } = driver.start(world);
          const refused = refuse.world(fixture.settle(driver.set(snapshot, firstWeight, original)));

          expect(verifyWeight(refused, firstWeight, original)).toMatchObject({ kind: 'refused', code: refuse.code });
        });
    });

    if (kept !== undefined) defineObjectCreationTests(fixture, kept);
    defineSecondBackendTests(fixture);

    defineRouteRejectionTests(fixture);
  });
};
