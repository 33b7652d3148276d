import { formatDuration } from '../../config/text/durations.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { MINUTE } from '../course.ts';
import {
  type AnalysisInput,
  accepted,
  addressRow,
  headersRow,
  type Limited,
  type Limits,
  leftOut,
  ON_EVIDENCE,
  percentText,
  prometheusMetric,
  type Translated,
  UNVERIFIED,
  withFallbackPreset,
} from '../metrics/prometheus.ts';
import { filled } from '../metrics/variables.ts';
import { vendorMetric } from '../metrics/vendors.ts';
import {
  at,
  durationAt,
  entryIn,
  type Field,
  isGiven,
  isOn,
  itemsOf,
  numberAt,
  specOf,
  textAt,
} from '../read/field.ts';
import { METRIC_TEMPLATE, named } from '../read/sources.ts';
import { notRead } from '../release.ts';
import { byHand, carried, changed, fatesIn, type Keys, lost, type Row } from '../row.ts';
import { apexOf, metricsServerOf } from './provider.ts';
import { intervalOf } from './steps.ts';

// Converts a Canary's metrics. Flagger's evaluation of them is in flagger 1.44.0, pkg/controller/scheduler_metrics.go.

export interface Analysed extends AnalysisInput {
  readonly spec: Field;
  readonly analysis: Field;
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
 * The latency histogram for each preset. Flagger computes its 99th percentile from these series
 * (pkg/metrics/observers), so they are known to exist.
 */
const HISTOGRAMS_BY_PRESET: Readonly<Record<string, string>> = {
  istio:
    'istio_request_duration_milliseconds_bucket{reporter="destination", destination_workload_namespace="{{namespace}}", destination_workload="{{deployment}}"}',
  linkerd: 'response_latency_ms_bucket{direction="inbound", namespace="{{namespace}}", deployment="{{deployment}}"}',
  contour: 'envoy_cluster_upstream_rq_time_bucket{envoy_cluster_name=~"{{namespace}}_{{service}}_[^_]+"}',
  traefik: 'traefik_service_request_duration_seconds_bucket{service=~"{{namespace}}-{{service}}-[^-]+@kubernetescrd"}',
  http: 'http_request_duration_seconds_bucket{kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}"}',
};

const isFlaggerBuiltInMetric = (metric: Field, ...names: readonly string[]): boolean =>
  names.includes(textAt(metric, 'name')) && !isGiven(at(metric, 'templateRef')) && textAt(metric, 'query') === '';

/** Flagger's older `threshold` field is a minimum for the success rate, and a maximum for all other metrics. */
const readMetricThresholds = (metric: Field): Limits => {
  const range = at(metric, 'thresholdRange');
  const legacyThreshold = isGiven(at(metric, 'threshold')) ? numberAt(metric, 'threshold') : 0;
  const [min, max] = isGiven(range)
    ? [numberAt(range, 'min'), numberAt(range, 'max')]
    : isFlaggerBuiltInMetric(metric, SUCCESS_RATE_METRIC)
      ? [legacyThreshold, null]
      : [null, legacyThreshold];
  return { ...(min === null ? {} : { min }), ...(max === null ? {} : { max }) };
};

const listThresholdFields = (metric: Field): readonly Field[] =>
  [at(metric, 'threshold'), at(metric, 'thresholdRange', 'min'), at(metric, 'thresholdRange', 'max')].filter(
    (field) => numberAt(field) !== null,
  );

const convertCommonMetricFields = (
  metric: Field,
  convertThreshold: (field: Field) => Row = (field) => carried(field, 'The threshold.'),
): readonly Row[] => [
  ...listThresholdFields(metric).map(convertThreshold),
  ...fatesIn(metric, [
    [
      'name templateRef.name templateRef.namespace templateRef.kind templateRef.apiVersion templateVariables',
      carried,
      '`metrics`',
    ],
    [
      'interval',
      changed,
      'Rates and ratios cover the time since the weight was set. Functions such as `increase` keep their range.',
    ],
  ]),
];

const buildMetricTimingConfig = ({ analysis }: Analysed): Keys => ({
  every: formatDuration(intervalOf(analysis)),
  'failed-checks': numberAt(analysis, 'threshold') || 1,
});

const convertRequestDurationMetric = (metric: Field, preset: string, context: Analysed): readonly Row[] => {
  const [histogram, limits] = [entryIn(HISTOGRAMS_BY_PRESET, preset), readMetricThresholds(metric)];
  if (histogram === undefined || Object.keys(limits).length === 0)
    return convertCommonMetricFields(metric, (field) =>
      lost(
        field,
        'The preset compares latency with stable instead of a fixed threshold. To keep the threshold, add a `query` with `max`.',
      ),
    );
  const query = `histogram_quantile(0.99, sum by (le) (rate(${histogram}[{{window}}])))${histogram.includes('_seconds') ? ' * 1000' : ''}`;
  const metrics = [
    { name: DURATION_METRIC, language: 'promql', query, ...limits, unit: 'ms', ...buildMetricTimingConfig(context) },
  ];
  return [carried(at(metric, 'name'), '`metrics`', { metrics }), ...convertCommonMetricFields(metric)];
};

/** One preset replaces both of Flagger's built-in metrics, `request-success-rate` and `request-duration`. */
const convertBuiltInMetrics = (metrics: readonly Field[], context: Analysed): readonly Row[] => {
  const preset = entryIn(PRESETS_BY_PROVIDER, context.provider) ?? 'auto';
  const successMetrics = metrics.filter((metric) => isFlaggerBuiltInMetric(metric, SUCCESS_RATE_METRIC));
  const minSuccessRate = Math.max(0, ...successMetrics.map((metric) => readMetricThresholds(metric).min ?? 0));
  const hasCeiling = minSuccessRate > 0 && minSuccessRate < 100;
  const config = { metrics: [{ preset, ...(hasCeiling ? { ceiling: percentText(100 - minSuccessRate) } : {}) }] };
  const convertThreshold = (field: Field): Row =>
    hasCeiling && numberAt(field) === minSuccessRate
      ? changed(field, ON_EVIDENCE)
      : lost(
          field,
          "This threshold cannot be converted to a `ceiling`. The canary's error rate is compared with stable's.",
        );
  return metrics.flatMap((metric) => [
    carried(at(metric, 'name'), '`metrics`', config),
    ...(successMetrics.includes(metric)
      ? convertCommonMetricFields(metric, convertThreshold)
      : convertRequestDurationMetric(metric, preset, context)),
  ]);
};

/**
 * Substitutes Flagger's template variables into the query. They are defined by `TemplateFunctions` in
 * pkg/apis/flagger/v1beta1/metric.go.
 */
const buildThresholdMetric = (metric: Field, field: Field, context: Analysed): Result<Limited, string> => {
  const { spec, names } = context;
  const values: Readonly<Record<string, string>> = {
    name: spec.source.name,
    namespace: '{{namespace}}',
    target: names.deployment,
    service: apexOf(spec),
    ingress: textAt(spec, 'ingressRef', 'name') || names.deployment,
    route: textAt(spec, 'routeRef', 'name') || names.deployment,
    interval: '{{window}}',
  };
  const query = filled(textAt(field), (name) => {
    const templateVariable = at(metric, 'templateVariables', name.replace(/^variables\./, ''));
    return entryIn(values, name) ?? (isGiven(templateVariable) ? textAt(templateVariable) : null);
  });
  if (!query.ok) return query;
  return ok({
    name: textAt(metric, 'name'),
    field,
    query: query.value,
    limits: readMetricThresholds(metric),
    pace: buildMetricTimingConfig(context),
    isDry: false,
    range: formatDuration(durationAt(metric, 'interval') ?? MINUTE),
  });
};

const convertFlaggerPrometheusProvider = (provider: Field): readonly Row[] => [
  addressRow(at(provider, 'address')),
  ...[at(provider, 'secretRef'), at(provider, 'headers')].filter(isGiven).map(headersRow),
  ...fatesIn(provider, [
    ['type', carried, '`prometheus`'],
    isOn(provider, 'insecureSkipVerify')
      ? ['insecureSkipVerify', byHand, UNVERIFIED]
      : ['insecureSkipVerify', carried, 'Disabled.'],
  ]),
];

const isPrometheusProvider = (provider: Field): boolean => ['', 'prometheus'].includes(textAt(provider, 'type'));

/** `holder` is the field that contains the query, either the MetricTemplate's `spec` or the metric itself. */
const convertMetricByProvider = (metric: Field, holder: Field, context: Analysed): Translated => {
  if (textAt(holder, 'query') === '') return problem('it has no query and is not a Flagger built-in');
  const thresholdMetric = buildThresholdMetric(metric, at(holder, 'query'), context);
  if (!thresholdMetric.ok) return thresholdMetric;
  const provider = at(holder, 'provider');
  if (isPrometheusProvider(provider)) return prometheusMetric(thresholdMetric.value, context);
  const sourceProvider = {
    type: textAt(provider, 'type'),
    field: provider,
    address: textAt(provider, 'address'),
    hasLogin: isGiven(at(provider, 'secretRef')),
  };
  const conversion =
    sourceProvider.type === 'externalmetrics'
      ? convertExternalMetric(thresholdMetric.value, context)
      : vendorMetric(thresholdMetric.value, sourceProvider, context);
  return conversion.ok
    ? ok([...conversion.value, ...fatesIn(provider, [['type address secretRef', carried, 'The metrics provider.']])])
    : conversion;
};

const convertCustomMetric = (metric: Field, context: Analysed): readonly Row[] => {
  const reference = at(metric, 'templateRef');
  const name = textAt(reference, 'name');
  const template = named(
    context.world.sources,
    metric.source,
    METRIC_TEMPLATE,
    name,
    textAt(reference, 'namespace') || undefined,
  );
  if (isGiven(reference) && template === null) return [notRead(metric, METRIC_TEMPLATE.kind, name)];
  const holder = template === null ? metric : specOf(template);
  const provider = at(holder, 'provider');
  const providerRows =
    template !== null && isPrometheusProvider(provider) ? convertFlaggerPrometheusProvider(provider) : [];
  const conversion = convertMetricByProvider(metric, holder, context);
  if (conversion.ok) return [...conversion.value, ...convertCommonMetricFields(metric), ...providerRows];
  return [
    ...[metric, holder].map((field) => leftOut(field, textAt(metric, 'name'), conversion.problem)),
    ...providerRows,
  ];
};

export const metricRows = (context: Analysed): readonly Row[] => {
  const { spec, analysis, world } = context;
  const metrics = itemsOf(at(analysis, 'metrics'));
  const builtInMetrics = metrics.filter((metric) =>
    isFlaggerBuiltInMetric(metric, SUCCESS_RATE_METRIC, DURATION_METRIC),
  );
  const customRows = metrics
    .filter((metric) => !builtInMetrics.includes(metric))
    .flatMap((metric) => convertCustomMetric(metric, context));
  const server = metricsServerOf(spec, world.sources);
  const hasBuiltIn = metrics.some((metric) => !isGiven(at(metric, 'templateRef')));
  const hasAddress =
    server !== '' || !customRows.some(({ config, inputs }) => 'prometheus' in { ...config, ...inputs });
  const thresholdNote =
    'Converted to `failed-checks`, counted separately for each `query`. Error rate and latency metrics and `checks` do not need it, and roll back as soon as there is enough evidence.';
  const rows = [
    ...convertBuiltInMetrics(builtInMetrics, context),
    ...customRows,
    ...(hasBuiltIn && hasAddress
      ? [addressRow(at(spec, 'metricsServer'), server)]
      : fatesIn(spec, [['metricsServer', carried, 'No metric uses it.']])),
    ...fatesIn(analysis, [['threshold', changed, thresholdNote]]),
  ];
  return metrics.length === 0 ? rows : withFallbackPreset(at(analysis, 'metrics'), rows, server);
};

/**
 * An external metric's query has the form `NAMESPACE/NAME?labelSelector=…`. Source: flagger 1.44.0,
 * pkg/metrics/providers/externalmetrics.go.
 */
const EXTERNAL_QUERY_PATTERN = /^(?:[^/?]*\/)?([^/?]+)(?:\?(.*))?$/;

const convertExternalMetric = (
  { name, field, query, limits, pace }: Limited,
  conversionContext: AnalysisInput,
): Translated => {
  const [, external, search] = EXTERNAL_QUERY_PATTERN.exec(query) ?? [];
  if (external === undefined) return problem('its query is not in the form `NAMESPACE/NAME?labelSelector=…`');
  const { deployment, services } = conversionContext.names;
  const labels = (new URLSearchParams(search).get('labelSelector') ?? '').replace(/(?<==)[\w.-]+/g, (value) => {
    if (value === deployment) return '{{deployment}}';
    return services.includes(value) ? '{{service}}' : value;
  });
  const metrics = [{ name, external, ...(labels === '' ? {} : { labels }), ...limits, ...pace }];
  const text =
    "Converted to `external`, read from the API server in the release's namespace. Check that `labels` distinguishes canary from stable.";
  return accepted([changed(field, text, { metrics })], conversionContext);
};
