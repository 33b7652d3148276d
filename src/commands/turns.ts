// Two runs for one Helm release or folder take turns, also if they name different Deployments. Each writes the other's
// Deployment, so it waits while that one has a lock. Both check again once they have their own, and step back on a tie.
import { annotationOf } from '../application/objects/apply.ts';
import { RECORD } from '../application/objects/record.ts';
import { deadline } from '../application/tasks/task.ts';
import { DEPLOYMENT, type KubeObject, LEASE, type ObjectRef, objectRef, refKey } from '../kube/objects/objects.ts';
import { stateName } from '../kube/objects/state-name.ts';
import type { OpenRollout, StateStore } from '../ports/state-store.ts';
import { heldUntil } from '../rollout/machine/held-canary.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Dependencies } from '../rollout/reconciler/context.ts';
import { HEARTBEAT_MS } from '../rollout/reconciler/progress-log.ts';
import { inBatches } from '../util/batches.ts';
import { fieldsOf } from '../util/shape.ts';
import { type Ms, ok, problem, type Result } from '../util/units.ts';

export interface TurnInput extends Pick<Dependencies, 'cluster' | 'clock' | 'cancelled' | 'log'> {
  readonly spec: Pick<Spec, 'deployment' | 'lockWaitMs' | 'timeoutMs'>;
  readonly storeOf: (target: OpenRollout) => StateStore;
}

/** The state of the other Deployments when it was this run's turn. */
export interface Turn {
  readonly others: readonly ObjectRef[];
  /** The versions of Leases whose runs died before they saved anything. They are not waited for again. */
  readonly deadLeases: ReadonlySet<string>;
  /** Changes when a release of one of them is promoted. */
  readonly fingerprint: string;
  readonly hasWaited: boolean;
}

interface Blocker {
  readonly deployment: ObjectRef;
  /** Changes with every renewal. */
  readonly leaseVersion: string;
  readonly isHeld: boolean;
  readonly hasState: boolean;
}

const POLL_MS: Ms = 2_000;
/** A Lease lasts 30s. A re-run of the other job needs that long to take it over. */
const UNRENEWED_MS: Ms = 60_000;

export const listOtherDeployments = (
  objects: readonly KubeObject[],
  namespace: string,
  own: string,
): readonly ObjectRef[] =>
  objects
    .filter(
      ({ apiVersion, kind, metadata }) =>
        apiVersion === DEPLOYMENT.apiVersion && kind === DEPLOYMENT.kind && metadata.name,
    )
    .map(({ metadata }) => objectRef(DEPLOYMENT, metadata.namespace || namespace, metadata.name))
    .filter((ref) => ref.namespace !== namespace || ref.name !== own);

/** A rollout of an `image` is no blocker. It may even be waiting for this run as its deploy step. */
const readBlocker = async ({ cluster, storeOf }: TurnInput, deployment: ObjectRef): Promise<Blocker | null> => {
  const { namespace, name } = deployment;
  const lease = await cluster.read(objectRef(LEASE, namespace, stateName(name)), deadline());
  if (lease.kind !== 'ok') return null;
  const isHeld = Boolean(fieldsOf(lease.value['spec'])['holderIdentity']);
  const leaseVersion = `${lease.value.metadata.uid}/${lease.value.metadata.resourceVersion}`;
  const state = await storeOf({ namespace, deployment: name }).load(deadline());
  if (state.kind !== 'open' || state.saved.kind !== 'rollout')
    return isHeld ? { deployment, leaseVersion, isHeld, hasState: false } : null;
  const { rollout } = state.saved;
  const via = rollout.plan.target.application?.via;
  if ((via !== 'helm' && via !== 'apply') || heldUntil(rollout) !== null) return null;
  return { deployment, leaseVersion, isHeld, hasState: true };
};

const findBlocker = async (
  input: TurnInput,
  others: readonly ObjectRef[],
  deadLeases: ReadonlySet<string>,
): Promise<Blocker | undefined> => {
  const blockers = await inBatches(others, (deployment) => readBlocker(input, deployment));
  return blockers.filter((blocker) => blocker !== null).find(({ leaseVersion }) => !deadLeases.has(leaseVersion));
};

const readFingerprint = async ({ cluster }: TurnInput, others: readonly ObjectRef[]): Promise<string> => {
  const answers = await inBatches(others, (ref) => cluster.read(ref, deadline()));
  return JSON.stringify(answers.map((answer) => (answer.kind === 'ok' ? annotationOf(answer.value, RECORD) : null)));
};

/**
 * Waits for a live run up to `timeout`. A rollout that is paused, halted or orphaned needs a person, and is waited for
 * only up to `lock-wait`. The problem says why this run gave up.
 */
export const waitForTurn = async (input: TurnInput, others: readonly ObjectRef[]): Promise<Result<Turn, string>> => {
  const { clock, cancelled, spec } = input;
  const startedAt = clock.now();
  const deadLeases = new Set<string>();
  let renewal = { leaseVersion: '', at: startedAt };
  let loggedAt: Ms | null = null;
  for (;;) {
    const blocker = await findBlocker(input, others, deadLeases);
    if (blocker === undefined)
      return ok({
        others,
        deadLeases,
        fingerprint: await readFingerprint(input, others),
        hasWaited: loggedAt !== null,
      });
    const now = clock.now();
    if (blocker.leaseVersion !== renewal.leaseVersion) renewal = { leaseVersion: blocker.leaseVersion, at: now };
    const isLive = blocker.isHeld && now - renewal.at < UNRENEWED_MS;
    if (!isLive && !blocker.hasState) {
      deadLeases.add(blocker.leaseVersion);
      continue;
    }
    const { name } = blocker.deployment;
    const subject = `Deployment ${name} is part of this release, and its rollout`;
    const limitMs = isLive ? Math.max(spec.lockWaitMs, spec.timeoutMs) : spec.lockWaitMs;
    if (cancelled.aborted || now - startedAt >= limitMs) {
      if (isLive) return problem(`${subject} is still running`);
      return problem(
        `${subject} is unfinished. Finish it, or end it with \`command: abort\` and \`deployment: ${name}\``,
      );
    }
    if (loggedAt === null || now - loggedAt >= HEARTBEAT_MS) {
      input.log({ at: now, group: 'Lock', level: 'info', text: `${subject} is open. Waiting for it to end` });
      loggedAt = now;
    }
    await clock.sleepUntil(now + POLL_MS, cancelled).catch(() => undefined);
  }
};

/** Whether no other run has begun or ended since. If one has, this run's plan may be out of date. */
export const isStillTurn = async (input: TurnInput, { others, deadLeases, fingerprint }: Turn): Promise<boolean> =>
  (await findBlocker(input, others, deadLeases)) === undefined &&
  (await readFingerprint(input, others)) === fingerprint;

/** Runs that met wait for different times, in the order of their Deployments' names. */
export const stepBack = async (
  { clock, cancelled, spec }: TurnInput,
  { others }: Turn,
  namespace: string,
): Promise<void> => {
  const own = refKey(objectRef(DEPLOYMENT, namespace, spec.deployment));
  const rank = others.filter((ref) => refKey(ref) < own).length;
  await clock.sleepUntil(clock.now() + rank * POLL_MS, cancelled).catch(() => undefined);
};
