import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../src/base/kube/fencing-tokens.ts';
import type { WriteRequest } from '../../src/base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../src/base/kube/refs.ts';
import type { Target } from '../../src/base/model/target.ts';
import type { HeaderRouting, Traffic } from '../../src/base/model/traffic.ts';
import type { Json } from '../../src/base/util/units.ts';
import { sampleCombinations } from '../case-sampling.ts';
import { buildExpectedPatternJson, PATTERN_ROUTINGS } from './header-patterns.ts';
import {
  createRouterDriver,
  createValidatingWriteHook,
  getRestorableContent,
  type RouterFixture,
  removeFencingTokens,
} from './router-fixture.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  getSnapshotObject,
  tryApplyRequest,
  withUpdatedObject,
} from './world.ts';

const ROUTINGS: readonly HeaderRouting[] = [
  { kind: 'header', name: 'x-canary', value: 'always' },
  { kind: 'cookie', name: 'canary', value: 'always' },
  ...PATTERN_ROUTINGS,
];

const HEADER_ROUTING_CASES = sampleCombinations(ROUTINGS, ['preview', 'match'] as const, (routing, use) => ({
  routing,
  use,
}));

const PREVIEW_POD = {
  deployment: 'preview-checkout',
  service: 'preview-checkout',
  labelOverrides: { app: 'preview-checkout' },
};

