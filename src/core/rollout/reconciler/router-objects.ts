// Handles the objects that a router creates for the canary.

import { createFinding, type Finding } from '../../../base/findings/finding.ts';
import { type FencingGuard, getFencingTokenField, readFencingToken } from '../../../base/kube/fencing-tokens.ts';
import {
  isCreatedByRollout,
  isOwnedByThisRun,
  MANAGED_BY_LABEL,
  MANAGED_BY_VALUE,
} from '../../../base/kube/managed.ts';
import type { KubeObject, ObjectCache, WriteRequest } from '../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import type { Target } from '../../../base/model/target.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { asRecord, isRecord } from '../../../base/util/shape.ts';
import type { Json } from '../../../base/util/units.ts';

type RouterObjectsTarget = Pick<Target, 'routerObjects'>;

export const listRouterCreatedRefs = ({ routerObjects = [] }: RouterObjectsTarget): readonly ObjectRef[] =>
  routerObjects;

/**
 * Returns the existing objects that the router created for this rollout. An object that merely has one of their names
 * is left out, so that this run does not mark it as its own.
 */
export const listOwnedRouterObjects = (
  cache: ObjectCache,
  target: RouterObjectsTarget,
  guard: FencingGuard,
): readonly ObjectRef[] =>
  listRouterCreatedRefs(target).filter((ref) => {
    const object = cache.get(ref);
    return object !== null && isCreatedByRollout(object, guard);
  });

/**
 * Returns an existing object that has the name of one that the router must create, but is not marked as this run's.
 * Returns null if there is none.
 */
export const findObjectBlockingCanaryRouteName = (
  cache: ObjectCache,
  target: RouterObjectsTarget,
  guard: FencingGuard,
): ObjectRef | null =>
  listRouterCreatedRefs(target).find((ref) => {
    const object = cache.get(ref);
    return object !== null && !isOwnedByThisRun(object, guard);
  }) ?? null;

/**
 * Returns a finding for each existing object that has the name of one that the router must create. Before the first
 * write, no such object can belong to this rollout.
 */
export const checkRouterObjectNamesFree = (cache: ObjectCache, target: RouterObjectsTarget): readonly Finding[] => {
  const findings: Finding[] = [];
  for (const ref of listRouterCreatedRefs(target)) {
    const object = cache.get(ref);
    if (object !== null) findings.push(buildNameTakenFinding(ref, object));
  }
  return findings;
};

const buildNameTakenFinding = (ref: ObjectRef, { metadata }: KubeObject): Finding => {
  const where = formatObjectRef(ref);
  const deleteCommand = `kubectl -n ${ref.namespace} delete ${ref.plural}.${ref.apiVersion.split('/')[0] ?? ''} ${ref.name}`;
  const buildFinding = (state: string, advice: string): Finding =>
    createFinding('route-object-exists', { where, message: `${where} ${state}`, advice });
  if (metadata.deletionTimestamp !== undefined)
    return buildFinding('is still being deleted.', 'Run again when it is gone.');
  if (metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE)
    return buildFinding(
      'was left behind by another rollout.',
      `If no rollout is in progress, delete it with \`${deleteCommand}\`.`,
    );
  return buildFinding(
    'already exists and is not managed by this action, but the canary route needs that name.',
    `Rename it, or delete it with \`${deleteCommand}\` if it is unused.`,
  );
};

/**
 * Removes the annotation or label that allows a rollback from a create request. Objects that are created during a
 * promotion must not have it, because rollback is never re-enabled.
 */
export const withoutRollbackToken = (request: WriteRequest, { rollbackToken }: FencingGuard): WriteRequest => {
  if (request.verb !== 'create' || !isRecord(request.body)) return request;
  const field = getFencingTokenField(request.ref.kind);
  const metadata = asRecord(request.body['metadata']);
  const tokens = Object.entries(asRecord(metadata[field])).filter(([key]) => key !== rollbackToken.key);
  const body = { ...request.body, metadata: { ...metadata, [field]: Object.fromEntries(tokens) } };
  return { ...request, body: body as Json };
};

/** Returns the planned requests that can be dry-run. An object that has not been created yet cannot be patched. */
export const selectDryRunnableRequests = (
  requests: readonly WriteRequest[],
  cache: ObjectCache,
  target: RouterObjectsTarget,
): readonly WriteRequest[] => {
  const absentRefs = listRouterCreatedRefs(target).filter((ref) => cache.get(ref) === null);
  const targetsAbsentObject = ({ ref }: WriteRequest): boolean =>
    absentRefs.some(({ kind, name, plural }) => kind === ref.kind && plural === ref.plural && name === ref.name);
  return requests.filter((request) => request.verb === 'create' || !targetsAbsentObject(request));
};

/**
 * True if the rollout may annotate a route as its own, which every later write to the route requires. The routes come
 * from the saved state, which anyone who can write a ConfigMap in the namespace can forge. A route in another namespace
 * is therefore accepted only if it routes to the Deployment's Service, or was annotated for this Deployment before.
 */
export const mayTakeOwnershipOfRoute = (
  cache: ObjectCache,
  ref: ObjectRef,
  { namespace, service }: Target,
  { router, guard }: { readonly router: TrafficRouter; readonly guard: FencingGuard },
): boolean => {
  const route = cache.get(ref);
  if (ref.namespace === namespace || route === null || readFencingToken(route, guard.holder) !== null) return true;
  return service !== null && router.routesToService(route, { namespace, name: service }) === true;
};
