import { getNextTimeBucketBoundary, type TimeBuckets } from '../../../base/model/buckets.ts';
import { listPeriodsWithoutCanary } from '../../../base/model/disruption.ts';
import type { CountsByVersion, UserCounts } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { hasRelativeThreshold } from '../../../base/model/metric-spec.ts';
import { isFromPreset, type PlannedCounter, type PlannedLatency } from '../../../base/model/planned-metric.ts';
import { addRouteCounts, type ScrapeReading } from '../../../base/model/readings.ts';
import { findRunningControl } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import { ALL_TRAFFIC, getOtherVersion, type Ms, type VersionRole } from '../../../base/util/units.ts';
import { checkAssumedProbes, mayHaveHadTraffic } from '../counting/assumed-probes.ts';
import { isVersionWithoutUsers, withoutDuplicateScrapes } from '../counting/baseline.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { type CountingOptions, countVersionRequests, type PollCounts, sumUserCounts } from '../counting/counting.ts';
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
import { filterSeriesByPod } from '../counting/pod-filter.ts';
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
import { trackDegradation } from '../verdict/whole-service.ts';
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
 * Returns a counter metric after one poll. Both versions' raw counters become counts, and those become the traffic
 * share, evidence, and the value of a recognised query. If a version lacks data, the other's counts are still kept.
 */
export const updateCounterMetric = (
  rollout: Rollout,
  before: MetricState,
  spec: PlannedCounter,
  getSample: SampleLookup,
  now: Ms,
): MetricUpdate => {
  const readSample = (version: VersionRole): Sample | undefined => {
    const sample = getSample(version);
    return sample && withAppPodNames(withoutDuplicateScrapes(rollout.plan.target, sample), spec.signals);
  };
  const poll = { rollout, spec, now, before, samples: { canary: readSample('canary'), stable: readSample('stable') } };
  const cursors = checkAssumedProbes(rollout, before.cursors, spec.signals, getSample('canary'));
  const metric = { ...prepareEvidenceForPoll(rollout, before), cursors };
  const canary = updateVersionCounts(metric, 'canary', poll);
  const stable = updateVersionCounts(canary.metric, 'stable', poll);
  // The reports show the measured share. The observed share is the one that checks the weight.
  const measured = updateShareMeasurement(rollout, stable.metric, { canary: canary.counts, stable: stable.counts });
  const withObservedShare = updateObservedTrafficShare(measured, [canary.counterGap, stable.counterGap]);
  const withEvidence = compareCanaryAndStableScrapes(rollout, spec, withObservedShare, { canary, stable });
  let updatedMetric = trackDegradation(rollout, spec, countStepTraffic(rollout, spec, withEvidence));
  if (spec.judge !== 'comparison')
    updatedMetric = measureRecognisedQuery(rollout, spec, spec.gate, updatedMetric, { canary, stable }, now);

  const noDataReason = findNoDataReason(spec, metric.versionUnderTest, { canary, stable });
  const podsWithCounterDrop = [...canary.podsWithCounterDrop, ...stable.podsWithCounterDrop];
  if (noDataReason !== null)
    return { metric: markMetricWithoutData(rollout, updatedMetric, noDataReason, now), podsWithCounterDrop };
  return { metric: { ...updatedMetric, noDataSince: null, noDataReason: null, sampledAt: now }, podsWithCounterDrop };
};

interface Poll {
  readonly spec: PlannedCounter;
  /** Each version's sample, reduced to the series that belong to that version. */
  readonly samples: Readonly<Record<VersionRole, Sample | undefined>>;
  readonly rollout: Rollout;
  /** The metric's state before this poll. */
  readonly before: MetricState;
  readonly now: Ms;
}

/** Drops the evidence that this poll replaces or that no longer applies, and marks the start of a new step. */
const prepareEvidenceForPoll = (rollout: Rollout, before: MetricState): MetricState => {
  const versionUnderTest = getVersionUnderTest(rollout);
  let metric = before;
  // Evidence about the canary does not apply to the updated stable.
  if (before.versionUnderTest !== versionUnderTest) metric = { ...withoutEvidence(before), versionUnderTest };
  // During a rollback, even the evidence from incomplete scrapes is kept, so that the report shows the numbers that
  // caused the rollback.
  else if (!isWithdrawingCanary(rollout)) metric = withoutProvisionalEvidence(before);
  const step = getEvidenceStepIndex(rollout, versionUnderTest);
  return { ...metric, streams: metric.streams.map((stream) => markStepStartInTotals(stream, step)) };
};

