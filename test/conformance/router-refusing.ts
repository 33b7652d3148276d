import { describe, expect, test } from 'vitest';
import { guardOf } from '../../src/kube/objects/fencing-tokens.ts';
import type { TrafficRouter } from '../../src/ports/traffic-router.ts';
import { weightOnly } from '../../src/rollout/model/traffic.ts';
import { driverOf, type RouterFixture } from './router-fixture.ts';

/** What a router has to refuse before the first write, and what it says that it cannot do. */
export const refusingConformance = (fixture: RouterFixture): void => {
  const { router, target, world, weights } = fixture;
  const guard = guardOf(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = driverOf(fixture, guard);
  const [first = 0] = weights;

  describe('refusing', () => {
    test.each(fixture.broken)('$name is $code', ({ world: broken, code, message }) => {
      const errors = router.check(driver.read(broken), target).filter(({ severity }) => severity === 'error');

      expect(errors.map((finding) => finding.code)).toContain(code);
      expect(errors.map((finding) => finding.message).join('\n')).toMatch(message);
    });

    test.each(fixture.broken)('$name never makes a method throw', ({ world: broken }) => {
      const seen = driver.read(broken);
      const original = router.original(seen, target);

      expect(() => {
        router.current(seen, target, original);
        router.plan(seen, target, weightOnly(first), guard, original);
        router.wayBack(seen, target, guard, original);
        router.returns(seen, target, guard);
        router.restore(seen, target, original, guard);
        router.verify(seen, target, weightOnly(first), original);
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

      const result = router.plan(driver.read(now), target, weightOnly(10_000), guard, original);

      expect(result.ok).toBe(router.abilities.allTraffic);
    });
  });
};
