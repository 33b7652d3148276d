// Determines whether a PromQL selector that has no series can ever match.

import { createFinding, type Finding, type FindingDetails } from '../../../base/findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../../base/findings/metric-allowances.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import type { LabelMatcher } from '../../../base/promql/matcher.ts';
import type { CompiledSelector } from '../../../base/promql/selectors.ts';
import {
  isFailureOnlyLabel,
  isStatusCodeOrClass,
  predictWhetherMatcherWillMatch,
} from '../../../base/promql/statuses.ts';
import { formatLabelValues, formatMetricCodeSpan, formatMetricText, MAX_SHOWN_VALUES } from './message-format.ts';

export type SeriesPresence = 'now' | 'past' | 'never' | 'unknown';
export type LabelTest = Pick<LabelMatcher, 'text' | 'label' | 'matches'>;

/**
 * Queries a metrics provider about a metric's series from all workloads. Stable's series alone would not show the
 * labels and values that appear only with failures.
 */
export interface SeriesIndex {
  /**
   * Reports whether any series satisfies these matchers at present (`now`), or did so recently (`past`). `unknown`
   * means that none does at present, and that no history is available.
   */
  has(metric: string, matchers: readonly LabelTest[]): Promise<SeriesPresence>;
  /** Returns the labels of some series that satisfy the matchers, each with one example value. */
  sampleLabels(metric: string, matchers: readonly LabelTest[]): Promise<ReadonlyMap<string, string>>;
  /**
   * Returns a label's values among the series that satisfy the matchers, most frequent first. Returns null if the list
   * would be incomplete.
   */
  listLabelValues(metric: string, label: string, matchers: readonly LabelTest[]): Promise<readonly string[] | null>;
}

/** A selector that matches no series of stable, together with the metric's other selectors that do. */
export interface EmptySelector {
  readonly metric: string;
  /** The selector's name in messages: `failures`, or one selector of a `query`. */
  readonly selectorName: string;
  readonly consequence: string;
  readonly selector: CompiledSelector;
  readonly otherSelectors: readonly CompiledSelector[];
}

export const toEmptyFailuresSelector = (
  metric: string,
  selector: CompiledSelector,
  requests: CompiledSelector,
): EmptySelector => ({
  metric,
  selectorName: '`failures`',
  consequence: 'no request counts as a failure',
  selector,
  otherSelectors: [requests],
});

export interface SelectorDiagnosis {
  readonly findings: readonly Finding[];
  /** Harmless findings, shown only by `command: plan`. */
  readonly planNotes: readonly Finding[];
}

export const EMPTY_DIAGNOSIS: SelectorDiagnosis = { findings: [], planNotes: [] };

/**
 * Checks whether a selector without series can ever match. A missing series counts as zero, which is correct before the
 * first failure but hides every failure if the selector is wrong.
 */
