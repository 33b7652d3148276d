// Reads the progress of a Job or Pod that runs as a migration or a Helm hook.

import { readPodWarnings } from '../../../base/calls/read-pod-warnings.ts';
import { createApiTimeout } from '../../../base/calls/retry.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { describeJobDisruption, getJobOutcome } from '../../../base/kube/job-outcome.ts';
import { type KubeObject, POD } from '../../../base/kube/objects.ts';
import { describePodDisruption, describeWhyPodIsPending } from '../../../base/kube/pod-trouble.ts';
import { getPodPhase } from '../../../base/kube/pods.ts';
import { createListRef } from '../../../base/kube/refs.ts';
import { formatPodLabelSelector, isJobKind, isJobOrPod } from '../../../base/kube/workloads.ts';
import type { JobOutcome } from '../../../base/model/checks.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import { asRecord } from '../../../base/util/shape.ts';
import type { WholeRelease } from '../run/session.ts';

export interface RunState extends Pick<JobOutcome, 'state' | 'why'> {
  /** True unless the Job or Pod has ended, or is known to be stuck before its first container starts. */
  readonly isRunning: boolean;
  /** For a run that failed, how the cluster took its pod away. Null or unset if it failed by itself. */
  readonly disruption?: string | null;
}

/** A pod is Pending while its init containers run, and one of them may be the migration. */
const hasStartedContainer = (pod: KubeObject): boolean =>
  getPodPhase(pod) !== 'Pending' ||
  (asBuiltInKind('Pod', pod).status?.initContainerStatuses ?? []).some(
    ({ state, restartCount = 0 }) => state?.running !== undefined || restartCount > 0,
  );

const isPodStuckPending = (pod: KubeObject, warnings: readonly KubeObject[]): boolean =>
  !hasStartedContainer(pod) && describeWhyPodIsPending([pod], warnings) !== null;

/**
 * A new Job normally gets its first pod within this time. It gets none if it is suspended, or if admission rejects its
 * pods.
 */
const FIRST_POD_TIMEOUT_MS = 30_000;

const hasJobNeverHadPods = (job: KubeObject, now: number): boolean => {
  const { active, failed, succeeded } = asRecord(job['status']);
  return (
    !active && !failed && !succeeded && now - Date.parse(job.metadata.creationTimestamp ?? '') > FIRST_POD_TIMEOUT_MS
  );
};

const readJobState = async (cluster: Cluster, job: KubeObject, now: number): Promise<RunState> => {
  // The label by which a Job selects its pods was renamed in Kubernetes 1.27.
  const selector = formatPodLabelSelector(job) || `job-name=${job.metadata.name}`;
  const listResult = await cluster.list(createListRef(POD, job.metadata.namespace ?? '', selector), createApiTimeout());
  const pods = listResult.kind === 'ok' ? listResult.value : [];
  const warnings = await readPodWarnings(cluster, pods, { now, timeoutMs: FIRST_POD_TIMEOUT_MS });
  const { state, why } = getJobOutcome(job, pods, warnings);
  const disruption = listResult.kind === 'ok' ? describeJobDisruption(job, pods) : null;
  if (state === 'passed' || state === 'failed') return { state, why, isRunning: false, disruption };
  if (pods.some(hasStartedContainer)) return { state: 'started', why, isRunning: true };
  const isIdle =
    pods.length === 0 ? hasJobNeverHadPods(job, now) : pods.every((pod) => isPodStuckPending(pod, warnings));
  return { state, why, isRunning: !isIdle };
};

/** Helm waits only for Jobs and Pods. Any other hook counts as passed once it exists. */
export const readMigrationRunState = async (
  { cluster, clock }: Pick<WholeRelease, 'cluster' | 'clock'>,
  live: KubeObject,
): Promise<RunState> => {
  if (isJobKind(live)) return readJobState(cluster, live, clock.now());
  const phase = isJobOrPod(live) ? getPodPhase(live) : 'Succeeded';
  if (phase === 'Failed') {
    const disruption = describePodDisruption(live);
    return { state: 'failed', why: 'failed', isRunning: false, disruption: disruption && `it ${disruption}` };
  }
  if (phase === 'Succeeded') return { state: 'passed', why: null, isRunning: false };
  const warnings = await readPodWarnings(cluster, [live], { now: clock.now(), timeoutMs: FIRST_POD_TIMEOUT_MS });
  return {
    state: 'started',
    why: describeWhyPodIsPending([live], warnings),
    isRunning: !isPodStuckPending(live, warnings),
  };
};
