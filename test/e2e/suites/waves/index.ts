import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type MockGitHub, startMockGitHub } from '../../../sandbox/github/index.ts';
import {
  type ClusterStepRunner,
  readDocumentedWorkflow,
  runDocumentedWorkflow,
} from '../../../sandbox/runner/workflow.ts';
import type { ActionInputs } from '../../harness/action.ts';
import { buildImageRef } from '../../harness/objects.ts';
import { APP_NAME } from '../../harness/scene.ts';
import type { SuiteContext } from '../../harness/shop.ts';
import type { E2eSuite } from '../../harness/suite.ts';
import { createSocketRelay, type RegionStats } from './region.ts';
import { type RunningRegion, startRegion } from './regions.ts';

const REGION_NAMES = ['eu-west', 'us-east', 'ap-south'];

interface WaveCase {
  readonly title: string;
  readonly workflow: 'waves' | 'in step';
  readonly version: string;
  /** Input overrides by region. Pods fail depending on their image tag, so a bad region gets its own tag. */
  readonly inputsByRegion: Readonly<Record<string, ActionInputs>>;
  readonly jobs: Readonly<Record<string, readonly string[]>>;
  /** The expected icon of each row of the comment, followed by the state of the overall commit status. */
  readonly expectedIcons: string;
  readonly versions: readonly string[];
}

const WAVE_CASES: readonly WaveCase[] = [
  {
    title: 'a bad first region',
    workflow: 'waves',
    version: '2.0',
    inputsByRegion: { 'eu-west': { image: buildImageRef(APP_NAME, '2.0-bad'), interval: '60s' } },
    jobs: { first: ['rolled-back'], rest: [] },
    expectedIcons: '🔴 ⚪ ⚪ failure',
    versions: ['1.0', '1.0', '1.0'],
  },
  {
    title: 'a bad region in the second wave',
    workflow: 'waves',
    version: '3.0',
    inputsByRegion: {
      'us-east': { image: buildImageRef(APP_NAME, '3.0-bad'), interval: '60s' },
      'ap-south': { interval: '120s' },
    },
    jobs: { first: ['promoted'], rest: ['rolled-back', 'aborted'] },
    expectedIcons: '🟢 🔴 ⏹️ failure',
    versions: ['3.0', '1.0', '1.0'],
  },
  {
    title: 'all regions at the same time',
    workflow: 'in step',
    version: '4.0',
    inputsByRegion: {},
    jobs: { canary: ['paused', 'paused', 'paused'], finish: ['promoted', 'promoted', 'promoted'], back: [] },
    expectedIcons: '🟢 🟢 🟢 success',
    versions: ['4.0', '4.0', '4.0'],
  },
];

const getPullRequestOfCase = (waveCase: WaveCase): { readonly number: number; readonly headSha: string } => {
  const number = WAVE_CASES.indexOf(waveCase) + 1;
  return { number, headSha: String(number).repeat(40) };
};

const fetchAllRegionStats = (regions: readonly RunningRegion[]): Promise<readonly RegionStats[]> =>
  Promise.all(regions.map((region) => region.facts(null)));

const createRegionStepRunner =
  (
    { claims }: SuiteContext,
    regions: readonly RunningRegion[],
    github: MockGitHub,
    waveCase: WaveCase,
  ): ClusterStepRunner =>
  async (name, stepInputs, cancel) => {
    const region = regions[REGION_NAMES.indexOf(name)];
    if (region === undefined) throw new Error(`there is no region ${name}`);
    const quickInputs = {
      image: buildImageRef(APP_NAME, waveCase.version),
      weights: '20, 50',
      interval: '5s',
      drain: '3s',
    };
    const inputs = { ...stepInputs, ...quickInputs, ...waveCase.inputsByRegion[name], 'github-token': github.token };
    cancel.addEventListener('abort', () => void region.cancel(null));
    const jobResult = await region.run({ inputs, commit: getPullRequestOfCase(waveCase).headSha });
    claims.note(name, jobResult.outputs['reason'] ?? jobResult.tail);
    return jobResult;
  };

const runWaveCase = async (
  context: SuiteContext,
  regions: readonly RunningRegion[],
  github: MockGitHub,
  waveCase: WaveCase,
): Promise<void> => {
  const expectEqual = (label: string, actual: unknown, expected: unknown): void =>
    context.claims.claim(`${waveCase.title}: ${label}`, isDeepStrictEqual(actual, expected), actual);
  const [before, requestsBefore] = [await fetchAllRegionStats(regions), github.requests.length];
  const jobs = await runDocumentedWorkflow(
    readDocumentedWorkflow('guides/multiple-clusters.md', waveCase.workflow),
    createRegionStepRunner(context, regions, github, waveCase),
  );
  const after = await fetchAllRegionStats(regions);
  const { number, headSha } = getPullRequestOfCase(waveCase);
  const comments = github.comments.filter(({ issue }) => issue === number).map(({ body }) => body);
  const overallStatus = github.statuses.findLast(
    ({ sha, context: name }) => sha === headSha && name.endsWith('(all clusters)'),
  );
  const signs = comments.map((body) => [...(body.match(/(?<=^\| )[^|\s-]+/gm) ?? []), overallStatus?.state].join(' '));
  expectEqual('each job has the expected status', jobs, waveCase.jobs);
  expectEqual('one comment has a row for each cluster, and the overall commit status is the worst result', signs, [
    waveCase.expectedIcons,
  ]);
  expectEqual(
    'each cluster runs the expected version',
    after.map(({ versions }) => versions),
    waveCase.versions,
  );
  const requests = after.map((stats, index) => stats.requests - (before[index]?.requests ?? 0));
  if (waveCase.jobs['rest']?.length === 0)
    expectEqual("the second wave's clusters get no API requests", requests.slice(1), [0, 0]);
  context.claims.note('requests to GitHub', github.requests.length - requestsBefore);
  context.claims.print(comments.join('\n'));
};

const runWavesSuite = async (context: SuiteContext): Promise<void> => {
  const { claims, stack, seed } = context;
  const github = await startMockGitHub({ pulls: WAVE_CASES.map(getPullRequestOfCase), basePath: '' });
  const socket = join(stack.folders.run, 'github.sock');
  const gitHubRelay = createSocketRelay({ host: '127.0.0.1', port: Number(new URL(github.url).port) }).listen(socket);
  const regions: RunningRegion[] = [];
  try {
    for (const name of REGION_NAMES) regions.push(await startRegion(name, stack.folders.run, socket, seed));
    for (const waveCase of WAVE_CASES) await runWaveCase(context, regions, github, waveCase);
    const stats = await fetchAllRegionStats(regions);
    const uids = stats.map(({ uid }) => uid.slice(0, 8));
    claims.claim('the regions have three separate API servers', new Set(uids).size === 3, uids);
    for (const { sent, lost } of stats) claims.figure({ kind: 'requests', sent, lost });
    claims.claim(
      'no request is lost',
      stats.every(({ sent, lost }) => sent > 0 && lost === 0),
      stats.map(({ sent, lost }) => `${lost} of ${sent}`),
    );
    claims.claim(
      "every GitHub request matches GitHub's OpenAPI description",
      github.violations.length === 0,
      github.violations,
    );
  } finally {
    await Promise.all([...regions.map((region) => region.stop()), github.stop()]);
    gitHubRelay.close();
  }
};

export const wavesSuite: E2eSuite = {
  name: 'waves',
  title:
    'the workflows in docs/guides/multiple-clusters.md share one comment across three clusters, and a bad region stops the rest',
  runsAlone: true,
  run: runWavesSuite,
};
