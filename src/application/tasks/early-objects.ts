// Creates the new objects that the canary needs before it starts. They are kept after a rollback, because a migration
// or the canary's users may have written data to them. The next release adopts them.
import { groupOf, type KubeObject, type ObjectRef, type Request } from '../../kube/objects/objects.ts';
import type { Change } from '../../rollout/model/application.ts';
import { inBatches } from '../../util/batches.ts';
import { restartlessHash } from '../../workloads/deployment/read/template.ts';
import {
  buildWriteAsHelm,
  describeFields,
  RELEASE_NAME,
  WRITTEN_FIELDS,
  withReleaseMetadata,
} from '../helm/ownership.ts';
import {
  annotated,
  annotationOf,
  applied,
  CREATED_BY,
  createRequest,
  lastAppliedOf,
  patchRequest,
  withLastApplied,
  withoutAnnotations,
} from '../objects/apply.ts';
import { podTemplateOf } from '../objects/workloads.ts';
import { objectText, placed } from '../plan/compare.ts';
import { describeMissingFiles, findObject, withReleaseObjects } from './release-files.ts';
import { DONE, deadline, failed, keyOf, type Task, type TaskResult, update, type Work, withObject } from './task.ts';

const MAX_LISTED_NAMES = 5;
/**
 * The written-fields annotation is skipped above this size. All annotations of an object share 256 KiB, and a CRD's
 * field names can exceed that.
 */
const MAX_FIELDS_LENGTH = 64 * 1024;
/** The suggested delete command is limited because it is saved with the rollout, whose texts may not exceed 16 KiB. */
const MAX_OBJECTS_IN_COMMAND = 50;

/** Adds the metadata that makes Helm or kubectl treat the object as its own. */
export const withReleaseOwnership = ({ plan: { helm, via }, stable }: Work, object: KubeObject): KubeObject => {
  if (helm !== undefined) return withReleaseMetadata(object, helm.release, stable.namespace);
  return via === 'apply' ? withLastApplied(object) : object;
};

/**
 * The `created-by` annotation is part of the applied configuration, so that the team's own `kubectl apply` removes it.
 */
const writeObjectLikeKubectl = (
  context: Work,
  { ref, action }: Change,
  desired: KubeObject,
  logLine: string,
): Promise<TaskResult> => {
  const annotatedObject = annotated(desired, { [CREATED_BY]: context.rolloutId });
  const buildWriteRequest = (live: KubeObject | null): Request | null => {
    if (live === null) return createRequest(ref, withLastApplied(annotatedObject));
    const isUnreleased = annotationOf(lastAppliedOf(live), CREATED_BY) !== undefined;
    return action === 'update' && isUnreleased ? patchRequest(ref, live, applied(annotatedObject, live)) : null;
  };
  return update(context, ref, buildWriteRequest, logLine);
};

/**
 * The `created-by` annotation is written in a separate patch, so that Helm does not own it and a failed upgrade does
 * not remove it.
 */
const writeObjectLikeHelm = async (
  context: Work,
  { ref, action }: Change,
  desired: KubeObject,
  logLine: string,
): Promise<TaskResult> => {
  const { helm } = context.plan;
  const buildWriteRequest = (live: KubeObject | null): Request | null =>
    live === null || action === 'update'
      ? buildWriteAsHelm(ref, withReleaseOwnership(context, desired), live, helm?.isServerSide === true)
      : null;
  const writeResult = await update(context, ref, buildWriteRequest, logLine);
  if (writeResult.kind !== 'done') return writeResult;
  const fields = describeFields(desired);
  const annotations = {
    [CREATED_BY]: context.rolloutId,
    ...(fields.length <= MAX_FIELDS_LENGTH && { [WRITTEN_FIELDS]: fields }),
  };
  return update(context, ref, (live) =>
    live !== null && annotationOf(live, RELEASE_NAME) === helm?.release
      ? patchRequest(ref, live, annotated(live, annotations))
      : null,
  );
};

