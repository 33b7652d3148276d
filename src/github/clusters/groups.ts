// Groups the releases that share a pull request comment: one Deployment in several clusters, or several Deployments in
// one cluster.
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
  /** The description of the commit status that summarises all clusters or services. */
  readonly line: string;
}

export interface Group {
  readonly kind: 'clusters' | 'services';
  /** The name of the commit status that summarises all clusters or services. */
  readonly context: string;
  /** The number of jobs that run in parallel, including the current job. */
  readonly parallel: number;
  /**
   * Returns the hidden marker that identifies the shared comment. It includes the commit, because two commits of one
   * pull request may be released at the same time.
   */
  marker(sha: string): string;
  /**
   * Renders the combined report from the commit statuses. A cluster or service with a status gets a row even if it is
   * not listed, so that an incomplete list cannot hide a rollback.
   */
  draw(sha: string, statuses: readonly CommitStatusRead[]): Drawn;
}

/** The cluster name in the combined commit status. No real cluster can have this name. */
export const ALL_CLUSTERS = 'all clusters';

/** True if a commit status name or a comment body belongs to the combined report of several clusters or services. */
export const isCombined = (context: string, body: string): boolean =>
  / \(all (?:clusters|services in .+)\)$/.test(context) || /^<!-- canary-rollout-(?:clusters|services):/.test(body);

/** Returns the newest commit status with this name. GitHub compares status names case-insensitively. */
export const statusIn = (statuses: readonly CommitStatusRead[], name: string): CommitStatusRead | undefined =>
  statuses.filter(({ context }) => context.toLowerCase() === name.toLowerCase()).toSorted((a, b) => b.id - a.id)[0];

const buildRowFromStatuses = (
  statuses: readonly CommitStatusRead[],
  target: ReportTarget,
  name: string,
  wave: number | null,
): Row => {
  const { standing = 'not-started', text = '', runUrl = null } = statusIn(statuses, contextOf(target)) ?? {};
  return { name, wave, standing, text: text || STANDINGS[standing].words, runUrl };
};

const createClustersGroup = (member: Member, waves: NonNullable<Run['clusters']>): Group => ({
  kind: 'clusters',
  context: contextOf({ ...member, cluster: ALL_CLUSTERS }),
  parallel: waves.find((wave) => wave.includes(member.cluster))?.length ?? 1,
  marker: (sha) => `<!-- canary-rollout-clusters:${markerText(`${member.namespace}/${member.deployment}/${sha}`)} -->`,
  draw: (commit, statuses) => {
    const buildClusterRow = (cluster: string, wave: number | null): Row =>
      buildRowFromStatuses(statuses, { ...member, cluster }, cluster, wave);
    const listedNames = new Set(waves.flat().map((cluster) => cluster.toLowerCase()));
    const unlistedClusters = [...new Set(statuses.map(({ context }) => targetIn(context)?.cluster ?? ''))]
      .filter((cluster) => isClusterName(cluster) && !listedNames.has(cluster.toLowerCase()))
      .filter((cluster) => statusIn(statuses, contextOf({ ...member, cluster })) !== undefined)
      .sort()
      .slice(0, MOST_CLUSTERS);
    const listedRows = waves.flatMap((wave, index) => wave.map((cluster) => buildClusterRow(cluster, index + 1)));
    const report = {
      ...member,
      commit,
      rows: [...listedRows, ...unlistedClusters.map((cluster) => buildClusterRow(cluster, null))],
    };
    return { rows: report.rows, comment: renderClusters(report), line: toPlain(clustersLine(report)) };
  },
});

/** Rows are sorted by name, so that jobs whose lists differ in order render the same comment. */
const createServicesGroup = ({ cluster, ...member }: Member, services: readonly string[]): Group => {
  const listedMembers = services.map((name): Member => {
    const [namespace = '', deployment = ''] = name.split('/');
    return { namespace, deployment, cluster };
  });
  const namespaces = [...new Set([member, ...listedMembers].map(({ namespace }) => namespace))].sort();
  const isMember = (target: ReportTarget): boolean =>
    namespaces.includes(target.namespace ?? '') && target.cluster?.toLowerCase() === cluster.toLowerCase();
  const formatMemberName = ({ namespace, deployment }: ReportTarget): string =>
    namespaces.length === 1 ? deployment : `${namespace}/${deployment}`;
  const context = `canary-rollout/${plain(namespaces.join('+'), 100)} (all services in ${cluster})`;
  return {
    kind: 'services',
    context,
    parallel: listedMembers.length,
    marker: (sha) => `<!-- canary-rollout-services:${markerText(`${namespaces.join('/')}/${cluster}/${sha}`)} -->`,
    draw: (commit, statuses) => {
      const reportingMembers = statuses.flatMap((status) => targetIn(status.context) ?? []).filter(isMember);
      const members = new Map(
        [...reportingMembers, ...listedMembers].map((target) => [contextOf(target).toLowerCase(), target]),
      );
      const rows = [...members]
        .toSorted(([a], [b]) => (a < b ? -1 : 1))
        .map(([, target]) => buildRowFromStatuses(statuses, target, formatMemberName(target), null));
      const report = { namespaces, cluster, commit, rows };
      return { rows, comment: renderServices(report), line: toPlain(servicesLine(report)) };
    },
  };
};

export interface Lists {
  readonly clusters?: Run['clusters'] | undefined;
  readonly services?: Run['services'] | undefined;
}

/** Returns null if neither `clusters` nor `services` is set, so that the release has its own report. */
export const groupOf = (member: Member, { clusters, services }: Lists): Group | null => {
  if (clusters !== undefined) return createClustersGroup(member, clusters);
  return services === undefined ? null : createServicesGroup(member, services);
};
