// Finds a control that does more harm than a warm-up. The old version may be unable to start afresh, for example after
// a migration. It then says nothing about the canary, and must lose its users.

import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Control } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { FIRST_REQUESTS } from '../../../base/model/warm-up.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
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
    // At worst, a warm-up fails all of each pod's first requests.
    const exceedsWarmUp = counts.failures > pods * FIRST_REQUESTS;
    if (exceedsWarmUp && extraRatio >= MIN_ERROR_RATE_DIFFERENCE && isSignificant) return counts;
  }
  return null;
};

/** No warm-up explains this multiple of stable's latency beyond a pod's first requests. */
export const STALLED_LATENCY_FACTOR = 16;
const MIN_REQUESTS_OF_STALL = FIRST_REQUESTS;

/** Returns the control's latency after its first requests, as a multiple of stable's, if no warm-up explains it. */
export const findStalledControl = (metrics: readonly MetricState[]): number | null => {
  for (const metric of metrics) {
    const periods = listPodHistories(metric).flatMap((pod) => pod.filter(({ age }) => age >= FIRST_REQUESTS));
    const requests = sumPeriods(periods, 'requests');
    if (requests < MIN_REQUESTS_OF_STALL) continue;
    // `extraLatency` is a sum in multiples of stable's mean, so 10 requests at three times that mean give 20.
    const level = 1 + sumPeriods(periods, 'extraLatency') / requests;
    if (level >= STALLED_LATENCY_FACTOR) return level;
  }
  return null;
};

const sumRequests = (scrapes: readonly ScrapeReading[]): number => sumBy(scrapes, ({ requests }) => requests);

export const measureRequestsPerSecond = (scrapes: readonly ScrapeReading[]): number =>
  measureTimeSpan(scrapes) > 0 ? (1_000 * sumRequests(scrapes)) / measureTimeSpan(scrapes) : 0;

/**
 * A control hangs if it serves less than `share` of at least `requests` requests. It has `graceMs` for its first
 * response. Without any series it has `discoveryMs`, because Prometheus may not have found the pod yet.
 */
const HANGING_CONTROL = { share: 0.1, requests: 20, graceMs: 10_000, discoveryMs: 60_000 } as const;

type ScrapesOfControl = Readonly<Record<'own' | 'stable', readonly ScrapeReading[]>>;

/** Returns the scraped time in which a control should have responded. It is 0 or less while no response is due. */
const measureDueMs = (plan: Rollout['plan'], verifiedAt: Ms, { own, stable }: ScrapesOfControl): Ms => {
  const { discoveryMs, graceMs } = HANGING_CONTROL;
  const [newestOwn, newestOfStable] = [own.at(-1), stable.at(-1)];
  if (newestOwn !== undefined)
    return newestOwn.to - Math.max(verifiedAt + graceMs, Math.min(...own.map(({ from }) => from)));
  // Without any series of the control, stable's scrapes show how far the metrics have come.
  const seriesDueAt = verifiedAt + discoveryMs + plan.timings.counterIntervalMs + plan.analysis.ignoreFirstMs;
  return newestOfStable === undefined ? 0 : newestOfStable.to - seriesDueAt;
};

/**
 * Returns the control's counted and expected requests if it seems to hang. An app that counts only finished requests
 * shows neither errors nor latency then. Only time that the metrics cover counts, so late data is no hang.
 */
export const findHangingControl = (
  { plan, stage: { verifiedAt } }: Rollout,
  { requestsPerSecond, weight }: Control,
  { recentScrapes }: MetricState,
): { readonly counted: number; readonly expected: number } | null => {
  if (verifiedAt === null || recentScrapes === undefined || requestsPerSecond === undefined) return null;
  // With sticky sessions, the canary's clients may have left.
  if (hasStickySessions(plan.target)) return null;
  const isAtWeight = ({ to }: ScrapeReading): boolean => to > verifiedAt;
  // The control's pods have the canary's place in the readings.
  const own = recentScrapes.readings.canary.filter(isAtWeight);
  const stable = recentScrapes.readings.stable.filter(isAtWeight);
  // The control should have the canary's earlier rate, unless stable's shows that the traffic has fallen since.
  const rateByWeight =
    weight < ALL_TRAFFIC ? (measureRequestsPerSecond(stable) * weight) / (ALL_TRAFFIC - weight) : Infinity;
  const expected = (Math.min(requestsPerSecond, rateByWeight) * measureDueMs(plan, verifiedAt, { own, stable })) / 1000;
  const counted = sumRequests(own);
  const isHanging = expected >= HANGING_CONTROL.requests && counted < HANGING_CONTROL.share * expected;
  return isHanging ? { counted, expected } : null;
};
