import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../src/model/rollout.ts';
import type { Sample } from '../../../../src/model/sample.ts';
import { toWeightOnlyTraffic } from '../../../../src/model/traffic.ts';
import {
  findBypassTraffic,
  formatAllTrafficPhrase,
  formatPlanAllTrafficPhrase,
  getBypassQueryRangeStart,
  listBypassMetrics,
  recordBypassTraffic,
} from '../../../../src/rollout/machine/bypass-traffic.ts';
import { createStageState } from '../../../../src/rollout/machine/stage.ts';
import { createInitialRollout } from '../../../../src/rollout/machine/start.ts';
import type { Ms } from '../../../../src/util/units.ts';
import { aPlan, LATENCY, PODS } from '../plan.ts';

const SINCE = 1_000_000;
/** The path counts as empty after `drain`, 30 s. */
const EMPTY = SINCE + 30_000;

/** Stable is updated while the route leads nobody to it. */
const updating = (change: Partial<Rollout> = {}): Rollout => ({
  ...createInitialRollout(aPlan(), 0),
  phase: 'promoting',
  stage: createStageState('stable-ready', SINCE),
  traffic: {
    ...createInitialRollout(aPlan(), 0).traffic,
    wanted: toWeightOnlyTraffic(10_000),
    verified: toWeightOnlyTraffic(10_000),
  },
  ...change,
});

type Points = readonly (readonly [at: Ms, value: number])[];

const counted = (...series: readonly Points[]): readonly Sample[] => [
  {
    metric: 'errors',
    arm: 'stable',
    kind: 'counters',
    requests: series.map((points, index) => ({ id: `pod-${index}`, pod: null, points })),
    failures: [],
  },
];

const rising = (from: Ms, to: Ms, perSecond: number): Points =>
  Array.from({ length: (to - from) / 5_000 + 1 }, (_, index) => [from + index * 5_000, 1_000 + index * 5 * perSecond]);

describe('what still reaches stable when the canary has everything', () => {
  test('is the increase of all its pods since the path should be empty', () => {
    const samples = counted(rising(SINCE, EMPTY + 20_000, 3), rising(EMPTY, EMPTY + 20_000, 1));

    const after = recordBypassTraffic(updating(), samples, EMPTY + 21_000);

    expect(after.outside).toEqual({ requests: 80, ms: 20_000 });
    expect(findBypassTraffic(after)).toEqual({ perSecond: 4, at: 10_000 });
  });

  test('does not count what a counter shows that began anew', () => {
    const samples = counted([
      [EMPTY, 500],
      [EMPTY + 5_000, 510],
      [EMPTY + 10_000, 3],
      [EMPTY + 15_000, 8],
    ]);

    expect(recordBypassTraffic(updating(), samples, EMPTY + 16_000).outside).toEqual({ requests: 15, ms: 15_000 });
  });

  test('is nothing when a handful of requests had begun before', () => {
    const samples = counted([
      [EMPTY, 500],
      [EMPTY + 5_000, 504],
    ]);

    expect(findBypassTraffic(recordBypassTraffic(updating(), samples, EMPTY + 6_000))).toBeNull();
  });

  test('is not known before anything could be counted, and not asked for where traffic is shared', () => {
    expect(recordBypassTraffic(updating(), counted(rising(SINCE, EMPTY, 3)), EMPTY).outside).toBeNull();
    expect(recordBypassTraffic(updating(), [], EMPTY + 9_000).outside).toBeNull();
    expect(listBypassMetrics(updating())).toEqual(['errors']);
    const shared = { ...updating().traffic, wanted: toWeightOnlyTraffic(5_000), verified: toWeightOnlyTraffic(5_000) };
    expect(listBypassMetrics(updating({ traffic: shared }))).toEqual([]);
    expect(listBypassMetrics(updating({ plan: aPlan({ metrics: [LATENCY] }) }))).toEqual([]);
    expect(listBypassMetrics(updating({ undoes: true }))).toEqual([]);
  });

  test('is asked for from when the path should be empty, and no further back than five minutes', () => {
    expect(getBypassQueryRangeStart(updating(), EMPTY + 10_000)).toBe(EMPTY);
    expect(getBypassQueryRangeStart(updating(), EMPTY + 400_000)).toBe(EMPTY + 100_000);
  });
});

describe('at a weight that was held', () => {
  const at = (observedShare: number, canary: number, stable: number): Rollout => ({
    ...createInitialRollout(aPlan({ promoteAt: 'last-step' }), 0),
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
  });

  test('it is what stable had beyond the part that the weight leaves it', () => {
    expect(findBypassTraffic(at(4_000, 1_200, 1_800))).toEqual({ perSecond: expect.closeTo(20, 5), at: 5_000 });
  });

  test('it is counted over the whole step, also where the weight took long to be confirmed', () => {
    const rollout = at(4_000, 1_200, 1_800);
    const steps = rollout.steps.map((step) => ({ ...step, verifiedAt: 20_000 }));

    expect(findBypassTraffic({ ...rollout, steps })?.perSecond).toBeCloseTo(20, 5);
  });

  test('a share within chance is no such thing, and neither is one of pods', () => {
    expect(findBypassTraffic(at(4_850, 1_455, 1_545))).toBeNull();
    const pods = at(4_000, 1_200, 1_800);
    expect(findBypassTraffic({ ...pods, plan: { ...pods.plan, abilities: PODS } })).toBeNull();
  });
});

describe('"all traffic" is said', () => {
  const route = {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'HTTPRoute',
    plural: 'httproutes',
    namespace: 'shop',
  };
  const plan = aPlan();
  const target = { ...plan.target, routes: [{ ...route, name: 'checkout' }] };

  test('when no other way to stable is known, and none was measured', () => {
    expect(formatPlanAllTrafficPhrase(plan)).toBe('all traffic');
    expect(formatAllTrafficPhrase(createInitialRollout(plan, 0))).toBe('all traffic');
  });

  test('of the route, when another way was found or measured', () => {
    expect(formatPlanAllTrafficPhrase({ target, beside: ['Ingress shop/checkout'] })).toBe('all traffic on the route');
    const measured = { ...createInitialRollout(aPlan({ target }), 0), outside: { requests: 80, ms: 20_000 } };
    expect(formatAllTrafficPhrase(measured)).toBe('all traffic on the route');
  });

  test('of the routes, or of the Service, where it is these', () => {
    const both = { ...target, routes: [...target.routes, { ...route, name: 'admin' }] };
    expect(formatPlanAllTrafficPhrase({ target: both, beside: ['Service shop/other'] })).toBe(
      'all traffic on the routes',
    );
    expect(formatPlanAllTrafficPhrase({ target: plan.target, beside: ['Service shop/other'] })).toBe(
      'all traffic on the Service',
    );
  });
});
