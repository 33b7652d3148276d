import { problem } from '../../base/util/units.ts';
import { hasPerVersionPlaceholder } from '../../config/metrics/syntax.ts';
import { isDnsSubdomain } from '../../config/text/names.ts';
import { formatBacktickList } from '../../config/text/words.ts';
import { getOwnProperty, type SourceField } from '../read/field.ts';
import { Row, type StepInputValues, toActionsExpression } from '../row.ts';
import { toRunnerReachableUrl } from './connection.ts';
import {
  buildDryRunConfig,
  type MetricConversion,
  type MetricConversionContext,
  NARROWED_TO_CANARY_NOTE,
  SHARED_VALUE_NOTE,
  type ThresholdMetric,
  validateConvertedMetric,
} from './threshold-metric.ts';
import {
  CANARY_HASH_PLACEHOLDER,
  type CanaryIdentifiers,
  mentionsCanary,
  READS_STABLE_REASON,
  STABLE_HASH_PLACEHOLDER,
  UNKNOWN_CANARY_LABEL_REASON,
} from './version-selectors.ts';

/** The metrics provider that a Flagger or Argo Rollouts metric queries. */
export interface SourceProvider {
  /** The provider's type in Flagger or Argo Rollouts, such as `datadog`. */
  readonly type: string;
  readonly field: SourceField;
  readonly address: string;
  readonly hasCredentials: boolean;
}

interface VendorConverter {
  readonly convertInputs: (provider: SourceProvider) => StepInputValues;
  /** Converts the query and removes its time range, which the action adds itself. */
  readonly convertQuery: (sourceQuery: string) => string;
  readonly note?: string;
}

const formatSecretExpression = (name: string): string => toActionsExpression(`secrets.${name}`);
const getProviderUrlOrSecret = ({ address }: SourceProvider): string =>
  toRunnerReachableUrl(address) ?? formatSecretExpression('STORE_URL');

