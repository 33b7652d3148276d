// Pairs the scraped counts of canary and stable by time, and adds them to the evidence.

import type { Evidence, EvidenceStream, RequestCounts } from '../../../base/model/evidence.ts';
import { isCountingMatchStep } from '../../../base/model/matched-users.ts';
import type { MetricState, OpenReading, RecentReadings } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isCanaryAnalysedAtFullLoad } from '../../../base/model/serving.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { ALL_TRAFFIC, getOtherVersion, type Ms, type VersionRole } from '../../../base/util/units.ts';
import { type AlignedReadings, alignCanaryAndStableScrapes, type ReadingPair } from '../counting/alignment.ts';
import { mayUsersHaveBeenSubtracted, withAssumedProbesAsUsers } from '../counting/assumed-probes.ts';
import { compareWithStableBaseline, isVersionWithoutUsers } from '../counting/baseline.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { sumScrapedCounts } from '../counting/counting.ts';
import { getVersionUnderTest } from '../counting/metric-state.ts';
import { emptyQueryWindow } from '../counting/sliding-window.ts';
import { applyLatestDispersionEstimate, withLearnedDispersion } from '../service/dispersion-learning.ts';
import { getRecurringIncidentMs } from '../service/recurring-incidents.ts';
import {
  addRequestCounts,
  computeFailureRatioUpperLimit,
  type EvidenceObservation,
  type EvidenceSettings,
  NO_EVIDENCE,
  updateEvidence,
  ZERO_COUNTS,
} from '../statistics/evidence.ts';
import { buildEvidenceSettings } from './evidence-settings.ts';
import { updateLatencyProfiles } from './latency-profiles.ts';
import { trackPodAges, updatePodHistory } from './pod-history.ts';
import { measureNewPods } from './pod-trend.ts';
import { getRecheckDurationMs } from './rechecks.ts';
import { addStepResponses } from './responses.ts';
import { recordSickPod } from './sick-pod.ts';
import { allowForWarmUp, getKnownWarmUp } from './warm-up.ts';

const NO_RECENT_READINGS: RecentReadings = {
  readings: { stable: [], canary: [] },
  openReadings: [],
  uncoveredReadings: [],
  settled: null,
};

/** Scrapes are kept for at least this time and this many scrape intervals, so that both versions can be aligned. */
const MIN_RETENTION = { ms: 45_000, scrapes: 4 } as const;

/**
 * Returns how long recent scrapes are kept. They must also show whether a symptom has outlasted stable's recurring
 * incidents, so twice the length of those is added. A recheck needs all of its scrapes.
 */
const getScrapeRetentionMs = ({ plan, stage, analysis }: Rollout): Ms =>
  Math.max(
    MIN_RETENTION.ms,
    MIN_RETENTION.scrapes * plan.timings.counterIntervalMs + 2 * getRecurringIncidentMs(plan),
    hasStageFlag(stage, 'isRecheck') ? getRecheckDurationMs(plan, analysis.rechecks?.at(-1)?.doubt) : 0,
  );

/**
 * Returns the metric state without its provisional evidence, which was computed before all pods of the other version
 * had been scraped.
 */
export const withoutProvisionalEvidence = (metric: MetricState): MetricState => {
  const { recentScrapes } = metric;
  if (!recentScrapes?.settled) return metric;
  return { ...metric, ...recentScrapes.settled, recentScrapes: { ...recentScrapes, settled: null } };
};

/**
 * Returns a metric's state without three fields that are never saved: the recent scrapes, the share measurement and the
 * pod history. Provisional evidence so becomes final. Scrapes that the other version has no counts for yet are not in
 * the evidence, so they are kept as pending, and compared with that version's next requests.
 */
export const withoutRecentScrapes = (current: MetricState): MetricState => {
  const { recentScrapes, shareMeasurement: _share, podHistory: _history, ...metric } = current;
  const waitingReadings = recentScrapes?.uncoveredReadings ?? [];
  if (waitingReadings.length === 0) return metric;
  const streams = metric.streams.map((stream, index) =>
    addPendingCounts(stream, metric.versionUnderTest, sumScrapedCounts(waitingReadings, index)),
  );
  return { ...metric, streams };
};

