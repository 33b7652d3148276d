import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../src/base/kube/fencing-tokens.ts';
import {
  buildFindingMatcher,
  createRouterDriver,
  type ExpectedRouteFinding,
  type RouterFixture,
} from './router-fixture.ts';
import type { ClusterSnapshot } from './world.ts';

/**
 * A route setting that users may have made while stable was the only backend. Adding the canary backend must not change
 * its effect.
 */
export type BackendSetting =
  | 'authentication'
  | 'rewrites'
  | 'stickiness'
  | 'health checks'
  | 'TLS to the pods'
  | 'timeouts and buffers'
  | 'retries'
  | 'rate limits'
  | 'choice of a pod';

/**
 * Describes the effect of adding the canary backend on one setting. `source` cites the file and version, or the page,
 * that shows it.
 */
export type SecondBackendEffect =
  /** The router lacks the setting, or the setting does not depend on the number or names of the backends. */
  | { readonly how: 'not touched'; readonly source: string }
  /**
   * The setting is per backend. The canary gets stable's value, and stable keeps it. `read` returns it for the named
   * Service.
   */
  | {
      readonly how: 'with each backend';
      readonly source: string;
      readonly world: ClusterSnapshot;
      readonly read: (world: ClusterSnapshot, service: string) => unknown;
    }
  /**
   * The setting would change for stable's users or be missing on the canary, so the route is rejected before the first
   * write.
   */
  | ({ readonly how: 'refused'; readonly source: string; readonly world: ClusterSnapshot } & ExpectedRouteFinding)
  /** Users will notice an unavoidable change, so the pre-flight check warns about it. */
  | ({ readonly how: 'warned of'; readonly source: string; readonly world: ClusterSnapshot } & ExpectedRouteFinding);

export type SecondBackendEffects = Readonly<Record<BackendSetting, SecondBackendEffect>>;

/** Defines tests that adding the canary backend does not change how stable is served. */
export const defineSecondBackendTests = (fixture: RouterFixture): void => {
  const { oneBackend } = fixture;
  // Vitest fails a `describe` block that has no tests.
  if (oneBackend !== undefined && Object.values(oneBackend).some(({ how }) => how !== 'not touched'))
    describe('adding the canary as a second backend', () => defineBackendSettingTests(fixture, oneBackend));
};

const defineBackendSettingTests = (fixture: RouterFixture, settings: SecondBackendEffects): void => {
  const { router, target, weights } = fixture;
  const { service, canaryService } = target;
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = createRouterDriver(fixture, guard);
  const listFindings = (world: ClusterSnapshot, severity: 'error' | 'warning') =>
    router.check(driver.read(world), target).filter((finding) => finding.severity === severity);

  for (const [setting, effect] of Object.entries(settings)) {
    if (effect.how === 'refused')
      test(`rejects a route whose ${setting} would change with a second backend`, () => {
        expect(listFindings(effect.world, 'error')).toContainEqual(buildFindingMatcher(effect));
      });
    if (effect.how === 'warned of')
      test(`warns that a second backend changes the route's ${setting}`, () => {
        expect(listFindings(effect.world, 'error')).toEqual([]);
        expect(listFindings(effect.world, 'warning')).toContainEqual(buildFindingMatcher(effect));
      });
    if (effect.how === 'with each backend')
      test(`copies stable's ${setting} to the canary at every weight, and leaves stable's unchanged`, () => {
        const { world: started, original } = driver.start(effect.world);
        const before = effect.read(started, service ?? '');

        expect(listFindings(effect.world, 'error')).toEqual([]);
        expect(before ?? null).not.toBeNull();
        for (const weight of weights) {
          const snapshot = driver.set(started, weight, original);
          expect(effect.read(snapshot, service ?? '')).toEqual(before);
          expect(effect.read(snapshot, canaryService ?? '')).toEqual(before);
        }
      });
  }
};
