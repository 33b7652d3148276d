import { ok, problem, type Result } from '../../base/util/units.ts';
import { formatDurationInput } from '../../config/text/durations.ts';
import { buildHeadersRow, convertAddress, convertSkipTls } from '../metrics/connection.ts';
import { convertPrometheusMetric } from '../metrics/prometheus.ts';
import {
  buildSkippedMetricRow,
  COMPARED_WITH_STABLE_NOTE,
  formatPercentSetting,
  type MetricConversion,
  type MetricConversionContext,
  type ThresholdMetric,
  type ThresholdRange,
  validateConvertedMetric,
  withFallbackMetricsPreset,
} from '../metrics/threshold-metric.ts';
import { substituteTemplateVariables } from '../metrics/variables.ts';
import { convertVendorMetric } from '../metrics/vendors.ts';
import { getOwnProperty, getSpecField, type SourceField } from '../read/field.ts';
import { findReferencedSource, METRIC_TEMPLATE_KIND } from '../read/sources.ts';
import { buildMissingReferenceRow } from '../release.ts';
import { applyFieldMappings, type ConfigValues, Row } from '../row.ts';
import { ONE_MINUTE_MS } from '../steps.ts';
import { getApexServiceName, resolveFlaggerMetricsServer } from './provider.ts';
import { readFlaggerIntervalMs } from './steps.ts';

// Converts a Canary's metrics. Flagger's evaluation of them is in flagger 1.44.0, pkg/controller/scheduler_metrics.go.

export interface FlaggerAnalysisContext extends MetricConversionContext {
  readonly spec: SourceField;
  readonly analysis: SourceField;
  readonly provider: string;
}

const SUCCESS_RATE_METRIC = 'request-success-rate';
const DURATION_METRIC = 'request-duration';

const PRESETS_BY_PROVIDER: Readonly<Record<string, string>> = {
  istio: 'istio',
  linkerd: 'linkerd',
  contour: 'contour',
  traefik: 'traefik',
  nginx: 'nginx',
  kubernetes: 'http',
  gatewayapi: 'http',
};

/**
 * The latency histogram for each metrics preset. Flagger computes its 99th percentile from these series
 * (pkg/metrics/observers), so they exist wherever Flagger's built-in latency metric works.
 */
const HISTOGRAMS_BY_PRESET: Readonly<Record<string, string>> = {
  istio:
    'istio_request_duration_milliseconds_bucket{reporter="destination", destination_workload_namespace="{{namespace}}", destination_workload="{{deployment}}"}',
  linkerd: 'response_latency_ms_bucket{direction="inbound", namespace="{{namespace}}", deployment="{{deployment}}"}',
  contour: 'envoy_cluster_upstream_rq_time_bucket{envoy_cluster_name=~"{{namespace}}_{{service}}_[^_]+"}',
  traefik: 'traefik_service_request_duration_seconds_bucket{service=~"{{namespace}}-{{service}}-[^-]+@kubernetescrd"}',
  http: 'http_request_duration_seconds_bucket{kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}"}',
};

const isFlaggerBuiltInMetric = (metric: SourceField, ...names: readonly string[]): boolean =>
  names.includes(metric.text('name')) && !metric.isSet('templateRef') && metric.text('query') === '';

/** Flagger's older `threshold` field is a minimum for the success rate, and a maximum for all other metrics. */
const readMetricThresholds = (metric: SourceField): ThresholdRange => {
  const range = metric.get('thresholdRange');
  if (range.isSet()) {
    const min = range.number('min');
    const max = range.number('max');
    return { ...(min === null ? {} : { min }), ...(max === null ? {} : { max }) };
  }
  const threshold = metric.isSet('threshold') ? metric.number('threshold') : 0;
  if (threshold === null) return {};
  return isFlaggerBuiltInMetric(metric, SUCCESS_RATE_METRIC) ? { min: threshold } : { max: threshold };
};

const listThresholdFields = (metric: SourceField): readonly SourceField[] =>
  [metric.get('threshold'), metric.get('thresholdRange', 'min'), metric.get('thresholdRange', 'max')].filter(
    (field) => field.number() !== null,
  );

const convertCommonMetricFields = (
  metric: SourceField,
  convertThreshold: (field: SourceField) => Row = (field) => Row.converted(field, 'The threshold.'),
): readonly Row[] => [
  ...listThresholdFields(metric).map(convertThreshold),
  ...applyFieldMappings(metric, [
    [
      'name templateRef.name templateRef.namespace templateRef.kind templateRef.apiVersion templateVariables',
      Row.converted,
      '`metrics`',
    ],
    [
      'interval',
      Row.changed,
      'Rates and ratios cover the time since the weight was set. Functions such as `increase` keep their range.',
    ],
  ]),
];

const buildMetricTimingConfig = ({ analysis }: FlaggerAnalysisContext): ConfigValues => ({
  every: formatDurationInput(readFlaggerIntervalMs(analysis)),
  'failed-checks': analysis.number('threshold') || 1,
});

