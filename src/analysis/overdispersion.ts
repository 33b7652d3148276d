// Learns during the steps how bursty failures are.
import type { Overdispersion, Split, Tally, View } from '../rollout/model/metric.ts';
import type { Calibration } from '../rollout/model/plan.ts';
import type { Ms } from '../util/units.ts';
import { addTallies } from './evidence.ts';
import { estimateOf, NO_SPLIT, withGroup } from './overdispersion-estimate.ts';

/** What one pod counted between two of its readings, the second of them `at`. */
export interface Counts extends Tally {
  readonly pod: string;
  readonly at: Ms;
}

/** Pods beside each other in short and in long blocks; and, for one pod alone, short blocks beside each other. */
const VIEWS = [
  { blocks: 1, by: 'pod' },
  { blocks: 6, by: 'pod' },
  { blocks: 12, by: 'time' },
] as const;
const BLOCK_MS: Ms = 5_000;

/** More failures of a pod at once are not excused by a guess: a total failure has to be seen at the first look. */
export const LARGEST_GUESS = 5;
/** More at once, beside a reference without any failure, are no handful of clumps that met by chance. */
const OUTAGE = 4 * LARGEST_GUESS;
/** So many clumps of the reference say how large they are. */
const TELLING = 4;
/** If the estimate has no larger standard error: many failures in one block of three pods tell little. */
const EXACT = 0.25;
/** Standard errors: when clumps count as seen, when a longer block knows better, and by how much an estimate may be too low. */
const ERRORS = { seen: 1, longer: 2, margin: 0.5 } as const;

const NO_VIEW: View = { split: NO_SPLIT, block: 0, open: [] };

export const noOverdispersion = ({ phi }: Calibration): Overdispersion => ({ phi, views: [], failures: 0, bursts: 0 });

export const withSubject = (overdispersion: Overdispersion, counts: readonly Counts[]): Overdispersion => {
  const failing = counts.filter(({ failures }) => failures > 0);
  const failures = failing.reduce((sum, one) => sum + one.failures, overdispersion.failures);
  return { ...overdispersion, failures, bursts: overdispersion.bursts + failing.length };
};

/** `counts`: oldest first. `scrapeMs`: no block is shorter, or no two pods would be in one. */
export const withReference = (
  overdispersion: Overdispersion,
  counts: readonly Counts[],
  scrapeMs: Ms,
): Overdispersion => ({
  ...overdispersion,
  views: VIEWS.map((how, index) =>
    viewed(overdispersion.views[index] ?? NO_VIEW, how, counts, Math.max(BLOCK_MS, scrapeMs)),
  ),
});

const viewed = (view: View, { blocks, by }: (typeof VIEWS)[number], counts: readonly Counts[], blockMs: Ms): View => {
  let { split, block } = view;
  const cells = new Map(view.open);
  for (const one of counts) {
    if (one.requests === 0) continue;
    const short = Math.floor(one.at / blockMs);
    if (Math.floor(short / blocks) > block) {
      [split, block] = [withCells(split, [...cells]), Math.floor(short / blocks)];
      cells.clear();
    }
    const key = by === 'pod' ? one.pod : String(short);
    const known = cells.get(key);
    cells.set(key, known === undefined ? one : addTallies(known, one));
  }
  return { split, block, open: [...cells] };
};

/** One cell has all failures, however they come. */
const withCells = (split: Split, cells: View['open']): Split =>
  cells.length < 2
    ? split
    : withGroup(
        split,
        cells.map(([, tally]) => tally),
      );

/** Without what grows with the number of pods: for a state that is saved. */
export const closed = (overdispersion: Overdispersion): Overdispersion => ({
  ...overdispersion,
  views: overdispersion.views.map(({ split, block, open }) => ({ split: withCells(split, open), block, open: [] })),
});

/** What the reference showed, before the start and since; `trust` from 0, nothing, to 1. */
export const shownBy = (
  { views }: Overdispersion,
  calibration: Calibration,
): { readonly phi: number; readonly trust: number } => {
  const [short = NO_SPLIT, long = NO_SPLIT, alone = NO_SPLIT] = views.map(({ split, open }) => withCells(split, open));
  const first = 2 * short.failures < alone.failures ? alone : short;
  const [near, far] = [estimateOf(first), estimateOf(long)];
  const seen = near.value > 1 + ERRORS.seen * near.error ? near.value * (1 + ERRORS.margin * near.error) : 1;
  const phi = Math.max(calibration.phi, far.value > seen * (1 + ERRORS.longer * far.error) ? far.value : seen);
  const { history } = calibration;
  const before = history === null ? 0 : (history.ms / 1_000) * history.requestsPerSecond * history.failureRatio;
  const since = Math.min(first.failures / phi / TELLING, (EXACT / near.error) ** 2);
  return { phi, trust: Math.min(1, before / phi / TELLING + since) };
};

/**
 * With 5 % of the traffic the first clump of all is the canary's in one release of 20, and nothing of stable can excuse it
 * yet. So until stable has failed a few times, what a pod of the canary failed at once is taken for one clump.
 */
export const phiOf = (overdispersion: Overdispersion, calibration: Calibration): number => {
  const { phi, trust } = shownBy(overdispersion, calibration);
  const burst = overdispersion.failures / Math.max(1, overdispersion.bursts);
  const isSpotless =
    trust === 0 && overdispersion.views.every(({ open }) => open.every(([, { failures }]) => failures === 0));
  const guess = isSpotless && burst > OUTAGE ? 1 : Math.min(LARGEST_GUESS, burst);
  return phi + (1 - trust) * Math.max(0, guess - phi);
};
