import { type AppVersion, buildShopImage } from './application.ts';
import { getHandEdit, type HandEditName } from './hand-edits.ts';
import { type History, type HistoryStep, isHelmTool } from './history.ts';
import { listLostData } from './oracle.ts';
import { playIncident } from './play-incident.ts';
import { playRelease, playRollback } from './play-release.ts';
import { isRolloutOpen, listAddedToChart, needsForce, type Playback, POD_TEMPLATE_RELEASE } from './playback.ts';
import type { Team } from './team.ts';

export interface HistoryResult {
  /** The first step that went wrong. The number after the last step is the team's final deploy. */
  readonly failure: { readonly step: number; readonly problems: readonly string[] } | null;
  /** One word for each thing that was checked, such as `rollback`, for the suite's totals. */
  readonly events: readonly string[];
}

const playTeamDeploy = async (playback: Playback, version: AppVersion): Promise<void> => {
  const { team, history, snapshot: before } = playback;
  const helmObjects = await team.listHelmObjects();
  await team.deploy(version, { forceConflicts: needsForce(playback) });
  playback.snapshot = await team.settle();
  playback.files = version;
  const snapshots = { before, after: playback.snapshot };
  playback.lastRelease = isHelmTool(history.tool)
    ? {
        ...snapshots,
        scope: 'everything',
        addedToChart: await listAddedToChart(playback, helmObjects),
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
