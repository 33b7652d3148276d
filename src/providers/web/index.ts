import type { RuleId } from '../../findings/catalog/index.ts';
import { createFinding, type Finding } from '../../findings/finding.ts';
import { createListRef, type Permission } from '../../kube/objects/objects.ts';
import { parseResourceQuantity } from '../../kube/objects/quantity.ts';
import { buildServiceProxyPermission } from '../../kube/objects/rbac.ts';
import {
  hasPathTraversal,
  isUnderWebUrl,
  parseServiceAddress,
  resolveWebUrl,
  type WebSpec,
} from '../../model/endpoint.ts';
import { bindUrlPlaceholders } from '../../model/endpoint-placeholders.ts';
import type { BoundQuery, Sample, Series } from '../../model/sample.ts';
import type { Spec } from '../../model/spec.ts';
import type { Clock } from '../../ports/clock.ts';
import type { CallProblem, Cluster } from '../../ports/cluster.ts';
import type { Http, HttpResult } from '../../ports/http.ts';
import type { MetricsProvider, ProviderCheckResult } from '../../ports/metrics-provider.ts';
import { formatQueryLocation } from '../../rules/metrics/message-format.ts';
import { formatDuration } from '../../util/format.ts';
import { parseJsonPath, readNumbersAtPath, suggestJsonKey } from '../../util/json-path.ts';
import { asString } from '../../util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { extractResponseErrorText } from '../prometheus/error-text.ts';
import { createInvalidQueryProblem, createUnreachableProblem, type QueryProblem } from '../prometheus/response.ts';
import { COUNTER_LOOKBACK_MS } from '../prometheus/sample.ts';
import { createErrorSample, createNoDataSample, type NoDataReason } from '../samples.ts';

const isEndpointQuery = ({ endpoint }: Pick<BoundQuery, 'endpoint'>): boolean => endpoint !== undefined;
const listNonEndpointQueries = (queries: readonly BoundQuery[]): readonly BoundQuery[] =>
  queries.filter((query) => !isEndpointQuery(query));

/** The scrape interval that a plan assumes if the provider reports none. */
const DEFAULT_SCRAPE_INTERVAL_MS = 15_000;

/**
 * The slower scrape interval determines when a value reflects a new weight. Counters keep the interval of the base
 * provider.
 */
const mergeProviderChecks = (
  baseCheck: ProviderCheckResult,
  endpointCheck: ProviderCheckResult,
): ProviderCheckResult => {
  const findings = [...baseCheck.findings, ...endpointCheck.findings];
  const baseIntervalMs = baseCheck.scrapeIntervalMs ?? DEFAULT_SCRAPE_INTERVAL_MS;
  if ((endpointCheck.scrapeIntervalMs ?? 0) <= baseIntervalMs) return { ...baseCheck, findings };
  return {
    counterIntervalMs: baseIntervalMs,
    ...baseCheck,
    findings,
    scrapeIntervalMs: endpointCheck.scrapeIntervalMs,
  };
};

/**
 * Sends metrics that name their own endpoint (a web URL or the External Metrics API) there, and all others to the base
 * provider.
 */
