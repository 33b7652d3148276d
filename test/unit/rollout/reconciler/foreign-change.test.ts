import { describe, expect, test } from 'vitest';
import { buildAddOperation, buildJsonPatchRequest } from '../../../../src/kube/objects/json-patch.ts';
import { getCachedObject, type ObjectCache, type ObjectRef, toCacheKey } from '../../../../src/kube/objects/objects.ts';
import type { Rollout, WriteIntent } from '../../../../src/model/rollout.ts';
import { toWeightOnlyTraffic } from '../../../../src/model/traffic.ts';
import type { TrafficRouter } from '../../../../src/ports/traffic-router.ts';
import { createInitialRollout } from '../../../../src/rollout/machine/start.ts';
import {
  findForeignRouteChange,
  recordSentTrafficSplit,
  recordWrittenTrafficSplit,
  type WrittenSplits,
} from '../../../../src/rollout/reconciler/foreign-change.ts';
import { asRecord } from '../../../../src/util/shape.ts';
import { ok, problem } from '../../../../src/util/units.ts';
import { aPlan, aRoute, guard, MARKS, ROUTE, router } from './adapters.ts';

const SECOND: ObjectRef = { ...ROUTE, name: 'checkout-2' };

/** The same weight in two objects. */
const twofold: TrafficRouter = {
  ...router,
  plan: (seen, _target, want) =>
    ok(
      [ROUTE, SECOND]
        .filter((ref) => asRecord(getCachedObject(seen, ref)?.['spec'])['weight'] !== want.canary)
        .map((ref) => buildJsonPatchRequest(ref, [buildAddOperation('/spec/weight', want.canary)])),
    ),
};

const seeing = (first: number, second = first, marks: Readonly<Record<string, string>> = MARKS): ObjectCache => ({
  objects: new Map([
    [toCacheKey(ROUTE), aRoute(first, marks)],
    [toCacheKey(SECOND), aRoute(second, marks)],
  ]),
  lists: new Map(),
});

const start = createInitialRollout(aPlan(), 0);
const forward: Rollout = { ...start, phase: 'progressing' };
const to = (canary: number): WriteIntent => ({ kind: 'traffic', want: toWeightOnlyTraffic(canary) });
const left = (...weights: readonly number[]): WrittenSplits => weights.map(toWeightOnlyTraffic);

const changeIn = (seen: ObjectCache, before: WrittenSplits, rollout = forward, by = twofold): string | null => {
  const planned = by.plan(seen, rollout.plan.target, toWeightOnlyTraffic(2_000), guard, null);
  return findForeignRouteChange({ router: by, guard }, rollout, to(2_000), { seen, left: before, planned });
};

describe('before a weight is set, a change by others is', () => {
  test('weights that this run did not set', () => {
    expect(changeIn(seeing(3_300), left(500))).toBe(
      'The route was changed by another client during the rollout: its weights differ from the ones this rollout set',
    );
  });

  test('one object of several that is not as it was set', () => {
    expect(changeIn(seeing(500, 3_300), left(500))).not.toBeNull();
  });

  test('a route that no weight can be set in any more', () => {
    const broken: TrafficRouter = {
      ...twofold,
      plan: () => problem('it is gone'),
      current: () => problem('it is gone'),
    };

    expect(changeIn(seeing(500), left(500), forward, broken)).toMatch(/: it is gone$/);
  });
});

describe('before a weight is set, no change by others is', () => {
  test.each([
    ['the weight that was set last', seeing(500), left(500)],
    ['a write that stopped half-way', seeing(500, 2_000), left(500, 2_000)],
    ['a weight whose answer was lost, before another was wanted', seeing(1_000, 500), left(500, 1_000)],
    ['what a run finds that has set nothing yet', seeing(3_300), null],
    ['the weight of a run that took over', seeing(3_300, 3_300, { ...MARKS, [guard.holder.key]: 'next' }), left(500)],
  ])('%s', (_what, seen, before) => {
    expect(changeIn(seen, before)).toBeNull();
  });

  test.each([
    ['on the way back', { ...forward, phase: 'rolling-back' }],
    ['past the point of no return', { ...forward, phase: 'promoting', committedAt: 1 }],
  ] as const)('anything %s', (_when, rollout) => {
    expect(changeIn(seeing(3_300), left(500), rollout)).toBeNull();
  });
});

test('a weight that was sent may stand beside the last one until a write is answered', () => {
  const sent = recordSentTrafficSplit(left(500), to(2_000));

  expect(sent).toEqual(left(500, 2_000));
  expect(recordWrittenTrafficSplit(sent, to(2_000))).toEqual(left(2_000));
  expect(recordSentTrafficSplit(null, to(2_000))).toBeNull();
  expect(recordWrittenTrafficSplit(sent, { kind: 'claim' })).toBe(sent);
});
