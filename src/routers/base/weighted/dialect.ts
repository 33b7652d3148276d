import type { Finding } from '../../../findings/finding.ts';
import type { Operation } from '../../../kube/objects/json-patch.ts';
import type { KubeObject, ObjectRef } from '../../../kube/objects/objects.ts';
import type { RouteKind } from '../../../ports/traffic-router.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import type { Verification } from '../../../rollout/model/traffic.ts';
import type { Fields } from '../../../util/shape.ts';
import type { Json, Result } from '../../../util/units.ts';

/** The names that distinguish stable, canary and other backends. */
export type Sides = Pick<
  Target,
  'namespace' | 'service' | 'canaryService' | 'companions' | 'preview' | 'mirrors' | 'sticky' | 'subsets'
>;

export type Role = 'stable' | 'canary' | 'foreign';

/** One destination of a rule. */
export interface Backend {
  readonly role: Role;
  /** As messages name it. */
  readonly name: string;
  /** JSON Pointer of the entry, and of its weight. */
  readonly at: string;
  readonly weightAt: string;
  /** The current effective weight. */
  readonly weight: number;
  /** null: the entry has none. */
  readonly written: number | null;
  /** Finds the entry again wherever it is in the list. */
  readonly key: string;
  /** The canary's entry with the same text is the copy of stable's: the port, mostly. */
  readonly pair: string;
  /** JSON Patch tests that the entry has not moved. */
  readonly identity: readonly Operation[];
  readonly fields: Fields;
}

/** One place of an object where requests are split. */
export interface Rule {
  readonly index: number;
  /** `spec.rules[0]` */
  readonly text: string;
  /** What the rule matches; foreign edits of the rest of the rule do not change it. */
  readonly signature: string;
  readonly backends: readonly Backend[];
  /** The dialect's own memory of how the rule was written, for `close`; null: a list like any. */
  readonly form: Json;
}

export interface Route {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly rules: readonly Rule[];
}

/** A weight before the first write: as it was written (null: not at all), and as it counted. */
export interface Recorded {
  readonly written: number | null;
  readonly counts: number;
}

/** The weights of one rule before the first write. */
export interface RuleRecord {
  readonly index: number;
  readonly text: string;
  readonly signature: string;
  /**
   * What every weight of the rule is multiplied by for the whole rollout, so that each part of stable's share is a whole
   * number. null: nobody else gets traffic from the rule, so that stable and canary share 100 or 1000.
   */
  readonly factor: number | null;
  /** Stable's entries, in order. `pair` is null if the saved state does not have it. */
  readonly stable: readonly (Recorded & { readonly pair: string | null })[];
  readonly foreign: readonly (Recorded & { readonly key: string })[];
  readonly form: Json;
}

/** Weights as the object counts them. */
export interface Weights {
  readonly stable: number;
  readonly canary: number;
}

interface Places {
  /** Backends of one rule; null: as many as one likes. */
  readonly maxBackends: number | null;
}

/** Weights are whole numbers that count in proportion to each other. */
export interface RelativeLimits extends Places {
  readonly relative: {
    /** The largest weight that the API takes. */
    readonly largest: number;
    /** Into how many parts all traffic can be divided: 100 for whole percents, 1000 for tenths. */
    readonly parts: 100 | 1000;
    /** Parts for a rule whose weights, multiplied for `parts`, would exceed `largest`. Absent: such a rule is refused. */
    readonly coarser?: 100;
  };
  readonly sum?: never;
}

/** The weights of a rule have to add up to the same number in every write, or the controller refuses them. */
export interface SumLimits extends Places {
  readonly sum: {
    readonly total: 100;
    /**
     * Digits after the point that a weight may have: whole percents, tenths or hundredths. `rules` reads as many (`Listing`
     * in `entries.ts`).
     */
    readonly decimals: 0 | 1 | 2;
  };
  readonly relative?: never;
}

/** Constraints on weights. */
export type Limits = RelativeLimits | SumLimits;

/**
 * How one kind of object writes its weights. Pure. The defaults are those of a list of entries with a `weight` each:
 * `entries.ts` makes them.
 */
export interface Dialect {
  readonly kind: RouteKind;
  readonly limits: Limits;
  /** Overrides `limits` if the object's status or class identifies an implementation. */
  readonly limitsOf?: (object: KubeObject) => Limits;
  /** Whether an entry of weight 0 stays in the route; else weight 0 takes it out. */
  readonly zeroWeightEntry: boolean;
  /** Every place that splits requests. The problem says what is wrong, after the object's name. */
  readonly rules: (object: KubeObject, sides: Sides) => Result<readonly Rule[], string>;
  /** Whether the object is for this router at all, where others work on the same kind: by class or annotation. */
  readonly isOf?: (object: KubeObject) => boolean;
  /**
   * Whether requests come to stable past the rules, where the object has ways that are no lists of weights. null: not that
   * way; then a route whose rules cannot be read leads to whatever it names. Absent: there are no such ways.
   */
  readonly leads?: (object: KubeObject, sides: Sides) => boolean | null;
  /** Puts the canary's entry beside this one of stable's. Indexes are those before the first insertion. */
  readonly insert: (
    rule: Rule,
    stable: Backend,
    weights: Weights,
    sides: Sides,
    object: KubeObject,
  ) => readonly Operation[];
  /** Takes an entry out. */
  readonly remove: (rule: Rule, backend: Backend, object: KubeObject) => readonly Operation[];
  /**
   * For a record with a `form` (the rule was not a list, or is text): restores the original form instead of removing
   * the canary entry. null: there were other edits, so the form must stay.
   */
  readonly close?: (rule: Rule, record: RuleRecord, object: KubeObject) => readonly Operation[] | null;
  /** Whether an entry without a weight gets nothing beside others (`NONE_IF_ABSENT`): then restoring leaves none so. */
  readonly noneIfAbsent?: boolean;
  /** Whether `insert` writes stable's weight too: where a rule with one destination has no place for a weight. */
  readonly opens?: (rule: Rule) => boolean;
  /** Makes a canary's entry that has lost stable's beside it stable's. */
  readonly rename: (backend: Backend, sides: Sides) => readonly Operation[];
  /** Adds definitions that the canary entries need elsewhere in the object, such as an upstream. */
  readonly define?: (route: Route, sides: Sides) => readonly Operation[];
  /** Takes what `define` has made out again; [] when it is not there. With the tests that its place needs. */
  readonly undefine?: (route: Route, sides: Sides) => readonly Operation[];
  /** Operations on what `rules` read, as operations on the object: where the weights are text in an annotation. `exact`: only if it was not changed since. */
  readonly encode?: (route: Route, operations: readonly Operation[], exact: boolean) => readonly Operation[];
  /** Findings beside those that every route has: before the first write (`claimed` false), and during the rollout. */
  readonly check?: (route: Route, sides: Sides, claimed: boolean) => readonly Finding[];
  /**
   * The controller's status for the object; null if it is accepted or has no status. `reached` gives a lower
   * verification level than the router's.
   */
  readonly status?: (route: Route) => Verification | null;
  /** The fields that a plan writes in a rule, as a reader would look for them. */
  readonly fields: (rule: Rule, sides: Sides, multiplied: boolean) => readonly string[];
}

/** Looks up by kind and group, because several groups share kind names. */
export type DialectOf = (route: Pick<KubeObject, 'apiVersion' | 'kind'>) => Dialect | null;

/** The weight limits for this object. */
export const limitsFor = ({ limits, limitsOf }: Dialect, object: KubeObject): Limits => limitsOf?.(object) ?? limits;
