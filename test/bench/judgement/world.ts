import type { PodScrapeCounts } from '../../../src/analysis/overdispersion.ts';
import type { RequestCounts } from '../../../src/model/rollout.ts';
import type { Sample, Series } from '../../../src/model/sample.ts';
import type { Random } from './random.ts';

/** The traffic and noise of a simulated application. Times are in seconds, and ratios from 0 to 1. */
export interface Scenario {
  /** The requests per second to both versions together. */
  readonly rate: number;
  /** The error rate of a good version. */
  readonly base: number;
  /**
   * The burst size: this many failures occur together in one pod, as with user retries or a broken connection. 1 means
   * independent failures.
   */
  readonly clump: number;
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
  readonly past: number;
  /** The seconds between two polls. */
  readonly look: number;
  /** The number of stable pods that have their own time series. */
  readonly told: number;
}

export const STABLE_PODS = 10;
export const TICK = 5;
const HISTORY_SECONDS = 15 * 60;

export const CALM: Omit<Scenario, 'rate' | 'base'> = {
  clump: 1,
  incident: false,
  podSpread: 0,
  drift: 0,
  loss: 0,
  past: HISTORY_SECONDS,
  look: TICK,
  told: STABLE_PODS,
};

const PLAN_SECONDS = 5 * 60;
const DRIFT_CORRELATION_SECONDS = 30;
const INCIDENT = { seconds: 60, times: 8 };

/** Each pod's error rate as a multiple of the mean. A pod keeps its factor throughout the history and the release. */
export type Pods = readonly number[];

export const drawPods = (count: number, { podSpread }: Scenario, random: Random): Pods =>
  Array.from({ length: count }, () =>
    podSpread === 0 ? 1 : Math.exp(podSpread * random.normal() - podSpread ** 2 / 2),
  );

/** Returns the number of canary pods that the action runs at this weight. */
export const canaryPods = (weight: number): number => Math.max(1, Math.ceil(weight * STABLE_PODS - 1e-9));

/** The request and failure counts of each version during one interval. */
export interface Traffic {
  readonly canary: RequestCounts;
  readonly stable: RequestCounts;
  /** The same counts per pod. Set only if the analysis learns the dispersion during the release. */
  readonly pods?: Readonly<Record<'canary' | 'stable', readonly PodScrapeCounts[]>>;
}

export interface World {
  /** Simulates `seconds` of traffic. `weight` is the canary's share of it, from 0 to 1. */
  pass(seconds: number, weight: number): Traffic;
}

/** Creates a simulator of both versions' traffic. `canaryBase` is the error rate of the new version. */
export const createWorld = (scenario: Scenario, stable: Pods, canaryBase: number, random: Random): World => {
  const incidentAt = random.uniform() * PLAN_SECONDS;
  const canaryErrorFactor = createErrorFactorSampler(drawPods(STABLE_PODS, scenario, random), scenario, random);
  const stableErrorFactor = createErrorFactorSampler(stable, scenario, random);
  let now = 0;
  const simulateInterval = (seconds: number, weight: number): Traffic => {
    const incidentMultiplier = scenario.incident ? computeIncidentMultiplier(incidentAt, now, now + seconds) : 1;
    now += seconds;
    const requests = scenario.rate * seconds;
    const drawVersionCounts = (trafficShare: number, ratio: number): RequestCounts =>
      drawRequestCounts(requests * trafficShare, ratio * incidentMultiplier, scenario.clump, random);
    return {
      canary: drawVersionCounts(weight, canaryBase * canaryErrorFactor(canaryPods(weight), seconds)),
      stable: drawVersionCounts(1 - weight, scenario.base * stableErrorFactor(STABLE_PODS, seconds)),
    };
  };
  return {
    pass: (seconds, weight) => {
      if (scenario.drift === 0) return simulateInterval(seconds, weight);
      let total: Traffic = { canary: ZERO_COUNTS, stable: ZERO_COUNTS };
      for (let remainingSeconds = seconds; remainingSeconds > 0; remainingSeconds -= TICK) {
        const increment = simulateInterval(Math.min(TICK, remainingSeconds), weight);
        total = { canary: plus(total.canary, increment.canary), stable: plus(total.stable, increment.stable) };
      }
      return total;
    },
  };
};

