// The task that describes the release in an annotation on stable. See objects/record.ts.

import {
  buildLastRollbackFields,
  LAST_RELEASE_ANNOTATION,
  parseLastReleaseAnnotation,
  RELEASE_RECORD_ANNOTATION,
} from '../../../base/kube/last-release.ts';
import { getObjectAnnotation, type KubeObject } from '../../../base/kube/objects.ts';
import { pickRunAttempt } from '../../../base/model/run-order.ts';
import {
  isRollbackPlan,
  MAX_ANNOTATED_CHANGES,
  type ObjectChange,
  type ReleaseRecord,
  type RollbackRecordRef,
} from '../../../base/model/whole-release.ts';
import { ok } from '../../../base/util/units.ts';
import { buildMergePatchRequest, withAddedAnnotations } from '../objects/apply.ts';
import {
  computePodTemplateDigest,
  computeVersionDigest,
  HELM_REVISION_ANNOTATION,
  parseReleaseRecord,
  readReleaseRecord,
  wasImageReleasedSince,
} from '../objects/record.ts';
import { buildRollbackRecordRef, hasRecordedStep, toRollbackRecordRef } from '../rollback/record-store.ts';
import { TASK_DONE, type Task, type TaskInput, type TaskResult } from './result.ts';
import { buildTaskKey, readLiveObject, type TaskContext, writeWithRetry } from './task.ts';

/**
 * Converts a change to its entry in the annotation on stable that lists the release's changes. An object that a
 * rolled-back release left behind is recorded as created, not as updated, because the previous version never had it.
 */
const toReleaseRecordEntry = ({ ref, action, when }: ObjectChange): ReleaseRecord['changes'][number] => ({
  ref,
  action: when === 'before' ? 'create' : action,
  when,
});

/** The results of one attempt of the release, which its release record stores. */
interface Attempt {
  readonly rollbackRecords: readonly RollbackRecordRef[];
  /** The latest Helm revision that a run has started. */
  readonly helmRevision: number;
  /** False if its rollback record lacks what Helm replaced. */
  readonly hasHelmWrites: boolean;
}

const describeStable = ({ plan, wholeRelease }: TaskContext, live: KubeObject): Partial<ReleaseRecord> => ({
  template: computePodTemplateDigest(live),
  promotedAt: Math.round(wholeRelease.clock.now()),
  ...(plan.via === 'apply' && { version: computeVersionDigest(live) }),
});

const joinRecords = (
  earlier: readonly RollbackRecordRef[] = [],
  own: readonly RollbackRecordRef[],
): RollbackRecordRef[] => [...earlier.filter(({ name }) => !own.some((record) => record.name === name)), ...own];

/** Returns the record that a rollback has undone, or that an earlier attempt of it has left. */
const findUndoneRecord = ({ plan }: TaskContext, live: KubeObject): ReleaseRecord | null => {
  const record = parseReleaseRecord(live);
  const digests = [plan.undoneDigest, plan.helm?.undoneDigest, plan.digest];
  return isRollbackPlan(plan) && record !== null && digests.includes(record.digest) ? record : null;
};

/** Until a rollback is complete, the undone release stays on record, so that the next rollback does not reverse it. */
const buildOpenRollbackRecord = (context: TaskContext, live: KubeObject, attempt: Attempt): ReleaseRecord => {
  const { via, digest, undoneDigest = digest, helm } = context.plan;
  const { helmAttempts } = parseReleaseRecord(live) ?? {};
  const blank = { via, digest: undoneDigest, changes: [], migrations: [], ...(helmAttempts && { helmAttempts }) };
  const undone = findUndoneRecord(context, live) ?? blank;
  const { isComplete: _wasComplete, ...record }: ReleaseRecord = undone;
  const records = joinRecords(record.openRollback?.records, attempt.rollbackRecords);
  const openRollback = { records, ...(helm?.rollbackTo !== undefined && { revision: helm.rollbackTo }) };
  return { ...record, ...describeStable(context, live), openRollback };
};

