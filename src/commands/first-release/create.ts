import type { Finding } from '../../findings/finding.ts';
import { isWrittenByUs } from '../../kube/objects/field-managers.ts';
import {
  type KubeObject,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
  type Permission,
  POD,
  REPLICA_SET,
  type Request,
  refText,
} from '../../kube/objects/objects.ts';
import { cannotStart } from '../../kube/objects/pod-start.ts';
import { EMPTY_CACHE, readAll } from '../../kube/objects/read.ts';
import type { PodNote } from '../../ports/reporter.ts';
import type { StateStore } from '../../ports/state-store.ts';
import type { WorkloadRequest } from '../../ports/workload.ts';
import type { FirstRelease, Subject } from '../../rollout/model/outcome.ts';
import type { ReasonCode } from '../../rollout/model/reason.ts';
import { rejection } from '../../rollout/model/rejection.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import type { Dependencies } from '../../rollout/reconciler/context.ts';
import { notesOf } from '../../rollout/reconciler/pod-notes.ts';
import { type Released, released } from '../../rollout/reconciler/run-to-end.ts';
import { formatDuration } from '../../util/format.ts';
import { canonical, fieldsOf } from '../../util/shape.ts';
import type { Ms } from '../../util/units.ts';
import { firstMark, forgetFirst } from './marker.ts';
import { type End, endOf, POLL_EVERY_MS, pause, removed, SEND_MS, TRIES } from './remove.ts';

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

const RENEW_EVERY_MS: Ms = 10_000;
const NOTES_MS: Ms = 5_000;

/**
 * Creates the Deployment, under a lock that is held already, and waits until it is ready. If it is not in time, or the run
 * is cancelled, it is removed again, unless somebody else has changed it meanwhile. The lock is given back in every case.
 */
export const firstRelease = async (input: FirstInput, ready: FirstReady, subject: Subject): Promise<Released> => {
  const startedAt = input.clock.now();
  const say = teller(input);
  const name = refText(ready.creation.ref);
  say(`${name} does not exist: it is created as the manifest has it; there is nothing to compare it with`);
  const created = await create(input, ready);
  if (created.kind === 'refused') {
    await input.store.release(false, AbortSignal.timeout(SEND_MS));
    return released(rejection(created.code, `${name} was not created: ${created.why}`, subject));
  }
  if (created.kind === 'created') return watchFirst(input, ready, subject, created.object, startedAt);
  const end = unknown(name, created.why);
  say(end.reason.text);
  await input.store.release(false, AbortSignal.timeout(SEND_MS));
  return concluded(input, ready, subject, end, startedAt);
};

/** From the moment that the Deployment stands, also when an earlier run has made it. */
export const watchFirst = async (
  input: FirstInput,
  ready: FirstReady,
  subject: Subject,
  created: KubeObject,
  startedAt: Ms,
): Promise<Released> => {
  const say = teller(input);
  const end = await watchToEnd(input, ready, created, say);
  say(end.reason.text);
  // Who lost the lock writes nothing more.
  if (end.reason.code !== 'lock-lost') {
    await forgetFirst(input.cluster, ready.creation.ref);
    await input.store.release(false, AbortSignal.timeout(SEND_MS));
  }
  return concluded(input, ready, subject, end, startedAt);
};

const concluded = (input: FirstInput, ready: FirstReady, subject: Subject, end: End, startedAt: Ms): Released => {
  const outcome: FirstRelease = {
    kind: 'first-release',
    status: end.status,
    reason: end.reason,
    subject,
    rolloutId: input.rolloutId,
    times: { startedAt, finishedAt: input.clock.now() },
    findings: ready.findings,
    role: null,
  };
  return { outcome, pods: end.pods };
};

export const teller =
  ({ clock, log }: FirstInput) =>
  (text: string): void =>
    log({ at: clock.now(), group: 'first release', level: 'info', text });

const unknown = (name: string, why: string): End =>
  endOf('halted', 'cluster-unreachable', `whether ${name} was created is not known: ${why}; look at it, and run again`);

const watchToEnd = async (
  input: FirstInput,
  ready: FirstReady,
  created: KubeObject,
  say: (text: string) => void,
): Promise<End> => {
  const name = refText(ready.creation.ref);
  const watched = await watch(input, ready, created, say);
  if (watched.kind === 'ready')
    return endOf('promoted', 'completed', `${name} was created and is ready; there was nothing to compare it with`);
  if (watched.kind === 'lost') return endOf('halted', 'lock-lost', `${watched.how}; ${name} is left as it is`);
  if (watched.kind === 'gone')
    return endOf('rolled-back', 'stable-changed', `somebody removed ${name} before it was ready`);
  return endEarly(input, ready, created, watched);
};

/** Cancelled, or not ready in time. */
const endEarly = async (
  input: FirstInput,
  ready: FirstReady,
  created: KubeObject,
  { kind, seen }: Unready,
): Promise<End> => {
  const pods = await podNotes(input, seen, created);
  const whys = {
    cancelled: 'the workflow run was cancelled',
    hopeless: `it cannot start: ${cannotStart(podsOf(seen, created)) ?? ''}`,
    late: `it was not ready within ${formatDuration(input.spec.readyTimeoutMs)}: ${problemOf(input, ready, seen)}`,
  };
  const why = whys[kind];
  return removed(input, created, ready.creation.ref, { isCancel: kind === 'cancelled', why, pods });
};

