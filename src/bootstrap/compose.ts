import { randomBytes } from 'node:crypto';
import type { Adapters } from '../commands/dispatch.ts';
import { parseWorkflowFile } from '../config/release/workflow-file.ts';
import { createCredentialRedactor } from '../config/secrets/without-credentials.ts';
import type { Settings } from '../config/settings.ts';
import { isDnsSubdomain } from '../config/text/names.ts';
import { EXTERNAL_CONTROLLERS } from '../controllers/adapters/index.ts';
import { createGitHubClient, type GitHubClient, isGitHubEnterpriseServer } from '../github/client.ts';
import { type RunContext, toPlanRun } from '../github/context.ts';
import { createGitHubOutbox, type GitHubOutbox } from '../github/outbox.ts';
import { buildGitHubReporters, type Reporters, type ReportSettings } from '../github/reporters.ts';
import { createGitHubTimeouts, type GitHubTimeouts } from '../github/time-budget.ts';
import { createWorkflowsClient, readDispatchableRef } from '../github/workflows.ts';
import { type ConnectedCluster, createClusterClient } from '../kube/client/cluster.ts';
import { withGuardedDeletes } from '../kube/client/deletes.ts';
import { computeShortHash } from '../kube/objects/fencing-tokens.ts';
import { createJournal, type Journal } from '../model/journal.ts';
import type { RunOutcome } from '../model/outcome.ts';
import type { RunInfo } from '../model/plan.ts';
import type { Rollout } from '../model/rollout.ts';
import type { ControlSpec, Spec } from '../model/spec.ts';
import { createNotificationReporter } from '../notifiers/notify.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Host } from '../ports/host.ts';
import type { Reporter } from '../ports/reporter.ts';
import type { OpenRollout, StateStore } from '../ports/state-store.ts';
import { createAuthenticators } from '../providers/auth/index.ts';
import { createMetricsProvider } from '../providers/index.ts';
import { createLoadSender } from '../providers/load/sender.ts';
import { PRESETS } from '../providers/presets/index.ts';
import { withDirectScrape } from '../providers/scrape/direct/index.ts';
import { withEndpointMetrics } from '../providers/web/index.ts';
import { createClusterIdLookup } from '../rollout/reconciler/cluster-id.ts';
import type { JobDependencies } from '../rollout/reconciler/context.ts';
import { createReporterGroup, type ReporterGroup } from '../rollout/reconciler/reporting.ts';
import { listOpenRollouts } from '../rollout/state/open-rollouts.ts';
import { createStateStore } from '../rollout/state/state-store.ts';
import { createJobWatchdog } from '../rollout/watchdog/index.ts';
import { routers } from '../routers/index.ts';
import { UNSUPPORTED_ROUTERS } from '../routers/unsupported.ts';
import { CLUSTER_CHECKS } from '../rules/index.ts';
import { systemClock } from '../system/clock.ts';
import { createHttpClient } from '../system/http/http.ts';
import { findProxyForUrl } from '../system/http/proxy.ts';
import { createLocalTools } from '../system/tools.ts';
import { type Ms, ok, problem } from '../util/units.ts';
import { type Application, createApplication } from '../whole-release/application.ts';
import { withMaskedPodLogs } from '../whole-release/secrets.ts';
import { deploymentWorkload, WORKLOADS } from '../workloads/index.ts';
import { knativeWorkload } from '../workloads/knative/knative.ts';
import { getParsedSpec, loadConfigurationForMode } from './configure.ts';
import { createEarlyWarningLog, type EarlyWarningLog } from './early-warnings.ts';
import { readCredentialFile } from './files/job-file.ts';
import type { FrontEndLog, Invocation } from './invocation.ts';
import { writeStatusPage } from './page/write.ts';
import { createDeploymentRecordReporter } from './records/deployment-records.ts';

interface ClusterLabel {
  readonly cluster?: string;
}

export interface ReportingContext {
  readonly earlyWarnings: EarlyWarningLog;
  readonly journal: Journal;
  readonly reporters: Reporters;
  readonly reports: ReporterGroup;
  readonly outbox: GitHubOutbox;
  /** The reporter for Slack and other notification targets, or null if none is configured. */
  readonly notifier: ReturnType<typeof createRunNotifier>;
  readonly github: GitHubClient | null;
  /**
   * The time limits for GitHub API calls. Code that blocks the job on GitHub runs inside `during`, which applies
   * shorter limits.
   */
  readonly timeouts: GitHubTimeouts;
  readonly settings: Settings;
  /** Passes the cluster connection to the reporters that read from the cluster. */
  readonly onConnected: (cluster: Cluster) => void;
  readonly fleet: FleetReporting;
  /** The cluster's name in reports, or an empty object if `cluster-name` is unset. */
  readonly clusterLabel: ClusterLabel;
}

