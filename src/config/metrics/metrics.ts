// Parses the entries of the `metrics` input.

import { LOGS_PRESET } from '../../base/model/logs.ts';
import type { ConfiguredMetric } from '../../base/model/metric-spec.ts';
import { DEFAULT_REPLICA_LABELS } from '../../base/model/metric-spec.ts';
import { PODS_METRIC_NAME } from '../../base/model/pod-health.ts';
import { SIGNALS } from '../../base/model/signals.ts';
import { getOwnValue } from '../../base/util/shape.ts';
import {
  attachMetricEndpoint,
  copyExternalKeyToQuery,
  isEndpointMetric,
  readEndpointQuery,
  readMetricEndpoint,
} from '../endpoints/metric.ts';
import { readLatencyBoundUnit } from '../hints/numbers.ts';
import { METRIC_KEYS } from '../inputs/config-file-shape.ts';
import { reportUnknownKeys } from '../reader/entry-keys.ts';
import type { ConfigReporter, ReportError, ReportWarning } from '../text/reporter.ts';
import { findMapEntry, type MapTree, type SourcePosition, splitOnCommasAndLines, type Tree } from '../text/tree.ts';
import { appendKeyPath, quoteUserValue, suggestClosestName } from '../text/words.ts';
import { readVendorQuery, toVendorMetric, usesVendorQueryLanguage } from '../vendors/queries.ts';
import type { ParsedVendorConfig } from '../vendors/vendor.ts';
import { isLogsPreset, reportInvalidLogsPresetKeys } from './logs-preset.ts';
import { createMetricFields, type MetricFields, readMetricKind } from './metric-fields.ts';
import { isPodsPreset, reportInvalidPodsPresetKeys } from './pods-preset.ts';
import { applyQuerySanityChecks } from './query-checks.ts';
import { findPromqlProblems, type PromqlUse } from './syntax.ts';
import { buildThresholdConversions, reportAmbiguousUnit, warnOfSuspectUnits } from './threshold-units.ts';
import { readErrorRateLimits, readQueryThresholds, reportMissingLatencyBound } from './thresholds.ts';

/** Maps alternative names of routers, frameworks and instrumentation to the preset that covers them. */
const PRESET_ALIASES: Readonly<Record<string, string>> = {
  'ingress-nginx': 'nginx',
  'spring-boot': 'http',
  micrometer: 'http',
  grpc: 'http',
  rails: 'frameworks',
  django: 'frameworks',
  flask: 'frameworks',
  starlette: 'frameworks',
};

const resolvePresetAlias = (text: string): string => getOwnValue(PRESET_ALIASES, text.trim()) ?? text.trim();

const MAX_METRIC_NAME_LENGTH = 80;
const MAX_UNIT_LENGTH = 16;
const AUTO_PRESET = 'auto';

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
  const positionsByName = new Map<string, SourcePosition>();
  for (const item of tree.items) {
    if (item.kind !== 'map') continue;
    const metric = readMetric(
      item,
      {
        positionsByName,
        presets,
        provider: usesVendorQueryLanguage(item) && !isEndpointMetric(item) ? provider : null,
      },
      reporter,
    );
    if (metric !== null) metrics.push(metric);
  }
  return metrics.length === tree.items.length ? metrics : null;
};

interface MetricListContext {
  /** The metric names read so far, with their positions, to detect duplicates. */
  readonly positionsByName: Map<string, SourcePosition>;
  readonly presets: readonly string[];
  readonly provider: ParsedVendorConfig | null;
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
  reportUnknownKeys(tree, METRIC_KEYS, report);
  const kind = readMetricKind(copyExternalKeyToQuery(tree), report);
  const endpoint = readMetricEndpoint(fields);
  const name = readMetricName(fields, context.positionsByName);
  if (kind === null) return null;

  const commonFields = { name: name ?? '', ...readCommonMetricFields(fields, reporter) };
  const metric = buildMetricSpec(kind, commonFields, { ...fields, provider: context.provider?.kind });
  if (metric.kind === 'preset') reportUnknownPreset(fields, context.presets);
  if (isPodsPreset(metric)) reportInvalidPodsPresetKeys(fields);
  if (isLogsPreset(metric)) reportInvalidLogsPresetKeys(fields);
  if (!isValid || name === null) return null;

  const warn: ReportWarning = (rule, text) => reporter.warn(rule, `Metric ${quoteUserValue(name)}: ${text}`);

  if (metric.kind !== 'preset') warnOfSuspectUnits(fields, warn);
  if (endpoint !== null) return attachMetricEndpoint(metric, endpoint, fields, reporter);
  if (context.provider !== null) return toVendorMetric(metric, context.provider, reporter.warn);
  return applyQuerySanityChecks(metric, fields, reporter);
};