export const checkEmptySelector = async (
  seriesIndex: SeriesIndex,
  emptySelector: EmptySelector,
): Promise<SelectorDiagnosis> => {
  const { selector, otherSelectors } = emptySelector;
  const { metric } = selector;
  if (metric === null) return EMPTY_DIAGNOSIS;
  const siblings = otherSelectors.filter((other) => other.metric === metric);
  const requiredMatchers = listMatchersRequiringLabel(selector);
  const siblingLabels = new Set(
    siblings.flatMap((other) => listMatchersRequiringLabel(other).map(({ label }) => label)),
  );
  const newLabelMatchers = requiredMatchers.filter(({ label }) => !siblingLabels.has(label));
  // Label matchers that also appear in the metric's other selectors only identify the workload. They are left out of
  // the search, so that it covers all workloads, because stable may not have had a failure yet.
  const otherMatchers = otherSelectors.flatMap(({ matchers }) => matchers);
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
  if (otherAppFindings.length > 0) return { ...EMPTY_DIAGNOSIS, findings: otherAppFindings };
  if (presence === 'now') return EMPTY_DIAGNOSIS;
  if (presence === 'past')
    return checkMatchersOnRemovedLabels(seriesIndex, emptySelector, metric, distinctLabelMatchers);
  if (siblings.length === 0 && !hasSeriesExisted(await seriesIndex.has(metric, [])))
    return { ...EMPTY_DIAGNOSIS, findings: [await buildUnknownMetricFinding(seriesIndex, emptySelector, metric)] };
  const diagnoses = await Promise.all(
    [...new Set([...newLabelMatchers, ...distinctMatchers])].map(async (matcher): Promise<SelectorDiagnosis> => {
      const remainingMatchers = requiredMatchers.filter((candidate) => candidate !== matcher);
      const hasStableSeries = siblings.length > 0 || hasSeriesExisted(await seriesIndex.has(metric, remainingMatchers));
      const unmatched = { metric, matcher, hasStableSeries };
      const labelPresence = newLabelMatchers.includes(matcher)
        ? await seriesIndex.has(metric, [buildLabelExistsMatcher(matcher)])
        : 'now';
      if (!hasSeriesExisted(labelPresence) && (hasStableSeries || otherSelectors.length > 0))
        return {
          ...EMPTY_DIAGNOSIS,
          findings: [await buildUnknownLabelFinding(seriesIndex, emptySelector, unmatched, labelPresence)],
        };
      if (!hasSeriesExisted(labelPresence) || !distinctMatchers.includes(matcher)) return EMPTY_DIAGNOSIS;
      const valueDiagnosis = await checkUnknownLabelValue(seriesIndex, emptySelector, unmatched);
      if (otherSelectors.length > 0) return valueDiagnosis;
      // A matcher without series may simply name pods or a Service that have had no failure yet. With no other selector
      // to compare with, warnings about its value are dropped, and only errors are kept.
      return { ...valueDiagnosis, findings: valueDiagnosis.findings.filter(isErrorFinding) };
    }),
  );
  return mergeSelectorDiagnoses(diagnoses);
};

/** A PromQL label matcher that no series of the metric satisfies. */
interface UnmatchedMatcher {
  readonly metric: string;
  readonly matcher: LabelMatcher;
  /**
   * True if the metric has series for stable, judging by its other selectors or by this selector's other matchers.
   * Series of other apps prove little, because those apps may use different labels.
   */
  readonly hasStableSeries: boolean;
}

const hasSeriesExisted = (presence: SeriesPresence): boolean => presence === 'now' || presence === 'past';

/**
 * Reports a matcher on a label that only other apps' series have, so that stable's failures would never match. The
 * label must also appear on successful requests. Only then would stable's series already have it if stable used it.
 */
const checkLabelsOnlyOtherAppsUse = async (
  seriesIndex: SeriesIndex,
  emptySelector: EmptySelector,
  metric: string,
  siblings: readonly CompiledSelector[],
  distinctMatchers: readonly LabelMatcher[],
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
            labelPresence,
            values: (labelPresence === 'now' ? await seriesIndex.listLabelValues(metric, label, matchers) : null) ?? [],
          };
        }),
      );
      if (stableLabelData.every(({ labelPresence }) => labelPresence === 'never')) {
        if (isFailureOnlyLabel(matcher)) return [];
        const availableLabelsText = await describeAvailableLabels(seriesIndex, emptySelector, metric);
        const text = `can never match: in ${formatMetricText(metric)}, only other apps' series have the label ${formatMetricText(label)}, and stable's do not.${availableLabelsText}`;
        const advice = "Use a label that stable's series have.";
        return [createFinding('selector-unknown-label', { ...aboutSelector(emptySelector, 'error', text), advice })];
      }
      // A matcher value that none of stable's series has is reported only if there is an obvious correction. Stable's
      // earlier pods may have had any value, so its absence alone proves little.
      for (const { values } of stableLabelData) {
        const prediction = predictWhetherMatcherWillMatch(matcher, values);
        if (prediction.kind === 'never' && prediction.instead !== null)
          return [buildImpossibleLabelValueFinding(emptySelector, metric, matcher, values, prediction.instead)];
      }
      return [];
    }),
  );
  return findingLists.flat();
};

/**
 * Reports a matcher on a label that series used to have, but that none has now. A label that appears only on failures
 * may just be absent at the moment. The label is therefore reported only if series outside the selection, such as
 * successful requests, had it too.
 */
