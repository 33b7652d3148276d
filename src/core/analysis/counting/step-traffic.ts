// Counts the requests that each version served in each step, over exactly the same time range.

import { listPeriodsWithoutCanary } from '../../../base/model/disruption.ts';
import { isCountingMatchStep } from '../../../base/model/matched-users.ts';
import type { MetricState, StepTraffic, TrafficCounts } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { isCountingResponses } from '../../../base/model/planned-metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { getStepWeightVerifiedAt } from '../../../base/model/trickle.ts';
import { isWorker } from '../../../base/model/worker.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC, type Ms, type VersionRole } from '../../../base/util/units.ts';
import { countUnscrapedCanaryPods, getNewestScrapeTime } from './failed-scrapes.ts';
import { computeOverlapMs, groupByPod } from './intervals.ts';

const MAX_STORED_STEPS = 20;
const NO_SILENCE: TrafficCounts['silence'] = { ms: 0, expectedRequests: 0, answered: 0 };
/**
 * The canary still counts as idle while it serves at most this share of its expected requests, which may be probes that
 * were not subtracted.
 */
const MAX_STRAY_REQUEST_SHARE = 0.03;

/**
 * Lists when each of a version's pods was first scraped. The list is empty for a router's series, which name no pods.
 */
export const listFirstPodScrapeTimes = (
  { plan: { target }, analysis: { rechecks = [], disruptions = [] } }: Rollout,
  { cursors }: MetricState,
  version: VersionRole,
): readonly Ms[] => {
  const keyPrefix = `pod|${version}|${version === 'canary' ? target.canaryDeployment : target.deployment}-`;
  // The pods from before a control or a disruption are gone.
  const controlEnd = rechecks.findLast(({ control }) => control)?.control?.replacedAt ?? 0;
  const since = version === 'canary' ? Math.max(controlEnd, disruptions.at(-1)?.startedAt ?? 0) : 0;
  return Object.entries(cursors).flatMap(([key, [at]]) => (key.startsWith(keyPrefix) && at >= since ? [at] : []));
};

/**
 * Returns the share of a version's ready pods for which the metric has counts. Returns 1 if its series do not name
 * those pods, because the share is then unknown.
 */
export const computeScrapedPodShare = (rollout: Rollout, metric: MetricState, version: VersionRole): number => {
  const scrapedPods = listFirstPodScrapeTimes(rollout, metric, version).length;
  return scrapedPods === 0 ? 1 : Math.min(1, scrapedPods / (rollout.observation?.[version]?.ready ?? 0));
};

interface WeightPeriod {
  readonly step: number;
  readonly from: Ms;
  readonly to: Ms;
  /** The canary's weight, from 0 to 1. */
  readonly weight: number;
}

/**
 * Lists the period during which each weight applied. The periods before the first weight, after the last step and
 * during a recheck have the step -1. So has a weight that is not yet confirmed, because the router may still be sending
 * the previous one.
 */
const listCanaryWeightTimeRanges = ({ record: { steps }, phase, traffic, analysis }: Rollout): WeightPeriod[] => {
  const [first] = steps;
  const firstAt = first?.verifiedAt ?? first?.startedAt ?? 0;
  const starts = steps.map((step) => getStepWeightVerifiedAt(step) ?? (step.trickle ? Infinity : step.startedAt));
  const end = (phase === 'progressing' ? null : steps.at(-1)?.endedAt) ?? Number.POSITIVE_INFINITY;
  let periods: WeightPeriod[] = [
    { step: -1, from: 0, to: firstAt, weight: 0 },
    { step: -1, from: firstAt, to: starts[0] ?? 0, weight: (first?.trickle?.weight ?? 0) / ALL_TRAFFIC },
    ...steps.map(({ weight, verifiedAt }, step) => ({
      step: verifiedAt === null ? -1 : step,
      from: starts[step] ?? 0,
      to: starts[step + 1] ?? end,
      weight: (verifiedAt === null ? (steps[step - 1]?.weight ?? 0) : weight) / ALL_TRAFFIC,
    })),
    { step: -1, from: end, to: Number.POSITIVE_INFINITY, weight: Number(traffic.desired.canary === ALL_TRAFFIC) },
  ];
  for (const { startedAt: since, restoredAt } of listPeriodsWithoutCanary(analysis)) {
    const until = restoredAt ?? Number.POSITIVE_INFINITY;
    const remainingPeriods = periods.flatMap((period) => [
      { ...period, to: Math.min(period.to, since) },
      { ...period, from: Math.max(period.from, until) },
    ]);
    const pause = { step: -1, from: since, to: until, weight: 0 };
    periods = [...remainingPeriods, pause].filter(({ from, to }) => to > from);
  }
  return periods;
};

