import { markdownTable } from 'markdown-table';
import { BASES, DECIDERS, FAULTS, HALF, INDEPENDENT, NOISES, RATES } from './cells.ts';
import type { Goal } from './goals.ts';
import {
  calibration,
  floorOf,
  harmed,
  harmLimit,
  held,
  isGood,
  missed,
  offered,
  percent,
  promotion,
  type Result,
  ran,
  reaction,
  rolledBack,
} from './results.ts';

const formatTitledTable = (title: string, rows: readonly (readonly string[])[]): string =>
  rows.slice(1).every((row) => row.slice(1).join('') === '')
    ? ''
    : `### ${title}\n\n${markdownTable(rows.map((row) => [...row]))}\n`;

export const goalTable = (goals: readonly Goal[]): string =>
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

const TRAFFIC_LEVELS = RATES.flatMap((rate) => BASES.map((base) => ({ rate, base })));
const TRAFFIC_LEVEL_NAMES = TRAFFIC_LEVELS.map(({ rate, base }) => `${rate}/s, ${percent(base)}`);

type ResultFormatter = (result: Result) => string;

/** Builds one table row for each name, with one column for each request rate and base error rate. */
const buildGridRows = <Name extends string>(
  results: readonly Result[],
  names: readonly Name[],
  belongsToRow: (result: Result, name: Name) => boolean,
  formatResult: (result: Result, name: Name) => string,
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

const formatTableByNoise = (title: string, results: readonly Result[], formatResult: ResultFormatter): string =>
  formatTitledTable(title, [
    ['', ...TRAFFIC_LEVEL_NAMES],
    ...buildGridRows(
      results,
      NOISES.map(({ name }) => name).filter((name) => results.some(({ cell }) => cell.noise === name)),
      ({ cell }, name) => cell.noise === name,
      formatResult,
    ),
  ]);

const formatShare = (value: number): string => percent(value, 2);

export const goodTables = (results: readonly Result[]): string => {
  const good = results.filter(isGood);
  const formatTableByDecider = (noise: string): string =>
    formatTitledTable(`Good releases rolled back, by decider: ${noise}`, [
      ['', ...TRAFFIC_LEVEL_NAMES],
      ...buildGridRows(
        good.filter(({ cell }) => cell.noise === noise),
        DECIDERS,
        (result, name) => ran(result, name),
        (result, name) => formatShare(rolledBack(result, name).value),
      ),
    ]);
  return [
    formatTableByNoise('Good releases: rolled back / ever held / seconds to promotion', good, (result) =>
      [
        formatShare(rolledBack(result, 'ours').value),
        formatShare(held(result).value),
        promotion(result).toFixed(0),
      ].join(' / '),
    ),
    formatTableByNoise('phi and tolerance found in the past, or learnt by the end (means)', good, (result) => {
      const { phi, tolerance } = calibration(result);
      return `${phi.toFixed(1)} / ${tolerance.toFixed(2)}`;
    }),
    formatTableByDecider(INDEPENDENT),
    formatTableByDecider('incident of 8x'),
  ].join('\n');
};

export const badTables = (results: readonly Result[]): string => {
  const bad = results.filter((result) => !isGood(result));
  const independentResults = bad.filter(({ cell }) => cell.noise === INDEPENDENT);
  const fiveTimesResults = bad.filter(({ cell }) => cell.fault.name === '5x');
  return [
    formatTitledTable('Bad releases: failed requests of users, by decider (missed)', [
      ['', 'N* offered', "Wald's floor", 'G2 limit', ...DECIDERS, 'our seconds', 'ever held'],
      ...TRAFFIC_LEVELS.flatMap(({ rate, base }) =>
        FAULTS.flatMap(({ name }) =>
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
      const { value } = harmed(result, 'ours');
      return `${value.toFixed(1)} / ${formatShare(missed(result, 'ours').value)}`;
    }),
    formatTableByNoise(
      '50 %: failed requests of users, by noise',
      bad.filter(({ cell }) => cell.fault.name === HALF.name),
      (result) => formatMeanCount(harmed(result, 'ours').value),
    ),
  ].join('\n');
};

const buildBadReleaseRow = (result: Result): readonly string[] => {
  const { scenario, fault } = result.cell;
  const floor = floorOf(result).harmed;
  const deciderColumns = DECIDERS.map((decider) => {
    const { value } = harmed(result, decider);
    const multipleText = decider === 'ours' ? `, ${(value / floor).toFixed(1)}x` : '';
    const missRate = missed(result, decider).value;
    return `${formatMeanCount(value)}${multipleText}${missRate === 0 ? '' : ` (${formatShare(missRate)})`}`;
  });
  const seconds = reaction(result, 'ours');
  return [
    `${scenario.rate}/s, ${percent(scenario.base)}, ${fault.name}`,
    `${formatMeanCount(offered(result))}x`,
    floor.toFixed(1),
    harmLimit(result).toFixed(1),
    ...deciderColumns,
    seconds === null ? '' : seconds.toFixed(0),
    formatShare(held(result).value),
  ];
};

const formatMeanCount = (value: number): string => (value < 100 ? value.toFixed(1) : value.toFixed(0));
