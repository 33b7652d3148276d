/**
 * An RBAC rule of a Role. `*` matches everything. If `resourceNames` or `namespaces` is unset, the rule applies to all
 * of them.
 */
export interface RbacRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly namespaces?: readonly string[];
}

export interface Identity {
  readonly user: string;
  readonly rules: readonly RbacRule[];
}

export interface AccessRequest {
  readonly verb: string;
  readonly group: string;
  /** `deployments` or `deployments/scale`. */
  readonly resource: string;
  readonly name: string;
  /** The request's namespace, or empty for a cluster-wide request. */
  readonly namespace: string;
}

export const CLUSTER_ADMIN_RULES: readonly RbacRule[] = [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }];
export const ANONYMOUS: Identity = { user: 'system:anonymous', rules: [] };

const includesOrWildcard = (list: readonly string[], value: string): boolean =>
  list.includes('*') || list.includes(value);

/** Makes the RBAC decision for a request or a SelfSubjectAccessReview. */
export const isAllowedByRbac = ({ rules }: Identity, request: AccessRequest): boolean =>
  rules.some(
    (rule) =>
      includesOrWildcard(rule.apiGroups, request.group) &&
      includesOrWildcard(rule.resources, request.resource) &&
      includesOrWildcard(rule.verbs, request.verb) &&
      (rule.resourceNames === undefined || rule.resourceNames.includes(request.name)) &&
      (rule.namespaces === undefined || rule.namespaces.includes(request.namespace)),
  );
