import type { Finding } from '../findings/finding.ts';
import type { FencingGuard } from '../kube/fencing-tokens.ts';
import type { KubeObject, ObjectCache, Permission, WriteRequest } from '../kube/objects.ts';
import type { ListRef, ObjectRef, ReadRef, ResourceKind } from '../kube/refs.ts';
import type { ServiceBackend } from '../kube/service-host.ts';
import type { Target } from '../model/target.ts';
import type { RouterCapabilities, Traffic, Verification } from '../model/traffic.ts';
import type { BasisPoints, Json, Ms, Result } from '../util/units.ts';
import type { DataPlane } from './data-plane.ts';

/**
 * Identifies stable's Service. If `subsets` is set, a route that only targets the subsets of other Deployments does not
 * count as routing to it.
 */
export interface StableService extends Pick<Target, 'subsets'> {
  readonly namespace: string;
  readonly name: string;
}

/** A route kind that a router supports, with the names that users may write for it before the slash in `route`. */
export interface SupportedRouteKind extends ResourceKind {
  /** The lower-case names for this kind in `route`, such as `httproute` and `httproutes`. Messages show the first. */
  readonly aliases: readonly string[];
  /** The supported API versions in order of preference. The first that the cluster serves is used. */
  readonly versions: readonly string[];
  /**
   * Set if this route kind is auto-detected only when no route of another kind targets the Service. A setup that has
   * both kinds therefore keeps using the other route, instead of being rejected as ambiguous.
   */
  readonly isDetectedLast?: true;
  /**
   * A hint about where else users often define routes of this kind. It is shown if the route that the `route` input
   * names does not exist.
   */
  readonly notFoundHint?: string;
}

/**
 * A route kind that a router recognises but cannot use to split traffic, because it has no weights or its weights are
 * unsupported.
 */
export type UnsplittableKind = Omit<SupportedRouteKind, 'aliases' | 'isDetectedLast'>;

/** A limit on how small a weight increment may be, because some controllers apply smaller ones incorrectly. */
export interface GranularityLimit {
  /** The smallest weight increment that is applied correctly, whichever controller serves the route. */
  readonly granularity: BasisPoints;
  /**
   * A clause that explains how some controllers misapply finer weights, and what is known about this route's
   * controller.
   */
  readonly explanation: string;
  readonly advice: string;
  /** The value that users add to the `allow` input to permit weights that are finer than `granularity`. */
  readonly allowEntry: string;
}

/** A pre-flight check of the rollout's effect on routes that it does not write. */
export interface NeighbourCheck {
  /** Lists the objects to read once. RBAC may forbid any of these reads. */
  readonly listReads: (target: Target) => readonly ListRef[];
  readonly check: (cache: ObjectCache, target: Target) => readonly Finding[];
}

export interface PreviewCapability {
  /** The RBAC permissions that a preview needs, in addition to those for setting weights. */
  readonly permissions: readonly Permission[];
  /**
   * True if a dedicated pod can serve testers' preview requests. Otherwise the canary's pods serve those requests,
   * which then count in the canary analysis.
   */
  readonly supportsPreviewPod: boolean;
  /**
   * Returns the host and path at which the route exposes the Service, such as `shop.example/pay`. Returns null if the
   * route has no host.
   */
  readonly findPublicAddress: (object: KubeObject, service: string) => string | null;
}

/**
 * The adapter for one ingress, gateway or mesh that splits traffic. A router is pure: it turns cached objects into API
 * requests and findings, and its caller does all reads and writes. Every patch has preconditions against concurrent
 * changes, changes only fields that the rollout owns, and is safe to repeat.
 */
