// The new objects that the canary needs. They are created before it, and stay after a rollback, because a migration or
// the canary's users may have written to them. The next release adopts them.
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

const MAX_NAMED = 5;
/** All annotations of an object share 256 KiB, and a CRD can have more field names than that. */
const MAX_FIELDS_LENGTH = 64 * 1024;
/** The command is saved with the rollout, whose texts are limited to 16 KiB. */
const MAX_IN_COMMAND = 50;

/** Adds the metadata by which Helm or kubectl knows the object as its own. */
export const withReleaseOwnership = ({ plan: { helm, via }, stable }: Work, object: KubeObject): KubeObject => {
  if (helm !== undefined) return withReleaseMetadata(object, helm.release, stable.namespace);
  return via === 'apply' ? withLastApplied(object) : object;
};

/** The annotation is part of the applied configuration, so that the team's own `kubectl apply` removes it. */
const writeForKubectl = (
  work: Work,
  { ref, action }: Change,
  desired: KubeObject,
  line: string,
): Promise<TaskResult> => {
  const marked = annotated(desired, { [CREATED_BY]: work.rolloutId });
  const plan = (live: KubeObject | null): Request | null => {
    if (live === null) return createRequest(ref, withLastApplied(marked));
    const isUnreleased = annotationOf(lastAppliedOf(live), CREATED_BY) !== undefined;
    return action === 'update' && isUnreleased ? patchRequest(ref, live, applied(marked, live)) : null;
  };
  return update(work, ref, plan, line);
};

/** The annotation is written separately, so that Helm does not own it, and a failed upgrade does not remove it. */
const writeForHelm = async (
  work: Work,
  { ref, action }: Change,
  desired: KubeObject,
  line: string,
): Promise<TaskResult> => {
  const { helm } = work.plan;
  const plan = (live: KubeObject | null): Request | null =>
    live === null || action === 'update'
      ? buildWriteAsHelm(ref, withReleaseOwnership(work, desired), live, helm?.isServerSide === true)
      : null;
  const written = await update(work, ref, plan, line);
  if (written.kind !== 'done') return written;
  const fields = describeFields(desired);
  const marks = {
    [CREATED_BY]: work.rolloutId,
    ...(fields.length <= MAX_FIELDS_LENGTH && { [WRITTEN_FIELDS]: fields }),
  };
  return update(work, ref, (live) =>
    live !== null && annotationOf(live, RELEASE_NAME) === helm?.release
      ? patchRequest(ref, live, annotated(live, marks))
      : null,
  );
};

/** The change is an update if a release that was rolled back has left the object. */
export const createEarly = (work: Work, change: Change): Task => {
  const { ref, action } = change;
  const line = `${action === 'update' ? 'Adopted' : 'Created'} ${objectText(ref)}`;
  const write = work.plan.helm === undefined ? writeForKubectl : writeForHelm;
  const run = (): Promise<TaskResult> =>
    withReleaseObjects(work, (objects) => {
      const desired = findObject(objects, ref, work.stable.namespace);
      if (desired === undefined) return failed('release-incomplete', describeMissingFiles(work));
      return write(work, change, placed(desired, ref), line);
    });
  return { key: keyOf('create', ref), run };
};

/** Once the release is promoted, the object is like any other of the application. */
export const markReleased = (work: Work, { ref }: Change): Task => ({
  key: keyOf('release', ref),
  run: () =>
    update(work, ref, (live) => {
      if (live === null || annotationOf(live, CREATED_BY) === undefined) return null;
      const lastApplied = work.plan.helm === undefined ? lastAppliedOf(live) : null;
      const next = lastApplied === null ? live : applied(withoutAnnotations(lastApplied, [CREATED_BY]), live);
      return patchRequest(ref, live, withoutAnnotations(next, [CREATED_BY, WRITTEN_FIELDS]));
    }),
});

/** The name of a Role may have any character. */
const quoteForShell = (word: string): string =>
  /^[\w./:-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;

/** One `kubectl delete` for each namespace. */
export const formatDeleteCommands = (refs: readonly ObjectRef[]): string => {
  const formatObject = (ref: ObjectRef): string =>
    quoteForShell(`${[ref.kind.toLowerCase(), groupOf(ref)].filter(Boolean).join('.')}/${ref.name}`);
  return [...Map.groupBy(refs.slice(0, MAX_IN_COMMAND), ({ namespace }) => namespace)]
    .map(
      ([namespace, group]) =>
        `kubectl delete ${namespace === '' ? '' : `--namespace ${namespace} `}${group.map(formatObject).join(' ')}`,
    )
    .join('\n');
};

export const formatNames = (refs: readonly ObjectRef[]): string => {
  const named = refs.slice(0, MAX_NAMED).map(({ kind, name }) => `${kind} ${name}`);
  return refs.length > MAX_NAMED ? `${named.join(', ')} and ${refs.length - MAX_NAMED} more` : named.join(', ');
};

/** Nothing is offered for deletion if somebody has deployed stable by hand meanwhile, because it may use the objects. */
export const reportEarlyObjects = (work: Work, changes: readonly Change[]): Task => ({
  key: 'report-early-objects',
  run: () =>
    withObject(work, work.stable, async (stable) => {
      if (work.rollout !== null && restartlessHash(podTemplateOf(stable)) !== work.rollout.stableTemplate) return DONE;
      const answers = await inBatches(changes, async ({ ref }) => ({
        ref,
        answer: await work.application.cluster.read(ref, deadline()),
      }));
      const remaining = answers
        .filter(({ answer }) => answer.kind === 'ok' && annotationOf(answer.value, CREATED_BY) === work.rolloutId)
        .map(({ ref }) => ref);
      if (remaining.length === 0) return DONE;
      const text = `The new objects of this release stay, and the next release adopts them: ${formatNames(remaining)}. If nothing else uses them, this removes them with their data:`;
      return { kind: 'done', note: `${text}\n${formatDeleteCommands(remaining.toReversed())}` };
    }),
});
