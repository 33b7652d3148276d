import type { Settings } from '../config/settings.ts';
import { type GitHubClient, isEnterpriseServer } from '../github/client.ts';
import { type RunContext, runOf } from '../github/context.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Reporter } from '../ports/reporter.ts';
import type { Outcome } from '../rollout/model/outcome.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { ControlSpec, Spec } from '../rollout/model/spec.ts';
import type { Ms } from '../util/units.ts';
import { knativeWorkload } from '../workloads/knative/knative.ts';
import { writePage } from './page/write.ts';
import { createRecordReporter } from './records/deployment-records.ts';
import type { ActionLog } from './runner/log.ts';

/** What runs where: deployment records, and the page. */
export interface Fleet {
  /** What a rollout keeps of this run's inputs, for whichever run ends it. */
  readonly kept: Pick<Run, 'cluster' | 'clusters' | 'environment' | 'isRecorded'>;
  readonly records: Reporter;
  connected(cluster: Cluster): void;
  /** Writes the page where one is asked for. The outcome is another only where that failed. */
  page(spec: ControlSpec, outcome: Outcome): Promise<Outcome>;
}

interface Parts {
  readonly context: RunContext;
  readonly log: ActionLog;
  readonly client: GitHubClient | null;
  readonly settings: Settings;
  readonly workload: Spec['workload'];
  readonly now: () => Ms;
}

const keptOf = ({ clusterName, clusters, environment, isRecorded }: Settings): Fleet['kept'] => ({
  ...(clusterName === undefined ? {} : { cluster: clusterName }),
  ...(clusters === undefined ? {} : { clusters }),
  ...(environment === undefined ? {} : { environment }),
  ...(isRecorded === undefined ? {} : { isRecorded }),
});

export const createFleet = ({ context, log, client, settings, workload, now }: Parts): Fleet => {
  const kept = keptOf(settings);
  const logging = { info: (text: string): void => log.headline(text), warn: (text: string): void => log.warning(text) };
  const place = { ...kept, repository: runOf(context).repository };
  const isKnative = workload === knativeWorkload.name;
  const isServer = isEnterpriseServer(context.apiUrl);
  let cluster: Cluster | null = null;
  return {
    kept,
    records: createRecordReporter({ ...logging, client, cluster: () => cluster, place, isKnative, isServer }),
    connected: (found) => {
      cluster = found;
    },
    page: async (spec, outcome) => {
      const { page, clusterName: name, clusters = [] } = settings;
      if (page === undefined || name === undefined) return outcome;
      const expected = clusters.flat();
      return writePage({ ...logging, ...page, client, context, cluster, name, expected, spec, now: now() }, outcome);
    },
  };
};
