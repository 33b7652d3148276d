import type { Held } from '../../harness/journal.ts';
import type { KubeObject } from '../../harness/json.ts';
import { collectionOf, kindName } from '../../harness/kinds.ts';
import type { Kube } from '../../harness/kube.ts';
import type { RouterCase, Split } from './case.ts';

/** The splits as they were from one write to the next. */
export interface Version {
  /** Epoch ms. */
  readonly at: number;
  readonly splits: readonly Split[];
}

export interface Journal {
  /** Every version that differs from the one before. */
  versions(): readonly Version[];
  held(): readonly Held[];
  stop(): void;
}

const shareOf = ({ stable, canary }: Split): number => canary / (stable + canary);

/** What the canary gets of the two, 0 to 1; NaN where the places disagree, or nobody gets anything. */
export const shareIn = (splits: readonly Split[]): number => {
  const [first = Number.NaN, ...rest] = splits.map(shareOf);
  return rest.every((share) => Math.abs(share - first) < 0.0005) ? first : Number.NaN;
};

/** Watches from outside what the objects say: the action and its adapters are not asked. */
export const followSplits = async (
  kube: Kube,
  { watched, objects, splits }: RouterCase,
  namespace: string,
): Promise<Journal> => {
  const seen = new Map<string, KubeObject>();
  const versions: Version[] = [];
  const waiting = new Set(
    objects(namespace)
      .filter((object) => watched.includes(kindName(object)))
      .map((object) => `${kindName(object)}/${object.metadata.name}`),
  );
  const onObject = (kind: string) => (object: KubeObject, type: string) => {
    const name = `${kind}/${object.metadata.name}`;
    if (type === 'DELETED') seen.delete(name);
    else seen.set(name, object);
    waiting.delete(name);
    if (waiting.size > 0) return; // A watch begins with what is there, one by one.
    const now = splits([...seen.values()]);
    if (JSON.stringify(versions.at(-1)?.splits) !== JSON.stringify(now)) versions.push({ at: Date.now(), splits: now });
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
