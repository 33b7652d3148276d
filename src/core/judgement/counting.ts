import type { ArmSeen, Doubt, MetricState, Tally } from '../rollout.ts';
import type { BucketSeries, Sample, Series } from '../sample.ts';
import type { Arm, Ms } from '../units.ts';
import type { Counts } from './clumps.ts';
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
  sum,
  type Taken,
  takeIncrements,
} from './increments.ts';
import type { Update } from './old-version.ts';

/** What one answer brought of one arm. */
export interface Counted {
  readonly cursors: Cursors;
  readonly doubts: readonly Doubt[];
  readonly lives: MetricState['lives'];
  /** By stream: what may be judged. null: no point was new. */
  readonly judged: readonly (Tally | null)[];
  /** The same of a stream by pod and reading, oldest first. */
  readonly countsOf: (stream: number) => readonly Counts[];
  /** Of the first stream: since the step began, and all of it. */
  readonly step: Tally;
  readonly all: Tally;
  readonly requests: readonly Increment[];
  /** How many pods counted them. */
  readonly pods: number;
  /** In `requests`. */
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
  readonly update?: Update | null;
  readonly seen: ArmSeen | null;
  /** When the look behind `seen` was begun. */
  readonly seenAt: Ms;
  readonly now: Ms;
}

type Answer = Extract<Sample, { kind: 'counters' | 'buckets' }>;

/** Counters of one kind, by the word that keeps their cursors apart. */
interface Side {
  readonly word: string;
  readonly series: readonly Series[];
}

const sidesOf = (answer: Answer, bounds: CountingScope['bounds']): readonly Side[] => {
  if (answer.kind === 'counters')
    return [
      { word: 'requests', series: answer.requests },
      { word: 'failures', series: answer.failures },
    ];
  const upTo = (bound: number): readonly BucketSeries[] => answer.buckets.filter((one) => one.bound === bound);
  const finite = bounds.filter((bound) => bound !== null);
  return [
    { word: 'requests', series: upTo(Number.POSITIVE_INFINITY) },
    ...finite.map((bound) => ({ word: `le ${bound}`, series: upTo(bound) })),
  ];
};

/** Folds one arm's raw points into increments, by the rules of docs/judgement.md: what a pod counted, once, and only while it was ours. */
export const countArm = (metric: MetricState, answer: Answer, options: CountingScope): Counted => {
  const { arm, since, stepSince = since, scrapeMs } = options;
  const isOwn = arm === 'canary' && options.stepSince === undefined;
  const sides = sidesOf(answer, options.bounds);
  const fell = sides.flatMap(({ word, series }) => fallen(metric.cursors, series, { scope: `${word}|${arm}`, since }));
  const pods = [...new Set(fell.map(({ pod }) => pod))];
  const judgedFalls = pods.map((pod) => {
    const isTold = fell.some((one) => one.pod === pod && one.isTold);
    return [pod, fallOf(metric, pod, { deep: isDeep(fell, pod), isTold }, options)] as const;
  });
  const falls: Falls = new Map(judgedFalls);
  const scope = { podScope: `pod|${arm}`, since, scrapeMs, falls, bornAfter: options.bornAfter };
  const taken = takeAll(metric.cursors, sides, scope, arm);
  const [requests, ...rest] = taken.sides;
  const sources = options.bounds.map((_, index) => rest[index]);
  const tallies = (of: (taken: Taken) => number): readonly Tally[] =>
    sources.map((source, index) => tallyOf(requests, source, options.bounds[index] ?? null, of));
  const mature = (side: Taken | undefined): readonly Increment[] =>
    (side?.increments ?? []).filter((one) => one.to > since && isJudged(one, taken.cursors, options));
  const isNew = taken.sides.some(({ increments }) => increments.length > 0);
  return {
    cursors: taken.cursors,
    doubts: doubtsAfter(metric, falls, options),
    lives: livesAfter(metric, falls, options),
    judged: tallies((side) => sum(mature(side))).map((tally) => (isNew ? tally : null)),
    countsOf: (index) => countsIn(mature(requests), mature(sources[index]), options.bounds[index] ?? null),
    step: tallies(({ increments }) => sum(increments.filter(({ to }) => to > stepSince)))[0] ?? NOTHING,
    // The canary's pods are the rollout's own: what they counted before they were first seen is harm too.
    all: tallies(({ increments, started }) => sum(increments) + (isOwn ? started : 0))[0] ?? NOTHING,
    requests: requests?.increments ?? [],
    pods: podsIn(sides[0]?.series ?? [], options),
    gap: gapOf(metric.cursors, taken.cursors, sides[0]?.series ?? [], { scope: `requests|${arm}`, falls }),
    failuresByPod: options.bounds[0] === null ? byPod(sources[0]?.increments ?? []) : {},
    dropped: judgedFalls.filter(([, fall]) => fall === 'drop').map(([pod]) => pod),
  };
};

