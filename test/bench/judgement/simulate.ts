import type { Calibration } from '../../../src/model/plan.ts';
import { calibrated } from './calibrated.ts';
import { type Cell, DECIDERS, type Decider, failureRatio } from './cells.ts';
import { ours } from './ours.ts';
import type { Ending } from './ramp.ts';
import { createRandom, type Random } from './random.ts';
import { argo, flagger } from './rivals.ts';
import { createPodWorld, createWorld, drawHistory, drawPods, type Pods, STABLE_PODS, type World } from './world.ts';

/** One decider's results, summed over many simulated releases. */
export interface Totals {
  readonly runs: number;
  readonly rolledBack: number;
  readonly atOnce: number;
  readonly held: number;
  /** The seconds until the rollback, summed over the releases that were rolled back. */
  readonly reaction: number;
  /** The seconds until the promotion, summed over the releases that were promoted. */
  readonly promotion: number;
  readonly harmed: number;
  readonly harmedSquares: number;
  readonly phi: number;
  readonly tolerance: number;
}

export type CellTotals = Readonly<Partial<Record<Decider, Totals>>>;

const ZERO_TOTALS: Totals = {
  runs: 0,
  rolledBack: 0,
  atOnce: 0,
  held: 0,
  reaction: 0,
  promotion: 0,
  harmed: 0,
  harmedSquares: 0,
  phi: 0,
  tolerance: 0,
};

export const NO_TOTALS: CellTotals = {};

/** This many releases share one simulated history of stable, because generating a history costs more than a release. */
const RUNS_PER_HISTORY = 10;

/** Simulates `runs` releases of a cell. The same seed and number of runs give the same totals. */
export const simulate = (cell: Cell, runs: number, seed: string): CellTotals => {
  const random = createRandom(seed);
  let totals = NO_TOTALS;
  for (let firstRun = 0; firstRun < runs; firstRun += RUNS_PER_HISTORY) {
    const stable = drawPods(STABLE_PODS, cell.scenario, random);
    const calibration = calibrated((metric) => drawHistory(metric, cell.scenario, stable, random));
    for (let run = firstRun; run < Math.min(runs, firstRun + RUNS_PER_HISTORY); run += 1)
      totals = joined(totals, simulateOneReleasePerDecider(cell, stable, calibration, random));
  }
  return totals;
};

const simulateOneReleasePerDecider = (
  cell: Cell,
  stable: Pods,
  calibration: Calibration,
  random: Random,
): CellTotals => {
  const canaryErrorRate = failureRatio(cell.fault, cell.scenario.base);
  const create = calibration.learns === true ? createPodWorld : createWorld;
  const createFreshWorld = (): World => create(cell.scenario, stable, canaryErrorRate, random);
  const simulators: Readonly<Record<Decider, () => Ending>> = {
    ours: () => ours(createFreshWorld(), random, cell.scenario.loss, calibration, undefined, cell.scenario.look),
    'Flagger 1': () => flagger(createFreshWorld(), 1),
    'Flagger 5': () => flagger(createFreshWorld(), 5),
    'Argo 0': () => argo(createFreshWorld(), 0),
    'Argo 3': () => argo(createFreshWorld(), 3),
  };
  return Object.fromEntries(
    cell.deciders.map((decider) => [decider, toSingleRunTotals(simulators[decider](), calibration)]),
  );
};

const toSingleRunTotals = (result: Ending, { phi, tolerance }: Calibration): Totals => ({
  runs: 1,
  rolledBack: Number(result.rolledBack),
  atOnce: Number(result.atOnce),
  held: Number(result.held),
  reaction: result.rolledBack ? result.seconds : 0,
  promotion: result.rolledBack ? 0 : result.seconds,
  harmed: result.harmed,
  harmedSquares: result.harmed ** 2,
  phi: result.phi ?? phi,
  tolerance,
});

export const joined = (a: CellTotals, b: CellTotals): CellTotals =>
  Object.fromEntries(
    DECIDERS.flatMap((decider) => {
      const [first, second] = [a[decider], b[decider]];
      if (first === undefined && second === undefined) return [];
      return [[decider, addDeciderTotals(first ?? ZERO_TOTALS, second ?? ZERO_TOTALS)]];
    }),
  );

const addDeciderTotals = (a: Totals, b: Totals): Totals => ({
  runs: a.runs + b.runs,
  rolledBack: a.rolledBack + b.rolledBack,
  atOnce: a.atOnce + b.atOnce,
  held: a.held + b.held,
  reaction: a.reaction + b.reaction,
  promotion: a.promotion + b.promotion,
  harmed: a.harmed + b.harmed,
  harmedSquares: a.harmedSquares + b.harmedSquares,
  phi: a.phi + b.phi,
  tolerance: a.tolerance + b.tolerance,
});
