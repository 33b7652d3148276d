import { isSameProvider } from '../../analysis/providers/planned-buckets.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { CountProvider, ProviderQueryRange, ProviderRequest, Refusal, Row } from '../../ports/count-provider.ts';
import type { Http, HttpAnswer } from '../../ports/http.ts';
import { bucketStart } from '../../rollout/model/buckets.ts';
import { placeholdersIn } from '../../rollout/model/placeholders.ts';
import { inRequests, type ProviderQuery } from '../../rollout/model/provider-kind.ts';
import type { ProviderSpec } from '../../rollout/model/providers-spec.ts';
import { bindIn, TARGET_GROUP } from '../../rollout/model/query-language.ts';
import type { BoundQuery, Series } from '../../rollout/model/sample.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { bounded } from '../bounded.ts';
import { wordsOf } from '../prometheus/error-text.ts';
import { baseOf, redactorOf } from '../prometheus/query.ts';
import { invalid, type QueryProblem } from '../prometheus/response.ts';
import { targetGroupsOf } from './target-groups.ts';

/** Stores limit what one user runs at a time, Log Analytics to five. */
const AT_A_TIME = 4;
/** Stores make buckets coarser, or refuse, beyond a few hundred. */
const MOST_BUCKETS = 300;

type Side = 'requests' | 'failures' | 'values';
export type Point = Pick<Row, 'pod' | 'at' | 'isProvisional'> & { readonly value: number };
export type Sides = Readonly<Record<Side, readonly Point[]>>;

export interface Polled {
  readonly query: BoundQuery;
  readonly answer: Result<Sides, ProviderProblem>;
}

export interface Span {
  readonly from: Ms;
  readonly to: Ms;
}

interface Part extends ProviderQuery {
  readonly written: string;
  readonly side: Side;
}

const textsOf = (query: BoundQuery): readonly (readonly [Side, string])[] => {
  if (query.kind === 'measured') return [['values', query.query]];
  return query.kind === 'counted'
    ? [
        ['requests', query.requests],
        ['failures', query.failures],
      ]
    : [];
};

const partsOf = async (
  { vendor, spec, cluster }: SendOptions,
  query: BoundQuery,
  signal: AbortSignal,
): Promise<Result<readonly Part[], ProviderProblem>> => {
  const { store } = query;
  if (store === undefined || !isSameProvider(store, spec))
    return invalid(
      'the rollout started with a different `store`, `bucket` or `delay`. Use the same values as the run that started it',
    );
  const hasGroup = (text: string): boolean => placeholdersIn(text).some(({ name }) => name === TARGET_GROUP);
  const texts = textsOf(query);
  const groups = texts.some(([, text]) => hasGroup(text))
    ? await targetGroupsOf(cluster, store.values, signal)
    : ok([]);
  if (!groups.ok) return invalid(groups.problem);
  const parts: Part[] = [];
  for (const [side, written] of texts) {
    const role = { use: side === 'values' ? 'value' : 'count', isFailures: side === 'failures' } as const;
    // The query may come from the saved state, which more people can write than have the provider's credentials.
    const wrong = vendor.problemOf?.({ text: written, ...role }) ?? null;
    if (wrong !== null) return invalid(wrong);
    for (const group of hasGroup(written) ? groups.value : ['']) {
      const values = { ...store.values, window: `${spec.bucketMs / 1000}s`, [TARGET_GROUP]: group };
      const bound = bindIn(vendor.language, written, values);
      if (!bound.ok) return invalid(bound.problem);
      parts.push({ side, ...role, written, text: bound.value });
    }
  }
  return ok(parts);
};

type Answers = ReadonlyMap<Part, Result<readonly Point[], ProviderProblem>>;

/** Requests without their failures would be a pass: a query has all of its parts, or no answer. */
const sidesOf = (parts: readonly Part[], answers: Answers): Polled['answer'] => {
  const sides: Record<Side, readonly Point[]> = { requests: [], failures: [], values: [] };
  for (const part of parts) {
    const answer = answers.get(part) ?? invalid('the query was not sent');
    if (!answer.ok) return answer;
    if (part.use === 'count' && !answer.value.every(({ value }) => value >= 0 && value <= Number.MAX_SAFE_INTEGER))
      return invalid(`\`${part.side}\` returned a negative or non-numeric count`);
    sides[part.side] = [...sides[part.side], ...answer.value];
  }
  return ok(sides);
};

/** Runs all queries for one time range in as few requests as possible. Never rejects. */
export const look = async (
  options: SendOptions,
  queries: readonly BoundQuery[],
  span: Span,
  signal: AbortSignal,
): Promise<readonly Polled[]> => {
  const { bucketMs, settings, address } = options.spec;
  const from = Math.max(span.from, span.to - MOST_BUCKETS * bucketMs);
  const question = { from, to: span.to, bucketMs, settings, isProxied: address.kind === 'service' };
  const bound = await Promise.all(
    queries.map(async (query) => ({ query, parts: await partsOf(options, query, signal) })),
  );
  const ask = bounded(async (parts: readonly Part[]) => {
    const rows = await send(options, { ...question, queries: parts }, signal);
    return parts.map((part, index) => [part, rows.ok ? ok(pointsOf(rows.value, index)) : rows] as const);
  }, AT_A_TIME);
  const requests = inRequests(
    options.vendor,
    bound.flatMap(({ parts }) => (parts.ok ? parts.value : [])),
  );
  const answers: Answers = new Map((await Promise.all(requests.map((parts) => ask(parts)))).flat());
  return bound.map(({ query, parts }) => ({ query, answer: parts.ok ? sidesOf(parts.value, answers) : parts }));
};