/** Says why the metric cannot be analysed, or returns null. Absolute thresholds need only the version under test. */
const findNoDataReason = (
  spec: PlannedCounter,
  versionUnderTest: VersionRole,
  updates: Readonly<Record<VersionRole, VersionUpdate>>,
): string | null => {
  const { noDataReason } = updates[versionUnderTest];
  if (noDataReason !== null) return noDataReason;
  const needsReference = spec.judge !== 'thresholds' || hasRelativeThreshold(spec.gate);
  return needsReference ? updates[getOtherVersion(versionUnderTest)].noDataReason : null;
};

/**
 * Returns the time from which new scrapes are analysed. For the canary's analysis it reaches back to the first step
 * with users, because a scrape from the end of one step may be fetched in the next. Steps at weight 0 are excluded,
 * because their requests are mirrored or come from an A/B test's cohort.
 */
const getAnalysisStartTime = (rollout: Rollout, stepSince: Ms): Ms => {
  if (getVersionUnderTest(rollout) !== 'canary') return stepSince;
  const firstStepWithUsers = rollout.record.steps.find(({ weight }) => weight > 0);
  return Math.min(stepSince, firstStepWithUsers?.startedAt ?? stepSince);
};

/**
 * Returns the time from which a new series counts towards the totals. That is `stepSince`, or the start of an uncounted
 * gap between two CI jobs. Once the canary has had requests, it reaches back to the last query, because a new canary
 * pod's first scrape may have come between that query and the current stage.
 */
const getTotalsStartTime = (
  { uncountedSince, sampledAt, total }: MetricState,
  version: VersionRole,
  stepSince: Ms,
): Ms => {
  const gapStart = uncountedSince?.[version] ?? null;
  if (gapStart !== null) return gapStart;
  const hasCountedCanary = version === 'canary' && total.canary.requests > 0;
  return hasCountedCanary && sampledAt !== null ? Math.min(stepSince, sampledAt) : stepSince;
};

/** Collects what `countVersionRequests` needs to know about the rollout, for one version in one poll. */
const buildCountingOptions = (metric: MetricState, version: VersionRole, poll: Poll): CountingOptions => {
  const { rollout, spec, before, now } = poll;
  const { signals, provider } = spec;
  const stepSince = getStepCountsStartTime(rollout, before, version);
  const countFrom = getTotalsStartTime(metric, version, stepSince);
  const sourceOptions =
    provider === undefined
      ? buildScrapeOptions(metric, version, poll, { countFrom, stepSince })
      : buildTimeBucketOptions(rollout, provider, metric.bucketsReadUntil?.[version]);
  const options: CountingOptions = {
    ...sourceOptions,
    version,
    latencyBounds: metric.streams.map(({ latencyBound }) => latencyBound),
    signals,
    mayHaveHadTraffic: (reading) => mayHaveHadTraffic(rollout, version, reading),
    stableUpdate: findStableUpdateWindow(rollout, metric, version),
    mayRouterResetCounters: isCountedByRouter(spec) && mayHaveLostItsWeight(rollout, version),
    podStatus: rollout.observation?.[version] ?? null,
    // The time is not read without a `podStatus`.
    podStatusAt: rollout.observation?.polledAt ?? 0,
    now,
  };
  if (version === 'canary') return options;
  return { ...options, ...buildUpdatedStableSeriesOptions(rollout, metric, { since: countFrom, signals }) };
};

/**
 * The options that differ between scraped counters and time buckets. A request counts towards the totals from
 * `countFrom`, towards the step from `stepSince`, and as evidence from `analysedSince`, which defaults to `countFrom`.
 */
type SourceOptions = Partial<CountingOptions> & Pick<CountingOptions, 'countFrom' | 'scrapeMs' | 'ignoreFirstMs'>;

