import { getNextTimeBucketBoundary, type TimeBuckets } from '../../../base/model/buckets.ts';
import { listPeriodsWithoutCanary } from '../../../base/model/disruption.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { hasRelativeThreshold } from '../../../base/model/metric-spec.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { isFromPreset } from '../../../base/model/planned-metric.ts';
import { addRouteCounts, type ScrapeReading } from '../../../base/model/readings.ts';
import { findRunningControl } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import { ALL_TRAFFIC, type Ms, type VersionRole } from '../../../base/util/units.ts';
import { checkAssumedProbes, mayHaveHadTraffic } from '../counting/assumed-probes.ts';
import { isVersionWithoutUsers, withoutDuplicateScrapes } from '../counting/baseline.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { type CountingOptions, countVersionRequests, type PollCounts, sumUserCounts } from '../counting/counting.ts';
import { countScrapesPerPod } from '../counting/direct-scrape.ts';
import { closeUncountedGap } from '../counting/gap.ts';
import type { CountingGap } from '../counting/increments.ts';
import { mayCanaryHaveNoRequests } from '../counting/low-traffic.ts';
import { updateShareMeasurement } from '../counting/measured-share.ts';
import {
  describeUnusableSample,
  getVersionUnderTest,
  markMetricWithoutData,
  type SampleLookup,
  withoutEvidence,
} from '../counting/metric-state.ts';
import { buildNewSeriesOptions, buildUpdatedStableSeriesOptions, withAppPodNames } from '../counting/new-series.ts';
import { findNonCounterSelectorKey } from '../counting/no-counter.ts';
import { wereUsersSubtracted } from '../counting/probes.ts';
import { withCountQuality } from '../counting/quality.ts';
import { findStableUpdateWindow } from '../counting/stable-update.ts';
import { countStepTraffic } from '../counting/step-traffic.ts';
import { recordReportFigures } from '../counting/timeline.ts';
import { recordRequestsForTrafficShare, updateObservedTrafficShare } from '../counting/traffic-share.ts';
import { addUserCounts } from '../counting/user-counts.ts';
import {
  addReferenceCountsToDispersionEstimate,
  createDispersionState,
  recordFailureBurstsOfTestedVersion,
} from '../service/overdispersion.ts';
import { ZERO_COUNTS } from '../statistics/evidence.ts';
import { trackSharedDegradation } from '../verdict/whole-service.ts';
import {
  compareCanaryAndStableScrapes,
  getEvidenceStepIndex,
  markStepStartInTotals,
  type ScrapedReadings,
  withoutProvisionalEvidence,
} from '../windows/comparing.ts';
import { measureRecognisedQuery } from './counted-measurement.ts';

const MAX_PODS_WITH_FAILURES = 50;
/** Pod names are truncated to this length, because they come from an untrusted metric label. */
const MAX_POD_NAME_LENGTH = 253;

export interface MetricUpdate {
  readonly metric: MetricState;
  /** The pods whose counters decreased although they did not restart. */
  readonly podsWithCounterDrop: readonly string[];
}

/**
 * Applies one poll to a metric that uses the sequential test. The raw counters of both versions are turned into counts
 * and evidence.
 */
