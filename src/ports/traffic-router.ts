import type { Finding } from '../findings/finding.ts';
import type { Guard } from '../kube/objects/fencing-tokens.ts';
import type {
  KubeObject,
  ObjectCache,
  ObjectRef,
  Permission,
  ReadRef,
  Request,
  ResourceKind,
} from '../kube/objects/objects.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { Capabilities, Traffic, Verification } from '../rollout/model/traffic.ts';
import type { BasisPoints, Json, Ms, Result } from '../util/units.ts';

/** With `subsets`, what leads only to those of other Deployments does not lead to it. */
export interface StableService extends Pick<Target, 'subsets'> {
  readonly namespace: string;
  readonly name: string;
}

/** A kind of route that an adapter knows, and the words a user may write for it before the slash. */
export interface RouteKind extends ResourceKind {
  /** Lower case, the first one is shown: `httproute`, `httproutes`. */
  readonly aliases: readonly string[];
  /** Versions it can work with, best first; the first that the cluster serves is used. */
  readonly versions: readonly string[];
  /**
   * Found without being named only where no route of another kind leads to the Service: it was added later, and whoever had
   * one route found must not have two.
   */
  readonly yields?: true;
  /** Where else people keep such a route, for whoever names one that does not exist. */
  readonly elsewhere?: string;
}

/** A kind of the same family that leads to Services and is never split: it has no weights, or they are not worked with. */
export type UnsplitKind = Omit<RouteKind, 'aliases' | 'yields'>;

/** Weights that not every controller of a route takes as they are meant. */
export interface Coarser {
  /** The finest weights that each of them does. */
  readonly granularity: BasisPoints;
  /** What the others make of finer ones, and what is known of this one: a clause. */
  readonly why: string;
  readonly advice: string;
  /** What `allow` names to write the finer weights all the same. */
  readonly allow: string;
}

export interface PreviewCapability {
  /** RBAC permissions beside those for the weights. */
  readonly permissions: readonly Permission[];
  /** Whether a pod of their own can answer them; else the canary's do, and what they send counts as evidence. */
  readonly ownPod: boolean;
  /** Host and path by which users reach the Service through the object: `shop.example/pay`; null: it names no host. */
  readonly address: (object: KubeObject, service: string) => string | null;
}

/**
 * Knows one family of objects that split traffic. Pure: it turns objects into requests and statements; `drive` alone
 * reads and sends. Every request is a guarded patch of owned fields only and can be repeated safely.
 */
