import type { ReportFinding } from '../../../../base/findings/finding.ts';
import type { PatchOperation } from '../../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../../base/kube/refs.ts';
import type { ServiceBackend } from '../../../../base/kube/service-host.ts';
import type { Target } from '../../../../base/model/target.ts';
import type { Verification } from '../../../../base/model/traffic.ts';
import type { SupportedRouteKind } from '../../../../base/ports/traffic-router.ts';
import type { UnknownRecord } from '../../../../base/util/shape.ts';
import type { Json, Result } from '../../../../base/util/units.ts';

/** The namespace and Service names that distinguish stable and canary backends from all others. */
export type ServiceNames = Pick<
  Target,
  'namespace' | 'service' | 'canaryService' | 'copiedResources' | 'preview' | 'mirrorsRequests' | 'sticky' | 'subsets'
>;

export type BackendRole = 'stable' | 'canary' | 'foreign';

/** One destination of a route rule. */
export interface Backend {
  readonly role: BackendRole;
  /** The backend's name in messages. */
  readonly name: string;
  /** The JSON Pointer to the backend's entry in the route. `weightPointer` points to its weight. */
  readonly pointer: string;
  readonly weightPointer: string;
  /** The backend's current effective weight, including a default for an omitted weight. */
  readonly weight: number;
  /** The weight as it is written in the route, or null if the field is omitted. */
  readonly explicitWeight: number | null;
  /** A key that identifies the backend even if it moves within the list. */
  readonly key: string;
  /** A key that is equal for a stable backend and its canary copy. It is usually the port. */
  readonly pairKey: string;
  /** JSON Patch `test` operations that fail if the backend's entry has moved within its list. */
  readonly identityPreconditions: readonly PatchOperation[];
  readonly fields: UnknownRecord;
  /** Null if the backend is no Service. Unset if the route kind names Services only indirectly. */
  readonly service?: ServiceBackend | null;
}

/** A part of a route object that splits requests between a list of backends. */
export interface RouteRule {
  /** The field of `spec` that holds the rule, such as `tcp`. Set only for kinds that have rules in several fields. */
  readonly specField?: string;
  readonly index: number;
  /** The rule's location for messages, such as `spec.rules[0]`. */
  readonly fieldPath: string;
  /** A key built from the rule's match conditions. Outside edits to the rest of the rule do not change it. */
  readonly matchKey: string;
  readonly backends: readonly Backend[];
  /**
   * Records how the user wrote the route rule, so that cleanup can restore that form. Null for a plain list of
   * backends.
   */
  readonly form: Json;
}

export interface WeightedRoute {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly rules: readonly RouteRule[];
}

/**
 * A backend's weight before the first write. `written` is the value in the route, or null if it was omitted. `counts`
 * is the effective weight.
 */
export interface OriginalWeight {
  readonly written: number | null;
  readonly counts: number;
}

/** The weights of one route rule before the first write. */
export interface RuleRecord {
  readonly index: number;
  readonly text: string;
  readonly signature: string;
  /**
   * The factor by which the rule's weights are multiplied during the rollout, so that the canary's share is a whole
   * number. Null if no scaling is needed. The weights of stable and the canary then add up to 100 or 1000.
   */
  readonly factor: number | null;
  /** The original weights of stable's backends, in order. `pair` is null if the saved state does not have it. */
  readonly stable: readonly (OriginalWeight & { readonly pair: string | null })[];
  readonly foreign: readonly (OriginalWeight & { readonly key: string })[];
  readonly form: Json;
}

/** The weights of stable and the canary, in the route's own units. */
export interface Weights {
  readonly stable: number;
  readonly canary: number;
}

interface BackendCountLimit {
  /** The maximum number of backends in one rule, or null if there is no limit. */
  readonly maxBackends: number | null;
}

/** The limits of a route kind whose weights are relative integers, with no required total. */
export interface RelativeLimits extends BackendCountLimit {
  readonly relative: {
    /** The largest weight that the API accepts. */
    readonly maxWeight: number;
    /**
     * The number of parts into which traffic can be divided: 100 for whole percentages, or 1000 for tenths of a
     * percent.
     */
    readonly weightTotal: 100 | 1000;
    /**
     * If set, a rule falls back to whole percentages (100 parts) when finer steps would need weights above `maxWeight`.
     * If unset, the rule is rejected in that case.
     */
    readonly fallbackTotal?: 100;
  };
  readonly sum?: never;
}

/** The limits of a route kind whose controller rejects a rule unless its weights add up to a fixed total. */
export interface SumLimits extends BackendCountLimit {
  readonly sum: {
    readonly total: 100;
    /**
     * The number of decimal places that a weight may have. The adapter's `parseRules` must parse the same number (see
     * `BackendListFormat` in `entries.ts`).
     */
    readonly decimals: 0 | 1 | 2;
  };
  readonly relative?: never;
}

/** The constraints that a route kind places on its weights. */
export type WeightLimits = RelativeLimits | SumLimits;