/** Creates a traffic simulator that also returns the counts of each pod. */
export const createPodWorld = (scenario: Scenario, stable: Pods, canaryBase: number, random: Random): World => {
  const { rate, base, clump, told, drift } = scenario;
  const incidentAt = random.uniform() * PLAN_SECONDS;
  const factors = [...stable, ...drawPods(STABLE_PODS, scenario, random)];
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
            clump,
            random,
          );
          return { pod, at: now * 1000, requests, failures };
        });
      const canary = drawPodCounts(
        STABLE_PODS,
        Math.ceil((canaryPods(weight) * told) / STABLE_PODS),
        weight,
        canaryBase,
      );
      const pods = { canary, stable: drawPodCounts(0, told, 1 - weight, base) };
      return { canary: canary.reduce(plus, ZERO_COUNTS), stable: pods.stable.reduce(plus, ZERO_COUNTS), pods };
    },
  };
};

const ZERO_COUNTS: RequestCounts = { requests: 0, failures: 0 };

export const plus = (a: RequestCounts, b: RequestCounts): RequestCounts => ({
  requests: a.requests + b.requests,
  failures: a.failures + b.failures,
});

/** Requests arrive as a Poisson process and fail independently, so failures and successes are two Poisson streams. */
const drawRequestCounts = (requests: number, ratio: number, clump: number, random: Random): RequestCounts => {
  const errorRate = Math.min(1, ratio);
  const failures = clump * random.poisson((requests * errorRate) / clump);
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
const createErrorFactorSampler = (pods: Pods, { podSpread, drift }: Scenario, random: Random): ErrorFactorSampler => {
  if (podSpread === 0 && drift === 0) return () => 1;
  const advanceDrift = createDriftProcess(pods.length, drift, random);
  return (count, seconds) => {
    const now = advanceDrift(seconds);
    let sum = 0;
    for (let pod = 0; pod < count; pod += 1) sum += (pods[pod] ?? 1) * Math.exp((now[pod] ?? 0) - drift ** 2 / 2);
    return sum / count;
  };
};

const createDriftProcess = (pods: number, drift: number, random: Random): ((seconds: number) => Float64Array) => {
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
export const drawHistory = (metric: string, scenario: Scenario, stable: Pods, random: Random): Sample => {
  const incidentAt = random.uniform() * (HISTORY_SECONDS - INCIDENT.seconds);
  const advanceDrift = createDriftProcess(stable.length, scenario.drift, random);
  const requests: [number, number][][] = stable.map(() => [[0, 0]]);
  const failures: [number, number][][] = stable.map(() => [[0, 0]]);
  const sums = stable.map(() => ({ requests: 0, failures: 0 }));
  for (let now = 0; now < scenario.past; now += TICK) {
    const incidentMultiplier = scenario.incident ? computeIncidentMultiplier(incidentAt, now, now + TICK) : 1;
    const drifted = advanceDrift(TICK);
    stable.forEach((factor, pod) => {
      const ratio =
        scenario.base * factor * incidentMultiplier * Math.exp((drifted[pod] ?? 0) - scenario.drift ** 2 / 2);
      const increment = drawRequestCounts((scenario.rate / stable.length) * TICK, ratio, scenario.clump, random);
      const sum = plus(sums[pod] ?? ZERO_COUNTS, increment);
      sums[pod] = sum;
      requests[pod]?.push([(now + TICK) * 1000, sum.requests]);
      failures[pod]?.push([(now + TICK) * 1000, sum.failures]);
    });
  }
  const toSeries = (points: [number, number][], pod: number): Series => ({
    id: `pod-${pod}`,
    pod: `pod-${pod}`,
    points,
  });
  return {
    metric,
    arm: 'stable',
    kind: 'counters',
    requests: requests.map(toSeries),
    failures: failures.map(toSeries),
  };
};
