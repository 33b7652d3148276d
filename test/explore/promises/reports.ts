import { statusOf } from '../reading.ts';
import { actsOf } from '../schedule.ts';
import type { Ran, Story } from '../story.ts';
import { first, type Promised } from './promise.ts';

const secretKept: Promised = {
  says: 'no secret is ever shown',
  brokenBy: ({ runs, rescues, comments, statuses, versions, secrets }) => {
    const texts = [
      ...[...runs, ...rescues].map(({ name, everything }) => [name, everything] as const),
      ...comments.map(({ id, body }) => [`comment ${id}`, body] as const),
      ...statuses.map(({ description }) => ['the commit status', description] as const),
      ...versions.map(({ kind, name, object }) => [`${kind} ${name}`, JSON.stringify(object)] as const),
    ];
    const shown = first(texts, ([where, text]) => (secrets.some((secret) => text.includes(secret)) ? where : null));
    return shown ?? first(runs, ({ name, leaks }) => (leaks.length === 0 ? null : `${name}: ${leaks[0]}`));
  },
};

const secretMasked: Promised = {
  says: 'every secret is masked for whatever else prints it',
  brokenBy: ({ runs, schedule, secrets }) => {
    const [password = ''] = secrets;
    if (schedule.shape.metrics === 'scrape') return null;
    return first(runs, ({ name, masks, interrupted }) =>
      interrupted !== null || masks.some((mask) => mask.includes(password)) ? null : `${name} did not mask ${password}`,
    );
  },
};

const keepsToContract: Promised = {
  says: 'GitHub is asked as it describes itself',
  brokenBy: ({ violations }) => violations[0] ?? null,
};

const plain = (text: string): string => text.replaceAll(/[`*]|&nbsp;|&#8203;/g, '').replaceAll(/\s+/g, ' ');

const STATES: Readonly<Record<string, string>> = {
  promoted: 'success',
  paused: 'pending',
  'rolled-back': 'failure',
  aborted: 'failure',
  halted: 'failure',
};

/** Only where nobody else reports on the same commit, and GitHub answers. */
const concluded = ({ schedule, runs, rescues }: Story): Ran | null => {
  const isHeard = actsOf(schedule, 'trouble').every(({ side }) => side !== 'github') && schedule.latency.spikes === 0;
  const [run] = runs;
  if (!isHeard || runs.length !== 1 || rescues.length > 0 || run === undefined || run.interrupted !== null) return null;
  return statusOf(run) in STATES ? run : null;
};

const allSayTheSame: Promised = {
  says: 'the log’s last line, the commit status and the comment say the same',
  brokenBy: (story) => {
    const run = concluded(story);
    if (run === null) return null;
    const status = story.statuses.at(-1);
    const comment = plain(story.comments.find(({ body }) => body.startsWith('<!--'))?.body ?? '');
    if (status?.state !== STATES[statusOf(run)]) return `${statusOf(run)}, and the commit is ${status?.state}`;
    const said = plain(run.lastLine.replace(/…$/, ''));
    if (status?.description !== run.lastLine.replace(/^\S+ /, ''))
      return `"${status?.description}" is not "${run.lastLine}"`;
    return comment.includes(said) ? null : `the comment does not say "${run.lastLine}"`;
  },
};

export const reports: readonly Promised[] = [secretKept, secretMasked, keepsToContract, allSayTheSame];