/**
 * True if a new weight in this scrape interval moved only new clients, so that each version's traffic hardly changed.
 * The first weight of a `sticky` rollout moves all clients at once, because none has its cookie yet. Replacing
 * stable's cookie later does too, but splitting that scrape by time still keeps the service's total right.
 */
const didClientsKeepTheirVersion = ({ plan: { target }, record }: Rollout, { from }: ScrapeReading): boolean => {
  if (target.sticky === undefined) return hasStickySessions(target);
  return from >= (record.steps.find(({ weight }) => weight > 0)?.verifiedAt ?? 0);
};

/**
 * Estimates a version's requests in a time range with one canary weight. A scrape interval that spans two weights is
 * split in proportion to the traffic that each weight would send.
 */
const estimateRequestsInTimeRange = (
  rollout: Rollout,
  readings: readonly ScrapeReading[],
  version: VersionRole,
  slice: WeightPeriod,
  periods: readonly WeightPeriod[],
): number => {
  const computeExposure = (reading: ScrapeReading, period: WeightPeriod): number => {
    const share = version === 'canary' ? period.weight : 1 - period.weight;
    const isShareSteady = share > 0 && didClientsKeepTheirVersion(rollout, reading);
    return computeOverlapMs(reading, period) * (isShareSteady ? 1 : share);
  };
  return sumBy(readings, (reading) => {
    const exposure = computeExposure(reading, slice);
    return exposure && (reading.requests * exposure) / sumBy(periods, (period) => computeExposure(reading, period));
  });
};

/** A target's scrapes have failed if the other targets are this many intervals ahead. */
const FAILED_SCRAPE_INTERVALS = 2;

/** Returns the time up to which all live scrape targets have been counted. */
const getTimeAllTargetsWereScraped = (readings: readonly ScrapeReading[], scrapeMs: Ms): Ms => {
  const lastScrapeTimes = [...new Map(readings.map(({ pod, to }) => [pod, to])).values()];
  const oldest = Math.max(...lastScrapeTimes) - FAILED_SCRAPE_INTERVALS * scrapeMs;
  return Math.min(...lastScrapeTimes.filter((at) => at >= oldest));
};

/**
 * An idle canary pod gets at most this many stray requests a minute. Where most requests bypass the route, real users
 * can be below the stray share. With sticky sessions, one quiet client may be all that the canary has.
 */
const MAX_STRAY_REQUESTS_PER_MINUTE = { pod: 120, sticky: 2 } as const;

const isCanaryStillIdle = ({ plan, observation }: Rollout, silence: TrafficCounts['silence']): boolean => {
  const { pod, sticky } = MAX_STRAY_REQUESTS_PER_MINUTE;
  const perMinute = hasStickySessions(plan.target) ? sticky : pod * (observation?.canary?.ready || 1);
  const maxByShare = Math.max(0.5, MAX_STRAY_REQUEST_SHARE * silence.expectedRequests);
  return silence.answered <= Math.min(maxByShare, 1 + (perMinute * silence.ms) / 60_000);
};

/** Sums the time for which each of the canary's own pods was counted. A pod may have several scrape targets. */
const sumCanaryPodMs = ({ plan }: Rollout, readings: readonly ScrapeReading[], slice: WeightPeriod): Ms => {
  const pods = groupByPod(readings.filter(({ pod }) => pod?.startsWith(`${plan.target.canaryDeployment}-`)));
  const sumScrapedMs = (scrapes: readonly ScrapeReading[]): Ms =>
    sumBy(scrapes, (each) => computeOverlapMs(each, slice));
  return sumBy(pods, (scrapes) => Math.min(slice.to - slice.from, sumScrapedMs(scrapes)));
};

