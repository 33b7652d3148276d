import type { RecordedRequest } from '../audit/record.ts';
import { PODS, SERVICES } from './cluster/context.ts';
import { listServicePods } from './cluster/endpoints.ts';
import type { DataPlaneRule } from './cluster/gateway.ts';
import { buildDataPlaneRouteKey } from './cluster/gateway.ts';
import type { SandboxCluster } from './cluster/index.ts';
import { getCombinedPodBehaviour } from './cluster/kubelet.ts';
import type { KubeObject, PodTemplate } from './cluster/objects.ts';
import { viewSpec } from './cluster/objects.ts';
import { findStoredObject, listStoredObjects, type ObjectStore } from './cluster/store.ts';
import type { CountersByPod } from './counters.ts';
import { countPodRequest } from './counters.ts';
import { createNamedRandomStreams } from './random.ts';
import type { TrafficRecord, TrafficReport } from './traffic-report.ts';
import { buildTrafficReport } from './traffic-report.ts';

export interface TrafficOptions {
  /** The request rate, up to 1,000 per second. */
  readonly rps: number;
  /**
   * The route or Service in `namespace`. `httproute/checkout` splits requests by its weights, and `service/checkout`
   * spreads them over its ready pods.
   */
  readonly target: string;
  /** The name of a route that takes precedence over `target` for these requests, while the data plane has it. */
  readonly outrankedBy?: string;
  readonly namespace?: string;
  /** The indexes of the route's rules that get requests, in rotation. If unset, all rules do. */
  readonly rules?: readonly number[];
  readonly seed?: number;
  /**
   * The number of clients that take turns to send the requests, each keeping its cookies. If unset, no cookies are
   * kept.
   */
  readonly clients?: number;
}

export interface SandboxTraffic {
  /** Starts a stream of requests, and returns a function that stops it. Several streams can run at once. */
  start(options: TrafficOptions): () => void;
  stop(): void;
  report(): TrafficReport;
  readonly records: readonly TrafficRecord[];
  /** The copies of requests that the route's mirrors got. */
  readonly mirrored: readonly RecordedRequest[];
  readonly counters: CountersByPod;
}

type RandomStreams = ReturnType<typeof createNamedRandomStreams>;

interface TrafficStream {
  readonly options: Required<Omit<TrafficOptions, 'rules' | 'outrankedBy' | 'clients'>> & TrafficOptions;
  readonly random: RandomStreams;
  /** Each client's cookie jar, which maps a cookie's name to `name=value`. */
  readonly jars: readonly Map<string, string>[];
  readonly mirrored: RecordedRequest[];
  sent: number;
}

interface RoutingResult {
  /** The pod that serves the request. Null if none does, in which case `code` is the proxy's own status. */
  readonly pod: KubeObject | null;
  readonly code: number;
  readonly service: string;
  readonly reason: TrafficRecord['lost'];
}

const TICK_MS = 5;

const buildLostResult = (code: number, service: string, reason: TrafficRecord['lost']): RoutingResult => ({
  pod: null,
  code,
  service,
  reason,
});

interface PodIndex {
  readonly revision: number;
  readonly byUid: ReadonlyMap<string, KubeObject>;
}

const podIndexCache = new WeakMap<ObjectStore, PodIndex>();

/** Returns the current pods by uid. The index is rebuilt once per cluster change, not for each request. */
const getPodIndex = (store: ObjectStore): PodIndex => {
  const cached = podIndexCache.get(store);
  const { revision } = store.counter;
  if (cached?.revision === revision) return cached;
  const pods = {
    revision,
    byUid: new Map(listStoredObjects(store, PODS, '').map((pod) => [pod.metadata.uid ?? '', pod])),
  };
  podIndexCache.set(store, pods);
  return pods;
};

const findPodByUid = ({ context }: SandboxCluster, namespace: string, uid: string): KubeObject | null => {
  const pod = getPodIndex(context.store).byUid.get(uid);
  return pod?.metadata.namespace === namespace ? pod : null;
};

const pickPodFromEndpoints = (
  cluster: SandboxCluster,
  service: string,
  uids: readonly string[] | undefined,
  random: RandomStreams,
): RoutingResult => {
  if (uids === undefined) return buildLostResult(500, service, 'no-service');
  const uid = uids[Math.floor(random('endpoint')() * uids.length)];
  if (uid === undefined) return buildLostResult(503, service, 'no-endpoints');
  const pod = findPodByUid(cluster, service.split('/')[0] ?? '', uid);
  return pod === null ? buildLostResult(502, service, 'refused') : { pod, code: 200, service, reason: null };
};