export const updateCounterMetric = (
  rollout: Rollout,
  before: MetricState,
  spec: PlannedCounter,
  getSample: SampleLookup,
  now: Ms,
): MetricUpdate => {
  const versionUnderTest = getVersionUnderTest(rollout);
  // During a rollback, even the evidence from incomplete scrapes is kept, so that the report shows the numbers that
  // caused the rollback.
  const baseState = isWithdrawingCanary(rollout) ? before : withoutProvisionalEvidence(before);
  // Evidence about the canary does not apply to the updated stable.
  const current =
    before.versionUnderTest === versionUnderTest ? baseState : { ...withoutEvidence(before), versionUnderTest };
  const step = getEvidenceStepIndex(rollout, versionUnderTest);
  const metric = {
    ...current,
    streams: current.streams.map((stream) => markStepStartInTotals(stream, step)),
    cursors: checkAssumedProbes(rollout, current.cursors, spec.signals, getSample('canary')),
  };
  const poll = { rollout, spec, now, before, getSample: filterVersionSamples(rollout, before, spec, getSample) };
  const canary = updateVersionCounts(metric, 'canary', poll);
  const stable = updateVersionCounts(canary.metric, 'stable', poll);
  const measured = updateShareMeasurement(rollout, stable.metric, { canary: canary.counts, stable: stable.counts });
  const withObservedShare = updateObservedTrafficShare(measured, [canary.counterGap, stable.counterGap]);
  const withEvidence = compareCanaryAndStableScrapes(rollout, spec, withObservedShare, { canary, stable }, now);
  let updatedMetric = trackSharedDegradation(rollout, spec, countStepTraffic(rollout, spec, withEvidence));
  if (spec.judge !== 'comparison')
    updatedMetric = measureRecognisedQuery(rollout, spec, spec.gate, updatedMetric, { canary, stable }, now);
  const [subject, reference] = versionUnderTest === 'canary' ? [canary, stable] : [stable, canary];
  const needsReference = spec.judge !== 'thresholds' || hasRelativeThreshold(spec.gate);
  const noDataReason = subject.noDataReason ?? (needsReference ? reference.noDataReason : null);
  const podsWithCounterDrop = [...canary.podsWithCounterDrop, ...stable.podsWithCounterDrop];
  if (noDataReason !== null)
    return { metric: markMetricWithoutData(rollout, updatedMetric, noDataReason, now), podsWithCounterDrop };
  return { metric: { ...updatedMetric, noDataSince: null, noDataReason: null, sampledAt: now }, podsWithCounterDrop };
};

interface Poll {
  readonly spec: PlannedCounter;
  readonly getSample: SampleLookup;
  readonly rollout: Rollout;
  /** The metric's state before this poll. */
  readonly before: MetricState;
  readonly now: Ms;
}

/** Returns each version's sample, reduced to the series that belong to that version. */
const filterVersionSamples = (
  rollout: Rollout,
  metric: MetricState,
  spec: PlannedCounter,
  getSample: SampleLookup,
): SampleLookup => {
  const [canary, stable] = [getSample('canary'), getSample('stable')].map(
    (sample) => sample && withAppPodNames(withoutDuplicateScrapes(rollout.plan.target, sample), spec.signals),
  );
  // Until this canary has had a request, stale series belong to an earlier canary.
  const isEmpty = canary?.kind === 'no-data' && ['empty', 'stale'].includes(canary.why) && spec.onNoData !== 'fail';
  const isAwaitingFirstRequest = isEmpty && mayCanaryHaveNoRequests(rollout, metric);
  const canarySample = isAwaitingFirstRequest ? { ...NO_REQUESTS, metric: spec.name } : canary;
  return (version) => (version === 'stable' ? stable : canarySample);
};

const NO_REQUESTS = { version: 'canary', kind: 'counters', requests: [], failures: [] } as const;
const NOT_SCRAPED = { readings: [], targetCount: 0, podsWithCounterDrop: [], counts: null } as const;

/**
 * Returns the time from which scrapes are analysed. A scrape that was stored just before the current step began, but
 * fetched afterwards, is included. Steps at weight 0 are excluded, because their requests are mirrored or come from an
 * A/B test's cohort.
 */
const getAnalysisStartTime = (rollout: Rollout, since: Ms): Ms => {
  const first =
    getVersionUnderTest(rollout) === 'canary' ? rollout.record.steps.find(({ weight }) => weight > 0) : undefined;
  return Math.min(since, first?.startedAt ?? since);
};

/**
 * Returns the time from which a new series counts towards the totals. They also cover a period without a job, and a
 * canary pod whose first scrape came between the last query and the current stage.
 */
const getTotalsStartTime = (
  { uncountedSince, sampledAt, total }: MetricState,
  version: VersionRole,
  stepSince: Ms,
): Ms => {
  const hasCountedCanary = version === 'canary' && total.canary.requests > 0;
  return uncountedSince?.[version] ?? (hasCountedCanary ? Math.min(stepSince, sampledAt ?? stepSince) : stepSince);
};

