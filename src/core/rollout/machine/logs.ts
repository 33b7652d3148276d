// Decides when the pods' logged errors are compared, and how their verdict affects the rollout.

import { hasLogsPreset, LOGS_METRIC_NAME, type LogsReading } from '../../../base/model/logs.ts';
import type { MetricVerdict } from '../../../base/model/metric.ts';
import type { PlannedStep } from '../../../base/model/plan.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Rollout, StepMetric, Wait } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isStepIntervalOver } from '../../../base/model/step-interval.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import {
  addLogsReading,
  computeErrorsPerPodMinute,
  computeLogsVerdict,
  formatLogErrorRates,
  getStepLogCounts,
  INITIAL_LOGS_STATE,
  LOG_READ_INTERVAL_MS,
  type LogsContext,
} from '../../analysis/logs.ts';

/** A shorter rest of a step is not read, because the API selects log lines in whole seconds. */
const MIN_FINAL_READ_MS: Ms = 2_000;

/** True if both versions get work at this weight. The log of an idle version is no reference. */
export const canCompareLogsAtWeight = ({ weight }: Pick<PlannedStep, 'weight'>): boolean =>
  weight > 0 && weight < ALL_TRAFFIC;

/** Logs are read only while a step holds its weight, so the errors of scaling and shifting traffic are left out. */
const isComparingLogs = ({ plan, phase, stage, traffic }: Rollout): boolean =>
  plan.analysis.logs !== undefined &&
  phase === 'progressing' &&
  hasStageFlag(stage, 'holdsStep') &&
  canCompareLogsAtWeight({ weight: traffic.desired.canary });

const canLogsAffectRollout = (rollout: Rollout): boolean =>
  isComparingLogs(rollout) && rollout.plan.analysis.logs?.dryRun === false;

const buildLogsContext = ({ plan, step, traffic, analysis }: Rollout): LogsContext => ({
  step,
  stepCount: plan.steps.filter(canCompareLogsAtWeight).length,
  trafficShare: plan.capabilities.splitUnit === 'pods' ? null : traffic.desired.canary / ALL_TRAFFIC,
  rollbackOdds: plan.analysis.rollbackOdds,
  hasReachedMaxHold: analysis.stepExtensionMs >= plan.timings.noDataTimeoutMs,
});

const getLogsVerdict = (rollout: Rollout): MetricVerdict =>
  computeLogsVerdict(rollout.analysis.logs ?? INITIAL_LOGS_STATE, buildLogsContext(rollout));

/** Returns the start of the next read's period. A resumed rollout restarts its stage, so it counts nothing twice. */
export const getLogsPeriodStart = ({ analysis, stage }: Rollout): Ms =>
  Math.max(analysis.logs?.readAt ?? 0, stage.since);

/** True if the step's interval is over, and its last seconds have not been read yet. */
export const needsFinalLogsRead = (rollout: Rollout): boolean =>
  canLogsAffectRollout(rollout) &&
  isStepIntervalOver(rollout) &&
  rollout.stage.countedUntil - getLogsPeriodStart(rollout) >= MIN_FINAL_READ_MS;

/** Returns when to read the logs next, or Infinity if they are not being compared. */
export const getLogsReadDueTime = (rollout: Rollout): Ms => {
  if (!isComparingLogs(rollout)) return Number.POSITIVE_INFINITY;
  return needsFinalLogsRead(rollout) ? 0 : getLogsPeriodStart(rollout) + LOG_READ_INTERVAL_MS;
};

