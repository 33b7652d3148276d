// Reads the pods' logs for `preset: logs`. Only counts leave this file, so no log text reaches the saved state.

import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { findStatusCondition, isReadyConditionTrue } from '../../../base/kube/conditions.ts';
import { type KubeObject, type ObjectCache, POD } from '../../../base/kube/objects.ts';
import { listContainerStatuses } from '../../../base/kube/pods.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import type { LogCursors, LogsReading, PodLogCounts, VersionLogCounts } from '../../../base/model/logs.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Target } from '../../../base/model/target.ts';
import { asString } from '../../../base/util/shape.ts';
import { type Ms, ok, problem, type Result, type VersionRole } from '../../../base/util/units.ts';
import { computeSinceSeconds, countNewLogErrors, MAX_LINES_PER_READ, MAX_PODS_PER_READ } from '../../analysis/logs.ts';
import type { ReconcileContext } from './context.ts';

const MAX_CONTAINERS_PER_POD = 2;
/** A pod without a readiness probe is ready as soon as it starts, and may still log errors while it connects. */
const STARTUP_MS: Ms = 5_000;

type LogsReader = Pick<ReconcileContext, 'cluster' | 'workload' | 'clock' | 'provider'>;

interface LogsRequest {
  readonly rollout: Rollout;
  readonly cache: ObjectCache;
  readonly from: Ms;
  readonly signal: AbortSignal;
}

/**
 * Lists the containers whose image is released, which leaves out sidecars. If the release names none, it is the
 * container that `kubectl logs` reads:
 * https://kubernetes.io/docs/reference/labels-annotations-taints/#kubectl-kubernetes-io-default-container
 */
export const listContainersForLogs = (pod: KubeObject, { images }: Pick<Target, 'images'>): readonly string[] => {
  const names = (asBuiltInKind('Pod', pod).spec?.containers ?? []).map(({ name }) => name);
  const releasedNames = names.filter((name) => images.some(({ container }) => container === name));
  if (releasedNames.length > 0) return releasedNames.slice(0, MAX_CONTAINERS_PER_POD);
  const defaultName = pod.metadata.annotations?.['kubectl.kubernetes.io/default-container'] ?? '';
  return names.includes(defaultName) ? [defaultName] : names.slice(0, 1);
};

export const isPodReadyAndStaying = (pod: KubeObject): boolean =>
  pod.metadata.deletionTimestamp === undefined && isReadyConditionTrue(pod);

/** Returns when the pod last became ready or restarted a container. A quick restart may leave `Ready` unchanged. */
const getLastStartTime = (pod: KubeObject): Ms => {
  const times = [
    findStatusCondition(asBuiltInKind('Pod', pod).status, 'Ready')?.['lastTransitionTime'],
    ...listContainerStatuses(pod).map(({ state }) => state?.running?.startedAt),
  ];
  return Math.max(...times.map((time) => Date.parse(asString(time) ?? '') || 0));
};

/** Selects the pods for one read. If there are too many, they take turns. */
const selectPodsInTurn = (pods: readonly KubeObject[], count: number, reads: number): readonly KubeObject[] => {
  const start = pods.length <= count ? 0 : (reads * count) % pods.length;
  return [...pods.slice(start), ...pods.slice(0, start)].slice(0, count);
};

const readPodLogCounts = async (
  { cluster, clock, provider }: LogsReader,
  { rollout: { plan, analysis }, from, signal }: LogsRequest,
  pod: KubeObject,
): Promise<Result<PodLogCounts & { readonly cursors: LogCursors }, string>> => {
  const { name } = pod.metadata;
  const ref = createObjectRef(POD, plan.target.namespace, name);
  const counts = { errors: 0, otherLines: 0, coverage: Number.POSITIVE_INFINITY };
  const cursors: Record<string, Ms> = {};
  for (const container of listContainersForLogs(pod, plan.target)) {
    const key = `${name}/${container}`;
    const period = { durationMs: clock.now() - from, lastLineAt: analysis.logs?.cursors[key] ?? null };
    // A log that is followed as an access log is not requested again.
    const lines = provider?.recallLogLines?.(name, container, from) ?? null;
    const log =
      lines === null
        ? await cluster.readLogs(ref, container, MAX_LINES_PER_READ, false, signal, computeSinceSeconds(period))
        : ({ kind: 'ok', value: lines.slice(-MAX_LINES_PER_READ).join('\n') } as const);
    if (log.kind !== 'ok') return problem(`cannot read the log of pod ${name}: ${log.message}`);
    const containerCounts = countNewLogErrors(log.value, period);
    if (containerCounts === null) return problem(`the kubelet returned no log for pod ${name}`);
    counts.errors += containerCounts.errors;
    counts.otherLines += containerCounts.otherLines;
    counts.coverage = Math.min(counts.coverage, containerCounts.coverage);
    cursors[key] = containerCounts.cursor;
  }
  return ok({ ...counts, cursors });
};

/**
 * Reads the pods that were ready for the whole period. A pod whose log cannot be read is left out, as it may just have
 * been deleted. The read fails if that leaves none.
 */
const readVersionLogCounts = async (
  reader: LogsReader,
  request: LogsRequest,
  version: VersionRole,
): Promise<Result<VersionLogCounts & { readonly cursors: LogCursors }, string>> => {
  const { rollout, cache, from, signal } = request;
  const { target, analysis } = rollout.plan;
  const list = await reader.cluster.list(reader.workload.getPodsRef(cache, target, version), signal);
  if (list.kind !== 'ok') return problem(`cannot list the ${version} pods: ${list.message}`);
  const readyPods = list.value.filter(isPodReadyAndStaying);
  const warmUpMs = Math.max(STARTUP_MS, analysis.ignoreFirstMs);
  const warmPods = readyPods.filter((pod) => getLastStartTime(pod) + warmUpMs <= from);
  const selectedPods = selectPodsInTurn(warmPods, MAX_PODS_PER_READ[version], rollout.analysis.logs?.readCount ?? 0);
  const results = await Promise.all(selectedPods.map((pod) => readPodLogCounts(reader, request, pod)));
  const pods = results.filter((result) => result.ok).map(({ value }) => value);
  const failure = results.find((result) => !result.ok);
  if (pods.length === 0 && failure !== undefined) return failure;
  const cursors = Object.fromEntries(pods.flatMap((pod) => Object.entries(pod.cursors)));
  return ok({ readyPods: readyPods.length, pods, cursors });
};

export const readLogErrorCounts = async (reader: LogsReader, request: LogsRequest): Promise<LogsReading> => {
  const period = { from: request.from, to: reader.clock.now() };
  const [canary, stable] = await Promise.all([
    readVersionLogCounts(reader, request, 'canary'),
    readVersionLogCounts(reader, request, 'stable'),
  ]);
  if (!canary.ok) return { kind: 'unreadable', ...period, why: canary.problem };
  if (!stable.ok) return { kind: 'unreadable', ...period, why: stable.problem };
  const cursors = { ...canary.value.cursors, ...stable.value.cursors };
  return { kind: 'counted', ...period, countsByVersion: { canary: canary.value, stable: stable.value }, cursors };
};
