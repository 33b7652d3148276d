import { randomBytes } from 'node:crypto';
import { systemClock } from '../adapters/clock.ts';
import { createHttp } from '../adapters/http/http.ts';
import { proxyFor } from '../adapters/http/proxy.ts';
import { createTools } from '../adapters/tools.ts';
import { type Application, openApplication } from '../application/application.ts';
import { withHiddenLogs } from '../application/secrets.ts';
import type { Adapters } from '../commands/dispatch.ts';
import { readWorkflowFile } from '../config/release/workflow-file.ts';
import { hiderOf } from '../config/secrets/without-credentials.ts';
import type { Settings } from '../config/settings.ts';
import { isDnsSubdomain } from '../config/text/names.ts';
import { CONTROLLERS } from '../external/controllers/index.ts';
import { createClient, type GitHubClient, isEnterpriseServer } from '../github/client.ts';
import { type RunContext, runOf } from '../github/context.ts';
import { createOutbox, type Outbox } from '../github/outbox.ts';
import { buildReporters, type Reporters, type ReportSettings } from '../github/reporters.ts';
import { createWaits, type Waits } from '../github/time-budget.ts';
import { createWorkflows, ownRef } from '../github/workflows.ts';
import { type ConnectedCluster, connect } from '../kube/client/cluster.ts';
import { withGuardedDeletes } from '../kube/client/deletes.ts';
import { shortHash } from '../kube/objects/fencing-tokens.ts';
import { openReceivers } from '../notifiers/notify.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Host } from '../ports/host.ts';
import type { Reporter } from '../ports/reporter.ts';
import type { OpenRollout, StateStore } from '../ports/state-store.ts';
import { createAuthenticators } from '../providers/auth/index.ts';
import { createSources } from '../providers/index.ts';
import { createLoadSender } from '../providers/load/sender.ts';
import { PRESETS } from '../providers/presets/index.ts';
import { withDirectScrape } from '../providers/scrape/direct/index.ts';
import { withEndpoints } from '../providers/web/index.ts';
import { createJournal, type Journal } from '../rollout/model/journal.ts';
import type { Outcome } from '../rollout/model/outcome.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { ControlSpec, Spec } from '../rollout/model/spec.ts';
import { createClusterId } from '../rollout/reconciler/cluster-id.ts';
import type { Dependencies } from '../rollout/reconciler/context.ts';
import { type FanOut, fanOut } from '../rollout/reconciler/reporting.ts';
import { listOpen } from '../rollout/state/open-rollouts.ts';
import { createStateStore } from '../rollout/state/state-store.ts';
import { jobWatchdog } from '../rollout/watchdog/index.ts';
import { routers } from '../routers/index.ts';
import { REFUSED_ROUTES } from '../routers/refused.ts';
import { CLUSTER_RULES } from '../rules/index.ts';
import { type Ms, ok, problem } from '../util/units.ts';
import { deploymentWorkload, WORKLOADS } from '../workloads/index.ts';
import { knativeWorkload } from '../workloads/knative/knative.ts';
import { askedIn, configureAs } from './configure.ts';
import { type EarlyWarnings, earlyWarnings } from './early-warnings.ts';
import { readJobFile } from './files/job-file.ts';
import type { FrontEndLog, Invocation } from './invocation.ts';
import { writePage } from './page/write.ts';
import { createRecordReporter } from './records/deployment-records.ts';

interface Named {
  readonly cluster?: string;
}

export interface Reporting {
  readonly early: EarlyWarnings;
  readonly journal: Journal;
  readonly reporters: Reporters;
  readonly reports: FanOut;
  readonly outbox: Outbox;
  /** null: no notifications are configured. */
  readonly notifier: ReturnType<typeof receiversOf>;
  readonly github: GitHubClient | null;
  /** Whoever makes the job wait for GitHub says so here. */
  readonly waits: Waits;
  readonly settings: Settings;
  /** Some reporters read from the cluster, once there is a connection. */
  readonly connected: (cluster: Cluster) => void;
  readonly fleet: Fleet;
  /** The name of the cluster in reports; nothing where it has none. */
  readonly named: Named;
}

/** What releases and commands have in common. */
type Asked = Pick<Spec | ControlSpec, 'application' | 'namespace' | 'deployment' | 'podLogs' | 'sources'> &
  Partial<Pick<Spec, 'watchdog' | 'workload' | 'jobs' | 'load'>>;

const reportSettingsOf = (run: Invocation, settings: Settings, asked: Asked | null, named: Named): ReportSettings => {
  // What was refused as a name is still in the inputs as it was written.
  const written = (name: string): string | null => {
    const value = run.inputs.values[name];
    return value === undefined || isDnsSubdomain(value) ? (value ?? null) : hideWritten(run)(value);
  };
  return {
    target: {
      namespace: asked?.namespace ?? written('namespace'),
      deployment: asked?.deployment ?? written('deployment') ?? '',
      ...named,
    },
    clusters: settings.clusters,
    services: settings.services,
    comment: settings.comment,
    commitStatus: settings.commitStatus,
    podLogs: asked?.podLogs ?? 'off',
    steers: asked !== null && !('images' in asked),
  };
};

