import { NOISELESS_SCENARIO, type SimulationScenario } from './world.ts';

export const SIMULATED_REQUEST_RATES = [10, 100, 1000] as const;
export const BASE_ERROR_RATES = [0.001, 0.01] as const;

export const DECIDER_NAMES = ['ours', 'Flagger 1', 'Flagger 5', 'Argo 0', 'Argo 3'] as const;
export type DeciderName = (typeof DECIDER_NAMES)[number];

/** A way in which failures deviate from independent random events. `name` labels it in the result tables. */
export interface NoiseModel {
  readonly name: string;
  /** True if the goals for good releases (G1 and G5) apply to this noise model. */
  readonly hasGoal: boolean;
  readonly overrides: Partial<Omit<SimulationScenario, 'rate' | 'base'>>;
}

export const INDEPENDENT_NOISE = 'independent';

export const NOISE_MODELS: readonly NoiseModel[] = [
  { name: INDEPENDENT_NOISE, hasGoal: true, overrides: {} },
  { name: 'clumps of 2', hasGoal: true, overrides: { burstSize: 2 } },
  { name: 'clumps of 3', hasGoal: true, overrides: { burstSize: 3 } },
  { name: 'clumps of 4', hasGoal: true, overrides: { burstSize: 4 } },
  { name: 'clumps of 5', hasGoal: true, overrides: { burstSize: 5 } },
  { name: 'incident of 8x', hasGoal: true, overrides: { incident: true } },
  { name: 'a third of samples lost', hasGoal: false, overrides: { loss: 1 / 3 } },
  { name: 'pods differ by 20 %', hasGoal: false, overrides: { podSpread: 0.2 } },
  { name: 'pods drift by 30 %', hasGoal: false, overrides: { drift: 0.3 } },
  {
    name: 'all of these',
    hasGoal: false,
    overrides: { burstSize: 3, incident: true, loss: 1 / 3, podSpread: 0.2, drift: 0.3 },
  },
  { name: 'no past', hasGoal: true, overrides: { historySeconds: 0 } },
  ...[2, 3, 4, 5].map((burstSize) => ({
    name: `no past, clumps of ${burstSize}`,
    hasGoal: true,
    overrides: { historySeconds: 0, burstSize },
  })),
  { name: 'no past, incident of 8x', hasGoal: true, overrides: { historySeconds: 0, incident: true } },
  {
    name: 'no past, 3 pods read each second, clumps of 3',
    hasGoal: true,
    overrides: { historySeconds: 0, burstSize: 3, podsWithSeries: 3, pollSeconds: 1 },
  },
  {
    name: 'no past, 1 pod, clumps of 3',
    hasGoal: true,
    overrides: { historySeconds: 0, burstSize: 3, podsWithSeries: 1 },
  },
  { name: 'a minute of past, clumps of 3', hasGoal: true, overrides: { historySeconds: 60, burstSize: 3 } },
  { name: 'no past, pods differ by 20 %', hasGoal: false, overrides: { historySeconds: 0, podSpread: 0.2 } },
];

/**
 * The defect of the new version. It fails `times` times as often as stable, or on half of all requests if `times` is
 * null.
 */
export interface SimulatedFault {
  readonly name: string;
  readonly times: number | null;
}

export const NO_FAULT: SimulatedFault = { name: 'good', times: 1 };
export const HALF_FAILING_FAULT: SimulatedFault = { name: '50 %', times: null };
export const SIMULATED_FAULTS: readonly SimulatedFault[] = [
  { name: '2x', times: 2 },
  { name: '3x', times: 3 },
  { name: '5x', times: 5 },
  { name: '10x', times: 10 },
  HALF_FAILING_FAULT,
];

export const computeCanaryErrorRate = ({ times }: SimulatedFault, base: number): number =>
  times === null ? 0.5 : base * times;

/** One combination of noise, traffic and fault, which is simulated many times. */
export interface SimulationCell {
  readonly noise: string;
  readonly scenario: SimulationScenario;
  readonly fault: SimulatedFault;
  readonly deciders: readonly DeciderName[];
  readonly runs: number;
}

export interface RunsPerCell {
  /** The number of good releases per cell that has a goal. `goodWithoutGoal` is the number for cells without one. */
  readonly good: number;
  readonly goodWithoutGoal: number;
  /** The number of bad releases per cell. */
  readonly bad: number;
}

export const FULL_RUNS_PER_CELL: RunsPerCell = { good: 20_000, goodWithoutGoal: 4_000, bad: 4_000 };
/** The run counts for CI. They take seconds, and are enough to reveal a regression. */
export const SHORT_RUNS_PER_CELL: RunsPerCell = { good: 400, goodWithoutGoal: 50, bad: 50 };

const TRAFFIC_LEVELS: readonly Pick<SimulationScenario, 'rate' | 'base'>[] = SIMULATED_REQUEST_RATES.flatMap((rate) =>
  BASE_ERROR_RATES.map((base) => ({ rate, base })),
);

/**
 * Flagger and Argo Rollouts do not correct for noise, so they are simulated only with independent failures and with a
 * shared incident.
 */
const NOISES_WITH_RIVALS: readonly string[] = [INDEPENDENT_NOISE, 'incident of 8x'];

export const listSimulationCells = (runs: RunsPerCell): readonly SimulationCell[] =>
  NOISE_MODELS.flatMap(({ name, hasGoal, overrides }) =>
    TRAFFIC_LEVELS.flatMap((trafficLevel): readonly SimulationCell[] => {
      const scenario: SimulationScenario = { ...NOISELESS_SCENARIO, ...overrides, ...trafficLevel };
      const faults =
        name === INDEPENDENT_NOISE
          ? SIMULATED_FAULTS
          : SIMULATED_FAULTS.filter(
              (fault) => fault.times === 5 || (fault === HALF_FAILING_FAULT && 'historySeconds' in overrides),
            );
      // A release that is simulated pod by pod takes five times as long, so these cells get a fifth of the runs.
      const runDivisor = 'historySeconds' in overrides ? 5 : 1;
      const goodCell: SimulationCell = {
        noise: name,
        scenario,
        fault: NO_FAULT,
        deciders: NOISES_WITH_RIVALS.includes(name) ? DECIDER_NAMES : ['ours'],
        runs: hasGoal ? runs.good / runDivisor : runs.goodWithoutGoal,
      };
      const deciders: readonly DeciderName[] = name === INDEPENDENT_NOISE ? DECIDER_NAMES : ['ours'];
      return [
        goodCell,
        ...faults.map(
          (fault): SimulationCell => ({ noise: name, scenario, fault, deciders, runs: runs.bad / runDivisor }),
        ),
      ];
    }),
  );
