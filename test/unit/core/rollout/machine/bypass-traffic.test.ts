import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { Sample } from '../../../../../src/base/model/sample.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import type { RolloutChanges } from '../../../../../src/base/model/update-rollout.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import type { Ms } from '../../../../../src/base/util/units.ts';
import {
  findBypassTraffic,
  formatAllTrafficPhrase,
  formatPlanAllTrafficPhrase,
  getBypassQueryStart,
  listBypassMetrics,
  recordBypassTraffic,
} from '../../../../../src/core/rollout/machine/bypass-traffic.ts';
import { createStageState } from '../../../../../src/core/rollout/machine/stage.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { buildThreeStepPlan, P99_THRESHOLD_METRIC, POD_SPLIT_CAPABILITIES } from '../plan.ts';

const STAGE_START = 1_000_000;
/** Stable counts as drained after `drain`, which is 30s. */
const DRAINED_AT = STAGE_START + 30_000;

/** Builds a rollout that is updating stable while the route sends it no traffic. */
const buildRolloutUpdatingStable = (change: RolloutChanges = {}): Rollout =>
  updateRollout(
    createInitialRollout(buildThreeStepPlan(), 0),
    {
      phase: 'promoting',
      stage: createStageState('stable-ready', STAGE_START),
      traffic: {
        ...createInitialRollout(buildThreeStepPlan(), 0).traffic,
        desired: toTrafficSplit(10_000),
        verified: toTrafficSplit(10_000),
      },
    },
    change,
  );

type Points = readonly (readonly [at: Ms, value: number])[];

const buildStableSamples = (...series: readonly Points[]): readonly Sample[] => [
  {
    metric: 'errors',
    version: 'stable',
    kind: 'counters',
    requests: series.map((points, index) => ({ id: `pod-${index}`, pod: null, points })),
    failures: [],
  },
];

const buildRisingPoints = (from: Ms, to: Ms, perSecond: number): Points =>
  Array.from({ length: (to - from) / 5_000 + 1 }, (_, index) => [from + index * 5_000, 1_000 + index * 5 * perSecond]);

describe('bypass traffic to stable while the canary has all traffic', () => {
  test('counts the requests of all stable pods since the drain ended as bypass traffic', () => {
    const samples = buildStableSamples(
      buildRisingPoints(STAGE_START, DRAINED_AT + 20_000, 3),
      buildRisingPoints(DRAINED_AT, DRAINED_AT + 20_000, 1),
    );

    const after = recordBypassTraffic(buildRolloutUpdatingStable(), samples, DRAINED_AT + 21_000);

    expect(after.analysis.bypassedRequests).toEqual({ requests: 80, ms: 20_000 });
    expect(findBypassTraffic(after)).toEqual({ perSecond: 4, measuredAtWeight: 10_000 });
  });

  test('skips the interval of a counter reset when counting bypass traffic', () => {
    const samples = buildStableSamples([
      [DRAINED_AT, 500],
      [DRAINED_AT + 5_000, 510],
      [DRAINED_AT + 10_000, 3],
      [DRAINED_AT + 15_000, 8],
    ]);

    expect(
      recordBypassTraffic(buildRolloutUpdatingStable(), samples, DRAINED_AT + 16_000).analysis.bypassedRequests,
    ).toEqual({
      requests: 15,
      ms: 15_000,
    });
  });

  test('does not report a handful of late requests as bypass traffic', () => {
    const samples = buildStableSamples([
      [DRAINED_AT, 500],
      [DRAINED_AT + 5_000, 504],
    ]);

    expect(
      findBypassTraffic(recordBypassTraffic(buildRolloutUpdatingStable(), samples, DRAINED_AT + 6_000)),
    ).toBeNull();
  });

  test('measures bypass traffic only after the drain, with counters, and while stable has no weight', () => {
    expect(
      recordBypassTraffic(
        buildRolloutUpdatingStable(),
        buildStableSamples(buildRisingPoints(STAGE_START, DRAINED_AT, 3)),
        DRAINED_AT,
      ).analysis.bypassedRequests,
    ).toBeNull();
    expect(
      recordBypassTraffic(buildRolloutUpdatingStable(), [], DRAINED_AT + 9_000).analysis.bypassedRequests,
    ).toBeNull();
    expect(listBypassMetrics(buildRolloutUpdatingStable())).toEqual(['errors']);
    const shared = {
      ...buildRolloutUpdatingStable().traffic,
      desired: toTrafficSplit(5_000),
      verified: toTrafficSplit(5_000),
    };
    expect(listBypassMetrics(buildRolloutUpdatingStable({ traffic: shared }))).toEqual([]);
    expect(
      listBypassMetrics(buildRolloutUpdatingStable({ plan: buildThreeStepPlan({ metrics: [P99_THRESHOLD_METRIC] }) })),
    ).toEqual([]);
    expect(listBypassMetrics(buildRolloutUpdatingStable({ promotion: { isUndoing: true } }))).toEqual([]);
  });

  test('queries bypass traffic from the end of the drain, and at most five minutes back', () => {
    expect(getBypassQueryStart(buildRolloutUpdatingStable(), DRAINED_AT + 10_000)).toBe(DRAINED_AT);
    expect(getBypassQueryStart(buildRolloutUpdatingStable(), DRAINED_AT + 400_000)).toBe(DRAINED_AT + 100_000);
  });
});

