// Tasks that write one object of the release, or wait for it to become ready.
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

/**
 * Gives `use` a function that returns the desired object, from the release's files or, for a rollback, from the
 * object's saved previous version. That function returns null if the object should stay unchanged.
 */
const runWithDesiredObject = (
  context: Work,
  ref: ObjectRef,
  use: (desiredOf: (live: KubeObject | null) => KubeObject | null) => Promise<TaskResult>,
): Promise<TaskResult> => {
  const { undoes } = context.plan;
  if (undoes !== undefined)
    return withRollbackKey(context, (key) => use((live) => live && readPrevious(live, { digest: undoes, key })));
  return withReleaseObjects(context, (objects) => {
    const object = findObject(objects, ref, context.stable.namespace);
    return object === undefined
      ? failed('release-incomplete', describeMissingFiles(context))
      : use(() => placed(object, ref));
  });
};

/**
 * Deletes a copy only if its metadata shows that the action created it for this rollout, because the saved state is not
 * trusted.
 */
export const deleteCopy = (context: Work, ref: ObjectRef): Task => {
  const isCopyOfThisRollout = (live: KubeObject): boolean =>
    annotationOf(live, CREATED_BY) === context.rolloutId && live.metadata.labels?.[MANAGED_BY] === MANAGER;
  return {
    key: keyOf('remove', ref),
    title: `delete ${objectText(ref)}`,
    run: () => deleteObject(context, { ref, isWanted: isCopyOfThisRollout, verb: 'Deleted', isOwnCopy: true }),
  };
};

export const configRef = ({ stable }: Work, kind: ConfigCopy['kind'], name: string): ObjectRef =>
  objectRef(kind === 'Secret' ? SECRET : CONFIG_MAP, stable.namespace, name);

const pickConfigContent = ({ data, binaryData, stringData, type }: KubeObject): Fields => ({
  data,
  binaryData,
  stringData,
  type,
});

/**
 * With `apply`, the config copy also stores the original's manifest, so that a job without the files can promote it.
 */
export const createCopy = (context: Work, { kind, name, copy }: ConfigCopy): Task => {
  const [original, ref] = [configRef(context, kind, name), configRef(context, kind, copy)];
  const buildConfigCopy = (
    desired: KubeObject,
    live: KubeObject | null,
    installed: readonly KubeObject[],
  ): KubeObject => {
    const lastApplied =
      context.plan.via === 'helm' ? findObject(installed, original, ref.namespace) : lastAppliedOf(live);
    const manifest =
      context.plan.via === 'helm' ? {} : { [LAST_APPLIED]: annotationOf(withLastApplied(desired), LAST_APPLIED) ?? '' };
    const metadata = {
      name: copy,
      namespace: ref.namespace,
      labels: { [MANAGED_BY]: MANAGER },
      annotations: { ...manifest, [CREATED_BY]: context.rolloutId },
    };
    return {
      apiVersion: 'v1',
      kind,
      metadata,
      ...pickConfigContent(live === null ? desired : threeWayMerge(lastApplied ?? {}, desired, live)),
    };
  };
  const createConfigCopy = async (): Promise<TaskResult> => {
    const revision = context.plan.helm?.revision ?? 0;
    const helm = revision === 0 ? null : findHelm(context);
    const installed = helm === null ? null : await context.application.revision(helm, revision);
    return runWithDesiredObject(context, original, (getDesiredObject) =>
      withObject(context, original, (live) => {
        const desired = getDesiredObject(live) ?? live;
        const buildCopyRequest = (existing: KubeObject | null): Request | null =>
          existing !== null || desired === null
            ? null
            : createRequest(ref, buildConfigCopy(desired, live, installed?.ok ? installed.value.objects : []));
        return update(context, ref, buildCopyRequest, `Created ${kind} ${copy} with the new content of ${name}`);
      }),
    );
  };
  return { key: keyOf('create', ref), run: createConfigCopy };
};

/**
 * If an object has no last-applied configuration, its live state is saved as the previous version. Stable is an
 * exception, because its pod template is already new, and its ReplicaSet has the old one.
 */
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