/** Helm has not changed anything yet, and may never start. So a release that was complete stays complete. */
const buildAnnouncedRollbackRecord = (context: TaskContext, live: KubeObject, attempt: Attempt): ReleaseRecord => {
  const record = readReleaseRecord(live);
  const isComplete = record === null || record.isComplete === true;
  return { ...buildOpenRollbackRecord(context, live, attempt), ...(isComplete && { isComplete }) };
};

/** If a release is run again to complete it, the changes of the first attempt stay on record. */
const buildReleaseRecord = (context: TaskContext, live: KubeObject, attempt: Attempt): ReleaseRecord => {
  const { via, digest, isFirst, changes, migrations, keptConfig, staleReaders, previousBuilds, helm } = context.plan;
  const stored = parseReleaseRecord(live);
  // A chart may render a new pod template for each attempt, so only an `image` release ends its record.
  const isRerun = via === 'helm' && stored?.digest === digest && !wasImageReleasedSince(live, stored);
  const oldRecord = isRerun ? stored : readReleaseRecord(live);
  if (context.plan.runsOnlyJobs && oldRecord !== null) {
    const { isComplete: _wasComplete, ...keptRecord } = oldRecord;
    return { ...keptRecord, jobsDigest: digest };
  }
  const isSameRelease =
    oldRecord !== null && oldRecord.openRollback === undefined && (oldRecord.digest === digest || context.plan.isRetry);
  const earlier = isSameRelease && oldRecord.isComplete !== true && !helm?.followsOtherUpgrade ? oldRecord : null;
  const earlierChanges = earlier?.changes ?? [];
  const earlierRecords = earlier?.rollbackRecords ?? findUndoneRecord(context, live)?.openRollback?.records;
  const untested = context.plan.untested ?? (isSameRelease ? oldRecord.untested : undefined);
  const ownRevisions = helm !== undefined && attempt.helmRevision > helm.revision ? [attempt.helmRevision] : [];
  const revisions =
    helm !== undefined && attempt.hasHelmWrites
      ? { own: attempt.helmRevision, earlier: earlier?.revisions?.earlier ?? helm.revision }
      : earlier?.revisions;
  const addedChanges = changes.filter(
    (change) => !earlierChanges.some(({ ref }) => buildTaskKey('', ref) === buildTaskKey('', change.ref)),
  );
  const adoptedObjects = [...(earlier?.adoptedObjects ?? []), ...(context.plan.adoptedObjects ?? [])];
  // No changes are listed for Helm, which has its own history, or for a first release, which has nothing to roll back
  // to.
  const listedChanges = via === 'helm' || isFirst ? [] : [...earlierChanges, ...addedChanges];
  return {
    via,
    digest,
    ...describeStable(context, live),
    changes: listedChanges.slice(0, MAX_ANNOTATED_CHANGES).map(toReleaseRecordEntry),
    migrations: migrations
      .filter(({ ref, when }) => when === 'before' && ref.kind === 'Job')
      .map(({ ref }) => `Job ${ref.name}`),
    rollbackRecords: joinRecords(earlierRecords, attempt.rollbackRecords),
    ...(revisions && { revisions }),
    ...(helm && { helmAttempts: [...new Set([...(earlier?.helmAttempts ?? []), ...ownRevisions])] }),
    ...(keptConfig !== undefined && { keptConfig }),
    ...(context.plan.group !== undefined && { group: context.plan.group }),
    ...(untested !== undefined && { untested }),
    ...(staleReaders !== undefined && { staleReaders }),
    ...(previousBuilds !== undefined && { previousBuilds }),
    ...(adoptedObjects.length > 0 && { adoptedObjects: adoptedObjects.slice(0, MAX_ANNOTATED_CHANGES) }),
    ...(isFirst && { isFirst }),
  };
};

/**
 * A release without a canary has no saved state. So the patch that completes it also names its run, or a re-run after a
 * kill between two patches would undo a finished rollback. A rollout writes this annotation when it ends.
 */
