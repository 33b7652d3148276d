// Renders the top of a rollback report: the failure, the affected routes, the impact on users, the current traffic and
// the next step.

import { withoutFullStop } from '../base/findings/sentence.ts';
import { withMetricTitle } from '../base/model/metric-label.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { formatCount, formatTime } from '../base/util/format.ts';
import { withoutEvidenceScore } from '../core/analysis/figures.ts';
import { getFailedCanaryExpiry } from '../core/rollout/status.ts';
import { describeUserImpact } from './harm.ts';
import {
  boldText,
  type InlineText,
  inlineCode,
  inlineMessage,
  inlineText,
  MAX_MESSAGE_LENGTH,
  toMarkdown,
} from './inline.ts';
import { formatPreciseDuration } from './numbers.ts';
import { explainStableOutage } from './outage.ts';
import { describeAffectedRoutes } from './responses.ts';
import { getNextStepAfterRollback, ROLLBACK_DOCS_PAGE } from './rollback-advice.ts';
import {
  findMetric,
  findStepMetric,
  getLatestStepRecord,
  isTrafficConfirmedOnStable,
  VERIFICATION_LEVEL_TEXTS,
  wasRolloutAborted,
} from './subject.ts';
import { formatRollbackTarget } from './versions.ts';

export const ROLLBACK_DOCS_HINT = `See ${ROLLBACK_DOCS_PAGE}.`;

/** Explains a failed metric with its numbers. Returns null for any other reason, which the headline states. */
export const explainMetricFailure = (rollout: Rollout): InlineText | null => {
  const { reason, phase, plan } = rollout;
  if (reason?.code !== 'metric-failed') return null;
  const metric = findStepMetric(getLatestStepRecord(rollout), reason.metric);
  const isStepVerdict = metric?.verdict === 'failed' && phase !== 'halted';
  const text = isStepVerdict ? withMetricTitle(plan.metrics, metric.name, metric.explanation) : reason.text;
  return inlineText`${inlineMessage(withoutEvidenceScore(withoutFullStop(text)), MAX_MESSAGE_LENGTH)}.`;
};

/** Fewer requests may be probes that the analysis has not recognised. */
const MIN_LATE_REQUESTS = 5;

/**
 * Counts the requests that the canary finished in whole scrapes after the router had confirmed a rollback's weight of
 * 0. Returns 0 if they are too few to doubt the router.
 */
const countRequestsAfterRollback = (rollout: Rollout): number => {
  const counts = rollout.analysis.metrics
    .filter(({ name }) => findMetric(rollout, name).spec?.work === 'requests')
    .map(({ share }) => Math.round(share.canary));
  const requests = Math.max(0, ...counts);
  return requests >= MIN_LATE_REQUESTS ? requests : 0;
};

/** Replaces the time of the traffic's return if the canary's counters contradict it. */
const describeLateRequests = (rollout: Rollout): InlineText | null => {
  const { plan, phase } = rollout;
  // After a selector switch, open connections are expected to stay. An external controller sets its own weights.
  if (plan.target.selectors !== undefined || plan.controller !== undefined) return null;
  const requests = isTrafficConfirmedOnStable(rollout) ? countRequestsAfterRollback(rollout) : 0;
  if (requests === 0) return null;
  const from = formatRollbackTarget(rollout);
  const state =
    phase === 'rolled-back' ? inlineText`All traffic is on ${from} again` : inlineText`Traffic is returning to ${from}`;
  return inlineText`${state}, but the canary counted at least ${formatCount(requests)} more requests at weight 0. Unless those had hung, the router ignored that weight or clients bypassed it.`;
};

