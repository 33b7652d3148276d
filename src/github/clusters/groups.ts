// The releases that share a comment: one Deployment in several clusters, or several Deployments in one cluster.
import { clustersLine, type Row, renderClusters, STANDINGS } from '../../report/clusters.ts';
import { markerText, plain } from '../../report/escape.ts';
import { toPlain } from '../../report/inline.ts';
import { renderServices, servicesLine } from '../../report/services.ts';
import { isClusterName, MOST_CLUSTERS } from '../../rollout/model/cluster-name.ts';
import type { Run } from '../../rollout/model/plan.ts';
import type { ReportTarget } from '../report-target.ts';
import { type CommitStatusRead, contextOf, targetIn } from '../status.ts';

export interface Member extends ReportTarget {
  readonly namespace: string;
  readonly cluster: string;
}

export interface Drawn {
  readonly rows: readonly Row[];
  readonly comment: string;
  /** The description of the combined commit status. */
  readonly line: string;
}

export interface Group {
  readonly kind: 'clusters' | 'services';
  /** The name of the combined commit status. */
  readonly context: string;
  /** How many jobs run in parallel with this one, itself included. */
  readonly parallel: number;
  /** Includes the commit, because two commits of one pull request may be released at the same time. */
  marker(sha: string): string;
  /**
   * A member that reports on the commit has its row even if it is not listed, so that a list that lacks it cannot hide a
   * rollback.
   */
  draw(sha: string, statuses: readonly CommitStatusRead[]): Drawn;
}

/** No cluster can have this name. */
export const ALL_CLUSTERS = 'all clusters';

/** Whether a status or a comment is drawn from the statuses of a group. */
export const isCombined = (context: string, body: string): boolean =>
  / \(all (?:clusters|services in .+)\)$/.test(context) || /^<!-- canary-rollout-(?:clusters|services):/.test(body);

/** The newest. Status names are case-insensitive. */
export const statusIn = (statuses: readonly CommitStatusRead[], name: string): CommitStatusRead | undefined =>
  statuses.filter(({ context }) => context.toLowerCase() === name.toLowerCase()).toSorted((a, b) => b.id - a.id)[0];

const rowOf = (statuses: readonly CommitStatusRead[], target: ReportTarget, name: string, wave: number | null): Row => {
  const { standing = 'not-started', text = '', runUrl = null } = statusIn(statuses, contextOf(target)) ?? {};
  return { name, wave, standing, text: text || STANDINGS[standing].words, runUrl };
};

const clustersGroup = (own: Member, waves: NonNullable<Run['clusters']>): Group => ({
  kind: 'clusters',
  context: contextOf({ ...own, cluster: ALL_CLUSTERS }),
  parallel: waves.find((wave) => wave.includes(own.cluster))?.length ?? 1,
  marker: (sha) => `<!-- canary-rollout-clusters:${markerText(`${own.namespace}/${own.deployment}/${sha}`)} -->`,
  draw: (commit, statuses) => {
    const row = (cluster: string, wave: number | null): Row => rowOf(statuses, { ...own, cluster }, cluster, wave);
    const known = new Set(waves.flat().map((cluster) => cluster.toLowerCase()));
    const others = [...new Set(statuses.map(({ context }) => targetIn(context)?.cluster ?? ''))]
      .filter((cluster) => isClusterName(cluster) && !known.has(cluster.toLowerCase()))
      .filter((cluster) => statusIn(statuses, contextOf({ ...own, cluster })) !== undefined)
      .sort()
      .slice(0, MOST_CLUSTERS);
    const listed = waves.flatMap((wave, index) => wave.map((cluster) => row(cluster, index + 1)));
    const report = { ...own, commit, rows: [...listed, ...others.map((cluster) => row(cluster, null))] };
    return { rows: report.rows, comment: renderClusters(report), line: toPlain(clustersLine(report)) };
  },
});

/** Rows are sorted by name, so that jobs whose lists differ in order render the same comment. */
const servicesGroup = ({ cluster, ...own }: Member, services: readonly string[]): Group => {
  const listed = services.map((name): Member => {
    const [namespace = '', deployment = ''] = name.split('/');
    return { namespace, deployment, cluster };
  });
  const namespaces = [...new Set([own, ...listed].map(({ namespace }) => namespace))].sort();
  const isMember = (target: ReportTarget): boolean =>
    namespaces.includes(target.namespace ?? '') && target.cluster?.toLowerCase() === cluster.toLowerCase();
  const nameOf = ({ namespace, deployment }: ReportTarget): string =>
    namespaces.length === 1 ? deployment : `${namespace}/${deployment}`;
  const context = `canary-rollout/${plain(namespaces.join('+'), 100)} (all services in ${cluster})`;
  return {
    kind: 'services',
    context,
    parallel: listed.length,
    marker: (sha) => `<!-- canary-rollout-services:${markerText(`${namespaces.join('/')}/${cluster}/${sha}`)} -->`,
    draw: (commit, statuses) => {
      const reporting = statuses.flatMap((status) => targetIn(status.context) ?? []).filter(isMember);
      const members = new Map([...reporting, ...listed].map((one) => [contextOf(one).toLowerCase(), one]));
      const rows = [...members]
        .toSorted(([one], [other]) => (one < other ? -1 : 1))
        .map(([, one]) => rowOf(statuses, one, nameOf(one), null));
      const report = { namespaces, cluster, commit, rows };
      return { rows, comment: renderServices(report), line: toPlain(servicesLine(report)) };
    },
  };
};

export interface Lists {
  readonly clusters?: Run['clusters'] | undefined;
  readonly services?: Run['services'] | undefined;
}

/** null: the release reports by itself. */
export const groupOf = (own: Member, { clusters, services }: Lists): Group | null => {
  if (clusters !== undefined) return clustersGroup(own, clusters);
  return services === undefined ? null : servicesGroup(own, services);
};
