import { HALF, INDEPENDENT, NOISES, RATES } from './cells.ts';
import {
  atOnce,
  type Estimate,
  floorOf,
  harmed,
  harmLimit,
  held,
  isEnough,
  isGood,
  missed,
  percent,
  placeOf,
  type Result,
  rolledBack,
  tickHarm,
} from './results.ts';

/** One row of the benchmark's goal table. */
export interface Goal {
  readonly goal: string;
  readonly limit: string;
  /** The worst value measured among the goal's cells. */
  readonly measured: string;
  readonly where: string;
  readonly cells: number;
  /**
   * `impossible` means that the limit is below Wald's lower bound plus one poll's harm. `open` means that there were
   * too few runs to decide.
   */
  readonly verdict: 'met' | 'missed' | 'open' | 'impossible';
}

/** The value measured in one cell, with the limit that it must not exceed. */
interface CellMeasurement extends Estimate {
  readonly result: Result;
  readonly limit: number;
  readonly text: string;
  readonly isImpossible?: boolean;
}

/** In the short form, a value up to this many standard errors above its limit may be chance. */
const MAX_STANDARD_ERRORS_BY_CHANCE = 3;

const evaluateGoal = (
  goal: string,
  limit: string,
  measurements: readonly CellMeasurement[],
  isShort: boolean,
): Goal => {
  const excess = ({ value, limit: cellLimit }: CellMeasurement): number => value / cellLimit;
  const [worst] = measurements.toSorted((a, b) => excess(b) - excess(a));
  if (worst === undefined) throw new Error(`no cell for ${goal}`);
  const overLimit = measurements.filter(({ value, limit: cellLimit }) => value > cellLimit);
  const significant = isShort
    ? overLimit.filter(
        ({ value, error, limit: cellLimit }) => value - MAX_STANDARD_ERRORS_BY_CHANCE * error > cellLimit,
      )
    : overLimit;
  const failingVerdict = overLimit.every(({ isImpossible }) => isImpossible)
    ? 'impossible'
    : significant.length > 0
      ? 'missed'
      : 'open';
  const verdict = overLimit.length === 0 ? 'met' : failingVerdict;
  const othersText = overLimit.length > 1 ? ` (and ${overLimit.length - 1} more)` : '';
  return {
    goal,
    limit,
    measured: worst.text,
    where: `${placeOf(worst.result)}${othersText}`,
    cells: measurements.length,
    verdict,
  };
};

type GoalRow = readonly [goal: string, limit: string, trials: readonly CellMeasurement[]];

export const goalsOf = (results: readonly Result[], isShort: boolean): readonly Goal[] => {
  const rows = [
    ...buildFalsePositiveGoals(results),
    ...buildHarmGoals(results),
    buildFirstPollRollbackGoal(results),
    buildMissRateGoal(results),
    ...buildHoldRateGoals(results),
    ...buildFlaggerComparisonGoals(results),
  ];
  return rows
    .filter(([, , measurements]) => measurements.length > 0)
    .map(([goal, limit, measurements]) => evaluateGoal(goal, limit, measurements, isShort));
};

const NOISES_WITH_GOALS = NOISES.filter(({ isAsked }) => isAsked).map(({ name }) => name);

const selectGoodResults = (results: readonly Result[], noise: string): readonly Result[] =>
  results.filter((result) => isGood(result) && result.cell.noise === noise);

const selectBadResults = (results: readonly Result[], fault: string): readonly Result[] =>
  results.filter(({ cell }) => cell.noise === INDEPENDENT && cell.fault.name === fault);

const MAX_FALSE_POSITIVE_RATE = 0.01;

const buildFalsePositiveGoals = (results: readonly Result[]): readonly GoalRow[] =>
  NOISES_WITH_GOALS.map((noise): GoalRow => {
    const measurements = selectGoodResults(results, noise).map((result): CellMeasurement => {
      const estimate = rolledBack(result, 'ours');
      return { ...estimate, result, limit: MAX_FALSE_POSITIVE_RATE, text: percent(estimate.value) };
    });
    return [`G1 good releases rolled back: ${noise}`, '≤ 1 %', measurements];
  });

const MULTIPLIER_FAULTS = ['2x', '3x', '5x', '10x'] as const;

const HARM_LIMIT_TEXT = "≤ 2.2 × Wald's floor + one tick";