const buildCountingOptions = (metric: MetricState, version: VersionRole, poll: Poll): CountingOptions => {
  const { rollout, spec, getSample, now } = poll;
  const stepSince = getCountingStartTime(rollout, poll.before, version);
  const since = getTotalsStartTime(metric, version, stepSince);
  const { plan, observation } = rollout;
  const { smokeTestResult } = rollout.checks;
  const { signals } = spec;
  const isScrapedCanary = version === 'canary' && spec.provider === undefined;
  const areStepsOver = rollout.promotion.committedAt !== null || isWithdrawingCanary(rollout);
  const mayHaveHadWeightZero =
    listPeriodsWithoutCanary(rollout.analysis).length > 0 || (version === 'stable' && areStepsOver);
  return {
    version,
    latencyBounds: metric.streams.map(({ latencyBound }) => latencyBound),
    countFrom: since,
    stepSince,
    scrapeMs: plan.timings.counterIntervalMs,
    ignoreFirstMs: plan.analysis.ignoreFirstMs,
    // A workload that manages its own versions, such as a Knative Service, may scale to zero and back between two
    // requests.
    newPodsSince: getWorkloadKind(plan.target).updatesStable ? undefined : (metric.sampledAt ?? undefined),
    ...(isScrapedCanary && buildNewSeriesOptions(rollout, metric, { stable: getSample('stable'), since, signals })),
    ...(version === 'stable' && buildUpdatedStableSeriesOptions(rollout, metric, { since, signals })),
    ...(spec.provider === undefined && { analysedSince: getAnalysisStartTime(rollout, stepSince) }),
    signals,
    ...(isScrapedCanary &&
      smokeTestResult && { smokeRequests: { at: smokeTestResult.at, requests: plan.smokeTests ?? [] } }),
    mayHaveHadTraffic: (reading) => mayHaveHadTraffic(rollout, version, reading),
    stableUpdate: findStableUpdateWindow(rollout, metric, version),
    mayRouterResetCounters: signals?.podLabel === null && mayHaveHadWeightZero,
    podStatus: observation?.[version] ?? null,
    podStatusAt: observation?.polledAt ?? 0,
    ...buildTimeBucketCountingOptions(poll, metric.bucketsReadUntil?.[version]),
    now,
  };
};

/**
 * True if a router's series are missing for a version whose weight has been taken away. Envoy Gateway deletes them at
 * weight 0. If the router itself is no longer scraped, the other version still reports the missing data.
 */
const hasRouterDeletedIdleSeries = (rollout: Rollout, version: VersionRole, { spec, getSample }: Poll): boolean => {
  const sample = getSample(version);
  if (spec.signals?.podLabel !== null || sample?.kind !== 'no-data' || !['empty', 'stale'].includes(sample.why))
    return false;
  const { traffic, promotion, stage } = rollout;
  if (version === 'stable') return traffic.desired.canary === ALL_TRAFFIC;
  return traffic.desired.canary === 0 && (promotion.committedAt !== null || hasStageFlag(stage, 'isRecheck'));
};

const lacksLatencyBound = ({ streams }: MetricState, sample: Sample): boolean =>
  sample.kind === 'buckets' &&
  streams.some(
    ({ latencyBound }) => latencyBound !== null && !sample.buckets.some((bucket) => bucket.bound === latencyBound),
  );

/** A control's requests went to the old version, so they are neither evidence nor harm. */
const NO_CANARY_COUNTS = {
  readings: [],
  analysedReadings: [],
  stepCounts: ZERO_COUNTS,
  totals: ZERO_COUNTS,
  assumedScrapes: 0,
} as const;

interface VersionUpdate extends MetricUpdate, ScrapedReadings {
  /** Why the version has no usable data, or null if it has. */
  readonly noDataReason: string | null;
  readonly counterGap: CountingGap;
  readonly counts: PollCounts | null;
}

