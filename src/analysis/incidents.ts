// Finds incidents in stable's history. An incident says nothing about how failures usually arrive, and it would dominate any
// variance that includes it.

import type { Tally } from '../rollout/model/metric.ts';
import type { Ms } from '../util/units.ts';
import { addTallies, failureRatio, NONE } from './evidence.ts';
import type { PodTick } from './history.ts';

const MIN_BLOCK_MS: Ms = 30_000;
/** Outliers that come more often than this are the service's usual bursts, and the remaining ones show their size. */
const MAX_INCIDENTS = 3;
/** A block whose error rate differs this much is an incident however often it recurs, as in an outage that flaps. */
const MIN_SEVERE_DIFFERENCE = 0.1;
/** Otherwise an outlier differs from its expected failures by at least this share of them. */
const MIN_RELATIVE_DIFFERENCE = 0.5;
/** Every outlier exceeds the sum of these two, so that a few small bursts in one block are not an incident. */
const MIN_EXTRA_FAILURES = 12;
const MIN_STANDARD_DEVIATIONS = 3;

/** Consecutive blocks of time that are outliers. */
interface Episode {
  readonly first: number;
  last: number;
  deviation: number;
  isSevere: boolean;
}

/** Removes the severe and the largest episodes in which the error rate of all pods together was far from its median. */
export const withoutIncidents = (ticks: readonly PodTick[], scrapeMs: Ms): readonly PodTick[] => {
  const blockMs = Math.max(MIN_BLOCK_MS, scrapeMs);
  const findBlock = ({ from, to }: PodTick): number => Math.floor((from + to) / 2 / blockMs);
  const blocks = new Map<number, Tally>();
  for (const tick of ticks.toSorted((a, b) => findBlock(a) - findBlock(b)))
    if (tick.requests > 0) blocks.set(findBlock(tick), addTallies(blocks.get(findBlock(tick)) ?? NONE, tick));

  const incidents = findEpisodes(blocks)
    .sort((a, b) => b.deviation - a.deviation)
    .filter(({ isSevere }, rank) => isSevere || rank < MAX_INCIDENTS);
  // An incident begins and ends within a block, so its neighbours may hold a part of it.
  return ticks.filter((tick) =>
    incidents.every(({ first, last }) => findBlock(tick) < first - 1 || findBlock(tick) > last + 1),
  );
};

/** If an incident fills most of the history, the calm time is the outlier. Removing that also leaves a steady rate. */
const findEpisodes = (blocks: ReadonlyMap<number, Tally>): Episode[] => {
  const rates = [...blocks.values()].map(failureRatio).sort((a, b) => a - b);
  const medianRate = rates[(rates.length - 1) >> 1] ?? 0;
  const episodes: Episode[] = [];
  for (const [index, { requests, failures }] of blocks) {
    const expected = medianRate * requests;
    const deviation = Math.abs(failures - expected);
    const isSevere = deviation >= MIN_SEVERE_DIFFERENCE * requests;
    const isBeyondChance = deviation > MIN_EXTRA_FAILURES + MIN_STANDARD_DEVIATIONS * Math.sqrt(expected);
    if (!isBeyondChance || !(isSevere || deviation > MIN_RELATIVE_DIFFERENCE * expected)) continue;

    const previous = episodes.at(-1);
    if (previous?.last === index - 1) {
      previous.last = index;
      previous.deviation += deviation;
      previous.isSevere ||= isSevere;
    } else episodes.push({ first: index, last: index, deviation, isSevere });
  }
  return episodes;
};
