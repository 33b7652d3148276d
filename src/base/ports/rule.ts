import type { Finding } from '../findings/finding.ts';
import type { KubeObject, ObjectCache, Permission } from '../kube/objects.ts';
import type { ListRef, ResourceKind } from '../kube/refs.ts';
import type { ServiceHost } from '../kube/service-host.ts';
import type { Plan } from '../model/plan.ts';
import type { Spec } from '../model/spec.ts';
import type { Target } from '../model/target.ts';
import type { TrafficRouter } from './traffic-router.ts';

/** A kind of object that can route user traffic to a Service, in an API version that the cluster serves. */
export interface TrafficPathKind {
  readonly type: ResourceKind;
  /** The name of a router that handles this kind. Several routers may handle the same kind. */
  readonly routerName: string;
  /**
   * The name that users write for this kind in the `route` input, such as `httproute` in `httproute/web`. Null if the
   * kind cannot split traffic.
   */
  readonly routePrefix: string | null;
  readonly routesToService: TrafficRouter['routesToService'];
  readonly listBackends?: TrafficRouter['listBackends'];
  readonly sharesSplit?: TrafficRouter['sharesSplit'];
  /** Returns true if the router would accept the object as a route to the Service. */
  readonly canSplit: (object: KubeObject, service: ServiceHost) => boolean;
}

/** The input of the pre-flight cluster checks. They run after discovery, and before anything is written. */
export interface RuleContext {
  readonly spec: Spec;
  readonly target: Target;
  /**
   * The rollout's plan, or null if none could be made. Problems that can only be detected from a plan are then not
   * reported until the next run.
   */
  readonly plan: Plan | null;
  /**
   * The fields that the router writes, from `TrafficRouter.listWrittenFields`. The key is the written object's
   * `toCacheKey`. That object may also be a copy of a route, the Service or the canary Deployment. Empty if no route
   * was chosen.
   */
  readonly writtenFields: Readonly<Record<string, readonly string[]>>;
  /**
   * The route kinds that the cluster serves, of all routers for this workload type. If API discovery failed, all of
   * their kinds are listed.
   */
  readonly routeKinds: readonly TrafficPathKind[];
}

/**
 * A pre-flight check for a common cluster setup that can interfere with a rollout. The check does no I/O: it names the
 * resource kinds that it needs, and the caller lists each kind separately.
 *
 * A kind that the cluster does not serve gives an empty list. A kind that RBAC forbids listing is missing from
 * `cache.lists`, and is reported as not checked.
 */
export interface ClusterCheck {
  /** The check's name in kebab-case. The e2e suite `clusters` uses the same name. */
  readonly name: string;
  /** Set if the check also runs when the released workload is not a Deployment. */
  readonly appliesToAllWorkloads?: true;
  /**
   * Set if the check's errors do not depend on the route. Such errors are reported even if pre-flight rejects the
   * release before it has a plan or a router.
   */
  readonly isRouteIndependent?: true;
  /**
   * Returns the Kubernetes list requests that the check needs, in addition to the workload's and router's objects in
   * `cache`. A request with the namespace `''` covers the whole cluster.
   */
  readonly listReads: (context: RuleContext, cache: ObjectCache) => readonly ListRef[];
  /**
   * Returns additional Kubernetes list requests that RBAC often forbids. If one fails, its result is missing from
   * `cache.lists`. The check's own `findProblems` must report that, because the general "skipped pre-flight checks"
   * finding does not.
   */
  readonly listOptionalReads?: (context: RuleContext, cache: ObjectCache) => readonly ListRef[];
  /**
   * The RBAC permissions that this check adds to the generated Role. All are `optional`, because a forbidden read skips
   * the check with a message and does not block the release.
   */
  readonly permissions: readonly Permission[];
  /**
   * Runs the check. Errors that users can override have `allow` set. `cache` holds the objects read for all checks, the
   * router and the workload.
   */
  readonly findProblems: (context: RuleContext, cache: ObjectCache) => readonly Finding[];
}