/** Records a read, unless its stage has ended. Its counts could then belong to two weights. */
export const recordLogsReading = (rollout: Rollout, reading: LogsReading, now: Ms): Rollout => {
  if (!isComparingLogs(rollout) || reading.from < rollout.stage.since) return rollout;
  const context = buildLogsContext(rollout);
  const logs = addLogsReading(rollout.analysis.logs ?? INITIAL_LOGS_STATE, reading, context);
  const { kind, explanation } = computeLogsVerdict(logs, context);
  if (kind !== 'failed' || canLogsAffectRollout(rollout) || logs.dryRunFailure !== null)
    return updateRollout(rollout, { analysis: { logs } });
  return updateRollout(rollout, {
    analysis: { logs: { ...logs, dryRunFailure: { at: now, step: rollout.step, explanation } } },
  });
};

export const areLogsSuspect = (rollout: Rollout): boolean =>
  canLogsAffectRollout(rollout) && getLogsVerdict(rollout).kind === 'held';

/** Returns why the logs keep the current step from ending, or null if they do not. */
export const findLogsWait = (rollout: Rollout): Extract<Wait, { metric: string }> | null => {
  if (!canLogsAffectRollout(rollout)) return null;
  const { stage, plan } = rollout;
  const { logs } = rollout.analysis;
  const { kind, explanation } = getLogsVerdict(rollout);
  const wait = { metric: LOGS_METRIC_NAME, why: `${LOGS_METRIC_NAME}: ${explanation}` };
  if (kind === 'held') return { kind: 'evidence', ...wait };
  if (kind !== 'pending' || plan.analysis.logs?.onNoData === 'ignore') return null;
  if (logs?.readFailure == null) return { kind: 'evidence', ...wait };
  return { kind: 'no-data', since: Math.max(logs.readFailure.since, stage.since), ...wait };
};

export const findLogsFailure = (rollout: Rollout): Reason | null => {
  if (!canLogsAffectRollout(rollout)) return null;
  const { kind, explanation } = getLogsVerdict(rollout);
  if (kind !== 'failed') return null;
  return { code: 'metric-failed', metric: LOGS_METRIC_NAME, text: `${LOGS_METRIC_NAME}: ${explanation}` };
};

const NOT_COMPARED_VERDICT: MetricVerdict = {
  kind: 'ignored',
  evidenceScore: null,
  explanation: 'only one version gets traffic at this weight',
};

/** A comparison that no input asked for is shown only while it holds or fails the canary. */
const areLogsShown = (rollout: Rollout): boolean =>
  hasLogsPreset(rollout.plan.analysis) ||
  (rollout.plan.analysis.logs !== undefined && ['held', 'failed'].includes(getLogsVerdict(rollout).kind));

/** Returns the entry of the logged errors in the current step's record, or an empty list. */
export const listLogsStepMetrics = (rollout: Rollout): readonly StepMetric[] => {
  const { plan, step } = rollout;
  const { logs = INITIAL_LOGS_STATE } = rollout.analysis;
  if (!areLogsShown(rollout)) return [];
  const isCompared = canCompareLogsAtWeight(plan.steps[step] ?? { weight: 0 });
  const { kind, evidenceScore, explanation } = isCompared ? getLogsVerdict(rollout) : NOT_COMPARED_VERDICT;
  const { canary, stable } = getStepLogCounts(logs, step);
  const rates = { canary: computeErrorsPerPodMinute(canary), stable: computeErrorsPerPodMinute(stable) };
  return [
    {
      name: LOGS_METRIC_NAME,
      verdict: kind,
      odds: evidenceScore,
      explanation,
      ...rates,
      unit: '/min',
      requests: null,
      failures: null,
    },
  ];
};

/** Summarises the current step's log errors for the action's own log. Returns '' if there is nothing to report. */
export const describeStepLogErrors = (rollout: Rollout): string => {
  const { step } = rollout;
  const { logs } = rollout.analysis;
  if (logs === undefined || !areLogsShown(rollout)) return '';
  if (logs.readFailure !== null) return `${LOGS_METRIC_NAME}: ${logs.readFailure.why}`;
  return logs.stepIndex === step ? `${LOGS_METRIC_NAME}: ${formatLogErrorRates(logs.step)}` : '';
};
