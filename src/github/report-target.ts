import type { OtherCluster } from '../report/other-cluster.ts';
import { clusterNameOf, rolloutOf, type Situation } from '../report/subject.ts';
import type { RunContext } from './context.ts';

/** What the comment and the status are about: one of each for a Deployment of a cluster, whatever the run. */
export interface ReportTarget {
  /** null: not known before the cluster's context is read. */
  readonly namespace: string | null;
  readonly deployment: string;
  /** The name of the cluster in reports; absent: it has none. */
  readonly cluster?: string;
}

/** `shop/checkout` */
export const nameOf = ({ namespace, deployment }: ReportTarget): string =>
  namespace === null ? deployment : `${namespace}/${deployment}`;

/** For clusters without a name. */
export interface ClusterSnapshot {
  /** A word that only this cluster has; null: it cannot be told from others. */
  readonly clusterMark: (namespace: string) => Promise<string | null>;
  /** Another cluster reports on the same Deployment in the same place. */
  readonly met: (other: OtherCluster) => Promise<void>;
}

/** The rollout knows its namespace and its cluster's name; before there is one, what the inputs say. */
export const targetOf = (situation: Situation, given: ReportTarget): ReportTarget => {
  const { namespace, deployment } = subjectOf(situation, given);
  const cluster = clusterNameOf(situation, given.cluster ?? null);
  return { namespace, deployment, ...(cluster === null ? {} : { cluster }) };
};

const subjectOf = (situation: Situation, given: ReportTarget): ReportTarget => {
  const rollout = rolloutOf(situation);
  if (rollout !== null) return rollout.plan.target;
  if (situation.kind === 'planned') return situation.details.plan.target;
  const subject = 'subject' in situation ? situation.subject : null;
  return { namespace: subject?.namespace ?? given.namespace, deployment: subject?.deployment ?? given.deployment };
};

/**
 * The pull request and the commit that a report belongs to: those of the run that began the rollout. A sweep, or a run
 * that takes over, stands on others. null: it began in another repository, where this run's token has no say.
 */
export const placeOf = (situation: Situation, context: RunContext): RunContext | null => {
  const run = rolloutOf(situation)?.plan.run;
  if (run === undefined || run.id === context.runId) return context;
  const { repository } = context;
  if (repository === null || run.repository?.toLowerCase() !== `${repository.owner}/${repository.name}`.toLowerCase()) {
    return null;
  }
  return { ...context, sha: run.commit, pullRequest: run.pullRequest, origin: 'same' };
};
