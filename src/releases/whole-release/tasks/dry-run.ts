import { createApiTimeout } from '../../../base/calls/retry.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import { buildCreateRequest, buildMergePatchRequest } from '../objects/apply.ts';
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
  const request = live === null ? buildCreateRequest(ref, next) : buildMergePatchRequest(ref, live, next, false);
  if (request === null) return next;
  const result = await cluster.send(
    { ...request, dropsUnknownFields: true },
    { dryRun: true, signal: createApiTimeout() },
  );
  return result.kind === 'ok' ? result.value : withStringDataEncoded(next);
};
