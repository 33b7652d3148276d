// Detects a revert, which is a release of the version that stable still runs. It applies while another version's
// rollout is paused at `until: promotion`, waiting for the user's own deploy step.

import { readObjects } from '../../base/calls/read-objects.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { JobDependencies } from '../../core/rollout/run.ts';
import { isStableDeployedByUser } from '../../core/rollout/status.ts';
import { buildWorkloadRequest, resolvePodTemplateByDryRun } from '../../preflight/target/workload-request.ts';

interface RevertInput extends Pick<JobDependencies, 'cluster' | 'workload' | 'cancelSignal'> {
  readonly spec: Spec;
  readonly run: RunInfo;
}

/**
 * True if this release asks for the version that stable still runs, while the open rollout waits for the user's own
 * deploy step. Returns false if stable cannot be read, and the release is then treated like any other.
 */
export const isRevertToStableVersion = async (
  { cluster, workload, cancelSignal, spec, run }: RevertInput,
  openRollout: Rollout,
): Promise<boolean> => {
  if (!isStableDeployedByUser(openRollout) || workload.runsVersion === undefined) return false;
  const { namespace, rolloutId } = openRollout.plan.target;
  const workloadRequest = buildWorkloadRequest({ spec, namespace, rolloutId, run });
  const readResult = await readObjects(cluster, workload.discoveryReads(workloadRequest), cancelSignal);
  if (readResult.kind === 'failed') return false;
  const { request } = await resolvePodTemplateByDryRun(
    { cluster, workload, signal: cancelSignal },
    workloadRequest,
    readResult.cache,
  );
  return workload.runsVersion(readResult.cache, request);
};
