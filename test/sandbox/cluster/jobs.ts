import { hasServiceAccount } from './admission.ts';
import type { ClusterContext } from './context.ts';
import { formatCurrentTimestamp, JOBS, PODS } from './context.ts';
import { isSandboxPodReady, TERMINATION_MESSAGE } from './kubelet.ts';
import type { KubeObject, PodTemplate } from './objects.ts';
import { isEqualAsJson, isObject, viewSpec } from './objects.ts';
import { createPodFromTemplate, listOwnedLivePods } from './replica-sets.ts';
import { findStoredObject, updateStoredObject } from './store.ts';

const getJobServiceAccountName = (job: KubeObject): string =>
  viewSpec<{ template?: { spec?: { serviceAccountName?: string } } }>(job).template?.spec?.serviceAccountName ??
  'default';

/**
 * Gives a Job one pod, unless its ServiceAccount is missing. The pod runs nothing and never ends by itself. Real Jobs
 * are tested in test/e2e/real-node.
 */
export const reconcileJob = (context: ClusterContext, changedJob: KubeObject): void => {
  const { namespace = '', name, uid = '' } = changedJob.metadata;
  const job = findStoredObject(context.store, JOBS, namespace, name);
  if (job === undefined || job.metadata.uid !== uid || job.metadata.deletionTimestamp !== undefined) return;
  if (
    listOwnedLivePods(context, job).length === 0 &&
    hasServiceAccount(context.store, namespace, getJobServiceAccountName(job))
  ) {
    createPodFromTemplate(context, job, {
      'job-name': name,
      'batch.kubernetes.io/job-name': name,
      'batch.kubernetes.io/controller-uid': uid,
    });
  }
  const pods = listOwnedLivePods(context, job);
  const before = isObject(job.status) ? job.status : {};
  const { startTime = formatCurrentTimestamp() } = before;
  const status = { ...before, startTime, active: pods.length, ready: pods.filter(isSandboxPodReady).length };
  // Skips an unchanged status, because each write is an event that would trigger another reconciliation.
  if (isEqualAsJson(before, status)) return;
  updateStoredObject(
    context.store,
    JOBS,
    job,
    { ...job, status },
    { statusOnly: true, manager: 'kube-controller-manager' },
  );
};

/** Ends the Job's pod with this exit code. A failed Job is not retried. */
export const finishJob = (context: ClusterContext, job: KubeObject, exitCode: number): void => {
  const [phase, reason, condition] =
    exitCode === 0
      ? ['Succeeded', 'Completed', { type: 'Complete', status: 'True', reason: 'CompletionsReached' }]
      : ['Failed', 'Error', { type: 'Failed', status: 'True', reason: 'BackoffLimitExceeded' }];
  const status = { conditions: [condition] };
  updateStoredObject(
    context.store,
    JOBS,
    job,
    { ...job, status },
    { statusOnly: true, manager: 'kube-controller-manager' },
  );
  for (const pod of listOwnedLivePods(context, job)) {
    const containerStatuses = viewSpec<PodTemplate['spec']>(pod).containers.map(({ name }) => ({
      name,
      state: { terminated: { exitCode, reason, message: TERMINATION_MESSAGE } },
    }));
    updateStoredObject(
      context.store,
      PODS,
      pod,
      { ...pod, status: { phase, containerStatuses } },
      { statusOnly: true, manager: 'kubelet' },
    );
  }
};
