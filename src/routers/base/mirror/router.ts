import { type Finding, finding } from '../../../findings/finding.ts';
import type { Operation } from '../../../kube/objects/json-patch.ts';
import { type KubeObject, type ObjectCache, type ObjectRef, refText } from '../../../kube/objects/objects.ts';
import type { TrafficRouter } from '../../../ports/traffic-router.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import { formatWeight } from '../../../util/format.ts';
import { type BasisPoints, ok } from '../../../util/units.ts';
import { existingRoutes } from '../kinds.ts';
import { joined, tokenTest, unchanged } from '../patches.ts';

/** A rule that leads to stable, and the copies of its requests that the canary gets. */
interface MirroredRule {
  /** null: it has no entry of ours. */
  readonly share: BasisPoints | null;
  /** JSON Patch tests that our entry has not moved. */
  readonly identity: readonly Operation[];
  /** Puts the entry there, or changes its share. */
  readonly put: (share: BasisPoints) => readonly Operation[];
  readonly remove: readonly Operation[];
}

/** How one route kind mirrors requests. Pure. */
export interface MirrorRules {
  /** Why mirroring is impossible; null if it is possible. */
  readonly cannot: (object: KubeObject, service: string) => string | null;
  readonly rules: (object: KubeObject, service: string, canaryService: string) => readonly MirroredRule[];
}

interface Route {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly rules: readonly MirroredRule[];
}

const refused = (ref: ObjectRef, why: string): Finding =>
  finding(
    'mirror-route-unsupported',
    refText(ref),
    `${refText(ref)} cannot mirror requests to the canary: ${why}`,
    'Leave `mirror` out.',
  );

/**
 * Adds mirroring to a router. Mirror entries are added at 0% from the start, so that any later run can find and disable
 * them.
 */
export const withMirror = (router: TrafficRouter, dialect: MirrorRules): TrafficRouter => {
  const routes = (cache: ObjectCache, target: Target): readonly Route[] => {
    const { service, canaryService } = target;
    if (target.mirrors !== true || service === null || canaryService === null) return [];
    return existingRoutes(cache, target).map((route) => ({
      ...route,
      rules: dialect.rules(route.object, service, canaryService),
    }));
  };
  const ended = (rules: readonly MirroredRule[], always: boolean): readonly Operation[] =>
    rules.flatMap((rule) =>
      rule.share === null || (rule.share === 0 && !always) ? [] : [...rule.identity, ...rule.put(0)],
    );
  return {
    ...router,
    abilities: { ...router.abilities, mirror: true },
    check: (cache, target, original) => [
      ...router.check(cache, target, original),
      ...(original !== undefined || target.mirrors !== true
        ? []
        : existingRoutes(cache, target).flatMap(({ ref, object }) => {
            const why = dialect.cannot(object, target.service ?? '');
            return why === null ? [] : [refused(ref, why)];
          })),
    ],
    current: (cache, target, original) => {
      const now = router.current(cache, target, original);
      const shares = routes(cache, target).flatMap(({ rules }) => rules.map(({ share }) => share ?? 0));
      return now.ok ? ok({ ...now.value, mirror: Math.max(0, ...shares) }) : now;
    },
    plan: (cache, target, want, guard, original) => {
      const weights = router.plan(cache, target, { ...want, mirror: 0 }, guard, original);
      if (!weights.ok) return weights;
      return ok(
        routes(cache, target).reduce((all, { ref, object, rules }) => {
          const changed = rules.flatMap((rule) => (rule.share === want.mirror ? [] : rule.put(want.mirror)));
          return joined(all, ref, [...unchanged(object), tokenTest(ref, guard.holder)], changed);
        }, weights.value),
      );
    },
    wayBack: (cache, target, guard, original) =>
      routes(cache, target).reduce(
        (all, { ref, rules }) => joined(all, ref, [tokenTest(ref, guard.wayBack)], ended(rules, false)),
        router.wayBack(cache, target, guard, original),
      ),
    returns: (cache, target, guard) =>
      routes(cache, target).reduce(
        (all, { ref, rules }) => joined(all, ref, [tokenTest(ref, guard.wayBack)], ended(rules, true)),
        router.returns(cache, target, guard),
      ),
    restore: (cache, target, original, guard) =>
      routes(cache, target).reduce(
        (all, { ref, rules }) => {
          const removed = rules.flatMap((rule) => (rule.share === null ? [] : [...rule.identity, ...rule.remove]));
          return joined(all, ref, [tokenTest(ref, guard.holder)], removed);
        },
        router.restore(cache, target, original, guard),
      ),
    verify: (cache, target, want, original) => {
      const other = routes(cache, target).find(({ rules }) => rules.some(({ share }) => (share ?? 0) !== want.mirror));
      return other === undefined
        ? router.verify(cache, target, { ...want, mirror: 0 }, original)
        : { kind: 'pending', waitingFor: `${refText(other.ref)} to mirror ${formatWeight(want.mirror)} of requests` };
    },
  };
};
