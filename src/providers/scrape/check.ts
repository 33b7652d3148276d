import { closest } from 'fastest-levenshtein';
import { type Finding, finding } from '../../findings/finding.ts';
import type { Selector } from '../../promql/selectors.ts';
import {
  checkEmptySelector,
  type Diagnosis,
  emptyFailures,
  type LabelTest,
  type SeriesIndex,
} from '../../rules/metrics/empty-selector.ts';
import { gaugesIn } from '../../rules/metrics/gauges.ts';
import { LONGEST_EXAMPLE, labelsText, MOST_EXAMPLES, whereOf } from '../../rules/metrics/shown.ts';
import type { Ms } from '../../util/units.ts';
import { type CounterQuery, type Found, matchesIn, type Selectors } from './counters.ts';
import { PODS_PER_ROUND, type Reading, type Round } from './rounds.ts';

// Pre-flight checks of selectors against the pods' metrics endpoints.

const MOST_NAMES = 2_000;

/** Target labels that Prometheus adds and pods do not expose. */
const OF_PROMETHEUS: readonly string[] = ['job', 'instance'];

/** The selectors of a query that must have series for stable. Failures may have none: there may have been none yet. */
const neededBy = (query: CounterQuery): { readonly key: string; readonly text: string } =>
  query.kind === 'latency' ? { key: 'histogram', text: query.histogram } : { key: 'requests', text: query.requests };

export interface MetricDiscovery {
  readonly metric: string;
  readonly has: boolean;
  readonly findings: readonly Finding[];
  /** Shown in the plan. */
  readonly notices?: readonly Finding[];
}

/** Whether the scraped pods expose a query's metric, with any findings. */
export const discoverMetric = async (
  query: CounterQuery,
  round: Round | null,
  selectors: Selectors,
): Promise<MetricDiscovery> => {
  const { metric } = query;
  const all = query.kind === 'latency' ? [query.histogram] : [query.requests, query.failures];
  const wrong = all.map(selectors).flatMap((selector) => (selector.ok ? [] : [selector.problem]));
  if (wrong[0] !== undefined) return { metric, has: false, findings: [invalid(query, wrong[0])] };
  // A failed scrape is reported once for the pods, not per metric.
  if (round?.kind !== 'read' || round.readings.length === 0) return { metric, has: false, findings: [] };
  const selector = selectors(neededBy(query).text);
  if (!selector.ok) return { metric, has: false, findings: [] };
  const has = round.readings.some((reading) => matchesIn(selector.value, reading).length > 0);
  if (!has) return { metric, has, findings: [notFound(query, selector.value, round.readings)] };
  const { findings, notices } = await checkEmptyFailures(query, selector.value, round.readings, selectors);
  return { metric, has, findings: [...gaugesIn(query, typeIn(round.readings)), ...findings], notices };
};

/** Some exporters write counters as gauges: a name that says what it is counts for more. */
const typeIn =
  (readings: readonly Reading[]) =>
  (name: string): string | null =>
    !/_(total|count|bucket)$/.test(name) &&
    readings.some(({ series }) => series.some((one) => one.isGauge === true && one.name === name))
      ? "is a gauge according to the pods' `# TYPE` line"
      : null;

const checkEmptyFailures = async (
  query: CounterQuery,
  requests: Selector,
  readings: readonly Reading[],
  selectors: Selectors,
): Promise<Diagnosis> => {
  const failures = query.kind === 'counted' ? selectors(query.failures) : null;
  const isThere = failures?.ok !== true || readings.some((reading) => matchesIn(failures.value, reading).length > 0);
  if (isThere) return { findings: [], notices: [] };
  return checkEmptySelector(seriesIndexOf(readings), emptyFailures(query.metric, failures.value, requests));
};

const invalid = (query: CounterQuery, why: string): Finding =>
  finding('query-rejected', whereOf(query), `Invalid query: ${why}.`);

