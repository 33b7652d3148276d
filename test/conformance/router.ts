import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { RuleId } from '../../src/findings/catalog/index.ts';
import { createFencingGuard, readFencingToken } from '../../src/kube/objects/fencing-tokens.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../src/kube/objects/managed.ts';
import { type ObjectRef, toCacheKey, type WriteRequest } from '../../src/kube/objects/objects.ts';
import type { ReasonCode } from '../../src/model/reason.ts';
import { toWeightOnlyTraffic } from '../../src/model/traffic.ts';
import type { TrafficRouter } from '../../src/ports/traffic-router.ts';
import { asArray, asRecord } from '../../src/util/shape.ts';
import type { BasisPoints, Json } from '../../src/util/units.ts';
import { patched } from '../fakes/json-patch.ts';
import { cases } from '../many.ts';
import { checkedWrite, driverOf, findingOf, type RouterFixture, specs, unmark } from './router-fixture.ts';
import { mirrorConformance } from './router-mirror.ts';
import { oneBackendConformance } from './router-one-backend.ts';
import { previewConformance } from './router-preview.ts';
import { stickyConformance } from './router-sticky.ts';
import { objectAt, operationsOf, send, sendAll, type World, without, write } from './world.ts';

/** What is asked beside the rest of a router that makes the objects which hold its weights. */
const makingConformance = (fixture: RouterFixture, kept: readonly ObjectRef[]): void => {
  const { router, target, written, world, weights } = fixture;
  const onWrite = checkedWrite(fixture);
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = driverOf(fixture, guard);
  const [first = 0] = weights;
  const creations = (requests: readonly WriteRequest[]) => requests.filter(({ verb }) => verb === 'create');
  /** A namesake that somebody else made. */
  const strange = (now: World): World =>
    unmark(
      written.reduce((all, ref) => {
        const object = objectAt(all, ref);
        const labels = { app: 'other' };
        return write(all, ref, { ...object, metadata: { ...object.metadata, labels } });
      }, now),
      written,
      [guard.holder.key, guard.wayBack.key],
    );

  describe('making objects', () => {
    test('names them before they are there, in what it reads too', () => {
      expect(router.creates?.(target)).toEqual(written);
      for (const ref of written) expect(router.reads(target)).toContainEqual(ref);
    });

    test('makes them with both marks and the label of what is managed, and without traffic', () => {
      const { world: now, original } = driver.start(world);

      for (const weight of [0, first]) {
        const created = creations(driver.planned(now, weight, original));
        expect(created.map(({ ref }) => ref)).toEqual(written);
        for (const request of created) {
          const after = send(now, request, onWrite) ?? now;
          const object = objectAt(after, request.ref);
          expect(object.metadata.labels?.[MANAGED_BY_LABEL]).toBe(MANAGED_BY_VALUE);
          expect(readFencingToken(object, guard.holder)).toBe(guard.holder.value);
          expect(readFencingToken(object, guard.wayBack)).toBe(guard.wayBack.value);
          expect(fixture.splits(after).every(({ canary }) => canary === 0)).toBe(true);
        }
      }
    });

    test('a creation that comes twice is refused, and its first answer stands', () => {
      const { world: started, original } = driver.start(world);
      const created = creations(driver.planned(started, 0, original));
      const now = sendAll(started, created, onWrite);

      for (const request of created) expect(send(now, request, onWrite)).toBeNull();
      expect(driver.planned(now, 0, original)).toEqual([]);
    });

    test('one that was removed after the point of no return comes back without a way back', () => {
      const { world: started, original } = driver.start(world);
      const committed = unmark(driver.set(started, first, original), [...kept, ...written], [guard.wayBack.key]);

      const again = driver.set(without(committed, written), first, original);

      expect(driver.share(again, original)).toBe(first);
      for (const ref of written) expect(readFencingToken(objectAt(again, ref), guard.wayBack)).toBeNull();
      for (const request of router.planDeferredRollback(driver.read(again), target, guard))
        expect(send(again, request, onWrite)).toBeNull();
    });

    test("somebody else's object of that name is neither changed nor deleted", () => {
      const { world: started, original } = driver.start(world);
      const now = strange(driver.set(started, first, original));
      const seen = driver.read(now);

      expect(router.planRollback(seen, target, guard, original)).toEqual([]);
      expect(router.planDeferredRollback(seen, target, guard)).toEqual([]);
      expect(router.restore(seen, target, original, guard)).toEqual([]);
      for (const request of driver.planned(now, 0, original)) expect(send(now, request, onWrite)).toBeNull();
    });

    test('a deletion is refused when the object was changed since it was read', () => {
      const { world: started, original } = driver.start(world);
      const now = driver.set(started, first, original);
      const requests = router.restore(driver.read(now), target, original, guard);
      const moved = driver.back(now, original);

      expect(requests.map(({ verb }) => verb)).toEqual(written.map(() => 'delete'));
      for (const request of requests) expect(send(moved, request, onWrite)).toBeNull();
      const restored = driver.restore(moved, original);
      for (const ref of written) expect(restored.has(toCacheKey(ref))).toBe(false);
    });

    test('weight 0 can be had whatever became of the user objects', () => {
      const { world: started, original } = driver.start(world);
      const now = without(driver.set(started, first, original), kept);

      expect(router.current(driver.read(now), target, original).ok).toBe(false);
      expect(
        router.plan(driver.read(now), target, { canary: first, cohort: null, mirror: 0 }, guard, original).ok,
      ).toBe(false);
      for (const home of [driver.set(now, 0, original), driver.back(now, original)])
        for (const { canary } of fixture.splits(home)) expect(canary).toBe(0);
    });
  });
};

