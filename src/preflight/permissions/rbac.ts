import { createFinding, type Finding, toYamlSnippet } from '../../base/findings/finding.ts';
import { DEPLOYMENT, getApiGroup, type Permission } from '../../base/kube/objects.ts';
import {
  formatRoleAndBindingYaml,
  groupPermissionsByNamespace,
  splitPermissionsIntoTiers,
  toConditionalPermission,
} from '../../base/kube/rbac.ts';
import { createObjectRef, type ResourceKind } from '../../base/kube/refs.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { AccessReviewRequest, Cluster } from '../../base/ports/cluster.ts';
import { findClosestName } from '../../base/util/name-suggestions.ts';
import { asRecord, asString } from '../../base/util/shape.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import type { RouteSelection } from '../routes/find-route.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';
import { checkNamespaceExists } from '../target/validate-namespace.ts';
import {
  listAutoscalerAndPolicyCopyPermissions,
  listAutoscalerPermissions,
  listPreviewPermissions,
  listRoutePermissions,
} from './target-permissions.ts';

// Checks RBAC permissions, and prints the Role for missing ones.

/** The advice that is printed above a Role and its RoleBinding. */
const APPLY_ROLE_ADVICE = 'Ask a cluster admin to apply this Role and RoleBinding:';
const APPLY_ROLES_ADVICE = 'Ask a cluster admin to apply these Roles and RoleBindings:';

/** A message names at most this many resources. The printed Role lists all of them. */
const MAX_NAMED_RESOURCES = 3;

/** A permission in one namespace, reduced to the verbs that RBAC denies. */
type DeniedPermission = Permission & { readonly namespace: string };

/**
 * Checks all RBAC permissions at once with SelfSubjectAccessReview. Reports the missing ones in one finding, with a
 * Role and RoleBinding for each namespace.
 *
 * Permissions that only some clusters need are normally reported only together with a missing required one. Set
 * `isDenied` after an API call was denied, to report them on their own too.
 */
export const checkRbacPermissions = async (
  cluster: Cluster,
  permissions: readonly Permission[],
  namespace: string,
  signal: AbortSignal,
  { isDenied = false }: { readonly isDenied?: boolean } = {},
): Promise<readonly Finding[]> => {
  const namespacedPermissions = permissions.map((permission) => ({
    ...permission,
    namespace: permission.namespace ?? namespace,
  }));
  const tiers = splitPermissionsIntoTiers(namespacedPermissions);
  const requiredResult = await findDeniedPermissions(cluster, tiers.required, namespace, signal);
  if (!requiredResult.ok) return [requiredResult.problem];
  const deniedRequired = requiredResult.value;
  if (deniedRequired.length === 0 && !isDenied) return [];
  const conditionalResult = await findDeniedPermissions(cluster, tiers.conditional, namespace, signal);
  if (!conditionalResult.ok) return [conditionalResult.problem];
  const deniedConditional = conditionalResult.value;
  const reportedPermissions = deniedRequired.length === 0 ? deniedConditional : deniedRequired;
  if (reportedPermissions.length === 0) return [];
  const user = await readAuthenticatedUser(cluster, signal);
  if (user === ANONYMOUS_USER) return [buildAnonymousUserFinding(cluster)];
  const countVerbsInNamespace = (namespaceName: string, permissionList: readonly Permission[]): number =>
    countVerbs(permissionList.filter((permission) => permission.namespace === namespaceName));
  const fullyDeniedNamespaces = groupPermissionsByNamespace(deniedRequired, namespace)
    .map(([namespaceName]) => namespaceName)
    .filter(
      (namespaceName) =>
        countVerbsInNamespace(namespaceName, deniedRequired) === countVerbsInNamespace(namespaceName, tiers.required),
    );
  const namespaceFindings = await Promise.all(
    fullyDeniedNamespaces.map((namespaceName) =>
      checkNamespaceIsMissingOrMisspelt(cluster, namespaceName, user, signal),
    ),
  );
  const hasValidNamespace = (permission: Pick<DeniedPermission, 'namespace'>): boolean =>
    (namespaceFindings[fullyDeniedNamespaces.indexOf(permission.namespace)] ?? null) === null;
  // If every checked permission is denied in a namespace, the optional ones are assumed to be missing too, and are
  // added to the printed Role.
  const permissionsToGrant = [
    ...deniedRequired,
    ...deniedConditional.map((permission) => ({
      ...toConditionalPermission(permission, permission.why),
      namespace: permission.namespace,
    })),
    ...namespacedPermissions.filter((permission) => fullyDeniedNamespaces.includes(permission.namespace)),
  ];
  const wrongNamespaceFindings = namespaceFindings.filter((namespaceFinding) => namespaceFinding !== null);
  const missingPermissions = reportedPermissions.filter(hasValidNamespace);
  if (missingPermissions.length === 0) return wrongNamespaceFindings;
  const roleFinding = buildMissingRbacFinding(
    missingPermissions,
    permissionsToGrant.filter(hasValidNamespace),
    namespace,
    user,
  );
  // The finding about the Deployment's namespace comes first, because the first error determines the reason code.
  return hasValidNamespace({ namespace })
    ? [roleFinding, ...wrongNamespaceFindings]
    : [...wrongNamespaceFindings, roleFinding];
};