/** The action accepts these providers' queries in the same language that Flagger and Argo Rollouts use. */
const VENDOR_CONVERTERS: Readonly<Record<string, VendorConverter>> = {
  datadog: {
    convertInputs: ({ address }) => ({
      'store-settings': `site: ${/^https:\/\/ap[pi]\.([\w.-]+)/.exec(address)?.[1] ?? 'datadoghq.com'}`,
      'store-headers': `DD-API-KEY: ${formatSecretExpression('DD_API_KEY')}\nDD-APPLICATION-KEY: ${formatSecretExpression('DD_APPLICATION_KEY')}`,
    }),
    convertQuery: (sourceQuery) =>
      sourceQuery
        .replace(/([{(,]) | (?=[})])/g, '$1')
        .replace(new RegExp(`[\\w.-]+:[\\w*-]*${CANARY_HASH_PLACEHOLDER}[*-]*`, 'g'), 'kube_deployment:{{deployment}}'),
    note: ' Check the `site`.',
  },
  newrelic: {
    convertInputs: () => ({
      'store-settings': `account: ${formatSecretExpression('NEW_RELIC_ACCOUNT')}`,
      'store-headers': `Api-Key: ${formatSecretExpression('NEW_RELIC_USER_KEY')}`,
    }),
    convertQuery: (sourceQuery) => sourceQuery.replace(/ since \d+ \w+ ago/i, ''),
    note: ' EU accounts need `region: eu`.',
  },
  dynatrace: {
    convertInputs: (provider) => ({
      'store-url': getProviderUrlOrSecret(provider),
      'store-headers': `Authorization: Api-Token ${formatSecretExpression('DYNATRACE_TOKEN')}`,
    }),
    convertQuery: (sourceQuery) => sourceQuery,
  },
  graphite: {
    convertInputs: (provider) =>
      provider.hasCredentials
        ? { 'store-url': formatSecretExpression('STORE_URL'), 'store-headers': formatSecretExpression('STORE_HEADERS') }
        : { 'store-url': getProviderUrlOrSecret(provider) },
    convertQuery: (sourceQuery) =>
      sourceQuery
        .replaceAll(' ', '')
        .replace(/^target=|&(?:from|until)=[^&]*/g, '')
        .replace(/^summarize\((.*),[^,]+,['"]avg['"]\)$/, '$1'),
  },
};

const formatQueryRewriteAdvice = (store: string, form: string): string =>
  `\`store: ${store}\` takes ${form}. Rewrite the query in that form`;

const UNSUPPORTED_PROVIDER_ADVICE: Readonly<Record<string, string>> = {
  cloudwatch: formatQueryRewriteAdvice('cloudwatch', 'a statistic, a metric and its dimensions on one line'),
  stackdriver: formatQueryRewriteAdvice('google', 'a filter, not MQL'),
  influxdb: formatQueryRewriteAdvice('influxdb', 'InfluxQL, not Flux'),
  splunk: formatQueryRewriteAdvice('splunk-observability', 'one expression, without `publish`'),
  kayenta: 'the action compares canary and stable without Kayenta. Add the counters that it compared to `metrics`',
  job: 'a Job may contain secrets and is not printed. Save it as a Job manifest, use `{{service}}` for the canary Service, and add `- job: FILE` to `checks`',
};

/** Returns the reason why this provider's queries cannot be converted, or null if they can. */
export const explainUnsupportedProvider = (type: string): string | null => {
  if (getOwnProperty(VENDOR_CONVERTERS, type.toLowerCase()) !== undefined) return null;
  return (
    getOwnProperty(UNSUPPORTED_PROVIDER_ADVICE, type.toLowerCase()) ??
    `the provider \`${type}\` is not supported. Keep the controller if you need it`
  );
};

/**
 * Replaces Deployment and Service names with placeholders, as in `kube_deployment:checkout`, `deploymentName =
 * 'checkout'` or `eq("k8s.workload.name","checkout")`. Graphite has no labels, so path segments are replaced.
 */
const insertVersionPlaceholders = (
  query: string,
  store: string,
  { deployment, services, sharesOneService }: CanaryIdentifiers,
): string => {
  const replaceName = (text: string, key: string, name: string, placeholder: string): string => {
    if (!isDnsSubdomain(name)) return text;
    const prefixPattern = store === 'graphite' ? String.raw`\.` : `(?:${key})(?:[._]?name)?["'\`]? ?[:=,] ?["']?`;
    return text.replace(new RegExp(`(${prefixPattern})${name}(?![\\w*-])`, 'gi'), `$1${placeholder}`);
  };
  let result = replaceName(query, 'workload|deployment', deployment, '{{deployment}}');
  if (sharesOneService) return result;
  for (const service of services) result = replaceName(result, '(?:kube|destination)_service', service, '{{service}}');
  return result;
};

export const convertVendorMetric = (
  metric: ThresholdMetric,
  provider: SourceProvider,
  conversionContext: MetricConversionContext,
): MetricConversion => {
  const store = provider.type.toLowerCase();
  const vendor = getOwnProperty(VENDOR_CONVERTERS, store);
  if (vendor === undefined) return problem(explainUnsupportedProvider(store) ?? '');
  const query = insertVersionPlaceholders(
    vendor.convertQuery(metric.query.replace(/\s+/g, ' ')),
    store,
    conversionContext.names,
  );
  const services = new Set(
    metric.query
      .match(/(?<=_service\w*\W{1,5})[\w-]+/g)
      ?.filter((name) => conversionContext.names.services.includes(name)),
  );
  if (query.includes(STABLE_HASH_PLACEHOLDER) || query.includes('-primary') || services.size > 1)
    return problem(READS_STABLE_REASON);
  const isShared = !hasPerVersionPlaceholder(query);
  if (isShared ? mentionsCanary(query, conversionContext.names) : query.includes(CANARY_HASH_PLACEHOLDER))
    return problem(
      `${UNKNOWN_CANARY_LABEL_REASON}. Rewrite it for \`store: ${store}\`, and select by \`{{deployment}}\``,
    );
  const { every: _, ...timingConfig } = metric.timingConfig;
  const metrics = [{ name: metric.name, query, ...metric.limits, ...timingConfig, ...buildDryRunConfig(metric) }];
  const addedInputs = { store, ...vendor.convertInputs(provider) };
  const secrets =
    Object.values(addedInputs)
      .join()
      .match(/(?<=secrets\.)\w+/g) ?? [];
  const text = `Converted to a \`query\` for \`store: ${store}\`, measured over one-minute buckets. Check any threshold on a sum. Use \`requests\` and \`failures\` to compare with stable instead.`;
  const { sharesLabelsWithStable, canaryService } = conversionContext.names;
  const selectsCanary = [CANARY_HASH_PLACEHOLDER, canaryService || CANARY_HASH_PLACEHOLDER].some((name) =>
    metric.query.includes(name),
  );
  const includedStable = !selectsCanary && (sharesLabelsWithStable === true || !query.includes('{{deployment}}'));
  const rows: Row[] = [{ ...Row.changed(metric.queryField, text, { metrics }), addedInputs }];
  if (isShared || includedStable)
    rows.push(Row.changed(metric.queryField, isShared ? SHARED_VALUE_NOTE : NARROWED_TO_CANARY_NOTE));
  if (secrets.length > 0) {
    const secretsNote = `Create the secrets ${formatBacktickList(secrets)}.${vendor.note ?? ''}`;
    rows.push(Row.remark(Row.manual(provider.field, secretsNote)));
  }
  return validateConvertedMetric(rows, conversionContext);
};
