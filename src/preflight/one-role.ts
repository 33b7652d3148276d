// A rejection for RBAC prints one set of Roles with everything that the release needs, so that one round is enough.

import type { RuleId } from '../findings/catalog/index.ts';
import type { Finding } from '../findings/finding.ts';
import { COPIED } from '../kube/objects/copied-kinds.ts';
import type { Permission } from '../kube/objects/objects.ts';
import { type NeededPermissions, type NeedsInput, neededPermissions } from './needed-permissions.ts';
import { checkRbac } from './rbac.ts';

const WITH_ROLE: readonly RuleId[] = ['rbac-missing', 'rbac-autoscaler'];

const errorsIn = (findings: readonly Finding[]): readonly Finding[] =>
  findings.filter(({ severity }) => severity === 'error');

const hasRole = ({ rule }: Finding): boolean => WITH_ROLE.includes(rule);

const isRouteUnlisted = ({ rule, code }: Finding): boolean => rule === 'route-none-found' && code === 'forbidden';

/** Such a policy is copied if RBAC allows it. */
const isAboutCopiedKind = ({ allow }: Finding): boolean =>
  Object.values(COPIED).some(({ kind }) => allow?.startsWith(`${kind}/`));

/** Completes a rejection of pre-flight, if missing permissions can be its cause. */
export const withOneRole = async (
  input: NeedsInput,
  findings: readonly Finding[],
  declared: readonly Permission[],
): Promise<readonly Finding[]> =>
  errorsIn(findings).some((one) => hasRole(one) || isRouteUnlisted(one) || isAboutCopiedKind(one))
    ? withRole(input, findings, await neededPermissions(input, declared))
    : findings;

/** Replaces the Roles that single checks printed. The first error stays first, because it gives the reason code. */
export const withRole = async (
  input: Pick<NeedsInput, 'cluster' | 'namespace' | 'signal'>,
  findings: readonly Finding[],
  { permissions, watchdog }: NeededPermissions,
): Promise<readonly Finding[]> => {
  const errors = errorsIn(findings);
  const [first, ...others] = errors.filter(hasRole);
  const isDenied = first !== undefined || errors.some(isRouteUnlisted);
  const all = await checkRbac(input.cluster, permissions, input.namespace, input.signal, { isDenied });
  const found = all.find(hasRole);
  if (found === undefined) return findings;
  const advice = watchdog === null ? found.advice : `${found.advice}---\n${watchdog}`;
  if (first === undefined) return [...findings, { ...found, advice }];
  const merged = { ...(first.rule === found.rule ? found : first), advice };
  return findings.filter((one) => !others.includes(one)).map((one) => (one === first ? merged : one));
};
