import {
  isSafeHttpMethod,
  type LoadResponse,
  type LoadSpec,
  type PlannedLoad,
  type PlannedRequest,
  type UnsentLoadRequest,
} from '../../../base/model/load.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import type { AnyMethodHttp } from '../../../base/ports/http.ts';
import type { LoadSender, LoadTarget } from '../../../base/ports/load-sender.ts';
import { parseJson } from '../../../base/util/shape.ts';

type Headers = LoadSpec['headers'];

/** This header lets an app or an access log distinguish generated requests from user requests. */
const LOAD_MARKER_HEADER = ['X-Canary-Rollout', 'load'] as const;

const hasSameLoadRequests = ({ requests }: PlannedLoad, jobSpec: LoadSpec): boolean =>
  requests.length === jobSpec.requests.length &&
  requests.every(
    ({ method, path }, index) => jobSpec.requests[index]?.method === method && jobSpec.requests[index].path === path,
  );

/**
 * Names the `load` inputs that this job lacks for sending the load requests of a saved rollout. Returns null if none is
 * missing.
 *
 * The saved state is untrusted, so on its own it may only cause GET or HEAD requests to the app's own pods, as for
 * `checks`. Any other method, a URL or headers must be confirmed by this job's inputs.
 */
const describeMissingLoadInputs = (load: PlannedLoad, jobSpec: LoadSpec | null): string | null => {
  const needsNoInputs =
    !load.hasUrl && !load.hasHeaders && load.requests.every(({ method }) => isSafeHttpMethod(method));
  if (needsNoInputs) return null;
  const missing: string[] = [];
  if (jobSpec === null || !hasSameLoadRequests(load, jobSpec)) missing.push('the same `load`');
  if (load.hasUrl && jobSpec?.url == null) missing.push('`load-url`');
  if (load.hasHeaders && (jobSpec?.headers.length ?? 0) === 0) missing.push('`load-headers`');
  return missing.length === 0 ? null : missing.join(' and ');
};

const createHeaderNameMatcher = (name: string) => (header: Headers[number]) =>
  header[0].toLowerCase() === name.toLowerCase();

const withDefaultHeaders = (userHeaders: Headers, body: string | null): Headers => {
  const defaults: Headers[number][] = [LOAD_MARKER_HEADER];
  if (body !== null)
    defaults.push(['Content-Type', typeof parseJson(body) === 'object' ? 'application/json' : 'text/plain']);
  return [...userHeaders, ...defaults.filter(([name]) => !userHeaders.some(createHeaderNameMatcher(name)))];
};

const withCanaryRoutingHeaderOrCookie = (
  headers: Headers,
  { headerRouting }: LoadTarget & { readonly kind: 'url' },
): Headers => {
  if (headerRouting === null) return headers;
  // A header of the same name in `load-headers` is replaced, because proxies disagree on repeated headers.
  if (headerRouting.kind === 'header' && headerRouting.name.toLowerCase() !== 'cookie')
    return [
      ...headers.filter((header) => !createHeaderNameMatcher(headerRouting.name)(header)),
      [headerRouting.name, headerRouting.value],
    ];
  const cookies = [
    ...headers.filter(createHeaderNameMatcher('cookie')).map(([, value]) => value),
    headerRouting.kind === 'header' ? headerRouting.value : `${headerRouting.name}=${headerRouting.value}`,
  ];
  return [...headers.filter((header) => !createHeaderNameMatcher('cookie')(header)), ['Cookie', cookies.join('; ')]];
};

interface OutgoingRequest extends PlannedRequest {
  readonly headers: Headers;
  readonly body: string | null;
}

const sendLoadRequestToUrl = async (
  http: AnyMethodHttp,
  url: string,
  { method, path, headers, body, timeoutMs }: OutgoingRequest,
  signal: AbortSignal,
): Promise<LoadResponse | UnsentLoadRequest> => {
  const response = await http.request(method, `${url}${path}`, body, {
    headers,
    ca: null,
    timeoutMs: timeoutMs,
    signal,
  });
  if (response.kind === 'answer')
    return { kind: 'response', status: response.status, bytes: Buffer.byteLength(response.body) };
  if (response.cause === 'timeout') return { kind: 'timeout' };
  // A cut connection counts as a failed request. Once a router has started to forward a response, that is its only way
  // to report that the pod failed.
  if (response.cause === 'cut-off') return { kind: 'connection-error' };
  // Any other network error counts as an unsent request, not as the app's failure. A router reports an unreachable pod
  // with an HTTP status, so this request never reached the router.
  return { kind: 'unsent', reason: response.message };
};

const sendLoadRequestToPod = async (
  cluster: Pick<Cluster, 'podRequest'>,
  pod: LoadTarget & { readonly kind: 'pod' },
  request: OutgoingRequest,
  signal: AbortSignal,
): Promise<LoadResponse | UnsentLoadRequest> => {
  const timeoutSignal = AbortSignal.timeout(request.timeoutMs);
  const response = await cluster.podRequest(
    { ...pod, scheme: request.scheme },
    request,
    AbortSignal.any([signal, timeoutSignal]),
  );
  if (response.kind === 'ok')
    return response.value === null ? { kind: 'connection-error' } : { kind: 'response', ...response.value };
  if (timeoutSignal.aborted) return { kind: 'timeout' };
  const retryAfter = response.kind === 'throttled' && { retryAfterMs: response.retryAfterMs ?? 1_000 };
  return { kind: 'unsent', reason: response.message, ...retryAfter };
};

/**
 * Creates the sender of generated `load` requests. `jobSpec` holds this job's `load` inputs, or is null if the job has
 * none.
 */
export const createLoadSender = (
  jobSpec: LoadSpec | null,
  { cluster, http }: { readonly cluster: Pick<Cluster, 'podRequest'>; readonly http: AnyMethodHttp },
): LoadSender => ({
  describeMissingInputs: (load) => describeMissingLoadInputs(load, jobSpec),
  send: async (load, index, target, signal) => {
    const [plannedRequest, missing] = [load.requests[index], describeMissingLoadInputs(load, jobSpec)];
    if (plannedRequest === undefined || missing !== null)
      return { kind: 'unsent', reason: `this run needs ${missing}` };
    const body = isSafeHttpMethod(plannedRequest.method) ? null : (jobSpec?.requests[index]?.body ?? null);
    const headers = withDefaultHeaders(load.hasHeaders ? (jobSpec?.headers ?? []) : [], body);
    const request = { ...plannedRequest, headers, body };
    if (target.kind === 'pod') return sendLoadRequestToPod(cluster, target, request, signal);
    const headerRequest = { ...request, headers: withCanaryRoutingHeaderOrCookie(headers, target) };
    return sendLoadRequestToUrl(http, jobSpec?.url ?? '', headerRequest, signal);
  },
});
