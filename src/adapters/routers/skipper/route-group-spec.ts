// Types the fields of a RouteGroup that the router reads: https://opensource.zalando.com/skipper/kubernetes/routegroups/
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asRecord } from '../../../base/util/shape.ts';
import type { RouteRule, WeightedRoute } from '../base/weighted/adapter.ts';

export interface RouteGroupBackend {
  readonly name?: string;
  readonly type?: string;
  readonly serviceName?: string;
  readonly algorithm?: string;
}

export interface RouteGroupBackendReference {
  readonly backendName?: string;
  readonly weight?: number;
}

export interface RouteGroupRoute {
  readonly path?: string;
  readonly pathSubtree?: string;
  readonly pathRegexp?: string;
  readonly methods?: readonly string[];
  readonly predicates?: readonly string[];
  readonly backends?: readonly RouteGroupBackendReference[];
}

interface RouteGroupSpec {
  readonly hosts?: readonly string[];
  readonly backends?: readonly RouteGroupBackend[];
  readonly defaultBackends?: readonly RouteGroupBackendReference[];
  readonly routes?: readonly RouteGroupRoute[];
}

export const getRouteGroupSpec = (object: KubeObject): RouteGroupSpec => asRecord(object['spec']);

export const listRouteGroupRoutes = (object: KubeObject): readonly RouteGroupRoute[] =>
  getRouteGroupSpec(object).routes ?? [];

export const listBackendDefinitions = (object: KubeObject): readonly RouteGroupBackend[] =>
  getRouteGroupSpec(object).backends ?? [];

/** Returns true for a route without backends of its own, which uses `spec.defaultBackends`. */
export const usesDefaultBackends = ({ backends }: RouteGroupRoute): boolean => (backends ?? []).length === 0;

export const DEFAULT_BACKENDS_POINTER = '/spec/defaultBackends';

export const buildRouteBackendsPointer = (index: number): string => `/spec/routes/${index}/backends`;

/**
 * Finds the parsed backend list that serves the RouteGroup route at this index: its own `backends`, or
 * `spec.defaultBackends`. Returns undefined if that list has no stable backend.
 */
export const findStableBackendListForRoute = (
  { object, rules }: WeightedRoute,
  index: number,
): RouteRule | undefined => {
  const route = listRouteGroupRoutes(object)[index] ?? {};
  const listPointer = usesDefaultBackends(route) ? DEFAULT_BACKENDS_POINTER : buildRouteBackendsPointer(index);
  return rules.find(({ backends }) =>
    backends.some(({ role, pointer }) => role === 'stable' && pointer.startsWith(`${listPointer}/`)),
  );
};
