import type { Event, Rollout, StageName } from '../model/rollout.ts';

/** Stages that wait for canary pods. */
const WAITING: readonly StageName[] = ['canary', 'scale', 'capacity'];

const failureOf = ({ stage, observation }: Rollout): string | null =>
  WAITING.includes(stage.name) ? (observation?.canary?.failure ?? null) : null;

/** Why the canary fails to start; null while it is merely starting. Untrusted text. */
export const startTrouble = (rollout: Rollout): string | null =>
  failureOf(rollout) === null ? null : (rollout.observation?.canary?.problem ?? null);

/** Logged when the reason changes, not for every restart or pod. */
export const podTroubleOf = (before: Rollout, event: Event, after: Rollout): string | null => {
  const problem = startTrouble(after);
  if (event.kind !== 'observed' || problem === null || failureOf(after) === failureOf(before)) return null;
  return `The canary is failing to start: ${problem}`;
};