const convertRequestDurationMetric = (
  metric: SourceField,
  preset: string,
  context: FlaggerAnalysisContext,
): readonly Row[] => {
  const histogram = getOwnProperty(HISTOGRAMS_BY_PRESET, preset);
  const limits = readMetricThresholds(metric);
  if (histogram === undefined || Object.keys(limits).length === 0)
    return convertCommonMetricFields(metric, (field) =>
      Row.unsupported(
        field,
        `The preset compares latency with stable instead of a fixed threshold. To count slower requests as failures in that comparison, set \`bound\` on the preset to a bucket boundary, such as \`500ms\`.${preset === 'nginx' ? '' : ' To keep the threshold, add a `query` with `max`.'}`,
      ),
    );
  const query = `histogram_quantile(0.99, sum by (le) (rate(${histogram}[{{window}}])))${histogram.includes('_seconds') ? ' * 1000' : ''}`;
  const metrics = [
    { name: DURATION_METRIC, language: 'promql', query, ...limits, unit: 'ms', ...buildMetricTimingConfig(context) },
  ];
  return [Row.converted(metric.get('name'), '`metrics`', { metrics }), ...convertCommonMetricFields(metric)];
};

/** One preset replaces both of Flagger's built-in metrics, `request-success-rate` and `request-duration`. */
const convertBuiltInMetrics = (metrics: readonly SourceField[], context: FlaggerAnalysisContext): readonly Row[] => {
  const preset = getOwnProperty(PRESETS_BY_PROVIDER, context.provider) ?? 'auto';
  const successMetrics = metrics.filter((metric) => isFlaggerBuiltInMetric(metric, SUCCESS_RATE_METRIC));
  const minSuccessRate = Math.max(0, ...successMetrics.map((metric) => readMetricThresholds(metric).min ?? 0));
  const hasCeiling = minSuccessRate > 0 && minSuccessRate < 100;
  const config = {
    metrics: [{ preset, ...(hasCeiling ? { ceiling: formatPercentSetting(100 - minSuccessRate) } : {}) }],
  };
  const convertThreshold = (field: SourceField): Row => {
    if (hasCeiling && field.number() === minSuccessRate) return Row.changed(field, COMPARED_WITH_STABLE_NOTE);
    return Row.unsupported(
      field,
      "This threshold cannot be converted to a `ceiling`. The canary's error rate is compared with stable's.",
    );
  };
  const rows: Row[] = [];
  for (const metric of metrics) {
    rows.push(Row.converted(metric.get('name'), '`metrics`', config));
    if (successMetrics.includes(metric)) rows.push(...convertCommonMetricFields(metric, convertThreshold));
    else rows.push(...convertRequestDurationMetric(metric, preset, context));
  }
  return rows;
};

/**
 * Substitutes Flagger's template variables into the query. They are defined by `TemplateFunctions` in
 * pkg/apis/flagger/v1beta1/metric.go.
 */
const buildThresholdMetric = (
  metric: SourceField,
  queryField: SourceField,
  context: FlaggerAnalysisContext,
): Result<ThresholdMetric, string> => {
  const { spec, names } = context;
  const values: Readonly<Record<string, string>> = {
    name: spec.source.name,
    namespace: '{{namespace}}',
    target: names.deployment,
    service: getApexServiceName(spec),
    ingress: spec.text('ingressRef', 'name') || names.deployment,
    route: spec.text('routeRef', 'name') || names.deployment,
    interval: '{{window}}',
  };
  const query = substituteTemplateVariables(queryField.text(), (name) => {
    const templateVariable = metric.get('templateVariables', name.replace(/^variables\./, ''));
    return getOwnProperty(values, name) ?? (templateVariable.isSet() ? templateVariable.text() : null);
  });
  if (!query.ok) return query;
  return ok({
    name: metric.text('name'),
    queryField,
    query: query.value,
    limits: readMetricThresholds(metric),
    timingConfig: buildMetricTimingConfig(context),
    isDryRun: false,
    queryWindow: formatDurationInput(metric.duration('interval') ?? ONE_MINUTE_MS),
  });
};

const convertFlaggerPrometheusProvider = (provider: SourceField): readonly Row[] => [
  convertAddress(provider.get('address')),
  ...[provider.get('secretRef'), provider.get('headers')].filter((field) => field.isSet()).map(buildHeadersRow),
  ...applyFieldMappings(provider, [['type', Row.converted, '`prometheus`']]),
  ...convertSkipTls(provider.get('insecureSkipVerify')),
];

const isPrometheusProvider = (provider: SourceField): boolean => ['', 'prometheus'].includes(provider.text('type'));

/**
 * Converts a custom Flagger metric for its metrics provider. `holder` is the field that contains the query: either the
 * MetricTemplate's `spec` or the metric itself.
 */
