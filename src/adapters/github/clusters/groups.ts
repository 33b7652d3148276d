// Groups the releases that share a pull request comment: one Deployment in several clusters, or several Deployments in
// one cluster.

import { isClusterName, MAX_CLUSTERS } from '../../../base/model/cluster-name.ts';
import type { RunInfo } from '../../../base/model/plan.ts';
import {
  buildClustersHeadline,
  RELEASE_STATUS_DISPLAY,
  type ReleaseStatusRow,
  renderClustersComment,
} from '../../../report/clusters.ts';
import { escapeCommentMarkerText, toSafeSingleLine } from '../../../report/escape.ts';
import { toPlainText } from '../../../report/inline.ts';
import { buildServicesHeadline, renderServicesComment } from '../../../report/services.ts';
import type { ReportTarget } from '../report-target.ts';
import { buildCommitStatusName, type CommitStatus, parseCommitStatusName } from '../status.ts';

export interface ReleaseGroupMember extends ReportTarget {
  readonly namespace: string;
  readonly cluster: string;
}

export interface CombinedReport {
  readonly rows: readonly ReleaseStatusRow[];
  readonly commentBody: string;
  /** The description of the commit status that summarises all clusters or services. */
  readonly line: string;
}

export interface ReleaseGroup {
  readonly kind: 'clusters' | 'services';
  /** The name of the commit status that summarises all clusters or services. */
  readonly statusContext: string;
  /** The number of jobs that run in parallel, including the current job. */
  readonly parallelJobs: number;
  /**
   * Returns the hidden marker that identifies the shared comment. It includes the commit, because two commits of one
   * pull request may be released at the same time.
   */
  buildMarker(sha: string): string;
  /**
   * Renders the report of all clusters or services from their commit statuses. One that has a status gets a row even if
   * the `clusters` or `services` input omits it. An incomplete list therefore cannot hide a rollback.
   */
  render(sha: string, statuses: readonly CommitStatus[]): CombinedReport;
}

/**
 * The placeholder for the cluster name in the commit status that summarises all clusters. It is not a valid cluster
 * name, so it cannot collide with one.
 */
export const ALL_CLUSTERS = 'all clusters';

/** True if a commit status name or a comment body belongs to the combined report of several clusters or services. */
export const isReleaseGroupStatusOrComment = (context: string, body: string): boolean =>
  / \(all (?:clusters|services in .+)\)$/.test(context) || /^<!-- canary-rollout-(?:clusters|services):/.test(body);

/** Returns the newest commit status with this name. GitHub compares status names case-insensitively. */
export const findLatestCommitStatus = (statuses: readonly CommitStatus[], name: string): CommitStatus | undefined =>
  statuses.filter(({ context }) => context.toLowerCase() === name.toLowerCase()).toSorted((a, b) => b.id - a.id)[0];

const buildReportRowFromCommitStatuses = (
  statuses: readonly CommitStatus[],
  target: ReportTarget,
  name: string,
  wave: number | null,
): ReleaseStatusRow => {
  const {
    releaseStatus = 'not-started',
    text = '',
    runUrl = null,
  } = findLatestCommitStatus(statuses, buildCommitStatusName(target)) ?? {};
  return { name, wave, releaseStatus, text: text || RELEASE_STATUS_DISPLAY[releaseStatus].words, runUrl };
};

