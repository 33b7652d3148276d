import { hasAccount } from './admission.ts';
import type { Context } from './context.ts';
import { JOBS, PODS, timestamp } from './context.ts';
import { isReady } from './kubelet.ts';
import type { KubeObject, PodTemplate } from './objects.ts';
import { isObject, sameJson, viewSpec } from './objects.ts';
import { createPod, livePods } from './replica-sets.ts';
import { find, update } from './store.ts';

const getJobServiceAccountName = (job: KubeObject): string =>
  viewSpec<{ template?: { spec?: { serviceAccountName?: string } } }>(job).template?.spec?.serviceAccountName ??
  'default';

/**
 * Gives a Job one pod, unless its ServiceAccount is missing. The pod runs nothing and never ends by itself. Real Jobs
 * are tested in test/e2e/real-node.
 */
export const reconcileJob = (context: Context, changedJob: KubeObject): void => {
  const { namespace = '', name, uid = '' } = changedJob.metadata;
  const job = find(context.store, JOBS, namespace, name);
  if (job === undefined || job.metadata.uid !== uid || job.metadata.deletionTimestamp !== undefined) return;
  if (livePods(context, job).length === 0 && hasAccount(context.store, namespace, getJobServiceAccountName(job))) {
    createPod(context, job, {
      'job-name': name,
      'batch.kubernetes.io/job-name': name,
      'batch.kubernetes.io/controller-uid': uid,
    });
  }
  const pods = livePods(context, job);
  const before = isObject(job.status) ? job.status : {};
  const { startTime = timestamp() } = before;
  const status = { ...before, startTime, active: pods.length, ready: pods.filter(isReady).length };
  // Skips an unchanged status, because each write is an event that would trigger another reconciliation.
  if (sameJson(before, status)) return;
  update(context.store, JOBS, job, { ...job, status }, { statusOnly: true, manager: 'kube-controller-manager' });
};

/** Ends the Job's pod with this exit code. A failed Job is not retried. */
export const endJob = (context: Context, job: KubeObject, exitCode: number): void => {
  const [phase, reason, condition] =
    exitCode === 0
      ? ['Succeeded', 'Completed', { type: 'Complete', status: 'True', reason: 'CompletionsReached' }]
      : ['Failed', 'Error', { type: 'Failed', status: 'True', reason: 'BackoffLimitExceeded' }];
  const status = { conditions: [condition] };
  update(context.store, JOBS, job, { ...job, status }, { statusOnly: true, manager: 'kube-controller-manager' });
  for (const pod of livePods(context, job)) {
    const containerStatuses = viewSpec<PodTemplate['spec']>(pod).containers.map(({ name }) => ({
      name,
      state: { terminated: { exitCode, reason } },
    }));
    update(
      context.store,
      PODS,
      pod,
      { ...pod, status: { phase, containerStatuses } },
      { statusOnly: true, manager: 'kubelet' },
    );
  }
};
