import { getMetricTitle } from '../base/model/metric-label.ts';
import type { PlannedStep } from '../base/model/plan.ts';
import type { Rollout, StepMetric, StepRecord, Wait } from '../base/model/rollout.ts';
import { formatNumber, formatRatio, formatWeight } from '../base/util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../base/util/units.ts';
import { OTHER_BUCKETS_NOTE } from '../core/analysis/figures.ts';
import { hasStepEndedUnanalysed } from '../core/rollout/status.ts';
import { formatCommandActor } from './audit.ts';
import { truncateWithEllipsis } from './escape.ts';
import { boldText, EMPTY_INLINE_TEXT, type InlineText, inlineText, joinInline, toMarkdown } from './inline.ts';
import { renderMarkdownTable, type TableColumn } from './markdown-table.ts';
import { formatDurationProgress, formatHoldDuration, formatMetricValue } from './numbers.ts';
import {
  findMostUrgentWait,
  formatMetricName,
  formatStepSuffix,
  listMetricColumns,
  type MetricColumn,
} from './subject.ts';

/**
 * Only this many metrics fit into the step table of a pull request comment. The other metrics appear in the report's
 * details.
 */
const MAX_METRIC_COLUMNS = 4;
const MAX_NAME_LENGTH = 60;
const MAX_HEADER_NAME_LENGTH = 30;

/** A step's cells, in the order of the table's columns. */
type StepRow = readonly InlineText[];

/**
 * Renders a table of the steps that have started, without empty columns. The other steps are named in a line below. The
 * `short` form leaves out latency, which a step has only as a share of slow requests.
 */
