import { describe, expect, test } from 'vitest';
import { deserialiseState, serialiseState } from '../../../../../src/adapters/state/saved-group.ts';
import { MAX_STATE_BYTES } from '../../../../../src/adapters/state/saved-rollout.ts';
import { listMembers } from '../../../../../src/base/model/group.ts';
import type { MetricState } from '../../../../../src/base/model/metric.ts';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import { type RolloutChanges, updateMetrics, updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import { MAX_GROUP_SIZE } from '../../../../../src/base/model/whole-release.ts';
import { buildErrorStepMetric, buildStepRecord } from '../../../../fakes/rollout.ts';
import { createRandomStream } from '../../../../sandbox/random.ts';
import {
  buildRolloutAtFirstWeight,
  getFirstMetricEvidence,
  getFirstMetricState,
  recordCounterTotals,
} from '../../../core/rollout/metric-polls.ts';
import { CHECKOUT_STATE_BOUNDS, SAVED_STATE_HOLDER } from '../store-fixture.ts';

const STEP_COUNT = 6;

/** The number of entries in each part of a rollout that grows. */
interface Sizes {
  readonly slots?: number;
  readonly explanationLength?: number;
  readonly stepMetrics?: number;
  readonly counts?: number;
  readonly responses?: number;
}

/** Builds a rollout with evidence. Its other numbers are random, so that they compress as badly as real ones. */
const buildRollout = (sizes: Sizes, seed = 1): Rollout => {
  const { slots = 2, explanationLength = 10, stepMetrics = 1, counts = 2, responses = 2 } = sizes;
  const random = createRandomStream(seed);
  const buildCounts = (length: number) => {
    const build = () => Object.fromEntries(Array.from({ length }, (_, index) => [`requests /${index}`, random()]));
    return { canary: build(), stable: build() };
  };
  const buildSlots = () =>
    Array.from({ length: slots }, () => ({
      from: random(),
      to: 1,
      count: random(),
      failures: random(),
      sum: random(),
    }));
  const buildStep = (_: unknown, index: number) =>
    buildStepRecord(100 * (index + 1), '10:02:10', {
      metrics: Array.from({ length: stepMetrics }, () =>
        buildErrorStepMetric([1, 1000], [8, 9000], { explanation: 'x'.repeat(explanationLength) }),
      ),
    });
  const firstPoll = recordCounterTotals(buildRolloutAtFirstWeight(), 1, { canary: [0, 0], stable: [0, 0] });
  const analysed = recordCounterTotals(firstPoll, 5, { canary: [2, 100], stable: [2, 1_900] });
  const withSteps = updateRollout(analysed, { record: { steps: Array.from({ length: STEP_COUNT }, buildStep) } });
  return updateMetrics(withSteps, 'all', (metric) => ({
    ...metric,
    timeline: { slotMs: 15_000, slots: { canary: buildSlots(), stable: buildSlots() } },
    counts: buildCounts(counts),
    responsesByStep: Array.from({ length: STEP_COUNT }, (_, stepIndex) => ({
      stepIndex,
      expectedRequests: 100,
      ...buildCounts(responses),
    })),
  }));
};

const buildGroup = (members: readonly Rollout[]): Rollout => {
  const groupDeployments = members.map((_, index) => (index === 0 ? 'checkout' : `service-${index}`));
  const named = members.map(({ plan, ...member }, index) => ({
    ...member,
    plan: { ...plan, target: { ...plan.target, groupDeployments, deployment: groupDeployments[index] ?? '' } },
  }));
  return { ...(named[0] as Rollout), members: named };
};

const saveAndRead = (rollout: Rollout, levels?: number[]): readonly Rollout[] => {
  const state = serialiseState(rollout, SAVED_STATE_HOLDER, levels);
  const saved = deserialiseState(state, CHECKOUT_STATE_BOUNDS);
  return saved.kind === 'rollout' ? listMembers(saved.rollout) : expect.fail(JSON.stringify(saved));
};

const isRounded = ({ counts }: MetricState): boolean =>
  Object.values(counts?.canary ?? {}).every((count) => count === Number(count.toPrecision(6)));

const listLosses = (rollout: Rollout): readonly string[] => {
  const metric = getFirstMetricState(rollout);
  const { steps } = rollout.record;
  const isLost = {
    charts: metric.timeline === undefined,
    explanations: steps[0]?.metrics[0]?.explanation === '',
    'middle steps': steps[1]?.metrics.length === 0,
    digits: isRounded(metric),
    'routes of middle steps': metric.responsesByStep?.length !== STEP_COUNT,
    routes: metric.counts === undefined,
  };
  return Object.entries(isLost).flatMap(([name, lost]) => (lost ? [name] : []));
};

const LOSSES = ['charts', 'explanations', 'middle steps', 'digits', 'routes of middle steps', 'routes'];

describe('a rollout of one Deployment', () => {
  test.each<[string, Sizes, number]>([
    ['nothing if it fits', { slots: 1_000, counts: 5_000 }, 0],
    ['only its charts if that is enough', { slots: 1_000, counts: 8_000 }, 1],
    ['then the explanations of finished steps', { stepMetrics: 40, explanationLength: 4_000 }, 2],
    ['then the metrics of the middle steps', { stepMetrics: 700 }, 3],
    ['then digits', { counts: 12_000 }, 4],
    ['then the routes of the middle steps', { responses: 4_000 }, 5],
    ['and at last all routes', { counts: 20_000 }, 6],
  ])('loses %s, and keeps its evidence', (_, sizes, lossCount) => {
    const rollout = buildRollout(sizes);
    const [saved = rollout] = saveAndRead(rollout);

    expect(listLosses(saved)).toEqual(LOSSES.slice(0, lossCount));
    expect(getFirstMetricEvidence(saved).subject).toEqual({ requests: 100, failures: 2 });
    expect(saved.record.steps.at(-1)).toEqual(rollout.record.steps.at(-1));
    expect(getFirstMetricEvidence(saved).starts[0]?.logRatios).toEqual(
      getFirstMetricEvidence(rollout).starts[0]?.logRatios.map((ratio) => expect.closeTo(ratio, 4)),
    );
  });

  test.each<[string, RolloutChanges, boolean]>([
    ['while it progresses', { phase: 'progressing' }, false],
    ['while it is paused', { phase: 'left' }, false],
    ['at full load', { phase: 'promoting' }, false],
    ['while it rolls back', { phase: 'rolling-back' }, true],
    ['once stable is updated', { phase: 'promoting', promotion: { committedAt: 1 } }, true],
  ])('drops evidence that does not fit only after its verdict: %s', (_, changes, fits) => {
    const floorLogRatios = Array.from({ length: 10_000 }, createRandomStream(1));
    const rollout = updateMetrics(buildRollout({}), 'all', (metric) => ({
      ...metric,
      streams: metric.streams.flatMap((stream) =>
        Array.from({ length: 10 }, () => ({ ...stream, evidence: { ...stream.evidence, floorLogRatios } })),
      ),
    }));

    expect(serialiseState(updateRollout(rollout, changes), SAVED_STATE_HOLDER).length <= MAX_STATE_BYTES).toBe(fits);
  });
});

describe('a group', () => {
  const buildMembers = (sizes: Sizes, length = MAX_GROUP_SIZE) =>
    Array.from({ length }, (_, index) => buildRollout(sizes, index + 1));

  test('of 30 with many routes fits, and each member keeps its evidence', () => {
    const saved = saveAndRead(buildGroup(buildMembers({ slots: 24, counts: 1_500, responses: 200 })));

    expect(saved.map((member) => getFirstMetricEvidence(member).subject.requests)).toEqual(Array(30).fill(100));
  });

  test('loses the charts of only as many members as it must, the largest first', () => {
    const saved = saveAndRead(buildGroup([...buildMembers({ slots: 200 }, 29), buildRollout({ slots: 400 })]));

    expect(new Set(saved.map((member) => listLosses(member).join()))).toEqual(new Set(['', 'charts']));
    expect(saved.map(listLosses).at(-1)).toEqual(['charts']);
  });

  test("loses every member's charts before any member's counts", () => {
    const saved = saveAndRead(buildGroup([...buildMembers({ slots: 24 }, 2), buildRollout({ counts: 20_000 })]));

    expect(saved.map((member) => listLosses(member).includes('charts'))).toEqual([true, true, true]);
    expect(saved.map((member) => listLosses(member).includes('routes'))).toEqual([false, false, true]);
  });

  test('starts its next save at the same levels, and gets its details back once there is room', () => {
    const levels: number[] = [];
    const large = buildGroup(buildMembers({ slots: 24, counts: 1_000 }));
    const first = saveAndRead(large, levels);
    const small = buildGroup(buildMembers({}));

    expect(Math.min(...levels)).toBeGreaterThan(0);
    expect(saveAndRead(large, levels)).toEqual(first);
    saveAndRead(small, levels);
    expect(saveAndRead(small, levels).flatMap(listLosses)).toEqual([]);
  });
});
