// Simulates the pods' responses on their application port, for requests that come through the API server's proxy.
import { getCombinedPodBehaviour } from './cluster/kubelet.ts';
import type { KubeObject } from './cluster/objects.ts';
import { CONNECTION_REFUSED, type PodRequest, type PodResponse } from './cluster/proxy.ts';
import { countPodRequest } from './counters.ts';
import type { Sandbox } from './index.ts';
import { createNamedRandomStreams } from './random.ts';

export interface ServedRequest extends PodRequest {
  readonly at: number;
  readonly pod: string;
  readonly version: string;
  readonly path: string;
}

export interface PodAppOptions {
  readonly seed?: number;
  /** Changes the pod's response. If it returns null, the pod refuses the connection. */
  readonly change?: (reply: PodResponse, request: ServedRequest, pod: KubeObject) => PodResponse | null;
  /** Whether the app's request counters include these requests. Defaults to true. */
  readonly isCounted?: boolean;
}

const BODY_BYTES = 2_000;

/** In addition to the keywords of behaviour.ts, an image tag may contain `hang`, `notfound` or `empty`. */
const buildDefaultResponse = (pod: KubeObject, uniformDraw: number): PodResponse => {
  const { version, errorRate, latencyMs } = getCombinedPodBehaviour(pod);
  let status = uniformDraw < errorRate ? 500 : 200;
  if (version.includes('notfound')) status = 404;
  const body = status === 200 ? 'x'.repeat(version.includes('empty') ? 0 : BODY_BYTES) : `${status}\n`;
  return { status, body, afterMs: version.includes('hang') ? Number.POSITIVE_INFINITY : latencyMs };
};

/** Serves `/api/…` on port 8080 of every pod. Returns a list to which each request is appended. */
export const servePodApp = (
  { cluster, traffic, recorder }: Sandbox,
  options: PodAppOptions = {},
): readonly ServedRequest[] => {
  const { seed = 1, change = (reply) => reply, isCounted = true } = options;
  const random = createNamedRandomStreams(seed);
  const servedRequests: ServedRequest[] = [];
  cluster.podPages.unshift((pod, port, path, request) => {
    if (port !== 8080 || !path.startsWith('/api/')) return null;
    const { version } = getCombinedPodBehaviour(pod);
    const servedRequest = { ...request, at: Date.now(), pod: pod.metadata.name, version, path };
    servedRequests.push(servedRequest);
    const reply = change(buildDefaultResponse(pod, random(`app ${version}`)()), servedRequest, pod);
    if (reply === null) return CONNECTION_REFUSED;
    const { at, pod: name } = servedRequest;
    recorder.requests.push({ at, pod: name, code: reply.status, latencyMs: reply.afterMs, isSynthetic: true });
    if (isCounted && Number.isFinite(reply.afterMs))
      countPodRequest(traffic.counters, pod, `app:${version}`, reply.status, reply.afterMs / 1000);
    return reply;
  });
  return servedRequests;
};
