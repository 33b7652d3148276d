import { getStateOwner } from '../../base/model/group.ts';
import { findLostAccess } from '../../base/model/lost-access.ts';
import {
  type Notification,
  type ReleaseEvent,
  type ReleaseFacts,
  toPlainTextLine,
} from '../../base/model/notification.ts';
import type { FirstRelease, RunOutcome } from '../../base/model/outcome.ts';
import { isPromotedOrPassed } from '../../base/model/outcome.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import { isTerminalPhase, type Rollout } from '../../base/model/rollout.ts';
import { getStepWeightVerifiedAt } from '../../base/model/trickle.ts';
import { formatWeight } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import { isAwaitingApproval } from '../../core/rollout/status.ts';
import { toSafeLinkUrl } from '../escape.ts';
import { buildReportHeadline } from '../headline.ts';
import { findShortenedMessage, type InlineText, inlineText, toPlainText } from '../inline.ts';
import { buildResultOutput, getFinalWeightPercent } from '../result.ts';
import { formatStepSuffix, formatSubjectName, type ReportSubject, wasRolloutAborted } from '../subject.ts';
import { formatOldAndNewVersion } from '../versions.ts';
import { toNotificationLine } from './blocks.ts';
import { buildFirstReleaseChatLines, buildRolloutChatLines } from './chat-lines.ts';

const buildReleaseStartedEvent = (at: Ms, line: InlineText): ReleaseEvent => ({
  key: 'started',
  kind: 'started',
  at,
  text: toPlainText(line),
  needsAttention: false,
});

const buildReleaseEndedEvent = (kind: ReleaseEvent['kind'], at: Ms, text: string): ReleaseEvent => ({
  key: kind,
  kind,
  at,
  text,
  needsAttention: !isPromotedOrPassed(kind),
});

const listFirstReleaseEvents = (
  { times, subject, status, wholeRelease }: FirstRelease,
  run: RunInfo,
  headline: string,
): readonly ReleaseEvent[] => {
  if (times === null || status === 'planned') return [];
  const isFirst = wholeRelease === undefined || wholeRelease.isFirst;
  const releaseKind = isFirst ? inlineText`first release` : inlineText`release without a canary`;
  const deployment = formatSubjectName(subject.deployment, run.cluster);
  return [
    buildReleaseStartedEvent(times.startedAt, inlineText`${deployment}: ${releaseKind}`),
    buildReleaseEndedEvent(status, times.finishedAt, headline),
  ];
};

const listRolloutEvents = (rollout: Rollout, headline: string, now: Ms): readonly ReleaseEvent[] => {
  const { plan } = rollout;
  const name = formatSubjectName(plan.target.deployment, plan.run.cluster);
  const { oldVersion, newVersion } = formatOldAndNewVersion(plan);
  const steps = rollout.record.steps.flatMap((record, index): readonly ReleaseEvent[] => {
    const [weight, at] = [record.weight, getStepWeightVerifiedAt(record)];
    const step = { number: index + 1, weight: weight / 100 };
    const share = inlineText`${formatWeight(weight)} of traffic on ${newVersion}${formatStepSuffix(plan.steps[index] ?? {})}`;
    const text = toPlainText(inlineText`${name}: ${share} · step ${step.number} of ${plan.steps.length}`);
    return at === null ? [] : [{ key: `step-${step.number}`, kind: 'step', at, text, needsAttention: false, step }];
  });
  return [
    buildReleaseStartedEvent(
      rollout.record.startedAt,
      inlineText`${name}: starting canary ${newVersion} next to ${oldVersion}`,
    ),
    ...steps,
    ...listOutcomeOrWaitEvents(rollout, headline, now),
  ];
};

/**
 * Lists the notification events for a pause or a pending approval in Flagger or Argo Rollouts. The key that identifies
 * an event contains the step, not the time at which the wait began. These controllers do not report that time, so each
 * job would compute a different key for the same wait.
 */
const listExternalControllerWaitEvents = ({ control, step }: Rollout, text: string): readonly ReleaseEvent[] =>
  control.waits.flatMap((wait): readonly ReleaseEvent[] => {
    if (wait.kind !== 'approval' && wait.kind !== 'paused') return [];
    const needsAttention = wait.kind === 'approval';
    const pauses = needsAttention ? '' : `-${control.commands.filter(({ name }) => name === 'pause').length}`;
    return [{ key: `${wait.kind}-${step + 1}${pauses}`, kind: wait.kind, at: wait.since, text, needsAttention }];
  });

