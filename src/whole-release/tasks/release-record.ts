// The task that writes the release record on stable. See objects/record.ts.

import type { ApplicationChange, ReleaseRecord } from '../../model/application.ts';
import { buildMergePatchRequest, withAddedAnnotations } from '../objects/apply.ts';
import { computePodTemplateDigest, RELEASE_RECORD_ANNOTATION, readReleaseRecord } from '../objects/record.ts';
import { buildTaskKey, type Task, type TaskContext, writeWithConflictRetry } from './task.ts';

/** An object that an earlier attempt left behind is recorded as created, because it is just as new to stable. */
const toRecordedChange = ({ ref, action, when }: ApplicationChange): ReleaseRecord['changes'][number] => ({
  ref,
  action: when === 'before' ? 'create' : action,
  when,
});

/** A repeated run of the same release has fewer changes, so the record keeps the changes of the first run. */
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
          via === 'helm' || isFirst ? [] : [...earlierChanges, ...addedChanges].slice(0, 500).map(toRecordedChange),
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
