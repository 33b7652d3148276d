import type { KubeObject } from '../kube/objects.ts';
import type { PodWait } from '../kube/pod-start.ts';
import { getPodWarningsRef } from '../kube/pod-warnings.ts';
import { getPodPhase, getPodSpec } from '../kube/pods.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Ms } from '../util/units.ts';

/** Most pods have their containers by this age, so most releases never list Events. */
const MIN_STUCK_POD_AGE_MS: Ms = 30_000;
/** Events only add to a message, so they must not delay a poll for long. */
const REQUEST_TIMEOUT_MS: Ms = 3_000;

/**
 * Lists the namespace's warning Events if one of these pods is stuck on its node. The list is empty if none is, or if
 * Events cannot be read.
 */
export const readPodWarnings = async (
  cluster: Cluster,
  pods: readonly KubeObject[],
  { now, timeoutMs }: PodWait,
): Promise<readonly KubeObject[]> => {
  const minAgeMs = Math.min(MIN_STUCK_POD_AGE_MS, timeoutMs / 2);
  const stuckPod = pods.find(
    (pod) =>
      getPodPhase(pod) === 'Pending' &&
      getPodSpec(pod).nodeName !== undefined &&
      now - Date.parse(pod.metadata.creationTimestamp ?? '') >= minAgeMs,
  );
  if (stuckPod === undefined) return [];
  const ref = getPodWarningsRef(stuckPod.metadata.namespace ?? '');
  const response = await cluster.list(ref, AbortSignal.timeout(REQUEST_TIMEOUT_MS));
  return response.kind === 'ok' ? response.value : [];
};
