import type { Calibration } from '../../../src/base/model/plan.ts';
import { simulateActionRelease } from './action-decider.ts';
import { calibrateFromHistory } from './calibration.ts';
import { computeCanaryErrorRate, DECIDER_NAMES, type DeciderName, type SimulationCell } from './cells.ts';
import type { SimulatedReleaseResult } from './ramp.ts';
import { createSeededRandom, type SeededRandom } from './random.ts';
import { simulateArgoRelease, simulateFlaggerRelease } from './rivals.ts';
import {
  createPerPodTrafficSimulator,
  createTrafficSimulator,
  drawPodErrorFactors,
  drawStableHistory,
  type PodErrorFactors,
  SIMULATED_STABLE_PODS,
  type TrafficSimulator,
} from './world.ts';

/** One decider's results, summed over many simulated releases. */
export interface DeciderTotals {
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

export type CellTotals = Readonly<Partial<Record<DeciderName, DeciderTotals>>>;

const ZERO_TOTALS: DeciderTotals = {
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

export const EMPTY_CELL_TOTALS: CellTotals = {};

/** This many releases share one simulated history of stable, because generating a history costs more than a release. */
const RUNS_PER_HISTORY = 10;

/** Simulates `runs` releases of a cell. The same seed and number of runs give the same totals. */
export const simulateCell = (cell: SimulationCell, runs: number, seed: string): CellTotals => {
  const random = createSeededRandom(seed);
  let totals = EMPTY_CELL_TOTALS;
  for (let firstRun = 0; firstRun < runs; firstRun += RUNS_PER_HISTORY) {
    const stable = drawPodErrorFactors(SIMULATED_STABLE_PODS, cell.scenario, random);
    const calibration = calibrateFromHistory((metric) => drawStableHistory(metric, cell.scenario, stable, random));
    for (let run = firstRun; run < Math.min(runs, firstRun + RUNS_PER_HISTORY); run += 1)
      totals = addCellTotals(totals, simulateOneReleasePerDecider(cell, stable, calibration, random));
  }
  return totals;
};

const simulateOneReleasePerDecider = (
  cell: SimulationCell,
  stable: PodErrorFactors,
  calibration: Calibration,
  random: SeededRandom,
): CellTotals => {
  const canaryErrorRate = computeCanaryErrorRate(cell.fault, cell.scenario.base);
  const create = calibration.learnsDispersion === true ? createPerPodTrafficSimulator : createTrafficSimulator;
  const createFreshWorld = (): TrafficSimulator => create(cell.scenario, stable, canaryErrorRate, random);
  const simulators: Readonly<Record<DeciderName, () => SimulatedReleaseResult>> = {
    ours: () =>
      simulateActionRelease(
        createFreshWorld(),
        random,
        cell.scenario.loss,
        calibration,
        undefined,
        cell.scenario.pollSeconds,
      ),
    'Flagger 1': () => simulateFlaggerRelease(createFreshWorld(), 1),
    'Flagger 5': () => simulateFlaggerRelease(createFreshWorld(), 5),
    'Argo 0': () => simulateArgoRelease(createFreshWorld(), 0),
    'Argo 3': () => simulateArgoRelease(createFreshWorld(), 3),
  };
  return Object.fromEntries(
    cell.deciders.map((decider) => [decider, toSingleRunTotals(simulators[decider](), calibration)]),
  );
};

const toSingleRunTotals = (result: SimulatedReleaseResult, { dispersion, tolerance }: Calibration): DeciderTotals => ({
  runs: 1,
  rolledBack: Number(result.rolledBack),
  atOnce: Number(result.atOnce),
  held: Number(result.held),
  reaction: result.rolledBack ? result.seconds : 0,
  promotion: result.rolledBack ? 0 : result.seconds,
  harmed: result.harmed,
  harmedSquares: result.harmed ** 2,
  phi: result.phi ?? dispersion,
  tolerance,
});

export const addCellTotals = (a: CellTotals, b: CellTotals): CellTotals =>
  Object.fromEntries(
    DECIDER_NAMES.flatMap((decider) => {
      const [first, second] = [a[decider], b[decider]];
      if (first === undefined && second === undefined) return [];
      return [[decider, addDeciderTotals(first ?? ZERO_TOTALS, second ?? ZERO_TOTALS)]];
    }),
  );

const addDeciderTotals = (a: DeciderTotals, b: DeciderTotals): DeciderTotals => ({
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