const pickWeightedBackend = (rule: DataPlaneRule, random: RandomStreams): DataPlaneRule['backends'][number] | null => {
  const total = rule.backends.reduce((sum, { weight }) => sum + weight, 0);
  let remainingWeight = random(`split ${rule.route}/${rule.index}`)() * total;
  for (const backend of rule.backends) {
    if (backend.weight > 0 && remainingWeight < backend.weight) return backend;
    remainingWeight -= backend.weight;
  }
  return null;
};

const getCurrentCookieJar = ({ jars, sent }: TrafficStream): Map<string, string> | undefined =>
  jars[sent % jars.length];

/** A rule that also matches on a cookie takes precedence over the same rule without it. */
const selectRuleForRequest = (cluster: SandboxCluster, stream: TrafficStream): DataPlaneRule | undefined => {
  const { options, sent } = stream;
  const [kind = '', name = ''] = options.target.split('/');
  const getRouteRules = (route: string): readonly DataPlaneRule[] | undefined =>
    cluster.dataPlane.rules.get(buildDataPlaneRouteKey(kind, options.namespace, route));
  const outranking = options.outrankedBy === undefined ? undefined : getRouteRules(options.outrankedBy);
  const rules = outranking ?? getRouteRules(name) ?? [];
  const cookielessRules = outranking ?? rules.filter(({ cookie }) => cookie === undefined);
  const ruleIndexes = options.rules ?? cookielessRules.map(({ index }) => index);
  const rule = rules[ruleIndexes[sent % Math.max(1, ruleIndexes.length)] ?? 0];
  const cookies = [...(getCurrentCookieJar(stream)?.values() ?? [])].join('; ');
  return rules.find(({ matches, cookie }) => matches === rule?.matches && cookie?.test(cookies)) ?? rule;
};

const pickPodViaRoute = (cluster: SandboxCluster, stream: TrafficStream): RoutingResult => {
  const rule = selectRuleForRequest(cluster, stream);
  if (rule === undefined) return buildLostResult(404, '', 'no-route');
  const backend = pickWeightedBackend(rule, stream.random);
  if (backend === null) return buildLostResult(500, '', 'no-backend');
  const { service, subset, setCookie } = backend;
  const [pair] = setCookie?.split(';') ?? [];
  if (pair !== undefined) getCurrentCookieJar(stream)?.set(pair.split('=')[0] ?? '', pair);
  const endpointUids = cluster.dataPlane.endpoints.get(service);
  const isInSubset = (uid: string): boolean => {
    const { labels = {} } = getPodIndex(cluster.context.store).byUid.get(uid)?.metadata ?? {};
    return subset != null && Object.entries(subset).every(([key, value]) => labels[key] === value);
  };
  return pickPodFromEndpoints(
    cluster,
    service,
    subset === undefined ? endpointUids : endpointUids?.filter(isInSubset),
    stream.random,
  );
};

/** Picks a ready pod at random, as kube-proxy does. */
const pickPodViaService = (cluster: SandboxCluster, stream: TrafficStream): RoutingResult => {
  const { namespace, target } = stream.options;
  const name = target.split('/')[1] ?? '';
  const key = `${namespace}/${name}`;
  const service = findStoredObject(cluster.context.store, SERVICES, namespace, name);
  const endpointUids =
    cluster.dataPlane.endpoints.get(key) ??
    (service && listServicePods(cluster.context, service).map(({ metadata }) => metadata.uid ?? ''));
  return pickPodFromEndpoints(cluster, key, endpointUids, stream.random);
};

const getPodImage = (pod: KubeObject): string => viewSpec<PodTemplate['spec']>(pod).containers[0]?.image ?? '';

/**
 * Simulates a pod's response to one request, and counts it in the pod's metrics. Each version has its own random
 * streams, so its failures do not depend on the other's traffic.
 */
export const simulatePodResponse = (
  pod: KubeObject,
  random: RandomStreams,
  counters: CountersByPod,
): { readonly version: string; readonly code: number; readonly latencyMs: number } => {
  const { version, errorRate, latencyMs, latencyP99Ms } = getCombinedPodBehaviour(pod);
  const code = random(`failures ${version}`)() < errorRate ? 500 : 200;
  const uniformDraw = random(`latency ${version}`)();
  const tookMs = (uniformDraw < 0.02 ? latencyP99Ms : latencyMs) * (0.8 + 0.4 * random(`jitter ${version}`)());
  countPodRequest(counters, pod, getPodImage(pod), code, tookMs / 1000);
  return { version, code, latencyMs: tookMs };
};

/**
 * Sends copies of a request to the rule's mirrors. The pod counts a mirrored request, but no user sees its response.
 */
const mirrorRequest = (cluster: SandboxCluster, stream: TrafficStream, counters: CountersByPod): void => {
  for (const { service, weight } of selectRuleForRequest(cluster, stream)?.mirrors ?? []) {
    if (stream.random(`mirror ${service}`)() * 100 >= weight) continue;
    const { pod } = pickPodFromEndpoints(cluster, service, cluster.dataPlane.endpoints.get(service), stream.random);
    if (pod === null) continue;
    const response = simulatePodResponse(pod, stream.random, counters);
    stream.mirrored.push({ at: Date.now(), pod: pod.metadata.name, ...response, isSynthetic: true });
  }
};

