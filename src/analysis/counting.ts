import { isHttpStatus } from '../promql/statuses.ts';
import { FAILED, keyOf, REQUESTS, type Reading, SUM, slowerThan } from '../rollout/model/readings.ts';
import type { ArmStatus, Doubt, MetricState, Rollout, Tally } from '../rollout/model/rollout.ts';
import { labelsOf, type Sample, type Series } from '../rollout/model/sample.ts';
import { isOn, type Signals } from '../rollout/model/signals.ts';
import type { Arm, Ms } from '../util/units.ts';
import { addTallies } from './evidence.ts';
import { withoutGenerated } from './generated.ts';
import {
  type Cursors,
  type Depth,
  type Fall,
  type Falls,
  fallen,
  type Gap,
  gapOf,
  type Increment,
  restarted,
  type Scope,
  seenSince,
  type Taken,
  takeIncrements,
} from './increments.ts';
import { subjectOf } from './metric-state.ts';
import { type OwnChecks, withoutProbes } from './probes.ts';
import { isProbeRoute, MOST_ROUTES, OTHER_ROUTES, routeOf } from './routes.ts';

/** What one answer brought of one arm. */
export interface Counted {
  readonly cursors: Cursors;
  readonly doubts: readonly Doubt[];
  readonly lives: MetricState['lives'];
  /** The new scrapes, oldest first, and those of them that may be analysed. */
  readonly readings: readonly Reading[];
  readonly analysed: readonly Reading[];
  /** The routes that are counted by name. */
  readonly routes: readonly string[];
  /** Of the first stream: since the step began, and all of it. */
  readonly step: Tally;
  readonly all: Tally;
  /** How many pods counted them. */
  readonly pods: number;
  /** The oldest of these pods' newest scrapes; null: there are none. */
  readonly scrapedUntil: Ms | null;
  /** In the requests. */
  readonly gap: Gap;
  readonly failuresByPod: Readonly<Record<string, number>>;
  /** Pods whose counters went down although they did not begin anew. */
  readonly dropped: readonly string[];
}

export interface CountingScope {
  readonly arm: Arm;
  /** By stream: the bound, or null for failures. */
  readonly bounds: readonly (number | null)[];
  /** Counting starts here where there is no cursor yet, and the step's tallies do. */
  readonly since: Ms;
  /** Of a store of buckets: where the step's tallies start instead. What it has from before `since` is not of this rollout. */
  readonly stepSince?: Ms;
  readonly scrapeMs: Ms;
  readonly ignoreFirstMs: Ms;
  /** As in `Scope`. */
  readonly bornAfter?: Ms | undefined;
  readonly isNew?: (series: Series) => boolean;
  readonly firstSince?: Ms | undefined;
  /** Scrapes after this are analysed; absent: those after `since`. */
  readonly analysedSince?: Ms;
  /** Of a preset. */
  readonly signals?: Signals | undefined;
  /** The requests of the action's own checks. */
  readonly checks?: OwnChecks | undefined;
  readonly update?: Update | null;
  readonly seen: ArmStatus | null;
  /** When the look behind `seen` was begun. */
  readonly seenAt: Ms;
  readonly now: Ms;
}

/** Folds one arm's raw points into readings, by the rules of docs/concepts/canary-analysis.md: what a pod counted, once, and only while it was ours. */
export const countArm = (metric: MetricState, answer: Answer, options: CountingScope): Counted => {
  const { arm, since, stepSince = since, analysedSince = since, bounds, signals } = options;
  const sides = sidesOf(answer);
  const falls = fallsOf(metric, sides, options);
  const taken = takeAll(metric.cursors, sides, { ...options, podScope: `pod|${arm}`, falls }, arm);
  const routes = metric.routes ?? signals?.routes ?? [];
  const read = toReadings(answer, taken.sides, { bounds, signals, routes });
  const { generated, kind } = answer;
  const load = { arm, signals, generated: generated ?? [], series: sides[0]?.series ?? [] };
  const others = withoutGenerated(read.readings, taken.cursors, { ...load, isHistogram: kind === 'buckets' });
  const { readings, cursors } = withoutProbes(others.readings, others.cursors, options);
  const all = tallyOf(readings);
  const scrapes = newestScrapes(sides[0]?.series ?? [], options);
  // The canary's pods are the rollout's own: what they counted before their first scrape is harm too, unless it may be `load`.
  const [started = 0, failed = 0] = taken.sides.map((side) => side.started);
  const first = { requests: started, failures: answer.kind === 'counters' ? failed : 0 };
  return {
    cursors,
    doubts: doubtsAfter(metric, falls, options),
    lives: livesAfter(metric, falls, options),
    readings,
    analysed: readings.filter((one) => one.to > analysedSince && isJudged(one, cursors, options)),
    routes: read.routes,
    step: tallyOf(readings.filter(({ to }) => to > stepSince)),
    all: signals === undefined && generated === undefined ? addTallies(all, first) : all,
    pods: scrapes.length,
    scrapedUntil: scrapes.length === 0 ? null : Math.min(...scrapes),
    gap: gapOf(metric.cursors, cursors, sides[0]?.series ?? [], { scope: `requests|${arm}`, falls }),
    failuresByPod: bounds[0] === null ? byPod(readings) : {},
    dropped: [...falls].flatMap(([pod, fall]) => (fall === 'drop' ? [pod] : [])),
  };
};