const NOTHING: Tally = { requests: 0, failures: 0 };

/** A pod that is there has been scraped within one interval of any other, and a little. */
const SCRAPES_APART = 1.25;

/**
 * A store still tells of pods that are gone. Those of a release of the same version a moment ago have names like the canary's,
 * whose template has the same hash.
 */
const podsIn = (series: readonly Series[], { scrapeMs }: Pick<CountingScope, 'scrapeMs'>): number => {
  const last = new Map<string | null, Ms>();
  for (const { pod, points } of series) last.set(pod, Math.max(last.get(pod) ?? 0, points.at(-1)?.[0] ?? 0));
  const newest = Math.max(0, ...last.values());
  return [...last.values()].filter((at) => newest - at <= SCRAPES_APART * scrapeMs).length;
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

/** Failures are counted as such, or are what is not among the fast ones. */
const tallyOf = (
  requests: Taken | undefined,
  source: Taken | undefined,
  bound: number | null,
  of: (taken: Taken) => number,
): Tally => {
  const all = requests === undefined ? 0 : of(requests);
  const found = source === undefined ? 0 : of(source);
  return { requests: all, failures: bound === null ? found : Math.max(0, all - found) };
};

const countsIn = (
  requests: readonly Increment[],
  source: readonly Increment[],
  bound: number | null,
): readonly Counts[] => {
  const readingOf = ({ to, pod }: Increment): string => `${to}|${pod}`;
  const ofSource = Map.groupBy(source, readingOf);
  const counts = [...Map.groupBy(requests, readingOf)].map(([reading, own]): Counts => {
    const [all, found] = [sum(own), sum(ofSource.get(reading) ?? [])];
    const failures = bound === null ? Math.min(all, found) : Math.max(0, all - found);
    return { pod: own[0]?.pod ?? '', at: own[0]?.to ?? 0, requests: all, failures };
  });
  return counts.sort((a, b) => a.at - b.at);
};

const isYoung = ({ pod, to }: Increment, cursors: Cursors, { arm, ignoreFirstMs }: CountingScope): boolean =>
  to <= (seenSince(cursors, `pod|${arm}`, pod) ?? 0) + ignoreFirstMs;

const mayBeOld = ({ pod, from }: Increment, cursors: Cursors, { arm, update }: CountingScope): boolean =>
  update != null && from < update.to && (pod === null || (seenSince(cursors, `pod|${arm}`, pod) ?? 0) <= update.from);

const isJudged = (one: Increment, cursors: Cursors, options: CountingScope): boolean =>
  !isYoung(one, cursors, options) && !mayBeOld(one, cursors, options);

/** The canary's pods that were read more than once. Those that start for the next weight are ready before they can show a failure. */
export const countedPods = ({ cursors }: MetricState): number => {
  const timesOf = (scope: string): readonly Ms[] =>
    Object.entries(cursors).flatMap(([key, [at]]) => (key.startsWith(`${scope}|canary|`) ? [at] : []));
  const newest = timesOf('requests').reduce((latest, at) => Math.max(latest, at), 0);
  return timesOf('pod').filter((since) => since < newest).length;
};

const byPod = (increments: readonly Increment[]): Readonly<Record<string, number>> => {
  const found = new Map<string, number>();
  for (const { pod, amount } of increments)
    if (pod !== null && amount > 0) found.set(pod, (found.get(pod) ?? 0) + amount);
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
export const withLives = (metric: MetricState, arm: Arm, lives: ArmSeen['lives']): MetricState => {
  if (lives === null || metric.streams.length === 0) return metric;
  const known = Object.entries(lives).flatMap(([pod, life]) => {
    const key = lifeKey(arm, pod);
    const isKept = metric.lives[key] !== undefined && seenSince(metric.cursors, `pod|${arm}`, pod) !== null;
    return isKept ? [] : [[key, life] as const];
  });
  return { ...metric, lives: { ...metric.lives, ...Object.fromEntries(known) } };
};