type CommonMetricFields = Pick<ConfiguredMetric, 'name' | 'onNoData' | 'dryRun' | 'replicaLabels'>;

const readCommonMetricFields = (
  { tree, readScalar, report }: MetricFields,
  { hasTypeError }: ConfigReporter,
): Omit<CommonMetricFields, 'name'> => {
  const labels = findMapEntry(tree, 'replica-labels')?.value;
  const noData = readScalar('on-no-data')?.text;
  const hasValidLabels = labels !== undefined && !hasTypeError(labels.place.path);
  return {
    onNoData: noData === 'fail' || noData === 'ignore' ? noData : 'wait',
    dryRun: readScalar('dry-run')?.value === true,
    replicaLabels: hasValidLabels ? readReplicaLabels(labels, report) : DEFAULT_REPLICA_LABELS,
  };
};

/** Builds the spec for a metric of the given kind. The result is only usable if no error was reported. */
const buildMetricSpec = (
  kind: ConfiguredMetric['kind'],
  commonFields: CommonMetricFields,
  fields: MetricFields,
): ConfiguredMetric => {
  const readQueryField = (key: string, use: PromqlUse): string => {
    if (isEndpointMetric(fields.tree)) return readEndpointQuery(fields, key);
    return fields.provider === undefined
      ? readPromqlField(fields, key, use)
      : readVendorQuery(fields, key, fields.provider);
  };
  const disabledChecks = SIGNALS.filter((signal) => fields.readScalar(signal)?.value === false);
  const common = { ...commonFields, ...(disabledChecks.length > 0 && { disabledChecks }) };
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
      const bound = fields.readNumber('bound');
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
      const preset = resolvePresetAlias(fields.readScalar('preset')?.text ?? '');
      return {
        kind,
        ...common,
        preset,
        bound: fields.readNumber('bound'),
        ...readLatencyBoundUnit(fields.tree),
        ...readErrorRateLimits(fields),
      };
    }
  }
};

/**
 * Reads a metric's unique name. Every metric must set `name`, except that a metric with `preset` is named after its
 * preset by default.
 */
const readMetricName = (
  { tree, readScalar, report }: MetricFields,
  names: Map<string, SourcePosition>,
): string | null => {
  const nameNode = readScalar('name');
  if (nameNode === null && findMapEntry(tree, 'name') !== null) return null;
  const source = nameNode ?? readScalar('preset');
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

const reportUnknownPreset = ({ readScalar, report }: MetricFields, presets: readonly string[]): void => {
  const presetNode = readScalar('preset');
  const name = presetNode?.text.trim() ?? '';
  const validPresets = [AUTO_PRESET, ...presets, PODS_METRIC_NAME, LOGS_PRESET];
  if (presetNode === null || validPresets.includes(resolvePresetAlias(name))) return;
  const error = name === '' ? '`preset` is empty' : `Unknown preset ${quoteUserValue(name)}`;
  const hint = suggestClosestName(name, validPresets);
  report(presetNode.place, `${error}${hint}${hint.endsWith('?') ? '' : '. Use `auto` to detect the preset'}`);
};

const readMetricUnit = ({ readScalar, report }: MetricFields): string | null => {
  const unit = readScalar('unit');
  if (unit !== null && (unit.text.length > MAX_UNIT_LENGTH || /\p{Cc}/u.test(unit.text)))
    report(unit.place, `The unit must be one line of at most ${MAX_UNIT_LENGTH} characters`);
  return unit === null || unit.text.trim() === '' ? null : unit.text.trim();
};

const readPromqlField = ({ readScalar, report }: MetricFields, key: string, use: PromqlUse): string => {
  const queryNode = readScalar(key);
  if (queryNode === null) return '';
  const query = queryNode.text;
  for (const { offset, message } of findPromqlProblems(query, use)) {
    const place = queryNode.locateOffset(offset);
    // If YAML escapes or line folding prevent an exact position in the file, the message gives the offset within the
    // query instead.
    const isPositionInexact =
      offset > 0 && place.line === queryNode.place.line && place.column === queryNode.place.column;
    report(place, isPositionInexact ? `${message} (character ${offset + 1} of the query)` : message);
  }
  return query.trim();
};

// The syntax of a Prometheus label name: https://prometheus.io/docs/concepts/data_model/#metric-names-and-labels
const PROMETHEUS_LABEL_NAME = /^[a-zA-Z_][a-zA-Z0-9_]*$/;
/**
 * These labels identify a series, so `replica-labels` must not list them. Deduplication ignores replica labels, and
 * would then merge unrelated series.
 */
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
