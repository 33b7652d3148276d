import { describe, expect, test } from 'vitest';
import type { Effect, Rollout } from '../../../../../src/base/model/rollout.ts';
import type { Sample, Series } from '../../../../../src/base/model/sample.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import type { Ms, VersionRole } from '../../../../../src/base/util/units.ts';
import { recordRolloutEvent } from '../../../../../src/core/rollout/machine/record.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { chooseCaseCount } from '../../../../case-sampling.ts';
import { buildStatusWithInstances } from '../../rollout/counting.ts';
import { EMPTY_OBSERVATION } from '../../rollout/metric-polls.ts';
import { buildThreeStepPlan } from '../../rollout/plan.ts';
import { createMulberry32Random } from '../../rollout/random.ts';

const START = 1_000_000;
const DURATION_SECONDS = 240;
const SCRAPE_INTERVAL_MS = 5_000;
const VERSIONS = ['stable', 'canary'] as const;

/** A pod's real counter values for each second, and the second at which it restarts. */
interface SimulatedPod {
  readonly name: string;
  readonly arm: VersionRole;
  readonly restartsAt: number | null;
  readonly requests: readonly number[];
  readonly failures: readonly number[];
}

/** A Prometheus replica whose clock is `skew` ahead, and whose scrapes are offset by `phase`. */
interface PrometheusReplica {
  readonly skew: Ms;
  readonly phase: Ms;
}

interface ReplicaScenario {
  readonly stores: readonly PrometheusReplica[];
  /** True if each response merges both replicas into one series, because they differ only in replica labels. */
  readonly merged: boolean;
  readonly restarts: boolean;
  readonly failing: number;
}

const buildSimulatedPod = (
  name: string,
  version: VersionRole,
  random: () => number,
  { restarts, failing }: ReplicaScenario,
): SimulatedPod => {
  const restartsAt = restarts && name === 'canary-0' ? 120 : null;
  const [requests, failures]: [number[], number[]] = [[0], [0]];
  for (let second = 1; second <= DURATION_SECONDS; second += 1) {
    const isRestart = second === restartsAt;
    const newRequests = Math.floor(random() * 20);
    let failed = 0;
    for (let request = 0; request < newRequests; request += 1) failed += Number(random() < failing);
    requests.push((isRestart ? 0 : (requests[second - 1] ?? 0)) + newRequests);
    failures.push((isRestart ? 0 : (failures[second - 1] ?? 0)) + failed);
  }
  return { name, arm: version, restartsAt, requests, failures };
};

const buildScrapedPoints = (counts: readonly number[], replica: PrometheusReplica, until: Ms): Series['points'] =>
  Array.from({ length: Math.floor((until - replica.phase) / SCRAPE_INTERVAL_MS) + 1 }, (_, index) => {
    const at = replica.phase + index * SCRAPE_INTERVAL_MS;
    return [START + at + replica.skew, counts[Math.floor(at / 1_000)] ?? 0] as const;
  }).filter(([at]) => at <= START + until && at > START + until - 60_000);

const buildQuerySample = (
  pods: readonly SimulatedPod[],
  queriedReplicas: readonly PrometheusReplica[],
  until: Ms,
  version: VersionRole,
): Sample => {
  const series = (counter: 'requests' | 'failures'): readonly Series[] =>
    pods
      .filter((pod) => pod.arm === version)
      .map((pod, index) => {
        const staggeredReplicas = queriedReplicas.map(({ skew, phase }) => ({
          skew,
          phase: (phase + index * 300) % SCRAPE_INTERVAL_MS,
        }));
        const points = staggeredReplicas
          .flatMap((replica) => buildScrapedPoints(pod[counter], replica, until))
          .toSorted(([a], [b]) => a - b);
        return { id: pod.name, pod: pod.name, points };
      });
  return { metric: 'errors', version, kind: 'counters', requests: series('requests'), failures: series('failures') };
};

const buildBakingRollout = (): Rollout => {
  const rollout = createInitialRollout(buildThreeStepPlan(), START);
  return { ...rollout, phase: 'progressing', step: 0, stage: { ...rollout.stage, name: 'bake', verifiedAt: START } };
};

const withOpenEffect = (rollout: Rollout, effect: Effect): Rollout =>
  updateRollout(rollout, { effects: { pending: [effect] } });

const recordPodPoll = (rollout: Rollout, pods: readonly SimulatedPod[], now: Ms): Rollout => {
  const getContainerInstances = (version: VersionRole) =>
    Object.fromEntries(
      pods
        .filter((pod) => pod.arm === version)
        .map(({ name, restartsAt }) => [name, restartsAt !== null && now >= restartsAt * 1_000 ? 'u/1/' : 'u/0/']),
    );
  const observation = {
    ...EMPTY_OBSERVATION,
    polledAt: START + now,
    stable: buildStatusWithInstances(getContainerInstances('stable')),
    canary: buildStatusWithInstances(getContainerInstances('canary')),
  };
  const effect: Effect = {
    kind: 'observe',
    id: 1,
    since: START + now,
    desiredTraffic: observation.desiredTraffic,
    stage: null,
    pollDepth: 'pods',
  };
  return recordRolloutEvent(withOpenEffect(rollout, effect), {
    kind: 'observed',
    effect: 1,
    now: START + now + 20,
    observation,
  });
};