export interface TrafficRouter {
  readonly name: string;
  /** One line for tables: what it is. */
  readonly title: string;
  readonly kinds: readonly RouteKind[];
  /** The workload whose own objects these are, by its name: no other is released behind them. Absent: Deployments. */
  readonly workload?: string;
  /** It heeds `Target.subsets`, so that stable may share its Service with others. */
  readonly bySubsets?: true;
  /** Kinds beside these that users may come by: told where one leads past the routes. Absent: none are known. */
  readonly unsplit?: readonly UnsplitKind[];
  readonly abilities: Capabilities;
  /** What leads those who ask for the new version past the weights (`target.preview`); absent: nothing can. */
  readonly preview?: PreviewCapability;
  /** The route kinds on which it supports `sticky`, for messages; absent: none. */
  readonly sticky?: string;
  /** The fields that it writes, in Markdown, for the table on its page. */
  readonly writes: readonly string[];
  /** RBAC permissions in the rollout's namespace. One to list its kinds that is only for finding routes stands alone: it is not needed for those that are named. */
  readonly permissions: readonly Permission[];
  /** Which of these objects send traffic to the Service. `objects` are all of the adapter's kinds in the namespace. */
  candidates(objects: readonly KubeObject[], service: StableService): readonly ObjectRef[];
  /**
   * Whether the object, of `kinds` or `unsplit`, sends requests to the Service now, also in a form that cannot be split. An
   * entry of weight 0 sends none. null: the object is not for this router.
   */
  leadsTo(object: KubeObject, service: StableService): boolean | null;
  /**
   * Whether a split of one object is one of the other too, as where the controller splits by Service and port. Absent: each
   * has its own.
   */
  readonly joined?: (
    object: KubeObject,
    other: KubeObject,
    service: { readonly namespace: string; readonly name: string },
  ) => boolean;
  /** Of an object that is another's: whose, and what works there, each a clause. null: it does not tell. */
  readonly others?: (object: KubeObject) => { readonly whose: string; readonly wayOut: string } | null;
  /** Everything the other methods need to have been read. */
  reads(target: Target): readonly ReadRef[];
  /**
   * Whether the routes have a form it can work with: before the first write, and after a foreign change. With `original`,
   * rules that were added since are told from rules that lost our entry.
   */
  check(seen: ObjectCache, target: Target, original?: Json): readonly Finding[];
  /** The owned fields as they are before the first write, in a form of its own, for `plan` and `restore`. Saved with the state. */
  original(seen: ObjectCache, target: Target): Json;
  /** What the routes do now. A missing or foreign-changed entry of ours is a problem in words; weights of ours that disagree between rules are one too. With `original`, rules that were added since do not count. */
  current(seen: ObjectCache, target: Target, original?: Json): Result<Traffic, string>;
  /** Requests that make it so; [] when it is so already. One patch per object with both weights. Guarded by uid, generation, names and the holder mark. */
  plan(
    seen: ObjectCache,
    target: Target,
    want: Traffic,
    guard: Guard,
    original: Json,
  ): Result<readonly Request[], string>;
  /** Requests that return all traffic to stable, with the entry kept: guarded by the way-back mark and names, not by generation. [] when it is so already. */
  wayBack(seen: ObjectCache, target: Target, guard: Guard, original: Json): readonly Request[];
  /**
   * The way back as somebody else may have to send it later, whatever the weight is then: guarded like `wayBack`, and there
   * even when nothing has to be returned yet. One per object that has an entry of ours.
   */
  returns(seen: ObjectCache, target: Target, guard: Guard): readonly Request[];
  /**
   * Routes that are there and name the canary, and whose form cannot be read any more: `wayBack` and `restore` can do nothing
   * about them, and their controller may hold to the weights of before. Absent: there are never any.
   */
  readonly unread?: (seen: ObjectCache, target: Target) => readonly ObjectRef[];
  /** Requests that remove what is ours and put the owned fields back. Guarded by names and the holder mark. [] when it is so already. */
  restore(seen: ObjectCache, target: Target, original: Json, guard: Guard): readonly Request[];
  /** How surely `want` is in force, up to the router's highest rung without traffic. `pending` before the controller's status has moved. */
  verify(seen: ObjectCache, target: Target, want: Traffic, original?: Json): Verification;
  /** How long after a write the data plane of these routes may need, where their status names the implementation. Absent: `abilities.settleMs`. */
  settleMs?(seen: ObjectCache, target: Target): Ms;
  /** Adjusts the capabilities to the controller that these routes' status names. Absent if all controllers behave alike. */
  readonly narrowAbilities?: (abilities: Capabilities, seen: ObjectCache, target: Target) => Capabilities;
  /** Objects that `coarser` would like to have seen, and that few may read. */
  readonly hints?: (seen: ObjectCache, target: Target) => readonly ObjectRef[];
  /** Before the start: where it is not known that the routes' controller takes weights as fine as `abilities` says. null: it does. */
  readonly coarser?: (seen: ObjectCache, target: Target) => Coarser | null;
  /** The fields that `plan` writes, as a plan shows them: `spec.rules[0].backendRefs[].weight`. By `refKey`. */
  fields(seen: ObjectCache, target: Target): Readonly<Record<string, readonly string[]>>;
  /**
   * Objects that it makes itself, beside the user's routes: `plan` creates and `restore` removes them. They carry both
   * marks and the label of what we manage, and `reads` names them. Told from the target alone.
   */
  readonly creates?: (target: Target) => readonly ObjectRef[];
}
