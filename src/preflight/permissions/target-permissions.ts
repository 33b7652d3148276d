// Lists the RBAC permissions that depend on the route, the autoscaler and the canary's copies of policies.

import { findCopyableKind, listCopyPermissions } from '../../base/kube/copied-kinds.ts';
import { getApiGroup, type Permission } from '../../base/kube/objects.ts';
import { mergePermissions } from '../../base/kube/rbac.ts';
import type { ObjectRef } from '../../base/kube/refs.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { TrafficRouter } from '../../base/ports/traffic-router.ts';

/**
 * A router permission with only the `list` verb is needed just for route discovery. See `TrafficRouter.permissions`.
 */
const isDiscoveryOnlyPermission = ({ verbs }: Permission): boolean => verbs.every((verb) => verb === 'list');

/**
 * Lists the router's RBAC permissions for the route kinds in `routePrefixes`. The `list` permission is included only
 * for discovered routes, because named routes do not need it.
 */
export const listRoutePermissions = (
  { kinds, permissions }: TrafficRouter,
  routePrefixes: readonly string[],
  isRouteDiscovered: boolean,
): readonly Permission[] =>
  permissions.filter((permission) => {
    const matchingKinds = kinds.filter(
      (kind) => kind.plural === permission.resource && getApiGroup(kind) === permission.group,
    );
    if (matchingKinds.length === 0) return true;
    const isChosen = matchingKinds.some(({ aliases }) => aliases.some((alias) => routePrefixes.includes(alias)));
    return isChosen && (isRouteDiscovered || !isDiscoveryOnlyPermission(permission));
  });

/** The router's permissions for the routes that `route` names, each in its own namespace. */
export const listNamedRoutePermissions = (router: TrafficRouter, choice: Spec['route']): readonly Permission[] => {
  if (choice?.kind !== 'objects') return listRoutePermissions(router, [], false);
  const sharedPermissions = listRoutePermissions(router, [], false);
  const byNamespace = Map.groupBy(choice.routes, ({ namespace }) => namespace);
  return [...byNamespace].flatMap(([namespace, routes]) =>
    listRoutePermissions(
      router,
      routes.map(({ kind }) => kind),
      false,
    ).map((permission) =>
      namespace === undefined || sharedPermissions.includes(permission) ? permission : { ...permission, namespace },
    ),
  );
};

/** Lists the RBAC permissions to create and delete preview routes, if `preview` or `match` is set. */
export const listPreviewPermissions = (
  { preview, match }: Pick<Spec, 'preview' | 'match'>,
  router: TrafficRouter,
  routePrefixes: readonly string[],
): readonly Permission[] =>
  (match ?? preview) === undefined || router.preview === undefined
    ? []
    : listRoutePermissions({ ...router, permissions: router.preview.permissions }, routePrefixes, false);

const AUTOSCALER_KINDS = ['HorizontalPodAutoscaler', 'ScaledObject'];

const buildPermission = (ref: ObjectRef, verbs: readonly string[], why: string): Permission => ({
  group: getApiGroup(ref),
  resource: ref.plural,
  verbs,
  why,
});

/** Lists the RBAC permissions that become required if stable has an autoscaler. They are otherwise optional. */
export const listAutoscalerPermissions = ({ autoscaler, copiedResources }: Target): readonly Permission[] => {
  const permissions: Permission[] = [];
  if (autoscaler !== null)
    permissions.push(buildPermission(autoscaler.ref, ['get', 'patch'], "pin stable's autoscaler during the rollout"));
  for (const { ref } of copiedResources) {
    if (!AUTOSCALER_KINDS.includes(ref.kind)) continue;
    permissions.push(
      buildPermission(ref, ['get', 'create', 'patch', 'delete'], "create and delete the canary's autoscaler"),
    );
  }
  return mergePermissions(permissions);
};

/** Lists the RBAC permissions to create and delete the canary's copies of policies and other resources. */
const listCopiedResourcePermissions = ({ copiedResources }: Target): readonly Permission[] =>
  listCopyPermissions([...new Set(copiedResources.flatMap(({ ref }) => findCopyableKind(ref) ?? []))]);

/** The permissions for stable's autoscaler and for the canary's copies of policies. */
export const listAutoscalerAndPolicyCopyPermissions = (target: Target): readonly Permission[] => [
  ...listAutoscalerPermissions(target),
  ...listCopiedResourcePermissions(target),
];
