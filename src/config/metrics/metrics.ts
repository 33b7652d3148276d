// Parses the `metrics` input, including each metric's thresholds: `min`, `max`, `max-increase`, `ceiling` and `slo`.

import { PODS_METRIC_NAME } from '../../model/pod-health.ts';
import { SIGNALS } from '../../model/signals.ts';
import type { ConfiguredMetric, CountedSpec, MeasuredSpec } from '../../model/spec.ts';
import { evaluateConstantExpression } from '../../promql/arithmetic.ts';
import { isBinaryOperation, parsePromql } from '../../promql/expression.ts';
import type { Ms } from '../../util/units.ts';
import {
  attachMetricEndpoint,
  copyExternalKeyToQuery,
  isEndpointMetric,
  readEndpointQuery,
  readMetricEndpoint,
} from '../endpoints/metric.ts';
import { findKeyAliasAdvice, type ListEntryKind } from '../hints/input-aliases.ts';
import { readBoundUnit } from '../hints/numbers.ts';
import { METRIC_KEYS } from '../inputs/config-file-shape.ts';
import { formatDurationInput, parseDuration } from '../text/durations.ts';
import {
  computeMaxBurnRate,
  computeSloErrorRateCeiling,
  describeInvalidDecrease,
  describeInvalidIncrease,
  describeInvalidRatio,
  describeInvalidSlo,
  formatPercentage,
  isRatio,
  parsePercentage,
} from '../text/ratios.ts';
import {
  type ConfigReporter,
  findMapEntry,
  type MapTree,
  type ReportError,
  type ReportWarning,
  type SourcePosition,
  splitOnCommasAndLines,
  type Tree,
} from '../text/tree.ts';
import { appendKeyPath, formatBacktickList, quoteUserValue, suggestClosestName } from '../text/words.ts';
import { readVendorQuery, toVendorMetric, usesVendorQueryLanguage } from '../vendors/queries.ts';
import type { ParsedVendorConfig } from '../vendors/vendor.ts';
import { createMetricFields, type MetricFields, readMetricKind } from './metric-fields.ts';
import { listQueryRewriteWarnings, normalisePromql } from './normalise-query.ts';
import { isPodsPreset, reportInvalidPodsPresetKeys } from './pods-preset.ts';
import { applyQuerySanityChecks } from './query-checks.ts';
import { findPromqlProblems, type PromqlUse } from './syntax.ts';
import { buildThresholdConversions, listUnitWarnings, reportAmbiguousUnit } from './threshold-units.ts';

/** Maps alternative names of routers, frameworks and instrumentation to the preset that covers them. */
const PRESET_ALIASES: Readonly<Record<string, string>> = {
  'ingress-nginx': 'nginx',
  'nginx-ingress': 'nginx',
  opentelemetry: 'otel',
  otlp: 'otel',
  'spring-boot': 'http',
  micrometer: 'http',
  grpc: 'http',
  spring: 'http',
  springboot: 'http',
  rack: 'frameworks',
  rails: 'frameworks',
  django: 'frameworks',
  flask: 'frameworks',
  starlette: 'frameworks',
  echo: 'frameworks',
  gin: 'frameworks',
  axum: 'frameworks',
  ktor: 'frameworks',
};

/** Returns the canonical, lowercase name of the preset that the user wrote. */
const resolvePresetAlias = (text: string): string => {
  const lowerCaseName = text.trim().toLowerCase();
  return Object.hasOwn(PRESET_ALIASES, lowerCaseName)
    ? (PRESET_ALIASES[lowerCaseName] ?? lowerCaseName)
    : lowerCaseName;
};

const DEFAULT_EVERY_MS = 10_000;
const MIN_EVERY_MS = 1_000;
const THRESHOLD_KEYS = ['min', 'max', 'max-increase', 'max-decrease'];

type QueryThresholds = Pick<
  MeasuredSpec,
  'min' | 'max' | 'maxIncrease' | 'maxDecrease' | 'failureLimit' | 'failedChecks' | 'everyMs'
>;

