// Whether a selector without series can ever match.
import { type Finding, finding } from '../../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../findings/metric-allowances.ts';
import type { Matcher } from '../../promql/matcher.ts';
import type { Selector } from '../../promql/selectors.ts';
import { comesWithFailure, isStatus, prospectOf } from '../../promql/statuses.ts';
import { codeOf, listed, MOST_SHOWN, shown, whereOf } from './shown.ts';

export type Presence = 'now' | 'past' | 'never' | 'unknown';
export type LabelTest = Pick<Matcher, 'text' | 'label' | 'matches'>;

/**
 * What a source tells of all series of a metric, whosever they are: those of stable alone would say nothing about what only
 * a failure brings.
 */
export interface SeriesIndex {
  /** When any series satisfied these matchers: `past` is not long ago. `unknown`: not now, and the past is not known. */
  has(metric: string, matchers: readonly LabelTest[]): Promise<Presence>;
  /** Labels as some of the series have them that satisfy the matchers, each with one of its values. */
  labels(metric: string, matchers: readonly LabelTest[]): Promise<ReadonlyMap<string, string>>;
  /** Of the series that satisfy the matchers, most frequent first; null: not all of them are known. */
  values(metric: string, label: string, matchers: readonly LabelTest[]): Promise<readonly string[] | null>;
}

/** A selector without series of stable, beside others that have some. */
export interface Empty {
  readonly metric: string;
  /** What it is to the user: `failures`, or one selector of a `query`. */
  readonly what: string;
  /** While nothing matches: `nothing counts as a failure`. */
  readonly effect: string;
  readonly selector: Selector;
  readonly others: readonly Selector[];
}

export const emptyFailures = (metric: string, selector: Selector, requests: Selector): Empty => ({
  metric,
  what: '`failures`',
  effect: 'no request counts as a failure',
  selector,
  others: [requests],
});

export interface Diagnosis {
  readonly findings: readonly Finding[];
  /** Harmless findings, shown only by `command: plan`. */
  readonly notices: readonly Finding[];
}

export const NOTHING: Diagnosis = { findings: [], notices: [] };

/**
 * Whether a selector can ever match. A missing series counts as zero, which is correct before the first failure but
 * hides every failure if the selector is wrong.
 */
export const checkEmptySelector = async (seriesIndex: SeriesIndex, about: Empty): Promise<Diagnosis> => {
  const { selector, others } = about;
  const { metric } = selector;
  if (metric === null) return NOTHING;
  const siblings = others.filter((one) => one.metric === metric);
  const required = requiredOf(selector);
  const there = new Set(siblings.flatMap((one) => requiredOf(one).map(({ label }) => label)));
  const labels = required.filter(({ label }) => !there.has(label));
  // What others are found by too says whose series they are: of stable there may be none yet.
  const known = others.flatMap(({ matchers }) => matchers);
  const own = required.filter((one) => !known.some((other) => isAlike(one, other)));
  const presence = await seriesIndex.has(metric, [...own, ...labels.filter((one) => !own.includes(one)).map(anyOf)]);
  const ownLabels = labels.filter((one) => own.includes(one));
  const foreign = await onlyOfOthers(seriesIndex, about, metric, siblings, own);
  if (foreign.length > 0) return { ...NOTHING, findings: foreign };
  if (presence === 'now') return NOTHING;
  if (presence === 'past') return goneLabels(seriesIndex, about, metric, ownLabels);
  if (siblings.length === 0 && !isPresent(await seriesIndex.has(metric, [])))
    return { ...NOTHING, findings: [await noMetric(seriesIndex, about, metric)] };
  const found = await Promise.all(
    [...new Set([...labels, ...own])].map(async (matcher): Promise<Diagnosis> => {
      const rest = required.filter((one) => one !== matcher);
      const isOfStable = siblings.length > 0 || isPresent(await seriesIndex.has(metric, rest));
      const unmatched = { metric, matcher, isOfStable };
      const has = labels.includes(matcher) ? await seriesIndex.has(metric, [anyOf(matcher)]) : 'now';
      if (!isPresent(has) && (isOfStable || others.length > 0))
        return { ...NOTHING, findings: [await noLabel(seriesIndex, about, unmatched, has)] };
      const value = isPresent(has) && own.includes(matcher) ? await noValue(seriesIndex, about, unmatched) : NOTHING;
      // Nothing tells whose pods or Service a matcher names: these may have had no failure yet.
      return others.length > 0 ? value : { ...value, findings: value.findings.filter(isError) };
    }),
  );
  return joined(found);
};

