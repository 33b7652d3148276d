// With `until: verdict`, leaves the new objects that may hold data in a state in which the team's own tool adopts them.

import { getObjectAnnotation, type KubeObject, LAST_APPLIED_ANNOTATION } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { HELM_RELEASE_NAME_ANNOTATION, WRITTEN_FIELDS_ANNOTATION, withHelmReleaseMetadata } from '../helm/ownership.ts';
import {
  buildMergePatchRequest,
  readCreatingRolloutId,
  withCreatedByAnnotation,
  withoutAnnotationKeys,
} from '../objects/apply.ts';
import { formatObjectName } from '../plan/compare.ts';
import type { Task, TaskResult } from './result.ts';
import { buildTaskKey, readLiveObject, type TaskContext, writeWithRetry } from './task.ts';

/** https://helm.sh/docs/chart_best_practices/labels/#standard-labels */
const readInstanceLabel = (object: KubeObject | null): string | undefined =>
  object?.metadata.labels?.['app.kubernetes.io/instance'];

/**
 * Rendered manifests do not name their Helm release. It is stable's, unless the object's label names another release of
 * the same Helmfile. If that guess is wrong, Helm refuses the object, as it would without the guess.
 */
const withHelmReleaseOfStable = (object: KubeObject, stable: KubeObject | null): KubeObject => {
  const stableRelease = getObjectAnnotation(stable, HELM_RELEASE_NAME_ANNOTATION);
  const namespace = getObjectAnnotation(stable, 'meta.helm.sh/release-namespace');
  if (stableRelease === undefined || namespace === undefined) return object;
  const instance = readInstanceLabel(object);
  const release = instance === undefined || instance === readInstanceLabel(stable) ? stableRelease : instance;
  return withHelmReleaseMetadata(withoutAnnotationKeys(object, [LAST_APPLIED_ANNOTATION]), release, namespace);
};

/** The other tool would never remove the action's annotations, so a later run would take the object for a leftover. */
const leaveObject = async (context: TaskContext, ref: ObjectRef): Promise<TaskResult> => {
  const stable = await readLiveObject(context, context.stable);
  if (!stable.ok) return stable.problem;
  return writeWithRetry(context, ref, (live) => {
    if (live === null || readCreatingRolloutId(live) !== context.rolloutId) return null;
    const unmarked = withoutAnnotationKeys(withCreatedByAnnotation(live, null), [WRITTEN_FIELDS_ANNOTATION]);
    const next = context.plan.helm === undefined ? withHelmReleaseOfStable(unmarked, stable.value) : unmarked;
    return buildMergePatchRequest(ref, live, next);
  });
};

export const listLeaveToOtherToolTasks = (context: TaskContext): readonly Task[] => {
  // After a failure, the objects keep the annotations, so that the next canary gets their corrected versions.
  if (!context.hasPassed) return [];
  return context.plan.changes
    .filter(({ when }) => when === 'before')
    .map(({ ref }) => ({
      key: buildTaskKey('leave', ref),
      title: `prepare ${formatObjectName(ref)} for your deploy command`,
      run: () => leaveObject(context, ref),
    }));
};
