import type { Matcher } from '../../promql/matcher.ts';
import { readSelector } from '../../promql/selectors.ts';
import { listed } from '../../rules/metrics/shown.ts';
import { nearest } from '../../util/nearest.ts';
import type { RunQuery } from './response.ts';

/** Each costs a question. */
const MOST_MATCHERS = 8;
const MOST_VALUES = 100;

export interface WrongMatcher {
  readonly text: string;
  /** What can only have been meant; null: the value may still come. */
  readonly instead: string | null;
}

/** The one matcher without which a selector has series, and what their label holds instead; null: no single one is to blame. */
export const wrongMatcher = async (
  run: RunQuery,
  selector: string,
  signal: AbortSignal,
): Promise<WrongMatcher | null> => {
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
    text: `${matcher.text} leaves no series: there ${matcher.label} is ${listed(nearestFirst(matcher, values))}.`,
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
