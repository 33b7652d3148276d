// Detects a release of the version that stable already runs, while the rollout of another version is waiting for its
// deploy step.
import { completeManifest, requestOf } from '../preflight/workload-request.ts';
import { isDeployedByUser } from '../rollout/machine/phases/in-place.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Dependencies } from '../rollout/reconciler/context.ts';
import { readAll } from '../rollout/reconciler/observe.ts';

interface RevertInput extends Pick<Dependencies, 'cluster' | 'workload' | 'cancelled'> {
  readonly spec: Spec;
  readonly run: Run;
}

/** Returns false if stable cannot be read. The release then waits for the deploy step, as any other release does. */
export const isRevert = async (
  { cluster, workload, cancelled, spec, run }: RevertInput,
  openRollout: Rollout,
): Promise<boolean> => {
  if (!isDeployedByUser(openRollout) || workload.runsVersion === undefined) return false;
  const { namespace, rolloutId } = openRollout.plan.target;
  const workloadRequest = requestOf({ spec, namespace, rolloutId, run });
  const readResult = await readAll(cluster, workload.discoveryReads(workloadRequest), cancelled);
  if (readResult.kind === 'failed') return false;
  const { request } = await completeManifest(
    { cluster, workload, signal: cancelled },
    workloadRequest,
    readResult.seen,
  );
  return workload.runsVersion(readResult.seen, request);
};
