import { type Finding, finding } from '../findings/finding.ts';
import { sentence } from '../findings/sentence.ts';
import { crossesNamespaces } from '../kube/objects/cross-namespace.ts';
import {
  groupOf,
  type KubeObject,
  type ListRef,
  listRef,
  type ObjectCache,
  type ObjectRef,
  objectRef,
  type ResourceKind,
  refKey,
  refText,
} from '../kube/objects/objects.ts';
import { namesService } from '../kube/objects/service-host.ts';
import type { CallResult, Cluster } from '../ports/cluster.ts';
import type { RefusedRoute } from '../ports/refused-route.ts';
import type { RouteKind, StableService, TrafficRouter } from '../ports/traffic-router.ts';
import type { Routing } from '../rollout/reconciler/context.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { ok, problem, type Result } from '../util/units.ts';

// Route discovery: finds the route that leads to the Service when `route` does not name one.

export interface Chosen {
  readonly router: TrafficRouter;
  readonly routes: readonly ObjectRef[];
  /** The first of the words for each kind that was chosen. */
  readonly words: readonly string[];
  /** Where routes were looked for: the objects of each kind, by `refKey` of its list. */
  readonly lists?: ObjectCache['lists'];
  readonly findings: readonly Finding[];
}

interface Candidate {
  readonly router: TrafficRouter;
  readonly ref: ObjectRef;
  readonly object: KubeObject | null;
  readonly word: string;
}

/** Each kind in the best version that the cluster serves, or null. One discovery call covers all kinds. */
export const servedOf = async (
  cluster: Cluster,
  kinds: readonly RouteKind[],
  signal: AbortSignal,
): Promise<Result<readonly (ResourceKind | null)[], Finding>> => {
  const answer = await cluster.discover(kinds, signal);
  if (answer.kind !== 'ok') return problem(problemFinding(answer, 'route kinds', cluster.server));
  return ok(
    kinds.map((kind, index) => {
      const versions = answer.value[index] ?? [];
      const known = kind.versions.map((version) => `${groupOf(kind)}/${version}`);
      const apiVersion = known.find((wanted) => versions.includes(wanted));
      return apiVersion === undefined ? null : { apiVersion, kind: kind.kind, plural: kind.plural };
    }),
  );
};

interface Listed {
  readonly objects: ReadonlyMap<string, readonly KubeObject[]>;
  /** Served kinds that these credentials may not list. */
  readonly unlisted: readonly ListRef[];
}

/** Lists each once, all at the same time; several routers may work on one kind. */
const listAll = async (
  cluster: Cluster,
  refs: readonly ListRef[],
  signal: AbortSignal,
): Promise<Result<Listed, Finding>> => {
  const unique = [...new Map(refs.map((ref) => [refKey(ref), ref])).values()];
  const answers = await Promise.all(unique.map(async (ref) => ({ ref, answer: await cluster.list(ref, signal) })));
  const objects = new Map<string, readonly KubeObject[]>();
  for (const { ref, answer } of answers) {
    if (answer.kind === 'ok') objects.set(refKey(ref), answer.value);
    else if (answer.kind !== 'missing' && answer.kind !== 'forbidden')
      return problem(problemFinding(answer, `${ref.plural} in ${ref.namespace}`, cluster.server));
  }
  const unlisted = answers.flatMap(({ ref, answer }) => (answer.kind === 'forbidden' ? [ref] : []));
  return ok({ objects, unlisted });
};

const kindIn = ({ kinds }: TrafficRouter, ref: Pick<ObjectRef, 'apiVersion' | 'plural'>): RouteKind | null =>
  kinds.find((kind) => kind.plural === ref.plural && groupOf(kind) === groupOf(ref)) ?? null;

const yieldsTo = (routers: readonly TrafficRouter[], ref: Pick<ObjectRef, 'apiVersion' | 'plural'>): boolean =>
  routers.map((router) => kindIn(router, ref)).some((kind) => kind?.yields === true);

interface Candidates {
  readonly found: readonly Candidate[];
  /** Objects that name the Service, and that their router does not take for its own. */
  readonly passedOver: readonly Candidate[];
  readonly unlisted: string | null;
  readonly lists: ObjectCache['lists'];
}