/** A matcher that no series satisfies. */
interface Unmatched {
  readonly metric: string;
  readonly matcher: Matcher;
  /** There are series that satisfy all the others. What only other apps have says little: they may use other labels. */
  readonly isOfStable: boolean;
}

const isPresent = (presence: Presence): boolean => presence === 'now' || presence === 'past';

/**
 * Detects labels that only other apps use, so that stable's failures would never match. If other apps have the label on
 * successful requests too, stable's requests would already show it.
 */
const onlyOfOthers = async (
  seriesIndex: SeriesIndex,
  about: Empty,
  metric: string,
  siblings: readonly Selector[],
  own: readonly Matcher[],
): Promise<readonly Finding[]> => {
  const found = await Promise.all(
    own.map(async (matcher): Promise<readonly Finding[]> => {
      const { label } = matcher;
      const isOfAll =
        siblings.length > 0 && isPresent(await seriesIndex.has(metric, [anyOf(matcher), opposite(matcher)]));
      if (!isOfAll) return [];
      const ofStable = await Promise.all(
        siblings.map(async ({ matchers }) => {
          const has = await seriesIndex.has(metric, [...matchers, anyOf(matcher)]);
          return { has, values: (has === 'now' ? await seriesIndex.values(metric, label, matchers) : null) ?? [] };
        }),
      );
      if (ofStable.every(({ has }) => has === 'never')) {
        if (comesWithFailure(matcher)) return [];
        const there = await theyHave(seriesIndex, about, metric);
        const message = `can never match: in ${shown(metric)}, only other apps' series have the label ${shown(label)}, and stable's do not.${there}`;
        return [selectorFinding('label', about, 'error', message, "Use a label that stable's series have.")];
      }
      // Only where it is clear what was meant: the pods before these may have had any value.
      const corrections = ofStable.flatMap(({ values }) => {
        const prospect = prospectOf(matcher, values);
        const isClear = prospect.kind === 'never' && prospect.instead !== null;
        return isClear ? [neverHas(about, metric, matcher, values, prospect.instead)] : [];
      });
      return corrections.slice(0, 1);
    }),
  );
  return found.flat();
};

/** Series that had the label although they did not match: not only failures have it, so all would have it now. */
const goneLabels = async (
  seriesIndex: SeriesIndex,
  about: Empty,
  metric: string,
  required: readonly Matcher[],
): Promise<Diagnosis> => {
  const gone = await Promise.all(
    required.map(async (matcher) => {
      if ((await seriesIndex.has(metric, [anyOf(matcher)])) !== 'past') return [];
      const had = await seriesIndex.has(metric, [anyOf(matcher), opposite(matcher)]);
      return had === 'past' ? [await noLabel(seriesIndex, about, { metric, matcher, isOfStable: true }, had)] : [];
    }),
  );
  return { ...NOTHING, findings: gone.flat() };
};

export const isError = ({ severity }: Finding): boolean => severity === 'error';

export const joined = (found: readonly Diagnosis[]): Diagnosis => ({
  findings: found.flatMap(({ findings }) => findings),
  notices: found.flatMap(({ notices }) => notices),
});

const UNKNOWN = {
  metric: 'selector-unknown-metric',
  label: 'selector-unknown-label',
  value: 'selector-unknown-value',
} as const;

const selectorFinding = (
  unknown: keyof typeof UNKNOWN,
  { metric, what }: Empty,
  severity: Finding['severity'],
  message: string,
  advice: string | null,
): Finding =>
  finding(UNKNOWN[unknown], whereOf({ metric }), `${what} ${message}`, advice, {
    severity,
    ...(severity === 'error' ? { allow: METRIC_ALLOWANCES.unseen } : {}),
  });

/** A series without a label has it empty: a matcher that takes this asks for no label. */
const requiredOf = ({ matchers }: Selector): readonly Matcher[] => matchers.filter(({ matches }) => !matches(''));

/** Two metrics may have a pod's name under different labels. */
const isAlike = (one: Matcher, other: Matcher): boolean => one.operator === other.operator && one.value === other.value;

/** That the label is there, whatever it says. */
const anyOf = ({ label }: Matcher): LabelTest => ({
  text: `${/^[a-zA-Z_]\w*$/.test(label) ? label : JSON.stringify(label)}!=""`,
  label,
  matches: (value) => value !== '',
});

const OPPOSITES: Readonly<Record<string, string>> = { '=': '!=', '!=': '=', '=~': '!~', '!~': '=~' };

/** Of the matcher as it is written, whose value may have any quotes. */
const opposite = ({ text, label, operator, matches }: Matcher): LabelTest => {
  const at = text.indexOf(operator, text.indexOf(label) + label.length);
  const opposed = `${text.slice(0, at)}${OPPOSITES[operator]}${text.slice(at + operator.length)}`;
  return { text: opposed, label, matches: (value) => !matches(value) };
};

