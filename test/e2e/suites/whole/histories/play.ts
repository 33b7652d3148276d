// Plays one history on the stack, and compares the cluster with the oracle after each step.
import { type ActionInputs, type ActionRun, formatLogTail } from '../../../harness/action.ts';
import { getStateConfigMapPath } from '../../../harness/command.ts';
import { getValueAtPath } from '../../../harness/json.ts';
import { createGatewayHttpSender, waitUntilAppResponds } from '../../../harness/traffic.ts';
import { type AppVersion, buildRouteHost, buildShopImage, PATH_FAULTS, PRUNE_SELECTOR } from './application.ts';
import { getHandEdit, type HandEditName } from './hand-edits.ts';
import {
  type FilesRelease,
  type History,
  type HistoryStep,
  type ImageRelease,
  type Incident,
  isHelmTool,
  type KillPoint,
  type Rollback,
} from './history.ts';
import {
  type Expectation,
  expectAfterRejection,
  expectAfterRollback,
  listClusterDifferences,
  listLostData,
  type UndoneRelease,
} from './oracle.ts';
import { type ClusterSnapshot, readSnapshotField, takeClusterSnapshot } from './snapshot.ts';
import type { Team, WorkflowJob } from './team.ts';

export interface HistoryResult {
  /** The first step that went wrong. The number after the last step is the team's final deploy. */
  readonly failure: { readonly step: number; readonly problems: readonly string[] } | null;
  /** One word for each thing that was checked, such as `rollback`, for the suite's totals. */
  readonly events: readonly string[];
}

interface LastRelease extends UndoneRelease {
  readonly usedHelm: boolean;
  /** False after a release of only the pod template. An edit of stable's pods is then a release of its own. */
  readonly usedFiles: boolean;
  /** The `deployment` input of its rollback. */
  readonly deployment: string;
}

