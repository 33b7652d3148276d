import type * as fc from 'fast-check';
import { expect } from 'vitest';
import type { RuleId } from '../../src/base/findings/catalog/index.ts';
import type { Finding } from '../../src/base/findings/finding.ts';
import { ANNOTATION_PREFIX, type FencingGuard, getFencingTokenField } from '../../src/base/kube/fencing-tokens.ts';
import type { KubeObject, WriteRequest } from '../../src/base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../src/base/kube/refs.ts';
import type { ReasonCode } from '../../src/base/model/reason.ts';
import type { Target } from '../../src/base/model/target.ts';
import { toTrafficSplit } from '../../src/base/model/traffic.ts';
import type { TrafficRouter } from '../../src/base/ports/traffic-router.ts';
import type { BasisPoints, Json } from '../../src/base/util/units.ts';
import type { SecondBackendEffects } from './router-one-backend.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  getSnapshotObject,
  readSnapshotIntoCache,
  type WriteHook,
  withUpdatedObject,
} from './world.ts';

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
  readonly world: ClusterSnapshot;
  /** Generates random snapshots that are ready for a rollout, like `world`. */
  readonly worlds: fc.Arbitrary<ClusterSnapshot>;
  /** Weights that the router can express exactly, in ascending order and in basis points. */
  readonly weights: readonly BasisPoints[];
  readonly onWrite?: WriteHook;
  /**
   * Returns a sentence for each reason why the real controller or its schema would reject a written object. The suite
   * calls it after every write. Base it on the controller's source or documentation, and cite that in a comment.
   */
  readonly faults: (object: KubeObject) => readonly string[];
  /** Simulates the controller catching up with the spec. */
  readonly settle: (world: ClusterSnapshot) => ClusterSnapshot;
  /**
   * Simulates the controller rejecting the route, and gives the expected reason code. Null if the router cannot detect
   * a rejection.
   */
  readonly refuse: { readonly world: (world: ClusterSnapshot) => ClusterSnapshot; readonly code: ReasonCode } | null;
  /** Returns the native weights of stable and the canary, for each place that splits traffic. */
  readonly splits: (world: ClusterSnapshot) => readonly { readonly stable: number; readonly canary: number }[];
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
  readonly oneBackend?: SecondBackendEffects;
}

/**
 * Creates a write hook that applies the API server's defaults, and fails the test if the controller would reject the
 * result.
 */
export const createValidatingWriteHook =
  ({ onWrite, faults }: Partial<Pick<RouterFixture, 'onWrite' | 'faults'>>): WriteHook =>
  (object) => {
    const written = onWrite?.(object) ?? object;
    const violations = faults?.(written) ?? [];
    if (violations.length === 0) return written;
    throw new Error(`${written.kind} would be refused: ${violations.join('; ')}\n${JSON.stringify(written)}`);
  };

type RouterDriverOptions = Pick<RouterFixture, 'router' | 'target' | 'written' | 'kept'> &
  Partial<Pick<RouterFixture, 'onWrite' | 'faults'>>;