interface SimulationResult {
  readonly rollout: Rollout;
  readonly failed: boolean;
  readonly pods: readonly SimulatedPod[];
}

const runCountingSimulation = (seed: number, scenario: ReplicaScenario): SimulationResult => {
  const random = createMulberry32Random(seed);
  const pods = VERSIONS.flatMap((version) =>
    [0, 1, 2].map((index) => buildSimulatedPod(`${version}-${index}`, version, random, scenario)),
  );
  let rollout = recordPodPoll(buildBakingRollout(), pods, 0);
  let failed = false;
  for (let now = 5_000; now <= DURATION_SECONDS * 1_000; now += 5_000) {
    const queriedReplicas = scenario.merged
      ? scenario.stores
      : [scenario.stores[Math.floor(random() * scenario.stores.length)] ?? { skew: 0, phase: 0 }];
    const samples = VERSIONS.map((version) => buildQuerySample(pods, queriedReplicas, now, version));
    const effect: Effect = { kind: 'query', id: 1, since: START, metrics: ['errors'], windowMs: 0, from: 0 };
    rollout = recordRolloutEvent(withOpenEffect(rollout, effect), {
      kind: 'sampled',
      effect: 1,
      now: START + now,
      samples,
    });
    failed ||= rollout.analysis.metrics[0]?.verdict.kind === 'failed';
    if (rollout.analysis.metrics.some(({ suspectedResets }) => suspectedResets.length > 0))
      rollout = recordPodPoll(rollout, pods, now + 1_000);
  }
  return { rollout, failed, pods };
};

/** Returns the real total of a version's pods up to `second`, including their counts before a restart. */
const countTrueTotal = (
  pods: readonly SimulatedPod[],
  version: VersionRole,
  counter: 'requests' | 'failures',
  second: number,
): number =>
  pods
    .filter((pod) => pod.arm === version)
    .reduce((sum, pod) => {
      const before = pod.restartsAt !== null && second >= pod.restartsAt ? (pod[counter][pod.restartsAt - 1] ?? 0) : 0;
      return sum + before + (pod[counter][second] ?? 0);
    }, 0);

const SKEWED_REPLICAS: readonly PrometheusReplica[] = [
  { skew: 0, phase: 0 },
  { skew: 3_400, phase: 2_100 },
];

const SCENARIOS: readonly (readonly [string, ReplicaScenario])[] = [
  ['one store', { stores: SKEWED_REPLICAS.slice(0, 1), merged: false, restarts: false, failing: 0.02 }],
  [
    'one store and a pod that begins anew',
    { stores: SKEWED_REPLICAS.slice(0, 1), merged: false, restarts: true, failing: 0.02 },
  ],
  ['two stores asked in turn', { stores: SKEWED_REPLICAS, merged: false, restarts: false, failing: 0.02 }],
  [
    'two stores asked in turn and a pod that begins anew',
    { stores: SKEWED_REPLICAS, merged: false, restarts: true, failing: 0.02 },
  ],
  ['two stores in every answer', { stores: SKEWED_REPLICAS, merged: true, restarts: false, failing: 0.02 }],
  [
    'two stores in every answer and a pod that begins anew',
    { stores: SKEWED_REPLICAS, merged: true, restarts: true, failing: 0.02 },
  ],
];

const SEEDS = Array.from({ length: chooseCaseCount(8, 40) }, (_, index) => index + 1);

const getScenarioByName = (name: string): ReplicaScenario => {
  const entry = SCENARIOS.find(([title]) => title === name);
  if (entry === undefined) throw new Error(`no case ${name}`);
  return entry[1];
};

describe('counting through Prometheus replicas with skewed clocks', () => {
  test.each(SCENARIOS)(
    'never overcounts, misses few requests and does not roll back a good release: %s',
    (_, scenario) => {
      for (const seed of SEEDS) {
        const { rollout, failed, pods } = runCountingSimulation(seed, scenario);
        const [metric] = rollout.analysis.metrics;
        const label = `seed ${seed}`;

        expect(failed, label).toBe(false);
        for (const version of VERSIONS)
          for (const counter of ['requests', 'failures'] as const) {
            const [counted, trueTotal] = [
              metric?.total[version][counter] ?? 0,
              countTrueTotal(pods, version, counter, DURATION_SECONDS),
            ];
            expect(counted, `${label}: ${counter} of ${version}, of ${trueTotal}`).toBeLessThanOrEqual(trueTotal);
          }
        const [counted, totalUntilLast30s] = [
          metric?.total.canary.requests ?? 0,
          countTrueTotal(pods, 'canary', 'requests', DURATION_SECONDS - 30),
        ];
        expect(counted, label).toBeGreaterThanOrEqual(scenario.restarts ? 0.9 * totalUntilLast30s : totalUntilLast30s);
      }
    },
  );

  test('warns once that counters decreased if two Prometheus replicas disagree', () => {
    const { rollout } = runCountingSimulation(1, getScenarioByName('two stores asked in turn'));

    expect(rollout.record.warnings).toEqual([expect.stringMatching(/^Counters decreased .*\(pod canary-0\)/)]);
  });

  test('does not warn with a single Prometheus replica, even if a pod restarts', () => {
    expect(
      runCountingSimulation(1, getScenarioByName('one store and a pod that begins anew')).rollout.record.warnings,
    ).toEqual([]);
  });
});
