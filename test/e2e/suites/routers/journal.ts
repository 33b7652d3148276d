import type { KubeObject } from '../../harness/json.ts';
import { getCollectionPath, getQualifiedKindName } from '../../harness/kinds.ts';
import type { E2eKubeClient } from '../../harness/kube.ts';
import type { WeightSpan } from '../../harness/weight-watch.ts';
import type { ObservedSplit, RouterCase } from './case.ts';

/** The traffic splits between one write and the next. */
export interface SplitSnapshot {
  /** The epoch ms at which the watch saw these splits. */
  readonly at: number;
  readonly splits: readonly ObservedSplit[];
}

export interface SplitJournal {
  /** Returns each snapshot that differs from the previous one. */
  versions(): readonly SplitSnapshot[];
  held(): readonly WeightSpan[];
  stop(): void;
}

const computeSplitShare = ({ stable, canary }: ObservedSplit): number => canary / (stable + canary);

/**
 * Returns the canary's share (0 to 1) of the traffic to both versions. Returns NaN if the splits disagree, or if
 * neither version has any weight.
 */
export const computeCommonCanaryShare = (splits: readonly ObservedSplit[]): number => {
  const [first = Number.NaN, ...rest] = splits.map(computeSplitShare);
  return rest.every((share) => Math.abs(share - first) < 0.0005) ? first : Number.NaN;
};

/** Watches the router's objects and records their splits, independently of the action and its route adapters. */
export const watchRouterSplits = async (
  kube: E2eKubeClient,
  { watched, objects, splits }: RouterCase,
  namespace: string,
): Promise<SplitJournal> => {
  const objectsByName = new Map<string, KubeObject>();
  const versions: SplitSnapshot[] = [];
  const unseenObjects = new Set(
    objects(namespace)
      .filter((object) => watched.includes(getQualifiedKindName(object)))
      .map((object) => `${getQualifiedKindName(object)}/${object.metadata.name}`),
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
    watched.map((kind) => kube.watch(getCollectionPath(kind, namespace), null, onObject(kind))),
  );
  return {
    versions: () => versions,
    held: () =>
      versions.map((version, index) => ({
        weight: computeCommonCanaryShare(version.splits),
        from: version.at,
        to: versions[index + 1]?.at ?? Number.POSITIVE_INFINITY,
      })),
    stop: () => {
      for (const stop of stops) stop();
    },
  };
};