/** Reads a query's thresholds. Invalid values are reported and replaced by defaults. */
const readQueryThresholds = (fields: MetricFields): QueryThresholds => {
  const { tree, number, report } = fields;
  const [min, max] = [number('min'), number('max')];
  if (!THRESHOLD_KEYS.some((key) => findMapEntry(tree, key) !== null))
    report(
      tree.place,
      `A \`query\` metric needs a threshold. Set at least one of ${formatBacktickList(THRESHOLD_KEYS)}${suggestThresholdFromComparison(fields.scalar('query')?.text ?? '')}`,
    );
  reportAmbiguousUnit(fields, ['min', 'max']);
  if (min !== null && max !== null && min > max)
    report(tree.place, `\`min\` (${min}) is greater than \`max\` (${max})`);
  if (findMapEntry(tree, 'failure-limit') !== null && findMapEntry(tree, 'failed-checks') !== null)
    report(
      fields.placeOf('failed-checks'),
      '`failure-limit` and `failed-checks` cannot be combined. After a failed measurement, the first lets the rollout advance and the second holds it. Remove one',
    );
  return {
    min,
    max,
    maxIncrease: readMaxIncrease(fields),
    ...readMaxDecrease(fields),
    failureLimit: number('failure-limit') ?? 0,
    failedChecks: number('failed-checks'),
    everyMs: readMeasurementInterval(fields),
  };
};

/**
 * Advises moving a comparison out of the query and into `min` or `max`. Both are suggested, because an alert's
 * comparison describes failure and a success condition's describes success.
 */
const suggestThresholdFromComparison = (query: string): string => {
  const expression = parsePromql(query) ?? undefined;
  const limit = isBinaryOperation(expression, '>', '>=', '<', '<=')
    ? evaluateConstantExpression(expression?.args[1])
    : null;
  if (limit === null) return '';
  const [alertKey, conditionKey] = isBinaryOperation(expression, '>', '>=') ? ['max', 'min'] : ['min', 'max'];
  return `. Remove the comparison from the query. Set \`${alertKey}: ${limit}\` if it describes a failure, as in an alert, or \`${conditionKey}: ${limit}\` if it describes success`;
};

const readMeasurementInterval = ({ scalar, report }: MetricFields): number => {
  const tree = scalar('every');
  if (tree === null) return DEFAULT_EVERY_MS;
  const every = parseDuration(tree.text, MIN_EVERY_MS);
  if (every.ok) return every.value;
  report(tree.place, every.problem);
  return DEFAULT_EVERY_MS;
};

/** Reads `max-increase` as a ratio, so `20%` becomes 0.2. */
const readMaxIncrease = ({ scalar, report }: MetricFields): number | null => {
  const tree = scalar('max-increase');
  if (tree === null) return null;
  const increase = parsePercentage(tree.text.trim());
  if (increase === null) report(tree.place, describeInvalidIncrease(tree.text.trim()));
  return increase;
};

/** `max-decrease` must be below 100%, because a larger decrease could never fail. */
const readMaxDecrease = ({ scalar, report }: MetricFields): Pick<MeasuredSpec, 'maxDecrease'> => {
  const tree = scalar('max-decrease');
  if (tree === null) return {};
  const maxDecrease = parsePercentage(tree.text.trim());
  if (maxDecrease !== null && maxDecrease < 1) return { maxDecrease };
  report(tree.place, describeInvalidDecrease(tree.text.trim()));
  return {};
};

/**
 * At a burn rate of 14.4, a 30-day error budget is used up in 50 hours: https://sre.google/workbook/alerting-on-slos/
 */
const DEFAULT_BURN_RATE = 14.4;

type ErrorRateLimits = Pick<CountedSpec, 'ceiling' | 'floor' | 'slo'>;

/**
 * Reads the absolute thresholds on the error rate, which apply in addition to the comparison with stable. Invalid
 * values are reported and become null.
 */