export interface TrafficRouter {
  readonly name: string;
  /** A one-line description of the router, for tables. */
  readonly title: string;
  readonly kinds: readonly SupportedRouteKind[];
  /**
   * The name of the workload type to which this router is limited, because that workload splits traffic itself, as a
   * Knative Service does. If unset, the router supports Deployments.
   */
  readonly workloadAdapter?: string;
  /** Set if the router honours `Target.subsets`, which lets stable share its Service with other Deployments. */
  readonly supportsSubsets?: true;
  /**
   * Related kinds that can route to the Service but cannot be split. Pre-flight checks report such an object if it
   * bypasses the split.
   */
  readonly unsplittableKinds?: readonly UnsplittableKind[];
  readonly capabilities: RouterCapabilities;
  /** The proxies that can serve this router's routes. Unset if traffic is split without a proxy. */
  readonly dataPlanes?: readonly DataPlane[];
  /**
   * The router's support for sending preview requests (`target.preview`) to the new version regardless of the weights.
   * Unset if it has none.
   */
  readonly preview?: PreviewCapability;
  /** The route kinds on which the router supports `sticky`, as text for messages. Unset if there are none. */
  readonly stickyKindsText?: string;
  /** Set if `sticky` adds no cookie to a route that has session affinity of its own. */
  readonly keepsRouteAffinity?: true;
  /** The fields that the router writes, in Markdown, for the table on its documentation page. */
  readonly writtenFields: readonly string[];
  /**
   * The RBAC permissions that the router needs in the rollout's namespace. A `list` permission that only route
   * auto-detection needs is a separate entry, so that it can be omitted if the user names the route.
   */
  readonly permissions: readonly Permission[];
  /**
   * Selects the objects that route traffic to the Service. `objects` holds all objects of the router's kinds in the
   * namespace.
   */
  selectRoutes(objects: readonly KubeObject[], service: StableService): readonly ObjectRef[];
  /**
   * Returns true if the object currently sends requests to the Service, even in a form that cannot be split. A backend
   * with weight 0 does not count. Returns null if this router does not handle the object.
   */
  routesToService(object: KubeObject, service: StableService): boolean | null;
  /** Lists the Services and ports to which the object sends requests, as far as it names them directly. */
  readonly listBackends?: (object: KubeObject) => readonly ServiceBackend[];
  /**
   * Returns true if splitting one object's traffic also splits the other's, because the controller splits by Service
   * and port. If unset, each object is split independently.
   */
  readonly sharesSplit?: (
    object: KubeObject,
    other: KubeObject,
    service: { readonly namespace: string; readonly name: string },
  ) => boolean;
  /**
   * Explains why this router cannot use a route, for example because it belongs to another controller or has no
   * weights. Returns two clauses for a message: the reason (`whose`), and what the user can do instead. Returns null if
   * no reason is known.
   */
  readonly explainUnusableRoute?: (object: KubeObject) => { readonly whose: string; readonly wayOut: string } | null;
  /** Lists everything that must be in the cache before the router's other methods are called. */
  listReads(target: Target): readonly ReadRef[];
  /**
   * Checks that the routes have a supported structure. It runs in pre-flight without `original`. It also runs with it
   * for each traffic change, where only its `route-changed` warnings are used. `original` records the routes before the
   * rollout. It distinguishes newly added rules from rules that lost their canary backend.
   */
  check(cache: ObjectCache, target: Target, original?: Json): readonly Finding[];
  readonly neighbourCheck?: NeighbourCheck;
  /**
   * Records the fields that the rollout will change, before the first write. The result has a router-specific format,
   * is saved in the state, and is passed to `planTraffic` and `restore`.
   */
  recordOriginal(cache: ObjectCache, target: Target): Json;
  /**
   * Reads the current traffic split from the routes. The weight is 0 if no rule has a canary backend. Fails with a
   * message if a rule or a stable backend was removed, or if the rules' weights disagree. `original` records the routes
   * before the rollout. If it is passed, rules added since then are ignored unless they have a canary backend.
   */
  readTraffic(cache: ObjectCache, target: Target, original?: Json): Result<Traffic, string>;
  /**
   * Returns the API requests that set the desired traffic split, or none if it is already set. They may also create an
   * object from `listCreatedObjects`. Each patch tests the lock holder's ownership marker. A patch of a weighted route
   * sets both weights, and also tests the uid, generation and backend names.
   */
  planTraffic(
    cache: ObjectCache,
    target: Target,
    desiredTraffic: Traffic,
    guard: FencingGuard,
    original: Json,
  ): Result<readonly WriteRequest[], string>;
  /**
   * Lists the splits to hold briefly on the way to the desired one, so that a backend has hardly any traffic while the
   * proxies add or remove it. A rollback never waits for these.
   */
  readonly listPrimingTraffic?: (
    cache: ObjectCache,
    target: Target,
    desiredTraffic: Traffic,
    original: Json,
  ) => readonly Traffic[];
  /**
   * Returns the API requests that send all traffic back to stable, or none if stable already has it. The canary backend
   * stays in the route, unless the route kind cannot keep it at weight 0. The patches test the ownership marker with
   * the rollout's id, and any backend names. They do not test the generation, so an unrelated edit cannot block a
   * rollback.
   */
  planRollback(cache: ObjectCache, target: Target, guard: FencingGuard, original: Json): readonly WriteRequest[];
  /**
   * Returns rollback patches that the watchdog Job can send later, whatever the weight is by then. They are returned
   * even at weight 0. If a route gets its canary backend only with the first weight, the patch targets that future
   * backend. Each patch tests the ownership marker with the rollout's id, and any backend names.
   */
  planDeferredRollback(cache: ObjectCache, target: Target, guard: FencingGuard): readonly WriteRequest[];
  /**
   * Lists routes that reference the canary but can no longer be parsed. Neither rollback nor `restore` can change them,
   * and their controller may keep serving the previous weights. Unset if this cannot happen.
   */
  readonly listUnreadableRoutes?: (cache: ObjectCache, target: Target) => readonly ObjectRef[];
  /**
   * Returns the API requests that remove the canary from the routes and restore their original fields, or none if that
   * is done. They also delete the objects from `listCreatedObjects`. Each patch tests the lock holder's ownership
   * marker, and any backend names.
   */
  restore(cache: ObjectCache, target: Target, original: Json, guard: FencingGuard): readonly WriteRequest[];
  /**
   * Returns how far the desired traffic split can be confirmed from the cluster's objects, without using metrics. The
   * result is `pending` until the objects have that split, and any status that the router checks reflects it.
   */
  verify(cache: ObjectCache, target: Target, desiredTraffic: Traffic, original?: Json): Verification;
  /**
   * Returns how long the proxies may take to apply a route change. The time depends on the controller that is named in
   * the routes' status. If this method is unset, `capabilities.settleMs` applies.
   */
  settleMs?(cache: ObjectCache, target: Target): Ms;
  /**
   * Adjusts the router's capabilities to the specific controller that serves the routes. Unset if all of the router's
   * controllers behave alike.
   */
  readonly narrowCapabilities?: (
    capabilities: RouterCapabilities,
    cache: ObjectCache,
    target: Target,
  ) => RouterCapabilities;
  /** Lists objects that help to determine the controller's weight granularity. RBAC often forbids reading them. */
  readonly listGranularityReads?: (cache: ObjectCache, target: Target) => readonly ObjectRef[];
  /**
   * Returns a coarser weight increment if the routes' controller is not known to support the router's finest one
   * (`capabilities.granularity`). Returns null otherwise. It is called before the rollout starts.
   */
  readonly findGranularityLimit?: (cache: ObjectCache, target: Target) => GranularityLimit | null;
  /**
   * Lists the fields that `planTraffic` writes, such as `spec.rules[0].backendRefs[].weight`, for display. The result
   * is keyed by `toCacheKey`.
   */
  listWrittenFields(cache: ObjectCache, target: Target): Readonly<Record<string, readonly string[]>>;
  /**
   * Lists the objects that the router creates next to the user's routes, based only on the target. `planTraffic`
   * creates them, `restore` deletes them, and `listReads` includes them. They carry the managed-by label, and
   * annotations that identify the lock holder and the rollout.
   */
  readonly listCreatedObjects?: (target: Target) => readonly ObjectRef[];
}
