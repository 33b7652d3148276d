import { markdownTable } from 'markdown-table';
import { computeSampleMedian } from '../../e2e/harness/statistics.ts';
import { APP_VERSIONS, type AppVersion } from './app.ts';
import type { Contender, ContenderOutcome } from './contender.ts';
import type { UserReport } from './users.ts';

/** One release, by the keys of its contender and its version. */
export interface ReleaseResult extends ContenderOutcome, UserReport {
  readonly contender: string;
  readonly version: AppVersion['key'];
  readonly turn: number;
  readonly seconds: number;
}

const formatCount = (count: number): string => Math.round(count).toLocaleString('en-US');

const formatMedianAndRange = (values: readonly number[]): string =>
  `${formatCount(computeSampleMedian(values))} (${formatCount(Math.min(...values))}–${formatCount(Math.max(...values))})`;

const formatWrongVerdicts = (results: readonly ReleaseResult[], right: ReleaseResult['verdict']): readonly string[] =>
  [...Map.groupBy(results, ({ verdict }) => verdict)]
    .filter(([verdict]) => verdict !== right)
    .map(([verdict, { length }]) => `**${length} of ${results.length} ${verdict.replace('-', ' ')}**`);

/** A bad version that is promoted goes on harming requests, so only rollbacks have a figure. */
const formatCell = ({ key }: AppVersion, results: readonly ReleaseResult[]): string => {
  const right = key === 'equal' ? 'promoted' : 'rolled-back';
  const values = results
    .filter(({ verdict }) => verdict === right)
    .map(({ seconds, harmed }) => (key === 'equal' ? seconds : harmed));
  const figure = key === 'equal' ? `${formatCount(computeSampleMedian(values))}s` : formatMedianAndRange(values);
  return [...(values.length === 0 ? [] : [figure]), ...formatWrongVerdicts(results, right)].join(', ');
};

/** Formats the table of docs/reference/benchmarks.md, and the figures that show whether the machine kept up. */
export const formatResults = (contenders: readonly Contender[], results: readonly ReleaseResult[]): string => {
  const rows = contenders.map(({ key, name }) => [
    name,
    ...APP_VERSIONS.map((version) =>
      formatCell(
        version,
        results.filter((result) => result.contender === key && result.version === version.key),
      ),
    ),
  ]);
  const listValues = (field: keyof UserReport): readonly number[] => results.map((result) => result[field]);
  return [
    markdownTable([['Tool', ...APP_VERSIONS.map(({ title }) => title)], ...rows], { alignDelimiters: false }),
    '',
    `Median and range of ${results.length} releases:`,
    `  requests sent per second: ${formatMedianAndRange(listValues('sentPerSecond'))}`,
    `  stable's p99, in ms:      ${formatMedianAndRange(listValues('stableP99Ms'))}`,
    `  requests lost by routing: ${formatMedianAndRange(listValues('lost'))}`,
  ].join('\n');
};
