// Runs one command, from its inputs to its outcome. The front end reports the outcome.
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
  /** null: the configuration is invalid. */
  readonly asked: Spec | ControlSpec | null;
}

/** Every command but `migrate`. */
export const execute = async (invocation: Invocation, ids: Ids = newIds()): Promise<Executed> => {
  const { run, read } = await configureWithConversions(invocation);
  const asked = askedIn(read);
  const reporting = reportingOf(run, read.settings, asked, read.allow);
  // That one is true only once it is known that no controller analyses the canary.
  reporting.early.warn(read.warnings.filter(({ rule }) => rule !== 'metrics-not-configured'));
  if ('control' in read) return { reporting, asked, ended: await command(run, reporting, read.control, ids) };
  const ended =
    'spec' in read
      ? await releaseOrReject(run, reporting, read.spec, ids)
      : await answered(run, reporting, run.inputs.values['command'] ?? 'run', misconfigured(read.issues));
  return { reporting, asked, ended };
};

const releaseOrReject = async (run: Invocation, reporting: Reporting, spec: Spec, ids: Ids): Promise<Released> => {
  const { github, waits } = reporting;
  if (spec.command === 'rollback') {
    const actor = await findActor(run.context, github, spec.command);
    if (!('ok' in actor))
      return answered(run, reporting, spec.command, rejection(actor.refused.code, actor.refused.text));
  }
  const context = await waits.during(async () => withPullRequest(github, await resolveContext(github, run.context)));
  const stranger = spec.command === 'run' ? await mayNotRelease(context, github) : null;
  if (stranger !== null) return released(rejection(stranger.code, stranger.text));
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

const threadOf = (run: Invocation, reporting: Reporting, word: string): Thread => {
  const warn = (text: string): void => run.log.warning(text);
  return openThread({
    ...reporting.named,
    client: reporting.outbox.replyClient,
    context: run.context,
    command: word,
    now: systemClock.now,
    warn,
  });
};

/** What was refused before anything was proven is answered too, where a comment asked for it. */
const answered = async (run: Invocation, reporting: Reporting, word: string, outcome: Outcome): Promise<Released> => {
  if (word !== 'run' && word !== 'plan')
    await reporting.waits.during(() => threadOf(run, reporting, word).conclude(outcome));
  return released(outcome);
};

// --- commands -----------------------------------------------------------------

/** A command on open rollouts: proven first, when it came by a comment, and answered there. */
const command = async (run: Invocation, reporting: Reporting, spec: ControlSpec, ids: Ids): Promise<Released> => {
  const thread = threadOf(run, reporting, spec.command);
  const ended = await commanded(run, reporting, spec, ids, () => thread.seen());
  await reporting.waits.during(() => thread.conclude(ended.outcome));
  return { ...ended, outcome: await reporting.fleet.page(spec, ended.outcome) };
};

const commanded = async (
  run: Invocation,
  reporting: Reporting,
  spec: ControlSpec,
  ids: Ids,
  proven: () => void,
): Promise<Released> => {
  const github = reporting.github && patient(reporting.github, run.cancelled, run.log.headline);
  const actor = await findActor(run.context, github, spec.command);
  if (!('ok' in actor)) return released(rejection(actor.refused.code, actor.refused.text));
  proven();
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
