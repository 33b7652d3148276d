import { ok, problem, type Result } from '../../base/util/units.ts';
import { buildHeadersRow, convertAddress, convertSkipTls } from '../metrics/connection.ts';
import { convertPrometheusMetric } from '../metrics/prometheus.ts';
import {
  buildSkippedMetricRow,
  type MetricConversion,
  type MetricConversionContext,
  type ThresholdMetric,
  withFallbackMetricsPreset,
} from '../metrics/threshold-metric.ts';
import { convertVendorMetric, explainUnsupportedProvider } from '../metrics/vendors.ts';
import { SourceField } from '../read/field.ts';
import { applyFieldMappings, type FieldMappings, Row } from '../row.ts';
import { type ArgoMetric, collectAnalysisMetrics, readMetricSetting } from './analysis-templates.ts';
import {
  buildDelayedAnalysisWarnings,
  buildFailureLimitRows,
  buildMetricTimingConfig,
  doesAnalysisStartAfterFirstWeight,
} from './analysis-timing.ts';
import { type MetricCondition, parseArgoCondition, requiresEmptyResult } from './condition.ts';
import { convertArgoWebMetric } from './web-metric.ts';

// The metric fields are defined in argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/analysis_types.go.
const METRIC_FIELD_MAPPINGS: FieldMappings = [
  ['name', Row.converted, '`metrics`'],
  ['interval', Row.converted, '`every` for a `query`. Counters are read continuously.'],
  ['count', Row.changed, 'The metric is measured for the whole rollout, not a fixed number of times.'],
  [
    'initialDelay',
    Row.changed,
    "The metric is analysed from the canary's first requests. Set `ignore-first` if pods need to warm up.",
  ],
  [
    'consecutiveErrorLimit',
    Row.changed,
    'Provider errors hold the step, and trigger a rollback after `no-data-timeout` (default 5m).',
  ],
  [
    'inconclusiveLimit consecutiveSuccessLimit',
    Row.unsupported,
    'A measurement either passes or fails, and a step ends after its interval.',
  ],
];

/**
 * If both conditions are set, `successCondition` takes precedence, because Argo Rollouts continues automatically only
 * after a success.
 */
const getSuccessOrFailureConditionField = (metric: SourceField): SourceField =>
  metric.get(metric.text('successCondition') === '' ? 'failureCondition' : 'successCondition');

const mergeMetricConditions = ({ metric, substituteArguments }: ArgoMetric): Result<MetricCondition, string> => {
  const conditions: Result<MetricCondition, string>[] = [];
  for (const key of ['successCondition', 'failureCondition']) {
    if (metric.text(key) === '') continue;
    const text = substituteArguments(metric.get(key));
    conditions.push(text.ok ? parseArgoCondition(text.value, key === 'failureCondition') : text);
  }
  const [first] = conditions;
  if (first === undefined) return problem('it has no condition, so its value never failed an analysis');
  const second = conditions[1] ?? first;
  if (!first.ok) return first;
  if (!second.ok) return second;
  if (first.value.resultPath !== second.value.resultPath)
    return problem('its conditions refer to two different values');
  const allLimits = [first.value.limits, second.value.limits];
  const mins = allLimits.flatMap(({ min }) => min ?? []);
  const maxes = allLimits.flatMap(({ max }) => max ?? []);
  const limits = {
    ...(mins.length > 0 ? { min: Math.max(...mins) } : {}),
    ...(maxes.length > 0 ? { max: Math.min(...maxes) } : {}),
  };
  return ok({ ...first.value, limits });
};

const buildMetricConditionRows = (metric: SourceField, { handlesNoData }: MetricCondition): readonly Row[] => {
  const field = getSuccessOrFailureConditionField(metric);
  const rows: Row[] = [];
  if (handlesNoData) {
    rows.push(Row.changed(field, 'The threshold is kept. Missing data holds the step, unless `on-no-data` is set.'));
  } else {
    rows.push(Row.converted(field, 'The threshold.'));
  }
  if (field.key === 'successCondition') {
    const bothConditionsNote =
      'A value must meet both conditions. A value between them triggers a rollback instead of pausing as inconclusive.';
    rows.push(...applyFieldMappings(metric, [['failureCondition', Row.changed, bothConditionsNote]]));
  }
  return rows;
};

/**
 * The Argo Rollouts controller writes an empty `sigv4: {}` even if it is not configured, so an empty object counts as
 * unset.
 */
const hasChildFields = (field: SourceField): boolean => field.children().length > 0;

const convertArgoPrometheusProvider = (provider: SourceField, argoMetric: ArgoMetric): readonly Row[] => {
  const address = readMetricSetting(argoMetric, 'provider', 'prometheus', 'address');
  const rows = [convertAddress(provider.get('address'), address)];
  const authentication = provider.get('authentication');
  for (const field of [provider.get('headers'), authentication.get('basicAuth')]) {
    if (hasChildFields(field)) rows.push(buildHeadersRow(field));
  }
  const oauth2 = authentication.get('oauth2');
  if (hasChildFields(oauth2)) {
    rows.push(Row.manual(oauth2, 'Fetch the token in an earlier step, and pass it in `prometheus-headers`.'));
  }
  const sigv4 = authentication.get('sigv4');
  if (hasChildFields(sigv4)) {
    const text =
      'Converted to `prometheus-login: aws`. Authenticate to AWS in an earlier step, or add `role=ARN` for a role that trusts the repository.';
    rows.push({ ...Row.manual(sigv4, text), addedInputs: { 'prometheus-login': 'aws' } });
  }
  rows.push(
    ...applyFieldMappings(provider, [
      ['timeout', Row.unsupported, 'The request timeout is not configurable.'],
      ['rangeQuery', Row.changed, 'The action polls instant queries instead of running a range query.'],
    ]),
    ...convertSkipTls(provider.get('insecure')),
  );
  return rows;
};