/** Explains why a selector is empty on the scraped pods: unknown metric, label or value. */
const notFound = (query: CounterQuery, selector: Selector, readings: readonly Reading[]): Finding => {
  const { key, text } = neededBy(query);
  const missing = explain(text, selector, readings);
  return finding('query-no-data', whereOf(query), `\`${key}\` has no data for stable. ${missing.text}`, missing.advice);
};

const explain = (text: string, selector: Selector, readings: readonly Reading[]) => {
  const { metric } = selector;
  if (metric === null) return { text: `${text} matches no series.`, advice: 'Check the metric name.' };
  const found = readings.flatMap((reading) => matchesIn({ ...selector, matchesLabels: () => true }, reading));
  if (found.length === 0) {
    const near = nearest(metric, readings);
    return {
      text: `None of the scraped pods exposes the metric ${JSON.stringify(metric)}.`,
      advice: near === null ? 'Check the metric name, port and path.' : `Did you mean ${JSON.stringify(near)}?`,
    };
  }
  const unknown = selector.labels.filter((label) => found.every(({ labels }) => !labels.has(label)));
  const without = unknown.length === 0 ? '' : ` Unknown labels: ${unknown.join(', ')}.`;
  return {
    text: `${text} matches no series.${without} Example series: ${found
      .slice(0, MOST_EXAMPLES)
      .map(({ labels }) => labelsText([...labels]))
      .join(', ')}.`,
    advice: unknown.some((label) => OF_PROMETHEUS.includes(label))
      ? `${OF_PROMETHEUS.join(' and ')} are labels that Prometheus adds. Directly scraped series have namespace, pod and container.`
      : 'Check the label values, and that stable gets traffic.',
  };
};

/** Only a name that is much like it: names of metrics share their first words. */
const nearest = (metric: string, readings: readonly Reading[]): string | null => {
  const names = [...new Set(readings.flatMap(({ series }) => series.map(({ name }) => name)))];
  return names.length === 0 ? null : closest(metric, names.slice(0, MOST_NAMES)).slice(0, LONGEST_EXAMPLE);
};

const MOST_VALUES = 100;

const isOf = (labels: ReadonlyMap<string, string>, matchers: readonly LabelTest[]): boolean =>
  matchers.every(({ label, matches }) => matches(labels.get(label) ?? ''));

/** Describes a metric from the scraped pods. They have no history from before they started. */
export const seriesIndexOf = (readings: readonly Reading[]): SeriesIndex => {
  const seriesOf = (metric: string): readonly Found[] => {
    const all = { metric, matchers: [], matchesName: (name: string) => name === metric, matchesLabels: () => true };
    return readings.flatMap((reading) => matchesIn(all, reading));
  };
  return {
    has: async (metric, matchers) => (seriesOf(metric).some(({ labels }) => isOf(labels, matchers)) ? 'now' : 'never'),
    labels: async (metric, matchers) =>
      new Map(seriesOf(metric).flatMap(({ labels }) => (isOf(labels, matchers) ? [...labels] : []))),
    values: async (metric, label, matchers) => {
      const counts = new Map<string, number>();
      for (const { labels } of seriesOf(metric)) {
        if (!isOf(labels, matchers)) continue;
        const value = labels.get(label);
        if (value !== undefined) counts.set(value, (counts.get(value) ?? 0) + 1);
      }
      const frequent = [...counts].sort(([, a], [, b]) => b - a).map(([value]) => value);
      return frequent.length < MOST_VALUES ? frequent : null;
    },
  };
};

// Pre-flight findings about pods that cannot be scraped.

/** Between two readings of a pod, where all pods can be read in one round. */
export const ROUND_EVERY_MS: Ms = 1_000;

type Read = Round & { readonly kind: 'read' };

