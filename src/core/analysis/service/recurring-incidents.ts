// Some services have short incidents again and again. A finding without a concurrent comparison may then be the next
// one. A recheck cannot tell, because the incident would end during it. The finding must outlast those incidents.

import type { MetricState } from '../../../base/model/metric.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Symptom } from '../../../base/model/recheck.ts';
import type { Ms } from '../../../base/util/units.ts';
import { countAllRequests, countSymptom, sumScrapeReadings } from '../counting/service-counts.ts';

/** Returns how long the recurring incidents in stable's history lasted, or 0 if it has none. */
export const getRecurringIncidentMs = ({ analysis }: Plan): Ms =>
  Math.max(0, ...Object.values(analysis.calibrations).map(({ recurringIncidentMs = 0 }) => recurringIncidentMs));

/** Compares a symptom in the service's newest scrapes with the recurring incidents. `usualLevel` is its healthy level. */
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
  // Each window has one scrape of every pod.
  const windowMs = Math.max(plan.timings.counterIntervalMs, incidentMs / 3);
  const isRaisedUntil = (end: Ms): boolean => {
    const counts = sumScrapeReadings(readings.filter(({ to }) => to > end - windowMs && to <= end));
    return countSymptom(counts, symptom) > 1.5 * usualLevel * countAllRequests(counts);
  };
  if (!isRaisedUntil(newestAt)) return 'has-ended';
  for (let ageMs = windowMs; ageMs < incidentMs + 2 * windowMs; ageMs += windowMs)
    if (!isRaisedUntil(newestAt - ageMs)) return 'may-end';
  return 'lasts-longer';
};
