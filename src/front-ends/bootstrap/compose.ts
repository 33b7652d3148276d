// Connects to the cluster, and builds the `Host` and the adapters that a command runs with.

import { randomBytes } from 'node:crypto';
import { type ConnectedCluster, createClusterClient } from '../../adapters/cluster/cluster.ts';
import { withGuardedDeletes } from '../../adapters/cluster/deletes.ts';
import { withPolicyLabels } from '../../adapters/cluster/policy-labels.ts';
import { toSavedWorkflowRunInfo } from '../../adapters/github/context.ts';
import { createWorkflowsClient, readDispatchableRef } from '../../adapters/github/workflows.ts';
import { listPastReleases } from '../../adapters/history/history-store.ts';
import { withAddedSources } from '../../adapters/providers/added-sources.ts';
import { createAuthenticators } from '../../adapters/providers/auth/index.ts';
import {
  createMetricsProvider,
  listMetricsProviderNotices,
  listProviderPermissions,
} from '../../adapters/providers/index.ts';
import { createLoadSender } from '../../adapters/providers/load/sender.ts';
import { PRESETS } from '../../adapters/providers/presets/index.ts';
import { withDirectScrape } from '../../adapters/providers/scrape/direct/index.ts';
import { listEndpointPermissions, withWebAndExternalMetrics } from '../../adapters/providers/web/index.ts';
import { routers } from '../../adapters/routers/index.ts';
import { UNSUPPORTED_ROUTERS } from '../../adapters/routers/unsupported.ts';
import { listOpenRollouts } from '../../adapters/state/open-rollouts.ts';
import { createStateStore } from '../../adapters/state/state-store.ts';
import { systemClock } from '../../adapters/system/clock.ts';
import { createHttpClient } from '../../adapters/system/http/http.ts';
import { findProxyForUrl } from '../../adapters/system/http/proxy.ts';
import { createLocalTools } from '../../adapters/system/tools.ts';
import { createJobWatchdog } from '../../adapters/watchdog/index.ts';
import { computeShortHash } from '../../base/kube/fencing-tokens.ts';
import type { ControlSpec, Spec } from '../../base/model/spec.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { Host } from '../../base/ports/host.ts';
import type { OpenRollout, StateStore } from '../../base/ports/state-store.ts';
import { ok, problem } from '../../base/util/units.ts';
import { parseWorkflowFile } from '../../config/release/workflow-file.ts';
import type { JobDependencies, MemberSettings } from '../../core/rollout/run.ts';
import { deploymentWorkload, WORKLOADS } from '../../core/workloads/index.ts';
import { CLUSTER_CHECKS } from '../../preflight/rules/index.ts';
import { type Adapters, isReleaseSpec } from '../../releases/commands/dispatch.ts';
import { EXTERNAL_CONTROLLERS } from '../../releases/controllers/adapters/index.ts';
import { createWholeRelease, type WholeRelease } from '../../releases/whole-release/run.ts';
import { getParsedSpec, loadConfigurationForControllerMode, loadMemberConfiguration } from './configure.ts';
import { withMaskedArguments, withMaskedSavedState, withRegisteredObjects } from './exits.ts';
import { readCredentialFile } from './files/job-file.ts';
import type { Invocation } from './invocation.ts';
import { createInputRedactor, type ReportingContext, reportOtherJobsRolloutToGitHub } from './reporting.ts';

/** The spec fields that releases and control commands, such as `abort`, have in common. */
type CommonSpec = Pick<
  Spec | ControlSpec,
  'wholeRelease' | 'command' | 'namespace' | 'deployment' | 'groupDeployments' | 'podLogs' | 'providers'
> &
  Partial<Pick<Spec, 'watchdog' | 'workloadAdapter' | 'jobChecks' | 'load'>>;

export const generateRandomToken = (): string => randomBytes(12).toString('hex');

