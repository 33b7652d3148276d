// One read of both arms of an orphaned rollout. It needs no lock, and writes nothing.

import type { Ms } from '../../util/units.ts';
import type { Observation, Rollout } from '../model/rollout.ts';
import type { ReconcileContext } from './context.ts';
import { readAll } from './read.ts';

const READ_MS: Ms = 10_000;

export type Arms = Pick<Observation, 'stable' | 'canary'>;

/** null: the cluster did not answer. */
export const peekArms = async (
  { cluster, workload }: Pick<ReconcileContext, 'cluster' | 'workload'>,
  { plan: { target } }: Rollout,
): Promise<Arms | null> => {
  const read = await readAll(cluster, workload.reads(target, true), AbortSignal.timeout(READ_MS));
  return read.kind === 'read' ? workload.observe(read.seen, target) : null;
};
