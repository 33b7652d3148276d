import { type ObjectCache, refKey } from '../kube/objects/objects.ts';
import { mergeCaches } from '../kube/objects/read.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Workload } from '../ports/workload.ts';
import type { Target } from '../rollout/model/plan.ts';

interface SampleInput {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
}

/** With the pod that the API server would create for the canary, as if it had been read. One that is refused is sent again by the dry run, which tells it. */
export const withSamplePod = async (
  { cluster, workload, signal }: SampleInput,
  target: Target,
  seen: ObjectCache,
): Promise<ObjectCache> => {
  const request = workload.samplePod(seen, target);
  const answer = await cluster.send(request, { dryRun: true, signal });
  return answer.kind === 'ok'
    ? mergeCaches(seen, { objects: new Map([[refKey(request.ref), answer.value]]), lists: new Map() })
    : seen;
};
