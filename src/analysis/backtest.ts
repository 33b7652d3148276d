import type { Backtest, Remedy } from '../rollout/model/forecast.ts';
import type { Evidence } from '../rollout/model/metric.ts';
import type { Calibration, PlannedAnalysis } from '../rollout/model/plan.ts';
import type { Tally } from '../rollout/model/rollout.ts';
import type { Ms } from '../util/units.ts';
import { findObviousFailure } from './backstop.ts';
import { addTallies, addTick, NO_EVIDENCE, NONE } from './evidence.ts';
import type { PodTick } from './history.ts';
import { type Bench, type Case, type EvidenceSpec, judge, ODDS, settingsOf } from './verdict.ts';

// A/A backtest: the analysis replayed on stable's history.

/** The guarantee of the balanced odds: more is a sign that failures do not split between pods as they should. */
export const TOLERATED_ALARMS = 1 / 30;

/**
 * Replays the judge on stable's past: each pod in turn as the canary against the others, in windows as long as the plan,
 * one after another, the last ending where the past does. Where the plan is longer than the past, its first part.
 */
export const runBacktest = (past: readonly PastMetric[], course: Course): Backtest => {
  const grid = gridOf(past, course);
  if (grid === null) return { kind: 'impossible', why: 'short' };
  if (grid.pods.length < 2) return { kind: 'impossible', why: 'pods' };
  const trials = trialsOf(grid, course);
  if (trials.length === 0) return { kind: 'impossible', why: 'short' };
  const verdicts = trials.map((trial) => ({ trial, ...replay(grid, past, course, trial) }));
  const alarms = verdicts.filter(({ rolledBack }) => rolledBack);
  const isTooMany = alarms.length > TOLERATED_ALARMS * trials.length;
  return {
    kind: 'replayed',
    pods: new Set(trials.map(({ pod }) => pod)).size,
    windowMs: windowCells(grid, course) * course.sampleMs,
    releases: trials.length,
    rolledBack: alarms.length,
    held: verdicts.filter(({ held, rolledBack }) => held && !rolledBack).length,
    byMetric: counts(verdicts.flatMap(({ loud }) => loud)),
    remedies: isTooMany ? remedies({ grid, past, course, alarms, releases: trials.length }) : [],
  };
};

const counts = (names: readonly string[]): Readonly<Record<string, number>> => {
  const found = new Map<string, number>();
  for (const name of names) found.set(name, (found.get(name) ?? 0) + 1);
  return Object.fromEntries(found);
};

// --- the replay -------------------------------------------------------------------

interface Verdict {
  readonly rolledBack: boolean;
  readonly held: boolean;
  /** Metrics that spoke loudest for a rollback. */
  readonly loud: readonly string[];
}

/** One stream: its evidence, and what one arm brought and waits for the other. */
interface Running {
  readonly evidence: Evidence;
  readonly subject: Tally | null;
  readonly reference: Tally | null;
}

const BEGIN: Running = { evidence: NO_EVIDENCE, subject: null, reference: null };

const replay = (grid: Grid, past: readonly PastMetric[], course: Course, { pod, from, to }: Trial): Verdict => {
  let running = grid.metrics.map((streams) => streams.map(() => BEGIN));
  const loud = new Set<string>();
  let held = false;
  for (let cell = from; cell < to; cell += 1) {
    const step = stepAt(course, (cell - from) * course.sampleMs);
    running = past.map((metric, index) =>
      (grid.metrics[index] ?? []).map((stream, at) => {
        const before = running[index]?.[at] ?? BEGIN;
        const next = withCell(before, stream, pod, cell);
        if (next.subject === null || next.reference === null) return next;
        const tick = { step, subject: next.subject, reference: next.reference, frozen: null };
        const settings = settingsOf(metric.spec, metric.calibration, course.steps.length, stream.bound);
        return { ...BEGIN, evidence: addTick(before.evidence, tick, settings) };
      }),
    );
    if (!mayMatter(running, course)) continue;
    const verdicts = judge(casesOf(grid, past, running), benchOf(past, course));
    const failing = past.filter((_, index) => verdicts[index]?.kind === 'failed');
    for (const { spec } of failing) loud.add(spec.name);
    if (failing.some(({ spec }) => !spec.dryRun)) return { rolledBack: true, held, loud: [...loud] };
    // Suspicion holds nothing before the time of a step is up.
    const isEnd = cell + 1 === to || stepAt(course, (cell + 1 - from) * course.sampleMs) !== step;
    held ||= isEnd && verdicts.some(({ kind }, index) => kind === 'held' && past[index]?.spec.dryRun === false);
  }
  return { rolledBack: false, held, loud: [...loud] };
};