export type RouteCheck = (
  route: WeightedRoute,
  serviceNames: ServiceNames,
  isRolloutStarted: boolean,
  report: ReportFinding,
) => void;

/**
 * Describes how one route kind reads and writes its weights. Its functions are pure. `entries.ts` has implementations
 * for the usual case, a list of backends that each have a `weight`.
 */
export interface RouteAdapter {
  readonly kind: SupportedRouteKind;
  readonly weightLimits: WeightLimits;
  /**
   * Returns the weight limits of the controller that serves this route, as identified by the route's status or class.
   * They replace `weightLimits`.
   */
  readonly detectLimits?: (object: KubeObject) => WeightLimits;
  /** True if a canary backend stays in the route at weight 0. Otherwise setting weight 0 removes it. */
  readonly allowsZeroWeight: boolean;
  /**
   * Parses every rule of the route that can split requests. On failure, the message is a clause that follows the
   * object's name.
   */
  readonly parseRules: (object: KubeObject, serviceNames: ServiceNames) => Result<readonly RouteRule[], string>;
  /**
   * Returns true if the object's class or annotations assign it to this router. It is needed if several routers use the
   * same kind.
   */
  readonly handlesObject?: (object: KubeObject) => boolean;
  /**
   * Returns whether the route sends traffic to stable outside its weighted rules. Unset if the kind cannot do that.
   * Null means unknown, and a route that cannot be parsed is then assumed to route to every Service that it names.
   */
  readonly routesOutsideRules?: (object: KubeObject, serviceNames: ServiceNames) => boolean | null;
  /**
   * Builds the operations that insert a canary backend next to this stable backend. Indexes refer to the list before
   * the first insertion.
   */
  readonly insertCanaryBackend: (
    rule: RouteRule,
    stable: Backend,
    weights: Weights,
    serviceNames: ServiceNames,
    object: KubeObject,
  ) => readonly PatchOperation[];
  readonly removeBackend: (rule: RouteRule, backend: Backend, object: KubeObject) => readonly PatchOperation[];
  /**
   * Restores the original form of a rule that was not a plain list of backends. Returns null if the rule was edited in
   * other ways, in which case cleanup only removes the canary backend.
   */
  readonly restoreForm?: (rule: RouteRule, record: RuleRecord, object: KubeObject) => readonly PatchOperation[] | null;
  /**
   * True if a backend without a weight gets no traffic when the rule has other backends. Cleanup then keeps stable's
   * explicit weight if a backend was added during the rollout, because stable would otherwise lose its traffic.
   */
  readonly missingWeightIsZero?: boolean;
  /**
   * Returns true if `insertCanaryBackend` also writes stable's weight. That is the case if a rule with one destination
   * has no weight field.
   */
  readonly insertSetsStableWeight?: (rule: RouteRule) => boolean;
  /**
   * Builds the operations that point a canary backend at stable's Service, for a rule that has lost its stable backend.
   */
  readonly pointBackendAtStable: (backend: Backend, serviceNames: ServiceNames) => readonly PatchOperation[];
  /**
   * Builds the operations that add definitions which the canary backends need elsewhere in the object, such as an
   * upstream.
   */
  readonly addDefinitions?: (route: WeightedRoute, serviceNames: ServiceNames) => readonly PatchOperation[];
  /**
   * Builds the operations that remove the definitions added by `addDefinitions`, with tests of their positions. Returns
   * none if they are already gone.
   */
  readonly removeDefinitions?: (route: WeightedRoute, serviceNames: ServiceNames) => readonly PatchOperation[];
  /**
   * Translates JSON Patch operations on the parsed rules into operations on the object, for weights that are stored as
   * text in an annotation. With `shouldTestOldText`, the patch fails if that text has changed.
   */
  readonly translatePatch?: (
    route: WeightedRoute,
    operations: readonly PatchOperation[],
    shouldTestOldText: boolean,
  ) => readonly PatchOperation[];
  /**
   * Runs the checks that are specific to this route kind, in addition to those for all routes. Called before the first
   * write and again during the rollout.
   */
  readonly check?: RouteCheck;
  /**
   * Reads the controller's status for the route. Returns null if the route is accepted or has no status. Returns
   * `reached` with a lower verification level if the status gives less proof than usual that the weight is applied.
   */
  readonly readStatus?: (route: WeightedRoute) => Verification | null;
  /** Lists the paths of the fields that the rollout writes in a rule, for display in a plan. */
  readonly listWrittenFields: (rule: RouteRule, serviceNames: ServiceNames, isScaled: boolean) => readonly string[];
}

/** Finds a route's adapter by kind and API group, because several groups use the same kind names. */
export type FindRouteAdapter = (route: Pick<KubeObject, 'apiVersion' | 'kind'>) => RouteAdapter | null;

/** Returns the weight limits for this route object, which may depend on its controller. */
export const getWeightLimits = ({ weightLimits, detectLimits }: RouteAdapter, object: KubeObject): WeightLimits =>
  detectLimits?.(object) ?? weightLimits;
