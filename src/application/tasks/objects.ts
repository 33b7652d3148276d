// Tasks that write or await one object of the release.
import { OUR_MANAGER } from '../../kube/objects/field-managers.ts';
import { podTrouble } from '../../kube/objects/job-outcome.ts';
import { jsonPatch, testOf } from '../../kube/objects/json-patch.ts';
import { MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import {
  CONFIG_MAP,
  type KubeObject,
  listRef,
  type ObjectRef,
  objectRef,
  POD,
  SECRET,
} from '../../kube/objects/objects.ts';
import { cannotStart } from '../../kube/objects/pod-start.ts';
import type { Change, ConfigCopy, ReleaseRecord } from '../../rollout/model/application.ts';
import type { ReasonCode } from '../../rollout/model/reason.ts';
import { formatDuration } from '../../util/format.ts';
import { type Fields, fieldsOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import {
  annotated,
  annotationOf,
  applied,
  CREATED_BY,
  createRequest,
  deleteRequest,
  isReleasedBy,
  LAST_APPLIED,
  lastAppliedOf,
  patchRequest,
  previousOf,
  withLastApplied,
  withPrevious,
} from '../objects/apply.ts';
import { threeWayMerge, writable } from '../objects/merge.ts';
import { CONFIG_VERSION, RECORD, recordOf, templateDigest } from '../objects/record.ts';
import { imagesOf, podSelectorOf, readinessOf, withImages, withPodAnnotation } from '../objects/workloads.ts';
import { objectText, placed } from '../plan/compare.ts';
import {
  DONE,
  deadline,
  failed,
  keyOf,
  noFiles,
  sourceOf,
  type Task,
  type TaskResult,
  update,
  type Work,
  withObject,
} from './task.ts';

const findIn = (objects: readonly KubeObject[], ref: ObjectRef, namespace: string): KubeObject | undefined =>
  objects.findLast(
    ({ apiVersion, kind, metadata }) =>
      apiVersion === ref.apiVersion &&
      kind === ref.kind &&
      (metadata.name ? metadata.name === ref.name : ref.name.startsWith(String(fieldsOf(metadata)['generateName']))) &&
      (ref.namespace === '' || (metadata.namespace || namespace) === ref.namespace),
  );

/** From the files, or from the revision that Helm rolls back to. Empty if this job has neither. */
export const objectsOf = async (work: Work): Promise<readonly KubeObject[]> => {
  const revision = work.plan.helm?.rollbackTo;
  const objects =
    revision === undefined
      ? (await sourceOf(work))?.objects
      : await work.application.revision(work.stable.namespace, revision);
  return objects ?? [];
};

/** The object as the release wants it: from the files, or for a rollback from its own record. null: it stays as it is. */
const withDesired = async (
  work: Work,
  ref: ObjectRef,
  use: (desiredOf: (live: KubeObject | null) => KubeObject | null) => Promise<TaskResult>,
): Promise<TaskResult> => {
  const { undoes } = work.plan;
  if (undoes !== undefined) return use((live) => live && previousOf(live, undoes));
  const object = findIn(await objectsOf(work), ref, work.stable.namespace);
  return object === undefined ? failed('release-incomplete', noFiles(work)) : use(() => placed(object, ref));
};

/** Helm adopts an object that names its release: https://github.com/helm/helm/pull/7649 */
export const asCreated = ({ plan: { helm, via }, stable }: Work, object: KubeObject): KubeObject => {
  if (helm === undefined) return via === 'apply' ? withLastApplied(object) : object;
  const owned = annotated(object, {
    'meta.helm.sh/release-name': helm.release,
    'meta.helm.sh/release-namespace': stable.namespace,
  });
  return { ...owned, metadata: { ...owned.metadata, labels: { ...owned.metadata.labels, [MANAGED_BY]: 'Helm' } } };
};

const logged =
  (work: Work, text: string) =>
  (result: TaskResult): TaskResult => {
    if (result.kind === 'done') work.log(text);
    return result;
  };

export const createEarly = (work: Work, { ref }: Change): Task => ({
  key: keyOf('create', ref),
  run: () =>
    withDesired(work, ref, (desiredOf) =>
      update(work, ref, (live) => {
        const desired = live === null ? desiredOf(null) : null;
        return desired && createRequest(ref, annotated(asCreated(work, desired), { [CREATED_BY]: work.rolloutId }));
      }),
    ).then(logged(work, `Created ${objectText(ref)}`)),
});

/** The saved state is not trusted: only an object with this rollout's id is deleted. */
export const deleteCreated = (work: Work, ref: ObjectRef): Task => ({
  key: keyOf('remove', ref),
  title: `delete ${objectText(ref)}`,
  run: () =>
    update(work, ref, (live) =>
      live !== null && annotationOf(live, CREATED_BY) === work.rolloutId ? deleteRequest(ref, live) : null,
    ),
});

export const configRef = ({ stable }: Work, kind: ConfigCopy['kind'], name: string): ObjectRef =>
  objectRef(kind === 'Secret' ? SECRET : CONFIG_MAP, stable.namespace, name);

const contentOf = ({ data, binaryData, stringData, type }: KubeObject): Fields => ({
  data,
  binaryData,
  stringData,
  type,
});

/** With `apply`, the copy also keeps the manifest of the original, so that a job without the files can promote it. */
export const createCopy = (work: Work, { kind, name, copy }: ConfigCopy): Task => {
  const [original, ref] = [configRef(work, kind, name), configRef(work, kind, copy)];
  const build = (desired: KubeObject, live: KubeObject | null, installed: readonly KubeObject[]): KubeObject => {
    const last = work.plan.via === 'helm' ? findIn(installed, original, ref.namespace) : lastAppliedOf(live);
    const manifest =
      work.plan.via === 'helm' ? {} : { [LAST_APPLIED]: annotationOf(withLastApplied(desired), LAST_APPLIED) ?? '' };
    const metadata = {
      name: copy,
      namespace: ref.namespace,
      labels: { [MANAGED_BY]: MANAGER },
      annotations: { ...manifest, [CREATED_BY]: work.rolloutId },
    };
    return {
      apiVersion: 'v1',
      kind,
      metadata,
      ...contentOf(live === null ? desired : threeWayMerge(last ?? {}, desired, live)),
    };
  };
  const run = async (): Promise<TaskResult> => {
    const revision = work.plan.helm?.revision ?? 0;
    const installed = revision === 0 ? [] : ((await work.application.revision(ref.namespace, revision)) ?? []);
    return withDesired(work, original, (desiredOf) =>
      withObject(work, original, (live) => {
        const desired = desiredOf(live) ?? live;
        return update(work, ref, (existing) =>
          existing !== null || desired === null ? null : createRequest(ref, build(desired, live, installed)),
        );
      }),
    );
  };
  return {
    key: keyOf('create', ref),
    run: () => run().then(logged(work, `Created ${kind} ${copy} with the new content of ${name}`)),
  };
};

/** An object that was never applied is recorded as it is. Stable's template is new by now, and its ReplicaSet has the old one. */
const applyRequest = ({ plan, stable }: Work, ref: ObjectRef, desired: KubeObject, live: KubeObject | null) => {
  if (live === null) return createRequest(ref, withLastApplied(desired));
  const next = applied(desired, live);
  if (patchRequest(ref, live, next) === null) return null;
  const isStable = ref.kind === stable.kind && ref.name === stable.name;
  const previous = lastAppliedOf(live) ?? (isStable ? null : writable(live));
  return patchRequest(ref, live, withPrevious(next, live, previous, plan.digest));
};

export const promoteCopy = (work: Work, { kind, name, copy }: ConfigCopy): Task => {
  const ref = configRef(work, kind, name);
  const run = (): Promise<TaskResult> =>
    withObject(work, configRef(work, kind, copy), (found) => {
      const desired = annotationOf(found, CREATED_BY) === work.rolloutId ? lastAppliedOf(found) : null;
      if (desired === null)
        return failed('promote-failed', `${kind} ${copy}, which has the analysed config, was deleted`);
      return update(work, ref, (live) => applyRequest(work, ref, placed(desired, ref), live)).then(
        logged(work, `Applied ${objectText(ref)}`),
      );
    });
  return {
    key: keyOf('promote', ref),
    run: () => run().then((result) => (result.kind === 'failed' ? { ...result, undoes: true } : result)),
  };
};

export const revertConfig = (work: Work, { kind, name }: ConfigCopy, wasPromoted: boolean): Task => {
  const ref = configRef(work, kind, name);
  const note = `${objectText(ref)} keeps its new content. To restore it, apply the earlier manifest`;
  return {
    key: keyOf('revert', ref),
    run: () =>
      update(work, ref, (live) => {
        const previous = live && previousOf(live, work.plan.digest);
        if (live === null || previous === null) return wasPromoted ? { kind: 'done', note } : null;
        return patchRequest(ref, live, applied(previous, live));
      }),
  };
};

const firstRecord = ({ plan: { via, digest } }: Work): string =>
  JSON.stringify({ via, digest, isFirst: true, changes: [], migrations: [] } satisfies ReleaseRecord);

/** Only the images of `live`, in the shape of its kind. */
const imagesOnly = (live: KubeObject): Fields => {
  const containers = imagesOf(live).map(({ container, image }) => ({ name: container, image }));
  const template = { spec: { containers } };
  return { spec: live.kind === 'CronJob' ? { jobTemplate: { spec: { template } } } : { template } };
};

const applyChange = (work: Work, { ref, action, images }: Change): Promise<TaskResult> => {
  const { plan, stable, rolloutId } = work;
  const gone = failed('release-incomplete', `${objectText(ref)} no longer exists`);
  if (action === 'restart')
    return update(work, ref, (live) =>
      live === null ? gone : patchRequest(ref, live, withPodAnnotation(live, CONFIG_VERSION, rolloutId)),
    );
  if (action === 'delete')
    // Only a job with the files and `prune` deletes: the saved state alone is not trusted with it.
    return sourceOf(work).then((source) =>
      source === null || work.application.spec?.prune == null
        ? failed('release-incomplete', noFiles(work))
        : update(work, ref, (live) =>
            live === null || lastAppliedOf(live) === null ? null : deleteRequest(ref, live),
          ),
    );
  if (images !== undefined)
    return update(work, ref, (live) => {
      if (live === null) return gone;
      const next = withImages(live, images);
      return (
        patchRequest(ref, live, next) &&
        patchRequest(ref, live, withPrevious(next, live, imagesOnly(live), plan.digest))
      );
    });
  return withDesired(work, ref, (desiredOf) =>
    update(work, ref, (live) => {
      const desired =
        live !== null && plan.undoes !== undefined && isReleasedBy(live, plan.digest) ? null : desiredOf(live);
      if (desired === null) return null;
      const isNewStable = live === null && ref.kind === stable.kind && ref.name === stable.name;
      return isNewStable
        ? createRequest(ref, annotated(withLastApplied(desired), { [RECORD]: firstRecord(work) }))
        : applyRequest(work, ref, desired, live);
    }),
  );
};

const PAST = { create: 'Created', update: 'Applied', restart: 'Restarted', delete: 'Pruned' } as const;

export const applyTask = (work: Work, change: Change): Task => ({
  key: keyOf(change.action, change.ref),
  title: `${change.action} ${change.ref.kind} ${change.ref.name}`,
  run: () => applyChange(work, change).then(logged(work, `${PAST[change.action]} ${objectText(change.ref)}`)),
});

export const awaitReady = (work: Work, ref: ObjectRef, code: ReasonCode): Task => ({
  key: keyOf('await', ref),
  run: (elapsedMs) =>
    withObject(work, ref, async (live) => {
      const name = objectText(ref);
      if (live === null) return failed(code, `${name} no longer exists`);
      const readiness = readinessOf(live);
      if (readiness.kind === 'ready') return logged(work, `${name} is ready`)(DONE);
      // A rolling update replaces its pods one after the other.
      const limitMs =
        work.readyMs *
        Math.max(
          1,
          Number(fieldsOf(live['spec'])['replicas'] ?? fieldsOf(live['status'])['desiredNumberScheduled']) || 1,
        );
      const listed = await work.application.cluster.list(listRef(POD, ref.namespace, podSelectorOf(live)), deadline());
      const images = JSON.stringify(imagesOf(live));
      const isCurrent = (pod: KubeObject): boolean =>
        imagesOf({ ...pod, spec: { template: pod } }).every(({ image }) => images.includes(image));
      const pods = (listed.kind === 'ok' ? listed.value : []).filter(
        (pod) => pod.metadata.deletionTimestamp === undefined,
      );
      // Pods of the old version may be failing too, and a dependency may only just have been created.
      const hopeless = elapsedMs < SETTLE_MS ? null : cannotStart(pods.filter(isCurrent));
      const trouble = hopeless ?? podTrouble(pods);
      const why = `${readiness.why}${trouble === null ? '' : `; ${work.application.hide(trouble)}`}`;
      if (readiness.kind === 'failed' || hopeless !== null)
        return failed(code, `${name} did not become ready (${why})`);
      if (elapsedMs >= limitMs) return failed(code, `${name} was not ready within ${formatDuration(limitMs)} (${why})`);
      return { kind: 'waiting', why: `${name} (${why})` };
    }),
});

const SETTLE_MS = 60_000;

/** A repeated run of the same release has fewer changes, and keeps those of the first. */
export const writeRecord = (work: Work, isComplete: boolean): Task => ({
  key: isComplete ? 'complete' : 'record',
  run: () =>
    update(work, work.stable, (live) => {
      if (live === null) return null;
      const { via, digest, isFirst, changes, migrations } = work.plan;
      const old = recordOf(live);
      const earlier = old?.digest === digest ? old.changes : [];
      const added = changes.filter((one) => !earlier.some(({ ref }) => keyOf('', ref) === keyOf('', one.ref)));
      const record: ReleaseRecord = {
        ...{ via, digest, template: templateDigest(live) },
        // Helm has its own history, and a first release has nothing before it.
        changes:
          via === 'helm' || isFirst
            ? []
            : [...earlier, ...added].slice(0, 500).map(({ ref, action, when }) => ({ ref, action, when })),
        migrations: migrations
          .filter(({ ref, when }) => when === 'before' && ref.kind === 'Job')
          .map(({ ref }) => `Job ${ref.name}`),
        ...(isFirst && { isFirst }),
        ...(isComplete && { isComplete }),
      };
      return patchRequest(work.stable, live, annotated(live, { [RECORD]: JSON.stringify(record) }));
    }),
});

/**
 * Helm 4 applies on the server, and fails on a field that another manager set last, even if its value was restored.
 * https://kubernetes.io/docs/reference/using-api/server-side-apply/#clearing-managedfields
 */
export const disown = (work: Work, ref: ObjectRef, step: string): Task => ({
  key: keyOf(`disown-${step}`, ref),
  title: `remove the field manager ${OUR_MANAGER} from ${objectText(ref)}`,
  run: () =>
    update(work, ref, (live) => {
      const all = live?.metadata.managedFields ?? [];
      const others = all.filter(({ manager }) => manager !== OUR_MANAGER);
      if (live === null || others.length === all.length) return null;
      const value = (others.length === 0 ? [{}] : others) as Json;
      return jsonPatch(ref, [
        testOf('/metadata/resourceVersion', live.metadata.resourceVersion ?? ''),
        { op: 'add', path: '/metadata/managedFields', value },
      ]);
    }),
});
