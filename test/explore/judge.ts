import { createHash } from 'node:crypto';
import type { Virtual } from '../sandbox/virtual/index.ts';
import { play } from './play.ts';
import { type Broken, brokenIn } from './promises/index.ts';
import { shiftsOf, statusOf } from './reading.ts';
import type { Schedule } from './schedule.ts';
import type { Ran, Story } from './story.ts';

/** What became of a schedule, as far as it is told on. */
export interface Judged {
  readonly schedule: Schedule;
  readonly broken: readonly Broken[];
  /** Of everything that was seen: the same for the same schedule, always. */
  readonly hash: string;
  readonly ended: string;
  /** What happened, and the logs. */
  readonly lines: readonly string[];
}

const hashOf = (story: Story): string =>
  createHash('sha256')
    .update(JSON.stringify({ ...story, moments: [...story.moments] }))
    .digest('hex')
    .slice(0, 12);

const endOf = (run: Ran): string => {
  const how = run.interrupted === null ? '' : ` after a ${run.interrupted.how}`;
  return `${run.name} (${run.command}) ${statusOf(run) || 'said nothing'}${how}, ${run.outputs['reason-code'] ?? '-'}`;
};

const timelineOf = (story: Story): readonly string[] => {
  // As the logs have it, and a little finer.
  const at = (ms: number): string => new Date(ms).toISOString().slice(11, 21);
  const shifts = shiftsOf(story).map(({ at: when, to, byHand }) => ({
    when,
    text: `the canary has ${Math.round(to * 1000) / 10} %${byHand ? ', by hand' : ''}`,
  }));
  const acts = story.happened.map(({ at: when, act }) => ({ when, text: JSON.stringify(act) }));
  const moments = [...story.moments].map(([moment, when]) => ({ when, text: moment }));
  return [...moments, ...shifts, ...acts]
    .sort((one, other) => one.when - other.when)
    .map(({ when, text }) => `${at(when)}  ${text}`);
};

export const judge = async (virtual: Virtual, schedule: Schedule): Promise<Judged> => {
  const story = await play(virtual, schedule);
  const runs = [...story.runs, ...story.rescues];
  return {
    schedule,
    broken: brokenIn(story),
    hash: hashOf(story),
    ended: runs.map(endOf).join('; '),
    lines: [...timelineOf(story), ...runs.flatMap((run) => [`--- ${endOf(run)} ${run.image}`, ...run.log.split('\n')])],
  };
};
