import { DEPLOYMENT, getApiGroup, HPA_KIND, POD, SCALED_OBJECT, SERVICE } from '../../base/kube/objects.ts';
import { createListRef, type ResourceKind } from '../../base/kube/refs.ts';
import type { CallProblem, CallResult, Cluster } from '../../base/ports/cluster.ts';
import { getCanaryAnalysisField } from '../flagger/canary.ts';
import type { MigrationSources } from '../translate.ts';
import { getSpecField, type SourceObject } from './field.ts';
import {
  ALERT_PROVIDER_KIND,
  ANALYSIS_TEMPLATE_KIND,
  ARGO_ROLLOUT_KIND,
  CLUSTER_ANALYSIS_TEMPLATE_KIND,
  createSourceObject,
  DESTINATION_RULE,
  FLAGGER_CANARY_KIND,
  formatKindWithGroup,
  isSourceOfKind,
  METRIC_TEMPLATE_KIND,
  RELEASE_KINDS,
  type SkippedSource,
} from './sources.ts';

/** `migrate` can only list objects and discover APIs, so it cannot change the cluster. */
export type ListOnlyCluster = Pick<Cluster, 'list' | 'discover'>;

interface KindListing {
  readonly resource: string;
  readonly namespace: string;
  readonly sources: readonly SourceObject[];
  readonly problem: CallProblem | null;
}

type ListKinds = (
  kinds: readonly ResourceKind[],
  namespace: string,
  labels?: string,
) => Promise<readonly KindListing[]>;

const CUTOVER_KINDS = [DEPLOYMENT, SERVICE, HPA_KIND, SCALED_OBJECT, DESTINATION_RULE];
const FLAGGER_REFERENCED_KINDS = [METRIC_TEMPLATE_KIND, ALERT_PROVIDER_KIND];

/** Lists each kind in a version that the cluster serves, and skips kinds that are not installed. */
const createKindLister =
  (cluster: ListOnlyCluster, servedVersions: ReadonlyMap<string, readonly string[]>, signal: AbortSignal): ListKinds =>
  (kinds, namespace, labels = '') =>
    Promise.all(
      kinds.map(async (kind) => {
        const versions = servedVersions.get(formatKindWithGroup(kind)) ?? [];
        const apiVersion = versions.includes(kind.apiVersion) ? kind.apiVersion : versions[0];
        const emptyListing = {
          resource: [kind.plural, getApiGroup(kind)].filter(Boolean).join('.'),
          namespace,
          sources: [],
          problem: null,
        };
        if (apiVersion === undefined) return emptyListing;
        const response = await cluster.list(createListRef({ ...kind, apiVersion }, namespace, labels), signal);
        if (response.kind !== 'ok') return { ...emptyListing, problem: response };
        return { ...emptyListing, sources: response.value.map((object) => createSourceObject(object)) };
      }),
    );

/** Lists the namespaces of the MetricTemplates and AlertProviders that a Canary refers to. */
const listReferencedNamespaces = (canary: SourceObject): readonly string[] => {
  const analysis = getCanaryAnalysisField(getSpecField(canary));
  const references = [
    ...analysis.items('metrics').map((metric) => metric.get('templateRef')),
    ...analysis.items('alerts').map((alert) => alert.get('providerRef')),
  ];
  return references
    .filter((reference) => reference.text('name') !== '')
    .map((reference) => reference.text('namespace') || (canary.namespace ?? ''));
};

const flattenListedObjects = (listings: readonly KindListing[]): readonly SourceObject[] =>
  listings.flatMap(({ sources }) => sources);

const describeFailedListings = (listings: readonly KindListing[]): readonly SkippedSource[] => {
  const skipped: SkippedSource[] = [];
  for (const { resource, problem } of listings) {
    if (problem !== null) skipped.push({ location: resource, reason: `Could not be listed: ${problem.message}` });
  }
  return skipped;
};

