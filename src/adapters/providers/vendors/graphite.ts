import { z } from 'zod';
import type { ProviderQuery } from '../../../base/model/provider-kind.ts';
import type { CountProvider } from '../../../base/ports/count-provider.ts';
import { ok } from '../../../base/util/units.ts';
import {
  createCoarseResolutionError,
  definePodNameFieldSetting,
  formatQueryId,
  parseQueryIndex,
} from './adapter-helpers.ts';

const buildResponseSchema = () =>
  z.array(z.object({ target: z.string(), datapoints: z.array(z.tuple([z.number().nullable(), z.number()])) }));

/**
 * Graphite paths use globs rather than regular expressions. A glob matches a whole path node, and a node cannot contain
 * a dot.
 */
const convertRegexToGraphiteGlob = (expression: string): string =>
  expression
    .replaceAll('[.]', '_')
    .replace(/(\[[^\]]+\])\{(\d+)\}/g, (_, set: string, times: string) => set.repeat(Number(times)))
    .replace(/\(([^()]*)\)/g, (_, names: string) => `{${names.replaceAll('|', ',')}}`);

/** Each Graphite target gets an alias, because the series name is the only way to map a result back to its query. */
const buildGraphiteTarget = (
  { text, use }: ProviderQuery,
  label: string,
  seconds: number,
  pod: string | undefined,
): string => {
  if (use === 'value') return `alias(summarize(${text},'${seconds}s','avg'),'${label}')`;
  if (!pod) return `alias(${text},'${label}')`;
  return `aliasSub(aliasByTags(${text},${/^\d+$/.test(pod) ? pod : `'${pod}'`}),'^','${label} ')`;
};

export const graphiteVendor: CountProvider = {
  name: 'graphite',
  title: 'Graphite',
  bucketMs: 60_000,
  minBucketMs: 1_000,
  delayMs: 30_000,
  language: {
    quoteCharacters: `"'`,
    formatUnquoted: (name) => name.replaceAll('.', '_'),
    formatUnquotedPods: convertRegexToGraphiteGlob,
    regexSyntax: {
      regexContext: /=~([^"']*)$/,
      isAnchored: false,
      example: "seriesByTag('name=requests','pod=~{{pods}}')",
    },
    substringContext: /\b(?:grep|exclude)\(.*,\s*["']$/s,
  },
  settings: { pod: definePodNameFieldSetting('2') },
  supportsServiceProxy: true,
  queriesPerRequest: 12,
  buildRequest: ({ queries, from, to, bucketMs, settings: { pod } }) => ({
    path: '/render',
    parameters: [
      ...queries.map(
        (query, index) => ['target', buildGraphiteTarget(query, formatQueryId(index), bucketMs / 1000, pod)] as const,
      ),
      // The range starts one time bucket early, because Graphite excludes `from` itself and a derivative needs the
      // preceding point.
      ['from', (from - bucketMs) / 1000 - 1],
      ['until', to / 1000 - 1],
      ['format', 'json'],
      ['noCache', 'true'],
    ],
  }),
  parseResponse: (body, { bucketMs }) => {
    const series = buildResponseSchema().parse(JSON.parse(body));
    for (const { datapoints } of series) {
      const [first, second] = datapoints;
      if (first === undefined || second === undefined) continue;
      const stepSeconds = second[1] - first[1];
      if (stepSeconds * 1000 > bucketMs) return createCoarseResolutionError(stepSeconds);
    }
    return ok(
      series.flatMap(({ target, datapoints }) =>
        datapoints.map(([value, at]) => ({
          query: parseQueryIndex(target),
          pod: target.split(' ')[1] ?? null,
          at: at * 1000,
          value,
        })),
      ),
    );
  },
};
