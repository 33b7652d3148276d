import { labelsOf, type Sample, type Series } from '../../../rollout/model/sample.ts';

/** An answer that has counters. */
export type Told = Extract<Sample, { kind: 'counters' | 'buckets' }>;

export const isTold = (sample: Sample | undefined): sample is Told =>
  sample?.kind === 'counters' || sample?.kind === 'buckets';

export type Labels = ReadonlyMap<string, string>;

/** Of the target, not of the counter: each store writes them in its own way. */
const OF_TARGET: readonly string[] = ['namespace', 'container'];

/** A store adds labels, and renames those of the pod that are in their way; with `honor_labels` it does not. */
const isWithin = (own: Labels, stored: Labels): boolean =>
  [...own].every(
    ([name, value]) =>
      OF_TARGET.includes(name) ||
      (stored.get(`exported_${name}`) ?? stored.get(name) ?? stored.get(name.replace(/^exported_/, ''))) === value,
  );

type Named = Pick<Series, 'id' | 'pod'>;

/** For each id of the store the id that the same counter has on its pod's page, where it is there. */
export const twinsOf = (stored: readonly Named[], own: readonly Named[]): ReadonlyMap<string, string> => {
  const read = [...new Set(own.map(({ id }) => id))].map((id) => ({ id, labels: labelsOf(id) }));
  const byPod = Map.groupBy(
    read.sort((a, b) => b.labels.size - a.labels.size),
    ({ labels }) => labels.get('pod') ?? null,
  );
  const ids = new Set(stored.filter(({ pod }) => byPod.has(pod)).map(({ id }) => id));
  return new Map(
    [...ids].flatMap((id) => {
      const labels = labelsOf(id);
      const twin = byPod.get(labels.get('pod') ?? null)?.find((one) => isWithin(one.labels, labels));
      return twin === undefined ? [] : [[id, twin.id] as const];
    }),
  );
};