const readErrorRateLimits = (fields: MetricFields): ErrorRateLimits => {
  const slo = readSlo(fields);
  const explicitCeiling = readRatioField(fields, 'ceiling');
  const floor = readRatioField(fields, 'floor');
  const hasKey = (key: string): boolean => findMapEntry(fields.tree, key) !== null;
  if (hasKey('slo') && hasKey('ceiling'))
    fields.report(
      fields.placeOf('ceiling'),
      '`slo` and `ceiling` cannot be combined, because `slo` sets the ceiling. Remove one',
    );
  if (hasKey('burn-rate') && !hasKey('slo')) fields.report(fields.placeOf('burn-rate'), '`burn-rate` requires `slo`');
  const ceiling = slo === null ? explicitCeiling : computeSloErrorRateCeiling(slo.objective, slo.burnRate);
  reportFloorAboveCeiling(fields, ceiling, floor, slo === null ? 'ceiling' : 'slo');
  return { ceiling, floor, slo };
};

const reportFloorAboveCeiling = (
  fields: MetricFields,
  ceiling: number | null,
  floor: number | null,
  name: string,
): void => {
  if (ceiling === null || floor === null || floor < ceiling) return;
  const [floorText, ceilingText] = [formatPercentage(floor), formatPercentage(ceiling)];
  const ceilingLabel = name === 'slo' ? 'the ceiling derived from `slo`' : '`ceiling`';
  fields.report(fields.placeOf('floor'), `\`floor\` (${floorText}) must be below ${ceilingLabel} (${ceilingText})`);
};

/** Reads a ratio above 0 and below 1, written as a number or a percentage. */
const readRatioField = ({ scalar, report }: MetricFields, key: string): number | null => {
  const tree = scalar(key);
  if (tree === null) return null;
  const text = tree.text.trim();
  const isText = typeof tree.value === 'string';
  const value = isText ? parsePercentage(text) : Number(tree.value);
  if (value !== null && isRatio(value)) return value;
  const isQuotedNumber = isText && text !== '' && isRatio(Number(text));
  report(
    tree.place,
    isQuotedNumber
      ? `Expected a number, got the string ${quoteUserValue(text)}. Remove the quotes`
      : describeInvalidRatio(text),
  );
  return null;
};

const readSlo = ({ scalar, number, placeOf, report }: MetricFields): ErrorRateLimits['slo'] => {
  const tree = scalar('slo');
  const burnRate = number('burn-rate') ?? DEFAULT_BURN_RATE;
  if (tree === null) return null;
  const objective = parsePercentage(tree.text.trim());
  if (objective === null || !isRatio(objective)) {
    report(tree.place, describeInvalidSlo(tree.text.trim()));
    return null;
  }
  const ceiling = computeSloErrorRateCeiling(objective, burnRate);
  if (isRatio(ceiling)) return { objective, burnRate };
  report(
    placeOf('slo'),
    `An SLO of ${quoteUserValue(tree.text)} with a \`burn-rate\` of ${burnRate} gives a ceiling of ${formatPercentage(ceiling)}, which no error rate can exceed. Set \`burn-rate\` below ${computeMaxBurnRate(objective)}`,
  );
  return null;
};

const MAX_METRIC_NAME_LENGTH = 80;
const MAX_UNIT_LENGTH = 16;
const AUTO_PRESET = 'auto';

/**
 * Warns if a metric's `every` is longer than a step's interval, because that step could then pass without a
 * measurement.
 */
export const warnOfInfrequentMeasurements = (
  metrics: readonly ConfiguredMetric[],
  intervalMs: Ms,
  warn: ConfigReporter['warn'],
): void => {
  for (const metric of metrics) {
    if (metric.kind !== 'measured' || metric.store !== undefined || metric.everyMs <= intervalMs) continue;
    const [every, interval] = [formatDurationInput(metric.everyMs), formatDurationInput(intervalMs)];
    warn(
      'metric-interval-too-long',
      `Metric ${quoteUserValue(metric.name)} is measured every \`${every}\`, but a step lasts only \`${interval}\``,
    );
  }
};

/**
 * Parses the list of metrics. Reports every error, and returns null if any metric is invalid. `presets` holds the valid
 * values of `preset`.
 */