const buildHarmGoals = (results: readonly Result[]): readonly GoalRow[] => {
  const measureHarm = (result: Result): CellMeasurement => {
    const estimate = harmed(result, 'ours');
    const limit = harmLimit(result);
    return { ...estimate, result, limit, text: `${estimate.value.toFixed(1)} of ${limit.toFixed(1)}` };
  };
  const lowTrafficResults = MULTIPLIER_FAULTS.flatMap((fault) => selectBadResults(results, fault)).filter(
    (result) => !isEnough(result),
  );
  return [
    ...MULTIPLIER_FAULTS.map(
      (fault): GoalRow => [
        `G2 users harmed: ${fault}`,
        HARM_LIMIT_TEXT,
        selectBadResults(results, fault).filter(isEnough).map(measureHarm),
      ],
    ),
    [
      'G2 users harmed: where the plan brings fewer than 9.5 N* requests',
      HARM_LIMIT_TEXT,
      lowTrafficResults.map(measureHarm),
    ],
  ];
};

const MIN_FIRST_POLL_ROLLBACK_RATE = 0.99;

const buildFirstPollRollbackGoal = (results: readonly Result[]): GoalRow => {
  const measurements = selectBadResults(results, HALF.name)
    .filter(({ cell }) => cell.scenario.rate >= 100)
    .map((result): CellMeasurement => {
      const { value, error } = atOnce(result);
      return { value: 1 - value, error, result, limit: 1 - MIN_FIRST_POLL_ROLLBACK_RATE, text: percent(value) };
    });
  return ['G3 50 % failing: rolled back at the first look, from 100/s on', '≥ 99 %', measurements];
};

const MAX_MISS_RATE = 0.05;

const buildMissRateGoal = (results: readonly Result[]): GoalRow => {
  const measurements = [...MULTIPLIER_FAULTS, HALF.name]
    .flatMap((fault) => selectBadResults(results, fault))
    .filter(isEnough)
    .map((result): CellMeasurement => {
      const estimate = missed(result, 'ours');
      return { ...estimate, result, limit: MAX_MISS_RATE, text: percent(estimate.value) };
    });
  return ['G4 bad releases missed, where the plan brings 9.5 N* requests', '≤ 5 %', measurements];
};

const MAX_HOLD_RATE = 0.03;

const buildHoldRateGoals = (results: readonly Result[]): readonly GoalRow[] =>
  NOISES_WITH_GOALS.map((noise): GoalRow => {
    const measurements = selectGoodResults(results, noise).map((result): CellMeasurement => {
      const estimate = held(result);
      return { ...estimate, result, limit: MAX_HOLD_RATE, text: percent(estimate.value) };
    });
    return [`G5 good releases ever held: ${noise}`, '≤ 3 %', measurements];
  });

/**
 * Builds goal G6, which compares the action's harm with that of Flagger at threshold 1. A cell fails if Flagger rolls
 * back fewer good releases.
 */
const buildFlaggerComparisonGoals = (results: readonly Result[]): readonly GoalRow[] => {
  const buildRow = (fault: string, rate: number, times: number): GoalRow => {
    const measurements = selectBadResults(results, fault)
      .filter(({ cell: { scenario } }) => scenario.rate === rate && scenario.base === COMPARISON_BASE_ERROR_RATE)
      .map((result): CellMeasurement => compareHarmWithFlagger(results, result, times));
    return [`G6 fewer harmed than by Flagger 1: ${fault}`, `≥ ${times}x`, measurements];
  };
  return RATES.flatMap((rate) => [buildRow('5x', rate, 3), buildRow(HALF.name, rate, 20)]);
};

const COMPARISON_BASE_ERROR_RATE = 0.01;

const compareHarmWithFlagger = (results: readonly Result[], result: Result, times: number): CellMeasurement => {
  const [actionHarm, flaggerHarm] = [harmed(result, 'ours'), harmed(result, 'Flagger 1')];
  const { rate, base } = result.cell.scenario;
  const good = selectGoodResults(results, INDEPENDENT).find(
    ({ cell: { scenario } }) => scenario.rate === rate && scenario.base === base,
  );
  if (good === undefined) throw new Error('no good release to compare with');
  const [actionFalseRate, flaggerFalseRate] = [rolledBack(good, 'ours').value, rolledBack(good, 'Flagger 1').value];
  const value = actionHarm.value / flaggerHarm.value;
  const error = value * Math.hypot(actionHarm.error / actionHarm.value, flaggerHarm.error / flaggerHarm.value);
  const harmText = `${(1 / value).toFixed(1)}x (${actionHarm.value.toFixed(1)}, ${flaggerHarm.value.toFixed(1)})`;
  return {
    value: actionFalseRate <= flaggerFalseRate ? value : 1,
    error,
    result,
    limit: 1 / times,
    text: `${harmText}; false ${percent(actionFalseRate, 2)}, ${percent(flaggerFalseRate, 2)}`,
    isImpossible: flaggerHarm.value / times < floorOf(result).harmed + tickHarm(result),
  };
};