/** Returns the options for scraped counters. The canary's also say which series are new, and what smoke tests sent. */
const buildScrapeOptions = (
  metric: MetricState,
  version: VersionRole,
  { rollout, spec: { signals }, samples }: Poll,
  { countFrom, stepSince }: { readonly countFrom: Ms; readonly stepSince: Ms },
): SourceOptions => {
  const { plan, checks } = rollout;
  // A workload that manages its own versions, such as a Knative Service, may scale to zero and back between two
  // requests. A pod that has appeared since the last query is therefore counted from zero.
  const mayScaleToZero = !getWorkloadKind(plan.target).updatesStable;
  const options: SourceOptions = {
    countFrom,
    stepSince,
    analysedSince: getAnalysisStartTime(rollout, stepSince),
    scrapeMs: plan.timings.counterIntervalMs,
    ignoreFirstMs: plan.analysis.ignoreFirstMs,
    newPodsSince: mayScaleToZero ? (metric.sampledAt ?? undefined) : undefined,
  };
  if (version === 'stable') return options;
  const newSeries = buildNewSeriesOptions(rollout, metric, { stable: samples.stable, since: countFrom, signals });
  const smokeRequests = checks.smokeTestResult && { at: checks.smokeTestResult.at, requests: plan.smokeTests ?? [] };
  return { ...options, ...newSeries, smokeRequests };
};

/** Returns the options for a provider's time buckets, which earlier polls have read up to `readUntil`, if at all. */
const buildTimeBucketOptions = (rollout: Rollout, provider: TimeBuckets, readUntil = 0): SourceOptions => {
  const countFrom = Math.max(getFirstBucketStart(rollout, provider), readUntil);
  return {
    countFrom,
    stepSince: Math.max(countFrom, rollout.record.steps.at(-1)?.startedAt ?? countFrom),
    scrapeMs: provider.bucketMs,
    // This rounds the duration up to whole buckets.
    ignoreFirstMs: getNextTimeBucketBoundary(provider, rollout.plan.analysis.ignoreFirstMs),
  };
};

/** True for a preset of a router's series, which have no label for the app's pod. */
const isCountedByRouter = ({ signals }: PlannedCounter): boolean => signals?.podLabel === null;

/** True if the version may have been at weight 0 since it had traffic: in a recheck, or stable after the steps. */
const mayHaveLostItsWeight = (rollout: Rollout, version: VersionRole): boolean => {
  const areStepsOver = rollout.promotion.committedAt !== null || isWithdrawingCanary(rollout);
  return listPeriodsWithoutCanary(rollout.analysis).length > 0 || (version === 'stable' && areStepsOver);
};

const lacksCurrentSeries = (sample: Sample | undefined): boolean =>
  sample?.kind === 'no-data' && (sample.why === 'empty' || sample.why === 'stale');

/** True if the canary has no series because it has had no request. Stale series then belong to an earlier canary. */
const isCanaryAwaitingFirstRequest = ({ rollout, spec, samples, before }: Poll): boolean =>
  lacksCurrentSeries(samples.canary) && spec.onNoData !== 'fail' && mayCanaryHaveNoRequests(rollout, before);

/**
 * True if a router's series are missing for a version whose weight has been taken away. Envoy Gateway deletes them at
 * weight 0. If the router itself is no longer scraped, the other version still reports the missing data.
 */
const hasRouterDeletedIdleSeries = (version: VersionRole, { rollout, spec, samples }: Poll): boolean => {
  if (!isCountedByRouter(spec) || !lacksCurrentSeries(samples[version])) return false;
  const { traffic, promotion, stage } = rollout;
  if (version === 'stable') return traffic.desired.canary === ALL_TRAFFIC;
  return traffic.desired.canary === 0 && (promotion.committedAt !== null || hasStageFlag(stage, 'isRecheck'));
};

const lacksLatencyBound = ({ streams }: MetricState, sample: Sample): boolean =>
  sample.kind === 'buckets' &&
  streams.some(
    ({ latencyBound }) => latencyBound !== null && !sample.buckets.some((bucket) => bucket.bound === latencyBound),
  );

interface VersionUpdate extends MetricUpdate, ScrapedReadings {
  /** Why the version has no usable data, or null if it has. */
  readonly noDataReason: string | null;
  readonly counterGap: CountingGap;
  readonly counts: PollCounts | null;
}

const NOT_SCRAPED: Omit<VersionUpdate, 'metric'> = {
  noDataReason: null,
  counterGap: 'none',
  counts: null,
  readings: [],
  targetCount: 0,
  podsWithCounterDrop: [],
};

/**
 * Adds the scrapes of stable's own pods to the update's `readings`, but not to the metric's totals. After a selector
 * switch, open connections stay on those pods. Their requests belong to the service's total, in which they would
 * otherwise look like hangs, but not to the baseline.
 */
