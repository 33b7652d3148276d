import { type FencingGuard, readFencingToken } from '../../../base/kube/fencing-tokens.ts';
import type { ObjectCache, WriteRequest } from '../../../base/kube/objects.ts';
import { toCacheKey } from '../../../base/kube/refs.ts';
import type { Rollout, WriteIntent } from '../../../base/model/rollout.ts';
import type { Traffic } from '../../../base/model/traffic.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import type { Result } from '../../../base/util/units.ts';
import { formatRouteChangedMessage } from '../machine/failure.ts';
import { findWhoChangedRoute } from './changed-by.ts';
import type { ReconcileContext } from './context.ts';

/**
 * The traffic splits that this run may have left in the route: the last one that it set, and any sent since without a
 * response. Null until this run has set a split, because until then the route may be as an earlier run or its watchdog
 * left it.
 */
export type WrittenSplits = readonly Traffic[] | null;

/** Adds a traffic split when its write is sent, because it may be in the route from that moment on. */
export const recordSentTrafficSplit = (writtenSplits: WrittenSplits, intent: WriteIntent): WrittenSplits =>
  writtenSplits === null || intent.kind !== 'traffic' ? writtenSplits : [...writtenSplits, intent.desired];

export const recordWrittenTrafficSplit = (writtenSplits: WrittenSplits, intent: WriteIntent): WrittenSplits =>
  intent.kind === 'traffic' ? [intent.desired] : writtenSplits;

/**
 * True if a write must first check that no other client has changed the route. That applies to weight changes before
 * stable is updated, except in a rollback. `route: replicas` is exempt, because its split depends on stable's pod
 * count, which other clients may change.
 */
const shouldCheckRouteForExternalChange = ({ phase, promotion, plan }: Rollout, intent: WriteIntent): boolean =>
  intent.kind === 'traffic' &&
  !isWithdrawingCanary({ phase }) &&
  promotion.committedAt === null &&
  plan.capabilities.splitUnit === 'requests';

const listRequestObjectKeys = (planned: Result<readonly WriteRequest[], string>): readonly string[] | null =>
  planned.ok ? planned.value.map(({ ref }) => toCacheKey(ref)) : null;

/**
 * True if another run has marked the object as its own, which means that this run has lost the lock. The other run's
 * weights are then not reported as an outside change. This run cannot overwrite them, because each of its patches tests
 * that mark.
 */
const isClaimedByAnotherRun = (cache: ObjectCache, key: string, { holder }: FencingGuard): boolean => {
  const object = cache.objects.get(key) ?? null;
  const token = object === null ? null : readFencingToken(object, holder);
  return token !== null && token !== holder.value;
};

/**
 * Returns a message if another client changed the rollout's entries in a route, and the `plannedWrites` requests would
 * overwrite that change. Returns null otherwise.
 *
 * The check runs before the write, because polls are seconds apart and could miss the change. Each object is checked
 * separately, because an earlier write to several may have stopped halfway.
 */
export const findForeignRouteChange = (
  { router, guard }: Pick<ReconcileContext, 'router' | 'guard'>,
  rollout: Rollout,
  intent: WriteIntent,
  {
    cache,
    writtenSplits,
    plannedWrites,
  }: {
    readonly cache: ObjectCache;
    readonly writtenSplits: WrittenSplits;
    readonly plannedWrites: Result<readonly WriteRequest[], string>;
  },
): string | null => {
  if (writtenSplits === null || !shouldCheckRouteForExternalChange(rollout, intent)) return null;
  const { target, originalRoutes } = rollout.plan;
  const keysToPatchBySplit = writtenSplits.map((traffic) =>
    listRequestObjectKeys(router.planTraffic(cache, target, traffic, guard, originalRoutes)),
  );
  const hasOwnSplit = (key: string): boolean => keysToPatchBySplit.some((keys) => keys !== null && !keys.includes(key));
  const isChanged = plannedWrites.ok
    ? listRequestObjectKeys(plannedWrites)?.some(
        (key) => !hasOwnSplit(key) && !isClaimedByAnotherRun(cache, key, guard),
      )
    : keysToPatchBySplit.every((keys) => keys === null);
  if (isChanged !== true) return null;
  const current = router.readTraffic(cache, target, originalRoutes);
  return formatRouteChangedMessage(findWhoChangedRoute(router, cache, target), current.ok ? null : current.problem);
};
