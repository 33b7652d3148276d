import { markdownTable } from 'markdown-table';
import type { MetricSpec } from '../model/metric-spec.ts';
import type { PlannedStep } from '../model/plan.ts';
import type { Rollout, StepMetric, StepRecord, Wait } from '../model/rollout.ts';
import { hasStepPassedWithoutData } from '../rollout/machine/steps.ts';
import { formatRatio, formatWeight } from '../util/format.ts';
import { formatCommandActor } from './audit.ts';
import { truncateWithEllipsis } from './escape.ts';
import {
  boldText,
  EMPTY_INLINE_TEXT,
  type InlineText,
  inlineCode,
  inlineText,
  inlineTextToMarkdown,
  joinInlineText,
} from './inline.ts';
import { formatDurationProgress, formatHoldDuration, formatMetricValue } from './numbers.ts';
import {
  findMostUrgentWait,
  formatCohortOrMirrorSuffix,
  isLatencyMetric,
  listMetricColumns,
  type MetricColumn,
} from './subject.ts';

/**
 * Only this many metrics fit into the step table of a pull request comment. The other metrics appear in the report's
 * details.
 */
const MAX_METRIC_COLUMNS = 4;
const MAX_NAME_LENGTH = 60;

/** Renders the table with one row per step. A step that has not started shows only its weight. */
export const renderStepTable = (rollout: Rollout): string => {
  const metrics = listMetricColumns(rollout).slice(0, MAX_METRIC_COLUMNS);
  const header = [
    '',
    'Weight',
    'Observed share',
    'Duration',
    ...metrics.map(({ name, kind }) =>
      inlineTextToMarkdown(
        inlineText`${truncateWithEllipsis(name, MAX_NAME_LENGTH)} (${COLUMN_UNIT_PREFIXES[kind]}canary · stable)`,
      ),
    ),
    'Verdict',
  ];
  const length = Math.max(rollout.plan.steps.length, rollout.steps.length);
  const rows = Array.from({ length }, (_, index) => {
    const record = rollout.steps[index] ?? null;
    const plannedStep = rollout.plan.steps[index] ?? null;
    const cells =
      record === null
        ? buildUpcomingStepCells(rollout, plannedStep, metrics.length)
        : buildStartedStepCells(rollout, record, plannedStep, metrics);
    return cells.map((cell) => withNonBreakingUnits(inlineTextToMarkdown(cell)));
  });
  if (hasFailedAtFullLoad(rollout))
    rows.push(['❌', '**100%**', '', '', ...metrics.map(() => ''), 'failed at full load']);
  return markdownTable([header, ...rows], {
    align: ['c', 'r', 'r', 'r', ...metrics.map(() => 'l'), 'l'],
    alignDelimiters: false,
  });
};

/**
 * The prefix that a metric's column header gets in the step table. A latency column shows the share of slow requests
 * and not a duration, so its header says "% slow".
 */
const COLUMN_UNIT_PREFIXES: Readonly<Record<MetricSpec['kind'], string>> = {
  counted: '',
  latency: '% slow, ',
  measured: '',
};

/** Full load is not a step, so the table would otherwise show only steps that passed. */
const hasFailedAtFullLoad = ({ hadAllTraffic, committedAt, reason, steps }: Rollout): boolean =>
  hadAllTraffic === true && committedAt === null && reason?.metric != null && steps.at(-1)?.verdict !== 'failed';

/** True if a step had too little data to analyse, which is not evidence against the version. */
const isStepUnanalysed = (rollout: Rollout, record: StepRecord): boolean =>
  hasStepPassedWithoutData(rollout, record) ||
  (record.verdict === 'failed' && rollout.reason?.code === 'metric-no-data');

/**
 * Labels a step that was not analysed. A step at weight 0, such as the `match` step, is not meant to be analysed, so
 * its label does not blame a lack of data.
 */
const describeUnanalysedStep = ({ weight, verdict }: StepRecord): string =>
  weight === 0 && verdict === 'passed' ? 'not analysed' : 'not analysed: too little data';

/** Uses a non-breaking space, so that a number and its time unit stay on one line. */
const withNonBreakingUnits = (markdown: string): string => markdown.replace(/(?<=\d) (?=m?s\b)/g, '\u00a0');

