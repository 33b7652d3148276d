import { z } from 'zod';
import type { CountProvider, Refusal } from '../../ports/count-provider.ts';
import { outsideQuotes } from '../../rollout/model/query-language.ts';
import { ok, type Result } from '../../util/units.ts';
import { asItIs, invalid, partial, podSetting, tooCoarse } from './parts.ts';

const answer = () =>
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

type Answer = z.infer<ReturnType<typeof answer>>;

const UNIT_SECONDS: Readonly<Record<string, number>> = { m: 60, h: 3_600, d: 86_400, w: 604_800 };

/** The requested resolution is only a reference. With several metrics, the answer's field names the finest. */
const slotSeconds = ({ resolution, result }: Answer): number => {
  const [, count, unit = ''] = /^(\d+)([mhdw])$/.exec(resolution ?? '') ?? [];
  const stated = Number(count ?? 0) * (UNIT_SECONDS[unit] ?? 0);
  const gaps = result.flatMap(({ data }) =>
    data.map(({ timestamps: [first = 0, second = first] }) => (second - first) / 1000),
  );
  return gaps.reduce((most, gap) => Math.max(most, gap), stated);
};

/** A result that is empty because of what a warning says must not read as "no failures". */
const warningIn = ({ warnings, result }: Answer): Result<never, Refusal> | null => {
  const ofResults = result.flatMap((one) => one.warnings);
  const all = [...warnings, ...ofResults];
  const unknownKey = all.find((text) => /has no such key/i.test(text));
  if (unknownKey !== undefined) return invalid(unknownKey);
  const general = warnings.filter((text) => !ofResults.includes(text));
  const ofEmpty = result.flatMap((one) => (one.data.length === 0 ? [...one.warnings, ...general] : []));
  const cut =
    all.find((text) => /limit|truncat|incomplete|partial/i.test(text)) ??
    ofEmpty.find((text) => !/deprecat/i.test(text));
  return cut === undefined ? null : partial(cut);
};

const errorBody = () => z.object({ error: z.object({ message: z.string() }) });

/** A wrong address gives 404 too, but does not mention a metric key. */
const notFound = (body: string): Refusal | null => {
  try {
    const words = errorBody().parse(JSON.parse(body)).error.message;
    return /(?<![/\w])metric\b/i.test(words) ? { kind: 'not-found', words } : null;
  } catch {
    return null;
  }
};

/** https://docs.dynatrace.com/docs/dynatrace-api/environment-api/metric-v2/get-data-points */
export const dynatrace: CountProvider = {
  name: 'dynatrace',
  title: 'Dynatrace',
  bucketMs: 60_000,
  finestMs: 60_000,
  delayMs: 120_000,
  language: {
    quotes: '"',
    bare: asItIs,
    partly: /\b(?:(?:prefix|contains)\([^()]*|entityName(?:\.startsWith)?\(~?"?)$/,
  },
  settings: { pod: podSetting('k8s.pod.name') },
  headers: ['Authorization'],
  perRequest: 10,
  problemOf: ({ text }) => {
    if (/^(?:timeseries|fetch)\s/.test(text))
      return 'DQL is not supported. Use a metric selector, such as `shop.requests:filter(eq("k8s.workload.name","{{deployment}}"))`';
    return /:(?:fold|last|timeshift)(?![\w.-])/.test(outsideQuotes(text, '"'))
      ? 'remove `:fold`, `:last` and `:timeshift`. The analysis needs every bucket with its original timestamp'
      : null;
  },
  ask: ({ queries, from, to, bucketMs }) => ({
    path: '/api/v2/metrics/query',
    parameters: [
      ['metricSelector', queries.map(({ text }) => text).join(',')],
      ['resolution', `${bucketMs / 60_000}m`],
      ['from', from],
      ['to', to],
    ],
  }),
  refusalOf: (status, body) => (status === 404 ? notFound(body) : null),
  read: (body, { queries, bucketMs, settings: { pod = '' } }) => {
    const parsed = answer().parse(JSON.parse(body));
    const { nextPageKey, result } = parsed;
    const warning = warningIn(parsed);
    if (warning !== null) return warning;
    if (nextPageKey) return partial('the result has more pages');
    if (result.some((one) => Math.max(one.dataPointCountRatio ?? 0, one.dimensionCountRatio ?? 0) >= 1))
      return partial('the query reached the limit of data points or series');
    if (slotSeconds(parsed) * 1000 > bucketMs) return tooCoarse(slotSeconds(parsed));
    if (result.length !== queries.length) return invalid('each selector must name exactly one metric');
    return ok(
      result.flatMap(({ data }, query) =>
        data.flatMap(({ dimensionMap, timestamps, values }) =>
          // A timestamp is the end of its slot: Dynatrace's "Metrics API FAQ".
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
