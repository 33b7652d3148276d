import type { Application } from '../application/application.ts';
import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, warningText } from '../findings/finding.ts';
import { savedFindings } from '../findings/saved.ts';
import type { LastRelease } from '../kube/objects/last-release.ts';
import { requestedImages } from '../kube/objects/manifest.ts';
import type { Permission } from '../kube/objects/objects.ts';
import { stateName } from '../kube/objects/state-name.ts';
import type { StateStore } from '../ports/state-store.ts';
import { plannedFirst } from '../preflight/first-release.ts';
import { withJobs } from '../preflight/jobs.ts';
import { planDetails } from '../preflight/plan-details.ts';
import { type Preflight, preflight } from '../preflight/preflight.ts';
import { unchanged } from '../preflight/unchanged.ts';
import { withWorkflows } from '../preflight/workflows.ts';
import { requestOf } from '../preflight/workload-request.ts';
import { isTerminal } from '../rollout/machine/stage.ts';
import { startRollout } from '../rollout/machine/start.ts';
import type { Subject } from '../rollout/model/outcome.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { Reason } from '../rollout/model/reason.ts';
import { refused, rejection } from '../rollout/model/rejection.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { contextOf, type Dependencies } from '../rollout/reconciler/context.ts';
import { type FirstReady, firstRelease, settleFirst } from '../rollout/reconciler/first-release.ts';
import { readLastRelease } from '../rollout/reconciler/last-release.ts';
import { type Released, reconcileToEnd, released } from '../rollout/reconciler/run-to-end.ts';
import { type Declined, type Opening, reconnect, takeOver } from '../rollout/reconciler/takeover.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import type { Ms } from '../util/units.ts';
import { checkApplication, findOtherDeployments, runDirectly } from './application.ts';
import { lockHeld, olderRunWarning, overtaken, recoverOpenRollout, repeatedRollback } from './recovery.ts';
import { isStillTurn, stepBack, type Turn, type TurnInput, waitForTurn } from './turns.ts';

/** Everything one release works with. */
export interface Release extends Dependencies, Pick<TurnInput, 'storeOf'> {
  readonly spec: Spec;
  readonly run: Run;
  readonly rolloutId: string;
  /** RBAC permissions in the cluster that the source needs. */
  readonly sourcePermissions: readonly Permission[];
  /** What a plan tells of the sources. */
  readonly sourceNotices: readonly Finding[];
  readonly store: StateStore;
  /** The chart or the manifests of a whole release. */
  readonly files: Application;
}

/** As long as a rollout under way bears with an API server: it is restarted, or sheds load. */
const PATIENCE_MS: Ms = 30_000;
const AGAIN_MS: Ms = 3_000;

/** What kept a release from its start and may be over soon; null: something else did, or nothing. */
const passingTrouble = ({ outcome }: Released): Finding | null =>
  (outcome.kind === 'rejected' ? outcome.findings : []).find(
    ({ severity, code, passes }) => severity === 'error' && code === 'cluster-unreachable' && passes !== undefined,
  ) ?? null;

/** Repeats `work` while the API server is away. A plan does not wait for it: somebody is trying an address out. */
const patiently = async <Value extends Released | Settled>(
  input: Release,
  work: (isFirst: boolean) => Promise<Value>,
): Promise<Value> => {
  const { clock, cancelled, spec } = input;
  let until: Ms | null = null;
  for (;;) {
    const ended = await work(until === null);
    const trouble = spec.command === 'plan' || !('outcome' in ended) ? null : passingTrouble(ended);
    if (trouble === null || cancelled.aborted || clock.now() >= (until ?? Number.POSITIVE_INFINITY)) return ended;
    const text = `${trouble.message}. Retrying for up to ${PATIENCE_MS / 1000}s`;
    if (until === null) input.log({ at: clock.now(), group: 'Prepare', level: 'info', text });
    until ??= clock.now() + PATIENCE_MS;
    await clock.sleepUntil(clock.now() + AGAIN_MS, cancelled).catch(() => undefined);
  }
};

/** No earlier run is in the way. `warning`: this run is older than the one whose version it replaces. */
interface Settled {
  readonly warning: Finding | null;
}

/** Resumes or ends what earlier runs left open, and checks the order of runs. An outcome means that this run is over. */
export const settleEarlier = (input: Release): Promise<Released | Settled> => patiently(input, () => settle(input));

