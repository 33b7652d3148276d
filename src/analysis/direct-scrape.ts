import type { Reading } from '../rollout/model/readings.ts';
import type { MetricState, Rollout } from '../rollout/model/rollout.ts';
import type { Ms } from '../util/units.ts';

/** Between two looks at pods that are read beside the store. */
export const AHEAD_MS: Ms = 1_000;
/** The same while a new weight seems to fail: half of that time passes between the failure that decides and the verdict. */
const ALARMED_MS: Ms = 250;

const seemsToFail = ({ step: { canary, stable } }: MetricState): boolean =>
  canary.failures > canary.requests * Math.max(0.05, (5 * stable.failures) / Math.max(1, stable.requests));

/** One pace for all metrics, so that they share each reading. `isNew`: the weight is. */
export const aheadPace = ({ phase, metrics }: Rollout, isNew: boolean): Ms =>
  phase === 'progressing' && isNew && metrics.some(seemsToFail) ? ALARMED_MS : AHEAD_MS;

/**
 * How many scrapes of each pod the readings are. `scrapeMs`: of the store, where pods are read between its scrapes; a
 * reading is its part of one then, or a path would be taken for empty after a quiet second.
 */
export const scrapesIn = (readings: readonly Reading[], scrapeMs: Ms | null): readonly number[] =>
  [...Map.groupBy(readings, ({ pod }) => pod ?? '').values()].map((ofPod) => {
    const moments = [...Map.groupBy(ofPod, ({ to }) => to)];
    if (scrapeMs === null) return moments.length;
    const spans = moments.map(([to, own]) => to - Math.max(...own.map(({ from }) => from)));
    // Scrapes and readings come a little early too.
    return spans.reduce((sum, ms) => sum + Math.min(1, (1.05 * ms) / scrapeMs), 0);
  });
