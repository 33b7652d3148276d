// Renders the live view of one rollout.

import { hasOpenFinding } from '../../base/model/open-finding.ts';
import type { RolloutEntry } from '../../base/model/outcome.ts';
import { findQueryGate } from '../../base/model/planned-metric.ts';
import type { Rollout, StepMetric, StepRecord } from '../../base/model/rollout.ts';
import { formatRate, formatWeight } from '../../base/util/format.ts';
import { ALL_TRAFFIC, type Ms, type VersionRole } from '../../base/util/units.ts';
import { hasStepEndedUnanalysed } from '../../core/rollout/status.ts';
import {
  buildLatencyRows,
  buildLoadRows,
  buildMetricColumn,
  type ComparisonRow,
  formatTitleWithLimits,
  NO_FIGURE,
} from '../../report/comparison.ts';
import { toSafeSingleLine } from '../../report/escape.ts';
import { buildReportHeadline } from '../../report/headline.ts';
import { toPlainText } from '../../report/inline.ts';
import { buildControlCommandHeadline, isRolloutOrphaned } from '../../report/overview.ts';
import { markdownToPlainText } from '../../report/plain-text.ts';
import { renderRolloutNameAndVersionsLine } from '../../report/sections.ts';
import {
  findMetric,
  findStepMetric,
  formatStepSuffix,
  getLatestStepRecord,
  getNewVersionShare,
  listMetricNames,
} from '../../report/subject.ts';
import { formatStepDuration } from '../../report/table.ts';
import type { Colorize, TerminalStyle } from './terminal.ts';

const TRAFFIC_BAR_WIDTH = 30;
const MAX_NAME_LENGTH = 40;
const VERSIONS = ['canary', 'stable'] as const;

const formatTrafficBar = (rollout: Rollout, paint: Colorize): string => {
  const share = getNewVersionShare(rollout);
  if (share === null) return 'Traffic  not confirmed yet';
  const filledCells = Math.ceil((share / ALL_TRAFFIC) * TRAFFIC_BAR_WIDTH);
  const bar = paint('yellow', '█'.repeat(filledCells)) + paint('dim', '░'.repeat(TRAFFIC_BAR_WIDTH - filledCells));
  return `Traffic  ${bar}  ${formatWeight(share)} on the new version`;
};

const STEP_ICONS: Readonly<Record<StepRecord['verdict'], readonly [TerminalStyle, string]>> = {
  running: ['yellow', '●'],
  passed: ['green', '✓'],
  failed: ['red', '✗'],
  aborted: ['red', '■'],
  skipped: ['dim', '»'],
};

const NOT_ANALYSED_ICON: readonly [TerminalStyle, string] = ['dim', '–'];

const formatStepsLine = (rollout: Rollout, now: Ms, paint: Colorize): string => {
  const { plan } = rollout;
  const { steps } = rollout.record;
  const cells = Array.from({ length: Math.max(plan.steps.length, steps.length) }, (_, index) => {
    const [plannedStep, record] = [plan.steps[index], steps[index]];
    const weight = `${formatWeight(record?.weight ?? plannedStep?.weight ?? 0)}${formatStepSuffix(plannedStep ?? {})}`;
    if (record === undefined) return paint('dim', `○ ${weight}`);
    const [style, icon] = hasStepEndedUnanalysed(rollout, record) ? NOT_ANALYSED_ICON : STEP_ICONS[record.verdict];
    const duration = record.verdict === 'running' ? formatStepDuration(record, now) : null;
    return paint(style, `${icon} ${weight}${duration === null ? '' : ` (${duration})`}`);
  });
  return `Steps    ${cells.join('  ')}`;
};

interface TableRow {
  readonly cells: readonly string[];
  readonly note?: readonly [TerminalStyle, string] | undefined;
}

const VERDICT_LABELS: Readonly<Record<StepMetric['verdict'], readonly [TerminalStyle, string]>> = {
  pass: ['green', 'healthy'],
  pending: ['dim', 'measuring'],
  held: ['yellow', 'inconclusive'],
  failed: ['red', 'failed'],
  ignored: ['dim', 'not analysed'],
};

const toAllStepsCells = ({ title, canary, stable }: ComparisonRow): readonly string[] => [
  `${toSafeSingleLine(title, MAX_NAME_LENGTH)}, all steps`,
  canary ?? NO_FIGURE,
  stable ?? NO_FIGURE,
];

