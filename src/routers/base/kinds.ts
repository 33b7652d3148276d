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

/** A kind without weights, with how it names the Services that it leads to. */
export interface Unsplit {
  readonly kind: UnsplitKind;
  readonly leads: (object: KubeObject, service: ServiceHost) => boolean;
}

/** `aliases`: the words for it in `route`. */
export const routeKind = (
  apiVersion: string,
  kind: string,
  plural: string,
  aliases: readonly string[] = [kind.toLowerCase(), plural],
): RouteKind => ({ apiVersion, kind, plural, aliases, versions: apiVersion.split('/').slice(1) });

/** The routes of the target that exist. */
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

/** The object as a target names it, in the version that it was read in. */
export const refIn = (object: KubeObject, { kind, plural }: RouteKind, namespace: string): ObjectRef => ({
  apiVersion: object.apiVersion,
  kind,
  plural,
  namespace: object.metadata.namespace ?? namespace,
  name: object.metadata.name,
});

/** Get and patch on each kind, and list to find the routes. */
export const kindPermissions = (kinds: readonly RouteKind[]): readonly Permission[] =>
  kinds.flatMap((type) => {
    const at = { group: groupOf(type), resource: type.plural };
    return [
      { ...at, verbs: ['get', 'patch'], why: 'set traffic weights' },
      { ...at, verbs: ['list'], why: 'auto-detect the route when `route` is not set' },
    ];
  });
