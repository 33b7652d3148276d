// Reports a release to the cluster: its steps as Events on the Deployment, and its outcome in the release history too.
import type { KubeObject } from '../../base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../base/kube/refs.ts';
import { listMembers } from '../../base/model/group.ts';
import type { RunOutcome } from '../../base/model/outcome.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { Reporter } from '../../base/ports/reporter.ts';
import type { Ms } from '../../base/util/units.ts';
import { findWorkloadAdapter } from '../../core/rollout/run.ts';
import { deploymentWorkload, WORKLOADS } from '../../core/workloads/index.ts';
import { buildEventRequest, buildOutcomeEvent, type DeploymentEvent, listProgressEvents } from './deployment-events.ts';
import { saveReleaseRecord } from './history-store.ts';
import { buildReleaseRecords, type ReleaseRecord } from './release-record.ts';

/** The job waits for the last report, so an API server that does not respond must not hold it up for long. */
const REPORT_TIMEOUT_MS: Ms = 5_000;
/** A cancelled job has 10 seconds left, in which it must also write its outputs. */
const CANCELLED_REPORT_TIMEOUT_MS: Ms = 2_000;

interface HistoryOptions {
  readonly getCluster: () => Cluster | null;
  readonly currentRun: RunInfo;
  readonly groupDeployments: readonly string[] | undefined;
  readonly cancelSignal: AbortSignal;
}

interface DeploymentReport {
  readonly stableRef: ObjectRef;
  readonly events: readonly DeploymentEvent[];
  /** Unset while the release is open. */
  readonly record: ReleaseRecord | undefined;
}

const listDeploymentReports = (
  outcome: RunOutcome,
  { currentRun, groupDeployments }: HistoryOptions,
): readonly DeploymentReport[] => {
  const records = buildReleaseRecords(outcome, currentRun);
  if (outcome.kind === 'first-release') {
    return records.flatMap((record) =>
      (groupDeployments ?? [record.deployment]).map((deployment) => ({
        stableRef: deploymentWorkload.getStableRef(outcome.subject.namespace ?? '', deployment),
        events: [buildOutcomeEvent(record)],
        record: { ...record, deployment },
      })),
    );
  }
  if (outcome.kind !== 'finished') return [];
  const { rollout } = outcome;
  // Flagger and Argo Rollouts write their own Events. After a lost lock, the run that took over knows the outcome.
  if (rollout.plan.controller !== undefined || rollout.reason?.code === 'lock-lost') return [];
  const workload = findWorkloadAdapter({ workloads: WORKLOADS }, rollout.plan) ?? deploymentWorkload;
  return listMembers(rollout).map((member) => {
    const { namespace, deployment } = member.plan.target;
    const record = records.find((candidate) => candidate.deployment === deployment);
    const events = [...listProgressEvents(member)];
    if (record !== undefined) events.push(buildOutcomeEvent(record));
    return { stableRef: workload.getStableRef(namespace, deployment), events, record };
  });
};

export const createHistoryReporter = (options: HistoryOptions): Reporter => {
  const stableByRef = new Map<string, KubeObject>();
  const writtenKeys = new Set<string>();
  /** Events are optional, so a missing permission ends them without a warning. */
  const namespacesWithoutEvents = new Set<string>();

  const createEvents = async (
    cluster: Cluster,
    stable: KubeObject,
    events: readonly DeploymentEvent[],
    signal: AbortSignal,
  ): Promise<void> => {
    for (const event of events) {
      const request = buildEventRequest(stable, event);
      const key = toCacheKey(request.ref);
      if (writtenKeys.has(key) || namespacesWithoutEvents.has(request.ref.namespace)) continue;
      const { kind } = await cluster.send(request, { dryRun: false, signal });
      if (kind === 'forbidden') namespacesWithoutEvents.add(request.ref.namespace);
      // The next report sends the remaining Events.
      if (kind !== 'ok' && kind !== 'conflict') return;
      writtenKeys.add(key);
    }
  };

  /** Returns the reason why the release's record could not be saved, or null. */
  const writeReport = async (cluster: Cluster, report: DeploymentReport): Promise<string | null> => {
    const { stableRef, events, record } = report;
    const recordKey = `${toCacheKey(stableRef)} ${JSON.stringify(record)}`;
    const isRecordDue = record !== undefined && !writtenKeys.has(recordKey);
    const signal = AbortSignal.timeout(options.cancelSignal.aborted ? CANCELLED_REPORT_TIMEOUT_MS : REPORT_TIMEOUT_MS);
    let stable = stableByRef.get(toCacheKey(stableRef));
    // The history's owner is read again, because the garbage collector deletes an object whose owner was replaced.
    if (stable === undefined || isRecordDue) {
      const read = await cluster.read(stableRef, signal);
      if (read.kind !== 'ok') return isRecordDue && read.kind !== 'missing' ? read.message : null;
      stable = read.value;
      stableByRef.set(toCacheKey(stableRef), stable);
    }
    const [saved] = await Promise.all([
      isRecordDue ? saveReleaseRecord(cluster, stable, record, signal) : null,
      createEvents(cluster, stable, events, signal),
    ]);
    if (saved?.kind === 'ok') writtenKeys.add(recordKey);
    return saved === null || saved.kind === 'ok' ? null : saved.message;
  };

  const reportOutcome = async (outcome: RunOutcome): Promise<void> => {
    const cluster = options.getCluster();
    if (cluster === null) return;
    const reports = listDeploymentReports(outcome, options);
    const errors = await Promise.all(reports.map((report) => writeReport(cluster, report)));
    const error = errors.find((message) => message !== null);
    if (error !== undefined) throw new Error(error);
  };

  return {
    name: 'release history',
    // A rollout that `sweep` or the next release ends gets only progress reports, so these save the record too.
    report: (rollout) => reportOutcome({ kind: 'finished', rollout }),
    conclude: reportOutcome,
  };
};