const addRequestsToStepTraffic = (
  rollout: Rollout,
  before: TrafficCounts,
  added: Required<StepTraffic>,
  weight: number,
): TrafficCounts => {
  const { step, ms, canary, stable } = added;
  const existing = before.countsByStep.find((entry) => entry.step === step);
  const next = {
    step,
    ms: (existing?.ms ?? 0) + ms,
    canary: (existing?.canary ?? 0) + canary,
    stable: (existing?.stable ?? 0) + stable,
    canaryPodMs: (existing?.canaryPodMs ?? 0) + added.canaryPodMs,
  };
  // A queue is often empty between two batches, and a worker's silence says nothing then.
  const isQueueEmpty = isWorker(rollout.plan) && stable === 0;
  const silence = {
    ms: before.silence.ms + (isQueueEmpty ? 0 : ms),
    expectedRequests: before.silence.expectedRequests + (stable * weight) / (1 - weight),
    answered: before.silence.answered + canary,
  };
  return {
    ...before,
    countsByStep: [...before.countsByStep.filter((entry) => entry !== existing), next].slice(-MAX_STORED_STEPS),
    silence: isCanaryStillIdle(rollout, silence) ? silence : NO_SILENCE,
  };
};

/**
 * Adds a metric's new requests to each step's totals for canary and stable. It counts only up to the time
 * until which all targets have been scraped.
 */
export const countStepTraffic = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): MetricState => {
  const { canary = [], stable = [] } = metric.recentScrapes?.readings ?? {};
  const { controller, timings } = rollout.plan;
  const scrapeMs = spec.provider?.bucketMs ?? timings.counterIntervalMs;
  // Traffic is not counted by step under Flagger or Argo Rollouts, because their weights are only known from their
  // status, which is some seconds late.
  if (!isCountingResponses(spec) || controller !== undefined || isCountingMatchStep(rollout)) return metric;
  if (metric.versionUnderTest !== 'canary' || canary.length === 0 || stable.length === 0) return metric;
  // Full load is compared with the last step, so a scrape that spans both must not lower that step's counts.
  if (rollout.traffic.desired.canary === ALL_TRAFFIC) return metric;
  // Counting waits until every ready canary pod has been scraped. A new pod gets requests some seconds before its first
  // scrape, so the canary would otherwise appear to serve too few.
  if (computeScrapedPodShare(rollout, metric, 'canary') < 1) return metric;
  const countedUntil = Math.min(
    ...[canary, stable].map((readings) => getTimeAllTargetsWereScraped(readings, scrapeMs)),
  );
  const before = metric.traffic ?? { countedUntil: 0, countsByStep: [], silence: NO_SILENCE };
  let from = Math.max(before.countedUntil, canary[0]?.from ?? 0, stable[0]?.from ?? 0);
  // In the first scrape interval, some of stable's pods have no counts yet, and the total would come out too low.
  if (countedUntil <= from || (metric.traffic === undefined && getNewestScrapeTime(metric) < from + scrapeMs))
    return metric;
  // The time in which a pod's scrapes fail is left out for both versions.
  if (countUnscrapedCanaryPods(rollout, metric, FAILED_SCRAPE_INTERVALS * scrapeMs) > 0) from = countedUntil;
  // Unless probes are told apart, a pod's requests before its first scrape are left out, and that small loss would look
  // like hangs. The team's own counters also lack the time that `ignore-first` leaves out.
  const { ignoreFirstMs } = rollout.plan.analysis;
  const lacksFirstRequests = spec.work === 'requests' && spec.signals === undefined;
  if (lacksFirstRequests || (spec.origin === 'counters' && ignoreFirstMs > 0))
    from = Math.max(from, ...listFirstPodScrapeTimes(rollout, metric, 'canary').map((at) => at + ignoreFirstMs));

  const periods = listCanaryWeightTimeRanges(rollout);
  let traffic = before;
  for (const period of periods) {
    const slice = { ...period, from: Math.max(from, period.from), to: Math.min(countedUntil, period.to) };
    if (slice.step < 0 || slice.to <= slice.from || slice.weight === 0 || slice.weight === 1) continue;
    const added = {
      step: slice.step,
      ms: slice.to - slice.from,
      canary: estimateRequestsInTimeRange(rollout, canary, 'canary', slice, periods),
      stable: estimateRequestsInTimeRange(rollout, stable, 'stable', slice, periods),
      canaryPodMs: sumCanaryPodMs(rollout, canary, slice),
    };
    traffic = addRequestsToStepTraffic(rollout, traffic, added, slice.weight);
  }
  return { ...metric, traffic: { ...traffic, countedUntil } };
};
