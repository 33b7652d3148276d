// Helm refuses every upgrade of a release that a killed process left pending. The usual remedy, `helm rollback`, deletes
// the objects that only the pending revision has. So the revision is marked as failed instead, which touches no object.
import { hasJobEnded } from '../../kube/objects/job-outcome.ts';
import { JOB, type KubeObject, objectRef } from '../../kube/objects/objects.ts';
import type { CallProblem } from '../../ports/cluster.ts';
import type { Ms } from '../../util/units.ts';
import type { Application } from '../application.ts';
import { annotationOf } from '../objects/apply.ts';
import { parseObjects } from '../objects/documents.ts';
import { HELM_REVISION } from '../objects/record.ts';
import { FOLLOWER_KINDS, readinessOf } from '../objects/workloads.ts';
import { deadline } from '../tasks/task.ts';
import { isPending, type Revision } from './history.ts';
import { buildMarkFailedRequest, readStoredRevision, type StoredRevision, storageName } from './storage.ts';

export interface RevisionPlace {
  readonly namespace: string;
  readonly release: string;
  readonly revision: number;
}

export type Settlement =
  | { readonly kind: 'settled'; readonly revision: Revision | null }
  | { readonly kind: 'waiting'; readonly why: string }
  | { readonly kind: 'unreachable'; readonly why: string }
  /** The credentials cannot change Helm's storage. `advice` says how a person can unblock the release. */
  | { readonly kind: 'blocked'; readonly advice: string };

/** Helm may outlive the process that started it. With nothing to wait for, it ends within this time. */
const GRACE_MS: Ms = 30_000;

/** Whether a run of this action started the revision, or Helm did to undo that run's failed upgrade. */
export const isOwnRevision = (stable: KubeObject | null, { number, status }: Revision): boolean => {
  const started = Number(annotationOf(stable, HELM_REVISION));
  return started === number || (status === 'pending-rollback' && started === number - 1);
};

export const describeUnblocking = ({ namespace, release, revision }: RevisionPlace, kind: string): string =>
  `If no Helm process is running, unblock the release with \`kubectl delete ${kind.toLowerCase()} ${storageName(release, revision)} --namespace ${namespace}\`. That removes only the pending revision, and \`helm rollback\` would delete its new objects`;

/** Helm waits for hook Jobs, and with `--wait` for workloads. */
const hasWorkInProgress = async ({ cluster }: Application, stored: StoredRevision): Promise<boolean> => {
  const objects = stored.manifests
    .map((text) => parseObjects('', text))
    .flatMap((parsed) => (parsed.ok ? parsed.value : []));
  for (const { kind, metadata } of objects) {
    const type = [JOB, ...FOLLOWER_KINDS].find((candidate) => candidate.kind === kind && kind !== 'CronJob');
    if (type === undefined || !metadata.name) continue;
    const live = await cluster.read(
      objectRef(type, metadata.namespace || stored.ref.namespace, metadata.name),
      deadline(),
    );
    if (live.kind !== 'ok') continue;
    if (type === JOB ? !hasJobEnded(live.value) : readinessOf(live.value).kind !== 'ready') return true;
  }
  return false;
};

const mayHelmBeRunning = async (application: Application, stored: StoredRevision, timeoutMs: Ms): Promise<boolean> => {
  const { clock, pendingRevisions } = application;
  const now = clock.now();
  const watch = pendingRevisions.get(stored.ref.name) ?? { firstSeenAt: now, lastBusyAt: now };
  const lastBusyAt = (await hasWorkInProgress(application, stored)) ? now : watch.lastBusyAt;
  pendingRevisions.set(stored.ref.name, { ...watch, lastBusyAt });
  if (now - watch.firstSeenAt < GRACE_MS) return true;
  const startedAt = Math.min(watch.firstSeenAt, stored.startedAt || watch.firstSeenAt);
  return now - lastBusyAt < GRACE_MS && now - startedAt < timeoutMs + GRACE_MS;
};

const describeProblem = (place: RevisionPlace, storage: string, { kind, message }: CallProblem): Settlement => {
  if (kind !== 'forbidden' && kind !== 'invalid') return { kind: 'unreachable', why: message };
  const state = `Revision ${place.revision} of the Helm release ${place.release} may be pending, and these credentials cannot change it`;
  return { kind: 'blocked', advice: `${state}. ${describeUnblocking(place, storage)}` };
};

interface SettleOptions {
  /** Helm's `--timeout`. */
  readonly timeoutMs: Ms;
  readonly log: (text: string) => void;
}

/** Call it with the lock held, until it no longer waits. A pending revision that `isOwn` rejects is left alone. */
export const settleRevision = async (
  application: Application,
  place: RevisionPlace,
  isOwn: (revision: Revision) => boolean,
  { timeoutMs, log }: SettleOptions,
): Promise<Settlement> => {
  const { cluster } = application;
  const stored = await readStoredRevision(cluster, place, deadline());
  if (stored.kind === 'missing') return { kind: 'settled', revision: null };
  if (stored.kind !== 'ok') return describeProblem(place, 'Secret', stored);
  if (!isPending(stored.value) || !isOwn(stored.value)) return { kind: 'settled', revision: stored.value };
  const name = `revision ${place.revision} of the Helm release ${place.release}`;
  const waiting: Settlement = { kind: 'waiting', why: `${name}, which is in ${stored.value.status}` };
  if (await mayHelmBeRunning(application, stored.value, timeoutMs)) return waiting;

  const request = buildMarkFailedRequest(stored.value, place.release);
  const marked = await cluster.send(request, { dryRun: false, signal: deadline() });
  if (marked.kind === 'conflict') return waiting;
  if (marked.kind !== 'ok') return describeProblem(place, stored.value.ref.kind, marked);
  log(
    `An interrupted run left ${name} in ${stored.value.status}. Marked it as failed, so that Helm accepts the next upgrade`,
  );
  return { kind: 'settled', revision: { ...stored.value, status: 'failed' } };
};

/** Settles the revision that stable's annotation names, and the rollback with which `--atomic` may have followed it. */
export const settleOwnRevision = async (
  application: Application,
  place: Omit<RevisionPlace, 'revision'>,
  stable: KubeObject | null,
  options: SettleOptions,
): Promise<Settlement> => {
  const revision = Number(annotationOf(stable, HELM_REVISION));
  const isOwn = (candidate: Revision): boolean => isOwnRevision(stable, candidate);
  const started = await settleRevision(application, { ...place, revision }, isOwn, options);
  if (started.kind !== 'settled' || started.revision === null || started.revision.wasLive) return started;
  const rollback = await settleRevision(application, { ...place, revision: revision + 1 }, isOwn, options);
  return rollback.kind === 'settled' ? started : rollback;
};
