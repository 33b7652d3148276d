import { isSecondaryMetric } from '../base/model/main-metrics.ts';
import { hasOpenFinding } from '../base/model/open-finding.ts';
import type { PlannedStep } from '../base/model/plan.ts';
import type { Rollout, StepMetric, StepRecord, Wait } from '../base/model/rollout.ts';
import { getReachedStepWeight, isStepInTrickle } from '../base/model/trickle.ts';
import { isWorker } from '../base/model/worker.ts';
import { formatWeight } from '../base/util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../base/util/units.ts';
import { OTHER_BUCKETS_NOTE } from '../core/analysis/figures.ts';
import { hasStepEndedUnanalysed } from '../core/rollout/status.ts';
import { formatCommandActor } from './audit.ts';
import {
  buildLoadRows,
  buildMetricColumn,
  type ComparisonRow,
  describeComparisonRow,
  formatTitleWithLimits,
  hasReleaseFigure,
  listComparisonRows,
  listFailureRows,
  listLatencyDetailRows,
  type MetricColumn,
  NO_FIGURE,
  type VersionFigures,
} from './comparison.ts';
import { truncateWithEllipsis } from './escape.ts';
import { wereHangsCounted } from './harm.ts';
import { boldText, EMPTY_INLINE_TEXT, type InlineText, inlineText, joinInline, toMarkdown } from './inline.ts';
import { renderMarkdownTable, type TableColumn } from './markdown-table.ts';
import { formatDurationProgress, formatHoldDuration } from './numbers.ts';
import { describeReadSources } from './sources.ts';
import { describeFailedStep, describeFailureCause, doFiguresHideFailure, explainPassedStep } from './step-verdict.ts';
import {
  findMostUrgentWait,
  findStepMetric,
  formatEffectiveWeight,
  formatMetricName,
  formatStepSuffix,
  listMetricNames,
} from './subject.ts';

/**
 * Only this many metrics fit into the step table of a pull request comment. The other metrics appear in the report's
 * details.
 */
const MAX_METRIC_COLUMNS = 4;
const MAX_NAME_LENGTH = 60;
const MAX_OTHER_FIGURES = 20;

/** A step's cells, in the order of the table's columns. */
type StepRow = readonly InlineText[];

/** The metric that ended the rollout always gets a column, and dry-run metrics are the first to lose theirs. */
const selectMetricColumns = (rollout: Rollout): readonly MetricColumn[] => {
  const { plan, reason, record } = rollout;
  const rank = (name: string): number => {
    if (name === reason?.metric) return 0;
    return plan.metrics.some((spec) => spec.name === name && spec.dryRun) ? 2 : 1;
  };
  const hasValues = (name: string): boolean =>
    record.steps
      .map((step) => findStepMetric(step, name))
      .some((metric) => (metric?.canary ?? metric?.stable ?? metric?.latency?.canary) != null);
  const names = listMetricNames(rollout).filter((name) => name === reason?.metric || hasValues(name));
  const selected = names.toSorted((a, b) => rank(a) - rank(b)).slice(0, MAX_METRIC_COLUMNS);
  return names.filter((name) => selected.includes(name)).map((name) => buildMetricColumn(rollout, name));
};

/**
 * Renders a table of the steps that have started and of the whole release, without empty columns. The other steps are
 * named in a line below.
 */
