// Chooses the policies to copy for the canary when `copy` does not list them.

import { COPIED_RESOURCE_KINDS, listCopyPermissions } from '../kube/objects/copied-kinds.ts';
import { createListRef } from '../kube/objects/objects.ts';
import { COPIED_KINDS, type CopiedKind } from '../model/spec.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { WorkloadRequest } from '../ports/workload.ts';
import { findDeniedPermissions } from './rbac.ts';

/**
 * These kinds are copied for the canary only if the `copy` input lists them. They matter to only one router, so users
 * of other routers should not need the RBAC permission to list them.
 */
const OPT_IN_COPY_KINDS: readonly CopiedKind[] = ['ApisixUpstream'];

/** True if the namespace has objects of this kind, and RBAC allows creating and deleting copies. */
const canCopyKindForCanary = async (
  cluster: Cluster,
  kind: CopiedKind,
  namespace: string,
  signal: AbortSignal,
): Promise<boolean> => {
  const response = await cluster.list(createListRef(COPIED_RESOURCE_KINDS[kind], namespace), signal);
  if (response.kind !== 'ok' || response.value.length === 0) return false;
  const rbacResult = await findDeniedPermissions(cluster, listCopyPermissions([kind]), namespace, signal);
  return rbacResult.ok && rbacResult.value.length === 0;
};

/**
 * Adds the kinds of policy that are copied for the canary by default. Without a copy, a policy that covers only
 * stable's pods would make pre-flight reject the release. Objects that the `allow` input names are not copied. A kind
 * that RBAC does not allow copying is skipped here, and left for the cluster checks to report.
 */
export const withDefaultPolicyCopies = async (
  cluster: Cluster,
  request: WorkloadRequest,
  allow: readonly string[],
  signal: AbortSignal,
): Promise<WorkloadRequest> => {
  const kinds = listKindsCopiedByDefault(request);
  const copyableFlags = await Promise.all(
    kinds.map((kind) => canCopyKindForCanary(cluster, kind, request.namespace, signal)),
  );
  return withKindsToCopyForCanary(
    request,
    kinds.filter((_, index) => copyableFlags[index]),
    allow,
  );
};

export const listKindsCopiedByDefault = ({ copy }: WorkloadRequest): readonly CopiedKind[] =>
  COPIED_KINDS.filter((kind) => !copy.includes(kind) && !OPT_IN_COPY_KINDS.includes(kind));

export const withKindsToCopyForCanary = (
  request: WorkloadRequest,
  kinds: readonly CopiedKind[],
  allow: readonly string[],
): WorkloadRequest => {
  const excludedObjects = allow.filter((entry) =>
    kinds.some((kind) => entry.startsWith(`${COPIED_RESOURCE_KINDS[kind].kind}/`)),
  );
  return { ...request, copy: [...request.copy, ...kinds], left: excludedObjects };
};
