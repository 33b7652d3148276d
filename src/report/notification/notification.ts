import { isTerminal } from '../../rollout/machine/stage.ts';
import { waitsForApproval } from '../../rollout/machine/waiting.ts';
import { type Facts, type Notification, plainLine, type ReleaseEvent } from '../../rollout/model/notification.ts';
import type { FirstRelease, Outcome } from '../../rollout/model/outcome.ts';
import type { Run } from '../../rollout/model/plan.ts';
import type { Rollout } from '../../rollout/model/rollout.ts';
import { formatWeight } from '../../util/format.ts';
import type { Ms } from '../../util/units.ts';
import { safeUrl } from '../escape.ts';
import { headline as headlineOf } from '../headline.ts';
import { type Inline, say, toPlain } from '../inline.ts';
import { finalWeight, resultOf } from '../result.ts';
import { deploymentIn, extraTrafficText, type Situation, versions, wasAborted } from '../subject.ts';
import { lineOf } from './blocks.ts';
import { firstReleaseLines, rolloutLines } from './chat-lines.ts';

const buildReleaseStartedEvent = (at: Ms, line: Inline): ReleaseEvent => ({
  key: 'started',
  kind: 'started',
  at,
  text: toPlain(line),
  calls: false,
});

const buildReleaseEndedEvent = (kind: ReleaseEvent['kind'], at: Ms, text: string): ReleaseEvent => ({
  key: kind,
  kind,
  at,
  text,
  calls: kind !== 'promoted',
});

const listFirstReleaseEvents = (
  { times, subject, status, application }: FirstRelease,
  run: Run,
  headline: string,
): readonly ReleaseEvent[] =>
  times === null || status === 'planned'
    ? []
    : [
        buildReleaseStartedEvent(
          times.startedAt,
          say`${deploymentIn(subject.deployment, run.cluster)}: ${application === undefined || application.isFirst ? say`first release` : say`release without a canary`}`,
        ),
        buildReleaseEndedEvent(status, times.finishedAt, headline),
      ];

const listRolloutEvents = (rollout: Rollout, headline: string, now: Ms): readonly ReleaseEvent[] => {
  const { plan } = rollout;
  const name = deploymentIn(plan.target.deployment, plan.run.cluster);
  const { from, to } = versions(plan);
  const steps = rollout.steps.flatMap(({ weight, verifiedAt: at }, index): readonly ReleaseEvent[] => {
    const step = { number: index + 1, weight: weight / 100 };
    const share = say`${formatWeight(weight)} of traffic on ${to}${extraTrafficText(plan.steps[index] ?? {})}`;
    const text = toPlain(say`${name}: ${share} · step ${step.number} of ${plan.steps.length}`);
    return at === null ? [] : [{ key: `step-${step.number}`, kind: 'step', at, text, calls: false, step }];
  });
  return [
    buildReleaseStartedEvent(rollout.startedAt, say`${name}: starting canary ${to} next to ${from}`),
    ...steps,
    ...listOutcomeOrWaitEvents(rollout, headline, now),
  ];
};

/**
 * An external controller does not report when a wait began, so each job would see a different time. The event key
 * therefore uses the step instead.
 */
const listControllerWaitEvents = ({ waits, step, asked }: Rollout, text: string): readonly ReleaseEvent[] =>
  waits.flatMap((wait): readonly ReleaseEvent[] => {
    if (wait.kind !== 'approval' && wait.kind !== 'paused') return [];
    const needsAttention = wait.kind === 'approval';
    const pauses = needsAttention ? '' : `-${asked.filter(({ name }) => name === 'pause').length}`;
    return [{ key: `${wait.kind}-${step + 1}${pauses}`, kind: wait.kind, at: wait.since, text, calls: needsAttention }];
  });

