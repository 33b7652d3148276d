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

// How metrics are judged: flagger 1.44.0, pkg/controller/scheduler_metrics.go.

export interface Analysed extends AnalysisInput {
  readonly spec: Field;
  readonly analysis: Field;
  readonly provider: string;
}

const SUCCESS = 'request-success-rate';
const DURATION = 'request-duration';

const PRESETS: Readonly<Record<string, string>> = {
  istio: 'istio',
  linkerd: 'linkerd',
  contour: 'contour',
  traefik: 'traefik',
  nginx: 'nginx',
  kubernetes: 'http',
  gatewayapi: 'http',
};

/** By preset, the series that Flagger takes its 99th percentile of (pkg/metrics/observers): so they exist. */
const HISTOGRAMS: Readonly<Record<string, string>> = {
  istio:
    'istio_request_duration_milliseconds_bucket{reporter="destination", destination_workload_namespace="{{namespace}}", destination_workload="{{deployment}}"}',
  linkerd: 'response_latency_ms_bucket{direction="inbound", namespace="{{namespace}}", deployment="{{deployment}}"}',
  contour: 'envoy_cluster_upstream_rq_time_bucket{envoy_cluster_name=~"{{namespace}}_{{service}}_[^_]+"}',
  traefik: 'traefik_service_request_duration_seconds_bucket{service=~"{{namespace}}-{{service}}-[^-]+@kubernetescrd"}',
  http: 'http_request_duration_seconds_bucket{kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}"}',
};

const isBuiltIn = (metric: Field, ...names: readonly string[]): boolean =>
  names.includes(textAt(metric, 'name')) && !isGiven(at(metric, 'templateRef')) && textAt(metric, 'query') === '';

/** The older `threshold` is the least for the success rate, and the most for all others. */
const limitsOf = (metric: Field): Limits => {
  const range = at(metric, 'thresholdRange');
  const older = isGiven(at(metric, 'threshold')) ? numberAt(metric, 'threshold') : 0;
  const [min, max] = isGiven(range)
    ? [numberAt(range, 'min'), numberAt(range, 'max')]
    : isBuiltIn(metric, SUCCESS)
      ? [older, null]
      : [null, older];
  return { ...(min === null ? {} : { min }), ...(max === null ? {} : { max }) };
};

const limitFields = (metric: Field): readonly Field[] =>
  [at(metric, 'threshold'), at(metric, 'thresholdRange', 'min'), at(metric, 'thresholdRange', 'max')].filter(
    (one) => numberAt(one) !== null,
  );

const commonRows = (
  metric: Field,
  limit: (field: Field) => Row = (field) => carried(field, 'The threshold.'),
): readonly Row[] => [
  ...limitFields(metric).map(limit),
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

const paceOf = ({ analysis }: Analysed): Keys => ({
  every: formatDuration(intervalOf(analysis)),
  'failed-checks': numberAt(analysis, 'threshold') || 1,
});

const durationRows = (metric: Field, preset: string, analysed: Analysed): readonly Row[] => {
  const [histogram, limits] = [entryIn(HISTOGRAMS, preset), limitsOf(metric)];
  if (histogram === undefined || Object.keys(limits).length === 0)
    return commonRows(metric, (field) =>
      lost(
        field,
        'The preset compares latency with stable instead of a fixed threshold. To keep the threshold, add a `query` with `max`.',
      ),
    );
  const query = `histogram_quantile(0.99, sum by (le) (rate(${histogram}[{{window}}])))${histogram.includes('_seconds') ? ' * 1000' : ''}`;
  const metrics = [{ name: DURATION, language: 'promql', query, ...limits, unit: 'ms', ...paceOf(analysed) }];
  return [carried(at(metric, 'name'), '`metrics`', { metrics }), ...commonRows(metric)];
};

/** One preset does for both. */
const builtInRows = (metrics: readonly Field[], analysed: Analysed): readonly Row[] => {
  const preset = entryIn(PRESETS, analysed.provider) ?? 'auto';
  const successes = metrics.filter((metric) => isBuiltIn(metric, SUCCESS));
  const least = Math.max(0, ...successes.map((metric) => limitsOf(metric).min ?? 0));
  const hasCeiling = least > 0 && least < 100;
  const config = { metrics: [{ preset, ...(hasCeiling ? { ceiling: percentText(100 - least) } : {}) }] };
  const limit = (field: Field): Row =>
    hasCeiling && numberAt(field) === least
      ? changed(field, ON_EVIDENCE)
      : lost(
          field,
          "This threshold cannot be converted to a `ceiling`. The canary's error rate is compared with stable's.",
        );
  return metrics.flatMap((metric) => [
    carried(at(metric, 'name'), '`metrics`', config),
    ...(successes.includes(metric) ? commonRows(metric, limit) : durationRows(metric, preset, analysed)),
  ]);
};

/** The variables: pkg/apis/flagger/v1beta1/metric.go, `TemplateFunctions`. */
const limitedOf = (metric: Field, field: Field, analysed: Analysed): Result<Limited, string> => {
  const { spec, names } = analysed;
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
    const own = at(metric, 'templateVariables', name.replace(/^variables\./, ''));
    return entryIn(values, name) ?? (isGiven(own) ? textAt(own) : null);
  });
  if (!query.ok) return query;
  return ok({
    name: textAt(metric, 'name'),
    field,
    query: query.value,
    limits: limitsOf(metric),
    pace: paceOf(analysed),
    isDry: false,
    range: formatDuration(durationAt(metric, 'interval') ?? MINUTE),
  });
};

