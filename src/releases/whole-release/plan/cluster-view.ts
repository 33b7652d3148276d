// Shows the cluster as a release will have changed it, while its canary runs and at its end.

import { isSameKind, type ObjectReplacements, toRefKey, withObjectsReplaced } from '../../../base/kube/identity.ts';
import { CONFIG_MAP, type KubeObject, POD, SECRET, type WriteRequest } from '../../../base/kube/objects.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import { asRecord } from '../../../base/util/shape.ts';
import type { Json } from '../../../base/util/units.ts';
import { findGeneratedSecretName, withAdditions } from '../objects/additions.ts';
import type { WholeReleasePlan } from './release-plan.ts';

type PlannedRelease = Pick<WholeReleasePlan, 'items' | 'hooks' | 'plan'>;

/** Lists every object that the release writes or deletes, as it is at the end. */
export const listObjectsAfterRelease = ({ items, hooks, plan }: PlannedRelease): ObjectReplacements => {
  const objects = new Map<string, KubeObject | null>();
  for (const { ref, afterRelease } of [...hooks, ...items]) objects.set(toRefKey(ref), afterRelease);
  for (const { ref, action } of plan.changes) if (action === 'delete') objects.set(toRefKey(ref), null);
  return objects;
};

/** A canary reads the new config from copies. Of the other objects, it meets only what is written before it starts. */
const listObjectsDuringCanary = ({ items, hooks, plan }: PlannedRelease): ObjectReplacements => {
  const earlyWrites = [...plan.changes, ...plan.migrations].filter(({ when }) => when === 'before');
  const earlyKeys = new Set(earlyWrites.map(({ ref }) => toRefKey(ref)));
  const objects = new Map<string, KubeObject>();
  for (const { ref, live, afterRelease } of [...hooks, ...items]) {
    const key = toRefKey(ref);
    const isConfig = isSameKind(ref, CONFIG_MAP) || isSameKind(ref, SECRET);
    // Pre-flight would otherwise report that the followers stay on the old image.
    const isFollower =
      plan.via === 'followers' &&
      !plan.changes.some((change) => toRefKey(change.ref) === key && change.when === 'canary');
    if (earlyKeys.has(key) || isConfig || isFollower) objects.set(key, afterRelease);
    else if (live !== null && plan.extendedObjects?.includes(ref)) objects.set(key, withAdditions(live, afterRelease));

    const name = findGeneratedSecretName(afterRelease);
    if (name !== null) objects.set(toRefKey({ ...SECRET, namespace: ref.namespace, name }), afterRelease);
  }
  return objects;
};

const POD_REFERENCE_KINDS: Readonly<Record<string, string>> = {
  serviceAccountName: 'ServiceAccount',
  serviceAccount: 'ServiceAccount',
  priorityClassName: 'PriorityClass',
};

/** The API server refuses the dry run of a pod whose ServiceAccount or PriorityClass does not exist yet. */
const withoutPendingPodReferences = (request: WriteRequest, { items, plan }: PlannedRelease): WriteRequest => {
  const created = [
    ...items.filter(({ live }) => live === null),
    ...plan.migrations.filter(({ when }) => when === 'before'),
  ];
  const { spec, ...pod } = asRecord(request.body);
  const keptEntries = Object.entries(asRecord(spec)).filter(
    ([key, name]) => !created.some(({ ref }) => ref.kind === POD_REFERENCE_KINDS[key] && ref.name === name),
  );
  return { ...request, body: { ...pod, spec: Object.fromEntries(keptEntries) } as Json };
};

/** Wraps the cluster client so that the pre-flight checks see the cluster as the canary will. */
export const withPlannedObjects = (cluster: Cluster, release: PlannedRelease): Cluster => {
  const planned = listObjectsDuringCanary(release);
  return {
    ...cluster,
    read: async (ref, signal) => {
      const value = planned.get(toRefKey(ref));
      return value ? { kind: 'ok', value } : cluster.read(ref, signal);
    },
    list: async (ref, signal) => {
      const result = await cluster.list(ref, signal);
      if (result.kind !== 'ok' || ref.labelSelector !== '') return result;
      const isListed = (object: KubeObject | null): boolean =>
        object !== null && isSameKind(object, ref) && ['', object.metadata.namespace].includes(ref.namespace);
      const listed = new Map([...planned].filter(([, object]) => isListed(object)));
      return { ...result, value: withObjectsReplaced(result.value, listed) };
    },
    send: (request, options) =>
      cluster.send(
        options.dryRun && request.ref.kind === POD.kind ? withoutPendingPodReferences(request, release) : request,
        options,
      ),
  };
};
