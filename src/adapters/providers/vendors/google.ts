import { z } from 'zod';
import type { CountProvider } from '../../../base/ports/count-provider.ts';
import { ok } from '../../../base/util/units.ts';
import { createPartialResponseError, toIsoTimestamp } from './adapter-helpers.ts';

/**
 * The schema of `ListTimeSeriesResponse` in google.monitoring.v3. Its JSON omits empty and zero fields, and encodes
 * integers as strings.
 */
const buildResponseSchema = () => {
  const labelsSchema = z.object({ labels: z.record(z.string(), z.string()).optional() }).optional();
  const value = z.union([
    z.object({ int64Value: z.string() }).transform(({ int64Value }) => Number(int64Value)),
    z.object({ doubleValue: z.union([z.number(), z.string()]) }).transform(({ doubleValue }) => Number(doubleValue)),
    z
      .object({ distributionValue: z.object({ count: z.string().default('0') }) })
      .transform(({ distributionValue }) => Number(distributionValue.count)),
  ]);
  const points = z.array(z.object({ interval: z.object({ endTime: z.string() }), value })).default([]);
  return z.object({
    timeSeries: z.array(z.object({ metric: labelsSchema, resource: labelsSchema, points })).default([]),
    nextPageToken: z.string().optional(),
    executionErrors: z.array(z.object({ message: z.string().default('an execution error') })).default([]),
    // `unreachable` lists the regions that could not be queried (discovery document of monitoring v3, revision
    // 20260129).
    unreachable: z.array(z.string()).default([]),
    // A response with an `error` field is rejected explicitly. All other fields are optional, so it would otherwise
    // parse as an empty result, which looks like no failed requests.
    error: z.never().optional(),
  });
};

const ALIGNER_REDUCER_FILTER = /^(ALIGN_\w+)\s+(REDUCE_\w+)\s+(.+)$/s;

export const googleMonitoringVendor: CountProvider = {
  name: 'google',
  title: 'Google Cloud Monitoring',
  bucketMs: 60_000,
  minBucketMs: 60_000,
  delayMs: 240_000,
  language: {
    quoteCharacters: '"',
    regexSyntax: {
      regexContext: /\bfull_match\(\s*"([^"]*)$/,
      isAnchored: true,
      example: 'resource.labels.pod_name = monitoring.regex.full_match("{{pods}}")',
    },
    substringContext: /(?:\b(?:starts_with|has_substring)\(|:)\s*"$/,
  },
  settings: {
    project: { example: 'acme-shop', pattern: /^[a-z0-9][a-z0-9.:-]*$/ },
    pod: { example: 'resource.labels.pod_name', pattern: /^(?:resource|metric)\.labels?\.\w+$/, default: '' },
  },
  buildDefaultUrl: () => 'https://monitoring.googleapis.com',
  login: { cloud: 'google' },
  queriesPerRequest: 1,
  findQueryError: ({ text, use }) => {
    if (!text.includes('metric.type'))
      return 'must be a monitoring filter with `metric.type = "…"`; for PromQL use `prometheus`';
    if (use === 'count')
      return ALIGNER_REDUCER_FILTER.test(text)
        ? 'must be only the filter. `ALIGN_DELTA` and `REDUCE_SUM` are added automatically'
        : null;
    return ALIGNER_REDUCER_FILTER.test(text)
      ? null
      : 'must be an aligner, reducer and filter, such as `ALIGN_DELTA REDUCE_PERCENTILE_99 metric.type = "…"`';
  },
  buildRequest: ({ queries: [query], from, to, bucketMs, settings: { project, pod } }) => {
    const text = query?.text ?? '';
    const [, aligner = 'ALIGN_DELTA', reducer = 'REDUCE_SUM', filter = text] = ALIGNER_REDUCER_FILTER.exec(text) ?? [];
    const parameters: [name: string, value: string][] = [
      ['filter', filter],
      ['interval.startTime', toIsoTimestamp(from)],
      ['interval.endTime', toIsoTimestamp(to)],
      ['aggregation.alignmentPeriod', `${bucketMs / 1000}s`],
      ['aggregation.perSeriesAligner', aligner],
      ['aggregation.crossSeriesReducer', reducer],
    ];
    if (pod && query?.use === 'count') parameters.push(['aggregation.groupByFields', pod]);
    return { path: `/v3/projects/${project}/timeSeries`, parameters };
  },
  parseResponse: (body, { settings: { pod = '' } }) => {
    const {
      timeSeries,
      nextPageToken,
      unreachable,
      executionErrors: [error],
    } = buildResponseSchema().parse(JSON.parse(body));
    if (error !== undefined || nextPageToken)
      return createPartialResponseError(error?.message ?? 'the result has more pages');
    if (unreachable.length > 0) return createPartialResponseError(`unreachable: ${unreachable.join(', ')}`);
    const [labelSource, , label = ''] = pod.split('.');
    return ok(
      timeSeries.flatMap(({ metric, resource, points }) => {
        const podName = (labelSource === 'metric' ? metric : resource)?.labels?.[label] ?? null;
        return points.map(({ interval, value }) => ({
          query: 0,
          pod: podName,
          at: Date.parse(interval.endTime) - 1,
          value,
        }));
      }),
    );
  },
};
