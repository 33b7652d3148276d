import { expect, test } from 'vitest';
import { parseLastReleaseAnnotation } from '../../../../src/base/kube/last-release.ts';
import type { WriteRequest } from '../../../../src/base/kube/objects.ts';
import type { CommandName } from '../../../../src/base/model/command.ts';
import { type ControllerStatus, UNNOTICED_STATUS } from '../../../../src/base/model/controller.ts';
import type { ReleaseNote } from '../../../../src/base/model/controller-note.ts';
import { argoRolloutsController } from '../../../../src/releases/controllers/adapters/argo/argo.ts';
import type { ControllerContext } from '../../../../src/releases/controllers/context.ts';
import { buildNotePatch, readReleaseNote } from '../../../../src/releases/controllers/release-note.ts';
import {
  isRerunAwaitingApprovalAtUntilWeight,
  wasReleaseOfThisRunPromoted,
} from '../../../../src/releases/controllers/run-order.ts';
import {
  buildCommandRequests,
  createControllerReleaseNoteFromCluster,
  restoreTrackedRelease,
  updateTrackedRelease,
} from '../../../../src/releases/controllers/track.ts';
import {
  cleanUpControllerObject,
  executeControllerCommand,
  listActiveCommands,
  saveControllerReleaseNote,
  sendPendingAbort,
} from '../../../../src/releases/controllers/write.ts';
import { applyJsonPatchLikeApiServer } from '../../../fakes/json-patch.ts';
import { buildTestPlan } from '../../../fakes/rollout.ts';
import {
  buildControllerSnapshot,
  buildRevisionTemplate,
  buildRolloutOwnedObject,
  NEW_REVISION,
} from './adapters/snapshots.ts';

const ABORTED = { abortReason: { code: 'metric-failed', text: '', metric: null } } as const;
const OTHER_RELEASE = { id: 'other', revision: { ...NEW_REVISION, annotationValue: 'other' } };
const buildRun = (number: number, attempt = 1) => ({
  ...buildTestPlan().run,
  order: { workflow: 'release.yml', number, trigger: 'push main' },
  attempt,
  step: 'release',
});
const buildCommand = (name: CommandName, rejection: string | null = null) => ({
  name,
  rejection,
  id: name,
  rolloutId: null,
  sender: null,
  at: 1,
  annotationValue: '',
  isAcknowledged: true,
});

interface Situation {
  readonly status?: Partial<ControllerStatus>;
  readonly own?: Partial<ReleaseNote>;
  /** The differences between the note in the cluster and this job's note. */
  readonly saved?: Partial<ReleaseNote>;
  readonly paused?: boolean;
  /** The outcomes of the first writes. Later writes succeed. */
  readonly responses?: readonly string[];
}

const setUpRelease = ({ status, own, saved, paused = false, responses = [] }: Situation) => {
  const controller = {
    ...argoRolloutsController,
    read: (): ControllerStatus => ({ ...UNNOTICED_STATUS, phase: 'stepping', stepIndex: 0, ...status }),
  };
  const strategy = { canary: { steps: [{ setWeight: 20 }, { pause: {} }, { setWeight: 50 }, { pause: {} }] } };
  let object = buildRolloutOwnedObject('Rollout', 'web', {
    spec: { paused, strategy, selector: {}, template: buildRevisionTemplate('new') },
    status: { currentPodHash: 'new', stableRS: 'old' },
  });
  const pendingResponses = [...responses];
  const cluster = {
    read: async () => ({ kind: 'ok', value: object }),
    send: async ({ body }: WriteRequest) => {
      const kind = pendingResponses.shift() ?? 'ok';
      if (kind === 'ok') object = applyJsonPatchLikeApiServer(object, body);
      return { kind, message: kind };
    },
  };
  const context = {
    cluster,
    clock: { now: () => 200 },
    hideSecrets: (note: ReleaseNote) => note,
  } as unknown as ControllerContext;
  const poll = () => ({ ...buildControllerSnapshot(controller, object), controller, polledAt: 100 });
  const note = { ...createControllerReleaseNoteFromCluster(poll(), 'web'), id: 'own', run: buildRun(7), ...own };
  object = applyJsonPatchLikeApiServer(object, buildNotePatch(context, poll().ref, object, { ...note, ...saved }).body);
  const release = updateTrackedRelease(context, restoreTrackedRelease(context, poll(), note));
  const readLive = () => ({
    ...(object['spec'] as object),
    abort: false,
    ...(object['status'] as object),
    note: readReleaseNote(object),
    promotedRun: parseLastReleaseAnnotation(object).order?.number ?? null,
  });
  return { context, release, note, readLive };
};

