import { z } from 'zod';
import type { CountProvider } from '../../ports/count-provider.ts';
import { ok } from '../../util/units.ts';
import { iso, partial } from './parts.ts';

/** `ListTimeSeriesResponse` of google.monitoring.v3. Its JSON leaves out what is empty or 0, and has whole numbers as text. */
const answer = () => {
  const labelled = z.object({ labels: z.record(z.string(), z.string()).optional() }).optional();
  const value = z.union([
    z.object({ int64Value: z.string() }).transform(({ int64Value }) => Number(int64Value)),
    z.object({ doubleValue: z.union([z.number(), z.string()]) }).transform(({ doubleValue }) => Number(doubleValue)),
    z
      .object({ distributionValue: z.object({ count: z.string().default('0') }) })
      .transform(({ distributionValue }) => Number(distributionValue.count)),
  ]);
  const points = z.array(z.object({ interval: z.object({ endTime: z.string() }), value })).default([]);
  return z.object({
    timeSeries: z.array(z.object({ metric: labelled, resource: labelled, points })).default([]),
    nextPageToken: z.string().optional(),
    executionErrors: z.array(z.object({ message: z.string().default('an execution error') })).default([]),
    // Regions that were out of reach: discovery document of monitoring v3, revision 20260129.
    unreachable: z.array(z.string()).default([]),
    // Every field is optional, so without this an error body would read as a series without failures.
    error: z.never().optional(),
  });
};

const VALUE = /^(ALIGN_\w+)\s+(REDUCE_\w+)\s+(.+)$/s;

export const google: CountProvider = {
  name: 'google',
  title: 'Google Cloud Monitoring',
  bucketMs: 60_000,
  finestMs: 60_000,
  delayMs: 240_000,
  language: {
    quotes: '"',
    pattern: {
      within: /\bfull_match\(\s*"([^"]*)$/,
      isWhole: true,
      example: 'resource.labels.pod_name = monitoring.regex.full_match("{{pods}}")',
    },
    partly: /(?:\b(?:starts_with|has_substring)\(|:)\s*"$/,
  },
  settings: {
    project: { example: 'acme-shop', form: /^[a-z0-9][a-z0-9.:-]*$/ },
    pod: { example: 'resource.labels.pod_name', form: /^(?:resource|metric)\.labels?\.\w+$/, default: '' },
  },
  url: () => 'https://monitoring.googleapis.com',
  login: { cloud: 'google' },
  perRequest: 1,
  problemOf: ({ text, use }) => {
    if (!text.includes('metric.type'))
      return 'must be a monitoring filter with `metric.type = "…"`; for PromQL use `prometheus`';
    if (use === 'count')
      return VALUE.test(text)
        ? 'must be only the filter. `ALIGN_DELTA` and `REDUCE_SUM` are added automatically'
        : null;
    return VALUE.test(text)
      ? null
      : 'must be an aligner, reducer and filter, such as `ALIGN_DELTA REDUCE_PERCENTILE_99 metric.type = "…"`';
  },
  ask: ({ queries: [query], from, to, bucketMs, settings: { project, pod } }) => {
    const text = query?.text ?? '';
    const [, aligner = 'ALIGN_DELTA', reducer = 'REDUCE_SUM', filter = text] = VALUE.exec(text) ?? [];
    return {
      path: `/v3/projects/${project}/timeSeries`,
      parameters: [
        ['filter', filter],
        ['interval.startTime', iso(from)],
        ['interval.endTime', iso(to)],
        ['aggregation.alignmentPeriod', `${bucketMs / 1000}s`],
        ['aggregation.perSeriesAligner', aligner],
        ['aggregation.crossSeriesReducer', reducer],
        ...(pod && query?.use === 'count' ? [['aggregation.groupByFields', pod] as const] : []),
      ],
    };
  },
  read: (body, { settings: { pod = '' } }) => {
    const {
      timeSeries,
      nextPageToken,
      unreachable,
      executionErrors: [error],
    } = answer().parse(JSON.parse(body));
    if (error !== undefined || nextPageToken) return partial(error?.message ?? 'the result has more pages');
    if (unreachable.length > 0) return partial(`unreachable: ${unreachable.join(', ')}`);
    const [owner, , label = ''] = pod.split('.');
    return ok(
      timeSeries.flatMap(({ metric, resource, points }) => {
        const name = (owner === 'metric' ? metric : resource)?.labels?.[label] ?? null;
        return points.map(({ interval, value }) => ({
          query: 0,
          pod: name,
          at: Date.parse(interval.endTime) - 1,
          value,
        }));
      }),
    );
  },
};
