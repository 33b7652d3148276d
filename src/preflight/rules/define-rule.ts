// Builds a pre-flight check from the Kubernetes kinds that it needs to list, and a function that reports findings.

import { collectFindings, type ReportFinding } from '../../base/findings/finding.ts';
import { getApiGroup, type KubeObject, type ObjectCache, type Permission } from '../../base/kube/objects.ts';
import { createListRef, type ListRef, type ResourceKind, toCacheKey } from '../../base/kube/refs.ts';
import type { ClusterCheck, RuleContext } from '../../base/ports/rule.ts';

export interface CheckContext extends RuleContext {
  /** The objects that pre-flight has read for the workload, the router and all cluster checks. */
  readonly cache: ObjectCache;
}

/** A Kubernetes kind whose objects a pre-flight check lists in the Deployment's namespace. */
export interface ListedKind {
  readonly kind: ResourceKind;
  /** The purpose of the `list` permission, shown in the generated Role and in the RBAC reference. */
  readonly why: string;
  /** If set, the kind is listed only when this returns true. The generated Role grants `list` either way. */
  readonly isNeeded?: (context: CheckContext) => boolean;
}

interface ClusterCheckDefinition extends Pick<ClusterCheck, 'name' | 'appliesToAllWorkloads' | 'isRouteIndependent'> {
  /** The kinds to list. Each entry yields the API request and its optional RBAC permission. */
  readonly lists?: readonly ListedKind[];
  /**
   * Inspects the cluster and reports findings. The arguments after `report` hold the objects of each entry of `lists`,
   * or null if that kind was not read. Pre-flight itself reports kinds that RBAC forbids as not checked.
   */
  readonly check: (context: CheckContext, report: ReportFinding, ...lists: (readonly KubeObject[] | null)[]) => void;
  /**
   * Returns extra Kubernetes list requests that the check needs and `lists` cannot express, such as those in another
   * namespace. No RBAC permission is derived from them.
   */
  readonly extraReads?: (context: CheckContext) => readonly ListRef[];
  /**
   * Returns Kubernetes list requests that the check can do without, because RBAC often forbids them. If one fails,
   * pre-flight reports nothing, and leaves it to `check` to warn about the missing objects.
   */
  readonly optionalReads?: (context: CheckContext) => readonly ListRef[];
  /** The RBAC permissions that the generated Role grants for `extraReads` and `optionalReads`. */
  readonly extraPermissions?: readonly Permission[];
}

/** Builds a cluster check, deriving its list requests and RBAC permissions from `lists`. */
export const defineRule = ({
  lists = [],
  check,
  extraReads = () => [],
  optionalReads = () => [],
  extraPermissions = [],
  ...nameAndFlags
}: ClusterCheckDefinition): ClusterCheck => ({
  ...nameAndFlags,
  permissions: [...lists.map(({ kind, why }) => buildOptionalListPermission(kind, why)), ...extraPermissions],
  listReads: (ruleContext, cache) => {
    const context = { ...ruleContext, cache };
    const neededLists = lists.filter(({ isNeeded }) => isNeeded === undefined || isNeeded(context));
    return [...neededLists.map(({ kind }) => createListRef(kind, context.target.namespace)), ...extraReads(context)];
  },
  listOptionalReads: (ruleContext, cache) => optionalReads({ ...ruleContext, cache }),
  findProblems: (ruleContext, cache) => {
    const context = { ...ruleContext, cache };
    const objectLists = lists.map(({ kind }) => findListedObjects(context, kind));
    return collectFindings((report) => check(context, report, ...objectLists));
  },
});

/** Returns the objects of a kind in the Deployment's namespace, or null if that kind was not read. */
export const findListedObjects = ({ cache, target }: CheckContext, kind: ResourceKind): readonly KubeObject[] | null =>
  cache.lists.get(toCacheKey(createListRef(kind, target.namespace))) ?? null;

/** Returns the objects of a kind in the Deployment's namespace. The result is empty if that kind was not read. */
export const getListedObjects = (context: CheckContext, kind: ResourceKind): readonly KubeObject[] =>
  findListedObjects(context, kind) ?? [];

export const buildOptionalListPermission = (kind: ResourceKind, why: string): Permission => ({
  group: getApiGroup(kind),
  resource: kind.plural,
  verbs: [],
  optional: ['list'],
  why,
});