const checkMatchersOnRemovedLabels = async (
  seriesIndex: SeriesIndex,
  emptySelector: EmptySelector,
  metric: string,
  requiredMatchers: readonly LabelMatcher[],
): Promise<SelectorDiagnosis> => {
  const findingLists = await Promise.all(
    requiredMatchers.map(async (matcher) => {
      if ((await seriesIndex.has(metric, [buildLabelExistsMatcher(matcher)])) !== 'past') return [];
      const nonMatchingPresence = await seriesIndex.has(metric, [
        buildLabelExistsMatcher(matcher),
        negateMatcher(matcher),
      ]);
      if (nonMatchingPresence !== 'past') return [];
      const unmatched = { metric, matcher, hasStableSeries: true };
      return [await buildUnknownLabelFinding(seriesIndex, emptySelector, unmatched, nonMatchingPresence)];
    }),
  );
  return { ...EMPTY_DIAGNOSIS, findings: findingLists.flat() };
};

export const isErrorFinding = ({ severity }: Finding): boolean => severity === 'error';

export const mergeSelectorDiagnoses = (diagnoses: readonly SelectorDiagnosis[]): SelectorDiagnosis => ({
  findings: diagnoses.flatMap(({ findings }) => findings),
  planNotes: diagnoses.flatMap(({ planNotes }) => planNotes),
});

const aboutSelector = (
  { metric, selectorName }: EmptySelector,
  severity: Finding['severity'],
  text: string,
): FindingDetails => ({
  where: formatMetricLocation(metric),
  message: `${selectorName} ${text}`,
  severity,
  ...(severity === 'error' ? { allow: METRIC_ALLOWANCES.unseen } : {}),
});

/**
 * Lists the matchers that require their label to exist. Prometheus treats a missing label as empty, so a matcher that
 * accepts the empty string requires none.
 */
const listMatchersRequiringLabel = ({ matchers }: CompiledSelector): readonly LabelMatcher[] =>
  matchers.filter(({ matches }) => !matches(''));

/**
 * Compares two matchers without their label names, because two metrics may store a pod's name under different labels.
 */
const hasSameOperatorAndValue = (a: LabelMatcher, b: LabelMatcher): boolean =>
  a.operator === b.operator && a.value === b.value;

/** Builds a matcher that requires the label to exist, with any value. */
const buildLabelExistsMatcher = ({ label }: LabelMatcher): LabelTest => ({
  text: `${/^[a-zA-Z_]\w*$/.test(label) ? label : JSON.stringify(label)}!=""`,
  label,
  matches: (value) => value !== '',
});

const NEGATED_OPERATORS: Readonly<Record<string, string>> = { '=': '!=', '!=': '=', '=~': '!~', '!~': '=~' };

/** Negates a matcher by replacing the operator in its source text, which preserves the quoting of its value. */
const negateMatcher = ({ text, label, operator, matches }: LabelMatcher): LabelTest => {
  const operatorIndex = text.indexOf(operator, text.indexOf(label) + label.length);
  const negatedText = `${text.slice(0, operatorIndex)}${NEGATED_OPERATORS[operator]}${text.slice(operatorIndex + operator.length)}`;
  return { text: negatedText, label, matches: (value) => !matches(value) };
};

const TOTAL_SUFFIX = '_total';

const buildUnknownMetricFinding = async (
  seriesIndex: SeriesIndex,
  emptySelector: EmptySelector,
  metric: string,
): Promise<Finding> => {
  // OpenMetrics adds the `_total` suffix to counters, and some providers drop it.
  const alternativeName = metric.endsWith(TOTAL_SUFFIX)
    ? metric.slice(0, -TOTAL_SUFFIX.length)
    : `${metric}${TOTAL_SUFFIX}`;
  const hasAlternative = (await seriesIndex.has(alternativeName, [])) === 'now';
  const text = `matches nothing yet: metric ${formatMetricText(metric)} does not exist. Until it does, ${emptySelector.consequence}.`;
  const advice = hasAlternative
    ? `Metric ${formatMetricText(alternativeName)} exists. Check which name is correct.`
    : 'Check the name. A counter that only appears with the first error looks the same as a typo.';
  return createFinding('selector-unknown-metric', { ...aboutSelector(emptySelector, 'warning', text), advice });
};

