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

/** All that a migration can do to a cluster. */
export type Lister = Pick<Cluster, 'list' | 'discover'>;

interface Listed {
  readonly resource: string;
  readonly namespace: string;
  readonly sources: readonly Source[];
  readonly problem: CallProblem | null;
}

type List = (kinds: readonly ResourceKind[], namespace: string, labels?: string) => Promise<readonly Listed[]>;

const AROUND = [DEPLOYMENT, SERVICE, HORIZONTAL_POD_AUTOSCALER, SCALED_OBJECT, DESTINATION_RULE];
const OF_FLAGGER = [METRIC_TEMPLATE, ALERT_PROVIDER];

/** Lists each kind in a version that the cluster serves, and skips kinds that are not installed. */
const listOf =
  (cluster: Lister, served: ReadonlyMap<string, readonly string[]>, signal: AbortSignal): List =>
  (kinds, namespace, labels = '') =>
    Promise.all(
      kinds.map(async (kind) => {
        const versions = served.get(typeOf(kind)) ?? [];
        const apiVersion = versions.includes(kind.apiVersion) ? kind.apiVersion : versions[0];
        const none = {
          resource: [kind.plural, groupOf(kind)].filter(Boolean).join('.'),
          namespace,
          sources: [],
          problem: null,
        };
        if (apiVersion === undefined) return none;
        const answer = await cluster.list(listRef({ ...kind, apiVersion }, namespace, labels), signal);
        return answer.kind === 'ok'
          ? { ...none, sources: answer.value.map((one) => sourceOf(one)) }
          : { ...none, problem: answer };
      }),
    );

/** Those of its templates and alert providers. */
const namespacesOf = (canary: Source): readonly string[] => {
  const analysis = analysisOf(specOf(canary));
  const references = [
    ...itemsOf(at(analysis, 'metrics')).map((one) => at(one, 'templateRef')),
    ...itemsOf(at(analysis, 'alerts')).map((one) => at(one, 'providerRef')),
  ];
  return references
    .filter((one) => textAt(one, 'name') !== '')
    .map((one) => textAt(one, 'namespace') || (canary.namespace ?? ''));
};

const sourcesIn = (all: readonly Listed[]): readonly Source[] => all.flatMap(({ sources }) => sources);

const skippedIn = (all: readonly Listed[]): readonly Skipped[] =>
  all.flatMap(({ resource, problem }) =>
    problem === null ? [] : [{ place: resource, why: `Could not be listed: ${problem.message}` }],
  );

/** One namespace after the other: a cluster may have hundreds. */
const readAround = async (releases: readonly Source[], routes: readonly ResourceKind[], list: List): Promise<Found> => {
  const [canaries, rollouts] = [
    releases.filter((one) => isA(one, CANARY)),
    releases.filter((one) => isA(one, ROLLOUT)),
  ];
  const templates = [...(rollouts.length > 0 ? await list([CLUSTER_TEMPLATE], '') : [])];
  const around: Listed[] = [];
  for (const namespace of new Set(canaries.flatMap(namespacesOf)))
    templates.push(...(await list(OF_FLAGGER, namespace)));
  for (const namespace of new Set(releases.map((one) => one.namespace ?? ''))) {
    const hasRollout = rollouts.some((one) => one.namespace === namespace);
    if (hasRollout) templates.push(...(await list([ANALYSIS_TEMPLATE], namespace)));
    around.push(...(await list([...AROUND, ...routes, ...(hasRollout ? [POD] : [])], namespace)));
  }
  // Its flags are the defaults of every Canary. If RBAC hides it, the report lists the missing values as manual steps.
  const controller = canaries.length > 0 ? await list([DEPLOYMENT], '', 'app.kubernetes.io/name=flagger') : [];
  const failed = Map.groupBy(
    around.filter(({ problem }) => problem !== null),
    ({ namespace }) => namespace,
  );
  return {
    sources: sourcesIn([...templates, ...around, ...controller]),
    skipped: skippedIn(templates),
    unlisted: new Map([...failed].map(([namespace, all]) => [namespace, all.map(({ resource }) => resource)])),
  };
};

/** The releases of a namespace ('': of all), what they name, and what an order has to know. Never a Secret or a ConfigMap. */
export const readCluster = async (
  cluster: Lister,
  namespace: string,
  routeKinds: readonly ResourceKind[],
  signal: AbortSignal,
): Promise<CallResult<Found>> => {
  const routes = [...new Map(routeKinds.map((kind) => [typeOf(kind), kind])).values()];
  const kinds = [...RELEASE_KINDS, ...OF_FLAGGER, ANALYSIS_TEMPLATE, CLUSTER_TEMPLATE, POD, ...AROUND, ...routes];
  const served = await cluster.discover(kinds, signal);
  if (served.kind !== 'ok') return served;
  const list = listOf(cluster, new Map(kinds.map((kind, index) => [typeOf(kind), served.value[index] ?? []])), signal);
  const listed = await list(RELEASE_KINDS, namespace);
  const releases = sourcesIn(listed);
  const [problem] = listed.flatMap((one) => one.problem ?? []);
  if (releases.length === 0 && problem !== undefined) return problem;
  const found = await readAround(releases, routes, list);
  return {
    kind: 'ok',
    value: { ...found, sources: [...releases, ...found.sources], skipped: [...skippedIn(listed), ...found.skipped] },
  };
};
