import { BlockList, isIP } from 'node:net';
import { asKind } from '../../kube/objects/built-in.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { type PodPort, podPorts } from '../../kube/objects/pod-ports.ts';
import type { CallProblem, Cluster } from '../../ports/cluster.ts';
import type { Http } from '../../ports/http.ts';
import type { ScrapeSpec } from '../../rollout/model/providers-spec.ts';
import { isPodPath } from '../../util/pod-path.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { type Exposed, parseExposition } from '../exposition.ts';

export const LARGEST_BODY_BYTES = 2 * 1024 * 1024;
/** Together a little more than a tick: nobody waits longer for a pod that does not answer. */
const TIMEOUT_MS = { direct: 500, proxied: 900 } as const;
/** For the very first scrape, which may have to connect and chooses between direct and proxied access. */
const FIRST_TIMEOUT_MS = { direct: 300, proxied: 5_000 } as const;
const LONGEST_MESSAGE = 300;
const ACCEPT = 'text/plain;version=0.0.4;q=1,*/*;q=0.1';

export type PodAnswer =
  | { readonly kind: 'answer'; readonly bytes: number; readonly series: readonly Exposed[] }
  | { readonly kind: 'problem'; readonly bytes: number; readonly problem: PodProblem };

export interface PodProblem {
  readonly kind: 'forbidden' | 'unreachable' | 'unreadable';
  /** A clause without the pod's name and without what it sent. */
  readonly message: string;
  readonly retryAfterMs: Ms | null;
}

export type Way = 'direct' | 'proxied';

export interface PodReader {
  /** Never rejects. */
  read(endpoint: Endpoint, signal: AbortSignal): Promise<PodAnswer>;
  /** null: no pod has answered yet. */
  way(): Way | null;
}

export interface PodReaderOptions {
  /** null: through the API server only. */
  readonly http: Pick<Http, 'get'> | null;
  readonly cluster: Pick<Cluster, 'podProxy'>;
}

/**
 * Reads a pod at its own address where that works, else through the API server. Which way works is found at the first pod
 * that answers. An address that answers need not be the pod's (networks overlap): where both ways answer they must agree.
 */
export const createPodReader = ({ http, cluster }: PodReaderOptions): PodReader => {
  if (http === null)
    return {
      way: () => 'proxied',
      read: (endpoint, signal) => scrapeByProxy(cluster, endpoint, FIRST_TIMEOUT_MS.proxied, signal),
    };
  let way: Way | null = null;
  const both = async (endpoint: Endpoint, signal: AbortSignal): Promise<PodAnswer> => {
    const [near, far] = await Promise.all([
      scrapeDirectly(http, endpoint, FIRST_TIMEOUT_MS.direct, signal),
      scrapeByProxy(cluster, endpoint, FIRST_TIMEOUT_MS.proxied, signal),
    ]);
    const isNear =
      near.kind === 'answer' && near.series.length > 0 && (far.kind !== 'answer' || areOfOnePod(near, far));
    if (isNear || far.kind === 'answer') way ??= isNear ? 'direct' : 'proxied';
    return isNear ? near : far;
  };
  return {
    way: () => way,
    read: async (endpoint, signal) => {
      if (way === null) return both(endpoint, signal);
      const near = way === 'direct' ? await scrapeDirectly(http, endpoint, TIMEOUT_MS.direct, signal) : null;
      // A response that is too large directly is too large through the proxy too.
      if (near?.kind === 'answer' || near?.bytes === LARGEST_BODY_BYTES) return near;
      return scrapeByProxy(cluster, endpoint, TIMEOUT_MS.proxied, signal);
    },
  };
};

type Answer = PodAnswer & { readonly kind: 'answer' };

