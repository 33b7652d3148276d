import type fc from 'fast-check';
import { expect } from 'vitest';
import type { RuleId } from '../../src/findings/catalog/index.ts';
import type { Finding } from '../../src/findings/finding.ts';
import { ANNOTATION_PREFIX, type FencingGuard, getFencingTokenField } from '../../src/kube/objects/fencing-tokens.ts';
import { type KubeObject, type ObjectRef, toCacheKey, type WriteRequest } from '../../src/kube/objects/objects.ts';
import type { Target } from '../../src/model/plan.ts';
import type { ReasonCode } from '../../src/model/reason.ts';
import { toWeightOnlyTraffic } from '../../src/model/traffic.ts';
import type { TrafficRouter } from '../../src/ports/traffic-router.ts';
import type { BasisPoints, Json } from '../../src/util/units.ts';
import type { OneBackend } from './router-one-backend.ts';
import { type OnWrite, objectAt, seenOf, sendAll, type World, write } from './world.ts';

/** Describes a router and its objects for the conformance suite, independently of the router's own code. */
export interface RouterFixture {
  /** The suite's title, such as `gateway-api, HTTPRoute with a foreign backend`. */
  readonly title: string;
  readonly router: TrafficRouter;
  readonly target: Target;
  /** The objects that the router writes. */
  readonly written: readonly ObjectRef[];
  /**
   * The user's objects, which stay unchanged. Set only if the router creates the `written` objects itself, so the
   * initial snapshots contain only these.
   */
  readonly kept?: readonly ObjectRef[];
  /**
   * A snapshot that is ready for a rollout. The controller has accepted the routes, and they have no fencing tokens.
   */
  readonly world: World;
  /** Generates random snapshots that are ready for a rollout, like `world`. */
  readonly worlds: fc.Arbitrary<World>;
  /** Weights that the router can express exactly, in ascending order and in basis points. */
  readonly weights: readonly BasisPoints[];
  readonly onWrite?: OnWrite;
  /**
   * Returns a sentence for each reason why the real controller or its schema would reject a written object. The suite
   * calls it after every write. Base it on the controller's source or documentation, and cite that in a comment.
   */
  readonly faults: (object: KubeObject) => readonly string[];
  /** Simulates the controller catching up with the spec. */
  readonly settle: (world: World) => World;
  /**
   * Simulates the controller rejecting the route, and gives the expected reason code. Null if the router cannot detect
   * a rejection.
   */
  readonly refuse: { readonly world: (world: World) => World; readonly code: ReasonCode } | null;
  /** Returns the native weights of stable and the canary, for each place that splits traffic. */
  readonly splits: (world: World) => readonly { readonly stable: number; readonly canary: number }[];
  /** Returns the object without the fields that the router owns. The router must never change this part. */
  readonly foreign: (object: KubeObject) => unknown;
  /**
   * Each function simulates another writer inserting a list item before the rollout's entries. Empty if the objects
   * have no lists.
   */
  readonly inserts: readonly ((object: KubeObject) => KubeObject)[];
  /** Simulates another writer removing the rollout's entries or resetting its fields. */
  readonly revert: (object: KubeObject, start: KubeObject) => KubeObject;
  /** Snapshots that the router must reject before the first write. */
  readonly broken: readonly InvalidRouteCase[];
  /** True if `restore` resets the written fields. False if the workload creates and removes the object. */
  readonly restores: boolean;
  /** True if patches that advance the rollout test the object's generation. */
  readonly testsGeneration: boolean;
  /**
   * True if the weights are one string that patches test as a whole. A rollback patch planned before another write then
   * fails, and must be planned again.
   */
  readonly wholeText?: boolean;
  /** Describes how adding the canary backend affects each of the user's route settings. */
  readonly oneBackend?: OneBackend;
}

/**
 * Creates a write hook that applies the API server's defaults, and fails the test if the controller would reject the
 * result.
 */
export const checkedWrite =
  ({ onWrite, faults }: Partial<Pick<RouterFixture, 'onWrite' | 'faults'>>): OnWrite =>
  (object) => {
    const written = onWrite?.(object) ?? object;
    const violations = faults?.(written) ?? [];
    if (violations.length === 0) return written;
    throw new Error(`${written.kind} would be refused: ${violations.join('; ')}\n${JSON.stringify(written)}`);
  };

type RouterDriverOptions = Pick<RouterFixture, 'router' | 'target' | 'written' | 'kept'> &
  Partial<Pick<RouterFixture, 'onWrite' | 'faults'>>;

