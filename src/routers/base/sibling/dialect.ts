import type { Finding } from '../../../findings/finding.ts';
import type { Made } from '../../../kube/objects/managed.ts';
import type { KubeObject, ObjectRef } from '../../../kube/objects/objects.ts';
import type { ServiceHost } from '../../../kube/objects/service-host.ts';
import type { RouteKind } from '../../../ports/traffic-router.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import type { BasisPoints, Json, Result } from '../../../util/units.ts';

/** A target whose Services are known. */
export type Named = Target & { readonly service: string; readonly canaryService: string };

/** One place of an object that leads to a Service. */
export interface Place {
  /** As messages name it: `checkout.example/`. */
  readonly text: string;
  /** Equal for the place in the user's object and in its copy. */
  readonly signature: string;
}

/** A field that is in the copy as it is in the user's object, or another controller would read the copy. */
export interface Tie {
  /** As messages name it: `spec.ingressClassName`. */
  readonly text: string;
  /** JSON Pointer. */
  readonly pointer: string;
  /** null: it is not there. */
  readonly value: Json;
}

/** A field of a copy, by its JSON Pointer; null: it is not there. */
export type Held = readonly [pointer: string, value: Json];

/** The user's object, with what was read beside it. */
export interface Main {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  /** Of the same kind and namespace, without the user's object and the copies that the rollout makes. */
  readonly siblings: readonly KubeObject[];
}

/**
 * A kind that splits traffic through a second object. The user's object is unchanged, and a copy routes to the canary
 * and holds the weight. Pure.
 */
export interface SiblingDialect {
  readonly kind: RouteKind;
  /** Into how many parts all traffic can be divided: 100 for whole percents, 1000 for tenths. */
  readonly parts: 100 | 1000;
  /** Longest name of an object of the kind. */
  readonly nameLimit: number;
  /** Whether the object is for this router at all, where others work on the same kind. */
  readonly isOf?: (object: KubeObject) => boolean;
  /** Whether `check` looks at other objects of the kind. */
  readonly readsSiblings: boolean;
  /** The object's references to this Service. The problem is a clause that follows the object's name. */
  readonly places: (object: KubeObject, namespace: string, service: string) => Result<readonly Place[], string>;
  /** All that the object leads to, as messages name it. */
  readonly backends: (object: KubeObject) => readonly string[];
  /** Whether the object routes to the Service at all, including as a default or unweighted backend. null: use `places`. */
  readonly leads: (object: KubeObject, service: ServiceHost) => boolean | null;
  /** The copy for the canary, without its weight. */
  readonly copy: (object: KubeObject, target: Named) => Made;
  /** Fields, other than its places, that the copy must share with the original. The API server may default absent ones. */
  readonly ties: (object: KubeObject) => readonly Tie[];
  /** JSON Pointer of the weight. */
  readonly weightAt: string;
  /** The weight that sends the canary nothing, whatever else the copy holds. */
  readonly none: Json;
  /** All that makes a copy give the canary this share, its weight last. */
  readonly write: (share: BasisPoints) => readonly Held[];
  /** The share that a copy gives the canary; null: it holds none that could be ours. */
  readonly read: (object: KubeObject) => BasisPoints | null;
  /** The weight as a reader would look for it. */
  readonly field: string;
  /** Findings beside those that every route has: before the first write (`claimed` false), and during the rollout. */
  readonly check: (main: Main, target: Named, claimed: boolean) => readonly Finding[];
}
