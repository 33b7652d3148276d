// Makes an RBAC rejection print one set of Roles with every permission that the release needs, so that the user applies
// RBAC only once.

import type { RuleId } from '../findings/catalog/index.ts';
import type { Finding } from '../findings/finding.ts';
import { COPIED } from '../kube/objects/copied-kinds.ts';
import type { Permission } from '../kube/objects/objects.ts';
import { type NeededPermissions, type NeedsInput, neededPermissions } from './needed-permissions.ts';
import { checkRbac } from './rbac.ts';

const RULES_THAT_PRINT_ROLE: readonly RuleId[] = ['rbac-missing', 'rbac-autoscaler'];

const selectErrors = (findings: readonly Finding[]): readonly Finding[] =>
  findings.filter(({ severity }) => severity === 'error');

const hasRoleAdvice = ({ rule }: Finding): boolean => RULES_THAT_PRINT_ROLE.includes(rule);

const isRouteListForbidden = ({ rule, code }: Finding): boolean => rule === 'route-none-found' && code === 'forbidden';

/** True if the finding is about a policy that would be copied for the canary if RBAC allowed it. */
const isCopiedPolicyFinding = ({ allow }: Finding): boolean =>
  Object.values(COPIED).some(({ kind }) => allow?.startsWith(`${kind}/`));

/** Adds the complete Role to a pre-flight rejection that missing RBAC permissions may have caused. */
export const withOneRole = async (
  input: NeedsInput,
  findings: readonly Finding[],
  declaredPermissions: readonly Permission[],
): Promise<readonly Finding[]> =>
  selectErrors(findings).some(
    (finding) => hasRoleAdvice(finding) || isRouteListForbidden(finding) || isCopiedPolicyFinding(finding),
  )
    ? withRole(input, findings, await neededPermissions(input, declaredPermissions))
    : findings;

/**
 * Replaces the Roles that individual checks printed with one complete set. The first error stays first, because it
 * determines the reason code.
 */
export const withRole = async (
  input: Pick<NeedsInput, 'cluster' | 'namespace' | 'signal'>,
  findings: readonly Finding[],
  { permissions, watchdog }: NeededPermissions,
): Promise<readonly Finding[]> => {
  const errors = selectErrors(findings);
  const [firstRbacError, ...otherRbacErrors] = errors.filter(hasRoleAdvice);
  const isDenied = firstRbacError !== undefined || errors.some(isRouteListForbidden);
  const rbacFindings = await checkRbac(input.cluster, permissions, input.namespace, input.signal, { isDenied });
  const roleFinding = rbacFindings.find(hasRoleAdvice);
  if (roleFinding === undefined) return findings;
  const advice = watchdog === null ? roleFinding.advice : `${roleFinding.advice}---\n${watchdog}`;
  if (firstRbacError === undefined) return [...findings, { ...roleFinding, advice }];
  const mergedFinding = { ...(firstRbacError.rule === roleFinding.rule ? roleFinding : firstRbacError), advice };
  return findings
    .filter((finding) => !otherRbacErrors.includes(finding))
    .map((finding) => (finding === firstRbacError ? mergedFinding : finding));
};
