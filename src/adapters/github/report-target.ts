import { getStateOwner } from '../../base/model/group.ts';
import type { OtherClusterReport } from '../../report/other-cluster.ts';
import { findReportedRollout, type ReportSubject, resolveReportClusterName } from '../../report/subject.ts';
import type { RunContext } from './context.ts';

/**
 * The Deployment that a pull request comment and a commit status report on. All runs for the same Deployment and
 * cluster update the same comment and the same commit status.
 */
export interface ReportTarget {
  /** The Deployment's namespace. Null if it is unknown, before the kubeconfig's context has been read. */
  readonly namespace: string | null;
  readonly deployment: string;
  /** The cluster's name in reports. Unset if the cluster has no name. */
  readonly cluster?: string;
}

/** Formats the Deployment with its namespace, such as `shop/checkout`. */
export const formatReportTargetName = ({ namespace, deployment }: ReportTarget): string =>
  namespace === null ? deployment : `${namespace}/${deployment}`;

/**
 * Callbacks that stop clusters without a `cluster-name` from overwriting each other's pull request comments and commit
 * statuses.
 */
export interface UnnamedClusterHooks {
  /** Returns a hash that is unique to this cluster, or null if the cluster cannot be identified. */
  readonly clusterHash: (namespace: string) => Promise<string | null>;
  /** Called when another cluster reports on the same Deployment in the same pull request or commit. */
  readonly onOtherCluster: (other: OtherClusterReport) => Promise<void>;
}

/**
 * Returns the Deployment and cluster that a report is about. They come from the rollout, or from the inputs if no
 * rollout exists yet.
 */
export const resolveReportTarget = (reportSubject: ReportSubject, inputTarget: ReportTarget): ReportTarget => {
  const { namespace, deployment } = resolveTargetDeployment(reportSubject, inputTarget);
  const cluster = resolveReportClusterName(reportSubject, inputTarget.cluster ?? null);
  return { namespace, deployment, ...(cluster === null ? {} : { cluster }) };
};

const resolveTargetDeployment = (reportSubject: ReportSubject, inputTarget: ReportTarget): ReportTarget => {
  const rollout = findReportedRollout(reportSubject);
  const target = reportSubject.kind === 'planned' ? reportSubject.details.plan.target : rollout?.plan.target;
  if (target !== undefined) return { namespace: target.namespace, deployment: getStateOwner(target) };
  const subject = 'subject' in reportSubject ? reportSubject.subject : null;
  return {
    namespace: subject?.namespace ?? inputTarget.namespace,
    deployment: subject?.deployment ?? inputTarget.deployment,
  };
};

/**
 * Returns the context with the commit and pull request of the run that started the rollout. The current run may be for
 * another commit, for example with `command: sweep`. Returns null if the rollout started in another repository, which
 * this run's token cannot write to.
 */
export const findRunContextForReport = (reportSubject: ReportSubject, context: RunContext): RunContext | null => {
  const run = findReportedRollout(reportSubject)?.plan.run;
  if (run === undefined || run.id === context.runId) return context;
  const { repository } = context;
  if (repository === null || run.repository?.toLowerCase() !== `${repository.owner}/${repository.name}`.toLowerCase()) {
    return null;
  }
  return { ...context, sha: run.commit, pullRequest: run.pullRequest, codeOrigin: 'same' };
};
