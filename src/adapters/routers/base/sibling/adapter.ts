import type { ReportFinding } from '../../../../base/findings/finding.ts';
import type { ManagedObjectContent } from '../../../../base/kube/managed.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../../base/kube/refs.ts';
import type { ServiceHost } from '../../../../base/kube/service-host.ts';
import type { Target } from '../../../../base/model/target.ts';
import type { SupportedRouteKind } from '../../../../base/ports/traffic-router.ts';
import type { BasisPoints, Json, Result } from '../../../../base/util/units.ts';

/** A rollout target that has both a stable Service and a canary Service. */
export type TargetWithServices = Target & { readonly service: string; readonly canaryService: string };

/** A part of a route object, such as a host and path, that routes to a Service. */
export interface RouteLocation {
  /** The location's name in messages, such as `checkout.example/`. */
  readonly displayName: string;
  /**
   * A key that identifies a host and path, so that it can be matched between the user's route and the canary's copy of
   * that route.
   */
  readonly matchKey: string;
}

/**
 * A field that must be equal in the user's route and in the canary's copy of that route. Otherwise a different
 * controller would serve the copy.
 */
export interface SharedRouteField {
  /** The field's name in messages, such as `spec.ingressClassName`. */
  readonly fieldPath: string;
  readonly pointer: string;
  /** The field's value in the user's route, or null if it is absent. */
  readonly value: Json;
}

/**
 * The JSON Pointer and value of a field in the canary's copy of a route. A null value means that the field is absent.
 */
export type RouteFieldValue = readonly [pointer: string, value: Json];

/** The user's route, together with the other routes that were listed in its namespace. */
export interface UserRoute {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  /** The other objects of the same kind in the namespace, excluding the copies that this action creates. */
  readonly otherRoutes: readonly KubeObject[];
}

/**
 * The adapter for a route kind that splits traffic through a second object. The user's route stays unchanged, while a
 * copy of it routes to the canary and holds the weight. The adapter's functions are pure.
 */
export interface SiblingRouteAdapter {
  readonly kind: SupportedRouteKind;
  /**
   * The number of parts into which traffic can be divided: 100 for whole percentages, or 1000 for tenths of a percent.
   */
  readonly weightTotal: 100 | 1000;
  /** The maximum length of an object name of this kind. */
  readonly maxNameLength: number;
  /** Returns true if this router handles the object. It is needed if several routers use the same kind. */
  readonly handlesObject?: (object: KubeObject) => boolean;
  /** True if `check` needs the other objects of this kind in the namespace. */
  readonly needsOtherRoutes: boolean;
  /**
   * Lists the locations in the object that route to this Service. On failure, the message is a clause that follows the
   * object's name.
   */
  readonly findLocations: (
    object: KubeObject,
    namespace: string,
    service: string,
  ) => Result<readonly RouteLocation[], string>;
  /** Lists the names of all the object's backends, for messages. */
  readonly listBackends: (object: KubeObject) => readonly string[];
  /**
   * Returns true if the route object sends traffic to the Service in any way, including as a default or unweighted
   * backend. Returns null to leave the decision to `findLocations`.
   */
  readonly routesToService: (object: KubeObject, service: ServiceHost) => boolean | null;
  /** Builds the canary's copy of the route, without a weight. */
  readonly buildCanaryRoute: (object: KubeObject, target: TargetWithServices) => ManagedObjectContent;
  /**
   * Lists the fields, such as the ingress class, that must be equal in the user's route and the canary's copy of it.
   * Hosts and paths are not included. The API server may fill in defaults for absent fields.
   */
  readonly listSharedFields: (object: KubeObject) => readonly SharedRouteField[];
  /** The JSON Pointer to the weight in the canary's copy of the route. */
  readonly weightPointer: string;
  /** The weight value that sends the canary no traffic. */
  readonly zeroWeight: Json;
  /** Lists the fields that a rollback must also set, because they keep clients on the canary at weight 0. */
  readonly listRollbackFields?: (target: Target) => readonly RouteFieldValue[];
  /** Lists the field values that give the canary this share of traffic, with the weight last. */
  readonly buildWeightFields: (share: BasisPoints, target: Target) => readonly RouteFieldValue[];
  /**
   * Reads the canary's share of traffic from the canary's copy of a route. Returns null if the copy has no weight that
   * this rollout could have set.
   */
  readonly readCanaryWeight: (object: KubeObject) => BasisPoints | null;
  /** The path of the weight field, as shown in plans and messages. */
  readonly weightField: string;
  /**
   * Runs the checks that are specific to this route kind, in addition to those for all routes. Called before the first
   * write and again during the rollout.
   */
  readonly check: (
    userRoute: UserRoute,
    target: TargetWithServices,
    isRolloutStarted: boolean,
    report: ReportFinding,
  ) => void;
}
