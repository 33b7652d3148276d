import { formatDuration, formatWeight } from '../../util/format.ts';
import { type AskedWorkflow, isJob, testKind } from '../model/checks.ts';
import type { Command } from '../model/command.ts';
import type { Entry } from '../model/journal.ts';
import type { Event, Rollout } from '../model/rollout.ts';
import { waitsForApproval } from './waiting.ts';

type Say = (rollout: Rollout, text: string, level?: Entry['level']) => Entry;

/** What commands, pauses, approvals and workflows have to say, in sentences. Pure. */
export const commandEntries = (before: Rollout, event: Event, after: Rollout, say: Say): readonly Entry[] => [
  ...(event.kind === 'commanded' ? answered(before, event.command, after, say) : []),
  ...approvalOf(before, after, say),
  ...workflowsOf(before, after, say),
];

const answered = (before: Rollout, command: Command, after: Rollout, say: Say): readonly Entry[] => {
  const asked = after.asked.at(-1);
  if (after.asked.length === before.asked.length || asked === undefined) return [];
  const who = command.by ?? 'somebody with access to the cluster';
  if (asked.refused !== null)
    return [say(before, `${who} asked to ${command.name}; refused: ${asked.refused}`, 'warning')];
  return [say(before, `${who} asked to ${command.name}${consequence(before, command, after)}`)];
};

const consequence = (before: Rollout, { name }: Command, after: Rollout): string => {
  const weight = formatWeight(after.traffic.wanted.canary);
  switch (name) {
    case 'pause':
      return `: the weight stands at ${weight} for ${formatDuration(after.plan.conduct.holdMs)} at most, and is judged`;
    case 'resume':
      return waitsForApproval(before) ? ': that approves this step' : '';
    case 'promote':
      return before.phase === 'progressing' ? ': what is left of the steps is skipped' : '';
    case 'abort':
      return '';
  }
};

const approvalOf = (before: Rollout, after: Rollout, say: Say): readonly Entry[] => {
  if (!waitsForApproval(after) || waitsForApproval(before)) return [];
  const { approvers, timeoutMs } = after.plan.conduct.approval;
  const who = approvers.length === 0 ? 'anybody who may send commands' : approvers.join(', ');
  const comment = after.plan.run.pullRequest === null ? '' : ', or the comment `/canary resume`';
  return [
    say(
      after,
      `waiting for approval by ${who}, ${formatDuration(timeoutMs)} at most; the weight is judged meanwhile. To approve: a job with \`command: resume\`${comment}`,
    ),
  ];
};

// --- workflows and Jobs -------------------------------------------------------

/** What became of the user's own workflows, in sentences. Why one ends the rollout is told where it does. Pure. */
const workflowsOf = (before: Rollout, after: Rollout, say: Say): readonly Entry[] =>
  before.workflows === after.workflows
    ? []
    : (after.workflows ?? []).flatMap((one, index) => {
        const news = sentence(before.workflows?.[index], one);
        return news === null ? [] : [say(after, `the ${testKind(one)} ${one.file} ${news.text}`, news.level)];
      });

type Sentence = Pick<Entry, 'text'> & Partial<Pick<Entry, 'level'>>;

const sentence = (old: AskedWorkflow | undefined, one: AskedWorkflow): Sentence | null => {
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

const ending = ({ state, why, askedAt, endedAt }: AskedWorkflow): Sentence | null => {
  if (state === 'passed') return { text: `passed after ${formatDuration((endedAt ?? askedAt) - askedAt)}` };
  if (state !== 'dropped') return null;
  return why === null
    ? { text: 'was cancelled: nothing waits for it any more' }
    : { text: `could not be cancelled: ${why}`, level: 'warning' };
};
