// The task that writes the release record, an annotation on stable that lists the objects of the release. See
// objects/record.ts.

import type { KubeObject, ObjectRef } from '../../kube/objects/objects.ts';
import type { ApplicationChange, ReleaseRecord } from '../../model/application.ts';
import { buildMergePatchRequest, withAddedAnnotations } from '../objects/apply.ts';
import { computePodTemplateDigest, RELEASE_RECORD_ANNOTATION, readReleaseRecord } from '../objects/record.ts';
import type { TaskResult } from './task.ts';
import { buildTaskKey, TASK_DONE, type Task, type TaskContext, writeWithConflictRetry } from './task.ts';

/**
 * Converts a change to its entry in the annotation on stable that lists the release's changes. An object that a
 * rolled-back release left behind is recorded as created, not as updated, because the previous version never had it.
 */
const toReleaseRecordEntry = ({ ref, action, when }: ApplicationChange): ReleaseRecord['changes'][number] => ({
  ref,
  action: when === 'before' ? 'create' : action,
  when,
});

/**
 * Writes the annotation on stable that lists the release's changes. If the same release is run again, the first run's
 * changes stay listed, because the second run finds them already applied and no longer plans them.
 */
const buildReleaseRecord = (context: TaskContext, live: KubeObject): ReleaseRecord => {
  const { via, digest, isFirst, changes, migrations, keptConfig, keyOwner, staleReaders, previousBuilds } =
    context.plan;
  const oldRecord = readReleaseRecord(live);
  if (context.plan.runsOnlyJobs && oldRecord !== null) {
    const { isComplete: _wasComplete, ...keptRecord } = oldRecord;
    return { ...keptRecord, jobsDigest: digest };
  }
  const earlierChanges = oldRecord?.digest === digest ? oldRecord.changes : [];
  const untested = context.plan.untested ?? (oldRecord?.digest === digest ? oldRecord.untested : undefined);
  const addedChanges = changes.filter(
    (change) => !earlierChanges.some(({ ref }) => buildTaskKey('', ref) === buildTaskKey('', change.ref)),
  );
  return {
    ...{ via, digest, template: computePodTemplateDigest(live) },
    // No changes are recorded for Helm, which has its own history, or for a first release, which has nothing to
    // roll back to.
    changes:
      via === 'helm' || isFirst ? [] : [...earlierChanges, ...addedChanges].slice(0, 500).map(toReleaseRecordEntry),
    migrations: migrations
      .filter(({ ref, when }) => when === 'before' && ref.kind === 'Job')
      .map(({ ref }) => `Job ${ref.name}`),
    ...(keptConfig !== undefined && { keptConfig }),
    ...(context.plan.group !== undefined && { group: context.plan.group }),
    ...(keyOwner !== undefined && { keyOwner }),
    ...(untested !== undefined && { untested }),
    ...(staleReaders !== undefined && { staleReaders }),
    ...(previousBuilds !== undefined && { previousBuilds }),
    ...(isFirst && { isFirst }),
  };
};

const writeReleaseRecord = (context: TaskContext, deployment: ObjectRef, isComplete: boolean): Promise<TaskResult> =>
  writeWithConflictRetry(context, deployment, (live) => {
    if (live === null) return null;
    const record: ReleaseRecord = { ...buildReleaseRecord(context, live), ...(isComplete && { isComplete }) };
    return buildMergePatchRequest(
      deployment,
      live,
      withAddedAnnotations(live, { [RELEASE_RECORD_ANNOTATION]: JSON.stringify(record) }),
    );
  });

export const buildWriteReleaseRecordTask = (context: TaskContext, isComplete: boolean): Task => ({
  key: isComplete ? 'complete' : 'record',
  run: async () => {
    // The next release reads the first Deployment's record, so that one is written last.
    for (const name of context.plan.group?.toReversed() ?? [context.stable.name]) {
      const result = await writeReleaseRecord(context, { ...context.stable, name }, isComplete);
      if (result.kind !== 'done') return result;
    }
    return TASK_DONE;
  },
});
