// Renders the top of a rollback report: the failure, the affected routes, the impact on users, the current traffic and
// the next step.

import { nextStepAfter, ROLLED_BACK_PAGE } from '../findings/advice-by-reason.ts';
import { heldUntil } from '../rollout/machine/held-canary.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { formatTime } from '../util/format.ts';
import { harmLine } from './harm.ts';
import { code, type Inline, prose, say, strong, toMarkdown } from './inline.ts';
import { exactDuration } from './numbers.ts';
import { explainOutage } from './outage.ts';
import { affectedRoutes } from './responses.ts';
import { currentStep, isReturned, metricOf, returnedTo, VERIFICATION_LEVELS, wasAborted } from './subject.ts';

export const SEE_ROLLED_BACK = `See ${ROLLED_BACK_PAGE}.`;

/** This limit is generous, because a reason can contain a verdict and, after a halt, also the error that followed. */
const MAX_REASON_LENGTH = 1_200;

/**
 * Explains a failed metric with its numbers. Returns null for any other reason, which the headline already states in
 * full.
 */
export const whatFailed = (rollout: Rollout): Inline | null => {
  const { reason, phase } = rollout;
  if (reason?.code !== 'metric-failed') return null;
  const metric = metricOf(currentStep(rollout), reason.metric);
  return metric?.verdict === 'failed' && phase !== 'halted'
    ? say`${code(metric.name)}: ${prose(metric.explanation)}.`
    : say`${prose(reason.text.replace(/\.$/, ''), MAX_REASON_LENGTH)}.`;
};

const describeTrafficAfterRollback = (rollout: Rollout): Inline | null => {
  const outage = explainOutage(rollout);
  if (outage !== null) return outage;
  const { traffic } = rollout;
  const from = returnedTo(rollout);
  if (traffic.firstAt === null) return say`All traffic is on ${from}. The canary never had traffic.`;
  if (rollout.undoes)
    return isReturned(rollout)
      ? say`All traffic is on ${from}, returned in verified steps.`
      : say`Traffic is returning to ${from} in verified steps.`;
  if (traffic.wayBackDoneAt === null)
    return traffic.wayBackSentAt === null
      ? null
      : say`The rollback to ${from} was sent at ${formatTime(traffic.wayBackSentAt)} and is not confirmed yet.`;
  const start = currentStep(rollout)?.endedAt ?? traffic.wayBackSentAt;
  const since = wasAborted(rollout) ? 'the abort' : 'the verdict';
  const durationText = start === null ? '' : ` (${exactDuration(traffic.wayBackDoneAt - start)} after ${since})`;
  const timeText = `${formatTime(traffic.wayBackDoneAt)}${durationText}`;
  if (!isReturned(rollout)) return say`The rollback to ${from} was accepted at ${timeText} and is not confirmed yet.`;
  const level = traffic.rung === null ? '' : `, ${VERIFICATION_LEVELS[traffic.rung]}`;
  if (rollout.plan.target.selectors !== undefined)
    return say`New connections go to ${from} again, returned at ${timeText}${level}. Open connections reach the canary until its pods exit.`;
  return say`All traffic is on ${from} again, returned at ${timeText}${level}.`;
};

const describeKeptCanaryPods = (rollout: Rollout): Inline | null => {
  const until = heldUntil(rollout);
  if (until === null) return null;
  const { namespace, canaryDeployment } = rollout.plan.target;
  const logs = code(`kubectl -n ${namespace} logs deployment/${canaryDeployment}`);
  return say`Kept without traffic for debugging: ${logs}. Re-run this job to retry. ${code('command: abort')}, the next release, or a sweep after ${formatTime(until)} deletes them.`;
};

/** The next step is only shown once the rollback has finished. */
const describeNextStepAfterRollback = ({ phase, reason }: Rollout): Inline | null => {
  if (phase !== 'rolled-back') return null;
  const advice = reason && nextStepAfter(reason);
  return advice === null ? say`${SEE_ROLLED_BACK}` : say`${prose(advice)}. ${SEE_ROLLED_BACK}`;
};

/** The summary is a Markdown list, so that each item starts a new line wherever the report is rendered. */
export const rollbackList = (rollout: Rollout): string =>
  Object.entries({
    'What failed': whatFailed(rollout),
    Routes: affectedRoutes(rollout),
    Impact: harmLine(rollout),
    'Traffic now': describeTrafficAfterRollback(rollout),
    'Canary pods': describeKeptCanaryPods(rollout),
    'What to do next': describeNextStepAfterRollback(rollout),
  })
    .flatMap(([label, line]) => (line === null ? [] : [`- ${toMarkdown(say`${strong(say`${label}`)}: ${line}`)}`]))
    .join('\n');
