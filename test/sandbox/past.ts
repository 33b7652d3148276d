import { PODS } from './cluster/context.ts';
import type { Cluster } from './cluster/index.ts';
import { isReady } from './cluster/kubelet.ts';
import type { KubeObject } from './cluster/objects.ts';
import { list } from './cluster/store.ts';
import { expose } from './counters.ts';
import type { Prometheus } from './prometheus/index.ts';
import type { Replica } from './prometheus/replicas.ts';
import { record } from './prometheus/replicas.ts';
import { namedStreams } from './random.ts';
import type { Traffic } from './traffic.ts';
import { answer } from './traffic.ts';

export interface PastOptions {
  readonly namespace?: string;
  /** The `app` label of the pods whose history is backfilled. */
  readonly app: string;
  /** The length of the history, which ends now. */
  readonly ms: number;
  readonly rps: number;
  readonly seed?: number;
}

interface ScheduledScrape {
  readonly at: number;
  readonly replica: Replica;
}

/** Lists the scrapes of all Prometheus replicas in the period, in chronological order. */
const listScrapeTimes = (
  { replicas, scrapeIntervalMs }: Prometheus,
  from: number,
  to: number,
): readonly ScheduledScrape[] =>
  replicas
    .flatMap((replica) => {
      const count = Math.floor((to - from - replica.skewMs) / scrapeIntervalMs);
      return Array.from({ length: count }, (_, index) => ({
        at: from + replica.skewMs + index * scrapeIntervalMs,
        replica,
      }));
    })
    .sort((a, b) => a.at - b.at);

const listReadyAppPods = (cluster: Cluster, { namespace = 'shop', app }: PastOptions): readonly KubeObject[] =>
  list(cluster.context.store, PODS, namespace).filter((pod) => pod.metadata.labels?.['app'] === app && isReady(pod));

/**
 * Deletes the samples that Prometheus already has for these pods. Otherwise their counters would appear to reset in the
 * middle of the history.
 */
const deletePodSeries = ({ replicas }: Prometheus, names: ReadonlySet<string>): void => {
  for (const { samples } of replicas) {
    for (const [key, { labels }] of samples) if (names.has(labels['pod'] ?? '')) samples.delete(key);
  }
};

/** Backfills a history of requests and scrapes for the pods that are ready now. Their counters continue from there. */
export const makePast = (cluster: Cluster, traffic: Traffic, prometheus: Prometheus, options: PastOptions): void => {
  const { ms, rps, seed = 1 } = options;
  const pods = listReadyAppPods(cluster, options);
  if (pods.length === 0) throw new Error(`no pod with app=${options.app} is ready`);
  const random = namedStreams(seed);
  const [now, from] = [Date.now(), Date.now() - ms];
  deletePodSeries(prometheus, new Set(pods.map(({ metadata }) => metadata.name)));
  let requestCount = 0;
  for (const { at, replica } of listScrapeTimes(prometheus, from, now)) {
    for (; requestCount < ((at - from) / 1000) * rps; requestCount += 1) {
      const pod = pods[Math.floor(random('endpoint')() * pods.length)];
      if (pod !== undefined) answer(pod, random, traffic.counters);
    }
    for (const { metadata } of pods) record(replica, expose(traffic.counters, metadata.uid ?? ''), at);
  }
};
