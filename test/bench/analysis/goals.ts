import { HALF_FAILING_FAULT, INDEPENDENT_NOISE, NOISE_MODELS, SIMULATED_REQUEST_RATES } from './cells.ts';
import {
  type CellResult,
  computeCellWaldBound,
  computeFirstPollHarm,
  computeHarmLimit,
  describeSimulationCell,
  estimateFirstPollRollbackRate,
  estimateHoldRate,
  estimateMeanHarm,
  estimateMissRate,
  estimateRollbackRate,
  formatBenchPercent,
  hasEnoughCanaryTraffic,
  isGoodReleaseResult,
  type MeasuredEstimate,
} from './results.ts';

/** One row of the benchmark's goal table. */
export interface BenchmarkGoal {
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
interface CellMeasurement extends MeasuredEstimate {
  readonly result: CellResult;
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
): BenchmarkGoal => {
  const excess = ({ value, limit: cellLimit }: CellMeasurement): number => value / cellLimit;
  const [worst] = measurements.toSorted((a, b) => excess(b) - excess(a));
  if (worst === undefined) throw new Error(`no cell for ${goal}`);
  const overLimit = measurements.filter(({ value, limit: cellLimit }) => value > cellLimit);
  const significant = isShort
    ? overLimit.filter(
        ({ value, error, limit: cellLimit }) => value - MAX_STANDARD_ERRORS_BY_CHANCE * error > cellLimit,
      )
    : overLimit;
  const decideVerdict = () => {
    if (overLimit.length === 0) return 'met';
    if (overLimit.every(({ isImpossible }) => isImpossible)) return 'impossible';
    return significant.length > 0 ? 'missed' : 'open';
  };
  const verdict = decideVerdict();
  const othersText = overLimit.length > 1 ? ` (and ${overLimit.length - 1} more)` : '';
  return {
    goal,
    limit,
    measured: worst.text,
    where: `${describeSimulationCell(worst.result)}${othersText}`,
    cells: measurements.length,
    verdict,
  };
};

type GoalRow = readonly [goal: string, limit: string, trials: readonly CellMeasurement[]];

export const evaluateBenchmarkGoals = (results: readonly CellResult[], isShort: boolean): readonly BenchmarkGoal[] => {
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

const NOISES_WITH_GOALS = NOISE_MODELS.filter(({ hasGoal }) => hasGoal).map(({ name }) => name);

const selectGoodResults = (results: readonly CellResult[], noise: string): readonly CellResult[] =>
  results.filter((result) => isGoodReleaseResult(result) && result.cell.noise === noise);

const selectBadResults = (results: readonly CellResult[], fault: string): readonly CellResult[] =>
  results.filter(({ cell }) => cell.noise === INDEPENDENT_NOISE && cell.fault.name === fault);

const MAX_FALSE_POSITIVE_RATE = 0.01;

const buildFalsePositiveGoals = (results: readonly CellResult[]): readonly GoalRow[] =>
  NOISES_WITH_GOALS.map((noise): GoalRow => {
    const measurements = selectGoodResults(results, noise).map((result): CellMeasurement => {
      const estimate = estimateRollbackRate(result, 'ours');
      return { ...estimate, result, limit: MAX_FALSE_POSITIVE_RATE, text: formatBenchPercent(estimate.value) };
    });
    return [`G1 good releases rolled back: ${noise}`, '≤ 1 %', measurements];
  });

const MULTIPLIER_FAULTS = ['2x', '3x', '5x', '10x'] as const;

const HARM_LIMIT_TEXT = "≤ 2.2 × Wald's floor + one poll";

const buildHarmGoals = (results: readonly CellResult[]): readonly GoalRow[] => {
  const measureHarm = (result: CellResult): CellMeasurement => {
    const estimate = estimateMeanHarm(result, 'ours');
    const limit = computeHarmLimit(result);
    return { ...estimate, result, limit, text: `${estimate.value.toFixed(1)} of ${limit.toFixed(1)}` };
  };
  const lowTrafficResults = MULTIPLIER_FAULTS.flatMap((fault) => selectBadResults(results, fault)).filter(
    (result) => !hasEnoughCanaryTraffic(result),
  );
  return [
    ...MULTIPLIER_FAULTS.map(
      (fault): GoalRow => [
        `G2 users harmed: ${fault}`,
        HARM_LIMIT_TEXT,
        selectBadResults(results, fault).filter(hasEnoughCanaryTraffic).map(measureHarm),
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

const buildFirstPollRollbackGoal = (results: readonly CellResult[]): GoalRow => {
  const measurements = selectBadResults(results, HALF_FAILING_FAULT.name)
    .filter(({ cell }) => cell.scenario.rate >= 100)
    .map((result): CellMeasurement => {
      const { value, error } = estimateFirstPollRollbackRate(result);
      return {
        value: 1 - value,
        error,
        result,
        limit: 1 - MIN_FIRST_POLL_ROLLBACK_RATE,
        text: formatBenchPercent(value),
      };
    });
  return ['G3 50 % failing: rolled back at the first look, from 100/s on', '≥ 99 %', measurements];
};

const MAX_MISS_RATE = 0.05;

const buildMissRateGoal = (results: readonly CellResult[]): GoalRow => {
  const measurements = [...MULTIPLIER_FAULTS, HALF_FAILING_FAULT.name]
    .flatMap((fault) => selectBadResults(results, fault))
    .filter(hasEnoughCanaryTraffic)
    .map((result): CellMeasurement => {
      const estimate = estimateMissRate(result, 'ours');
      return { ...estimate, result, limit: MAX_MISS_RATE, text: formatBenchPercent(estimate.value) };
    });
  return ['G4 bad releases missed, where the plan brings 9.5 N* requests', '≤ 5 %', measurements];
};

const MAX_HOLD_RATE = 0.03;

const buildHoldRateGoals = (results: readonly CellResult[]): readonly GoalRow[] =>
  NOISES_WITH_GOALS.map((noise): GoalRow => {
    const measurements = selectGoodResults(results, noise).map((result): CellMeasurement => {
      const estimate = estimateHoldRate(result);
      return { ...estimate, result, limit: MAX_HOLD_RATE, text: formatBenchPercent(estimate.value) };
    });
    return [`G5 good releases ever held: ${noise}`, '≤ 3 %', measurements];
  });

/**
 * Builds goal G6, which compares the action's harm with that of Flagger at threshold 1. A cell fails if Flagger rolls
 * back fewer good releases.
 */
const buildFlaggerComparisonGoals = (results: readonly CellResult[]): readonly GoalRow[] => {
  const buildRow = (fault: string, rate: number, times: number): GoalRow => {
    const measurements = selectBadResults(results, fault)
      .filter(({ cell: { scenario } }) => scenario.rate === rate && scenario.base === COMPARISON_BASE_ERROR_RATE)
      .map((result): CellMeasurement => compareHarmWithFlagger(results, result, times));
    return [`G6 fewer harmed than by Flagger 1: ${fault}`, `≥ ${times}x`, measurements];
  };
  return SIMULATED_REQUEST_RATES.flatMap((rate) => [
    buildRow('5x', rate, 3),
    buildRow(HALF_FAILING_FAULT.name, rate, 20),
  ]);
};

const COMPARISON_BASE_ERROR_RATE = 0.01;

const compareHarmWithFlagger = (results: readonly CellResult[], result: CellResult, times: number): CellMeasurement => {
  const [actionHarm, flaggerHarm] = [estimateMeanHarm(result, 'ours'), estimateMeanHarm(result, 'Flagger 1')];
  const { rate, base } = result.cell.scenario;
  const good = selectGoodResults(results, INDEPENDENT_NOISE).find(
    ({ cell: { scenario } }) => scenario.rate === rate && scenario.base === base,
  );
  if (good === undefined) throw new Error('no good release to compare with');
  const [actionFalseRate, flaggerFalseRate] = [
    estimateRollbackRate(good, 'ours').value,
    estimateRollbackRate(good, 'Flagger 1').value,
  ];
  const value = actionHarm.value / flaggerHarm.value;
  const error = value * Math.hypot(actionHarm.error / actionHarm.value, flaggerHarm.error / flaggerHarm.value);
  const harmText = `${(1 / value).toFixed(1)}x (${actionHarm.value.toFixed(1)}, ${flaggerHarm.value.toFixed(1)})`;
  return {
    value: actionFalseRate <= flaggerFalseRate ? value : 1,
    error,
    result,
    limit: 1 / times,
    text: `${harmText}; false ${formatBenchPercent(actionFalseRate, 2)}, ${formatBenchPercent(flaggerFalseRate, 2)}`,
    isImpossible: flaggerHarm.value / times < computeCellWaldBound(result).harmed + computeFirstPollHarm(result),
  };
};
