// Handles the objects that a router creates for the canary.

import { type Finding, finding } from '../../findings/finding.ts';
import { type Guard, markField, markOn } from '../../kube/objects/fencing-tokens.ts';
import { isHeld, isMade, MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import { type ObjectCache, type ObjectRef, objectIn, type Request, refText } from '../../kube/objects/objects.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import { fieldsOf, isFields } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import type { Target } from '../model/plan.ts';

type RouterObjectsTarget = Pick<Target, 'made'>;

export const madeRefs = ({ made = [] }: RouterObjectsTarget): readonly ObjectRef[] => made;

/**
 * Returns the router-created objects that exist and belong to this rollout. No other object with such a name gets
 * fencing tokens.
 */
export const ownMade = (cache: ObjectCache, target: RouterObjectsTarget, guard: Guard): readonly ObjectRef[] =>
  madeRefs(target).filter((ref) => {
    const object = objectIn(cache, ref);
    return object !== null && isMade(object, guard);
  });

/**
 * Returns an object that has a name which the router needs, but that this run does not hold. Returns null if there is
 * none.
 */
export const strangeMade = (cache: ObjectCache, target: RouterObjectsTarget, guard: Guard): ObjectRef | null =>
  madeRefs(target).find((ref) => {
    const object = objectIn(cache, ref);
    return object !== null && !isHeld(object, guard);
  }) ?? null;

/**
 * Returns a finding for each existing object that has a name which the router needs. Before the first write, no such
 * object can belong to this rollout.
 */
export const occupiedNames = (cache: ObjectCache, target: RouterObjectsTarget): readonly Finding[] =>
  madeRefs(target).flatMap((ref) => {
    const object = objectIn(cache, ref);
    if (object === null) return [];
    const where = refText(ref);
    const deleteCommand = `kubectl -n ${ref.namespace} delete ${ref.plural}.${ref.apiVersion.split('/')[0] ?? ''} ${ref.name}`;
    const buildNameTakenFinding = (state: string, advice: string): Finding[] => [
      finding('route-object-exists', where, `${where} ${state}`, advice),
    ];
    if (object.metadata.deletionTimestamp !== undefined)
      return buildNameTakenFinding('is still being deleted.', 'Re-run the job when it is gone.');
    if (object.metadata.labels?.[MANAGED_BY] === MANAGER)
      return buildNameTakenFinding(
        'was left behind by another rollout.',
        `If no rollout is in progress, delete it with \`${deleteCommand}\`.`,
      );
    return buildNameTakenFinding(
      'already exists and is not managed by this action, but the canary route needs that name.',
      `Rename it, or delete it with \`${deleteCommand}\` if it is unused.`,
    );
  });

/**
 * Removes the rollback token from a create request. Past the point of no return, rollback is never re-enabled, so new
 * objects carry only the holder's token.
 */
export const withoutRollbackToken = (request: Request, { wayBack }: Guard): Request => {
  if (request.verb !== 'create' || !isFields(request.body)) return request;
  const field = markField(request.ref.kind);
  const metadata = fieldsOf(request.body['metadata']);
  const tokens = Object.entries(fieldsOf(metadata[field])).filter(([key]) => key !== wayBack.key);
  const body = { ...request.body, metadata: { ...metadata, [field]: Object.fromEntries(tokens) } };
  return { ...request, body: body as Json };
};

/** Returns the planned requests that can be dry-run. An object that has not been created yet cannot be patched. */
export const sendableDry = (
  requests: readonly Request[],
  cache: ObjectCache,
  target: RouterObjectsTarget,
): readonly Request[] => {
  const absentRefs = madeRefs(target).filter((ref) => objectIn(cache, ref) === null);
  const targetsAbsentObject = ({ ref }: Request): boolean =>
    absentRefs.some(({ kind, name, plural }) => kind === ref.kind && plural === ref.plural && name === ref.name);
  return requests.filter((request) => request.verb === 'create' || !targetsAbsentObject(request));
};

/**
 * True if the rollout may put its fencing tokens on a route. The saved state lists the routes, and anyone who can write
 * a ConfigMap in the namespace can write the state. A route in another namespace is therefore claimed only if it routes
 * to the Service, or was claimed for this Deployment before. Every other write tests the claim.
 */
export const mayClaimRoute = (
  cache: ObjectCache,
  ref: ObjectRef,
  { namespace, service }: Target,
  { router, guard }: { readonly router: TrafficRouter; readonly guard: Guard },
): boolean => {
  const route = objectIn(cache, ref);
  if (ref.namespace === namespace || route === null || markOn(route, guard.holder) !== null) return true;
  return service !== null && router.leadsTo(route, { namespace, name: service }) === true;
};
