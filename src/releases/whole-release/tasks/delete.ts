// Deletes objects for a release with the `helm`, `apply` or `migrations` input. Every such deletion by the action goes
// through this file, which keeps any of the user's objects that may hold data.

import { buildDeleteRequest } from '../../../base/kube/managed.ts';
import type { KubeObject, WriteRequest } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { isJobOrPod } from '../../../base/kube/workloads.ts';
import { hasActiveJobs, hasKeepResourcePolicy } from '../objects/retention.ts';
import { formatObjectName } from '../plan/compare.ts';
import type { WholeRelease } from '../run/session.ts';
import { readMigrationRunState } from './job-state.ts';
import { describeDataLostWithObject } from './owned-claims.ts';
import type { TaskResult } from './result.ts';
import { type TaskContext, writeWithRetry } from './task.ts';

/** Returns a clause that completes "It was not deleted, because …", or null if the object may be deleted. */
export const findReasonToKeepObject = async (wholeRelease: WholeRelease, live: KubeObject): Promise<string | null> => {
  if (isJobOrPod(live)) {
    const { isRunning } = await readMigrationRunState(wholeRelease, live);
    return isRunning ? 'it is still running' : null;
  }
  if (hasKeepResourcePolicy(live)) return 'it is marked `helm.sh/resource-policy: keep`';
  return describeDataLostWithObject(wholeRelease.cluster, live);
};

const buildDeleteRequestSparingActiveJobs = (ref: ObjectRef, live: KubeObject): WriteRequest =>
  // A CronJob with running Jobs is deleted with the `Orphan` policy, so that those Jobs can finish.
  buildDeleteRequest(ref, live, hasActiveJobs(live) ? 'Orphan' : 'Background');

export interface DeleteOptions {
  readonly ref: ObjectRef;
  /**
   * Decides from the live object whether to delete it. If the object changes before the deletion, the request gets a
   * conflict and the function is called again.
   */
  readonly shouldDelete: (live: KubeObject) => boolean | Promise<boolean>;
  /** The first word of the log line, such as `Deleted` or `Pruned`. Null if the deletion is not logged. */
  readonly logVerb: string | null;
  /**
   * True for a temporary ConfigMap or Secret that the action created for this rollout. It is deleted without checking
   * whether it may hold user data, because it holds only content from the release's chart or manifests.
   */
  readonly isTemporaryCopy?: true;
}

/**
 * Deletes an object unless it may hold data or is still running. If the object must be kept, the task succeeds with a
 * note instead of failing.
 */
export const deleteObjectIfSafe = (
  context: TaskContext,
  { ref, shouldDelete, logVerb, isTemporaryCopy }: DeleteOptions,
): Promise<TaskResult> =>
  writeWithRetry(
    context,
    ref,
    async (live) => {
      if (live === null || live.metadata.deletionTimestamp !== undefined) return null;
      if (!(await shouldDelete(live))) return null;
      if (!isTemporaryCopy) {
        const reason = await findReasonToKeepObject(context.wholeRelease, live);
        if (reason !== null)
          return { kind: 'done', note: `${formatObjectName(ref)} was not deleted, because ${reason}` };
      }
      return buildDeleteRequestSparingActiveJobs(ref, live);
    },
    logVerb && `${logVerb} ${formatObjectName(ref)}`,
  );
