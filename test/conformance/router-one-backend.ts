import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../src/kube/objects/fencing-tokens.ts';
import { driverOf, type Expected, findingOf, type RouterFixture } from './router-fixture.ts';
import type { World } from './world.ts';

/** What users may have set while their Service was the only backend, and what a second one must not change for them. */
export type Setting =
  | 'authentication'
  | 'rewrites'
  | 'stickiness'
  | 'health checks'
  | 'TLS to the pods'
  | 'timeouts and buffers'
  | 'retries'
  | 'rate limits'
  | 'choice of a pod';

/** How the setting fares once the canary has its entry. `source`: the file and version, or the page, that says so. */
export type Fares =
  /** The router has none, or holds it where neither the number of backends nor their names count. */
  | { readonly how: 'not touched'; readonly source: string }
  /** It lies with each backend: the canary gets stable's, and stable keeps it. `read`: of the Service, by its name. */
  | {
      readonly how: 'with each backend';
      readonly source: string;
      readonly world: World;
      readonly read: (world: World, service: string) => unknown;
    }
  /** It would change for users on stable, or be missing for the canary: refused before the first write. */
  | ({ readonly how: 'refused'; readonly source: string; readonly world: World } & Expected)
  /** Users notice something that cannot be avoided, and are told before. */
  | ({ readonly how: 'warned of'; readonly source: string; readonly world: World } & Expected);

export type OneBackend = Readonly<Record<Setting, Fares>>;

/** Adding a second backend must not change how the first is served. */
export const oneBackendConformance = (fixture: RouterFixture): void => {
  const { oneBackend } = fixture;
  // A suite without a test fails.
  if (oneBackend !== undefined && Object.values(oneBackend).some(({ how }) => how !== 'not touched'))
    describe('a second backend', () => settle(fixture, oneBackend));
};

const settle = (fixture: RouterFixture, settings: OneBackend): void => {
  const { router, target, weights } = fixture;
  const { service, canaryService } = target;
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = driverOf(fixture, guard);
  const found = (world: World, severity: 'error' | 'warning') =>
    router.check(driver.read(world), target).filter((finding) => finding.severity === severity);

  for (const [setting, fares] of Object.entries(settings)) {
    if (fares.how === 'refused')
      test(`${setting} that a second backend would change are refused`, () => {
        expect(found(fares.world, 'error')).toContainEqual(findingOf(fares));
      });
    if (fares.how === 'warned of')
      test(`${setting} that a second backend changes are told before`, () => {
        expect(found(fares.world, 'error')).toEqual([]);
        expect(found(fares.world, 'warning')).toContainEqual(findingOf(fares));
      });
    if (fares.how === 'with each backend')
      test(`${setting} of stable are the canary's too, at every weight, and stay as they were`, () => {
        const { world: started, original } = driver.start(fares.world);
        const before = fares.read(started, service ?? '');

        expect(found(fares.world, 'error')).toEqual([]);
        expect(before ?? null).not.toBeNull();
        for (const weight of weights) {
          const now = driver.set(started, weight, original);
          expect(fares.read(now, service ?? '')).toEqual(before);
          expect(fares.read(now, canaryService ?? '')).toEqual(before);
        }
      });
  }
};
