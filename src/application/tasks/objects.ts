// Tasks that write or await one object of the release.
import { podTrouble } from '../../kube/objects/job-outcome.ts';
import { MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import {
  CONFIG_MAP,
  type KubeObject,
  listRef,
  type ObjectRef,
  objectRef,
  POD,
  type Request,
  SECRET,
} from '../../kube/objects/objects.ts';
import { cannotStart } from '../../kube/objects/pod-start.ts';
import type { Change, ConfigCopy, ReleaseRecord } from '../../rollout/model/application.ts';
import type { ReasonCode } from '../../rollout/model/reason.ts';
import { formatDuration } from '../../util/format.ts';
import { canonical, type Fields, fieldsOf } from '../../util/shape.ts';
import {
  annotated,
  annotationOf,
  applied,
  CREATED_BY,
  createRequest,
  LAST_APPLIED,
  lastAppliedOf,
  patchRequest,
  withLastApplied,
} from '../objects/apply.ts';
import { threeWayMerge, writable } from '../objects/merge.ts';
import { isReleasedBy, readPrevious, withPrevious } from '../objects/previous.ts';
import { CONFIG_VERSION, RECORD, recordOf, templateDigest } from '../objects/record.ts';
import { imagesOf, podSelectorOf, readinessOf, withImages, withPodAnnotation } from '../objects/workloads.ts';
import { objectText, placed } from '../plan/compare.ts';
import { isPrunable } from '../plan/prune.ts';
import { deleteObject } from './delete.ts';
import { describeMissingFiles, findHelm, findObject, findSource, withReleaseObjects } from './release-files.ts';
import { withRollbackKey } from './rollback-key.ts';
import {
  DONE,
  deadline,
  failed,
  keyOf,
  problemResult,
  type Task,
  type TaskResult,
  update,
  type Work,
  withObject,
} from './task.ts';

/** The object as the release wants it: from the files, or for a rollback from its own record. null: it stays as it is. */
const withDesired = (
  work: Work,
  ref: ObjectRef,
  use: (desiredOf: (live: KubeObject | null) => KubeObject | null) => Promise<TaskResult>,
): Promise<TaskResult> => {
  const { undoes } = work.plan;
  if (undoes !== undefined)
    return withRollbackKey(work, (key) => use((live) => live && readPrevious(live, { digest: undoes, key })));
  return withReleaseObjects(work, (objects) => {
    const object = findObject(objects, ref, work.stable.namespace);
    return object === undefined
      ? failed('release-incomplete', describeMissingFiles(work))
      : use(() => placed(object, ref));
  });
};

/** The saved state is not trusted: only an object that the action made for this rollout is deleted. */
export const deleteCopy = (work: Work, ref: ObjectRef): Task => {
  const isWanted = (live: KubeObject): boolean =>
    annotationOf(live, CREATED_BY) === work.rolloutId && live.metadata.labels?.[MANAGED_BY] === MANAGER;
  return {
    key: keyOf('remove', ref),
    title: `delete ${objectText(ref)}`,
    run: () => deleteObject(work, { ref, isWanted, verb: 'Deleted', isOwnCopy: true }),
  };
};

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
    const last = work.plan.via === 'helm' ? findObject(installed, original, ref.namespace) : lastAppliedOf(live);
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
    const helm = revision === 0 ? null : findHelm(work);
    const installed = helm === null ? null : await work.application.revision(helm, revision);
    return withDesired(work, original, (desiredOf) =>
      withObject(work, original, (live) => {
        const desired = desiredOf(live) ?? live;
        const plan = (existing: KubeObject | null): Request | null =>
          existing !== null || desired === null
            ? null
            : createRequest(ref, build(desired, live, installed?.ok ? installed.value.objects : []));
        return update(work, ref, plan, `Created ${kind} ${copy} with the new content of ${name}`);
      }),
    );
  };
  return { key: keyOf('create', ref), run };
};

/** An object that was never applied is recorded as it is. Stable's template is new by now, and its ReplicaSet has the old one. */
const buildApplyRequest = (
  { plan, stable }: Work,
  ref: ObjectRef,
  desired: KubeObject,
  live: KubeObject | null,
  key: Uint8Array | null,
): Request | null => {
  if (live === null) return createRequest(ref, withLastApplied(desired));
  const next = applied(desired, live);
  if (patchRequest(ref, live, next) === null) return null;
  const isStable = ref.kind === stable.kind && ref.name === stable.name;
  const previous = lastAppliedOf(live) ?? (isStable ? null : writable(live));
  return patchRequest(ref, live, withPrevious(next, live, previous, { digest: plan.digest, key }));
};

