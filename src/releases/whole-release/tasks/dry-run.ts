import { createApiTimeoutSignal } from '../../../base/calls/retry.ts';
import type { KubeObject, ObjectRef } from '../../../base/kube/objects/objects.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import { buildCreateObjectRequest, buildMergePatchRequest } from '../objects/apply.ts';
import { withStringDataEncoded } from '../objects/secret-data.ts';

/**
 * Returns an object as the API server would store it, with its defaults and with `500m` for `0.5`. If the dry run is
 * refused, as for a resource whose CRD is yet to change, the object is returned as it is.
 */
export const predictStoredObject = async (
  cluster: Cluster,
  ref: ObjectRef,
  live: KubeObject | null,
  next: KubeObject,
): Promise<KubeObject> => {
  const request = live === null ? buildCreateObjectRequest(ref, next) : buildMergePatchRequest(ref, live, next, false);
  if (request === null) return next;
  const result = await cluster.send(
    { ...request, isLenient: true },
    { dryRun: true, signal: createApiTimeoutSignal() },
  );
  return result.kind === 'ok' ? result.value : withStringDataEncoded(next);
};
