import { type ClusterRow, STANDINGS } from '../../report/clusters.ts';
import { isClusterName, MOST_CLUSTERS } from '../../rollout/model/cluster-name.ts';
import type { CommitStatusRead } from '../read-statuses.ts';
import { contextOf, targetIn } from '../status-context.ts';

/** One release of a Deployment in several clusters. */
export interface Shared {
  readonly namespace: string;
  readonly deployment: string;
  readonly waves: readonly (readonly string[])[];
}

/** No cluster can have this name. */
export const ALL_CLUSTERS = 'all clusters';

/** The newest; GitHub does not tell names apart by their capitals. */
export const statusIn = (
  statuses: readonly CommitStatusRead[],
  shared: Shared,
  cluster: string,
): CommitStatusRead | undefined => {
  const name = contextOf({ ...shared, cluster }).toLowerCase();
  return statuses.filter(({ context }) => context.toLowerCase() === name).toSorted((a, b) => b.id - a.id)[0];
};

/** A cluster that reports on the commit has its row whether it is listed or not: a list that lacks it must not hide a rollback. */
export const rowsOf = (shared: Shared, statuses: readonly CommitStatusRead[]): readonly ClusterRow[] => {
  const rowOf = (cluster: string, wave: number | null): ClusterRow => {
    const { standing = 'not-started', text = '', runUrl = null } = statusIn(statuses, shared, cluster) ?? {};
    return { cluster, wave, standing, text: text || STANDINGS[standing].words, runUrl };
  };
  const listed = shared.waves.flatMap((wave, index) => wave.map((cluster) => rowOf(cluster, index + 1)));
  const known = new Set(listed.map(({ cluster }) => cluster.toLowerCase()));
  const others = [...new Set(statuses.map(({ context }) => targetIn(context)?.cluster ?? ''))]
    .filter((name) => isClusterName(name) && !known.has(name.toLowerCase()) && statusIn(statuses, shared, name))
    .sort()
    .slice(0, MOST_CLUSTERS);
  return [...listed, ...others.map((cluster) => rowOf(cluster, null))];
};
