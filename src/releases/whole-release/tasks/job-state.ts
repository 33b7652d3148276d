// Reads the progress of a Job or Pod that runs as a migration or a Helm hook.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { describeWhyPodIsPending, getJobOutcome } from '../../../base/kube/job-outcome.ts';
import { type KubeObject, POD } from '../../../base/kube/objects.ts';
import { getPodPhase } from '../../../base/kube/pods.ts';
import { createListRef } from '../../../base/kube/refs.ts';
import { isJobKind, isJobOrPod } from '../../../base/kube/workloads.ts';
import type { JobOutcome } from '../../../base/model/checks.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import { asRecord } from '../../../base/util/shape.ts';
import type { WholeRelease } from '../run/session.ts';

export interface RunState extends Pick<JobOutcome, 'state' | 'why'> {
  /** True unless the Job or Pod has ended, or is known to be stuck before its first container starts. */
  readonly isRunning: boolean;
}

/** A pod is Pending while its init containers run, and one of them may be the migration. */
const hasStartedContainer = (pod: KubeObject): boolean =>
  getPodPhase(pod) !== 'Pending' ||
  (asBuiltInKind('Pod', pod).status?.initContainerStatuses ?? []).some(
    ({ state, restartCount = 0 }) => state?.running !== undefined || restartCount > 0,
  );

const isPodStuckPending = (pod: KubeObject): boolean =>
  !hasStartedContainer(pod) && describeWhyPodIsPending([pod]) !== null;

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
  const selector = `batch.kubernetes.io/controller-uid=${job.metadata.uid}`;
  const listResult = await cluster.list(createListRef(POD, job.metadata.namespace ?? '', selector), createApiTimeout());
  const pods = listResult.kind === 'ok' ? listResult.value : [];
  const { state, why } = getJobOutcome(job, pods);
  if (state === 'passed' || state === 'failed') return { state, why, isRunning: false };
  if (pods.some(hasStartedContainer)) return { state: 'started', why, isRunning: true };
  const isIdle = pods.length === 0 ? hasJobNeverHadPods(job, now) : pods.every(isPodStuckPending);
  return { state, why, isRunning: !isIdle };
};

/** Helm waits only for Jobs and Pods. Any other hook counts as passed once it exists. */
export const readMigrationRunState = async (
  { cluster, clock }: Pick<WholeRelease, 'cluster' | 'clock'>,
  live: KubeObject,
): Promise<RunState> => {
  if (isJobKind(live)) return readJobState(cluster, live, clock.now());
  const phase = isJobOrPod(live) ? getPodPhase(live) : 'Succeeded';
  if (phase === 'Failed') return { state: 'failed', why: 'failed', isRunning: false };
  if (phase === 'Succeeded') return { state: 'passed', why: null, isRunning: false };
  return { state: 'started', why: describeWhyPodIsPending([live]), isRunning: !isPodStuckPending(live) };
};
