import {
  groupOf,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  type Permission,
} from '../../kube/objects/objects.ts';
import type { ServiceHost } from '../../kube/objects/service-host.ts';
import type { RouteKind, UnsplitKind } from '../../ports/traffic-router.ts';
import type { Target } from '../../rollout/model/plan.ts';

/** A kind that cannot split traffic, with a function that detects whether one of its objects routes to a Service. */
export interface Unsplit {
  readonly kind: UnsplitKind;
  readonly leads: (object: KubeObject, service: ServiceHost) => boolean;
}

/** Creates a route kind. `aliases` are the names that users may write for it in the `route` input. */
export const routeKind = (
  apiVersion: string,
  kind: string,
  plural: string,
  aliases: readonly string[] = [kind.toLowerCase(), plural],
): RouteKind => ({ apiVersion, kind, plural, aliases, versions: apiVersion.split('/').slice(1) });

/** Lists the rollout's routes that exist in the cache, each with its object. */
export const existingRoutes = (
  cache: ObjectCache,
  { routes }: Pick<Target, 'routes'>,
): readonly { readonly ref: ObjectRef; readonly object: KubeObject }[] =>
  routes.flatMap((ref) => {
    const object = objectIn(cache, ref);
    return object === null ? [] : [{ ref, object }];
  });

export const isOfKind = (object: KubeObject, kind: UnsplitKind): boolean =>
  object.kind === kind.kind && groupOf(object) === groupOf(kind);

/** Builds a reference to a route object, in the API version in which it was read. */
export const refIn = (object: KubeObject, { kind, plural }: RouteKind, namespace: string): ObjectRef => ({
  apiVersion: object.apiVersion,
  kind,
  plural,
  namespace: object.metadata.namespace ?? namespace,
  name: object.metadata.name,
});

/** Returns the RBAC permissions for route kinds: get and patch to set weights, and list to auto-detect routes. */
export const kindPermissions = (kinds: readonly RouteKind[]): readonly Permission[] =>
  kinds.flatMap((type) => {
    const resource = { group: groupOf(type), resource: type.plural };
    return [
      { ...resource, verbs: ['get', 'patch'], why: 'set traffic weights' },
      { ...resource, verbs: ['list'], why: 'auto-detect the route when `route` is not set' },
    ];
  });
