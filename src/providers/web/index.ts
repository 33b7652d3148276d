import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import { listRef, type Permission } from '../../kube/objects/objects.ts';
import { quantityOf } from '../../kube/objects/quantity.ts';
import { serviceProxyPermission } from '../../kube/objects/rbac.ts';
import type { Clock } from '../../ports/clock.ts';
import type { CallProblem, Cluster } from '../../ports/cluster.ts';
import type { Http, HttpAnswer } from '../../ports/http.ts';
import type { MetricsProvider, SourceCheck } from '../../ports/metrics-provider.ts';
import { climbs, isBelow, serviceAddress, type WebSpec, wholeUrl } from '../../rollout/model/endpoint.ts';
import { bindUrl } from '../../rollout/model/endpoint-placeholders.ts';
import type { BoundQuery, Sample, Series } from '../../rollout/model/sample.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import { whereOf } from '../../rules/metrics/shown.ts';
import { formatDuration } from '../../util/format.ts';
import { meantKey, numbersAt, parseJsonPath } from '../../util/json-path.ts';
import { textOf } from '../../util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { wordsOf } from '../prometheus/error-text.ts';
import { invalid, type QueryProblem, unreachable } from '../prometheus/response.ts';
import { LOOKBACK_MS } from '../prometheus/sample.ts';
import { errorSample, type NoDataReason, noData } from '../samples.ts';

const isOwn = ({ endpoint }: Pick<BoundQuery, 'endpoint'>): boolean => endpoint !== undefined;
const othersOf = (queries: readonly BoundQuery[]): readonly BoundQuery[] => queries.filter((query) => !isOwn(query));

/** The scrape interval that a plan assumes if the provider reports none. */
const USUAL_SCRAPE_MS = 15_000;

/** The slower one says when a value is of a weight; counters keep the pace of the rest. */
const joined = (rest: SourceCheck, own: SourceCheck): SourceCheck => {
  const findings = [...rest.findings, ...own.findings];
  const theirs = rest.scrapeIntervalMs ?? USUAL_SCRAPE_MS;
  if ((own.scrapeIntervalMs ?? 0) <= theirs) return { ...rest, findings };
  return { counterIntervalMs: theirs, ...rest, findings, scrapeIntervalMs: own.scrapeIntervalMs };
};

/** Metrics that say themselves where they are read go there, and all others to the rest. */
export const withEndpoints = (rest: MetricsProvider | null, options: EndpointOptions): MetricsProvider => {
  const own = createEndpoints(options);
  const both =
    (verb: 'sample' | 'history'): MetricsProvider['sample'] =>
    async (queries, ...when) => {
      if (!queries.some(isOwn)) return rest?.[verb](queries, ...when) ?? [];
      const theirs = queries.every(isOwn) ? [] : (rest?.[verb](othersOf(queries), ...when) ?? []);
      return (await Promise.all([theirs, own[verb](queries.filter(isOwn), ...when)])).flat();
    };
  return {
    ...rest,
    readAhead: async (queries, signal) =>
      queries.every(isOwn) ? null : (rest?.readAhead?.(othersOf(queries), signal) ?? null),
    sample: both('sample'),
    history: both('history'),
    check: async (queries, signal) => {
      if (rest !== null && !queries.some(isOwn)) return rest.check(queries, signal);
      const its = own.check(queries.filter(isOwn), signal);
      return rest === null || queries.every(isOwn)
        ? its
        : joined(await rest.check(othersOf(queries), signal), await its);
    },
    lacks: (metrics) => {
      if (rest === null && !metrics.every(isOwn)) return '`prometheus` or `scrape`';
      return metrics.some(({ endpoint }) => endpoint?.kind === 'web' && wholeUrl(endpoint.url, options.web) === null)
        ? '`web`'
        : null;
    },
  };
};