/** The time to scrape every pod once; null if none was scraped. */
export const intervalOf = (rounds: readonly Round[]): Ms | null => {
  const intervals = rounds.flatMap((round) =>
    round.kind === 'read' && round.readings.length > 0 ? [ROUND_EVERY_MS * Math.ceil(round.pods / PODS_PER_ROUND)] : [],
  );
  return intervals.length === 0 ? null : Math.max(...intervals);
};

/** The first one speaks for all: pods of an arm fail alike. */
export const silenceText = (silent: Read['silent']): string => {
  const [first] = silent;
  const who = silent.length === 1 ? 'the only pod scraped' : `any of the ${silent.length} pods scraped`;
  return `no metrics from ${who}: ${first?.pod}: ${first?.problem.message}`;
};

interface About {
  readonly name: 'scrape' | 'scrape-router';
  readonly whose: string;
  readonly bytesPerSecond: number;
}

/** Findings about the pods, independent of any query. */
export const findingsOf = (about: About, round: Round): readonly Finding[] => {
  if (round.kind === 'unlisted') return [unlisted(about, round)];
  if (round.pods === 0) {
    return [finding('scrape-unreachable', about.name, round.unknown[0] ?? `Found none of ${about.whose}.`)];
  }
  if (round.readings.length === 0) return [silence(about, round)];
  return [...someUnknown(about, round), ...someSilent(about, round), ...tooLarge(about, round)];
};

const unlisted = (about: About, { problem }: Round & { readonly kind: 'unlisted' }): Finding => {
  const message = `Could not find ${about.whose}: ${problem.message}.`;
  return problem.kind === 'forbidden' || problem.kind === 'unauthorised'
    ? finding(
        'scrape-forbidden',
        about.name,
        message,
        'Grant `list` on `pods`. With `scrape-router`, also grant `get` on `services`.',
      )
    : finding('scrape-unreachable', about.name, message);
};

const silence = (about: About, { silent, postponed }: Read): Finding => {
  const refused = silent.find(({ problem }) => problem.kind === 'forbidden');
  if (refused !== undefined)
    return finding(
      'scrape-forbidden',
      about.name,
      `Pod ${refused.pod} is unreachable at its IP, and the API server denied proxy access: ${refused.problem.message}.`,
      'Grant `get` on `pods/proxy`, or use a runner that can reach pod IPs.',
    );
  const message = silent.length === 0 ? `${postponed} pods have not been scraped yet.` : `Got ${silenceText(silent)}.`;
  return finding('scrape-unreachable', about.name, message, 'Check the metrics port and path.');
};

const someUnknown = (about: About, { unknown, pods }: Read): readonly Finding[] =>
  unknown[0] === undefined
    ? []
    : [
        finding(
          'scrape-partial',
          about.name,
          `${unknown.length} of ${unknown.length + pods} pods cannot be scraped. ${unknown[0]}`,
        ),
      ];

const someSilent = (about: About, { silent, readings }: Read): readonly Finding[] => {
  const [first] = silent;
  if (first === undefined) return [];
  const message = `${silent.length} of ${silent.length + readings.length} scraped pods did not respond. ${first.pod}: ${first.problem.message}.`;
  return [finding('scrape-partial', about.name, message, 'Their requests are not included in the analysis.')];
};

/** Said once, before the start: the pods may grow later. */
const tooLarge = (about: About, { readings, pods }: Read): readonly Finding[] => {
  const bytes = readings.reduce((total, reading) => total + reading.bytes, 0) / readings.length;
  const inRound = Math.min(pods, PODS_PER_ROUND);
  if (bytes * inRound <= about.bytesPerSecond) return [];
  const fit = Math.max(1, Math.floor(about.bytesPerSecond / bytes));
  return [
    finding(
      'scrape-large-response',
      about.name,
      `Each pod exposes about ${Math.round(bytes / 1024)} KiB of metrics, so only ${fit} of ${pods} pods are scraped each second, in rotation.`,
      'Use a metrics path with fewer series to scrape faster.',
    ),
  ];
};
