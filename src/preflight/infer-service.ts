import {
  type KubeObject,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
  objectRef,
  type ReadRef,
} from '../kube/objects/objects.ts';
import type { ServiceHost } from '../kube/objects/service-host.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { PathKind } from '../ports/rule.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Workload, WorkloadRequest } from '../ports/workload.ts';
import type { RouteChoice, Spec } from '../rollout/model/spec.ts';
import { EMPTY_CACHE, mergeCaches, readAll } from '../rollout/reconciler/read.ts';
import { routerNamed } from './choose-route.ts';

interface Input {
  readonly spec: Spec;
  readonly routers: readonly TrafficRouter[];
  readonly paths: readonly PathKind[];
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
}

interface Place {
  readonly path: PathKind;
  readonly ref: ReadRef;
  readonly objects: (cache: ObjectCache) => readonly KubeObject[];
}

/** The routes that were named, or the lists in which one is looked for. */
const placesOf = ({ routers, paths }: Input, choice: RouteChoice | null, namespace: string): readonly Place[] => {
  const router = routerNamed(routers, choice);
  if (choice?.kind !== 'objects' || router === null)
    return paths.map((path) => {
      const ref = listRef(path.type, namespace);
      return { path, ref, objects: (cache) => listIn(cache, ref) };
    });
  return choice.routes.flatMap(({ kind: word, name }) => {
    const kind = router.kinds.find(({ aliases }) => aliases.includes(word))?.kind;
    const path = paths.find((one) => one.router === router.name && one.type.kind === kind);
    if (path === undefined) return [];
    const ref = objectRef(path.type, namespace, name);
    return [{ path, ref, objects: (cache: ObjectCache) => [objectIn(cache, ref)].filter((object) => object !== null) }];
  });
};

/**
 * Of several Services on stable's pods, as a headless one beside the usual, the only one that the route leads to. What
 * cannot be read is left out: whoever needs it tells that.
 */
export const withInferredService = async (
  input: Input,
  request: WorkloadRequest,
  discovered: ObjectCache,
): Promise<WorkloadRequest> => {
  const { namespace, service, unit } = request;
  const names = service === null && unit === 'requests' ? input.workload.services(discovered, request) : [];
  if (names.length < 2) return request;
  const places = placesOf(input, input.spec.route, namespace);
  const answers = await Promise.all(places.map(({ ref }) => readAll(input.cluster, [ref], input.signal)));
  const cache = answers.reduce((all, one) => (one.kind === 'read' ? mergeCaches(all, one.seen) : all), EMPTY_CACHE);
  const among = (test: (path: PathKind, object: KubeObject, service: ServiceHost) => boolean): readonly string[] =>
    names.filter((name) =>
      places.some(({ path, objects }) => objects(cache).some((object) => test(path, object, { namespace, name }))),
    );
  // Argo Rollouts wants two Services in the route, on the same pods once it is gone: the one with weight 0 is not meant.
  const [serving, ...rivals] = among(
    (path, object, one) => path.splits(object, one) && path.leadsTo(object, one) === true,
  );
  const named = among((path, object, one) => path.splits(object, one) || path.leadsTo(object, one) === true);
  // Of `web` and `web-canary`, which a rule for testers may still have, the second is not stable's.
  const [only, ...others] = named.filter((name) => !named.some((other) => name === `${other}-canary`));
  const inferred = serving !== undefined && rivals.length === 0 ? serving : others.length === 0 ? only : undefined;
  return inferred === undefined ? request : { ...request, service: inferred };
};
