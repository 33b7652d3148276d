// Plays the action's releases and rollbacks.
import type { ActionInputs, ActionRun } from '../../../harness/action.ts';
import { getValueAtPath } from '../../../harness/json.ts';
import { buildShopImage, PRUNE_SELECTOR } from './application.ts';
import { type FilesRelease, type ImageRelease, isHelmTool, type Rollback } from './history.ts';
import { expectAfterRejection, expectAfterRollback, listClusterDifferences } from './oracle.ts';
import {
  buildHelmInput,
  checkCluster,
  checkStatus,
  createJob,
  FAST,
  IMAGE_PATH,
  isRolloutOpen,
  listAddedToChart,
  type Playback,
  runCommand,
  runUntilKilled,
  waitForRoutes,
} from './playback.ts';
import { type ClusterSnapshot, readSnapshotField, takeClusterSnapshot } from './snapshot.ts';

export const buildReleaseInputs = (playback: Playback, step: FilesRelease | ImageRelease): ActionInputs => {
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

export const playRelease = async (playback: Playback, step: FilesRelease | ImageRelease): Promise<void> => {
  const { team, history, snapshot: before } = playback;
  const { ending } = step;
  const job = createJob(playback, buildReleaseInputs(playback, step));
  const helmObjects = await team.listHelmObjects();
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
      addedToChart: await listAddedToChart(playback, helmObjects),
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

export const playRollback = async (playback: Playback, { analysed, namesChart, kill }: Rollback): Promise<void> => {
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
  playback.lastRelease = { ...lastRelease, before, after: playback.snapshot, scope: 'everything', addedToChart: [] };
  playback.events.push('rollback');
};
