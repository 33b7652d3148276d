import { withoutFullStop } from '../base/findings/sentence.ts';
import { LOGS_METRIC_NAME } from '../base/model/logs.ts';
import { getMetricEntryName, isOnlyPresetMetricOfKind } from '../base/model/metric-label.ts';
import { PODS_METRIC_NAME } from '../base/model/pod-health.ts';
import type { Reason } from '../base/model/reason.ts';
import type { Rollout } from '../base/model/rollout.ts';
import type { PresetFailureCause } from '../base/model/signals.ts';
import { isWorker } from '../base/model/worker.ts';
import type { Ms } from '../base/util/units.ts';
import { withoutEvidenceScore } from '../core/analysis/figures.ts';
import { wereCallsCancelled } from './client-errors.ts';
import { describeThresholdFailure } from './gates.ts';
import { type InlineText, inlineCode, inlineText, linkWorkflowRuns, toHeadlineClause } from './inline.ts';
import { describeLoadFailure } from './load.ts';

/** Formats a reason as a clause of the headline, without its final full stop. */
export const formatReasonClause = (reason: Reason, now: Ms): InlineText =>
  linkWorkflowRuns(withoutFullStop(reason.text), now);

/**
 * Formats the rollout's reason for the end of the headline. A failed metric is only named, because its numbers are
 * reported below the headline.
 */
export const formatReasonSuffix = (rollout: Rollout, now: Ms): InlineText => {
  const { reason, plan } = rollout;
  if (reason === null) return inlineText``;
  if (reason.cause === 'oom-killed') return inlineText`: the canary ran out of memory (OOMKilled)`;
  if (reason.code === 'metric-failed' && reason.metric !== null)
    return inlineText`: ${describeFailedMetric(rollout, reason.metric, reason.cause)}`;
  const images = plan.target.images.map(({ image }) => image);
  return inlineText`: ${toHeadlineClause(withoutEvidenceScore(reason.text), now, images)}`;
};

/** Follows the word "aborted", which the reason of an `abort` would repeat. */
export const formatAbortCause = (rollout: Rollout, now: Ms): InlineText => {
  const sender = rollout.reason?.abortedBy;
  return sender === undefined
    ? formatReasonSuffix(rollout, now)
    : inlineText`, ${toHeadlineClause(`by ${sender}`, now)}`;
};

const CAUSE_TEXTS: Readonly<Record<PresetFailureCause, string>> = {
  'client-errors': 'redirects or client errors where stable succeeds',
  unanswered: 'requests get no response',
  'no-users': 'the canary serves no users',
  'not-scraped': 'the canary is not scraped',
  'shared-counters': 'worker processes share their counters',
  'per-route': 'one route fails',
  overload: 'both versions degraded',
  'breaks-stable': 'the old version fails beside it',
};

const describeCause = (rollout: Rollout, cause: PresetFailureCause): string => {
  if (wereCallsCancelled(rollout)) return 'calls time out';
  return cause === 'unanswered' && isWorker(rollout.plan) ? 'the canary finishes too few jobs' : CAUSE_TEXTS[cause];
};

/**
 * Describes a failed metric for the headline. The wording depends on its kind, because slow requests and threshold
 * breaches are not errors.
 */
const describeFailedMetric = (rollout: Rollout, name: string, cause?: PresetFailureCause): InlineText => {
  const { plan } = rollout;
  const { pods } = rollout.analysis;
  const kind = plan.metrics.find((spec) => spec.name === name)?.kind;
  const hasCrashed = pods !== undefined && pods.canary.restarts >= Math.max(1, pods.canary.readinessFailures);
  if (kind === undefined && name === PODS_METRIC_NAME)
    return hasCrashed ? inlineText`its pods keep crashing` : inlineText`its pods keep failing their probes`;
  if (kind === undefined && name === LOGS_METRIC_NAME) return inlineText`it logs more errors than stable`;
  if (kind === undefined) return describeLoadFailure(name) ?? inlineText`${inlineCode(name)} is outside its threshold`;
  const restartNote = hasCrashed && pods.stable.restarts === 0 ? ', and a canary pod restarted' : '';
  const thresholdFailure = cause === undefined ? describeThresholdFailure(rollout, name) : null;
  if (thresholdFailure !== null) return inlineText`${thresholdFailure}${restartNote}`;

  let symptom = kind === 'latency' ? 'latency too high' : 'error rate too high';
  if (cause !== undefined) symptom = describeCause(rollout, cause);
  const source = isOnlyPresetMetricOfKind(plan.metrics, name)
    ? ''
    : inlineText` (${inlineCode(getMetricEntryName(name))})`;
  return inlineText`${symptom}${source}${restartNote}`;
};
