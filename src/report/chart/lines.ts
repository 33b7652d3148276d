// Turns the recorded weights and metric timelines into lines, which break wherever nothing is known.

import type { Rollout } from '../../base/model/rollout.ts';
import type { MetricTimeline, TimelineSlot } from '../../base/model/timeline.ts';
import { ALL_TRAFFIC, type Ms } from '../../base/util/units.ts';
import type { ChartLine, ChartPoint } from './mermaid.ts';
import type { ChartTimeAxis } from './time-axis.ts';

/** The canary is drawn last, so that stable never hides it. */
const DRAWING_ORDER = ['stable', 'canary'] as const;

interface Period {
  readonly from: Ms;
  readonly to: Ms;
}

const listWatchedPeriods = ({ analysis }: Rollout, axis: ChartTimeAxis): readonly Period[] => {
  const periods: Period[] = [];
  let from = axis.from;
  for (const gap of [...analysis.unanalysedPeriods, { from: axis.to, to: axis.to }]) {
    const to = Math.min(gap.from, axis.to);
    if (from < to) periods.push({ from, to });
    from = Math.max(from, gap.to);
  }
  return periods;
};

/** Draws the weights as steps. While no job ran the weight is unknown, because the watchdog may have reset it. */
export const buildWeightLines = (rollout: Rollout, axis: ChartTimeAxis): readonly ChartLine[] => {
  const { weightChanges } = rollout.record;
  const canaryLines = listWatchedPeriods(rollout, axis).map(({ from, to }) => {
    let weight = weightChanges.findLast(({ at }) => at <= from)?.weight ?? 0;
    const points: ChartPoint[] = [[axis.toX(from), weight]];
    for (const change of weightChanges.filter(({ at }) => at > from && at <= to)) {
      points.push([axis.toX(change.at), weight], [axis.toX(change.at), change.weight]);
      weight = change.weight;
    }
    points.push([axis.toX(to), weight]);
    return points;
  });
  return DRAWING_ORDER.flatMap((version) =>
    canaryLines.map((points) => ({
      kind: version,
      points: points.map(
        ([x, weight]): ChartPoint => [x, (version === 'canary' ? weight : ALL_TRAFFIC - weight) / 100],
      ),
    })),
  );
};

/** Draws each slot's value at its middle. `getValue` returns NaN for a slot without one. */
export const buildMetricLines = (
  { slotMs, slots }: MetricTimeline,
  axis: ChartTimeAxis,
  getValue: (slot: TimelineSlot) => number,
): readonly ChartLine[] => {
  const lines: ChartLine[] = [];
  for (const version of DRAWING_ORDER) {
    const shownSlots = slots[version]
      .map((slot) => ({ from: Math.max(slot.from, axis.from), to: Math.min(slot.to, axis.to), value: getValue(slot) }))
      .filter(({ from, to, value }) => from < to && Number.isFinite(value));
    let points: ChartPoint[] = [];
    for (const [index, { from, to, value }] of shownSlots.entries()) {
      // A line extends to both ends of its data, because Mermaid would not show a single point.
      if (points.length === 0) points.push([axis.toX(from), value]);
      points.push([axis.toX((from + to) / 2), value]);
      const next = shownSlots[index + 1];
      if (next !== undefined && next.from - to < slotMs / 2) continue;
      lines.push({ kind: version, points: [...points, [axis.toX(to), value]] });
      points = [];
    }
  }
  return lines;
};