/** Reads and checks, locks, reconciles to the end, and cleans up. Expected trouble is an outcome, not a throw. */
export const release = (input: Release, settled?: Settled): Promise<Released> =>
  patiently(input, (isFirst) => attempt(input, isFirst ? settled : undefined));

const settle = async (input: Release): Promise<Released | Settled> => {
  const namespace = input.spec.namespace ?? input.cluster.defaultNamespace;
  const subject = subjectOf(input, namespace);
  const recovered = await recoverOpenRollout({ ...input, commandId: input.rolloutId }, subject);
  if (recovered.kind === 'ended') return recovered.released;
  const last = await lastRelease(input, namespace);
  const needless = overtaken(input, last, subject) ?? repeatedRollback(input, last, subject);
  if (needless !== null) return released(needless);
  const first =
    input.spec.command === 'run' ? await settleFirst(input, requestOf({ ...input, namespace }), subject) : null;
  return first ?? { warning: recovered.warning ?? olderRunWarning(input, last) };
};

const attempt = async (input: Release, known?: Settled): Promise<Released> => {
  const settled = known ?? (await settle(input));
  if ('outcome' in settled) return settled;
  const namespace = input.spec.namespace ?? input.cluster.defaultNamespace;
  const subject = subjectOf(input, namespace);
  const signal = input.cancelled;
  const turn = await waitForTurn(input, await findOtherDeployments(input, namespace));
  if (!turn.ok) return released(rejection(signal.aborted ? 'cancelled' : 'lock-held', turn.problem, subject));
  // A newer push may have been released meanwhile.
  const resettled = turn.value.hasWaited ? await settle(input) : settled;
  if ('outcome' in resettled) return resettled;
  const checked = await checkApplication(input, namespace, async (one) =>
    withJobs(one, await withWorkflows(one, preflight({ ...one, namespace, now: input.clock.now(), signal }))),
  );
  // First: checks that were given up would look like a cluster that cannot be reached.
  if (signal.aborted)
    return released(rejection('cancelled', 'The workflow run was cancelled before anything was changed', subject));
  // What another run has made since is no reason to refuse this one: that run is.
  if (checked.kind !== 'ready' && checked.kind !== 'first' && (await hasBegun(input))) return attempt(input);
  if (checked.kind === 'rejected' && !(await isStillTurn(input, turn.value))) return attempt(input);
  if (checked.kind === 'rejected') return released(refused(checked.findings, subject));
  if (checked.kind === 'unchanged') return released(unchanged(input.spec, subject, checked.left));
  if (checked.kind === 'direct')
    return runDirectly(input, checked, namespace, () => lock(input, namespace, turn.value));
  if (checked.kind === 'first') return createFirst(input, checked, namespace);
  if (input.spec.command === 'plan') {
    const reason: Reason = { code: 'planned', text: 'The plan was created. Nothing was changed', metric: null };
    const details = await planDetails(checked, { ...input, now: input.clock.now(), signal });
    return released({ kind: 'planned', reason, details });
  }
  const locked = await lock(input, namespace, turn.value);
  return 'ended' in locked ? locked.ended : roll(input, checked, locked.token, resettled.warning);
};

const lastRelease = async ({ cluster, workload, spec, run }: Release, namespace: string): Promise<LastRelease> =>
  spec.command === 'plan' || run.order === undefined
    ? {}
    : readLastRelease(cluster, workload.stable(namespace, spec.deployment));

/** Whether a rollout is open that was not when this run began. Reading it takes as long as the checks at most. */
const hasBegun = async ({ store }: Release): Promise<boolean> => {
  const found = await store.load(AbortSignal.timeout(10_000));
  return found.kind === 'open';
};

type Ready = Extract<Preflight, { kind: 'ready' }>;

