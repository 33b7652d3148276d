import { z } from 'zod';
import type { ProviderQuery } from '../../../base/model/provider-kind.ts';
import type { BucketCountRow, CountProvider, ProviderQueryRange } from '../../../base/ports/count-provider.ts';
import { ok } from '../../../base/util/units.ts';
import {
  createInvalidQueryError,
  createPartialResponseError,
  definePodNameFieldSetting,
  formatQueryId,
  toJsonRequestBody,
} from './adapter-helpers.ts';

const buildResponseSchema = () =>
  z.object({
    timed_out: z.boolean(),
    _shards: z.object({ total: z.number(), successful: z.number(), failed: z.number() }),
    _clusters: z.object({ total: z.number(), successful: z.number() }).optional(),
    aggregations: z.record(z.string(), z.unknown()).default({}),
  });

const buildAggregationSchema = () => {
  const value = z.number().nullable();
  const bucket = z.object({
    key: z.number(),
    doc_count: z.number(),
    number: z.object({ value: value.optional(), values: z.record(z.string(), value).optional() }).optional(),
    pods: z
      .object({
        buckets: z.array(z.object({ key: z.string(), doc_count: z.number() })),
        sum_other_doc_count: z.number(),
      })
      .optional(),
  });
  return z.object({ times: z.object({ buckets: z.array(bucket) }) });
};

const VALUE_QUERY_SYNTAX = /^(avg|min|max|sum|p\d+(?:\.\d+)?)\(([\w.@-]+)\)\s+where\s+(.+)$/is;
const MAX_PODS = 1_000;

/**
 * Blanks out quoted phrases, regular expressions and ranges such as `status:(>=500 <600)`, so that only a Lucene
 * query's own operators remain.
 */
const blankLuceneLiterals = (text: string): string =>
  text.replace(/"(?:\\.|[^"\\])*"|(?<=:)\/(?:\\.|[^/\\])*\/|(?<=:)\(\s*\+?[<>][^()]*\)/g, '""');

const buildBucketSubAggregation = ({ text, use }: ProviderQuery, pod: string | undefined): object => {
  if (use === 'count') return pod ? { pods: { terms: { field: pod, size: MAX_PODS, missing: '' } } } : {};
  const [, name = '', field] = VALUE_QUERY_SYNTAX.exec(text) ?? [];
  return {
    number: /^p/i.test(name)
      ? { percentiles: { field, percents: [Number(name.slice(1))] } }
      : { [name.toLowerCase()]: { field } },
  };
};

/**
 * Adds an aggregation on each field that distinguishes canary from stable, only to check that it is a keyword field. On
 * a text field, `checkout` would also match `checkout-canary` and mix up the versions. Elasticsearch refuses to
 * aggregate a text field, and its error advises using a keyword field.
 */