const VENDOR_FIELD_MAPPINGS: FieldMappings = [
  ['query queries formula apiVersion address profile secretRef', Row.converted, '`store`'],
  ['interval aggregator', Row.changed, 'There is one measurement per minute.'],
  ['timeout requestTimeout', Row.unsupported, 'The request timeout is not configurable.'],
];

/**
 * A Datadog metric may have named queries and a formula that combines them. The queries are substituted into the
 * formula.
 */
const resolveProviderQuery = (provider: SourceField): SourceField => {
  const queries = provider.get('queries');
  const [first] = queries.children();
  if (first === undefined) return provider.get('query');
  const query = (provider.text('formula') || first.key).replace(/\w+/g, (name) => queries.text(name) || name);
  return new SourceField(queries.source, queries.path, query);
};

const convertMetricByProvider = (
  argoMetric: ArgoMetric,
  provider: SourceField,
  conversionContext: MetricConversionContext,
): MetricConversion => {
  const { metric, substituteArguments, isDryRun } = argoMetric;
  const type = provider.key;
  const conditionField = getSuccessOrFailureConditionField(metric);
  const countsSeries =
    type === 'prometheus' && requiresEmptyResult(conditionField.text(), conditionField.key === 'failureCondition');
  const condition = countsSeries ? parseArgoCondition('result <= 0', false) : mergeMetricConditions(argoMetric);
  if (type === 'web') return convertArgoWebMetric(argoMetric, condition, conversionContext);
  const unsupportedReason = type === 'prometheus' ? null : explainUnsupportedProvider(type);
  if (unsupportedReason !== null) return problem(unsupportedReason);
  if (!condition.ok) return condition;
  const queryField = resolveProviderQuery(provider);
  const query = substituteArguments(queryField);
  if (!query.ok) return query;

  const thresholdMetric: ThresholdMetric = {
    ...condition.value,
    name: metric.text('name'),
    queryField,
    query: countsSeries ? `count(${query.value}\n) or vector(0)` : query.value,
    timingConfig: buildMetricTimingConfig(argoMetric),
    isDryRun,
    appliesAfterFirstWeight: doesAnalysisStartAfterFirstWeight(argoMetric.analysis),
  };
  const conditionRows = buildMetricConditionRows(metric, condition.value);
  if (type === 'prometheus') {
    const conversion = convertPrometheusMetric(thresholdMetric, conversionContext);
    return conversion.ok ? ok([...conversion.value, ...conditionRows]) : conversion;
  }
  const address = readMetricSetting(argoMetric, 'provider', type, 'address');
  const sourceProvider = { type, field: provider, address, hasCredentials: false };
  const conversion = convertVendorMetric(thresholdMetric, sourceProvider, conversionContext);
  if (!conversion.ok) return conversion;
  return ok([...conversion.value, ...applyFieldMappings(provider, VENDOR_FIELD_MAPPINGS), ...conditionRows]);
};

const convertArgoMetric = (argoMetric: ArgoMetric, conversionContext: MetricConversionContext): readonly Row[] => {
  const { metric } = argoMetric;
  const name = metric.text('name');
  const provider = metric.children('provider').find((field) => field.isSet());
  if (provider === undefined) return [buildSkippedMetricRow(metric, name, 'it has no `provider`')];

  const rows: Row[] = [];
  const conversion = convertMetricByProvider(argoMetric, provider, conversionContext);
  if (conversion.ok) {
    rows.push(
      ...conversion.value,
      ...applyFieldMappings(metric, METRIC_FIELD_MAPPINGS),
      ...buildFailureLimitRows(argoMetric),
    );
  } else {
    rows.push(buildSkippedMetricRow(metric, name, conversion.problem));
  }
  if (provider.key === 'prometheus') rows.push(...convertArgoPrometheusProvider(provider, argoMetric));
  return rows;
};

/**
 * Converts all analyses of an Argo Rollout. If it has analyses but none of their metrics can be converted, `preset:
 * auto` is added instead. That includes analyses in `experiments`, which are never converted.
 */
export const convertArgoAnalyses = (
  analyses: readonly SourceField[],
  experiments: readonly SourceField[],
  conversionContext: MetricConversionContext,
): readonly Row[] => {
  const rows: Row[] = [];
  for (const analysis of analyses) {
    const collected = collectAnalysisMetrics(analysis, conversionContext.migrationContext);
    const metricRows = collected.metrics.flatMap((argoMetric) => convertArgoMetric(argoMetric, conversionContext));
    rows.push(...collected.rows, ...metricRows);
    const hasLimits = metricRows.some(({ addedConfig = {} }) => 'metrics' in addedConfig);
    if (hasLimits) rows.push(...buildDelayedAnalysisWarnings(analysis));
  }
  const [first] = [...analyses, ...experiments];
  return first === undefined ? rows : withFallbackMetricsPreset(first, rows);
};