/** The token of the lock, as it was taken; or how this run ends without it. */
const lock = async (
  input: Release,
  namespace: string,
  turn: Turn | null = null,
): Promise<{ readonly token: string } | { readonly ended: Released }> => {
  const acquired = await input.store.acquire(input.holder, AbortSignal.timeout(60_000));
  if (acquired.kind === 'held' && input.spec.lockWaitMs > 0 && !input.cancelled.aborted)
    return { ended: await attempt(input) };
  if (acquired.kind === 'held') return { ended: released(lockHeld(acquired, subjectOf(input, namespace))) };
  if (acquired.kind === 'failed') {
    const finding = problemFinding(
      acquired.problem,
      `Lease ${namespace}/${stateName(input.spec.deployment)}`,
      input.cluster.server,
    );
    return { ended: released(refused([finding], subjectOf(input, namespace))) };
  }
  if (acquired.rollout !== null) {
    // Another run began one and died or halted while this one was checking: its plan and marks are not this run's.
    await input.store.release(true, AbortSignal.timeout(20_000));
    const text = 'Another rollout started in the meantime and is unfinished. Re-run the job to finish it first';
    return { ended: released(rejection('lock-held', text, subjectOf(input, namespace))) };
  }
  if (turn !== null && !(await isStillTurn(input, turn))) {
    await input.store.release(false, AbortSignal.timeout(20_000));
    await stepBack(input, turn, namespace);
    return { ended: await attempt(input) };
  }
  input.locked({ namespace, deployment: input.spec.deployment });
  return { token: acquired.token };
};

const roll = async (input: Release, ready: Ready, token: string, warning: Finding | null): Promise<Released> => {
  const now = input.clock.now();
  const start = startRollout(ready.plan, now);
  const all = withoutAcknowledged([warning ?? [], ready.findings].flat(), input.spec.surroundings.allow);
  const found = all.filter(({ severity }) => severity !== 'error');
  const warnings = found.filter(({ severity }) => severity === 'warning').map(warningText);
  for (const { severity, message } of found)
    if (severity === 'note') input.log({ at: now, group: 'Prepare', level: 'info', text: message });
  for (const text of warnings) input.log({ at: now, group: 'Prepare', level: 'warning', text });
  const context = contextOf(input, input.store, ready.plan, ready.router, token);
  return reconcileToEnd(input, context, { ...start, warnings, findings: savedFindings(found) });
};

/** There is no such Deployment yet: there is nothing to roll out beside. */
const createFirst = async (input: Release, ready: FirstReady, namespace: string): Promise<Released> => {
  const subject = subjectOf(input, namespace);
  if (input.spec.command === 'plan') return released(plannedFirst(ready, subject, input.rolloutId));
  const locked = await lock(input, namespace);
  return 'ended' in locked ? locked.ended : firstRelease(input, ready, subject);
};

const FINISH_PAUSE_MS = 3_000;

/**
 * For the post step: finishes what main could not. The traffic may still be split, so a takeover that fails is tried again
 * until `giveUpAt`. `nothing`: there was nothing left to do, or another run is at it.
 */
export const finish = async (
  input: Dependencies & { readonly store: StateStore },
  giveUpAt: Ms,
): Promise<Released | { readonly kind: 'nothing' } | { readonly kind: 'failed'; readonly why: string }> => {
  for (;;) {
    const taken = await takeOver(input, openingOfPost, reconnect);
    if (taken.kind === 'taken') {
      const { rollout, context, first } = taken;
      const now = input.clock.now();
      const cancel = isKept(rollout) ? [{ kind: 'cancel-requested', now, wayBackSent: false } as const] : [];
      return reconcileToEnd(input, context, rollout, [...first, ...cancel]);
    }
    if (taken.kind !== 'failed') return { kind: 'nothing' };
    if (!taken.canRetry || input.clock.now() >= giveUpAt) return { kind: 'failed', why: taken.why };
    await input.clock.sleepUntil(input.clock.now() + FINISH_PAUSE_MS, new AbortController().signal);
  }
};

/** `on-cancel: keep` holds for what main could not finish too. */
const isKept = ({ plan, phase, committedAt }: Rollout): boolean =>
  plan.conduct.onCancel === 'keep' && committedAt === null && phase !== 'rolling-back';

const openingOfPost = (saved: Rollout): Opening | Declined => {
  if (isTerminal(saved.phase)) return { declined: 'The main step left the rollout paused or halted' };
  const why: Reason = { code: 'cancelled', text: 'The workflow run ended before the rollout finished', metric: null };
  return { why: isKept(saved) ? null : why };
};

const subjectOf = ({ spec }: Pick<Release, 'spec'>, namespace: string): Subject => ({
  namespace,
  deployment: spec.deployment,
  images: requestedImages(spec),
});
