import type { Finding } from '../findings/finding.ts';
import type { KubeObject, ListRef, ObjectCache, Permission, ResourceKind } from '../kube/objects/objects.ts';
import type { ServiceHost } from '../kube/objects/service-host.ts';
import type { Plan, Target } from '../model/plan.ts';
import type { Spec } from '../model/spec.ts';
import type { TrafficRouter } from './traffic-router.ts';

/** A kind of object that can route user traffic to a Service, in an API version that the cluster serves. */
export interface TrafficPathKind {
  readonly type: ResourceKind;
  /** The name of a router that handles this kind. Several routers may handle the same kind. */
  readonly router: string;
  /** The name that users write for this kind before the slash in `route`. Null if the kind cannot split traffic. */
  readonly word: string | null;
  readonly routesToService: TrafficRouter['routesToService'];
  readonly sharesSplit?: TrafficRouter['sharesSplit'];
  /** Returns true if the router would accept the object as a route to the Service. */
  readonly canSplit: (object: KubeObject, service: ServiceHost) => boolean;
}

/** The input of the pre-flight cluster checks. They run after discovery, and before anything is written. */
export interface RuleContext {
  readonly spec: Spec;
  readonly target: Target;
  /** The rollout's plan, or null if none could be made. Findings that need a plan are then left for the next run. */
  readonly plan: Plan | null;
  /** The fields that the router writes, as listed by `TrafficRouter.listWrittenFields` and keyed by the route's `toCacheKey`. */
  readonly fields: Readonly<Record<string, readonly string[]>>;
  /** Every route kind that a router handles and the cluster serves. */
  readonly paths: readonly TrafficPathKind[];
}

/**
 * A pure pre-flight check for a common cluster setup that can interfere with a rollout.
 *
 * Each of its lists is read separately. A kind that the cluster does not serve gives an empty list. A list that RBAC
 * forbids is missing from `cache.lists`, and is reported as not checked.
 */
export interface ClusterCheck {
  /** The check's name in kebab-case. The e2e suite `clusters` uses the same name. */
  readonly name: string;
  /** Set if the check also runs when the released workload is not a Deployment. */
  readonly appliesToAllWorkloads?: true;
  /**
   * Set if the check's errors do not depend on the route. They are then also reported after an earlier rejection, when
   * there is no plan or router.
   */
  readonly withoutRoute?: true;
  /**
   * Returns the lists that the check needs, in addition to the workload's and router's objects in `cache`. The
   * namespace `''` lists the whole cluster.
   */
  readonly listReads: (context: RuleContext, cache: ObjectCache) => readonly ListRef[];
  /** Returns lists that RBAC often forbids. If one is missing from `cache.lists`, `find` reports that itself. */
  readonly listOptionalReads?: (context: RuleContext, cache: ObjectCache) => readonly ListRef[];
  /** The RBAC permissions for the generated Role. All are `optional`, because a forbidden read is only reported. */
  readonly permissions: readonly Permission[];
  /**
   * Runs the check. Errors that users can override have `allow` set. `cache` holds the objects read for all checks, the
   * router and the workload.
   */
  readonly find: (context: RuleContext, cache: ObjectCache) => readonly Finding[];
}