const withOpenConnections = (update: VersionUpdate, poll: Poll): VersionUpdate => {
  const { metric } = update;
  const isStablePod = (pod: string | null): boolean =>
    pod?.startsWith(`${poll.rollout.plan.target.deployment}-`) === true;
  const sample = poll.samples.stable && filterSeriesByPod(poll.samples.stable, isStablePod);
  if (sample?.kind !== 'counters' && sample?.kind !== 'buckets') return update;
  const options = buildCountingOptions(metric, 'stable', poll);
  const { cursors, analysedReadings } = countVersionRequests(metric, sample, options);
  return { ...update, metric: { ...metric, cursors }, readings: analysedReadings };
};

/**
 * Counts one version's sample into the metric. A version that is expected to have no users or no series is skipped. An
 * unusable sample gives a `noDataReason` and an `open` gap, because a later poll may still report its requests.
 */
const updateVersionCounts = (metric: MetricState, version: VersionRole, poll: Poll): VersionUpdate => {
  const { rollout, spec, samples } = poll;
  if (isVersionWithoutUsers(rollout, spec, version)) {
    const skipped = { ...NOT_SCRAPED, metric: closeUncountedGap(metric, version, 'no-users') };
    return version === 'stable' ? withOpenConnections(skipped, poll) : skipped;
  }
  if (version === 'canary' && isCanaryAwaitingFirstRequest(poll)) return { ...NOT_SCRAPED, metric };
  if (hasRouterDeletedIdleSeries(version, poll)) return { ...NOT_SCRAPED, metric };

  const sample = samples[version];
  const noDataReason =
    describeUnusableSample(sample, version) ??
    (spec.kind === 'counted'
      ? describeMissingCounters(version, sample)
      : describeMissingBuckets(spec, version, sample)) ??
    describeFallingCounters(rollout, spec, version, sample);
  const hasCounters = sample?.kind === 'counters' || sample?.kind === 'buckets';
  if (noDataReason !== null || !hasCounters) return { ...NOT_SCRAPED, metric, noDataReason, counterGap: 'open' };

  const counts = countVersionRequests(metric, sample, buildCountingOptions(metric, version, poll));
  return {
    metric: recordVersionCounts(metric, version, sample, counts, poll),
    noDataReason: null,
    counterGap: counts.counterGap,
    counts,
    readings: counts.analysedReadings,
    targetCount: counts.scrapedPodCount,
    podsWithCounterDrop: counts.podsWithCounterDrop,
  };
};

/** True if the canary Deployment's requests go to a control, which runs the old version. */
const isServedByControl = ({ analysis }: Rollout, version: VersionRole): boolean =>
  version === 'canary' && findRunningControl(analysis)?.servedSince !== undefined;

/** Returns a poll's counts without those that do not show how the version itself behaves. The cursors always stay. */
const selectRepresentativeCounts = (
  metric: MetricState,
  version: VersionRole,
  counts: PollCounts,
  { rollout, spec }: Poll,
): PollCounts => {
  // A control's requests went to the old version, so they are neither evidence nor harm.
  if (isServedByControl(rollout, version))
    return { ...withoutScrapes(counts), stepCounts: ZERO_COUNTS, totals: ZERO_COUNTS, assumedScrapes: 0 };
  if (version === 'canary') return counts;
  // During a recheck, stable may suffer from the very problem in question. That must not become its usual level.
  if (hasStageFlag(rollout.stage, 'isRecheck')) return withoutScrapes(counts);
  return withoutSickPodScrapes(spec, metric, counts);
};

/**
 * Adds one version's counts to the metric. The totals and the burst size take only the representative counts. The
 * quality, the traffic share and the chart describe what was really served, so they start from all counts.
 */
const recordVersionCounts = (
  before: MetricState,
  version: VersionRole,
  sample: Sample,
  counts: PollCounts,
  poll: Poll,
): MetricState => {
  const { rollout, spec, samples } = poll;
  const representative = selectRepresentativeCounts(before, version, counts, poll);
  let metric = withCountQuality(before, sample, counts.podsWithCounterDrop.length > 0);
  metric = learnBurstSize(rollout.plan, metric, version, representative.analysedReadings);
  metric = addPollCounts(metric, version, representative);
  if (counts.counterGap !== 'open') metric = closeUncountedGap(metric, version, [samples.canary, samples.stable]);
  if (version === metric.versionUnderTest && lacksLatencyBound(metric, sample))
    metric = { ...metric, lacksLatencyBound: true };
  metric = recordRequestsForTrafficShare(metric, version, counts, {
    weightVerifiedAt: rollout.stage.verifiedAt,
    // Direct scrapes add a reading at every poll, so the provider's interval is needed to count its own scrapes.
    providerScrapeMs: sample.hasDirectScrape ? rollout.plan.timings.counterIntervalMs : null,
  });
  const chartedReadings = isServedByControl(rollout, version) ? [] : counts.readings;
  return { ...metric, ...recordReportFigures(rollout, spec, metric, version, chartedReadings) };
};

