import { getApiGroup, type KubeObject, type ObjectCache, type Permission } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { ServiceHost } from '../../../base/kube/service-host.ts';
import type { Target } from '../../../base/model/target.ts';
import type { SupportedRouteKind, UnsplittableKind } from '../../../base/ports/traffic-router.ts';

/** A kind that cannot split traffic, with a function that detects whether one of its objects routes to a Service. */
export interface UnsplittableKindAdapter {
  readonly kind: UnsplittableKind;
  readonly routesToService: (object: KubeObject, service: ServiceHost) => boolean;
}

/** Creates a route kind. `aliases` are the names that users may write for it in the `route` input. */
export const createRouteKind = (
  apiVersion: string,
  kind: string,
  plural: string,
  aliases: readonly string[] = [kind.toLowerCase(), plural],
): SupportedRouteKind => ({ apiVersion, kind, plural, aliases, versions: apiVersion.split('/').slice(1) });

/** Lists the rollout's routes that exist in the cache, each with its object. */
export const listExistingRoutes = (
  cache: ObjectCache,
  { routes }: Pick<Target, 'routes'>,
): readonly { readonly ref: ObjectRef; readonly object: KubeObject }[] =>
  routes.flatMap((ref) => {
    const object = cache.get(ref);
    return object === null ? [] : [{ ref, object }];
  });

export const matchesGroupAndKind = (object: KubeObject, kind: UnsplittableKind): boolean =>
  object.kind === kind.kind && getApiGroup(object) === getApiGroup(kind);

/** Builds a reference to a route object, in the API version in which it was read. */
export const toRouteRef = (object: KubeObject, { kind, plural }: SupportedRouteKind, namespace: string): ObjectRef => ({
  apiVersion: object.apiVersion,
  kind,
  plural,
  namespace: object.metadata.namespace ?? namespace,
  name: object.metadata.name,
});

/** Returns the RBAC permissions for route kinds: get and patch to set weights, and list to auto-detect routes. */
export const listRouteKindPermissions = (kinds: readonly SupportedRouteKind[]): readonly Permission[] =>
  kinds.flatMap((type) => {
    const resource = { group: getApiGroup(type), resource: type.plural };
    return [
      { ...resource, verbs: ['get', 'patch'], why: 'set traffic weights' },
      { ...resource, verbs: ['list'], why: 'auto-detect the route when `route` is not set' },
    ];
  });
