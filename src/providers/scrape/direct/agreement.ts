import { readSelector } from '../../../promql/selectors.ts';
import { labelsOf, type Series } from '../../../rollout/model/sample.ts';
import type { CounterQuery } from '../counters.ts';
import { type Told, twinsOf } from './twins.ts';

/** A counter this low may have started after the last Prometheus scrape. */
const JUST_BEGUN = 3;

export const requestsIn = (told: Told): readonly Series[] =>
  told.kind === 'counters' ? told.requests : told.buckets.filter(({ bound }) => !Number.isFinite(bound));

export const lastOf = ({ points }: Series): Series['points'][number] => points.at(-1) ?? [0, 0];

/** The series present in their pod's latest scrape. */
const currentIn = (series: readonly Series[]): readonly Series[] =>
  [...Map.groupBy(series, ({ pod }) => pod).values()].flatMap((ofPod) => {
    const newest = Math.max(...ofPod.map((one) => lastOf(one)[0]));
    return ofPod.filter((one) => lastOf(one)[0] === newest);
  });

/**
 * Whether the pods, scraped after Prometheus was queried, expose the same counters. Relabelling, dropped or duplicated
 * series would give the selector a different meaning.
 */
export const agree = (query: CounterQuery, stored: Told, read: Told): boolean => {
  const [inStore, onPages] = [stored, read].map((told) => new Set(requestsIn(told).map(({ pod }) => pod)));
  const isShared = ({ pod }: Series): boolean => inStore?.has(pod) === true && onPages?.has(pod) === true;
  const [theirs, own] = [requestsIn(stored).filter(isShared), requestsIn(read).filter(isShared)];
  const twins = twinsOf(theirs, own);
  const paired = new Set(twins.values());
  const values = new Map(own.map((one) => [one.id, lastOf(one)[1]]));
  const asked = labelsMatched(query);
  const isAlike = (one: Series): boolean => {
    const twin = twins.get(one.id);
    if (twin === undefined || (values.get(twin) ?? 0) < lastOf(one)[1]) return false;
    const [a, b] = [labelsOf(one.id), labelsOf(twin)];
    return asked.every((label) => a.get(label) === b.get(label));
  };
  return (
    twins.size > 0 &&
    paired.size === twins.size &&
    currentIn(theirs).every(isAlike) &&
    own.every((one) => paired.has(one.id) || lastOf(one)[1] <= JUST_BEGUN) &&
    hasFailures(stored, read, isShared)
  );
};

/** Failures may be another metric, which somebody else counts. */
const hasFailures = (stored: Told, read: Told, isShared: (series: Series) => boolean): boolean => {
  if (stored.kind !== 'counters' || read.kind !== 'counters') return true;
  const theirs = stored.failures.filter((one) => one.pod === null || isShared(one));
  return theirs.length === 0 || twinsOf(theirs, read.failures).size > 0;
};

const labelsMatched = (query: CounterQuery): readonly string[] =>
  (query.kind === 'latency' ? [query.histogram] : [query.requests, query.failures])
    .map(readSelector)
    .flatMap((selector) => (selector.ok ? selector.value.matchers.map(({ label }) => label) : []));