const createMultiClusterReleaseGroup = (
  member: ReleaseGroupMember,
  waves: NonNullable<RunInfo['clusters']>,
): ReleaseGroup => ({
  kind: 'clusters',
  statusContext: buildCommitStatusName({ ...member, cluster: ALL_CLUSTERS }),
  parallelJobs: waves.find((wave) => wave.includes(member.cluster))?.length ?? 1,
  buildMarker: (sha) =>
    `<!-- canary-rollout-clusters:${escapeCommentMarkerText(`${member.namespace}/${member.deployment}/${sha}`)} -->`,
  render: (commit, statuses) => {
    const buildClusterRow = (cluster: string, wave: number | null): ReleaseStatusRow =>
      buildReportRowFromCommitStatuses(statuses, { ...member, cluster }, cluster, wave);
    const listedNames = new Set(waves.flat().map((cluster) => cluster.toLowerCase()));
    const unlistedClusters = [...new Set(statuses.map(({ context }) => parseCommitStatusName(context)?.cluster ?? ''))]
      .filter((cluster) => isClusterName(cluster) && !listedNames.has(cluster.toLowerCase()))
      .filter(
        (cluster) => findLatestCommitStatus(statuses, buildCommitStatusName({ ...member, cluster })) !== undefined,
      )
      .sort()
      .slice(0, MAX_CLUSTERS);
    const listedRows = waves.flatMap((wave, index) => wave.map((cluster) => buildClusterRow(cluster, index + 1)));
    const report = {
      ...member,
      commit,
      rows: [...listedRows, ...unlistedClusters.map((cluster) => buildClusterRow(cluster, null))],
    };
    return {
      rows: report.rows,
      commentBody: renderClustersComment(report),
      line: toPlainText(buildClustersHeadline(report)),
    };
  },
});

/**
 * Creates the group of several Deployments in one cluster that share a pull request comment. Rows are sorted by name,
 * so that all jobs render the same text regardless of the order of their `services` lists.
 */
const createMultiServiceReleaseGroup = (
  { cluster, ...member }: ReleaseGroupMember,
  services: readonly string[],
): ReleaseGroup => {
  const listedMembers = services.map((name): ReleaseGroupMember => {
    const [namespace = '', deployment = ''] = name.split('/');
    return { namespace, deployment, cluster };
  });
  const namespaces = [...new Set([member, ...listedMembers].map(({ namespace }) => namespace))].sort();
  const isMember = (target: ReportTarget): boolean =>
    namespaces.includes(target.namespace ?? '') && target.cluster?.toLowerCase() === cluster.toLowerCase();
  const formatMemberName = ({ namespace, deployment }: ReportTarget): string =>
    namespaces.length === 1 ? deployment : `${namespace}/${deployment}`;
  const statusContext = `canary-rollout/${toSafeSingleLine(namespaces.join('+'), 100)} (all services in ${cluster})`;
  return {
    kind: 'services',
    statusContext,
    parallelJobs: listedMembers.length,
    buildMarker: (sha) =>
      `<!-- canary-rollout-services:${escapeCommentMarkerText(`${namespaces.join('/')}/${cluster}/${sha}`)} -->`,
    render: (commit, statuses) => {
      const reportingMembers = statuses
        .flatMap((status) => parseCommitStatusName(status.context) ?? [])
        .filter(isMember);
      const members = new Map(
        [...reportingMembers, ...listedMembers].map((target) => [buildCommitStatusName(target).toLowerCase(), target]),
      );
      const rows = [...members]
        .toSorted(([a], [b]) => (a < b ? -1 : 1))
        .map(([, target]) => buildReportRowFromCommitStatuses(statuses, target, formatMemberName(target), null));
      const report = { namespaces, cluster, commit, rows };
      return { rows, commentBody: renderServicesComment(report), line: toPlainText(buildServicesHeadline(report)) };
    },
  };
};

export interface ReleaseGroupLists {
  readonly clusters?: RunInfo['clusters'] | undefined;
  readonly services?: RunInfo['services'] | undefined;
}

/**
 * Creates the group of releases that share a pull request comment. Returns null if neither `clusters` nor `services` is
 * set, because the release then has its own comment.
 */
export const createReleaseGroup = (
  member: ReleaseGroupMember,
  { clusters, services }: ReleaseGroupLists,
): ReleaseGroup | null => {
  if (clusters !== undefined) return createMultiClusterReleaseGroup(member, clusters);
  return services === undefined ? null : createMultiServiceReleaseGroup(member, services);
};
