import type { RequestCounts } from '../../../src/base/model/evidence.ts';
import type { Sample, Series } from '../../../src/base/model/sample.ts';
import type { PodScrapeCounts } from '../../../src/core/analysis/service/overdispersion.ts';
import type { SeededRandom } from './random.ts';

/** The traffic and noise of a simulated application. Times are in seconds, and ratios from 0 to 1. */
export interface SimulationScenario {
  /** The requests per second to both versions together. */
  readonly rate: number;
  /** The error rate of a good version. */
  readonly base: number;
  /**
   * The burst size: this many failures occur together in one pod, as with user retries or a broken connection. 1 means
   * independent failures.
   */
  readonly burstSize: number;
  /** If true, both versions fail eight times as often for one minute, at a random time. */
  readonly incident: boolean;
  /** The lasting difference between pods, as the standard deviation of the logarithm of their error rates. */
  readonly podSpread: number;
  /**
   * The standard deviation by which each pod's log error rate drifts independently, with a correlation time of 30 s.
   */
  readonly drift: number;
  /** The share of each version's samples that is lost. The next sample includes the lost counts. */
  readonly loss: number;
  /** The seconds of stable's history that are available at the start. */
  readonly historySeconds: number;
  /** The seconds between two polls. */
  readonly pollSeconds: number;
  /** The number of stable pods that have their own time series. */
  readonly podsWithSeries: number;
}

export const SIMULATED_STABLE_PODS = 10;
export const SIMULATED_POLL_SECONDS = 5;
const HISTORY_SECONDS = 15 * 60;

export const NOISELESS_SCENARIO: Omit<SimulationScenario, 'rate' | 'base'> = {
  burstSize: 1,
  incident: false,
  podSpread: 0,
  drift: 0,
  loss: 0,
  historySeconds: HISTORY_SECONDS,
  pollSeconds: SIMULATED_POLL_SECONDS,
  podsWithSeries: SIMULATED_STABLE_PODS,
};

const PLAN_SECONDS = 5 * 60;
const DRIFT_CORRELATION_SECONDS = 30;
const INCIDENT = { seconds: 60, times: 8 };

/** Each pod's error rate as a multiple of the mean. A pod keeps its factor throughout the history and the release. */
export type PodErrorFactors = readonly number[];

export const drawPodErrorFactors = (
  count: number,
  { podSpread }: SimulationScenario,
  random: SeededRandom,
): PodErrorFactors =>
  Array.from({ length: count }, () =>
    podSpread === 0 ? 1 : Math.exp(podSpread * random.normal() - podSpread ** 2 / 2),
  );

/** Returns the number of canary pods that the action runs at this weight. */
export const countSimulatedCanaryPods = (weight: number): number =>
  Math.max(1, Math.ceil(weight * SIMULATED_STABLE_PODS - 1e-9));

/** The request and failure counts of each version during one interval. */
export interface SimulatedTraffic {
  readonly canary: RequestCounts;
  readonly stable: RequestCounts;
  /** The same counts per pod. Set only if the analysis learns the dispersion during the release. */
  readonly pods?: Readonly<Record<'canary' | 'stable', readonly PodScrapeCounts[]>>;
}

export interface TrafficSimulator {
  /** Simulates `seconds` of traffic. `weight` is the canary's share of it, from 0 to 1. */
  pass(seconds: number, weight: number): SimulatedTraffic;
}

