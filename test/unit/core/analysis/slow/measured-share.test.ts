import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { Sample, Series } from '../../../../../src/base/model/sample.ts';
import type { VersionRole } from '../../../../../src/base/util/units.ts';
import { recordMetricSamples } from '../../../../../src/core/rollout/machine/metrics.ts';
import { computeObservedShare } from '../../../../../src/core/rollout/machine/observed-share.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { chooseCaseCount } from '../../../../case-sampling.ts';
import { buildStatusWithInstances } from '../../rollout/counting.ts';
import { EMPTY_OBSERVATION } from '../../rollout/metric-polls.ts';
import { buildThreeStepPlan } from '../../rollout/plan.ts';

const START = 1_000_000;
const STEP_SECONDS = 40;

/** All times are in seconds since the weight was verified. */
interface Pod {
  readonly readyAt: number;
  readonly discoveryDelay: number;
}

interface World {
  readonly weight: number;
  readonly requestsPerSecond: number;
  readonly scrapeInterval: number;
  readonly clusterPollInterval: number;
  readonly pods: Readonly<Record<VersionRole, readonly Pod[]>>;
}

const podArbitrary = (minReadyAt: number, maxReadyAt: number): fc.Arbitrary<Pod> =>
  fc.record({ readyAt: fc.integer({ min: minReadyAt, max: maxReadyAt }), discoveryDelay: fc.nat(15) });

/** Each version has pods from before the step, and may get more during it. */
const podsArbitrary = fc
  .tuple(
    fc.array(podArbitrary(-60, -30), { minLength: 1, maxLength: 3 }),
    fc.array(podArbitrary(-5, 45), { maxLength: 2 }),
  )
  .map((lists) => lists.flat());

const worldArbitrary: fc.Arbitrary<World> = fc.record({
  weight: fc.integer({ min: 1, max: 99 }),
  requestsPerSecond: fc.constantFrom(20, 600),
  scrapeInterval: fc.constantFrom(1, 5, 15),
  clusterPollInterval: fc.integer({ min: 1, max: 12 }),
  pods: fc.record({ canary: podsArbitrary, stable: podsArbitrary }),
});

const countReadyPods = (pods: readonly Pod[], second: number): number =>
  pods.filter(({ readyAt }) => readyAt <= second).length;

/** Builds a version's counters. The router splits exactly by weight, and evenly among the ready pods. */
const buildSample = (world: World, version: VersionRole, deployment: string, now: number): Sample => {
  const pods = world.pods[version];
  const rate = (world.requestsPerSecond * (version === 'canary' ? world.weight : 100 - world.weight)) / 100;
  const requests = pods.map(({ readyAt, discoveryDelay }, index): Series => {
    const points: [number, number][] = [];
    let total = 0;
    for (let second = readyAt; second <= now; second += 1) {
      const age = second - readyAt - discoveryDelay;
      if (age >= 0 && age % world.scrapeInterval === 0) points.push([START + 1_000 * second, total]);
      total += rate / countReadyPods(pods, second);
    }
    return { id: `${index}`, pod: `${deployment}-${index}`, points };
  });
  const scraped = requests.filter(({ points }) => points.length > 0);
  return { metric: 'errors', version: version, kind: 'counters', requests: scraped, failures: [] };
};

/** Plays one step, and returns the observed share after each second. */
const listObservedShares = (world: World): readonly (number | null)[] => {
  const initial = createInitialRollout(buildThreeStepPlan(), START);
  const { deployment, canaryDeployment } = initial.plan.target;
  const stage: Rollout['stage'] = { ...initial.stage, name: 'bake', verifiedAt: START };
  let rollout: Rollout = { ...initial, phase: 'progressing', step: 0, stage };
  const shares: (number | null)[] = [];
  for (let second = 0; second <= STEP_SECONDS; second += 1) {
    const polledAt = START + 1_000 * second;
    const buildStatus = (pods: readonly Pod[]) => ({
      ...buildStatusWithInstances({}),
      replicas: pods.length,
      ready: countReadyPods(pods, second),
    });
    if (second % world.clusterPollInterval === 0) {
      const [canary, stable] = [buildStatus(world.pods.canary), buildStatus(world.pods.stable)];
      rollout = { ...rollout, observation: { ...EMPTY_OBSERVATION, polledAt, canary, stable } };
    }
    const samples = [
      buildSample(world, 'canary', canaryDeployment, second),
      buildSample(world, 'stable', deployment, second),
    ];
    rollout = recordMetricSamples(rollout, ['errors'], samples, polledAt);
    shares.push(computeObservedShare(rollout));
  }
  return shares;
};

test('the observed share is exact or absent, whenever pods become ready and are first scraped', async () => {
  await fc.assert(
    fc.property(worldArbitrary, (world) => {
      expect(listObservedShares(world).filter((share) => share !== null && share !== 100 * world.weight)).toEqual([]);
    }),
    { numRuns: chooseCaseCount(60, 500) },
  );
});

test('the observed share is present once every ready pod has been scraped twice', () => {
  const old = { readyAt: -30, discoveryDelay: 0 };
  const pods = { canary: [old, { readyAt: 2, discoveryDelay: 5 }], stable: [old, old, old] };
  const world = { weight: 20, requestsPerSecond: 600, scrapeInterval: 5, clusterPollInterval: 2, pods };

  expect(listObservedShares(world).indexOf(2_000)).toBe(12);
});

test.each([
  { requestsPerSecond: 20, share: null },
  { requestsPerSecond: 600, share: 2_000 },
])(
  'the last seconds of a step at $requestsPerSecond requests/s give the share $share',
  ({ requestsPerSecond, share }) => {
    const old = { readyAt: -30, discoveryDelay: 0 };
    const pods = { canary: [old, { readyAt: 1, discoveryDelay: 34 }], stable: [old, old, old] };
    const world = { weight: 20, requestsPerSecond, scrapeInterval: 1, clusterPollInterval: 1, pods };

    expect(listObservedShares(world).at(-1)).toBe(share);
  },
);
