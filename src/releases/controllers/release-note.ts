// Reads and writes the action's annotations on a Flagger Canary or an Argo Rollout.
import { z } from 'zod';
import { COMMAND_ANNOTATION } from '../../base/kube/command-annotation.ts';
import { buildAnnotationPointer, JsonPatch } from '../../base/kube/json-patch.ts';
import { LAST_RELEASE_ANNOTATION } from '../../base/kube/last-release.ts';
import type { KubeObject, WriteRequest } from '../../base/kube/objects.ts';
import type { ObjectRef } from '../../base/kube/refs.ts';
import { RELEASE_NOTE_ANNOTATION, type ReleaseNote } from '../../base/model/controller-note.ts';
import { planSchema, type RunInfo } from '../../base/model/plan.ts';
import { rolloutSchema } from '../../base/model/rollout.ts';
import { pickRunAttempt } from '../../base/model/run-order.ts';
import {
  containerImageSchema,
  countSchema,
  instantSchema,
  objectNameSchema,
  stringMapSchema,
  textSchema,
} from '../../base/model/schema.ts';
import { STATE_VERSION } from '../../base/stored/rollout.ts';
import { upgradeReleaseNote } from '../../base/stored/upgrade/state.ts';
import { parseJsonObject } from '../../base/util/shape.ts';
import type { ControllerContext } from './context.ts';

const { run, fromImages, metrics, analysis, timings, policy, directScrape, configChanges } = planSchema.shape;
const { reason, control, record } = rolloutSchema.shape;

export const noteSchema = z.object({
  id: objectNameSchema,
  deployment: objectNameSchema,
  revision: z.object({
    images: z.array(containerImageSchema).min(1).max(100),
    annotationValue: textSchema.nullable(),
    initialStatus: stringMapSchema,
    wasAlreadyApplied: z.boolean(),
  }),
  startedAt: instantSchema,
  lastWatchedAt: instantSchema.nullable(),
  abortReason: reason,
  reportedFingerprint: textSchema,
  failedReports: countSchema,
  notifierState: record.shape.notifierState,
  run,
  fromImages,
  metrics,
  analysis,
  timings,
  policy,
  directScrape,
  configChanges,
  commands: control.shape.commands,
  steps: record.shape.steps,
});

/**
 * Parses the annotation in which this action records a release on a Flagger Canary or Argo Rollout. Returns null if it
 * is missing or invalid. It is validated because any user with write access to the object can change it.
 */
export const readReleaseNote = (object: KubeObject): ReleaseNote | null => {
  const stored = upgradeReleaseNote(parseJsonObject(object.metadata.annotations?.[RELEASE_NOTE_ANNOTATION] ?? ''));
  return stored['schemaVersion'] === STATE_VERSION ? (noteSchema.safeParse(stored).data ?? null) : null;
};

/**
 * The size above which step metrics are dropped from the annotation that records a release, because all annotations of
 * an object share 256 KiB.
 */
const MAX_NOTE_LENGTH = 64 * 1024;

const serializeControllerReleaseNote = (note: ReleaseNote): string => {
  const json = JSON.stringify({ schemaVersion: STATE_VERSION, ...note });
  if (json.length <= MAX_NOTE_LENGTH) return json;
  const steps = note.steps.map((step) => ({ ...step, metrics: [] }));
  return JSON.stringify({ schemaVersion: STATE_VERSION, ...note, steps });
};

/**
 * Builds a patch that sets or removes an annotation. It fails if another job has changed that annotation since the
 * object was read.
 */
const buildAnnotationPatch = (
  ref: ObjectRef,
  { metadata }: KubeObject,
  key: string,
  value: string | null,
): WriteRequest => {
  const path = buildAnnotationPointer(key);
  const guard =
    metadata.annotations === undefined
      ? [JsonPatch.testAbsent('/metadata/annotations'), JsonPatch.add('/metadata/annotations', {})]
      : [JsonPatch.test(path, metadata.annotations[key] ?? null)];
  return JsonPatch.request(ref, [...guard, value === null ? JsonPatch.remove(path) : JsonPatch.add(path, value)]);
};

/**
 * Builds the patch that records a release in an annotation on the Flagger Canary or Argo Rollout. The patch removes the
 * annotation if `note` is null.
 */
export const buildNotePatch = (
  { hideSecrets }: Pick<ControllerContext, 'hideSecrets'>,
  ref: ObjectRef,
  object: KubeObject,
  note: ReleaseNote | null,
): WriteRequest =>
  buildAnnotationPatch(
    ref,
    object,
    RELEASE_NOTE_ANNOTATION,
    note === null ? null : serializeControllerReleaseNote(hideSecrets(note)),
  );

/**
 * Builds the patch that records, in an annotation, the workflow run whose release was promoted. Returns no request if
 * the CI system does not number its runs.
 */
export const buildLastReleasePatch = (ref: ObjectRef, object: KubeObject, run: RunInfo): readonly WriteRequest[] =>
  run.order === undefined
    ? []
    : [buildAnnotationPatch(ref, object, LAST_RELEASE_ANNOTATION, JSON.stringify(pickRunAttempt(run)))];

/** Builds the patch that removes a command annotation, which a user set with kubectl. */
export const buildCommandRemoval = (ref: ObjectRef, object: KubeObject): WriteRequest =>
  buildAnnotationPatch(ref, object, COMMAND_ANNOTATION, null);
