import type { ReasonCode } from '../../../base/model/reason.ts';
import type { LabelledSeries } from '../../../base/promql/selectors.ts';
import { isRecord, parseJson } from '../../../base/util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import { extractResponseErrorText, findPartialResponseWarning } from './error-text.ts';

export interface QueryProblem {
  readonly code: ReasonCode & ('metrics-unreachable' | 'metric-invalid');
  readonly message: string;
  readonly retryAfterMs: Ms | null;
  /** True for HTTP 401 or 403, which means that the address is right but the credentials are not. */
  readonly isUnauthorised?: true;
  /** True for a 403 without a body, which is how Linkerd's proxy denies a request. */
  readonly mayBeDeniedByMesh?: true;
}

/** The result of a Prometheus query. A scalar is one series without labels. Values may be NaN or infinite. */
export type PrometheusQueryResult = Result<
  { readonly type: 'matrix' | 'vector' | 'scalar'; readonly series: readonly LabelledSeries[] },
  QueryProblem
>;

/** Runs one instant query. If `at` is null, the provider's current time is used. The promise never rejects. */
export type RunQuery = (query: string, at: Ms | null, signal: AbortSignal) => Promise<PrometheusQueryResult>;

export const RANGE_VECTOR_MESSAGE = 'the query returns a range vector instead of a single value';

/** Longer error messages are truncated, so that a whole error page does not end up in a report. */
const MAX_MESSAGE_LENGTH = 500;

/** Parses the response of Prometheus, or of a compatible API, to /api/v1/query. */
export const parseQueryReply = (status: number, body: string, retryAfterMs: Ms | null): PrometheusQueryResult => {
  if (status >= 200 && status < 300) return parseSuccessfulPrometheusResponse(body);
  const message = findPrometheusErrorMessage(body);
  const errorText = extractResponseErrorText(body);
  const reason = errorText === null ? '' : `: ${errorText}`;
  switch (status) {
    case 400:
    case 422:
      if (message !== null) return createInvalidQueryProblem(message);
      return createUnreachable(
        `HTTP ${status} without a Prometheus error message${reason}${suggestHttpsIfNeeded(body)}`,
      );
    case 401:
    case 403:
      return problem({
        code: 'metrics-unreachable',
        message: `the server rejected the credentials (HTTP ${status})${reason}`,
        retryAfterMs: null,
        isUnauthorised: true,
        ...(status === 403 && body === '' && { mayBeDeniedByMesh: true }),
      });
    case 404:
      return createUnreachable(
        'HTTP 404, no Prometheus API at this URL. Leave out `/api/v1`, and check the path prefix: none by default for Prometheus, `/prometheus` for Mimir, `/select/0/prometheus` for a VictoriaMetrics cluster',
      );
    case 429:
      return createUnreachable('HTTP 429, too many requests', retryAfterMs);
    default:
      return status >= 300 && status < 400
        ? createUnreachable(`HTTP ${status}: redirects are not followed with credentials`)
        : createUnreachable(`HTTP ${status}${reason}`, retryAfterMs);
  }
};

/** Recognises the reply of Go's HTTP server (net/http/server.go) to plain HTTP on a TLS port. */
const suggestHttpsIfNeeded = (body: string): string =>
  body.includes('HTTP request to an HTTPS server') ? '. Use `https://…` or `service://NAMESPACE/https:NAME:PORT`' : '';

const findPrometheusErrorMessage = (body: string): string | null => {
  const content = parseJson(body);
  if (!isRecord(content) || content['status'] !== 'error') return null;
  return typeof content['error'] === 'string' ? content['error'].slice(0, MAX_MESSAGE_LENGTH) : null;
};

export const createUnreachable = (message: string, retryAfterMs: Ms | null = null): Result<never, QueryProblem> =>
  problem({ code: 'metrics-unreachable', message, retryAfterMs });
