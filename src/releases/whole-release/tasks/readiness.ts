// The task that waits for a workload of the release to become ready.

import { readPodWarnings } from '../../../base/calls/read-pod-warnings.ts';
import { createApiTimeout } from '../../../base/calls/retry.ts';
import { parseDeployment } from '../../../base/kube/deployment.ts';
import { canUpdateEndWithoutLastPods, formatMissingPodsWarning } from '../../../base/kube/mostly-ready.ts';
import { DEPLOYMENT, type KubeObject, POD } from '../../../base/kube/objects.ts';
import { findPermanentStartFailure } from '../../../base/kube/pod-start.ts';
import { describeWhyPodIsPending } from '../../../base/kube/pod-trouble.ts';
import { createListRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { formatPodLabelSelector, getWorkloadReadiness, listWorkloadImages } from '../../../base/kube/workloads.ts';
import type { ReasonCode } from '../../../base/model/reason.ts';
import { formatDuration } from '../../../base/util/format.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { formatObjectName } from '../plan/compare.ts';
import { createTaskFailure, TASK_DONE, type Task } from './result.ts';
import { buildTaskKey, readLiveObject, type TaskContext } from './task.ts';

/** A new pod that cannot start fails the task only after this long. */
const STARTUP_GRACE_MS = 60_000;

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
    const podList = await context.wholeRelease.cluster.list(
      createListRef(POD, ref.namespace, formatPodLabelSelector(live)),
      createApiTimeout(),
    );
    const images = JSON.stringify(listWorkloadImages(live));
    const runsCurrentImages = (pod: KubeObject): boolean =>
      listWorkloadImages({ ...pod, spec: { template: pod } }).every(({ image }) => images.includes(image));
    const pods = (podList.kind === 'ok' ? podList.value : []).filter(
      (pod) => pod.metadata.deletionTimestamp === undefined,
    );
    const wait = { now: context.wholeRelease.clock.now(), timeoutMs: context.readyTimeoutMs };
    const warnings = await readPodWarnings(context.wholeRelease.cluster, pods, wait);
    // A pod that cannot start fails the task only if it runs the new images, because old pods may be failing too. It
    // also gets a grace period, because a service that it depends on may have just been created.
    const permanentFailure =
      elapsedMs < STARTUP_GRACE_MS
        ? null
        : findPermanentStartFailure(pods.filter(runsCurrentImages), { ...wait, warnings });
    const podProblem = permanentFailure ?? describeWhyPodIsPending(pods, warnings);
    const why = `${readiness.why}${podProblem === null ? '' : `; ${podProblem}`}`;
    const { missingPodsSince } = context.wholeRelease;
    const key = buildTaskKey('await', ref);
    if (
      ref.kind === DEPLOYMENT.kind &&
      canUpdateEndWithoutLastPods(parseDeployment(live), pods, { ...wait, warnings })
    ) {
      const since = missingPodsSince.get(key) ?? wait.now;
      missingPodsSince.set(key, since);
      if (wait.now - since < wait.timeoutMs) return { kind: 'waiting', why: `${name} (${why})` };
      missingPodsSince.delete(key);
      return { kind: 'done', note: formatMissingPodsWarning(name, why) };
    }
    missingPodsSince.delete(key);
    if (readiness.kind === 'failed' || permanentFailure !== null)
      return createTaskFailure(code, `${name} did not become ready (${why})`);
    if (elapsedMs >= limitMs)
      return createTaskFailure(code, `${name} was not ready within ${formatDuration(limitMs)} (${why})`);
    return { kind: 'waiting', why: `${name} (${why})` };
  },
});