/** Deletes the cursors that lie at or before their series' end. `ends` is by series id. */
export const forgetCursors = (cursors: Cursors, sample: Sample, ends: ReadonlyMap<string, Ms>): Cursors => {
  if (ends.size === 0 || (sample.kind !== 'counters' && sample.kind !== 'buckets')) return cursors;
  const kept = { ...cursors };
  for (const { word, series } of sidesOf(sample)) {
    for (const { id } of series) {
      const key = `${word}|${sample.arm}|${id}`;
      const end = ends.get(word === 'buckets' ? id.slice(id.indexOf(' ') + 1) : id);
      if (end !== undefined && (kept[key]?.[0] ?? end) <= end) delete kept[key];
    }
  }
  return kept;
};

/** Of one stream. */
export const tallyOf = (readings: readonly Pick<Reading, 'requests' | 'failures'>[], stream = 0): Tally => ({
  requests: readings.reduce((total, { requests, failures }) => total + (stream < failures.length ? requests : 0), 0),
  failures: readings.reduce((total, { failures }) => total + (failures[stream] ?? 0), 0),
});

const fallsOf = (metric: MetricState, sides: readonly Side[], options: CountingScope): Falls => {
  const { arm, since } = options;
  const fell = sides
    .filter(({ word }) => word !== 'sums')
    .flatMap(({ word, series }) => fallen(metric.cursors, series, { scope: `${word}|${arm}`, since }));
  return new Map(
    [...new Set(fell.map(({ pod }) => pod))].map((pod) => {
      const isTold = fell.some((one) => one.pod === pod && one.isTold);
      return [pod, fallOf(metric, pod, { deep: isDeep(fell, pod), isTold }, options)];
    }),
  );
};

/** A pod that is there has been scraped within one interval of any other, and a little. */
const SCRAPES_APART = 1.25;

/**
 * A store still tells of pods that are gone. Those of a release of the same version a moment ago have names like the canary's,
 * whose template has the same hash.
 */
const newestScrapes = (series: readonly Series[], { scrapeMs }: Pick<CountingScope, 'scrapeMs'>): readonly Ms[] => {
  const last = new Map<string | null, Ms>();
  for (const { pod, points } of series) last.set(pod, Math.max(last.get(pod) ?? 0, points.at(-1)?.[0] ?? 0));
  const newest = Math.max(0, ...last.values());
  return [...last.values()].filter((at) => newest - at <= SCRAPES_APART * scrapeMs);
};

const takeAll = (
  cursors: Cursors,
  sides: readonly Side[],
  scope: Omit<Scope, 'scope'>,
  arm: Arm,
): { readonly cursors: Cursors; readonly sides: readonly Taken[] } =>
  sides.reduce<{ cursors: Cursors; sides: readonly Taken[] }>(
    (done, { word, series }) => {
      const side = { ...scope, scope: `${word}|${arm}` };
      const taken = takeIncrements(restarted(done.cursors, series, side), series, side);
      return { cursors: taken.cursors, sides: [...done.sides, taken] };
    },
    { cursors, sides: [] },
  );

const isYoung = ({ pod, to }: Reading, cursors: Cursors, { arm, ignoreFirstMs }: CountingScope): boolean =>
  ignoreFirstMs > 0 && to <= (seenSince(cursors, `pod|${arm}`, pod) ?? 0) + ignoreFirstMs;

const mayBeOld = ({ pod, from }: Reading, cursors: Cursors, { arm, update }: CountingScope): boolean =>
  update != null && from < update.to && (pod === null || (seenSince(cursors, `pod|${arm}`, pod) ?? 0) <= update.from);

const isJudged = (one: Reading, cursors: Cursors, options: CountingScope): boolean =>
  !isYoung(one, cursors, options) && !mayBeOld(one, cursors, options);

/** The canary's pods that were read more than once. Those that start for the next weight are ready before they can show a failure. */
export const countedPods = ({ cursors }: MetricState): number => {
  const timesOf = (scope: string): readonly Ms[] =>
    Object.entries(cursors).flatMap(([key, [at]]) => (key.startsWith(`${scope}|canary|`) ? [at] : []));
  const newest = timesOf('requests').reduce((latest, at) => Math.max(latest, at), 0);
  return timesOf('pod').filter((since) => since < newest).length;
};