/** The spec fields that releases and control commands, such as `abort`, have in common. */
type CommonSpec = Pick<Spec | ControlSpec, 'application' | 'namespace' | 'deployment' | 'podLogs' | 'sources'> &
  Partial<Pick<Spec, 'watchdog' | 'workload' | 'jobs' | 'load'>>;

const buildReportSettings = (
  run: Invocation,
  settings: Settings,
  spec: CommonSpec | null,
  clusterLabel: ClusterLabel,
): ReportSettings => {
  // If the configuration was rejected, reports use the raw input. An invalid name may be a misplaced secret, so it is
  // redacted.
  const getRedactedInput = (name: string): string | null => {
    const value = run.inputs.values[name];
    return value === undefined || isDnsSubdomain(value) ? (value ?? null) : createInputRedactor(run)(value);
  };
  return {
    target: {
      namespace: spec?.namespace ?? getRedactedInput('namespace'),
      deployment: spec?.deployment ?? getRedactedInput('deployment') ?? '',
      ...clusterLabel,
    },
    clusters: settings.clusters,
    services: settings.services,
    comment: settings.comment,
    commitStatus: settings.commitStatus,
    podLogs: spec?.podLogs ?? 'off',
    steers: spec !== null && !('images' in spec),
  };
};

const createEmptyReporters = (): Reporters => ({ all: [], commentUrl: () => null, reportPath: () => null });

export const createReportingContext = (
  run: Invocation,
  settings: Settings,
  spec: CommonSpec | null,
  allow: readonly string[] = [],
): ReportingContext => {
  const { context, log } = run;
  const timeouts = createGitHubTimeouts();
  const github =
    settings.githubToken === null
      ? null
      : createGitHubClient({ token: settings.githubToken, apiUrl: context.apiUrl, waits: timeouts });
  const warn = (text: string): void => log.warning(text);
  const clusterId = createClusterIdLookup();
  const clusterLabel: ClusterLabel = settings.clusterName === undefined ? {} : { cluster: settings.clusterName };
  const reportSettings = buildReportSettings(run, settings, spec, clusterLabel);
  const outbox = createGitHubOutbox({
    client: github,
    settings: reportSettings,
    clusterMark: clusterId.getId,
    sending: (unsentReports) => run.post?.saveUnsent(unsentReports),
  });
  const reporters = (run.skipsGitHub === true ? createEmptyReporters : buildGitHubReporters)({
    client: outbox.client,
    context,
    settings: reportSettings,
    now: systemClock.now,
    warn,
    clusterMark: outbox.clusterMark,
  });
  const fleet = createFleetReporting({
    ...run,
    client: github,
    settings,
    workload: spec?.workload,
    now: systemClock.now,
  });
  const notifier = createRunNotifier(run, settings, fleet.savedSettings);
  const allReporters = [outbox.reporter, ...reporters.all, fleet.records, ...(notifier === null ? [] : [notifier])];
  const reports = createReporterGroup(allReporters, warn);
  const onConnected = (cluster: Cluster): void => {
    clusterId.setCluster(cluster);
    fleet.onConnected(cluster);
  };
  return {
    earlyWarnings: createEarlyWarningLog(run, allow),
    journal: createJournal(),
    reporters,
    reports,
    outbox,
    notifier,
    github,
    timeouts,
    settings,
    onConnected,
    clusterLabel,
    fleet,
  };
};

const createRunNotifier = (
  { environment, context, cancelled, log }: Invocation,
  { receivers }: Settings,
  clusterLabel: ClusterLabel,
) =>
  createNotificationReporter({
    ...(receivers ?? { values: {}, headers: {} }),
    environment,
    cancelled,
    run: { ...toPlanRun(context), ...clusterLabel },
    http: createHttpClient({ environment }),
    clock: systemClock,
    warn: (text) => log.warning(text),
  });

export const generateRandomToken = (): string => randomBytes(12).toString('hex');

const createInputRedactor = ({ inputs }: Invocation) =>
  createCredentialRedactor({ inputs: inputs.values, unknownInputs: inputs.unknown, file: null });

