import { z } from 'zod';
import type { CountProvider } from '../../../base/ports/count-provider.ts';
import { ok } from '../../../base/util/units.ts';
import {
  createPartialResponseError,
  definePodNameFieldSetting,
  formatQueryId,
  parseQueryIndex,
  toIsoTimestamp,
  UNQUOTED_FIELD_NAME,
} from './adapter-helpers.ts';

const buildResponseSchema = () =>
  z.object({
    warnings: z.array(z.string()).nullish(),
    data: z.object({
      resultType: z.literal('matrix'),
      result: z.array(
        z.object({ metric: z.record(z.string(), z.string()), values: z.array(z.tuple([z.number(), z.string()])) }),
      ),
    }),
  });

/**
 * This label identifies each query in a combined Loki request, and stops `or` from dropping series with identical
 * labels.
 */
const QUERY_ID_LABEL = 'canary_rollout_query';

/**
 * The only Loki warning that is known to be harmless (Loki 3.7.8, pkg/engine/handler.go). Any other warning may mean
 * that data is missing.
 */
const HARMLESS_WARNING = /^Query was executed using the new experimental query engine/;

export const lokiVendor: CountProvider = {
  name: 'loki',
  title: 'Loki',
  bucketMs: 10_000,
  minBucketMs: 1_000,
  delayMs: 30_000,
  language: {
    quoteCharacters: '"`',
    // In LogQL, a label matcher's regex is anchored, but a line filter's is not (grafana/loki at 4f27c75,
    // docs/sources/logql/_index.md).
    regexSyntax: { regexContext: /\w\s*[=!]~\s*["`]([^"`]*)$/, isAnchored: true, example: '{pod=~"{{pods}}"}' },
    substringContext: /\|[=~]\s*["`][^"`]*$/,
    templateContext: /\|\s*(?:line|label)_format\b[^|]*$/,
  },
  settings: { pod: definePodNameFieldSetting('pod', UNQUOTED_FIELD_NAME) },
  supportsServiceProxy: true,
  queriesPerRequest: 8,
  findQueryError: ({ text, use }) => {
    if (use === 'value')
      return text.startsWith('{') ? 'must return a number, such as `sum(rate({pod=~"{{pods}}"}[{{window}}]))`' : null;
    return text.startsWith('{')
      ? null
      : 'must return raw log lines, such as `{pod=~"{{pods}}"} | json | status >= 500`. The action counts them';
  },
  buildRequest: ({ queries, from, to, bucketMs, settings: { pod } }) => {
    const step = `${bucketMs / 1000}s`;
    const expressions = queries.map(({ text, use }, index) => {
      // Lines with parser errors are filtered out, because a single such line would fail the whole Loki query.
      const countExpression = `sum${pod ? ` by (${pod}) ` : ''}(count_over_time(${text}\n| __error__="" [${step}]))`;
      return `label_replace(${use === 'count' ? countExpression : text}\n, "${QUERY_ID_LABEL}", "${formatQueryId(index)}", "", "")`;
    });
    return {
      path: '/loki/api/v1/query_range',
      // A Loki point covers the interval before its timestamp, so the range starts one time bucket later.
      parameters: [
        ['query', expressions.join(' or ')],
        ['start', toIsoTimestamp(from + bucketMs)],
        ['end', toIsoTimestamp(to)],
        ['step', step],
      ],
    };
  },
  parseErrorResponse: (status, body) =>
    status === 401 && body.includes('no org id')
      ? { kind: 'denied', message: 'no org id. Add `X-Scope-OrgID: TENANT` to `store-headers`' }
      : null,
  parseResponse: (body, { settings: { pod = '' } }) => {
    const { warnings, data } = buildResponseSchema().parse(JSON.parse(body));
    const warning = warnings?.find((text) => !HARMLESS_WARNING.test(text));
    if (warning !== undefined) return createPartialResponseError(warning);
    return ok(
      data.result.flatMap(({ metric, values }) =>
        values.map(([end, value]) => ({
          query: parseQueryIndex(metric[QUERY_ID_LABEL]),
          pod: metric[pod] ?? null,
          at: end * 1000 - 1,
          value: Number(value),
        })),
      ),
    );
  },
};