const noReporters = (): Reporters => ({ all: [], commentUrl: () => null, reportPath: () => null });

export const reportingOf = (
  run: Invocation,
  settings: Settings,
  asked: Asked | null,
  allow: readonly string[] = [],
): Reporting => {
  const { context, log } = run;
  const waits = createWaits();
  const github =
    settings.githubToken === null ? null : createClient({ token: settings.githubToken, apiUrl: context.apiUrl, waits });
  const warn = (text: string): void => log.warning(text);
  const clusterMark = createClusterId();
  const named: Named = settings.clusterName === undefined ? {} : { cluster: settings.clusterName };
  const reportSettings = reportSettingsOf(run, settings, asked, named);
  const outbox = createOutbox({
    client: github,
    settings: reportSettings,
    clusterMark: clusterMark.of,
    sending: (unsent) => run.post?.saveUnsent(unsent),
  });
  const reporters = (run.skipsGitHub === true ? noReporters : buildReporters)({
    client: outbox.client,
    context,
    settings: reportSettings,
    now: systemClock.now,
    warn,
    clusterMark: outbox.clusterMark,
  });
  const fleet = createFleet({ ...run, client: github, settings, workload: asked?.workload, now: systemClock.now });
  const notifier = receiversOf(run, settings, fleet.kept);
  const all = [outbox.reporter, ...reporters.all, fleet.records, ...(notifier === null ? [] : [notifier])];
  const reports = fanOut(all, warn);
  const connected = (cluster: Cluster): void => {
    clusterMark.connected(cluster);
    fleet.connected(cluster);
  };
  return {
    early: earlyWarnings(run, allow),
    journal: createJournal(),
    reporters,
    reports,
    outbox,
    notifier,
    github,
    waits,
    settings,
    connected,
    named,
    fleet,
  };
};

const receiversOf = ({ environment, context, cancelled, log }: Invocation, { receivers }: Settings, named: Named) =>
  openReceivers({
    ...(receivers ?? { values: {}, headers: {} }),
    environment,
    cancelled,
    run: { ...runOf(context), ...named },
    http: createHttp({ environment }),
    clock: systemClock,
    warn: (text) => log.warning(text),
  });

export const token = (): string => randomBytes(12).toString('hex');

const hideWritten = ({ inputs }: Invocation) =>
  hiderOf({ inputs: inputs.values, unknownInputs: inputs.unknown, file: null });

export const connectTo = (
  run: Invocation,
  { settings, early }: Pick<Reporting, 'settings' | 'early'>,
  holder: string,
): ReturnType<typeof connect> => {
  const { environment, log } = run;
  const connected = (run.connect ?? connect)({
    kubeconfig: settings.kubeconfig,
    context: settings.context,
    environment,
    // Tells runs apart in audit logs without giving away the holder, which proves to the lock who we are.
    userAgent: `canary-rollout/${shortHash(holder)}`,
    proxyFor: (url) => proxyFor(url, environment),
  });
  // It names the context that was asked for, whatever that is.
  if (!connected.ok) return problem({ ...connected.problem, message: hideWritten(run)(connected.problem.message) });
  log.headline(`canary-rollout: ${connected.value.chosenBy}`);
  early.warn(connected.value.warnings);
  const logDelete = (text: string): void =>
    log.entry({ at: systemClock.now(), group: 'Cluster', level: 'debug', text });
  return ok(withGuardedDeletes(connected.value, logDelete));
};

export interface Ids {
  readonly holder: string;
  readonly rolloutId: string;
}

/** By reporters of its own: those of the job drop a snapshot for a newer one, and nobody waits for them. */
const reportOther = async (
  run: Invocation,
  settings: Settings,
  asked: Asked,
  cluster: Cluster,
  rollout: Rollout,
): Promise<boolean> => {
  let isComplete = run.skipsGitHub !== true;
  const warning = (text: string): void => {
    isComplete = false;
    run.log.warning(text);
  };
  // The job's own reporters notify receivers, and a warning about their variables is no trouble of GitHub.
  const environment = { ...run.environment, OTEL_SDK_DISABLED: 'true' };
  const reporting = reportingOf({ ...run, environment, log: { ...run.log, warning } }, settings, asked);
  reporting.connected(cluster);
  const outcome = { kind: 'finished', rollout } as const;
  const show = (one: Reporter): Promise<void> =>
    rollout.finishedAt === null ? one.report(rollout, []) : one.conclude(outcome, [], []);
  const reporters = [...reporting.reporters.all, reporting.fleet.records].filter(({ name }) => name !== 'summary');
  await fanOut(
    reporters.map((one) => ({ ...one, conclude: () => show(one) })),
    warning,
  ).conclude(outcome, [], []);
  return isComplete;
};

