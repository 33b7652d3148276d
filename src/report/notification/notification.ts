import { isTerminal } from '../../rollout/machine/stage.ts';
import { type Facts, type Notification, plainLine, type ReleaseEvent } from '../../rollout/model/notification.ts';
import type { Outcome } from '../../rollout/model/outcome.ts';
import type { Run } from '../../rollout/model/plan.ts';
import type { Rollout } from '../../rollout/model/rollout.ts';
import type { Ms } from '../../util/units.ts';
import { renderComment } from '../comment.ts';
import { safeUrl } from '../escape.ts';
import { finalWeight, resultOf } from '../result.ts';
import type { Situation } from '../subject.ts';
import { shownOf } from './blocks.ts';
import { firstReleaseEvents, rolloutEvents } from './events.ts';

/** null: no release was begun, so nobody outside has anything to know. `run`: this one, for what does not know its own. */
export const notificationOf = (situation: Situation, run: Run, now: Ms): Notification | null => {
  const made = (facts: Facts, moments: (headline: string) => readonly ReleaseEvent[]): Notification => {
    // Logs of pods stay where the repository's own rights guard them.
    const extras = { now, journal: [], pods: [], podLines: false, cluster: facts.cluster };
    const shown = shownOf(renderComment(situation, extras));
    return { facts, ...shown, moments: moments(plainLine(shown.headline)), at: now };
  };
  switch (situation.kind) {
    case 'running':
    case 'finished':
      // It may still end with nothing touched, and its message would stay open for ever.
      if (situation.rollout.followed?.standing.phase === 'unnoticed' && situation.rollout.finishedAt === null)
        return null;
      return made(rolloutFacts(situation.rollout), (headline) => rolloutEvents(situation.rollout, headline, now));
    case 'first-release':
      if (situation.times === null) return null;
      return made(factsOf(situation, run), (headline) => firstReleaseEvents(situation, run, headline));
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
