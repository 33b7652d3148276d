import { z } from 'zod';
import type { CountProvider, ProviderQueryRange } from '../../ports/count-provider.ts';
import type { ProviderQuery } from '../../rollout/model/provider-kind.ts';
import { outsideQuotes } from '../../rollout/model/query-language.ts';
import { ok } from '../../util/units.ts';
import { invalid, partial, podSetting } from './parts.ts';

const answer = () =>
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

const asked = ({ text, use }: ProviderQuery, { from, to, bucketMs, settings: { pod } }: ProviderQueryRange): string => {
  const where = outsideQuotes(text, QUOTES).search(/\swhere\s/i);
  const head =
    where < 0 ? `${text}\nWHERE` : `${text.slice(0, where)} WHERE (${text.slice(where + ' where '.length)}\n) AND`;
  // The difference of a counter is that of one series.
  const tags = /difference\s*\(/i.test(text) ? ', *' : pod ? `, "${pod}"` : '';
  return `${head} time >= ${from}ms AND time < ${to}ms GROUP BY time(${bucketMs / 1000}s)${use === 'count' ? tags : ''} fill(none)`;
};

export const influxdb: CountProvider = {
  name: 'influxdb',
  title: 'InfluxDB',
  bucketMs: 10_000,
  finestMs: 1_000,
  delayMs: 20_000,
  language: {
    quotes: QUOTES,
    pattern: { within: /[=!]~\s*\/((?:\\.|[^/\\])*)$/, isWhole: false, example: 'pod =~ /{{pods}}/' },
  },
  settings: { database: { example: 'telegraf', form: /^[\w ./-]+$/ }, pod: podSetting('pod_name') },
  inCluster: true,
  perRequest: 12,
  problemOf: ({ text }) => {
    // Also within quotes: version 1 runs what writes or drops even by GET, and a comment may hide where quotes end.
    if (!/^select\s/i.test(text) || /;|(?<![a-z_])into\b/i.test(text.replace(/\{\{[^{}]*\}\}/g, '')))
      return 'must be a single InfluxQL `SELECT` without `;` or `INTO`, such as `SELECT sum(value) FROM requests WHERE pod =~ /{{pods}}/`';
    return /\bgroup\s+by\b|\btime\s*[<>]|\$timeFilter|\slimit\s+\d|\(\s*select\s/i.test(outsideQuotes(text, QUOTES))
      ? 'remove time conditions, `GROUP BY`, `LIMIT` and subqueries. The time range and buckets are added automatically'
      : null;
  },
  ask: (question) => ({
    path: '/query',
    parameters: [
      ['db', question.settings['database'] ?? ''],
      ['epoch', 'ms'],
      ['q', question.queries.map((query) => asked(query, question)).join(';')],
    ],
  }),
  read: (body, { queries, settings: { pod = '' } }) => {
    const { results } = answer().parse(JSON.parse(body));
    const error = results.find((one) => one.error !== undefined)?.error;
    // For several statements, InfluxDB 1.6.7 gives no more detail, whatever stopped the first.
    if (error === 'not executed') return invalid('not executed; check `database`, and that each field is a number');
    if (error !== undefined) return invalid(error);
    const all = results.flatMap(({ statement_id: query, series }) => series.map((one) => ({ ...one, query })));
    if (results.length < queries.length || [...results, ...all].some((one) => one.partial))
      return partial('the result was truncated at `max-row-limit`');
    if (all.some(({ values }) => values.some(({ length }) => length > 2)))
      return invalid('it selects several values instead of one');
    return ok(
      all.flatMap(({ query, tags, values }) =>
        values.map(([at, value]) => ({ query, pod: tags?.[pod] ?? null, at, value })),
      ),
    );
  },
};
