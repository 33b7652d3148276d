// `helm rollback` deletes every object that the target revision lacks, unless the live object has the `keep` resource
// policy (`update` in Helm's pkg/kube/client.go). Objects that must survive therefore get that policy while Helm runs.
import { MARK_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef, Request } from '../../kube/objects/objects.ts';
import { inBatches } from '../../util/batches.ts';
import { annotated, annotationOf, patchRequest, withoutAnnotations } from '../objects/apply.ts';
import { RESOURCE_POLICY } from '../objects/retention.ts';
import { isSameObject, locator } from '../plan/compare.ts';
import { deadline, keyOf, problemResult, type Task, type TaskResult, update, type Work } from './task.ts';

/** This annotation distinguishes a `keep` policy that the action added from one that the user set. */
const TEMPORARY_KEEP_ANNOTATION = `${MARK_PREFIX}temporary-keep`;

export interface LiveObject {
  readonly ref: ObjectRef;
  readonly live: KubeObject;
}

/**
 * Reads the live version of each object that exists and is not in `excludedObjects`, and passes the result to `use`.
 */
export const withLiveObjectsNotIn = async (
  context: Work,
  objects: readonly KubeObject[],
  excludedObjects: readonly KubeObject[],
  use: (liveObjects: readonly LiveObject[]) => Promise<TaskResult>,
): Promise<TaskResult> => {
  const { application, stable, rolloutId } = context;
  const selectedObjects = objects.filter(
    (object) => !excludedObjects.some((other) => isSameObject(stable.namespace, object, other)),
  );
  const locate = await locator(
    { application, namespace: stable.namespace, rolloutId, signal: deadline() },
    selectedObjects,
  );
  if (!locate.ok) return { kind: 'unreachable', why: locate.problem[0]?.message ?? 'API discovery failed' };
  const refs = selectedObjects.flatMap((object) => locate.value(object) ?? []);
  const results = await inBatches(refs, async (ref) => ({
    ref,
    answer: await application.cluster.read(ref, deadline()),
  }));
  const liveObjects: LiveObject[] = [];
  for (const { ref, answer } of results) {
    if (answer.kind === 'ok') liveObjects.push({ ref, live: answer.value });
    else if (answer.kind !== 'missing') return problemResult(context, ref, answer);
  }
  return use(liveObjects);
};

const buildAddKeepPolicyRequest = (ref: ObjectRef, live: KubeObject | null): Request | null =>
  live === null || annotationOf(live, RESOURCE_POLICY) === 'keep'
    ? null
    : patchRequest(ref, live, annotated(live, { [RESOURCE_POLICY]: 'keep', [TEMPORARY_KEEP_ANNOTATION]: 'true' }));

const buildRemoveKeepPolicyRequest = (ref: ObjectRef, live: KubeObject | null): Request | null =>
  live === null || annotationOf(live, TEMPORARY_KEEP_ANNOTATION) === undefined
    ? null
    : patchRequest(ref, live, withoutAnnotations(live, [RESOURCE_POLICY, TEMPORARY_KEEP_ANNOTATION]));

/**
 * Helm is run only if every object got the `keep` policy. If removing the policy fails afterwards, the clean-up step
 * tries again.
 */
export const whileKept = async (
  context: Work,
  refs: readonly ObjectRef[],
  run: () => Promise<TaskResult>,
): Promise<TaskResult> => {
  const annotateResults = await inBatches(refs, (ref) =>
    update(context, ref, (live) => buildAddKeepPolicyRequest(ref, live)),
  );
  const result = annotateResults.find(({ kind }) => kind !== 'done') ?? (await run());
  await inBatches(refs, (ref) => update(context, ref, (live) => buildRemoveKeepPolicyRequest(ref, live)));
  return result;
};

/** Removes a temporary `keep` policy that a killed run left behind. */
export const unkeep = (context: Work, ref: ObjectRef): Task => ({
  key: keyOf('unkeep', ref),
  title: `remove the annotation ${RESOURCE_POLICY} from ${ref.kind} ${ref.name}`,
  run: () => update(context, ref, (live) => buildRemoveKeepPolicyRequest(ref, live)),
});