export const connectToCluster = (
  run: Invocation,
  { settings, earlyWarnings }: Pick<ReportingContext, 'settings' | 'earlyWarnings'>,
  holder: string,
  spec: CommonSpec | null = null,
): ReturnType<typeof createClusterClient> => {
  const { env, log } = run;
  const connection = (run.connectToCluster ?? createClusterClient)({
    kubeconfig: settings.kubeconfig,
    contextName: settings.kubeContext,
    env,
    // The User-Agent includes a hash of the lock holder's id, to distinguish runs in the API server's audit log. The id
    // itself stays secret, because it proves ownership of the lock.
    userAgent: `canary-rollout/${computeShortHash(holder)}`,
    findProxy: (url) => findProxyForUrl(url, env),
  });
  // The connection error is redacted because it quotes the `context` input, which may hold a misplaced secret.
  if (!connection.ok)
    return problem({ ...connection.problem, message: createInputRedactor(run)(connection.problem.message) });
  log.headline(`canary-rollout: ${connection.value.connectionLogLine}`);
  earlyWarnings.warn(connection.value.warnings);
  const logDelete = (text: string): void =>
    log.entry({ at: systemClock.now(), group: 'Cluster', level: 'debug', text });
  const cluster = withPolicyLabels(connection.value, spec?.deployment ?? null, selectWorkload(spec).getStableRef);
  return ok(withRegisteredObjects(withGuardedDeletes(cluster, logDelete), run.secrets));
};

const selectWorkload = (spec: CommonSpec | null): Adapters['workload'] =>
  WORKLOADS.find(({ name }) => name === spec?.workloadAdapter) ?? deploymentWorkload;

export interface RunIds {
  readonly holder: string;
  readonly rolloutId: string;
}

/**
 * Builds the `Host`, through which a command accesses the log, files, identity and reporters of the GitHub Action or
 * the CLI.
 */
export const createCommandHost = (
  run: Invocation,
  reporting: ReportingContext,
  spec: Spec | ControlSpec,
  cluster: Cluster,
  ids: RunIds,
): Host => {
  reporting.onConnected(cluster);
  const exits: Pick<Host, 'log' | 'reporters'> = {
    log: {
      entry: (entry) => {
        reporting.journal.add(entry);
        run.log.entry(entry);
      },
      warning: run.log.warning,
    },
    reporters: {
      reportProgress: (rollout) => reporting.reporterGroup.report(rollout, reporting.journal.entries()),
      reportForeignRollout: (rollout) =>
        reportOtherJobsRolloutToGitHub(run, reporting.settings, spec, cluster, rollout),
      onRolloutEnded: (result) => run.postStepState?.saveResult(result, reporting.journal.entries()),
      notifier: reporting.notifier,
      ...(run.onRolloutUpdate && { onRolloutUpdate: run.onRolloutUpdate }),
    },
  };
  return {
    ...withMaskedArguments(exits, run.secrets),
    cancelSignal: run.cancelSignal,
    files: {
      readForController: () => getParsedSpec(loadConfigurationForControllerMode(run, 'controller')),
      saveRun: (savedRun) => run.postStepState?.saveRun(savedRun),
    },
    identity: {
      run: { ...toSavedWorkflowRunInfo(run.context), ...reporting.fleetReporting.savedSettings },
      holder: { id: ids.holder, runUrl: run.context.runUrl },
      rolloutId: ids.rolloutId,
    },
  };
};

export const createCommandAdapters = (
  run: Invocation,
  reporting: ReportingContext,
  spec: CommonSpec,
  cluster: ConnectedCluster,
): Adapters => ({
  cluster,
  routers,
  unsupportedRouters: UNSUPPORTED_ROUTERS,
  clusterChecks: CLUSTER_CHECKS,
  workload: selectWorkload(spec),
  workloads: WORKLOADS,
  controllers: EXTERNAL_CONTROLLERS,
  files: createHelmOrApplyAdapter(run, spec, cluster),
  ...createDeploymentAdapters(run, spec, cluster),
  findMemberSettings: createMemberSettingsLookup(run, spec, cluster),
  presets: PRESETS,
  ...createWorkflowDependencies(run, reporting),
  clock: systemClock,
  openStateStore: (target) => withMaskedSavedState(openRolloutStateStore(cluster, target), run.secrets),
  listOpen: (namespace, signal) => listOpenRollouts(cluster, namespace, signal),
  listPastReleases: (namespace, deployment) => listPastReleases(cluster, namespace, deployment),
  isUnattended: isUnattendedPod(run),
});

/** A CI runner may be a pod too, but there a person repeats a job on purpose. */
const isUnattendedPod = ({ env }: Invocation): boolean => Boolean(env['KUBERNETES_SERVICE_HOST']) && !env['CI'];

