import type { BucketSeries, Sample, Series } from '../../../rollout/model/sample.ts';
import type { Ms } from '../../../util/units.ts';
import { isTold, twinsOf } from './twins.ts';

type Points = Series['points'];

/** One counter as its pod told it. `series` has the readings that may still be asked for, and always the last. */
interface Track<Kind> {
  readonly series: Kind;
  readonly first: Points[number];
}

/** The clocks of store and runner may differ by so much: within it, a point that is out of order is no restart. */
const SKEW_MS: Ms = 10_000;

/** The store's points before the first reading and after the last one, and the readings between. */
const spliced = (stored: Points, { series: { points }, first }: Track<Series>): Points => {
  const last = points.at(-1) ?? first;
  return [
    ...stored.filter(([at, value]) => at < first[0] - (value > first[1] ? SKEW_MS : 0)),
    ...points,
    ...stored.filter(([at, value]) => at > last[0] + (value < last[1] ? SKEW_MS : 0)),
  ];
};

const withReading = <Kind extends Series>(track: Track<Kind> | undefined, read: Kind, from: Ms): Track<Kind> => {
  if (track === undefined) return { series: read, first: read.points[0] ?? [0, 0] };
  const known = track.series.points;
  const all = [...known, ...read.points.filter(([at]) => at > (known.at(-1)?.[0] ?? 0))];
  const start = all.findLastIndex(([at]) => at <= from);
  return { ...track, series: { ...read, points: all.slice(Math.max(0, start)) } };
};

const keyOf = (id: string, one: Series | BucketSeries): string => ('bound' in one ? `${one.bound} ${id}` : id);

type Join<Kind> = (stored: readonly Kind[], read: readonly Kind[], from: Ms) => readonly Kind[];

/** A counter keeps the id that it was first handed on by: under a second one all of it would count again. */
const createSide = <Kind extends Series>(): Join<Kind> => {
  const tracks = new Map<string, Track<Kind>>();
  /** The pod's id by the store's, and the id that is handed on by the pod's. */
  const [twins, names] = [new Map<string, string>(), new Map<string, string>()];
  return (stored, read, from) => {
    for (const one of read) tracks.set(keyOf(one.id, one), withReading(tracks.get(keyOf(one.id, one)), one, from));
    const [strangers, paired] = [stored.filter(({ id }) => !twins.has(id)), new Set(twins.values())];
    const single = [...tracks.values()].map(({ series }) => series).filter(({ id }) => !paired.has(id));
    for (const [id, own] of twinsOf(strangers, single)) {
      twins.set(id, own);
      names.set(own, names.get(own) ?? id);
    }
    for (const { id } of read) names.set(id, names.get(id) ?? id);
    const joined = new Map(stored.map((one) => [keyOf(twins.get(one.id) ?? one.id, one), one]));
    for (const [key, track] of tracks) {
      const { series } = track;
      const theirs = joined.get(key);
      if (theirs !== undefined || (series.points.at(-1)?.[0] ?? 0) >= from)
        joined.set(key, {
          ...series,
          id: names.get(series.id) ?? series.id,
          points: spliced(theirs?.points ?? [], track),
        });
    }
    return [...joined.values()];
  };
};

export type Joining = (stored: Sample, read: Sample | undefined, from: Ms) => Sample;

/** For one metric of one arm: the store's answer, with what the pods have counted since. */
export const createJoining = (): Joining => {
  const [requests, failures, buckets] = [createSide<Series>(), createSide<Series>(), createSide<BucketSeries>()];
  const sums = createSide<Series>();
  return (stored, read, from) => {
    const { metric, arm } = stored;
    const { kind } = stored.kind === 'no-data' && isTold(read) ? read : stored;
    const [theirs, own] = [sidesOf(stored), sidesOf(read)];
    if (kind === 'buckets') {
      const joined = sums(theirs.sums, own.sums, from);
      const found = joined.length > 0 ? { sums: joined } : {};
      return { metric, arm, kind, buckets: buckets(theirs.buckets, own.buckets, from), ...found };
    }
    if (kind !== 'counters') return stored;
    return {
      metric,
      arm,
      kind,
      requests: requests(theirs.requests, own.requests, from),
      failures: failures(theirs.failures, own.failures, from),
    };
  };
};

interface Sides {
  readonly requests: readonly Series[];
  readonly failures: readonly Series[];
  readonly buckets: readonly BucketSeries[];
  readonly sums: readonly Series[];
}

const sidesOf = (sample: Sample | undefined): Sides => ({
  requests: [],
  failures: [],
  buckets: [],
  sums: [],
  ...sample,
});