export const createInvalidQueryProblem = (message: string): Result<never, QueryProblem> =>
  problem({ code: 'metric-invalid', message, retryAfterMs: null });

const NATIVE_HISTOGRAM_MESSAGE =
  'the query returns a native histogram. Only numbers and classic `_bucket` series are supported';

const NOT_A_RESULT_MESSAGE = 'the response is JSON, but not a Prometheus query result';

/**
 * Parses the body of a successful query. The formats are documented at
 * https://prometheus.io/docs/prometheus/latest/querying/api/#expression-query-result-formats
 */
const parseSuccessfulPrometheusResponse = (body: string): PrometheusQueryResult => {
  const content = parseJson(body);
  if (content === undefined) return createUnreachable('the response is not JSON');
  if (!isRecord(content) || content['status'] !== 'success') return createUnreachable(NOT_A_RESULT_MESSAGE);
  const { data } = content;
  if (!isRecord(data)) return createUnreachable(NOT_A_RESULT_MESSAGE);
  const partialReason = findPartialResponseWarning(content);
  if (partialReason !== null) return createUnreachable(`partial response: ${partialReason}`);
  const { resultType: type, result } = data;
  switch (type) {
    case 'string':
      return createInvalidQueryProblem('the query returns a string instead of a number');
    case 'scalar': {
      const point = parseSamplePoint(result);
      return point === null
        ? createUnreachable(NOT_A_RESULT_MESSAGE)
        : ok({ type, series: [{ labels: {}, points: [point] }] });
    }
    case 'vector':
    case 'matrix':
      return Array.isArray(result) ? parseResultSeries(type, result) : createUnreachable(NOT_A_RESULT_MESSAGE);
    default:
      return createUnreachable(NOT_A_RESULT_MESSAGE);
  }
};

const parseResultSeries = (type: 'vector' | 'matrix', result: readonly unknown[]): PrometheusQueryResult => {
  if (result.some((entry) => isRecord(entry) && ('histogram' in entry || 'histograms' in entry)))
    return createInvalidQueryProblem(NATIVE_HISTOGRAM_MESSAGE);
  const series = result.map((entry) => parseLabelledSeries(type, entry));
  return series.every((parsedSeries) => parsedSeries !== null)
    ? ok({ type, series })
    : createUnreachable(NOT_A_RESULT_MESSAGE);
};

const parseLabelledSeries = (type: 'vector' | 'matrix', entry: unknown): LabelledSeries | null => {
  if (!isRecord(entry) || !isRecord(entry['metric'])) return null;
  const rawPoints = type === 'vector' ? [entry['value']] : entry['values'];
  if (!Array.isArray(rawPoints)) return null;
  const points = rawPoints.map(parseSamplePoint);
  const labels = Object.fromEntries(Object.entries(entry['metric']).map(([name, value]) => [name, String(value)]));
  return points.every((point) => point !== null) ? { labels, points } : null;
};

/** Parses a Prometheus sample, `[seconds, "value"]`, into milliseconds and a number. */
const parseSamplePoint = (raw: unknown): readonly [Ms, number] | null => {
  if (!Array.isArray(raw)) return null;
  const [seconds, value] = raw;
  return typeof seconds === 'number' && typeof value === 'string'
    ? [Math.round(seconds * 1000), parsePrometheusNumber(value)]
    : null;
};

/** Prometheus writes infinities as `+Inf` and `-Inf`. Returns NaN for text that is not a number. */
export const parsePrometheusNumber = (text: string): number => {
  switch (text) {
    case '':
      return Number.NaN;
    case 'Inf':
    case '+Inf':
      return Number.POSITIVE_INFINITY;
    case '-Inf':
      return Number.NEGATIVE_INFINITY;
    default:
      return Number(text);
  }
};

export const isEmptyQueryResult = (response: PrometheusQueryResult | undefined): boolean =>
  response?.ok === true && response.value.series.length === 0;
