// Determines whether a PromQL selector that has no series can ever match.
import { type Finding, finding } from '../../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../findings/metric-allowances.ts';
import type { Matcher } from '../../promql/matcher.ts';
import type { Selector } from '../../promql/selectors.ts';
import { comesWithFailure, isStatus, prospectOf } from '../../promql/statuses.ts';
import { codeOf, listed, MOST_SHOWN, shown, whereOf } from './shown.ts';

export type Presence = 'now' | 'past' | 'never' | 'unknown';
export type LabelTest = Pick<Matcher, 'text' | 'label' | 'matches'>;

/**
 * Queries a metrics provider about a metric's series from all workloads. Stable's series alone would not show the
 * labels and values that appear only with failures.
 */
export interface SeriesIndex {
  /**
   * Returns when any series satisfied these matchers. `past` means recently. `unknown` means not at present, with no
   * history available.
   */
  has(metric: string, matchers: readonly LabelTest[]): Promise<Presence>;
  /** Returns the labels of some series that satisfy the matchers, each with one example value. */
  labels(metric: string, matchers: readonly LabelTest[]): Promise<ReadonlyMap<string, string>>;
  /**
   * Returns a label's values among the series that satisfy the matchers, most frequent first. Returns null if the list
   * would be incomplete.
   */
  values(metric: string, label: string, matchers: readonly LabelTest[]): Promise<readonly string[] | null>;
}

