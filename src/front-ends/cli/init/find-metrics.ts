// Finds a Prometheus that has stable's request metrics, and the preset that matches them.

import { readObjects } from '../../../base/calls/read-objects.ts';
import { hasErrors } from '../../../base/findings/finding.ts';
import { hasNoUsersWarning } from '../../../base/findings/rollback-risk.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { type KubeObject, type ObjectCache, SERVICE } from '../../../base/kube/objects.ts';
import { createListRef } from '../../../base/kube/refs.ts';
import type { MetricSpec } from '../../../base/model/metric-spec.ts';
import type { Target } from '../../../base/model/target.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { bindMetricQueries } from '../../../core/rollout/rehearsal.ts';
import type { PreflightContext } from '../../../preflight/context.ts';
import { hasMetricsList } from '../../../preflight/metrics/add-sources.ts';
import { createSeriesLookupBySelector } from '../../../preflight/metrics/app-counters.ts';
import { discoverJobCounters, type JobCounter } from '../../../preflight/metrics/job-counters.ts';
import { validateMetrics } from '../../../preflight/metrics/validate-metrics.ts';
import { discoverWorkloadAndRoute } from '../../../preflight/permissions/needed-permissions.ts';
import { DEFAULT_WINDOW_MS } from '../../../preflight/queries/check.ts';
import { hasGrpcServerMetric } from '../../../preflight/rules/routes/long-lived-connections.ts';
import { buildWorkloadRequest } from '../../../preflight/target/workload-request.ts';
import { formatMetricSources } from '../../../report/sources.ts';

/** These namespaces are searched for Prometheus if Services cannot be listed cluster-wide. */
const COMMON_PROMETHEUS_NAMESPACES = ['monitoring', 'prometheus', 'observability', 'istio-system', 'mimir', 'vm'];

/** A Service that answers PromQL, under the name and port that its Helm chart or operator gives it. */
interface QueryService {
  readonly product: string;
  readonly name: RegExp;
  /** The port numbers or names, best first. */
  readonly ports: readonly (number | string)[];
  /** Set if the Service's name is so common that the port must also have this name. */
  readonly portName?: string;
  readonly path?: string;
}

/** Helm charts also put "prometheus" in the names of these Services, which are not Prometheus servers. */
const AUXILIARY_NAMES =
  'operator|exporter|alertmanager|adapter|pushgateway|kube-state|grafana|reloader|thanos-discovery';

/** Of one product's Services in a namespace, only those of the first entry are used. */
const QUERY_SERVICES: readonly QueryService[] = [
  // https://docs.victoriametrics.com/victoriametrics/integrations/grafana. The operator's VMSingle also uses 8429.
  { product: 'victoria-metrics', name: /^vmsingle\b|victoria-?metrics(?:-single)?(?:-server)?$/, ports: [8428, 8429] },
  { product: 'victoria-metrics-cluster', name: /vmselect/, ports: [8481], path: '/select/0/prometheus' },
  // Mimir's gateway sets a default tenant, which its query frontend does not.
  { product: 'mimir', name: /mimir.*(?<!store)-(?:gateway|nginx)$/, ports: [80, 8080], path: '/prometheus' },
  { product: 'mimir', name: /mimir.*-query-frontend$/, ports: [8080], path: '/prometheus' },
  // GoogleCloudPlatform/prometheus-engine, examples/frontend.yaml.
  { product: 'google', name: /^frontend$/, ports: [9090], portName: 'web' },
  // A name that ends in `prometheus` is a server whatever else it contains, because the Helm release may be called
  // `prometheus-operator`.
  {
    product: 'prometheus',
    name: new RegExp(`prometheus$|^(?!.*(?:${AUXILIARY_NAMES})).*(?:prometheus|thanos-query)`),
    ports: [9090, 'web', 'http-web'],
  },
];

interface FoundService {
  readonly address: string;
  /** The namespace and the product. */
  readonly installation: string;
  /** Lower is better. */
  readonly rank: number;
}

const recogniseQueryService = (service: KubeObject): FoundService | null => {
  const { name, namespace } = service.metadata;
  const { ports = [], clusterIP } = asBuiltInKind('Service', service).spec ?? {};
  for (const [index, known] of QUERY_SERVICES.entries()) {
    if (!known.name.test(name)) continue;
    const [port] = known.ports.flatMap((wanted) =>
      ports.filter(
        (own) =>
          own.name === wanted ||
          own.port === wanted ||
          (typeof wanted === 'number' && Number(own.targetPort) === wanted),
      ),
    );
    if (port === undefined || (known.portName !== undefined && port.name !== known.portName)) continue;
    const address = `service://${namespace}/${name}:${port.port}${known.path ?? ''}`;
    return { address, installation: `${namespace} ${known.product}`, rank: 2 * index + Number(clusterIP === 'None') };
  }
  return null;
};

