// The state of a history while it is played, and the checks that its steps share.
import { type ActionInputs, type ActionRun, formatLogTail } from '../../../harness/action.ts';
import { getStateConfigMapPath } from '../../../harness/command.ts';
import { getValueAtPath } from '../../../harness/json.ts';
import { createGatewayHttpSender, waitUntilAppResponds } from '../../../harness/traffic.ts';
import { type AppVersion, buildRouteHost } from './application.ts';
import type { History, KillPoint } from './history.ts';
import { type Expectation, listClusterDifferences, type UndoneRelease } from './oracle.ts';
import { type ClusterSnapshot, readSnapshotField } from './snapshot.ts';
import type { Team, WorkflowJob } from './team.ts';

interface LastRelease extends UndoneRelease {
  readonly usedHelm: boolean;
  /** False after a release of only the pod template. An edit of stable's pods is then a release of its own. */
  readonly usedFiles: boolean;
  /** The `deployment` input of its rollback. */
  readonly deployment: string;
}

export interface Playback {
  readonly team: Team;
  readonly history: History;
  readonly events: string[];
  readonly problems: string[];
  /** The snapshot from the end of the previous step. */
  snapshot: ClusterSnapshot;
  files: AppVersion;
  lastRelease: LastRelease | null;
  /** True once another client has set a field of the files. A plain server-side apply would then fail too. */
  mayConflict: boolean;
  runCount: number;
}

export const IMAGE_PATH = 'spec.template.spec.containers[app].image';

export const POD_TEMPLATE_RELEASE = {
  scope: 'pod-template',
  usedHelm: false,
  usedFiles: false,
  deployment: 'web',
} as const;

export const FAST = { 'skip-analysis': 'true' };

const NO_STEPS = { weights: '', interval: '' };

export const createJob = (playback: Playback, inputs: ActionInputs): WorkflowJob => {
  playback.runCount += 1;
  return { inputs, runNumber: playback.runCount, attempt: 1 };
};

export const runCommand = (playback: Playback, command: 'sweep' | 'abort'): Promise<ActionRun> =>
  playback.team.run(createJob(playback, { command, ...NO_STEPS }));

export const listAddedToChart = async ({ team }: Playback, earlier: readonly string[]): Promise<readonly string[]> =>
  (await team.listHelmObjects()).filter((name) => !earlier.includes(name));

export const needsForce = ({ history, mayConflict }: Playback): boolean =>
  mayConflict && (history.tool === 'helm-4' || history.tool === 'server-side');

export const buildHelmInput = (playback: Playback, ...args: readonly string[]): ActionInputs => {
  const words = ['upgrade shop', ...args, ...(playback.history.layout.helmFlags ?? [])];
  if (needsForce(playback)) words.push('--force-conflicts');
  return { helm: words.join(' ') };
};

export const checkStatus = ({ problems }: Playback, run: ActionRun, ...statuses: readonly string[]): void => {
  const { status = '', 'reason-code': code, reason } = run.outputs;
  if (!statuses.includes(status))
    problems.push(
      `the run ended as ${status} (${code}), not ${statuses.join(' or ')}: ${reason ?? formatLogTail(run)}`,
    );
};

export const isRolloutOpen = async ({ team: { app } }: Playback): Promise<boolean> =>
  (await app.context.kube.call('GET', getStateConfigMapPath(app.namespace, 'web'))).status === 200;

/** `report` is the text that must name the new objects that stay, as `Kind name` or `kind/name`. */
export const checkCluster = (
  { problems, snapshot }: Playback,
  { objects, kept }: Expectation,
  report: string,
): void => {
  problems.push(...listClusterDifferences(snapshot, objects));
  for (const name of kept.filter((candidate) => snapshot.has(candidate)))
    if (!new RegExp(`${name.replace('/', '[\\w.]*[ /`]+(?:[\\w-]+/)?')}\\b`, 'i').test(report))
      problems.push(`${name} stays, and the run does not say so`);
};

/** Returns the run if it ended before the kill point. */
export const runUntilKilled = async (
  playback: Playback,
  job: WorkflowJob,
  at: KillPoint,
): Promise<ActionRun | null> => {
  const run = await playback.team.runUntilKilled(job, at);
  if (run === null) playback.events.push('kill');
  else if (at instanceof RegExp) playback.problems.push(`the run made no write that matches ${at}`);
  return run;
};

/** Waits until the route of `web`, and every other one that has its Service, answers through the gateway. */
export const waitForRoutes = async ({ team, snapshot }: Playback): Promise<void> => {
  for (const name of ['web', 'api', 'search']) {
    const rules = readSnapshotField(snapshot, `HTTPRoute/${name}`, 'spec.rules');
    if (name === 'web' || snapshot.has(`Service/${getValueAtPath(rules, 0, 'backendRefs', 0, 'name')}`))
      await waitUntilAppResponds(createGatewayHttpSender(buildRouteHost(name, team.app.namespace)));
  }
};
