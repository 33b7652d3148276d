// The first release: the Deployment does not exist yet, so it is created, awaited, and removed again if it does not become
// ready. No state is saved. A label on the Deployment lets the next run finish what a lost runner began.
import type { Finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { type FencingToken, MARK_PREFIX, markOn, markPath } from '../../kube/objects/fencing-tokens.ts';
import { isWrittenByUs } from '../../kube/objects/field-managers.ts';
import { jsonPatch, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import { manifestHash } from '../../kube/objects/manifest.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  listIn,
  listRef,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  objectRef,
  type Permission,
  POD,
  REPLICA_SET,
  type Request,
  refText,
} from '../../kube/objects/objects.ts';
import { cannotStart } from '../../kube/objects/pod-start.ts';
import type { PodNote } from '../../ports/reporter.ts';
import type { StateStore } from '../../ports/state-store.ts';
import type { WorkloadRequest } from '../../ports/workload.ts';
import { formatDuration } from '../../util/format.ts';
import { canonical, fieldsOf } from '../../util/shape.ts';
import { type Json, type Ms, ok, problem, type Result } from '../../util/units.ts';
import type { FirstRelease, Subject } from '../model/outcome.ts';
import type { ReasonCode } from '../model/reason.ts';
import { rejection } from '../model/rejection.ts';
import type { Spec } from '../model/spec.ts';
import type { Dependencies } from './context.ts';
import { type LockLoss, releaseLock, withLease } from './lease.ts';
import { EMPTY_CACHE, readAll } from './observe.ts';
import { notesOf } from './pod-notes.ts';
import { pause, retry } from './retry.ts';
import { type Released, released } from './run-to-end.ts';

/** Everything is checked, and the Deployment does not exist yet. */
export interface FirstReady {
  readonly kind: 'first';
  readonly request: WorkloadRequest;
  readonly creation: Request;
  readonly findings: readonly Finding[];
  readonly permissions: readonly Permission[];
}

export interface FirstInput extends Dependencies {
  readonly spec: Pick<Spec, 'readyTimeoutMs'>;
  readonly store: StateStore;
  readonly rolloutId: string;
}

interface End {
  readonly status: Exclude<FirstRelease['status'], 'planned'>;
  readonly code: ReasonCode;
  readonly text: string;
  readonly pods?: readonly PodNote[];
}

/** The Deployment of a first release. `spec` is its `specOf` as it was created; null: somebody has changed it since. */
interface Created {
  readonly ref: ObjectRef;
  readonly uid: string | undefined;
  readonly spec: string | null;
}

const POLL_MS: Ms = 1_000;
const RETRIES = { tries: 5, pauseMs: POLL_MS } as const;
const GONE_MS: Ms = 30_000;
const NOTES_MS: Ms = 5_000;

const deadline = (): AbortSignal => AbortSignal.timeout(15_000);

const info = ({ clock, log }: FirstInput, text: string): void =>
  log({ at: clock.now(), group: 'First release', level: 'info', text });

/**
 * Creates the Deployment, under a lock that is held already, and waits until it is ready. If it is not in time, or the run
 * is cancelled, it is removed again, unless somebody else has changed it meanwhile. The lock is given back in every case.
 */
export const firstRelease = (input: FirstInput, ready: FirstReady, subject: Subject): Promise<Released> =>
  withLease(input, async (lockLoss) => {
    const { ref } = ready.creation;
    const name = refText(ref);
    const conclude = concluding(input, subject, ready.findings);
    info(input, `Creating ${name} from the manifest. This is the first release, so there is no canary analysis`);
    const answer = await create(input, ready);
    if (!answer.ok) {
      const text = `Could not confirm that ${name} was created: ${answer.problem}. Check whether it exists, then re-run the job`;
      return conclude({ status: 'halted', code: 'cluster-unreachable', text });
    }
    if ('why' in answer.value)
      return released(rejection(answer.value.code, `Could not create ${name}: ${answer.value.why}`, subject));
    return conclude(await runToEnd(input, ready.request, answer.value, lockLoss));
  });

/**
 * Recovers a first release that a lost runner left. The same version is awaited as if this run had created it. Another
 * version is removed, unless it is ready: then it is a stable like any other. null: this run begins as usual.
 */
export const settleFirst = async (
  input: FirstInput,
  requested: WorkloadRequest,
  subject: Subject,
): Promise<Released | null> => {
  const { version } = requested;
  if (version.kind !== 'manifest') return null;
  const ref = objectRef(DEPLOYMENT, requested.namespace, requested.deployment);
  const found = await input.cluster.read(ref, deadline());
  if (found.kind !== 'ok' || markOn(found.value, marker('')) === null) return null;
  const acquired = await input.store.acquire(input.holder, AbortSignal.timeout(60_000));
  if (acquired.kind !== 'acquired') return null;
  if (acquired.rollout !== null) {
    await releaseLock(input, 'keep');
    return null;
  }
  const live = found.value;
  // Its own template is what has to become ready.
  const request = { ...requested, version: { ...version, template: templateOf(live) } };
  // After the first generation somebody else has written its spec: it is nobody's to remove.
  const created = { ...createdAs(ref, live), ...(live.metadata.generation !== 1 && { spec: null }) };
  return withLease(input, async (lockLoss) => {
    if (markOn(live, marker('')) !== manifestHash(version.manifest)) {
      await makeWay(input, request, created);
      return null;
    }
    const conclude = concluding(input, subject, []);
    info(input, `Waiting for ${refText(ref)}, which an earlier run created but did not see become ready`);
    return conclude(await runToEnd(input, request, created, lockLoss));
  });
};

const makeWay = async (input: FirstInput, request: WorkloadRequest, created: Created): Promise<void> => {
  const read = await readAll(input.cluster, input.workload.discoveryReads(request), deadline());
  // What cannot be read is not removed.
  if (read.kind !== 'read' || input.workload.isUnchanged(read.seen, request)) return unmark(input, created.ref);
  const kept = await removeUnlessChanged(input, created);
  const how = kept === null ? ' and never became ready. Replacing it' : `. It is kept because ${kept}`;
  info(input, `${refText(created.ref)} was created by an earlier first release${how}`);
};

/** Takes the start time now, and makes the outcome later. */
const concluding = (input: FirstInput, subject: Subject, findings: readonly Finding[]): ((end: End) => Released) => {
  const { clock, rolloutId } = input;
  const startedAt = clock.now();
  return ({ status, code, text, pods = [] }) => {
    info(input, text);
    const [reason, times] = [
      { code, text, metric: null },
      { startedAt, finishedAt: clock.now() },
    ];
    return {
      outcome: { kind: 'first-release', status, reason, subject, rolloutId, times, findings, role: null },
      pods,
    };
  };
};

// --- the marker: it has the hash of the manifest until the first release ends ---

const marker = (value: string): FencingToken => ({ key: `${MARK_PREFIX}first-release`, value });

const marked = ({ creation, request: { version } }: FirstReady): Request => {
  if (version.kind !== 'manifest') return creation;
  const { key, value } = marker(manifestHash(version.manifest));
  const body = fieldsOf(creation.body);
  const metadata = fieldsOf(body['metadata']);
  const labels = { ...fieldsOf(metadata['labels']), [key]: value };
  return { ...creation, body: { ...body, metadata: { ...metadata, labels } } as Json };
};

/** Best effort: a marker that stays makes the next run check whether the Deployment is ready, and no more. */
const unmark = async ({ cluster }: FirstInput, ref: ObjectRef): Promise<void> => {
  const found = await cluster.read(ref, deadline());
  const value = found.kind === 'ok' ? markOn(found.value, marker('')) : null;
  if (value === null) return;
  const path = markPath(ref.kind, marker(value));
  await cluster.send(jsonPatch(ref, [testOf(path, value), removeAt(path)]), { dryRun: false, signal: deadline() });
};

// --- create -------------------------------------------------------------------

const templateOf = (object: KubeObject): Json => asKind('Deployment', object).spec?.template as Json;

/** Its size may be an autoscaler's. */
const specOf = (object: KubeObject): string => {
  const { replicas: _replicas, ...rest } = { ...asKind('Deployment', object).spec };
  return canonical(rest);
};

const createdAs = (ref: ObjectRef, object: KubeObject): Created => ({
  ref,
  uid: object.metadata.uid,
  spec: specOf(object),
});

type Creation = Created | { readonly code: ReasonCode; readonly why: string };

/** After a lost answer it is sent again; what exists then is ours by its field manager and its template. */
const create = ({ cluster, clock }: FirstInput, ready: FirstReady): Promise<Result<Creation, string>> =>
  retry<Creation>(clock, RETRIES, async (isRetry) => {
    const { ref } = ready.creation;
    const { version } = ready.request;
    const answer = await cluster.send(marked(ready), { dryRun: false, signal: deadline() });
    if (answer.kind === 'ok') return ok(createdAs(ref, answer.value));
    if (answer.kind === 'unreachable' || answer.kind === 'throttled') return problem(answer.message);
    if (answer.kind !== 'conflict') return ok({ code: 'refused-by-cluster', why: answer.message } as const);
    const found = isRetry ? await cluster.read(ref, deadline()) : null;
    const wanted = version.kind === 'manifest' ? version.template : null;
    if (found?.kind === 'ok' && isWrittenByUs(found.value) && canonical(templateOf(found.value)) === canonical(wanted))
      return ok(createdAs(ref, found.value));
    return ok({ code: 'object-exists', why: 'another client has just created it. Re-run the job' } as const);
  });

// --- wait ---------------------------------------------------------------------

/** The Deployment has to be removed; `pods` are its pods as they were read last. */
interface Failure {
  readonly code: 'cancelled' | 'canary-not-ready';
  readonly why: string;
  readonly pods: readonly KubeObject[];
}

const runToEnd = async (
  input: FirstInput,
  request: WorkloadRequest,
  created: Created,
  lockLoss: LockLoss,
): Promise<End> => {
  const awaited = await awaitReady(input, request, created, lockLoss);
  const lost = await lockLoss();
  // Who lost the lock writes nothing more.
  if (awaited === null || lost !== null)
    return {
      status: 'halted',
      code: 'lock-lost',
      text: `Lost the lock: ${lost}. ${refText(created.ref)} is left unchanged`,
    };
  const end = 'status' in awaited ? awaited : await rollBack(input, created, awaited);
  await unmark(input, created.ref);
  return end;
};

/** null: the lock was lost. */
const awaitReady = async (
  input: FirstInput,
  request: WorkloadRequest,
  created: Created,
  lockLoss: LockLoss,
): Promise<End | Failure | null> => {
  const { cluster, clock, workload, cancelled, spec } = input;
  const name = refText(created.ref);
  const until = clock.now() + spec.readyTimeoutMs;
  let cache = EMPTY_CACHE;
  let logged = '';
  const failure = (code: Failure['code'], why: string): Failure => ({ code, why, pods: podsOf(cache, created) });
  // With the worst pod's reason, as a stable that is not healthy is reported.
  const trouble = (): string =>
    workload.resolve(cache, request).findings.find(({ code }) => code === 'stable-not-healthy')?.message ??
    'Could not read the pods';
  while ((await lockLoss()) === null) {
    if (cancelled.aborted) return failure('cancelled', 'The workflow run was cancelled');
    const read = await readAll(cluster, workload.discoveryReads(request), AbortSignal.any([cancelled, deadline()]));
    if (read.kind === 'read') {
      cache = read.seen;
      if (objectIn(cache, created.ref)?.metadata.uid !== created.uid)
        return { status: 'rolled-back', code: 'stable-changed', text: `${name} was deleted before it became ready` };
      if (workload.isUnchanged(cache, request))
        return {
          status: 'promoted',
          code: 'completed',
          text: `${name} was created and is ready. This was the first release, so there was no canary analysis`,
        };
      const current = trouble();
      if (current !== logged) info(input, current);
      logged = current;
      const hopeless = cannotStart(podsOf(cache, created));
      if (hopeless !== null) return failure('canary-not-ready', `The pods cannot start: ${hopeless}`);
    }
    if (clock.now() >= until)
      return failure(
        'canary-not-ready',
        `The pods were not ready within ${formatDuration(spec.readyTimeoutMs)}: ${trouble()}`,
      );
    await clock.sleepUntil(Math.min(until, clock.now() + POLL_MS), cancelled).catch(() => undefined);
  }
  return null;
};

const podsOf = (cache: ObjectCache, { ref: { namespace }, uid }: Created): readonly KubeObject[] => {
  const ownedBy = (objects: readonly KubeObject[], uids: readonly (string | undefined)[]): readonly KubeObject[] =>
    objects.filter(({ metadata }) => metadata.ownerReferences?.some((owner) => uids.includes(owner.uid)) === true);
  const sets = ownedBy(listIn(cache, listRef(REPLICA_SET, namespace)), [uid]).map(({ metadata }) => metadata.uid);
  return ownedBy(listIn(cache, listRef(POD, namespace)), sets);
};

// --- remove -------------------------------------------------------------------

const rollBack = async (input: FirstInput, created: Created, { code, why, pods: failed }: Failure): Promise<End> => {
  const pods = await notesOf(input.cluster, failed, AbortSignal.timeout(NOTES_MS)).catch(() => []);
  const kept = await removeUnlessChanged(input, created);
  const lead = `${why}. ${refText(created.ref)}`;
  if (kept !== null)
    return { status: 'halted', code, text: `${lead} was not deleted because ${kept}. Fix or delete it`, pods };
  return { status: code === 'cancelled' ? 'aborted' : 'rolled-back', code, text: `${lead} was deleted`, pods };
};

/** null: it is gone, or going. Otherwise why it was kept. */
const removeUnlessChanged = async (
  { cluster, clock }: FirstInput,
  { ref, ...created }: Created,
): Promise<string | null> => {
  const giveUpAt = clock.now() + GONE_MS;
  const kept = await retry<string | null>(clock, RETRIES, async () => {
    const found = await cluster.read(ref, deadline());
    if (found.kind !== 'ok') return found.kind === 'missing' ? ok(null) : problem(found.message);
    const { uid, resourceVersion } = found.value.metadata;
    if (uid !== created.uid) return ok(null);
    if (specOf(found.value) !== created.spec) return ok('another client has changed it');
    const preconditions = { uid: uid ?? '', resourceVersion: resourceVersion ?? '' };
    // Foreground: it is gone only when its pods are.
    const body = { apiVersion: 'v1', kind: 'DeleteOptions', preconditions, propagationPolicy: 'Foreground' };
    const answer = await cluster.send(
      { verb: 'delete', ref, contentType: 'application/json', body },
      { dryRun: false, signal: deadline() },
    );
    if (answer.kind !== 'ok') return problem(answer.message);
    while (clock.now() < giveUpAt) {
      await pause(clock, POLL_MS);
      if ((await cluster.read(ref, deadline())).kind === 'missing') break;
    }
    return ok(null);
  });
  return kept.ok ? kept.value : kept.problem;
};
