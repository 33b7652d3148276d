// Finds a Prometheus that has stable's request metrics, and the preset that matches them.
import { hasErrors } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { type KubeObject, listRef, SERVICE } from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import { discoverTarget } from '../../preflight/needed-permissions.ts';
import type { InputWithPaths } from '../../preflight/preflight.ts';
import { checkMetrics } from '../../preflight/validate-metrics.ts';
import { requestOf } from '../../preflight/workload-request.ts';
import { PRESET_NAMES } from '../../providers/presets/index.ts';
import { mergeCaches, readAll } from '../../rollout/reconciler/observe.ts';

/** Where Prometheus is looked for if Services cannot be listed across the cluster. */
const USUAL_NAMESPACES = ['monitoring', 'prometheus', 'observability', 'istio-system'];

const SERVER = /prometheus|thanos-query/;
/** Charts name these after Prometheus too. */
const NOT_A_SERVER = /operator|exporter|alertmanager|adapter|pushgateway|kube-state|grafana|reloader|thanos-discovery/;

const addressOf = (service: KubeObject): string | null => {
  const { name, namespace } = service.metadata;
  const ports = asKind('Service', service).spec?.ports ?? [];
  const port =
    ports.find((one) => one.port === 9090 || String(one.targetPort) === '9090') ??
    ports.find((one) => /^(http-)?web$/.test(one.name ?? ''));
  // Only the end of the name says what the Service is: a Helm release may be called `prometheus-operator`.
  const isServer = SERVER.test(name) && (name.endsWith('prometheus') || !NOT_A_SERVER.test(name));
  return isServer && port !== undefined ? `service://${namespace}/${name}:${port.port}` : null;
};

const isHeadless = (service: KubeObject): boolean => asKind('Service', service).spec?.clusterIP === 'None';

/** By name and port. A headless Service, such as `prometheus-operated`, counts only where its namespace has no other. */
export const prometheusAddresses = (services: readonly KubeObject[]): readonly string[] => {
  const servers = services.filter((one) => addressOf(one) !== null);
  const hasOther = ({ metadata }: KubeObject): boolean =>
    servers.some((one) => one.metadata.namespace === metadata.namespace && !isHeadless(one));
  return servers.filter((one) => !isHeadless(one) || !hasOther(one)).flatMap((one) => addressOf(one) ?? []);
};

export const findPrometheus = async (
  cluster: Cluster,
  namespace: string,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const all = await cluster.list(listRef(SERVICE, ''), signal);
  const lists =
    all.kind === 'ok'
      ? [all]
      : await Promise.all(
          [...new Set([namespace, ...USUAL_NAMESPACES])].map((one) => cluster.list(listRef(SERVICE, one), signal)),
        );
  return prometheusAddresses(lists.flatMap((one) => (one.kind === 'ok' ? one.value : [])));
};

export type Analysis =
  /** `preset`: the name that `preset: auto` gave its metrics, if it is a preset's. */
  { readonly hasData: true; readonly preset: string | null } | { readonly hasData: false; readonly why: string };

/** Runs pre-flight's metric check once, without waiting for scrapes. */
export const tryMetrics = async (input: InputWithPaths): Promise<Analysis> => {
  const { cluster, workload, spec, source, presets, now, signal } = input;
  const { target, chosen, seen } = await discoverTarget(input, requestOf(input));
  if (target === null || chosen === null) return { hasData: false, why: 'The Deployment cannot be released as it is.' };
  const read = await readAll(cluster, [...chosen.router.reads(target), ...workload.reads(target, true)], signal);
  if (read.kind === 'failed') return { hasData: false, why: `Cannot read ${read.what}.` };
  const cache = mergeCaches(seen, read.seen);
  const { metrics, findings } = await checkMetrics({ spec, source, presets, workload, now, signal }, target, cache);
  if (hasErrors(findings))
    return { hasData: false, why: findings.find(({ severity }) => severity === 'error')?.message ?? '' };
  const [name = ''] = metrics[0]?.name.split(':') ?? [];
  return { hasData: true, preset: PRESET_NAMES.includes(name) ? name : null };
};
