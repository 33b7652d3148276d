// Collects the RBAC permissions for a release, including those for the other objects in `helm`, `apply` and
// `followers`.

import type { Application } from '../application/application.ts';
import { applicationPermissions } from '../application/plan/permissions.ts';
import type { NeededPermissions } from '../preflight/needed-permissions.ts';
import { withRole } from '../preflight/one-role.ts';
import { type PreflightInput, permissionsOfRelease } from '../preflight/preflight.ts';
import { refused } from '../rollout/model/rejection.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';

export type PermissionsInput = PreflightInput & { readonly files: Application };

export const allPermissions = async (input: PermissionsInput): Promise<NeededPermissions> => {
  const { permissions, watchdog } = await permissionsOfRelease(input);
  const applicationRules = await applicationPermissions({ ...input, application: input.files, stable: null });
  return { permissions: [...permissions, ...applicationRules], watchdog };
};

/**
 * Adds a Role with all required permissions to a rejection. An application is loaded before the pre-flight checks, so
 * its first forbidden request would otherwise hide the other missing permissions.
 */
export const withApplicationRole = async (input: PermissionsInput, result: Released): Promise<Released> => {
  const { outcome } = result;
  if (input.spec.application === undefined || outcome.kind !== 'rejected') return result;
  const { findings, subject } = outcome;
  const mayBeDenied = findings.some(
    ({ severity, code, rule }) =>
      severity === 'error' && (code === 'forbidden' || rule === 'rbac-autoscaler' || rule === 'helm-failed'),
  );
  return mayBeDenied
    ? released(refused(await withRole(input, findings, await allPermissions(input)), subject))
    : result;
};