const updateVersionCounts = (metric: MetricState, version: VersionRole, poll: Poll): VersionUpdate => {
  const { rollout } = poll;
  const sample = poll.getSample(version);
  if (isVersionWithoutUsers(rollout, poll.spec, version)) {
    const withoutGap = closeUncountedGap(metric, version, 'no-users');
    return { ...NOT_SCRAPED, metric: withoutGap, noDataReason: null, counterGap: 'none' };
  }
  const isAwaitingFirstRequest = sample?.kind === 'counters' && sample.requests === NO_REQUESTS.requests;
  if (isAwaitingFirstRequest || hasRouterDeletedIdleSeries(rollout, version, poll))
    return { ...NOT_SCRAPED, metric, noDataReason: null, counterGap: 'none' };
  const noDataReason =
    describeUnusableSample(sample, version) ??
    describeMissingCounters(poll.spec, version, sample) ??
    describeFallingCounters(rollout, poll.spec, version, sample);
  if (noDataReason !== null || (sample?.kind !== 'counters' && sample?.kind !== 'buckets'))
    return { ...NOT_SCRAPED, metric, noDataReason: noDataReason ?? '', counterGap: 'open' };
  const pollCounts = countVersionRequests(metric, sample, buildCountingOptions(metric, version, poll));
  const { verifiedAt } = rollout.stage;
  const verifiedReadings = verifiedAt === null ? [] : pollCounts.readings.filter(({ from }) => from >= verifiedAt);
  const scrapes = countScrapesPerPod(
    verifiedReadings,
    sample.hasDirectScrape ? rollout.plan.timings.counterIntervalMs : null,
  );
  // During a recheck, stable may suffer from the very problem in question. That must not become its usual level.
  const isReferenceSuspect = version === 'stable' && hasStageFlag(rollout.stage, 'isRecheck');
  let keptCounts = isReferenceSuspect ? { ...pollCounts, readings: [], analysedReadings: [] } : pollCounts;
  if (version === 'stable') keptCounts = withoutSickPodScrapes(poll.spec, metric, keptCounts);
  const isControl = version === 'canary' && findRunningControl(rollout.analysis)?.servedSince !== undefined;
  if (isControl) keptCounts = { ...pollCounts, ...NO_CANARY_COUNTS };
  const assessed = withCountQuality(metric, sample, pollCounts.podsWithCounterDrop.length > 0);
  const counted = addPollCounts(learnBurstSize(rollout, assessed, version, keptCounts), version, keptCounts);
  const samples = [poll.getSample('canary'), poll.getSample('stable')];
  let next = pollCounts.counterGap === 'open' ? counted : closeUncountedGap(counted, version, samples);
  if (version === metric.versionUnderTest && lacksLatencyBound(metric, sample))
    next = { ...next, lacksLatencyBound: true };
  return {
    noDataReason: null,
    counts: pollCounts,
    podsWithCounterDrop: pollCounts.podsWithCounterDrop,
    counterGap: pollCounts.counterGap,
    readings: pollCounts.analysedReadings,
    targetCount: pollCounts.scrapedPodCount,
    metric: {
      ...next,
      ...recordRequestsForTrafficShare(next, version, verifiedReadings, pollCounts.scrapedPodCount, scrapes),
      ...recordReportFigures(rollout, poll.spec, next, version, isControl ? [] : pollCounts.readings),
    },
  };
};

/**
 * Leaves a sick pod out of the totals that the canary is compared with. An error metric's counts by route keep it,
 * because they also show how the traffic is split.
 */
const withoutSickPodScrapes = (spec: PlannedCounter, { sickPod }: MetricState, counts: PollCounts): PollCounts => {
  if (sickPod === undefined) return counts;
  const isHealthy = ({ pod }: ScrapeReading): boolean => pod !== sickPod.name;
  const readings = spec.kind === 'latency' ? counts.readings.filter(isHealthy) : counts.readings;
  return { ...counts, readings, analysedReadings: counts.analysedReadings.filter(isHealthy) };
};