// --- create -------------------------------------------------------------------

type Created =
  | { readonly kind: 'created'; readonly object: KubeObject }
  | { readonly kind: 'refused'; readonly code: ReasonCode; readonly why: string }
  | { readonly kind: 'unknown'; readonly why: string };

/** An answer that was lost is asked for again; what is there then is ours by its writer and its template. */
const create = async ({ cluster, clock }: FirstInput, { creation, request }: FirstReady): Promise<Created> => {
  const marked = firstMark(creation, request);
  const wanted = request.version.kind === 'manifest' ? request.version.template : null;
  let why = '';
  for (let tries = 0; tries < TRIES; tries += 1) {
    if (tries > 0) await pause(clock, POLL_EVERY_MS);
    const answer = await cluster.send(marked, { dryRun: false, signal: AbortSignal.timeout(SEND_MS) });
    if (answer.kind === 'ok') return { kind: 'created', object: answer.value };
    why = answer.message;
    if (answer.kind === 'unreachable' || answer.kind === 'throttled') continue;
    if (answer.kind !== 'conflict') return { kind: 'refused', code: 'refused-by-cluster', why };
    const found = tries === 0 ? null : await cluster.read(creation.ref, AbortSignal.timeout(SEND_MS));
    const live = found?.kind === 'ok' && isWrittenByUs(found.value) ? found.value : null;
    if (live !== null && canonical(templateIn(live)) === canonical(wanted)) return { kind: 'created', object: live };
    return { kind: 'refused', code: 'object-exists', why: 'somebody else has created it meanwhile; run again' };
  }
  return { kind: 'unknown', why };
};

const templateIn = (object: KubeObject): unknown => fieldsOf(object['spec'])['template'];

// --- watch --------------------------------------------------------------------

interface Unready {
  readonly kind: 'late' | 'cancelled' | 'hopeless';
  readonly seen: ObjectCache;
}

type Watched =
  | { readonly kind: 'ready' }
  | { readonly kind: 'gone' }
  | { readonly kind: 'lost'; readonly how: string }
  | Unready;

const watch = async (
  input: FirstInput,
  { request, creation }: FirstReady,
  created: KubeObject,
  say: (text: string) => void,
): Promise<Watched> => {
  const { cluster, clock, workload, store, cancelled } = input;
  const until = clock.now() + input.spec.readyTimeoutMs;
  let renewAt = clock.now() + RENEW_EVERY_MS;
  let seen = EMPTY_CACHE;
  let said = '';
  for (;;) {
    if (cancelled.aborted) return { kind: 'cancelled', seen };
    const read = await readAll(
      cluster,
      workload.surveys(request),
      AbortSignal.any([cancelled, AbortSignal.timeout(SEND_MS)]),
    );
    if (read.kind === 'read') {
      seen = read.seen;
      if (objectIn(seen, creation.ref)?.metadata.uid !== created.metadata.uid) return { kind: 'gone' };
      if (workload.isUnchanged(seen, request)) return { kind: 'ready' };
      const problem = problemOf(input, { request }, seen);
      if (problem !== said) say(problem);
      said = problem;
      if (cannotStart(podsOf(seen, created)) !== null) return { kind: 'hopeless', seen };
    }
    const now = clock.now();
    if (now >= until) return { kind: 'late', seen };
    if (now >= renewAt) {
      const renewed = await store.renew(AbortSignal.timeout(SEND_MS));
      if (renewed.kind === 'lost') return { kind: 'lost', how: renewed.how };
      renewAt = now + RENEW_EVERY_MS;
    }
    await clock.sleepUntil(Math.min(until, now + POLL_EVERY_MS), cancelled).catch(() => undefined);
  }
};

/** With the worst pod's reason, as a stable that is not healthy is reported. */
const problemOf = ({ workload }: FirstInput, { request }: Pick<FirstReady, 'request'>, seen: ObjectCache): string =>
  workload.resolve(seen, request).findings.find(({ code }) => code === 'stable-not-healthy')?.message ??
  'its pods could not be read';

const ownedBy = (objects: readonly KubeObject[], uids: ReadonlySet<string>): readonly KubeObject[] =>
  objects.filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uids.has(uid)) === true);

const podsOf = (seen: ObjectCache, created: KubeObject): readonly KubeObject[] => {
  const namespace = created.metadata.namespace ?? '';
  const sets = ownedBy(listIn(seen, listRef(REPLICA_SET, namespace)), new Set([created.metadata.uid ?? '']));
  const uids = new Set(sets.map(({ metadata }) => metadata.uid ?? ''));
  return ownedBy(listIn(seen, listRef(POD, namespace)), uids);
};

const podNotes = ({ cluster }: FirstInput, seen: ObjectCache, created: KubeObject): Promise<readonly PodNote[]> =>
  notesOf(cluster, podsOf(seen, created), AbortSignal.timeout(NOTES_MS)).catch(() => []);
