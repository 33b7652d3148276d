import { markdownTable } from 'markdown-table';
import { passedWithoutData } from '../rollout/machine/steps.ts';
import type { PlannedStep } from '../rollout/model/plan.ts';
import type { Rollout, StepMetric, StepRecord, Wait } from '../rollout/model/rollout.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import { formatRatio as percent, formatWeight as share } from '../util/format.ts';
import { actorName } from './audit.ts';
import { cut } from './escape.ts';
import { code, type Inline, joined, NOTHING, say, strong, toMarkdown } from './inline.ts';
import { heldTime, measured, progress } from './numbers.ts';
import { extraTrafficText, isLatency, mostPressing } from './subject.ts';

/** Only this many metrics fit into the step table of a comment. Further metrics are reported in the details. */
const MAX_METRIC_COLUMNS = 4;
const MAX_NAME_LENGTH = 60;

/** Renders the table with one row per step. A step that has not started shows only its weight. */
export const stepTable = (rollout: Rollout): string => {
  const metrics = rollout.plan.metrics.slice(0, MAX_METRIC_COLUMNS);
  const header = [
    '',
    'Weight',
    'Observed share',
    'Duration',
    ...metrics.map(({ name, kind }) =>
      toMarkdown(say`${cut(name, MAX_NAME_LENGTH)} (${COLUMN_UNIT_PREFIXES[kind]}canary · stable)`),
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
    return cells.map((cell) => withNonBreakingUnits(toMarkdown(cell)));
  });
  return markdownTable([header, ...rows], {
    align: ['c', 'r', 'r', 'r', ...metrics.map(() => 'l'), 'l'],
    alignDelimiters: false,
  });
};

/** A latency column shows the share of slow requests, which its header must explain. */
const COLUMN_UNIT_PREFIXES: Readonly<Record<MetricSpec['kind'], string>> = {
  counted: '',
  latency: '% slow, ',
  measured: '',
};

/** True if a step had too little data to analyse, which is not evidence against the version. */
const isStepUnanalysed = (rollout: Rollout, record: StepRecord): boolean =>
  passedWithoutData(rollout, record) || (record.verdict === 'failed' && rollout.reason?.code === 'metric-no-data');

/** A step at weight 0, such as a cohort's step, is not meant to be analysed, so lack of data is not mentioned. */
const describeUnanalysedStep = ({ weight, verdict }: StepRecord): string =>
  weight === 0 && verdict === 'passed' ? 'not analysed' : 'not analysed: too little data';

/** Uses a non-breaking space, so that a number and its time unit stay on one line. */
const withNonBreakingUnits = (markdown: string): string => markdown.replace(/(?<=\d) (?=m?s\b)/g, '\u00a0');

/** Builds the row of a step that has not started, with its weight and whether it needs approval or was skipped. */
const buildUpcomingStepCells = (
  rollout: Rollout,
  plannedStep: PlannedStep | null,
  metricCount: number,
): readonly Inline[] => {
  const icon = rollout.skipsSteps ? say`⏭️` : NOTHING;
  const verdict = rollout.skipsSteps ? say`skipped` : plannedStep?.approval === true ? say`needs approval` : NOTHING;
  const emptyCells = Array.from({ length: 2 + metricCount }, () => NOTHING);
  return [icon, formatStepWeightCell(plannedStep, null), ...emptyCells, verdict];
};

const buildStartedStepCells = (
  rollout: Rollout,
  record: StepRecord,
  plannedStep: PlannedStep | null,
  metrics: readonly MetricSpec[],
): readonly Inline[] => {
  const isRunning = record.verdict === 'running';
  const wait = isRunning ? findCurrentWaitKind(rollout) : null;
  return [
    say`${isStepUnanalysed(rollout, record) ? '⚪' : getStepVerdictIcon(record, wait)}`,
    formatStepWeightCell(plannedStep, record),
    record.observedShare === null ? NOTHING : say`${share(record.observedShare)}`,
    formatStepDurationCell(record),
    ...metrics.map((spec) => formatMetricValuesCell(record.metrics.find(({ name }) => name === spec.name) ?? null)),
    isStepUnanalysed(rollout, record)
      ? say`${describeUnanalysedStep(record)}${formatApproverSuffix(rollout, record, plannedStep)}`
      : formatStepVerdictCell(record, wait, formatApproverSuffix(rollout, record, plannedStep), rollout.plan.metrics),
  ];
};