/** Creates helpers that call a router as a rollout would, and apply its requests to an in-memory snapshot. */
export const driverOf = ({ router, target, written, kept, ...fixture }: RouterDriverOptions, guard: FencingGuard) => {
  const onWrite = checkedWrite(fixture);
  const readCache = (world: World) => seenOf(world, router.reads(target));
  const addFencingTokens = (world: World): World =>
    filterExistingRefs(world, [...(kept ?? []), ...written]).reduce((snapshot, ref) => {
      const object = objectAt(snapshot, ref);
      const field = getFencingTokenField(object.kind);
      const tokens = { [guard.holder.key]: guard.holder.value, [guard.wayBack.key]: guard.wayBack.value };
      return write(snapshot, ref, {
        ...object,
        metadata: { ...object.metadata, [field]: { ...object.metadata[field], ...tokens } },
      });
    }, world);
  const planWeight = (world: World, weight: BasisPoints, original: Json): readonly WriteRequest[] => {
    const result = router.plan(readCache(world), target, toWeightOnlyTraffic(weight), guard, original);
    if (!result.ok) throw new Error(result.problem);
    return result.value;
  };
  const setWeight = (world: World, weight: BasisPoints, original: Json): World =>
    sendAll(world, planWeight(world, weight, original), onWrite);
  const rollBack = (world: World, original: Json): World =>
    sendAll(world, router.planRollback(readCache(world), target, guard, original), onWrite);
  const restoreRoutes = (world: World, original: Json): World =>
    sendAll(world, router.restore(readCache(world), target, original, guard), onWrite);
  const readWeight = (world: World, original: Json): BasisPoints | string => {
    const current = router.current(readCache(world), target, original);
    return current.ok ? current.value.canary : current.problem;
  };
  const startRollout = (world: World) => ({
    original: router.original(readCache(world), target),
    world: addFencingTokens(world),
  });
  /** Starts a rollout. If the router creates its own objects, also creates them at weight 0. */
  const startWithRouterObjects = (world: World) => {
    const started = startRollout(world);
    return kept === undefined ? started : { ...started, world: setWeight(started.world, 0, started.original) };
  };
  return {
    read: readCache,
    claim: addFencingTokens,
    planned: planWeight,
    set: setWeight,
    back: rollBack,
    restore: restoreRoutes,
    share: readWeight,
    start: startRollout,
    enter: startWithRouterObjects,
  };
};

const filterExistingRefs = (world: World, refs: readonly ObjectRef[]): readonly ObjectRef[] =>
  refs.filter((ref) => world.has(toCacheKey(ref)));

/** Removes fencing tokens from the objects, as the end of a rollout does. */
export const unmark = (world: World, written: readonly ObjectRef[], keys: readonly string[]): World =>
  filterExistingRefs(world, written).reduce((snapshot, ref) => {
    const object = objectAt(snapshot, ref);
    const field = getFencingTokenField(object.kind);
    const remaining = Object.entries(object.metadata[field] ?? {}).filter(([key]) => !keys.includes(key));
    return write(snapshot, ref, {
      ...object,
      metadata: { ...object.metadata, [field]: Object.fromEntries(remaining) },
    });
  }, world);

/**
 * Returns the parts of each object that the router's `restore` must reproduce: everything but the status, server-set
 * metadata and the rollout's annotations. A missing object yields null.
 */
export const specs = (world: World, refs: readonly ObjectRef[]): unknown =>
  refs.map((ref) => {
    if (!world.has(toCacheKey(ref))) return null;
    const { metadata, status: _status, ...content } = objectAt(world, ref);
    const annotations = Object.entries(metadata.annotations ?? {}).filter(
      ([key]) => !key.startsWith(ANNOTATION_PREFIX),
    );
    return { ...content, labels: metadata.labels ?? {}, annotations: Object.fromEntries(annotations) };
  });

/** A finding's expected rule id, and a pattern for the objects, fields or numbers in its message. */
export interface Expected {
  readonly rule: RuleId;
  readonly data?: RegExp | undefined;
}

type InvalidRouteCase = Expected & { readonly name: string; readonly world: World };

export const wrong = (name: string, world: World, rule: RuleId, data?: RegExp): InvalidRouteCase => ({
  name,
  world,
  rule,
  data,
});

export const findingOf = ({ rule, data }: Expected): unknown =>
  expect.objectContaining({ rule, message: expect.stringMatching(data ?? /./) });

/** Formats a finding as `warning rule-id message`, so that one pattern can match both its rule and its message. */
export const lineOf = (finding?: Finding): string => `${finding?.severity} ${finding?.rule} ${finding?.message}`;