export const promoteCopy = (context: Work, { kind, name, copy }: ConfigCopy): Task => {
  const ref = configRef(context, kind, name);
  const applyCopyToOriginal = (): Promise<TaskResult> =>
    withObject(context, configRef(context, kind, copy), (liveCopy) => {
      const desired = annotationOf(liveCopy, CREATED_BY) === context.rolloutId ? lastAppliedOf(liveCopy) : null;
      if (desired === null)
        return failed('promote-failed', `${kind} ${copy}, which has the analysed config, was deleted`);
      return withRollbackKey(context, (key) =>
        update(
          context,
          ref,
          (live) => buildApplyRequest(context, ref, placed(desired, ref), live, key),
          `Applied ${objectText(ref)}`,
        ),
      );
    });
  return {
    key: keyOf('promote', ref),
    run: () =>
      applyCopyToOriginal().then((result) => (result.kind === 'failed' ? { ...result, undoes: true } : result)),
  };
};

export const revertConfig = (context: Work, { kind, name }: ConfigCopy, wasPromoted: boolean): Task => {
  const ref = configRef(context, kind, name);
  const note = `${objectText(ref)} keeps its new content. To restore it, apply the earlier manifest`;
  return {
    key: keyOf('revert', ref),
    run: () =>
      withRollbackKey(context, (key) =>
        update(context, ref, (live) => {
          const previous = live && readPrevious(live, { digest: context.plan.digest, key });
          if (live === null || previous === null) return wasPromoted ? { kind: 'done', note } : null;
          return patchRequest(ref, live, applied(previous, live));
        }),
      ),
  };
};

const serializeFirstReleaseRecord = ({ plan: { via, digest } }: Work): string =>
  JSON.stringify({ via, digest, isFirst: true, changes: [], migrations: [] } satisfies ReleaseRecord);

/** Builds a partial object that has only the images of `live`, nested as its kind requires. */
const buildImagesOnlySpec = (live: KubeObject): Fields => {
  const containers = imagesOf(live).map(({ container, image }) => ({ name: container, image }));
  const template = { spec: { containers } };
  return { spec: live.kind === 'CronJob' ? { jobTemplate: { spec: { template } } } : { template } };
};

/**
 * Only a job that has the manifests and the `prune` input may prune, because the saved state alone is not trusted to
 * delete objects.
 */
const pruneObject = async (context: Work, ref: ObjectRef): Promise<TaskResult> => {
  const { cluster, spec } = context.application;
  const selector = spec?.prune ?? null;
  if (selector === null || (await findSource(context)) === null)
    return failed('release-incomplete', describeMissingFiles(context));
  // The object may have changed owners since the plan, so the API server evaluates the `prune` selector again. Its
  // labels must be unchanged at the time of the delete.
  const listResult = await cluster.list(
    { ...listRef(ref, ref.namespace, selector), fieldSelector: `metadata.name=${ref.name}` },
    deadline(),
  );
  if (listResult.kind !== 'ok') return problemResult(context, ref, listResult);
  const match = listResult.value.find(({ metadata }) => metadata.name === ref.name);
  const isStillPrunable = (live: KubeObject): boolean =>
    live.metadata.uid === match?.metadata.uid &&
    canonical(live.metadata.labels) === canonical(match?.metadata.labels) &&
    isPrunable(live);
  return deleteObject(context, { ref, isWanted: isStillPrunable, verb: 'Pruned' });
};

const LOG_VERB_BY_ACTION = { create: 'Created', update: 'Applied', restart: 'Restarted' } as const;

const applyPlannedChange = (context: Work, { ref, action, images }: Change): Promise<TaskResult> => {
  if (action === 'delete') return pruneObject(context, ref);
  const { plan, stable, rolloutId } = context;
  const missingResult = failed('release-incomplete', `${objectText(ref)} no longer exists`);
  const writeAndLogChange = (
    buildRequest: (live: KubeObject | null) => Request | TaskResult | null,
  ): Promise<TaskResult> => update(context, ref, buildRequest, `${LOG_VERB_BY_ACTION[action]} ${objectText(ref)}`);
  if (action === 'restart')
    return writeAndLogChange((live) =>
      live === null ? missingResult : patchRequest(ref, live, withPodAnnotation(live, CONFIG_VERSION, rolloutId)),
    );
  if (images !== undefined)
    return writeAndLogChange((live) => {
      if (live === null) return missingResult;
      const next = withImages(live, images);
      if (patchRequest(ref, live, next) === null) return null;
      return patchRequest(
        ref,
        live,
        withPrevious(next, live, buildImagesOnlySpec(live), { digest: plan.digest, key: null }),
      );
    });
  return runWithDesiredObject(context, ref, (getDesiredObject) =>
    withRollbackKey(context, (key) =>
      writeAndLogChange((live) => {
        const isUndone = live !== null && plan.undoes !== undefined && isReleasedBy(live, plan.digest);
        const desired = isUndone ? null : getDesiredObject(live);
        if (desired === null) return null;
        const isNewStable = live === null && ref.kind === stable.kind && ref.name === stable.name;
        return isNewStable
          ? createRequest(ref, annotated(withLastApplied(desired), { [RECORD]: serializeFirstReleaseRecord(context) }))
          : buildApplyRequest(context, ref, desired, live, key);
      }),
    ),
  );
};