export const readMetricList = (
  tree: Tree,
  presets: readonly string[],
  reporter: ConfigReporter,
  provider: ParsedVendorConfig | null = null,
): readonly ConfiguredMetric[] | null => {
  if (tree.kind !== 'list') return null;
  const metrics: ConfiguredMetric[] = [];
  const names = new Map<string, SourcePosition>();
  for (const item of tree.items) {
    if (item.kind !== 'map' || reportPastedAlertingRule(item, reporter.report)) continue;
    const metric = readMetric(
      item,
      { names, presets, store: usesVendorQueryLanguage(item) && !isEndpointMetric(item) ? provider : null },
      reporter,
    );
    if (metric !== null) metrics.push(metric);
  }
  return metrics.length === tree.items.length ? metrics : null;
};

/**
 * Reports a pasted Prometheus alerting rule as one error, instead of one for each unknown key, and returns true if it
 * did. The rule format: https://prometheus.io/docs/prometheus/latest/configuration/alerting_rules/
 */
const reportPastedAlertingRule = (tree: MapTree, report: ReportError): boolean => {
  const isAlertingRule = ['alert', 'expr', 'labels'].every((key) => findMapEntry(tree, key) !== null);
  if (isAlertingRule)
    report(
      tree.place,
      'This is an alerting rule. Rename `alert` to `name` and `expr` to `query`, move the threshold to `min` or `max`, and remove `for`, `labels` and `annotations`',
    );
  return isAlertingRule;
};

/** Reports each key of a map that is not in `validKeys`, with a suggestion. */
export const reportUnknownKeys = (
  tree: MapTree,
  entryKind: ListEntryKind,
  validKeys: readonly string[],
  report: ReportError,
): void => {
  for (const { key, place } of tree.entries) {
    if (!validKeys.includes(key))
      report(
        place,
        `Unknown key ${quoteUserValue(key)} in \`${tree.place.path}\`${findKeyAliasAdvice(key, entryKind) ?? suggestClosestName(key, validKeys)}`,
      );
  }
};

interface MetricListContext {
  /** The metric names read so far, with their positions, to detect duplicates. */
  readonly names: Map<string, SourcePosition>;
  readonly presets: readonly string[];
  readonly store: ParsedVendorConfig | null;
}

const readMetric = (tree: MapTree, context: MetricListContext, reporter: ConfigReporter): ConfiguredMetric | null => {
  let isValid = true;
  const report: ReportError = (place, message) => {
    isValid = false;
    reporter.report(place, message);
  };
  const fields = createMetricFields(tree, report, reporter.hasTypeError, () => {
    isValid = false;
  });
  reportUnknownKeys(tree, 'metric', METRIC_KEYS, report);
  const kind = readMetricKind(copyExternalKeyToQuery(tree), report);
  const endpoint = readMetricEndpoint(fields);
  const name = readMetricName(fields, context.names);
  if (kind === null) return null;

  const commonFields = { name: name ?? '', ...readCommonMetricFields(fields, reporter) };
  const metric = buildMetricSpec(kind, commonFields, { ...fields, store: context.store?.kind });
  if (metric.kind === 'preset') reportUnknownPreset(fields, context.presets);
  if (isPodsPreset(metric)) reportInvalidPodsPresetKeys(fields);
  if (!isValid || name === null) return null;

  const isPromql = endpoint === null && context.store === null;
  const warn: ReportWarning = (rule, text) => reporter.warn(rule, `Metric ${quoteUserValue(name)}: ${text}`);
  if (isPromql) for (const text of listQueryRewriteWarnings(fields)) warn('query-normalised', text);
  if (metric.kind !== 'preset') for (const warning of listUnitWarnings(fields)) warn(...warning);
  if (endpoint !== null) return attachMetricEndpoint(metric, endpoint, fields, reporter);
  if (context.store !== null) return toVendorMetric(metric, context.store, reporter.warn);
  return applyQuerySanityChecks(metric, fields, reporter);
};

type CommonMetricFields = Pick<ConfiguredMetric, 'name' | 'onNoData' | 'dryRun' | 'replicaLabels'>;

const readCommonMetricFields = (
  { tree, scalar, report }: MetricFields,
  { hasTypeError }: ConfigReporter,
): Omit<CommonMetricFields, 'name'> => {
  const labels = findMapEntry(tree, 'replica-labels')?.value;
  const noData = scalar('on-no-data')?.text;
  const hasValidLabels = labels !== undefined && !hasTypeError(labels.place.path);
  return {
    onNoData: noData === 'fail' || noData === 'ignore' ? noData : 'wait',
    dryRun: scalar('dry-run')?.value === true,
    replicaLabels: hasValidLabels ? readReplicaLabels(labels, report) : DEFAULT_REPLICA_LABELS,
  };
};

