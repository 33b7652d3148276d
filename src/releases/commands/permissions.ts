// Collects the RBAC permissions for a release, including those for the other objects in `helm`, `apply` and
// `followers`.

import { listNamedDeployments } from '../../base/model/group.ts';
import { type JobResult, toJobResult } from '../../base/model/outcome.ts';
import { rejectWithFindings } from '../../base/model/rejection.ts';
import { mapConcurrently } from '../../base/util/concurrency.ts';
import type { JobDependencies } from '../../core/rollout/run.ts';
import type { PreflightInput } from '../../preflight/context.ts';
import type { NeededPermissions } from '../../preflight/permissions/needed-permissions.ts';
import { mergeRbacRolesInAdvice } from '../../preflight/permissions/role-advice.ts';
import { discoverReleasePermissions } from '../../preflight/preflight.ts';
import { listKindPermissions } from '../whole-release/plan.ts';
import type { WholeRelease } from '../whole-release/run.ts';
import { type ReleaseInput, toPreflightInput } from './release-input.ts';
import { selectMemberInput } from './whole-release-preflight.ts';

export type PermissionsInput = PreflightInput &
  Pick<JobDependencies, 'findMemberSettings'> & { readonly files: WholeRelease };

export const listAllReleasePermissions = async (input: PermissionsInput): Promise<NeededPermissions> => {
  const members = await mapConcurrently(listNamedDeployments(input.spec), (name) =>
    discoverReleasePermissions(selectMemberInput(input, name)),
  );
  const { spec, namespace, rolloutId, signal, files } = input;
  const planning = {
    wholeRelease: files,
    spec,
    namespace,
    rolloutId,
    signal,
    stable: null,
    deployments: [],
    services: [],
  };
  return {
    permissions: [...members.flatMap(({ permissions }) => permissions), ...(await listKindPermissions(planning))],
    watchdogRbacYaml: members.flatMap(({ watchdogRbacYaml }) => watchdogRbacYaml ?? []).join('---\n') || null,
  };
};

/**
 * Adds a Role with all required RBAC permissions to the rejection of a Helm or manifest release. The user would
 * otherwise see only the first forbidden request, because the chart or manifests are loaded before the pre-flight
 * checks.
 */
export const addRbacRoleToChartOrManifestRejection = async (
  input: ReleaseInput,
  namespace: string,
  result: JobResult,
): Promise<JobResult> => {
  const { outcome } = result;
  if (input.spec.wholeRelease === undefined || outcome.kind !== 'rejected') return result;
  const { findings, subject } = outcome;
  const mayBeDenied = findings.some(
    ({ severity, code, rule }) =>
      severity === 'error' && (code === 'forbidden' || rule === 'rbac-autoscaler' || rule === 'helm-failed'),
  );
  if (!mayBeDenied) return result;
  const preflightInput = toPreflightInput(input, namespace);
  const permissions = await listAllReleasePermissions(preflightInput);
  const findingsWithRole = await mergeRbacRolesInAdvice(preflightInput, findings, permissions);
  return toJobResult(rejectWithFindings(findingsWithRole, subject));
};
