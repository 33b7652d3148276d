// Chooses the policies to copy for the canary when `copy` does not list them.

import type { Finding } from '../../base/findings/finding.ts';
import { COPIED_RESOURCE_KINDS, listCopyPermissions } from '../../base/kube/copied-kinds.ts';
import { createListRef } from '../../base/kube/refs.ts';
import { COPIED_KINDS, type CopiedKind } from '../../base/model/spec.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { WorkloadRequest } from '../../base/ports/workload.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { findDeniedPermissions } from '../permissions/rbac.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';

/**
 * These kinds are copied for the canary only if the `copy` input lists them. They matter to only one router, so users
 * of other routers should not need the RBAC permission to list them.
 */
const OPT_IN_COPY_KINDS: readonly CopiedKind[] = ['ApisixUpstream'];

/**
 * True if the namespace has objects of this kind, and RBAC allows creating and deleting copies. Returns a problem if
 * the API server did not answer.
 */
const canCopyKindForCanary = async (
  cluster: Cluster,
  kind: CopiedKind,
  namespace: string,
  signal: AbortSignal,
): Promise<Result<boolean, Finding>> => {
  const response = await cluster.list(createListRef(COPIED_RESOURCE_KINDS[kind], namespace), signal);
  if (response.kind === 'unreachable' || response.kind === 'throttled')
    return problem(toApiErrorFinding(response, COPIED_RESOURCE_KINDS[kind].plural, cluster.server));
  if (response.kind !== 'ok' || response.value.length === 0) return ok(false);
  const rbacResult = await findDeniedPermissions(cluster, listCopyPermissions([kind]), namespace, signal);
  return rbacResult.ok ? ok(rbacResult.value.length === 0) : rbacResult;
};

export interface RequestWithCopies {
  readonly request: WorkloadRequest;
  /** The failed reads that kept a kind from being copied. They matter only if the canary turns out to need a copy. */
  readonly copyErrors: readonly Finding[];
}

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
): Promise<RequestWithCopies> => {
  const kinds = listKindsCopiedByDefault(request);
  const results = await Promise.all(
    kinds.map((kind) => canCopyKindForCanary(cluster, kind, request.namespace, signal)),
  );
  const copiedKinds = kinds.filter((_, index) => results[index]?.ok && results[index].value);
  return {
    request: withKindsToCopyForCanary(request, copiedKinds, allow),
    copyErrors: results.flatMap((result) => (result.ok ? [] : [result.problem])),
  };
};

export const listKindsCopiedByDefault = ({ copiedKinds }: WorkloadRequest): readonly CopiedKind[] =>
  COPIED_KINDS.filter((kind) => !copiedKinds.includes(kind) && !OPT_IN_COPY_KINDS.includes(kind));

export const withKindsToCopyForCanary = (
  request: WorkloadRequest,
  kinds: readonly CopiedKind[],
  allow: readonly string[],
): WorkloadRequest => {
  const excludedObjects = allow.filter((entry) =>
    kinds.some((kind) => entry.startsWith(`${COPIED_RESOURCE_KINDS[kind].kind}/`)),
  );
  return { ...request, copiedKinds: [...request.copiedKinds, ...kinds], uncopiedObjects: excludedObjects };
};