/** The front end, as the commands see it. */
export const hostOf = (run: Invocation, reporting: Reporting, asked: Asked, cluster: Cluster, ids: Ids): Host => {
  reporting.connected(cluster);
  return {
    log: {
      entry: (entry) => {
        reporting.journal.add(entry);
        run.log.entry(entry);
      },
      warning: run.log.warning,
    },
    cancelled: run.cancelled,
    files: {
      readForController: () => askedIn(configureAs(run, 'followed')),
      saveRun: (saved) => run.post?.saveRun(saved),
    },
    identity: {
      run: { ...runOf(run.context), ...reporting.fleet.kept },
      holder: { id: ids.holder, runUrl: run.context.runUrl },
      rolloutId: ids.rolloutId,
    },
    reporters: {
      progress: (rollout) => reporting.reports.report(rollout, reporting.journal.entries()),
      reportOther: (rollout) => reportOther(run, reporting.settings, asked, cluster, rollout),
      notifier: reporting.notifier,
      ...(run.watch && { watch: run.watch }),
    },
  };
};

export const adaptersOf = (
  run: Invocation,
  reporting: Reporting,
  asked: Asked,
  cluster: ConnectedCluster,
): Adapters => {
  const files = openFiles(run, asked, cluster);
  return {
    cluster: withHiddenLogs(cluster, files.secrets),
    routers,
    refused: REFUSED_ROUTES,
    checks: CLUSTER_RULES,
    workload: WORKLOADS.find(({ name }) => name === asked.workload) ?? deploymentWorkload,
    workloads: WORKLOADS,
    controllers: CONTROLLERS,
    // From the inputs, never from the saved state: more people may be able to write that.
    watchdog: jobWatchdog(asked.watchdog ?? null),
    jobs: asked.jobs ?? [],
    load: createLoadSender(asked.load ?? null, { cluster, http: createHttp({ environment: run.environment }) }),
    files,
    source: sourceOf(run, asked, cluster),
    readsLogs: asked.podLogs !== 'off',
    presets: PRESETS,
    ...workflowsOf(run, reporting),
    clock: systemClock,
    storeOf: (target) => storeOf(cluster, target),
    listOpen: (namespace, signal) => listOpen(cluster, namespace, signal),
  };
};

const openFiles = (
  { context, environment, namedPaths = [], log }: Invocation,
  asked: Asked,
  cluster: ConnectedCluster,
): Application =>
  openApplication({
    cluster,
    clock: systemClock,
    spec: asked.application,
    context: cluster.context,
    tools: createTools({
      workspace: context.workspace ?? process.cwd(),
      temporary: context.temporary,
      environment,
      namedPaths,
      kubeconfig: cluster.exportKubeconfig,
    }),
    // The journal, which reports repeat, is filled by the host's log and not by this one.
    logOnly: (text) => log.entry({ at: systemClock.now(), group: 'Application', level: 'error', text }),
  });

const workflowsOf = ({ context, environment }: Invocation, { github }: Reporting): Pick<Dependencies, 'workflows'> => {
  const { apiUrl, repository } = context;
  if (github === null || repository === null) return {};
  const serverUrl = environment['GITHUB_SERVER_URL'] ?? 'https://github.com';
  const ref = ownRef(environment);
  return {
    workflows: createWorkflows({ client: github, apiUrl, serverUrl, repository, ref, parse: readWorkflowFile }),
  };
};

const sourceOf = ({ environment, mask }: Invocation, { sources }: Asked, cluster: Cluster): Dependencies['source'] => {
  const { credentialEnds, ...ways } = createAuthenticators({
    http: createHttp({ environment }),
    clock: systemClock,
    environment,
    readFile: readJobFile,
    mask,
  });
  const source = createSources(sources, { ...ways, cluster, clock: systemClock });
  const rest = source && withDirectScrape(source, sources, { cluster, clock: systemClock });
  return { ...withEndpoints(rest, { ...ways, web: sources.web, cluster, clock: systemClock }), credentialEnds };
};

const storeOf = (cluster: Cluster, { namespace, deployment }: OpenRollout): StateStore =>
  createStateStore({
    cluster,
    namespace,
    deployment,
    clock: systemClock,
    randomToken: token,
    routeKinds: routers.flatMap(({ kinds }) => kinds),
  });

/** What runs where: deployment records, and the page. */
export interface Fleet {
  /** What a rollout keeps of this run's inputs, for whichever run ends it. */
  readonly kept: Pick<Run, 'cluster' | 'clusters' | 'services' | 'environment' | 'isRecorded'>;
  readonly records: Reporter;
  connected(cluster: Cluster): void;
  /** Writes the page where one is asked for. The outcome is another only where that failed. */
  page(spec: ControlSpec, outcome: Outcome): Promise<Outcome>;
}

interface Parts {
  readonly context: RunContext;
  readonly log: FrontEndLog;
  readonly client: GitHubClient | null;
  readonly settings: Settings;
  readonly workload: Spec['workload'];
  readonly now: () => Ms;
}

const keptOf = ({ clusterName, clusters, services, environment, isRecorded }: Settings): Fleet['kept'] => ({
  ...(clusterName === undefined ? {} : { cluster: clusterName }),
  ...(clusters === undefined ? {} : { clusters }),
  ...(services === undefined ? {} : { services }),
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