const createDeploymentAdapters = (
  run: Invocation,
  spec: CommonSpec,
  cluster: ConnectedCluster,
): MemberSettings['adapters'] => ({
  // The watchdog Job's settings come from the inputs, and never from the rollout's saved state. People who cannot
  // change the workflow may still be able to write that state.
  watchdog: createJobWatchdog(spec.watchdog ?? null),
  jobChecks: spec.jobChecks ?? [],
  loadSender: createLoadSender(spec.load ?? null, { cluster, http: createHttpClient({ env: run.env }) }),
  provider: createMetricsSource(run, spec, cluster),
  readsLogs: spec.podLogs !== 'off',
});

export const describeMetricSourceNeeds = (
  spec: Spec | ControlSpec,
  cluster: Cluster,
): Pick<MemberSettings, 'providerPermissions' | 'providerNotes'> => {
  if (!isReleaseSpec(spec)) return { providerPermissions: [], providerNotes: [] };
  const namespace = spec.namespace ?? cluster.defaultNamespace;
  return {
    providerPermissions: [...listProviderPermissions(spec.providers), ...listEndpointPermissions(spec, namespace)],
    providerNotes: listMetricsProviderNotices(spec.providers, namespace),
  };
};

/** The settings are cached, because a metrics provider keeps what pre-flight has learned about the service. */
const createMemberSettingsLookup = (
  run: Invocation,
  { command, groupDeployments, deployment: firstDeployment }: CommonSpec,
  cluster: ConnectedCluster,
): ((deployment: string) => MemberSettings | null) => {
  const settingsByName = new Map<string, MemberSettings>();
  return (deployment) => {
    const cached = settingsByName.get(deployment);
    if (cached !== undefined) return cached;
    const isAddedByRollback = command === 'rollback' && !(groupDeployments ?? [firstDeployment]).includes(deployment);
    const spec = getParsedSpec(loadMemberConfiguration(run, deployment, isAddedByRollback));
    if (spec === null) return null;
    const settings = {
      spec: { ...spec, ...(groupDeployments && { groupDeployments }) },
      adapters: createDeploymentAdapters(run, spec, cluster),
      ...describeMetricSourceNeeds(spec, cluster),
    };
    settingsByName.set(deployment, settings);
    return settings;
  };
};

export const createHelmOrApplyAdapter = (
  { context, env, commandLinePaths = [], log, secrets }: Invocation,
  spec: CommonSpec,
  cluster: ConnectedCluster,
): WholeRelease =>
  createWholeRelease({
    routers,
    cluster,
    clock: systemClock,
    spec: spec.wholeRelease,
    secrets,
    contextName: cluster.contextName,
    tools: createLocalTools({
      workspace: context.workspace ?? process.cwd(),
      tempFolder: context.tempFolder,
      env,
      commandLinePaths: commandLinePaths,
      exportKubeconfig: cluster.exportKubeconfig,
    }),
    // Errors passed to `writeToJobLog` go only to the job log. They bypass the rollout's event journal, whose entries
    // are repeated in reports.
    writeToJobLog: (text) => log.entry({ at: systemClock.now(), group: 'Application', level: 'error', text }),
  });

const createWorkflowDependencies = (
  { context, env }: Invocation,
  { github }: ReportingContext,
): Pick<JobDependencies, 'workflowClient'> => {
  const { apiUrl, repository } = context;
  if (github === null || repository === null) return {};
  const serverUrl = env['GITHUB_SERVER_URL'] ?? 'https://github.com';
  const gitRef = readDispatchableRef(env);
  return {
    workflowClient: createWorkflowsClient({
      client: github,
      apiUrl,
      serverUrl,
      repository,
      gitRef,
      parseWorkflow: parseWorkflowFile,
    }),
  };
};

const createMetricsSource = (
  { env, maskSecrets }: Invocation,
  { providers }: CommonSpec,
  cluster: Cluster,
): JobDependencies['provider'] => {
  const { listCredentialExpiries, ...authenticators } = createAuthenticators({
    http: createHttpClient({ env }),
    clock: systemClock,
    env,
    readFile: readCredentialFile,
    maskSecrets,
  });
  const source = createMetricsProvider(providers, { ...authenticators, cluster, clock: systemClock });
  const scrapingSource = source && withDirectScrape(source, providers, { cluster, clock: systemClock });
  const configuredSource = withWebAndExternalMetrics(scrapingSource, {
    ...authenticators,
    web: providers.webEndpoint,
    cluster,
    clock: systemClock,
  });
  return { ...withAddedSources(configuredSource, { cluster, clock: systemClock }), listCredentialExpiries };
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
