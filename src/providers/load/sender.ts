import type { Cluster } from '../../ports/cluster.ts';
import type { AnyMethodHttp } from '../../ports/http.ts';
import type { LoadSender, LoadTarget } from '../../ports/load-sender.ts';
import {
  isSafeMethod,
  type LoadResponse,
  type LoadSpec,
  type PlannedLoad,
  type PlannedRequest,
  type Unsent,
} from '../../rollout/model/load.ts';
import { parseJson } from '../../util/shape.ts';

type Headers = LoadSpec['headers'];

/** Lets an app or an access log tell generated requests from users. */
const MARKER = ['X-Canary-Rollout', 'load'] as const;

const isSame = ({ requests }: PlannedLoad, own: LoadSpec): boolean =>
  requests.length === own.requests.length &&
  requests.every(
    ({ method, path }, index) => own.requests[index]?.method === method && own.requests[index].path === path,
  );

/** The saved plan alone is trusted with no more than `checks` is: a GET or HEAD to the app's own pods. */
const missingInputs = (load: PlannedLoad, own: LoadSpec | null): string | null => {
  const isPlain = !load.hasUrl && !load.hasHeaders && load.requests.every(({ method }) => isSafeMethod(method));
  if (isPlain) return null;
  const missing = [
    (own === null || !isSame(load, own)) && 'the same `load`',
    load.hasUrl && own?.url == null && '`load-url`',
    load.hasHeaders && (own?.headers.length ?? 0) === 0 && '`load-headers`',
  ].filter((name) => typeof name === 'string');
  return missing.length === 0 ? null : missing.join(' and ');
};

const isNamed = (name: string) => (header: Headers[number]) => header[0].toLowerCase() === name.toLowerCase();

const withDefaults = (own: Headers, body: string | null): Headers => {
  const type = body !== null && typeof parseJson(body) === 'object' ? 'application/json' : 'text/plain';
  const defaults: Headers = [MARKER, ...(body === null ? [] : [['Content-Type', type] as const])];
  return [...own, ...defaults.filter(([name]) => !own.some(isNamed(name)))];
};

const withCohort = (headers: Headers, { cohort }: LoadTarget & { readonly kind: 'url' }): Headers => {
  if (cohort === null) return headers;
  if (cohort.kind === 'header') return [...headers, [cohort.name, cohort.value]];
  const cookies = [...headers.filter(isNamed('cookie')).map(([, value]) => value), `${cohort.name}=${cohort.value}`];
  return [...headers.filter((one) => !isNamed('cookie')(one)), ['Cookie', cookies.join('; ')]];
};

interface Outgoing extends PlannedRequest {
  readonly headers: Headers;
  readonly body: string | null;
}

const toUrl = async (
  http: AnyMethodHttp,
  url: string,
  { method, path, headers, body, withinMs }: Outgoing,
  signal: AbortSignal,
): Promise<LoadResponse | Unsent> => {
  const answer = await http.request(method, `${url}${path}`, body, { headers, ca: null, timeoutMs: withinMs, signal });
  if (answer.kind === 'answer')
    return { kind: 'response', status: answer.status, bytes: Buffer.byteLength(answer.body) };
  if (answer.cause === 'timeout') return { kind: 'timeout' };
  // A router that has begun to forward a response can only pass a break on.
  if (answer.cause === 'cut-off') return { kind: 'connection-error' };
  // The router reports an unreachable pod with a status. Any other failure is on the way to the router.
  return { kind: 'unsent', why: answer.message };
};

const toPod = async (
  cluster: Pick<Cluster, 'podRequest'>,
  pod: LoadTarget & { readonly kind: 'pod' },
  request: Outgoing,
  signal: AbortSignal,
): Promise<LoadResponse | Unsent> => {
  const within = AbortSignal.timeout(request.withinMs);
  const answer = await cluster.podRequest(
    { ...pod, scheme: request.scheme },
    request,
    AbortSignal.any([signal, within]),
  );
  if (answer.kind === 'ok')
    return answer.value === null ? { kind: 'connection-error' } : { kind: 'response', ...answer.value };
  if (within.aborted) return { kind: 'timeout' };
  const pause = answer.kind === 'throttled' && { retryAfterMs: answer.retryAfterMs ?? 1_000 };
  return { kind: 'unsent', why: answer.message, ...pause };
};

/** `own`: this job's inputs; null: it has no `load`. */
export const createLoadSender = (
  own: LoadSpec | null,
  { cluster, http }: { readonly cluster: Pick<Cluster, 'podRequest'>; readonly http: AnyMethodHttp },
): LoadSender => ({
  lacks: (load) => missingInputs(load, own),
  send: async (load, index, to, signal) => {
    const [planned, missing] = [load.requests[index], missingInputs(load, own)];
    if (planned === undefined || missing !== null) return { kind: 'unsent', why: `this job needs ${missing}` };
    const body = isSafeMethod(planned.method) ? null : (own?.requests[index]?.body ?? null);
    const headers = withDefaults(load.hasHeaders ? (own?.headers ?? []) : [], body);
    return to.kind === 'pod'
      ? toPod(cluster, to, { ...planned, headers, body }, signal)
      : toUrl(http, own?.url ?? '', { ...planned, headers: withCohort(headers, to), body }, signal);
  },
});