const TOTAL = '_total';

const noMetric = async (seriesIndex: SeriesIndex, about: Empty, metric: string): Promise<Finding> => {
  // OpenMetrics adds the suffix to counters, and some providers drop it.
  const other = metric.endsWith(TOTAL) ? metric.slice(0, -TOTAL.length) : `${metric}${TOTAL}`;
  const isOther = (await seriesIndex.has(other, [])) === 'now';
  return selectorFinding(
    'metric',
    about,
    'warning',
    `matches nothing yet: metric ${shown(metric)} does not exist. Until it does, ${about.effect}.`,
    isOther
      ? `Metric ${shown(other)} exists. Check which name is correct.`
      : 'Check the name. A counter that only appears with the first error looks the same as a typo.',
  );
};

const noLabel = async (
  seriesIndex: SeriesIndex,
  about: Empty,
  { metric, matcher, isOfStable }: Unmatched,
  has: Presence,
): Promise<Finding> => {
  const { label } = matcher;
  const isForFailures = comesWithFailure(matcher);
  if (has === 'never' && (isForFailures || !isOfStable)) {
    const why = isForFailures ? ', which only appears with the first error' : '';
    const message = `matches nothing yet: no series of ${shown(metric)} has the label ${shown(label)}${why}. Until one does, ${about.effect}.`;
    return selectorFinding('label', about, 'warning', message, isForFailures ? null : 'Check the label name.');
  }
  const there = await theyHave(seriesIndex, about, metric);
  return selectorFinding(
    'label',
    about,
    has === 'never' ? 'error' : 'warning',
    `can never match: no series of ${shown(metric)} has the label ${shown(label)}${has === 'past' ? ' any more' : ''}.${there}`,
    'Use a label that the series have.',
  );
};

/** What to ask for instead: the labels of stable's own series, if it has any, those of statuses first. */
const theyHave = async (seriesIndex: SeriesIndex, { others }: Empty, metric: string): Promise<string> => {
  const matchers = others.find((one) => one.metric === metric)?.matchers ?? [];
  const labels = [...(await seriesIndex.labels(metric, matchers))]
    .filter(([one]) => one !== '__name__')
    .sort(([, one], [, other]) => Number(isStatus(other)) - Number(isStatus(one)));
  const described = await Promise.all(
    labels.slice(0, MOST_SHOWN).map(async ([one, value]) => {
      const values = isStatus(value) ? await seriesIndex.values(metric, one, matchers) : null;
      return values === null ? shown(one) : `${shown(one)} (${listed(values)})`;
    }),
  );
  const more = labels.length > described.length ? ' and others' : '';
  return described.length === 0 ? '' : ` Available labels: ${described.join(', ')}${more}.`;
};

const noValue = async (
  seriesIndex: SeriesIndex,
  about: Empty,
  { metric, matcher, isOfStable }: Unmatched,
): Promise<Diagnosis> => {
  if ((await seriesIndex.has(metric, [matcher])) !== 'never') return NOTHING;
  const values = await seriesIndex.values(metric, matcher.label, []);
  const prospect = values === null ? ({ kind: 'open' } as const) : prospectOf(matcher, values);
  if (prospect.kind === 'never' && isOfStable)
    return { ...NOTHING, findings: [neverHas(about, metric, matcher, values ?? [], prospect.instead)] };
  const there = whatItIs(matcher, values);
  const message = `matches nothing yet: no series of ${shown(metric)} has ${codeOf(matcher.text)}; ${there}. Until one does, ${about.effect}.`;
  return prospect.kind === 'will'
    ? { ...NOTHING, notices: [selectorFinding('value', about, 'warning', message, null)] }
    : { ...NOTHING, findings: [selectorFinding('value', about, 'warning', message, 'Check the label value.')] };
};

const neverHas = (
  about: Empty,
  metric: string,
  matcher: Matcher,
  values: readonly string[],
  instead: string | null,
): Finding => {
  const message = `can never match: in ${shown(metric)}, ${whatItIs(matcher, values)}, and never ${codeOf(matcher.text)}.`;
  return selectorFinding(
    'value',
    about,
    'error',
    message,
    instead === null ? 'Use a value that the label can have.' : `Use ${codeOf(instead)}.`,
  );
};

const whatItIs = ({ label }: Matcher, values: readonly string[] | null): string =>
  `${shown(label)} is ${values === null || values.length === 0 ? 'something else' : listed(values)}`;
