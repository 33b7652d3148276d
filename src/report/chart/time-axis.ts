// Chooses the period that the charts show, and maps times to their shared x axis.

import type { Rollout } from '../../base/model/rollout.ts';
import { formatDuration } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import { formatUtcTimeToSecond } from '../numbers.ts';

export interface ChartTimeAxis {
  readonly from: Ms;
  readonly to: Ms;
  readonly title: string;
  readonly toX: (at: Ms) => number;
}

/** A longer wait between two jobs is shortened, because a night would leave no room for the minutes with data. */
const MAX_PAUSE_TO_SCALE_MS: Ms = 600_000;
const SHORTENED_PAUSE_MS: Ms = 60_000;
const MIN_CHART_DURATION_MS: Ms = 1_000;

/**
 * While a promotion goes well, the charts end where it began. Both Deployments then get the new version, and the return
 * of traffic to stable would look like a rollback. So would the removal of a canary that has passed.
 */
const findChartEnd = ({ phase, reason, promotion, record, controllerState }: Rollout, now: Ms): Ms => {
  if (phase === 'passing' || phase === 'passed') return record.steps.at(-1)?.endedAt ?? now;
  const isPromotionFine = phase === 'promoted' || (phase === 'promoting' && reason === null);
  const promotedAt = controllerState === undefined ? promotion.committedAt : record.steps.at(-1)?.endedAt;
  return (isPromotionFine ? promotedAt : null) ?? record.finishedAt ?? now;
};

const selectTimeUnit = (durationMs: Ms): readonly [name: string, ms: Ms] => {
  if (durationMs < 180_000) return ['Seconds', 1_000];
  return durationMs < 3 * 3_600_000 ? ['Minutes', 60_000] : ['Hours', 3_600_000];
};

/** Returns null if no weight was recorded, as before the first step. */
export const buildChartTimeAxis = (rollout: Rollout, now: Ms): ChartTimeAxis | null => {
  const from = rollout.record.weightChanges[0]?.at;
  const to = findChartEnd(rollout, now);
  if (from === undefined || to - from < MIN_CHART_DURATION_MS) return null;

  const longPauses = rollout.analysis.unanalysedPeriods.filter(
    (pause) => pause.from >= from && pause.to <= to && pause.to - pause.from > MAX_PAUSE_TO_SCALE_MS,
  );
  const computeShownMs = (at: Ms): Ms => {
    let shownMs = at - from;
    for (const pause of longPauses) {
      const elapsedMs = Math.max(0, Math.min(at, pause.to) - pause.from);
      shownMs -= elapsedMs * (1 - SHORTENED_PAUSE_MS / (pause.to - pause.from));
    }
    return shownMs;
  };
  const [unit, unitMs] = selectTimeUnit(computeShownMs(to));
  const pauseNote =
    longPauses.length === 0 ? '' : `, without ${formatDuration(to - from - computeShownMs(to))} between runs`;
  const title = `${unit} since ${formatUtcTimeToSecond(from, to)}${pauseNote}`;
  return { from, to, title, toX: (at) => computeShownMs(at) / unitMs };
};