const pointsOf = (rows: readonly Row[], index: number): readonly Point[] =>
  rows.flatMap(({ query, pod, value, ...rest }) =>
    query === index && value !== null ? [{ ...rest, pod: pod || null, value }] : [],
  );

/** One side of one pod. */
interface Running {
  /** The highest count seen for each bucket start. A falling total would look like a counter reset. */
  readonly counts: ReadonlyMap<Ms, number>;
  /** Once handed on, a point never changes. */
  readonly points: Series['points'];
}

type ByPod = ReadonlyMap<string | null, Running>;

/** Counts by bucket as running totals, of one metric and arm. */
export interface Totals {
  /** The end of the newest bucket in which anything was counted; null: there is none. */
  readonly until: Ms | null;
  readonly requests: ByPod;
  readonly failures: ByPod;
}

export const NO_TOTALS: Totals = { until: null, requests: new Map(), failures: new Map() };

export const sumsByBucket = (points: readonly Point[], bucketMs: Ms): ReadonlyMap<Ms, number> => {
  const sums = new Map<Ms, number>();
  for (const { at, value } of points) {
    const start = bucketStart({ bucketMs }, at);
    sums.set(start, (sums.get(start) ?? 0) + value);
  }
  return sums;
};

/**
 * Totals end at the last non-zero bucket. Many providers report 0 before data arrives, which must not look like a
 * period without failures. Late data for an earlier bucket is added to the next one.
 */
export const withAnswer = (before: Totals, sides: Sides, bucketMs: Ms): Totals => {
  const counting = (side: readonly Point[]): readonly Point[] => side.filter(({ value }) => value > 0);
  const starts = [...sumsByBucket(counting([...sides.requests, ...sides.failures]), bucketMs).keys()];
  if (starts.length === 0) return before;
  const until = Math.max(before.until ?? 0, Math.max(...starts) + bucketMs);
  const goOn = (known: ByPod, told: readonly Point[]): ByPod => {
    const byPod = Map.groupBy(counting(told), ({ pod }) => pod);
    return new Map(
      [...new Set([...known.keys(), ...byPod.keys()])].map((pod) => {
        const counts = new Map(known.get(pod)?.counts);
        for (const [start, sum] of sumsByBucket(byPod.get(pod) ?? [], bucketMs))
          counts.set(start, Math.max(sum, counts.get(start) ?? 0));
        // Without a point 0 before it, the first bucket would only be where counting starts.
        const points = known.get(pod)?.points ?? [[Math.max(before.until ?? 0, Math.min(...counts.keys())), 0]];
        return [pod, { counts, points: extended({ counts, points }, until, bucketMs) }];
      }),
    );
  };
  return { until, requests: goOn(before.requests, sides.requests), failures: goOn(before.failures, sides.failures) };
};

const extended = ({ counts, points }: Running, until: Ms, bucketMs: Ms): Series['points'] => {
  const last = points.at(-1)?.[0] ?? until;
  let total = [...counts].reduce((sum, [start, count]) => (start < last ? sum + count : sum), 0);
  const more: (readonly [Ms, number])[] = [];
  for (let start = last; start < until; start += bucketMs) {
    total += counts.get(start) ?? 0;
    more.push([start + bucketMs, Math.round(total)]);
  }
  return [...points, ...more];
};

export const seriesOf = (side: ByPod): readonly Series[] =>
  [...side].map(([pod, { points }]) => ({ id: JSON.stringify(pod === null ? [] : [['pod', pod]]), pod, points }));

/** Shorter than the poll timeout, so that the error names the provider. */
const TIMEOUT_MS: Ms = 9_500;

export interface SendOptions {
  readonly vendor: CountProvider;
  readonly spec: ProviderSpec;
  readonly http: Http;
  readonly cluster: Pick<Cluster, 'proxy' | 'list'>;
}

export interface ProviderProblem extends Omit<QueryProblem, 'code'> {
  readonly code: QueryProblem['code'] | 'metric-not-found';
}

type Rows = Result<readonly Row[], ProviderProblem>;

const trouble = (code: ProviderProblem['code'], message: string, retryAfterMs: Ms | null = null): Rows =>
  problem({ code, message, retryAfterMs });

const REFUSALS: Readonly<Record<Refusal['kind'], readonly [code: ProviderProblem['code'], state: string]>> = {
  partial: ['metrics-unreachable', 'returned a partial response'],
  invalid: ['metric-invalid', 'rejected the query'],
  'not-found': ['metric-not-found', 'could not find the metric'],
  denied: ['metrics-unreachable', 'rejected the credentials'],
  limited: ['metrics-unreachable', 'is rate limiting requests'],
};

