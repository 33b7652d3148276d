// Reads and writes the action's annotations on a Flagger Canary or an Argo Rollout.
import { z } from 'zod';
import { COMMAND } from '../kube/objects/command-annotation.ts';
import { addAt, annotationPath, jsonPatch, removeAt, testAbsent, testOf } from '../kube/objects/json-patch.ts';
import { LAST_RELEASE } from '../kube/objects/last-release.ts';
import type { KubeObject, ObjectRef, Request } from '../kube/objects/objects.ts';
import { NOTE, type Note } from '../rollout/model/external-note.ts';
import type { Run } from '../rollout/model/plan.ts';
import { planSchema } from '../rollout/model/plan.ts';
import { rolloutSchema } from '../rollout/model/rollout.ts';
import { attemptIn } from '../rollout/model/run-order.ts';
import { count, image, instant, name, strings, text } from '../rollout/model/schema.ts';

const { run, fromImages, metrics, judgement, timings, conduct, ahead } = planSchema.shape;
const { asked, steps, reason } = rolloutSchema.shape;

const noteSchema = z.object({
  id: name,
  deployment: name,
  revision: z.object({
    images: z.array(image).min(1).max(100),
    mark: text.nullable(),
    baseline: strings,
    wasThere: z.boolean(),
  }),
  startedAt: instant,
  leftAt: instant.nullable(),
  stop: reason,
  told: text,
  tries: count,
  memos: rolloutSchema.shape.memos,
  ...{ run, fromImages, metrics, judgement, timings, conduct, ahead, asked, steps },
});

/**
 * Parses the release annotation. Returns null if it is missing or invalid, because any user with write access to the
 * object can change it.
 */
export const read = (object: KubeObject): Note | null => {
  try {
    return noteSchema.parse(JSON.parse(object.metadata.annotations?.[NOTE] ?? ''));
  } catch {
    return null;
  }
};

/** The release annotation's size is limited, because all annotations of an object share 256 KiB. */
const MAX_NOTE_LENGTH = 64 * 1024;

const serializeReleaseNote = (note: Note): string => {
  const json = JSON.stringify(note);
  if (json.length <= MAX_NOTE_LENGTH) return json;
  return JSON.stringify({ ...note, steps: note.steps.map((step) => ({ ...step, metrics: [] })) });
};

/**
 * Builds a patch that sets or removes an annotation. It fails if another job has changed that annotation since the
 * object was read.
 */
const buildAnnotationPatch = (ref: ObjectRef, { metadata }: KubeObject, key: string, value: string | null): Request => {
  const path = annotationPath(key);
  const guard =
    metadata.annotations === undefined
      ? [testAbsent('/metadata/annotations'), addAt('/metadata/annotations', {})]
      : [testOf(path, metadata.annotations[key] ?? null)];
  return jsonPatch(ref, [...guard, value === null ? removeAt(path) : addAt(path, value)]);
};

/** Builds the patch that writes the release annotation, or removes it if `note` is null. */
export const write = (ref: ObjectRef, object: KubeObject, note: Note | null): Request =>
  buildAnnotationPatch(ref, object, NOTE, note === null ? null : serializeReleaseNote(note));

/**
 * Records the workflow run whose release was promoted. Returns no request if the CI system does not number its runs.
 */
export const promoted = (ref: ObjectRef, object: KubeObject, run: Run): readonly Request[] =>
  run.order === undefined ? [] : [buildAnnotationPatch(ref, object, LAST_RELEASE, JSON.stringify(attemptIn(run)))];

/** Builds the patch that removes a command annotation, which a user set with kubectl. */
export const takeCommand = (ref: ObjectRef, object: KubeObject): Request =>
  buildAnnotationPatch(ref, object, COMMAND, null);
