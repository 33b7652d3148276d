// Sums one pod's raw series in the action. Unlike a sum in PromQL, this one does not fall when a series disappears.

import type { LabelledSeries } from '../../../../base/promql/selectors.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { createSumLabelMapper, type SeriesGrouping } from './plan.ts';
import { buildLabelValuesKey } from './subquery.ts';

interface LastSample {
  readonly at: Ms;
  readonly value: number;
  readonly sumKey: string;
}

/** The last sample of each raw series, by scrape target and then by series. It is kept from one poll to the next. */
export type LastSamplesByTarget = Map<string, ReadonlyMap<string, LastSample>>;

/**
 * Sums raw series at each scrape, and updates `memory`. A series that has disappeared stays in its sum with its last
 * value. If any counter decreases, the process has restarted, and the sums begin again with that scrape's series.
 */
export const sumSeriesLocally = (
  rawSeries: readonly LabelledSeries[],
  grouping: SeriesGrouping,
  targetLabels: readonly string[],
  memory: LastSamplesByTarget,
): readonly LabelledSeries[] => {
  const toSumLabels = createSumLabelMapper(grouping);
  const sums = new Map<string, { labels: LabelledSeries['labels']; points: (readonly [Ms, number])[] }>();
  const seriesByTarget = Map.groupBy(rawSeries, ({ labels }) => buildLabelValuesKey(labels, targetLabels));
  for (const [target, targetSeries] of seriesByTarget) {
    const scrapes = new Map<Ms, Map<string, LastSample>>();
    for (const { labels, points } of targetSeries) {
      const [key, sumLabels] = [JSON.stringify(labels), toSumLabels(labels)];
      const sumKey = buildLabelValuesKey(sumLabels, grouping.labels);
      if (!sums.has(sumKey)) sums.set(sumKey, { labels: sumLabels, points: [] });
      for (const [at, value] of points) scrapes.set(at, (scrapes.get(at) ?? new Map()).set(key, { at, value, sumKey }));
    }
    const firstAt = Math.min(...scrapes.keys());
    const lastSamples = new Map([...(memory.get(target) ?? [])].filter(([, { at }]) => at < firstAt));
    for (const [at, scrape] of [...scrapes].sort(([a], [b]) => a - b)) {
      if ([...scrape].some(([key, { value }]) => value < (lastSamples.get(key)?.value ?? 0))) lastSamples.clear();
      for (const [key, sample] of scrape) lastSamples.set(key, sample);
      const totals = new Map<string, number>();
      for (const { sumKey, value } of lastSamples.values()) totals.set(sumKey, (totals.get(sumKey) ?? 0) + value);
      for (const sumKey of new Set([...scrape.values()].map((sample) => sample.sumKey)))
        sums.get(sumKey)?.points.push([at, totals.get(sumKey) ?? 0]);
    }
    memory.set(target, lastSamples);
  }
  return [...sums.values()];
};
