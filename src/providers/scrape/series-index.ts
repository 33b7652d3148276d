import type { LabelTest, SeriesIndex } from '../../rules/metrics/empty-selector.ts';
import { type Found, matchesIn } from './counters.ts';
import type { Reading } from './rounds.ts';

const MOST_VALUES = 100;

const isOf = (labels: ReadonlyMap<string, string>, matchers: readonly LabelTest[]): boolean =>
  matchers.every(({ label, matches }) => matches(labels.get(label) ?? ''));

/** What the pods that answered show of a metric. They have no memory: what failed before they began is not there. */
export const seriesIndexOf = (readings: readonly Reading[]): SeriesIndex => {
  const seriesOf = (metric: string): readonly Found[] => {
    const all = { metric, matchers: [], matchesName: (name: string) => name === metric, matchesLabels: () => true };
    return readings.flatMap((reading) => matchesIn(all, reading));
  };
  return {
    has: async (metric, matchers) => (seriesOf(metric).some(({ labels }) => isOf(labels, matchers)) ? 'now' : 'never'),
    labels: async (metric, matchers) =>
      new Map(seriesOf(metric).flatMap(({ labels }) => (isOf(labels, matchers) ? [...labels] : []))),
    values: async (metric, label, matchers) => {
      const counts = new Map<string, number>();
      for (const { labels } of seriesOf(metric)) {
        if (!isOf(labels, matchers)) continue;
        const value = labels.get(label);
        if (value !== undefined) counts.set(value, (counts.get(value) ?? 0) + 1);
      }
      const frequent = [...counts].sort(([, a], [, b]) => b - a).map(([value]) => value);
      return frequent.length < MOST_VALUES ? frequent : null;
    },
  };
};
