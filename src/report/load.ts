// Describes the requests that the `load` input generates, for the plan, the report and the `result` output.

import type { RequestCounts } from '../base/model/evidence.ts';
import { formatLoadMetricName, formatLoadRequest, LOAD_SIGNALS, type LoadSignal } from '../base/model/load.ts';
import { getMetricTitle } from '../base/model/metric-label.ts';
import type { Plan } from '../base/model/plan.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { formatDuration } from '../base/util/format.ts';
import type { VersionRole } from '../base/util/units.ts';
import { formatFailureRates } from '../core/analysis/figures.ts';
import { sumLoadCounts } from '../core/analysis/load.ts';
import { getLoadStageDurationMs, hasLoadStage, shouldStopLoadBeforeUsers } from '../core/rollout/plan.ts';
import { boldText, type InlineText, inlineCode, inlineText, joinInline } from './inline.ts';

export const describePlannedLoad = (plan: Plan): InlineText | null => {
  if (plan.load === undefined) return null;
  const requests = plan.load.requests.map(
    (request) => inlineText`${inlineCode(formatLoadRequest(request))} (${request.requestsPerSecond}/s)`,
  );
  const destination = plan.load.hasUrl ? inlineText`at ${inlineCode('load-url')}` : inlineText`through the API server`;
  const start = hasLoadStage(plan)
    ? `from ${formatDuration(getLoadStageDurationMs(plan))} before the canary gets traffic`
    : 'from the first step';
  const end = shouldStopLoadBeforeUsers(plan) ? 'until the first weight' : 'until the last step';
  const split =
    plan.metrics.length > 0 && !shouldStopLoadBeforeUsers(plan)
      ? ' During the steps they are split by the weight.'
      : '';
  return inlineText`Both versions get ${joinInline(requests, ', ')} ${destination}, ${start} ${end} (${inlineCode('load')}). Errors, latency and body size are compared.${split}`;
};

const LOAD_FAILURE_TEXTS: Readonly<Record<LoadSignal, string>> = {
  errors: 'generated requests fail',
  latency: 'generated requests are too slow',
  size: 'response bodies are empty or much smaller',
};

/**
 * Describes for the headline why the requests that `load` generates failed the analysis: errors, latency or body size.
 * Returns null if the metric does not belong to `load`.
 */
export const describeLoadFailure = (metric: string): InlineText | null => {
  const signal = LOAD_SIGNALS.find((candidate) => formatLoadMetricName(candidate) === metric);
  return signal === undefined ? null : inlineText`${LOAD_FAILURE_TEXTS[signal]}`;
};

/** Describes the body sizes of the responses to generated requests. Their errors and latency are in the table. */
export const describeLoadResults = ({ checks: { load } }: Rollout): readonly InlineText[] => {
  const counts = load === undefined ? null : sumLoadCounts(load, 'size');
  if (counts === null || counts.canary.requests === 0) return [];
  const title = boldText(inlineText`${getMetricTitle([], formatLoadMetricName('size'))}`);
  return [inlineText`${title}: ${formatFailureRates(counts)} too small.`];
};

/** The counts of one `load` request over the whole rollout, as shown in the `result` output. */
export type ResultLoad = { readonly request: string } & Readonly<
  Record<LoadSignal, Readonly<Record<VersionRole, RequestCounts>>>
>;

export const buildLoadResultOutput = ({ plan, checks }: Rollout): readonly ResultLoad[] =>
  (plan.load?.requests ?? []).flatMap((request, index) => {
    const state = checks.load?.requests[index];
    if (state === undefined) return [];
    const getSignalCounts = (signal: LoadSignal) => ({
      canary: state[signal].subject,
      stable: state[signal].reference,
    });
    return [
      {
        request: formatLoadRequest(request),
        errors: getSignalCounts('errors'),
        latency: getSignalCounts('latency'),
        size: getSignalCounts('size'),
      },
    ];
  });