/** Forgets the ages and the recent scrapes of the canary's pods, because other pods take their place. */
export const withReplacedPods = (metric: MetricState): MetricState => {
  const readings = { stable: metric.recentScrapes?.readings.stable ?? [], canary: [] };
  return { ...metric, podAges: undefined, podHistory: undefined, recentScrapes: { ...NO_RECENT_READINGS, readings } };
};

/**
 * Restarts the evidence after a passed trickle. Among so few requests, a pod's first failures would weigh too much. The
 * totals still count them. Recent scrapes stay for aligning later ones, but none of them waits to become evidence.
 */
export const withoutTrickleFailures = (metric: MetricState): MetricState => {
  const streams = metric.streams.map((stream) => ({ ...stream, evidence: NO_EVIDENCE }));
  const recentScrapes = metric.recentScrapes && { ...NO_RECENT_READINGS, readings: metric.recentScrapes.readings };
  const queryWindow = metric.queryWindow && emptyQueryWindow(metric.queryWindow);
  return { ...metric, streams, recentScrapes, queryWindow, responsesByStep: undefined };
};

export interface ScrapedReadings {
  /** The counts of each scrape interval that qualifies for analysis. */
  readonly readings: readonly ScrapeReading[];
  readonly targetCount: number;
}

/**
 * Returns the metric with one poll's scrapes added to its evidence, its pod history and its recent scrapes. While both
 * versions have users, each scrape of the subject is compared with the other version's counts over the same time.
 * Otherwise each new scrape is added alone. The caller must first apply `withoutProvisionalEvidence` to `metric`.
 */
export const compareCanaryAndStableScrapes = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  scraped: Readonly<Record<VersionRole, ScrapedReadings>>,
): MetricState => {
  const subject = getVersionUnderTest(rollout);
  const other = getOtherVersion(subject);
  const before = metric.recentScrapes ?? NO_RECENT_READINGS;
  const mergeReadings = (version: VersionRole): readonly ScrapeReading[] =>
    [...before.readings[version], ...scraped[version].readings].sort((a, b) => a.to - b.to);
  const readings = { stable: mergeReadings('stable'), canary: mergeReadings('canary') };

  const withSickPod = subject === 'canary' ? recordSickPod(rollout, spec, metric, readings.stable) : metric;
  const toReference = (scrapes: readonly ScrapeReading[]): readonly ScrapeReading[] =>
    withPossibleUsers(rollout, spec, withoutSickPod(scrapes, withSickPod, other));
  const referenceReadings = toReference(readings[other]);
  const subjectScrapes = withPossibleUsers(rollout, spec, scraped[subject].readings);
  const { updated, newReadings } = recordSubjectScrapes(rollout, spec, withSickPod, subjectScrapes, referenceReadings);
  const unpairedReadings = [...before.openReadings, ...newReadings];

  if (!shouldAlignScrapes(rollout, spec, subject)) {
    // Each scrape is added whole, so only the new ones count. `referenceReadings` also holds those of earlier polls.
    const newReferenceReadings = toReference(scraped[other].readings);
    const pairs = toOneSidedPairs(unpairedReadings, newReferenceReadings, getEvidenceStepIndex(rollout, subject));
    const recentScrapes = dropExpiredScrapes(rollout, { ...NO_RECENT_READINGS, readings });
    return { ...addScrapePairsToEvidence(rollout, spec, updated, pairs), recentScrapes };
  }
  const isSickPodLeftOut = referenceReadings.length < readings[other].length;
  const aligned = alignCanaryAndStableScrapes(unpairedReadings, {
    testedReadings: readings[subject],
    referenceReadings,
    referenceTargetCount: scraped[other].targetCount - (isSickPodLeftOut ? 1 : 0),
    // For a metrics provider that counts in time buckets, each bucket is a scrape.
    scrapeMs: spec.provider?.bucketMs ?? rollout.plan.timings.counterIntervalMs,
  });
  return addAlignedScrapesToEvidence(rollout, spec, updated, aligned, readings);
};

