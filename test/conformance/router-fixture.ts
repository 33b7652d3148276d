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

/** Everything the suite must know about a router: how its objects look, told without the help of the adapter. */
export interface RouterFixture {
  /** `gateway-api, HTTPRoute with a foreign backend` */
  readonly title: string;
  readonly router: TrafficRouter;
  readonly target: Target;
  /** The objects that the router writes. */
  readonly written: readonly ObjectRef[];
  /** Where the router makes the written objects itself: the user's, which stay as they are. Only they are in the worlds. */
  readonly kept?: readonly ObjectRef[];
  /** Ready to start, accepted by the controller, without marks. */
  readonly world: World;
  /** Random worlds of that kind. */
  readonly worlds: fc.Arbitrary<World>;
  /** Weights that the router can express exactly, rising, in basis points. */
  readonly weights: readonly BasisPoints[];
  readonly onWrite?: OnWrite;
  /**
   * What the real controller, or its schema, refuses of an object that the router writes: a sentence each, [] where it is
   * right. Asked after every write of the suite. Taken from its source or documentation, which a comment cites.
   */
  readonly faults: (object: KubeObject) => readonly string[];
  /** The controller catches up with the spec. */
  readonly settle: (world: World) => World;
  /** The controller's no, and what the verdict is then; null where the router has no way to tell. */
  readonly refuse: { readonly world: (world: World) => World; readonly code: ReasonCode } | null;
  /** What stable and canary get natively, for each place that splits traffic. */
  readonly splits: (world: World) => readonly { readonly stable: number; readonly canary: number }[];
  /** The object without everything that the router owns: must never change by its hand. */
  readonly foreign: (object: KubeObject) => unknown;
  /** Somebody inserts something before our entries, in one way or another; none where the objects have no lists. */
  readonly inserts: readonly ((object: KubeObject) => KubeObject)[];
  /** Somebody removes our entries, or sets our fields back. */
  readonly revert: (object: KubeObject, start: KubeObject) => KubeObject;
  /** Worlds that must be refused before the first write. */
  readonly broken: readonly Broken[];
  /** Whether `restore` puts the written fields back; false where the object is created and removed by the workload. */
  readonly restores: boolean;
  /** Whether forward patches test the generation. */
  readonly testsGeneration: boolean;
  /** The weights are one text, tested as a whole: a way back from before another write is refused, and has to be made again. */
  readonly wholeText?: boolean;
  /** What a second backend does to the settings that users may have. */
  readonly oneBackend?: OneBackend;
}

/** What the API server does to an object on a write; the test fails where the controller would refuse the result. */
export const checkedWrite =
  ({ onWrite, faults }: Partial<Pick<RouterFixture, 'onWrite' | 'faults'>>): OnWrite =>
  (object) => {
    const written = onWrite?.(object) ?? object;
    const found = faults?.(written) ?? [];
    if (found.length === 0) return written;
    throw new Error(`${written.kind} would be refused: ${found.join('; ')}\n${JSON.stringify(written)}`);
  };

type Driven = Pick<RouterFixture, 'router' | 'target' | 'written' | 'kept'> &
  Partial<Pick<RouterFixture, 'onWrite' | 'faults'>>;

/** What the driver would do, on an imitated API server. */
export const driverOf = ({ router, target, written, kept, ...fixture }: Driven, guard: FencingGuard) => {
  const onWrite = checkedWrite(fixture);
  const read = (world: World) => seenOf(world, router.reads(target));
  const claim = (world: World): World =>
    presentIn(world, [...(kept ?? []), ...written]).reduce((now, ref) => {
      const object = objectAt(now, ref);
      const field = getFencingTokenField(object.kind);
      const marks = { [guard.holder.key]: guard.holder.value, [guard.wayBack.key]: guard.wayBack.value };
      return write(now, ref, {
        ...object,
        metadata: { ...object.metadata, [field]: { ...object.metadata[field], ...marks } },
      });
    }, world);
  const planned = (world: World, weight: BasisPoints, original: Json): readonly WriteRequest[] => {
    const result = router.plan(read(world), target, toWeightOnlyTraffic(weight), guard, original);
    if (!result.ok) throw new Error(result.problem);
    return result.value;
  };
  const set = (world: World, weight: BasisPoints, original: Json): World =>
    sendAll(world, planned(world, weight, original), onWrite);
  const back = (world: World, original: Json): World =>
    sendAll(world, router.planRollback(read(world), target, guard, original), onWrite);
  const restore = (world: World, original: Json): World =>
    sendAll(world, router.restore(read(world), target, original, guard), onWrite);
  const share = (world: World, original: Json): BasisPoints | string => {
    const current = router.current(read(world), target, original);
    return current.ok ? current.value.canary : current.problem;
  };
  const start = (world: World) => ({ original: router.original(read(world), target), world: claim(world) });
  /** After the stage that enters the canary without traffic, where its objects have to be made first. */
  const enter = (world: World) => {
    const started = start(world);
    return kept === undefined ? started : { ...started, world: set(started.world, 0, started.original) };
  };
  return { read, claim, planned, set, back, restore, share, start, enter };
};

const presentIn = (world: World, refs: readonly ObjectRef[]): readonly ObjectRef[] =>
  refs.filter((ref) => world.has(toCacheKey(ref)));

/** Takes marks off, as the end of a rollout does. */
export const unmark = (world: World, written: readonly ObjectRef[], keys: readonly string[]): World =>
  presentIn(world, written).reduce((now, ref) => {
    const object = objectAt(now, ref);
    const field = getFencingTokenField(object.kind);
    const rest = Object.entries(object.metadata[field] ?? {}).filter(([key]) => !keys.includes(key));
    return write(now, ref, { ...object, metadata: { ...object.metadata, [field]: Object.fromEntries(rest) } });
  }, world);

/** Everything of the objects that a restoring has to give back: all but status, counters and our marks. null: none is there. */
export const specs = (world: World, refs: readonly ObjectRef[]): unknown =>
  refs.map((ref) => {
    if (!world.has(toCacheKey(ref))) return null;
    const { metadata, status: _status, ...content } = objectAt(world, ref);
    const annotations = Object.entries(metadata.annotations ?? {}).filter(
      ([key]) => !key.startsWith(ANNOTATION_PREFIX),
    );
    return { ...content, labels: metadata.labels ?? {}, annotations: Object.fromEntries(annotations) };
  });

/** The rule of a finding, and what its message names: objects, fields, numbers. */
export interface Expected {
  readonly rule: RuleId;
  readonly data?: RegExp | undefined;
}

type Broken = Expected & { readonly name: string; readonly world: World };

export const wrong = (name: string, world: World, rule: RuleId, data?: RegExp): Broken => ({ name, world, rule, data });

export const findingOf = ({ rule, data }: Expected): unknown =>
  expect.objectContaining({ rule, message: expect.stringMatching(data ?? /./) });

/** `warning rule-id message`, to match the rule and the data by one pattern. */
export const lineOf = (found?: Finding): string => `${found?.severity} ${found?.rule} ${found?.message}`;