/** Builds the spec for a metric of the given kind. The result is only usable if no error was reported. */
const buildMetricSpec = (
  kind: ConfiguredMetric['kind'],
  common: CommonMetricFields,
  fields: MetricFields,
): ConfiguredMetric => {
  const readQueryField = (key: string, use: PromqlUse): string => {
    if (isEndpointMetric(fields.tree)) return readEndpointQuery(fields, key);
    return fields.store === undefined ? readPromqlField(fields, key, use) : readVendorQuery(fields, key, fields.store);
  };
  switch (kind) {
    case 'counted': {
      const selectors = {
        requests: readQueryField('requests', 'counter'),
        failures: readQueryField('failures', 'counter'),
      };
      return { kind, ...common, ...selectors, ...readErrorRateLimits(fields) };
    }
    case 'latency': {
      const histogram = readQueryField('histogram', 'histogram');
      reportMissingLatencyBound(fields);
      reportAmbiguousUnit(fields, ['bound']);
      const bound = fields.number('bound');
      return { kind, ...common, histogram, bound, unit: readMetricUnit(fields), ...readErrorRateLimits(fields) };
    }
    case 'measured':
      return {
        kind,
        ...common,
        query: readQueryField('query', 'expression'),
        unit: readMetricUnit(fields),
        ...readQueryThresholds(fields),
        ...buildThresholdConversions(fields),
      };
    case 'preset': {
      const preset = resolvePresetAlias(fields.scalar('preset')?.text ?? '');
      const disabledSignals = SIGNALS.filter((signal) => fields.scalar(signal)?.value === false);
      return {
        kind,
        ...common,
        preset,
        bound: fields.number('bound'),
        ...readBoundUnit(fields.tree),
        ...(disabledSignals.length > 0 && { off: disabledSignals }),
        ...readErrorRateLimits(fields),
      };
    }
  }
};

/** Reads a metric's unique name. A preset defaults to the preset's name, and every other metric must set `name`. */
const readMetricName = ({ tree, scalar, report }: MetricFields, names: Map<string, SourcePosition>): string | null => {
  const nameNode = scalar('name');
  if (nameNode === null && findMapEntry(tree, 'name') !== null) return null;
  const source = nameNode ?? scalar('preset');
  if (source === null) {
    if (findMapEntry(tree, 'preset') === null)
      report({ ...tree.place, path: appendKeyPath(tree.place.path, 'name') }, '`name` is missing');
    return null;
  }
  const name = source.text.trim();
  const firstUse = names.get(name);
  if (nameNode !== null && name === '') report(nameNode.place, 'The name is empty');
  else if (name.length > MAX_METRIC_NAME_LENGTH || /\p{Cc}/u.test(name))
    report(source.place, `The name must be one line of at most ${MAX_METRIC_NAME_LENGTH} characters`);
  else if (firstUse !== undefined)
    report(
      source.place,
      `Duplicate metric name ${quoteUserValue(name)}, first used by ${quoteUserValue(firstUse.path)}${nameNode === null ? '. Set a different `name` on this metric' : ''}`,
    );
  else {
    names.set(name, tree.place);
    return name;
  }
  return null;
};

const reportUnknownPreset = ({ scalar, report }: MetricFields, presets: readonly string[]): void => {
  const presetNode = scalar('preset');
  const name = presetNode?.text.trim() ?? '';
  const validPresets = [AUTO_PRESET, ...presets, PODS_METRIC_NAME];
  if (presetNode === null || validPresets.includes(resolvePresetAlias(name))) return;
  const error = name === '' ? '`preset` is empty' : `Unknown preset ${quoteUserValue(name)}`;
  const hint = suggestClosestName(name, validPresets);
  report(presetNode.place, `${error}${hint}${hint.endsWith('?') ? '' : '. Use `auto` to detect the preset'}`);
};

/**
 * A latency metric needs `bound` to use `ceiling`, `floor` or `slo`, because they apply to the fraction of requests
 * that are slower than `bound`.
 */
