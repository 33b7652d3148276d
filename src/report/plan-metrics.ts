import { awaitedProvider, bucketSlack, slackInAll, toldAfter } from '../analysis/providers/planned-buckets.ts';
import { heldAtLeast } from '../analysis/query-windows.ts';
import { rounded } from '../promql/arithmetic.ts';
import { namesOf } from '../rollout/model/placeholder-names.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { Plan, Target } from '../rollout/model/plan.ts';
import type { CountedSpec, LatencySpec, MeasuredSpec, MetricSpec } from '../rollout/model/spec.ts';
import { formatCount, formatDuration } from '../util/format.ts';
import type { Arm, Ms } from '../util/units.ts';
import { type Section, section } from './document.ts';
import { markdownFence } from './escape.ts';
import { code, type Inline, joined, say, toMarkdown } from './inline.ts';

/** Each query as it will be sent, and each limit as it will be applied. */
export const metricsSection = ({ metrics, target, judgement }: Plan): Section | null => {
  const blocks = metrics.map((metric) => ({ metric, queries: queriesText(metric, target) }));
  const left = new Set(blocks.flatMap(({ queries }) => placeholdersIn(queries).map(({ name }) => name)));
  const notes = [
    ...(left.has('pods') ? [say`${code('{{pods}}')} becomes a regular expression for the version's pods.`] : []),
    ...(left.has('window') ? [say`${code('{{window}}')} becomes the time since the weight was verified.`] : []),
  ];
  return section(say`Queries and limits`, [
    ...blocks.flatMap(({ metric, queries }) => {
      const limits = metric.kind === 'measured' ? measuredLimits(metric) : evidenceLimits(metric);
      const mode = metric.dryRun || judgement.mode === 'dry-run' ? [say`dry run`] : [];
      return [
        toMarkdown(say`${code(metric.name)}: ${joined([...limits, ...mode], '; ')}.`),
        markdownFence(queries, isPromql(metric) ? 'promql' : ''),
      ];
    }),
    toMarkdown(joined(notes, ' ')),
  ]);
};

const isPromql = ({ store, endpoint }: MetricSpec): boolean => store === undefined && endpoint === undefined;

const percent = (ratio: number): string => `${rounded(100 * ratio)} %`;

/** Not rounded for display: this is the number that is compared. */
const measuredLimits = (metric: MeasuredSpec): readonly Inline[] => {
  const { maxIncrease, written } = metric;
  const limit = (key: 'min' | 'max', words: string): readonly Inline[] => {
    const [value, text] = [metric[key], written?.[key]];
    if (value === null) return [];
    return [text === undefined ? say`${words} ${value}` : say`${words} ${value} (${code(`${key}: ${text}`)})`];
  };
  return [
    ...limit('min', 'at least'),
    ...limit('max', 'at most'),
    ...(maxIncrease === null ? [] : [say`at most ${percent(maxIncrease)} above stable`]),
  ];
};

const evidenceLimits = (metric: CountedSpec | LatencySpec): readonly Inline[] => [
  say`compared with stable`,
  ...(metric.kind === 'latency' && metric.bound !== null ? [say`slow above ${metric.bound}`] : []),
  ...(metric.ceiling === null ? [] : [say`ceiling ${percent(metric.ceiling)}`]),
  ...(metric.floor === null ? [] : [say`floor ${percent(metric.floor)}`]),
];

const queriesOf = (metric: MetricSpec, arm: Arm): Readonly<Record<string, string>> => {
  if (metric.kind === 'measured') return { query: metric.query };
  if (metric.kind === 'latency') return { histogram: (arm === 'canary' && metric.canaryHistogram) || metric.histogram };
  const { requests, failures } = (arm === 'canary' && metric.canary) || metric;
  return { requests, failures };
};

/** Other providers escape the names by the rules of their own languages, so their queries keep the placeholders. */
const queriesText = (metric: MetricSpec, target: Target): string => {
  const of = (arm: Arm): Readonly<Record<string, string>> =>
    Object.fromEntries(
      Object.entries(queriesOf(metric, arm)).map(([key, query]) => [
        key,
        isPromql(metric) ? filled(query, namesOf(target, arm)) : query,
      ]),
    );
  const stable = of('stable');
  return Object.entries(of('canary'))
    .flatMap(([key, query]) =>
      query === stable[key] ? [`# ${key}`, query] : [`# ${key}, canary`, query, `# ${key}, stable`, stable[key]],
    )
    .join('\n');
};

const filled = (query: string, names: Readonly<Record<string, string>>): string =>
  placeholdersIn(query).reduceRight(
    (text, { name, from, to }) =>
      Object.hasOwn(names, name) ? text.slice(0, from) + names[name] + text.slice(to) : text,
    query,
  );

/** Before the start: one to check the queries, one for stable's past. */
const FIRST_POLLS = 2;

/** What a step really takes, to stand behind its interval; '' where no store is waited for. */
export const withProviderText = (plan: Plan, step: number): string => {
  if (toldAfter(plan, step) === 0) return '';
  const least = heldAtLeast(plan, step);
  return `; with the store's delay ${formatDuration(least)} to ${formatDuration(least + bucketSlack(plan))}`;
};

/** How late a store is, and what a release costs there. */
export const providerLines = (plan: Plan, durationMs: Ms): readonly string[] => {
  const store = plan.metrics.find((metric) => metric.store !== undefined)?.store;
  if (store === undefined) return [];
  const { name, bucketMs, delayMs, requests } = store;
  const all = requests * (FIRST_POLLS + Math.ceil((durationMs + slackInAll(plan)) / bucketMs));
  const waits =
    awaitedProvider(plan) === null
      ? 'No step waits for it, because none of its metrics decides.'
      : 'Each step waits for the data of its end, and a bad release keeps its share at least that long.';
  return [
    say`${code(`store: ${name}`)} counts in buckets of ${formatDuration(bucketMs)}, each trusted ${formatDuration(delayMs)} after its end. ${waits}`,
    say`It gets ${formatCount(requests)} ${requests === 1 ? 'request' : 'requests'} every ${formatDuration(bucketMs)}: about ${formatCount(all)} for this release.`,
  ].map(toMarkdown);
};
