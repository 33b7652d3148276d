// Recognises a release of the version that stable already runs, while another version waits for its deploy step.
import { completeManifest, requestOf } from '../preflight/workload-request.ts';
import { isDeployedByUser } from '../rollout/machine/phases/in-place.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Dependencies } from '../rollout/reconciler/context.ts';
import { readAll } from '../rollout/reconciler/observe.ts';

interface Input extends Pick<Dependencies, 'cluster' | 'workload' | 'cancelled'> {
  readonly spec: Spec;
  readonly run: Run;
}

/** Returns false if stable cannot be read. The release then waits for the deploy step, as any other release does. */
export const isRevert = async ({ cluster, workload, cancelled, spec, run }: Input, open: Rollout): Promise<boolean> => {
  if (!isDeployedByUser(open) || workload.runsVersion === undefined) return false;
  const { namespace, rolloutId } = open.plan.target;
  const asked = requestOf({ spec, namespace, rolloutId, run });
  const read = await readAll(cluster, workload.discoveryReads(asked), cancelled);
  if (read.kind === 'failed') return false;
  const { request } = await completeManifest({ cluster, workload, signal: cancelled }, asked, read.seen);
  return workload.runsVersion(read.seen, request);
};
