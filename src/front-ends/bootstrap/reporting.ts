// Builds the reporters of one run: the job summary, the pull request comment, the commit status, notifications
// and the release history.

import { createGitHubClient, type GitHubClient } from '../../adapters/github/client.ts';
import { toSavedWorkflowRunInfo } from '../../adapters/github/context.ts';
import { type GitHubOutbox, trackUnsentReports } from '../../adapters/github/outbox.ts';
import { buildGitHubReporters, type Reporters, type ReportSettings } from '../../adapters/github/reporters.ts';
import { createGitHubTimeouts, type GitHubTimeouts } from '../../adapters/github/time-budget.ts';
import { createHistoryReporter } from '../../adapters/history/history-reporter.ts';
import { createNotificationReporter } from '../../adapters/notifiers/notify.ts';
import { systemClock } from '../../adapters/system/clock.ts';
import { createHttpClient } from '../../adapters/system/http/http.ts';
import { createBoundedRolloutLog, type Journal } from '../../base/model/journal.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import type { ControlSpec, Spec } from '../../base/model/spec.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { Reporter } from '../../base/ports/reporter.ts';
import { createCredentialRedactor } from '../../config/secrets/without-credentials.ts';
import type { Settings } from '../../config/settings.ts';
import { isDnsSubdomain } from '../../config/text/names.ts';
import { isReleaseSpec } from '../../releases/commands/dispatch.ts';
import { createClusterIdLookup } from './cluster-id.ts';
import { createEarlyWarningLog, type EarlyWarningLog } from './early-warnings.ts';
import { createMultiClusterReporting, type FleetReporting } from './fleet-reporting.ts';
import type { Invocation } from './invocation.ts';
import { createReporterGroup, type ReporterGroup } from './reporter-group.ts';

interface ClusterLabel {
  readonly cluster?: string;
}

export interface ReportingContext {
  readonly earlyWarnings: EarlyWarningLog;
  readonly journal: Journal;
  readonly reporters: Reporters;
  readonly reporterGroup: ReporterGroup;
  readonly outbox: GitHubOutbox;
  /** The reporter for Slack and other notification targets, or null if none is configured. */
  readonly notifier: ReturnType<typeof createRunNotifier>;
  readonly github: GitHubClient | null;
  /**
   * The time limits for GitHub API calls. Code that makes the job wait for GitHub runs inside `withShortTimeouts`,
   * which applies shorter limits.
   */
  readonly timeouts: GitHubTimeouts;
  readonly settings: Settings;
  /** Passes the cluster connection to the reporters that read from the cluster. */
  readonly onConnected: (cluster: Cluster) => void;
  readonly fleetReporting: FleetReporting;
  /** The cluster's name in reports, or an empty object if `cluster-name` is unset. */
  readonly clusterLabel: ClusterLabel;
}

export const createInputRedactor = ({ inputs }: Invocation) =>
  createCredentialRedactor({ inputs: inputs.values, unknownInputs: inputs.unknown, file: null });

const buildReportSettings = (
  run: Invocation,
  settings: Settings,
  spec: Spec | ControlSpec | null,
  clusterLabel: ClusterLabel,
): ReportSettings => {
  // If the configuration was rejected, reports take the namespace and Deployment name from the raw inputs. A value that
  // is not a valid name may be a misplaced secret, so it is redacted.
  const getRedactedInput = (name: string): string | null => {
    const value = run.inputs.values[name];
    if (value === undefined) return null;
    return isDnsSubdomain(value) ? value : createInputRedactor(run)(value);
  };
  return {
    target: {
      namespace: spec?.namespace ?? getRedactedInput('namespace'),
      deployment: spec?.deployment ?? getRedactedInput('deployment') ?? '',
      ...clusterLabel,
    },
    clusters: settings.clusters,
    services: settings.services,
    commentMode: settings.commentMode,
    commitStatusMode: settings.commitStatus,
    podLogs: spec?.podLogs ?? 'off',
    isControlCommand: spec !== null && !isReleaseSpec(spec),
  };
};

const createEmptyReporters = (): Reporters => ({ all: [], commentUrl: () => null, reportPath: () => null });