export const connectToCluster = (
  run: Invocation,
  { settings, earlyWarnings }: Pick<ReportingContext, 'settings' | 'earlyWarnings'>,
  holder: string,
): ReturnType<typeof createClusterClient> => {
  const { environment, log } = run;
  const connection = (run.connect ?? createClusterClient)({
    kubeconfig: settings.kubeconfig,
    context: settings.context,
    environment,
    // The User-Agent has a hash of the lock holder's id. It distinguishes runs in the API server's audit log without
    // revealing the id, which proves ownership of the lock.
    userAgent: `canary-rollout/${computeShortHash(holder)}`,
    proxyFor: (url) => findProxyForUrl(url, environment),
  });
  // The connection error is redacted because it quotes the `context` input, which may hold a misplaced secret.
  if (!connection.ok)
    return problem({ ...connection.problem, message: createInputRedactor(run)(connection.problem.message) });
  log.headline(`canary-rollout: ${connection.value.chosenBy}`);
  earlyWarnings.warn(connection.value.warnings);
  const logDelete = (text: string): void =>
    log.entry({ at: systemClock.now(), group: 'Cluster', level: 'debug', text });
  return ok(withGuardedDeletes(connection.value, logDelete));
};

export interface RunIds {
  readonly holder: string;
  readonly rolloutId: string;
}

/**
 * Reports a rollout that this job does not run, and returns true if that succeeded without warnings. It uses separate
 * reporters, because the job's own reporters replace a pending update with a newer one, and are not awaited.
 */
const reportOtherRollout = async (
  run: Invocation,
  settings: Settings,
  spec: CommonSpec,
  cluster: Cluster,
  rollout: Rollout,
): Promise<boolean> => {
  let isComplete = run.skipsGitHub !== true;
  const warning = (text: string): void => {
    isComplete = false;
    run.log.warning(text);
  };
  // OpenTelemetry is disabled here, because the job's own reporters send the notifications. A warning about its
  // environment variables must not count as a failed GitHub report.
  const environment = { ...run.environment, OTEL_SDK_DISABLED: 'true' };
  const reporting = createReportingContext({ ...run, environment, log: { ...run.log, warning } }, settings, spec);
  reporting.onConnected(cluster);
  const outcome = { kind: 'finished', rollout } as const;
  const sendReport = (reporter: Reporter): Promise<void> =>
    rollout.finishedAt === null ? reporter.report(rollout, []) : reporter.conclude(outcome, [], []);
  const reporters = [...reporting.reporters.all, reporting.fleet.records].filter(({ name }) => name !== 'summary');
  await createReporterGroup(
    reporters.map((reporter) => ({ ...reporter, conclude: () => sendReport(reporter) })),
    warning,
  ).conclude(outcome, [], []);
  return isComplete;
};

/** Builds the `Host` through which commands access the front end's log, files, identity and reporters. */
export const createCommandHost = (
  run: Invocation,
  reporting: ReportingContext,
  spec: CommonSpec,
  cluster: Cluster,
  ids: RunIds,
): Host => {
  reporting.onConnected(cluster);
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
      readForController: () => getParsedSpec(loadConfigurationForMode(run, 'followed')),
      saveRun: (savedRun) => run.post?.saveRun(savedRun),
    },
    identity: {
      run: { ...toPlanRun(run.context), ...reporting.fleet.savedSettings },
      holder: { id: ids.holder, runUrl: run.context.runUrl },
      rolloutId: ids.rolloutId,
    },
    reporters: {
      progress: (rollout) => reporting.reports.report(rollout, reporting.journal.entries()),
      reportOther: (rollout) => reportOtherRollout(run, reporting.settings, spec, cluster, rollout),
      notifier: reporting.notifier,
      ...(run.watch && { watch: run.watch }),
    },
  };
};

export const createCommandAdapters = (
  run: Invocation,
  reporting: ReportingContext,
  spec: CommonSpec,
  cluster: ConnectedCluster,
): Adapters => {
  const files = openApplicationRelease(run, spec, cluster);
  return {
    cluster: withMaskedPodLogs(cluster, files.secrets),
    routers,
    refused: UNSUPPORTED_ROUTERS,
    checks: CLUSTER_CHECKS,
    workload: WORKLOADS.find(({ name }) => name === spec.workload) ?? deploymentWorkload,
    workloads: WORKLOADS,
    controllers: EXTERNAL_CONTROLLERS,
    // The watchdog's settings come from the inputs and never from the saved state, which more people may be able to
    // write.
    watchdog: createJobWatchdog(spec.watchdog ?? null),
    jobs: spec.jobs ?? [],
    load: createLoadSender(spec.load ?? null, { cluster, http: createHttpClient({ environment: run.environment }) }),
    files,
    source: createMetricsSource(run, spec, cluster),
    readsLogs: spec.podLogs !== 'off',
    presets: PRESETS,
    ...createWorkflowDependencies(run, reporting),
    clock: systemClock,
    storeOf: (target) => openRolloutStateStore(cluster, target),
    listOpen: (namespace, signal) => listOpenRollouts(cluster, namespace, signal),
  };
};

