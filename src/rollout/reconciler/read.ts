import {
  isListRef,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  type ReadRef,
  refKey,
  refText,
} from '../../kube/objects/objects.ts';
import type { CallProblem, CallResult, Cluster } from '../../ports/cluster.ts';

export const EMPTY_CACHE: ObjectCache = { objects: new Map(), lists: new Map() };

export type ReadResult =
  | { readonly kind: 'read'; readonly seen: ObjectCache }
  | { readonly kind: 'failed'; readonly problem: CallProblem; readonly what: string };

/**
 * Reads everything at once. An object that does not exist is `null`, a kind that is not served an empty list; anything
 * else that goes wrong fails the whole, because half a picture must not be judged. One of `routes` that is served in other
 * versions only is not gone, and may lead to the canary: it is left out, as what was not read.
 */
export const readAll = async (
  cluster: Cluster,
  refs: readonly ReadRef[],
  signal: AbortSignal,
  routes: readonly ObjectRef[] = [],
): Promise<ReadResult> => {
  const unique = [...new Map(refs.map((ref) => [refKey(ref), ref])).values()];
  const answers = await Promise.all(unique.map((ref) => readOne(cluster, ref, signal)));
  const objects = new Map<string, KubeObject | null>();
  const lists = new Map<string, readonly KubeObject[]>();
  for (const { ref, answer } of answers) {
    if (answer.kind !== 'ok' && answer.kind !== 'missing')
      return { kind: 'failed', problem: answer, what: describeRef(ref) };
    if (isListRef(ref)) lists.set(refKey(ref), answer.kind === 'ok' ? (answer.value as readonly KubeObject[]) : []);
    else objects.set(refKey(ref), answer.kind === 'ok' ? (answer.value as KubeObject) : null);
  }
  const gone = routes.filter((ref) => objects.get(refKey(ref)) === null);
  const answer = gone.length === 0 ? null : await cluster.discover(gone, signal);
  if (answer !== null && answer.kind !== 'ok') return { kind: 'failed', problem: answer, what: 'the kinds of routes' };
  for (const [index, ref] of gone.entries()) {
    const versions = answer?.value[index] ?? [];
    if (versions.length > 0 && !versions.includes(ref.apiVersion)) objects.delete(refKey(ref));
  }
  return { kind: 'read', seen: { objects, lists } };
};

/** The first of the routes that was not read: its version is served no more. */
export const lostRoute = (cache: ObjectCache, routes: readonly ObjectRef[]): ObjectRef | null =>
  routes.find((ref) => !cache.objects.has(refKey(ref))) ?? null;

export const describeRef = (ref: ReadRef): string =>
  isListRef(ref) ? `${ref.plural} in ${ref.namespace}` : refText(ref);

type Answer = CallResult<KubeObject | readonly KubeObject[]>;

const readOne = async (
  cluster: Cluster,
  ref: ReadRef,
  signal: AbortSignal,
): Promise<{ ref: ReadRef; answer: Answer }> => ({
  ref,
  answer: isListRef(ref) ? await cluster.list(ref, signal) : await cluster.read(ref, signal),
});

/** What was read last, with the newer over the older. */
export const mergeCaches = (older: ObjectCache, newer: ObjectCache): ObjectCache => ({
  objects: new Map([...older.objects, ...newer.objects]),
  lists: new Map([...older.lists, ...newer.lists]),
});
