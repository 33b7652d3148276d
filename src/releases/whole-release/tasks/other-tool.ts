// With `until: verdict`, leaves the new objects that may hold data in a state in which the team's own tool adopts them.

import { getObjectAnnotation, type KubeObject, LAST_APPLIED_ANNOTATION } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { getWorkloadPodSpec, isRollingWorkloadKind } from '../../../base/kube/workloads.ts';
import { asRecord, asRecordArray } from '../../../base/util/shape.ts';
import { ok } from '../../../base/util/units.ts';
import { HELM_RELEASE_NAME_ANNOTATION, WRITTEN_FIELDS_ANNOTATION, withHelmReleaseMetadata } from '../helm/ownership.ts';
import {
  buildMergePatchRequest,
  readCreatingRolloutId,
  withCreatedByAnnotation,
  withoutAnnotationKeys,
} from '../objects/apply.ts';
import { refersToObject } from '../objects/references.ts';
import { formatObjectName } from '../plan/compare.ts';
import { readLiveObjectsExcept } from './keep.ts';
import { findObjectByRef, loadReleaseObjects } from './release-files.ts';
import type { Task, TaskInput, TaskResult } from './result.ts';
import { buildTaskKey, type TaskContext, writeWithRetry } from './task.ts';

/** A workload of the rendered manifests that Helm has installed. */
interface HelmWorkload {
  readonly manifest: KubeObject;
  readonly release: string;
}

const readHelmWorkloads = async (context: TaskContext): Promise<TaskInput<readonly HelmWorkload[]>> => {
  if (context.plan.helm !== undefined) return ok([]);
  const objects = await loadReleaseObjects(context);
  if (!objects.ok) return objects;
  const manifests = objects.value.filter(isRollingWorkloadKind);
  const liveWorkloads = await readLiveObjectsExcept(context, manifests, []);
  if (!liveWorkloads.ok) return liveWorkloads;
  const workloads: HelmWorkload[] = [];
  for (const { ref, live } of liveWorkloads.value) {
    const release = getObjectAnnotation(live, HELM_RELEASE_NAME_ANNOTATION);
    if (release !== undefined)
      workloads.push({ release, manifest: findObjectByRef(manifests, ref, context.stable.namespace) ?? live });
  }
  return ok(workloads);
};

/** https://helm.sh/docs/chart_best_practices/labels/#standard-labels */
const readInstanceLabel = ({ metadata }: KubeObject): string | undefined =>
  metadata.labels?.['app.kubernetes.io/instance'];

const mountsClaim = (workload: KubeObject, { kind, metadata }: KubeObject): boolean =>
  kind === 'PersistentVolumeClaim' &&
  asRecordArray(getWorkloadPodSpec(workload)['volumes']).some(
    (volume) => asRecord(volume['persistentVolumeClaim'])['claimName'] === metadata.name,
  );

/**
 * Rendered manifests do not name their Helm release, and a Helmfile can have several. The object's label or the
 * workloads that use it narrow them down. If that guess is wrong, Helm refuses the object, as it would without one.
 */
const listPossibleReleases = (object: KubeObject, workloads: readonly HelmWorkload[]): readonly string[] => {
  if (workloads.length === 0) return [];
  const instance = readInstanceLabel(object);
  const labelled = workloads.filter(
    ({ manifest }) => instance === undefined || readInstanceLabel(manifest) === instance,
  );
  if (instance !== undefined && labelled.length === 0) return [instance];
  const users = labelled.filter(({ manifest }) => refersToObject(manifest, object) || mountsClaim(manifest, object));
  return [...new Set((users.length > 0 ? users : labelled).map(({ release }) => release))];
};

/** The other tool would never remove the action's annotations, so a later run would take the object for a leftover. */
const leaveObject = async (context: TaskContext, ref: ObjectRef): Promise<TaskResult> => {
  let releases: readonly string[] = [];
  const result = await writeWithRetry(context, ref, async (live) => {
    if (live === null || readCreatingRolloutId(live) !== context.rolloutId) return null;
    const workloads = await readHelmWorkloads(context);
    if (!workloads.ok) return workloads.problem;
    releases = listPossibleReleases(live, workloads.value);
    const [release] = releases;
    let next = withoutAnnotationKeys(withCreatedByAnnotation(live, null), [WRITTEN_FIELDS_ANNOTATION]);
    if (release !== undefined && releases.length === 1)
      next = withHelmReleaseMetadata(
        withoutAnnotationKeys(next, [LAST_APPLIED_ANNOTATION]),
        release,
        context.stable.namespace,
      );
    return buildMergePatchRequest(ref, live, next);
  });
  if (result.kind !== 'done' || releases.length < 2) return result;
  const note = `Helm will refuse ${formatObjectName(ref)}, because the manifests do not show which release it belongs to. Deploy it with \`--take-ownership\`, and give new objects the label app.kubernetes.io/instance`;
  return { kind: 'done', note };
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