const listCandidates = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  service: StableService,
  signal: AbortSignal,
): Promise<Result<Candidates, Finding>> => {
  const kinds = routers.flatMap((router) => router.kinds.map((kind) => ({ router, kind })));
  const types = kinds.map(({ kind }) => kind);
  const served = await servedOf(cluster, types, signal);
  if (!served.ok) return served;
  const lists = kinds.flatMap(({ router }, index) => {
    const type = served.value[index] ?? null;
    return type === null ? [] : [{ router, type, ref: listRef(type, service.namespace) }];
  });
  const refs = lists.map(({ ref }) => ref);
  const listed = await listAll(cluster, refs, signal);
  if (!listed.ok) return listed;
  const objectsOf = (ref: ListRef): readonly KubeObject[] => listed.value.objects.get(refKey(ref)) ?? [];
  const objects = [...listed.value.objects.values()].flat();
  const candidate = (router: TrafficRouter, ref: ObjectRef): Candidate => ({
    router,
    ref,
    object: objects.find(({ kind, metadata }) => kind === ref.kind && metadata.name === ref.name) ?? null,
    word: kindIn(router, ref)?.aliases[0] ?? ref.kind.toLowerCase(),
  });
  const all = routers.flatMap((router) => {
    const own = lists.filter((list) => list.router === router).flatMap(({ ref }) => objectsOf(ref));
    return router.candidates(own, service).map((ref) => candidate(router, ref));
  });
  const first = all.filter(({ ref }) => !yieldsTo(routers, ref));
  const found = first.length === 0 ? all : first;
  const passedOver = lists.flatMap(({ router, type, ref }) =>
    objectsOf(ref)
      .filter((object) => namesService(object, service))
      .map(({ metadata }) => candidate(router, objectRef(type, service.namespace, metadata.name))),
  );
  const missed = listed.value.unlisted.filter((ref) => first.length === 0 || !yieldsTo(routers, ref));
  const unlisted = unlistedText(missed, service.namespace);
  return ok({ found, passedOver, unlisted, lists: listed.value.objects });
};

/** Whether the routes belong to one router, which always splits them together. */
const areJoined = (found: readonly Candidate[], service: StableService): boolean =>
  found.every((one) =>
    found.every(
      (other) =>
        one.router === other.router &&
        one.object !== null &&
        other.object !== null &&
        one.router.joined?.(one.object, other.object, service) === true,
    ),
  );

/** Routes named by kind only, such as `ingress/NAME`, which does not identify the router. */
export type Wanted = readonly { readonly kind: string; readonly name: string }[];

const isWanted = ({ ref }: Candidate, wanted: Wanted | null): boolean =>
  wanted === null || wanted.some(({ kind, name }) => name === ref.name && kind === ref.kind.toLowerCase());

/** Every named route matches exactly one router, and it is the same router for all. */
const areAsNamed = (found: readonly Candidate[], wanted: Wanted | null): boolean =>
  found.length === wanted?.length &&
  takenTwice(found).length === 0 &&
  found.every(({ router }) => router === found[0]?.router);

/**
 * The only object of all routers' kinds that leads to the Service, or several that cannot be split by themselves. `wanted`:
 * those that it may be.
 */
export const findRoute = async (
  cluster: Cluster,
  { routers, refused }: Routing,
  service: StableService,
  signal: AbortSignal,
  wanted: Wanted | null = null,
): Promise<Result<Chosen, Finding>> => {
  const listed = await listCandidates(cluster, routers, service, signal);
  if (!listed.ok) return problem(nameable(listed.problem));
  const { unlisted, lists } = listed.value;
  const found = listed.value.found.filter((one) => isWanted(one, wanted));
  const [first, ...others] = found;
  if (first === undefined) return problem(await noRoute(cluster, { routers, refused }, service, listed.value, signal));
  if (others.length > 0 && !areAsNamed(found, wanted) && !areJoined(found, service))
    return problem(severalRoutes(found, service, unlisted));
  return ok({
    router: first.router,
    routes: found.map(({ ref }) => ref),
    words: found.map(({ word }) => word),
    lists,
    findings: unlisted === null ? [] : [unlistedKinds(unlisted)],
  });
};

// --- what is reported ---------------------------------------------------------------

