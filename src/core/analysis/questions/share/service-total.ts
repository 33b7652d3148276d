// Answers whether a canary with all traffic still responds. Stable has no responses to compare with then, so the only
// sign of a hang is that the service's total falls.

import type { MetricVerdict } from '../../../../base/model/metric.ts';
import { formatNumber } from '../../../../base/util/format.ts';
import { UNANSWERED } from '../../counting/service-counts.ts';
import { type EventRate, scoreHigherRate } from '../../statistics/poisson.ts';
import { buildFailure } from '../answer.ts';

/** The service's responses, and the milliseconds in which they were counted. */
export interface TotalCounts {
  readonly before: EventRate;
  readonly now: EventRate;
  /** The earlier rate may be this multiple of the current one, because traffic drifts. */
  readonly maxDriftFactor: number;
  readonly dispersion: number;
}

const MIN_LOG_ODDS_TO_RECHECK = Math.log(1_000);

/** Returns a doubt for a recheck if the service has far fewer responses than before. Otherwise returns null. */
export const answerServiceTotal = ({ before, now, maxDriftFactor, dispersion }: TotalCounts): MetricVerdict | null => {
  if (scoreHigherRate(before, now, maxDriftFactor) / dispersion < MIN_LOG_ODDS_TO_RECHECK) return null;
  const [healthyLevel, level] = [before.events / before.exposure, now.events / now.exposure];
  // With a level of 0, any response at weight 0 would count as a recovery.
  const degradedLevel = Math.max(level, healthyLevel / 20);
  const formatRate = (perMs: number): string => formatNumber(1_000 * perMs, 'requests/s');
  const explanation = `the service answered ${formatRate(level)}, down from ${formatRate(healthyLevel)}`;
  return { ...buildFailure('unanswered', explanation), recheckCause: { ...UNANSWERED, degradedLevel, healthyLevel } };
};