/** A mean is never above the largest of what it is the mean of: below the limits with all of these, there is nothing to judge. */
const mayMatter = (running: readonly (readonly Running[])[], { judgement }: Course): boolean => {
  const limit = Math.log(Math.min(judgement.holdOdds, judgement.rollbackOdds));
  const isHigh = (logs: readonly number[]): boolean => logs.some((log) => log >= limit);
  return running.some((streams) =>
    streams.some(
      ({ evidence }) =>
        evidence.starts.some(({ logs }) => isHigh(logs)) ||
        isHigh(evidence.ceiling.subject) ||
        findObviousFailure(evidence, null) !== null,
    ),
  );
};

/** Both arms count over the same time. */
const withCell = (before: Running, { pods, all }: StreamGrid, pod: number, cell: number): Running => {
  const own = pods[pod];
  const mine = tallyAt(own, cell);
  const every = tallyAt(all, cell);
  const others = { requests: every.requests - mine.requests, failures: every.failures - mine.failures };
  const [ownCount, allCount] = [own?.brought[cell] ?? 0, all.brought[cell] ?? 0];
  return {
    evidence: before.evidence,
    subject: ownCount === 0 ? before.subject : addTallies(before.subject ?? NONE, mine),
    reference: allCount === ownCount ? before.reference : addTallies(before.reference ?? NONE, others),
  };
};

const stepAt = ({ steps }: Course, ms: Ms): number => {
  let end = 0;
  const index = steps.findIndex((step) => {
    end += step.ms;
    return ms < end;
  });
  return index < 0 ? steps.length - 1 : index;
};

const BOTH = { stable: NONE, canary: NONE };
const IDLE = { stable: null, canary: null };

const casesOf = (grid: Grid, past: readonly PastMetric[], running: readonly (readonly Running[])[]): readonly Case[] =>
  past.map(({ spec }, index) => ({
    spec,
    state: {
      step: BOTH,
      failuresByPod: {},
      streams: (grid.metrics[index] ?? []).map(({ bound }, at) => ({
        bound,
        pending: IDLE,
        total: BOTH,
        evidence: running[index]?.[at]?.evidence ?? NO_EVIDENCE,
      })),
    },
  }));

const benchOf = (past: readonly PastMetric[], { judgement, steps }: Course): Bench => ({
  judgement: {
    ...judgement,
    metrics: Object.fromEntries(past.map(({ spec, calibration }) => [spec.name, calibration])),
  },
  subject: 'canary',
  steps: steps.length,
  isHeldLongEnough: false,
  isLast: false,
  canaryPods: 1,
});

// --- what would have helped -------------------------------------------------------

const PHI_FACTORS = [1.5, 2, 3, 4, 6, 10];
const FLOOR_FACTORS = [2, 3, 5];

interface Alarms {
  readonly grid: Grid;
  readonly past: readonly PastMetric[];
  readonly course: Course;
  readonly alarms: readonly { readonly trial: Trial; readonly loud: readonly string[] }[];
  readonly releases: number;
}

/**
 * Each remedy alone, in its mildest form that suffices. Only alarms are replayed: under a higher limit, a floor or a
 * larger phi, no evidence that stayed below its limit can pass it (power means fall with their exponent).
 */
