import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../src/kube/objects/fencing-tokens.ts';
import { type ObjectRef, toCacheKey, type WriteRequest } from '../../src/kube/objects/objects.ts';
import type { Target } from '../../src/model/plan.ts';
import type { Cohort, Traffic } from '../../src/model/traffic.ts';
import type { Json } from '../../src/util/units.ts';
import { checkedWrite, driverOf, type RouterFixture, specs, unmark } from './router-fixture.ts';
import { objectAt, send, sendAll, type World, write } from './world.ts';

const COHORTS: readonly Cohort[] = [
  { kind: 'header', name: 'x-canary', value: 'always' },
  { kind: 'cookie', name: 'canary', value: 'always' },
];

const OWN = { deployment: 'preview-checkout', service: 'preview-checkout', relabel: { app: 'preview-checkout' } };

/** What is asked of a router that leads chosen requests to the new version, with one kind of them. */
const conformanceFor = (fixture: RouterFixture, cohort: Cohort, use: 'preview' | 'match'): void => {
  const { router, world, weights, written, kept, inserts } = fixture;
  const target: Target = {
    ...fixture.target,
    preview:
      use === 'match'
        ? { cohort, own: null, match: true }
        : { cohort, own: router.preview?.ownPod === true ? OWN : null },
  };
  const onWrite = checkedWrite(fixture);
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = driverOf({ ...fixture, target }, guard);
  const made: readonly ObjectRef[] = router.creates?.(target) ?? [];
  const users: readonly ObjectRef[] = kept ?? written;
  const marked = [...users, ...made];
  const [first = 0, second = 0] = weights;
  const want = (canary: number, isOpen = true): Traffic => ({ canary, cohort: isOpen ? cohort : null, mirror: 0 });
  const planned = (now: World, traffic: Traffic, original: Json): readonly WriteRequest[] => {
    const result = router.plan(driver.read(now), target, traffic, guard, original);
    if (!result.ok) throw new Error(result.problem);
    return result.value;
  };
  const set = (now: World, traffic: Traffic, original: Json): World =>
    sendAll(now, planned(now, traffic, original), onWrite);
  const seenIn = (now: World, original: Json): unknown => {
    const current = router.current(driver.read(now), target, original);
    return current.ok ? current.value : current.problem;
  };

  describe(`a ${use} by ${cohort.kind}`, () => {
    if (use === 'match')
      test('leaves no rule behind that would keep the cohort from the weights', () => {
        const { world: started, original } = driver.start(world);
        const entered = set(started, want(0, false), original);
        const ended = set(set(entered, want(0), original), want(0, false), original);
        const [after, without] = [set(ended, want(first, false), original), set(entered, want(first, false), original)];

        expect([...after.keys()].sort()).toEqual([...without.keys()].sort());
        expect(specs(after, users)).toEqual(specs(without, users));
      });

    test('opens without a share for the users, and stands beside every weight', () => {
      let { world: now, original } = driver.start(world);
      for (const weight of [0, first, second]) {
        now = set(now, want(weight), original);
        expect(seenIn(now, original)).toEqual(want(weight));
        expect(planned(now, want(weight), original)).toEqual([]);
      }
    });

    test('closes when it is wanted no more, and the weight stands', () => {
      const { world: started, original } = driver.start(world);
      const now = set(set(started, want(first), original), want(first, false), original);

      expect(seenIn(now, original)).toEqual(want(first, false));
      expect(planned(now, want(first, false), original)).toEqual([]);
    });

    test('is closed by the way back, whoever holds the rollout, and by nobody after the point of no return', () => {
      const { world: started, original } = driver.start(world);
      for (const weight of [0, first]) {
        const open = set(started, want(weight), original);
        const taken = driverOf(
          { ...fixture, target },
          { ...guard, holder: { ...guard.holder, value: 'token-2' } },
        ).claim(open);
        const committed = unmark(open, marked, [guard.wayBack.key]);
        for (const requests of [
          router.planRollback(driver.read(open), target, guard, original),
          // Before the first weight they are for an entry that is still to come, where it comes with a weight.
          ...(weight === 0 ? [] : [router.planDeferredRollback(driver.read(open), target, guard)]),
        ]) {
          expect(requests.length).toBeGreaterThan(0);
          // One write for each object: no proxy sees the weights returned and the preview open in one route.
          expect(new Set(requests.map(({ ref }) => toCacheKey(ref))).size).toBe(requests.length);
          const home = sendAll(taken, requests, onWrite);
          expect(seenIn(home, original)).toEqual(want(0, false));
          expect(router.planRollback(driver.read(home), target, guard, original)).toEqual([]);
          for (const request of requests) expect(send(committed, request, onWrite)).toBeNull();
        }
      }
    });

    test('leaves the objects of the user as they were, open or closed', () => {
      const { world: started, original } = driver.start(world);
      const open = set(started, want(first), original);

      for (const now of [open, driver.back(open, original)]) {
        const restored = driver.restore(now, original);
        expect(specs(restored, users)).toEqual(specs(started, users));
        for (const ref of made) expect(restored.has(toCacheKey(ref))).toBe(false);
        expect(router.restore(driver.read(restored), target, original, guard)).toEqual([]);
      }
    });

    test('is taken for nothing of the user: neither for a rule that was added, nor for a route to release by', () => {
      const { world: started, original } = driver.start(world);
      const findings = (now: World): unknown => router.check(driver.read(now), target, original);
      const routes = (now: World): unknown =>
        router.candidates([...now.values()], { namespace: target.namespace, name: target.service ?? '' });

      for (const weight of [0, first]) {
        const [closed, open] = [false, true].map((isOpen) => set(started, want(weight, isOpen), original));
        if (closed === undefined || open === undefined) throw new Error('there are two');
        for (const now of [open, set(open, want(weight, false), original)]) {
          expect(findings(now)).toEqual(findings(closed));
          expect(routes(now)).toEqual(routes(closed));
        }
      }
    });

    test('whoever comes after a kill between any two writes finds the way back to the objects of the user', () => {
      const { world: started, original } = driver.start(world);
      const next = driverOf(
        { ...fixture, target, written: [...written, ...made] },
        { ...guard, holder: { ...guard.holder, value: 'token-2' } },
      );
      const steps = [want(0), want(first), want(second, false), want(0)];
      const left: World[] = [started];
      for (const step of steps)
        for (const request of planned(left.at(-1) ?? started, step, original))
          left.push(sendAll(left.at(-1) ?? started, [request], onWrite));

      for (const killed of left) {
        const home = next.back(next.claim(killed), original);
        expect(specs(next.restore(home, original), users)).toEqual(specs(started, users));
        expect(specs(next.restore(next.claim(killed), original), users)).toEqual(specs(started, users));
        for (const ref of made) expect(next.restore(home, original).has(toCacheKey(ref))).toBe(false);
      }
    });

    for (const [index, insert] of inserts.entries())
      test(`is closed and removed after foreign insertion ${index}, which stays`, () => {
        const { world: started, original } = driver.start(world);
        const inserted = (now: World): World =>
          written.reduce((all, ref) => write(all, ref, insert(objectAt(all, ref)), onWrite), now);
        const foreign = (now: World): unknown => users.map((ref) => fixture.foreign(objectAt(now, ref)));
        const [closed, open] = [false, true].map((isOpen) => inserted(set(started, want(first, isOpen), original)));
        if (closed === undefined || open === undefined) throw new Error('there are two');

        const home = driver.back(open, original);

        expect(seenIn(home, original)).toEqual(want(0, false));
        expect(foreign(driver.restore(home, original))).toEqual(foreign(driver.restore(closed, original)));
      });

    test('a run that lost the rollout opens nothing', () => {
      const { world: started, original } = driver.start(world);
      const entered = set(started, want(0, false), original);
      const taken = driverOf({ ...fixture, target }, { ...guard, holder: { ...guard.holder, value: 'token-2' } }).claim(
        entered,
      );

      for (const request of planned(entered, want(0), original)) {
        const after = send(taken, request, onWrite) ?? taken;
        expect(seenIn(after, original)).toEqual(want(0, false));
      }
    });
  });
};

/** Routes that know no headers are refused, and nothing more is asked of them. */
export const previewConformance = (fixture: RouterFixture): void => {
  const { router, target, world } = fixture;
  if (router.preview === undefined) return;
  const own = router.preview.ownPod ? OWN : null;
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  for (const cohort of COHORTS) {
    const asked = { ...target, preview: { cohort, own } };
    const seen = driverOf({ ...fixture, target: asked }, guard).read(world);
    if (router.check(seen, asked).every(({ severity }) => severity !== 'error'))
      for (const use of ['preview', 'match'] as const) conformanceFor(fixture, cohort, use);
    else
      test(`a preview by ${cohort.kind} is refused with the reason`, () => {
        const refused = router.check(seen, asked).filter(({ severity }) => severity === 'error');
        expect(refused.map(({ rule }) => rule)).toContain('preview-route-unsupported');
        expect(
          router.check(driverOf(fixture, guard).read(world), target).filter(({ severity }) => severity === 'error'),
        ).toEqual([]);
      });
  }
};
