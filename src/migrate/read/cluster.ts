import {
  DEPLOYMENT,
  groupOf,
  HORIZONTAL_POD_AUTOSCALER,
  listRef,
  POD,
  type ResourceKind,
  SCALED_OBJECT,
  SERVICE,
} from '../../kube/objects/objects.ts';
import type { CallProblem, CallResult, Cluster } from '../../ports/cluster.ts';
import { analysisOf } from '../flagger/canary.ts';
import type { Found } from '../translate.ts';
import { at, itemsOf, type Source, specOf, textAt } from './field.ts';
import {
  ALERT_PROVIDER,
  ANALYSIS_TEMPLATE,
  CANARY,
  CLUSTER_TEMPLATE,
  DESTINATION_RULE,
  isA,
  METRIC_TEMPLATE,
  RELEASE_KINDS,
  ROLLOUT,
  type Skipped,
  sourceOf,
  typeOf,
} from './sources.ts';

/** `migrate` can only list objects and discover APIs, so it cannot change the cluster. */
export type Lister = Pick<Cluster, 'list' | 'discover'>;

interface KindListing {
  readonly resource: string;
  readonly namespace: string;
  readonly sources: readonly Source[];
  readonly problem: CallProblem | null;
}

type ListKinds = (
  kinds: readonly ResourceKind[],
  namespace: string,
  labels?: string,
) => Promise<readonly KindListing[]>;

const CUTOVER_KINDS = [DEPLOYMENT, SERVICE, HORIZONTAL_POD_AUTOSCALER, SCALED_OBJECT, DESTINATION_RULE];
const FLAGGER_REFERENCED_KINDS = [METRIC_TEMPLATE, ALERT_PROVIDER];

/** Lists each kind in a version that the cluster serves, and skips kinds that are not installed. */
const createKindLister =
  (cluster: Lister, servedVersions: ReadonlyMap<string, readonly string[]>, signal: AbortSignal): ListKinds =>
  (kinds, namespace, labels = '') =>
    Promise.all(
      kinds.map(async (kind) => {
        const versions = servedVersions.get(typeOf(kind)) ?? [];
        const apiVersion = versions.includes(kind.apiVersion) ? kind.apiVersion : versions[0];
        const emptyListing = {
          resource: [kind.plural, groupOf(kind)].filter(Boolean).join('.'),
          namespace,
          sources: [],
          problem: null,
        };
        if (apiVersion === undefined) return emptyListing;
        const response = await cluster.list(listRef({ ...kind, apiVersion }, namespace, labels), signal);
        return response.kind === 'ok'
          ? { ...emptyListing, sources: response.value.map((object) => sourceOf(object)) }
          : { ...emptyListing, problem: response };
      }),
    );

/** Lists the namespaces of the MetricTemplates and AlertProviders that a Canary refers to. */
const listReferencedNamespaces = (canary: Source): readonly string[] => {
  const analysis = analysisOf(specOf(canary));
  const references = [
    ...itemsOf(at(analysis, 'metrics')).map((metric) => at(metric, 'templateRef')),
    ...itemsOf(at(analysis, 'alerts')).map((alert) => at(alert, 'providerRef')),
  ];
  return references
    .filter((reference) => textAt(reference, 'name') !== '')
    .map((reference) => textAt(reference, 'namespace') || (canary.namespace ?? ''));
};

const flattenListedSources = (listings: readonly KindListing[]): readonly Source[] =>
  listings.flatMap(({ sources }) => sources);

const describeFailedListings = (listings: readonly KindListing[]): readonly Skipped[] =>
  listings.flatMap(({ resource, problem }) =>
    problem === null ? [] : [{ place: resource, why: `Could not be listed: ${problem.message}` }],
  );

/** Namespaces are read one at a time, because a cluster may have hundreds. */
const readRelatedObjects = async (
  releases: readonly Source[],
  routes: readonly ResourceKind[],
  list: ListKinds,
): Promise<Found> => {
  const [canaries, rollouts] = [
    releases.filter((release) => isA(release, CANARY)),
    releases.filter((release) => isA(release, ROLLOUT)),
  ];
  const templates = [...(rollouts.length > 0 ? await list([CLUSTER_TEMPLATE], '') : [])];
  const cutoverListings: KindListing[] = [];
  for (const namespace of new Set(canaries.flatMap(listReferencedNamespaces)))
    templates.push(...(await list(FLAGGER_REFERENCED_KINDS, namespace)));
  for (const namespace of new Set(releases.map((release) => release.namespace ?? ''))) {
    const hasRollout = rollouts.some((rollout) => rollout.namespace === namespace);
    if (hasRollout) templates.push(...(await list([ANALYSIS_TEMPLATE], namespace)));
    cutoverListings.push(...(await list([...CUTOVER_KINDS, ...routes, ...(hasRollout ? [POD] : [])], namespace)));
  }
  // The Flagger controller's flags are the defaults for every Canary. If RBAC hides its Deployment, the report lists
  // the missing values as manual steps.
  const controller = canaries.length > 0 ? await list([DEPLOYMENT], '', 'app.kubernetes.io/name=flagger') : [];
  const failedByNamespace = Map.groupBy(
    cutoverListings.filter(({ problem }) => problem !== null),
    ({ namespace }) => namespace,
  );
  return {
    sources: flattenListedSources([...templates, ...cutoverListings, ...controller]),
    skipped: describeFailedListings(templates),
    unlisted: new Map(
      [...failedByNamespace].map(([namespace, listings]) => [namespace, listings.map(({ resource }) => resource)]),
    ),
  };
};

/**
 * Reads the Canaries and Rollouts of a namespace, the templates that they refer to, and the objects that the cutover
 * script needs. An empty namespace means all namespaces. Secrets and ConfigMaps are never read.
 */
export const readCluster = async (
  cluster: Lister,
  namespace: string,
  routeKinds: readonly ResourceKind[],
  signal: AbortSignal,
): Promise<CallResult<Found>> => {
  const routes = [...new Map(routeKinds.map((kind) => [typeOf(kind), kind])).values()];
  const kinds = [
    ...RELEASE_KINDS,
    ...FLAGGER_REFERENCED_KINDS,
    ANALYSIS_TEMPLATE,
    CLUSTER_TEMPLATE,
    POD,
    ...CUTOVER_KINDS,
    ...routes,
  ];
  const discovery = await cluster.discover(kinds, signal);
  if (discovery.kind !== 'ok') return discovery;
  const list = createKindLister(
    cluster,
    new Map(kinds.map((kind, index) => [typeOf(kind), discovery.value[index] ?? []])),
    signal,
  );
  const releaseListings = await list(RELEASE_KINDS, namespace);
  const releases = flattenListedSources(releaseListings);
  const [problem] = releaseListings.flatMap((listing) => listing.problem ?? []);
  if (releases.length === 0 && problem !== undefined) return problem;
  const relatedObjects = await readRelatedObjects(releases, routes, list);
  return {
    kind: 'ok',
    value: {
      ...relatedObjects,
      sources: [...releases, ...relatedObjects.sources],
      skipped: [...describeFailedListings(releaseListings), ...relatedObjects.skipped],
    },
  };
};
