import { PODS } from './cluster/context.ts';
import type { SandboxCluster } from './cluster/index.ts';
import { isSandboxPodReady } from './cluster/kubelet.ts';
import type { KubeObject } from './cluster/objects.ts';
import { listStoredObjects } from './cluster/store.ts';
import { exposePodMetrics } from './counters.ts';
import type { MockPrometheus } from './prometheus/index.ts';
import type { PrometheusReplica } from './prometheus/replicas.ts';
import { recordScrape } from './prometheus/replicas.ts';
import { createNamedRandomStreams } from './random.ts';
import type { SandboxTraffic } from './traffic.ts';
import { simulatePodResponse } from './traffic.ts';

export interface BackfillOptions {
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
  readonly replica: PrometheusReplica;
}

/** Lists the scrapes of all Prometheus replicas in the period, in chronological order. */
const listScrapeTimes = (
  { replicas, scrapeIntervalMs }: MockPrometheus,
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

const listReadyAppPods = (
  cluster: SandboxCluster,
  { namespace = 'shop', app }: BackfillOptions,
): readonly KubeObject[] =>
  listStoredObjects(cluster.context.store, PODS, namespace).filter(
    (pod) => pod.metadata.labels?.['app'] === app && isSandboxPodReady(pod),
  );

/**
 * Deletes the samples that Prometheus already has for these pods. Otherwise their counters would appear to reset in the
 * middle of the history.
 */
const deletePodSeries = ({ replicas }: MockPrometheus, names: ReadonlySet<string>): void => {
  for (const { samples } of replicas) {
    for (const [key, { labels }] of samples) if (names.has(labels['pod'] ?? '')) samples.delete(key);
  }
};

/** Backfills a history of requests and scrapes for the pods that are ready now. Their counters continue from there. */
export const backfillHistory = (
  cluster: SandboxCluster,
  traffic: SandboxTraffic,
  prometheus: MockPrometheus,
  options: BackfillOptions,
): void => {
  const { ms, rps, seed = 1 } = options;
  const pods = listReadyAppPods(cluster, options);
  if (pods.length === 0) throw new Error(`no pod with app=${options.app} is ready`);
  const random = createNamedRandomStreams(seed);
  const [now, from] = [Date.now(), Date.now() - ms];
  deletePodSeries(prometheus, new Set(pods.map(({ metadata }) => metadata.name)));
  let requestCount = 0;
  for (const { at, replica } of listScrapeTimes(prometheus, from, now)) {
    for (; requestCount < ((at - from) / 1000) * rps; requestCount += 1) {
      const pod = pods[Math.floor(random('endpoint')() * pods.length)];
      if (pod !== undefined) simulatePodResponse(pod, random, traffic.counters);
    }
    for (const { metadata } of pods) recordScrape(replica, exposePodMetrics(traffic.counters, metadata.uid ?? ''), at);
  }
};
