import { PODS, SERVICES } from './cluster/context.ts';
import { podsOfService } from './cluster/endpoints.ts';
import type { Rule } from './cluster/gateway.ts';
import { routeKey } from './cluster/gateway.ts';
import type { Cluster } from './cluster/index.ts';
import { podBehaviour } from './cluster/kubelet.ts';
import type { KubeObject, PodTemplate } from './cluster/objects.ts';
import { viewSpec } from './cluster/objects.ts';
import { find, list, type Store } from './cluster/store.ts';
import type { Counters } from './counters.ts';
import { count } from './counters.ts';
import { namedStreams } from './random.ts';
import type { TrafficRecord, TrafficReport } from './traffic-report.ts';
import { reportOf } from './traffic-report.ts';

export interface TrafficOptions {
  /** Up to 1000 requests a second. */
  readonly rps: number;
  /** `httproute/checkout` in `namespace`, split by its weights; or `service/checkout`, split over its ready pods. */
  readonly target: string;
  /** The name of a route that outranks `target` for these requests, while the proxy has it. */
  readonly outrankedBy?: string;
  readonly namespace?: string;
  /** Which rules of the route get traffic, in turn; all when absent. */
  readonly rules?: readonly number[];
  readonly seed?: number;
  /** So many clients send the requests in turn, and keep their cookies; absent: nobody keeps any. */
  readonly clients?: number;
}

export interface Traffic {
  /** Returns what ends this stream; several can flow at a time. */
  start(options: TrafficOptions): () => void;
  stop(): void;
  report(): TrafficReport;
  readonly records: readonly TrafficRecord[];
  readonly counters: Counters;
}

type Streams = ReturnType<typeof namedStreams>;

interface Stream {
  readonly options: Required<Omit<TrafficOptions, 'rules' | 'outrankedBy' | 'clients'>> & TrafficOptions;
  readonly random: Streams;
  /** Of each client, `name=value` by name. */
  readonly jars: readonly Map<string, string>[];
  sent: number;
}

interface Picked {
  /** Null: nobody answers, with the proxy's own code. */
  readonly pod: KubeObject | null;
  readonly code: number;
  readonly service: string;
  readonly reason: TrafficRecord['lost'];
}

const TICK_MS = 5;

const nobody = (code: number, service: string, reason: TrafficRecord['lost']): Picked => ({
  pod: null,
  code,
  service,
  reason,
});

interface Pods {
  readonly revision: number;
  readonly byUid: ReadonlyMap<string, KubeObject>;
}

const seen = new WeakMap<Store, Pods>();

/** As of now; looked through once for each change of the cluster, not for each request. */
const podsNow = (store: Store): Pods => {
  const last = seen.get(store);
  const { revision } = store.counter;
  if (last?.revision === revision) return last;
  const pods = { revision, byUid: new Map(list(store, PODS, '').map((pod) => [pod.metadata.uid ?? '', pod])) };
  seen.set(store, pods);
  return pods;
};

const podByUid = ({ context }: Cluster, namespace: string, uid: string): KubeObject | null => {
  const pod = podsNow(context.store).byUid.get(uid);
  return pod?.metadata.namespace === namespace ? pod : null;
};

const fromEndpoints = (
  cluster: Cluster,
  service: string,
  uids: readonly string[] | undefined,
  random: Streams,
): Picked => {
  if (uids === undefined) return nobody(500, service, 'no-service');
  const uid = uids[Math.floor(random('endpoint')() * uids.length)];
  if (uid === undefined) return nobody(503, service, 'no-endpoints');
  const pod = podByUid(cluster, service.split('/')[0] ?? '', uid);
  return pod === null ? nobody(502, service, 'refused') : { pod, code: 200, service, reason: null };
};

const pickBackend = (rule: Rule, random: Streams): Rule['backends'][number] | null => {
  const total = rule.backends.reduce((sum, { weight }) => sum + weight, 0);
  let left = random(`split ${rule.route}/${rule.index}`)() * total;
  for (const backend of rule.backends) {
    if (backend.weight > 0 && left < backend.weight) return backend;
    left -= backend.weight;
  }
  return null;
};