/** The failing kind may be an unused one, such as a CRD whose conversion webhook is gone. */
const nameable = (found: Finding): Finding => ({
  ...found,
  advice: [found.advice ?? [], 'To skip discovery of other kinds, set `route: KIND/NAME`.'].flat().join(' '),
});

const unlistedText = (refs: readonly ListRef[], namespace: string): string | null => {
  if (refs.length === 0) return null;
  const names = refs.map((ref) => `${ref.plural}.${groupOf(ref)}`).join(', ');
  return `Missing RBAC permission to list ${names} in namespace ${namespace}, so routes of these kinds were not discovered.`;
};

const unlistedKinds = (unlisted: string): Finding =>
  finding('route-kinds-unlisted', 'route', unlisted, 'Set `route: KIND/NAME` to skip route discovery.');

const severalRoutes = (found: readonly Candidate[], service: StableService, unlisted: string | null): Finding => {
  const names = found.map(nameOf).join(', ');
  const twice = takenTwice(found)
    .map((same) => ` ${same.map(nameOf).join(' and ')} are the same ${same[0]?.ref.kind}.`)
    .join('');
  const how = twice === '' ? '' : ' Use the prefix of the controller that serves it.';
  const more = unlisted === null ? '' : ` ${unlisted}`;
  return finding(
    'route-ambiguous',
    'route',
    `Several routes point to Service ${service.name}: ${names}.${twice}${how}${more}`,
    toPaste(found),
  );
};

/** Objects that several routers claim, such as an Ingress with annotations for each. */
const takenTwice = (found: readonly Candidate[]): readonly (readonly Candidate[])[] =>
  [...new Set(found.map(({ ref }) => refKey(ref)))]
    .map((key) => found.filter(({ ref }) => refKey(ref) === key))
    .filter((same) => same.length > 1);

const nameOf = ({ word, ref }: Candidate): string => `${word}/${ref.name}`;

/** One block per router, because a rollout uses a single router. */
const toPaste = (found: readonly Candidate[]): string => {
  const routers = [...new Set(found.map(({ router }) => router))];
  const blocks = routers.map((router) => {
    const lines = found.filter((one) => one.router === router).map((one) => `  ${nameOf(one)}`);
    return `route: |\n${lines.join('\n')}`;
  });
  return routers.length === 1
    ? `List the routes to split:\n${blocks.join('\n')}`
    : `List the routes to split, all from the same router:\n${blocks.join('\n# or\n')}`;
};

const othersOf = (found: readonly Candidate[]) =>
  found.flatMap(({ router, object }) => (object === null ? [] : (router.others?.(object) ?? [])));

/** For an Ingress without a class, or whose controller cannot split: only the user knows its controller. */
const passedOverText = (passedOver: readonly Candidate[]): readonly string[] => {
  const keys = [...new Set(passedOver.map(({ ref }) => refKey(ref)))].slice(0, MOST_NAMED);
  return keys.map((key) => {
    const same = passedOver.filter(({ ref }) => refKey(ref) === key);
    const [others] = othersOf(same);
    if (others !== undefined) return `${same[0]?.ref.kind} ${same[0]?.ref.name} ${others.whose}`;
    const words = same.map((one) => `\`${nameOf(one)}\``).join(' or ');
    return `${same[0]?.ref.kind} ${same[0]?.ref.name} references the Service, but nothing identifies it as ${words}`;
  });
};

const BY_PODS = 'Without a router that can split requests, `route: replicas` splits by pod count.';

const MOST_ELSEWHERE = 10;

/** As `route` names them. They are only suggested: another namespace is never written unasked. Few may list them. */
const routesElsewhere = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  service: StableService,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const found = await Promise.all(
    routers.flatMap((router) =>
      router.kinds.filter(crossesNamespaces).map(async (kind) => {
        const listed = await cluster.list(listRef(kind, ''), signal);
        return router
          .candidates(listed.kind === 'ok' ? listed.value : [], service)
          .filter(({ namespace }) => namespace !== service.namespace)
          .map(({ namespace, name }) => `${kind.aliases[0]}/${namespace}/${name}`);
      }),
    ),
  );
  return found.flat().slice(0, MOST_ELSEWHERE);
};

