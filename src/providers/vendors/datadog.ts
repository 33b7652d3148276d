import { z } from 'zod';
import type { CountProvider } from '../../ports/count-provider.ts';
import type { ProviderQuery } from '../../rollout/model/provider-kind.ts';
import { ok } from '../../util/units.ts';
import { asItIs, invalid, podSetting, tooCoarse } from './parts.ts';

/** DataDog/datadog-api-client-typescript at 0702d99, packages/datadog-api-client-v1/models/MetricsQueryMetadata.ts */
const answer = () =>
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

const COUNT = /^(?:sum|count):[\w.]+\{[^{}]*\}(?:\.as_count\(\))?$/;
const METRIC = /\w+:[\w.]+\{[^{}]*\}(?:\s*by\s*\{[^{}]*\})?(\.as_(?:count|rate)\(\))?/g;

const asked = ({ text, use }: ProviderQuery, seconds: number, pod: string | undefined): string =>
  use === 'count'
    ? `${text.replace('.as_count()', '')}${pod ? ` by {${pod}}` : ''}.as_count().rollup(sum, ${seconds})`
    : text.replace(METRIC, (metric, as) => `${metric}.rollup(${as === '.as_count()' ? 'sum, ' : ''}${seconds})`);

export const datadog: CountProvider = {
  name: 'datadog',
  title: 'Datadog',
  // It has finer ones, but its limit of requests is that of the whole organization.
  bucketMs: 60_000,
  finestMs: 10_000,
  delayMs: 90_000,
  language: { quotes: '', bare: asItIs },
  settings: {
    site: {
      example: 'datadoghq.eu',
      form: /^(?:\w+\.)?(?:datadoghq\.(?:com|eu)|ddog-gov\.com)$/,
      default: 'datadoghq.com',
    },
    pod: podSetting('pod_name'),
  },
  url: ({ site = '' }) => `https://api.${site.replace(/^ap[pi]\./, '')}`,
  headers: ['DD-API-KEY', 'DD-APPLICATION-KEY'],
  perRequest: 20,
  problemOf: ({ text, use }) => {
    const plain = text.replace(/\{\{[^{}]*\}\}/g, 'x');
    if (plain.includes('.rollup(')) return 'remove `.rollup(…)`. It is added automatically for the bucket length';
    if (use === 'value')
      return /,\s*\w+:[\w.]+\{/.test(plain) ? 'must be a single query. Use a separate metric for each query' : null;
    return COUNT.test(plain)
      ? null
      : 'must be one metric without `by` or functions, such as `sum:shop.requests{kube_deployment:{{deployment}}}`';
  },
  ask: ({ queries, from, to, bucketMs, settings: { pod } }) => ({
    path: '/api/v1/query',
    parameters: [
      ['from', from / 1000],
      ['to', to / 1000],
      ['query', queries.map((query) => asked(query, bucketMs / 1000, pod)).join(',')],
    ],
  }),
  read: (body, { bucketMs, settings: { pod } }) => {
    const { status, error, series } = answer().parse(JSON.parse(body));
    if (status !== 'ok' || error) return invalid(error || status);
    const coarse = series?.find(({ interval }) => (interval ?? 0) * 1000 > bucketMs);
    if (coarse !== undefined) return tooCoarse(coarse.interval ?? 0);
    return ok(
      (series ?? []).flatMap(({ query_index: query, tag_set: tags, pointlist }) => {
        const name = tags?.find((tag) => tag.startsWith(`${pod}:`))?.split(':')[1] ?? null;
        return pointlist.map(([at, value]) => ({ query, pod: name, at, value }));
      }),
    );
  },
};