const jarOf = ({ jars, sent }: Stream): Map<string, string> | undefined => jars[sent % jars.length];

/** A rule that also matches on a cookie outranks the same rule without it. */
const ruleNow = (cluster: Cluster, stream: Stream): Rule | undefined => {
  const { options, sent } = stream;
  const [kind = '', name = ''] = options.target.split('/');
  const rulesOf = (route: string): readonly Rule[] | undefined =>
    cluster.dataPlane.rules.get(routeKey(kind, options.namespace, route));
  const outranking = options.outrankedBy === undefined ? undefined : rulesOf(options.outrankedBy);
  const rules = outranking ?? rulesOf(name) ?? [];
  const open = outranking ?? rules.filter(({ cookie }) => cookie === undefined);
  const used = options.rules ?? open.map(({ index }) => index);
  const rule = rules[used[sent % Math.max(1, used.length)] ?? 0];
  const cookies = [...(jarOf(stream)?.values() ?? [])].join('; ');
  return rules.find(({ matches, cookie }) => matches === rule?.matches && cookie?.test(cookies)) ?? rule;
};

const pickByRoute = (cluster: Cluster, stream: Stream): Picked => {
  const rule = ruleNow(cluster, stream);
  if (rule === undefined) return nobody(404, '', 'no-route');
  const backend = pickBackend(rule, stream.random);
  if (backend === null) return nobody(500, '', 'no-backend');
  const { service, subset, setCookie } = backend;
  const [pair] = setCookie?.split(';') ?? [];
  if (pair !== undefined) jarOf(stream)?.set(pair.split('=')[0] ?? '', pair);
  const all = cluster.dataPlane.endpoints.get(service);
  const isIn = (uid: string): boolean => {
    const { labels = {} } = podsNow(cluster.context.store).byUid.get(uid)?.metadata ?? {};
    return subset != null && Object.entries(subset).every(([key, value]) => labels[key] === value);
  };
  return fromEndpoints(cluster, service, subset === undefined ? all : all?.filter(isIn), stream.random);
};

/** As kube-proxy does it: any ready pod, at random. */
const pickByService = (cluster: Cluster, stream: Stream): Picked => {
  const { namespace, target } = stream.options;
  const name = target.split('/')[1] ?? '';
  const key = `${namespace}/${name}`;
  const service = find(cluster.context.store, SERVICES, namespace, name);
  const known =
    cluster.dataPlane.endpoints.get(key) ??
    (service && podsOfService(cluster.context, service).map(({ metadata }) => metadata.uid ?? ''));
  return fromEndpoints(cluster, key, known, stream.random);
};

const imageOf = (pod: KubeObject): string => viewSpec<PodTemplate['spec']>(pod).containers[0]?.image ?? '';

/** One request to a pod, counted by it. The random numbers are its version's own: as many failures whatever others get. */
export const answer = (
  pod: KubeObject,
  random: Streams,
  counters: Counters,
): { readonly version: string; readonly code: number; readonly latencyMs: number } => {
  const { version, errorRate, latencyMs, latencyP99Ms } = podBehaviour(pod);
  const code = random(`failures ${version}`)() < errorRate ? 500 : 200;
  const luck = random(`latency ${version}`)();
  const tookMs = (luck < 0.02 ? latencyP99Ms : latencyMs) * (0.8 + 0.4 * random(`jitter ${version}`)());
  count(counters, pod, imageOf(pod), code, tookMs / 1000);
  return { version, code, latencyMs: tookMs };
};

/** Whoever gets a copy counts it, and nobody waits for the answer. */
const copy = (cluster: Cluster, stream: Stream, counters: Counters): void => {
  for (const { service, weight } of ruleNow(cluster, stream)?.mirrors ?? []) {
    if (stream.random(`mirror ${service}`)() * 100 >= weight) continue;
    const { pod } = fromEndpoints(cluster, service, cluster.dataPlane.endpoints.get(service), stream.random);
    if (pod !== null) answer(pod, stream.random, counters);
  }
};

