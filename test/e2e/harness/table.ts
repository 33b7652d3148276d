import type { Measurement, SuiteResult } from './claims.ts';
import { computeSampleMedian } from './statistics.ts';

type MeasurementOfKind<Kind extends Measurement['kind']> = Extract<Measurement, { readonly kind: Kind }>;

const HEADER = ['suite', 'assertions', 'seconds', 'requests', 'lost', 'share error', 'medians'] as const;

const formatMedianLatencies = (figures: readonly MeasurementOfKind<'latency'>[]): string => {
  const names = [...new Set(figures.map(({ description }) => description))];
  return names
    .map((name) => {
      const values = figures.filter(({ description }) => description === name).map(({ ms }) => ms);
      return `${name} ${Math.round(computeSampleMedian(values))} ms (${values.length})`;
    })
    .join(', ');
};

const buildSuiteRow = ({ suite, passed, failed, seconds, figures }: SuiteResult): readonly string[] => {
  const requests = figures.filter((figure): figure is MeasurementOfKind<'requests'> => figure.kind === 'requests');
  const shares = figures.filter((figure): figure is MeasurementOfKind<'share-error'> => figure.kind === 'share-error');
  const latencies = figures.filter((figure): figure is MeasurementOfKind<'latency'> => figure.kind === 'latency');
  return [
    suite,
    failed === 0 ? `${passed}` : `${passed}, ${failed} FAILED`,
    seconds.toFixed(0),
    requests.length === 0 ? '' : `${requests.reduce((sum, { sent }) => sum + sent, 0)}`,
    requests.length === 0 ? '' : `${requests.reduce((sum, { lost }) => sum + lost, 0)}`,
    shares.length === 0 ? '' : `≤ ${(Math.max(...shares.map(({ value }) => value)) * 100).toFixed(1)} points`,
    formatMedianLatencies(latencies),
  ];
};

/** Formats a header and rows as a Markdown table, with padded columns so that it is also readable as plain text. */
export const formatAlignedTable = (rows: readonly (readonly string[])[]): string => {
  const [first = []] = rows;
  const widths = first.map((_, column) => Math.max(...rows.map((row) => (row[column] ?? '').length)));
  const formatRow = (row: readonly string[]): string =>
    `| ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |`;
  const [head = '', ...body] = rows.map(formatRow);
  return [head, `| ${widths.map((width) => '-'.repeat(width)).join(' | ')} |`, ...body].join('\n');
};

/** Formats the final summary table, with one row for each suite. */
export const formatSuiteSummaryTable = (results: readonly SuiteResult[]): string =>
  formatAlignedTable([HEADER, ...results.map(buildSuiteRow)]);
