import type { Guard } from '../../../kube/objects/fencing-tokens.ts';
import { deleteRequest, isHeld } from '../../../kube/objects/managed.ts';
import { type ObjectCache, type ObjectRef, objectIn, type Request, refText } from '../../../kube/objects/objects.ts';
import { ok, problem, type Result } from '../../../util/units.ts';

export type Requests = Result<readonly Request[], string>;

export const notOurs = (ref: ObjectRef): Requests =>
  problem(`${refText(ref)} does not carry this run's mark, so it is left alone.`);

/** With preconditions from the read that showed our mark. */
export const planRemoval = (
  seen: ObjectCache,
  ref: ObjectRef,
  guard: Guard,
  propagationPolicy: 'Foreground' | 'Background',
): Requests => {
  const object = objectIn(seen, ref);
  if (object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  return isHeld(object, guard) ? ok([deleteRequest(ref, object, propagationPolicy)]) : notOurs(ref);
};