export const withEndpointMetrics = (
  baseProvider: MetricsProvider | null,
  options: EndpointOptions,
): MetricsProvider => {
  const endpointProvider = createEndpointMetricsProvider(options);
  const createDispatcher =
    (method: 'sample' | 'history'): MetricsProvider['sample'] =>
    async (queries, ...args) => {
      if (!queries.some(isEndpointQuery)) return baseProvider?.[method](queries, ...args) ?? [];
      const baseSamples = queries.every(isEndpointQuery)
        ? []
        : (baseProvider?.[method](listNonEndpointQueries(queries), ...args) ?? []);
      return (
        await Promise.all([baseSamples, endpointProvider[method](queries.filter(isEndpointQuery), ...args)])
      ).flat();
    };
  return {
    ...baseProvider,
    readAhead: async (queries, signal) =>
      queries.every(isEndpointQuery)
        ? null
        : (baseProvider?.readAhead?.(listNonEndpointQueries(queries), signal) ?? null),
    sample: createDispatcher('sample'),
    history: createDispatcher('history'),
    check: async (queries, signal) => {
      if (baseProvider !== null && !queries.some(isEndpointQuery)) return baseProvider.check(queries, signal);
      const endpointCheck = endpointProvider.check(queries.filter(isEndpointQuery), signal);
      return baseProvider === null || queries.every(isEndpointQuery)
        ? endpointCheck
        : mergeProviderChecks(await baseProvider.check(listNonEndpointQueries(queries), signal), await endpointCheck);
    },
    lacks: (metrics) => {
      if (baseProvider === null && !metrics.every(isEndpointQuery)) return '`prometheus` or `scrape`';
      return metrics.some(
        ({ endpoint }) => endpoint?.kind === 'web' && resolveWebUrl(endpoint.url, options.web) === null,
      )
        ? '`web`'
        : null;
    },
  };
};

/**
 * Lists the RBAC permissions that web and external metrics need. A name that contains a placeholder is not known yet,
 * so its permission covers every name.
 */
