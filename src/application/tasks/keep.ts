// `helm rollback` deletes every object that the revision before lacks, unless the live object is marked `keep`
// (`update` in Helm's pkg/kube/client.go). So the objects that must stay have that mark while Helm runs.
import { MARK_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef, Request } from '../../kube/objects/objects.ts';
import { inBatches } from '../../util/batches.ts';
import { annotated, annotationOf, patchRequest, withoutAnnotations } from '../objects/apply.ts';
import { RESOURCE_POLICY } from '../objects/retention.ts';
import { isSameObject, locator } from '../plan/compare.ts';
import { deadline, keyOf, problemResult, type Task, type TaskResult, update, type Work } from './task.ts';

/** Tells a mark of the action from one of the user. */
const TEMPORARY_KEEP = `${MARK_PREFIX}temporary-keep`;

export interface LiveObject {
  readonly ref: ObjectRef;
  readonly live: KubeObject;
}

/** Reads the objects of `objects` that exist, and that `others` does not have. */
export const withLiveObjectsNotIn = async (
  work: Work,
  objects: readonly KubeObject[],
  others: readonly KubeObject[],
  use: (found: readonly LiveObject[]) => Promise<TaskResult>,
): Promise<TaskResult> => {
  const { application, stable, rolloutId } = work;
  const extra = objects.filter((object) => !others.some((other) => isSameObject(stable.namespace, object, other)));
  const locate = await locator({ application, namespace: stable.namespace, rolloutId, signal: deadline() }, extra);
  if (!locate.ok) return { kind: 'unreachable', why: locate.problem[0]?.message ?? 'API discovery failed' };
  const refs = extra.flatMap((object) => locate.value(object) ?? []);
  const answers = await inBatches(refs, async (ref) => ({
    ref,
    answer: await application.cluster.read(ref, deadline()),
  }));
  const found: LiveObject[] = [];
  for (const { ref, answer } of answers) {
    if (answer.kind === 'ok') found.push({ ref, live: answer.value });
    else if (answer.kind !== 'missing') return problemResult(work, ref, answer);
  }
  return use(found);
};

const buildKeepRequest = (ref: ObjectRef, live: KubeObject | null): Request | null =>
  live === null || annotationOf(live, RESOURCE_POLICY) === 'keep'
    ? null
    : patchRequest(ref, live, annotated(live, { [RESOURCE_POLICY]: 'keep', [TEMPORARY_KEEP]: 'true' }));

const buildUnkeepRequest = (ref: ObjectRef, live: KubeObject | null): Request | null =>
  live === null || annotationOf(live, TEMPORARY_KEEP) === undefined
    ? null
    : patchRequest(ref, live, withoutAnnotations(live, [RESOURCE_POLICY, TEMPORARY_KEEP]));

/** Helm does not run unless every object has the mark. One that cannot be removed is tried again in the clean-up. */
export const whileKept = async (
  work: Work,
  refs: readonly ObjectRef[],
  run: () => Promise<TaskResult>,
): Promise<TaskResult> => {
  const marked = await inBatches(refs, (ref) => update(work, ref, (live) => buildKeepRequest(ref, live)));
  const result = marked.find(({ kind }) => kind !== 'done') ?? (await run());
  await inBatches(refs, (ref) => update(work, ref, (live) => buildUnkeepRequest(ref, live)));
  return result;
};

/** Removes the mark that a killed run left. */
export const unkeep = (work: Work, ref: ObjectRef): Task => ({
  key: keyOf('unkeep', ref),
  title: `remove the annotation ${RESOURCE_POLICY} from ${ref.kind} ${ref.name}`,
  run: () => update(work, ref, (live) => buildUnkeepRequest(ref, live)),
});
