import type { Held } from '../../harness/journal.ts';
import type { KubeObject } from '../../harness/json.ts';
import { collectionOf, kindName } from '../../harness/kinds.ts';
import type { Kube } from '../../harness/kube.ts';
import type { RouterCase, Split } from './case.ts';

/** The traffic splits between one write and the next. */
export interface Version {
  /** The epoch ms at which the watch saw these splits. */
  readonly at: number;
  readonly splits: readonly Split[];
}

export interface Journal {
  /** Returns each snapshot that differs from the previous one. */
  versions(): readonly Version[];
  held(): readonly Held[];
  stop(): void;
}

const computeSplitShare = ({ stable, canary }: Split): number => canary / (stable + canary);

/**
 * Returns the canary's share (0 to 1) of the traffic to both versions. Returns NaN if the splits disagree, or if
 * neither version has any weight.
 */
export const shareIn = (splits: readonly Split[]): number => {
  const [first = Number.NaN, ...rest] = splits.map(computeSplitShare);
  return rest.every((share) => Math.abs(share - first) < 0.0005) ? first : Number.NaN;
};

/** Watches the router's objects and records their splits, independently of the action and its route adapters. */
export const followSplits = async (
  kube: Kube,
  { watched, objects, splits }: RouterCase,
  namespace: string,
): Promise<Journal> => {
  const objectsByName = new Map<string, KubeObject>();
  const versions: Version[] = [];
  const unseenObjects = new Set(
    objects(namespace)
      .filter((object) => watched.includes(kindName(object)))
      .map((object) => `${kindName(object)}/${object.metadata.name}`),
  );
  const onObject = (kind: string) => (object: KubeObject, type: string) => {
    const name = `${kind}/${object.metadata.name}`;
    if (type === 'DELETED') objectsByName.delete(name);
    else objectsByName.set(name, object);
    unseenObjects.delete(name);
    if (unseenObjects.size > 0) return; // A watch first delivers the existing objects one by one, so the splits are incomplete until all have arrived.
    const currentSplits = splits([...objectsByName.values()]);
    if (JSON.stringify(versions.at(-1)?.splits) !== JSON.stringify(currentSplits))
      versions.push({ at: Date.now(), splits: currentSplits });
  };
  const stops = await Promise.all(
    watched.map((kind) => kube.watch(collectionOf(kind, namespace), null, onObject(kind))),
  );
  return {
    versions: () => versions,
    held: () =>
      versions.map((version, index) => ({
        weight: shareIn(version.splits),
        from: version.at,
        to: versions[index + 1]?.at ?? Number.POSITIVE_INFINITY,
      })),
    stop: () => {
      for (const stop of stops) stop();
    },
  };
};
