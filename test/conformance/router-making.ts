import { describe, expect, test } from 'vitest';
import { guardOf, markOn } from '../../src/kube/objects/fencing-tokens.ts';
import { MANAGED_BY, MANAGER } from '../../src/kube/objects/managed.ts';
import { type ObjectRef, type Request, refKey } from '../../src/kube/objects/objects.ts';
import { checkedWrite, driverOf, type RouterFixture, unmark } from './router-fixture.ts';
import { objectAt, send, sendAll, type World, without, write } from './world.ts';

/** What is asked beside the rest of a router that makes the objects which hold its weights. */
export const makingConformance = (fixture: RouterFixture, kept: readonly ObjectRef[]): void => {
  const { router, target, written, world, weights } = fixture;
  const onWrite = checkedWrite(fixture);
  const guard = guardOf(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = driverOf(fixture, guard);
  const [first = 0] = weights;
  const creations = (requests: readonly Request[]) => requests.filter(({ verb }) => verb === 'create');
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
          expect(object.metadata.labels?.[MANAGED_BY]).toBe(MANAGER);
          expect(markOn(object, guard.holder)).toBe(guard.holder.value);
          expect(markOn(object, guard.wayBack)).toBe(guard.wayBack.value);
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
      for (const ref of written) expect(markOn(objectAt(again, ref), guard.wayBack)).toBeNull();
      for (const request of router.returns(driver.read(again), target, guard))
        expect(send(again, request, onWrite)).toBeNull();
    });

    test("somebody else's object of that name is neither changed nor deleted", () => {
      const { world: started, original } = driver.start(world);
      const now = strange(driver.set(started, first, original));
      const seen = driver.read(now);

      expect(router.wayBack(seen, target, guard, original)).toEqual([]);
      expect(router.returns(seen, target, guard)).toEqual([]);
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
      for (const ref of written) expect(restored.has(refKey(ref))).toBe(false);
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
