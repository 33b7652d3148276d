import { hasAccount } from './admission.ts';
import type { Context } from './context.ts';
import { JOBS, PODS, timestamp } from './context.ts';
import { isReady } from './kubelet.ts';
import type { KubeObject, PodTemplate } from './objects.ts';
import { isObject, sameJson, viewSpec } from './objects.ts';
import { createPod, livePods } from './replica-sets.ts';
import { find, update } from './store.ts';

const accountOf = (job: KubeObject): string =>
  viewSpec<{ template?: { spec?: { serviceAccountName?: string } } }>(job).template?.spec?.serviceAccountName ??
  'default';

/** One pod, which never ends by itself; none without its ServiceAccount. Nothing runs in it: test/e2e/real-node runs real Jobs. */
export const reconcileJob = (context: Context, known: KubeObject): void => {
  const { namespace = '', name, uid = '' } = known.metadata;
  const job = find(context.store, JOBS, namespace, name);
  if (job === undefined || job.metadata.uid !== uid || job.metadata.deletionTimestamp !== undefined) return;
  if (livePods(context, job).length === 0 && hasAccount(context.store, namespace, accountOf(job))) {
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
  // Each write of a status is an event, which would make the next.
  if (sameJson(before, status)) return;
  update(context.store, JOBS, job, { ...job, status }, { statusOnly: true, manager: 'kube-controller-manager' });
};

/** What runs in the Job's pod ends with this exit code, and is not tried again. */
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
