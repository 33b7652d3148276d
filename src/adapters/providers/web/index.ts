import type { Permission } from '../../../base/kube/objects.ts';
import { buildServiceProxyPermission } from '../../../base/kube/rbac.ts';
import { parseServiceAddress, resolveWebUrl } from '../../../base/model/endpoint.ts';
import { bindUrlPlaceholders } from '../../../base/model/endpoint-placeholders.ts';
import type { BoundQuery } from '../../../base/model/sample.ts';
import type { Spec } from '../../../base/model/spec.ts';
import type { MetricsProvider, ProviderCheckResult } from '../../../base/ports/metrics-provider.ts';
import { EXTERNAL_METRICS_GROUP } from './external-metrics.ts';
import { createEndpointMetricsProvider, type EndpointOptions } from './provider.ts';

const isWebOrExternalMetricQuery = ({ metricEndpoint }: Pick<BoundQuery, 'metricEndpoint'>): boolean =>
  metricEndpoint !== undefined;
const excludeWebAndExternalQueries = (queries: readonly BoundQuery[]): readonly BoundQuery[] =>
  queries.filter((query) => !isWebOrExternalMetricQuery(query));

/** The scrape interval that is assumed if the metrics provider reports none. */
const DEFAULT_SCRAPE_INTERVAL_MS = 15_000;

/**
 * Merges the pre-flight results of the main metrics provider, such as Prometheus, with those of web or external
 * metrics. The longer scrape interval is kept, because it determines when all values reflect a new weight. Counters
 * keep the main provider's interval.
 */
const mergeProviderChecks = (
  baseCheck: ProviderCheckResult,
  endpointCheck: ProviderCheckResult,
): ProviderCheckResult => {
  const findings = [...baseCheck.findings, ...endpointCheck.findings];
  const baseIntervalMs = baseCheck.scrapeIntervalMs ?? DEFAULT_SCRAPE_INTERVAL_MS;
  if ((endpointCheck.scrapeIntervalMs ?? 0) <= baseIntervalMs) return { ...baseCheck, findings };
  return {
    counterIntervalMs: baseIntervalMs,
    ...baseCheck,
    findings,
    scrapeIntervalMs: endpointCheck.scrapeIntervalMs,
  };
};

/**
 * Wraps a metrics provider so that metrics with a web URL, or from the External Metrics API, are read from there. All
 * other metrics still go to the wrapped provider.
 */
export const withWebAndExternalMetrics = (
  baseProvider: MetricsProvider | null,
  options: EndpointOptions,
): MetricsProvider => {
  const endpointProvider = createEndpointMetricsProvider(options);
  const createDispatcher =
    (method: 'sample' | 'readHistory'): MetricsProvider['sample'] =>
    async (queries, ...args) => {
      if (!queries.some(isWebOrExternalMetricQuery)) return baseProvider?.[method](queries, ...args) ?? [];
      const baseSamples = queries.every(isWebOrExternalMetricQuery)
        ? []
        : (baseProvider?.[method](excludeWebAndExternalQueries(queries), ...args) ?? []);
      return (
        await Promise.all([baseSamples, endpointProvider[method](queries.filter(isWebOrExternalMetricQuery), ...args)])
      ).flat();
    };
  return {
    ...baseProvider,
    enableDirectScrape: async (queries, signal) => {
      if (queries.every(isWebOrExternalMetricQuery)) return null;
      return baseProvider?.enableDirectScrape?.(excludeWebAndExternalQueries(queries), signal) ?? null;
    },
    sample: createDispatcher('sample'),
    readHistory: createDispatcher('readHistory'),
    check: async (queries, signal) => {
      if (baseProvider !== null && !queries.some(isWebOrExternalMetricQuery))
        return baseProvider.check(queries, signal);
      const endpointCheck = endpointProvider.check(queries.filter(isWebOrExternalMetricQuery), signal);
      if (baseProvider === null || queries.every(isWebOrExternalMetricQuery)) return endpointCheck;
      const baseCheck = await baseProvider.check(excludeWebAndExternalQueries(queries), signal);
      return mergeProviderChecks(baseCheck, await endpointCheck);
    },
    describeMissingInputs: (metrics) => {
      if (baseProvider === null && !metrics.every(isWebOrExternalMetricQuery)) return '`prometheus` or `scrape`';
      const needsWebInput = metrics.some(
        ({ metricEndpoint }) =>
          metricEndpoint?.kind === 'web' && resolveWebUrl(metricEndpoint.url, options.web) === null,
      );
      return needsWebInput ? '`web`' : null;
    },
  };
};

/**
 * Lists the RBAC permissions that web and external metrics need. If a metric or Service name contains a placeholder, it
 * is not known yet, so the permission covers every name.
 */
export const listEndpointPermissions = (
  { metrics, providers }: Pick<Spec, 'metrics' | 'providers'>,
  namespace: string,
): readonly Permission[] => {
  const permissions: Permission[] = [];
  for (const metric of metrics) {
    const { metricEndpoint } = metric;
    if (metricEndpoint?.kind === 'external' && metric.kind === 'measured') {
      const resource = metric.query.includes('{{') ? '*' : metric.query;
      permissions.push({ group: EXTERNAL_METRICS_GROUP, resource, verbs: ['list'], why: 'read external metrics' });
    } else if (metricEndpoint?.kind === 'web') {
      const url = resolveWebUrl(bindUrlPlaceholders(metricEndpoint.url, { namespace }), providers.webEndpoint);
      const permission = url === null ? null : buildWebEndpointPermission(url, namespace);
      if (permission !== null) permissions.push(permission);
    }
  }
  return [...new Map(permissions.map((permission) => [JSON.stringify(permission), permission])).values()];
};

/** Returns the RBAC permission to query a `service://` URL through the API server, or null for any other URL. */
const buildWebEndpointPermission = (url: string, namespace: string): Permission | null => {
  const service = parseServiceAddress(url.replace(/\{\{.*?\}\}/g, 'any'));
  if (service === null) return null;
  const namespaceField = service.namespace !== namespace && { namespace: service.namespace };
  const namedPermission = buildServiceProxyPermission(service, 'query a web endpoint through the API server');
  const { resourceName: _unknown, ...anyServicePermission } = namedPermission;
  const isServiceNameKnown = !/^service:\/\/[^/]*\/[^/?]*\{\{/.test(url);
  return { ...(isServiceNameKnown ? namedPermission : anyServicePermission), ...namespaceField };
};
