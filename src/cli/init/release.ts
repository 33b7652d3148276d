// Helpers that `init` and `rbac` share, to connect to the cluster and to build the pre-flight input for a
// configuration.
import { systemClock } from '../../adapters/clock.ts';
import type { PermissionsInput } from '../../commands/permissions.ts';
import type { Settings } from '../../config/settings.ts';
import { adaptersOf, connectTo, reportingOf, token } from '../../frontend/compose.ts';
import { earlyWarnings } from '../../frontend/early-warnings.ts';
import { runOf } from '../../github/context.ts';
import type { ConnectedCluster } from '../../kube/client/cluster.ts';
import { DEPLOYMENT } from '../../kube/objects/objects.ts';
import { sourcePermissions } from '../../providers/index.ts';
import { endpointPermissions } from '../../providers/web/index.ts';
import type { Outcome } from '../../rollout/model/outcome.ts';
import { refused, unconnected } from '../../rollout/model/rejection.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import { problemFinding } from '../../rules/cluster/api-errors.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { EXIT } from '../exit-codes.ts';
import { printOutcome } from '../print.ts';
import type { Cli } from '../subcommand.ts';

export const INTERRUPTED = Symbol('interrupted');

/** The reason why a subcommand stops early: a rejection to report, an error message, or Ctrl-C. */
export type Stop = Outcome | string | typeof INTERRUPTED;

/** Prints the reason why the subcommand stopped, and returns the exit code. */
export const stopped = (cli: Cli, reason: Stop): number => {
  if (reason === INTERRUPTED || cli.run.cancelled.aborted) {
    cli.terminal.err('Interrupted. Nothing was written');
    return EXIT.interrupted;
  }
  if (typeof reason === 'string') cli.terminal.err(`Error: ${reason}`, 'red');
  else printOutcome(cli, { outcome: reason, pods: [] });
  return EXIT.rejected;
};

/** Connects to the kubeconfig's cluster, and checks that its API server responds. */
export const reachCluster = async ({ run }: Cli, settings: Settings): Promise<Result<ConnectedCluster, Stop>> => {
  const cluster = connectTo(run, { settings, early: earlyWarnings(run) }, token());
  if (!cluster.ok) return problem(unconnected(cluster.problem));
  const response = await cluster.value.discover([DEPLOYMENT], run.cancelled);
  return response.kind === 'ok'
    ? ok(cluster.value)
    : problem(refused([problemFinding(response, 'API discovery', cluster.value.server)], null));
};

export interface Configured {
  readonly spec: Spec;
  readonly settings: Settings;
}

export const preflightInput = async (
  { run }: Cli,
  { spec, settings }: Configured,
  cluster: ConnectedCluster,
): Promise<PermissionsInput> => {
  const adapters = adaptersOf(run, reportingOf(run, settings, spec), spec, cluster);
  const namespace = spec.namespace ?? (await adapters.files.namespaceOf(spec.deployment)) ?? cluster.defaultNamespace;
  return {
    ...adapters,
    spec,
    namespace,
    rolloutId: token(),
    run: runOf(run.context),
    sourcePermissions: [...sourcePermissions(spec.sources), ...endpointPermissions(spec, namespace)],
    sourceNotices: [],
    now: systemClock.now(),
    signal: run.cancelled,
  };
};