/** Adds back the probes that may have been users, so that a wrong assumption cannot fail a version. */
const withPossibleUsers = (rollout: Rollout, spec: PlannedCounter, scrapes: readonly ScrapeReading[]) => {
  const mayProbesBeUsers = spec.signals?.areProbesAssumed && mayUsersHaveBeenSubtracted(rollout, spec.name);
  return mayProbesBeUsers ? scrapes.map((scrape) => withAssumedProbesAsUsers(scrape, spec.kind)) : scrapes;
};

/** A sick pod of stable is no standard for the canary. If the canary is the reference, all of its pods count. */
const withoutSickPod = (scrapes: readonly ScrapeReading[], { sickPod }: MetricState, reference: VersionRole) =>
  reference === 'stable' && sickPod !== undefined ? scrapes.filter(({ pod }) => pod !== sickPod.name) : scrapes;

/**
 * Adds the subject's new scrapes to its pods' ages and history. Also returns them as they count for the evidence: with
 * their step, and with the warm-up that their pods' age excuses.
 */
const recordSubjectScrapes = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  scrapes: readonly ScrapeReading[],
  referenceReadings: readonly ScrapeReading[],
): { readonly updated: MetricState; readonly newReadings: readonly OpenReading[] } => {
  const { podAges, agedReadings } = trackPodAges(rollout, metric, scrapes);
  const podHistory = updatePodHistory(spec, metric, agedReadings, referenceReadings);
  const stepIndex = getEvidenceStepIndex(rollout, getVersionUnderTest(rollout));
  const excusedReadings = allowForWarmUp(getKnownWarmUp(rollout), spec, metric, agedReadings);
  const newReadings = excusedReadings.map((reading) => ({ ...reading, stepIndex }));
  return { updated: { ...metric, podAges, podHistory }, newReadings };
};

/** True if both versions have users, and their requests are evidence. */
const shouldAlignScrapes = (rollout: Rollout, spec: PlannedCounter, subject: VersionRole): boolean => {
  const hasAllTraffic = isOtherVersionWithoutTraffic(rollout, subject);
  const isBeforeSelectorSwitch = isVersionWithoutUsers(rollout, spec, subject);
  return !hasAllTraffic && !isBeforeSelectorSwitch && !isOnlyCounting(rollout);
};

/** True during a rollback and for an A/B test's cohort. Their requests are counted, but are no evidence. */
const isOnlyCounting = (rollout: Rollout): boolean => isWithdrawingCanary(rollout) || isCountingMatchStep(rollout);

/**
 * Adds the settled pairs, and then the provisional ones, which still lack some pods of the other version. The state in
 * between is kept as `settled`, so that the next poll can replace the provisional pairs and count nothing twice.
 */
const addAlignedScrapesToEvidence = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  { settledPairs, provisionalPairs, ...waitingReadings }: AlignedReadings,
  readings: RecentReadings['readings'],
): MetricState => {
  const withSettledPairs = addScrapePairsToEvidence(rollout, spec, metric, settledPairs);
  const { streams, responsesByStep, latencyProfiles } = withSettledPairs;
  const settled = provisionalPairs.length === 0 ? null : { streams, responsesByStep, latencyProfiles };
  const recentScrapes = dropExpiredScrapes(rollout, { ...waitingReadings, readings, settled });
  return { ...addScrapePairsToEvidence(rollout, spec, withSettledPairs, provisionalPairs), recentScrapes };
};

/** `totalReferenceRequests` predicts the subject's requests in the same time, which a scrape alone cannot do. */
const EMPTY_PAIR = { subject: { requests: 0, failures: [], counts: {} }, reference: null, totalReferenceRequests: 0 };

/**
 * Makes a pair of each scrape alone, with the other side empty. The reference's counts only enter the evidence with a
 * scrape of the subject, so they come first. They would otherwise stay pending until the next poll.
 */
const toOneSidedPairs = (
  subject: readonly OpenReading[],
  reference: readonly ScrapeReading[],
  currentStep: number,
): ReadingPair[] => [
  ...reference.map((scrape) => ({ ...EMPTY_PAIR, stepIndex: currentStep, to: scrape.to, reference: scrape })),
  ...subject.map((scrape) => ({ ...EMPTY_PAIR, stepIndex: scrape.stepIndex, to: scrape.to, subject: scrape })),
];