/** Compares the process start time, if both expose it, and the metric names. */
const areOfOnePod = (one: Answer, other: Answer): boolean => {
  const started = (answer: Answer): number | undefined =>
    answer.series.find(({ name }) => name === 'process_start_time_seconds')?.value;
  const names = (answer: Answer): ReadonlySet<string> => new Set(answer.series.map(({ name }) => name));
  const [mine, theirs] = [names(one), names(other)];
  const both = [...mine].filter((name) => theirs.has(name)).length;
  return started(one) === started(other) && both * 2 > Math.max(mine.size, theirs.size);
};

const scrapeDirectly = async (
  http: Pick<Http, 'get'>,
  { ip, scheme, port, path }: Endpoint,
  timeoutMs: Ms,
  signal: AbortSignal,
): Promise<PodAnswer> => {
  if (ip === null) return trouble('unreachable', 'it has no IP address yet');
  const host = ip.includes(':') ? `[${ip}]` : ip;
  const answer = await http.get(`${scheme}://${host}:${port}${path}`, {
    headers: [['accept', ACCEPT]],
    ca: null,
    timeoutMs,
    signal,
    largestBytes: LARGEST_BODY_BYTES,
    retries: 0,
  });
  if (answer.kind === 'unreachable')
    return answer.cause === 'too-large' ? tooLarge(answer.message) : trouble('unreachable', answer.message);
  return read(answer.status, answer.body);
};

const scrapeByProxy = async (
  cluster: PodReaderOptions['cluster'],
  { namespace, pod: name, scheme, port, path }: Endpoint,
  timeoutMs: Ms,
  signal: AbortSignal,
): Promise<PodAnswer> => {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  const answer = await cluster.podProxy({ namespace, name, port, scheme }, path, deadline);
  if (answer.kind === 'unreachable' && answer.isTooLarge) return tooLarge(answer.message);
  return answer.kind === 'ok' ? read(answer.value.status, answer.value.body) : refused(answer);
};

const refused = (answer: CallProblem): PodAnswer =>
  answer.kind === 'forbidden' || answer.kind === 'unauthorised'
    ? trouble('forbidden', answer.message)
    : trouble('unreachable', answer.message, answer.kind === 'throttled' ? answer.retryAfterMs : null);

const read = (status: number, body: string): PodAnswer => {
  const bytes = Buffer.byteLength(body);
  if (status !== 200) {
    const words = status >= 300 && status < 400 ? ': redirects are not followed' : '';
    return { ...trouble('unreachable', `HTTP ${status}${words}`), bytes };
  }
  const parsed = parseExposition(body);
  return parsed.ok
    ? { kind: 'answer', bytes, series: parsed.value }
    : { ...trouble('unreadable', `the response is not valid metrics: ${parsed.problem}`), bytes };
};

const trouble = (kind: PodProblem['kind'], message: string, retryAfterMs: Ms | null = null): PodAnswer => ({
  kind: 'problem',
  bytes: 0,
  problem: { kind, message: message.replace(/\s+/g, ' ').slice(0, LONGEST_MESSAGE), retryAfterMs },
});

/** Discarded bytes still count against the budget. */
const tooLarge = (message: string): PodAnswer => ({ ...trouble('unreachable', message), bytes: LARGEST_BODY_BYTES });

/** A pod's metrics endpoint. */
export interface Endpoint {
  /** The pod's uid: a pod of the same name may follow it. */
  readonly id: string;
  readonly namespace: string;
  readonly pod: string;
  /** The container that has the port, or the first one; '' if unknown. */
  readonly container: string;
  /** null: none yet, or one that is never asked directly. */
  readonly ip: string | null;
  readonly scheme: 'http' | 'https';
  readonly port: number;
  /** Begins with a slash and stays below the pod: no `..`. */
  readonly path: string;
}

/** From the `scrape` input, or from a monitor, which also has a scheme. */
export type Where = ScrapeSpec & { readonly scheme?: string };

/** Its processes have ended: nobody answers any more. */
export const hasEnded = (pod: KubeObject): boolean =>
  ['Succeeded', 'Failed'].includes(asKind('Pod', pod).status?.phase ?? '');

/**
 * Resolves a pod's metrics endpoint from its annotations or the configured port. The problem is a sentence that names
 * the pod.
 */
