import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type GitHub, startGitHub } from '../../../sandbox/github/index.ts';
import { documented, playWorkflow, type RunStep } from '../../../sandbox/runner/workflow.ts';
import type { Inputs } from '../../harness/action.ts';
import { imageOf } from '../../harness/objects.ts';
import { APP } from '../../harness/scene.ts';
import type { Context } from '../../harness/shop.ts';
import type { Suite } from '../../harness/suite.ts';
import { type Facts, relay } from './region.ts';
import { type Region, startRegion } from './regions.ts';

const NAMES = ['eu-west', 'us-east', 'ap-south'];

interface Play {
  readonly title: string;
  readonly workflow: 'waves' | 'in step';
  readonly version: string;
  /** Pods fail by their tag, so a bad region has one of its own. */
  readonly odd: Readonly<Record<string, Inputs>>;
  readonly jobs: Readonly<Record<string, readonly string[]>>;
  /** Of the rows, and the state of all. */
  readonly signs: string;
  readonly versions: readonly string[];
}

const PLAYS: readonly Play[] = [
  {
    title: 'a bad first region',
    workflow: 'waves',
    version: '2.0',
    odd: { 'eu-west': { image: imageOf(APP, '2.0-bad'), interval: '60s' } },
    jobs: { first: ['rolled-back'], rest: [] },
    signs: '🔴 ⚪ ⚪ failure',
    versions: ['1.0', '1.0', '1.0'],
  },
  {
    title: 'a bad region in the second wave',
    workflow: 'waves',
    version: '3.0',
    odd: { 'us-east': { image: imageOf(APP, '3.0-bad'), interval: '60s' }, 'ap-south': { interval: '120s' } },
    jobs: { first: ['promoted'], rest: ['rolled-back', 'aborted'] },
    signs: '🟢 🔴 ⏹️ failure',
    versions: ['3.0', '1.0', '1.0'],
  },
  {
    title: 'all in step',
    workflow: 'in step',
    version: '4.0',
    odd: {},
    jobs: { canary: ['paused', 'paused', 'paused'], finish: ['promoted', 'promoted', 'promoted'], back: [] },
    signs: '🟢 🟢 🟢 success',
    versions: ['4.0', '4.0', '4.0'],
  },
];

const pullOf = (play: Play): { readonly number: number; readonly headSha: string } => {
  const number = PLAYS.indexOf(play) + 1;
  return { number, headSha: String(number).repeat(40) };
};

const factsOf = (regions: readonly Region[]): Promise<readonly Facts[]> =>
  Promise.all(regions.map((one) => one.facts(null)));

const stepOf =
  ({ claims }: Context, regions: readonly Region[], github: GitHub, play: Play): RunStep =>
  async (name, given, cancel) => {
    const region = regions[NAMES.indexOf(name)];
    if (region === undefined) throw new Error(`there is no region ${name}`);
    const quick = { image: imageOf(APP, play.version), weights: '20, 50', interval: '5s', drain: '3s' };
    const inputs = { ...given, ...quick, ...play.odd[name], 'github-token': github.token };
    cancel.addEventListener('abort', () => void region.cancel(null));
    const ended = await region.run({ inputs, commit: pullOf(play).headSha });
    claims.note(name, ended.outputs['reason'] ?? ended.tail);
    return ended;
  };

const playOne = async (context: Context, regions: readonly Region[], github: GitHub, play: Play): Promise<void> => {
  const claim = (what: string, is: unknown, wanted: unknown): void =>
    context.claims.claim(`${play.title}: ${what}`, isDeepStrictEqual(is, wanted), is);
  const [before, asked] = [await factsOf(regions), github.requests.length];
  const jobs = await playWorkflow(
    documented('guides/multiple-clusters.md', play.workflow),
    stepOf(context, regions, github, play),
  );
  const after = await factsOf(regions);
  const { number, headSha } = pullOf(play);
  const comments = github.comments.filter(({ issue }) => issue === number).map(({ body }) => body);
  const all = github.statuses.findLast(({ sha, context: name }) => sha === headSha && name.endsWith('(all clusters)'));
  const signs = comments.map((body) => [...(body.match(/(?<=^\| )[^|\s-]+/gm) ?? []), all?.state].join(' '));
  claim('jobs', jobs, play.jobs);
  claim('one comment, a row each, the status of the worst', signs, [play.signs]);
  claim(
    'what the clusters run',
    after.map(({ versions }) => versions),
    play.versions,
  );
  const requests = after.map((facts, index) => facts.requests - (before[index]?.requests ?? 0));
  if (play.jobs['rest']?.length === 0) claim('requests to the clusters behind it', requests.slice(1), [0, 0]);
  context.claims.note('requests to GitHub', github.requests.length - asked);
  context.claims.print(comments.join('\n'));
};

const run = async (context: Context): Promise<void> => {
  const { claims, stack, seed } = context;
  const github = await startGitHub({ pulls: PLAYS.map(pullOf), basePath: '' });
  const socket = join(stack.folders.run, 'github.sock');
  const door = relay({ host: '127.0.0.1', port: Number(new URL(github.url).port) }).listen(socket);
  const regions: Region[] = [];
  try {
    for (const name of NAMES) regions.push(await startRegion(name, stack.folders.run, socket, seed));
    for (const play of PLAYS) await playOne(context, regions, github, play);
    const facts = await factsOf(regions);
    const uids = facts.map(({ uid }) => uid.slice(0, 8));
    claims.claim('they are three API servers', new Set(uids).size === 3, uids);
    for (const { sent, lost } of facts) claims.figure({ kind: 'requests', sent, lost });
    claims.claim(
      'no request is lost',
      facts.every(({ sent, lost }) => sent > 0 && lost === 0),
      facts.map(({ sent, lost }) => `${lost} of ${sent}`),
    );
    claims.claim('GitHub is asked as it describes itself', github.violations.length === 0, github.violations);
  } finally {
    await Promise.all([...regions.map((region) => region.stop()), github.stop()]);
    door.close();
  }
};

export const waves: Suite = {
  name: 'waves',
  title:
    'the workflows of docs/guides/multiple-clusters.md on three stacks: one comment, and a bad region stops those behind it',
  alone: true,
  run,
};
