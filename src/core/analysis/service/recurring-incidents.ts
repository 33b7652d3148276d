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

/** A symptom is present while it is above this multiple of its usual level. */
const RAISED_FACTOR = 1.5;
/** An incident's length is cut into this many windows, so that a gap between two incidents can show in one of them. */
const WINDOWS_PER_INCIDENT = 3;

/**
 * Says whether a symptom in the service's newest scrapes has outlasted the recurring incidents, may still end like one,
 * or has ended. It has outlasted them if there are none, or if it was raised in every window as far back as one could
 * reach. `usualLevel` is its healthy count for each request, such as 0.01 for an error rate of 1%. A window without
 * requests counts as not raised, so missing scrapes never make a symptom last longer.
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
  const wasRaised = (agoMs: Ms): boolean => {
    const end = newestAt - agoMs;
    const counts = sumScrapeReadings(readings.filter(({ to }) => to > end - windowMs && to <= end));
    return countSymptom(counts, symptom) > RAISED_FACTOR * usualLevel * countAllRequests(counts);
  };
  if (!wasRaised(0)) return 'has-ended';
  // An incident can also touch one more window at each end.
  const longestIncidentMs = incidentMs + 2 * windowMs;
  for (let agoMs = windowMs; agoMs < longestIncidentMs; agoMs += windowMs) if (!wasRaised(agoMs)) return 'may-end';
  return 'lasts-longer';
};
