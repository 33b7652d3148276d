import { type Guard, markOn } from '../../kube/objects/fencing-tokens.ts';
import { type ObjectCache, type Request, refKey } from '../../kube/objects/objects.ts';
import type { Result } from '../../util/units.ts';
import { routeChanged } from '../machine/failure.ts';
import type { Intent, Rollout } from '../model/rollout.ts';
import type { Traffic } from '../model/traffic.ts';
import { changedBy } from './changed-by.ts';
import type { ReconcileContext } from './context.ts';

/**
 * The traffic splits that this run may have left in the route: the last one it set, and any sent since without a
 * response. It is null before the first one, when the route may be as an earlier run or its watchdog left it.
 */
export type Left = readonly Traffic[] | null;

/** Adds a traffic split when its write is sent, because it may be in the route from that moment on. */
export const leftOnceSent = (writtenSplits: Left, intent: Intent): Left =>
  writtenSplits === null || intent.kind !== 'traffic' ? writtenSplits : [...writtenSplits, intent.want];

export const leftOnceDone = (writtenSplits: Left, intent: Intent): Left =>
  intent.kind === 'traffic' ? [intent.want] : writtenSplits;

/**
 * True for a forward weight change before the point of no return. `route: replicas` is exempt, because its split
 * depends on stable's pod count, which other clients may change.
 */
const shouldDetectForeignChange = ({ phase, committedAt, plan }: Rollout, intent: Intent): boolean =>
  intent.kind === 'traffic' && phase !== 'rolling-back' && committedAt === null && plan.abilities.unit === 'requests';

const listRequestObjectKeys = (planned: Result<readonly Request[], string>): readonly string[] | null =>
  planned.ok ? planned.value.map(({ ref }) => refKey(ref)) : null;

/**
 * True if another run's fencing token is on the object. A run that lost its lock ignores its successor's weights, and
 * its own writes fail on that token.
 */
const isClaimedByAnotherRun = (cache: ObjectCache, key: string, { holder }: Guard): boolean => {
  const object = cache.objects.get(key) ?? null;
  const token = object === null ? null : markOn(object, holder);
  return token !== null && token !== holder.value;
};

/**
 * Returns a message if another client changed the rollout's route entries and `planned` would overwrite that change,
 * and otherwise null. Polls are seconds apart and could miss it. Each object is checked separately, because a write to
 * several may have stopped halfway.
 */
export const foreignChange = (
  { router, guard }: Pick<ReconcileContext, 'router' | 'guard'>,
  rollout: Rollout,
  intent: Intent,
  {
    seen,
    left: writtenSplits,
    planned,
  }: { readonly seen: ObjectCache; readonly left: Left; readonly planned: Result<readonly Request[], string> },
): string | null => {
  if (writtenSplits === null || !shouldDetectForeignChange(rollout, intent)) return null;
  const { target, original } = rollout.plan;
  const keysToPatchBySplit = writtenSplits.map((traffic) =>
    listRequestObjectKeys(router.plan(seen, target, traffic, guard, original)),
  );
  const hasOwnSplit = (key: string): boolean => keysToPatchBySplit.some((keys) => keys !== null && !keys.includes(key));
  const isChanged = planned.ok
    ? listRequestObjectKeys(planned)?.some((key) => !hasOwnSplit(key) && !isClaimedByAnotherRun(seen, key, guard))
    : keysToPatchBySplit.every((keys) => keys === null);
  if (isChanged !== true) return null;
  const current = router.current(seen, target, original);
  return routeChanged(changedBy(router, seen, target), current.ok ? null : current.problem);
};