const byPod = (readings: readonly Reading[]): Readonly<Record<string, number>> => {
  const found = new Map<string, number>();
  for (const {
    pod,
    failures: [failed = 0],
  } of readings)
    if (pod !== null && failed > 0) found.set(pod, (found.get(pod) ?? 0) + failed);
  return Object.fromEntries(found);
};

// --- counters that went down ----------------------------------------------------

/** Nobody begins anew above half of what was counted before; a store that lags does. */
const isDeep = (fell: readonly Depth[], pod: string): boolean => {
  const own = fell.filter((one) => one.pod === pod);
  const total = (of: (one: Depth) => number): number => own.reduce((all, one) => all + of(one), 0);
  return total(({ after }) => after) * 2 < total(({ before }) => before);
};

/** Whether the pod began anew can only be told by a look at it that is later than the fall. */
const fallOf = (
  metric: MetricState,
  pod: string,
  { deep, isTold }: { readonly deep: boolean; readonly isTold: boolean },
  { arm, seen, seenAt }: CountingScope,
): Fall => {
  const doubt = metric.doubts.find((one) => one.pod === pod && one.arm === arm);
  const lives = seen?.lives ?? null;
  if (doubt === undefined || lives === null || seenAt <= doubt.since) return 'wait';
  const life = Object.hasOwn(lives, pod) ? lives[pod] : undefined;
  const known = metric.lives[lifeKey(arm, pod)];
  if (deep && life !== undefined && known !== undefined && life !== known) return 'reset';
  return isTold ? 'restart' : 'drop';
};

const lifeKey = (arm: Arm, pod: string): string => `${arm}|${pod}`;

const doubtsAfter = (metric: MetricState, falls: Falls, { arm, now }: CountingScope): readonly Doubt[] => {
  const others = metric.doubts.filter((one) => one.arm !== arm);
  const waiting = [...falls].flatMap(([pod, fall]) => (fall === 'wait' ? [pod] : []));
  return [
    ...others,
    ...waiting.map(
      (pod) => metric.doubts.find((one) => one.arm === arm && one.pod === pod) ?? { arm, pod, since: now },
    ),
  ];
};

/** Counters that began anew are of the life that was seen then; so are those of a pod that was never looked at before. */
const livesAfter = (metric: MetricState, falls: Falls, { arm, seen }: CountingScope): MetricState['lives'] => {
  const lives = seen?.lives ?? {};
  const seenAnew = [...falls].flatMap(([pod, fall]) => {
    const key = lifeKey(arm, pod);
    const life = Object.hasOwn(lives, pod) ? lives[pod] : undefined;
    const isNews = fall === 'reset' || (fall === 'drop' && metric.lives[key] === undefined);
    return isNews && life !== undefined ? [[key, life] as const] : [];
  });
  return seenAnew.length === 0 ? metric.lives : { ...metric.lives, ...Object.fromEntries(seenAnew) };
};

/**
 * The life that the counters of each pod belong to, from a look that read pods: the newest as long as nothing of the pod
 * was counted, and from then on the one that it was counted in.
 */
export const withLives = (metric: MetricState, arm: Arm, lives: ArmStatus['lives']): MetricState => {
  if (lives === null || metric.streams.length === 0) return metric;
  const known = Object.entries(lives).flatMap(([pod, life]) => {
    const key = lifeKey(arm, pod);
    const isKept = metric.lives[key] !== undefined && seenSince(metric.cursors, `pod|${arm}`, pod) !== null;
    return isKept ? [] : [[key, life] as const];
  });
  return { ...metric, lives: { ...metric.lives, ...Object.fromEntries(known) } };
};

// Increments of single series become one reading per scrape target and scrape, with its counts by route and status.

type Answer = Extract<Sample, { kind: 'counters' | 'buckets' }>;

/** Counters of one kind, by the word that keeps their cursors apart. */
interface Side {
  readonly word: 'requests' | 'failures' | 'buckets' | 'sums';
  readonly series: readonly Series[];
}

/** Requests first. A bucket's id is `BOUND ID`. */
const sidesOf = (answer: Answer): readonly Side[] => {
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
const toReadings = (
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

/** Until when stable's series may count the old version, and since when a pod that appears is of the new one. */
interface Update {
  readonly from: Ms;
  readonly to: Ms;
}

/**
 * The first scrape after stable's update has the old version's last requests too. Where the release is the fix, those are
 * failures. null: what the arm counts now is of one version.
 */
export const updateOf = (rollout: Rollout, arm: Arm): Update | null => {
  const { committedAt, stage, plan } = rollout;
  if (arm !== 'stable' || committedAt === null || subjectOf(rollout) !== 'stable') return null;
  if (stage.name === 'read-stable' || stage.name === 'await-stable')
    return { from: committedAt, to: Number.POSITIVE_INFINITY };
  // `return-some` lasts two scrapes; without a router there is none.
  const isFirst = stage.name === 'return-some' || !plan.abilities.allTraffic || plan.target.selectors !== undefined;
  return isFirst ? { from: committedAt, to: stage.since } : null;
};
