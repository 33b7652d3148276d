// Builds the step configuration of a converted release.

import type { Ms } from '../base/util/units.ts';
import { formatDurationInput } from '../config/text/durations.ts';
import type { SourceField } from './read/field.ts';
import { type ConfigValues, Row } from './row.ts';

export interface ConvertedStep {
  /** The canary's traffic weight, in percent. */
  readonly weight: number;
  readonly intervalMs: Ms;
  readonly needsApproval: boolean;
}

export const ONE_MINUTE_MS: Ms = 60_000;
/** A step with this weight is added if the source has no partial traffic step. */
export const FALLBACK_WEIGHT_PERCENT = 10;
const HOUR_MS: Ms = 60 * ONE_MINUTE_MS;
/**
 * If the converted steps take longer than this, `timeout` is raised. The value is the default `timeout`, less one hour
 * for pod startup and promotion.
 */
const MAX_STEPS_DURATION_MS: Ms = 4 * HOUR_MS;

export const APPROVAL_STEP_NOTE =
  'The step gets `approval: true`. Approve with `/canary resume` or `command: resume`. Without approval, it rolls back after `approval-timeout` (default 1h).';
export const APPROVAL_BEFORE_JOB_NOTE =
  'To require approval before the job starts, give it an `environment` with required reviewers.';

/**
 * Converts a release without a router to a traffic split by pod count. It sets `allow: rounding`, because the original
 * tool accepts a weight below one pod's share of the traffic.
 */
export const buildReplicaSplitRow = (field: SourceField): Row =>
  Row.changed(
    field,
    'Without a router, traffic is split by pod count and stable keeps all its pods. With `allow: rounding`, one pod may get more than the first weight. The plan shows the actual share.',
    { route: 'replicas', allow: ['rounding'] },
  );

const buildStepsConfig = (steps: readonly ConvertedStep[]): ConfigValues => {
  const stepConfigs = steps.map(({ weight, intervalMs, needsApproval }) => ({
    weight,
    interval: formatDurationInput(intervalMs || ONE_MINUTE_MS),
    ...(needsApproval ? { approval: needsApproval } : {}),
  }));
  const interval = stepConfigs[0]?.interval ?? '';
  const needsStepList =
    steps.some(({ needsApproval }) => needsApproval) || stepConfigs.some((step) => step.interval !== interval);
  if (needsStepList) return { steps: stepConfigs };
  return { weights: stepConfigs.map(({ weight }) => weight).join(', '), interval };
};

/** If the steps take too long for the default `timeout`, raises it and adds a manual step to the migration report. */
export const buildTimeoutIncreaseRows = (field: SourceField, totalMs: Ms): readonly Row[] => {
  if (totalMs <= MAX_STEPS_DURATION_MS) return [];
  const note = `The steps take \`${formatDurationInput(totalMs)}\` and occupy a runner throughout, but GitHub-hosted jobs stop after 6h. Shorten the steps, use a self-hosted runner with \`timeout-minutes\`, or keep the controller.`;
  return [Row.remark(Row.manual(field, note, { timeout: formatDurationInput(totalMs + HOUR_MS) }))];
};

/**
 * Converts the steps to the shortest equivalent configuration, and checks their total duration. `isGated` is true if
 * approval is required even when there are no steps.
 */
export const convertStepsToConfigRows = (
  field: SourceField,
  steps: readonly ConvertedStep[],
  isGated = false,
): readonly Row[] => {
  if (steps.every(({ weight }) => weight === 0) && (isGated || steps.length > 0))
    return [
      Row.remark(
        Row.changed(field, `The source has no partial traffic step, so a ${FALLBACK_WEIGHT_PERCENT}% step is added.`),
      ),
      ...convertStepsToConfigRows(field, [
        ...steps,
        { weight: FALLBACK_WEIGHT_PERCENT, intervalMs: ONE_MINUTE_MS, needsApproval: isGated },
      ]),
    ];
  if (steps.length === 0)
    return [
      Row.remark(
        Row.changed(
          field,
          'The source has no partial traffic step, so the default `weights` apply, for one minute each.',
          { interval: '1m' },
        ),
      ),
    ];
  const totalMs = steps.reduce((sum, { intervalMs }) => sum + intervalMs, 0);
  return [Row.remark(Row.config(field, buildStepsConfig(steps))), ...buildTimeoutIncreaseRows(field, totalMs)];
};

const SELECTOR_SWITCH_NOTE =
  "Converted to `route: selector`, which switches the Service's selector. Before the switch, only `checks`, `load` and pod health apply. `metrics` are analysed after it, while the old version is kept for an instant rollback.";

/**
 * Converts a blue-green release without a router to `route: selector`. `isGated` is true if the switch needs approval.
 */
export const buildSelectorSwitchRows = (
  field: SourceField,
  beforeMs: Ms,
  afterMs: Ms,
  isGated: boolean,
): readonly Row[] => {
  const interval = formatDurationInput(beforeMs);
  const keepStable = formatDurationInput(afterMs);
  const steps = isGated
    ? {
        steps: [
          { weight: 0, interval, approval: true },
          { weight: 100, interval: keepStable },
        ],
      }
    : { strategy: 'blue-green', interval, 'keep-stable': keepStable };
  return [
    Row.remark(Row.changed(field, SELECTOR_SWITCH_NOTE, { route: 'selector', ...steps })),
    ...buildTimeoutIncreaseRows(field, beforeMs + afterMs),
  ];
};

/** Returns the reason why a weight cannot follow the earlier steps, or null if it can. */
export const findStepWeightProblem = (
  weight: number,
  earlierSteps: readonly ConvertedStep[],
  splitsByReplicas: boolean,
): string | null => {
  if (weight < (earlierSteps.at(-1)?.weight ?? 0)) return 'Not converted, because weights can only increase.';
  if (splitsByReplicas && weight >= 100)
    return 'With replica-based splitting, the canary never gets all traffic. Stable is updated instead.';
  return null;
};
