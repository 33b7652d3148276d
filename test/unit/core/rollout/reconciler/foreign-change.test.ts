import { describe, expect, test } from 'vitest';
import { JsonPatch } from '../../../../../src/base/kube/json-patch.ts';
import { ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import type { Rollout, WriteIntent } from '../../../../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import type { TrafficRouter } from '../../../../../src/base/ports/traffic-router.ts';
import { asRecord } from '../../../../../src/base/util/shape.ts';
import { ok, problem } from '../../../../../src/base/util/units.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import {
  findForeignRouteChange,
  recordSentTrafficSplit,
  recordWrittenTrafficSplit,
  type WrittenSplits,
} from '../../../../../src/core/rollout/reconciler/foreign-change.ts';
import {
  buildSplitRoute,
  buildSplitRoutePlan,
  mockSplitRouter,
  OWN_FENCING_ANNOTATIONS,
  reconcilerFencingGuard,
  SPLIT_ROUTE_REF,
} from './adapters.ts';

const SECOND_ROUTE_REF: ObjectRef = { ...SPLIT_ROUTE_REF, name: 'checkout-2' };

/** A mock router that keeps the same weight in two route objects. */
const twoRouteRouter: TrafficRouter = {
  ...mockSplitRouter,
  planTraffic: (cache, _target, desiredTraffic) =>
    ok(
      [SPLIT_ROUTE_REF, SECOND_ROUTE_REF]
        .filter((ref) => asRecord(cache.get(ref)?.['spec'])['weight'] !== desiredTraffic.canary)
        .map((ref) => JsonPatch.request(ref, [JsonPatch.add('/spec/weight', desiredTraffic.canary)])),
    ),
};

const buildCacheWithWeights = (
  first: number,
  second = first,
  annotations: Readonly<Record<string, string>> = OWN_FENCING_ANNOTATIONS,
): ObjectCache =>
  new ObjectCache({
    objects: new Map([
      [toCacheKey(SPLIT_ROUTE_REF), buildSplitRoute(first, annotations)],
      [toCacheKey(SECOND_ROUTE_REF), buildSplitRoute(second, annotations)],
    ]),
    lists: new Map(),
  });

const initialRollout = createInitialRollout(buildSplitRoutePlan(), 0);
const progressingRollout: Rollout = { ...initialRollout, phase: 'progressing' };
const buildTrafficIntent = (canary: number): WriteIntent => ({
  kind: 'traffic',
  desired: toTrafficSplit(canary),
});
const buildWrittenSplits = (...weights: readonly number[]): WrittenSplits => weights.map(toTrafficSplit);

const detectForeignChange = (
  cache: ObjectCache,
  writtenSplits: WrittenSplits,
  rollout = progressingRollout,
  trafficRouter = twoRouteRouter,
): string | null => {
  const plannedWrites = trafficRouter.planTraffic(
    cache,
    rollout.plan.target,
    toTrafficSplit(2_000),
    reconcilerFencingGuard,
    null,
  );
  return findForeignRouteChange(
    { router: trafficRouter, guard: reconcilerFencingGuard },
    rollout,
    buildTrafficIntent(2_000),
    {
      cache: cache,
      writtenSplits,
      plannedWrites,
    },
  );
};

describe('changes by other clients that are detected before a weight is set', () => {
  test('detects weights that this run did not set', () => {
    expect(detectForeignChange(buildCacheWithWeights(3_300), buildWrittenSplits(500))).toBe(
      'The route was changed by another client during the rollout: its weights differ from the ones this rollout set',
    );
  });

  test('detects a change to only one of several route objects', () => {
    expect(detectForeignChange(buildCacheWithWeights(500, 3_300), buildWrittenSplits(500))).not.toBeNull();
  });

  test('detects a route in which the weight can no longer be set', () => {
    const broken: TrafficRouter = {
      ...twoRouteRouter,
      planTraffic: () => problem('it is gone'),
      readTraffic: () => problem('it is gone'),
    };

    expect(
      detectForeignChange(buildCacheWithWeights(500), buildWrittenSplits(500), progressingRollout, broken),
    ).toMatch(/: it is gone$/);
  });
});

describe('route states that are not changes by other clients', () => {
  test.each([
    ['the weight that was set last', buildCacheWithWeights(500), buildWrittenSplits(500)],
    ['a write that stopped half-way', buildCacheWithWeights(500, 2_000), buildWrittenSplits(500, 2_000)],
    [
      'an earlier weight whose write got no response',
      buildCacheWithWeights(1_000, 500),
      buildWrittenSplits(500, 1_000),
    ],
    ['any weight, if this run has not written one yet', buildCacheWithWeights(3_300), null],
    [
      'the weight of a run that took over',
      buildCacheWithWeights(3_300, 3_300, { ...OWN_FENCING_ANNOTATIONS, [reconcilerFencingGuard.holder.key]: 'next' }),
      buildWrittenSplits(500),
    ],
  ])('does not report as another client’s change: %s', (_what, cache, writtenSplits) => {
    expect(detectForeignChange(cache, writtenSplits)).toBeNull();
  });

  test.each([
    ['during a rollback', { ...progressingRollout, phase: 'rolling-back' }],
    [
      'past the point of no return',
      updateRollout(progressingRollout, { phase: 'promoting', promotion: { committedAt: 1 } }),
    ],
  ] as const)('ignores changes by other clients %s', (_when, rollout) => {
    expect(detectForeignChange(buildCacheWithWeights(3_300), buildWrittenSplits(500), rollout)).toBeNull();
  });
});

test('accepts both the previous and the sent weight until the write is confirmed', () => {
  const sent = recordSentTrafficSplit(buildWrittenSplits(500), buildTrafficIntent(2_000));

  expect(sent).toEqual(buildWrittenSplits(500, 2_000));
  expect(recordWrittenTrafficSplit(sent, buildTrafficIntent(2_000))).toEqual(buildWrittenSplits(2_000));
  expect(recordSentTrafficSplit(null, buildTrafficIntent(2_000))).toBeNull();
  expect(recordWrittenTrafficSplit(sent, { kind: 'claim' })).toBe(sent);
});