const buildLastReleaseAnnotation = ({ plan, run }: TaskContext, live: KubeObject): Record<string, string> => {
  const { rollbackRunId, openRollback: _replaced, ...previous } = parseLastReleaseAnnotation(live);
  if (run.order === undefined && rollbackRunId === undefined && !isRollbackPlan(plan)) return {};
  const fields = isRollbackPlan(plan) ? buildLastRollbackFields(previous, run) : { releasedBy: pickRunAttempt(run) };
  return { [LAST_RELEASE_ANNOTATION]: JSON.stringify({ ...previous, ...fields }) };
};

/**
 * Lists the Deployments whose `last-release` annotation gets this run. A rollback uses only the one that it writes
 * last, because its re-run stops at any of them. That is the first one that it has not deleted.
 */
const listLastReleaseHolders = async (
  context: TaskContext,
  names: readonly string[],
): Promise<TaskInput<readonly string[]>> => {
  if (!isRollbackPlan(context.plan)) return ok(names);
  for (const name of names) {
    const live = await readLiveObject(context, { ...context.stable, name });
    if (!live.ok) return live;
    if (live.value !== null) return ok([name]);
  }
  return ok([]);
};

/** The moments at which a release writes its record. Each name is also the key of its task. */
type RecordStage = 'announce-rollback' | 'announce' | 'record' | 'complete';

const writeReleaseRecords = async (context: TaskContext, stage: RecordStage): Promise<TaskResult> => {
  const isComplete = stage === 'complete';
  const { plan, stable, rolloutId } = context;
  const index = await readLiveObject(context, buildRollbackRecordRef(stable, rolloutId));
  if (!index.ok) return index.problem;
  const liveStable = await readLiveObject(context, stable);
  if (!liveStable.ok) return liveStable.problem;
  const attempt = {
    rollbackRecords: index.value === null ? [] : [toRollbackRecordRef(index.value)],
    helmRevision: Number(getObjectAnnotation(liveStable.value, HELM_REVISION_ANNOTATION)) || 0,
    hasHelmWrites: index.value !== null && hasRecordedStep(index.value, 'upgrade'),
  };
  const buildRecord = (live: KubeObject): ReleaseRecord => {
    if (isComplete) return { ...buildReleaseRecord(context, live, attempt), isComplete };
    if (stage === 'announce-rollback') return buildAnnouncedRollbackRecord(context, live, attempt);
    return (isRollbackPlan(plan) ? buildOpenRollbackRecord : buildReleaseRecord)(context, live, attempt);
  };
  // The next release reads the first Deployment's record, so that one is written last.
  const names = plan.group ?? [stable.name];
  const endsRelease = isComplete && context.rolloutPlan === null;
  const holders = endsRelease ? await listLastReleaseHolders(context, names) : ok<readonly string[]>([]);
  if (!holders.ok) return holders.problem;
  for (const name of names.toReversed()) {
    const ref = { ...stable, name };
    const result = await writeWithRetry(context, ref, (live) => {
      // A job that repeats this task would take the completed record for that of an earlier release.
      const record = parseReleaseRecord(live);
      if (
        live === null ||
        (record?.isComplete && record.rollbackRecords?.some((other) => other.name === index.value?.metadata.name))
      )
        return null;
      // A record with a pod template holds only while stable has it. This one must survive the update that follows.
      const precedesUpdate = context.skipsCanary && (stage === 'announce' || stage === 'announce-rollback');
      const annotations = {
        [RELEASE_RECORD_ANNOTATION]: JSON.stringify({
          ...buildRecord(live),
          ...(precedesUpdate && { template: undefined }),
        }),
        ...(holders.value.includes(name) && buildLastReleaseAnnotation(context, live)),
      };
      return buildMergePatchRequest(ref, live, withAddedAnnotations(live, annotations));
    });
    if (result.kind !== 'done') return result;
  }
  return TASK_DONE;
};

export const buildWriteReleaseRecordTask = (context: TaskContext, stage: RecordStage): Task => ({
  key: stage,
  run: () => writeReleaseRecords(context, stage),
});
