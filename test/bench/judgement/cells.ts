import { CALM, type Scenario } from './world.ts';

export const RATES = [10, 100, 1000] as const;
export const BASES = [0.001, 0.01] as const;

export const DECIDERS = ['ours', 'Flagger 1', 'Flagger 5', 'Argo 0', 'Argo 3'] as const;
export type Decider = (typeof DECIDERS)[number];

/** A way in which failures deviate from independent random events. `name` labels it in the result tables. */
export interface Noise {
  readonly name: string;
  /** True if the goals for good releases (G1 and G5) apply to this noise model. */
  readonly isAsked: boolean;
  readonly trouble: Partial<Omit<Scenario, 'rate' | 'base'>>;
}

export const INDEPENDENT = 'independent';

export const NOISES: readonly Noise[] = [
  { name: INDEPENDENT, isAsked: true, trouble: {} },
  { name: 'clumps of 2', isAsked: true, trouble: { clump: 2 } },
  { name: 'clumps of 3', isAsked: true, trouble: { clump: 3 } },
  { name: 'clumps of 4', isAsked: true, trouble: { clump: 4 } },
  { name: 'clumps of 5', isAsked: true, trouble: { clump: 5 } },
  { name: 'incident of 8x', isAsked: true, trouble: { incident: true } },
  { name: 'a third of samples lost', isAsked: false, trouble: { loss: 1 / 3 } },
  { name: 'pods differ by 20 %', isAsked: false, trouble: { podSpread: 0.2 } },
  { name: 'pods drift by 30 %', isAsked: false, trouble: { drift: 0.3 } },
  {
    name: 'all of these',
    isAsked: false,
    trouble: { clump: 3, incident: true, loss: 1 / 3, podSpread: 0.2, drift: 0.3 },
  },
  { name: 'no past', isAsked: true, trouble: { past: 0 } },
  ...[2, 3, 4, 5].map((clump) => ({ name: `no past, clumps of ${clump}`, isAsked: true, trouble: { past: 0, clump } })),
  { name: 'no past, incident of 8x', isAsked: true, trouble: { past: 0, incident: true } },
  {
    name: 'no past, 3 pods read each second, clumps of 3',
    isAsked: true,
    trouble: { past: 0, clump: 3, told: 3, look: 1 },
  },
  { name: 'no past, 1 pod, clumps of 3', isAsked: true, trouble: { past: 0, clump: 3, told: 1 } },
  { name: 'a minute of past, clumps of 3', isAsked: true, trouble: { past: 60, clump: 3 } },
  { name: 'no past, pods differ by 20 %', isAsked: false, trouble: { past: 0, podSpread: 0.2 } },
];

/**
 * The defect of the new version. It fails `times` times as often as stable, or on half of all requests if `times` is
 * null.
 */
export interface Fault {
  readonly name: string;
  readonly times: number | null;
}

export const GOOD: Fault = { name: 'good', times: 1 };
export const HALF: Fault = { name: '50 %', times: null };
export const FAULTS: readonly Fault[] = [
  { name: '2x', times: 2 },
  { name: '3x', times: 3 },
  { name: '5x', times: 5 },
  { name: '10x', times: 10 },
  HALF,
];

export const failureRatio = ({ times }: Fault, base: number): number => (times === null ? 0.5 : base * times);

/** One combination of noise, traffic and fault, which is simulated many times. */
export interface Cell {
  readonly noise: string;
  readonly scenario: Scenario;
  readonly fault: Fault;
  readonly deciders: readonly Decider[];
  readonly runs: number;
}

export interface Runs {
  /** The number of good releases per cell that has a goal. `unasked` is the number for cells without one. */
  readonly good: number;
  readonly unasked: number;
  /** The number of bad releases per cell. */
  readonly bad: number;
}

export const FULL: Runs = { good: 20_000, unasked: 4_000, bad: 4_000 };
/** The run counts for CI. They take seconds, and are enough to reveal a regression. */
export const SHORT: Runs = { good: 400, unasked: 50, bad: 50 };

const TRAFFIC_LEVELS: readonly Pick<Scenario, 'rate' | 'base'>[] = RATES.flatMap((rate) =>
  BASES.map((base) => ({ rate, base })),
);

/**
 * Flagger and Argo Rollouts do not correct for noise, so they are simulated only with independent failures and with a
 * shared incident.
 */
const NOISES_WITH_RIVALS: readonly string[] = [INDEPENDENT, 'incident of 8x'];

export const cellsOf = (runs: Runs): readonly Cell[] =>
  NOISES.flatMap(({ name, isAsked, trouble }) =>
    TRAFFIC_LEVELS.flatMap((trafficLevel): readonly Cell[] => {
      const scenario: Scenario = { ...CALM, ...trouble, ...trafficLevel };
      const faults =
        name === INDEPENDENT
          ? FAULTS
          : FAULTS.filter((fault) => fault.times === 5 || (fault === HALF && 'past' in trouble));
      // A release that is simulated pod by pod takes five times as long, so these cells get a fifth of the runs.
      const runDivisor = 'past' in trouble ? 5 : 1;
      const goodCell: Cell = {
        noise: name,
        scenario,
        fault: GOOD,
        deciders: NOISES_WITH_RIVALS.includes(name) ? DECIDERS : ['ours'],
        runs: isAsked ? runs.good / runDivisor : runs.unasked,
      };
      const deciders: readonly Decider[] = name === INDEPENDENT ? DECIDERS : ['ours'];
      return [
        goodCell,
        ...faults.map((fault): Cell => ({ noise: name, scenario, fault, deciders, runs: runs.bad / runDivisor })),
      ];
    }),
  );
