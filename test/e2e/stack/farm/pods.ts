import { createWordSeededRandom } from '../random.ts';
import { type PodBehaviour, parsePodBehaviour } from './behaviour.ts';
import type { WatchCache } from './watch.ts';

export interface FarmPodManifest {
  readonly metadata: {
    readonly uid: string;
    readonly name: string;
    readonly namespace: string;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: { readonly containers: readonly { readonly image: string }[] };
  readonly status?: { readonly podIP?: string; readonly phase?: string };
}

export const FARM_LATENCY_BUCKETS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] as const;

export interface RequestHistogram {
  count: number;
  sumSeconds: number;
  readonly buckets: number[];
}

/** An open HTTP/1 or HTTP/2 connection to a fake pod. */
export interface PodConnection {
  /** Closes the connection once its requests in flight have completed. */
  finish(): void;
  reset(): void;
}

export interface FarmPod {
  readonly uid: string;
  readonly ip: string;
  readonly identity: {
    readonly pod: string;
    readonly namespace: string;
    readonly image: string;
    readonly version: string;
  };
  readonly labels: string;
  readonly behaviour: PodBehaviour;
  /** The factor by which an incident multiplies the pod's error rate. */
  incident: number;
  readonly random: () => number;
  running: boolean;
  draining: boolean;
  stopped: boolean;
  readonly connections: Set<PodConnection>;
  /** Request counts and latencies by HTTP status. `grpc` has them by gRPC status code. */
  readonly http: Map<string, RequestHistogram>;
  readonly grpc: Map<string, RequestHistogram>;
}

/**
 * Records a request with its intended latency, so that delays from a busy machine are not blamed on the pod's version.
 */
export const recordPodRequest = (histogramsByCode: Map<string, RequestHistogram>, code: string, ms: number): void => {
  const seconds = ms / 1000;
  const histogram = histogramsByCode.get(code) ?? {
    count: 0,
    sumSeconds: 0,
    buckets: FARM_LATENCY_BUCKETS.map(() => 0),
  };
  histogramsByCode.set(code, histogram);
  histogram.count += 1;
  histogram.sumSeconds += seconds;
  const bucket = FARM_LATENCY_BUCKETS.findIndex((limit) => seconds <= limit);
  if (bucket >= 0) histogram.buckets[bucket] = (histogram.buckets[bucket] ?? 0) + 1;
};

const formatMetricLabels = (labels: Readonly<Record<string, string>>): string =>
  Object.entries(labels)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join(',');

/**
 * Draws the next request's result and latency. It always takes two random numbers in this order, so that a seed is
 * reproducible.
 */
export const drawRequestOutcome = ({
  behaviour,
  incident,
  random,
}: FarmPod): { readonly fails: boolean; readonly ms: number } => {
  const fails = random() < behaviour.errorRate * incident;
  return { fails, ms: random() < 0.02 ? behaviour.latencyP99Ms : behaviour.latencyMs };
};

const createFarmPod = (manifest: FarmPodManifest, ip: string, random: () => number): FarmPod => {
  const { uid, name, namespace, labels = {}, annotations = {} } = manifest.metadata;
  const image = manifest.spec.containers[0]?.image ?? '';
  const version = image.split(/[:@]/).at(-1) ?? image;
  return {
    uid,
    ip,
    identity: { pod: name, namespace, image, version },
    // Both spellings of namespace and pod: dashboards use the short one, Flagger's built-in queries the long one.
    labels: formatMetricLabels({
      namespace,
      pod: name,
      kubernetes_namespace: namespace,
      kubernetes_pod_name: name,
      app: labels['app'] ?? '',
      pod_template_hash: labels['pod-template-hash'] ?? labels['rollouts-pod-template-hash'] ?? '',
      version,
    }),
    behaviour: parsePodBehaviour(annotations, version),
    incident: 1,
    random,
    running: false,
    draining: false,
    stopped: false,
    connections: new Set(),
    http: new Map(),
    grpc: new Map(),
  };
};

/** Simulates a graceful shutdown: requests in flight finish, and new ones are refused. */
const stopPodGracefully = (pod: FarmPod): void => {
  pod.stopped = true;
  for (const connection of pod.connections) connection.finish();
};

const DRAIN_TICK_MS = 50;

/**
 * Acts as a typical preStop sleep, counted from when no EndpointSlice lists the pod as ready. On two busy cores, a
 * proxy has taken over five seconds to notice that.
 */