const withoutScrapes = (counts: PollCounts): PollCounts => ({ ...counts, readings: [], analysedReadings: [] });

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

/** Adds scrapes to each stream's estimate of how many failures come at once, if the history did not show that. */
const learnBurstSize = (
  plan: Rollout['plan'],
  metric: MetricState,
  version: VersionRole,
  readings: readonly ScrapeReading[],
): MetricState => {
  const calibration = getMetricCalibration(plan.analysis, metric.name);
  if (calibration.learnsDispersion !== true) return metric;
  const recordCounts =
    version === metric.versionUnderTest ? recordFailureBurstsOfTestedVersion : addReferenceCountsToDispersionEstimate;
  const streams = metric.streams.map((stream, index) => {
    const counts = readings.map(({ pod, to, requests, failures }) => {
      // Series without a pod count as one pod. Failures are queried apart from requests, and can be a scrape ahead.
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
  const owner = version === 'stable' ? "Stable's" : "The canary's";
  return `\`${key}\` does not select counters. ${owner} values keep decreasing`;
};

const describeMissingCounters = (version: VersionRole, sample?: Sample): string | null => {
  if (sample?.kind !== 'counters') return `no counters from the ${version}`;
  return sample.requests.length === 0 ? `no data from the ${version}` : null;
};

/** Says what a histogram lacks, or returns null. Apart from the user's `bound`, the versions' bounds may differ. */
const describeMissingBuckets = (spec: PlannedLatency, version: VersionRole, sample?: Sample): string | null => {
  if (sample?.kind !== 'buckets') return `no histogram buckets from the ${version}`;
  const bounds = sample.buckets.map(({ bound }) => bound);
  if (!bounds.includes(Number.POSITIVE_INFINITY)) return `no bucket with le="+Inf" from the ${version}`;
  if (spec.bound !== null && !bounds.includes(spec.bound))
    return `no bucket with le="${spec.bound}" from the ${version}`;
  const hasMeanLatency = (sample.sums ?? []).length > 0;
  return bounds.some(Number.isFinite) || hasMeanLatency ? null : `only the +Inf bucket from the ${version}`;
};

/** Adds one version's counts to its totals, and stores how far its series have been read. */
const addPollCounts = (before: MetricState, version: VersionRole, counts: PollCounts): MetricState => {
  const { cursors, suspectedResets, restartFingerprints, listedRoutes, directScrapeSums, readings } = counts;
  const addTo = (totals: CountsByVersion, added: UserCounts): CountsByVersion => ({
    ...totals,
    [version]: addUserCounts(totals[version], added),
  });
  const streams = before.streams.map((stream, index) => ({
    ...stream,
    total: addTo(stream.total, sumUserCounts(counts.analysedReadings, index)),
  }));
  const step = addTo(before.step, counts.stepCounts);
  const total = addTo(before.total, counts.totals);
  const progress = { cursors, suspectedResets, restartFingerprints, listedRoutes };
  let metric: MetricState = { ...before, ...progress, streams, step, total };
  if (directScrapeSums !== undefined) metric = { ...metric, directScrapeSums };
  // The counts by route compare the canary with the old version, so they end when stable is updated.
  if (metric.versionUnderTest === 'canary') metric = addCountsByRoute(metric, version, readings);
  // Both versions share the cursors. Only the canary's flag is recorded, whichever version was just counted.
  if (wereUsersSubtracted(cursors, 'canary')) metric = { ...metric, hasOverSubtracted: true };
  return version === 'canary' ? addCanaryOnlyCounts(metric, counts) : metric;
};

/** Records what is kept only for the canary: its assumed scrapes, each pod's failures, and how far it was scraped. */
const addCanaryOnlyCounts = (before: MetricState, counts: PollCounts): MetricState => {
  const { assumedScrapes, scrapedUntil, readings } = counts;
  let metric = before;
  if (assumedScrapes > 0) metric = { ...metric, assumedScrapes: (metric.assumedScrapes ?? 0) + assumedScrapes };
  // With a latency bound, a scrape's `failures` are only slow requests.
  const countsFailures = metric.streams[0]?.latencyBound === null;
  if (countsFailures) metric = { ...metric, failuresByPod: addFailuresByPod(metric, readings) };
  return scrapedUntil === null ? metric : { ...metric, scrapedUntil };
};

/** Adds scrapes to a version's counts by route and status. The assumed probes among them are summed separately. */
const addCountsByRoute = (
  metric: MetricState,
  version: VersionRole,
  readings: readonly ScrapeReading[],
): MetricState => {
  const addTo = (sums: MetricState['counts'], added: readonly Pick<ScrapeReading, 'counts'>[]) => {
    const before = sums ?? { stable: {}, canary: {} };
    return { ...before, [version]: addRouteCounts([before[version], ...added.map(({ counts }) => counts)]) };
  };
  const counts = addTo(metric.counts, readings);
  const probes = readings.flatMap(({ assumedProbes }) => assumedProbes ?? []);
  if (probes.length === 0) return { ...metric, counts };
  return { ...metric, counts, assumedProbeCounts: addTo(metric.assumedProbeCounts, probes) };
};

/** Adds an error metric's failures to each pod's sum. Only the pods that failed first are kept, up to the limit. */
const addFailuresByPod = (
  { failuresByPod }: MetricState,
  readings: readonly ScrapeReading[],
): Record<string, number> => {
  const merged = new Map(Object.entries(failuresByPod));
  for (const { pod, failures } of readings) {
    const [failed] = failures;
    if (pod === null || !failed) continue;
    const name = pod.slice(0, MAX_POD_NAME_LENGTH);
    merged.set(name, (merged.get(name) ?? 0) + failed);
  }
  return Object.fromEntries([...merged].slice(0, MAX_PODS_WITH_FAILURES));
};

/** Returns how far an earlier CI job has counted a version, or null if this job is not taking over from one. */
const findResumeTime = ({ uncountedSince, cursors, sampledAt }: MetricState, version: VersionRole): Ms | null => {
  // Cursors are not saved, so a metric that has a sample but no cursors was sampled by an earlier job.
  const earlierJobSampledAt = Object.keys(cursors).length === 0 ? sampledAt : null;
  return uncountedSince?.[version] ?? earlierJobSampledAt;
};

/** Returns the time from which a step's requests count. That is its start while it is held, and else the stage's. */
const getStepCountsStartTime = (rollout: Rollout, metric: MetricState, version: VersionRole): Ms => {
  const resumedFrom = findResumeTime(metric, version);
  if (resumedFrom !== null) return getResumedCountsStartTime(rollout, resumedFrom);
  return hasStageFlag(rollout.stage, 'holdsStep') ? getStepStart(rollout) : rollout.stage.since;
};

/** A resumed job counts no request twice, and skips none of a step whose weight is still in place. */
const getResumedCountsStartTime = (rollout: Rollout, resumedFrom: Ms): Ms => {
  const { phase, stage } = rollout;
  const isStepWeightInPlace =
    hasStageFlag(stage, 'holdsStep') || phase === 'progressing' || hasStageFlag(stage, 'followsLastStep');
  return Math.max(resumedFrom, isStepWeightInPlace ? getStepStart(rollout) : stage.since);
};

const getStepStart = ({ record, stage }: Rollout): Ms => record.steps.at(-1)?.startedAt ?? stage.since;

/**
 * Returns the time from which counts are analysed, for a metrics provider that reports in time buckets. This is the
 * start of the first step with users, because the provider's counts can arrive several steps late. A bucket is skipped
 * if it may contain requests to stable's old version, or the mirrored or A/B test's requests of a step at weight 0.
 */
export const getFirstBucketStart = (rollout: Rollout, provider: TimeBuckets): Ms => {
  const { stage } = rollout;
  const { steps } = rollout.record;
  if (getVersionUnderTest(rollout) === 'stable') return getNextTimeBucketBoundary(provider, stage.since);
  // Until a step has users, the current step at weight 0 is analysed on its own.
  const firstAnalysedStep = steps.find(({ weight }) => weight > 0) ?? steps.at(-1);
  const since = firstAnalysedStep?.startedAt ?? stage.since;
  const followsStepAtWeightZero = firstAnalysedStep !== steps[0];
  return followsStepAtWeightZero ? getNextTimeBucketBoundary(provider, since) : since;
};