/** Creates a simulator of both versions' traffic. `canaryBase` is the error rate of the new version. */
export const createTrafficSimulator = (
  scenario: SimulationScenario,
  stable: PodErrorFactors,
  canaryBase: number,
  random: SeededRandom,
): TrafficSimulator => {
  const incidentAt = random.uniform() * PLAN_SECONDS;
  const canaryErrorFactor = createErrorFactorSampler(
    drawPodErrorFactors(SIMULATED_STABLE_PODS, scenario, random),
    scenario,
    random,
  );
  const stableErrorFactor = createErrorFactorSampler(stable, scenario, random);
  let now = 0;
  const simulateInterval = (seconds: number, weight: number): SimulatedTraffic => {
    const incidentMultiplier = scenario.incident ? computeIncidentMultiplier(incidentAt, now, now + seconds) : 1;
    now += seconds;
    const requests = scenario.rate * seconds;
    const drawVersionCounts = (trafficShare: number, ratio: number): RequestCounts =>
      drawRequestCounts(requests * trafficShare, ratio * incidentMultiplier, scenario.burstSize, random);
    return {
      canary: drawVersionCounts(weight, canaryBase * canaryErrorFactor(countSimulatedCanaryPods(weight), seconds)),
      stable: drawVersionCounts(1 - weight, scenario.base * stableErrorFactor(SIMULATED_STABLE_PODS, seconds)),
    };
  };
  return {
    pass: (seconds, weight) => {
      if (scenario.drift === 0) return simulateInterval(seconds, weight);
      let total: SimulatedTraffic = { canary: ZERO_COUNTS, stable: ZERO_COUNTS };
      for (let remainingSeconds = seconds; remainingSeconds > 0; remainingSeconds -= SIMULATED_POLL_SECONDS) {
        const increment = simulateInterval(Math.min(SIMULATED_POLL_SECONDS, remainingSeconds), weight);
        total = {
          canary: addSimulatedCounts(total.canary, increment.canary),
          stable: addSimulatedCounts(total.stable, increment.stable),
        };
      }
      return total;
    },
  };
};

/** Creates a traffic simulator that also returns the counts of each pod. */
export const createPerPodTrafficSimulator = (
  scenario: SimulationScenario,
  stable: PodErrorFactors,
  canaryBase: number,
  random: SeededRandom,
): TrafficSimulator => {
  const { rate, base, burstSize, podsWithSeries, drift } = scenario;
  const incidentAt = random.uniform() * PLAN_SECONDS;
  const factors = [...stable, ...drawPodErrorFactors(SIMULATED_STABLE_PODS, scenario, random)];
  const names = factors.map((_, pod) => `pod-${pod}`);
  const advanceDrift = createDriftProcess(factors.length, drift, random);
  let now = 0;
  return {
    pass: (seconds, weight) => {
      const incidentMultiplier = scenario.incident ? computeIncidentMultiplier(incidentAt, now, now + seconds) : 1;
      const drifted = advanceDrift(seconds);
      now += seconds;
      const drawPodCounts = (
        first: number,
        count: number,
        trafficShare: number,
        ratio: number,
      ): readonly PodScrapeCounts[] =>
        names.slice(first, first + count).map((pod, index) => {
          const podFactor = (factors[first + index] ?? 1) * Math.exp((drifted[first + index] ?? 0) - drift ** 2 / 2);
          const { requests, failures } = drawRequestCounts(
            (rate * seconds * trafficShare) / count,
            ratio * incidentMultiplier * podFactor,
            burstSize,
            random,
          );
          return { pod, at: now * 1000, requests, failures };
        });
      const canary = drawPodCounts(
        SIMULATED_STABLE_PODS,
        Math.ceil((countSimulatedCanaryPods(weight) * podsWithSeries) / SIMULATED_STABLE_PODS),
        weight,
        canaryBase,
      );
      const pods = { canary, stable: drawPodCounts(0, podsWithSeries, 1 - weight, base) };
      return {
        canary: canary.reduce(addSimulatedCounts, ZERO_COUNTS),
        stable: pods.stable.reduce(addSimulatedCounts, ZERO_COUNTS),
        pods,
      };
    },
  };
};

const ZERO_COUNTS: RequestCounts = { requests: 0, failures: 0 };

export const addSimulatedCounts = (a: RequestCounts, b: RequestCounts): RequestCounts => ({
  requests: a.requests + b.requests,
  failures: a.failures + b.failures,
});

/** Requests arrive as a Poisson process and fail independently, so failures and successes are two Poisson streams. */
const drawRequestCounts = (requests: number, ratio: number, burstSize: number, random: SeededRandom): RequestCounts => {
  const errorRate = Math.min(1, ratio);
  const failures = burstSize * random.poisson((requests * errorRate) / burstSize);
  return { failures, requests: failures + random.poisson(requests * (1 - errorRate)) };
};