export const renderStepTable = (rollout: Rollout, now: Ms): string => {
  const metrics = selectMetricColumns(rollout);
  const rows = rollout.record.steps.map((record, index) =>
    buildStartedStepCells(rollout, record, rollout.plan.steps[index] ?? null, metrics, now),
  );
  if (hasFailedAtFullLoad(rollout)) rows.push(buildFullLoadCells(rollout, metrics));
  if (rows.length > 0 && metrics.some(hasReleaseFigure)) rows.push(buildWholeReleaseCells(rollout, metrics));
  const headers: readonly Pick<TableColumn<StepRow>, 'title' | 'align'>[] = [
    { title: '', align: 'center' },
    { title: 'Weight', align: 'right' },
    { title: 'Duration', align: 'right' },
    ...metrics.map((metric) => ({ title: formatMetricHeader(metric), align: 'left' as const })),
    { title: 'Verdict', align: 'left' },
  ];
  const columns = headers.map(
    (header, index): TableColumn<StepRow> => ({
      ...header,
      isShown: rows.some((row) => row[index] !== EMPTY_INLINE_TEXT),
      renderCell: (row) => row[index] ?? EMPTY_INLINE_TEXT,
    }),
  );

  const blocks = rows.length === 0 ? [] : [withNonBreakingUnits(renderMarkdownTable(columns, rows))];
  const notes: InlineText[] = [];
  if (rollout.plan.steps.length > rollout.record.steps.length) notes.push(describeRemainingSteps(rollout));
  if (rollout.reason?.cause === 'unanswered' && !wereHangsCounted(rollout) && !isWorker(rollout.plan))
    notes.push(inlineText`The figures leave out requests without a response.`);
  if (rollout.analysis.metrics.some(({ lacksLatencyBound }) => lacksLatencyBound))
    notes.push(inlineText`For latency, ${OTHER_BUCKETS_NOTE}.`);
  for (const row of withoutShownRows(listRowsBelowTable(rollout), metrics))
    blocks.push(toMarkdown(inlineText`${describeComparisonRow(row)} overall.`));
  const sources = describeReadSources(rollout);
  if (sources !== null) notes.push(sources);
  if (notes.length > 0) blocks.push(toMarkdown(joinInline(notes, ' ')));
  return blocks.join('\n\n');
};

const listRowsBelowTable = (rollout: Rollout): readonly ComparisonRow[] => [
  ...listFailureRows(rollout),
  ...buildLoadRows(rollout),
];

const withoutShownRows = (rows: readonly ComparisonRow[], shown: readonly ComparisonRow[]): readonly ComparisonRow[] =>
  rows.filter((row) => !shown.some(({ title }) => title === row.title));

/** Renders the figures of the whole release for which the step table has no room. */
export const renderOtherFigures = (rollout: Rollout): string => {
  const main = listComparisonRows(rollout);
  const rows = [...main, ...withoutShownRows(listLatencyDetailRows(rollout), main)];
  return withoutShownRows(rows, [...selectMetricColumns(rollout), ...listRowsBelowTable(rollout)])
    .slice(0, MAX_OTHER_FIGURES)
    .map((row) => `- ${toMarkdown(describeComparisonRow(row))}`)
    .join('\n');
};

const formatMetricHeader = (column: MetricColumn): string =>
  `${toMarkdown(inlineText`${formatTitleWithLimits(column)}`)}<br><sub>${column.scopeLabel ?? 'canary · stable'}</sub>`;

/** No values are recorded at full load. The report gives them with the reason. */
const buildFullLoadCells = (rollout: Rollout, metrics: readonly MetricColumn[]): StepRow => {
  const hasNoData = rollout.reason?.code === 'metric-no-data';
  const name = formatMetricName(rollout.plan, rollout.reason?.metric ?? '');
  return [
    inlineText`${hasNoData ? '⚪' : '❌'}`,
    boldText(inlineText`${formatWeight(ALL_TRAFFIC)}`),
    EMPTY_INLINE_TEXT,
    ...metrics.map(() => EMPTY_INLINE_TEXT),
    inlineText`${hasNoData ? 'too little data' : (describeFailureCause(rollout) ?? inlineText`failed on ${name}`)} at full load`,
  ];
};

const buildWholeReleaseCells = ({ phase, record }: Rollout, metrics: readonly MetricColumn[]): StepRow => [
  EMPTY_INLINE_TEXT,
  boldText(
    inlineText`${record.finishedAt === null || phase === 'left' || phase === 'progressing' ? 'So far' : 'Overall'}`,
  ),
  EMPTY_INLINE_TEXT,
  ...metrics.map((column) => {
    if (!hasReleaseFigure(column)) return EMPTY_INLINE_TEXT;
    return inlineText`${formatFigures(column, column)}${column.period === undefined ? '' : ` (${column.period})`}`;
  }),
  EMPTY_INLINE_TEXT,
];

