import { markdownTable } from 'markdown-table';
import {
  BASE_ERROR_RATES,
  DECIDER_NAMES,
  HALF_FAILING_FAULT,
  INDEPENDENT_NOISE,
  NOISE_MODELS,
  SIMULATED_FAULTS,
  SIMULATED_REQUEST_RATES,
} from './cells.ts';
import type { BenchmarkGoal } from './goals.ts';
import {
  type CellResult,
  computeCanaryTrafficMultiple,
  computeCellWaldBound,
  computeHarmLimit,
  computeMeanCalibration,
  computeMeanPromotionSeconds,
  computeMeanRollbackSeconds,
  estimateHoldRate,
  estimateMeanHarm,
  estimateMissRate,
  estimateRollbackRate,
  formatBenchPercent,
  hasDeciderResult,
  isGoodReleaseResult,
} from './results.ts';

const formatTitledTable = (title: string, rows: readonly (readonly string[])[]): string =>
  rows.slice(1).every((row) => row.slice(1).join('') === '')
    ? ''
    : `### ${title}\n\n${markdownTable(rows.map((row) => [...row]))}\n`;

export const formatGoalTable = (goals: readonly BenchmarkGoal[]): string =>
  formatTitledTable('Goals', [
    ['goal', 'limit', 'worst cell', 'where', 'cells', ''],
    ...goals.map(({ goal, limit, measured, where, cells, verdict }) => [
      goal,
      limit,
      measured,
      where,
      String(cells),
      verdict,
    ]),
  ]);

const TRAFFIC_LEVELS = SIMULATED_REQUEST_RATES.flatMap((rate) => BASE_ERROR_RATES.map((base) => ({ rate, base })));
const TRAFFIC_LEVEL_NAMES = TRAFFIC_LEVELS.map(({ rate, base }) => `${rate}/s, ${formatBenchPercent(base)}`);

type ResultFormatter = (result: CellResult) => string;

/** Builds one table row for each name, with one column for each request rate and base error rate. */
const buildGridRows = <Name extends string>(
  results: readonly CellResult[],
  names: readonly Name[],
  belongsToRow: (result: CellResult, name: Name) => boolean,
  formatResult: (result: CellResult, name: Name) => string,
): readonly (readonly string[])[] =>
  names.map((name) => [
    name,
    ...TRAFFIC_LEVELS.map(({ rate, base }) => {
      const match = results.find(
        (result) =>
          belongsToRow(result, name) && result.cell.scenario.rate === rate && result.cell.scenario.base === base,
      );
      return match === undefined ? '' : formatResult(match, name);
    }),
  ]);

const formatTableByNoise = (title: string, results: readonly CellResult[], formatResult: ResultFormatter): string =>
  formatTitledTable(title, [
    ['', ...TRAFFIC_LEVEL_NAMES],
    ...buildGridRows(
      results,
      NOISE_MODELS.map(({ name }) => name).filter((name) => results.some(({ cell }) => cell.noise === name)),
      ({ cell }, name) => cell.noise === name,
      formatResult,
    ),
  ]);

const formatShare = (value: number): string => formatBenchPercent(value, 2);

export const formatGoodReleaseTables = (results: readonly CellResult[]): string => {
  const good = results.filter(isGoodReleaseResult);
  const formatTableByDecider = (noise: string): string =>
    formatTitledTable(`Good releases rolled back, by decider: ${noise}`, [
      ['', ...TRAFFIC_LEVEL_NAMES],
      ...buildGridRows(
        good.filter(({ cell }) => cell.noise === noise),
        DECIDER_NAMES,
        (result, name) => hasDeciderResult(result, name),
        (result, name) => formatShare(estimateRollbackRate(result, name).value),
      ),
    ]);
  return [
    formatTableByNoise('Good releases: rolled back / ever held / seconds to promotion', good, (result) =>
      [
        formatShare(estimateRollbackRate(result, 'ours').value),
        formatShare(estimateHoldRate(result).value),
        computeMeanPromotionSeconds(result).toFixed(0),
      ].join(' / '),
    ),
    formatTableByNoise(
      'phi and tolerance, estimated from history or by the end of the release (means)',
      good,
      (result) => {
        const { phi, tolerance } = computeMeanCalibration(result);
        return `${phi.toFixed(1)} / ${tolerance.toFixed(2)}`;
      },
    ),
    formatTableByDecider(INDEPENDENT_NOISE),
    formatTableByDecider('incident of 8x'),
  ].join('\n');
};

export const formatBadReleaseTables = (results: readonly CellResult[]): string => {
  const bad = results.filter((result) => !isGoodReleaseResult(result));
  const independentResults = bad.filter(({ cell }) => cell.noise === INDEPENDENT_NOISE);
  const fiveTimesResults = bad.filter(({ cell }) => cell.fault.name === '5x');
  return [
    formatTitledTable('Bad releases: failed requests of users, by decider (missed)', [
      ['', 'N* offered', "Wald's floor", 'G2 limit', ...DECIDER_NAMES, 'our seconds', 'ever held'],
      ...TRAFFIC_LEVELS.flatMap(({ rate, base }) =>
        SIMULATED_FAULTS.flatMap(({ name }) =>
          independentResults
            .filter(
              ({ cell: { scenario, fault } }) =>
                scenario.rate === rate && scenario.base === base && fault.name === name,
            )
            .map(buildBadReleaseRow),
        ),
      ),
    ]),
    formatTableByNoise('5x: failed requests of users / missed, by noise', fiveTimesResults, (result) => {
      const { value } = estimateMeanHarm(result, 'ours');
      return `${value.toFixed(1)} / ${formatShare(estimateMissRate(result, 'ours').value)}`;
    }),
    formatTableByNoise(
      '50 %: failed requests of users, by noise',
      bad.filter(({ cell }) => cell.fault.name === HALF_FAILING_FAULT.name),
      (result) => formatMeanCount(estimateMeanHarm(result, 'ours').value),
    ),
  ].join('\n');
};

const buildBadReleaseRow = (result: CellResult): readonly string[] => {
  const { scenario, fault } = result.cell;
  const floor = computeCellWaldBound(result).harmed;
  const deciderColumns = DECIDER_NAMES.map((decider) => {
    const { value } = estimateMeanHarm(result, decider);
    const multipleText = decider === 'ours' ? `, ${(value / floor).toFixed(1)}x` : '';
    const missRate = estimateMissRate(result, decider).value;
    return `${formatMeanCount(value)}${multipleText}${missRate === 0 ? '' : ` (${formatShare(missRate)})`}`;
  });
  const seconds = computeMeanRollbackSeconds(result, 'ours');
  return [
    `${scenario.rate}/s, ${formatBenchPercent(scenario.base)}, ${fault.name}`,
    `${formatMeanCount(computeCanaryTrafficMultiple(result))}x`,
    floor.toFixed(1),
    computeHarmLimit(result).toFixed(1),
    ...deciderColumns,
    seconds === null ? '' : seconds.toFixed(0),
    formatShare(estimateHoldRate(result).value),
  ];
};

const formatMeanCount = (value: number): string => (value < 100 ? value.toFixed(1) : value.toFixed(0));
