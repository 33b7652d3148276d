import { listRef, NODE, type ObjectCache, refKey } from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import { movedCanary, movedImage } from '../machine/tag-drift.ts';
import type { Effect, Observation, Rollout } from '../model/rollout.ts';
import { mergeCaches } from './read.ts';

type ObserveEffect = Extract<Effect, { kind: 'observe' }>;

/**
 * With the nodes, where a pod runs another image than the one that was analysed: it may be the same one on another
 * platform. null: there is nothing to explain, or the nodes may not be read.
 */
export const cacheWithNodes = async (
  cluster: Cluster,
  rollout: Pick<Rollout, 'analysed' | 'committedAt'>,
  observation: Observation,
  poll: ObserveEffect,
  seen: ObjectCache,
  signal: AbortSignal,
): Promise<ObjectCache | null> => {
  const isUpdated = poll.stage?.kind === 'update-stable' && observation.progress?.kind === 'done';
  const ofStable = isUpdated ? movedImage(observation, rollout.analysed) : null;
  const ofCanary = rollout.committedAt === null ? movedCanary(rollout, observation) : null;
  if (ofStable === null && ofCanary === null) return null;
  const nodes = listRef(NODE, '');
  const answer = await cluster.list(nodes, signal);
  return answer.kind === 'ok'
    ? mergeCaches(seen, { objects: new Map(), lists: new Map([[refKey(nodes), answer.value]]) })
    : null;
};
