import { z } from 'zod';
import type { CountProvider } from '../../ports/count-provider.ts';
import { ok } from '../../util/units.ts';
import { IDENTIFIER, indexOf, iso, labelOf, partial, podSetting } from './parts.ts';

const answer = () =>
  z.object({
    warnings: z.array(z.string()).nullish(),
    data: z.object({
      resultType: z.literal('matrix'),
      result: z.array(
        z.object({ metric: z.record(z.string(), z.string()), values: z.array(z.tuple([z.number(), z.string()])) }),
      ),
    }),
  });

/** Tells the queries of one request apart, and keeps `or` from dropping any. */
const LABEL = 'canary_rollout_query';

/** Loki 3.7.8, pkg/engine/handler.go. Any other warning may mean that data is missing. */
const HARMLESS = /^Query was executed using the new experimental query engine/;

export const loki: CountProvider = {
  name: 'loki',
  title: 'Loki',
  bucketMs: 10_000,
  finestMs: 1_000,
  delayMs: 30_000,
  language: {
    quotes: '"`',
    // A matcher of a label is anchored (grafana/loki at 4f27c75, docs/sources/logql/_index.md); a filter of lines is none.
    pattern: { within: /\w\s*[=!]~\s*["`]([^"`]*)$/, isWhole: true, example: '{pod=~"{{pods}}"}' },
    partly: /\|[=~]\s*["`][^"`]*$/,
    templates: /\|\s*(?:line|label)_format\b[^|]*$/,
  },
  settings: { pod: podSetting('pod', IDENTIFIER) },
  inCluster: true,
  perRequest: 8,
  problemOf: ({ text, use }) => {
    if (use === 'value')
      return text.startsWith('{') ? 'must return a number, such as `sum(rate({pod=~"{{pods}}"}[{{window}}]))`' : null;
    return text.startsWith('{')
      ? null
      : 'must return raw log lines, such as `{pod=~"{{pods}}"} | json | status >= 500`. The action counts them';
  },
  ask: ({ queries, from, to, bucketMs, settings: { pod } }) => {
    const step = `${bucketMs / 1000}s`;
    const all = queries.map(({ text, use }, index) => {
      // One line that a parser cannot read would fail the whole query.
      const counted = `sum${pod ? ` by (${pod}) ` : ''}(count_over_time(${text}\n| __error__="" [${step}]))`;
      return `label_replace(${use === 'count' ? counted : text}\n, "${LABEL}", "${labelOf(index)}", "", "")`;
    });
    return {
      path: '/loki/api/v1/query_range',
      // A point covers the time before it.
      parameters: [
        ['query', all.join(' or ')],
        ['start', iso(from + bucketMs)],
        ['end', iso(to)],
        ['step', step],
      ],
    };
  },
  refusalOf: (status, body) =>
    status === 401 && body.includes('no org id')
      ? { kind: 'denied', words: 'no org id. Add `X-Scope-OrgID: TENANT` to `store-headers`' }
      : null,
  read: (body, { settings: { pod = '' } }) => {
    const { warnings, data } = answer().parse(JSON.parse(body));
    const warning = warnings?.find((text) => !HARMLESS.test(text));
    if (warning !== undefined) return partial(warning);
    return ok(
      data.result.flatMap(({ metric, values }) =>
        values.map(([end, value]) => ({
          query: indexOf(metric[LABEL]),
          pod: metric[pod] ?? null,
          at: end * 1000 - 1,
          value: Number(value),
        })),
      ),
    );
  },
};
