// Finds out whether stable writes an access log, and drafts the metrics that read it.

import { asBuiltInKind } from '../../base/kube/built-in.ts';
import { type KubeObject, type ObjectCache, POD, SERVICE } from '../../base/kube/objects.ts';
import { getPodSpec, listContainersAndSidecars, listObjectItems } from '../../base/kube/pods.ts';
import { createObjectRef } from '../../base/kube/refs.ts';
import { ACCESS_LOG_METRIC_NAME, formatAccessLogSelector } from '../../base/model/access-log.ts';
import type { EvidenceSpec, PresetSpec } from '../../base/model/metric-spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { Ms } from '../../base/util/units.ts';
import { createAccessLogReader, describeProbedPod, splitOffTimestamp } from '../../core/analysis/logs.ts';
import { isPodReadyAndStaying, listContainersForLogs } from '../../core/rollout/rehearsal.ts';
import type { PreflightInput } from '../context.ts';
import { ADDED_LOG_TIMEOUT_MS, mayReadLogs } from './logs.ts';
import { buildErrorRateMetric, buildLatencyMetric } from './preset-metrics.ts';

/** One pod may be on a node that is down, or have a log that was just rotated. */
const MAX_PODS_TO_READ = 3;
const MAX_LINES_TO_READ = 1_000;
const MAX_AGE_SECONDS = 24 * 3_600;
/** Pods that have only just become ready get this long to log a first request. */
const FIRST_REQUEST_MS: Ms = 2_500;

interface AccessLogSearch {
  readonly input: Pick<PreflightInput, 'spec' | 'workload' | 'signal'> &
    Partial<LogReader & Pick<PreflightInput, 'clock'>>;
  readonly target: Target;
  readonly cache: ObjectCache;
}

interface LogReader {
  readonly cluster: Pick<Cluster, 'readLogs'>;
  readonly signal: AbortSignal;
}

/**
 * Lists the containers that may have the access log. Only one is read, so that no request counts twice. The one behind
 * the Service comes first, because a proxy also logs the requests that the app never answers.
 */
const listCandidateContainers = (pod: KubeObject, target: Target, service: KubeObject | null): readonly string[] => {
  const servicePorts = service === null ? [] : listObjectItems(asBuiltInKind('Service', service).spec?.ports);
  const targetPorts = servicePorts.map(({ port, targetPort }) => targetPort ?? port);
  const front = listContainersAndSidecars(getPodSpec(pod)).find(({ ports }) =>
    listObjectItems(ports).some(({ name, containerPort }) =>
      targetPorts.some((port) => port === name || port === containerPort),
    ),
  );
  const released = listContainersForLogs(pod, target);
  return [...new Set(front === undefined ? released : [front.name, ...released])];
};

const inspectContainerLogs = async ({ cluster, signal }: LogReader, pods: readonly KubeObject[], container: string) => {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(ADDED_LOG_TIMEOUT_MS)]);
  const logs = await Promise.all(
    pods.map(async (pod) => {
      const ref = createObjectRef(POD, pod.metadata.namespace ?? '', pod.metadata.name);
      const log = await cluster.readLogs(ref, container, MAX_LINES_TO_READ, false, deadline, MAX_AGE_SECONDS);
      const lines = log.kind === 'ok' ? log.value.split('\n').map(splitOffTimestamp) : [];
      return createAccessLogReader()(lines, describeProbedPod(pod));
    }),
  );
  const requests = logs.flatMap((log) => log.requests);
  return {
    container,
    hasRequests: requests.length > 0,
    hasUsers: logs.some(({ users }) => users.length > 0),
    hasDurations: 2 * requests.filter(({ seconds }) => seconds !== null).length > requests.length,
    logsProbes: logs.some(({ hasProbes }) => hasProbes),
  };
};

const findAccessLog = async (reader: LogReader, pods: readonly KubeObject[], containers: readonly string[]) => {
  const logs = await Promise.all(containers.map((container) => inspectContainerLogs(reader, pods, container)));
  return logs.find(({ hasUsers }) => hasUsers) ?? logs.find(({ hasRequests }) => hasRequests);
};

/**
 * Returns an error metric if stable's log has request lines, and a latency metric if those have durations. A log that
 * is forbidden or unreadable yields no metric and no finding.
 */
export const draftAccessLogMetrics = async (
  { input, target, cache }: AccessLogSearch,
  settings: PresetSpec,
): Promise<readonly EvidenceSpec[]> => {
  const { spec, cluster, workload, clock, signal } = input;
  const pods = workload.listPods(cache, target, 'stable').filter(isPodReadyAndStaying).slice(0, MAX_PODS_TO_READ);
  // A worker's log has only the requests that it sends, and its probes.
  if (cluster === undefined || !mayReadLogs(spec) || target.service === null || pods[0] === undefined) return [];
  const service = cache.get(createObjectRef(SERVICE, target.namespace, target.service));
  const containers = listCandidateContainers(pods[0], target, service);
  let log = await findAccessLog({ cluster, signal }, pods, containers);
  const readySince = Math.min(...pods.map((pod) => describeProbedPod(pod).readySince ?? 0));
  if (log === undefined && clock !== undefined && clock.now() < readySince + FIRST_REQUEST_MS) {
    await clock.sleepUntil(Math.min(clock.now(), readySince) + FIRST_REQUEST_MS, signal);
    log = await findAccessLog({ cluster, signal }, pods, containers);
  }
  if (log === undefined) return [];

  // The provider leaves out probes and scrapes itself, so the analysis must not subtract them again.
  const disabledChecks = [...new Set([...(settings.disabledChecks ?? []), 'exclude-probes' as const])];
  const preset = { ...settings, disabledChecks };
  const selector = formatAccessLogSelector(log);
  const variant = {
    protocol: 'http',
    requests: selector,
    failures: selector,
    histogram: selector,
    latencyUnit: 's',
  } as const;
  const errorsName = log.hasDurations ? `${ACCESS_LOG_METRIC_NAME}: failures` : ACCESS_LOG_METRIC_NAME;
  const errors = buildErrorRateMetric(preset, errorsName, variant, target);
  const latency = log.hasDurations && buildLatencyMetric(preset, `${ACCESS_LOG_METRIC_NAME}: latency`, variant, target);
  return (latency ? [errors, latency] : [errors]).map((metric) => ({ ...metric, source: 'access-log' }));
};
