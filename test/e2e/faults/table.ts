import { FAULT_PHASES, type FaultPhase } from './moments.ts';
import type { TrialResult } from './trial.ts';

/** A row of the fault table: the outcomes of one fault in each rollout phase. */
export interface FaultTableRow {
  readonly name: string;
  readonly cells: ReadonlyMap<FaultPhase, string>;
}

const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(0)} s`;

/**
 * Formats a trial's outcome, lost requests and duration. If the release was not promoted, it adds the time until the
 * canary's weight was 0.
 */
export const formatFaultTableCell = ({ ended, recoveryRun, lost, safeAfterMs }: TrialResult): string => {
  const outcome = ended.status === 'promoted' ? 'promoted' : `${ended.status || 'killed'} (${ended.reasonCode})`;
  const next = recoveryRun === null ? '' : `, next run ${recoveryRun.status}`;
  const safe = safeAfterMs === null ? '' : `, weight 0 after ${formatSeconds(safeAfterMs)}`;
  return `${outcome}${next}, ${lost} lost, ${formatSeconds(ended.endedAt - ended.startedAt)}${safe}`;
};

/** Formats the fault table as Markdown, with padded columns so that it is also readable as plain text. */
export const formatFaultTable = (rows: readonly FaultTableRow[]): string => {
  const lines = [
    ['fault', ...FAULT_PHASES],
    ...rows.map(({ name, cells }) => [name, ...FAULT_PHASES.map((moment) => cells.get(moment) ?? '')]),
  ];
  const widths = (lines[0] ?? []).map((_, column) => Math.max(...lines.map((line) => (line[column] ?? '').length)));
  const formatLine = (line: readonly string[]): string =>
    `| ${line.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |`;
  const [head = [], ...body] = lines;
  return [
    formatLine(head),
    `| ${widths.map((width) => '-'.repeat(width)).join(' | ')} |`,
    ...body.map(formatLine),
  ].join('\n');
};
