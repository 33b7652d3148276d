import { canonical } from '../util/shape.ts';
import type { Following, Track } from './context.ts';
import * as notes from './release-note.ts';
import { rewrite } from './write.ts';

/** Puts what receivers were told into the release's note, where it has one. A failure costs a second message at worst. */
export const keepNotifierState = async (input: Following, { snapshot, note, rollout }: Track): Promise<void> => {
  const memos = input.witness?.memos(rollout) ?? {};
  const isKept = canonical(notes.read(snapshot.object)?.memos ?? {}) === canonical(memos);
  if (isKept || Object.keys(memos).length === 0) return;
  await rewrite(input, snapshot, ({ ref, object }, found) =>
    found?.id === note.id ? [notes.write(ref, object, { ...found, memos })] : [],
  );
};

/** Tells receivers how this job leaves a release, so that the next job need not. */
export const notifyParting = async (input: Following, track: Track): Promise<void> => {
  await input.witness?.parting(track.rollout);
  await keepNotifierState(input, track);
};