/** A rollout without a running job has no waits, and counts as paused. */
const findCurrentWaitKind = ({ phase, waits }: Rollout): Wait['kind'] | null =>
  phase === 'left' ? 'paused' : (mostPressing(waits)?.kind ?? null);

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

const formatStepWeightCell = (plannedStep: PlannedStep | null, record: StepRecord | null): Inline => {
  const weight = record?.weight ?? plannedStep?.weight ?? 0;
  const requestedWeight = plannedStep?.asked ?? weight;
  const text =
    requestedWeight === weight
      ? say`${share(requestedWeight)}${extraTrafficText(plannedStep ?? {})}`
      : say`${share(requestedWeight)} (as ${share(weight)})`;
  return record === null || record.verdict === 'passed' ? text : strong(text);
};

const formatStepDurationCell = (record: StepRecord): Inline => {
  if (record.verifiedAt === null) return NOTHING;
  if (record.verdict === 'passed') return say`${heldTime(record.heldMs)}`;
  return say`${progress(record.heldMs, record.intervalMs)}`;
};

const formatMetricValuesCell = (metric: StepMetric | null): Inline => {
  if (metric === null || (metric.canary === null && metric.stable === null)) return NOTHING;
  return say`${armValue(metric, 'canary')} · ${armValue(metric, 'stable')}`;
};

/** Formats one version's failure ratio, or its measured value with the unit. Returns `–` if there is no value. */
export const armValue = (metric: StepMetric, version: 'canary' | 'stable'): string => {
  const value = metric[version];
  if (value === null) return '–';
  return metric.requests === null ? measured(value, metric.unit) : percent(value);
};

/**
 * Names the person who approved a step, which is the sender of the `resume` command that was accepted during that step.
 */
const formatApproverSuffix = (
  { asked }: Rollout,
  { startedAt, endedAt }: StepRecord,
  plannedStep: PlannedStep | null,
): Inline => {
  if (plannedStep?.approval !== true) return NOTHING;
  const approval = asked.findLast(
    ({ name, refused, at }) => name === 'resume' && refused === null && at >= startedAt && at <= (endedAt ?? at),
  );
  return approval === undefined ? NOTHING : say`, approved by ${cut(actorName(approval.by), MAX_NAME_LENGTH)}`;
};

const formatStepVerdictCell = (
  record: StepRecord,
  wait: Wait['kind'] | null,
  approverSuffix: Inline,
  specs: readonly MetricSpec[],
): Inline => {
  const listMetricsWithVerdict = (kind: StepMetric['verdict']): Inline | null => {
    const names = record.metrics.filter(({ verdict }) => verdict === kind).map(({ name }) => code(name));
    return names.length === 0 ? null : joined(names, ', ');
  };
  const failedMetrics = listMetricsWithVerdict('failed');
  switch (record.verdict) {
    case 'failed':
      return failedMetrics === null ? say`failed` : say`${failedMetrics} ${getStepFailureLabel(specs, record)}`;
    case 'aborted':
      return say`stopped`;
    case 'skipped':
      return say`skipped`;
    case 'passed': {
      const ignoredMetrics = listMetricsWithVerdict('ignored');
      return ignoredMetrics === null
        ? say`passed${approverSuffix}`
        : say`passed, ${ignoredMetrics} not analysed${approverSuffix}`;
    }
    case 'running':
      return wait === null ? describeRunningStep(record) : say`${WAIT_LABELS[wait]}`;
  }
};

/** A step that failed only on latency is labelled "too slow", because its requests did succeed. */
const getStepFailureLabel = (specs: readonly MetricSpec[], { metrics }: StepRecord): string =>
  metrics.filter(({ verdict }) => verdict === 'failed').every(({ name }) => isLatency(specs, name))
    ? 'too slow'
    : 'failed';

const describeRunningStep = (record: StepRecord): Inline => {
  if (record.verifiedAt === null) return say`waiting for the router`;
  if (record.metrics.some(({ verdict }) => verdict === 'pending')) return say`measuring`;
  return record.metrics.length === 0 ? say`running` : say`healthy so far`;
};

const WAIT_LABELS: Readonly<Record<Wait['kind'], string>> = {
  'no-data': 'held: no data',
  evidence: 'held: inconclusive',
  paused: 'paused',
  approval: 'waiting for approval',
};
