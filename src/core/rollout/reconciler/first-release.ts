// Handles the first release, when the Deployment does not exist yet. The action creates the Deployment, waits for it,
// and deletes it again if it does not become ready. No state is saved. A label on the Deployment lets the next run
// finish the work of a lost runner.

import { readObjects } from '../../../base/calls/read-objects.ts';
import { readPodWarnings } from '../../../base/calls/read-pod-warnings.ts';
import { createApiTimeout, retryUntilOk, sleepUncancelled } from '../../../base/calls/retry.ts';
import type { Finding } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { findConditionMessage, isDeploymentRolledOut, parseDeployment } from '../../../base/kube/deployment.ts';
import {
  ANNOTATION_PREFIX,
  buildFencingTokenPath,
  type FencingToken,
  readFencingToken,
} from '../../../base/kube/fencing-tokens.ts';
import { hasCanaryRolloutFieldManager } from '../../../base/kube/field-managers.ts';
import { JsonPatch } from '../../../base/kube/json-patch.ts';
import { hashManifestTemplate } from '../../../base/kube/manifest.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  ObjectCache,
  type Permission,
  POD,
  REPLICA_SET,
  type WriteRequest,
} from '../../../base/kube/objects.ts';
import { findPermanentStartFailure } from '../../../base/kube/pod-start.ts';
import { listPodTroubles, type PodTrouble } from '../../../base/kube/pod-trouble.ts';
import { createListRef, createObjectRef, formatObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { toSanitizedPodError } from '../../../base/kube/untrusted-text.ts';
import { type FirstRelease, type JobResult, type ReleaseSubject, toJobResult } from '../../../base/model/outcome.ts';
import type { ReasonCode } from '../../../base/model/reason.ts';
import { toRejectedOutcome } from '../../../base/model/rejection.ts';
import type { Spec } from '../../../base/model/spec.ts';
import type { PodNote } from '../../../base/ports/reporter.ts';
import type { StateStore } from '../../../base/ports/state-store.ts';
import type { WorkloadRequest } from '../../../base/ports/workload.ts';
import { formatDuration } from '../../../base/util/format.ts';
import { asRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { type Json, type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import type { JobDependencies } from './context.ts';
import { type LockLossCheck, releaseLock, runWhileHoldingLease } from './lease.ts';
import { readFailedPodStatesAndLogs } from './pod-notes.ts';

/** A first release that has passed pre-flight. Its Deployment does not exist yet. */
export interface PreparedFirstRelease {
  readonly kind: 'first';
  readonly request: WorkloadRequest;
  readonly createRequest: WriteRequest;
  readonly findings: readonly Finding[];
  readonly permissions: readonly Permission[];
}

export interface FirstReleaseInput extends JobDependencies {
  readonly spec: Pick<Spec, 'readyTimeoutMs'>;
  readonly store: StateStore;
  readonly rolloutId: string;
}

interface FirstReleaseEnd {
  readonly status: Exclude<FirstRelease['status'], 'planned'>;
  readonly reasonCode: ReasonCode;
  readonly reason: string;
  readonly pods?: readonly PodNote[];
}

/**
 * The Deployment that a first release created. `serialisedSpec` is its serialised spec at creation, or null if another
 * client has changed it since.
 */
interface CreatedDeployment {
  readonly ref: ObjectRef;
  readonly uid: string | undefined;
  readonly serialisedSpec: string | null;
}

const POLL_INTERVAL_MS: Ms = 1_000;
const RETRIES = { tries: 5, pauseMs: POLL_INTERVAL_MS } as const;
const DELETION_TIMEOUT_MS: Ms = 30_000;
const POD_NOTES_TIMEOUT_MS: Ms = 5_000;

const logFirstReleaseInfo = ({ clock, log }: FirstReleaseInput, text: string): void =>
  log({ at: clock.now(), group: 'First release', level: 'info', text });

/**
 * Creates the Deployment and waits until it is ready. The caller must hold the lock, which is released at the end.
 * After a timeout or a cancellation, the Deployment is deleted again, unless another client has changed it.
 */
export const runFirstRelease = (
  input: FirstReleaseInput,
  prepared: PreparedFirstRelease,
  subject: ReleaseSubject,
): Promise<JobResult> =>
  runWhileHoldingLease(input, async (checkLockLoss) => {
    const { ref } = prepared.createRequest;
    const name = formatObjectRef(ref);
    const buildResult = createFirstReleaseResultBuilder(input, subject, prepared.findings);
    logFirstReleaseInfo(
      input,
      `Creating ${name} from the manifest. This is the first release, so there is no canary analysis`,
    );
    const response = await createFirstDeployment(input, prepared);
    if (!response.ok) {
      const reason = `Could not confirm that ${name} was created: ${response.problem}. Check whether it exists, then run again`;
      return buildResult({ status: 'halted', reasonCode: 'cluster-unreachable', reason });
    }
    const creation = response.value;
    if (creation.kind === 'rejected')
      return toJobResult(toRejectedOutcome(creation.code, `Could not create ${name}: ${creation.why}`, subject));
    return buildResult(
      await awaitDeploymentReadyOrDeleteIt(input, prepared.request, creation.deployment, checkLockLoss),
    );
  });

/**
 * Recovers a first release that a lost runner left unfinished. If its Deployment has this run's version, this run waits
 * for it as if it had created it. A Deployment with another version is deleted, unless it is ready, in which case it
 * becomes a normal stable. Returns null if this run should start as usual.
 */
export const recoverFirstRelease = async (
  input: FirstReleaseInput,
  workloadRequest: WorkloadRequest,
  subject: ReleaseSubject,
): Promise<JobResult | null> => {
  const { newVersion } = workloadRequest;
  if (newVersion.kind !== 'manifest') return null;
  const ref = createObjectRef(DEPLOYMENT, workloadRequest.namespace, workloadRequest.deployment);
  const readResult = await input.cluster.read(ref, createApiTimeout());
  if (readResult.kind !== 'ok' || readFencingToken(readResult.value, buildFirstReleaseLabel('')) === null) return null;
  const acquired = await input.store.acquire(input.holder, AbortSignal.timeout(60_000));
  if (acquired.kind !== 'acquired') return null;
  if (acquired.rollout !== null) {
    await releaseLock(input, 'keep');
    return null;
  }
  const live = readResult.value;
  // Readiness is checked against the live Deployment's own pod template.
  const request = { ...workloadRequest, newVersion: { ...newVersion, template: getPodTemplate(live) } };
  // A generation above 1 means that another client has changed the spec, so the Deployment must not be deleted.
  const created = {
    ...toCreatedDeployment(ref, live),
    ...(live.metadata.generation !== 1 && { serialisedSpec: null }),
  };
  return runWhileHoldingLease(input, async (checkLockLoss) => {
    if (readFencingToken(live, buildFirstReleaseLabel('')) !== hashManifestTemplate(newVersion.manifest)) {
      await deleteUnreadyFirstDeployment(input, request, created);
      return null;
    }
    const buildResult = createFirstReleaseResultBuilder(input, subject, []);
    logFirstReleaseInfo(
      input,
      `Waiting for ${formatObjectRef(ref)}, which an earlier run created but did not see become ready`,
    );
    return buildResult(await awaitDeploymentReadyOrDeleteIt(input, request, created, checkLockLoss));
  });
};

const deleteUnreadyFirstDeployment = async (
  input: FirstReleaseInput,
  request: WorkloadRequest,
  created: CreatedDeployment,
): Promise<void> => {
  const read = await readObjects(input.cluster, input.workload.discoveryReads(request), createApiTimeout());
  // The Deployment is kept if it is ready, or if its status cannot be read.
  if (read.kind !== 'read' || isCreatedAndReady(input, read.cache, request))
    return removeFirstReleaseLabel(input, created.ref);
  const removal = await deleteCreatedDeploymentUnlessChanged(input, created);
  const detail = removal.ok ? ' and never became ready. Replacing it' : `. It is kept because ${removal.problem}`;
  logFirstReleaseInfo(input, `${formatObjectRef(created.ref)} was created by an earlier first release${detail}`);
};

/** Records the start time, and returns a function that builds the first release's result at the end. */
const createFirstReleaseResultBuilder = (
  input: FirstReleaseInput,
  subject: ReleaseSubject,
  findings: readonly Finding[],
): ((end: FirstReleaseEnd) => JobResult) => {
  const { clock, rolloutId } = input;
  const startedAt = clock.now();
  return ({ status, reasonCode, reason: text, pods = [] }) => {
    logFirstReleaseInfo(input, text);
    const reason = { code: reasonCode, text, metric: null };
    const times = { startedAt, finishedAt: clock.now() };
    return {
      outcome: { kind: 'first-release', status, reason, subject, rolloutId, times, findings, role: null },
      failedPods: pods,
    };
  };
};

// --- the first-release label, which holds the manifest's hash until the release ends ---

const buildFirstReleaseLabel = (value: string): FencingToken => ({ key: `${ANNOTATION_PREFIX}first-release`, value });

const buildLabelledCreateRequest = ({ createRequest, request: { newVersion } }: PreparedFirstRelease): WriteRequest => {
  if (newVersion.kind !== 'manifest') return createRequest;
  const { key, value } = buildFirstReleaseLabel(hashManifestTemplate(newVersion.manifest));
  const body = asRecord(createRequest.body);
  const metadata = asRecord(body['metadata']);
  const labels = { ...asRecord(metadata['labels']), [key]: value };
  return { ...createRequest, body: { ...body, metadata: { ...metadata, labels } } as Json };
};

/**
 * Removes the first-release label on a best-effort basis. A leftover label only makes the next run check whether the
 * Deployment is ready.
 */
const removeFirstReleaseLabel = async ({ cluster }: FirstReleaseInput, ref: ObjectRef): Promise<void> => {
  const readResult = await cluster.read(ref, createApiTimeout());
  const value = readResult.kind === 'ok' ? readFencingToken(readResult.value, buildFirstReleaseLabel('')) : null;
  if (value === null) return;
  const path = buildFencingTokenPath(ref.kind, buildFirstReleaseLabel(value));
  await cluster.send(JsonPatch.request(ref, [JsonPatch.test(path, value), JsonPatch.remove(path)]), {
    dryRun: false,
    signal: createApiTimeout(),
  });
};

// --- create -------------------------------------------------------------------

const getPodTemplate = (object: KubeObject): Json => asBuiltInKind('Deployment', object).spec?.template as Json;

/** Serialises a Deployment's spec for comparison. `replicas` is left out, because an autoscaler may change it. */
const serialiseSpecWithoutReplicas = (object: KubeObject): string => {
  const { replicas: _replicas, ...rest } = { ...asBuiltInKind('Deployment', object).spec };
  return toCanonicalJson(rest);
};

const toCreatedDeployment = (ref: ObjectRef, object: KubeObject): CreatedDeployment => ({
  ref,
  uid: object.metadata.uid,
  serialisedSpec: serialiseSpecWithoutReplicas(object),
});

type CreationResult =
  | { readonly kind: 'created'; readonly deployment: CreatedDeployment }
  | { readonly kind: 'rejected'; readonly code: ReasonCode; readonly why: string };

/**
 * Creates the Deployment, and retries if the response is lost. If the retry finds an existing Deployment, its field
 * manager and pod template show whether this run created it.
 */
const createFirstDeployment = (
  { cluster, clock }: FirstReleaseInput,
  prepared: PreparedFirstRelease,
): Promise<Result<CreationResult, string>> =>
  retryUntilOk<CreationResult>(clock, RETRIES, async (isRetry) => {
    const { ref } = prepared.createRequest;
    const { newVersion } = prepared.request;
    const response = await cluster.send(buildLabelledCreateRequest(prepared), {
      dryRun: false,
      signal: createApiTimeout(),
    });
    if (response.kind === 'ok') return ok({ kind: 'created', deployment: toCreatedDeployment(ref, response.value) });
    if (response.kind === 'unreachable' || response.kind === 'throttled') return problem(response.message);
    if (response.kind !== 'conflict')
      return ok({ kind: 'rejected', code: 'refused-by-cluster', why: response.message });
    const readResult = isRetry ? await cluster.read(ref, createApiTimeout()) : null;
    const desiredTemplate = newVersion.kind === 'manifest' ? newVersion.template : null;
    if (
      readResult?.kind === 'ok' &&
      hasCanaryRolloutFieldManager(readResult.value) &&
      toCanonicalJson(getPodTemplate(readResult.value)) === toCanonicalJson(desiredTemplate)
    )
      return ok({ kind: 'created', deployment: toCreatedDeployment(ref, readResult.value) });
    return ok({ kind: 'rejected', code: 'object-exists', why: 'another client has just created it. Run again' });
  });

// --- wait ---------------------------------------------------------------------

/** The reason why the Deployment must be deleted, with its pods as they were last read. */
interface ReadinessFailure {
  readonly kind: 'not-ready';
  readonly reasonCode: 'cancelled' | 'canary-not-ready';
  readonly reason: string;
  readonly pods: readonly KubeObject[];
}

type ReadinessResult =
  /** The Deployment became ready or was deleted by another client, so there is nothing to roll back. */
  { readonly kind: 'ended'; readonly end: FirstReleaseEnd } | ReadinessFailure | { readonly kind: 'lock-lost' };

const awaitDeploymentReadyOrDeleteIt = async (
  input: FirstReleaseInput,
  request: WorkloadRequest,
  created: CreatedDeployment,
  checkLockLoss: LockLossCheck,
): Promise<FirstReleaseEnd> => {
  const waitResult = await awaitDeploymentReady(input, request, created, checkLockLoss);
  const lossReason = await checkLockLoss();
  // A run that has lost the lock must make no further writes.
  if (waitResult.kind === 'lock-lost' || lossReason !== null)
    return {
      status: 'halted',
      reasonCode: 'lock-lost',
      reason: `Lost the lock: ${lossReason}. ${formatObjectRef(created.ref)} is left unchanged`,
    };
  const end = waitResult.kind === 'ended' ? waitResult.end : await rollBackFirstRelease(input, created, waitResult);
  await removeFirstReleaseLabel(input, created.ref);
  return end;
};

/** Polls until the Deployment is ready, fails or times out, or until the run is cancelled or loses the lock. */
const awaitDeploymentReady = async (
  input: FirstReleaseInput,
  request: WorkloadRequest,
  created: CreatedDeployment,
  checkLockLoss: LockLossCheck,
): Promise<ReadinessResult> => {
  const { cluster, clock, workload, cancelSignal, spec } = input;
  const name = formatObjectRef(created.ref);
  const until = clock.now() + spec.readyTimeoutMs;
  let cache = ObjectCache.EMPTY;
  let lastLogged = '';
  const buildFailure = (reasonCode: ReadinessFailure['reasonCode'], reason: string): ReadinessFailure => ({
    kind: 'not-ready',
    reasonCode,
    reason,
    pods: listDeploymentPods(cache, created),
  });
  let podProblem = 'Could not read the pods';
  while ((await checkLockLoss()) === null) {
    if (cancelSignal.aborted) return buildFailure('cancelled', 'The run was cancelled');
    const read = await readObjects(
      cluster,
      workload.discoveryReads(request),
      AbortSignal.any([cancelSignal, createApiTimeout()]),
    );
    if (read.kind === 'read') {
      cache = read.cache;
      const deployment = cache.get(created.ref);
      if (deployment === null || deployment.metadata.uid !== created.uid) {
        const text = `${name} was deleted before it became ready`;
        return { kind: 'ended', end: { status: 'rolled-back', reasonCode: 'stable-changed', reason: text } };
      }
      if (isCreatedAndReady(input, cache, request)) {
        const text = `${name} was created and is ready. This was the first release, so there was no canary analysis`;
        return { kind: 'ended', end: { status: 'promoted', reasonCode: 'completed', reason: text } };
      }
      const pods = listDeploymentPods(cache, created);
      const wait = { now: clock.now(), timeoutMs: spec.readyTimeoutMs };
      const warnings = await readPodWarnings(cluster, pods, wait);
      podProblem = describeUnreadyDeployment(name, deployment, listPodTroubles(pods, warnings)[0]);
      if (podProblem !== lastLogged)
        logFirstReleaseInfo(input, `${podProblem}. Waits up to ${formatDuration(until - clock.now())} more`);
      lastLogged = podProblem;
      const startError = findPermanentStartFailure(pods, { ...wait, warnings });
      if (startError !== null) return buildFailure('canary-not-ready', `The pods cannot start: ${startError}`);
    }
    if (clock.now() >= until)
      return buildFailure(
        'canary-not-ready',
        `The pods were not ready within ${formatDuration(spec.readyTimeoutMs)}: ${podProblem}`,
      );
    await clock.sleepUntil(Math.min(until, clock.now() + POLL_INTERVAL_MS), cancelSignal).catch(() => undefined);
  }
  return { kind: 'lock-lost' };
};

/** Unlike a stable that has been serving, a new Deployment must have all of its pods. */
const isCreatedAndReady = ({ workload }: FirstReleaseInput, cache: ObjectCache, request: WorkloadRequest): boolean => {
  const deployment = cache.get(createObjectRef(DEPLOYMENT, request.namespace, request.deployment));
  return (
    deployment !== null && isDeploymentRolledOut(parseDeployment(deployment)) && workload.isUnchanged(cache, request)
  );
};

const describeUnreadyDeployment = (name: string, deployment: KubeObject, trouble: PodTrouble | undefined): string => {
  const { status, replicas } = parseDeployment(deployment);
  const cause = trouble?.text ?? findConditionMessage(status, 'ReplicaFailure', 'True');
  const suffix = cause === null ? '' : ` (${toSanitizedPodError(cause)})`;
  return `${name} has ${status.ready} of ${replicas} pods ready, ${status.availableReplicas} available${suffix}`;
};

const listDeploymentPods = (
  cache: ObjectCache,
  { ref: { namespace }, uid }: CreatedDeployment,
): readonly KubeObject[] => {
  const filterOwnedBy = (
    objects: readonly KubeObject[],
    uids: readonly (string | undefined)[],
  ): readonly KubeObject[] =>
    objects.filter(({ metadata }) => metadata.ownerReferences?.some((owner) => uids.includes(owner.uid)) === true);
  const replicaSetUids = filterOwnedBy(cache.list(createListRef(REPLICA_SET, namespace)), [uid]).map(
    ({ metadata }) => metadata.uid,
  );
  return filterOwnedBy(cache.list(createListRef(POD, namespace)), replicaSetUids);
};

// --- remove -------------------------------------------------------------------

const rollBackFirstRelease = async (
  input: FirstReleaseInput,
  created: CreatedDeployment,
  { reasonCode, reason, pods: failedPods }: ReadinessFailure,
): Promise<FirstReleaseEnd> => {
  const pods = await readFailedPodStatesAndLogs(input, failedPods, AbortSignal.timeout(POD_NOTES_TIMEOUT_MS)).catch(
    () => [],
  );
  const removal = await deleteCreatedDeploymentUnlessChanged(input, created);
  const prefix = `${reason}. ${formatObjectRef(created.ref)}`;
  if (!removal.ok) {
    const text = `${prefix} was not deleted because ${removal.problem}. Fix or delete it`;
    return { status: 'halted', reasonCode, reason: text, pods };
  }
  const status = reasonCode === 'cancelled' ? 'aborted' : 'rolled-back';
  return { status, reasonCode, reason: `${prefix} was deleted`, pods };
};

/**
 * Deletes the Deployment unless another client has changed it. Succeeds if it is deleted or being deleted, and
 * otherwise returns why it was kept.
 */
const deleteCreatedDeploymentUnlessChanged = async (
  { cluster, clock }: FirstReleaseInput,
  { ref, ...created }: CreatedDeployment,
): Promise<Result<null, string>> => {
  const giveUpAt = clock.now() + DELETION_TIMEOUT_MS;
  const result = await retryUntilOk<'deleted' | 'changed'>(clock, RETRIES, async () => {
    const readResult = await cluster.read(ref, createApiTimeout());
    if (readResult.kind !== 'ok') return readResult.kind === 'missing' ? ok('deleted') : problem(readResult.message);
    const { uid, resourceVersion } = readResult.value.metadata;
    if (uid !== created.uid) return ok('deleted');
    if (serialiseSpecWithoutReplicas(readResult.value) !== created.serialisedSpec) return ok('changed');
    const preconditions = { uid: uid ?? '', resourceVersion: resourceVersion ?? '' };
    // With foreground deletion, the Deployment disappears only after its pods have.
    const body = { apiVersion: 'v1', kind: 'DeleteOptions', preconditions, propagationPolicy: 'Foreground' };
    const response = await cluster.send(
      { verb: 'delete', ref, contentType: 'application/json', body },
      { dryRun: false, signal: createApiTimeout() },
    );
    if (response.kind !== 'ok') return problem(response.message);
    while (clock.now() < giveUpAt) {
      await sleepUncancelled(clock, POLL_INTERVAL_MS);
      if ((await cluster.read(ref, createApiTimeout())).kind === 'missing') break;
    }
    return ok('deleted');
  });
  if (!result.ok) return result;
  return result.value === 'changed' ? problem('another client has changed it') : ok(null);
};