const learnBurstSize = (
  { plan }: Rollout,
  metric: MetricState,
  version: VersionRole,
  { analysedReadings }: PollCounts,
): MetricState => {
  const calibration = getMetricCalibration(plan.analysis, metric.name);
  if (calibration.learnsDispersion !== true) return metric;
  const recordCounts =
    version === metric.versionUnderTest ? recordFailureBurstsOfTestedVersion : addReferenceCountsToDispersionEstimate;
  const streams = metric.streams.map((stream, index) => {
    const counts = analysedReadings.map(({ pod, to, requests, failures }) => {
      return { pod: pod ?? '', at: to, requests, failures: Math.min(requests, failures[index] ?? 0) };
    });
    const before = stream.overdispersion ?? createDispersionState(calibration);
    return { ...stream, overdispersion: recordCounts(before, counts, plan.timings.counterIntervalMs) };
  });
  return { ...metric, streams };
};

/**
 * Describes the problem if a metric's series keep decreasing, and so are not counters. Returns null if stable had a
 * metric history, because the pre-flight checks have then already checked the series. Also returns null from the
 * promotion on, because a sum over stable's pods drops whenever a pod is replaced.
 */
const describeFallingCounters = (
  { phase, plan }: Rollout,
  spec: PlannedCounter,
  version: VersionRole,
  sample?: Sample,
): string | null => {
  if (phase !== 'progressing' || isFromPreset(spec)) return null;
  if (getMetricCalibration(plan.analysis, spec.name).history !== null) return null;
  const key = findNonCounterSelectorKey(sample);
  if (key === null) return null;
  return `\`${key}\` does not select counters. ${version === 'stable' ? "Stable's" : "The canary's"} values keep decreasing`;
};

/**
 * Explains which counters or buckets a sample lacks, or returns null. A histogram must have the user's `bound`, but its
 * other bounds may differ between the versions.
 */
const describeMissingCounters = (spec: PlannedCounter, version: VersionRole, sample?: Sample): string | null => {
  if (spec.kind === 'counted') {
    if (sample?.kind !== 'counters') return `no counters from the ${version}`;
    return sample.requests.length === 0 ? `no data from the ${version}` : null;
  }
  if (sample?.kind !== 'buckets') return `no histogram buckets from the ${version}`;
  const bounds = sample.buckets.map(({ bound }) => bound);
  if (!bounds.includes(Number.POSITIVE_INFINITY)) return `no bucket with le="+Inf" from the ${version}`;
  if (spec.bound !== null && !bounds.includes(spec.bound))
    return `no bucket with le="${spec.bound}" from the ${version}`;
  const hasMeanLatency = (sample.sums ?? []).length > 0;
  return bounds.some(Number.isFinite) || hasMeanLatency ? null : `only the +Inf bucket from the ${version}`;
};

const addPollCounts = (metric: MetricState, version: VersionRole, pollCounts: PollCounts): MetricState => ({
  ...metric,
  cursors: pollCounts.cursors,
  suspectedResets: pollCounts.suspectedResets,
  restartFingerprints: pollCounts.restartFingerprints,
  listedRoutes: pollCounts.listedRoutes,
  ...(pollCounts.directScrapeSums && { directScrapeSums: pollCounts.directScrapeSums }),
  streams: metric.streams.map(({ total, ...stream }, index) => {
    const added = sumUserCounts(pollCounts.analysedReadings, index);
    return { ...stream, total: { ...total, [version]: addUserCounts(total[version], added) } };
  }),
  step: { ...metric.step, [version]: addUserCounts(metric.step[version], pollCounts.stepCounts) },
  total: { ...metric.total, [version]: addUserCounts(metric.total[version], pollCounts.totals) },
  ...(metric.versionUnderTest === 'canary' && accumulateRouteCounts(metric, version, pollCounts.readings)),
  ...(wereUsersSubtracted(pollCounts.cursors, 'canary') && { hasOverSubtracted: true }),
  ...(version === 'canary' &&
    pollCounts.assumedScrapes > 0 && { assumedScrapes: (metric.assumedScrapes ?? 0) + pollCounts.assumedScrapes }),
  ...(version === 'canary' &&
    metric.streams[0]?.latencyBound === null && { failuresByPod: addFailuresByPod(metric, pollCounts.readings) }),
  ...(version === 'canary' && pollCounts.scrapedUntil !== null && { scrapedUntil: pollCounts.scrapedUntil }),
});