describe('bypass traffic during a step', () => {
  const buildRolloutAfterStep = (observedShare: number, canary: number, stable: number): Rollout =>
    updateRollout(createInitialRollout(buildThreeStepPlan({ promoteAt: 'last-step' }), 0), {
      record: {
        steps: [
          {
            weight: 5_000,
            intervalMs: 30_000,
            startedAt: 0,
            verifiedAt: 0,
            endedAt: 30_000,
            heldMs: 30_000,
            verification: 'V3',
            observedShare,
            verdict: 'passed',
            metrics: [
              {
                name: 'errors',
                verdict: 'pass',
                canary: 0,
                stable: 0,
                unit: null,
                requests: { canary, stable },
                failures: { canary: 0, stable: 0 },
                odds: null,
                explanation: '',
              },
            ],
          },
        ],
      },
    });

  test('reports stable’s requests beyond its share of the weight as bypass traffic', () => {
    expect(findBypassTraffic(buildRolloutAfterStep(4_000, 1_200, 1_800))).toEqual({
      perSecond: expect.closeTo(20, 5),
      measuredAtWeight: 5_000,
    });
  });

  test('computes the bypass rate over the whole step, even if the weight was confirmed late', () => {
    const rollout = buildRolloutAfterStep(4_000, 1_200, 1_800);
    const steps = rollout.record.steps.map((step) => ({ ...step, verifiedAt: 20_000 }));

    expect(findBypassTraffic(updateRollout(rollout, { record: { steps } }))?.perSecond).toBeCloseTo(20, 5);
  });

  test('reports no bypass traffic for a share within chance, or if traffic is split by pods', () => {
    expect(findBypassTraffic(buildRolloutAfterStep(4_850, 1_455, 1_545))).toBeNull();
    const rollout = buildRolloutAfterStep(4_000, 1_200, 1_800);
    expect(
      findBypassTraffic({ ...rollout, plan: { ...rollout.plan, capabilities: POD_SPLIT_CAPABILITIES } }),
    ).toBeNull();
  });
});

describe('the phrase "all traffic"', () => {
  const route = {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'HTTPRoute',
    plural: 'httproutes',
    namespace: 'shop',
  };
  const plan = buildThreeStepPlan();
  const target = { ...plan.target, routes: [{ ...route, name: 'checkout' }] };

  test('says "all traffic" if no bypass route is known and none was measured', () => {
    expect(formatPlanAllTrafficPhrase(plan)).toBe('all traffic');
    expect(formatAllTrafficPhrase(createInitialRollout(plan, 0))).toBe('all traffic');
  });

  test('says "all traffic on the route" if a bypass was found or measured', () => {
    expect(formatPlanAllTrafficPhrase({ target, bypassingObjects: ['Ingress shop/checkout'] })).toBe(
      'all traffic on the route',
    );
    const measured = updateRollout(createInitialRollout(buildThreeStepPlan({ target }), 0), {
      analysis: { bypassedRequests: { requests: 80, ms: 20_000 } },
    });
    expect(formatAllTrafficPhrase(measured)).toBe('all traffic on the route');
  });

  test('says "on the routes" for several routes, and "on the Service" without a route', () => {
    const targetWithTwoRoutes = { ...target, routes: [...target.routes, { ...route, name: 'admin' }] };
    expect(formatPlanAllTrafficPhrase({ target: targetWithTwoRoutes, bypassingObjects: ['Service shop/other'] })).toBe(
      'all traffic on the routes',
    );
    expect(formatPlanAllTrafficPhrase({ target: plan.target, bypassingObjects: ['Service shop/other'] })).toBe(
      'all traffic on the Service',
    );
  });
});
