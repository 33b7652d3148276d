import type { Event, Rollout, StageName } from '../model/rollout.ts';

/** While pods of the canary are waited for. */
const WAITING: readonly StageName[] = ['canary', 'scale', 'capacity'];

/** What does not pass by itself while a pod starts: the kubelet's, the scheduler's and the controller's words. */
const TROUBLE =
  /ErrImage|ImagePullBackOff|InvalidImageName|CrashLoopBackOff|CreateContainer|RunContainer|exit code|Unschedulable|FailedScheduling|Failed\b|cannot be created/;

/** Why the canary does not start, as soon as it is seen; null: nothing speaks against it. Hostile text. */
export const startTrouble = ({ stage, observation }: Rollout): string | null => {
  const problem = WAITING.includes(stage.name) ? (observation?.canary?.problem ?? null) : null;
  return problem !== null && TROUBLE.test(problem) ? problem : null;
};

/** Counts of restarts, times and names of pods are no news. */
const gist = (text: string | null): string =>
  (text ?? '').replace(/^pod \S+: /, '').replace(/; last exit code.*|\d+/g, '');

/** Said once for each new trouble. */
export const podTroubleOf = (before: Rollout, event: Event, after: Rollout): string | null => {
  const now = startTrouble(after);
  if (event.kind !== 'observed' || now === null || gist(now) === gist(startTrouble(before))) return null;
  return `the canary does not start: ${now}`;
};