const convertMetricByProvider = (
  metric: SourceField,
  holder: SourceField,
  context: FlaggerAnalysisContext,
): MetricConversion => {
  if (holder.text('query') === '') return problem('it has no query and is not a Flagger built-in');
  const thresholdMetric = buildThresholdMetric(metric, holder.get('query'), context);
  if (!thresholdMetric.ok) return thresholdMetric;
  const provider = holder.get('provider');
  if (isPrometheusProvider(provider)) return convertPrometheusMetric(thresholdMetric.value, context);
  const sourceProvider = {
    type: provider.text('type'),
    field: provider,
    address: provider.text('address'),
    hasCredentials: provider.isSet('secretRef'),
  };
  const conversion =
    sourceProvider.type === 'externalmetrics'
      ? convertExternalMetric(thresholdMetric.value, context)
      : convertVendorMetric(thresholdMetric.value, sourceProvider, context);
  if (!conversion.ok) return conversion;
  return ok([
    ...conversion.value,
    ...applyFieldMappings(provider, [['type address secretRef', Row.converted, 'The metrics provider.']]),
  ]);
};

const convertCustomMetric = (metric: SourceField, context: FlaggerAnalysisContext): readonly Row[] => {
  const reference = metric.get('templateRef');
  const name = reference.text('name');
  const template = findReferencedSource(
    context.migrationContext.sources,
    metric.source,
    METRIC_TEMPLATE_KIND,
    name,
    reference.text('namespace') || undefined,
  );
  if (reference.isSet() && template === null)
    return [buildMissingReferenceRow(metric, METRIC_TEMPLATE_KIND.kind, name)];
  const holder = template === null ? metric : getSpecField(template);
  const provider = holder.get('provider');
  const providerRows =
    template !== null && isPrometheusProvider(provider) ? convertFlaggerPrometheusProvider(provider) : [];
  const conversion = convertMetricByProvider(metric, holder, context);
  if (conversion.ok) return [...conversion.value, ...convertCommonMetricFields(metric), ...providerRows];
  return [
    ...[metric, holder].map((field) => buildSkippedMetricRow(field, metric.text('name'), conversion.problem)),
    ...providerRows,
  ];
};

export const convertFlaggerMetrics = (context: FlaggerAnalysisContext): readonly Row[] => {
  const { spec, analysis, migrationContext } = context;
  const metrics = analysis.items('metrics');
  const builtInMetrics = metrics.filter((metric) =>
    isFlaggerBuiltInMetric(metric, SUCCESS_RATE_METRIC, DURATION_METRIC),
  );
  const customRows = metrics
    .filter((metric) => !builtInMetrics.includes(metric))
    .flatMap((metric) => convertCustomMetric(metric, context));
  const server = resolveFlaggerMetricsServer(spec, migrationContext.sources);
  const rows = [...convertBuiltInMetrics(builtInMetrics, context), ...customRows];
  // A metric without a MetricTemplate queries Flagger's metrics server. If the server's address is unknown, the
  // address from a MetricTemplate is used.
  const usesMetricsServer = metrics.some((metric) => !metric.isSet('templateRef'));
  const hasTemplateAddress = customRows.some(
    ({ addedConfig, addedInputs }) => 'prometheus' in { ...addedConfig, ...addedInputs },
  );
  if (usesMetricsServer && (server !== '' || !hasTemplateAddress)) {
    rows.push(convertAddress(spec.get('metricsServer'), server));
  } else {
    rows.push(...applyFieldMappings(spec, [['metricsServer', Row.converted, 'No metric uses it.']]));
  }
  const thresholdNote =
    'Converted to `failed-checks`, counted separately for each `query`. Error rate and latency metrics and `checks` do not need it, and roll back as soon as there is enough evidence.';
  rows.push(...applyFieldMappings(analysis, [['threshold', Row.changed, thresholdNote]]));
  return metrics.length === 0 ? rows : withFallbackMetricsPreset(analysis.get('metrics'), rows, server);
};

/**
 * An external metric's query has the form `NAMESPACE/NAME?labelSelector=…`. Source: flagger 1.44.0,
 * pkg/metrics/providers/externalmetrics.go.
 */
const EXTERNAL_QUERY_PATTERN = /^(?:[^/?]*\/)?([^/?]+)(?:\?(.*))?$/;

const convertExternalMetric = (
  { name, queryField, query, limits, timingConfig }: ThresholdMetric,
  conversionContext: MetricConversionContext,
): MetricConversion => {
  const [, external, search] = EXTERNAL_QUERY_PATTERN.exec(query) ?? [];
  if (external === undefined) return problem('its query is not in the form `NAMESPACE/NAME?labelSelector=…`');
  const { deployment, services } = conversionContext.names;
  const labels = (new URLSearchParams(search).get('labelSelector') ?? '').replace(/(?<==)[\w.-]+/g, (value) => {
    if (value === deployment) return '{{deployment}}';
    return services.includes(value) ? '{{service}}' : value;
  });
  const metrics = [{ name, external, ...(labels === '' ? {} : { labels }), ...limits, ...timingConfig }];
  const text =
    "Converted to `external`, read from the API server in the release's namespace. Check that `labels` distinguishes canary from stable.";
  return validateConvertedMetric([Row.changed(queryField, text, { metrics })], conversionContext);
};
