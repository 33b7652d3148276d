import { readObjects } from '../../../base/calls/read-objects.ts';
import { type KubeObject, type ObjectCache, POD } from '../../../base/kube/objects.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import { FAILED_KEY } from '../../../base/model/count-keys.ts';
import type { UnsharedLogErrors } from '../../../base/model/logs.ts';
import type { PodNote } from '../../../base/model/outcome.ts';
import {
  computeMeanPodUsage,
  POD_METRICS,
  type PodDiagnostics,
  type PodResourceUsage,
} from '../../../base/model/pod-diagnostics.ts';
import { getRouteCount, listCountedRoutes } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { getReachedStepWeight } from '../../../base/model/trickle.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { countUnsharedLogErrors, explainOpaqueRoutes, groupCanaryLogErrors } from '../../analysis/logs.ts';
import { canCompareLogsAtWeight } from '../machine/logs.ts';
import type { ReconcileContext } from './context.ts';
import { listFailedJobCheckPods } from './jobs.ts';
import { listContainerStates, readFailedPodStatesAndLogs, sortPodsWorstFirst } from './pod-notes.ts';

const LOG_LIMITS = { pods: 3, containers: 2, lines: 5_000 } as const;

const DIAGNOSTICS_TIMEOUT_MS = 5_000;

export interface PodReport {
  readonly pods: readonly PodNote[];
  readonly diagnostics?: PodDiagnostics;
}

/**
 * Collects pod states, logs and resource usage before the pods are deleted, including those of a failed Job check. It
 * never throws, and leaves out anything that cannot be read.
 */
export const collectPodReport = async (context: ReconcileContext, rollout: Rollout): Promise<PodReport> => {
  const { cluster, workload, cancelSignal } = context;
  const { target } = rollout.plan;
  const signal = AbortSignal.timeout(DIAGNOSTICS_TIMEOUT_MS);
  try {
    const [read, jobPods] = await Promise.all([
      readObjects(cluster, workload.listReads(target, true), signal),
      listFailedJobCheckPods(context, rollout, signal),
    ]);
    if (read.kind === 'failed') return { pods: [] };
    const failedPods = [...jobPods, ...sortPodsWorstFirst(workload.listPods(read.cache, target, 'canary'))];
    const [pods, diagnostics] = await Promise.all([
      rollout.phase === 'rolling-back' || hasStageFlag(rollout.stage, 'isControl')
        ? readFailedPodStatesAndLogs(context, failedPods, signal)
        : [],
      // A cancelled job skips the diagnostics, because it has only seconds left.
      cancelSignal.aborted
        ? null
        : readPodDiagnostics(context, rollout, read.cache, AbortSignal.any([signal, cancelSignal])),
    ]);
    return diagnostics === null ? { pods } : { pods, diagnostics };
  } catch {
    return { pods: [] };
  }
};

type DiagnosticsContext = Pick<ReconcileContext, 'cluster' | 'workload' | 'clock' | 'readsLogs'>;

export const readPodDiagnostics = async (
  context: DiagnosticsContext,
  rollout: Rollout,
  cache: ObjectCache,
  signal: AbortSignal,
): Promise<PodDiagnostics> => {
  const { cluster, workload, readsLogs = true } = context;
  const { target } = rollout.plan;
  const readVersionUsage = async (version: VersionRole): Promise<PodResourceUsage | null> => {
    const listResult = await cluster.list({ ...workload.getPodsRef(cache, target, version), ...POD_METRICS }, signal);
    return listResult.kind === 'ok' ? computeMeanPodUsage(listResult.value) : null;
  };
  const readLogs = (version: VersionRole): Promise<readonly string[]> =>
    readVersionLogs(context, rollout, version, readsLogs ? workload.listPods(cache, target, version) : [], signal);
  const [stable, canary, canaryLogs] = await Promise.all([
    readVersionUsage('stable'),
    readVersionUsage('canary'),
    readLogs('canary'),
  ]);
  // Stable's logs are read only if the canary logged errors that must be compared with them.
  const hasCanaryErrors = groupCanaryLogErrors(canaryLogs, []).length > 0;
  const logErrors = hasCanaryErrors ? groupCanaryLogErrors(canaryLogs, await readLogs('stable')) : [];
  const lastStepWeight = rollout.record.steps.map(getReachedStepWeight).at(-1) ?? 0;
  const failedRoutes = rollout.analysis.metrics.flatMap(({ counts }) =>
    listCountedRoutes(counts?.canary ?? {}).filter(
      (route) => getRouteCount(counts?.canary ?? {}, FAILED_KEY, route) > 0,
    ),
  );
  const reported = JSON.stringify([rollout.reason, rollout.record.steps, failedRoutes]);
  const logLines = explainOpaqueRoutes(reported, canaryLogs);
  const routes = logLines.length > 0 && { routes: { logLines } };
  return { lastStepWeight, resourceUsage: { stable, canary }, logErrors, ...routes };
};