export const createReportingContext = (
  run: Invocation,
  settings: Settings,
  spec: Spec | ControlSpec | null,
  allow: readonly string[] = [],
): ReportingContext => {
  const { context, log } = run;
  const timeouts = createGitHubTimeouts();
  const github =
    settings.githubToken === null
      ? null
      : createGitHubClient({ token: settings.githubToken, apiUrl: context.apiUrl, timeouts });
  const warn = (text: string): void => log.warning(text);
  const clusterId = createClusterIdLookup();
  const clusterLabel: ClusterLabel = settings.clusterName === undefined ? {} : { cluster: settings.clusterName };
  const reportSettings = buildReportSettings(run, settings, spec, clusterLabel);
  const outbox = trackUnsentReports({
    client: github,
    settings: reportSettings,
    clusterHash: clusterId.getId,
    onFinalReports: (unsentReports) => run.postStepState?.saveUnsent(unsentReports),
  });
  const buildReporters = run.skipsGitHub === true ? createEmptyReporters : buildGitHubReporters;
  const reporters = buildReporters({
    client: outbox.client,
    context,
    settings: reportSettings,
    now: systemClock.now,
    warn,
    clusterHash: outbox.clusterHash,
  });
  const workload = spec !== null && isReleaseSpec(spec) ? spec.workloadAdapter : undefined;
  const { now } = systemClock;
  const fleetReporting = createMultiClusterReporting({ context, log, client: github, settings, workload, now });
  const notifier = createRunNotifier(run, settings, fleetReporting.savedSettings);
  let connectedCluster: Cluster | null = null;
  const history = createHistoryReporter({
    getCluster: () => connectedCluster,
    currentRun: toSavedWorkflowRunInfo(context),
    groupDeployments: spec?.groupDeployments,
    cancelSignal: run.cancelSignal,
  });
  const allReporters = [outbox.reporter, ...reporters.all, fleetReporting.deploymentReporter, history];
  if (notifier !== null) allReporters.push(notifier);
  const reporterGroup = createReporterGroup(allReporters, warn);
  const onConnected = (cluster: Cluster): void => {
    connectedCluster = cluster;
    clusterId.setCluster(cluster);
    fleetReporting.onConnected(cluster);
  };
  return {
    earlyWarnings: createEarlyWarningLog(run, allow),
    journal: createBoundedRolloutLog(),
    reporters,
    reporterGroup,
    outbox,
    notifier,
    github,
    timeouts,
    settings,
    onConnected,
    clusterLabel,
    fleetReporting,
  };
};

const createRunNotifier = (
  { env, context, cancelSignal, log }: Invocation,
  { notifiers }: Settings,
  clusterLabel: ClusterLabel,
) =>
  createNotificationReporter({
    ...(notifiers ?? { values: {}, headers: {} }),
    env,
    cancelSignal,
    run: { ...toSavedWorkflowRunInfo(context), ...clusterLabel },
    http: createHttpClient({ env }),
    clock: systemClock,
    warn: (text) => log.warning(text),
  });

/**
 * Reports to GitHub on a rollout that this job does not run. Returns true if that succeeded without warnings. The job's
 * own reporters cannot be used, because they are not awaited and could drop this report in favour of a newer one.
 */
export const reportOtherJobsRolloutToGitHub = async (
  run: Invocation,
  settings: Settings,
  spec: Spec | ControlSpec,
  cluster: Cluster,
  rollout: Rollout,
): Promise<boolean> => {
  let isComplete = run.skipsGitHub !== true;
  const warning = (text: string): void => {
    isComplete = false;
    run.log.warning(text);
  };
  // These extra reporters only write to GitHub, so OpenTelemetry is disabled for them. A warning about its environment
  // variables would otherwise count as a failed GitHub report.
  const env = { ...run.env, OTEL_SDK_DISABLED: 'true' };
  const reporting = createReportingContext({ ...run, env, log: { ...run.log, warning } }, settings, spec);
  reporting.onConnected(cluster);
  const outcome = { kind: 'finished', rollout } as const;
  const sendReport = (reporter: Reporter): Promise<void> =>
    rollout.record.finishedAt === null ? reporter.report(rollout, []) : reporter.conclude(outcome, [], []);
  const reporters = [...reporting.reporters.all, reporting.fleetReporting.deploymentReporter].filter(
    ({ name }) => name !== 'summary',
  );
  await createReporterGroup(
    reporters.map((reporter) => ({ ...reporter, conclude: () => sendReport(reporter) })),
    warning,
  ).conclude(outcome, [], []);
  return isComplete;
};