/** Full load is not a step, so the table would otherwise show only steps that passed. */
const hasFailedAtFullLoad = ({ promotion, reason, record }: Rollout): boolean =>
  promotion.hadAllTraffic === true &&
  promotion.committedAt === null &&
  reason?.metric != null &&
  record.steps.at(-1)?.verdict !== 'failed';

/** True if a step had too little data to analyse, which is not evidence against the version. */
const isStepUnanalysed = (rollout: Rollout, record: StepRecord): boolean =>
  hasStepEndedUnanalysed(rollout, record) || (record.verdict === 'failed' && rollout.reason?.code === 'metric-no-data');

/**
 * Labels a step that was not analysed. A step at weight 0, such as the `match` step, is not meant to be analysed, so
 * its label does not blame a lack of data.
 */
const describeUnanalysedStep = ({ weight, verdict, metrics }: StepRecord): string =>
  (weight === 0 || metrics.length === 0) && verdict === 'passed' ? 'not analysed' : 'not analysed: too little data';

/** Uses non-breaking spaces, so that a number stays on one line with its unit, its counts and the sign of a limit. */
const withNonBreakingUnits = (markdown: string): string =>
  markdown.replace(/(?<=\d) (?=(?:m?s|[KMG]iB)\b)|(?<=[≤≥]) |(?<=%) (?=\(\d)/g, '\u00a0');

const describeRemainingSteps = ({ plan, record, phase, control: { skipsSteps } }: Rollout): InlineText => {
  const isAhead = !skipsSteps && ['preparing', 'progressing', 'left'].includes(phase);
  const weights = plan.steps
    .slice(record.steps.length)
    .map(
      (step) =>
        inlineText`${formatStepWeightCell(step, null)}${isAhead && step.needsApproval ? ' (needs approval)' : ''}`,
    );
  let label = skipsSteps ? 'Skipped' : 'Not reached';
  if (isAhead) label = 'Next';
  // Flagger or Argo Rollouts may have gone further while no job followed the release.
  else if (!skipsSteps && plan.controller !== undefined) label = 'Not seen';
  return inlineText`${label}: ${joinInline(weights, ', ')}.`;
};

const buildStartedStepCells = (
  rollout: Rollout,
  record: StepRecord,
  plannedStep: PlannedStep | null,
  metrics: readonly MetricColumn[],
  now: Ms,
): StepRow => {
  const duration = formatStepDuration(record, rollout.record.finishedAt ?? now);
  const isRunning = record.verdict === 'running';
  const wait = isRunning ? findCurrentWaitKind(rollout) : null;
  const verdict = isStepUnanalysed(rollout, record)
    ? inlineText`${describeUnanalysedStep(record)}`
    : formatStepVerdictCell(rollout, record, metrics);
  return [
    inlineText`${isStepUnanalysed(rollout, record) ? '⚪' : getStepVerdictIcon(record, wait)}`,
    formatStepWeightCell(plannedStep, record),
    duration === null ? EMPTY_INLINE_TEXT : inlineText`${duration}`,
    ...metrics.map((column) => formatStepMetricCell(rollout, column, findStepMetric(record, column.name))),
    inlineText`${verdict}${record.verdict === 'passed' ? formatApproverSuffix(rollout, record, plannedStep) : ''}`,
  ];
};

/**
 * Returns the most urgent kind of wait that holds the current step, or null. Returns `paused` if the job has ended and
 * left the rollout running in the cluster.
 */
const findCurrentWaitKind = ({ phase, control }: Rollout): Wait['kind'] | null =>
  phase === 'left' ? 'paused' : (findMostUrgentWait(control.waits)?.kind ?? null);

const getStepVerdictIcon = (record: StepRecord, wait: Wait['kind'] | null): string => {
  switch (record.verdict) {
    case 'passed':
      return '✅';
    case 'failed':
      return '❌';
    case 'aborted':
      return '⏹️';
    case 'skipped':
      return '⏭️';
    case 'running':
      return wait === null ? '▶️' : '⏸️';
  }
};

const formatStepWeightCell = (plannedStep: PlannedStep | null, record: StepRecord | null): InlineText => {
  const weight = record?.weight ?? plannedStep?.weight ?? 0;
  if (record !== null && isStepInTrickle(record))
    return boldText(inlineText`${formatWeight(weight)} (trickle at ${formatWeight(getReachedStepWeight(record))})`);
  const text = inlineText`${formatEffectiveWeight(weight, plannedStep?.configuredWeight ?? weight)}${formatStepSuffix(plannedStep ?? {})}`;
  return record === null || record.verdict === 'passed' ? text : boldText(text);
};

/** The duration includes waits and pauses, unlike the step's `heldMs`, which stops at its interval. */
export const formatStepDuration = (
  { verifiedAt, endedAt, intervalMs, verdict }: StepRecord,
  now: Ms,
): string | null => {
  if (verifiedAt === null) return null;
  const durationMs = Math.max(0, (endedAt ?? now) - verifiedAt);
  return verdict === 'running' && durationMs < intervalMs
    ? formatDurationProgress(durationMs, intervalMs)
    : formatHoldDuration(durationMs);
};

const formatFigures = (
  { scopeLabel }: MetricColumn,
  { canary, stable }: VersionFigures,
  isBold = false,
): InlineText => {
  const text = inlineText`${(scopeLabel ? stable : canary) ?? NO_FIGURE}`;
  const first = isBold ? boldText(text) : text;
  return scopeLabel || (canary ?? stable) === null ? first : inlineText`${first} · ${stable ?? NO_FIGURE}`;
};

/** A value is bold if it failed. With a `cause`, such as a hang, another check failed and the value may be fine. */
const formatStepMetricCell = (rollout: Rollout, column: MetricColumn, metric: StepMetric | null): InlineText => {
  if (metric === null) return EMPTY_INLINE_TEXT;
  const hasFailed = metric.verdict === 'failed' && rollout.reason?.cause === undefined;
  return formatFigures(column, column.formatStep(metric), hasFailed && !doFiguresHideFailure(rollout, column, metric));
};

/**
 * Names the person who approved a step, which is the sender of the `resume` command that was accepted during that step.
 */
const formatApproverSuffix = (
  { control }: Rollout,
  { startedAt, endedAt }: StepRecord,
  plannedStep: PlannedStep | null,
): InlineText => {
  if (plannedStep?.needsApproval !== true) return EMPTY_INLINE_TEXT;
  const approval = control.commands.findLast(
    ({ name, rejection, at }) => name === 'resume' && rejection === null && at >= startedAt && at <= (endedAt ?? at),
  );
  return approval === undefined
    ? EMPTY_INLINE_TEXT
    : inlineText`, approved by ${truncateWithEllipsis(formatCommandActor(approval.sender), MAX_NAME_LENGTH)}`;
};

const formatStepVerdictCell = (rollout: Rollout, record: StepRecord, columns: readonly MetricColumn[]): InlineText => {
  switch (record.verdict) {
    case 'failed':
      return describeFailedStep(rollout, record, columns);
    case 'aborted':
      return inlineText`stopped`;
    case 'skipped':
      return inlineText`skipped`;
    case 'passed': {
      const ignored = record.metrics
        .filter(({ name, verdict }) => verdict === 'ignored' && !isSecondaryMetric(rollout, name))
        .map(({ name }) => formatMetricName(rollout.plan, name));
      const ignoredNote = ignored.length === 0 ? '' : inlineText`, ${joinInline(ignored, ', ')} not analysed`;
      return inlineText`passed${explainPassedStep(rollout, record, columns)}${ignoredNote}`;
    }
    case 'running': {
      const wait = findCurrentWaitKind(rollout);
      return wait === null ? describeRunningStep(rollout, record) : inlineText`${WAIT_LABELS[wait]}`;
    }
  }
};

const describeRunningStep = (rollout: Rollout, record: StepRecord): InlineText => {
  if (hasOpenFinding(rollout)) return inlineText`a finding is open`;
  if (record.verifiedAt === null) return inlineText`waiting for the router`;
  if (record.metrics.some(({ verdict }) => verdict === 'pending')) return inlineText`measuring`;
  return record.metrics.length === 0 ? inlineText`running` : inlineText`healthy so far`;
};

const WAIT_LABELS: Readonly<Record<Wait['kind'], string>> = {
  'no-data': 'held: no data',
  evidence: 'held: inconclusive',
  paused: 'paused',
  approval: 'waiting for approval',
};
