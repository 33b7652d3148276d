// Reads a metric's counters in requests of a bounded size, however long ago the last poll was.

import { maxBy, sumBy } from '../../../../base/util/sums.ts';
import { type Ms, ok } from '../../../../base/util/units.ts';
import type { TimeRange } from '../aggregation/subquery.ts';
import type { CountersResult } from '../counter-source.ts';

/** The read of one version's counters. */
export interface CounterRead {
  readonly from: Ms;
  readonly fetch: (range: TimeRange, signal: AbortSignal) => Promise<CountersResult>;
}

/** This many points are about 4 MB of JSON. */
const MAX_CHUNK_POINTS = 150_000;
const MAX_CHUNKS = 4;
/** A poll has 10 s, and must still return the recent scrapes if the older ones are slow. */
const GAP_TIMEOUT_MS: Ms = 5_000;

const countPoints = (result: CountersResult): number =>
  result.ok ? sumBy(result.value, ({ points }) => points.length) : 0;

/**
 * Reads the recent range, and then the gap before it, newest first. If the gap is too long or cannot be read, the
 * series begin later, and the analysis marks the rest as uncounted. They begin at the same time for both versions,
 * because the canary would otherwise seem to have had all the traffic, or to be new.
 */
export const fetchWithGap = async (
  reads: readonly CounterRead[],
  recent: TimeRange,
  canReadGap: boolean,
  signal: AbortSignal,
): Promise<readonly CountersResult[]> => {
  const fetchChunk = (range: TimeRange, chunkSignal: AbortSignal): Promise<CountersResult[]> =>
    Promise.all(
      reads.map(async ({ from, fetch }) =>
        from > range.to ? ok([]) : fetch({ from: Math.max(from, range.from), to: range.to }, chunkSignal),
      ),
    );
  let results = await fetchChunk(recent, signal);
  const gapStart = Math.min(...reads.map(({ from }) => from));
  if (gapStart >= recent.from || !canReadGap) return results;
  const failure = results.find((result) => !result.ok);
  if (failure !== undefined) return reads.map(() => failure);

  const chunkMs = Math.ceil(((recent.to - recent.from) * MAX_CHUNK_POINTS) / Math.max(1, maxBy(results, countPoints)));
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(GAP_TIMEOUT_MS)]);
  const oldest = Math.max(gapStart, recent.from - MAX_CHUNKS * chunkMs);
  for (let to = recent.from; to > oldest; to -= chunkMs) {
    const chunks = await fetchChunk({ from: to - chunkMs, to }, deadline);
    if (!chunks.every((chunk) => chunk.ok)) break;
    results = results.map((result, index) =>
      result.ok ? ok([...result.value, ...(chunks[index]?.value ?? [])]) : result,
    );
  }
  return results;
};