const EARLIER = { ...OTHER_RELEASE, startedAt: 99 };
const PAUSE = { commands: [buildCommand('pause')] };

test.each<[string, Situation, object]>([
  ['replaces the note of an earlier release', { saved: EARLIER }, { id: 'own' }],
  ['keeps the note of a later release', { saved: { ...OTHER_RELEASE, startedAt: 101 } }, { id: 'other' }],
  ["keeps another job's commands and abort", { saved: { ...PAUSE, ...ABORTED } }, { ...PAUSE, ...ABORTED }],
  ["drops an earlier release's abort", { saved: { ...EARLIER, ...ABORTED } }, { abortReason: null }],
  ['survives three conflicts', { saved: EARLIER, responses: Array(3).fill('conflict') }, { id: 'own' }],
  ['stops after four conflicts', { saved: EARLIER, responses: Array(4).fill('conflict') }, { id: 'other' }],
  ['does not retry a forbidden write', { saved: EARLIER, responses: ['forbidden'] }, { id: 'other' }],
])('saving a release note %s', async (_, situation, expected) => {
  const { context, release, note, readLive } = setUpRelease(situation);
  await saveControllerReleaseNote(context, { ...release, note });
  expect(readLive().note).toMatchObject(expected);
});

test.each<[string, Situation, object, boolean?]>([
  ["undoes this action's pause", { saved: PAUSE }, { paused: false, note: null, promotedRun: 7 }],
  ["keeps a user's own pause", {}, { paused: true, note: null }],
  ['does not record a rolled-back run', { status: { phase: 'rolled-back' } }, { note: null, promotedRun: null }],
  ['leaves another release alone', { saved: { ...OTHER_RELEASE, ...PAUSE } }, { paused: true, promotedRun: null }],
  ['keeps the note if the undo fails', { saved: PAUSE, responses: ['forbidden'] }, { note: PAUSE }],
  ['keeps the note on request', { saved: PAUSE }, { paused: false, note: PAUSE }, true],
])('cleanup %s', async (_, situation, expected, keepsNote = false) => {
  const { context, release, readLive } = setUpRelease({ paused: true, status: { phase: 'promoted' }, ...situation });
  await cleanUpControllerObject(context, release, keepsNote);
  expect(readLive()).toMatchObject(expected);
});

test.each([
  ['a resumed pause is over', [buildCommand('pause'), buildCommand('resume')], ['resume']],
  ['a rejected command is ignored', [buildCommand('pause'), buildCommand('promote', 'denied')], ['pause']],
  ['`promote` outlasts later commands', [buildCommand('promote'), buildCommand('pause')], ['promote', 'pause']],
])('among the commands to undo, %s', (_, commands, expected) =>
  expect(listActiveCommands({ ...setUpRelease({}).note, commands })).toEqual(expected),
);

