import type { Finding } from '../findings/finding.ts';
import type { FencingGuard } from '../kube/objects/fencing-tokens.ts';
import type {
  KubeObject,
  ObjectCache,
  ObjectRef,
  Permission,
  ReadRef,
  ResourceKind,
  WriteRequest,
} from '../kube/objects/objects.ts';
import type { Target } from '../model/plan.ts';
import type { RouterCapabilities, Traffic, Verification } from '../model/traffic.ts';
import type { BasisPoints, Json, Ms, Result } from '../util/units.ts';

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
   * Set if this kind is auto-detected only when no route of another kind targets the Service. Support for it was added
   * later, and must not make an existing setup's route ambiguous.
   */
  readonly yields?: true;
  /** A hint about where else such routes are often defined, shown if the named route does not exist. */
  readonly elsewhere?: string;
}

/**
 * A related kind that routes to Services but is never split, because it has no weights or its weights are unsupported.
 */
export type UnsplittableKind = Omit<SupportedRouteKind, 'aliases' | 'yields'>;

/** Describes a limit on how fine weights can be, because some controllers of the route misapply finer ones. */
export interface GranularityLimit {
  /** The smallest weight increment that all of these controllers apply correctly. */
  readonly granularity: BasisPoints;
  /**
   * A clause that explains how some controllers misapply finer weights, and what is known about this route's
   * controller.
   */
  readonly why: string;
  readonly advice: string;
  /** The value of the `allow` input that permits finer weights anyway. */
  readonly allow: string;
}

export interface PreviewCapability {
  /** The RBAC permissions that a preview needs, in addition to those for setting weights. */
  readonly permissions: readonly Permission[];
  /**
   * True if a dedicated pod can serve preview requests. Otherwise the canary's pods serve them, and they count in the
   * canary analysis.
   */
  readonly ownPod: boolean;
  /**
   * Returns the host and path at which the route exposes the Service, such as `shop.example/pay`. Returns null if the
   * route has no host.
   */
  readonly findPublicAddress: (object: KubeObject, service: string) => string | null;
}

/**
 * The adapter for one ingress, gateway or mesh that splits traffic.
 *
 * A router is pure: it turns cached objects into API requests and findings, and its caller does all reads and writes.
 * Every patch is guarded, changes only fields that the rollout owns, and is safe to repeat.
 */