/** Reason codes are public: the catalog must not change them. */
const CODES: Partial<Record<RuleId, ReasonCode>> = {
  'route-missing': 'route-not-found',
  'route-no-stable-backend': 'route-not-found',
  'route-delegates': 'route-not-found',
  'route-not-accepted': 'route-not-accepted',
  'route-owned-by-controller': 'owned-by-controller',
  'replicas-stable-missing': 'deployment-not-found',
  'replicas-stable-empty': 'stable-not-healthy',
};

/** What a router has to refuse before the first write, and what it says that it cannot do. */
const refusingConformance = (fixture: RouterFixture): void => {
  const { router, target, world, weights } = fixture;
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = driverOf(fixture, guard);
  const [first = 0] = weights;

  describe('refusing', () => {
    test.each(fixture.broken)('$name is refused by $rule', ({ world: broken, ...expected }) => {
      const errors = router.check(driver.read(broken), target).filter(({ severity }) => severity === 'error');

      expect(errors).toContainEqual(findingOf(expected));
      expect(errors.find(({ rule }) => rule === expected.rule)?.code).toBe(CODES[expected.rule] ?? 'route-unsupported');
    });

    test.each(fixture.broken)('$name never makes a method throw', ({ world: broken }) => {
      const seen = driver.read(broken);
      const original = router.original(seen, target);

      expect(() => {
        router.current(seen, target, original);
        router.plan(seen, target, toWeightOnlyTraffic(first), guard, original);
        router.planRollback(seen, target, guard, original);
        router.planDeferredRollback(seen, target, guard);
        router.restore(seen, target, original, guard);
        router.verify(seen, target, toWeightOnlyTraffic(first), original);
        router.fields(seen, target);
        router.settleMs?.(seen, target);
      }).not.toThrow();
    });

    test('a header, a cookie or a mirror that the router cannot do is a problem, not a silence', () => {
      const { world: now, original } = driver.start(world);
      const plan = (want: Parameters<TrafficRouter['plan']>[2]) =>
        router.plan(driver.read(now), target, want, guard, original).ok;
      const { header, cookie, mirror } = router.abilities;

      expect(plan({ canary: first, cohort: { kind: 'header', name: 'x-canary', value: '1' }, mirror: 0 })).toBe(header);
      expect(plan({ canary: first, cohort: { kind: 'cookie', name: 'canary', value: '1' }, mirror: 0 })).toBe(cookie);
      expect(plan({ canary: first, cohort: null, mirror: 1000 })).toBe(mirror);
    });

    test('all traffic on the canary is possible exactly when the router says so', () => {
      const { world: now, original } = driver.start(world);

      const result = router.plan(driver.read(now), target, toWeightOnlyTraffic(10_000), guard, original);

      expect(result.ok).toBe(router.abilities.allTraffic);
    });
  });
};