/** Lists the events for how a rollout ended, or for the pause or approval that it is waiting on. */
const listOutcomeOrWaitEvents = (rollout: Rollout, text: string, now: Ms): readonly ReleaseEvent[] => {
  const { phase, reason, paused, approval } = rollout;
  const at = rollout.finishedAt ?? now;
  if (phase === 'promoted') return [buildReleaseEndedEvent(phase, at, text)];
  if (phase === 'rolled-back')
    return [
      {
        ...buildReleaseEndedEvent(wasAborted(rollout) ? 'aborted' : phase, at, text),
        calls: reason?.code !== 'superseded',
      },
    ];
  // A sweep that finds the same halt again must not alert every few minutes. A user's command that ends in a halt does
  // alert again.
  if (phase === 'halted')
    return [{ ...buildReleaseEndedEvent(phase, at, text), key: `halted-${rollout.asked.length}` }];
  if (rollout.followed !== undefined) return listControllerWaitEvents(rollout, text);
  const hasWaitOfKind = (kind: string): boolean => phase === 'left' || rollout.waits.some((wait) => wait.kind === kind);
  const events: ReleaseEvent[] = [];
  if (paused !== null && hasWaitOfKind('paused')) {
    // Only a pause after a cancelled run raises an alert. After `until` the workflow continues, and a user who sent
    // `pause` already knows.
    const needsAttention = reason?.code === 'cancelled';
    events.push({
      key: `${needsAttention ? 'kept' : 'paused'}-${paused.since}`,
      kind: 'paused',
      at: paused.since,
      text,
      calls: needsAttention,
    });
  }
  if (approval !== null && waitsForApproval(rollout) && hasWaitOfKind('approval'))
    events.push({ key: `approval-${approval.step + 1}`, kind: 'approval', at: approval.since, text, calls: true });
  return events;
};

/**
 * Builds the notification for a release, or returns null if no release was started. `run` is the current run, and is
 * used for a first release, which has no plan.
 */
export const notificationOf = (subject: Situation, run: Run, now: Ms): Notification | null => {
  const assembleNotification = (
    facts: Facts,
    lines: readonly Inline[],
    listEvents: (headline: string) => readonly ReleaseEvent[],
  ): Notification => {
    const headline = lineOf(headlineOf(subject, now, facts.cluster));
    const blocks = [{ kind: 'lines', lines: lines.map(lineOf) }] as const;
    return { facts, headline, blocks, moments: listEvents(plainLine(headline)), at: now };
  };
  switch (subject.kind) {
    case 'running':
    case 'finished':
      // A release that the external controller has not picked up may still end without changes, and its message would
      // then stay open forever.
      if (subject.rollout.followed?.standing.phase === 'unnoticed' && subject.rollout.finishedAt === null) return null;
      return assembleNotification(buildRolloutFacts(subject.rollout), rolloutLines(subject.rollout), (headline) =>
        listRolloutEvents(subject.rollout, headline, now),
      );
    case 'first-release':
      if (subject.times === null) return null;
      return assembleNotification(buildReleaseFacts(subject, run), firstReleaseLines(subject, run), (headline) =>
        listFirstReleaseEvents(subject, run, headline),
      );
    default:
      return null;
  }
};

const RUNNING_FACTS = { status: 'running', reasonCode: null, reason: null } as const;

const buildRolloutFacts = (rollout: Rollout): Facts => ({
  ...buildReleaseFacts({ kind: 'finished', rollout }, rollout.plan.run),
  ...(isTerminal(rollout.phase) ? {} : RUNNING_FACTS),
});

const buildReleaseFacts = (outcome: Outcome, run: Run): Facts => {
  const { rollout, status, reasonCode, reason, steps, harm } = resultOf(outcome);
  return {
    id: rollout?.id ?? '',
    namespace: rollout?.namespace ?? '',
    deployment: rollout?.deployment ?? '',
    cluster: run.cluster ?? null,
    environment: run.environment ?? null,
    repository: run.repository,
    commit: run.commit,
    runUrl: safeUrl(run.url ?? ''),
    fromImages: rollout?.fromImages ?? [],
    toImages: rollout?.toImages ?? [],
    status,
    reasonCode,
    reason,
    weight: finalWeight(outcome),
    steps,
    harm,
  };
};