const prometheusRows = (provider: Field): readonly Row[] => [
  addressRow(at(provider, 'address')),
  ...[at(provider, 'secretRef'), at(provider, 'headers')].filter(isGiven).map(headersRow),
  ...fatesIn(provider, [
    ['type', carried, '`prometheus`'],
    isOn(provider, 'insecureSkipVerify')
      ? ['insecureSkipVerify', byHand, UNVERIFIED]
      : ['insecureSkipVerify', carried, 'Disabled.'],
  ]),
];

const isPrometheus = (provider: Field): boolean => ['', 'prometheus'].includes(textAt(provider, 'type'));

/** `holder` has the query: the template's `spec`, or the metric itself. */
const translated = (metric: Field, holder: Field, analysed: Analysed): Translated => {
  if (textAt(holder, 'query') === '') return problem('it has no query and is not a Flagger built-in');
  const limited = limitedOf(metric, at(holder, 'query'), analysed);
  if (!limited.ok) return limited;
  const provider = at(holder, 'provider');
  if (isPrometheus(provider)) return prometheusMetric(limited.value, analysed);
  const asking = {
    type: textAt(provider, 'type'),
    field: provider,
    address: textAt(provider, 'address'),
    hasLogin: isGiven(at(provider, 'secretRef')),
  };
  const made =
    asking.type === 'externalmetrics'
      ? externalMetric(limited.value, analysed)
      : vendorMetric(limited.value, asking, analysed);
  return made.ok
    ? ok([...made.value, ...fatesIn(provider, [['type address secretRef', carried, 'The metrics provider.']])])
    : made;
};

const customRows = (metric: Field, analysed: Analysed): readonly Row[] => {
  const reference = at(metric, 'templateRef');
  const name = textAt(reference, 'name');
  const template = named(
    analysed.world.sources,
    metric.source,
    METRIC_TEMPLATE,
    name,
    textAt(reference, 'namespace') || undefined,
  );
  if (isGiven(reference) && template === null) return [notRead(metric, METRIC_TEMPLATE.kind, name)];
  const holder = template === null ? metric : specOf(template);
  const provider = at(holder, 'provider');
  const store = template !== null && isPrometheus(provider) ? prometheusRows(provider) : [];
  const made = translated(metric, holder, analysed);
  if (made.ok) return [...made.value, ...commonRows(metric), ...store];
  return [...[metric, holder].map((field) => leftOut(field, textAt(metric, 'name'), made.problem)), ...store];
};

export const metricRows = (analysed: Analysed): readonly Row[] => {
  const { spec, analysis, world } = analysed;
  const metrics = itemsOf(at(analysis, 'metrics'));
  const builtIn = metrics.filter((metric) => isBuiltIn(metric, SUCCESS, DURATION));
  const custom = metrics
    .filter((metric) => !builtIn.includes(metric))
    .flatMap((metric) => customRows(metric, analysed));
  const server = metricsServerOf(spec, world.sources);
  const hasBuiltIn = metrics.some((metric) => !isGiven(at(metric, 'templateRef')));
  const hasAddress = server !== '' || !custom.some(({ config, inputs }) => 'prometheus' in { ...config, ...inputs });
  const threshold =
    'Converted to `failed-checks`, counted separately for each `query`. Error rate and latency metrics and `checks` do not need it, and roll back as soon as there is enough evidence.';
  const rows = [
    ...builtInRows(builtIn, analysed),
    ...custom,
    ...(hasBuiltIn && hasAddress
      ? [addressRow(at(spec, 'metricsServer'), server)]
      : fatesIn(spec, [['metricsServer', carried, 'No metric uses it.']])),
    ...fatesIn(analysis, [['threshold', changed, threshold]]),
  ];
  return metrics.length === 0 ? rows : withFallbackPreset(at(analysis, 'metrics'), rows, server);
};

/** `NAMESPACE/NAME?labelSelector=…`: flagger 1.44.0, pkg/metrics/providers/externalmetrics.go */
const QUERY = /^(?:[^/?]*\/)?([^/?]+)(?:\?(.*))?$/;

const externalMetric = ({ name, field, query, limits, pace }: Limited, analysisInput: AnalysisInput): Translated => {
  const [, external, search] = QUERY.exec(query) ?? [];
  if (external === undefined) return problem('its query is not in the form `NAMESPACE/NAME?labelSelector=…`');
  const { deployment, services } = analysisInput.names;
  const labels = (new URLSearchParams(search).get('labelSelector') ?? '').replace(/(?<==)[\w.-]+/g, (value) => {
    if (value === deployment) return '{{deployment}}';
    return services.includes(value) ? '{{service}}' : value;
  });
  const metrics = [{ name, external, ...(labels === '' ? {} : { labels }), ...limits, ...pace }];
  const text =
    "Converted to `external`, read from the API server in the release's namespace. Check that `labels` distinguishes canary from stable.";
  return accepted([changed(field, text, { metrics })], analysisInput);
};