/** Where a random test fails, its seed is in the message: the runs are the same each time. */
const RUNS = { seed: 20_261_121, numRuns: cases(25, 150) };

/** The same patch with texts in place of the numbers that it writes, also of those in the text of an annotation. */
const spoilt = (body: unknown): readonly unknown[] =>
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

/** The suite that every router must pass; what is special about one has tests of its own. */
export const routerConformance = (fixture: RouterFixture): void => {
  const { router, target, written, kept, world, weights, refuse } = fixture;
  const onWrite = checkedWrite(fixture);
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = driverOf(fixture, guard);
  const [first = 0, second = 0] = weights;
  const last = weights.at(-1) ?? 0;
  const expectNeverEmpty = (now: World): void => {
    for (const { stable, canary } of fixture.splits(now)) expect(stable + canary).toBeGreaterThan(0);
  };
  const foreign = (now: World): unknown => (kept ?? written).map((ref) => fixture.foreign(objectAt(now, ref)));

  describe(`router ${fixture.title}`, () => {
    previewConformance(fixture);
    mirrorConformance(fixture);
    stickyConformance(fixture);

    describe('setting a weight', () => {
      test('finds nothing wrong with a valid world', () => {
        expect(router.check(driver.read(world), target).filter(({ severity }) => severity === 'error')).toEqual([]);
        expect(driver.share(world, router.original(driver.read(world), target))).toBe(0);
      });

      test('a weight that is no number would be found in each object that it writes', () => {
        const { world: now, original } = driver.enter(world);

        for (const { ref, body } of driver.planned(now, last, original)) {
          expect(fixture.faults(objectAt(now, ref))).toEqual([]);
          expect(fixture.faults(patched(objectAt(now, ref), spoilt(body)))).not.toEqual([]);
        }
      });

      test('reads back every weight that it has set, split natively as asked', () => {
        let { world: now, original } = driver.start(world);
        for (const weight of [...weights, first]) {
          now = driver.set(now, weight, original);
          expect(driver.share(now, original)).toBe(weight);
          for (const { stable, canary } of fixture.splits(now))
            if (stable + canary > 0) expect(Math.floor((canary * 10_000) / (canary + stable))).toBe(weight);
          expectNeverEmpty(now);
        }
      });

      test('writes nothing when it is so already', () => {
        const { world: now, original } = driver.start(world);

        for (const weight of [0, ...weights]) {
          const once = driver.set(now, weight, original);
          expect(driver.planned(once, weight, original)).toEqual([]);
        }
      });

      test('sends one patch per object, with both weights in it', () => {
        const { world: now, original } = driver.enter(world);

        const requests = driver.planned(now, last, original);

        expect(requests.length).toBeGreaterThan(0);
        expect(new Set(requests.map(({ ref }) => ref.name)).size).toBe(requests.length);
      });

      test('leaves everything foreign, and its order, as it was', () => {
        let { world: now, original } = driver.start(world);
        const before = foreign(now);

        for (const weight of weights) {
          now = driver.set(now, weight, original);
          expect(foreign(now)).toEqual(before);
        }
        now = driver.back(now, original);
        expect(foreign(now)).toEqual(before);
        expect(foreign(driver.restore(now, original))).toEqual(before);
      });

      test('touches only the fields that it declares', () => {
        const declared = Object.keys(router.fields(driver.read(world), target));

        expect(declared).toHaveLength(written.length);
      });

      test('reports a reverted entry, and can set it again', () => {
        const { world: now, original } = driver.start(world);
        let reverted = driver.set(now, first, original);
        if (kept !== undefined) reverted = without(reverted, written);
        else
          for (const ref of written)
            reverted = write(reverted, ref, fixture.revert(objectAt(reverted, ref), objectAt(now, ref)), onWrite);

        expect(driver.share(reverted, original)).not.toBe(first);
        expect(driver.share(driver.set(reverted, first, original), original)).toBe(first);
      });
    });

    describe('fencing', () => {
      test('a forward patch is refused after another run has taken the rollout over', () => {
        const { world: now, original } = driver.enter(world);
        const taken = driverOf(fixture, { ...guard, holder: { ...guard.holder, value: 'token-2' } }).claim(now);

        for (const request of driver.planned(now, first, original)) expect(send(taken, request, onWrite)).toBeNull();
      });

      test('restoring is refused after another run has taken the rollout over', () => {
        const { world: started, original } = driver.start(world);
        const now = driver.set(started, first, original);
        const taken = driverOf(fixture, { ...guard, holder: { ...guard.holder, value: 'token-2' } }).claim(now);

        const requests = router.restore(driver.read(now), target, original, guard);

        expect(requests.length > 0).toBe(fixture.restores);
        for (const request of requests) expect(send(taken, request, onWrite)).toBeNull();
      });

      test('the way back works after another run has taken the rollout over', () => {
        const { world: started, original } = driver.start(world);
        const now = driver.set(started, first, original);
        const taken = driverOf(fixture, { ...guard, holder: { ...guard.holder, value: 'token-2' } }).claim(now);

        const home = sendAll(taken, router.planRollback(driver.read(now), target, guard, original), onWrite);

        expect(driver.share(home, original)).toBe(0);
      });

      test('the way back is refused when its mark is gone', () => {
        const { world: started, original } = driver.start(world);
        const now = driver.set(started, first, original);
        const requests = router.planRollback(driver.read(now), target, guard, original);
        const committed = unmark(now, written, [guard.wayBack.key]);

        expect(requests.length).toBeGreaterThan(0);
        for (const request of requests) expect(send(committed, request, onWrite)).toBeNull();
      });

      test('every patch tests a mark, and only the way back does without the identity of what was read', () => {
        const { world: started, original } = driver.start(world);
        const now = driver.set(started, first, original);
        const tests = (request: WriteRequest) =>
          operationsOf(request).flatMap(({ op, path }) => (op === 'test' ? [path.replaceAll('~1', '/')] : []));

        for (const request of driver.planned(now, second, original)) {
          expect(tests(request)).toContain('/metadata/uid');
          expect(tests(request).some((path) => path.endsWith(guard.holder.key))).toBe(true);
          expect(tests(request).includes('/metadata/generation')).toBe(fixture.testsGeneration);
        }
        for (const request of router.planRollback(driver.read(now), target, guard, original)) {
          expect(tests(request)).not.toContain('/metadata/generation');
          expect(tests(request).some((path) => path.endsWith(guard.wayBack.key))).toBe(true);
          expect(tests(request).some((path) => path.endsWith(guard.holder.key))).toBe(false);
        }
      });

      if (fixture.testsGeneration || kept !== undefined)
        test('a patch from an old read is refused, and one from a fresh read works', () => {
          const { world: now, original } = driver.enter(world);
          const stale = driver.planned(now, first, original);
          const moved = driver.set(now, second, original);

          for (const request of stale) expect(send(moved, request, onWrite)).toBeNull();
          expect(driver.share(driver.set(moved, first, original), original)).toBe(first);
        });
    });

    describe('the way back', () => {
      test('returns all traffic from every weight, and writes nothing when it is there', () => {
        const { world: now, original } = driver.start(world);

        for (const weight of [0, ...weights]) {
          const home = driver.back(driver.set(now, weight, original), original);
          expect(driver.share(home, original)).toBe(0);
          expectNeverEmpty(home);
          expect(router.planRollback(driver.read(home), target, guard, original)).toEqual([]);
        }
      });

      test('has nothing to do before the first weight', () => {
        const { world: now, original } = driver.start(world);

        expect(router.planRollback(driver.read(now), target, guard, original)).toEqual([]);
      });

      test(`${fixture.wholeText === true ? 'made again, ' : ''}undoes a forward write that lands after it was made`, () => {
        const { world: now, original } = driver.start(world);
        const low = driver.set(now, first, original);
        const requests = router.planRollback(driver.read(low), target, guard, original);
        const high = driver.set(low, second, original);

        if (fixture.wholeText === true) for (const request of requests) expect(send(high, request, onWrite)).toBeNull();
        const home = fixture.wholeText === true ? driver.back(high, original) : sendAll(high, requests, onWrite);

        expect(driver.share(home, original)).toBe(0);
        expectNeverEmpty(home);
      });

      for (const [index, insert] of fixture.inserts.entries())
        test(`made before foreign insertion ${index} works or is refused, and made after it works`, () => {
          const { world: started, original } = driver.start(world);
          const now = driver.set(started, first, original);
          const early = router.planRollback(driver.read(now), target, guard, original);
          const moved = written.reduce((all, ref) => write(all, ref, insert(objectAt(all, ref)), onWrite), now);
          const before = foreign(moved);

          for (const request of early) expect(foreign(send(moved, request, onWrite) ?? moved)).toEqual(before);
          const home = driver.back(moved, original);

          expect(driver.share(home, original)).toBe(0);
          expect(foreign(home)).toEqual(before);
          expect(foreign(driver.restore(moved, original))).toEqual(before);
        });
    });

    describe('the way back for somebody else', () => {
      // Where weight 0 takes the entry out, there is none to return from before the first weight, nor after a return.
      const { zeroWeightEntry, unit } = router.abilities;
      const keepsEntry = zeroWeightEntry || unit === 'pods' || target.selectors !== undefined;
      const entered = keepsEntry ? 0 : first;

      test('made at the first entry, returns all traffic from every weight, and works again or is refused', () => {
        const { world: started, original } = driver.start(world);
        const now = driver.set(started, entered, original);
        const requests = router.planDeferredRollback(driver.read(now), target, guard);

        expect(requests.map(({ ref }) => ref.name)).toEqual(written.map(({ name }) => name));
        for (const weight of [entered, ...weights]) {
          const home = sendAll(driver.set(now, weight, original), requests, onWrite);
          expect(driver.share(home, original)).toBe(0);
          expectNeverEmpty(home);
          expect(foreign(home)).toEqual(foreign(now));
          if (keepsEntry) expect(specs(sendAll(home, requests, onWrite), written)).toEqual(specs(home, written));
          else for (const request of requests) expect(send(home, request, onWrite)).toBeNull();
        }
      });

      test('tests the way-back mark, and no other', () => {
        const { world: started, original } = driver.start(world);
        const now = driver.set(started, first, original);
        const taken = driverOf(fixture, { ...guard, holder: { ...guard.holder, value: 'token-2' } }).claim(now);

        for (const request of router.planDeferredRollback(driver.read(now), target, guard)) {
          expect(send(unmark(now, written, [guard.wayBack.key]), request, onWrite)).toBeNull();
          sendAll(taken, [request], onWrite);
        }
      });
    });

    describe('restoring', () => {
      test('gives back the spec that was found, absent fields absent', () => {
        const { world: now, original } = driver.start(world);

        for (const weight of [0, ...weights]) {
          const restored = driver.restore(driver.set(now, weight, original), original);
          if (fixture.restores) expect(specs(restored, written)).toEqual(specs(world, written));
          expect(router.restore(driver.read(restored), target, original, guard)).toEqual([]);
        }
      });

      test('has nothing to do before the first write', () => {
        const { world: now, original } = driver.start(world);

        expect(router.restore(driver.read(now), target, original, guard)).toEqual([]);
      });

      test('the original survives the journey through the state', () => {
        const { world: now, original } = driver.start(world);
        const saved: Json = JSON.parse(JSON.stringify(original));

        const restored = driver.restore(driver.set(now, last, saved), saved);

        if (fixture.restores) expect(specs(restored, written)).toEqual(specs(world, written));
        expect(driver.share(driver.set(now, last, saved), saved)).toBe(last);
      });

      test.each([
        ['null', null],
        ['a text', 'x'],
        ['a list', [1, 2]],
        ['an object of something else', { a: { b: [null, { index: 'x' }] } }],
      ])('a state that holds %s in place of the original breaks nothing', (_name, broken) => {
        const { world: started, original } = driver.start(world);
        const now = driver.set(started, first, original);

        const home = driver.back(now, broken);

        expect(driver.share(home, original)).toBe(0);
        expect(() => router.plan(driver.read(now), target, toWeightOnlyTraffic(second), guard, broken)).not.toThrow();
        expectNeverEmpty(driver.restore(home, broken));
      });

      test('any valid world, any weights, then restored: the spec that was found', () => {
        fc.assert(
          fc.property(
            fixture.worlds,
            fc.array(fc.constantFrom(0, ...weights), { minLength: 1, maxLength: 6 }),
            fc.boolean(),
            (random, sequence, viaWayBack) => {
              const { world: started, original } = driver.start(random);
              let now = started;
              for (const weight of sequence) {
                now = driver.set(now, weight, original);
                expect(driver.share(now, original)).toBe(weight);
                expectNeverEmpty(now);
                expect(foreign(now)).toEqual(foreign(started));
              }
              if (viaWayBack) now = driver.back(now, original);
              const restored = driver.restore(now, original);
              if (fixture.restores) expect(specs(restored, written)).toEqual(specs(random, written));
              expect(foreign(restored)).toEqual(foreign(started));
            },
          ),
          RUNS,
        );
      });
    });

    describe('verifying', () => {
      const status = (now: World, weight: BasisPoints, original: Json) =>
        router.verify(driver.read(now), target, toWeightOnlyTraffic(weight), original);

      test('is pending until the weight is written', () => {
        const { world: now, original } = driver.start(world);

        expect(status(now, first, original)).toMatchObject({ kind: 'pending' });
      });

      test('is pending before the status of the controller has moved, and reaches the declared rung after', () => {
        const { world: now, original } = driver.start(world);
        const set = driver.set(now, first, original);

        if (router.abilities.rung !== 'V0') expect(status(set, first, original).kind).toBe('pending');
        expect(status(fixture.settle(set), first, original)).toEqual({ kind: 'reached', rung: router.abilities.rung });
      });

      test('is reached for no traffic at all after the way back', () => {
        const { world: now, original } = driver.start(world);
        const home = fixture.settle(driver.back(driver.set(now, first, original), original));

        expect(status(home, 0, original)).toEqual({ kind: 'reached', rung: router.abilities.rung });
      });

      if (refuse !== null)
        test('says when the controller refuses the route', () => {
          const { world: now, original } = driver.start(world);
          const refused = refuse.world(fixture.settle(driver.set(now, first, original)));

          expect(status(refused, first, original)).toMatchObject({ kind: 'refused', code: refuse.code });
        });
    });

    if (kept !== undefined) makingConformance(fixture, kept);
    oneBackendConformance(fixture);

    refusingConformance(fixture);
  });
};
