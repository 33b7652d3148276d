// Detects route kinds, API versions and meshes that no router supports.

import { createFinding, type Finding } from '../../base/findings/finding.ts';
import { toSentence } from '../../base/findings/sentence.ts';
import { getApiGroup, type KubeObject } from '../../base/kube/objects.ts';
import { createListRef, formatObjectRef, type ObjectRef, type ResourceKind } from '../../base/kube/refs.ts';
import { specMentionsService } from '../../base/kube/service-host.ts';
import type { CallResult, Cluster } from '../../base/ports/cluster.ts';
import type { StableService, TrafficRouter } from '../../base/ports/traffic-router.ts';
import type { UnsupportedRouter } from '../../base/ports/unsupported-router.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';
import { formatGroupResource } from './path-kinds.ts';

export const MAX_ROUTES_IN_MESSAGE = 3;

interface InstalledUnsupportedRoute {
  readonly router: UnsupportedRouter;
  readonly detectedBy: string;
}

/**
 * Finds the unsupported route kinds that the cluster serves. Errors are ignored, because this only adds detail to
 * another error.
 */
export const findUnsupportedRouteKinds = async (
  cluster: Cluster,
  refused: readonly UnsupportedRouter[],
  service: StableService,
  signal: AbortSignal,
): Promise<readonly InstalledUnsupportedRoute[]> => {
  const kinds = refused.flatMap((route) => route.kinds.map((kind) => ({ route, kind })));
  const response = await cluster.discover(
    kinds.map(({ kind }) => kind),
    signal,
  );
  if (response.kind !== 'ok') return [];
  const servedKinds: typeof kinds = [];
  for (const [index, { route, kind }] of kinds.entries()) {
    const [apiVersion] = response.value[index] ?? [];
    if (apiVersion !== undefined) servedKinds.push({ route, kind: { ...kind, apiVersion } });
  }
  const kindLists = await Promise.all(
    servedKinds.map(async ({ route, kind }) => ({
      route,
      kind,
      names: listNamesReferencingService(
        await cluster.list(createListRef(kind, kind.isNamespaced ? service.namespace : ''), signal),
        service,
      ),
    })),
  );
  const installedRoutes: InstalledUnsupportedRoute[] = [];
  for (const router of refused) {
    const routeKindLists = kindLists.filter((kindList) => kindList.route === router);
    const objects = routeKindLists.flatMap(({ kind, names }) => names.map((name) => `${kind.kind} ${name}`));
    const [first] = routeKindLists;
    if (first === undefined || (objects.length === 0 && router.runsBesideRouters === true)) continue;
    const verb = objects.length === 1 ? 'references' : 'reference';
    const detectedBy =
      objects.length === 0
        ? `This cluster serves ${first.kind.plural}.${getApiGroup(first.kind)}`
        : `${objects.slice(0, MAX_ROUTES_IN_MESSAGE).join(', ')} (${getApiGroup(first.kind)}) ${verb} the Service`;
    installedRoutes.push({ router, detectedBy });
  }
  return installedRoutes;
};

const listNamesReferencingService = (
  response: CallResult<readonly KubeObject[]>,
  service: StableService,
): readonly string[] =>
  response.kind === 'ok'
    ? response.value.filter((object) => specMentionsService(object, service)).map(({ metadata }) => metadata.name)
    : [];

/** Returns a finding if an unsupported mesh is installed that also reads this kind of route, and otherwise null. */
export const checkUnsupportedMesh = async (
  cluster: Cluster,
  refused: readonly UnsupportedRouter[],
  routes: readonly ObjectRef[],
  signal: AbortSignal,
): Promise<Finding | null> => {
  const meshKinds: { route: UnsupportedRouter; kind: ResourceKind; affectedRoute: ObjectRef }[] = [];
  for (const route of refused) {
    const affectedRoute = routes.find((ref) => route.sharedRouteKinds.includes(`${ref.plural}.${getApiGroup(ref)}`));
    if (affectedRoute !== undefined) meshKinds.push(...route.kinds.map((kind) => ({ route, kind, affectedRoute })));
  }
  if (meshKinds.length === 0) return null;
  const response = await cluster.discover(
    meshKinds.map(({ kind }) => kind),
    signal,
  );
  if (response.kind !== 'ok') return toApiErrorFinding(response, 'route kinds', cluster.server);
  const installedMesh = meshKinds.find((_, index) => (response.value[index]?.length ?? 0) > 0);
  if (installedMesh === undefined) return null;
  const { route, kind, affectedRoute } = installedMesh;
  return createFinding('route-mesh-unsupported', {
    where: formatObjectRef(affectedRoute),
    message: `This cluster serves ${kind.plural}.${getApiGroup(kind)}, and ${route.reason}.`,
    advice: `${toSentence(route.advice)} If that mesh is no longer running, delete its CRDs (\`kubectl get crd\`).`,
  });
};

/**
 * Returns a finding if the named route exists in an unsupported API group, and otherwise null. Read errors are ignored.
 */
export const checkUnsupportedGroup = async (
  cluster: Cluster,
  refused: readonly UnsupportedRouter[],
  { kind, namespace, name }: Pick<ObjectRef, 'kind' | 'namespace' | 'name'>,
  signal: AbortSignal,
): Promise<Finding | null> => {
  for (const route of refused)
    for (const type of route.kinds.filter((refusedKind) => refusedKind.kind === kind && refusedKind.isNamespaced)) {
      const response = await cluster.list(createListRef(type, namespace), signal);
      if (response.kind !== 'ok' || !response.value.some(({ metadata }) => metadata.name === name)) continue;
      const where = `${kind} ${namespace}/${name}`;
      return createFinding('route-group-unsupported', {
        where,
        message: `${where} belongs to API group ${getApiGroup(type)}, and ${route.reason}.`,
        advice: toSentence(route.advice),
      });
    }
  return null;
};

const stripApiGroup = (apiVersion: string): string => apiVersion.slice(apiVersion.indexOf('/') + 1);

/**
 * Describes the route kinds that the cluster serves only in unsupported API versions, which discovery skips. Errors are
 * ignored, because this only adds detail to another error.
 */
export const describeUnsupportedApiVersions = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const allKinds = routers.flatMap(({ kinds }) => kinds);
  const kinds = [...new Map(allKinds.map((kind) => [formatGroupResource(kind), kind])).values()];
  const response = await cluster.discover(kinds, signal);
  if (response.kind !== 'ok') return [];
  const notes: string[] = [];
  for (const [index, kind] of kinds.entries()) {
    const servedVersions = (response.value[index] ?? []).map(stripApiGroup);
    if (servedVersions.length === 0 || servedVersions.some((version) => kind.versions.includes(version))) continue;
    notes.push(
      `The cluster serves ${formatGroupResource(kind)} only in ${servedVersions.join(', ')}, but the action supports only ${kind.versions.join(', ')}`,
    );
  }
  return notes;
};