const countVerbs = (denied: readonly Permission[]): number => denied.reduce((sum, { verbs }) => sum + verbs.length, 0);

/** Returns the permissions that RBAC denies, each reduced to its denied verbs. */
export const findDeniedPermissions = async (
  cluster: Cluster,
  permissions: readonly Permission[],
  namespace: string,
  signal: AbortSignal,
): Promise<Result<readonly DeniedPermission[], Finding>> => {
  const accessReviews = permissions.flatMap((permission) =>
    permission.verbs.map((verb): AccessReviewRequest & { readonly permission: Permission } => ({
      permission,
      verb,
      group: permission.group,
      resource: permission.resource,
      namespace: permission.namespace ?? namespace,
      name: permission.resourceName ?? null,
    })),
  );
  const response = await cluster.can(accessReviews, signal);
  if (response.kind !== 'ok') {
    const apiFinding = toApiErrorFinding(response, 'SelfSubjectAccessReview', cluster.server);
    // Every Kubernetes API server serves SelfSubjectAccessReview, so a 404 means that the server address is wrong.
    const advice = `No Kubernetes API server was found at ${cluster.server}. Check \`server\` in the kubeconfig, including its path.`;
    return problem(response.kind === 'missing' ? { ...apiFinding, advice } : apiFinding);
  }
  const deniedReviews = accessReviews.filter((_, index) => response.value[index] !== true);
  const denied: DeniedPermission[] = [];
  for (const permission of permissions) {
    const verbs = deniedReviews
      .filter((accessReview) => accessReview.permission === permission)
      .map(({ verb }) => verb);
    const { optional: _optional, ...requiredPart } = permission;
    if (verbs.length > 0) denied.push({ ...requiredPart, verbs, namespace: permission.namespace ?? namespace });
  }
  return ok(denied);
};

const buildAnonymousUserFinding = ({ server }: Cluster): Finding =>
  createFinding('rbac-anonymous', {
    where: 'kubeconfig',
    message: `${server} does not recognize these credentials and treats them as ${ANONYMOUS_USER}.`,
    advice: 'Check that the kubeconfig has a token or client certificate for this cluster.',
  });

/**
 * Checks a namespace in which every permission is denied. It may not exist, or may be a typo for one that the
 * credentials can use. Returns null if the name looks correct.
 */
const checkNamespaceIsMissingOrMisspelt = async (
  cluster: Cluster,
  namespace: string,
  user: string | null,
  signal: AbortSignal,
): Promise<Finding | null> => {
  const missingFinding = await checkNamespaceExists(cluster, namespace, signal);
  if (missingFinding !== null) return missingFinding;
  const serviceAccountNamespace = /^system:serviceaccount:([^:]+):/.exec(user ?? '')?.[1];
  const nearestName = findClosestName(
    namespace,
    [cluster.defaultNamespace, serviceAccountNamespace ?? ''].filter(
      (namespaceName) => namespaceName !== '' && namespaceName !== namespace,
    ),
  );
  if (nearestName === null) return null;
  const accessReview = {
    verb: 'get',
    group: getApiGroup(DEPLOYMENT),
    resource: DEPLOYMENT.plural,
    namespace: nearestName,
    name: null,
  };
  const response = await cluster.can([accessReview], signal);
  if (response.kind !== 'ok' || response.value[0] !== true) return null;
  return createFinding('rbac-wrong-namespace', {
    where: `Namespace ${namespace}`,
    message: `These credentials have no RBAC permissions in namespace ${namespace}, but do have some in ${nearestName}.`,
    advice: `Did you mean "${nearestName}"?`,
  });
};

const formatDeniedPermissions = (denied: readonly Permission[]): string => {
  const names = denied.map(
    ({ resource, verbs, resourceName }) =>
      `${resource}${resourceName === undefined ? '' : ` (${resourceName})`}: ${verbs.join(', ')}`,
  );
  const omittedText = names.length > MAX_NAMED_RESOURCES ? `; and ${names.length - MAX_NAMED_RESOURCES} more` : '';
  return `${names.slice(0, MAX_NAMED_RESOURCES).join('; ')}${omittedText}`;
};