/**
 * Recognises Prometheus and compatible stores by their Services' names and ports. A headless Service, such as
 * `prometheus-operated`, is used only if the product has no other Service in its namespace.
 */
export const listPrometheusAddresses = (services: readonly KubeObject[]): readonly string[] => {
  const found = services.flatMap((service) => recogniseQueryService(service) ?? []);
  return found
    .filter(
      ({ installation, rank }) => !found.some((other) => other.installation === installation && other.rank < rank),
    )
    .map(({ address }) => address);
};

export const discoverPrometheusAddresses = async (
  cluster: Cluster,
  namespace: string,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const clusterWideList = await cluster.list(createListRef(SERVICE, ''), signal);
  if (clusterWideList.kind === 'ok') return listPrometheusAddresses(clusterWideList.value);
  const namespaces = [...new Set([namespace, ...COMMON_PROMETHEUS_NAMESPACES])];
  const lists = await Promise.all(
    namespaces.map((candidateNamespace) => cluster.list(createListRef(SERVICE, candidateNamespace), signal)),
  );
  return listPrometheusAddresses(lists.flatMap((list) => (list.kind === 'ok' ? list.value : [])));
};

export interface FoundMetrics {
  readonly hasData: true;
  /** Names the sources that a release will read. */
  readonly sources: string;
  readonly hasGrpcMetrics?: boolean;
  /** True if the metrics count only probes and scrapes. Sparse traffic still has users. */
  readonly hasNoUsers?: boolean;
}

export type MetricsProbeResult = FoundMetrics | { readonly hasData: false; readonly why: string };

interface StableWorkload {
  readonly target: Target;
  readonly router: TrafficRouter;
  readonly cache: ObjectCache;
}

/** Reads stable's Deployment, pods and route, or returns a sentence that says why it cannot. */
export const readStableWorkload = async (input: PreflightContext): Promise<Result<StableWorkload, string>> => {
  const { cluster, workload, signal } = input;
  const { target, routeSelection, cache } = await discoverWorkloadAndRoute(input, buildWorkloadRequest(input));
  if (target === null || routeSelection === null) return problem('The Deployment cannot be released as it is.');
  const { router } = routeSelection;
  const readResult = await readObjects(
    cluster,
    [...router.listReads(target), ...workload.listReads(target, true)],
    signal,
  );
  if (readResult.kind === 'failed') return problem(`Cannot read ${readResult.what}.`);
  return ok({ target, router, cache: cache.merge(readResult.cache) });
};

/** Lists the job counters that the provider has for stable's pods, the likeliest first. */
export const listStableJobCounters = async (input: PreflightContext): Promise<readonly JobCounter[]> => {
  const stable = await readStableWorkload(input);
  if (!stable.ok || input.provider === null) return [];
  const { target, cache } = stable.value;
  const bind = (metrics: readonly MetricSpec[]) =>
    bindMetricQueries(metrics, input.workload, cache, target, { windowMs: DEFAULT_WINDOW_MS, versions: ['stable'] });
  return discoverJobCounters(createSeriesLookupBySelector(input.provider, bind, input), target.deployment);
};

/** Runs the pre-flight metrics check once, without waiting for new scrapes. */
export const probeStableMetrics = async (input: PreflightContext): Promise<MetricsProbeResult> => {
  const { workload, spec, presets, now, signal } = input;
  // An app may count trial scrapes as requests, and they would tell `init` nothing.
  const provider = input.provider && { ...input.provider, enableDirectScrape: async () => null };
  const stable = await readStableWorkload(input);
  if (!stable.ok) return { hasData: false, why: stable.problem };
  const { target, router, cache } = stable.value;
  const checkInput = { spec, provider, presets, dataPlanes: router.dataPlanes, workload, now, signal };
  const { metrics, findings } = await validateMetrics(checkInput, target, cache);
  if (hasErrors(findings))
    return { hasData: false, why: findings.find(({ severity }) => severity === 'error')?.message ?? '' };
  if (metrics.length === 0 && !hasMetricsList(spec)) return { hasData: false, why: 'No source counts its requests.' };
  return {
    hasData: true,
    sources: formatMetricSources(metrics),
    hasGrpcMetrics: hasGrpcServerMetric(metrics),
    hasNoUsers: hasNoUsersWarning(findings),
  };
};