/** Defines the tests for routing one kind of cohort (header or cookie) to the new version. */
const defineHeaderRoutingTests = (
  fixture: RouterFixture,
  headerRouting: HeaderRouting,
  use: 'preview' | 'match',
): void => {
  const { router, world, weights, written, kept, inserts } = fixture;
  const target: Target = {
    ...fixture.target,
    preview:
      use === 'match'
        ? { headerRouting, pod: null, selectsRealUsers: true }
        : { headerRouting, pod: router.preview?.supportsPreviewPod === true ? PREVIEW_POD : null },
  };
  const onWrite = createValidatingWriteHook(fixture);
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = createRouterDriver({ ...fixture, target }, guard);
  const createdRefs: readonly ObjectRef[] = router.listCreatedObjects?.(target) ?? [];
  const userRefs: readonly ObjectRef[] = kept ?? written;
  const fencedRefs = [...userRefs, ...createdRefs];
  const [firstWeight = 0, secondWeight = 0] = weights;
  const buildTraffic = (canary: number, isOpen = true): Traffic => ({
    canary,
    headerRouting: isOpen ? headerRouting : null,
    mirror: 0,
  });
  const planTraffic = (snapshot: ClusterSnapshot, traffic: Traffic, original: Json): readonly WriteRequest[] => {
    const result = router.planTraffic(driver.read(snapshot), target, traffic, guard, original);
    if (!result.ok) throw new Error(result.problem);
    return result.value;
  };
  const setTraffic = (snapshot: ClusterSnapshot, traffic: Traffic, original: Json): ClusterSnapshot =>
    applyRequestsOrThrow(snapshot, planTraffic(snapshot, traffic, original), onWrite);
  const readTraffic = (snapshot: ClusterSnapshot, original: Json): unknown => {
    const current = router.readTraffic(driver.read(snapshot), target, original);
    return current.ok ? current.value : current.problem;
  };

  describe(`${use} routing by ${headerRouting.pattern?.type ?? headerRouting.kind}`, () => {
    if (use === 'match')
      test('removes the `match` rule when it ends, so that the weights apply to the cohort again', () => {
        const { world: started, original } = driver.start(world);
        const entered = setTraffic(started, buildTraffic(0, false), original);
        const ended = setTraffic(setTraffic(entered, buildTraffic(0), original), buildTraffic(0, false), original);
        const [after, neverMatched] = [
          setTraffic(ended, buildTraffic(firstWeight, false), original),
          setTraffic(entered, buildTraffic(firstWeight, false), original),
        ];

        expect([...after.keys()].sort()).toEqual([...neverMatched.keys()].sort());
        expect(getRestorableContent(after, userRefs)).toEqual(getRestorableContent(neverMatched, userRefs));
      });

    test('routes the cohort to the new version at weight 0 and at higher weights', () => {
      let { world: snapshot, original } = driver.start(world);
      for (const weight of [0, firstWeight, secondWeight]) {
        snapshot = setTraffic(snapshot, buildTraffic(weight), original);
        expect(readTraffic(snapshot, original)).toEqual(buildTraffic(weight));
        expect(planTraffic(snapshot, buildTraffic(weight), original)).toEqual([]);
      }
    });

    const { pattern } = headerRouting;
    if (pattern !== undefined)
      test("writes the pattern in the router's syntax, and keeps it out of the watchdog's patch", () => {
        const { world: started, original } = driver.start(world);
        const open = setTraffic(started, buildTraffic(firstWeight), original);

        expect(JSON.stringify([...open.values()])).toContain(buildExpectedPatternJson(router.name, pattern.type));
        expect(JSON.stringify(router.planDeferredRollback(driver.read(open), target, guard))).not.toMatch(/qa[\\. ]/);
      });

    test('stops routing the cohort when asked, and keeps the weight', () => {
      const { world: started, original } = driver.start(world);
      const snapshot = setTraffic(
        setTraffic(started, buildTraffic(firstWeight), original),
        buildTraffic(firstWeight, false),
        original,
      );

      expect(readTraffic(snapshot, original)).toEqual(buildTraffic(firstWeight, false));
      expect(planTraffic(snapshot, buildTraffic(firstWeight, false), original)).toEqual([]);
    });

    test('stops cohort routing on rollback, even after a takeover, but not after the point of no return', () => {
      const { world: started, original } = driver.start(world);
      for (const weight of [0, firstWeight]) {
        const open = setTraffic(started, buildTraffic(weight), original);
        const takenOver = createRouterDriver(
          { ...fixture, target },
          { ...guard, holder: { ...guard.holder, value: 'token-2' } },
        ).claim(open);
        const committed = removeFencingTokens(open, fencedRefs, [guard.rollbackToken.key]);
        for (const requests of [
          router.planRollback(driver.read(open), target, guard, original),
          // The deferred rollback is skipped at weight 0, because some routers add the canary backend only with the
          // first weight.
          ...(weight === 0 ? [] : [router.planDeferredRollback(driver.read(open), target, guard)]),
        ]) {
          expect(requests.length).toBeGreaterThan(0);
          // Each object gets one write, so no proxy sees a route with rolled-back weights and an open preview.
          expect(new Set(requests.map(({ ref }) => toCacheKey(ref))).size).toBe(requests.length);
          const rolledBack = applyRequestsOrThrow(takenOver, requests, onWrite);
          expect(readTraffic(rolledBack, original)).toEqual(buildTraffic(0, false));
          expect(router.planRollback(driver.read(rolledBack), target, guard, original)).toEqual([]);
          for (const request of requests) expect(tryApplyRequest(committed, request, onWrite)).toBeNull();
        }
      }
    });

    test("restores the user's objects, whether or not cohort routing is still active", () => {
      const { world: started, original } = driver.start(world);
      const open = setTraffic(started, buildTraffic(firstWeight), original);

      for (const snapshot of [open, driver.back(open, original)]) {
        const restored = driver.restore(snapshot, original);
        expect(getRestorableContent(restored, userRefs)).toEqual(getRestorableContent(started, userRefs));
        for (const ref of createdRefs) expect(restored.has(toCacheKey(ref))).toBe(false);
        expect(router.restore(driver.read(restored), target, original, guard)).toEqual([]);
      }
    });

    test("does not mistake the cohort's rule or route for one that the user added", () => {
      const { world: started, original } = driver.start(world);
      const listFindings = (snapshot: ClusterSnapshot): unknown =>
        router.check(driver.read(snapshot), target, original);
      const listCandidateRoutes = (snapshot: ClusterSnapshot): unknown =>
        router.selectRoutes([...snapshot.values()], { namespace: target.namespace, name: target.service ?? '' });

      for (const weight of [0, firstWeight]) {
        const [closed, open] = [false, true].map((isOpen) =>
          setTraffic(started, buildTraffic(weight, isOpen), original),
        );
        if (closed === undefined || open === undefined)
          throw new Error('expected one snapshot with and one without cohort routing');
        for (const snapshot of [open, setTraffic(open, buildTraffic(weight, false), original)]) {
          expect(listFindings(snapshot)).toEqual(listFindings(closed));
          expect(listCandidateRoutes(snapshot)).toEqual(listCandidateRoutes(closed));
        }
      }
    });

    test("lets the next run restore the user's objects after a kill between any two writes", () => {
      const { world: started, original } = driver.start(world);
      const nextRunDriver = createRouterDriver(
        { ...fixture, target, written: [...written, ...createdRefs] },
        { ...guard, holder: { ...guard.holder, value: 'token-2' } },
      );
      const steps = [buildTraffic(0), buildTraffic(firstWeight), buildTraffic(secondWeight, false), buildTraffic(0)];
      const crashPoints: ClusterSnapshot[] = [started];
      for (const step of steps)
        for (const request of planTraffic(crashPoints.at(-1) ?? started, step, original))
          crashPoints.push(applyRequestsOrThrow(crashPoints.at(-1) ?? started, [request], onWrite));

      for (const crashPoint of crashPoints) {
        const rolledBack = nextRunDriver.back(nextRunDriver.claim(crashPoint), original);
        expect(getRestorableContent(nextRunDriver.restore(rolledBack, original), userRefs)).toEqual(
          getRestorableContent(started, userRefs),
        );
        expect(
          getRestorableContent(nextRunDriver.restore(nextRunDriver.claim(crashPoint), original), userRefs),
        ).toEqual(getRestorableContent(started, userRefs));
        for (const ref of createdRefs)
          expect(nextRunDriver.restore(rolledBack, original).has(toCacheKey(ref))).toBe(false);
      }
    });

    for (const [index, insert] of inserts.entries())
      test(`removes the cohort's rule after another writer's insertion ${index}, and keeps the insertion`, () => {
        const { world: started, original } = driver.start(world);
        const applyInsertion = (snapshot: ClusterSnapshot): ClusterSnapshot =>
          written.reduce(
            (updated, ref) => withUpdatedObject(updated, ref, insert(getSnapshotObject(updated, ref)), onWrite),
            snapshot,
          );
        const getUserOwnedParts = (snapshot: ClusterSnapshot): unknown =>
          userRefs.map((ref) => fixture.foreign(getSnapshotObject(snapshot, ref)));
        const [closed, open] = [false, true].map((isOpen) =>
          applyInsertion(setTraffic(started, buildTraffic(firstWeight, isOpen), original)),
        );
        if (closed === undefined || open === undefined)
          throw new Error('expected one snapshot with and one without cohort routing');

        const rolledBack = driver.back(open, original);

        expect(readTraffic(rolledBack, original)).toEqual(buildTraffic(0, false));
        expect(getUserOwnedParts(driver.restore(rolledBack, original))).toEqual(
          getUserOwnedParts(driver.restore(closed, original)),
        );
      });

    test('does not let a run that lost the lock start cohort routing', () => {
      const { world: started, original } = driver.start(world);
      const entered = setTraffic(started, buildTraffic(0, false), original);
      const takenOver = createRouterDriver(
        { ...fixture, target },
        { ...guard, holder: { ...guard.holder, value: 'token-2' } },
      ).claim(entered);

      for (const request of planTraffic(entered, buildTraffic(0), original)) {
        const after = tryApplyRequest(takenOver, request, onWrite) ?? takenOver;
        expect(readTraffic(after, original)).toEqual(buildTraffic(0, false));
      }
    });
  });
};

