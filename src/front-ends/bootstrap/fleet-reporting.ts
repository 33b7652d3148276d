import { type GitHubClient, isGitHubEnterpriseServer } from '../../adapters/github/client.ts';
import { type RunContext, toSavedWorkflowRunInfo } from '../../adapters/github/context.ts';
import type { RunOutcome } from '../../base/model/outcome.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { ControlSpec, Spec } from '../../base/model/spec.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { Reporter } from '../../base/ports/reporter.ts';
import type { Ms } from '../../base/util/units.ts';
import type { Settings } from '../../config/settings.ts';
import { knativeWorkload } from '../../core/workloads/index.ts';
import type { FrontEndLog } from './invocation.ts';
import { writeStatusPage } from './page/write.ts';
import { createDeploymentRecordReporter } from './records/deployment-records.ts';

/** Reports which version runs in which cluster, through GitHub deployment records and the status page. */
export interface FleetReporting {
  /**
   * The inputs of this run that are saved with the rollout, so that a later run that finishes it reports in the same
   * way.
   */
  readonly savedSettings: Pick<RunInfo, 'cluster' | 'clusters' | 'services' | 'environment' | 'recordsDeployment'>;
  readonly deploymentReporter: Reporter;
  onConnected(cluster: Cluster): void;
  /**
   * Writes the status page if `page` is set. Returns the outcome unchanged, or a rejection if the page could not be
   * written.
   */
  writeStatusPage(spec: ControlSpec, outcome: RunOutcome): Promise<RunOutcome>;
}

interface FleetReportingOptions {
  readonly context: RunContext;
  readonly log: FrontEndLog;
  readonly client: GitHubClient | null;
  readonly settings: Settings;
  readonly workload: Spec['workloadAdapter'];
  readonly now: () => Ms;
}

const pickSavedRunSettings = ({
  clusterName,
  clusters,
  services,
  environment,
  recordsDeployment,
}: Settings): FleetReporting['savedSettings'] => ({
  ...(clusterName === undefined ? {} : { cluster: clusterName }),
  ...(clusters === undefined ? {} : { clusters }),
  ...(services === undefined ? {} : { services }),
  ...(environment === undefined ? {} : { environment }),
  ...(recordsDeployment === undefined ? {} : { recordsDeployment }),
});

export const createMultiClusterReporting = ({
  context,
  log,
  client,
  settings,
  workload,
  now,
}: FleetReportingOptions): FleetReporting => {
  const savedSettings = pickSavedRunSettings(settings);
  const deploymentSite = { ...savedSettings, repository: toSavedWorkflowRunInfo(context).repository };
  const isKnative = workload === knativeWorkload.name;
  const isEnterprise = isGitHubEnterpriseServer(context.apiUrl);
  let cluster: Cluster | null = null;
  return {
    savedSettings,
    deploymentReporter: createDeploymentRecordReporter({
      log,
      client,
      getCluster: () => cluster,
      deploymentSite,
      isKnative,
      isEnterpriseServer: isEnterprise,
    }),
    onConnected: (connectedCluster) => {
      cluster = connectedCluster;
    },
    writeStatusPage: async (spec, outcome) => {
      const { page, clusterName, clusters = [] } = settings;
      if (page === undefined || clusterName === undefined) return outcome;
      const source = { cluster, clusterName, spec, now: now() };
      return writeStatusPage({ page, client, context, log, expectedClusters: clusters.flat() }, source, outcome);
    },
  };
};