export const listEndpointMetricPermissions = (
  { metrics, sources }: Pick<Spec, 'metrics' | 'sources'>,
  namespace: string,
): readonly Permission[] => {
  const permissions = metrics.flatMap((metric): readonly Permission[] => {
    const { endpoint } = metric;
    if (endpoint?.kind === 'external' && metric.kind === 'measured') {
      const resource = metric.query.includes('{{') ? '*' : metric.query;
      return [{ group: EXTERNAL_METRICS_GROUP, resource, verbs: ['list'], why: 'read external metrics' }];
    }
    const url =
      endpoint?.kind === 'web' ? resolveWebUrl(bindUrlPlaceholders(endpoint.url, { namespace }), sources.web) : null;
    const service = parseServiceAddress(url?.replace(/\{\{.*?\}\}/g, 'any') ?? '');
    if (service === null) return [];
    const namespaceField = service.namespace !== namespace && { namespace: service.namespace };
    const namedPermission = buildServiceProxyPermission(service, 'query a web endpoint through the API server');
    const { name: _unknown, ...anyServicePermission } = namedPermission;
    const isServiceNameKnown = !/^service:\/\/[^/]*\/[^/?]*\{\{/.test(url ?? '');
    return [{ ...(isServiceNameKnown ? namedPermission : anyServicePermission), ...namespaceField }];
  });
  return [...new Map(permissions.map((permission) => [JSON.stringify(permission), permission])).values()];
};

export type EndpointOptions = WebRequestOptions & ExternalOptions & { readonly clock: Pick<Clock, 'now'> };

/** At this interval, the two requests for stable and the canary put no real load on the user's server. */
const WEB_POLL_INTERVAL_MS: Ms = 2_000;
/**
 * A metrics adapter may timestamp a value with the query time although it comes from an earlier scrape, so at least
 * this delay is assumed.
 */
const MIN_EXTERNAL_METRIC_DELAY_MS: Ms = 15_000;
/**
 * Pre-flight polls a counter this many more times, to detect several pods taking turns to respond with their own
 * counts.
 */
const EXTRA_PREFLIGHT_POLLS = 4;

type QueryWithResult = readonly [BoundQuery, SampleResult];
type Poller = (
  queries: readonly BoundQuery[],
  at: Ms,
  counts: CountHistory,
  signal: AbortSignal,
) => Promise<readonly QueryWithResult[]>;

/** Each poll sends one request for each URL, however many metrics and versions read it. */
const createEndpointPoller =
  (options: EndpointOptions): Poller =>
  (queries, at, counts, signal) => {
    const responseByUrl = new Map<string, Promise<JsonResult>>();
    const readQuery = async (query: BoundQuery): Promise<SampleResult> => {
      if (query.kind === 'measured' && (query.counters || query.points))
        return problem({ why: 'empty', message: 'the underlying request counts are not available' });
      if (query.endpoint?.kind !== 'web') return readExternalMetric(options, query, at, signal);
      const { url } = query.endpoint;
      const pendingResponse = responseByUrl.get(url) ?? fetchEndpointJson(options, url, signal);
      responseByUrl.set(url, pendingResponse);
      const response = await pendingResponse;
      return response.ok ? evaluateWebQuery(query, response.value, at, counts) : response;
    };
    return Promise.all(queries.map(async (query): Promise<QueryWithResult> => [query, await readQuery(query)]));
  };

const checkCountersNeverDecrease = ([query, result]: QueryWithResult): readonly Finding[] => {
  const series =
    result.ok && result.value.kind === 'counters' ? [...result.value.requests, ...result.value.failures] : [];
  if (!series.some(({ points }) => points.some(([, value], index) => value < (points[index - 1]?.[1] ?? 0)))) return [];
  const advice =
    'Return a cumulative total for all pods of a version. Use `scrape` for per-pod counters, or `query` for a value over a recent window.';
  const message = "The endpoint's counters for stable decreased between two responses.";
  return [createFinding('counter-decreases', formatQueryLocation(query), message, advice)];
};

/** Estimates the delay between a weight change and the first value that can reflect it. */
const estimateMetricDelay = ([query, result]: QueryWithResult, now: Ms): Ms => {
  if (query.endpoint?.kind === 'web') return WEB_POLL_INTERVAL_MS;
  return Math.max(MIN_EXTERNAL_METRIC_DELAY_MS, result.ok && result.value.kind === 'value' ? now - result.value.at : 0);
};

const checkEndpointQueries = async (
  poll: Poller,
  queries: readonly BoundQuery[],
  now: Ms,
  signal: AbortSignal,
): Promise<ProviderCheckResult> => {
  const counts: CountHistory = new Map();
  const firstResults = await poll(queries, now, counts, signal);
  let lastResults: readonly QueryWithResult[] = firstResults;
  for (let pollNumber = 1; pollNumber <= EXTRA_PREFLIGHT_POLLS; pollNumber += 1) {
    const countedQueries = lastResults.flatMap(([query, result]) =>
      result.ok && query.kind === 'counted' ? [query] : [],
    );
    lastResults = await poll(countedQueries, now + pollNumber, counts, signal);
  }
  const findings = firstResults.flatMap(([query, result]) =>
    result.ok ? [] : [buildMissingValueFinding(query, result.problem)],
  );
  const uniqueFindings = findings.filter(
    (candidate) =>
      candidate.code !== 'metrics-unreachable' ||
      candidate === findings.find(({ message }) => message === candidate.message),
  );
  return {
    findings: [...uniqueFindings, ...lastResults.flatMap(checkCountersNeverDecrease)],
    scrapeIntervalMs: Math.max(WEB_POLL_INTERVAL_MS, ...firstResults.map((entry) => estimateMetricDelay(entry, now))),
    paceMs: WEB_POLL_INTERVAL_MS,
  };
};

/** Creates the provider for web endpoints and the External Metrics API, which have current values but no history. */
export const createEndpointMetricsProvider = (options: EndpointOptions): MetricsProvider => {
  const poll = createEndpointPoller(options);
  const counts: CountHistory = new Map();
  return {
    check: (queries, signal) => checkEndpointQueries(poll, queries, options.clock.now(), signal),
    sample: async (queries, _from, to, signal) => {
      // Counts from before the rollout, when only stable is polled, are not kept. Stable would otherwise have minutes
      // of data that the canary lacks.
      const history = queries.some(({ arm }) => arm === 'canary') ? counts : new Map();
      return (await poll(queries, to, history, signal)).map((entry) => convertResultToSample(...entry));
    },
    history: async (queries) =>
      queries.filter(({ kind }) => kind !== 'measured').map((query) => createNoDataSample(query, 'empty')),
  };
};

interface WebRequestOptions {
  readonly web: WebSpec | undefined;
  readonly http: Pick<Http, 'get'>;
  readonly cluster: Pick<Cluster, 'proxy'>;
  readonly timeoutMs?: number;
}

type JsonResult = Result<unknown, MissingValue>;

const MAX_RESPONSE_BYTES = 2 * 1024 * 1024;
const DEFAULT_HEADERS: WebSpec['headers'] = [
  ['accept', 'application/json'],
  ['cache-control', 'no-cache'],
];

const sendWebRequest = async (
  { web, http, cluster, timeoutMs = TIMEOUT_MS }: WebRequestOptions,
  url: string,
  signal: AbortSignal,
): Promise<HttpResult> => {
  const { headers: userHeaders = [], ca = null } = web !== undefined && isUnderWebUrl(url, web) ? web : {};
  const service = parseServiceAddress(url);
  if (service === null) {
    const headers = [
      ...DEFAULT_HEADERS.filter(([defaultName]) => !userHeaders.some(([name]) => name.toLowerCase() === defaultName)),
      ...userHeaders,
    ];
    return http.get(url, { headers, ca, timeoutMs, signal, maxResponseBytes: MAX_RESPONSE_BYTES });
  }
  const response = await cluster.proxy(
    service,
    service.path,
    AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
    userHeaders,
  );
  return response.kind === 'ok'
    ? { kind: 'answer', retryAfterMs: null, ...response.value }
    : { kind: 'unreachable', message: `API server proxy: ${response.message}` };
};

const describeHttpErrorStatus = (status: number): string => {
  if (status === 401 || status === 403)
    return `rejected the credentials (HTTP ${status}). \`web-headers\` are sent only to URLs under \`web\``;
  if (status === 206) return 'returned a partial response (HTTP 206)';
  return `returned HTTP ${status}${status >= 300 && status < 400 ? ': redirects are not followed' : ''}`;
};

/**
 * Errors never quote the response. A pull request may have chosen the URL, and its author could read the response in
 * the PR comment.
 */
const fetchEndpointJson = async (
  options: WebRequestOptions,
  configuredUrl: string,
  signal: AbortSignal,
): Promise<JsonResult> => {
  const url = resolveWebUrl(configuredUrl, options.web);
  if (url === null) return createInvalidQueryProblem('`url` is a relative path, but `web` is not set in this job');
  // The URL is checked for `..` again, because it may come from the saved state.
  if (hasPathTraversal(url)) return createInvalidQueryProblem('`url` has `..` in its path');
  const response = await sendWebRequest(options, url, signal);
  if (response.kind === 'unreachable')
    return createUnreachableProblem(`the endpoint did not respond: ${response.message}`);
  if (response.status !== 200)
    return createUnreachableProblem(`the endpoint ${describeHttpErrorStatus(response.status)}`, response.retryAfterMs);
  try {
    return ok(JSON.parse(response.body.trim()));
  } catch {
    return createUnreachableProblem("the endpoint's response is not JSON");
  }
};

type CountSnapshot = readonly [at: Ms, requests: number, failures: number];

/** The recent counts of each metric and version, which the analysis needs in order to detect counter resets. */
type CountHistory = Map<string, readonly CountSnapshot[]>;

const MAX_KEPT_SNAPSHOTS = 30;

const readNumberAtJsonPath = (content: unknown, text: string): Result<number, MissingValue> => {
  const path = parseJsonPath(text);
  if (!path.ok) return createInvalidQueryProblem(`\`${text}\` is not a valid JSON path`);
  const suggestedKey = suggestJsonKey(content, path.value.steps);
  const advice =
    suggestedKey === null
      ? 'Use the path of a single number in the response, or compare a string: `$.status == "ok"`.'
      : `Did you mean \`${suggestedKey}\`?`;
  return requireSingleNumber(readNumbersAtPath(content, path.value), `\`${text}\``, advice);
};

const readCountAtJsonPath = (content: unknown, text: string): Result<number, MissingValue> => {
  const parsed = readNumberAtJsonPath(content, text);
  if (!parsed.ok || (Number.isSafeInteger(parsed.value) && parsed.value >= 0)) return parsed;
  return problem({
    why: 'nan',
    message: `\`${text}\` is not a request count`,
    advice: 'Use `query` for a rate or a ratio.',
  });
};

/**
 * Evaluates a query against a JSON response. A missing failure count is not treated as 0, because the new version may
 * have renamed the field.
 */
const evaluateWebQuery = (query: BoundQuery, content: unknown, at: Ms, counts: CountHistory): SampleResult => {
  const { metric, arm } = query;
  if (query.kind === 'latency') return createInvalidQueryProblem('web endpoints do not support histograms');
  if (query.kind === 'measured') {
    const parsed = readNumberAtJsonPath(content, query.query);
    return parsed.ok ? ok({ metric, arm, kind: 'value', value: parsed.value, at }) : parsed;
  }
  const [requests, failures] = [
    readCountAtJsonPath(content, query.requests),
    readCountAtJsonPath(content, query.failures),
  ];
  if (!requests.ok) return requests;
  if (!failures.ok) return failures;
  const key = JSON.stringify([metric, arm, query.pods, query.requests]);
  const earlierSnapshots = (counts.get(key) ?? []).filter(([time]) => time < at);
  const snapshots: readonly CountSnapshot[] = [
    ...earlierSnapshots.slice(-MAX_KEPT_SNAPSHOTS),
    [at, requests.value, failures.value],
  ];
  counts.set(key, snapshots);
  const toSeries = (column: 1 | 2): readonly Series[] => [
    { id: '[]', pod: null, points: snapshots.map((snapshot) => [snapshot[0], snapshot[column]]) },
  ];
  return ok({ metric, arm, kind: 'counters', requests: toSeries(1), failures: toSeries(2) });
};

const EXTERNAL_METRICS_GROUP = 'external.metrics.k8s.io';

/**
 * In the External Metrics API, each metric is a separate resource (k8s.io/metrics v0.36.3,
 * pkg/apis/external_metrics/v1beta1/types.go).
 */
const EXTERNAL_METRIC_VALUE_KIND = {
  apiVersion: `${EXTERNAL_METRICS_GROUP}/v1beta1`,
  kind: 'ExternalMetricValue',
} as const;

interface ExternalOptions {
  readonly cluster: Pick<Cluster, 'list'>;
  readonly timeoutMs?: number;
}

const classifyExternalMetricError = (name: string, failure: CallProblem): SampleResult => {
  const errorText = extractResponseErrorText(failure.message) ?? failure.kind;
  if (failure.kind === 'missing') {
    const advice = `Run \`kubectl get --raw /apis/${EXTERNAL_METRIC_VALUE_KIND.apiVersion}\` to check that an adapter is installed and lists the metric.`;
    return problem({ why: 'empty', message: `the cluster has no external metric \`${name}\``, advice });
  }
  if (failure.kind === 'invalid')
    return createInvalidQueryProblem(`the External Metrics API rejected the request: ${errorText}`);
  if (failure.kind === 'forbidden' || failure.kind === 'unauthorised')
    return createUnreachableProblem(
      `the API server rejected the credentials, which need \`list\` on \`${name}\` in the API group ${EXTERNAL_METRICS_GROUP}: ${errorText}`,
    );
  return createUnreachableProblem(
    `the External Metrics API did not respond: ${errorText}`,
    failure.kind === 'throttled' ? failure.retryAfterMs : null,
  );
};

/**
 * Unlike an autoscaler, this does not add up several series of an external metric, because a sum of ratios is
 * meaningless.
 */
const readExternalMetric = async (
  { cluster, timeoutMs = TIMEOUT_MS }: ExternalOptions,
  query: BoundQuery,
  now: Ms,
  signal: AbortSignal,
): Promise<SampleResult> => {
  if (query.kind !== 'measured' || query.endpoint?.kind !== 'external')
    return createInvalidQueryProblem('an external metric is a single value');
  const { metric, arm, query: name, endpoint, pods } = query;
  const ref = createListRef({ ...EXTERNAL_METRIC_VALUE_KIND, plural: name }, pods.namespace, endpoint.labels);
  const response = await cluster.list(ref, AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]));
  if (response.kind !== 'ok') return classifyExternalMetricError(name, response);
  const subject = `the external metric \`${name}\`${endpoint.labels === '' ? '' : ` with \`${endpoint.labels}\``}`;
  const numbers = response.value.map(({ value }) => parseResourceQuantity(value) ?? Number.NaN);
  const parsed = requireSingleNumber(numbers, subject, 'Check that `labels` selects one series per version.');
  if (!parsed.ok) return parsed;
  const reportedAt = Date.parse(asString(response.value[0]?.['timestamp']) ?? '');
  const at = reportedAt < now ? reportedAt : now;
  if (now - at > COUNTER_LOOKBACK_MS)
    return problem({
      why: 'stale',
      message: `${subject} is ${formatDuration(now - at)} old`,
      advice: 'Check that the adapter can reach its metrics backend.',
    });
  // Floating-point error is rounded away, so that the quantity `9m` does not exceed `max: 0.009`.
  return ok({ metric, arm, kind: 'value', value: Number(parsed.value.toPrecision(15)), at });
};

/** The reason why a query has no value. `message` is a clause, and `advice` is shown in pre-flight. */
type MissingValue = (QueryProblem | { readonly why: NoDataReason; readonly message: string }) & {
  readonly advice?: string;
};

type SampleResult = Result<Sample, MissingValue>;

const TIMEOUT_MS: Ms = 8_000;

/**
 * Returns the value if there is exactly one finite number. `subject` names the JSON path or metric in the error
 * message.
 */
const requireSingleNumber = (
  numbers: readonly number[],
  subject: string,
  advice: string,
): Result<number, MissingValue> => {
  const [firstNumber, ...others] = numbers;
  if (firstNumber === undefined) return problem({ why: 'empty', message: `${subject} matches no series`, advice });
  if (others.length > 0)
    return problem({ why: 'several', message: `${subject} matches ${numbers.length} series instead of one`, advice });
  return Number.isFinite(firstNumber)
    ? ok(firstNumber)
    : problem({ why: 'nan', message: `${subject} is not a number`, advice });
};

const convertResultToSample = (query: BoundQuery, result: SampleResult): Sample => {
  if (result.ok) return result.value;
  return 'why' in result.problem
    ? createNoDataSample(query, result.problem.why)
    : createErrorSample(query, result.problem);
};

const selectRuleForMissingValue = (missingValue: MissingValue): RuleId => {
  if (!('why' in missingValue))
    return missingValue.code === 'metric-invalid' ? 'query-rejected' : 'metrics-provider-unreachable';
  return missingValue.why === 'several' ? 'query-several-series' : 'query-no-data';
};

const buildMissingValueFinding = (query: BoundQuery, missingValue: MissingValue): Finding => {
  // A ratio is NaN while there is no traffic, but a counter must always be a number.
  const isIdle = 'why' in missingValue && missingValue.why === 'nan' && query.kind === 'measured';
  return createFinding(
    isIdle ? 'query-nan' : selectRuleForMissingValue(missingValue),
    formatQueryLocation(query),
    `Could not read the metric for stable: ${missingValue.message}.`,
    missingValue.advice,
  );
};
