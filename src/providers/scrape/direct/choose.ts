import { isReady } from '../../../kube/objects/conditions.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { Cluster } from '../../../ports/cluster.ts';
import type { MetricsProvider } from '../../../ports/metrics-provider.ts';
import type { Sample } from '../../../rollout/model/sample.ts';
import type { Ms } from '../../../util/units.ts';
import type { CounterQuery } from '../counters.ts';
import { createScrape } from '../index.ts';
import { createPodReader } from '../read-pod.ts';
import { agree } from './agreement.ts';
import { countsReads } from './own-reads.ts';
import { type Place, placesOf } from './places.ts';
import { isTold } from './twins.ts';

export interface DirectScrapeOptions {
  readonly cluster: Pick<Cluster, 'list' | 'read' | 'podProxy' | 'can'>;
  readonly clock: Pick<Clock, 'now'>;
}

/** The metrics that pods are read for; `how` says where, or why for none. */
export interface Choice {
  readonly metrics: readonly string[];
  readonly how: string;
  readonly pods: MetricsProvider | null;
}

/** A little less than the time between two looks at a canary that seems to fail. */
const ROUND_MS: Ms = 200;

const none = (how: string): Choice => ({ metrics: [], how, pods: null });

/** Tries it on stable, whose `queries` these are. Any doubt leaves a metric to the store. */
export const choose = async (
  store: MetricsProvider,
  queries: readonly CounterQuery[],
  options: DirectScrapeOptions,
  signal: AbortSignal,
): Promise<Choice> => {
  const { cluster, clock } = options;
  const listed = queries[0] === undefined ? null : await cluster.list(queries[0].pods, signal);
  const pod =
    listed?.kind === 'ok' ? listed.value.find((one) => isReady(one) && !one.metadata.deletionTimestamp) : undefined;
  if (pod === undefined) return none('no pod of stable could be asked');
  const places = await placesOf(pod, cluster, signal);
  if (places.length === 0) return none('no annotation, monitor or name of a port says where they have their metrics');
  const { namespace = '' } = pod.metadata;
  const may = await cluster.can([{ verb: 'get', group: '', resource: 'pods/proxy', namespace, name: null }], signal);
  if (may.kind !== 'ok' || may.value[0] !== true)
    return none(
      "that needs the right to `get` `pods/proxy`, which reaches every GET on every port of the namespace's pods",
    );
  const stored = await store.sample(queries, clock.now(), clock.now(), signal);
  const refused: string[] = [];
  for (const place of places) {
    const choice = await tryPlace(place, queries, stored, options, signal);
    if (choice.pods !== null) return choice;
    refused.push(choice.how);
  }
  return none(refused.join('; '));
};

const tryPlace = async (
  { where, by, endpoint }: Place,
  queries: readonly CounterQuery[],
  stored: readonly Sample[],
  options: DirectScrapeOptions,
  signal: AbortSignal,
): Promise<Choice> => {
  // Unasked, nothing is sent to a pod's address: in the runner's network it may be somebody else's.
  const ways = { ...options, http: null };
  const read = await createScrape({ ...ways, spec: where }).sample(queries, 0, 0, signal);
  const doubts = await Promise.all(
    queries.map(async (query, index) => {
      const [theirs, own] = [stored.find(({ metric }) => metric === query.metric), read[index]];
      if (own?.kind === 'error' && own.code === 'metrics-unreachable') return 'they do not answer with metrics';
      if (!isTold(theirs) || !isTold(own) || !agree(query, theirs, own))
        return 'they do not show the series that the store has';
      const isCounted = await countsReads(query, theirs, { reader: createPodReader(ways), endpoint }, signal);
      return isCounted ? 'they seem to count each reading as a request' : null;
    }),
  );
  const metrics = queries.filter((_, index) => doubts[index] === null).map(({ metric }) => metric);
  const how = `at \`:${endpoint.port}${endpoint.path.slice(0, 250)}\` (by ${by})`;
  if (metrics.length === 0) return none(`${how} ${doubts[0]}`);
  return { metrics, how, pods: createScrape({ ...ways, spec: where, roundMs: ROUND_MS }) };
};
