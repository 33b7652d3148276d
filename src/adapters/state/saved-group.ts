// The saved form of a release of several Deployments.

import { gunzipSync, gzipSync } from 'node:zlib';
import { z } from 'zod';
import { pickNotifierState } from '../../base/model/controller-note.ts';
import { getStateOwner } from '../../base/model/group.ts';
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

export const serialiseState = (rollout: Rollout, holder: LockHolder): string => {
  const { members, record } = rollout;
  if (members === undefined) return serialiseRollout(rollout, holder);
  const lines = members.map((member) =>
    serialiseRollout(updateRollout(member, { record: pickNotifierState(record) }), holder),
  );
  return JSON.stringify({
    schemaVersion: STATE_VERSION,
    deployment: getStateOwner(rollout.plan.target),
    members: gzipSync(lines.join('\n'), { level: 1 }).toString('base64'),
  });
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