/** Drops the scrapes that are older than the retention time, unless an open reading may still be paired with them. */
const dropExpiredScrapes = (rollout: Rollout, recent: RecentReadings): RecentReadings => {
  const { readings, openReadings } = recent;
  const newestAt = Math.max(readings.stable.at(-1)?.to ?? 0, readings.canary.at(-1)?.to ?? 0);
  let keepFrom = newestAt - getScrapeRetentionMs(rollout);
  for (const { from } of openReadings) keepFrom = Math.min(keepFrom, from);
  const isKept = ({ to }: ScrapeReading): boolean => to >= keepFrom;
  return { ...recent, readings: { stable: readings.stable.filter(isKept), canary: readings.canary.filter(isKept) } };
};

/** Adds pairs of scrapes to each of a metric's tests, and to its latency profiles or its responses by route. */
const addScrapePairsToEvidence = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  pairs: readonly ReadingPair[],
): MetricState => {
  // A recheck measures the whole service, and does not compare the versions.
  if (hasStageFlag(rollout.stage, 'isRecheck')) return metric;
  const subject = getVersionUnderTest(rollout);
  const streams = addPairsToStreams(rollout, spec, metric, pairs);
  if (isOnlyCounting(rollout)) return { ...metric, streams };
  if (spec.kind === 'latency') return { ...metric, streams, latencyProfiles: addLatencyPairs(metric, pairs, subject) };
  // Responses by route are recorded for a metric's signals, and only while the canary is under test.
  if (spec.signals === undefined || subject === 'stable') return { ...metric, streams };
  return { ...metric, streams, responsesByStep: addStepResponses(rollout, metric, pairs) };
};

/** Updates the profiles. `settledCounts` shows how slow the pods will stay, so it is emptied while they improve. */
const addLatencyPairs = (metric: MetricState, pairs: readonly ReadingPair[], subject: VersionRole) => {
  const referenceHistory = metric.counts?.[getOtherVersion(subject)] ?? {};
  const profiles = updateLatencyProfiles(metric.latencyProfiles, pairs, referenceHistory);
  return measureNewPods(metric)?.trend === 'improving' ? { ...profiles, settledCounts: {} } : profiles;
};

/** Adds each pair to the pending counts of every stream, and from there to its evidence unless it is only counted. */
const addPairsToStreams = (
  rollout: Rollout,
  spec: PlannedCounter,
  { streams }: MetricState,
  pairs: readonly ReadingPair[],
): MetricState['streams'] => {
  const subject = getVersionUnderTest(rollout);
  const other = getOtherVersion(subject);
  const isAnalysed = !isOnlyCounting(rollout);
  return streams.map((before, index) => {
    let stream = before;
    for (const { subject: own, reference, stepIndex } of pairs) {
      // A scrape has one failure count for each stream, and the empty side of a one-sided pair has none.
      const hasSubjectScrape = own.failures.length > 0;
      if (hasSubjectScrape) stream = addPendingCounts(stream, subject, sumScrapedCounts([own], index));
      if (reference) stream = addPendingCounts(stream, other, sumScrapedCounts([reference], index));
      if (isAnalysed) stream = addPendingCountsToEvidence(rollout, spec, stream, stepIndex);
    }
    return stream;
  });
};

const addPendingCounts = (stream: EvidenceStream, version: VersionRole, counts: RequestCounts): EvidenceStream => ({
  ...stream,
  pending: { ...stream.pending, [version]: addRequestCounts(stream.pending[version] ?? ZERO_COUNTS, counts) },
});

/** The updated stable is analysed in two steps: while it shares the traffic with the canary, and with all of it. */
const RETURN_STEPS = 2;

/**
 * Moves both versions' pending counts into a stream's evidence, as one observation. Returns the stream unchanged if the
 * subject has none, or if they must wait for a request of the other version.
 */
