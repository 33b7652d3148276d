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

interface ReleasedWorkload {
  readonly manifest: KubeObject;
  /** The Helm release that has installed the workload. Unset for a new one, and if Helm does not deploy it. */
  readonly release: string | undefined;
  readonly releaseNamespace: string | undefined;
}

const readReleasedWorkloads = async (context: TaskContext): Promise<TaskInput<readonly ReleasedWorkload[]>> => {
  const { plan, stable } = context;
  if (plan.helm !== undefined) return ok([]);
  const objects = await loadReleaseObjects(context);
  // A sweep has no files, so it goes by the live workloads that the release changes.
  const manifests = objects.ok ? objects.value : [];
  const changed = plan.changes.map(({ ref: { apiVersion, kind, name, namespace } }) => ({
    apiVersion,
    kind,
    metadata: { name, namespace },
  }));
  const workloads = await readLiveObjectsExcept(
    context,
    (objects.ok ? manifests : changed).filter(isRollingWorkloadKind),
    [],
  );
  if (!workloads.ok) return workloads;
  return ok(
    workloads.value.map(({ ref, live }) => ({
      manifest: findObjectByRef(manifests, ref, stable.namespace) ?? live,
      release: getObjectAnnotation(live, HELM_RELEASE_NAME_ANNOTATION),
      releaseNamespace: getObjectAnnotation(live, 'meta.helm.sh/release-namespace'),
    })),
  );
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
const listPossibleReleases = (object: KubeObject, allWorkloads: readonly ReleasedWorkload[]): readonly string[] => {
  const workloads = allWorkloads.filter(({ release }) => release !== undefined);
  if (workloads.length === 0) return [];
  const instance = readInstanceLabel(object);
  const labelled = workloads.filter(
    ({ manifest }) => instance === undefined || readInstanceLabel(manifest) === instance,
  );
  if (instance !== undefined && labelled.length === 0) return [instance];
  const users = labelled.filter(({ manifest }) => refersToObject(manifest, object) || mountsClaim(manifest, object));
  return [...new Set((users.length > 0 ? users : labelled).flatMap(({ release }) => release ?? []))];
};

/** The other tool would never remove the action's annotations, so a later run would take the object for a leftover. */
const leaveObject = async (context: TaskContext, ref: ObjectRef): Promise<TaskResult> => {
  let releases: readonly string[] = [];
  const result = await writeWithRetry(context, ref, async (live) => {
    if (live === null || readCreatingRolloutId(live) !== context.rolloutId) return null;
    const workloads = await readReleasedWorkloads(context);
    if (!workloads.ok) return workloads.problem;
    releases = listPossibleReleases(live, workloads.value);
    const [release] = releases;
    const { releaseNamespace = context.stable.namespace } =
      workloads.value.find((workload) => workload.release === release) ?? {};
    let next = withoutAnnotationKeys(withCreatedByAnnotation(live, null), [WRITTEN_FIELDS_ANNOTATION]);
    if (release !== undefined && releases.length === 1)
      next = withHelmReleaseMetadata(withoutAnnotationKeys(next, [LAST_APPLIED_ANNOTATION]), release, releaseNamespace);
    return buildMergePatchRequest(ref, live, next);
  });
  if (result.kind !== 'done' || releases.length < 2) return result;
  const note = `Helm will refuse ${formatObjectName(ref)}, because the manifests do not show which release it belongs to. Deploy it with \`--take-ownership\`, and label new objects with \`app.kubernetes.io/instance: RELEASE\``;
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