const describeTrafficAfterRollback = (rollout: Rollout): InlineText | null => {
  const outage = explainStableOutage(rollout);
  if (outage !== null) return outage;
  const { traffic } = rollout;
  const from = formatRollbackTarget(rollout);
  if (traffic.firstTrafficAt === null) return inlineText`All traffic is on ${from}. The canary never had traffic.`;
  if (rollout.promotion.isUndoing)
    return isTrafficConfirmedOnStable(rollout)
      ? inlineText`All traffic is on ${from}, returned in verified steps.`
      : inlineText`Traffic is returning to ${from} in verified steps.`;
  if (traffic.rollbackDoneAt === null)
    return traffic.rollbackSentAt === null
      ? null
      : inlineText`The rollback to ${from} was sent at ${formatTime(traffic.rollbackSentAt)} and is not confirmed yet.`;
  const lateRequests = describeLateRequests(rollout);
  if (lateRequests !== null) return lateRequests;
  const recheck = rollout.analysis.rechecks?.at(-1);
  // A recheck can follow a control without the canary getting traffic in between.
  const withdrawnAt = rollout.analysis.rechecks?.find(({ restoredAt }) => restoredAt === null)?.startedAt;
  if (recheck?.outcome != null && recheck.restoredAt === null && isTrafficConfirmedOnStable(rollout))
    return inlineText`All traffic is on ${from} again, since the recheck at ${formatTime(withdrawnAt ?? recheck.startedAt)}.`;
  const disruption = rollout.analysis.disruptions?.at(-1);
  if (disruption?.restoredAt === null && isTrafficConfirmedOnStable(rollout))
    return inlineText`All traffic is on ${from} again. The canary lost its pods at ${formatTime(disruption.startedAt)}.`;
  // A step that passed had ended before the verdict.
  const step = getLatestStepRecord(rollout);
  const start = step?.verdict === 'passed' ? traffic.rollbackSentAt : (step?.endedAt ?? traffic.rollbackSentAt);
  const since = wasRolloutAborted(rollout) ? 'the abort' : 'the verdict';
  const durationText =
    start === null ? '' : ` (${formatPreciseDuration(traffic.rollbackDoneAt - start)} after ${since})`;
  const timeText = `${formatTime(traffic.rollbackDoneAt)}${durationText}`;
  if (!isTrafficConfirmedOnStable(rollout))
    return inlineText`The rollback to ${from} was accepted at ${timeText} and is not confirmed yet.`;
  const level = traffic.verificationLevel === null ? '' : `, ${VERIFICATION_LEVEL_TEXTS[traffic.verificationLevel]}`;
  if (rollout.plan.target.selectors !== undefined)
    return inlineText`New connections go to ${from} again, returned at ${timeText}${level}. Open connections reach the canary until its pods exit.`;
  return inlineText`All traffic is on ${from} again, returned at ${timeText}${level}.`;
};

const describeKeptCanaryPods = (rollout: Rollout): InlineText | null => {
  const until = getFailedCanaryExpiry(rollout);
  if (until === null) return null;
  const { namespace, canaryDeployment } = rollout.plan.target;
  const logs = inlineCode(`kubectl -n ${namespace} logs deployment/${canaryDeployment}`);
  return inlineText`Kept without traffic for debugging: ${logs}. Run the release again to retry. The ${inlineCode('abort')} command, the next release, or a sweep after ${formatTime(until)} deletes them.`;
};

/** Advises the user what to do after a rollback. Returns null until the rollback has finished. */
const describeNextStepAfterRollback = (rollout: Rollout): InlineText | null => {
  if (rollout.phase !== 'rolled-back') return null;
  const advice = getNextStepAfterRollback(rollout);
  return advice === null
    ? inlineText`${ROLLBACK_DOCS_HINT}`
    : inlineText`${inlineMessage(advice)}. ${ROLLBACK_DOCS_HINT}`;
};

/**
 * Renders the summary of a rollback as a Markdown list, so that each item starts a new line wherever the report is
 * rendered.
 */
export const renderRollbackSummary = (rollout: Rollout): string =>
  Object.entries({
    'What failed': explainMetricFailure(rollout),
    Routes: describeAffectedRoutes(rollout),
    Impact: describeUserImpact(rollout),
    'Traffic now': describeTrafficAfterRollback(rollout),
    'Canary pods': describeKeptCanaryPods(rollout),
    'What to do next': describeNextStepAfterRollback(rollout),
  })
    .flatMap(([label, line]) =>
      line === null ? [] : [`- ${toMarkdown(inlineText`${boldText(inlineText`${label}`)}: ${line}`)}`],
    )
    .join('\n');