/** Counts the errors that only one version logs. Returns null if the logs of a version cannot be read. */
export const readUnsharedLogErrors = async (
  context: DiagnosticsContext,
  rollout: Rollout,
  cache: ObjectCache,
  signal: AbortSignal,
): Promise<UnsharedLogErrors | null> => {
  const { cluster, workload, readsLogs = true } = context;
  const readLogs = async (version: VersionRole): Promise<readonly string[]> => {
    const pods = await cluster.list(workload.getPodsRef(cache, rollout.plan.target, version), signal);
    // The canary's pods were ready when this stage began, so the errors of their start are left out.
    const since = version === 'canary' ? rollout.stage.since : undefined;
    return pods.kind === 'ok' ? readVersionLogs(context, rollout, version, pods.value, signal, since) : [];
  };
  const canaryLogs = readsLogs ? await readLogs('canary') : [];
  if (canaryLogs.length === 0) return null;
  const allErrors = countUnsharedLogErrors(canaryLogs, []);
  if (allErrors.canary === 0) return allErrors;
  const stableLogs = await readLogs('stable');
  return stableLogs.length === 0 ? null : countUnsharedLogErrors(canaryLogs, stableLogs);
};

/**
 * The logs start at the canary's first user request, if it had one. Startup messages would otherwise look new, because
 * stable logged them long ago. If all users moved at once, stable's usual errors are in the period before that.
 */
const readVersionLogs = async (
  context: DiagnosticsContext,
  rollout: Rollout,
  version: VersionRole,
  pods: readonly KubeObject[],
  signal: AbortSignal,
  since: Ms = rollout.traffic.firstTrafficAt ?? rollout.record.startedAt,
): Promise<readonly string[]> => {
  const { traffic, record } = rollout;
  const periodMs = context.clock.now() - since;
  const wasStableIdle = traffic.firstTrafficAt !== null && !record.steps.some(canCompareLogsAtWeight);
  const seconds = Math.max(1, Math.ceil(periodMs / 1_000)) * (version === 'stable' && wasStableIdle ? 2 : 1);
  const selectedPods = sortPodsWorstFirst(pods).slice(0, LOG_LIMITS.pods);
  return (await Promise.all(selectedPods.map((pod) => readPodLogs(context, rollout, pod, seconds, signal)))).flat();
};

/** Reads the last `seconds` of the logs of a pod's containers that are being released or are not healthy. */
const readPodLogs = async (
  { cluster }: DiagnosticsContext,
  { plan: { target } }: Rollout,
  pod: KubeObject,
  seconds: number,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const ref = createObjectRef(POD, target.namespace, pod.metadata.name);
  const states = listContainerStates(pod);
  const relevantStates = states.filter(
    ({ name, isHealthy }) => !isHealthy || target.images.some(({ container }) => container === name),
  );
  const logReads = (relevantStates.length === 0 ? states : relevantStates)
    .slice(0, LOG_LIMITS.containers)
    .map(async ({ name, restarts }) => {
      const previousFlags = restarts > 0 ? [true, false] : [false];
      const responses = await Promise.all(
        previousFlags.map((previous) => cluster.readLogs(ref, name, LOG_LIMITS.lines, previous, signal, seconds)),
      );
      // While a container waits to restart, its current and previous logs are the same, so duplicates are removed.
      return [...new Set(responses.filter((response) => response.kind === 'ok').map(({ value }) => value))];
    });
  return (await Promise.all(logReads)).flat();
};
