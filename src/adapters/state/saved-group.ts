// The text in a state ConfigMap: one rollout, the rollouts of several Deployments, or a reservation.

import { gunzipSync, gzipSync } from 'node:zlib';
import { z } from 'zod';
import { pickNotifierState } from '../../base/model/controller-note.ts';
import { getStateOwner, listMembers } from '../../base/model/group.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import { objectNameSchema } from '../../base/model/schema.ts';
import { updateRollout } from '../../base/model/update-rollout.ts';
import { MAX_GROUP_SIZE } from '../../base/model/whole-release.ts';
import type { LockHolder, SavedRollout } from '../../base/ports/state-store.ts';
import { STATE_VERSION } from '../../base/stored/rollout.ts';
import { upgradeState } from '../../base/stored/upgrade/state.ts';
import { parseJsonObject } from '../../base/util/shape.ts';
import { combineMembers } from '../../core/rollout/run.ts';
import { deserialiseRollout, MAX_STATE_BYTES, type StateBounds, serialiseRollout } from './saved-rollout.ts';
import { MAX_THINNING_LEVEL, thinRollout } from './thinning.ts';

const groupStateSchema = z.object({
  schemaVersion: z.literal(STATE_VERSION),
  /** The Deployment whose ConfigMap this is. */
  deployment: objectNameSchema,
  /** The Deployment whose ConfigMap has the state. Set in the ConfigMaps of all other Deployments of the release. */
  owner: objectNameSchema.exactOptional(),
  /** The state of each member on a line of its own, gzipped and in base64. */
  members: z.string().max(MAX_STATE_BYTES).exactOptional(),
});

export const serialiseReservation = (deployment: string, owner: string): string =>
  JSON.stringify({ schemaVersion: STATE_VERSION, deployment, owner });

/** Level 4 compresses a state almost as well as zlib's default, in half the time. */
const GZIP_LEVEL = 4;

/**
 * Each member of a group is compressed on its own, so that thinning one does not compress the others again. Joined gzip
 * streams are one valid stream (RFC 1952, 2.2).
 */
const encodeMember = (rollout: Rollout, index: number, level: number, holder: LockHolder): Buffer => {
  const member = updateRollout(listMembers(rollout)[index] ?? rollout, { record: pickNotifierState(rollout.record) });
  const line = serialiseRollout(thinRollout(member, level), holder);
  if (rollout.members === undefined) return Buffer.from(line);
  // A line that is too long to be read back must count as too large, however well it compresses.
  const isReadable = Buffer.byteLength(line) <= MAX_STATE_BYTES;
  const separator = index === 0 ? '' : '\n';
  return gzipSync(separator + line, { level: isReadable ? GZIP_LEVEL : 0 });
};

const joinMembers = ({ members, plan }: Rollout, encoded: readonly Buffer[]): string => {
  const bytes = Buffer.concat(encoded);
  if (members === undefined) return bytes.toString();
  const deployment = getStateOwner(plan.target);
  return JSON.stringify({ schemaVersion: STATE_VERSION, deployment, members: bytes.toString('base64') });
};

/**
 * Serialises a rollout or a group, and thins it until it fits. The members share the limit. All of them give up one kind
 * of data, the largest first, before any gives up the next kind. The result is too large if even the thinnest state is.
 *
 * `levels` has each member's thinning level, and is updated. A caller that passes the same list to each save does not
 * repeat the search.
 */
export const serialiseState = (rollout: Rollout, holder: LockHolder, levels: number[] = []): string => {
  const parts = listMembers(rollout).map((_, index) => {
    const level = levels[index] ?? 0;
    return { index, level, bytes: encodeMember(rollout, index, level, holder) };
  });
  const join = (): string =>
    joinMembers(
      rollout,
      parts.map(({ bytes }) => bytes),
    );
  let state = join();
  while (Buffer.byteLength(state) > MAX_STATE_BYTES) {
    const [next] = parts.toSorted((a, b) => a.level - b.level || b.bytes.length - a.bytes.length);
    if (next === undefined || next.level === MAX_THINNING_LEVEL) break;
    next.level += 1;
    next.bytes = encodeMember(rollout, next.index, next.level, holder);
    state = join();
  }
  // With this much room, the next save may have space for what this one left out.
  const hasRoom = state.length < MAX_STATE_BYTES / 2;
  for (const { index, level } of parts) levels[index] = hasRoom ? 0 : level;
  return state;
};

const decompressLines = (text: string): readonly string[] => {
  try {
    const maxOutputLength = MAX_GROUP_SIZE * MAX_STATE_BYTES;
    return gunzipSync(Buffer.from(text, 'base64'), { maxOutputLength }).toString().split('\n', MAX_GROUP_SIZE);
  } catch {
    return [];
  }
};

/** Parses the state of a rollout or of a group. Each member is validated like a rollout of one Deployment. */
export const deserialiseState = (text: string | undefined, bounds: StateBounds): SavedRollout => {
  const { data } = groupStateSchema.safeParse(upgradeState(parseJsonObject(text ?? '')));
  if (data === undefined) return deserialiseRollout(text, bounds);
  if (data.owner !== undefined) return { kind: 'reserved', owner: data.owner };
  const members: Rollout[] = [];
  for (const line of decompressLines(data.members ?? '')) {
    const saved = deserialiseRollout(line, bounds);
    if (saved.kind !== 'rollout') return saved;
    members.push(saved.rollout);
  }
  if (members.length === 0) return { kind: 'unreadable', why: 'the state has no readable rollouts' };
  return { kind: 'rollout', rollout: combineMembers(members) };
};