const buildUnknownLabelFinding = async (
  seriesIndex: SeriesIndex,
  emptySelector: EmptySelector,
  { metric, matcher, hasStableSeries }: UnmatchedMatcher,
  labelPresence: SeriesPresence,
): Promise<Finding> => {
  const { label } = matcher;
  const isForFailures = isFailureOnlyLabel(matcher);
  if (labelPresence === 'never' && (isForFailures || !hasStableSeries)) {
    const explanation = isForFailures ? ', which only appears with the first error' : '';
    const text = `matches nothing yet: no series of ${formatMetricText(metric)} has the label ${formatMetricText(label)}${explanation}. Until one does, ${emptySelector.consequence}.`;
    const advice = isForFailures ? null : 'Check the label name.';
    return createFinding('selector-unknown-label', { ...aboutSelector(emptySelector, 'warning', text), advice });
  }
  const availableLabelsText = await describeAvailableLabels(seriesIndex, emptySelector, metric);
  const severity = labelPresence === 'never' ? 'error' : 'warning';
  const text = `can never match: no series of ${formatMetricText(metric)} has the label ${formatMetricText(label)}${labelPresence === 'past' ? ' any more' : ''}.${availableLabelsText}`;
  const advice = 'Use a label that the series have.';
  return createFinding('selector-unknown-label', { ...aboutSelector(emptySelector, severity, text), advice });
};

/**
 * Lists the labels that the user could select instead, with status labels first. Uses stable's own series if there are
 * any.
 */
const describeAvailableLabels = async (
  seriesIndex: SeriesIndex,
  { otherSelectors }: EmptySelector,
  metric: string,
): Promise<string> => {
  const matchers = otherSelectors.find((other) => other.metric === metric)?.matchers ?? [];
  const labels = [...(await seriesIndex.sampleLabels(metric, matchers))]
    .filter(([label]) => label !== '__name__')
    .sort(([, a], [, b]) => Number(isStatusCodeOrClass(b)) - Number(isStatusCodeOrClass(a)));
  const descriptions = await Promise.all(
    labels.slice(0, MAX_SHOWN_VALUES).map(async ([label, value]) => {
      const values = isStatusCodeOrClass(value) ? await seriesIndex.listLabelValues(metric, label, matchers) : null;
      return values === null ? formatMetricText(label) : `${formatMetricText(label)} (${formatLabelValues(values)})`;
    }),
  );
  const omittedText = labels.length > descriptions.length ? ' and others' : '';
  return descriptions.length === 0 ? '' : ` Available labels: ${descriptions.join(', ')}${omittedText}.`;
};

const checkUnknownLabelValue = async (
  seriesIndex: SeriesIndex,
  emptySelector: EmptySelector,
  { metric, matcher, hasStableSeries }: UnmatchedMatcher,
): Promise<SelectorDiagnosis> => {
  if ((await seriesIndex.has(metric, [matcher])) !== 'never') return EMPTY_DIAGNOSIS;
  const values = await seriesIndex.listLabelValues(metric, matcher.label, []);
  const prediction = values === null ? ({ kind: 'open' } as const) : predictWhetherMatcherWillMatch(matcher, values);
  if (prediction.kind === 'never' && hasStableSeries)
    return {
      ...EMPTY_DIAGNOSIS,
      findings: [buildImpossibleLabelValueFinding(emptySelector, metric, matcher, values ?? [], prediction.instead)],
    };
  const valuesText = describeLabelValues(matcher, values);
  const text = `matches nothing yet: no series of ${formatMetricText(metric)} has ${formatMetricCodeSpan(matcher.text)}; ${valuesText}. Until one does, ${emptySelector.consequence}.`;
  const warning = createFinding('selector-unknown-value', aboutSelector(emptySelector, 'warning', text));
  if (prediction.kind === 'will') return { ...EMPTY_DIAGNOSIS, planNotes: [warning] };
  return { ...EMPTY_DIAGNOSIS, findings: [{ ...warning, advice: 'Check the label value.' }] };
};

const buildImpossibleLabelValueFinding = (
  emptySelector: EmptySelector,
  metric: string,
  matcher: LabelMatcher,
  values: readonly string[],
  suggestion: string | null,
): Finding => {
  const text = `can never match: in ${formatMetricText(metric)}, ${describeLabelValues(matcher, values)}, and never ${formatMetricCodeSpan(matcher.text)}.`;
  const advice =
    suggestion === null ? 'Use a value that the label can have.' : `Use ${formatMetricCodeSpan(suggestion)}.`;
  return createFinding('selector-unknown-value', { ...aboutSelector(emptySelector, 'error', text), advice });
};

const describeLabelValues = ({ label }: LabelMatcher, values: readonly string[] | null): string =>
  `${formatMetricText(label)} is ${values === null || values.length === 0 ? 'something else' : formatLabelValues(values)}`;