const remedies = ({ grid, past, course, alarms, releases }: Alarms): readonly Remedy[] => {
  const [name = ''] = Object.entries(counts(alarms.flatMap(({ loud }) => loud))).sort(([, a], [, b]) => b - a)[0] ?? [];
  const loudest = past.find(({ spec }) => spec.name === name);
  if (loudest === undefined) return [];
  const left = (change: (one: PastMetric) => PastMetric, judgement: PlannedAnalysis = course.judgement): number => {
    const metrics = past.map((one) => (one === loudest ? change(one) : one));
    return alarms.filter(({ trial }) => replay(grid, metrics, { ...course, judgement }, trial).rolledBack).length;
  };
  const isStrict = course.judgement.rollbackOdds >= ODDS.strict.rollbackOdds;
  const strict = (): Remedy => ({
    kind: 'strict',
    rolledBack: left((one) => one, { ...course.judgement, ...ODDS.strict }),
  });
  const floors = FLOOR_FACTORS.map((factor) => roundUp(factor * ratioOf(loudest))).map((floor) => (): Remedy => {
    const rolledBack = left((one) => ({ ...one, spec: { ...one.spec, floor } }));
    return { kind: 'floor', metric: name, floor, rolledBack };
  });
  const phis = PHI_FACTORS.map((factor) => factor * loudest.calibration.phi).map((phi) => (): Remedy => {
    const rolledBack = left((one) => ({ ...one, calibration: { ...one.calibration, phi } }));
    return { kind: 'phi', metric: name, phi, rolledBack };
  });
  const mayFloor = loudest.spec.kind === 'counted' && loudest.spec.floor === null;
  return [isStrict ? [] : [strict], mayFloor ? floors : [], phis].flatMap((group) =>
    firstThat(group, ({ rolledBack }) => rolledBack <= TOLERATED_ALARMS * releases),
  );
};

/** Lazily: each candidate is a replay. */
const firstThat = <T>(makers: readonly (() => T)[], isGood: (value: T) => boolean): readonly T[] => {
  for (const make of makers) {
    const value = make();
    if (isGood(value)) return [value];
  }
  return [];
};

const ratioOf = ({ streams }: PastMetric): number => {
  const ticks = streams[0]?.ticks ?? [];
  const requests = ticks.reduce((sum, tick) => sum + tick.requests, 0);
  return requests === 0 ? 0 : ticks.reduce((sum, tick) => sum + tick.failures, 0) / requests;
};

/** To two digits: what a person would write. */
const roundUp = (ratio: number): number => {
  if (ratio <= 0) return 0;
  const unit = 10 ** (Math.floor(Math.log10(ratio)) - 1);
  return Number((Math.ceil(ratio / unit) * unit).toPrecision(2));
};

// Stable's history on a time grid, for the A/A backtest.

/** What a metric counted on stable's pods before the rollout. */
export interface PastMetric {
  readonly spec: EvidenceSpec;
  readonly calibration: Calibration;
  readonly streams: readonly PastStream[];
}

interface PastStream {
  /** In the histogram's unit; null: failures. */
  readonly bound: number | null;
  readonly ticks: readonly PodTick[];
}

/** The part of a plan that a replay needs. */
export interface Course {
  readonly steps: readonly { readonly ms: Ms }[];
  /** Time between two samples: the length of a cell. */
  readonly sampleMs: Ms;
  readonly judgement: PlannedAnalysis;
}

/** The past in cells as long as the time between two samples. */
interface Grid {
  readonly pods: readonly string[];
  readonly cells: number;
  /** Streams by metric, in the order of the past. */
  readonly metrics: readonly (readonly StreamGrid[])[];
}

interface StreamGrid {
  readonly bound: number | null;
  /** In the order of the grid's pods. */
  readonly pods: readonly PodGrid[];
  readonly all: PodGrid;
}

/** Sums by cell. `brought`: how many increments there were, be they of zero. */
interface PodGrid {
  readonly requests: Float64Array;
  readonly failures: Float64Array;
  readonly brought: Uint16Array;
}

/** A pseudo-release: a pod by its place in the grid, and the cells of the window. */
interface Trial {
  readonly pod: number;
  readonly from: number;
  readonly to: number;
}

/** Ticks of all pods and streams: what a second of computing is worth. */
const MOST_TICKS = 200_000;

