// What `init` and `rbac` share: the connection, and pre-flight's input for a configuration.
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

/** Why a command stops: a rejection to report, an error message, or Ctrl-C. */
export type Stop = Outcome | string | typeof INTERRUPTED;

/** Prints the reason, and returns the exit code. */
export const stopped = (cli: Cli, stop: Stop): number => {
  if (stop === INTERRUPTED || cli.run.cancelled.aborted) {
    cli.terminal.err('Interrupted. Nothing was written');
    return EXIT.interrupted;
  }
  if (typeof stop === 'string') cli.terminal.err(`Error: ${stop}`, 'red');
  else printOutcome(cli, { outcome: stop, pods: [] });
  return EXIT.rejected;
};

/** The cluster of the kubeconfig, once it has answered. */
export const reachCluster = async ({ run }: Cli, settings: Settings): Promise<Result<ConnectedCluster, Stop>> => {
  const cluster = connectTo(run, { settings, early: earlyWarnings(run) }, token());
  if (!cluster.ok) return problem(unconnected(cluster.problem));
  const answer = await cluster.value.discover([DEPLOYMENT], run.cancelled);
  return answer.kind === 'ok'
    ? ok(cluster.value)
    : problem(refused([problemFinding(answer, 'API discovery', cluster.value.server)], null));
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
