// Increments of single series become one reading per scrape target and scrape, with its counts by route and status.

import { isHttpStatus } from '../promql/statuses.ts';
import { FAILED, keyOf, REQUESTS, type Reading, SUM, slowerThan } from '../rollout/model/readings.ts';
import { labelsOf, type Sample, type Series } from '../rollout/model/sample.ts';
import { isOn, type Signals } from '../rollout/model/signals.ts';
import type { Increment, Taken } from './increments.ts';
import { isProbeRoute, MOST_ROUTES, OTHER_ROUTES, routeOf } from './routes.ts';

export type Answer = Extract<Sample, { kind: 'counters' | 'buckets' }>;

/** Counters of one kind, by the word that keeps their cursors apart. */
export interface Side {
  readonly word: 'requests' | 'failures' | 'buckets' | 'sums';
  readonly series: readonly Series[];
}

/** Requests first. A bucket's id is `BOUND ID`. */
export const sidesOf = (answer: Answer): readonly Side[] => {
  if (answer.kind === 'counters')
    return [
      { word: 'requests', series: answer.requests },
      { word: 'failures', series: answer.failures },
    ];
  const finite = answer.buckets.filter(({ bound }) => Number.isFinite(bound));
  return [
    { word: 'requests', series: answer.buckets.filter(({ bound }) => !Number.isFinite(bound)) },
    { word: 'buckets', series: finite.map((one) => ({ ...one, id: `${one.bound} ${one.id}` })) },
    { word: 'sums', series: answer.sums ?? [] },
  ];
};

interface Options {
  readonly bounds: readonly (number | null)[];
  readonly signals: Signals | undefined;
  /** Those that are counted by name so far. */
  readonly routes: readonly string[];
}

interface Draft {
  readonly pod: string | null;
  from: number;
  readonly to: number;
  requests: number;
  readonly failures: number[];
  readonly counts: Record<string, number>;
}

/** `route` null: probes and scrapes. */
interface Labelled {
  readonly route: string | null;
  readonly status: string | null;
}

/** Adds new routes to `named` while there is room: label values are untrusted, and may be whole URLs. */
const labelled = (id: string, signals: Signals | undefined, named: Set<string>): Labelled => {
  if (signals === undefined) return { route: '', status: null };
  const labels = labelsOf(id);
  const route = routeOf(labels, signals.routeLabels);
  if (isOn(signals, 'exclude-probes') && isProbeRoute(route)) return { route: null, status: null };
  if (named.size < MOST_ROUTES) named.add(route);
  const status = labels.get(signals.statusLabel ?? '')?.toLowerCase() ?? '';
  return { route: named.has(route) ? route : OTHER_ROUTES, status: isHttpStatus(status) ? status : null };
};

const add = ({ counts }: Draft, what: string, route: string, amount: number): void => {
  counts[keyOf(what, route)] = (counts[keyOf(what, route)] ?? 0) + amount;
};

/**
 * Requests of one histogram series that were slower than each of its bounds. A version with other buckets is read at its next
 * higher bound, which never counts a fast request as slow.
 */
const addSlow = (
  draft: Draft,
  route: string,
  all: number,
  fast: ReadonlyMap<number, number>,
  { bounds }: Options,
): void => {
  const own = [...fast.keys()].sort((a, b) => a - b);
  const slow = (bound: number | undefined): number =>
    bound === undefined ? 0 : Math.max(0, all - (fast.get(bound) ?? 0));
  for (const bound of own) add(draft, slowerThan(bound), route, slow(bound));
  for (const [index, bound] of bounds.entries())
    draft.failures[index] = (draft.failures[index] ?? 0) + slow(own.find((one) => one >= (bound ?? 0)));
};

const momentOf = ({ to, pod }: Increment): string => `${to}|${pod}`;

/** By scrape and series: the increment of each bucket. */
const bucketsIn = (increments: readonly Increment[]): ReadonlyMap<string, ReadonlyMap<number, number>> => {
  const found = new Map<string, Map<number, number>>();
  for (const one of increments) {
    const at = one.id.indexOf(' ');
    const key = `${one.to}|${one.id.slice(at + 1)}`;
    found.set(key, (found.get(key) ?? new Map<number, number>()).set(Number(one.id.slice(0, at)), one.amount));
  }
  return found;
};

/** `taken`: the increments of `sidesOf(answer)`. A scrape that found only probes is a reading without requests. */
export const toReadings = (
  answer: Answer,
  taken: readonly Taken[],
  options: Options,
): { readonly readings: readonly Reading[]; readonly routes: readonly string[] } => {
  const [requests = [], second = [], sums = []] = taken.map(({ increments }) => increments);
  const [drafts, known, named] = [new Map<string, Draft>(), new Map<string, Labelled>(), new Set(options.routes)];
  const each = (
    increments: readonly Increment[],
    count: (draft: Draft, one: Increment, route: string) => void,
  ): void => {
    for (const one of increments) {
      const { pod, from, to, id } = one;
      const draft = drafts.get(momentOf(one)) ?? {
        pod,
        from,
        to,
        requests: 0,
        failures: options.bounds.map(() => 0),
        counts: {},
      };
      // A series that has just appeared has no earlier scrape of its own.
      draft.from = Math.max(draft.from, from);
      drafts.set(momentOf(one), draft);
      const labels = known.get(id) ?? labelled(id, options.signals, named);
      known.set(id, labels);
      if (labels.route !== null) count(draft, one, labels.route);
    }
  };
  const buckets = bucketsIn(answer.kind === 'buckets' ? second : []);
  each(requests, (draft, { id, to, amount }, route) => {
    const status = answer.kind === 'counters' ? known.get(id)?.status : null;
    draft.requests += amount;
    add(draft, REQUESTS, route, amount);
    if (status != null) add(draft, status, route, amount);
    if (answer.kind === 'buckets') addSlow(draft, route, amount, buckets.get(`${to}|${id}`) ?? new Map(), options);
  });
  each(answer.kind === 'counters' ? second : [], (draft, { amount }, route) => {
    draft.failures[0] = (draft.failures[0] ?? 0) + amount;
    add(draft, FAILED, route, amount);
  });
  each(sums, (draft, { amount }, route) => add(draft, SUM, route, amount));
  return { readings: [...drafts.values()].sort((a, b) => a.to - b.to), routes: [...named] };
};
