// Findings for a query that fails or returns nothing, with the likely cause.

import { type Finding, finding } from '../../findings/finding.ts';
import type { Matcher } from '../../promql/matcher.ts';
import { type LabelledSeries, readSelector, type SelectorText } from '../../promql/selectors.ts';
import type { BoundQuery } from '../../rollout/model/sample.ts';
import { labelsText, listed, MOST_EXAMPLES, whereOf } from '../../rules/metrics/shown.ts';
import { nearest } from '../../util/nearest.ts';
import type { QueryProblem, RunQuery } from './response.ts';

/** Long enough for a few scrapes at the usual intervals. */
export const RAW_RANGE = '5m';

export interface Checked {
  readonly findings: readonly Finding[];
  readonly notices?: readonly Finding[];
  /** Raw series of stable, for the scrape interval. */
  readonly raw: readonly LabelledSeries[];
}

export const errorOf = (query: BoundQuery, { code, message, isUnauthorised }: QueryProblem): Finding =>
  code === 'metrics-unreachable'
    ? finding(
        'metrics-provider-unreachable',
        'prometheus',
        `Could not query Prometheus: ${message}.`,
        isUnauthorised
          ? "Set a valid token or tenant in `prometheus-headers` (`Authorization: Bearer …`, `X-Scope-OrgID: …`). For basic auth, as on Grafana Cloud, set `username: …` and `password: …` there. For a cloud's managed Prometheus, use `prometheus-login`."
          : null,
      )
    : finding('query-rejected', whereOf(query), `Invalid query: ${message}.`);

export const failed = (query: BoundQuery, problem: QueryProblem): Checked => ({
  findings: [errorOf(query, problem)],
  raw: [],
});

export interface Missing {
  readonly text: string;
  readonly advice: string;
  /** New series will not fix it. */
  readonly isLasting?: boolean;
}

export const notFound = (query: BoundQuery, message: string, missing: readonly Missing[]): Finding =>
  finding(
    'query-no-data',
    whereOf(query),
    [message, ...missing.map(({ text }) => text)].join(' '),
    [...new Set(missing.map(({ advice }) => advice))].join(' ') || null,
    missing.some(({ isLasting }) => isLasting) ? {} : { passes: 'perhaps' },
  );

/** Explains why a selector is empty (unknown metric, label or value) and lists what exists. */
export const explain = async (
  run: RunQuery,
  query: BoundQuery,
  { text, metric, labels }: SelectorText,
  signal: AbortSignal,
): Promise<Missing> => {
  const unknownMetric = 'Check the metric name, and that the pods are scraped.';
  const nothing = { text: `${text} matches no series.`, advice: unknownMetric };
  if (metric === null) return nothing;
  const name = JSON.stringify(metric);
  const answer = await run(`topk(${MOST_EXAMPLES}, {__name__=${name}})`, null, signal);
  if (!answer.ok) return nothing;
  const examples = answer.value.series.map((series) => series.labels);
  if (examples.length === 0) {
    const near = await nearMetric(run, metric, signal);
    const advice = near === null ? unknownMetric : `Did you mean ${JSON.stringify(near)}?`;
    return { text: `The metric ${name} does not exist.`, advice };
  }
  if (isOfTheOtherArm(text, query))
    return {
      text: `${text} matches no series, because only one version runs before and after the steps.`,
      advice: 'Query one version only. Use `max-increase`, or `requests` and `failures`, to compare the versions.',
    };
  const respelled = await otherBound(run, text, signal);
  if (respelled !== null) return respelled;
  const unknown = labels.filter((label) => examples.every((example) => !Object.hasOwn(example, label)));
  const wrong = unknown.length === 0 ? await wrongMatcher(run, text, signal) : null;
  if (wrong !== null)
    return {
      text: `${text} matches no series, but the metric exists. ${wrong.text}`,
      advice: wrong.instead === null ? adviceOnValues(query, text) : `Use ${wrong.instead}.`,
      isLasting: wrong.instead !== null,
    };
  const without = unknown.length === 0 ? '' : ` Unknown labels: ${unknown.join(', ')}.`;
  return {
    text: `${text} matches no series, but the metric exists.${without} Example series: ${examples.map((one) => labelsText(Object.entries(one).filter(([label]) => label !== '__name__'))).join('; ')}.`,
    advice: unknown.length > 0 ? 'Use labels that exist on the metric.' : adviceOnValues(query, text),
    isLasting: unknown.length > 0,
  };
};

/** `pod!~"{{pods}}"` beside `pod=~"{{pods}}"`. */
const isOfTheOtherArm = (selector: string, query: BoundQuery): boolean => {
  const [, pods] = /pod\w*\s*!~\s*("[^"]+")/.exec(selector) ?? [];
  return (
    query.kind === 'measured' && pods !== undefined && query.query.replaceAll(/=~\s+/g, '=~').includes(`=~${pods}`)
  );
};

const MOST_NAMES = 100;

