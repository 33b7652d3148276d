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

/** Gives both versions' error rates over the whole rollout, or the reason why no step was analysed. */
export const describeLogsResult = ({ analysis: { logs }, record }: Rollout): readonly InlineText[] => {
  const results = record.steps.flatMap(({ metrics }) => metrics).filter(({ name }) => name === LOGS_METRIC_NAME);
  const lastResult = results.findLast(({ canary }) => canary !== null) ?? results.at(-1);
  if (lastResult === undefined) return [];
  const name = boldText(inlineText`${LOGS_METRIC_NAME}`);
  if (logs !== undefined && results.some(({ odds }) => odds !== null))
    return [inlineText`${name}: ${inlineMessage(formatLogErrorRates(logs.totalCounts))}.`];
  return [inlineText`${name} were not analysed: ${inlineMessage(lastResult.explanation)}.`];
};