const buildMissingRbacFinding = (
  denied: readonly DeniedPermission[],
  permissionsToGrant: readonly Permission[],
  namespace: string,
  user: string | null,
): Finding => {
  const deniedByNamespace = groupPermissionsByNamespace(denied, namespace);
  const grants = groupPermissionsByNamespace(permissionsToGrant, namespace).map(
    ([namespaceName, namespacePermissions]) => formatRoleAndBindingYaml(namespacePermissions, namespaceName, user),
  );
  return createFinding('rbac-missing', {
    where: `Namespace ${deniedByNamespace[0]?.[0] ?? namespace}`,
    message: deniedByNamespace
      .map(
        ([namespaceName, namespacePermissions]) =>
          `Missing RBAC permissions in namespace ${namespaceName} on ${formatDeniedPermissions(namespacePermissions)}.`,
      )
      .join(' '),
    advice: grants.length === 1 ? APPLY_ROLE_ADVICE : APPLY_ROLES_ADVICE,
    snippet: toYamlSnippet(grants.join('---\n')),
  });
};

interface TargetRbacInput {
  readonly spec: Pick<Spec, 'route' | 'preview' | 'match'>;
  readonly cluster: Cluster;
  readonly namespace: string;
  readonly signal: AbortSignal;
}

/** Checks the permissions that stable's autoscaler requires. Returns one finding, with a Role. */
export const checkAutoscalerRbac = async (
  cluster: Cluster,
  target: Target,
  signal: AbortSignal,
): Promise<readonly Finding[]> => {
  const { namespace, deployment } = target;
  const result = await findDeniedPermissions(cluster, listAutoscalerPermissions(target), namespace, signal);
  if (!result.ok) return [result.problem];
  const [first] = result.value;
  if (first === undefined) return [];
  const names = result.value.map(({ verbs, resource }) => `${resource}: ${verbs.join(', ')}`).join('; ');
  return [
    createFinding('rbac-autoscaler', {
      where: first.resource,
      message: `Deployment ${namespace}/${deployment} has an autoscaler, which could scale stable down during the rollout. Missing RBAC permissions in namespace ${namespace} on ${names}.`,
      advice: APPLY_ROLE_ADVICE,
      snippet: toYamlSnippet(
        formatRoleAndBindingYaml(result.value, namespace, await readAuthenticatedUser(cluster, signal)),
      ),
    }),
  ];
};

/** Checks the permissions that depend on the target: those on a discovered route and on stable's autoscaler. */
export const checkRouteAndAutoscalerRbac = async (
  { spec, cluster, namespace, signal }: TargetRbacInput,
  target: Target,
  permissions: readonly Permission[],
  { router, routePrefixes }: Pick<RouteSelection, 'router' | 'routePrefixes'>,
): Promise<{ readonly findings: readonly Finding[]; readonly permissions: readonly Permission[] }> => {
  const routeRbac: Permission[] = [];
  if (spec.route === null) routeRbac.push(...listRoutePermissions(router, routePrefixes, true));
  routeRbac.push(...listPreviewPermissions(spec, router, routePrefixes));
  const neededPermissions = [...permissions, ...routeRbac, ...listAutoscalerAndPolicyCopyPermissions(target)];
  const findingLists = await Promise.all([
    routeRbac.length === 0 ? [] : checkRbacPermissions(cluster, routeRbac, namespace, signal),
    checkAutoscalerRbac(cluster, target, signal),
  ]);
  return { findings: findingLists.flat(), permissions: neededPermissions };
};

const SELF_SUBJECT_REVIEW: ResourceKind = {
  apiVersion: 'authentication.k8s.io/v1',
  kind: 'SelfSubjectReview',
  plural: 'selfsubjectreviews',
};

/**
 * Extracts the user name from an RBAC 403 message. See `forbiddenMessage` in k8s.io/apiserver
 * pkg/endpoints/handlers/responsewriters/errors.go.
 */
const FORBIDDEN_USER_PATTERN = /(?:^|: |is forbidden: )User "([^"\\]+)" cannot /;

/** The API server's user name for unauthenticated requests. */
const ANONYMOUS_USER = 'system:anonymous';

/**
 * Returns the authenticated user's name from a SelfSubjectReview, or from the 403 message if the review is forbidden.
 * Returns null if neither names the user. The review persists nothing (kubernetes
 * pkg/registry/authentication/selfsubjectreview/rest.go).
 */
const readAuthenticatedUser = async (cluster: Pick<Cluster, 'send'>, signal: AbortSignal): Promise<string | null> => {
  const { apiVersion, kind } = SELF_SUBJECT_REVIEW;
  const response = await cluster.send(
    {
      verb: 'create',
      ref: createObjectRef(SELF_SUBJECT_REVIEW, '', ''),
      contentType: 'application/json',
      body: { apiVersion, kind },
    },
    { dryRun: true, signal },
  );
  if (response.kind !== 'ok') return FORBIDDEN_USER_PATTERN.exec(response.message)?.[1] ?? null;
  return asString(asRecord(asRecord(response.value['status'])['userInfo'])['username']);
};
