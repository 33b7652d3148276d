// Makes runs for the same Helm release or manifest folder take turns, even if they name different Deployments. Each run
// writes all of those Deployments, so it waits while any of them is locked. It checks again after taking its own lock,
// and backs off if another run has locked at the same time.

import { createApiTimeout } from '../../base/calls/retry.ts';
import { RELEASE_RECORD_ANNOTATION } from '../../base/kube/last-release.ts';
import { DEPLOYMENT, getObjectAnnotation, type KubeObject, LEASE } from '../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef, toCacheKey } from '../../base/kube/refs.ts';
import { buildStateObjectName } from '../../base/kube/state-name.ts';
import { HEARTBEAT_INTERVAL_MS } from '../../base/model/journal.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { OpenRollout, StateStore } from '../../base/ports/state-store.ts';
import { mapConcurrently } from '../../base/util/concurrency.ts';
import { formatDuration } from '../../base/util/format.ts';
import { asRecord } from '../../base/util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../base/util/units.ts';
import type { JobDependencies } from '../../core/rollout/run.ts';
import { getFailedCanaryExpiry } from '../../core/rollout/status.ts';

export interface TurnInput extends Pick<JobDependencies, 'cluster' | 'clock' | 'cancelSignal' | 'log'> {
  readonly spec: Pick<Spec, 'deployment' | 'lockWaitMs' | 'timeoutMs'>;
  readonly openStateStore: (target: OpenRollout) => StateStore;
}

/** A snapshot of the other Deployments in the same chart or manifests, taken when this run was allowed to proceed. */
export interface Turn {
  readonly otherDeployments: readonly ObjectRef[];
  /**
   * The UID and resourceVersion of each Lease whose run died before saving any state. This run does not wait for those
   * Leases again.
   */
  readonly deadLeases: ReadonlySet<string>;
  /** This value changes whenever a release of one of the other Deployments is promoted. */
  readonly promotionFingerprint: string;
  readonly hasWaited: boolean;
}

interface BlockingRollout {
  readonly deployment: ObjectRef;
  /** The Lease's UID and resourceVersion, which changes with every renewal. */
  readonly leaseVersion: string;
  readonly isLeaseHeld: boolean;
  readonly hasState: boolean;
}

const POLL_INTERVAL_MS: Ms = 2_000;
/**
 * Another run's Lease counts as dead if it is not renewed for this long. The Lease lasts 30s, and a re-run of that job
 * needs another 30s to take it over.
 */
const LEASE_STALE_AFTER_MS: Ms = 60_000;

export const listOtherDeployments = (
  objects: readonly KubeObject[],
  namespace: string,
  ownName: string,
): readonly ObjectRef[] =>
  objects
    .filter(
      ({ apiVersion, kind, metadata }) =>
        apiVersion === DEPLOYMENT.apiVersion && kind === DEPLOYMENT.kind && metadata.name,
    )
    .map(({ metadata }) => createObjectRef(DEPLOYMENT, metadata.namespace || namespace, metadata.name))
    .filter((ref) => ref.namespace !== namespace || ref.name !== ownName);

/**
 * Returns another Deployment's rollout if this run must wait for it, or null. A rollout that changes only `image` does
 * not block this run. With `until: promotion`, it may even be waiting for this run to deploy the new version.
 */
const readBlockingRollout = async (
  { cluster, openStateStore }: TurnInput,
  deployment: ObjectRef,
): Promise<BlockingRollout | null> => {
  const { namespace, name } = deployment;
  const lease = await cluster.read(createObjectRef(LEASE, namespace, buildStateObjectName(name)), createApiTimeout());
  if (lease.kind !== 'ok') return null;
  const isLeaseHeld = Boolean(asRecord(lease.value['spec'])['holderIdentity']);
  const leaseVersion = `${lease.value.metadata.uid}/${lease.value.metadata.resourceVersion}`;
  const state = await openStateStore({ namespace, deployment: name }).load(createApiTimeout());
  if (state.kind !== 'open' || state.saved.kind !== 'rollout')
    return isLeaseHeld ? { deployment, leaseVersion, isLeaseHeld, hasState: false } : null;
  const { rollout } = state.saved;
  const via = rollout.plan.target.wholeRelease?.via;
  if ((via !== 'helm' && via !== 'apply') || getFailedCanaryExpiry(rollout) !== null) return null;
  return { deployment, leaseVersion, isLeaseHeld, hasState: true };
};

