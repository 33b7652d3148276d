// Objects that a router creates for the canary.

import { type Finding, finding } from '../../findings/finding.ts';
import { type Guard, markField, markOn } from '../../kube/objects/fencing-tokens.ts';
import { isHeld, isMade, MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import { type ObjectCache, type ObjectRef, objectIn, type Request, refText } from '../../kube/objects/objects.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import { fieldsOf, isFields } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import type { Target } from '../model/plan.ts';

type Makes = Pick<Target, 'made'>;

export const madeRefs = ({ made = [] }: Makes): readonly ObjectRef[] => made;

/** Of the objects that the router makes, those that are there and are this rollout's: only they are ever marked. */
export const ownMade = (seen: ObjectCache, target: Makes, guard: Guard): readonly ObjectRef[] =>
  madeRefs(target).filter((ref) => {
    const object = objectIn(seen, ref);
    return object !== null && isMade(object, guard);
  });

/** One that somebody else put where the router would make its own; null: there is none. */
export const strangeMade = (seen: ObjectCache, target: Makes, guard: Guard): ObjectRef | null =>
  madeRefs(target).find((ref) => {
    const object = objectIn(seen, ref);
    return object !== null && !isHeld(object, guard);
  }) ?? null;

/** Before the first write nothing of the rollout is there yet: whatever has such a name is in its way. */
export const occupiedNames = (seen: ObjectCache, target: Makes): readonly Finding[] =>
  madeRefs(target).flatMap((ref) => {
    const object = objectIn(seen, ref);
    if (object === null) return [];
    const where = refText(ref);
    const remove = `kubectl -n ${ref.namespace} delete ${ref.plural}.${ref.apiVersion.split('/')[0] ?? ''} ${ref.name}`;
    const taken = (state: string, advice: string): Finding[] => [
      finding('route-object-exists', where, `${where} ${state}`, advice),
    ];
    if (object.metadata.deletionTimestamp !== undefined)
      return taken('is still being deleted.', 'Re-run the job when it is gone.');
    if (object.metadata.labels?.[MANAGED_BY] === MANAGER)
      return taken(
        'was left behind by another rollout.',
        `If no rollout is in progress, delete it with \`${remove}\`.`,
      );
    return taken(
      'already exists and is not managed by this action, but the canary route needs that name.',
      `Rename it, or delete it with \`${remove}\` if it is unused.`,
    );
  });

/** Past the point of no return rollback is never re-enabled, so new objects carry only the fencing token. */
export const withoutRollbackToken = (request: Request, { wayBack }: Guard): Request => {
  if (request.verb !== 'create' || !isFields(request.body)) return request;
  const field = markField(request.ref.kind);
  const metadata = fieldsOf(request.body['metadata']);
  const marks = Object.entries(fieldsOf(metadata[field])).filter(([key]) => key !== wayBack.key);
  const body = { ...request.body, metadata: { ...metadata, [field]: Object.fromEntries(marks) } };
  return { ...request, body: body as Json };
};

/** Of planned requests, those that can be sent dry: an object that is still to be made cannot be patched. */
export const sendableDry = (requests: readonly Request[], seen: ObjectCache, target: Makes): readonly Request[] => {
  const absent = madeRefs(target).filter((ref) => objectIn(seen, ref) === null);
  const isAbsent = ({ ref }: Request): boolean =>
    absent.some(({ kind, name, plural }) => kind === ref.kind && plural === ref.plural && name === ref.name);
  return requests.filter((request) => request.verb === 'create' || !isAbsent(request));
};

/**
 * The saved state names the routes, and whoever can write a ConfigMap in the namespace can write the state. A route in
 * another namespace is therefore only claimed if it leads to the Service, or was claimed for this Deployment before. Every
 * other write tests the claim.
 */
export const mayClaimRoute = (
  seen: ObjectCache,
  ref: ObjectRef,
  { namespace, service }: Target,
  { router, guard }: { readonly router: TrafficRouter; readonly guard: Guard },
): boolean => {
  const route = objectIn(seen, ref);
  if (ref.namespace === namespace || route === null || markOn(route, guard.holder) !== null) return true;
  return service !== null && router.leadsTo(route, { namespace, name: service }) === true;
};