/** A step begins with too few requests for a p99, so a preset's latency covers all steps. Other metrics show the latest step. */
const buildMetricRows = (rollout: Rollout, name: string): readonly TableRow[] => {
  const metric = findStepMetric(getLatestStepRecord(rollout), name);
  let note = metric === null ? undefined : VERDICT_LABELS[metric.verdict];
  if (metric?.verdict === 'pass' && hasOpenFinding(rollout)) note = ['yellow', 'passing so far'];
  const { spec, state } = findMetric(rollout, name);
  const latencyRows = spec?.kind === 'latency' && state !== undefined ? buildLatencyRows(rollout, spec, state) : [];
  if (latencyRows.length > 0)
    return latencyRows.map((row, index) => ({ cells: toAllStepsCells(row), note: index === 0 ? note : undefined }));
  const column = buildMetricColumn(rollout, name);
  const title = toSafeSingleLine(formatTitleWithLimits(column), MAX_NAME_LENGTH);
  const formatCell = (version: VersionRole): string => {
    if (metric?.[version] == null) return NO_FIGURE;
    const { failures, requests, latency } = metric;
    if (failures && requests && !latency && !findQueryGate(spec))
      return formatRate(failures[version], requests[version]);
    return toSafeSingleLine(column.formatStep(metric)[version] ?? NO_FIGURE);
  };
  if (column.scopeLabel === undefined) return [{ cells: [title, ...VERSIONS.map(formatCell)], note }];
  // A value that belongs to neither version stays out of both columns.
  return [
    { cells: [title, NO_FIGURE, NO_FIGURE], note },
    { cells: [`  ${column.scopeLabel}: ${formatCell('stable')}`] },
  ];
};

const buildPodRows = ({ observation, analysis: { pods } }: Rollout): readonly TableRow[] => {
  const podStatuses = VERSIONS.map((version) => observation?.[version] ?? null);
  const failure = podStatuses.map((podStatus) => podStatus?.startFailure).find((reason) => reason !== undefined);
  const readyRow: TableRow = {
    cells: [
      'Pods ready',
      ...podStatuses.map((podStatus) => (podStatus === null ? NO_FIGURE : `${podStatus.ready}/${podStatus.replicas}`)),
    ],
    note: failure === undefined ? undefined : ['red', toSafeSingleLine(failure, MAX_NAME_LENGTH)],
  };
  if (pods === undefined) return [readyRow];
  return [readyRow, { cells: ['Restarts', ...VERSIONS.map((version) => `${pods[version].restarts}`)] }];
};

/**
 * The minimum width of the live view's canary and stable columns. It fits `0.089% (8/9,000)`, so that the columns do
 * not shift as the counts grow.
 */
const VALUE_COLUMN_WIDTH = 16;

const formatComparisonTable = (title: string, rows: readonly TableRow[], paint: Colorize): readonly string[] => {
  const allRows: readonly TableRow[] = [{ cells: [title, 'CANARY', 'STABLE'] }, ...rows];
  const getColumnWidth = (column: number): number =>
    Math.max(column === 0 ? 0 : VALUE_COLUMN_WIDTH, ...allRows.map(({ cells }) => cells[column]?.length ?? 0));
  return allRows.map(({ cells, note }, index) => {
    const line = cells.map((cell, column) => cell.padEnd(getColumnWidth(column))).join('  ');
    if (index === 0) return paint('dim', line.trimEnd());
    return note === undefined ? line.trimEnd() : `${line}  ${paint(...note)}`;
  });
};

const formatRolloutViewBody = (rollout: Rollout, now: Ms, paint: Colorize): readonly string[] => [
  paint('dim', markdownToPlainText(renderRolloutNameAndVersionsLine(rollout, now))),
  '',
  formatTrafficBar(rollout, paint),
  formatStepsLine(rollout, now, paint),
  '',
  ...formatComparisonTable(
    getLatestStepRecord(rollout)?.endedAt == null ? 'THIS STEP' : 'LAST STEP',
    [
      ...listMetricNames(rollout).flatMap((name) => buildMetricRows(rollout, name)),
      ...buildLoadRows(rollout).map((row) => ({ cells: toAllStepsCells(row) })),
      ...buildPodRows(rollout),
    ],
    paint,
  ),
];

const formatRolloutTitle = (rollout: Rollout, now: Ms): string =>
  toPlainText(buildReportHeadline({ kind: rollout.record.finishedAt === null ? 'running' : 'finished', rollout }, now));

export const renderRolloutView = (rollout: Rollout, now: Ms, paint: Colorize): string =>
  [paint('bold', formatRolloutTitle(rollout, now)), ...formatRolloutViewBody(rollout, now, paint)].join('\n');

/** If no process is running the rollout, its saved state may be stale, so the title marks it as orphaned. */
export const formatStatusEntryTitle = (entry: RolloutEntry, now: Ms): string => {
  if (entry.rollout !== null && !isRolloutOrphaned(entry) && !entry.isLockStale)
    return formatRolloutTitle(entry.rollout, now);
  const reason = { code: 'listed', text: '', metric: null } as const;
  const line = toPlainText(
    buildControlCommandHeadline({ kind: 'accepted', reason, rollouts: [entry], failed: false }, now),
  );
  if (entry.isLockStale) return `${line}. Its run does not respond`;
  return entry.rollout === null ? line : `${line}. Orphaned: no process is running it. \`sweep\` recovers it`;
};

export const renderStatusEntry = (entry: RolloutEntry, now: Ms, paint: Colorize): string => {
  const lines = [paint('bold', formatStatusEntryTitle(entry, now))];
  if (entry.note !== null) lines.push(toSafeSingleLine(entry.note));
  if (entry.rollout !== null) lines.push(...formatRolloutViewBody(entry.rollout, now, paint));
  return lines.join('\n');
};
