import { listOf, parseJson, textOf } from '../../util/shape.ts';

const LONGEST = 200;
const CONTROL = /[\s\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu;

const oneLine = (text: string): string => text.replace(CONTROL, ' ').trim();
const cut = (text: string): string => (text.length > LONGEST ? `${text.slice(0, LONGEST)}…` : text);

/**
 * The error text of a response, untrusted, so on one line and truncated. Prometheus uses `error`; gateways use
 * `message` or plain text. null: empty, or an HTML page.
 */
export const wordsOf = (body: string): string | null => {
  const reason =
    textIn(parseJson(body), 0) ?? /<title>([^<]*)/i.exec(body)?.[1] ?? (/^\s*[<{[]/.test(body) ? '' : body);
  return cut(oneLine(reason.slice(0, 4 * LONGEST)).replace(/\.$/, '')) || null;
};

const textIn = (value: unknown, depth: number): string | null => {
  if (typeof value === 'string') return value;
  if (typeof value !== 'object' || value === null || depth > 2) return null;
  const fields = new Map(Object.entries(value));
  return (
    ['error', 'message', 'detail'].map((key) => textIn(fields.get(key), depth + 1)).find((one) => one !== null) ?? null
  );
};

/**
 * A store may answer 200 and leave out what it could not reach. Taken as complete, that would be pods without failures.
 *
 * - Prometheus (web/api/v1/api.go, storage/secondary.go, v0.315.0): a remote store that fails, or a result cut by `limit`,
 *   is in `warnings`. What PromQL itself remarks stands there too; up to v0.50.1 also its infos, which have a field of their
 *   own today.
 * - Thanos (pkg/store/proxy_merge.go, pkg/api/query/v1.go, v0.42.0): each store that fails is in `warnings`, and so are
 *   PromQL's infos.
 * - Cortex (pkg/querier/partialdata, v1.20.0): `query result may contain partial data` is in `warnings`. Mimir's answers
 *   have the same fields.
 * - VictoriaMetrics' cluster (docs/victoriametrics/Cluster-VictoriaMetrics.md, v1.154.1): `isPartial` is true.
 */
export const missingIn = (answer: Readonly<Record<string, unknown>>): string | null => {
  const warnings = listOf(answer['warnings']);
  const reason = warnings.map((one) => cut(oneLine(textOf(one) ?? 'no reason given'))).find(reportsMissingData);
  if (reason !== undefined) return reason;
  return answer['isPartial'] === true ? 'some storage nodes did not respond' : null;
};

/** The prefix that Thanos adds to a remote engine's warning (pkg/query/remote_engine.go). */
const RELAYED = /^(?:remote query warning \([^)]*\): )+/;
/** Annotations about the query, never about storage (util/annotations/annotations.go). */
const REMARK = /^PromQL (?:info|warning): /;
/** The annotations that mean series were dropped from the result (promql/functions.go, promql/engine.go). */
const DROPPED = /^PromQL warning: .*(?:\ba mix of\b|\bincompatible\b|\bis missing or has a malformed value\b)/;
/** About a parameter that the user put into the address. */
const DEPRECATED = /^value .* for parameter .* is deprecated\b/;

const reportsMissingData = (warning: string): boolean => {
  const own = warning.replace(RELAYED, '');
  return REMARK.test(own) ? DROPPED.test(own) : !DEPRECATED.test(own);
};