const addPendingCountsToEvidence = (
  rollout: Rollout,
  spec: PlannedCounter,
  stream: EvidenceStream,
  step: number,
): EvidenceStream => {
  const subject = getVersionUnderTest(rollout);
  const subjectCounts = stream.pending[subject];
  if (subjectCounts === null) return stream;
  const referenceCounts = stream.pending[getOtherVersion(subject)] ?? ZERO_COUNTS;
  const isWaitingForReference = referenceCounts.requests === 0 && !isOtherVersionWithoutTraffic(rollout, subject);
  if (isWaitingForReference) return stream;

  // The evidence so far was divided by an earlier estimate of the dispersion, so it is rescaled first.
  const plannedCalibration = getMetricCalibration(rollout.plan.analysis, spec.name);
  const rescaledStream = applyLatestDispersionEstimate(stream, plannedCalibration);
  const calibration = withLearnedDispersion(plannedCalibration, rescaledStream);
  const settings = buildEvidenceSettings(spec, calibration, countAnalysedSteps(rollout, subject), stream.latencyBound);

  const observation = { step, subject: subjectCounts, reference: referenceCounts };
  const evidence = addObservation(rollout, spec, rescaledStream, observation, settings);
  const { stable, canary } = stream.pending;
  const pending = { stable: carryOverExcessFailures(stable), canary: carryOverExcessFailures(canary) };
  return { ...rescaledStream, pending, evidence };
};

/** Returns a stream's evidence with one more observation. A version without traffic is known by its earlier totals. */
const addObservation = (
  rollout: Rollout,
  spec: PlannedCounter,
  stream: EvidenceStream,
  observation: EvidenceObservation,
  settings: EvidenceSettings,
): Evidence => {
  const subject = getVersionUnderTest(rollout);
  const other = getOtherVersion(subject);
  // Before a switch of the Service's selector, stable is counted too briefly for a useful upper limit.
  const isAfterSelectorSwitch = isVersionWithoutUsers(rollout, spec, other);
  if (isAfterSelectorSwitch) return compareWithStableBaseline(stream, observation, settings);
  if (!isOtherVersionWithoutTraffic(rollout, subject)) return updateEvidence(stream.evidence, observation, settings);
  const referenceUpperLimit = computeFailureRatioUpperLimit(stream.total[other], settings.dispersion);
  return updateEvidence(stream.evidence, { ...observation, referenceUpperLimit }, settings);
};

/**
 * Returns the counts that stay pending, which are usually none. Requests and failures are queried separately, so a
 * scrape between the two queries can make failures arrive before their requests. Those failures wait for them.
 */
const carryOverExcessFailures = (pending: RequestCounts | null): RequestCounts | null =>
  pending !== null && pending.failures > pending.requests
    ? { requests: 0, failures: pending.failures - pending.requests }
    : null;

/**
 * True if the plan sends all traffic to the version under test, and none to the other version. This is never inferred
 * from request counts, because they arrive late.
 */
const isOtherVersionWithoutTraffic = ({ traffic, plan }: Rollout, subject: VersionRole): boolean =>
  plan.capabilities.splitUnit === 'requests' && traffic.desired.canary === (subject === 'canary' ? ALL_TRAFFIC : 0);

/** Counts the steps in which a version is tested. The canary's full load counts as one if it is analysed. */
export const countAnalysedSteps = ({ plan }: Rollout, subject: VersionRole): number =>
  subject === 'canary' ? plan.steps.length + Number(isCanaryAnalysedAtFullLoad(plan)) : RETURN_STEPS;

/**
 * Returns the index of the step that new evidence belongs to. The canary's full load counts as a step after the last
 * one, and the updated stable has its own `RETURN_STEPS`.
 */
export const getEvidenceStepIndex = (rollout: Rollout, subject: VersionRole): number => {
  const hasAllTraffic = isOtherVersionWithoutTraffic(rollout, subject);
  if (subject === 'stable') return hasAllTraffic ? RETURN_STEPS - 1 : 0;
  if (hasAllTraffic && isCanaryAnalysedAtFullLoad(rollout.plan)) return rollout.plan.steps.length;
  // While the canary scales up, `rollout.step` is ahead of the weight. Before any step has started, the index is 0.
  const lastStartedStep = rollout.record.steps.length - 1;
  return Math.max(0, Math.min(rollout.step, lastStartedStep));
};

/** Records a stream's totals before its first poll in a step, so that a verdict can show the counts since then. */
export const markStepStartInTotals = (stream: EvidenceStream, step: number): EvidenceStream => {
  const { totalsBeforeStep, total } = stream;
  if (totalsBeforeStep.some((entry) => entry.step === step)) return stream;
  return { ...stream, totalsBeforeStep: [...totalsBeforeStep, { step, total }] };
};
