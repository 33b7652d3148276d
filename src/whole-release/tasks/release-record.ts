// The task that writes the release record, an annotation on stable that lists the objects of the release. See
// objects/record.ts.

import type { ApplicationChange, ReleaseRecord } from '../../model/application.ts';
import { buildMergePatchRequest, withAddedAnnotations } from '../objects/apply.ts';
import { computePodTemplateDigest, RELEASE_RECORD_ANNOTATION, readReleaseRecord } from '../objects/record.ts';
import { buildTaskKey, type Task, type TaskContext, writeWithConflictRetry } from './task.ts';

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
export const buildWriteReleaseRecordTask = (context: TaskContext, isComplete: boolean): Task => ({
  key: isComplete ? 'complete' : 'record',
  run: () =>
    writeWithConflictRetry(context, context.stable, (live) => {
      if (live === null) return null;
      const { via, digest, isFirst, changes, migrations } = context.plan;
      const oldRecord = readReleaseRecord(live);
      const earlierChanges = oldRecord?.digest === digest ? oldRecord.changes : [];
      const addedChanges = changes.filter(
        (change) => !earlierChanges.some(({ ref }) => buildTaskKey('', ref) === buildTaskKey('', change.ref)),
      );
      const record: ReleaseRecord = {
        ...{ via, digest, template: computePodTemplateDigest(live) },
        // No changes are recorded for Helm, which has its own history, or for a first release, which has nothing to
        // roll back to.
        changes:
          via === 'helm' || isFirst ? [] : [...earlierChanges, ...addedChanges].slice(0, 500).map(toReleaseRecordEntry),
        migrations: migrations
          .filter(({ ref, when }) => when === 'before' && ref.kind === 'Job')
          .map(({ ref }) => `Job ${ref.name}`),
        ...(isFirst && { isFirst }),
        ...(isComplete && { isComplete }),
      };
      return buildMergePatchRequest(
        context.stable,
        live,
        withAddedAnnotations(live, { [RELEASE_RECORD_ANNOTATION]: JSON.stringify(record) }),
      );
    }),
});
