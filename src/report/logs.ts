// The report's lines on `preset: logs`.

import { LOGS_METRIC_NAME, LOGS_PRESET } from '../base/model/logs.ts';
import type { Plan } from '../base/model/plan.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { formatLogErrorRates } from '../core/analysis/logs.ts';
import { boldText, type InlineText, inlineCode, inlineMessage, inlineText } from './inline.ts';

export const describePlannedLogsCheck = ({ analysis: { logs } }: Plan): InlineText | null => {
  if (logs === undefined) return null;
  return inlineText`Errors in the canary's log are compared with stable's${logs.dryRun ? ', and only reported' : ''} (${inlineCode(`preset: ${LOGS_PRESET}`)}).`;
};

/** Gives both versions' error rates over the whole rollout, if any step was analysed. */
export const describeLogsResult = ({ analysis: { logs }, record }: Rollout): readonly InlineText[] => {
  const results = record.steps.flatMap(({ metrics }) => metrics).filter(({ name }) => name === LOGS_METRIC_NAME);
  if (logs === undefined || results.every(({ odds }) => odds === null)) return [];
  return [
    inlineText`${boldText(inlineText`${LOGS_METRIC_NAME}`)}: ${inlineMessage(formatLogErrorRates(logs.totalCounts))}.`,
  ];
};