/** If a rolled-back release left the object behind, the change is an update that adopts it. */
export const createEarly = (context: Work, change: Change): Task => {
  const { ref, action } = change;
  const logLine = `${action === 'update' ? 'Adopted' : 'Created'} ${objectText(ref)}`;
  const write = context.plan.helm === undefined ? writeObjectLikeKubectl : writeObjectLikeHelm;
  const writeEarlyObject = (): Promise<TaskResult> =>
    withReleaseObjects(context, (objects) => {
      const desired = findObject(objects, ref, context.stable.namespace);
      if (desired === undefined) return failed('release-incomplete', describeMissingFiles(context));
      return write(context, change, placed(desired, ref), logLine);
    });
  return { key: keyOf('create', ref), run: writeEarlyObject };
};

/**
 * Removes the action's annotations once the release is promoted, which makes the object a regular part of the
 * application.
 */
export const markReleased = (context: Work, { ref }: Change): Task => ({
  key: keyOf('release', ref),
  run: () =>
    update(context, ref, (live) => {
      if (live === null || annotationOf(live, CREATED_BY) === undefined) return null;
      const lastApplied = context.plan.helm === undefined ? lastAppliedOf(live) : null;
      const next = lastApplied === null ? live : applied(withoutAnnotations(lastApplied, [CREATED_BY]), live);
      return patchRequest(ref, live, withoutAnnotations(next, [CREATED_BY, WRITTEN_FIELDS]));
    }),
});

/** Object names are shell-quoted because the name of a Role can contain any character. */
const quoteForShell = (word: string): string =>
  /^[\w./:-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;

/** Formats one `kubectl delete` command for each namespace. */
export const formatDeleteCommands = (refs: readonly ObjectRef[]): string => {
  const formatKubectlResource = (ref: ObjectRef): string =>
    quoteForShell(`${[ref.kind.toLowerCase(), groupOf(ref)].filter(Boolean).join('.')}/${ref.name}`);
  return [...Map.groupBy(refs.slice(0, MAX_OBJECTS_IN_COMMAND), ({ namespace }) => namespace)]
    .map(
      ([namespace, group]) =>
        `kubectl delete ${namespace === '' ? '' : `--namespace ${namespace} `}${group.map(formatKubectlResource).join(' ')}`,
    )
    .join('\n');
};

export const formatNames = (refs: readonly ObjectRef[]): string => {
  const names = refs.slice(0, MAX_LISTED_NAMES).map(({ kind, name }) => `${kind} ${name}`);
  return refs.length > MAX_LISTED_NAMES
    ? `${names.join(', ')} and ${refs.length - MAX_LISTED_NAMES} more`
    : names.join(', ');
};

/**
 * Reports the new objects that remain after a rollback. No deletion is suggested if stable was deployed manually in the
 * meantime, because it may use them.
 */
export const reportEarlyObjects = (context: Work, changes: readonly Change[]): Task => ({
  key: 'report-early-objects',
  run: () =>
    withObject(context, context.stable, async (stable) => {
      if (context.rollout !== null && restartlessHash(podTemplateOf(stable)) !== context.rollout.stableTemplate)
        return DONE;
      const results = await inBatches(changes, async ({ ref }) => ({
        ref,
        answer: await context.application.cluster.read(ref, deadline()),
      }));
      const remainingRefs = results
        .filter(({ answer }) => answer.kind === 'ok' && annotationOf(answer.value, CREATED_BY) === context.rolloutId)
        .map(({ ref }) => ref);
      if (remainingRefs.length === 0) return DONE;
      const text = `The new objects of this release stay, and the next release adopts them: ${formatNames(remainingRefs)}. If nothing else uses them, this removes them with their data:`;
      return { kind: 'done', note: `${text}\n${formatDeleteCommands(remainingRefs.toReversed())}` };
    }),
});