/** Builds the row of a step that has not started, with its weight and whether it needs approval or was skipped. */
const buildUpcomingStepCells = (
  rollout: Rollout,
  plannedStep: PlannedStep | null,
  metricCount: number,
): readonly InlineText[] => {
  const weightCell = formatStepWeightCell(plannedStep, null);
  const emptyCells = Array.from({ length: 2 + metricCount }, () => EMPTY_INLINE_TEXT);
  if (rollout.skipsSteps) return [inlineText`⏭️`, weightCell, ...emptyCells, inlineText`skipped`];
  const verdict = plannedStep?.approval === true ? inlineText`needs approval` : EMPTY_INLINE_TEXT;
  return [EMPTY_INLINE_TEXT, weightCell, ...emptyCells, verdict];
};

const buildStartedStepCells = (
  rollout: Rollout,
  record: StepRecord,
  plannedStep: PlannedStep | null,
  metrics: readonly MetricColumn[],
): readonly InlineText[] => {
  const isRunning = record.verdict === 'running';
  const wait = isRunning ? findCurrentWaitKind(rollout) : null;
  return [
    inlineText`${isStepUnanalysed(rollout, record) ? '⚪' : getStepVerdictIcon(record, wait)}`,
    formatStepWeightCell(plannedStep, record),
    record.observedShare === null ? EMPTY_INLINE_TEXT : inlineText`${formatWeight(record.observedShare)}`,
    formatStepDurationCell(record),
    ...metrics.map((spec) => formatMetricValuesCell(record.metrics.find(({ name }) => name === spec.name) ?? null)),
    isStepUnanalysed(rollout, record)
      ? inlineText`${describeUnanalysedStep(record)}${formatApproverSuffix(rollout, record, plannedStep)}`
      : formatStepVerdictCell(record, wait, formatApproverSuffix(rollout, record, plannedStep), rollout.plan.metrics),
  ];
};

/**
 * Returns the most urgent kind of wait that holds the current step, or null. Returns `paused` if the job has ended and
 * left the rollout running in the cluster.
 */
const findCurrentWaitKind = ({ phase, waits }: Rollout): Wait['kind'] | null =>
  phase === 'left' ? 'paused' : (findMostUrgentWait(waits)?.kind ?? null);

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
  const requestedWeight = plannedStep?.asked ?? weight;
  const text =
    requestedWeight === weight
      ? inlineText`${formatWeight(requestedWeight)}${formatCohortOrMirrorSuffix(plannedStep ?? {})}`
      : inlineText`${formatWeight(requestedWeight)} (as ${formatWeight(weight)})`;
  return record === null || record.verdict === 'passed' ? text : boldText(text);
};

const formatStepDurationCell = (record: StepRecord): InlineText => {
  if (record.verifiedAt === null) return EMPTY_INLINE_TEXT;
  if (record.verdict === 'passed') return inlineText`${formatHoldDuration(record.heldMs)}`;
  return inlineText`${formatDurationProgress(record.heldMs, record.intervalMs)}`;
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
  { asked }: Rollout,
  { startedAt, endedAt }: StepRecord,
  plannedStep: PlannedStep | null,
): InlineText => {
  if (plannedStep?.approval !== true) return EMPTY_INLINE_TEXT;
  const approval = asked.findLast(
    ({ name, refused, at }) => name === 'resume' && refused === null && at >= startedAt && at <= (endedAt ?? at),
  );
  return approval === undefined
    ? EMPTY_INLINE_TEXT
    : inlineText`, approved by ${truncateWithEllipsis(formatCommandActor(approval.by), MAX_NAME_LENGTH)}`;
};

const formatStepVerdictCell = (
  record: StepRecord,
  wait: Wait['kind'] | null,
  approverSuffix: InlineText,
  specs: readonly MetricSpec[],
): InlineText => {
  const listMetricsWithVerdict = (kind: StepMetric['verdict']): InlineText | null => {
    const names = record.metrics.filter(({ verdict }) => verdict === kind).map(({ name }) => inlineCode(name));
    return names.length === 0 ? null : joinInlineText(names, ', ');
  };
  const failedMetrics = listMetricsWithVerdict('failed');
  switch (record.verdict) {
    case 'failed':
      return failedMetrics === null
        ? inlineText`failed`
        : inlineText`${failedMetrics} ${getStepFailureLabel(specs, record)}`;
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

/** A step that failed only on latency is labelled "too slow", because its requests did succeed. */
const getStepFailureLabel = (specs: readonly MetricSpec[], { metrics }: StepRecord): string =>
  metrics.filter(({ verdict }) => verdict === 'failed').every(({ name }) => isLatencyMetric(specs, name))
    ? 'too slow'
    : 'failed';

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
