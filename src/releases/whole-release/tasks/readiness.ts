// The task that waits for a workload of the release to become ready.

import { readPodWarnings } from '../../../base/calls/read-pod-warnings.ts';
import { createApiTimeout } from '../../../base/calls/retry.ts';
import { findConditionMessage, parseDeployment } from '../../../base/kube/deployment.ts';
import {
  canUpdateEndWithoutLastPods,
  findVersionTrouble,
  formatMissingPodsWarning,
  isDeploymentMostlyReady,
} from '../../../base/kube/mostly-ready.ts';
import { DEPLOYMENT, type KubeObject, POD } from '../../../base/kube/objects.ts';
import { findPermanentStartFailure, type PodWait } from '../../../base/kube/pod-start.ts';
import { describeWhyPodIsPending, listPodTroubles } from '../../../base/kube/pod-trouble.ts';
import { createListRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import { formatPodLabelSelector, getWorkloadReadiness, listWorkloadImages } from '../../../base/kube/workloads.ts';
import type { ReasonCode } from '../../../base/model/reason.ts';
import { formatDuration } from '../../../base/util/format.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { formatObjectName } from '../plan/compare.ts';
import { createTaskFailure, TASK_DONE, type Task } from './result.ts';
import { buildTaskKey, readLiveObject, type TaskContext } from './task.ts';

/** A new pod that cannot start fails the task only after this long. */
const STARTUP_GRACE_MS = 60_000;

const readWorkloadPods = async (
  { wholeRelease: { cluster, clock }, readyTimeoutMs }: TaskContext,
  workload: KubeObject,
): Promise<{ readonly pods: readonly KubeObject[]; readonly wait: PodWait }> => {
  const ref = createListRef(POD, workload.metadata.namespace ?? '', formatPodLabelSelector(workload));
  const podList = await cluster.list(ref, createApiTimeout());
  const pods = (podList.kind === 'ok' ? podList.value : []).filter(
    (pod) => pod.metadata.deletionTimestamp === undefined,
  );
  const wait = { now: clock.now(), timeoutMs: readyTimeoutMs };
  return { pods, wait: { ...wait, warnings: await readPodWarnings(cluster, pods, wait) } };
};

/** Names a pod of the workload that has no node, mount or address, with the cause. Returns null if there is none. */
export const describeBlockedPod = async (context: TaskContext, ref: ObjectRef): Promise<string | null> => {
  const workload = await readLiveObject(context, ref);
  if (!workload.ok || workload.value === null) return null;
  const { pods, wait } = await readWorkloadPods(context, workload.value);
  const [trouble] = listPodTroubles(pods, wait.warnings);
  return trouble?.kind === 'blocked' ? trouble.text : null;
};

const describeMissingPods = (workload: KubeObject, pods: readonly KubeObject[], wait: PodWait): string | null => {
  if (workload.kind === DEPLOYMENT.kind) {
    const deployment = parseDeployment(workload);
    const rejection = findConditionMessage(deployment.status, 'ReplicaFailure', 'True');
    if (rejection !== null) return toSanitizedLine(`pods cannot be created: ${rejection}`);
    const trouble = isDeploymentMostlyReady(deployment) ? findVersionTrouble(pods, wait) : undefined;
    if (trouble !== undefined) return trouble.text;
  }
  return describeWhyPodIsPending(pods, wait.warnings);
};

export const buildAwaitReadyTask = (context: TaskContext, ref: ObjectRef, code: ReasonCode): Task => ({
  key: buildTaskKey('await', ref),
  run: async (elapsedMs) => {
    const workload = await readLiveObject(context, ref);
    if (!workload.ok) return workload.problem;
    const live = workload.value;
    const name = formatObjectName(ref);
    if (live === null) return createTaskFailure(code, `${name} no longer exists`);
    const readiness = getWorkloadReadiness(live);
    if (readiness.kind === 'ready') {
      context.log(`${name} is ready`);
      return TASK_DONE;
    }
    // The timeout scales with the number of replicas, because a rolling update replaces pods one after another.
    const replicas =
      Number(asRecord(live['spec'])['replicas'] ?? asRecord(live['status'])['desiredNumberScheduled']) || 1;
    const limitMs = context.readyTimeoutMs * Math.max(1, replicas);
    const images = listWorkloadImages(live).map(({ image }) => image);
    const runsCurrentImages = (pod: KubeObject): boolean =>
      listWorkloadImages({ ...pod, spec: { template: pod } }).every(({ image }) => images.includes(image));
    const { pods, wait } = await readWorkloadPods(context, live);
    // A pod that cannot start fails the task only if it runs the new images, because old pods may be failing too. It
    // also gets a grace period, because a service that it depends on may have just been created.
    const permanentFailure =
      elapsedMs < STARTUP_GRACE_MS ? null : findPermanentStartFailure(pods.filter(runsCurrentImages), wait);
    const podProblem = permanentFailure ?? describeMissingPods(live, pods, wait);
    const why = `${readiness.why}${podProblem === null ? '' : `; ${podProblem}`}`;
    const { missingPodsSince } = context.wholeRelease;
    const key = buildTaskKey('await', ref);
    if (ref.kind === DEPLOYMENT.kind && canUpdateEndWithoutLastPods(parseDeployment(live), pods, wait)) {
      const since = missingPodsSince.get(key) ?? wait.now;
      missingPodsSince.set(key, since);
      const remainingMs = since + wait.timeoutMs - wait.now;
      if (remainingMs > 0) return { kind: 'waiting', why: `${name} (${why})`, remainingMs };
      missingPodsSince.delete(key);
      return { kind: 'done', note: formatMissingPodsWarning(name, why) };
    }
    // A failed list of the pods does not restart the wait.
    if (pods.length === 0 && missingPodsSince.has(key) && elapsedMs < limitMs)
      return { kind: 'waiting', why: `${name} (${why})`, remainingMs: limitMs - elapsedMs };
    missingPodsSince.delete(key);
    if (readiness.kind === 'failed' || permanentFailure !== null)
      return createTaskFailure(code, `${name} did not become ready (${why})`);
    if (elapsedMs >= limitMs)
      return createTaskFailure(code, `${name} was not ready within ${formatDuration(limitMs)} (${why})`);
    return { kind: 'waiting', why: `${name} (${why})`, remainingMs: limitMs - elapsedMs };
  },
});