export interface TrafficRouter {
  readonly name: string;
  /** A one-line description of the router, for tables. */
  readonly title: string;
  readonly kinds: readonly SupportedRouteKind[];
  /**
   * The name of the only workload type that this router supports, because the routes are that workload's own objects.
   * If unset, the router supports Deployments.
   */
  readonly workload?: string;
  /** Set if the router honours `Target.subsets`, which lets stable share its Service with other Deployments. */
  readonly bySubsets?: true;
  /**
   * Related kinds that can route to the Service but cannot be split. Pre-flight checks report such an object if it
   * bypasses the split.
   */
  readonly unsplit?: readonly UnsplittableKind[];
  readonly abilities: RouterCapabilities;
  /**
   * The router's support for sending preview requests (`target.preview`) to the new version regardless of the weights.
   * Unset if it has none.
   */
  readonly preview?: PreviewCapability;
  /** The route kinds on which the router supports `sticky`, as text for messages. Unset if there are none. */
  readonly sticky?: string;
  /** The fields that the router writes, in Markdown, for the table on its documentation page. */
  readonly writes: readonly string[];
  /**
   * The RBAC permissions that the router needs in the rollout's namespace. A `list` permission that only serves
   * auto-detection is a separate entry, because named routes do not need it.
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
   * For an object that belongs to a different controller, returns that controller and an alternative that works with
   * it, as clauses. Returns null if the object does not reveal one.
   */
  readonly describeOtherController?: (object: KubeObject) => { readonly whose: string; readonly wayOut: string } | null;
  /** Lists everything that must be in the cache before the router's other methods are called. */
  listReads(target: Target): readonly ReadRef[];
  /**
   * Checks that the routes have a supported structure. It runs before the first write and after an outside change. With
   * `original`, it can distinguish newly added rules from rules that lost their canary backend.
   */
  check(cache: ObjectCache, target: Target, original?: Json): readonly Finding[];
  /**
   * Records the fields that the rollout will change, before the first write. The result has a router-specific format,
   * is saved in the state, and is passed to `planTraffic` and `restore`.
   */
  recordOriginal(cache: ObjectCache, target: Target): Json;
  /**
   * Reads the current traffic split from the routes. Fails with a message if a canary backend is missing or was edited,
   * or if the rules' weights disagree. With `original`, rules added during the rollout are ignored.
   */
  readTraffic(cache: ObjectCache, target: Target, original?: Json): Result<Traffic, string>;
  /**
   * Returns the API requests that set the desired traffic split, or none if it is already set. Each object gets one
   * patch with both weights, which tests its uid, generation, backend names and the lock holder's fencing token.
   */
  planTraffic(
    cache: ObjectCache,
    target: Target,
    desiredTraffic: Traffic,
    guard: FencingGuard,
    original: Json,
  ): Result<readonly WriteRequest[], string>;
  /**
   * Returns the API requests that send all traffic back to stable, or none if it already has it. They keep the canary
   * backend. They test the rollback token and the backend names, but not the generation.
   */
  planRollback(cache: ObjectCache, target: Target, guard: FencingGuard, original: Json): readonly WriteRequest[];
  /**
   * Returns rollback patches that the watchdog can send later, whatever the weight is by then. There is one for each
   * object with a canary backend, even at weight 0. They test the rollback token and the backend names.
   */
  planDeferredRollback(cache: ObjectCache, target: Target, guard: FencingGuard): readonly WriteRequest[];
  /**
   * Lists routes that reference the canary but can no longer be parsed. Neither rollback nor `restore` can change them,
   * and their controller may keep serving the previous weights. Unset if this cannot happen.
   */
  readonly listUnreadableRoutes?: (cache: ObjectCache, target: Target) => readonly ObjectRef[];
  /**
   * Returns the API requests that remove the canary from the routes and restore their original fields, or none if that
   * is done. They test the backend names and the lock holder's fencing token.
   */
  restore(cache: ObjectCache, target: Target, original: Json, guard: FencingGuard): readonly WriteRequest[];
  /**
   * Returns the verification level that the desired traffic split has reached, without using metrics. The result is
   * `pending` until the controller's status reflects the change.
   */
  verify(cache: ObjectCache, target: Target, desiredTraffic: Traffic, original?: Json): Verification;
  /**
   * Returns how long the data plane may take to apply a write, for the implementation that the routes' status names. If
   * unset, `abilities.settleMs` applies.
   */
  settleMs?(cache: ObjectCache, target: Target): Ms;
  /**
   * Adjusts the router's capabilities to the controller that the routes' status names. Unset if all controllers behave
   * alike.
   */
  readonly narrowAbilities?: (abilities: RouterCapabilities, cache: ObjectCache, target: Target) => RouterCapabilities;
  /** Lists objects that help to determine the controller's weight granularity. RBAC often forbids reading them. */
  readonly granularityReads?: (cache: ObjectCache, target: Target) => readonly ObjectRef[];
  /**
   * Returns a limit if the routes' controller is not known to apply weights as fine as `abilities` states, and null
   * otherwise. It is called before the rollout starts.
   */
  readonly findGranularityLimit?: (cache: ObjectCache, target: Target) => GranularityLimit | null;
  /**
   * Lists the fields that `planTraffic` writes, such as `spec.rules[0].backendRefs[].weight`, for display. The result is keyed
   * by `toCacheKey`.
   */
  listWrittenFields(cache: ObjectCache, target: Target): Readonly<Record<string, readonly string[]>>;
  /**
   * Lists the objects that the router creates next to the user's routes, based only on the target. `planTraffic` creates them,
   * `restore` deletes them, and `listReads` includes them. They carry both fencing tokens and the managed-by label.
   */
  readonly listCreatedObjects?: (target: Target) => readonly ObjectRef[];
}