const findBlockingRollout = async (
  input: TurnInput,
  others: readonly ObjectRef[],
  deadLeases: ReadonlySet<string>,
): Promise<BlockingRollout | undefined> => {
  const blockers = await mapConcurrently(others, (deployment) => readBlockingRollout(input, deployment));
  return blockers.filter((blocker) => blocker !== null).find(({ leaseVersion }) => !deadLeases.has(leaseVersion));
};

const readReleaseRecordFingerprint = async ({ cluster }: TurnInput, others: readonly ObjectRef[]): Promise<string> => {
  const results = await mapConcurrently(others, (ref) => cluster.read(ref, createApiTimeout()));
  return JSON.stringify(
    results.map((result) =>
      result.kind === 'ok' ? getObjectAnnotation(result.value, RELEASE_RECORD_ANNOTATION) : null,
    ),
  );
};

/**
 * Waits until no other Deployment in the same chart or manifests has an open rollout. A live run is waited for up to
 * `timeout` or `lock-wait`, whichever is longer. A paused, halted or orphaned rollout needs manual action, so it is
 * waited for only up to `lock-wait`. On failure, the result explains why this run gave up.
 */
export const waitForRelatedRollouts = async (
  input: TurnInput,
  otherDeployments: readonly ObjectRef[],
): Promise<Result<Turn, string>> => {
  const { clock, cancelSignal, spec } = input;
  const startedAt = clock.now();
  const deadLeases = new Set<string>();
  let renewal = { leaseVersion: '', at: startedAt };
  let loggedAt: Ms | null = null;
  for (;;) {
    const blocker = await findBlockingRollout(input, otherDeployments, deadLeases);
    if (blocker === undefined)
      return ok({
        otherDeployments,
        deadLeases,
        promotionFingerprint: await readReleaseRecordFingerprint(input, otherDeployments),
        hasWaited: loggedAt !== null,
      });
    const now = clock.now();
    if (blocker.leaseVersion !== renewal.leaseVersion) renewal = { leaseVersion: blocker.leaseVersion, at: now };
    const isLive = blocker.isLeaseHeld && now - renewal.at < LEASE_STALE_AFTER_MS;
    if (!isLive && !blocker.hasState) {
      deadLeases.add(blocker.leaseVersion);
      continue;
    }
    const { name } = blocker.deployment;
    const subject = `Deployment ${name} is part of this release, and its rollout`;
    const limitMs = isLive ? Math.max(spec.lockWaitMs, spec.timeoutMs) : spec.lockWaitMs;
    const remainingMs = startedAt + limitMs - now;
    if (cancelSignal.aborted || remainingMs <= 0) {
      if (isLive) return problem(`${subject} is still running`);
      return problem(
        `${subject} is unfinished. Finish it, or end it with the \`abort\` command for Deployment ${name}`,
      );
    }
    if (loggedAt === null || now - loggedAt >= HEARTBEAT_INTERVAL_MS) {
      input.log({
        at: now,
        group: 'Lock',
        level: 'info',
        text: `${subject} is open. Waiting up to ${formatDuration(remainingMs)} for it to end`,
      });
      loggedAt = now;
    }
    await clock.sleepUntil(now + POLL_INTERVAL_MS, cancelSignal).catch(() => undefined);
  }
};

/**
 * True if no run for another Deployment in the same chart or manifests has started or finished since the snapshot.
 * Otherwise this run's plan may be out of date.
 */
export const areRelatedRolloutsUnchanged = async (
  input: TurnInput,
  { otherDeployments, deadLeases, promotionFingerprint }: Turn,
): Promise<boolean> =>
  (await findBlockingRollout(input, otherDeployments, deadLeases)) === undefined &&
  (await readReleaseRecordFingerprint(input, otherDeployments)) === promotionFingerprint;

/**
 * Waits after two runs for the same chart or manifests took their locks at the same time. The wait depends on the sort
 * order of the Deployment's name, so that the runs do not collide again.
 */
export const backOffAfterLockCollision = async (
  { clock, cancelSignal, spec }: TurnInput,
  { otherDeployments }: Turn,
  namespace: string,
): Promise<void> => {
  const ownKey = toCacheKey(createObjectRef(DEPLOYMENT, namespace, spec.deployment));
  const rank = otherDeployments.filter((ref) => toCacheKey(ref) < ownKey).length;
  await clock.sleepUntil(clock.now() + rank * POLL_INTERVAL_MS, cancelSignal).catch(() => undefined);
};