/** A selector that matches no series of stable, together with the metric's other selectors that do. */
export interface Empty {
  readonly metric: string;
  /** The selector's name in messages: `failures`, or one selector of a `query`. */
  readonly what: string;
  /** The consequence while the selector matches nothing, such as "no request counts as a failure". */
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
 * Checks whether a selector without series can ever match. A missing series counts as zero, which is correct before the
 * first failure but hides every failure if the selector is wrong.
 */
export const checkEmptySelector = async (seriesIndex: SeriesIndex, emptySelector: Empty): Promise<Diagnosis> => {
  const { selector, others } = emptySelector;
  const { metric } = selector;
  if (metric === null) return NOTHING;
  const siblings = others.filter((other) => other.metric === metric);
  const requiredMatchers = listMatchersRequiringLabel(selector);
  const siblingLabels = new Set(
    siblings.flatMap((other) => listMatchersRequiringLabel(other).map(({ label }) => label)),
  );
  const newLabelMatchers = requiredMatchers.filter(({ label }) => !siblingLabels.has(label));
  // Matchers that the other selectors share identify the workload. They are left out, because stable may have no such
  // series yet.
  const otherMatchers = others.flatMap(({ matchers }) => matchers);
  const distinctMatchers = requiredMatchers.filter(
    (candidate) => !otherMatchers.some((other) => hasSameOperatorAndValue(candidate, other)),
  );
  const presence = await seriesIndex.has(metric, [
    ...distinctMatchers,
    ...newLabelMatchers.filter((candidate) => !distinctMatchers.includes(candidate)).map(buildLabelExistsMatcher),
  ]);
  const distinctLabelMatchers = newLabelMatchers.filter((candidate) => distinctMatchers.includes(candidate));
  const otherAppFindings = await checkLabelsOnlyOtherAppsUse(
    seriesIndex,
    emptySelector,
    metric,
    siblings,
    distinctMatchers,
  );
  if (otherAppFindings.length > 0) return { ...NOTHING, findings: otherAppFindings };
  if (presence === 'now') return NOTHING;
  if (presence === 'past') return checkRemovedLabels(seriesIndex, emptySelector, metric, distinctLabelMatchers);
  if (siblings.length === 0 && !hasSeriesExisted(await seriesIndex.has(metric, [])))
    return { ...NOTHING, findings: [await buildUnknownMetricFinding(seriesIndex, emptySelector, metric)] };
  const diagnoses = await Promise.all(
    [...new Set([...newLabelMatchers, ...distinctMatchers])].map(async (matcher): Promise<Diagnosis> => {
      const remainingMatchers = requiredMatchers.filter((candidate) => candidate !== matcher);
      const isOfStable = siblings.length > 0 || hasSeriesExisted(await seriesIndex.has(metric, remainingMatchers));
      const unmatched = { metric, matcher, isOfStable };
      const labelPresence = newLabelMatchers.includes(matcher)
        ? await seriesIndex.has(metric, [buildLabelExistsMatcher(matcher)])
        : 'now';
      if (!hasSeriesExisted(labelPresence) && (isOfStable || others.length > 0))
        return {
          ...NOTHING,
          findings: [await buildUnknownLabelFinding(seriesIndex, emptySelector, unmatched, labelPresence)],
        };
      const valueDiagnosis =
        hasSeriesExisted(labelPresence) && distinctMatchers.includes(matcher)
          ? await checkUnknownLabelValue(seriesIndex, emptySelector, unmatched)
          : NOTHING;
      // Without other selectors, a matcher may name pods or a Service that have had no failure yet, so only errors are
      // kept.
      return others.length > 0
        ? valueDiagnosis
        : { ...valueDiagnosis, findings: valueDiagnosis.findings.filter(isError) };
    }),
  );
  return joined(diagnoses);
};

/** A matcher that no series satisfies. */
interface UnmatchedMatcher {
  readonly metric: string;
  readonly matcher: Matcher;
  /**
   * True if some series satisfy all the other matchers. Series of other apps prove little, because those apps may use
   * different labels.
   */
  readonly isOfStable: boolean;
}

const hasSeriesExisted = (presence: Presence): boolean => presence === 'now' || presence === 'past';

/**
 * Detects labels that only other apps use, so that stable's failures would never match. If other apps have the label on
 * successful requests too, stable's requests would already show it.
 */
const checkLabelsOnlyOtherAppsUse = async (
  seriesIndex: SeriesIndex,
  emptySelector: Empty,
  metric: string,
  siblings: readonly Selector[],
  distinctMatchers: readonly Matcher[],
): Promise<readonly Finding[]> => {
  const findingLists = await Promise.all(
    distinctMatchers.map(async (matcher): Promise<readonly Finding[]> => {
      const { label } = matcher;
      const isOnOtherRequestsToo =
        siblings.length > 0 &&
        hasSeriesExisted(await seriesIndex.has(metric, [buildLabelExistsMatcher(matcher), negateMatcher(matcher)]));
      if (!isOnOtherRequestsToo) return [];
      const stableLabelData = await Promise.all(
        siblings.map(async ({ matchers }) => {
          const labelPresence = await seriesIndex.has(metric, [...matchers, buildLabelExistsMatcher(matcher)]);
          return {
            has: labelPresence,
            values: (labelPresence === 'now' ? await seriesIndex.values(metric, label, matchers) : null) ?? [],
          };
        }),
      );
      if (stableLabelData.every(({ has }) => has === 'never')) {
        if (comesWithFailure(matcher)) return [];
        const availableLabelsText = await describeAvailableLabels(seriesIndex, emptySelector, metric);
        const message = `can never match: in ${shown(metric)}, only other apps' series have the label ${shown(label)}, and stable's do not.${availableLabelsText}`;
        return [
          buildSelectorFinding('label', emptySelector, 'error', message, "Use a label that stable's series have."),
        ];
      }
      // A wrong value is reported only if the correction is obvious, because stable's earlier pods may have had any
      // value.
      const corrections = stableLabelData.flatMap(({ values }) => {
        const prediction = prospectOf(matcher, values);
        const hasClearCorrection = prediction.kind === 'never' && prediction.instead !== null;
        return hasClearCorrection
          ? [buildImpossibleValueFinding(emptySelector, metric, matcher, values, prediction.instead)]
          : [];
      });
      return corrections.slice(0, 1);
    }),
  );
  return findingLists.flat();
};

/**
 * Reports labels that no series has any more. If non-matching series had the label too, it was not specific to
 * failures, so current series should still have it.
 */
const checkRemovedLabels = async (
  seriesIndex: SeriesIndex,
  emptySelector: Empty,
  metric: string,
  requiredMatchers: readonly Matcher[],
): Promise<Diagnosis> => {
  const findingLists = await Promise.all(
    requiredMatchers.map(async (matcher) => {
      if ((await seriesIndex.has(metric, [buildLabelExistsMatcher(matcher)])) !== 'past') return [];
      const nonMatchingPresence = await seriesIndex.has(metric, [
        buildLabelExistsMatcher(matcher),
        negateMatcher(matcher),
      ]);
      return nonMatchingPresence === 'past'
        ? [
            await buildUnknownLabelFinding(
              seriesIndex,
              emptySelector,
              { metric, matcher, isOfStable: true },
              nonMatchingPresence,
            ),
          ]
        : [];
    }),
  );
  return { ...NOTHING, findings: findingLists.flat() };
};

export const isError = ({ severity }: Finding): boolean => severity === 'error';

export const joined = (diagnoses: readonly Diagnosis[]): Diagnosis => ({
  findings: diagnoses.flatMap(({ findings }) => findings),
  notices: diagnoses.flatMap(({ notices }) => notices),
});

const RULE_BY_UNKNOWN_PART = {
  metric: 'selector-unknown-metric',
  label: 'selector-unknown-label',
  value: 'selector-unknown-value',
} as const;

const buildSelectorFinding = (
  unknownPart: keyof typeof RULE_BY_UNKNOWN_PART,
  { metric, what }: Empty,
  severity: Finding['severity'],
  message: string,
  advice: string | null,
): Finding =>
  finding(RULE_BY_UNKNOWN_PART[unknownPart], whereOf({ metric }), `${what} ${message}`, advice, {
    severity,
    ...(severity === 'error' ? { allow: METRIC_ALLOWANCES.unseen } : {}),
  });

/**
 * Lists the matchers that require their label to exist. Prometheus treats a missing label as empty, so a matcher that
 * accepts the empty string requires none.
 */
const listMatchersRequiringLabel = ({ matchers }: Selector): readonly Matcher[] =>
  matchers.filter(({ matches }) => !matches(''));

/**
 * Compares two matchers without their label names, because two metrics may store a pod's name under different labels.
 */
const hasSameOperatorAndValue = (a: Matcher, b: Matcher): boolean => a.operator === b.operator && a.value === b.value;

/** Builds a matcher that requires the label to exist, with any value. */
const buildLabelExistsMatcher = ({ label }: Matcher): LabelTest => ({
  text: `${/^[a-zA-Z_]\w*$/.test(label) ? label : JSON.stringify(label)}!=""`,
  label,
  matches: (value) => value !== '',
});

const NEGATED_OPERATORS: Readonly<Record<string, string>> = { '=': '!=', '!=': '=', '=~': '!~', '!~': '=~' };

/** Negates a matcher by replacing the operator in its source text, which preserves the quoting of its value. */
const negateMatcher = ({ text, label, operator, matches }: Matcher): LabelTest => {
  const operatorIndex = text.indexOf(operator, text.indexOf(label) + label.length);
  const negatedText = `${text.slice(0, operatorIndex)}${NEGATED_OPERATORS[operator]}${text.slice(operatorIndex + operator.length)}`;
  return { text: negatedText, label, matches: (value) => !matches(value) };
};

const TOTAL_SUFFIX = '_total';

const buildUnknownMetricFinding = async (
  seriesIndex: SeriesIndex,
  emptySelector: Empty,
  metric: string,
): Promise<Finding> => {
  // OpenMetrics adds the `_total` suffix to counters, and some providers drop it.
  const alternativeName = metric.endsWith(TOTAL_SUFFIX)
    ? metric.slice(0, -TOTAL_SUFFIX.length)
    : `${metric}${TOTAL_SUFFIX}`;
  const hasAlternative = (await seriesIndex.has(alternativeName, [])) === 'now';
  return buildSelectorFinding(
    'metric',
    emptySelector,
    'warning',
    `matches nothing yet: metric ${shown(metric)} does not exist. Until it does, ${emptySelector.effect}.`,
    hasAlternative
      ? `Metric ${shown(alternativeName)} exists. Check which name is correct.`
      : 'Check the name. A counter that only appears with the first error looks the same as a typo.',
  );
};

const buildUnknownLabelFinding = async (
  seriesIndex: SeriesIndex,
  emptySelector: Empty,
  { metric, matcher, isOfStable }: UnmatchedMatcher,
  labelPresence: Presence,
): Promise<Finding> => {
  const { label } = matcher;
  const isForFailures = comesWithFailure(matcher);
  if (labelPresence === 'never' && (isForFailures || !isOfStable)) {
    const explanation = isForFailures ? ', which only appears with the first error' : '';
    const message = `matches nothing yet: no series of ${shown(metric)} has the label ${shown(label)}${explanation}. Until one does, ${emptySelector.effect}.`;
    return buildSelectorFinding(
      'label',
      emptySelector,
      'warning',
      message,
      isForFailures ? null : 'Check the label name.',
    );
  }
  const availableLabelsText = await describeAvailableLabels(seriesIndex, emptySelector, metric);
  return buildSelectorFinding(
    'label',
    emptySelector,
    labelPresence === 'never' ? 'error' : 'warning',
    `can never match: no series of ${shown(metric)} has the label ${shown(label)}${labelPresence === 'past' ? ' any more' : ''}.${availableLabelsText}`,
    'Use a label that the series have.',
  );
};

/**
 * Lists the labels that the user could select instead, with status labels first. Uses stable's own series if there are
 * any.
 */
const describeAvailableLabels = async (
  seriesIndex: SeriesIndex,
  { others }: Empty,
  metric: string,
): Promise<string> => {
  const matchers = others.find((other) => other.metric === metric)?.matchers ?? [];
  const labels = [...(await seriesIndex.labels(metric, matchers))]
    .filter(([label]) => label !== '__name__')
    .sort(([, a], [, b]) => Number(isStatus(b)) - Number(isStatus(a)));
  const descriptions = await Promise.all(
    labels.slice(0, MOST_SHOWN).map(async ([label, value]) => {
      const values = isStatus(value) ? await seriesIndex.values(metric, label, matchers) : null;
      return values === null ? shown(label) : `${shown(label)} (${listed(values)})`;
    }),
  );
  const omittedText = labels.length > descriptions.length ? ' and others' : '';
  return descriptions.length === 0 ? '' : ` Available labels: ${descriptions.join(', ')}${omittedText}.`;
};

const checkUnknownLabelValue = async (
  seriesIndex: SeriesIndex,
  emptySelector: Empty,
  { metric, matcher, isOfStable }: UnmatchedMatcher,
): Promise<Diagnosis> => {
  if ((await seriesIndex.has(metric, [matcher])) !== 'never') return NOTHING;
  const values = await seriesIndex.values(metric, matcher.label, []);
  const prediction = values === null ? ({ kind: 'open' } as const) : prospectOf(matcher, values);
  if (prediction.kind === 'never' && isOfStable)
    return {
      ...NOTHING,
      findings: [buildImpossibleValueFinding(emptySelector, metric, matcher, values ?? [], prediction.instead)],
    };
  const valuesText = describeLabelValues(matcher, values);
  const message = `matches nothing yet: no series of ${shown(metric)} has ${codeOf(matcher.text)}; ${valuesText}. Until one does, ${emptySelector.effect}.`;
  return prediction.kind === 'will'
    ? { ...NOTHING, notices: [buildSelectorFinding('value', emptySelector, 'warning', message, null)] }
    : {
        ...NOTHING,
        findings: [buildSelectorFinding('value', emptySelector, 'warning', message, 'Check the label value.')],
      };
};

const buildImpossibleValueFinding = (
  emptySelector: Empty,
  metric: string,
  matcher: Matcher,
  values: readonly string[],
  suggestion: string | null,
): Finding => {
  const message = `can never match: in ${shown(metric)}, ${describeLabelValues(matcher, values)}, and never ${codeOf(matcher.text)}.`;
  return buildSelectorFinding(
    'value',
    emptySelector,
    'error',
    message,
    suggestion === null ? 'Use a value that the label can have.' : `Use ${codeOf(suggestion)}.`,
  );
};

const describeLabelValues = ({ label }: Matcher, values: readonly string[] | null): string =>
  `${shown(label)} is ${values === null || values.length === 0 ? 'something else' : listed(values)}`;
