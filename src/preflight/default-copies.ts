// Chooses the policies to copy for the canary when `copy` does not list them.
import { COPIED, copyPermissions } from '../kube/objects/copied-kinds.ts';
import { listRef } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { WorkloadRequest } from '../ports/workload.ts';
import { COPIED_KINDS, type CopiedKind } from '../rollout/model/spec.ts';
import { missingPermissions } from './rbac.ts';

/** One router alone reads it: whoever has that one asks for the copy, and nobody else needs the right to look. */
const ON_REQUEST_ONLY: readonly CopiedKind[] = ['ApisixUpstream'];

/** Whether there is something to copy, and every right to make and to remove copies. */
const mayCopy = async (
  cluster: Cluster,
  kind: CopiedKind,
  namespace: string,
  signal: AbortSignal,
): Promise<boolean> => {
  const listed = await cluster.list(listRef(COPIED[kind], namespace), signal);
  if (listed.kind !== 'ok' || listed.value.length === 0) return false;
  const missing = await missingPermissions(cluster, copyPermissions([kind]), namespace, signal);
  return 'denied' in missing && missing.denied.length === 0;
};

/**
 * The request with the kinds that are copied although nobody asked: a policy for stable alone would only be refused. What
 * `allow` accepts stays stable's alone, and kinds without the rights are left to the checks, which say so.
 */
export const withDefaultCopies = async (
  cluster: Cluster,
  request: WorkloadRequest,
  allow: readonly string[],
  signal: AbortSignal,
): Promise<WorkloadRequest> => {
  const kinds = COPIED_KINDS.filter((kind) => !request.copy.includes(kind) && !ON_REQUEST_ONLY.includes(kind));
  const may = await Promise.all(kinds.map((kind) => mayCopy(cluster, kind, request.namespace, signal)));
  const byDefault = kinds.filter((_, index) => may[index]);
  const left = allow.filter((entry) => byDefault.some((kind) => entry.startsWith(`${COPIED[kind].kind}/`)));
  return { ...request, copy: [...request.copy, ...byDefault], left };
};
