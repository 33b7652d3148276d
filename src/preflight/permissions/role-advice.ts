// Makes an RBAC rejection print one set of Roles with every permission that the release needs, so that the user applies
// RBAC only once.

import type { RuleId } from '../../base/findings/catalog/index.ts';
import { type Finding, toYamlSnippet } from '../../base/findings/finding.ts';
import { COPIED_RESOURCE_KINDS } from '../../base/kube/copied-kinds.ts';
import type { Permission } from '../../base/kube/objects.ts';
import {
  discoverNeededPermissions,
  type NeededPermissions,
  type PermissionDiscoveryInput,
} from './needed-permissions.ts';
import { checkRbacPermissions } from './rbac.ts';

const RULES_THAT_PRINT_ROLE: readonly RuleId[] = ['rbac-missing', 'rbac-autoscaler'];

const selectErrors = (findings: readonly Finding[]): readonly Finding[] =>
  findings.filter(({ severity }) => severity === 'error');

/** A 403 inside Helm keeps its own message. Without the rendered chart, a Role could only guess the chart's kinds. */
const hasRoleAdvice = ({ rule, where }: Finding): boolean => RULES_THAT_PRINT_ROLE.includes(rule) && where !== 'helm';

const isRouteListForbidden = ({ rule, code }: Finding): boolean => rule === 'route-none-found' && code === 'forbidden';

/** True if the finding is about a policy that would be copied for the canary if RBAC allowed it. */
const isCopiedPolicyFinding = ({ allow }: Finding): boolean =>
  Object.values(COPIED_RESOURCE_KINDS).some(({ kind }) => allow?.startsWith(`${kind}/`));

/** Adds the complete Role to a pre-flight rejection that missing RBAC permissions may have caused. */
export const withCompleteRbacRoleInAdvice = async (
  input: PermissionDiscoveryInput,
  findings: readonly Finding[],
  declaredPermissions: readonly Permission[],
): Promise<readonly Finding[]> => {
  const mayBeCausedByRbac = selectErrors(findings).some(
    (finding) => hasRoleAdvice(finding) || isRouteListForbidden(finding) || isCopiedPolicyFinding(finding),
  );
  if (!mayBeCausedByRbac) return findings;
  return mergeRbacRolesInAdvice(input, findings, await discoverNeededPermissions(input, declaredPermissions));
};

/**
 * Replaces the Roles that individual checks printed with one complete set. The first error stays first, because it
 * determines the reason code.
 */
export const mergeRbacRolesInAdvice = async (
  input: Pick<PermissionDiscoveryInput, 'cluster' | 'namespace' | 'signal'>,
  findings: readonly Finding[],
  { permissions, watchdogRbacYaml }: NeededPermissions,
): Promise<readonly Finding[]> => {
  const errors = selectErrors(findings);
  const [firstRbacError, ...otherRbacErrors] = errors.filter(hasRoleAdvice);
  const isDenied = firstRbacError !== undefined || errors.some(isRouteListForbidden);
  const rbacFindings = await checkRbacPermissions(input.cluster, permissions, input.namespace, input.signal, {
    isDenied,
  });
  const roleFinding = rbacFindings.find(hasRoleAdvice);
  if (roleFinding?.snippet === undefined) return findings;
  const { advice, snippet: roles } = roleFinding;
  const snippet = watchdogRbacYaml === null ? roles : toYamlSnippet(roles.text, '---', watchdogRbacYaml);
  if (firstRbacError === undefined) return [...findings, { ...roleFinding, snippet }];
  const mergedFinding = {
    ...(firstRbacError.rule === roleFinding.rule ? roleFinding : firstRbacError),
    advice,
    snippet,
  };
  return findings
    .filter((finding) => !otherRbacErrors.includes(finding))
    .map((finding) => (finding === firstRbacError ? mergedFinding : finding));
};