const refusal = (
  { title }: CountProvider,
  kind: Refusal['kind'],
  detail: string,
  retryAfterMs: Ms | null = null,
): Rows => trouble(REFUSALS[kind][0], `${title} ${REFUSALS[kind][1]}${detail}`, retryAfterMs);

/** One request. Never rejects. The provider's error text is truncated, on one line and redacted. */
const send = async (options: SendOptions, question: ProviderQueryRange, signal: AbortSignal): Promise<Rows> => {
  const { vendor, spec } = options;
  const redact = redactorOf(spec);
  const answer = await deliver(options, vendor.ask(question), signal);
  if (answer.kind === 'unreachable') return trouble('metrics-unreachable', redact(answer.message));
  const said = (text: string): string => {
    const words = wordsOf(JSON.stringify(redact(text)));
    return words === null ? '' : `: ${words}`;
  };
  if (answer.status >= 300 || answer.status === 206) {
    const own = vendor.refusalOf?.(answer.status, redact(answer.body)) ?? null;
    const detail = ` (${answer.status})${said(own?.words ?? reasonIn(redact(answer.body)))}`;
    return own === null ? refused(vendor, answer, detail) : refusal(vendor, own.kind, detail);
  }
  const read = readSafely(vendor, answer.body, question);
  if (read === null)
    return trouble('metrics-unreachable', `the response is not from the ${vendor.title} API. Check \`store-url\``);
  if (read.ok) return ok(read.value.filter(({ at }) => at >= question.from && at < question.to));
  return refusal(vendor, read.problem.kind, said(read.problem.words));
};

/** A row that belongs to no query or no time might be the failures: the whole answer is then none. */
const readSafely = (
  vendor: CountProvider,
  body: string,
  question: ProviderQueryRange,
): ReturnType<CountProvider['read']> | null => {
  const isPlaced = ({ query, at }: Row): boolean => question.queries[query] !== undefined && Number.isFinite(at);
  try {
    const read = vendor.read(body, question);
    return read.ok && !read.value.every(isPlaced) ? null : read;
  } catch {
    return null;
  }
};

/** Vendors nest their reason in lists and causes. */
const reasonIn = (body: string): string => {
  const found = /"(?:reason|text|Message|errors)"\s*:\s*\[?\s*("(?:\\.|[^"\\])*")/.exec(body.slice(0, 8_192))?.[1];
  const innermost = [...body.slice(0, 8_192).matchAll(/"message"\s*:\s*("(?:\\.|[^"\\])*")/g)].at(-1)?.[1];
  return wordsOf(found ?? innermost ?? body) ?? '';
};

const refused = (vendor: CountProvider, answer: HttpAnswer & { readonly kind: 'answer' }, detail: string): Rows => {
  const { status, body, retryAfterMs } = answer;
  // AWS says both with a 400.
  const type = /"__type"\s*:\s*"([^"]*)"/.exec(body)?.[1] ?? '';
  if (status === 429 || type.includes('Throttling')) return refusal(vendor, 'limited', detail, retryAfterMs);
  if (status === 401 || status === 403 || type.includes('AccessDenied')) return refusal(vendor, 'denied', detail);
  if (status === 400 || status === 422) return refusal(vendor, 'invalid', detail);
  if (status === 206) return refusal(vendor, 'partial', detail);
  const what = status < 400 ? 'a redirect, which is not followed' : 'an error';
  return trouble('metrics-unreachable', `${vendor.title} returned ${what}${detail}`, retryAfterMs);
};

/** An address that was copied with the beginning of the API's own path has it once. */
const joined = (base: string, path: string): string => {
  const parts = path.split('/');
  const heads = parts.map((_, index) => parts.slice(0, parts.length - index).join('/'));
  return base + path.slice(heads.find((head) => base.endsWith(head))?.length ?? 0);
};

const deliver = async (
  { spec: { address, headers: given, ca }, http, cluster }: SendOptions,
  { path, parameters = [], headers: own = [], body }: ProviderRequest,
  signal: AbortSignal,
): Promise<HttpAnswer> => {
  const url = baseOf(address);
  url.pathname = joined(url.pathname.replace(/\/+$/, ''), path);
  for (const [name, value] of parameters) url.searchParams.append(name, String(value));
  const headers = [...given.filter(([name]) => name.toLowerCase() !== 'content-type'), ...own];
  if (address.kind === 'service') {
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
    const answer = await cluster.proxy(address, `${url.pathname}${url.search}`, deadline, headers);
    return answer.kind === 'ok'
      ? { kind: 'answer', retryAfterMs: null, ...answer.value }
      : { kind: 'unreachable', message: `API server proxy: ${answer.message}` };
  }
  // A connection that lay idle for a bucket may have been closed; a question changes nothing, also as a POST.
  const options = { headers, ca, timeoutMs: TIMEOUT_MS, signal, retries: 1 };
  return body === undefined
    ? http.get(url.href, options)
    : http.send('POST', url.href, body.text, { ...options, headers: [...headers, ['Content-Type', body.type]] });
};
