// Continues a pod's counters under their old labels if a reloaded scrape config adds or drops a label. Prometheus then
// starts new series with the old values, which the analysis would count from zero.

import { buildLabelValuesKey } from '../aggregation/subquery.ts';
import type { CounterSeries } from '../counter-source.ts';
import { getLastPointTime, getPodName, getSeriesKey } from './log.ts';

type Labels = CounterSeries['labels'];

const includesLabels = (all: Labels, some: Labels): boolean =>
  Object.entries(some).every(([name, value]) => all[name] === value);

const getFirstPointTime = ({ points }: CounterSeries): number => points[0]?.[0] ?? 0;

/**
 * Pairs the series that begin with one scrape of a pod with the series that they continue. A scrape config changes a
 * whole target, so all of the old target's series must have ended. If any counter fell, the process has restarted.
 */
const pairWithEndedSeries = (
  started: readonly CounterSeries[],
  podSeries: readonly CounterSeries[],
  startedAt: number,
  targetLabels: readonly string[],
): readonly (readonly [next: CounterSeries, ended: CounterSeries])[] => {
  const earlier = podSeries.filter((series) => getFirstPointTime(series) < startedAt);
  const ended = [...Map.groupBy(earlier, ({ labels }) => buildLabelValuesKey(labels, targetLabels)).values()]
    .filter((targetSeries) => targetSeries.every((series) => getLastPointTime(series) < startedAt))
    .flat()
    .sort((a, b) => getLastPointTime(b) - getLastPointTime(a));
  const pairs = new Map<CounterSeries, CounterSeries>();
  for (const next of started) {
    const old = ended.find(
      ({ role, labels }) =>
        role === next.role && (includesLabels(next.labels, labels) || includesLabels(labels, next.labels)),
    );
    if (old === undefined) continue;
    if (pairs.has(old) || (next.points[0]?.[1] ?? 0) < (old.points.at(-1)?.[1] ?? 0)) return [];
    pairs.set(old, next);
  }
  return [...pairs].map(([old, next]) => [next, old]);
};

/** Creates a function that restores the labels of one metric and version. It must see every poll's series. */
export const createLabelRestorer = (
  targetLabels: readonly string[],
): ((series: readonly CounterSeries[]) => readonly CounterSeries[]) => {
  const firstLabelsByKey = new Map<string, Labels>();
  return (allSeries) => {
    const restored: CounterSeries[] = [];
    for (const podSeries of Map.groupBy(allSeries, getPodName).values()) {
      const keys = new Map(podSeries.map((series) => [series, getSeriesKey(series)]));
      const findFirstLabels = (series: CounterSeries) => firstLabelsByKey.get(keys.get(series) ?? '');
      const newSeries = podSeries.filter((series) => findFirstLabels(series) === undefined);
      for (const [startedAt, started] of [...Map.groupBy(newSeries, getFirstPointTime)].sort(([a], [b]) => a - b)) {
        const endedByNext = new Map(pairWithEndedSeries(started, podSeries, startedAt, targetLabels));
        for (const series of started) {
          const ended = endedByNext.get(series);
          firstLabelsByKey.set(keys.get(series) ?? '', (ended && findFirstLabels(ended)) ?? series.labels);
        }
      }
      for (const series of podSeries) restored.push({ ...series, labels: findFirstLabels(series) ?? series.labels });
    }
    return restored;
  };
};
