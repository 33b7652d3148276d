// Detects unsupported route kinds, API versions and meshes, to explain why no route was found.

import { type Finding, finding } from '../findings/finding.ts';
import { groupOf, type KubeObject, listRef, type ObjectRef, refText } from '../kube/objects/objects.ts';
import { namesService } from '../kube/objects/service-host.ts';
import type { CallResult, Cluster } from '../ports/cluster.ts';
import type { RefusedRoute } from '../ports/refused-route.ts';
import type { RouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import type { Target } from '../rollout/model/plan.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';

/** Objects whose name and namespace lead to the pods. */
export interface NamedService extends Pick<Target, 'subsets'> {
  readonly namespace: string;
  readonly name: string;
}

const MOST_NAMED = 3;

export interface RefusedThere {
  readonly route: RefusedRoute;
  readonly evidence: string;
}

/** What no router works with, where the cluster has it. Best effort: it is only told beside another error. */
export const refusedIn = async (
  cluster: Cluster,
  refused: readonly RefusedRoute[],
  service: NamedService,
  signal: AbortSignal,
): Promise<readonly RefusedThere[]> => {
  const kinds = refused.flatMap((route) => route.kinds.map((kind) => ({ route, kind })));
  const answer = await cluster.discover(
    kinds.map(({ kind }) => kind),
    signal,
  );
  if (answer.kind !== 'ok') return [];
  const served = kinds.flatMap(({ route, kind }, index) => {
    const [apiVersion] = answer.value[index] ?? [];
    return apiVersion === undefined ? [] : [{ route, kind: { ...kind, apiVersion } }];
  });
  const listed = await Promise.all(
    served.map(async ({ route, kind }) => ({
      route,
      kind,
      names: namesOfService(
        await cluster.list(listRef(kind, kind.isNamespaced ? service.namespace : ''), signal),
        service,
      ),
    })),
  );
  return refused.flatMap((route) => {
    const ofRoute = listed.filter((one) => one.route === route);
    const objects = ofRoute.flatMap(({ kind, names }) => names.map((name) => `${kind.kind} ${name}`));
    const [first] = ofRoute;
    if (first === undefined || (objects.length === 0 && route.isUsual === true)) return [];
    const evidence =
      objects.length === 0
        ? `this cluster serves ${first.kind.plural}.${groupOf(first.kind)}`
        : `${objects.slice(0, MOST_NAMED).join(', ')} (${groupOf(first.kind)}) ${objects.length === 1 ? 'names' : 'name'} it`;
    return [{ route, evidence }];
  });
};

const namesOfService = (answer: CallResult<readonly KubeObject[]>, service: NamedService): readonly string[] =>
  answer.kind === 'ok'
    ? answer.value.filter((object) => namesService(object, service)).map(({ metadata }) => metadata.name)
    : [];

/** Where a mesh that is refused works by another's kind: the finding for the first of these routes; null: nothing of that. */
export const refusedMesh = async (
  cluster: Cluster,
  refused: readonly RefusedRoute[],
  routes: readonly ObjectRef[],
  signal: AbortSignal,
): Promise<Finding | null> => {
  const taking = refused.flatMap((route) => {
    const taken = routes.find((ref) => route.takes.includes(`${ref.plural}.${groupOf(ref)}`));
    return taken === undefined ? [] : route.kinds.map((kind) => ({ route, kind, taken }));
  });
  if (taking.length === 0) return null;
  const answer = await cluster.discover(
    taking.map(({ kind }) => kind),
    signal,
  );
  if (answer.kind !== 'ok') return problemFinding(answer, 'the kinds of routes', cluster.server);
  const there = taking.find((_, index) => (answer.value[index]?.length ?? 0) > 0);
  if (there === undefined) return null;
  const { route, kind, taken } = there;
  return finding(
    'route-mesh-unsupported',
    refText(taken),
    `${route.why}, and this cluster serves ${kind.plural}.${groupOf(kind)}`,
    `${route.wayOut}; where nothing of it runs any more, remove its definitions (kubectl get crd)`,
  );
};

/** A named route that is there after all, but in a group that is refused; null: it is not. Best effort, as `refusedIn`. */
export const refusedSameName = async (
  cluster: Cluster,
  refused: readonly RefusedRoute[],
  { kind, namespace, name }: Pick<ObjectRef, 'kind' | 'namespace' | 'name'>,
  signal: AbortSignal,
): Promise<Finding | null> => {
  for (const route of refused)
    for (const type of route.kinds.filter((one) => one.kind === kind && one.isNamespaced)) {
      const listed = await cluster.list(listRef(type, namespace), signal);
      if (listed.kind !== 'ok' || !listed.value.some(({ metadata }) => metadata.name === name)) continue;
      const where = `${kind} ${namespace}/${name}`;
      return finding(
        'route-group-unsupported',
        where,
        `${where} is of ${groupOf(type)}, and ${route.why}`,
        route.wayOut,
      );
    }
  return null;
};

const versionOf = (apiVersion: string): string => apiVersion.slice(apiVersion.indexOf('/') + 1);

/**
 * Kinds of routes that the cluster serves, and in no version that a router works with: their objects are not looked at.
 * Best effort: it is only told beside another error.
 */
export const unknownVersions = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const all = routers.flatMap(({ kinds }) => kinds);
  const kinds = [...new Map(all.map((kind) => [resourceOf(kind), kind])).values()];
  const answer = await cluster.discover(kinds, signal);
  if (answer.kind !== 'ok') return [];
  return kinds.flatMap((kind, index) => {
    const served = (answer.value[index] ?? []).map(versionOf);
    if (served.length === 0 || served.some((version) => kind.versions.includes(version))) return [];
    return [
      `${resourceOf(kind)} are served in ${served.join(', ')} only, and looked for in ${kind.versions.join(', ')} only`,
    ];
  });
};

const resourceOf = (kind: RouteKind): string => `${kind.plural}.${groupOf(kind)}`;
