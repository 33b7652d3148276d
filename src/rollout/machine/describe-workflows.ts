import { formatDuration } from '../../util/format.ts';
import { type AskedWorkflow, isJob, testKind } from '../model/checks.ts';
import type { Entry } from '../model/journal.ts';
import type { Rollout } from '../model/rollout.ts';

type Say = (rollout: Rollout, text: string, level?: Entry['level']) => Entry;

/** What became of the user's own workflows, in sentences. Why one ends the rollout is told where it does. Pure. */
export const workflowsOf = (before: Rollout, after: Rollout, say: Say): readonly Entry[] =>
  before.workflows === after.workflows
    ? []
    : (after.workflows ?? []).flatMap((one, index) => {
        const told = sentence(before.workflows?.[index], one);
        return told === null ? [] : [say(after, `the ${testKind(one)} ${one.file} ${told.text}`, told.level)];
      });

type Told = Pick<Entry, 'text'> & Partial<Pick<Entry, 'level'>>;

const sentence = (old: AskedWorkflow | undefined, one: AskedWorkflow): Told | null => {
  if (old === undefined) return { text: 'is being started' };
  if (one.endedAt !== null && old.endedAt === null) return ending(one);
  if (one.endedAt !== null) return null;
  const [run, why] = [one.run?.url ?? null, one.why];
  if (run !== null && old.run === null) return { text: `runs: ${run}${why === null ? '' : `; ${why}`}` };
  if (isJob(one) && one.state === 'started' && old.state === 'asked') return { text: 'runs' };
  if (why === null || why === old.why) return null;
  if (one.rateLimitedMs !== old.rateLimitedMs)
    return {
      text: `is delayed: ${why}. The rollout waits, and this time does not count towards \`within\``,
      level: 'warning',
    };
  if (isJob(one) && one.state === 'asked') return { text: `does not run yet: ${why}`, level: 'warning' };
  if (run === null && !isJob(one)) return { text: `has no run yet: ${why}`, level: 'warning' };
  return one.state === 'unheard'
    ? { text: `is not heard of: ${why}`, level: 'warning' }
    : { text: `is under way: ${why}` };
};

const ending = ({ state, why, askedAt, endedAt }: AskedWorkflow): Told | null => {
  if (state === 'passed') return { text: `passed after ${formatDuration((endedAt ?? askedAt) - askedAt)}` };
  if (state !== 'dropped') return null;
  return why === null
    ? { text: 'was cancelled: nothing waits for it any more' }
    : { text: `could not be cancelled: ${why}`, level: 'warning' };
};