/**
 * Defines the `preview` and `match` tests for a router. If the route cannot match a cohort, tests only that it is
 * rejected.
 */
export const defineRouterPreviewTests = (fixture: RouterFixture): void => {
  const { router, target, world } = fixture;
  if (router.preview === undefined) return;
  const previewPod = router.preview.supportsPreviewPod ? PREVIEW_POD : null;
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  for (const headerRouting of ROUTINGS) {
    if (
      headerRouting.pattern !== undefined &&
      !router.capabilities.headerPatterns?.includes(headerRouting.pattern.type)
    )
      continue;
    const previewTarget = { ...target, preview: { headerRouting, pod: previewPod } };
    const cache = createRouterDriver({ ...fixture, target: previewTarget }, guard).read(world);
    if (router.check(cache, previewTarget).every(({ severity }) => severity !== 'error'))
      for (const { use } of HEADER_ROUTING_CASES.filter(({ routing }) => routing === headerRouting))
        defineHeaderRoutingTests(fixture, headerRouting, use);
    else
      test(`rejects a preview by ${headerRouting.pattern?.type ?? headerRouting.kind} on an unsupported route with \`preview-route-unsupported\``, () => {
        const errors = router.check(cache, previewTarget).filter(({ severity }) => severity === 'error');
        expect(errors.map(({ rule }) => rule)).toContain('preview-route-unsupported');
        expect(
          router
            .check(createRouterDriver(fixture, guard).read(world), target)
            .filter(({ severity }) => severity === 'error'),
        ).toEqual([]);
      });
  }
};
