import { z } from 'zod';
import type { ProviderQuery } from '../../../base/model/provider-kind.ts';
import type { CountProvider } from '../../../base/ports/count-provider.ts';
import { ok } from '../../../base/util/units.ts';
import {
  createCoarseResolutionError,
  createInvalidQueryError,
  definePodNameFieldSetting,
  keepNameUnescaped,
} from './adapter-helpers.ts';

/**
 * The response schema follows DataDog/datadog-api-client-typescript at 0702d99,
 * packages/datadog-api-client-v1/models/MetricsQueryMetadata.ts.
 */
const buildResponseSchema = () =>
  z.object({
    status: z.string(),
    error: z.string().nullish(),
    series: z
      .array(
        z.object({
          query_index: z.number(),
          interval: z.number().nullish(),
          tag_set: z.array(z.string()).nullish(),
          pointlist: z.array(z.tuple([z.number(), z.number().nullable()])),
        }),
      )
      .nullish(),
  });

const SINGLE_COUNT_QUERY = /^(?:sum|count):[\w.]+\{[^{}]*\}(?:\.as_count\(\))?$/;
const METRIC_TERM = /\w+:[\w.]+\{[^{}]*\}(?:\s*by\s*\{[^{}]*\})?(\.as_(?:count|rate)\(\))?/g;

const buildDatadogQuery = ({ text, use }: ProviderQuery, seconds: number, pod: string | undefined): string => {
  if (use === 'count') {
    const groupByPod = pod ? ` by {${pod}}` : '';
    return `${text.replace('.as_count()', '')}${groupByPod}.as_count().rollup(sum, ${seconds})`;
  }
  return text.replace(
    METRIC_TERM,
    (metric, modifier) => `${metric}.rollup(${modifier === '.as_count()' ? 'sum, ' : ''}${seconds})`,
  );
};

export const datadogVendor: CountProvider = {
  name: 'datadog',
  title: 'Datadog',
  // Datadog supports shorter time buckets, but the default is a minute because the whole organization shares its API
  // rate limit.
  bucketMs: 60_000,
  minBucketMs: 10_000,
  delayMs: 90_000,
  language: { quoteCharacters: '', formatUnquoted: keepNameUnescaped },
  settings: {
    site: {
      example: 'datadoghq.eu',
      pattern: /^(?:\w+\.)?(?:datadoghq\.(?:com|eu)|ddog-gov\.com)$/,
      default: 'datadoghq.com',
    },
    pod: definePodNameFieldSetting('pod_name'),
  },
  buildDefaultUrl: ({ site = '' }) => `https://api.${site.replace(/^ap[pi]\./, '')}`,
  headers: ['DD-API-KEY', 'DD-APPLICATION-KEY'],
  queriesPerRequest: 20,
  findQueryError: ({ text, use }) => {
    const textWithoutPlaceholders = text.replace(/\{\{[^{}]*\}\}/g, 'x');
    if (textWithoutPlaceholders.includes('.rollup('))
      return 'remove `.rollup(…)`. It is added automatically for the bucket length';
    if (use === 'value')
      return /,\s*\w+:[\w.]+\{/.test(textWithoutPlaceholders)
        ? 'must be a single query. Use a separate metric for each query'
        : null;
    return SINGLE_COUNT_QUERY.test(textWithoutPlaceholders)
      ? null
      : 'must be one metric without `by` or functions, such as `sum:shop.requests{kube_deployment:{{deployment}}}`';
  },
  buildRequest: ({ queries, from, to, bucketMs, settings: { pod } }) => ({
    path: '/api/v1/query',
    parameters: [
      ['from', from / 1000],
      ['to', to / 1000],
      ['query', queries.map((query) => buildDatadogQuery(query, bucketMs / 1000, pod)).join(',')],
    ],
  }),
  parseResponse: (body, { bucketMs, settings: { pod } }) => {
    const { status, error, series } = buildResponseSchema().parse(JSON.parse(body));
    if (status !== 'ok' || error) return createInvalidQueryError(error || status);
    const coarseSeries = series?.find(({ interval }) => (interval ?? 0) * 1000 > bucketMs);
    if (coarseSeries !== undefined) return createCoarseResolutionError(coarseSeries.interval ?? 0);
    return ok(
      (series ?? []).flatMap(({ query_index: query, tag_set: tags, pointlist }) => {
        const podName = tags?.find((tag) => tag.startsWith(`${pod}:`))?.split(':')[1] ?? null;
        return pointlist.map(([at, value]) => ({ query, pod: podName, at, value }));
      }),
    );
  },
};
