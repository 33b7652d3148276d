import { collectFindings, type Finding, type ReportFinding } from '../../base/findings/finding.ts';
import type { Permission } from '../../base/kube/objects.ts';
import { buildServiceProxyPermission } from '../../base/kube/rbac.ts';
import type { PrometheusSpec, ProvidersSpec } from '../../base/model/providers-spec.ts';
import type { Authenticate } from '../../base/ports/auth.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { Http } from '../../base/ports/http.ts';
import type { MetricsProvider } from '../../base/ports/metrics-provider.ts';
import { combineMetricsProviders } from './combined.ts';
import { createPrometheusProvider } from './prometheus/index.ts';
import { withMissingLabelDetection } from './prometheus/lost-labels.ts';
import { MAX_SCRAPE_BYTES_PER_SECOND } from './scrape/budget.ts';
import { createAppPodScraper, createRouterPodScraper, type PodSource } from './scrape/index.ts';
import { METRICS_VENDORS } from './vendors/index.ts';
import { routeQueriesToVendor } from './vendors/routing.ts';
import { createVendorProvider } from './vendors/source.ts';
import { LIST_TARGET_GROUP_BINDINGS_PERMISSION } from './vendors/target-groups.ts';

/** Lists the metrics providers by input name, for documentation tables and error messages. */
export const METRICS_PROVIDERS = [
  { name: 'prometheus', title: 'Prometheus and compatible APIs: Thanos, Mimir, VictoriaMetrics' },
  { name: 'scrape', title: "scrapes the application's pods every second: sees new pods immediately, has no history" },
  {
    name: 'scrape-router',
    title: "scrapes the router's pods every second: sees failures that never reach the application",
  },
] as const;

/**
 * Lists the RBAC permissions that the metrics providers need. A provider that is reached by URL needs none. A
 * permission without a namespace applies to the rollout's namespace.
 */
export const listProviderPermissions = ({
  prometheus,
  podScrape,
  routerScrape,
  provider,
}: ProvidersSpec): readonly Permission[] => {
  const permissions: Permission[] = [];
  if (prometheus !== null) permissions.push(...listServiceProxyPermissions(prometheus, 'Prometheus'));
  if (provider !== undefined) permissions.push(...listServiceProxyPermissions(provider, 'the metrics provider'));
  if (provider?.readsTargetGroups) permissions.push(LIST_TARGET_GROUP_BINDINGS_PERMISSION);
  if (podScrape !== null) permissions.push(buildListPodsPermission(), buildPodProxyPermission());
  if (routerScrape !== null) {
    const routerPermissions = [buildListPodsPermission(), buildPodProxyPermission(), buildGetServicePermission()];
    for (const permission of routerPermissions) permissions.push({ ...permission, namespace: routerScrape.namespace });
  }
  return permissions;
};

const listServiceProxyPermissions = ({ address }: PrometheusSpec, providerTitle: string): readonly Permission[] => {
  if (address.kind === 'url') return [];
  const permission = buildServiceProxyPermission(address, `query ${providerTitle} through the API server`);
  return [{ ...permission, namespace: address.namespace }];
};

const buildListPodsPermission = (): Permission => ({
  group: '',
  resource: 'pods',
  verbs: ['list'],
  why: 'find the pods to scrape',
});

const buildGetServicePermission = (): Permission => ({
  group: '',
  resource: 'services',
  verbs: ['get'],
  why: "find the router's pods",
});

/**
 * `pods/proxy` is optional because it is not needed if the runner can reach pod IPs, which only pre-flight can
 * determine.
 */
const buildPodProxyPermission = (): Permission => ({
  group: '',
  resource: 'pods/proxy',
  verbs: [],
  optional: ['get'],
  why: "scrape pods through the API server; this allows any GET on any port of the namespace's pods",
});

/**
 * Builds notices for `command: plan` that scraping pods may need `get` on `pods/proxy`. That RBAC permission allows
 * more than the action uses.
 */
export const listMetricsProviderNotices = (
  { podScrape, routerScrape }: ProvidersSpec,
  namespace: string,
): readonly Finding[] =>
  collectFindings((report) => {
    if (podScrape !== null) reportPodsProxyPermission('scrape', namespace, report);
    if (routerScrape !== null) reportPodsProxyPermission('scrape-router', routerScrape.namespace, report);
  });

const reportPodsProxyPermission = (where: 'scrape' | 'scrape-router', namespace: string, report: ReportFinding): void =>
  report('scrape-proxy-permission', {
    where,
    message: `If the runner cannot reach pod IPs, scraping needs the RBAC permission \`get\` on \`pods/proxy\`. It allows any GET on any port of every pod in the namespace ${namespace}. The action requests only the configured port and path.`,
    advice: 'Grant it to a dedicated ServiceAccount, or use a runner that can reach pod IPs.',
  });

export interface MetricsProviderOptions {
  readonly http: Http;
  readonly logIn?: Authenticate;
  readonly cluster: Pick<Cluster, 'list' | 'read' | 'podProxy' | 'proxy'>;
  readonly clock: Pick<Clock, 'now'>;
}

/** Creates the rollout's metrics provider. Returns null if none is configured. */
export const createMetricsProvider = (
  sources: ProvidersSpec,
  options: MetricsProviderOptions,
): MetricsProvider | null =>
  routeQueriesToVendor(createPromqlProvider(sources, options), createConfiguredVendorProvider(sources, options));

const createConfiguredVendorProvider = (
  { provider: spec }: ProvidersSpec,
  options: MetricsProviderOptions,
): MetricsProvider | null => {
  const vendor = METRICS_VENDORS.find(({ name }) => name === spec?.name);
  if (spec === undefined || vendor === undefined) return null;
  const http = (spec.login && options.logIn?.(spec.login)) ?? options.http;
  return createVendorProvider({ ...options, http, vendor, spec });
};

const createPromqlProvider = (
  { prometheus, podScrape, routerScrape }: ProvidersSpec,
  options: MetricsProviderOptions,
): MetricsProvider | null => {
  const prometheusProvider = prometheus === null ? null : createPrometheusProvider({ ...options, spec: prometheus });
  // If both the app's pods and the router's pods are scraped, each scraper gets half of the bandwidth limit.
  const bytesPerSecond =
    podScrape === null || routerScrape === null ? MAX_SCRAPE_BYTES_PER_SECOND : MAX_SCRAPE_BYTES_PER_SECOND / 2;
  const podSources: PodSource[] = [];
  if (podScrape !== null) podSources.push(createAppPodScraper({ ...options, spec: podScrape, bytesPerSecond }));
  if (routerScrape !== null)
    podSources.push(createRouterPodScraper({ ...options, spec: routerScrape, bytesPerSecond }));
  if (podSources.length > 0)
    return withMissingLabelDetection(combineMetricsProviders(podSources, prometheusProvider, options.clock));
  return prometheusProvider === null ? null : withMissingLabelDetection(prometheusProvider);
};