/** Lists the events for how a rollout ended, or for the pause or approval that it is waiting on. */
const listOutcomeOrWaitEvents = (rollout: Rollout, text: string, now: Ms): readonly ReleaseEvent[] => {
  const { phase, reason } = rollout;
  const { paused, approval } = rollout.control;
  const at = rollout.record.finishedAt ?? now;
  if (phase === 'promoted' || phase === 'passed') return [buildReleaseEndedEvent(phase, at, text)];
  if (phase === 'rolled-back')
    return [
      {
        ...buildReleaseEndedEvent(wasRolloutAborted(rollout) ? 'aborted' : phase, at, text),
        needsAttention: reason?.code !== 'superseded',
      },
    ];
  // The event's deduplication key contains the number of user commands so far. A `sweep` that finds the same halt every
  // few minutes therefore alerts only once. A new command that ends in a halt alerts again.
  if (phase === 'halted')
    return [{ ...buildReleaseEndedEvent(phase, at, text), key: `halted-${rollout.control.commands.length}` }];
  if (rollout.controllerState !== undefined) return listExternalControllerWaitEvents(rollout, text);
  const hasWaitOfKind = (kind: string): boolean =>
    phase === 'left' || rollout.control.waits.some((wait) => wait.kind === kind);
  const events: ReleaseEvent[] = [];
  if (paused !== null && hasWaitOfKind('paused')) {
    // A pause raises an alert only if a cancelled run caused it. After a pause by the `until` input, a later job of the
    // workflow continues the rollout. A user who sent `pause` already knows.
    const needsAttention = reason?.code === 'cancelled';
    events.push({
      key: `${needsAttention ? 'kept' : 'paused'}-${paused.since}`,
      kind: 'paused',
      at: paused.since,
      text,
      needsAttention,
    });
  }
  if (approval !== null && isAwaitingApproval(rollout) && hasWaitOfKind('approval'))
    events.push({
      key: `approval-${approval.step + 1}`,
      kind: 'approval',
      at: approval.since,
      text,
      needsAttention: true,
    });
  const lostAt = findLostAccess(rollout.record)?.firstAt;
  if (lostAt !== undefined)
    events.push({ key: `access-lost-${lostAt}`, kind: 'access-lost', at: lostAt, text, needsAttention: true });
  return events;
};

/**
 * Builds the notification for a release, or returns null if no release was started. `run` is the current run, and is
 * used for a first release, which has no plan.
 */
export const buildReleaseNotification = (subject: ReportSubject, run: RunInfo, now: Ms): Notification | null => {
  const assembleNotification = (
    facts: ReleaseFacts,
    lines: readonly InlineText[],
    listEvents: (headline: string) => readonly ReleaseEvent[],
  ): Notification => {
    const headlineText = buildReportHeadline(subject, now, facts.cluster);
    const headline = toNotificationLine(headlineText);
    const fullReason = findShortenedMessage(headlineText);
    const isReasonMissing =
      fullReason !== null && !lines.some((line) => toPlainText(line).includes(toPlainText(fullReason)));
    const allLines = isReasonMissing ? [fullReason, ...lines] : lines;
    const blocks = [{ kind: 'lines', lines: allLines.map(toNotificationLine) }] as const;
    return { facts, headline, blocks, events: listEvents(toPlainTextLine(headline)), at: now };
  };
  switch (subject.kind) {
    case 'running':
    case 'finished':
      // No notification is sent until Flagger or Argo Rollouts has picked up the release. The release may still end
      // without changes, and its chat message would then show it as in progress forever.
      if (subject.rollout.controllerState?.status.phase === 'unnoticed' && subject.rollout.record.finishedAt === null)
        return null;
      return assembleNotification(
        buildRolloutNotificationFields(subject.rollout),
        buildRolloutChatLines(subject.rollout),
        (headline) => listRolloutEvents(subject.rollout, headline, now),
      );
    case 'first-release':
      if (subject.times === null) return null;
      return assembleNotification(
        buildReleaseNotificationFields(subject, run),
        buildFirstReleaseChatLines(subject, run),
        (headline) => listFirstReleaseEvents(subject, run, headline),
      );
    default:
      return null;
  }
};

const RUNNING_FACTS = { status: 'running', reasonCode: null, reason: null } as const;

const buildRolloutNotificationFields = (rollout: Rollout): ReleaseFacts => ({
  ...buildReleaseNotificationFields({ kind: 'finished', rollout }, rollout.plan.run),
  deployment: getStateOwner(rollout.plan.target),
  ...(isTerminalPhase(rollout.phase) ? {} : RUNNING_FACTS),
});

const buildReleaseNotificationFields = (outcome: RunOutcome, run: RunInfo): ReleaseFacts => {
  const { rollout, status, reasonCode, reason, steps, harm } = buildResultOutput(outcome);
  return {
    id: rollout?.id ?? '',
    namespace: rollout?.namespace ?? '',
    deployment: rollout?.deployment ?? '',
    cluster: run.cluster ?? null,
    environment: run.environment ?? null,
    repository: run.repository,
    commit: run.commit,
    runUrl: toSafeLinkUrl(run.url ?? ''),
    fromImages: rollout?.fromImages ?? [],
    toImages: rollout?.toImages ?? [],
    status,
    reasonCode,
    reason,
    weight: getFinalWeightPercent(outcome),
    steps,
    harm,
  };
};
