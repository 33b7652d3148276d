// Reads a set of Kubernetes objects and lists at once.

import { type KubeObject, ObjectCache } from '../kube/objects.ts';
import { formatObjectRef, isListRef, type ObjectRef, type ReadRef, toCacheKey } from '../kube/refs.ts';
import type { CallProblem, CallResult, Cluster } from '../ports/cluster.ts';

type ReadResult =
  | { readonly kind: 'read'; readonly cache: ObjectCache }
  | { readonly kind: 'failed'; readonly problem: CallProblem; readonly what: string };

/**
 * Reads all objects and lists in parallel. A missing object is cached as `null`, and a kind that is not served as an
 * empty list. Any other error fails the whole read, because a partial snapshot must not be evaluated.
 *
 * A route that is served only in other API versions still exists, and may send traffic to the canary. It is left out of
 * the cache, as if it had not been read.
 */
export const readObjects = async (
  cluster: Cluster,
  refs: readonly ReadRef[],
  signal: AbortSignal,
  routes: readonly ObjectRef[] = [],
): Promise<ReadResult> => {
  const uniqueRefs = [...new Map(refs.map((ref) => [toCacheKey(ref), ref])).values()];
  const responses = await Promise.all(uniqueRefs.map((ref) => readObjectOrList(cluster, ref, signal)));
  const objects = new Map<string, KubeObject | null>();
  const lists = new Map<string, readonly KubeObject[]>();
  for (const { ref, response } of responses) {
    if (response.kind !== 'ok' && response.kind !== 'missing')
      return { kind: 'failed', problem: response, what: describeReadRef(ref) };
    if (isListRef(ref))
      lists.set(toCacheKey(ref), response.kind === 'ok' ? (response.value as readonly KubeObject[]) : []);
    else objects.set(toCacheKey(ref), response.kind === 'ok' ? (response.value as KubeObject) : null);
  }
  const missingRoutes = routes.filter((ref) => objects.get(toCacheKey(ref)) === null);
  if (missingRoutes.length === 0) return { kind: 'read', cache: new ObjectCache({ objects, lists }) };

  const discovery = await cluster.discover(missingRoutes, signal);
  if (discovery.kind !== 'ok') return { kind: 'failed', problem: discovery, what: 'the route APIs' };
  for (const [index, ref] of missingRoutes.entries()) {
    const versions = discovery.value[index] ?? [];
    if (versions.length > 0 && !versions.includes(ref.apiVersion)) objects.delete(toCacheKey(ref));
  }
  return { kind: 'read', cache: new ObjectCache({ objects, lists }) };
};

const describeReadRef = (ref: ReadRef): string =>
  isListRef(ref) ? `${ref.plural} in ${ref.namespace}` : formatObjectRef(ref);

type ReadResponse = CallResult<KubeObject | readonly KubeObject[]>;

const readObjectOrList = async (
  cluster: Cluster,
  ref: ReadRef,
  signal: AbortSignal,
): Promise<{ ref: ReadRef; response: ReadResponse }> => ({
  ref,
  response: isListRef(ref) ? await cluster.list(ref, signal) : await cluster.read(ref, signal),
});