export const DEFAULT_POD_DRAIN_MS = 10_000;

/**
 * Stops the pod once `mayReceiveTraffic` has been false for `ms`. Time is counted in timer ticks: if the machine stalls
 * the farm for seconds, the farm cannot read requests that a real server would have answered.
 */
const stopPodAfterDrain = (pod: FarmPod, ms: number, mayReceiveTraffic: () => boolean, remainingMs = ms): void => {
  if (remainingMs <= 0) stopPodGracefully(pod);
  else
    setTimeout(
      () => stopPodAfterDrain(pod, ms, mayReceiveTraffic, mayReceiveTraffic() ? ms : remainingMs - DRAIN_TICK_MS),
      DRAIN_TICK_MS,
    );
};

const syncPodWithManifest = (pod: FarmPod, manifest: FarmPodManifest, isListed: IsListed): void => {
  // A pod serves as soon as it has an IP, because other watchers may see it running before the farm does. Readiness
  // only decides whether EndpointSlices list it.
  pod.running = manifest.status?.phase !== 'Succeeded' && !pod.identity.version.includes('crash');
  if (manifest.metadata.deletionTimestamp && !pod.draining) {
    pod.draining = true;
    const { drainMs } = pod.behaviour;
    if (drainMs === null) stopPodAfterDrain(pod, DEFAULT_POD_DRAIN_MS, () => isListed(pod.uid));
    else stopPodAfterDrain(pod, drainMs, () => false);
  }
};

/** Returns true if any EndpointSlice lists the pod with this uid as ready. */
type IsListed = (uid: string) => boolean;

export interface FarmPods extends WatchCache<FarmPodManifest> {
  /**
   * Handles a deleted Pod object. A draining pod finishes its requests, and any other pod has its connections reset.
   */
  remove(uid: string): void;
  /** Multiplies the error rate of all current and future pods in a namespace by this factor. */
  disturb(namespace: string, errorFactor: number): void;
  at(ip: string | undefined): FarmPod | undefined;
  all(): readonly FarmPod[];
}

/**
 * Creates the farm's registry of fake pods. Pod names are random, so a pod's request outcomes depend on the seed, its
 * image and the number of earlier pods with that image.
 */
export const createFarmPods = (seed: string, isListed: IsListed): FarmPods => {
  const byUid = new Map<string, FarmPod>();
  const byIp = new Map<string, FarmPod>();
  const podCounts = new Map<string, number>();
  const incidents = new Map<string, number>();

  const addPod = (manifest: FarmPodManifest, ip: string): FarmPod => {
    const versionKey = `${manifest.metadata.namespace} ${manifest.spec.containers[0]?.image}`;
    const ordinal = podCounts.get(versionKey) ?? 0;
    podCounts.set(versionKey, ordinal + 1);
    const pod = createFarmPod(
      manifest,
      ip,
      createWordSeededRandom(manifest.metadata.annotations?.['farm/seed'] ?? seed, versionKey, ordinal),
    );
    const predecessor = byIp.get(ip);
    if (predecessor) stopPodGracefully(predecessor); // Requests on the old pod's connections are meant for the new pod.
    pod.incident = incidents.get(manifest.metadata.namespace) ?? 1;
    byUid.set(pod.uid, pod);
    byIp.set(ip, pod);
    return pod;
  };
  const remove = (uid: string): void => {
    const pod = byUid.get(uid);
    if (!pod) return;
    byUid.delete(uid);
    if (pod.draining) return; // A draining pod keeps serving until its own timer stops it.
    pod.stopped = true;
    for (const connection of pod.connections) connection.reset();
    if (byIp.get(pod.ip) === pod) byIp.delete(pod.ip); // The IP may already belong to a new pod.
  };
  const upsert = (manifest: FarmPodManifest): void => {
    const ip = manifest.status?.podIP;
    if (!ip) return;
    const pod = byUid.get(manifest.metadata.uid) ?? addPod(manifest, ip);
    syncPodWithManifest(pod, manifest, isListed);
  };
  return {
    upsert,
    remove,
    keep: (uids) => {
      for (const uid of byUid.keys()) if (!uids.has(uid)) remove(uid);
    },
    disturb: (namespace, errorFactor) => {
      incidents.set(namespace, errorFactor);
      for (const pod of byUid.values()) if (pod.identity.namespace === namespace) pod.incident = errorFactor;
    },
    at: (ip) => byIp.get(ip ?? ''),
    all: () => [...byUid.values()],
  };
};
