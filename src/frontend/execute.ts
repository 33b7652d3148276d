// Runs one command, from its inputs to its outcome. The action or the CLI then reports that outcome.
import { systemClock } from '../adapters/clock.ts';
import { runControl, runRelease } from '../commands/dispatch.ts';
import { findActor, mayNotRelease } from '../github/actor.ts';
import { fitsRollout } from '../github/chatops.ts';
import { openThread, type Thread } from '../github/command-reply.ts';
import { withPullRequest } from '../github/comment.ts';
import { resolveContext } from '../github/context.ts';
import { patient } from '../github/retrying-client.ts';
import { sourceNotices, sourcePermissions } from '../providers/index.ts';
import { endpointPermissions } from '../providers/web/index.ts';
import type { Outcome } from '../rollout/model/outcome.ts';
import { misconfigured, rejection, unconnected } from '../rollout/model/rejection.ts';
import type { ControlSpec, Spec } from '../rollout/model/spec.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { adaptersOf, connectTo, hostOf, type Ids, type Reporting, reportingOf, token } from './compose.ts';
import { askedIn } from './configure.ts';
import { configureWithConversions } from './convert-manifests.ts';
import type { Invocation } from './invocation.ts';

export const newIds = (): Ids => ({ holder: token(), rolloutId: token() });

export interface Executed {
  readonly reporting: Reporting;
  readonly ended: Released;
  /** The parsed spec, or null if the configuration is invalid. */
  readonly asked: Spec | ControlSpec | null;
}

/** Runs any command except `migrate`. */
export const execute = async (invocation: Invocation, ids: Ids = newIds()): Promise<Executed> => {
  const { run, read } = await configureWithConversions(invocation);
  const spec = askedIn(read);
  const reporting = reportingOf(run, read.settings, spec, read.allow);
  // The `metrics-not-configured` warning is deferred, because it does not apply if Flagger or Argo Rollouts analyses
  // the canary.
  reporting.early.warn(read.warnings.filter(({ rule }) => rule !== 'metrics-not-configured'));
  if ('control' in read)
    return { reporting, asked: spec, ended: await runControlCommandAndReply(run, reporting, read.control, ids) };
  const result =
    'spec' in read
      ? await authoriseAndRunRelease(run, reporting, read.spec, ids)
      : await replyWithRejection(run, reporting, run.inputs.values['command'] ?? 'run', misconfigured(read.issues));
  return { reporting, asked: spec, ended: result };
};

const authoriseAndRunRelease = async (
  run: Invocation,
  reporting: Reporting,
  spec: Spec,
  ids: Ids,
): Promise<Released> => {
  const { github, waits } = reporting;
  if (spec.command === 'rollback') {
    const actor = await findActor(run.context, github, spec.command);
    if (!('ok' in actor))
      return replyWithRejection(run, reporting, spec.command, rejection(actor.refused.code, actor.refused.text));
  }
  const context = await waits.during(async () => withPullRequest(github, await resolveContext(github, run.context)));
  const denial = spec.command === 'run' ? await mayNotRelease(context, github) : null;
  if (denial !== null) return released(rejection(denial.code, denial.text));
  const cluster = connectTo(run, reporting, ids.holder);
  if (!cluster.ok && spec.followed?.isKindNamed === false) return released(misconfigured(spec.followed.otherwise));
  if (!cluster.ok) return released(unconnected(cluster.problem));
  const namespace = spec.namespace ?? cluster.value.defaultNamespace;
  const host = hostOf({ ...run, context }, reporting, spec, cluster.value, ids);
  return runRelease(host, adaptersOf(run, reporting, spec, cluster.value), {
    spec,
    sourcePermissions: [...sourcePermissions(spec.sources), ...endpointPermissions(spec, namespace)],
    sourceNotices: sourceNotices(spec.sources, namespace),
  });
};

const openReplyThread = (run: Invocation, reporting: Reporting, commandName: string): Thread => {
  const warn = (text: string): void => run.log.warning(text);
  return openThread({
    ...reporting.named,
    client: reporting.outbox.replyClient,
    context: run.context,
    command: commandName,
    now: systemClock.now,
    warn,
  });
};

/**
 * Replies to a command from a pull request comment that was rejected early, for example because of an invalid
 * configuration or an unauthorised user.
 */
const replyWithRejection = async (
  run: Invocation,
  reporting: Reporting,
  commandName: string,
  outcome: Outcome,
): Promise<Released> => {
  if (commandName !== 'run' && commandName !== 'plan')
    await reporting.waits.during(() => openReplyThread(run, reporting, commandName).conclude(outcome));
  return released(outcome);
};

/**
 * Runs a command on existing rollouts. If it came from a pull request comment, its author is authorised first, and the
 * outcome is posted as a reply.
 */
const runControlCommandAndReply = async (
  run: Invocation,
  reporting: Reporting,
  spec: ControlSpec,
  ids: Ids,
): Promise<Released> => {
  const thread = openReplyThread(run, reporting, spec.command);
  const result = await authoriseAndRunControlCommand(run, reporting, spec, ids, () => thread.seen());
  await reporting.waits.during(() => thread.conclude(result.outcome));
  return { ...result, outcome: await reporting.fleet.page(spec, result.outcome) };
};

const authoriseAndRunControlCommand = async (
  run: Invocation,
  reporting: Reporting,
  spec: ControlSpec,
  ids: Ids,
  onAuthorised: () => void,
): Promise<Released> => {
  const github = reporting.github && patient(reporting.github, run.cancelled, run.log.headline);
  const actor = await findActor(run.context, github, spec.command);
  if (!('ok' in actor)) return released(rejection(actor.refused.code, actor.refused.text));
  onAuthorised();
  const cluster = connectTo(run, reporting, ids.holder);
  if (!cluster.ok) return released(unconnected(cluster.problem));
  const { by, comment } = actor.ok;
  return runControl(
    hostOf(run, reporting, spec, cluster.value, ids),
    adaptersOf(run, reporting, spec, cluster.value),
    spec,
    {
      by,
      commandId: comment?.id ?? ids.rolloutId,
      rolloutId: comment?.rolloutId ?? null,
      mayNotSteer: (rollout) => (comment === null ? null : fitsRollout(comment, rollout)),
    },
  );
};
