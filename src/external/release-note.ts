// Our annotations on a Canary or Rollout.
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

/** Whoever may write the object may write anything: null for what is no note. */
export const read = (object: KubeObject): Note | null => {
  try {
    return noteSchema.parse(JSON.parse(object.metadata.annotations?.[NOTE] ?? ''));
  } catch {
    return null;
  }
};

/** All annotations of an object share 256 KiB. */
const LONGEST = 64 * 1024;

const textOf = (note: Note): string => {
  const whole = JSON.stringify(note);
  if (whole.length <= LONGEST) return whole;
  return JSON.stringify({ ...note, steps: note.steps.map((step) => ({ ...step, metrics: [] })) });
};

/** Refused when another job has written since the object was read. */
const annotated = (ref: ObjectRef, { metadata }: KubeObject, key: string, value: string | null): Request => {
  const path = annotationPath(key);
  const guard =
    metadata.annotations === undefined
      ? [testAbsent('/metadata/annotations'), addAt('/metadata/annotations', {})]
      : [testOf(path, metadata.annotations[key] ?? null)];
  return jsonPatch(ref, [...guard, value === null ? removeAt(path) : addAt(path, value)]);
};

/** null removes it. */
export const write = (ref: ObjectRef, object: KubeObject, note: Note | null): Request =>
  annotated(ref, object, NOTE, note === null ? null : textOf(note));

/** Records the run whose release was promoted; [] where the runner does not number its runs. */
export const promoted = (ref: ObjectRef, object: KubeObject, run: Run): readonly Request[] =>
  run.order === undefined ? [] : [annotated(ref, object, LAST_RELEASE, JSON.stringify(attemptIn(run)))];

/** Removes the command that somebody left with kubectl. */
export const takeCommand = (ref: ObjectRef, object: KubeObject): Request => annotated(ref, object, COMMAND, null);