test.each<[CommandName, string | null, Situation, boolean, object]>([
  ['pause', null, {}, true, { paused: true, note: { abortReason: null, commands: [{ name: 'pause' }] } }],
  ['pause', 'own', { responses: ['forbidden'] }, false, { paused: false }],
  ['pause', 'own', { responses: ['ok', 'forbidden'] }, false, { note: { commands: [{ rejection: 'forbidden' }] } }],
  ['abort', 'own', {}, true, { abort: true, note: { abortReason: { code: 'aborted-by-user' } } }],
  ['abort', 'own', { responses: ['forbidden'] }, true, { abort: true }],
  ['abort', 'other', {}, false, { abort: false }],
])('`%s` for the release %s with %j is accepted: %s', async (name, rolloutId, situation, isAccepted, expected) => {
  const { context, release, readLive } = setUpRelease(situation);
  const { note } = await executeControllerCommand(context, release, { ...buildCommand(name), rolloutId });
  expect(note.commands.map(({ rejection }) => rejection === null)).toEqual([isAccepted]);
  expect(note.abortReason !== null).toBe(name === 'abort' && isAccepted);
  expect(readLive()).toMatchObject(expected);
});

test.each<[string, Situation, boolean, number, string?]>([
  ['does not abort a healthy release', {}, false, 0],
  ["resends another job's abort", { saved: ABORTED }, true, 0],
  ["ignores another release's abort", { saved: { ...OTHER_RELEASE, ...ABORTED } }, false, 0],
  ['does not abort the next release', { own: ABORTED, status: { phase: 'superseded' } }, false, 0],
  ['does not warn of a conflict', { own: ABORTED, responses: ['conflict'] }, false, 0],
  ['warns of a failed abort', { own: ABORTED, responses: ['missing'] }, false, 1],
  ['records a denied abort', { own: ABORTED, responses: ['forbidden'] }, false, 0, 'forbidden'],
])('a poll %s', async (_, situation, abort, warnings, denial = undefined) => {
  const { context, release, readLive } = setUpRelease(situation);
  const { rollout, abortDeniedMessage } = await sendPendingAbort(context, release);
  expect([readLive().abort, rollout.record.warnings.length, abortDeniedMessage]).toEqual([abort, warnings, denial]);
});

test.each<[Partial<ControllerStatus>, Partial<ReleaseNote>, CommandName[]]>([
  [{ phase: 'stepping', wait: 'approval' }, {}, ['pause', 'resume', 'promote', 'abort']],
  [{ phase: 'stepping', wait: 'paused' }, {}, ['resume', 'promote', 'abort']],
  [{ phase: 'stepping' }, ABORTED, ['abort']],
  [{ phase: 'returning' }, {}, ['abort']],
  [{ phase: 'unnoticed', wait: 'approval' }, {}, []],
  [{ phase: 'unnoticed', wait: 'paused' }, {}, ['resume']],
  [{ phase: 'promoted' }, {}, []],
])('a release with the status %j and the note %j accepts %j', (status, own, expected) => {
  const { release } = setUpRelease({ own, paused: true });
  const isAccepted = (name: CommandName) => buildCommandRequests(release, { ...UNNOTICED_STATUS, ...status }, name).ok;
  expect((['pause', 'resume', 'promote', 'abort'] as const).filter(isAccepted)).toEqual(expected);
});

test.each([
  [2, 'approval', 1, true],
  [2, 'approval', 0, false],
  [2, 'paused', 1, false],
  [1, 'approval', 1, false],
] as const)('attempt %d until weight 50 leaves the wait %s at step %d alone: %s', (attempt, wait, stepIndex, stays) => {
  const { context, release } = setUpRelease({ status: { wait, stepIndex } });
  const job = { ...context, run: buildRun(7, attempt) };
  expect(isRerunAwaitingApprovalAtUntilWeight(job, release, { kind: 'weight', weight: 5_000 })).toBe(stays);
});

test.each([
  ['promoted', 7, true],
  ['promoted', 6, false],
  ['rolled-back', 7, false],
] as const)('if the release of run 7 is %s, run %d counts as promoted: %s', (phase, number, expected) => {
  const { context, release } = setUpRelease({ status: { phase } });
  expect(wasReleaseOfThisRunPromoted({ ...context, run: buildRun(number) }, release.snapshot)).toBe(expected);
});
