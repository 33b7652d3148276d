import type { LabelledSeries } from '../../promql/selectors.ts';
import type { ReasonCode } from '../../rollout/model/reason.ts';
import { isFields, parseJson } from '../../util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { missingIn, wordsOf } from './error-text.ts';

export interface QueryProblem {
  readonly code: ReasonCode & ('metrics-unreachable' | 'metric-invalid');
  readonly message: string;
  readonly retryAfterMs: Ms | null;
  /** 401 or 403: the address is right, and the credentials are not. */
  readonly isUnauthorised?: true;
}

/** A query result. A scalar is one series without labels. Values may be NaN or infinite. */
export type QueryAnswer = Result<
  { readonly type: 'matrix' | 'vector' | 'scalar'; readonly series: readonly LabelledSeries[] },
  QueryProblem
>;

/** Runs one instant query. `at` null: the provider's current time. Never rejects. */
export type RunQuery = (query: string, at: Ms | null, signal: AbortSignal) => Promise<QueryAnswer>;

export const RANGE_MESSAGE = 'the query returns a range vector instead of a single value';

/** Longer messages are cut: an error page is no message. */
const LONGEST_MESSAGE = 500;

/** Reads what a Prometheus, or something that speaks like one, answered to /api/v1/query. */
export const readAnswer = (status: number, body: string, retryAfterMs: Ms | null): QueryAnswer => {
  if (status >= 200 && status < 300) return readSuccess(body);
  const message = errorIn(body);
  const words = wordsOf(body);
  const reason = words === null ? '' : `: ${words}`;
  switch (status) {
    case 400:
    case 422:
      if (message !== null) return invalid(message);
      return unreachable(`HTTP ${status} without a Prometheus error message${reason}${wayOut(body)}`);
    case 401:
    case 403:
      return problem({
        code: 'metrics-unreachable',
        message: `the server rejected the credentials (HTTP ${status})${reason}`,
        retryAfterMs: null,
        isUnauthorised: true,
      });
    case 404:
      return unreachable(
        'HTTP 404, no Prometheus API at this URL. Check the path prefix: none by default for Prometheus, `/prometheus` for Mimir, `/select/0/prometheus` for a VictoriaMetrics cluster',
      );
    case 429:
      return unreachable('HTTP 429, too many requests', retryAfterMs);
    default:
      return status >= 300 && status < 400
        ? unreachable(`HTTP ${status}: redirects are not followed with credentials`)
        : unreachable(`HTTP ${status}${reason}`, retryAfterMs);
  }
};

/** Recognises the reply of Go's server (net/http/server.go) to plain HTTP on a TLS port. */
const wayOut = (body: string): string =>
  body.includes('HTTP request to an HTTPS server') ? '. Use `https://…` or `service://NAMESPACE/https:NAME:PORT`' : '';

const errorIn = (body: string): string | null => {
  const content = parseJson(body);
  if (!isFields(content) || content['status'] !== 'error') return null;
  return typeof content['error'] === 'string' ? content['error'].slice(0, LONGEST_MESSAGE) : null;
};

export const unreachable = (message: string, retryAfterMs: Ms | null = null): Result<never, QueryProblem> =>
  problem({ code: 'metrics-unreachable', message, retryAfterMs });
export const invalid = (message: string): Result<never, QueryProblem> =>
  problem({ code: 'metric-invalid', message, retryAfterMs: null });

const HISTOGRAM = 'the query returns a native histogram. Only numbers and classic `_bucket` series are supported';

const NOT_A_RESULT = 'the response is JSON, but not a Prometheus query result';

/** https://prometheus.io/docs/prometheus/latest/querying/api/#expression-query-result-formats */
const readSuccess = (body: string): QueryAnswer => {
  const content = parseJson(body);
  if (content === undefined) return unreachable('the response is not JSON');
  if (!isFields(content) || content['status'] !== 'success') return unreachable(NOT_A_RESULT);
  const { data } = content;
  if (!isFields(data)) return unreachable(NOT_A_RESULT);
  const missing = missingIn(content);
  if (missing !== null) return unreachable(`partial response: ${missing}`);
  const { resultType: type, result } = data;
  switch (type) {
    case 'string':
      return invalid('the query returns a string instead of a number');
    case 'scalar': {
      const point = toPoint(result);
      return point === null ? unreachable(NOT_A_RESULT) : ok({ type, series: [{ labels: {}, points: [point] }] });
    }
    case 'vector':
    case 'matrix':
      return Array.isArray(result) ? readSeries(type, result) : unreachable(NOT_A_RESULT);
    default:
      return unreachable(NOT_A_RESULT);
  }
};

const readSeries = (type: 'vector' | 'matrix', result: readonly unknown[]): QueryAnswer => {
  if (result.some((one) => isFields(one) && ('histogram' in one || 'histograms' in one))) return invalid(HISTOGRAM);
  const series = result.map((one) => toSeries(type, one));
  return series.every((one) => one !== null) ? ok({ type, series }) : unreachable(NOT_A_RESULT);
};

const toSeries = (type: 'vector' | 'matrix', one: unknown): LabelledSeries | null => {
  if (!isFields(one) || !isFields(one['metric'])) return null;
  const raw = type === 'vector' ? [one['value']] : one['values'];
  if (!Array.isArray(raw)) return null;
  const points = raw.map(toPoint);
  const labels = Object.fromEntries(Object.entries(one['metric']).map(([name, value]) => [name, String(value)]));
  return points.every((point) => point !== null) ? { labels, points } : null;
};

/** `[seconds, "value"]` */
const toPoint = (raw: unknown): readonly [Ms, number] | null => {
  if (!Array.isArray(raw)) return null;
  const [seconds, value] = raw;
  return typeof seconds === 'number' && typeof value === 'string'
    ? [Math.round(seconds * 1000), toNumber(value)]
    : null;
};

/** Prometheus writes infinities as `+Inf` and `-Inf`. NaN for what is no number. */
export const toNumber = (text: string): number => {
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
