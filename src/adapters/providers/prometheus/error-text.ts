import { asArray, asString, parseJson } from '../../../base/util/shape.ts';

const MAX_ERROR_LENGTH = 200;
const WHITESPACE_OR_CONTROL = /[\s\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu;

const collapseToOneLine = (text: string): string => text.replace(WHITESPACE_OR_CONTROL, ' ').trim();
const truncateErrorText = (text: string): string =>
  text.length > MAX_ERROR_LENGTH ? `${text.slice(0, MAX_ERROR_LENGTH)}…` : text;

/**
 * Extracts the error text from a response body. The text is untrusted, so it is cut to one short line. Prometheus uses
 * the `error` field, and gateways use `message` or plain text. For an HTML page, the title is used. Returns null if
 * there is no text.
 */
export const extractResponseErrorText = (body: string): string | null => {
  const reason =
    findErrorTextInJson(parseJson(body), 0) ??
    /<title>([^<]*)/i.exec(body)?.[1] ??
    (/^\s*[<{[]/.test(body) ? '' : body);
  return truncateErrorText(collapseToOneLine(reason.slice(0, 4 * MAX_ERROR_LENGTH)).replace(/\.$/, '')) || null;
};

const findErrorTextInJson = (value: unknown, depth: number): string | null => {
  if (typeof value === 'string') return value;
  if (typeof value !== 'object' || value === null || depth > 2) return null;
  const fields = new Map(Object.entries(value));
  return (
    ['error', 'message', 'detail']
      .map((key) => findErrorTextInJson(fields.get(key), depth + 1))
      .find((text) => text !== null) ?? null
  );
};

/**
 * Returns the reason why a response is incomplete, or null if it is complete. A metrics provider may return HTTP 200
 * and omit data that it could not reach, which would look like pods without failures.
 *
 * - Prometheus (web/api/v1/api.go, storage/secondary.go, v0.315.0) lists a failed remote store, or a result cut by
 * `limit`, in `warnings`. PromQL's own warnings appear there too, as did its infos up to v0.50.1.
 * - Thanos (pkg/store/proxy_merge.go, pkg/api/query/v1.go, v0.42.0) lists each failed store in `warnings`, along with
 * PromQL's infos.
 * - Cortex (pkg/querier/partialdata, v1.20.0) puts `query result may contain partial data` in `warnings`. Mimir's
 * responses have the same fields.
 * - A VictoriaMetrics cluster (docs/victoriametrics/Cluster-VictoriaMetrics.md, v1.154.1) sets `isPartial` to true.
 */
export const findPartialResponseWarning = (response: Readonly<Record<string, unknown>>): string | null => {
  const warnings = asArray(response['warnings']);
  const reason = warnings
    .map((warning) => truncateErrorText(collapseToOneLine(asString(warning) ?? 'no reason given')))
    .find(isMissingDataWarning);
  if (reason !== undefined) return reason;
  return response['isPartial'] === true ? 'some storage nodes did not respond' : null;
};

/** Matches the prefix that Thanos adds to a warning from a remote query engine (pkg/query/remote_engine.go). */
const THANOS_REMOTE_WARNING_PREFIX = /^(?:remote query warning \([^)]*\): )+/;
/** Matches PromQL annotations, which concern the query and never the storage (util/annotations/annotations.go). */
const PROMQL_ANNOTATION_PREFIX = /^PromQL (?:info|warning): /;
/**
 * Matches the PromQL warnings that mean series were dropped from the result (promql/functions.go, promql/engine.go).
 */
const DROPPED_SERIES_WARNING =
  /^PromQL warning: .*(?:\ba mix of\b|\bincompatible\b|\bis missing or has a malformed value\b)/;
/**
 * Matches a deprecation warning about a query parameter in the user's provider URL. It does not indicate missing data.
 */
const DEPRECATED_PARAMETER_WARNING = /^value .* for parameter .* is deprecated\b/;

const isMissingDataWarning = (warning: string): boolean => {
  const originalWarning = warning.replace(THANOS_REMOTE_WARNING_PREFIX, '');
  return PROMQL_ANNOTATION_PREFIX.test(originalWarning)
    ? DROPPED_SERIES_WARNING.test(originalWarning)
    : !DEPRECATED_PARAMETER_WARNING.test(originalWarning);
};
