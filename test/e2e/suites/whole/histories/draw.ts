// Draws a history from a seed. It draws only steps for which the manual states one right outcome.
import { createDice, type Dice } from '../../manifests/dice.ts';
import { type AppLayout, type AppVersion, FAULTS, MAX_DATABASE_REPLICAS, PLAIN_VERSION } from './application.ts';
import { getHandEdit, HAND_EDITS, type HandEditName } from './hand-edits.ts';
import {
  type History,
  type HistoryStep,
  isHelmTool,
  type ReleaseEnding,
  type Rollback,
  TEAM_TOOLS,
  type TeamTool,
} from './history.ts';

/** `step` is the number of the step, which makes a value new in the history. */
type DrawChange = (dice: Dice, files: AppVersion, step: number) => Partial<AppVersion>;

/** A fast release makes about 50 writes with one service, and 75 with two. A later kill point lets it finish. */
const drawKillPoint = (dice: Dice, { services }: AppLayout): number => dice.between(1, 25 + 25 * services.length);

const pickSome = <Item>(dice: Dice, items: readonly Item[]): Item[] => items.filter(() => dice.chance(0.5));

const drawMap = (dice: Dice, keys: readonly string[], value: string): Record<string, string> =>
  Object.fromEntries(pickSome(dice, keys).map((key) => [key, value]));

const CHANGES: readonly DrawChange[] = [
  (dice) => ({ replicas: dice.pick([null, 1, 2]), historyLimit: dice.pick([null, 5]) }),
  (dice, _, step) => ({ env: drawMap(dice, ['MODE', 'REGION'], `e${step}`) }),
  (dice, _, step) => ({ labels: drawMap(dice, ['team', 'tier'], `l${step}`) }),
  (dice, files) => ({
    requests: dice.pick([{}, { cpu: '0.01' }, { cpu: '20m', memory: '0.125Gi' }]),
    tolerations: pickSome(dice, ['spot', 'gpu']),
    hasDebugPort: !files.hasDebugPort,
  }),
  (dice, _, step) => ({ settings: { SIZE: `s${step}`, ...drawMap(dice, ['COLOUR'], `s${step}`) } }),
  (dice, _, step) => ({ settings: { SIZE: 's0', ...drawMap(dice, ['COLOUR', 'SHAPE'], `s${step}`) } }),
  (dice, files, step) => ({ flags: files.flags !== null && dice.chance(0.6) ? null : { BETA: `f${step}` } }),
  (dice, _, step) => ({ keys: { MAIL: `made-up-${step}`, ...drawMap(dice, ['PAYMENT'], `made-up-${step}`) } }),
  (dice, files, step) => ({ token: files.token !== null && dice.chance(0.6) ? null : `made-up-token-${step}` }),
  (_, __, step) => ({ workerQueue: `q${step}`, schedule: `${step} 3 29 2 *` }),
  (dice) => ({
    readable: ['pods', ...pickSome(dice, ['configmaps', 'services'])],
    openPorts: [8080, ...pickSome(dice, [6060, 9090])],
  }),
  (_, files) => ({ hasWideAccess: !files.hasWideAccess }),
  (dice, files) => ({ search: dice.pick([null, 'search', 'finder'].filter((name) => name !== files.search)) }),
  // The files never shrink data, because plain kubectl and Helm would fail, or would delete it.
  (_, __, step) => ({ mediaGi: step + 1 }),
  (_, __, step) => ({ databaseReplicas: Math.min(MAX_DATABASE_REPLICAS, 1 + Math.ceil(step / 3)) }),
  (_, __, step) => ({ topicPartitions: step + 1 }),
];

const drawChanges = (dice: Dice, files: AppVersion, step: number, count: number): AppVersion => {
  let version = { ...files, commit: `c${step}` };
  for (let index = 0; index < count; index += 1) version = { ...version, ...dice.pick(CHANGES)(dice, version, step) };
  return version;
};

const drawEnding = (dice: Dice, layout: AppLayout): ReleaseEnding => {
  if (dice.chance(0.62)) return { kind: dice.chance(0.1) ? 'analysed' : 'promoted' };
  if (dice.chance(0.5)) return { kind: dice.pick(['bad', 'aborted']) };
  return { kind: 'killed', at: drawKillPoint(dice, layout), recovery: dice.pick(['sweep', 'abort', 're-run']) };
};

const drawRollback = (dice: Dice, tool: TeamTool, layout: AppLayout): Rollback => {
  const rollback: Rollback = {
    kind: 'rollback',
    analysed: dice.chance(0.1),
    namesChart: isHelmTool(tool) && dice.chance(0.5),
  };
  if (!dice.chance(0.2)) return rollback;
  const at = drawKillPoint(dice, layout);
  return { ...rollback, kill: { at, sweep: dice.chance(0.5), again: dice.pick(['re-run', 'new-run']) } };
};

/** The facts about the earlier steps that decide which step may follow. */
interface DrawState {
  files: AppVersion;
  /** Who made the release that a rollback would undo. It is null if there is none, or if its outcome is not defined. */
  releasedBy: 'action' | 'team' | null;
  /** False once the live objects may differ from Helm's last revision, which is all that `helm rollback` knows. */
  matchesChart: boolean;
  /** True if a killed release may have left a failed Helm revision as the last one. */
  mayHaveFailedRevision: boolean;
}

const isSurelyPromoted = (ending: ReleaseEnding): boolean =>
  ending.kind === 'killed' ? ending.recovery === 're-run' : ['promoted', 'analysed'].includes(ending.kind);