const sendUserRequest = (cluster: SandboxCluster, stream: TrafficStream, counters: CountersByPod): TrafficRecord => {
  const byService = stream.options.target.startsWith('service/');
  if (!byService) mirrorRequest(cluster, stream, counters);
  const routing = byService ? pickPodViaService(cluster, stream) : pickPodViaRoute(cluster, stream);
  const { clients } = stream.options;
  const base = { at: Date.now(), service: routing.service, ...(clients && { client: stream.sent % clients }) };
  stream.sent += 1;
  if (routing.pod === null)
    return { ...base, pod: null, version: null, code: routing.code, latencyMs: 0, lost: routing.reason };
  return {
    ...base,
    pod: routing.pod.metadata.name,
    ...simulatePodResponse(routing.pod, stream.random, counters),
    lost: null,
  };
};

/** The requests that Knative's activator holds for revisions without pods. */
type HeldRequests = { readonly service: string; readonly at: number }[];

/**
 * Serves the held requests whose revision now has a pod. The wait adds to the user's latency, but not to the pod's
 * metrics.
 */
const serveHeldRequests = (
  { dataPlane, context }: SandboxCluster,
  { random }: TrafficStream,
  counters: CountersByPod,
  held: HeldRequests,
): TrafficRecord[] =>
  held.splice(0).flatMap(({ service, at }) => {
    const uid = dataPlane.endpoints.get(service)?.[0];
    const pod = uid === undefined ? undefined : getPodIndex(context.store).byUid.get(uid);
    if (pod === undefined) {
      held.push({ service, at });
      return [];
    }
    const response = simulatePodResponse(pod, random, counters);
    const latencyMs = response.latencyMs + Date.now() - at;
    return [{ at, service, pod: pod.metadata.name, ...response, latencyMs, lost: null }];
  });

/** Returns the time until the first tick at which a request is due, because most ticks have none. */
const computeNextTickDelayMs = ({ options, sent }: TrafficStream, elapsedMs: number): number => {
  let ms = TICK_MS;
  while (Math.floor(((elapsedMs + ms) / 1000) * options.rps) <= sent) ms += TICK_MS;
  return ms;
};

/** Sends a stream's requests on schedule, and returns a function that stops it. */
const startTrafficStream = (
  cluster: SandboxCluster,
  stream: TrafficStream,
  counters: CountersByPod,
  records: TrafficRecord[],
): (() => void) => {
  const startedAt = performance.now();
  const isKnative = stream.options.target.startsWith('ksvc/');
  const held: HeldRequests = [];
  const tick = (): void => {
    const elapsedMs = performance.now() - startedAt;
    const due = Math.floor((elapsedMs / 1000) * stream.options.rps);
    if (held.length > 0) records.push(...serveHeldRequests(cluster, stream, counters, held));
    while (stream.sent < due) {
      const record = sendUserRequest(cluster, stream, counters);
      if (isKnative) cluster.activator.ask(record.service);
      if (isKnative && record.lost === 'no-endpoints') held.push({ service: record.service, at: record.at });
      else records.push(record);
    }
    timer = setTimeout(tick, held.length > 0 ? TICK_MS : computeNextTickDelayMs(stream, elapsedMs));
  };
  let timer = setTimeout(tick, computeNextTickDelayMs(stream, 0));
  return () => clearTimeout(timer);
};

/**
 * Creates the open-loop generator of user traffic. Requests are sent on schedule, whatever happened to earlier ones.
 */
export const createTraffic = (cluster: SandboxCluster, defaultSeed: number): SandboxTraffic => {
  const counters: CountersByPod = new Map();
  const records: TrafficRecord[] = [];
  const mirrored: RecordedRequest[] = [];
  const stopFunctions = new Set<() => void>();
  return {
    counters,
    records,
    mirrored,
    start: (options) => {
      const { rps, namespace = 'shop', seed = defaultSeed } = options;
      if (!(rps > 0 && rps <= 1000)) throw new Error(`rps is ${rps}; it must be above 0, and up to 1000`);
      const stream: TrafficStream = {
        options: { ...options, namespace, seed },
        random: createNamedRandomStreams(seed),
        jars: Array.from({ length: options.clients ?? 0 }, () => new Map()),
        mirrored,
        sent: 0,
      };
      const stopStream = startTrafficStream(cluster, stream, counters, records);
      stopFunctions.add(stopStream);
      return stopStream;
    },
    stop: () => {
      for (const stopStream of stopFunctions) stopStream();
    },
    report: () => buildTrafficReport(records),
  };
};
