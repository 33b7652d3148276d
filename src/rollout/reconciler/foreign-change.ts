import { type Guard, markOn } from '../../kube/objects/fencing-tokens.ts';
import { type ObjectCache, type Request, refKey } from '../../kube/objects/objects.ts';
import type { Result } from '../../util/units.ts';
import { routeChanged } from '../machine/failure.ts';
import type { Intent, Rollout } from '../model/rollout.ts';
import type { Traffic } from '../model/traffic.ts';
import { changedBy } from './changed-by.ts';
import type { ReconcileContext } from './context.ts';

/**
 * What this run may have left in the route: what it set last, and what it has sent since without an answer. null: it has set
 * nothing yet, and the route may be as an earlier run left it, or its watchdog.
 */
export type Left = readonly Traffic[] | null;

/** A weight may be in the route from the moment it is sent. */
export const leftOnceSent = (left: Left, intent: Intent): Left =>
  left === null || intent.kind !== 'traffic' ? left : [...left, intent.want];

export const leftOnceDone = (left: Left, intent: Intent): Left => (intent.kind === 'traffic' ? [intent.want] : left);

/** Where pods are the weight, what it takes moves with stable's own number of pods, which is others' to change. */
const isGuarded = ({ phase, committedAt, plan }: Rollout, intent: Intent): boolean =>
  intent.kind === 'traffic' && phase !== 'rolling-back' && committedAt === null && plan.abilities.unit === 'requests';

const keysOf = (planned: Result<readonly Request[], string>): readonly string[] | null =>
  planned.ok ? planned.value.map(({ ref }) => refKey(ref)) : null;

/** A run that lost its lock ignores its successor's weights. Its own writes fail on the fencing token. */
const isSuccessors = (seen: ObjectCache, key: string, { holder }: Guard): boolean => {
  const object = seen.objects.get(key) ?? null;
  const mark = object === null ? null : markOn(object, holder);
  return mark !== null && mark !== holder.value;
};

/**
 * Who changed our entries since they were set, when `planned` would write over that: a held weight is looked at every few
 * seconds only. Told object by object, as a write to several of them can have stopped half-way. null: nobody.
 */
export const foreignChange = (
  { router, guard }: Pick<ReconcileContext, 'router' | 'guard'>,
  rollout: Rollout,
  intent: Intent,
  {
    seen,
    left,
    planned,
  }: { readonly seen: ObjectCache; readonly left: Left; readonly planned: Result<readonly Request[], string> },
): string | null => {
  if (left === null || !isGuarded(rollout, intent)) return null;
  const { target, original } = rollout.plan;
  const again = left.map((traffic) => keysOf(router.plan(seen, target, traffic, guard, original)));
  const isOurs = (key: string): boolean => again.some((keys) => keys !== null && !keys.includes(key));
  const isChanged = planned.ok
    ? keysOf(planned)?.some((key) => !isOurs(key) && !isSuccessors(seen, key, guard))
    : again.every((keys) => keys === null);
  if (isChanged !== true) return null;
  const current = router.current(seen, target, original);
  return routeChanged(changedBy(router, seen, target), current.ok ? null : current.problem);
};