const drawRelease = (dice: Dice, state: DrawState, step: number, ending: ReleaseEnding): HistoryStep => {
  const tag = ending.kind === 'bad' ? `v${step}-bad100` : `v${step}`;
  if (isSurelyPromoted(ending)) state.releasedBy = 'action';
  else state.matchesChart = false;
  if (dice.chance(0.25)) {
    state.matchesChart = false;
    return { kind: 'image', tag, followers: dice.chance(0.6), ending };
  }
  if (isSurelyPromoted(ending)) state.mayHaveFailedRevision = false;
  else if (ending.kind === 'killed') state.mayHaveFailedRevision = true;
  const changed = drawChanges(dice, state.files, step, dice.between(0, 5));
  const keepsImage = ending.kind === 'promoted' && dice.chance(0.2);
  const version = keepsImage ? changed : { ...changed, tag, apiTag: dice.chance(0.7) ? `v${step}` : changed.apiTag };
  // After a rejected release, the team either reverts the commit or fixes only the image.
  if (!['bad', 'aborted'].includes(ending.kind)) state.files = version;
  else if (dice.chance(0.5)) state.files = changed;
  return { kind: 'release', version, ending, prune: dice.chance(0.6) };
};

/**
 * After a release by the team, a rollback has only ReplicaSets or Helm's manifests to go by. They cannot show a later
 * edit of stable's pods, or of a field of the chart.
 */
const drawEdit = (dice: Dice, state: DrawState): HistoryStep => {
  const names = (Object.keys(HAND_EDITS) as HandEditName[]).filter((name) => {
    const { field, changesStablePods, needs } = getHandEdit(name);
    if (needs !== undefined && state.files.flags === null) return false;
    return state.releasedBy !== 'team' || (field === 'own' && changesStablePods !== true);
  });
  const edit = dice.pick(names);
  if (getHandEdit(edit).field === 'files') state.matchesChart = false;
  return { kind: 'edit', edit };
};

const drawTeamRelease = (dice: Dice, state: DrawState, step: number, tool: TeamTool): HistoryStep => {
  const tag = `v${step}`;
  if (dice.chance(0.35)) {
    state.releasedBy = 'team';
    state.matchesChart = false;
    return { kind: 'set-image', tag };
  }
  state.mayHaveFailedRevision = false;
  state.releasedBy = !isHelmTool(tool) || state.matchesChart ? 'team' : null;
  state.files = { ...drawChanges(dice, state.files, step, dice.between(0, 4)), tag, apiTag: tag };
  return { kind: 'team-deploy', version: state.files };
};

const drawIncident = (
  dice: Dice,
  { files }: DrawState,
  step: number,
  layout: AppLayout,
  tool: TeamTool,
): HistoryStep => {
  const fault = dice.pick(FAULTS.filter((name) => layout.hasRoutesInFiles || !name.startsWith('route-')));
  // A canary stops a version that crashes, so only the team's own tool gets stuck.
  const by = fault === 'stuck' || dice.chance(0.5) ? 'team' : 'action';
  const tag = fault === 'stuck' ? `v${step}-crash` : `v${step}`;
  const version = { ...drawChanges(dice, files, step, dice.between(0, 2)), tag, fault };
  // No object shows that a port number is wrong, once the working one is gone. See the limits in ../README.md.
  const isUnseen = fault === 'target-port' && by === 'team' && !isHelmTool(tool);
  return { kind: 'incident', version, by, wayOut: !isUnseen && dice.chance(0.7) ? 'rollback' : 'fix' };
};

/** Consecutive seeds take turns among the teams' tools. Every history ends with a rollback and an incident. */
export const drawHistory = (seed: number): History => {
  const dice = createDice('history', seed);
  const tool = TEAM_TOOLS[seed % TEAM_TOOLS.length] ?? 'kubectl';
  const layout = {
    services: dice.chance(0.25) ? ['web', 'api'] : ['web'],
    hasRoutesInFiles: dice.chance(0.5),
    hasHooks: isHelmTool(tool) && dice.chance(0.3),
  };
  const installed = drawChanges(dice, PLAIN_VERSION, 0, dice.between(2, 10));
  const state: DrawState = { files: installed, releasedBy: null, matchesChart: true, mayHaveFailedRevision: false };
  const steps: HistoryStep[] = [];
  const addStep = (draw: (step: number) => HistoryStep): void => void steps.push(draw(steps.length + 1));
  const addEdits = (): void => {
    while (dice.chance(0.4)) addStep(() => drawEdit(dice, state));
  };
  const addRollback = (): void => {
    addStep(() => drawRollback(dice, tool, layout));
    // Such a rollback returns to a Helm revision, and no second one restores the team's edit (docs/operate/rollback.md).
    const dropsTeamEdit = isHelmTool(tool) && state.mayHaveFailedRevision && state.releasedBy === 'team';
    state.releasedBy = dropsTeamEdit ? null : 'action';
    state.mayHaveFailedRevision = false;
    state.matchesChart = false;
  };

  for (let remaining = dice.between(1, 4); remaining > 0; remaining -= 1) {
    addEdits();
    if (state.releasedBy !== null && dice.chance(0.25)) addRollback();
    else if (dice.chance(0.18)) addStep((step) => drawTeamRelease(dice, state, step, tool));
    else addStep((step) => drawRelease(dice, state, step, drawEnding(dice, layout)));
  }
  if (state.releasedBy === null) addStep((step) => drawRelease(dice, state, step, { kind: 'promoted' }));
  addEdits();
  addRollback();
  if (dice.chance(0.15) && state.releasedBy !== null) addRollback();
  addStep((step) => drawIncident(dice, state, step, layout, tool));
  return { name: String(seed), tool, layout, installed, steps };
};