export const endpointOf = (pod: KubeObject, spec: Where): Result<Endpoint, string> => {
  const { metadata } = pod;
  const ports = podPorts(pod);
  const asked = spec.kind === 'port' ? ok({ scheme: 'http', ...spec }) : endpointByAnnotations(pod, ports);
  if (!asked.ok) return asked;
  const { port: wanted, path, scheme } = asked.value;
  const found = /^\d+$/.test(wanted) ? Number(wanted) : (ports.find(({ name }) => name === wanted)?.port ?? null);
  if (found === null) return problem(`Pod ${metadata.name} has no container port named "${wanted}"${portText(ports)}.`);
  if (found < 1 || found > 65_535) return problem(`Pod ${metadata.name}: ${short(wanted)} is not a valid port.`);
  if (scheme !== 'http' && scheme !== 'https')
    return problem(`Pod ${metadata.name}: the scheme "${short(scheme)}" is not supported. Use http or https.`);
  if (!isPodPath(path)) return problem(`Pod ${metadata.name}: "${short(path)}" is not a valid metrics path.`);
  const { container = firstContainer(pod) } = ports.find(({ port }) => port === found) ?? {};
  const { uid = metadata.name, namespace = '' } = metadata;
  return ok({ id: uid, namespace, pod: metadata.name, container, ip: addressOf(pod), scheme, port: found, path });
};

/** https://prometheus.io/docs/prometheus/latest/configuration/configuration/#kubernetes_sd_config has them as an example; most charts follow it. */
const endpointByAnnotations = (
  { metadata }: KubeObject,
  ports: readonly PodPort[],
): Result<{ readonly port: string; readonly path: string; readonly scheme: string }, string> => {
  const annotation = (name: string): string | undefined => {
    const value = Object.entries(metadata.annotations ?? {}).find(([key]) => key === `prometheus.io/${name}`)?.[1];
    return typeof value === 'string' ? value : undefined;
  };
  if (annotation('scrape') === 'false')
    return problem(`Pod ${metadata.name} has the annotation prometheus.io/scrape: "false".`);
  const port = annotation('port') ?? (annotation('scrape') !== undefined && ports.length === 1 ? ports[0]?.port : null);
  if (port == null)
    return problem(
      `Pod ${metadata.name} does not declare a metrics endpoint in the annotations prometheus.io/port, prometheus.io/path and prometheus.io/scheme.`,
    );
  return ok({ port: String(port), path: annotation('path') ?? '/metrics', scheme: annotation('scheme') ?? 'http' });
};

const short = (value: string): string => (value.length <= 60 ? value : `${value.slice(0, 59)}…`);

const portText = (ports: readonly PodPort[]): string => {
  const names = [...new Set(ports.map(({ name, port }) => name || String(port)))].slice(0, 10);
  return names.length === 0 ? '; its containers declare no ports' : `; its ports are ${names.join(', ')}`;
};

const firstContainer = (pod: KubeObject): string => asKind('Pod', pod).spec?.containers[0]?.name ?? '';

/** Addresses that no pod has and that must not be requested. The HTTP client blocks link-local and metadata addresses. */
const unusual = (): BlockList => {
  const addresses = new BlockList();
  for (const [network, bits] of [
    ['0.0.0.0', 8],
    ['127.0.0.0', 8],
    ['224.0.0.0', 3],
  ] as const)
    addresses.addSubnet(network, bits, 'ipv4');
  for (const [network, bits] of [
    ['::', 127],
    ['ff00::', 8],
  ] as const)
    addresses.addSubnet(network, bits, 'ipv6');
  return addresses;
};

const UNUSUAL = unusual();

const addressOf = (pod: KubeObject): string | null => {
  const ip = asKind('Pod', pod).status?.podIP ?? '';
  const family = isIP(ip);
  return family === 0 || UNUSUAL.check(ip, family === 4 ? 'ipv4' : 'ipv6') ? null : ip;
};
