import type { JobResult } from '../../base/model/outcome.ts';
import type { Ms } from '../../base/util/units.ts';
import type { ControllerContext } from './context.ts';
import { listControllerObjects } from './observe.ts';
import { followControllerRelease } from './reconcile.ts';
import { readReleaseNote } from './release-note.ts';
import { restoreTrackedRelease } from './track.ts';

/** The result of the action's post step, whether this action, Flagger or Argo Rollouts runs the release. */
export type PostStepResult =
  | { readonly kind: 'finished'; readonly result: JobResult }
  /** The post step has no work left, or another workflow run is doing that work. */
  | { readonly kind: 'nothing' }
  | { readonly kind: 'failed'; readonly why: string };

/** The part of the post step's time that is reserved for the final report. */
const REPORT_RESERVE_MS: Ms = 45_000;

/** Runs in the post step, and finishes handling a cancellation if the main step was killed before it could. */
export const finishControllerRelease = async (
  input: ControllerContext,
  savedState: { readonly target: { readonly namespace: string }; readonly rolloutId: string },
  giveUpAt: Ms,
): Promise<PostStepResult> => {
  const { snapshots, unlistedKinds } = await listControllerObjects(input, savedState.target.namespace);
  const snapshot = snapshots.find(({ object }) => readReleaseNote(object)?.id === savedState.rolloutId);
  const note = snapshot === undefined ? null : readReleaseNote(snapshot.object);
  if (snapshot === undefined || note === null) {
    const listFailure = unlistedKinds.find(({ problem }) => problem.kind !== 'forbidden');
    return listFailure === undefined ? { kind: 'nothing' } : { kind: 'failed', why: listFailure.problem.message };
  }
  const release = restoreTrackedRelease(input, snapshot, note);
  const limits = { ...note.policy, until: null, endsAt: giveUpAt - REPORT_RESERVE_MS };
  const result = await followControllerRelease({ ...input, cancelSignal: AbortSignal.abort() }, release, limits);
  return { kind: 'finished', result };
};