const buildAggregationsToVerifyKeywordFields = (queryTemplate: string): object =>
  Object.fromEntries(
    [
      ...queryTemplate.matchAll(/((?:[\w.@]|\\.|(?<=\w)-)+):\s*\(?["/]?[\w.-]*\{\{\s*(?:deployment|service|pods)\b/g),
    ].map(([, field = ''], index) => [`keyword${index}`, { terms: { field: field.replaceAll('\\', ''), size: 1 } }]),
  );

const buildSearchRequestBody = ({
  queries,
  from,
  to,
  bucketMs,
  settings: { pod, time = '' },
}: ProviderQueryRange): object => {
  const filters = queries.map(({ text, use }) => ({
    query_string: { query: use === 'count' ? text : VALUE_QUERY_SYNTAX.exec(text)?.[3], default_operator: 'AND' },
  }));
  const histogram = { field: time, fixed_interval: `${bucketMs / 1000}s`, min_doc_count: 1 };
  const aggs = queries.map((query, index) => [
    formatQueryId(index),
    {
      filter: filters[index],
      aggs: {
        times: { date_histogram: histogram, aggs: buildBucketSubAggregation(query, pod) },
        ...buildAggregationsToVerifyKeywordFields(query.configuredQuery),
      },
    },
  ]);
  const range = { [time]: { gte: from, lt: to, format: 'epoch_millis' } };
  return { size: 0, query: { range }, aggs: Object.fromEntries(aggs) };
};

export const elasticsearchVendor: CountProvider = {
  name: 'elasticsearch',
  title: 'Elasticsearch',
  bucketMs: 10_000,
  minBucketMs: 1_000,
  delayMs: 30_000,
  language: {
    quoteCharacters: '"',
    formatUnquoted: (name) => name.replace(/[-/]/g, '\\$&'),
    regexSyntax: { regexContext: /:\s*\/([^/\s"]*)$/, isAnchored: true, example: 'kubernetes.pod.name:/{{pods}}/' },
    substringContext: /(?:^|[^:\s]\s+)\(*"?$/,
  },
  settings: {
    index: { example: 'logs-*', pattern: /^(?!\.+$)[\w.*,:-]+$/ },
    time: { example: 'timestamp', pattern: /^[\w.@-]+$/, default: '@timestamp' },
    pod: definePodNameFieldSetting('kubernetes.pod.name'),
  },
  supportsServiceProxy: true,
  // A search through the API server's proxy is sent as a GET. More than four queries would not fit into Elasticsearch's
  // 4 KB limit for the request line.
  queriesPerRequest: 4,
  findQueryError: ({ text, use }) => {
    if (/^\{\s*"/.test(text))
      return 'must be a Lucene query string, such as `kubernetes.pod.name:/{{pods}}/ AND status:>=500`';
    if (/(?:^|[\s(])[\w.@-]+(?<!\b(?:AND|OR|NOT))\s*[<>]/.test(blankLuceneLiterals(text)))
      return 'a comparison without a colon is KQL and would match nothing. Use Lucene syntax, such as `status:>=500`';
    return use === 'count' || VALUE_QUERY_SYNTAX.test(text)
      ? null
      : 'must be `avg`, `min`, `max`, `sum` or a percentile of a field, such as `p99(duration) where kubernetes.pod.name:/{{pods}}/`';
  },
  findQueryWarning: ({ text }) =>
    /\s(?:and|or|not)\s/.test(blankLuceneLiterals(text))
      ? 'Lucene treats lower-case `and`, `or` and `not` as search terms, so the query may match nothing. Use `AND`, `OR` and `NOT`'
      : null,
  buildRequest: (range) => {
    const path = `/${range.settings['index']}/_search`;
    const body = toJsonRequestBody(buildSearchRequestBody(range));
    if (!range.isProxied) return { path, body };
    return {
      path,
      parameters: [
        ['source', body.text],
        ['source_content_type', body.type],
      ],
    };
  },
  parseResponse: (body, { queries }) => {
    const {
      timed_out: isTimedOut,
      _shards: shards,
      _clusters: clusters,
      aggregations,
    } = buildResponseSchema().parse(JSON.parse(body));
    if (shards.total === 0) return createInvalidQueryError('no index matches `index` in `store-settings`');
    if (shards.failed > 0) return createPartialResponseError(`${shards.failed} of ${shards.total} shards failed`);
    // Unavailable shards are detected from the `successful` count, because OpenSearch 2.19.1 counts an unassigned shard
    // as neither successful nor failed. Skipped shards count as successful.
    if (shards.successful < shards.total)
      return createPartialResponseError(
        `${shards.total - shards.successful} of ${shards.total} shards are unavailable`,
      );
    if (isTimedOut) return createPartialResponseError('the search timed out');
    // In a cross-cluster search, the result is incomplete unless every cluster is successful. The others were skipped,
    // are partial, have failed or are still running (`ClusterStatistics` in elastic/elasticsearch-specification).
    if (clusters !== undefined && clusters.successful < clusters.total)
      return createPartialResponseError(
        `only ${clusters.successful} of ${clusters.total} clusters returned complete results`,
      );
    const aggregationSchema = buildAggregationSchema();
    const buckets = queries.flatMap((_, query) =>
      aggregationSchema.parse(aggregations[formatQueryId(query)]).times.buckets.map((bucket) => ({ ...bucket, query })),
    );
    if (buckets.some(({ pods }) => pods?.sum_other_doc_count))
      return createPartialResponseError(`there are more than ${MAX_PODS} pods`);
    return ok(
      buckets.flatMap(({ query, key: at, doc_count: docCount, number, pods }): readonly BucketCountRow[] => {
        if (pods !== undefined)
          return pods.buckets.map(({ key, doc_count: value }) => ({ query, pod: key, at, value }));
        return [
          {
            query,
            pod: null,
            at,
            value: number === undefined ? docCount : (number.value ?? Object.values(number.values ?? {})[0] ?? null),
          },
        ];
      }),
    );
  },
};

export const openSearchVendor: CountProvider = {
  ...elasticsearchVendor,
  name: 'opensearch',
  title: 'OpenSearch',
  login: { signingService: 'es' },
};
