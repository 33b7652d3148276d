import { type AppVersion, buildShopImage, PATH_FAULTS } from './application.ts';
import { type Incident, isHelmTool } from './history.ts';
import { listClusterDifferences } from './oracle.ts';
import { buildReleaseInputs, playRelease, playRollback } from './play-release.ts';
import {
  buildHelmInput,
  checkStatus,
  createJob,
  FAST,
  IMAGE_PATH,
  listAddedToChart,
  needsForce,
  type Playback,
  waitForRoutes,
} from './playback.ts';
import { readSnapshotField, takeClusterSnapshot } from './snapshot.ts';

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
  const helmObjects = await team.listHelmObjects();
  checkStatus(playback, await team.run(createJob(playback, { ...inputs, allow: 'traffic-path-broken' })), 'promoted');
  const snapshots = { before: playback.snapshot, after: await team.settle() };
  const deployment = inputs['deployment'] ?? '';
  playback.lastRelease = {
    ...snapshots,
    scope: 'everything',
    addedToChart: await listAddedToChart(playback, helmObjects),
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
export const playIncident = async (playback: Playback, { version, by, wayOut }: Incident): Promise<void> => {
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
