import { z } from 'zod';
import type { CountProvider } from '../../ports/count-provider.ts';
import type { ProviderQuery } from '../../rollout/model/provider-kind.ts';
import { ok } from '../../util/units.ts';
import { indexOf, labelOf, podSetting, tooCoarse } from './parts.ts';

const answer = () =>
  z.array(z.object({ target: z.string(), datapoints: z.array(z.tuple([z.number().nullable(), z.number()])) }));

/** A path has globs, which match a whole node, and no dot within a node. */
const glob = (expression: string): string =>
  expression
    .replaceAll('[.]', '_')
    .replace(/(\[[^\]]+\])\{(\d+)\}/g, (_, set: string, times: string) => set.repeat(Number(times)))
    .replace(/\(([^()]*)\)/g, (_, names: string) => `{${names.replaceAll('|', ',')}}`);

/** Only a series' name identifies its target. */
const asked = ({ text, use }: ProviderQuery, label: string, seconds: number, pod: string | undefined): string => {
  if (use === 'value') return `alias(summarize(${text},'${seconds}s','avg'),'${label}')`;
  if (!pod) return `alias(${text},'${label}')`;
  return `aliasSub(aliasByTags(${text},${/^\d+$/.test(pod) ? pod : `'${pod}'`}),'^','${label} ')`;
};

export const graphite: CountProvider = {
  name: 'graphite',
  title: 'Graphite',
  bucketMs: 60_000,
  finestMs: 1_000,
  delayMs: 30_000,
  language: {
    quotes: `"'`,
    bare: (name) => name.replaceAll('.', '_'),
    barePods: glob,
    pattern: { within: /=~([^"']*)$/, isWhole: false, example: "seriesByTag('name=requests','pod=~{{pods}}')" },
    partly: /\b(?:grep|exclude)\(.*,\s*["']$/s,
  },
  settings: { pod: podSetting('2') },
  inCluster: true,
  perRequest: 12,
  ask: ({ queries, from, to, bucketMs, settings: { pod } }) => ({
    path: '/render',
    parameters: [
      ...queries.map((query, index) => ['target', asked(query, labelOf(index), bucketMs / 1000, pod)] as const),
      // `from` is left out of the answer, and a derivative needs the point before.
      ['from', (from - bucketMs) / 1000 - 1],
      ['until', to / 1000 - 1],
      ['format', 'json'],
      ['noCache', 'true'],
    ],
  }),
  read: (body, { bucketMs }) => {
    const series = answer().parse(JSON.parse(body));
    const steps = series.flatMap(({ datapoints: [first, second] }) => (first && second ? [second[1] - first[1]] : []));
    const coarse = steps.find((seconds) => seconds * 1000 > bucketMs);
    if (coarse !== undefined) return tooCoarse(coarse);
    return ok(
      series.flatMap(({ target, datapoints }) =>
        datapoints.map(([value, at]) => ({
          query: indexOf(target),
          pod: target.split(' ')[1] ?? null,
          at: at * 1000,
          value,
        })),
      ),
    );
  },
};
