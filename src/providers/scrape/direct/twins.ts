import { labelsOf, type Sample, type Series } from '../../../rollout/model/sample.ts';

/** An answer that has counters. */
export type Told = Extract<Sample, { kind: 'counters' | 'buckets' }>;

export const isTold = (sample: Sample | undefined): sample is Told =>
  sample?.kind === 'counters' || sample?.kind === 'buckets';

export type Labels = ReadonlyMap<string, string>;

/** Target labels, which vary with the scrape config. */
const OF_TARGET: readonly string[] = ['namespace', 'container'];

/** Prometheus adds labels and renames conflicting pod labels, unless `honor_labels` is set. */
const isWithin = (own: Labels, stored: Labels): boolean =>
  [...own].every(
    ([name, value]) =>
      OF_TARGET.includes(name) ||
      (stored.get(`exported_${name}`) ?? stored.get(name) ?? stored.get(name.replace(/^exported_/, ''))) === value,
  );

type Named = Pick<Series, 'id' | 'pod'>;

/** Maps each Prometheus series id to the same counter's id on its pod, if present. */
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