/**
 * Reads the analysis templates, workloads and routes that the Canaries and Rollouts need. Namespaces are read one at a
 * time, because a cluster may have hundreds.
 */
const readObjectsReferencedByReleases = async (
  releases: readonly SourceObject[],
  routes: readonly ResourceKind[],
  list: ListKinds,
): Promise<MigrationSources> => {
  const canaries = releases.filter((release) => isSourceOfKind(release, FLAGGER_CANARY_KIND));
  const rollouts = releases.filter((release) => isSourceOfKind(release, ARGO_ROLLOUT_KIND));
  const templates: KindListing[] = [];
  const cutoverListings: KindListing[] = [];
  if (rollouts.length > 0) templates.push(...(await list([CLUSTER_ANALYSIS_TEMPLATE_KIND], '')));
  for (const namespace of new Set(canaries.flatMap(listReferencedNamespaces)))
    templates.push(...(await list(FLAGGER_REFERENCED_KINDS, namespace)));
  for (const namespace of new Set(releases.map((release) => release.namespace ?? ''))) {
    const cutoverKinds = [...CUTOVER_KINDS, ...routes];
    if (rollouts.some((rollout) => rollout.namespace === namespace)) {
      templates.push(...(await list([ANALYSIS_TEMPLATE_KIND], namespace)));
      cutoverKinds.push(POD);
    }
    cutoverListings.push(...(await list(cutoverKinds, namespace)));
  }
  // The Flagger controller's Deployment is read because its flags set the defaults for every Canary. If RBAC forbids
  // reading it, the migration report asks the user to supply those values.
  const controller = canaries.length > 0 ? await list([DEPLOYMENT], '', 'app.kubernetes.io/name=flagger') : [];
  const failedByNamespace = Map.groupBy(
    cutoverListings.filter(({ problem }) => problem !== null),
    ({ namespace }) => namespace,
  );
  return {
    sources: flattenListedObjects([...templates, ...cutoverListings, ...controller]),
    skipped: describeFailedListings(templates),
    unlistedByNamespace: new Map(
      [...failedByNamespace].map(([namespace, listings]) => [namespace, listings.map(({ resource }) => resource)]),
    ),
  };
};

/**
 * Reads a namespace's Canaries and Rollouts, the templates that they refer to, and the objects that the cutover script
 * needs. If `namespace` is '', all namespaces are read. Secrets and ConfigMaps are never read.
 */
export const readMigrationSourcesFromCluster = async (
  cluster: ListOnlyCluster,
  namespace: string,
  routeKinds: readonly ResourceKind[],
  signal: AbortSignal,
): Promise<CallResult<MigrationSources>> => {
  const routes = [...new Map(routeKinds.map((kind) => [formatKindWithGroup(kind), kind])).values()];
  const kinds = [
    ...RELEASE_KINDS,
    ...FLAGGER_REFERENCED_KINDS,
    ANALYSIS_TEMPLATE_KIND,
    CLUSTER_ANALYSIS_TEMPLATE_KIND,
    POD,
    ...CUTOVER_KINDS,
    ...routes,
  ];
  const discovery = await cluster.discover(kinds, signal);
  if (discovery.kind !== 'ok') return discovery;
  const list = createKindLister(
    cluster,
    new Map(kinds.map((kind, index) => [formatKindWithGroup(kind), discovery.value[index] ?? []])),
    signal,
  );
  const releaseListings = await list(RELEASE_KINDS, namespace);
  const releases = flattenListedObjects(releaseListings);
  const [problem] = releaseListings.flatMap((listing) => listing.problem ?? []);
  if (releases.length === 0 && problem !== undefined) return problem;
  const relatedObjects = await readObjectsReferencedByReleases(releases, routes, list);
  return {
    kind: 'ok',
    value: {
      ...relatedObjects,
      sources: [...releases, ...relatedObjects.sources],
      skipped: [...describeFailedListings(releaseListings), ...relatedObjects.skipped],
    },
  };
};
