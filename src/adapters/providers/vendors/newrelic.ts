import { z } from 'zod';
import { blankQuotedStrings } from '../../../base/model/query-language.ts';
import type { CountProvider, ProviderQueryError } from '../../../base/ports/count-provider.ts';
import { ok, problem } from '../../../base/util/units.ts';
import {
  createCoarseResolutionError,
  createInvalidQueryError,
  createPartialResponseError,
  definePodNameFieldSetting,
  formatQueryId,
  toJsonRequestBody,
} from './adapter-helpers.ts';

const buildResponseSchema = () => {
  const result = z.looseObject({
    beginTimeSeconds: z.number(),
    endTimeSeconds: z.number(),
    facet: z.string().nullish(),
  });
  const account = z.record(z.string(), z.object({ results: z.array(result) }).nullable()).nullable();
  const extensions = z.object({ errorClass: z.string().nullish(), error_code: z.string().nullish() }).nullish();
  return z.object({
    errors: z.array(z.object({ message: z.string(), extensions })).optional(),
    data: z.object({ actor: z.object({ account }).nullable() }).nullish(),
  });
};

/**
 * Maps New Relic's error classes to the way in which each is reported. The NerdGraph API returns errors with HTTP 200,
 * and any error discards the response.
 *
 * The classes come from newrelic-client-go at dc87be3 (internal/http/graphql.go, retry.go, pkg/alerts/policies.go),
 * except `FORBIDDEN`, `ACCESS_DENIED` and `INVALID_INPUT`.
 */
const ERROR_CLASSES: ReadonlyMap<string, ProviderQueryError['kind']> = new Map([
  ['BAD_API_KEY', 'denied'],
  ['FORBIDDEN', 'denied'],
  ['ACCESS_DENIED', 'denied'],
  ['TOO_MANY_REQUESTS', 'limited'],
  ['BAD_USER_INPUT', 'invalid'],
  ['INVALID_INPUT', 'invalid'],
  ['TIMEOUT', 'partial'],
]);

const QUOTES = '\'"`';

/**
 * A NRQL result column is named after its function, and `percentile` returns a map, so numbers are collected from any
 * key and depth.
 */
const collectNestedNumbers = (value: unknown): readonly number[] => {
  if (typeof value === 'number') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(collectNestedNumbers) : [];
};

export const newRelicVendor: CountProvider = {
  name: 'newrelic',
  title: 'New Relic',
  bucketMs: 60_000,
  minBucketMs: 10_000,
  delayMs: 120_000,
  language: {
    quoteCharacters: QUOTES,
    regexSyntax: { regexContext: /\bRLIKE\s+r?['"]([^'"]*)$/i, isAnchored: true, example: "host RLIKE '{{pods}}'" },
  },
  settings: {
    account: { example: '1234567', pattern: /^\d+$/ },
    region: { example: 'eu', pattern: /^(?:us|eu|jp)$/i, default: 'us' },
    pod: definePodNameFieldSetting('host'),
  },
  // The regional API hosts come from newrelic-client-go at dc87be3, pkg/region/region_constants.go.
  buildDefaultUrl: ({ region = 'us' }) =>
    `https://api.${/^us$/i.test(region) ? '' : `${region.toLowerCase()}.`}newrelic.com`,
  noDataHint: "New Relic's agents write `appName` and `host`; OpenTelemetry writes `service.name` and `k8s.pod.name`",
  headers: ['Api-Key'],
  queriesPerRequest: 20,
  findQueryError: ({ text }) => {
    if (!/^(?:select|from)\s/i.test(text))
      return "must be NRQL, such as `SELECT count(*) FROM Log WHERE pod_name RLIKE '{{pods}}'`";
    const reservedClause = /\s(since|until|timeseries|facet|limit|compare with)(?:\s|$)/i.exec(
      blankQuotedStrings(text, QUOTES),
    )?.[1];
    return reservedClause === undefined
      ? null
      : `remove \`${reservedClause}\`. The time range, buckets and grouping by pod are added automatically`;
  },
  // New Relic's own queries read `apm.service.error.count` with `count` for APM applications, but with `sum` for
  // OpenTelemetry services (newrelic/entity-definitions at e4353fd: golden_metrics.yml of apm-application and of
  // ext-service).
  findQueryWarning: ({ text }) =>
    /\bcount\(\s*`?apm\.service\.error\.count\b/i.test(text) && /(?<![\w.])service\.name\b/.test(text)
      ? 'for an OpenTelemetry service, New Relic reads errors with `sum(apm.service.error.count)`. `count` may give a different number'
      : null,
  buildRequest: ({ queries, from, to, bucketMs, settings: { account, pod } }) => {
    const fields = queries.map(({ text, use }, index) => {
      const facet = pod && use === 'count' ? `FACET \`${pod}\` LIMIT MAX ` : '';
      const nrql = `${text}\n${facet}SINCE ${from} UNTIL ${to} TIMESERIES ${bucketMs / 1000} seconds`;
      return `${formatQueryId(index)}: nrql(query: ${JSON.stringify(nrql)}, timeout: 9) { results }`;
    });
    return {
      path: '/graphql',
      body: toJsonRequestBody({ query: `{ actor { account(id: ${account}) { ${fields.join(' ')} } } }` }),
    };
  },
  parseResponse: (body, { queries, bucketMs }) => {
    const { errors: [error] = [], data } = buildResponseSchema().parse(JSON.parse(body));
    if (error !== undefined) {
      const { message, extensions } = error;
      const kind = ERROR_CLASSES.get(extensions?.error_code ?? '') ?? ERROR_CLASSES.get(extensions?.errorClass ?? '');
      return problem({ kind: kind ?? (/syntax|unknown function/i.test(message) ? 'invalid' : 'partial'), message });
    }
    const results = queries.map((_, index) => data?.actor?.account?.[formatQueryId(index)]?.results);
    if (results.includes(undefined)) return createPartialResponseError('a query has no results');
    const rows = results.flatMap((queryResults = [], query) =>
      queryResults.map(({ beginTimeSeconds, endTimeSeconds, inspectedCount: _read, facet, ...columns }) => ({
        query,
        pod: facet ?? null,
        at: beginTimeSeconds * 1000,
        seconds: endTimeSeconds - beginTimeSeconds,
        numbers: collectNestedNumbers(columns),
      })),
    );
    if (rows.some(({ numbers }) => numbers.length > 1))
      return createInvalidQueryError('it selects several values instead of one');
    const coarseRow = rows.find(({ seconds }) => seconds * 1000 > bucketMs);
    if (coarseRow !== undefined) return createCoarseResolutionError(coarseRow.seconds);
    return ok(rows.map(({ query, pod, at, numbers }) => ({ query, pod, at, value: numbers[0] ?? null })));
  },
};
