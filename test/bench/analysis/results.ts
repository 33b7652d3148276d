import { computeCanaryErrorRate, type DeciderName, NO_FAULT, type SimulationCell } from './cells.ts';
import { CANARY_REQUESTS_PER_RPS, getSimulatedStepWeight } from './ramp.ts';
import type { CellTotals, DeciderTotals } from './simulate.ts';
import { computeWaldLowerBound } from './wald.ts';
import { SIMULATED_POLL_SECONDS } from './world.ts';

/** A simulation cell with the totals measured for each decider. */
export interface CellResult {
  readonly cell: SimulationCell;
  readonly totals: CellTotals;
}

/** A measured mean or share with its standard error. */
export interface MeasuredEstimate {
  readonly value: number;
  readonly error: number;
}

const estimateProportion = (count: number, runs: number): MeasuredEstimate => {
  const value = count / runs;
  return { value, error: Math.sqrt((value * (1 - value)) / runs) };
};

const getDeciderTotals = ({ totals, cell }: CellResult, decider: DeciderName): DeciderTotals => {
  const deciderTotals = totals[decider];
  if (deciderTotals === undefined) throw new Error(`${decider} did not run in ${cell.noise}`);
  return deciderTotals;
};

export const hasDeciderResult = ({ totals }: CellResult, decider: DeciderName): boolean =>
  totals[decider] !== undefined;

export const estimateRollbackRate = (result: CellResult, decider: DeciderName): MeasuredEstimate =>
  estimateProportion(getDeciderTotals(result, decider).rolledBack, getDeciderTotals(result, decider).runs);

export const estimateMissRate = (result: CellResult, decider: DeciderName): MeasuredEstimate =>
  estimateProportion(
    getDeciderTotals(result, decider).runs - getDeciderTotals(result, decider).rolledBack,
    getDeciderTotals(result, decider).runs,
  );

export const estimateHoldRate = (result: CellResult): MeasuredEstimate =>
  estimateProportion(getDeciderTotals(result, 'ours').held, getDeciderTotals(result, 'ours').runs);

export const estimateFirstPollRollbackRate = (result: CellResult): MeasuredEstimate =>
  estimateProportion(getDeciderTotals(result, 'ours').atOnce, getDeciderTotals(result, 'ours').runs);

/**
 * Estimates the mean number of canary requests that fail before the rollback, or before the promotion of a missed bad
 * release.
 */
export const estimateMeanHarm = (result: CellResult, decider: DeciderName): MeasuredEstimate => {
  const { harmed: sum, harmedSquares, runs } = getDeciderTotals(result, decider);
  const value = sum / runs;
  return { value, error: Math.sqrt(Math.max(0, harmedSquares / runs - value ** 2) / runs) };
};

/** Returns the mean seconds from the first canary request to the rollback, or null if no release was rolled back. */
export const computeMeanRollbackSeconds = (result: CellResult, decider: DeciderName): number | null => {
  const { rolledBack: count, reaction: sum } = getDeciderTotals(result, decider);
  return count === 0 ? null : sum / count;
};

/** Returns the mean seconds from the first canary request to the promotion. */
export const computeMeanPromotionSeconds = (result: CellResult): number =>
  getDeciderTotals(result, 'ours').promotion /
  (getDeciderTotals(result, 'ours').runs - getDeciderTotals(result, 'ours').rolledBack);

export const computeMeanCalibration = (result: CellResult): { readonly phi: number; readonly tolerance: number } => ({
  phi: getDeciderTotals(result, 'ours').phi / getDeciderTotals(result, 'ours').runs,
  tolerance: getDeciderTotals(result, 'ours').tolerance / getDeciderTotals(result, 'ours').runs,
});

const getCanaryErrorRate = ({ fault, scenario }: SimulationCell): number =>
  computeCanaryErrorRate(fault, scenario.base);

export const computeCellWaldBound = ({ cell }: CellResult): { readonly requests: number; readonly harmed: number } =>
  computeWaldLowerBound(cell.scenario.base, getCanaryErrorRate(cell));

/** The harm limit is this multiple of Wald's lower bound, plus the harm of one poll. */
const MAX_WALD_BOUND_MULTIPLE = 2.2;

/** Returns the failed requests of one poll interval at the first weight. No decider can react sooner. */
export const computeFirstPollHarm = ({ cell }: CellResult): number =>
  cell.scenario.rate * getSimulatedStepWeight(0) * SIMULATED_POLL_SECONDS * getCanaryErrorRate(cell);

export const computeHarmLimit = (result: CellResult): number =>
  MAX_WALD_BOUND_MULTIPLE * computeCellWaldBound(result).harmed + computeFirstPollHarm(result);

/**
 * Returns the requests that the whole plan sends to the canary, as a multiple of the requests that Wald's bound needs.
 */
export const computeCanaryTrafficMultiple = (result: CellResult): number =>
  (CANARY_REQUESTS_PER_RPS * result.cell.scenario.rate) / computeCellWaldBound(result).requests;

/**
 * A fault is expected to be detected only if the canary gets at least this multiple of the requests in Wald's bound.
 */
const MIN_CANARY_TRAFFIC_MULTIPLE = 9.5;

export const hasEnoughCanaryTraffic = (result: CellResult): boolean =>
  computeCanaryTrafficMultiple(result) >= MIN_CANARY_TRAFFIC_MULTIPLE;

export const isGoodReleaseResult = ({ cell }: CellResult): boolean => cell.fault.name === NO_FAULT.name;

export const describeSimulationCell = ({ cell: { scenario, fault, noise } }: CellResult): string => {
  const label = fault.name === NO_FAULT.name ? noise : fault.name;
  return `${label}, ${scenario.rate}/s, ${formatBenchPercent(scenario.base)}`;
};

export const formatBenchPercent = (ratio: number, digits = 3): string =>
  `${Number((ratio * 100).toPrecision(digits))} %`;
