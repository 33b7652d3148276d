// Finds a control that does more harm than a warm-up. The old version may be unable to start afresh, for example after a
// migration. It then says nothing about the canary, and must lose its users.

import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Control } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { FIRST_REQUESTS } from '../../../base/model/warm-up.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { measureTimeSpan } from '../counting/intervals.ts';
import { MIN_ERROR_RATE_DIFFERENCE } from '../statistics/backstop.ts';
import { computeFailureRatio } from '../statistics/evidence.ts';
import { hasFailureRatioRisen } from '../statistics/poisson.ts';
import { listPodHistories, sumPeriods } from '../windows/pod-history.ts';

/** Returns the control's counts if it fails too often for a warm-up. The pod histories are the control's. */
export const findFailingControl = ({ pods }: Control, metrics: readonly MetricState[]): RequestCounts | null => {
  for (const metric of metrics) {
    const periods = listPodHistories(metric).flat();
    const counts = { requests: sumPeriods(periods, 'requests'), failures: sumPeriods(periods, 'failures') };
    const extraRatio = computeFailureRatio(counts) - computeFailureRatio(metric.total.stable);
    const isSignificant = hasFailureRatioRisen(counts, metric.total.stable);
    if (counts.failures > pods * FIRST_REQUESTS && extraRatio >= MIN_ERROR_RATE_DIFFERENCE && isSignificant)
      return counts;
  }
  return null;
};

/** No warm-up explains this multiple of stable's latency beyond a pod's first requests. */
export const STALLED_LATENCY_FACTOR = 16;

/** Returns the control's latency, as a multiple of stable's, if that is too high for a warm-up after its first requests. */
export const findStalledControl = (metrics: readonly MetricState[]): number | null => {
  const levels = metrics.map((metric) => {
    const periods = listPodHistories(metric).flatMap((pod) => pod.filter(({ age }) => age >= FIRST_REQUESTS));
    const requests = sumPeriods(periods, 'requests');
    // `extraLatency` is a sum in multiples of stable's mean, so 10 requests at three times that mean give 20.
    return requests < FIRST_REQUESTS ? 1 : 1 + sumPeriods(periods, 'extraLatency') / requests;
  });
  return levels.find((level) => level >= STALLED_LATENCY_FACTOR) ?? null;
};

const sumRequests = (scrapes: readonly ScrapeReading[]): number => sumBy(scrapes, ({ requests }) => requests);

export const measureRequestsPerSecond = (scrapes: readonly ScrapeReading[]): number =>
  measureTimeSpan(scrapes) > 0 ? (1_000 * sumRequests(scrapes)) / measureTimeSpan(scrapes) : 0;

/**
 * A control hangs if it serves less than `share` of at least `requests` requests. It has `graceMs` for its first
 * response. Without any series it has `discoveryMs`, because Prometheus may not have found the pod yet.
 */
const HANGING_CONTROL = { share: 0.1, requests: 20, graceMs: 10_000, discoveryMs: 60_000 } as const;

/**
 * Returns the control's counted and expected requests if it seems to hang. An app that counts only finished requests
 * shows neither errors nor latency then. Only time that the metrics cover counts, so late data is no hang.
 */
export const findHangingControl = (
  { plan, stage: { verifiedAt } }: Rollout,
  { requestsPerSecond = 0, weight }: Control,
  { recentScrapes }: MetricState,
): { readonly counted: number; readonly expected: number } | null => {
  // With sticky sessions, the canary's clients may have left.
  if (verifiedAt === null || recentScrapes === undefined || hasStickySessions(plan.target)) return null;
  const [own = [], stable = []] = [recentScrapes.readings.canary, recentScrapes.readings.stable].map((scrapes) =>
    scrapes.filter(({ to }) => to > verifiedAt),
  );
  const { discoveryMs, graceMs } = HANGING_CONTROL;
  const seriesDueAt = verifiedAt + discoveryMs + plan.timings.counterIntervalMs + plan.analysis.ignoreFirstMs;
  const firstScrapeStart = Math.min(...own.map((scrape) => scrape.from));
  const from = own.length === 0 ? seriesDueAt : Math.max(verifiedAt + graceMs, firstScrapeStart);
  // Without any series of the control, stable's scrapes show how far the metrics have come.
  const to = (own.length === 0 ? stable : own).at(-1)?.to ?? 0;
  // The control should have the canary's earlier rate, unless stable's shows that the traffic has fallen since.
  const rateByWeight =
    weight < ALL_TRAFFIC ? (measureRequestsPerSecond(stable) * weight) / (ALL_TRAFFIC - weight) : Infinity;
  const expected = (Math.min(requestsPerSecond, rateByWeight) * (to - from)) / 1000;
  const counted = sumRequests(own);
  const isHanging = expected >= HANGING_CONTROL.requests && counted < HANGING_CONTROL.share * expected;
  return isHanging ? { counted, expected } : null;
};
