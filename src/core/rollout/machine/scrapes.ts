import { getFirstFullTimeBucketEnd } from '../../../base/model/buckets.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedMetric, PlannedQuery } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { updateMetrics } from '../../../base/model/update-rollout.ts';
import { getOtherVersion, type Ms, type VersionRole } from '../../../base/util/units.ts';
import { getVersionUnderTest } from '../../analysis/samples.ts';
import {
  computeFirstQueryDelay,
  findScrapeRequirement,
  type HoldStep,
  type ScrapeRequirement,
} from '../../analysis/timing.ts';
import { hasNonZeroWeight } from '../../analysis/verdicts.ts';
import { getCurrentPlannedStep, getCurrentStepReplicas } from './phases/progressing.ts';

// A metric query reflects a new weight only once every pod has been scraped since the weight was set. Waiting a fixed
// time for that takes more than one scrape interval. This module reads the timestamps of the provider's samples
// instead, so that the wait ends as soon as the last pod is scraped.

/** The usual time from a scrape until the metrics provider returns its data. */
const INGESTION_DELAY_MS: Ms = 300;
/** The time between two queries that check whether an expected scrape has reached the metrics provider. */
const SCRAPE_RETRY_MS: Ms = 1_000;
/** The time between two queries for pods that the provider has not discovered yet. */
const DISCOVERY_RETRY_MS: Ms = 3_000;

const getScrapeIntervalMs = ({ plan }: Rollout): Ms => Math.max(1_000, plan.timings.minWindowMs / 4);

const getStepIndexOrTrafficReturnStage = ({ stage, step }: Rollout): HoldStep =>
  hasStageFlag(stage, 'isTrafficReturn') || hasStageFlag(stage, 'isFullLoad') ? 'return' : step;

/** The timestamps of a pod's two newest samples, newest first. A `query` metric stores them in its `cursors`. */
type ScrapeTimes = readonly [last: Ms, before: Ms];

const SCRAPE_CURSOR_PREFIX = 'read|';
const LAST_QUERY_CURSOR = 'asked';

const listPodScrapeTimes = ({ cursors }: MetricState, version: VersionRole): readonly ScrapeTimes[] =>
  Object.entries(cursors)
    .filter(([key]) => key.startsWith(`${SCRAPE_CURSOR_PREFIX}${version}|`))
    .map(([, scrapeTimes]) => scrapeTimes);

/**
 * Returns the two newest scrape times of each pod. If a pod has several series, the times of the one that lags most are
 * used, because the metric's query may read any of them. A series that has ended or has only just begun does not count
 * as lagging.
 */
const readScrapeTimesByPod = (sample: Sample | undefined, scrapeIntervalMs: Ms): ReadonlyMap<string, ScrapeTimes> => {
  const series = sample?.kind === 'counters' ? sample.requests : [];
  const newest = Math.max(0, ...series.map(({ points }) => points.at(-1)?.[0] ?? 0));
  const timesByPod = new Map<string, ScrapeTimes>();
  for (const { pod, points } of series) {
    const last = points.at(-1)?.[0] ?? 0;
    const before = points.at(-2)?.[0] ?? 0;
    if (pod === null || last < newest - 1.5 * scrapeIntervalMs) continue;
    const existing = timesByPod.get(pod);
    const isBehind = existing === undefined || last < existing[0] || (last === existing[0] && before > existing[1]);
    if (isBehind) timesByPod.set(pod, [last, before]);
  }
  return timesByPod;
};

/** Records when each pod was last scraped, from the timestamps of the samples that the metrics provider returned. */
export const recordScrapeTimes = (
  rollout: Rollout,
  names: readonly string[],
  samples: readonly Sample[],
  now: Ms,
): Rollout =>
  updateMetrics(rollout, names, (metric) => {
    const cursors: Record<string, ScrapeTimes> = {};
    for (const version of ['stable', 'canary'] as const) {
      const sample = samples.find((candidate) => candidate.metric === metric.name && candidate.version === version);
      for (const [pod, scrapeTimes] of readScrapeTimesByPod(sample, getScrapeIntervalMs(rollout)))
        cursors[`${SCRAPE_CURSOR_PREFIX}${version}|${pod}`] = scrapeTimes;
    }
    cursors[LAST_QUERY_CURSOR] = [now, 0];
    return { ...metric, cursors };
  });

/** Returns how many pods of a version must have been scraped: those that had traffic when the weight was set. */
const countPodsThatMustBeScraped = (rollout: Rollout, version: VersionRole): number => {
  const { observation, phase } = rollout;
  if (version === 'stable') return Math.max(1, observation?.stable?.ready ?? 1);
  return phase === 'progressing' ? getCurrentStepReplicas(rollout) : Math.max(1, observation?.canary?.ready ?? 1);
};

interface StepScrapeRequirement {
  readonly requirement: ScrapeRequirement;
  readonly since: Ms;
  readonly versions: readonly VersionRole[];
}

/**
 * Returns how long after a weight change a scrape must happen to count for the new weight. If the query reads a single
 * sample, that sample needs time to reflect the weight. If the query reads two, the first only has to be later than the
 * change.
 */
const getScrapeMarginMs = ({ pointsPerPod }: ScrapeRequirement): Ms => (pointsPerPod === 1 ? 1_000 : 200);