/** Creates helpers that call a router as a rollout would, and apply its requests to an in-memory snapshot. */
export const createRouterDriver = (
  { router, target, written, kept, ...fixture }: RouterDriverOptions,
  guard: FencingGuard,
) => {
  const onWrite = createValidatingWriteHook(fixture);
  const readCache = (world: ClusterSnapshot) => readSnapshotIntoCache(world, router.listReads(target));
  const addFencingTokens = (world: ClusterSnapshot): ClusterSnapshot =>
    filterExistingRefs(world, [...(kept ?? []), ...written]).reduce((snapshot, ref) => {
      const object = getSnapshotObject(snapshot, ref);
      const field = getFencingTokenField(object.kind);
      const tokens = { [guard.holder.key]: guard.holder.value, [guard.rollbackToken.key]: guard.rollbackToken.value };
      return withUpdatedObject(snapshot, ref, {
        ...object,
        metadata: { ...object.metadata, [field]: { ...object.metadata[field], ...tokens } },
      });
    }, world);
  const planWeight = (world: ClusterSnapshot, weight: BasisPoints, original: Json): readonly WriteRequest[] => {
    const result = router.planTraffic(readCache(world), target, toTrafficSplit(weight), guard, original);
    if (!result.ok) throw new Error(result.problem);
    return result.value;
  };
  const setWeight = (world: ClusterSnapshot, weight: BasisPoints, original: Json): ClusterSnapshot =>
    applyRequestsOrThrow(world, planWeight(world, weight, original), onWrite);
  const rollBack = (world: ClusterSnapshot, original: Json): ClusterSnapshot =>
    applyRequestsOrThrow(world, router.planRollback(readCache(world), target, guard, original), onWrite);
  const restoreRoutes = (world: ClusterSnapshot, original: Json): ClusterSnapshot =>
    applyRequestsOrThrow(world, router.restore(readCache(world), target, original, guard), onWrite);
  const readWeight = (world: ClusterSnapshot, original: Json): BasisPoints | string => {
    const current = router.readTraffic(readCache(world), target, original);
    return current.ok ? current.value.canary : current.problem;
  };
  const startRollout = (world: ClusterSnapshot) => ({
    original: router.recordOriginal(readCache(world), target),
    world: addFencingTokens(world),
  });
  /** Starts a rollout. If the router creates its own objects, also creates them at weight 0. */
  const startWithRouterObjects = (world: ClusterSnapshot) => {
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

const filterExistingRefs = (world: ClusterSnapshot, refs: readonly ObjectRef[]): readonly ObjectRef[] =>
  refs.filter((ref) => world.has(toCacheKey(ref)));

/** Removes fencing tokens from the objects, as the end of a rollout does. */
export const removeFencingTokens = (
  world: ClusterSnapshot,
  written: readonly ObjectRef[],
  keys: readonly string[],
): ClusterSnapshot =>
  filterExistingRefs(world, written).reduce((snapshot, ref) => {
    const object = getSnapshotObject(snapshot, ref);
    const field = getFencingTokenField(object.kind);
    const remaining = Object.entries(object.metadata[field] ?? {}).filter(([key]) => !keys.includes(key));
    return withUpdatedObject(snapshot, ref, {
      ...object,
      metadata: { ...object.metadata, [field]: Object.fromEntries(remaining) },
    });
  }, world);

/**
 * Returns the parts of each object that the router's `restore` must reproduce: everything but the status, server-set
 * metadata and the rollout's annotations. A missing object yields null.
 */
export const getRestorableContent = (world: ClusterSnapshot, refs: readonly ObjectRef[]): unknown =>
  refs.map((ref) => {
    if (!world.has(toCacheKey(ref))) return null;
    const { metadata, status: _status, ...content } = getSnapshotObject(world, ref);
    const annotations = Object.entries(metadata.annotations ?? {}).filter(
      ([key]) => !key.startsWith(ANNOTATION_PREFIX),
    );
    return { ...content, labels: metadata.labels ?? {}, annotations: Object.fromEntries(annotations) };
  });

/** A finding's expected rule id, and a pattern for the objects, fields or numbers in its message. */
export interface ExpectedRouteFinding {
  readonly rule: RuleId;
  readonly data?: RegExp | undefined;
}

type InvalidRouteCase = ExpectedRouteFinding & { readonly name: string; readonly world: ClusterSnapshot };

export const buildInvalidRouteCase = (
  name: string,
  world: ClusterSnapshot,
  rule: RuleId,
  data?: RegExp,
): InvalidRouteCase => ({
  name,
  world,
  rule,
  data,
});

export const buildFindingMatcher = ({ rule, data }: ExpectedRouteFinding): unknown =>
  expect.objectContaining({ rule, message: expect.stringMatching(data ?? /./) });

/** Formats a finding as `warning rule-id message`, so that one pattern can match both its rule and its message. */
export const formatRouteFindingLine = (finding?: Finding): string =>
  `${finding?.severity} ${finding?.rule} ${finding?.message}`;