export const applyTask = (context: Work, change: Change): Task => ({
  key: keyOf(change.action, change.ref),
  title: `${change.action} ${change.ref.kind} ${change.ref.name}`,
  run: () => applyPlannedChange(context, change),
});

export const awaitReady = (context: Work, ref: ObjectRef, code: ReasonCode): Task => ({
  key: keyOf('await', ref),
  run: (elapsedMs) =>
    withObject(context, ref, async (live) => {
      const name = objectText(ref);
      if (live === null) return failed(code, `${name} no longer exists`);
      const readiness = readinessOf(live);
      if (readiness.kind === 'ready') {
        context.log(`${name} is ready`);
        return DONE;
      }
      // The timeout scales with the number of replicas, because a rolling update replaces pods one after another.
      const limitMs =
        context.readyMs *
        Math.max(
          1,
          Number(fieldsOf(live['spec'])['replicas'] ?? fieldsOf(live['status'])['desiredNumberScheduled']) || 1,
        );
      const podList = await context.application.cluster.list(
        listRef(POD, ref.namespace, podSelectorOf(live)),
        deadline(),
      );
      const images = JSON.stringify(imagesOf(live));
      const runsCurrentImages = (pod: KubeObject): boolean =>
        imagesOf({ ...pod, spec: { template: pod } }).every(({ image }) => images.includes(image));
      const pods = (podList.kind === 'ok' ? podList.value : []).filter(
        (pod) => pod.metadata.deletionTimestamp === undefined,
      );
      // Only pods of the new version count, and only after a grace period. Old pods may be failing too, and a
      // dependency may have just been created.
      const permanentFailure = elapsedMs < STARTUP_GRACE_MS ? null : cannotStart(pods.filter(runsCurrentImages));
      const podProblem = permanentFailure ?? podTrouble(pods);
      const why = `${readiness.why}${podProblem === null ? '' : `; ${context.application.secrets.hideValues(podProblem)}`}`;
      if (readiness.kind === 'failed' || permanentFailure !== null)
        return failed(code, `${name} did not become ready (${why})`);
      if (elapsedMs >= limitMs) return failed(code, `${name} was not ready within ${formatDuration(limitMs)} (${why})`);
      return { kind: 'waiting', why: `${name} (${why})` };
    }),
});

const STARTUP_GRACE_MS = 60_000;

/** An object that an earlier attempt left behind is recorded as created, because it is just as new to stable. */
const toRecordedChange = ({ ref, action, when }: Change): ReleaseRecord['changes'][number] => ({
  ref,
  action: when === 'before' ? 'create' : action,
  when,
});

/** A repeated run of the same release has fewer changes, so the record keeps the changes of the first run. */
export const writeRecord = (context: Work, isComplete: boolean): Task => ({
  key: isComplete ? 'complete' : 'record',
  run: () =>
    update(context, context.stable, (live) => {
      if (live === null) return null;
      const { via, digest, isFirst, changes, migrations } = context.plan;
      const oldRecord = recordOf(live);
      const earlierChanges = oldRecord?.digest === digest ? oldRecord.changes : [];
      const addedChanges = changes.filter(
        (change) => !earlierChanges.some(({ ref }) => keyOf('', ref) === keyOf('', change.ref)),
      );
      const record: ReleaseRecord = {
        ...{ via, digest, template: templateDigest(live) },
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
      return patchRequest(context.stable, live, annotated(live, { [RECORD]: JSON.stringify(record) }));
    }),
});
