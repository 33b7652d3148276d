// Discovers which route kinds the cluster serves.

import { getApiGroup, type Permission } from '../../base/kube/objects.ts';
import type { ResourceKind } from '../../base/kube/refs.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { TrafficPathKind } from '../../base/ports/rule.ts';
import type { SupportedRouteKind, TrafficRouter, UnsplittableKind } from '../../base/ports/traffic-router.ts';

interface RouterKind {
  readonly router: TrafficRouter;
  readonly kind: UnsplittableKind;
  readonly routePrefix: string | null;
}

const getRouteInputKindAlias = ({ aliases, kind }: SupportedRouteKind): string => aliases[0] ?? kind.toLowerCase();

const listRouteKindsOfRouter = (router: TrafficRouter): readonly RouterKind[] => [
  ...router.kinds.map((kind) => ({ router, kind, routePrefix: getRouteInputKindAlias(kind) })),
  ...(router.unsplittableKinds ?? []).map((kind) => ({ router, kind, routePrefix: null })),
];

const toServedRouteKind = ({ router, kind, routePrefix }: RouterKind, apiVersion: string): TrafficPathKind => ({
  type: { apiVersion, kind: kind.kind, plural: kind.plural },
  routerName: router.name,
  routePrefix,
  routesToService: (object, service) => router.routesToService(object, service),
  listBackends: router.listBackends,
  ...(router.sharesSplit === undefined ? {} : { sharesSplit: router.sharesSplit }),
  canSplit: (object, service) => router.selectRoutes([object], service).length > 0,
});

/**
 * Returns the route kinds of these routers that the cluster serves, each in a supported API version if possible. If API
 * discovery failed, `servedVersions` is null and every kind is returned. Later list requests then show which kinds
 * exist.
 */
export const selectServedRouteKinds = (
  routers: readonly TrafficRouter[],
  servedVersions: readonly (readonly string[])[] | null,
): readonly TrafficPathKind[] => {
  const routerKinds = routers.flatMap(listRouteKindsOfRouter);
  if (servedVersions === null)
    return routerKinds.map((routerKind) => toServedRouteKind(routerKind, routerKind.kind.apiVersion));
  const paths: TrafficPathKind[] = [];
  for (const [index, routerKind] of routerKinds.entries()) {
    const kindVersions = servedVersions[index] ?? [];
    const supportedVersions = routerKind.kind.versions.map((version) => `${getApiGroup(routerKind.kind)}/${version}`);
    const apiVersion = supportedVersions.find((version) => kindVersions.includes(version)) ?? kindVersions[0];
    if (apiVersion !== undefined) paths.push(toServedRouteKind(routerKind, apiVersion));
  }
  return paths;
};

/** Discovers all route kinds in one call, so that only the kinds that the cluster serves are listed later. */
export const discoverServedRouteKinds = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  signal: AbortSignal,
): Promise<readonly TrafficPathKind[]> => {
  const kinds = routers.flatMap(listRouteKindsOfRouter).map(({ kind }) => kind);
  const response = await cluster.discover(kinds, signal);
  return selectServedRouteKinds(routers, response.kind === 'ok' ? response.value : null);
};

/** Requests the `list` permission only for route kinds that the cluster serves, to keep the printed Role short. */
export const listPermissionsToDetectBypassingRoutes = (paths: readonly TrafficPathKind[]): readonly Permission[] =>
  paths.map(({ type }) => ({
    group: getApiGroup(type),
    resource: type.plural,
    verbs: [],
    optional: ['list'],
    why: 'detect routes that bypass the traffic split',
  }));

/** Formats a kind as kubectl names it, such as `httproutes.gateway.networking.k8s.io`. */
export const formatGroupResource = (type: Pick<ResourceKind, 'apiVersion' | 'plural'>): string =>
  `${type.plural}.${getApiGroup(type)}`;

/**
 * Wraps the cluster client so that each kind is discovered only once. Several checks need to know which kinds are
 * served.
 */
export const withDiscoveryCache = (cluster: Cluster): Cluster => {
  const versionsByKind = new Map<string, readonly string[]>();
  return {
    ...cluster,
    discover: async (types, signal) => {
      const uncachedTypes = types.filter((type) => !versionsByKind.has(formatGroupResource(type)));
      if (uncachedTypes.length > 0) {
        const response = await cluster.discover(uncachedTypes, signal);
        if (response.kind !== 'ok') return response;
        for (const [index, type] of uncachedTypes.entries())
          versionsByKind.set(formatGroupResource(type), response.value[index] ?? []);
      }
      return { kind: 'ok', value: types.map((type) => versionsByKind.get(formatGroupResource(type)) ?? []) };
    },
  };
};