const send = (cluster: Cluster, stream: Stream, counters: Counters): TrafficRecord => {
  const byService = stream.options.target.startsWith('service/');
  if (!byService) copy(cluster, stream, counters);
  const picked = byService ? pickByService(cluster, stream) : pickByRoute(cluster, stream);
  const { clients } = stream.options;
  const base = { at: Date.now(), service: picked.service, ...(clients && { client: stream.sent % clients }) };
  stream.sent += 1;
  if (picked.pod === null)
    return { ...base, pod: null, version: null, code: picked.code, latencyMs: 0, lost: picked.reason };
  return { ...base, pod: picked.pod.metadata.name, ...answer(picked.pod, stream.random, counters), lost: null };
};

/** Requests that Knative holds for a revision without pods, by their revision. */
type Held = { readonly service: string; readonly at: number }[];

/** Answered as soon as there is a pod; users see the wait, and the pod does not count it. */
const release = (
  { dataPlane, context }: Cluster,
  { random }: Stream,
  counters: Counters,
  held: Held,
): TrafficRecord[] =>
  held.splice(0).flatMap(({ service, at }) => {
    const uid = dataPlane.endpoints.get(service)?.[0];
    const pod = uid === undefined ? undefined : podsNow(context.store).byUid.get(uid);
    if (pod === undefined) {
      held.push({ service, at });
      return [];
    }
    const answered = answer(pod, random, counters);
    const latencyMs = answered.latencyMs + Date.now() - at;
    return [{ at, service, pod: pod.metadata.name, ...answered, latencyMs, lost: null }];
  });

/** Until the first tick at which another request is due: most have none. */
const waitMs = ({ options, sent }: Stream, elapsedMs: number): number => {
  let ms = TICK_MS;
  while (Math.floor(((elapsedMs + ms) / 1000) * options.rps) <= sent) ms += TICK_MS;
  return ms;
};

/** Returns what ends it. */
const flow = (cluster: Cluster, stream: Stream, counters: Counters, records: TrafficRecord[]): (() => void) => {
  const startedAt = performance.now();
  const isKnative = stream.options.target.startsWith('ksvc/');
  const held: Held = [];
  const tick = (): void => {
    const elapsedMs = performance.now() - startedAt;
    const due = Math.floor((elapsedMs / 1000) * stream.options.rps);
    if (held.length > 0) records.push(...release(cluster, stream, counters, held));
    while (stream.sent < due) {
      const record = send(cluster, stream, counters);
      if (isKnative) cluster.activator.ask(record.service);
      if (isKnative && record.lost === 'no-endpoints') held.push({ service: record.service, at: record.at });
      else records.push(record);
    }
    timer = setTimeout(tick, held.length > 0 ? TICK_MS : waitMs(stream, elapsedMs));
  };
  let timer = setTimeout(tick, waitMs(stream, 0));
  return () => clearTimeout(timer);
};

/** User traffic: requests on schedule, whether or not earlier ones were answered well. */
export const createTraffic = (cluster: Cluster, defaultSeed: number): Traffic => {
  const counters: Counters = new Map();
  const records: TrafficRecord[] = [];
  const flows = new Set<() => void>();
  return {
    counters,
    records,
    start: (options) => {
      const { rps, namespace = 'shop', seed = defaultSeed } = options;
      if (!(rps > 0 && rps <= 1000)) throw new Error(`rps is ${rps}; the sandbox sends some, and up to 1000`);
      const stream: Stream = {
        options: { ...options, namespace, seed },
        random: namedStreams(seed),
        jars: Array.from({ length: options.clients ?? 0 }, () => new Map()),
        sent: 0,
      };
      const end = flow(cluster, stream, counters, records);
      flows.add(end);
      return end;
    },
    stop: () => {
      for (const end of flows) end();
    },
    report: () => reportOf(records),
  };
};
