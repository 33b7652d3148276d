// In a repository with several apps, commands that only read cover all of them. The others act only on the app of the
// default config file, so that a bare `abort` never stops another team's release.

import type { JobResult, RunOutcome, SearchScope } from '../../base/model/outcome.ts';
import { describeOpenRolloutCount } from '../../releases/commands/status.ts';
import { getOutcomeReason } from '../../report/result.ts';
import type { RunIds } from '../bootstrap/compose.ts';
import { type ExecutionResult, executeActionOrCliCommand } from '../bootstrap/execute.ts';
import type { Invocation } from '../bootstrap/invocation.ts';
import type { CliContext } from './subcommand.ts';

export const warnOfUnreadableApp = ({ log, inputs }: Invocation, outcome: RunOutcome): void =>
  log.warning(`Could not check ${inputs.values['deployment']}: ${getOutcomeReason(outcome).text}`);

export const mergeSearchScopes = (first: SearchScope, others: readonly SearchScope[]): SearchScope => ({
  server: first.server,
  namespace: [...new Set([first, ...others].map(({ namespace }) => namespace))].join(', '),
  deployments: [first, ...others].flatMap(({ deployments }) => deployments),
});

const readStatuses = async (apps: readonly Invocation[]) => {
  const outcomes: Extract<RunOutcome, { kind: 'accepted' }>[] = [];
  for (const app of apps) {
    const { outcome } = (await executeActionOrCliCommand(app)).result;
    if (outcome.kind === 'accepted') outcomes.push(outcome);
    else warnOfUnreadableApp(app, outcome);
  }
  return outcomes;
};

export const readStatusOfAllApps = async (
  run: Invocation,
  otherApps: readonly Invocation[],
  ids: RunIds,
): Promise<ExecutionResult> => {
  const execution = await executeActionOrCliCommand(run, ids);
  if (execution.result.outcome.kind !== 'accepted' || otherApps.length === 0) return execution;
  const { searchScope, ...first } = execution.result.outcome;
  const others = await readStatuses(otherApps);
  const entries = [first, ...others].flatMap((status) => status.rollouts);
  // Two steps may share a Deployment.
  const rollouts = [...new Map(entries.map((entry) => [`${entry.namespace}/${entry.deployment}`, entry])).values()];
  const otherScopes = others.flatMap((status) => status.searchScope ?? []);
  const uncheckedCount = otherApps.length - others.length;
  const caveat =
    uncheckedCount === 0 ? '' : `, but ${uncheckedCount} of ${otherApps.length + 1} apps could not be checked`;
  const outcome = {
    ...first,
    rollouts,
    reason: { ...first.reason, text: `${describeOpenRolloutCount(rollouts.length)}${caveat}` },
    ...(searchScope && rollouts.length === 0 && { searchScope: mergeSearchScopes(searchScope, otherScopes) }),
  };
  return { ...execution, result: { ...execution.result, outcome } };
};

/** Returns a message for each open rollout of another app, with the command that acts on it. */
export const describeOtherOpenRollouts = async ({
  run,
  programName,
  listOtherApps,
}: CliContext): Promise<readonly string[]> => {
  if (run.cancelSignal.aborted) return [];
  const { command } = run.inputs.values;
  const statuses = await readStatuses(await listOtherApps());
  return statuses
    .flatMap(({ rollouts }) => rollouts)
    .map(
      ({ namespace, deployment }) =>
        `The rollout of ${namespace}/${deployment} was left alone. To ${command} it, run \`${programName} ${command} ${deployment} -n ${namespace}\``,
    );
};

/** Replaces the advice of a `no-rollout` rejection, because its `rollback` would undo the release of the idle app. */
export const withOtherRolloutsAsAdvice = (result: JobResult, messages: readonly string[]): JobResult => {
  const { outcome } = result;
  if (outcome.kind !== 'rejected' || messages.length === 0) return result;
  const text = ['It has no rollout in progress', ...messages].join('. ');
  return { ...result, outcome: { ...outcome, reason: { ...outcome.reason, text } } };
};