/**
 * Returns the scrapes that a `query` metric needs before it reflects the weight set at `verifiedAt`. Returns null if
 * the query has a fixed range, for which scrape times do not help, or if the step's interval is long enough anyway.
 */
const findStepScrapeRequirement = (
  rollout: Rollout,
  spec: PlannedQuery,
  verifiedAt: Ms,
): StepScrapeRequirement | null => {
  const { plan } = rollout;
  const hold = getStepIndexOrTrafficReturnStage(rollout);
  const intervalMs = hold === 'return' ? plan.timings.finalHoldMs : getCurrentPlannedStep(rollout).intervalMs;
  if (computeFirstQueryDelay(plan, hold, spec.query) <= intervalMs) return null;
  const requirement = findScrapeRequirement(plan, hold, spec.query);
  if (requirement === null) return null;
  const subject = getVersionUnderTest(rollout);
  const versions = [subject];
  const reference = getOtherVersion(subject);
  if (requirement.isWindowWithinStep && hasNonZeroWeight(rollout, reference)) versions.push(reference);
  return { requirement, since: verifiedAt + getScrapeMarginMs(requirement), versions };
};

const wasPodScrapedEnough = ([last, before]: ScrapeTimes, { requirement, since }: StepScrapeRequirement): boolean =>
  (requirement.pointsPerPod === 1 ? last : before) >= since;

const wereAllPodsScraped = (rollout: Rollout, metric: MetricState, requirement: StepScrapeRequirement): boolean =>
  requirement.versions.every(
    (version) =>
      listPodScrapeTimes(metric, version).filter((scrapeTimes) => wasPodScrapedEnough(scrapeTimes, requirement))
        .length >= countPodsThatMustBeScraped(rollout, version),
  );

/**
 * Estimates from past scrapes when the last awaited pod will have been scraped. Returns null if some pods have not been
 * discovered yet.
 */
const estimateLastScrapeTime = (
  rollout: Rollout,
  metric: MetricState,
  { requirement, since, versions }: StepScrapeRequirement,
): Ms | null => {
  const scrapeIntervalMs = getScrapeIntervalMs(rollout);
  const times = versions.map((version) => {
    const dueTimes = listPodScrapeTimes(metric, version).map(([last, before]) => {
      const first =
        [before, last].find((at) => at >= since) ??
        last + Math.ceil((since - last) / scrapeIntervalMs) * scrapeIntervalMs;
      return first + (requirement.pointsPerPod - 1) * scrapeIntervalMs;
    });
    return dueTimes.toSorted((a, b) => a - b)[countPodsThatMustBeScraped(rollout, version) - 1] ?? Number.NaN;
  });
  const latest = Math.max(...times);
  return Number.isNaN(latest) ? null : latest;
};

/**
 * Returns the start of the time range for the query that finds out when each pod was scraped. The range covers two
 * scrapes of each pod.
 */
export const getScrapeTimeQueryRangeStart = (rollout: Rollout, now: Ms): Ms =>
  now - 2 * getScrapeIntervalMs(rollout) - SCRAPE_RETRY_MS;

/** Returns when a `query` metric may first be measured at the weight that was set at `verifiedAt`. */
export const getMeasurementDueTime = (
  rollout: Rollout,
  spec: PlannedQuery,
  metric: MetricState,
  verifiedAt: Ms,
): Ms => {
  if (spec.provider !== undefined) return getFirstFullTimeBucketEnd(spec.provider, verifiedAt) + spec.provider.delayMs;
  if (metric.measurementsInStep > 0) return verifiedAt;
  const latest =
    verifiedAt + computeFirstQueryDelay(rollout.plan, getStepIndexOrTrafficReturnStage(rollout), spec.query);
  const requirement = findStepScrapeRequirement(rollout, spec, verifiedAt);
  if (requirement === null || !wereAllPodsScraped(rollout, metric, requirement)) return latest;
  return Math.min(latest, verifiedAt + requirement.requirement.minHoldMs);
};

/** Returns when to query the provider for the pods' scrape times, or Infinity if the metric is not waiting for them. */
export const getScrapeQueryTime = (rollout: Rollout, spec: PlannedQuery, metric: MetricState, verifiedAt: Ms): Ms => {
  if (metric.measurementsInStep > 0 || spec.provider !== undefined) return Number.POSITIVE_INFINITY;
  const requirement = findStepScrapeRequirement(rollout, spec, verifiedAt);
  if (requirement === null || wereAllPodsScraped(rollout, metric, requirement)) return Number.POSITIVE_INFINITY;
  const expectedAt = estimateLastScrapeTime(rollout, metric, requirement);
  const queriedAt = metric.cursors[LAST_QUERY_CURSOR]?.[0] ?? 0;
  const retryMs = expectedAt === null ? Math.min(DISCOVERY_RETRY_MS, getScrapeIntervalMs(rollout)) : SCRAPE_RETRY_MS;
  return Math.max(verifiedAt, queriedAt + retryMs, expectedAt === null ? 0 : expectedAt + INGESTION_DELAY_MS);
};

/** True if the metric's query window must contain no data from before the current weight. */
export const shouldLimitQueryToCurrentWeight = (rollout: Rollout, spec: PlannedMetric): boolean =>
  spec.kind === 'measured' &&
  findScrapeRequirement(rollout.plan, getStepIndexOrTrafficReturnStage(rollout), spec.query)?.isWindowWithinStep ===
    true;