/** Returns the mean error rate multiplier over an interval that the incident may partly overlap. */
const computeIncidentMultiplier = (at: number, from: number, to: number): number => {
  const overlapSeconds = Math.max(0, Math.min(to, at + INCIDENT.seconds) - Math.max(from, at));
  return 1 + ((INCIDENT.times - 1) * overlapSeconds) / (to - from);
};

type ErrorFactorSampler = (pods: number, seconds: number) => number;

/**
 * Creates a function that returns a version's current error rate as a multiple of its mean. Pods differ, and drift as
 * autoregressive processes.
 */
const createErrorFactorSampler = (
  pods: PodErrorFactors,
  { podSpread, drift }: SimulationScenario,
  random: SeededRandom,
): ErrorFactorSampler => {
  if (podSpread === 0 && drift === 0) return () => 1;
  const advanceDrift = createDriftProcess(pods.length, drift, random);
  return (count, seconds) => {
    const now = advanceDrift(seconds);
    let sum = 0;
    for (let pod = 0; pod < count; pod += 1) sum += (pods[pod] ?? 1) * Math.exp((now[pod] ?? 0) - drift ** 2 / 2);
    return sum / count;
  };
};

const createDriftProcess = (pods: number, drift: number, random: SeededRandom): ((seconds: number) => Float64Array) => {
  const state = new Float64Array(pods);
  if (drift > 0) for (let pod = 0; pod < pods; pod += 1) state[pod] = drift * random.normal();
  return (seconds) => {
    if (drift === 0) return state;
    const decay = Math.exp(-seconds / DRIFT_CORRELATION_SECONDS);
    const noiseScale = drift * Math.sqrt(1 - decay ** 2);
    for (let pod = 0; pod < pods; pod += 1) state[pod] = decay * (state[pod] ?? 0) + noiseScale * random.normal();
    return state;
  };
};

/** Generates stable's history before the release: each pod's counters at every poll interval, for up to 15 minutes. */
export const drawStableHistory = (
  metric: string,
  scenario: SimulationScenario,
  stable: PodErrorFactors,
  random: SeededRandom,
): Sample => {
  const incidentAt = random.uniform() * (HISTORY_SECONDS - INCIDENT.seconds);
  const advanceDrift = createDriftProcess(stable.length, scenario.drift, random);
  const requests: [number, number][][] = stable.map(() => [[0, 0]]);
  const failures: [number, number][][] = stable.map(() => [[0, 0]]);
  const sums = stable.map(() => ({ requests: 0, failures: 0 }));
  for (let now = 0; now < scenario.historySeconds; now += SIMULATED_POLL_SECONDS) {
    const incidentMultiplier = scenario.incident
      ? computeIncidentMultiplier(incidentAt, now, now + SIMULATED_POLL_SECONDS)
      : 1;
    const drifted = advanceDrift(SIMULATED_POLL_SECONDS);
    stable.forEach((factor, pod) => {
      const ratio =
        scenario.base * factor * incidentMultiplier * Math.exp((drifted[pod] ?? 0) - scenario.drift ** 2 / 2);
      const increment = drawRequestCounts(
        (scenario.rate / stable.length) * SIMULATED_POLL_SECONDS,
        ratio,
        scenario.burstSize,
        random,
      );
      const sum = addSimulatedCounts(sums[pod] ?? ZERO_COUNTS, increment);
      sums[pod] = sum;
      requests[pod]?.push([(now + SIMULATED_POLL_SECONDS) * 1000, sum.requests]);
      failures[pod]?.push([(now + SIMULATED_POLL_SECONDS) * 1000, sum.failures]);
    });
  }
  const toSeries = (points: [number, number][], pod: number): Series => ({
    id: `pod-${pod}`,
    pod: `pod-${pod}`,
    points,
  });
  return {
    metric,
    version: 'stable',
    kind: 'counters',
    requests: requests.map(toSeries),
    failures: failures.map(toSeries),
  };
};