interface Playback {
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

const IMAGE_PATH = 'spec.template.spec.containers[app].image';
const POD_TEMPLATE_RELEASE = { scope: 'pod-template', usedHelm: false, usedFiles: false, deployment: 'web' } as const;
const FAST = { 'skip-analysis': 'true' };
const NO_STEPS = { weights: '', interval: '' };

const createJob = (playback: Playback, inputs: ActionInputs): WorkflowJob => {
  playback.runCount += 1;
  return { inputs, runNumber: playback.runCount, attempt: 1 };
};

const runCommand = (playback: Playback, command: 'sweep' | 'abort'): Promise<ActionRun> =>
  playback.team.run(createJob(playback, { command, ...NO_STEPS }));

const needsForce = ({ history, mayConflict }: Playback): boolean =>
  mayConflict && (history.tool === 'helm-4' || history.tool === 'server-side');

const buildHelmInput = (playback: Playback, ...args: readonly string[]): ActionInputs => {
  const words = ['upgrade shop', ...args, ...(playback.history.layout.helmFlags ?? [])];
  if (needsForce(playback)) words.push('--force-conflicts');
  return { helm: words.join(' ') };
};

const checkStatus = ({ problems }: Playback, run: ActionRun, ...statuses: readonly string[]): void => {
  const { status = '', 'reason-code': code, reason } = run.outputs;
  if (!statuses.includes(status))
    problems.push(
      `the run ended as ${status} (${code}), not ${statuses.join(' or ')}: ${reason ?? formatLogTail(run)}`,
    );
};

const isRolloutOpen = async ({ team: { app } }: Playback): Promise<boolean> =>
  (await app.context.kube.call('GET', getStateConfigMapPath(app.namespace, 'web'))).status === 200;

/** `report` is the text that must name the new objects that stay, as `Kind name` or `kind/name`. */
const checkCluster = ({ problems, snapshot }: Playback, { objects, kept }: Expectation, report: string): void => {
  problems.push(...listClusterDifferences(snapshot, objects));
  for (const name of kept.filter((candidate) => snapshot.has(candidate)))
    if (!new RegExp(`${name.replace('/', '[\\w.]*[ /`]+(?:[\\w-]+/)?')}\\b`, 'i').test(report))
      problems.push(`${name} stays, and the run does not say so`);
};

/** Returns the run if it ended before the kill point. */
const runUntilKilled = async (playback: Playback, job: WorkflowJob, at: KillPoint): Promise<ActionRun | null> => {
  const run = await playback.team.runUntilKilled(job, at);
  if (run === null) playback.events.push('kill');
  else if (at instanceof RegExp) playback.problems.push(`the run made no write that matches ${at}`);
  return run;
};

const buildReleaseInputs = (playback: Playback, step: FilesRelease | ImageRelease): ActionInputs => {
  const { team, history } = playback;
  const pace = {
    promoted: FAST,
    killed: FAST,
    analysed: {},
    bad: { checks: '/' },
    aborted: { until: '50' },
  }[step.ending.kind];
  if (step.kind === 'image') {
    const followers = step.followers ? 'deployment/worker, cronjob/nightly' : '';
    return { deployment: 'web', image: buildShopImage(step.tag), followers, ...pace };
  }
  const path = team.writeFiles(step.version);
  const deployment = step.deployment ?? history.layout.services.join(', ');
  if (isHelmTool(history.tool)) return { deployment, ...buildHelmInput(playback, path), ...pace };
  return { deployment, apply: path, prune: step.prune ? PRUNE_SELECTOR : '', ...pace };
};

/** The comparison with plain kubectl and Helm is left to the twin cases. This only proves that the release happened. */
const checkReleaseIsLive = ({ problems, snapshot }: Playback, step: FilesRelease | ImageRelease): void => {
  const image = buildShopImage(step.kind === 'image' ? step.tag : step.version.tag);
  const expected = [['Deployment/web', IMAGE_PATH, image]];
  if (step.kind === 'release' || step.followers) expected.push(['Deployment/worker', IMAGE_PATH, image]);
  if (step.kind === 'release') expected.push(['ConfigMap/state', 'data.commit', step.version.commit]);
  for (const [name = '', path = '', value] of expected) {
    const actual = readSnapshotField(snapshot, name, path);
    if (actual !== value) problems.push(`${name} ${path} is ${actual}, and should be ${value}`);
  }
  for (const name of snapshot.keys()) if (name.includes('-canary')) problems.push(`${name} should be gone`);
};

const playRelease = async (playback: Playback, step: FilesRelease | ImageRelease): Promise<void> => {
  const { team, history, snapshot: before } = playback;
  const { ending } = step;
  const job = createJob(playback, buildReleaseInputs(playback, step));
  const peek = (): Promise<ClusterSnapshot> => takeClusterSnapshot(team.app.context.kube, team.app.namespace);
  const checkPromotion = async (run: ActionRun, ...statuses: readonly string[]): Promise<void> => {
    checkStatus(playback, run, 'promoted', ...statuses);
    if (playback.problems.length > 0) return;
    playback.snapshot = await team.settle();
    checkReleaseIsLive(playback, step);
    await waitForRoutes(playback);
    const usedHelm = step.kind === 'release' && isHelmTool(history.tool);
    const deployment = job.inputs['deployment'] ?? '';
    playback.lastRelease = {
      before,
      after: playback.snapshot,
      scope: 'everything',
      usedHelm,
      usedFiles: step.kind === 'release',
      deployment,
    };
    playback.mayConflict ||= step.kind === 'image';
    playback.events.push('promotion');
  };
  const checkRejection = async (run: ActionRun, during: ClusterSnapshot): Promise<void> => {
    if (playback.problems.length > 0) return;
    playback.snapshot = await team.settle();
    const report = `${JSON.stringify(run.result)}${run.summary}`;
    checkCluster(playback, expectAfterRejection(before, [during, playback.snapshot]), report);
    playback.events.push('rejection');
  };
  if (step.kind === 'release' && ending.kind !== 'bad') playback.files = step.version;

  if (ending.kind !== 'killed') {
    const run = await team.run(job);
    if (ending.kind === 'promoted' || ending.kind === 'analysed') return checkPromotion(run);
    checkStatus(playback, run, ending.kind === 'bad' ? 'rolled-back' : 'paused');
    if (ending.kind === 'bad') return checkRejection(run, before);
    const during = await peek();
    const abort = await runCommand(playback, 'abort');
    checkStatus(playback, abort, 'aborted');
    return checkRejection(abort, during);
  }

  const finishedRun = await runUntilKilled(playback, job, ending.at);
  if (finishedRun !== null) return checkPromotion(finishedRun);
  if (ending.recovery === 'none') return;
  if (ending.recovery !== 're-run') {
    const during = await peek();
    const recovery = await runCommand(playback, ending.recovery);
    const readImage = (snapshot: ClusterSnapshot): unknown => readSnapshotField(snapshot, 'Deployment/web', IMAGE_PATH);
    if (readImage(await peek()) === readImage(before) && !(await isRolloutOpen(playback)))
      return checkRejection(recovery, during);
  }
  // Past the point of no return, only the release's own job has the files that complete it.
  return checkPromotion(await team.run({ ...job, attempt: 2 }), 'unchanged');
};

/** Waits until the route of `web`, and every other one that has its Service, answers through the gateway. */
const waitForRoutes = async ({ team, snapshot }: Playback): Promise<void> => {
  for (const name of ['web', 'api', 'search']) {
    const rules = readSnapshotField(snapshot, `HTTPRoute/${name}`, 'spec.rules');
    if (name === 'web' || snapshot.has(`Service/${getValueAtPath(rules, 0, 'backendRefs', 0, 'name')}`))
      await waitUntilAppResponds(createGatewayHttpSender(buildRouteHost(name, team.app.namespace)));
  }
};

const playRollback = async (playback: Playback, { analysed, namesChart, kill }: Rollback): Promise<void> => {
  const { team, lastRelease, snapshot: before } = playback;
  if (lastRelease === null) throw new Error('the history has no release to roll back');
  const expectation = expectAfterRollback(lastRelease, before);
  const job = createJob(playback, {
    command: 'rollback',
    deployment: lastRelease.deployment,
    ...((lastRelease.usedHelm || namesChart) && buildHelmInput(playback)),
    ...(!analysed && FAST),
  });
  let run = await (kill === undefined ? team.run(job) : runUntilKilled(playback, job, kill.at));
  if (run === null) {
    if (kill?.sweep) await runCommand(playback, 'sweep');
    const present = await takeClusterSnapshot(team.app.context.kube, team.app.namespace);
    const isNewRun = kill?.again === 'new-run' && listClusterDifferences(present, expectation.objects).length > 0;
    run = await team.run(isNewRun ? createJob(playback, job.inputs) : { ...job, attempt: 2 });
    checkStatus(playback, run, 'promoted', 'unchanged');
  } else checkStatus(playback, run, 'promoted');
  if (playback.problems.length > 0) return;

  playback.snapshot = await team.settle();
  // A run that finds the rollback finished has nothing to report.
  const kept = run.outputs['status'] === 'unchanged' ? [] : expectation.kept;
  checkCluster(playback, { ...expectation, kept }, JSON.stringify(getValueAtPath(run.result, 'warnings') ?? []));
  if (playback.problems.length === 0) await waitForRoutes(playback);
  playback.lastRelease = { ...lastRelease, before, after: playback.snapshot, scope: 'everything' };
  playback.events.push('rollback');
};

const playTeamDeploy = async (playback: Playback, version: AppVersion): Promise<void> => {
  const { team, history, snapshot: before } = playback;
  await team.deploy(version, { forceConflicts: needsForce(playback) });
  playback.snapshot = await team.settle();
  playback.files = version;
  const snapshots = { before, after: playback.snapshot };
  playback.lastRelease = isHelmTool(history.tool)
    ? {
        ...snapshots,
        scope: 'everything',
        usedHelm: true,
        usedFiles: true,
        deployment: history.layout.services.join(', '),
      }
    : { ...snapshots, ...POD_TEMPLATE_RELEASE };
  playback.events.push('team deploy');
};

const playSetImage = async (playback: Playback, tag: string): Promise<void> => {
  const { team, snapshot: before } = playback;
  await team.app.kubectl(['set', 'image', 'deployment/web', `app=${buildShopImage(tag)}`]);
  playback.snapshot = await team.settle();
  playback.lastRelease = { before, after: playback.snapshot, ...POD_TEMPLATE_RELEASE };
  playback.mayConflict = true;
  playback.events.push('hand edit');
};

const playHandEdit = async (playback: Playback, name: HandEditName, value: string): Promise<void> => {
  const { field, needs, changesStablePods, buildCommand } = getHandEdit(name);
  const { snapshot: before, lastRelease } = playback;
  if (needs !== undefined && !playback.snapshot.has(needs)) return;
  const [args, input] = buildCommand(value);
  await playback.team.app.kubectl(args, JSON.stringify(input));
  playback.snapshot = await playback.team.settle();
  if (changesStablePods && lastRelease?.usedFiles === false)
    playback.lastRelease = { before, after: playback.snapshot, ...POD_TEMPLATE_RELEASE };
  playback.mayConflict ||= field === 'files';
  playback.events.push('hand edit');
};

/** The action must reject a broken path. `allow` then releases it, as version 1.1.0 did. */
const releaseFault = async (playback: Playback, version: AppVersion, breaksPath: boolean): Promise<void> => {
  const { team, history, snapshot: before } = playback;
  const inputs = buildReleaseInputs(playback, { kind: 'release', version, ending: { kind: 'promoted' } });
  if (breaksPath) {
    checkStatus(playback, await team.run(createJob(playback, inputs)), 'rejected');
    playback.problems.push(...listClusterDifferences(await team.settle(), before));
    // With new pods, the canary would get the wrong port too, and stop the release.
    const healthy = { ...withoutFault(version), commit: `${version.commit}-pods` };
    await playRelease(playback, { kind: 'release', version: healthy, ending: { kind: 'promoted' } });
  }
  if (playback.problems.length > 0) return;
  checkStatus(playback, await team.run(createJob(playback, { ...inputs, allow: 'traffic-path-broken' })), 'promoted');
  const snapshots = { before: playback.snapshot, after: await team.settle() };
  const deployment = inputs['deployment'] ?? '';
  playback.lastRelease = {
    ...snapshots,
    scope: 'everything',
    usedHelm: isHelmTool(history.tool),
    usedFiles: true,
    deployment,
  };
  playback.snapshot = snapshots.after;
};

/** After the team's own kubectl, only the earlier pod template is known. Returns true if the app serves again. */
const rollBackTeamFault = async (playback: Playback, version: AppVersion, breaksPath: boolean): Promise<boolean> => {
  const { team, history, problems } = playback;
  const usesHelm = isHelmTool(history.tool);
  const chart = usesHelm && { ...buildHelmInput(playback), deployment: history.layout.services.join(', ') };
  const run = await team.run(createJob(playback, { command: 'rollback', ...FAST, ...chart }));
  checkStatus(playback, run, usesHelm || !breaksPath ? 'promoted' : 'halted');
  playback.snapshot = await takeClusterSnapshot(team.app.context.kube, team.app.namespace);
  if (readSnapshotField(playback.snapshot, 'Deployment/web', IMAGE_PATH) === buildShopImage(version.tag))
    problems.push('the rollback left the image of the incident');
  if (run.outputs['status'] === 'promoted' && !run.summary.includes('web is scaled to 0'))
    await waitForRoutes(playback);
  playback.events.push('rollback');
  return usesHelm;
};

const withoutFault = ({ fault: _fault, ...version }: AppVersion): AppVersion => version;

/** Holds the action to two promises: a fast rollback is never refused, and after a green run the route answers. */
const playIncident = async (playback: Playback, { version, by, wayOut }: Incident): Promise<void> => {
  const { team, problems, events } = playback;
  const breaksPath = PATH_FAULTS.some((fault) => fault === version.fault);
  if (by === 'action') await releaseFault(playback, version, breaksPath);
  else await team.deploy(version, { forceConflicts: needsForce(playback) });
  if (by === 'team' && version.fault !== 'stuck') await team.settle();
  playback.files = withoutFault(version);
  events.push(`${version.fault} by ${by}`);
  if (problems.length > 0) return;

  if (wayOut === 'rollback' && by === 'action') return playRollback(playback, { kind: 'rollback' });
  if (wayOut === 'rollback' && (await rollBackTeamFault(playback, version, breaksPath))) return;
  const fix = { ...playback.files, tag: 'fix', commit: 'fix' };
  if (problems.length === 0)
    await playRelease(playback, { kind: 'release', version: fix, ending: { kind: 'promoted' } });
};

const playStep = (playback: Playback, step: HistoryStep, stepNumber: number): Promise<void> => {
  switch (step.kind) {
    case 'release':
    case 'image':
      return playRelease(playback, step);
    case 'rollback':
      return playRollback(playback, step);
    case 'incident':
      return playIncident(playback, step);
    case 'team-deploy':
      return playTeamDeploy(playback, step.version);
    case 'set-image':
      return playSetImage(playback, step.tag);
    case 'edit':
      return playHandEdit(playback, step.edit, `by-hand-${stepNumber}`);
  }
};

/** The final deploy changes a field in most objects, so that a field manager that was left behind causes a conflict. */
const buildFinalDeploy = (files: AppVersion): HistoryStep => ({
  kind: 'team-deploy',
  version: {
    ...files,
    ...{ tag: 'final', apiTag: 'final', commit: 'final', workerQueue: 'final', schedule: '59 3 29 2 *' },
    ...{ settings: { SIZE: 'final' }, keys: { MAIL: 'made-up-final' }, readable: ['nodes'], openPorts: [8080, 8443] },
  },
});

/** Stops at the first step that goes wrong, because every later difference could follow from it. */
export const playHistory = async (team: Team, history: History): Promise<HistoryResult> => {
  await team.deploy(history.installed, { forceConflicts: false });
  const playback: Playback = {
    ...{ team, history, events: [], problems: [], snapshot: await team.settle(), files: history.installed },
    ...{ lastRelease: null, mayConflict: false, runCount: 0 },
  };
  const { events, problems } = playback;
  for (let number = 1; number <= history.steps.length + 1; number += 1) {
    const before = playback.snapshot;
    const step = history.steps[number - 1] ?? buildFinalDeploy(playback.files);
    await playStep(playback, step, number).catch((error: unknown) => problems.push(String(error)));
    problems.push(...listLostData(before, playback.snapshot));
    const leavesOrphan = 'ending' in step && step.ending.kind === 'killed' && step.ending.recovery === 'none';
    if (!leavesOrphan && (await isRolloutOpen(playback))) problems.push('the rollout is still open');
    if (problems.length > 0) return { failure: { step: number, problems }, events };
  }
  return { failure: null, events };
};