const reportMissingLatencyBound = ({ tree, report }: MetricFields): void => {
  if (findMapEntry(tree, 'bound') !== null) return;
  for (const key of ['ceiling', 'floor', 'slo']) {
    const entry = findMapEntry(tree, key);
    if (entry !== null)
      report(
        entry.place,
        `\`${key}\` requires \`bound\` here, because it applies to the share of requests slower than \`bound\``,
      );
  }
};

const readMetricUnit = ({ scalar, report }: MetricFields): string | null => {
  const unit = scalar('unit');
  if (unit !== null && (unit.text.length > MAX_UNIT_LENGTH || /\p{Cc}/u.test(unit.text)))
    report(unit.place, `The unit must be one line of at most ${MAX_UNIT_LENGTH} characters`);
  return unit === null || unit.text.trim() === '' ? null : unit.text.trim();
};

const readPromqlField = ({ scalar, report }: MetricFields, key: string, use: PromqlUse): string => {
  const queryNode = scalar(key);
  if (queryNode === null) return '';
  const query = normalisePromql(queryNode.text, use);
  for (const { offset, message } of findPromqlProblems(query, use)) {
    const place = queryNode.at(offset);
    // If YAML escapes or line folding prevent an exact position in the file, the message gives the offset within the
    // query instead.
    const isPositionInexact =
      offset > 0 && place.line === queryNode.place.line && place.column === queryNode.place.column;
    report(place, isPositionInexact ? `${message} (character ${offset + 1} of the query)` : message);
  }
  return query.trim();
};

/** `failure-limit` resets at each step, so it can never be exceeded if no step has more measurements than that. */
export const warnOfUnreachableFailureLimit = (
  metrics: readonly ConfiguredMetric[],
  longestStepMs: Ms,
  warn: ReportWarning,
): void => {
  for (const metric of metrics) {
    if (metric.kind !== 'measured' || metric.store !== undefined || metric.dryRun) continue;
    const maxMeasurements = Math.floor(longestStepMs / metric.everyMs) + 1;
    if (metric.failureLimit < maxMeasurements) continue;
    warn(
      'failure-limit-unreachable',
      `Metric ${quoteUserValue(metric.name)} may never fail. \`failure-limit: ${metric.failureLimit}\` resets at each step, and a \`${formatDurationInput(longestStepMs)}\` step only has time for ${maxMeasurements === 1 ? 'one measurement' : `${maxMeasurements} measurements`}. Use \`failed-checks: ${metric.failureLimit + 1}\` instead, which holds the step while a measurement fails`,
    );
  }
};

/** The labels that Prometheus Operator, Thanos and Mimir use to identify a Prometheus replica. */
const DEFAULT_REPLICA_LABELS: CountedSpec['replicaLabels'] = ['prometheus_replica', 'replica'];

// The syntax of a Prometheus label name: https://prometheus.io/docs/concepts/data_model/#metric-names-and-labels
const PROMETHEUS_LABEL_NAME = /^[a-zA-Z_][a-zA-Z0-9_]*$/;
/** These labels cannot be replica labels, because deduplicating on them would merge unrelated series. */
const SERIES_IDENTITY_LABELS = ['__name__', 'namespace', 'pod', 'container', 'instance', 'le'];

/**
 * Reads `replica-labels` as a list of unique label names, which may be empty. Invalid names are reported and omitted.
 */
const readReplicaLabels = (tree: Tree, report: ReportError): readonly string[] => {
  const labels = new Set<string>();
  for (const { text, place } of splitOnCommasAndLines(tree)) {
    const error = findReplicaLabelProblem(text);
    if (error === null) labels.add(text);
    else report(place, error);
  }
  return [...labels];
};

const findReplicaLabelProblem = (label: string): string | null => {
  if (label === '') return 'A label is missing between two commas';
  if (!PROMETHEUS_LABEL_NAME.test(label)) return `Invalid label name ${quoteUserValue(label)}`;
  return SERIES_IDENTITY_LABELS.includes(label)
    ? `${quoteUserValue(label)} identifies series that must be counted separately. List only labels that differ between Prometheus replicas`
    : null;
};