/** The metric that was probably meant: of the names that differ in one word, or go on, the nearest. */
const nearMetric = async (run: RunQuery, metric: string, signal: AbortSignal): Promise<string | null> => {
  // Anything else would have to be escaped, and is rare in a name.
  if (!/^\w{4,200}$/.test(metric)) return null;
  const words = metric.split('_');
  const alike = words.map((_, index) => words.with(index, '[^_]*').join('_'));
  const names = JSON.stringify([`${metric}_.+`, `.+_${metric}`, ...(words.length > 1 ? alike : [])].join('|'));
  const answer = await run(`topk(${MOST_NAMES}, count by (__name__) ({__name__=~${names}}))`, null, signal);
  if (!answer.ok) return null;
  return nearest(
    metric,
    answer.value.series.flatMap(({ labels }) => labels['__name__'] ?? []),
  );
};

/**
 * Prometheus 3 stores `le="1.0"` where earlier ones have `le="1"`:
 * https://prometheus.io/docs/prometheus/latest/migration/#le-and-quantile-label-values
 */
const otherBound = async (run: RunQuery, text: string, signal: AbortSignal): Promise<Missing | null> => {
  const [written = '', label = '', whole = '', zero] = /\b(le|quantile)\s*=\s*"(\d+)(\.0)?"/.exec(text) ?? [];
  if (written === '') return null;
  const other = `${label}="${whole}${zero === undefined ? '.0' : ''}"`;
  const answer = await run(
    text.replace(written, () => other),
    null,
    signal,
  );
  if (!answer.ok || answer.value.series.length === 0) return null;
  const both = `${label}=~"${whole}|${whole}[.]0"`;
  return {
    text: `${text} matches no series. This Prometheus has ${other}.`,
    advice: `Use ${both}, which works in every Prometheus version.`,
    isLasting: true,
  };
};

/** The value of `{{arm}}`. Zero-filling a selector that never matches a pod would pass every version. */
const BY_ARM = /=~?\s*"stable"/;

const adviceOnValues = (query: BoundQuery, selector: string): string => {
  if (BY_ARM.test(selector))
    return 'If no label distinguishes canary from stable, select each version\'s pods with `pod=~"{{pods}}"`.';
  return query.kind === 'measured'
    ? 'Check the label values. If the series only appears after the first error, add `… or vector(0)`.'
    : 'Check the label values, and that stable gets traffic.';
};

/** Each costs a question. */
const MOST_MATCHERS = 8;
const MOST_VALUES = 100;

interface WrongMatcher {
  readonly text: string;
  /** The obviously intended matcher; null if the value may still appear. */
  readonly instead: string | null;
}

/** The one matcher without which a selector has series, and what their label holds instead; null: no single one is to blame. */
const wrongMatcher = async (run: RunQuery, selector: string, signal: AbortSignal): Promise<WrongMatcher | null> => {
  const read = readSelector(selector);
  if (!read.ok || read.value.metric === null || read.value.matchers.length > MOST_MATCHERS) return null;
  const { metric, matchers } = read.value;
  const valuesWithout = async (matcher: Matcher): Promise<readonly string[]> => {
    if (!/^\w+$/.test(matcher.label)) return [];
    const others = matchers.filter((one) => one !== matcher).map(({ text }) => text);
    const rest = [`__name__=${JSON.stringify(metric)}`, ...others].join(', ');
    const answer = await run(`topk(${MOST_VALUES}, count by (${matcher.label}) ({${rest}}))`, null, signal);
    return answer.ok ? answer.value.series.flatMap(({ labels }) => labels[matcher.label] ?? []).sort() : [];
  };
  const tried = await Promise.all(matchers.map(async (matcher) => ({ matcher, values: await valuesWithout(matcher) })));
  const [only, ...others] = tried.filter(({ values }) => values.length > 0);
  if (only === undefined || others.length > 0) return null;
  const { matcher, values } = only;
  return {
    text: `${matcher.text} excludes every series. Existing values of ${matcher.label}: ${listed(nearestFirst(matcher, values))}.`,
    instead: spellingsOf(matcher, values).find((text) => takesAny(text, values)) ?? null,
  };
};

const nearestFirst = ({ value }: Matcher, values: readonly string[]): readonly string[] => {
  const near = nearest(value, values);
  return near === null ? values : [...new Set([near, ...values])];
};

/** An expression behind `=`, the star of a shell, a list with commas, other capitals. */
const spellingsOf = ({ label, operator, value }: Matcher, values: readonly string[]): readonly string[] => {
  if (operator.startsWith('!')) return [];
  const expressions = [value, value.replaceAll(/(?<!\.)\*/g, '.*'), value.replaceAll(/\s*[,|]\s*/g, '|')];
  const alike = values.filter((one) => one.toLowerCase() === value.trim().toLowerCase());
  return [
    ...alike.map((one) => `${label}=${JSON.stringify(one)}`),
    ...expressions.map((one) => `${label}=~${JSON.stringify(one)}`),
  ];
};

const takesAny = (matcher: string, values: readonly string[]): boolean => {
  const read = readSelector(`{${matcher}}`);
  return read.ok && read.value.matchers.some(({ matches }) => values.some(matches));
};