/** An increment lies where its end does, as the judge sees it then. null: not one whole cell. */
const gridOf = (past: readonly PastMetric[], { sampleMs }: Course): Grid | null => {
  const { from, to, pods } = extentOf(past);
  const cells = Math.floor((to - from) / sampleMs);
  if (!(cells >= 1)) return null;
  const place = new Map(pods.map((pod, index) => [pod, index]));
  // What is left of the oldest cell is too short to be one.
  const start = to - cells * sampleMs;
  const gridOfStream = ({ bound, ticks }: PastStream): StreamGrid => {
    const [all, each] = [emptyPod(cells), pods.map(() => emptyPod(cells))];
    for (const tick of ticks) {
      const cell = Math.ceil((tick.to - start) / sampleMs) - 1;
      const pod = each[place.get(tick.pod) ?? -1];
      if (cell < 0 || cell >= cells || pod === undefined) continue;
      addTo(pod, cell, tick);
      addTo(all, cell, tick);
    }
    return { bound, pods: each, all };
  };
  return { pods, cells, metrics: past.map(({ streams }) => streams.map(gridOfStream)) };
};

const extentOf = (past: readonly PastMetric[]) => {
  let [from, to] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
  const pods = new Set<string>();
  for (const { streams } of past)
    for (const { ticks } of streams)
      for (const tick of ticks) {
        from = Math.min(from, tick.from);
        to = Math.max(to, tick.to);
        pods.add(tick.pod);
      }
  return { from, to, pods: [...pods].sort() };
};

const emptyPod = (cells: number): PodGrid => ({
  requests: new Float64Array(cells),
  failures: new Float64Array(cells),
  brought: new Uint16Array(cells),
});

const addTo = (pod: PodGrid, cell: number, { requests, failures }: PodTick): void => {
  pod.requests[cell] = (pod.requests[cell] ?? 0) + requests;
  pod.failures[cell] = (pod.failures[cell] ?? 0) + failures;
  pod.brought[cell] = (pod.brought[cell] ?? 0) + 1;
};

const tallyAt = (pod: PodGrid | undefined, cell: number): Tally => ({
  requests: pod?.requests[cell] ?? 0,
  failures: pod?.failures[cell] ?? 0,
});

/** As many cells as the plan takes, or as there are. */
const windowCells = ({ cells }: Grid, { steps, sampleMs }: Course): number =>
  Math.min(cells, Math.max(1, Math.ceil(steps.reduce((sum, { ms }) => sum + ms, 0) / sampleMs)));

/** Each pod in each window; of very many pods, as many as can be computed. Windows follow one another, up to the newest cell. */
const trialsOf = (grid: Grid, course: Course): readonly Trial[] => {
  const length = windowCells(grid, course);
  const windows = Math.floor(grid.cells / length);
  const streams = grid.metrics.reduce((sum, each) => sum + each.length, 0);
  const every = Math.max(1, Math.ceil((grid.pods.length * windows * length * streams) / MOST_TICKS));
  const pods = grid.pods.map((_, index) => index).filter((index) => index % every === 0);
  return Array.from({ length: windows }, (_, index) => grid.cells - (windows - index) * length).flatMap((from) =>
    pods.map((pod) => ({ pod, from, to: from + length })).filter((trial) => hasTraffic(grid, trial)),
  );
};

/** A pod that began or ended within the window was no release of its length; one without requests none at all. */
const hasTraffic = ({ metrics }: Grid, { pod, from, to }: Trial): boolean => {
  const stream = metrics.find((each) => each.length > 0)?.[0];
  const own = stream?.pods[pod];
  if (stream === undefined || own === undefined) return false;
  const quarter = Math.max(1, Math.floor((to - from) / 4));
  const isIn = (start: number, end: number): boolean => own.brought.subarray(start, end).some((count) => count > 0);
  const mine = total(own.requests, from, to);
  return (
    isIn(from, from + quarter) && isIn(to - quarter, to) && mine > 0 && total(stream.all.requests, from, to) > mine
  );
};

const total = (values: Float64Array, from: number, to: number): number =>
  values.subarray(from, to).reduce((sum, value) => sum + value, 0);
