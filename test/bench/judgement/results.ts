import { type Cell, type Decider, failureRatio, GOOD } from './cells.ts';
import { OFFERED, weightOf } from './ramp.ts';
import type { CellTotals, Totals } from './simulate.ts';
import { waldFloor } from './wald.ts';
import { TICK } from './world.ts';

/** A simulation cell with the totals measured for each decider. */
export interface Result {
  readonly cell: Cell;
  readonly totals: CellTotals;
}

/** A measured mean or share with its standard error. */
export interface Estimate {
  readonly value: number;
  readonly error: number;
}

const estimateProportion = (count: number, runs: number): Estimate => {
  const value = count / runs;
  return { value, error: Math.sqrt((value * (1 - value)) / runs) };
};

const getDeciderTotals = ({ totals, cell }: Result, decider: Decider): Totals => {
  const deciderTotals = totals[decider];
  if (deciderTotals === undefined) throw new Error(`${decider} did not run in ${cell.noise}`);
  return deciderTotals;
};

export const ran = ({ totals }: Result, decider: Decider): boolean => totals[decider] !== undefined;

export const rolledBack = (result: Result, decider: Decider): Estimate =>
  estimateProportion(getDeciderTotals(result, decider).rolledBack, getDeciderTotals(result, decider).runs);

export const missed = (result: Result, decider: Decider): Estimate =>
  estimateProportion(
    getDeciderTotals(result, decider).runs - getDeciderTotals(result, decider).rolledBack,
    getDeciderTotals(result, decider).runs,
  );

export const held = (result: Result): Estimate =>
  estimateProportion(getDeciderTotals(result, 'ours').held, getDeciderTotals(result, 'ours').runs);

export const atOnce = (result: Result): Estimate =>
  estimateProportion(getDeciderTotals(result, 'ours').atOnce, getDeciderTotals(result, 'ours').runs);

/**
 * Estimates the mean number of canary requests that fail before the rollback, or before the promotion of a missed bad
 * release.
 */
export const harmed = (result: Result, decider: Decider): Estimate => {
  const { harmed: sum, harmedSquares, runs } = getDeciderTotals(result, decider);
  const value = sum / runs;
  return { value, error: Math.sqrt(Math.max(0, harmedSquares / runs - value ** 2) / runs) };
};

/** Returns the mean seconds from the first canary request to the rollback, or null if no release was rolled back. */
export const reaction = (result: Result, decider: Decider): number | null => {
  const { rolledBack: count, reaction: sum } = getDeciderTotals(result, decider);
  return count === 0 ? null : sum / count;
};

/** Returns the mean seconds from the first canary request to the promotion. */
export const promotion = (result: Result): number =>
  getDeciderTotals(result, 'ours').promotion /
  (getDeciderTotals(result, 'ours').runs - getDeciderTotals(result, 'ours').rolledBack);

export const calibration = (result: Result): { readonly phi: number; readonly tolerance: number } => ({
  phi: getDeciderTotals(result, 'ours').phi / getDeciderTotals(result, 'ours').runs,
  tolerance: getDeciderTotals(result, 'ours').tolerance / getDeciderTotals(result, 'ours').runs,
});

const getCanaryErrorRate = ({ fault, scenario }: Cell): number => failureRatio(fault, scenario.base);

export const floorOf = ({ cell }: Result): { readonly requests: number; readonly harmed: number } =>
  waldFloor(cell.scenario.base, getCanaryErrorRate(cell));

/** The harm limit is this multiple of Wald's lower bound, plus the harm of one poll. */
const MAX_WALD_BOUND_MULTIPLE = 2.2;

/** Returns the failed requests of one poll interval at the first weight. No decider can react sooner. */
export const tickHarm = ({ cell }: Result): number =>
  cell.scenario.rate * weightOf(0) * TICK * getCanaryErrorRate(cell);

export const harmLimit = (result: Result): number =>
  MAX_WALD_BOUND_MULTIPLE * floorOf(result).harmed + tickHarm(result);

/**
 * Returns the requests that the whole plan sends to the canary, as a multiple of the requests that Wald's bound needs.
 */
export const offered = (result: Result): number => (OFFERED * result.cell.scenario.rate) / floorOf(result).requests;

/**
 * A fault is expected to be detected only if the canary gets at least this multiple of the requests in Wald's bound.
 */
const MIN_CANARY_TRAFFIC_MULTIPLE = 9.5;

export const isEnough = (result: Result): boolean => offered(result) >= MIN_CANARY_TRAFFIC_MULTIPLE;

export const isGood = ({ cell }: Result): boolean => cell.fault.name === GOOD.name;

export const placeOf = ({ cell: { scenario, fault, noise } }: Result): string => {
  const label = fault.name === GOOD.name ? noise : fault.name;
  return `${label}, ${scenario.rate}/s, ${percent(scenario.base)}`;
};

export const percent = (ratio: number, digits = 3): string => `${Number((ratio * 100).toPrecision(digits))} %`;