/** A name with a placeholder is not known before the cluster is. */
export const endpointPermissions = (
  { metrics, sources }: Pick<Spec, 'metrics' | 'sources'>,
  namespace: string,
): readonly Permission[] => {
  const all = metrics.flatMap((metric): readonly Permission[] => {
    const { endpoint } = metric;
    if (endpoint?.kind === 'external' && metric.kind === 'measured') {
      const resource = metric.query.includes('{{') ? '*' : metric.query;
      return [{ group: EXTERNAL_GROUP, resource, verbs: ['list'], why: 'read external metrics' }];
    }
    const url = endpoint?.kind === 'web' ? wholeUrl(bindUrl(endpoint.url, { namespace }), sources.web) : null;
    const service = serviceAddress(url?.replace(/\{\{.*?\}\}/g, 'any') ?? '');
    if (service === null) return [];
    const elsewhere = service.namespace !== namespace && { namespace: service.namespace };
    const named = serviceProxyPermission(service, 'query a web endpoint through the API server');
    const { name: _unknown, ...ofEveryService } = named;
    const isKnown = !/^service:\/\/[^/]*\/[^/?]*\{\{/.test(url ?? '');
    return [{ ...(isKnown ? named : ofEveryService), ...elsewhere }];
  });
  return [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
};

export type EndpointOptions = PageOptions & ExternalOptions & { readonly clock: Pick<Clock, 'now'> };

/** Two requests every two seconds are no load for somebody's own server. */
const WEB_EVERY_MS: Ms = 2_000;
/** An adapter may stamp values with the query time although they come from an earlier scrape. */
const EXTERNAL_LATE_MS: Ms = 15_000;
/** Before the start, to see whether several pods take turns in answering. */
const FURTHER_POLLS = 4;

type Read = readonly [BoundQuery, Reading];
type Poller = (queries: readonly BoundQuery[], at: Ms, counts: Counts, signal: AbortSignal) => Promise<readonly Read[]>;

/** One request for each address, however many metrics and arms read it. */
const pollerOf =
  (options: EndpointOptions): Poller =>
  (queries, at, counts, signal) => {
    const pages = new Map<string, Promise<Page>>();
    const read = async (query: BoundQuery): Promise<Reading> => {
      if (query.kind === 'measured' && (query.counters || query.points))
        return problem({ why: 'empty', message: 'the underlying request counts are not available' });
      if (query.endpoint?.kind !== 'web') return readExternal(options, query, at, signal);
      const { url } = query.endpoint;
      const asked = pages.get(url) ?? readPage(options, url, signal);
      pages.set(url, asked);
      const page = await asked;
      return page.ok ? readWeb(query, page.value, at, counts) : page;
    };
    return Promise.all(queries.map(async (query): Promise<Read> => [query, await read(query)]));
  };

const fallsOf = ([query, reading]: Read): readonly Finding[] => {
  const series =
    reading.ok && reading.value.kind === 'counters' ? [...reading.value.requests, ...reading.value.failures] : [];
  if (!series.some(({ points }) => points.some(([, value], index) => value < (points[index - 1]?.[1] ?? 0)))) return [];
  const advice =
    'Return a cumulative total for all pods of a version. Use `scrape` for per-pod counters, or `query` for a value over a recent window.';
  const message = "The endpoint's counters for stable decreased between two responses.";
  return [finding('counter-decreases', whereOf(query), message, advice)];
};

/** The delay between a weight change and the first value that can reflect it. */
const lateOf = ([query, reading]: Read, now: Ms): Ms => {
  if (query.endpoint?.kind === 'web') return WEB_EVERY_MS;
  return Math.max(EXTERNAL_LATE_MS, reading.ok && reading.value.kind === 'value' ? now - reading.value.at : 0);
};

const check = async (
  poll: Poller,
  queries: readonly BoundQuery[],
  now: Ms,
  signal: AbortSignal,
): Promise<SourceCheck> => {
  const counts: Counts = new Map();
  const first = await poll(queries, now, counts, signal);
  let last: readonly Read[] = first;
  for (let turn = 1; turn <= FURTHER_POLLS; turn += 1) {
    const counted = last.flatMap(([query, reading]) => (reading.ok && query.kind === 'counted' ? [query] : []));
    last = await poll(counted, now + turn, counts, signal);
  }
  const found = first.flatMap(([query, reading]) => (reading.ok ? [] : [findingOf(query, reading.problem)]));
  const once = found.filter(
    (one) => one.code !== 'metrics-unreachable' || one === found.find(({ message }) => message === one.message),
  );
  return {
    findings: [...once, ...last.flatMap(fallsOf)],
    scrapeIntervalMs: Math.max(WEB_EVERY_MS, ...first.map((one) => lateOf(one, now))),
    paceMs: WEB_EVERY_MS,
  };
};

/** Web endpoints and the External Metrics API, which have current values but no history. */
export const createEndpoints = (options: EndpointOptions): MetricsProvider => {
  const poll = pollerOf(options);
  const counts: Counts = new Map();
  return {
    check: (queries, signal) => check(poll, queries, options.clock.now(), signal),
    sample: async (queries, _from, to, signal) => {
      // Stable alone is asked before the start. Counted from then, it would have minutes that the canary has not.
      const kept = queries.some(({ arm }) => arm === 'canary') ? counts : new Map();
      return (await poll(queries, to, kept, signal)).map((one) => sampleOf(...one));
    },
    history: async (queries) =>
      queries.filter(({ kind }) => kind !== 'measured').map((query) => noData(query, 'empty')),
  };
};

interface PageOptions {
  readonly web: WebSpec | undefined;
  readonly http: Pick<Http, 'get'>;
  readonly cluster: Pick<Cluster, 'proxy'>;
  readonly timeoutMs?: number;
}

type Page = Result<unknown, Lack>;

const LARGEST_BYTES = 2 * 1024 * 1024;
const USUAL: WebSpec['headers'] = [
  ['accept', 'application/json'],
  ['cache-control', 'no-cache'],
];

const get = async (
  { web, http, cluster, timeoutMs = TIMEOUT_MS }: PageOptions,
  url: string,
  signal: AbortSignal,
): Promise<HttpAnswer> => {
  const { headers: own = [], ca = null } = web !== undefined && isBelow(url, web) ? web : {};
  const service = serviceAddress(url);
  if (service === null) {
    const headers = [...USUAL.filter(([usual]) => !own.some(([name]) => name.toLowerCase() === usual)), ...own];
    return http.get(url, { headers, ca, timeoutMs, signal, largestBytes: LARGEST_BYTES });
  }
  const answer = await cluster.proxy(
    service,
    service.path,
    AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
    own,
  );
  return answer.kind === 'ok'
    ? { kind: 'answer', retryAfterMs: null, ...answer.value }
    : { kind: 'unreachable', message: `API server proxy: ${answer.message}` };
};

const refusalOf = (status: number): string => {
  if (status === 401 || status === 403)
    return `rejected the credentials (HTTP ${status}). \`web-headers\` are sent only to URLs under \`web\``;
  if (status === 206) return 'returned a partial response (HTTP 206)';
  return `returned HTTP ${status}${status >= 300 && status < 400 ? ': redirects are not followed' : ''}`;
};

/** No text of an answer is quoted: a pull request may have chosen the address, and would read it in its comment. */
const readPage = async (options: PageOptions, given: string, signal: AbortSignal): Promise<Page> => {
  const url = wholeUrl(given, options.web);
  if (url === null) return invalid('`url` is a relative path, but `web` is not set in this job');
  // Once more: it may come from a saved state.
  if (climbs(url)) return invalid('`url` has `..` in its path');
  const answer = await get(options, url, signal);
  if (answer.kind === 'unreachable') return unreachable(`the endpoint did not respond: ${answer.message}`);
  if (answer.status !== 200) return unreachable(`the endpoint ${refusalOf(answer.status)}`, answer.retryAfterMs);
  try {
    return ok(JSON.parse(answer.body.trim()));
  } catch {
    return unreachable("the endpoint's response is not JSON");
  }
};

type Count = readonly [at: Ms, requests: number, failures: number];

/** The last counts by metric and arm, which the analysis needs to detect counter resets. */
type Counts = Map<string, readonly Count[]>;

const KEPT = 30;

const numberAt = (content: unknown, text: string): Result<number, Lack> => {
  const path = parseJsonPath(text);
  if (!path.ok) return invalid(`\`${text}\` is not a valid JSON path`);
  const near = meantKey(content, path.value.steps);
  const advice =
    near === null
      ? 'Use the path of a single number in the response, or compare a string: `$.status == "ok"`.'
      : `Did you mean \`${near}\`?`;
  return onlyNumber(numbersAt(content, path.value), `\`${text}\``, advice);
};

const countAt = (content: unknown, text: string): Result<number, Lack> => {
  const found = numberAt(content, text);
  if (!found.ok || (Number.isSafeInteger(found.value) && found.value >= 0)) return found;
  return problem({
    why: 'nan',
    message: `\`${text}\` is not a request count`,
    advice: 'Use `query` for a rate or a ratio.',
  });
};

/** Evaluates a query on a response. Missing failures are not 0, because the new version may have renamed them. */
const readWeb = (query: BoundQuery, content: unknown, at: Ms, counts: Counts): Reading => {
  const { metric, arm } = query;
  if (query.kind === 'latency') return invalid('web endpoints do not support histograms');
  if (query.kind === 'measured') {
    const found = numberAt(content, query.query);
    return found.ok ? ok({ metric, arm, kind: 'value', value: found.value, at }) : found;
  }
  const [requests, failures] = [countAt(content, query.requests), countAt(content, query.failures)];
  if (!requests.ok) return requests;
  if (!failures.ok) return failures;
  const key = JSON.stringify([metric, arm, query.pods, query.requests]);
  const earlier = (counts.get(key) ?? []).filter(([then]) => then < at);
  const all: readonly Count[] = [...earlier.slice(-KEPT), [at, requests.value, failures.value]];
  counts.set(key, all);
  const series = (side: 1 | 2): readonly Series[] => [
    { id: '[]', pod: null, points: all.map((one) => [one[0], one[side]]) },
  ];
  return ok({ metric, arm, kind: 'counters', requests: series(1), failures: series(2) });
};

const EXTERNAL_GROUP = 'external.metrics.k8s.io';

/** k8s.io/metrics v0.36.3, pkg/apis/external_metrics/v1beta1/types.go. Each metric is a resource of its own. */
const VALUES = { apiVersion: `${EXTERNAL_GROUP}/v1beta1`, kind: 'ExternalMetricValue' } as const;

interface ExternalOptions {
  readonly cluster: Pick<Cluster, 'list'>;
  readonly timeoutMs?: number;
}

const refused = (name: string, trouble: CallProblem): Reading => {
  const words = wordsOf(trouble.message) ?? trouble.kind;
  if (trouble.kind === 'missing') {
    const advice = `Run \`kubectl get --raw /apis/${VALUES.apiVersion}\` to check that an adapter is installed and lists the metric.`;
    return problem({ why: 'empty', message: `the cluster has no external metric \`${name}\``, advice });
  }
  if (trouble.kind === 'invalid') return invalid(`the External Metrics API rejected the request: ${words}`);
  if (trouble.kind === 'forbidden' || trouble.kind === 'unauthorised')
    return unreachable(
      `the API server rejected the credentials, which need \`list\` on \`${name}\` in the API group ${EXTERNAL_GROUP}: ${words}`,
    );
  return unreachable(
    `the External Metrics API did not respond: ${words}`,
    trouble.kind === 'throttled' ? trouble.retryAfterMs : null,
  );
};

/** Several series are not added up, as an autoscaler would: a sum of ratios means nothing. */
const readExternal = async (
  { cluster, timeoutMs = TIMEOUT_MS }: ExternalOptions,
  query: BoundQuery,
  now: Ms,
  signal: AbortSignal,
): Promise<Reading> => {
  if (query.kind !== 'measured' || query.endpoint?.kind !== 'external')
    return invalid('an external metric is a single value');
  const { metric, arm, query: name, endpoint, pods } = query;
  const ref = listRef({ ...VALUES, plural: name }, pods.namespace, endpoint.labels);
  const answer = await cluster.list(ref, AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]));
  if (answer.kind !== 'ok') return refused(name, answer);
  const what = `the external metric \`${name}\`${endpoint.labels === '' ? '' : ` with \`${endpoint.labels}\``}`;
  const numbers = answer.value.map(({ value }) => quantityOf(value) ?? Number.NaN);
  const found = onlyNumber(numbers, what, 'Check that `labels` selects one series per version.');
  if (!found.ok) return found;
  const told = Date.parse(textOf(answer.value[0]?.['timestamp']) ?? '');
  const at = told < now ? told : now;
  if (now - at > LOOKBACK_MS)
    return problem({
      why: 'stale',
      message: `${what} is ${formatDuration(now - at)} old`,
      advice: 'Check that the adapter can reach its metrics backend.',
    });
  // `9m` must not be above `max: 0.009`.
  return ok({ metric, arm, kind: 'value', value: Number(found.value.toPrecision(15)), at });
};

/** Why there is no value. `message` is a clause, and `advice` is shown in pre-flight. */
type Lack = (QueryProblem | { readonly why: NoDataReason; readonly message: string }) & {
  readonly advice?: string;
};

type Reading = Result<Sample, Lack>;

const TIMEOUT_MS: Ms = 8_000;

/** `what` names what was asked. */
const onlyNumber = (numbers: readonly number[], what: string, advice: string): Result<number, Lack> => {
  const [only, ...others] = numbers;
  if (only === undefined) return problem({ why: 'empty', message: `${what} matches no series`, advice });
  if (others.length > 0)
    return problem({ why: 'several', message: `${what} matches ${numbers.length} series instead of one`, advice });
  return Number.isFinite(only) ? ok(only) : problem({ why: 'nan', message: `${what} is not a number`, advice });
};

const sampleOf = (query: BoundQuery, reading: Reading): Sample => {
  if (reading.ok) return reading.value;
  return 'why' in reading.problem ? noData(query, reading.problem.why) : errorSample(query, reading.problem);
};

const ruleOf = (lack: Lack): RuleId => {
  if (!('why' in lack)) return lack.code === 'metric-invalid' ? 'query-rejected' : 'metrics-provider-unreachable';
  return lack.why === 'several' ? 'query-several-series' : 'query-no-data';
};

const findingOf = (query: BoundQuery, lack: Lack): Finding => {
  // A ratio is no number while there is no traffic; a counter always is one.
  const isIdle = 'why' in lack && lack.why === 'nan' && query.kind === 'measured';
  return finding(
    isIdle ? 'query-nan' : ruleOf(lack),
    whereOf(query),
    `Could not read the metric for stable: ${lack.message}.`,
    lack.advice,
  );
};