const noRoute = async (
  cluster: Cluster,
  { routers, refused }: Routing,
  service: StableService,
  { unlisted, passedOver }: Candidates,
  signal: AbortSignal,
): Promise<Finding> => {
  const [others, unknown, far] = await Promise.all([
    refusedIn(cluster, refused, service, signal),
    unknownVersions(cluster, routers, signal),
    routesElsewhere(cluster, routers, service, signal),
  ]);
  if (far.length > 0) {
    const message = `No route in namespace ${service.namespace} points to Service ${service.name}, but ${far.length === 1 ? 'a route in another namespace does' : 'routes in other namespaces do'}.`;
    return finding(
      'route-none-found',
      'route',
      message,
      `List the routes to split:\nroute: |\n${far.map((line) => `  ${line}`).join('\n')}`,
    );
  }
  const waysOut = [...new Set(othersOf(passedOver).map(({ wayOut }) => wayOut))];
  const elsewhere = 'For an HTTPRoute or VirtualService in another namespace, use `KIND/NAMESPACE/NAME`.';
  const base = [...(waysOut.length === 0 ? ['Set `route: KIND/NAME`.', elsewhere] : []), BY_PODS];
  const clauses = [
    `No route points to Service ${service.name}.`,
    ...(unlisted === null ? [] : [unlisted]),
    ...passedOverText(passedOver),
    ...unknown,
    ...others.map(({ evidence, route }) => `${evidence}, but ${route.why}`),
  ];
  const advice = [...waysOut, ...base, ...others.map(({ route }) => `${route.name}: ${route.wayOut}`)]
    .map(sentence)
    .join(' ');
  return finding(
    'route-none-found',
    'route',
    clauses.map(sentence).join(' '),
    advice,
    unlisted === null ? {} : { code: 'forbidden' },
  );
};

// Detects unsupported route kinds, API versions and meshes, to explain why no route was found.

const MOST_NAMED = 3;

interface RefusedThere {
  readonly route: RefusedRoute;
  readonly evidence: string;
}

/** Unsupported route kinds that the cluster serves. Best effort: it only adds detail to another error. */
const refusedIn = async (
  cluster: Cluster,
  refused: readonly RefusedRoute[],
  service: StableService,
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
        ? `This cluster serves ${first.kind.plural}.${groupOf(first.kind)}`
        : `${objects.slice(0, MOST_NAMED).join(', ')} (${groupOf(first.kind)}) ${objects.length === 1 ? 'references' : 'reference'} the Service`;
    return [{ route, evidence }];
  });
};

const namesOfService = (answer: CallResult<readonly KubeObject[]>, service: StableService): readonly string[] =>
  answer.kind === 'ok'
    ? answer.value.filter((object) => namesService(object, service)).map(({ metadata }) => metadata.name)
    : [];

/** A finding if an unsupported mesh is installed that also reads the kind of these routes, or null. */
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
  if (answer.kind !== 'ok') return problemFinding(answer, 'route kinds', cluster.server);
  const there = taking.find((_, index) => (answer.value[index]?.length ?? 0) > 0);
  if (there === undefined) return null;
  const { route, kind, taken } = there;
  return finding(
    'route-mesh-unsupported',
    refText(taken),
    `This cluster serves ${kind.plural}.${groupOf(kind)}, and ${route.why}.`,
    `${sentence(route.wayOut)} If that mesh is no longer running, delete its CRDs (\`kubectl get crd\`).`,
  );
};

/** A finding if the named route exists in an unsupported API group, or null. Best effort, as `refusedIn`. */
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
        `${where} belongs to API group ${groupOf(type)}, and ${route.why}.`,
        sentence(route.wayOut),
      );
    }
  return null;
};

const versionOf = (apiVersion: string): string => apiVersion.slice(apiVersion.indexOf('/') + 1);

/**
 * Kinds of routes that the cluster serves, and in no version that a router works with: their objects are not looked at.
 * Best effort: it only adds detail to another error.
 */
const unknownVersions = async (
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
      `The cluster serves ${resourceOf(kind)} only in ${served.join(', ')}, but the action supports only ${kind.versions.join(', ')}`,
    ];
  });
};

const resourceOf = (kind: RouteKind): string => `${kind.plural}.${groupOf(kind)}`;
