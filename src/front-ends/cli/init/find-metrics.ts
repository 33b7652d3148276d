// Finds a Prometheus that has stable's request metrics, and the preset that matches them.

import { PRESET_NAMES } from '../../../adapters/providers/presets/index.ts';
import { readObjects } from '../../../base/calls/read-objects.ts';
import { hasErrors } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { type KubeObject, SERVICE } from '../../../base/kube/objects.ts';
import { createListRef } from '../../../base/kube/refs.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import type { PreflightContext } from '../../../preflight/context.ts';
import { validateMetrics } from '../../../preflight/metrics/validate-metrics.ts';
import { discoverWorkloadAndRoute } from '../../../preflight/permissions/needed-permissions.ts';
import { buildWorkloadRequest } from '../../../preflight/target/workload-request.ts';

/** These namespaces are searched for Prometheus if Services cannot be listed cluster-wide. */
const COMMON_PROMETHEUS_NAMESPACES = ['monitoring', 'prometheus', 'observability', 'istio-system'];

const PROMETHEUS_NAME_PATTERN = /prometheus|thanos-query/;
/** Helm charts also put "prometheus" in the names of these Services, which are not Prometheus servers. */
const AUXILIARY_SERVICE_PATTERN =
  /operator|exporter|alertmanager|adapter|pushgateway|kube-state|grafana|reloader|thanos-discovery/;

const toPrometheusAddress = (service: KubeObject): string | null => {
  const { name, namespace } = service.metadata;
  const ports = asBuiltInKind('Service', service).spec?.ports ?? [];
  const port =
    ports.find((servicePort) => servicePort.port === 9090 || String(servicePort.targetPort) === '9090') ??
    ports.find((servicePort) => /^(http-)?web$/.test(servicePort.name ?? ''));
  // A name that ends in `prometheus` is a server even if it contains a word such as `operator`, because the Helm
  // release may be called `prometheus-operator`.
  const isServer =
    PROMETHEUS_NAME_PATTERN.test(name) && (name.endsWith('prometheus') || !AUXILIARY_SERVICE_PATTERN.test(name));
  return isServer && port !== undefined ? `service://${namespace}/${name}:${port.port}` : null;
};

const isHeadlessService = (service: KubeObject): boolean =>
  asBuiltInKind('Service', service).spec?.clusterIP === 'None';

/**
 * Recognises Prometheus Services by name and port. A headless Service, such as `prometheus-operated`, is used only if
 * its namespace has no other Prometheus Service.
 */
export const listPrometheusAddresses = (services: readonly KubeObject[]): readonly string[] => {
  const servers = services.filter((service) => toPrometheusAddress(service) !== null);
  const hasRegularServiceInNamespace = ({ metadata }: KubeObject): boolean =>
    servers.some((service) => service.metadata.namespace === metadata.namespace && !isHeadlessService(service));
  return servers
    .filter((service) => !isHeadlessService(service) || !hasRegularServiceInNamespace(service))
    .map(toPrometheusAddress)
    .filter((address) => address !== null);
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
  /** The preset that `preset: auto` detected, or null if the metrics are not named after a preset. */
  readonly preset: string | null;
  readonly hasLatency: boolean;
  /** The rule ids of pre-flight's findings about these metrics. */
  readonly findingRuleIds: readonly string[];
}

export type MetricsProbeResult = FoundMetrics | { readonly hasData: false; readonly why: string };

/** Runs the pre-flight metrics check once, without waiting for new scrapes. */
export const probeStableMetrics = async (input: PreflightContext): Promise<MetricsProbeResult> => {
  const { cluster, workload, spec, presets, now, signal } = input;
  // An app may count trial scrapes as requests, and they would tell `init` nothing.
  const provider = input.provider && { ...input.provider, enableDirectScrape: async () => null };
  const { target, routeSelection, cache: seen } = await discoverWorkloadAndRoute(input, buildWorkloadRequest(input));
  if (target === null || routeSelection === null)
    return { hasData: false, why: 'The Deployment cannot be released as it is.' };
  const readResult = await readObjects(
    cluster,
    [...routeSelection.router.listReads(target), ...workload.listReads(target, true)],
    signal,
  );
  if (readResult.kind === 'failed') return { hasData: false, why: `Cannot read ${readResult.what}.` };
  const cache = seen.merge(readResult.cache);
  const checkInput = { spec, provider, presets, dataPlanes: routeSelection.router.dataPlanes, workload, now, signal };
  const { metrics, findings } = await validateMetrics(checkInput, target, cache);
  if (hasErrors(findings))
    return { hasData: false, why: findings.find(({ severity }) => severity === 'error')?.message ?? '' };
  const [name = ''] = metrics[0]?.name.split(':') ?? [];
  return {
    hasData: true,
    preset: PRESET_NAMES.includes(name) ? name : null,
    hasLatency: metrics.some(({ kind }) => kind === 'latency'),
    findingRuleIds: findings.map(({ rule }) => rule),
  };
};
