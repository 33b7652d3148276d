import { z } from 'zod';
import { blankQuotedStrings } from '../../../base/model/query-language.ts';
import type { CountProvider, ProviderQueryError } from '../../../base/ports/count-provider.ts';
import { ok, type Result } from '../../../base/util/units.ts';
import {
  createCoarseResolutionError,
  createInvalidQueryError,
  createPartialResponseError,
  definePodNameFieldSetting,
  keepNameUnescaped,
} from './adapter-helpers.ts';

const buildResponseSchema = () =>
  z.object({
    nextPageKey: z.string().nullish(),
    resolution: z.string().nullish(),
    warnings: z.array(z.string()).default([]),
    result: z.array(
      z.object({
        warnings: z.array(z.string()).default([]),
        dataPointCountRatio: z.number().nullish(),
        dimensionCountRatio: z.number().nullish(),
        data: z.array(
          z.object({
            dimensionMap: z.record(z.string(), z.string().nullable()).default({}),
            timestamps: z.array(z.number()),
            values: z.array(z.number().nullable()),
          }),
        ),
      }),
    ),
  });

type DynatraceResponse = z.infer<ReturnType<typeof buildResponseSchema>>;

const UNIT_SECONDS: Readonly<Record<string, number>> = { m: 60, h: 3_600, d: 86_400, w: 604_800 };

/**
 * Computes the actual resolution of a Dynatrace response, because the requested one is only a hint. With several
 * metrics, the response's `resolution` names the finest, so the gaps between timestamps are checked too.
 */
const computeResolutionSeconds = ({ resolution, result }: DynatraceResponse): number => {
  const [, count, unit = ''] = /^(\d+)([mhdw])$/.exec(resolution ?? '') ?? [];
  const statedSeconds = Number(count ?? 0) * (UNIT_SECONDS[unit] ?? 0);
  const gaps = result.flatMap(({ data }) =>
    data.map(({ timestamps: [first = 0, second = first] }) => (second - first) / 1000),
  );
  return gaps.reduce((longest, gap) => Math.max(longest, gap), statedSeconds);
};

/**
 * Returns an error for a Dynatrace warning that indicates an invalid query or missing data. An empty result with that
 * warning must not be read as "no failures".
 */
const findErrorInDynatraceWarnings = ({
  warnings,
  result,
}: DynatraceResponse): Result<never, ProviderQueryError> | null => {
  const resultWarnings = result.flatMap((metricResult) => metricResult.warnings);
  const allWarnings = [...warnings, ...resultWarnings];
  const unknownKey = allWarnings.find((text) => /has no such key/i.test(text));
  if (unknownKey !== undefined) return createInvalidQueryError(unknownKey);
  const generalWarnings = warnings.filter((text) => !resultWarnings.includes(text));
  const emptyResultWarnings = result
    .filter(({ data }) => data.length === 0)
    .flatMap((metricResult) => [...metricResult.warnings, ...generalWarnings]);
  const partialWarning =
    allWarnings.find((text) => /limit|truncat|incomplete|partial/i.test(text)) ??
    emptyResultWarnings.find((text) => !/deprecat/i.test(text));
  return partialWarning === undefined ? null : createPartialResponseError(partialWarning);
};

const buildErrorBodySchema = () => z.object({ error: z.object({ message: z.string() }) });

/**
 * Recognises Dynatrace's HTTP 404 for an unknown metric. A wrong URL also returns 404, but its message does not mention
 * a metric key.
 */
const parseMetricNotFoundError = (body: string): ProviderQueryError | null => {
  try {
    const message = buildErrorBodySchema().parse(JSON.parse(body)).error.message;
    return /(?<![/\w])metric\b/i.test(message) ? { kind: 'not-found', message } : null;
  } catch {
    return null;
  }
};

/**
 * The adapter for the Dynatrace Metrics API v2:
 * https://docs.dynatrace.com/docs/dynatrace-api/environment-api/metric-v2/get-data-points
 */
export const dynatraceVendor: CountProvider = {
  name: 'dynatrace',
  title: 'Dynatrace',
  bucketMs: 60_000,
  minBucketMs: 60_000,
  delayMs: 120_000,
  language: {
    quoteCharacters: '"',
    formatUnquoted: keepNameUnescaped,
    substringContext: /\b(?:(?:prefix|contains)\([^()]*|entityName(?:\.startsWith)?\(~?"?)$/,
  },
  settings: { pod: definePodNameFieldSetting('k8s.pod.name') },
  headers: ['Authorization'],
  queriesPerRequest: 10,
  findQueryError: ({ text }) => {
    if (/^(?:timeseries|fetch)\s/.test(text))
      return 'DQL is not supported. Use a metric selector, such as `shop.requests:filter(eq("k8s.workload.name","{{deployment}}"))`';
    return /:(?:fold|last|timeshift)(?![\w.-])/.test(blankQuotedStrings(text, '"'))
      ? 'remove `:fold`, `:last` and `:timeshift`. The analysis needs every bucket with its original timestamp'
      : null;
  },
  buildRequest: ({ queries, from, to, bucketMs }) => ({
    path: '/api/v2/metrics/query',
    parameters: [
      ['metricSelector', queries.map(({ text }) => text).join(',')],
      ['resolution', `${bucketMs / 60_000}m`],
      ['from', from],
      ['to', to],
    ],
  }),
  parseErrorResponse: (status, body) => (status === 404 ? parseMetricNotFoundError(body) : null),
  parseResponse: (body, { queries, bucketMs, settings: { pod = '' } }) => {
    const parsed = buildResponseSchema().parse(JSON.parse(body));
    const { nextPageKey, result } = parsed;
    const warning = findErrorInDynatraceWarnings(parsed);
    if (warning !== null) return warning;
    if (nextPageKey) return createPartialResponseError('the result has more pages');
    if (
      result.some(
        (metricResult) => Math.max(metricResult.dataPointCountRatio ?? 0, metricResult.dimensionCountRatio ?? 0) >= 1,
      )
    )
      return createPartialResponseError('the query reached the limit of data points or series');
    if (computeResolutionSeconds(parsed) * 1000 > bucketMs)
      return createCoarseResolutionError(computeResolutionSeconds(parsed));
    if (result.length !== queries.length) return createInvalidQueryError('each selector must name exactly one metric');
    return ok(
      result.flatMap(({ data }, query) =>
        data.flatMap(({ dimensionMap, timestamps, values }) =>
          // A Dynatrace timestamp marks the end of its time slot (Dynatrace's "Metrics API FAQ").
          timestamps.map((end, index) => ({
            query,
            pod: dimensionMap[pod] ?? null,
            at: end - 1,
            value: values[index] ?? null,
          })),
        ),
      ),
    );
  },
};