export const promoteCopy = (work: Work, { kind, name, copy }: ConfigCopy): Task => {
  const ref = configRef(work, kind, name);
  const run = (): Promise<TaskResult> =>
    withObject(work, configRef(work, kind, copy), (found) => {
      const desired = annotationOf(found, CREATED_BY) === work.rolloutId ? lastAppliedOf(found) : null;
      if (desired === null)
        return failed('promote-failed', `${kind} ${copy}, which has the analysed config, was deleted`);
      return withRollbackKey(work, (key) =>
        update(
          work,
          ref,
          (live) => buildApplyRequest(work, ref, placed(desired, ref), live, key),
          `Applied ${objectText(ref)}`,
        ),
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
      withRollbackKey(work, (key) =>
        update(work, ref, (live) => {
          const previous = live && readPrevious(live, { digest: work.plan.digest, key });
          if (live === null || previous === null) return wasPromoted ? { kind: 'done', note } : null;
          return patchRequest(ref, live, applied(previous, live));
        }),
      ),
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

/** Only a job with the files and `prune` deletes: the saved state alone is not trusted with it. */
const prune = async (work: Work, ref: ObjectRef): Promise<TaskResult> => {
  const { cluster, spec } = work.application;
  const selector = spec?.prune ?? null;
  if (selector === null || (await findSource(work)) === null)
    return failed('release-incomplete', describeMissingFiles(work));
  // The object may have changed hands since the plan. The API server evaluates the selector, so the labels must agree.
  const selected = await cluster.list(
    { ...listRef(ref, ref.namespace, selector), fieldSelector: `metadata.name=${ref.name}` },
    deadline(),
  );
  if (selected.kind !== 'ok') return problemResult(work, ref, selected);
  const match = selected.value.find(({ metadata }) => metadata.name === ref.name);
  const isWanted = (live: KubeObject): boolean =>
    live.metadata.uid === match?.metadata.uid &&
    canonical(live.metadata.labels) === canonical(match?.metadata.labels) &&
    isPrunable(live);
  return deleteObject(work, { ref, isWanted, verb: 'Pruned' });
};

const PAST = { create: 'Created', update: 'Applied', restart: 'Restarted' } as const;

const applyChange = (work: Work, { ref, action, images }: Change): Promise<TaskResult> => {
  if (action === 'delete') return prune(work, ref);
  const { plan, stable, rolloutId } = work;
  const gone = failed('release-incomplete', `${objectText(ref)} no longer exists`);
  const write = (build: (live: KubeObject | null) => Request | TaskResult | null): Promise<TaskResult> =>
    update(work, ref, build, `${PAST[action]} ${objectText(ref)}`);
  if (action === 'restart')
    return write((live) =>
      live === null ? gone : patchRequest(ref, live, withPodAnnotation(live, CONFIG_VERSION, rolloutId)),
    );
  if (images !== undefined)
    return write((live) => {
      if (live === null) return gone;
      const next = withImages(live, images);
      if (patchRequest(ref, live, next) === null) return null;
      return patchRequest(ref, live, withPrevious(next, live, imagesOnly(live), { digest: plan.digest, key: null }));
    });
  return withDesired(work, ref, (desiredOf) =>
    withRollbackKey(work, (key) =>
      write((live) => {
        const isUndone = live !== null && plan.undoes !== undefined && isReleasedBy(live, plan.digest);
        const desired = isUndone ? null : desiredOf(live);
        if (desired === null) return null;
        const isNewStable = live === null && ref.kind === stable.kind && ref.name === stable.name;
        return isNewStable
          ? createRequest(ref, annotated(withLastApplied(desired), { [RECORD]: firstRecord(work) }))
          : buildApplyRequest(work, ref, desired, live, key);
      }),
    ),
  );
};

export const applyTask = (work: Work, change: Change): Task => ({
  key: keyOf(change.action, change.ref),
  title: `${change.action} ${change.ref.kind} ${change.ref.name}`,
  run: () => applyChange(work, change),
});

export const awaitReady = (work: Work, ref: ObjectRef, code: ReasonCode): Task => ({
  key: keyOf('await', ref),
  run: (elapsedMs) =>
    withObject(work, ref, async (live) => {
      const name = objectText(ref);
      if (live === null) return failed(code, `${name} no longer exists`);
      const readiness = readinessOf(live);
      if (readiness.kind === 'ready') {
        work.log(`${name} is ready`);
        return DONE;
      }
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
      const why = `${readiness.why}${trouble === null ? '' : `; ${work.application.secrets.hideValues(trouble)}`}`;
      if (readiness.kind === 'failed' || hopeless !== null)
        return failed(code, `${name} did not become ready (${why})`);
      if (elapsedMs >= limitMs) return failed(code, `${name} was not ready within ${formatDuration(limitMs)} (${why})`);
      return { kind: 'waiting', why: `${name} (${why})` };
    }),
});

const SETTLE_MS = 60_000;

/** An object that an earlier attempt left is as new to stable as one that this release created. */
const toRecordedChange = ({ ref, action, when }: Change): ReleaseRecord['changes'][number] => ({
  ref,
  action: when === 'before' ? 'create' : action,
  when,
});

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
        changes: via === 'helm' || isFirst ? [] : [...earlier, ...added].slice(0, 500).map(toRecordedChange),
        migrations: migrations
          .filter(({ ref, when }) => when === 'before' && ref.kind === 'Job')
          .map(({ ref }) => `Job ${ref.name}`),
        ...(isFirst && { isFirst }),
        ...(isComplete && { isComplete }),
      };
      return patchRequest(work.stable, live, annotated(live, { [RECORD]: JSON.stringify(record) }));
    }),
});