const accumulateRouteCounts = (metric: MetricState, version: VersionRole, readings: readonly ScrapeReading[]) => {
  const add = (sums: MetricState['counts'], added: readonly Pick<ScrapeReading, 'counts'>[]) => {
    const before = sums ?? { stable: {}, canary: {} };
    return { ...before, [version]: addRouteCounts([before[version], ...added.map((reading) => reading.counts)]) };
  };
  const probes = readings.flatMap(({ assumedProbes }) => assumedProbes ?? []);
  const counts = add(metric.counts, readings);
  return probes.length === 0 ? { counts } : { counts, assumedProbeCounts: add(metric.assumedProbeCounts, probes) };
};

const addFailuresByPod = (
  { failuresByPod }: MetricState,
  readings: readonly ScrapeReading[],
): Record<string, number> => {
  const merged = new Map(Object.entries(failuresByPod));
  for (const { pod, failures } of readings) {
    const name = pod?.slice(0, MAX_POD_NAME_LENGTH);
    if (name !== undefined && failures[0]) merged.set(name, (merged.get(name) ?? 0) + failures[0]);
  }
  return Object.fromEntries([...merged].slice(0, MAX_PODS_WITH_FAILURES));
};

/**
 * Returns the time from which a step's requests are counted. A resumed rollout never counts from before its last
 * sample, so that no request is counted twice. If the step's weight is still in place, counting continues exactly at
 * that sample, so that no request is skipped.
 */
const getCountingStartTime = (rollout: Rollout, metric: MetricState, version: VersionRole): Ms => {
  const { cursors, sampledAt, uncountedSince } = metric;
  const resumedFrom = uncountedSince?.[version] ?? (Object.keys(cursors).length === 0 ? sampledAt : null);
  const isResumed = resumedFrom !== null;
  const countsFromStepStart =
    hasStageFlag(rollout.stage, 'holdsStep') || (isResumed && isStepWeightStillApplied(rollout));
  const since = countsFromStepStart ? getStepStartTime(rollout) : rollout.stage.since;
  return isResumed ? Math.max(since, resumedFrom) : since;
};

const isStepWeightStillApplied = ({ phase, stage }: Rollout): boolean =>
  phase === 'progressing' || hasStageFlag(stage, 'followsLastStep');

const getStepStartTime = (rollout: Rollout): Ms => rollout.record.steps.at(-1)?.startedAt ?? rollout.stage.since;

/**
 * Returns the time from which counts are analysed, for a metrics provider that reports in time buckets. This is not the
 * start of the current step, because the provider's counts can arrive several steps late. A bucket is skipped if it may
 * contain mirrored requests, an A/B test's requests, or requests to stable's old version.
 */
export const getFirstBucketStart = (rollout: Rollout, provider: TimeBuckets): Ms => {
  const { stage } = rollout;
  const { steps } = rollout.record;
  if (getVersionUnderTest(rollout) === 'stable') return getNextTimeBucketBoundary(provider, stage.since);
  const first = steps.find(({ weight }) => weight > 0) ?? steps.at(-1);
  const since = first?.startedAt ?? stage.since;
  return first === steps[0] ? since : getNextTimeBucketBoundary(provider, since);
};

/**
 * Returns the counting options that differ for a metrics provider with time buckets. Returns no overrides for other
 * providers.
 */
const buildTimeBucketCountingOptions = (
  { rollout, spec: { provider } }: Poll,
  readUntil = 0,
): Partial<CountingOptions> => {
  if (provider === undefined) return {};
  const countFrom = Math.max(getFirstBucketStart(rollout, provider), readUntil);
  return {
    countFrom,
    stepSince: Math.max(countFrom, rollout.record.steps.at(-1)?.startedAt ?? 0),
    scrapeMs: provider.bucketMs,
    ignoreFirstMs: getNextTimeBucketBoundary(provider, rollout.plan.analysis.ignoreFirstMs),
    newPodsSince: undefined,
  };
};
