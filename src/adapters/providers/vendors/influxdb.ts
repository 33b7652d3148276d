import { z } from 'zod';
import type { ProviderQuery } from '../../../base/model/provider-kind.ts';
import { blankQuotedStrings } from '../../../base/model/query-language.ts';
import type { CountProvider, ProviderQueryRange } from '../../../base/ports/count-provider.ts';
import { ok } from '../../../base/util/units.ts';
import { createInvalidQueryError, createPartialResponseError, definePodNameFieldSetting } from './adapter-helpers.ts';

const buildResponseSchema = () =>
  z.object({
    results: z.array(
      z.object({
        statement_id: z.number(),
        error: z.string().optional(),
        partial: z.boolean().optional(),
        series: z
          .array(
            z.object({
              tags: z.record(z.string(), z.string()).optional(),
              partial: z.boolean().optional(),
              values: z.array(z.tuple([z.number(), z.number().nullable()], z.unknown())),
            }),
          )
          .default([]),
      }),
    ),
  });

const QUOTES = `"'`;

const buildInfluxQlStatement = (
  { text, use }: ProviderQuery,
  { from, to, bucketMs, settings: { pod } }: ProviderQueryRange,
): string => {
  const whereIndex = blankQuotedStrings(text, QUOTES).search(/\swhere\s/i);
  const prefix =
    whereIndex < 0
      ? `${text}\nWHERE`
      : `${text.slice(0, whereIndex)} WHERE (${text.slice(whereIndex + ' where '.length)}\n) AND`;
  let groupByTags = '';
  if (use === 'count') {
    // A query that uses `difference()` is grouped by all tags, because a counter's difference must be computed for each
    // series separately.
    if (/difference\s*\(/i.test(text)) groupByTags = ', *';
    else if (pod) groupByTags = `, "${pod}"`;
  }
  return `${prefix} time >= ${from}ms AND time < ${to}ms GROUP BY time(${bucketMs / 1000}s)${groupByTags} fill(none)`;
};

export const influxDbVendor: CountProvider = {
  name: 'influxdb',
  title: 'InfluxDB',
  bucketMs: 10_000,
  minBucketMs: 1_000,
  delayMs: 20_000,
  language: {
    quoteCharacters: QUOTES,
    regexSyntax: { regexContext: /[=!]~\s*\/((?:\\.|[^/\\])*)$/, isAnchored: false, example: 'pod =~ /{{pods}}/' },
  },
  settings: { database: { example: 'telegraf', pattern: /^[\w ./-]+$/ }, pod: definePodNameFieldSetting('pod_name') },
  supportsServiceProxy: true,
  queriesPerRequest: 12,
  findQueryError: ({ text }) => {
    // `;` and `INTO` are rejected even inside quotes. InfluxDB 1 runs statements that write or drop data even on a GET,
    // and a comment can hide where a quote ends.
    if (!/^select\s/i.test(text) || /;|(?<![a-z_])into\b/i.test(text.replace(/\{\{[^{}]*\}\}/g, '')))
      return 'must be a single InfluxQL `SELECT` without `;` or `INTO`, such as `SELECT sum(value) FROM requests WHERE pod =~ /{{pods}}/`';
    return /\bgroup\s+by\b|\btime\s*[<>]|\$timeFilter|\slimit\s+\d|\(\s*select\s/i.test(
      blankQuotedStrings(text, QUOTES),
    )
      ? 'remove time conditions, `GROUP BY`, `LIMIT` and subqueries. The time range and buckets are added automatically'
      : null;
  },
  buildRequest: (range) => ({
    path: '/query',
    parameters: [
      ['db', range.settings['database'] ?? ''],
      ['epoch', 'ms'],
      ['q', range.queries.map((query) => buildInfluxQlStatement(query, range)).join(';')],
    ],
  }),
  parseResponse: (body, { queries, settings: { pod = '' } }) => {
    const { results } = buildResponseSchema().parse(JSON.parse(body));
    const error = results.find((result) => result.error !== undefined)?.error;
    // When a request has several statements, InfluxDB 1.6.7 reports only "not executed", whatever stopped the first
    // one.
    if (error === 'not executed')
      return createInvalidQueryError('not executed; check `database`, and that each field is a number');
    if (error !== undefined) return createInvalidQueryError(error);
    const allSeries = results.flatMap(({ statement_id: query, series }) =>
      series.map((entry) => ({ ...entry, query })),
    );
    if (results.length < queries.length || [...results, ...allSeries].some((entry) => entry.partial))
      return createPartialResponseError('the result was truncated at `max-row-limit`');
    if (allSeries.some(({ values }) => values.some(({ length }) => length > 2)))
      return createInvalidQueryError('it selects several values instead of one');
    return ok(
      allSeries.flatMap(({ query, tags, values }) =>
        values.map(([at, value]) => ({ query, pod: tags?.[pod] ?? null, at, value })),
      ),
    );
  },
};
