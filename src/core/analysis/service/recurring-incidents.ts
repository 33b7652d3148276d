// Some services have short incidents again and again. A finding without a concurrent comparison may then be the next
// one. A recheck cannot tell, because the incident would end during it. The finding must outlast those incidents.

import { LATENCY_SUM_KEY } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { RouteCounts } from '../../../base/model/readings.ts';
import type { Symptom } from '../../../base/model/recheck.ts';
import type { Ms } from '../../../base/util/units.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { ALL_ERRORS, countAllRequests, countSymptom, sumScrapeReadings } from '../counting/service-counts.ts';
import { RELEVANT_SLOWDOWN } from '../statistics/tolerances.ts';

/** Returns how long the recurring incidents in stable's history lasted, or 0 if it has none. */
export const getRecurringIncidentMs = ({ analysis }: Plan): Ms =>
  Math.max(0, ...Object.values(analysis.calibrations).map(({ recurringIncidentMs = 0 }) => recurringIncidentMs));

/** Failed or slow requests are raised while they are above this multiple of their usual level. */
const RAISED_FACTOR = 1.5;
/** An incident's length is cut into this many windows, so that a gap between two incidents can show in one of them. */
const WINDOWS_PER_INCIDENT = 3;

/**
 * Says whether a symptom in the service's newest scrapes has outlasted the recurring incidents, may still end like one,
 * or has ended. It has outlasted them if there are none, or if it was raised in every window as far back as one could
 * reach. `usualLevel` is its healthy count for each request, such as 0.01 for an error rate of 1%. A window without
 * requests shows neither that the symptom has lasted nor that it has ended.
 */
export const compareWithRecurringIncidents = (
  plan: Plan,
  { recentScrapes }: MetricState,
  symptom: Symptom,
  usualLevel: number,
): 'lasts-longer' | 'may-end' | 'has-ended' => {
  const incidentMs = getRecurringIncidentMs(plan);
  if (incidentMs === 0) return 'lasts-longer';
  const readings = Object.values(recentScrapes?.readings ?? {}).flat();
  const newestAt = Math.max(0, ...readings.map(({ to }) => to));
  // A window must be long enough to hold one scrape of every pod.
  const windowMs = Math.max(plan.timings.counterIntervalMs, incidentMs / WINDOWS_PER_INCIDENT);
  const sumWindow = (agoMs: Ms): RouteCounts =>
    sumScrapeReadings(readings.filter(({ to }) => to > newestAt - agoMs - windowMs && to <= newestAt - agoMs));
  const raisedLevel = usualLevel * (symptom.countKind === LATENCY_SUM_KEY ? RELEVANT_SLOWDOWN.factor : RAISED_FACTOR);
  const isRaised = (counts: RouteCounts): boolean =>
    countSymptom(counts, symptom) > raisedLevel * countAllRequests(counts);

  const newest = sumWindow(0);
  if (!isRaised(newest)) return countAllRequests(newest) === 0 ? 'may-end' : 'has-ended';
  // An incident can also touch one more window at each end.
  const longestIncidentMs = incidentMs + 2 * windowMs;
  for (let agoMs = windowMs; agoMs < longestIncidentMs; agoMs += windowMs)
    if (!isRaised(sumWindow(agoMs))) return 'may-end';
  return 'lasts-longer';
};

/**
 * True while stable's own failures may be the next recurring incident. The versions are scraped at different moments,
 * so until it ends, one of them can show more of it than the other.
 */
export const isStableInRecurringIncident = (plan: Plan, metric: MetricState): boolean => {
  const { recentScrapes } = metric;
  const { history } = getMetricCalibration(plan.analysis, metric.name);
  if (recentScrapes === undefined || history === null) return false;
  const readings = { ...recentScrapes.readings, canary: [] };
  const stableAlone = { ...metric, recentScrapes: { ...recentScrapes, readings } };
  return compareWithRecurringIncidents(plan, stableAlone, ALL_ERRORS, history.failureRatio) === 'may-end';
};