export const renderStepTable = (rollout: Rollout, now: Ms, form: 'full' | 'short' = 'full'): string => {
  const metrics = listMetricColumns(rollout)
    .filter((metric) => hasMetricValues(rollout, metric) && (form === 'full' || metric.kind !== 'latency'))
    .slice(0, MAX_METRIC_COLUMNS);
  const rows = rollout.record.steps.map((record, index) =>
    buildStartedStepCells(rollout, record, rollout.plan.steps[index] ?? null, metrics, now),
  );
  const headers: readonly Pick<TableColumn<StepRow>, 'title' | 'align'>[] = [
    { title: '', align: 'center' },
    { title: 'Weight', align: 'right' },
    { title: 'Observed', align: 'right' },
    { title: 'Duration', align: 'right' },
    ...metrics.map((metric) => ({ title: formatMetricHeader(rollout, metric), align: 'left' as const })),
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
  if (hasFailedAtFullLoad(rollout))
    notes.push(inlineText`❌ ${boldText(inlineText`${formatWeight(ALL_TRAFFIC)}`)}: failed at full load.`);
  if (rollout.plan.steps.length > rows.length) notes.push(describeRemainingSteps(rollout));
  if (metrics.length > 0) notes.push(inlineText`Each metric's column shows canary · stable within the step.`);
  if (form === 'full' && rollout.analysis.metrics.some(({ lacksLatencyBound }) => lacksLatencyBound))
    notes.push(inlineText`For latency, ${OTHER_BUCKETS_NOTE}.`);
  if (notes.length > 0) blocks.push(toMarkdown(joinInline(notes, ' ')));
  return blocks.join('\n\n');
};

const hasMetricValues = ({ record }: Rollout, column: MetricColumn): boolean =>
  record.steps.some(({ metrics }) =>
    metrics.some(({ name, canary, stable }) => name === column.name && (canary ?? stable) !== null),
  );

/** A step's latency is its share of slow requests, so the title has the bound. */
export const formatMetricColumnTitle = ({ plan, analysis }: Rollout, name: string): string => {
  const spec = plan.metrics.find((candidate) => candidate.name === name);
  const bound = analysis.metrics.find((candidate) => candidate.name === name)?.streams[0]?.latencyBound ?? null;
  const title = truncateWithEllipsis(getMetricTitle(plan.metrics, name), MAX_HEADER_NAME_LENGTH);
  return spec?.kind === 'latency' && bound !== null ? `${title} > ${formatNumber(bound, spec.unit ?? '')}` : title;
};

/** Non-breaking spaces keep the header on a line. */
const formatMetricHeader = (rollout: Rollout, { name }: MetricColumn): string =>
  toMarkdown(inlineText`${formatMetricColumnTitle(rollout, name)}`).replaceAll(' ', '\u00a0');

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

/** Uses a non-breaking space, so that a number and its time unit stay on one line. */
const withNonBreakingUnits = (markdown: string): string => markdown.replace(/(?<=\d) (?=m?s\b)/g, '\u00a0');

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
  return [
    inlineText`${isStepUnanalysed(rollout, record) ? '⚪' : getStepVerdictIcon(record, wait)}`,
    formatStepWeightCell(plannedStep, record),
    record.observedShare === null ? EMPTY_INLINE_TEXT : inlineText`${formatWeight(record.observedShare)}`,
    duration === null ? EMPTY_INLINE_TEXT : inlineText`${duration}`,
    ...metrics.map((spec) => formatMetricValuesCell(record.metrics.find(({ name }) => name === spec.name) ?? null)),
    isStepUnanalysed(rollout, record)
      ? inlineText`${describeUnanalysedStep(record)}${formatApproverSuffix(rollout, record, plannedStep)}`
      : formatStepVerdictCell(record, wait, formatApproverSuffix(rollout, record, plannedStep), rollout),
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
  const requestedWeight = plannedStep?.configuredWeight ?? weight;
  const text =
    requestedWeight === weight
      ? inlineText`${formatWeight(requestedWeight)}${formatStepSuffix(plannedStep ?? {})}`
      : inlineText`${formatWeight(requestedWeight)} (as ${formatWeight(weight)})`;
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

const formatMetricValuesCell = (metric: StepMetric | null): InlineText => {
  if (metric === null || (metric.canary === null && metric.stable === null)) return EMPTY_INLINE_TEXT;
  return inlineText`${formatVersionMetricValue(metric, 'canary')} · ${formatVersionMetricValue(metric, 'stable')}`;
};

/** Formats one version's failure ratio, or its measured value with the unit. Returns `–` if there is no value. */
export const formatVersionMetricValue = (metric: StepMetric, version: 'canary' | 'stable'): string => {
  const value = metric[version];
  if (value === null) return '–';
  return metric.requests === null ? formatMetricValue(value, metric.unit) : formatRatio(value);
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

const formatStepVerdictCell = (
  record: StepRecord,
  wait: Wait['kind'] | null,
  approverSuffix: InlineText,
  rollout: Rollout,
): InlineText => {
  const listMetricsWithVerdict = (kind: StepMetric['verdict']): InlineText | null => {
    const names = record.metrics
      .filter(({ verdict }) => verdict === kind)
      .map(({ name }) => formatMetricName(rollout.plan, name));
    return names.length === 0 ? null : joinInline(names, ', ');
  };
  const failedMetrics = listMetricsWithVerdict('failed');
  switch (record.verdict) {
    case 'failed':
      return describeFailedStep(rollout, failedMetrics);
    case 'aborted':
      return inlineText`stopped`;
    case 'skipped':
      return inlineText`skipped`;
    case 'passed': {
      const ignoredMetrics = listMetricsWithVerdict('ignored');
      return ignoredMetrics === null
        ? inlineText`passed${approverSuffix}`
        : inlineText`passed, ${ignoredMetrics} not analysed${approverSuffix}`;
    }
    case 'running':
      return wait === null ? describeRunningStep(record) : inlineText`${WAIT_LABELS[wait]}`;
  }
};

const describeFailedStep = ({ reason }: Rollout, failedMetrics: InlineText | null): InlineText => {
  if (failedMetrics === null) return inlineText`failed`;
  // The metric's column shows only its error rate, which can be 0% when another of a preset's checks fails.
  if (reason?.cause === 'client-errors') return inlineText`failed on 3xx or 4xx responses`;
  if (reason?.cause === 'unanswered') return inlineText`failed on requests without a response`;
  return inlineText`failed on ${failedMetrics}`;
};

const describeRunningStep = (record: StepRecord): InlineText => {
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
