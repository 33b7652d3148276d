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

const started = (at: Ms, line: Inline): ReleaseEvent => ({
  key: 'started',
  kind: 'started',
  at,
  text: toPlain(line),
  calls: false,
});

const ended = (kind: ReleaseEvent['kind'], at: Ms, text: string): ReleaseEvent => ({
  key: kind,
  kind,
  at,
  text,
  calls: kind !== 'promoted',
});

const firstReleaseEvents = (
  { times, subject, status, application }: FirstRelease,
  run: Run,
  headline: string,
): readonly ReleaseEvent[] =>
  times === null || status === 'planned'
    ? []
    : [
        started(
          times.startedAt,
          say`${deploymentIn(subject.deployment, run.cluster)}: ${application === undefined || application.isFirst ? say`first release` : say`release without a canary`}`,
        ),
        ended(status, times.finishedAt, headline),
      ];

const rolloutEvents = (rollout: Rollout, headline: string, now: Ms): readonly ReleaseEvent[] => {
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
    started(rollout.startedAt, say`${name}: starting canary ${to} next to ${from}`),
    ...steps,
    ...standing(rollout, headline, now),
  ];
};

/** An external controller does not say since when it waits: each job would find another time. */
const followedWaits = ({ waits, step, asked }: Rollout, text: string): readonly ReleaseEvent[] =>
  waits.flatMap((wait): readonly ReleaseEvent[] => {
    if (wait.kind !== 'approval' && wait.kind !== 'paused') return [];
    const calls = wait.kind === 'approval';
    const pauses = calls ? '' : `-${asked.filter(({ name }) => name === 'pause').length}`;
    return [{ key: `${wait.kind}-${step + 1}${pauses}`, kind: wait.kind, at: wait.since, text, calls }];
  });

/** How it ended, or whom it waits for. */
const standing = (rollout: Rollout, text: string, now: Ms): readonly ReleaseEvent[] => {
  const { phase, reason, paused, approval } = rollout;
  const at = rollout.finishedAt ?? now;
  if (phase === 'promoted') return [ended(phase, at, text)];
  if (phase === 'rolled-back')
    return [{ ...ended(wasAborted(rollout) ? 'aborted' : phase, at, text), calls: reason?.code !== 'superseded' }];
  // A sweep that meets the same halt again must not call every few minutes; a person's command that ends in one does.
  if (phase === 'halted') return [{ ...ended(phase, at, text), key: `halted-${rollout.asked.length}` }];
  if (rollout.followed !== undefined) return followedWaits(rollout, text);
  const waitsFor = (kind: string): boolean => phase === 'left' || rollout.waits.some((wait) => wait.kind === kind);
  const events: ReleaseEvent[] = [];
  if (paused !== null && waitsFor('paused')) {
    // After `until` the workflow goes on, and who said `pause` knows of it. After a cancel nobody comes.
    const calls = reason?.code === 'cancelled';
    events.push({
      key: `${calls ? 'kept' : 'paused'}-${paused.since}`,
      kind: 'paused',
      at: paused.since,
      text,
      calls,
    });
  }
  if (approval !== null && waitsForApproval(rollout) && waitsFor('approval'))
    events.push({ key: `approval-${approval.step + 1}`, kind: 'approval', at: approval.since, text, calls: true });
  return events;
};

/** null: no release was begun, so nobody outside has anything to know. `run`: this one, for what does not know its own. */
export const notificationOf = (situation: Situation, run: Run, now: Ms): Notification | null => {
  const made = (
    facts: Facts,
    lines: readonly Inline[],
    moments: (headline: string) => readonly ReleaseEvent[],
  ): Notification => {
    const headline = lineOf(headlineOf(situation, now, facts.cluster));
    const blocks = [{ kind: 'lines', lines: lines.map(lineOf) }] as const;
    return { facts, headline, blocks, moments: moments(plainLine(headline)), at: now };
  };
  switch (situation.kind) {
    case 'running':
    case 'finished':
      // It may still end with nothing touched, and its message would stay open for ever.
      if (situation.rollout.followed?.standing.phase === 'unnoticed' && situation.rollout.finishedAt === null)
        return null;
      return made(rolloutFacts(situation.rollout), rolloutLines(situation.rollout), (headline) =>
        rolloutEvents(situation.rollout, headline, now),
      );
    case 'first-release':
      if (situation.times === null) return null;
      return made(factsOf(situation, run), firstReleaseLines(situation, run), (headline) =>
        firstReleaseEvents(situation, run, headline),
      );
    default:
      return null;
  }
};

const RUNNING = { status: 'running', reasonCode: null, reason: null } as const;

const rolloutFacts = (rollout: Rollout): Facts => ({
  ...factsOf({ kind: 'finished', rollout }, rollout.plan.run),
  ...(isTerminal(rollout.phase) ? {} : RUNNING),
});

const factsOf = (outcome: Outcome, run: Run): Facts => {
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