const openApplicationRelease = (
  { context, environment, namedPaths = [], log }: Invocation,
  spec: CommonSpec,
  cluster: ConnectedCluster,
): Application =>
  createApplication({
    cluster,
    clock: systemClock,
    spec: spec.application,
    context: cluster.context,
    tools: createLocalTools({
      workspace: context.workspace ?? process.cwd(),
      temporary: context.temporary,
      environment,
      namedPaths,
      kubeconfig: cluster.exportKubeconfig,
    }),
    // Errors passed to `logOnly` go only to the job log. They bypass the rollout's event journal, whose entries are
    // repeated in reports.
    logOnly: (text) => log.entry({ at: systemClock.now(), group: 'Application', level: 'error', text }),
  });

const createWorkflowDependencies = (
  { context, environment }: Invocation,
  { github }: ReportingContext,
): Pick<JobDependencies, 'workflows'> => {
  const { apiUrl, repository } = context;
  if (github === null || repository === null) return {};
  const serverUrl = environment['GITHUB_SERVER_URL'] ?? 'https://github.com';
  const ref = readDispatchableRef(environment);
  return {
    workflows: createWorkflowsClient({ client: github, apiUrl, serverUrl, repository, ref, parse: parseWorkflowFile }),
  };
};

const createMetricsSource = (
  { environment, mask }: Invocation,
  { sources }: CommonSpec,
  cluster: Cluster,
): JobDependencies['source'] => {
  const { credentialEnds, ...authenticators } = createAuthenticators({
    http: createHttpClient({ environment }),
    clock: systemClock,
    environment,
    readFile: readCredentialFile,
    mask,
  });
  const source = createMetricsProvider(sources, { ...authenticators, cluster, clock: systemClock });
  const scrapingSource = source && withDirectScrape(source, sources, { cluster, clock: systemClock });
  return {
    ...withEndpointMetrics(scrapingSource, { ...authenticators, web: sources.web, cluster, clock: systemClock }),
    credentialEnds,
  };
};

const openRolloutStateStore = (cluster: Cluster, { namespace, deployment }: OpenRollout): StateStore =>
  createStateStore({
    cluster,
    namespace,
    deployment,
    clock: systemClock,
    randomToken: generateRandomToken,
    routeKinds: routers.flatMap(({ kinds }) => kinds),
  });

/** Reports which version runs in which cluster, through GitHub deployment records and the status page. */
export interface FleetReporting {
  /**
   * The inputs of this run that are saved with the rollout, so that a later run that finishes it reports in the same
   * way.
   */
  readonly savedSettings: Pick<RunInfo, 'cluster' | 'clusters' | 'services' | 'environment' | 'isRecorded'>;
  readonly records: Reporter;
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
  readonly workload: Spec['workload'];
  readonly now: () => Ms;
}

const pickSavedRunSettings = ({
  clusterName,
  clusters,
  services,
  environment,
  isRecorded,
}: Settings): FleetReporting['savedSettings'] => ({
  ...(clusterName === undefined ? {} : { cluster: clusterName }),
  ...(clusters === undefined ? {} : { clusters }),
  ...(services === undefined ? {} : { services }),
  ...(environment === undefined ? {} : { environment }),
  ...(isRecorded === undefined ? {} : { isRecorded }),
});

export const createFleetReporting = ({
  context,
  log,
  client,
  settings,
  workload,
  now,
}: FleetReportingOptions): FleetReporting => {
  const savedSettings = pickSavedRunSettings(settings);
  const logging = { info: (text: string): void => log.headline(text), warn: (text: string): void => log.warning(text) };
  const deploymentSite = { ...savedSettings, repository: toPlanRun(context).repository };
  const isKnative = workload === knativeWorkload.name;
  const isEnterprise = isGitHubEnterpriseServer(context.apiUrl);
  let cluster: Cluster | null = null;
  return {
    savedSettings,
    records: createDeploymentRecordReporter({
      ...logging,
      client,
      cluster: () => cluster,
      place: deploymentSite,
      isKnative,
      isEnterpriseServer: isEnterprise,
    }),
    onConnected: (connectedCluster) => {
      cluster = connectedCluster;
    },
    writeStatusPage: async (spec, outcome) => {
      const { page, clusterName: name, clusters = [] } = settings;
      if (page === undefined || name === undefined) return outcome;
      const expectedClusters = clusters.flat();
      return writeStatusPage(
        { ...logging, ...page, client, context, cluster, name, expectedClusters, spec, now: now() },
        outcome,
      );
    },
  };
};
