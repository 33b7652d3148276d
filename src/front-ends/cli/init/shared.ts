// Helpers that `init` and `rbac` share, to connect to the cluster and to build the pre-flight input for a
// configuration.

import type { ConnectedCluster } from '../../../adapters/cluster/cluster.ts';
import { toSavedWorkflowRunInfo } from '../../../adapters/github/context.ts';
import { listProviderPermissions } from '../../../adapters/providers/index.ts';
import { listEndpointPermissions } from '../../../adapters/providers/web/index.ts';
import { systemClock } from '../../../adapters/system/clock.ts';
import { DEPLOYMENT } from '../../../base/kube/objects.ts';
import type { RunOutcome } from '../../../base/model/outcome.ts';
import { buildKubeconfigRejection, rejectWithFindings } from '../../../base/model/rejection.ts';
import type { Spec } from '../../../base/model/spec.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import type { Settings } from '../../../config/settings.ts';
import { toApiErrorFinding } from '../../../preflight/rules/cluster/api-errors.ts';
import type { PermissionsInput } from '../../../releases/commands/permissions.ts';
import { connectToCluster, createCommandAdapters, generateRandomToken } from '../../bootstrap/compose.ts';
import { createEarlyWarningLog } from '../../bootstrap/early-warnings.ts';
import { createReportingContext } from '../../bootstrap/reporting.ts';
import { EXIT_CODES } from '../exit-codes.ts';
import { printOutcome } from '../print.ts';
import type { CliContext } from '../subcommand.ts';

export const INTERRUPTED = Symbol('interrupted');

/** The reason why a subcommand stops early: a rejection to report, an error message, or Ctrl-C. */
export type StopReason = RunOutcome | string | typeof INTERRUPTED;

/** Prints the reason why the subcommand stopped, and returns the exit code. */
export const printWhySubcommandStopped = (cli: CliContext, reason: StopReason): number => {
  if (reason === INTERRUPTED || cli.run.cancelSignal.aborted) {
    cli.terminal.writeMessage('Interrupted. Nothing was written');
    return EXIT_CODES.interrupted;
  }
  if (typeof reason === 'string') cli.terminal.writeMessage(`Error: ${reason}`, 'red');
  else printOutcome(cli, { outcome: reason, failedPods: [] });
  return EXIT_CODES.rejected;
};

/** Connects to the kubeconfig's cluster, and checks that its API server responds. */
export const connectAndProbeCluster = async (
  { run }: CliContext,
  settings: Settings,
): Promise<Result<ConnectedCluster, StopReason>> => {
  const cluster = connectToCluster(run, { settings, earlyWarnings: createEarlyWarningLog(run) }, generateRandomToken());
  if (!cluster.ok) return problem(buildKubeconfigRejection(cluster.problem));
  const response = await cluster.value.discover([DEPLOYMENT], run.cancelSignal);
  return response.kind === 'ok'
    ? ok(cluster.value)
    : problem(rejectWithFindings([toApiErrorFinding(response, 'API discovery', cluster.value.server)], null));
};

export interface SpecWithSettings {
  readonly spec: Spec;
  readonly settings: Settings;
}

export const buildCliPreflightInput = async (
  { run }: CliContext,
  { spec, settings }: SpecWithSettings,
  cluster: ConnectedCluster,
): Promise<PermissionsInput> => {
  const adapters = createCommandAdapters(run, createReportingContext(run, settings, spec), spec, cluster);
  const namespace = spec.namespace ?? (await adapters.files.findNamespace(spec.deployment)) ?? cluster.defaultNamespace;
  return {
    ...adapters,
    spec,
    namespace,
    rolloutId: generateRandomToken(),
    run: toSavedWorkflowRunInfo(run.context),
    providerPermissions: [...listProviderPermissions(spec.providers), ...listEndpointPermissions(spec, namespace)],
    providerNotes: [],
    now: systemClock.now(),
    signal: run.cancelSignal,
  };
};
