import { ok, problem, type Result } from '../../base/util/units.ts';
import { toRunnerReachableUrl } from '../metrics/connection.ts';
import {
  buildDryRunConfig,
  type MetricConversion,
  type MetricConversionContext,
  validateConvertedMetric,
} from '../metrics/threshold-metric.ts';
import type { CanaryIdentifiers } from '../metrics/version-selectors.ts';
import type { SourceField } from '../read/field.ts';
import { applyFieldMappings, type ConfigValues, type FieldMappings, Row } from '../row.ts';
import { type ArgoMetric, readMetricSetting } from './analysis-templates.ts';
import { buildMetricTimingConfig } from './analysis-timing.ts';
import type { MetricCondition } from './condition.ts';

const WEB_FIELD_MAPPINGS: FieldMappings = [
  ['method jsonPath', Row.converted, '`query`'],
  ['timeoutSeconds', Row.unsupported, 'The request timeout is not configurable.'],
  ['insecure', Row.unsupported, 'TLS certificates are always verified. Put a private CA in `web-ca`.'],
];

const SERVICE_URL_PATTERN =
  /^http:\/\/([a-z0-9-]+)(?:\.(?:[a-z0-9-]+|\{\{namespace\}\})(?:\.svc[a-z.]*)?)?(?::(\d+))?(\/[\w./-]*)?$/;
/**
 * Matches a condition that compares with a string or with true, such as `result == "ok"` or `result.healthy == true`.
 */
const EQUALITY_CONDITION_PATTERN = /^result((?:\.\w+)*)(?: *== *(?:true|["']([\w -]+)["']))?$/;

const hasNonEmptyValue = (field: SourceField): boolean =>
  field.text() !== '' || field.children().some(hasNonEmptyValue);

/**
 * Converts the URL of an Argo Rollouts `web` metric to one that works for both canary and stable, or returns null.
 * Outside the Rollout's Services, each query parameter must be a Service name, because any other value may be an API
 * key.
 */
const convertWebMetricUrl = (sourceUrl: string, { services, sharesOneService }: CanaryIdentifiers): string | null => {
  const [, service = '', port = '80', path = '/'] = SERVICE_URL_PATTERN.exec(sourceUrl) ?? [];
  if (services.includes(service)) return `service://{{namespace}}/{{service}}:${port}${path}`;
  const [base = '', ...search] = sourceUrl.split(/[?&]/);
  const placeholder = sharesOneService ? '{{deployment}}' : '{{service}}';
  const parameters: string[] = [];
  for (const parameter of search) {
    const [, key, value = ''] = /^([\w-]+)=(.*)$/.exec(parameter) ?? [];
    if (!services.includes(value)) return null;
    parameters.push(`${key}=${placeholder}`);
  }
  const address = base.includes('HASH_OF') ? null : toRunnerReachableUrl(base);
  if (address === null || parameters.length === 0) return address;
  return `${address}?${parameters.join('&')}`;
};

const convertWebMetricThresholds = (
  argoMetric: ArgoMetric,
  condition: Result<MetricCondition, string>,
): Result<ConfigValues, string> => {
  const root = `$${readMetricSetting(argoMetric, 'provider', 'web', 'jsonPath').replace(/^\{?\$?|\}$/g, '')}`;
  if (condition.ok) return ok({ query: `${root}${condition.value.resultPath}`, ...condition.value.limits });
  const [, path, expectedText] =
    EQUALITY_CONDITION_PATTERN.exec(readMetricSetting(argoMetric, 'successCondition')) ?? [];
  if (path === undefined) return condition;
  const comparison = expectedText === undefined ? '' : ` == "${expectedText}"`;
  return ok({ query: `${root}${path}${comparison}`, min: 1 });
};

/**
 * Converts an Argo Rollouts `web` metric to a `url` metric or a check. Source: argo-rollouts 9f8d111,
 * metricproviders/webmetric/webmetric.go.
 */
export const convertArgoWebMetric = (
  argoMetric: ArgoMetric,
  condition: Result<MetricCondition, string>,
  conversionContext: MetricConversionContext,
): MetricConversion => {
  const { metric } = argoMetric;
  const web = metric.get('provider', 'web');
  if (!['', 'GET'].includes(web.text('method'))) return problem('`url` metrics only support GET');
  if (['headers', 'authentication'].some((key) => hasNonEmptyValue(web.get(key))))
    return problem(
      'its credentials are not printed. Add it as a `url` metric, with the inputs `web` and `web-headers`',
    );
  const sourceUrl = readMetricSetting(argoMetric, 'provider', 'web', 'url');
  const [, service = '', , path = '/'] = SERVICE_URL_PATTERN.exec(sourceUrl) ?? [];
  const conditions = applyFieldMappings(metric, [
    ['successCondition failureCondition', Row.converted, 'The threshold.'],
  ]);
  if (conditions.length === 0 && !argoMetric.isDryRun && conversionContext.names.services.includes(service)) {
    const text =
      'Converted to `checks`. The canary pods are probed on their traffic port, at the start and at each weight.';
    return ok([Row.changed(metric, text, { checks: [{ path }] })]);
  }
  if (conditions.length === 0)
    return problem("it only checks that a URL responds. If the URL is the app's, add its path to `checks`");
  const url = convertWebMetricUrl(sourceUrl, conversionContext.names);
  const thresholds = convertWebMetricThresholds(argoMetric, condition);
  if (url === null)
    return problem('its URL may contain a key or be unreachable from a runner. Add it as a `url` metric');
  if (!thresholds.ok) return thresholds;
  const metrics = [
    {
      name: metric.text('name'),
      url,
      ...thresholds.value,
      ...buildMetricTimingConfig(argoMetric),
      ...buildDryRunConfig(argoMetric),
    },
  ];
  const text = 'Converted to `url`, requested from the runner or through the API server. The response must be JSON.';
  return validateConvertedMetric(
    [Row.changed(web.get('url'), text, { metrics }), ...conditions, ...applyFieldMappings(web, WEB_FIELD_MAPPINGS)],
    conversionContext,
  );
};
