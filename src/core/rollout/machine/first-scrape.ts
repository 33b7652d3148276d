// After the last step, some stages set a weight and wait only until the metrics reflect it: the canary at full load, and
// the stages that return traffic to the updated stable.

import type { MetricState } from '../../../base/model/metric.ts';
import type { Plan } from '../../../base/model/plan.ts';
import { getStepBucketWaitMs } from '../../../base/model/provider-delay.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { countUnscrapedCanaryPods, getNewestScrapeTime, getVersionUnderTest } from '../../analysis/samples.ts';
import { computeMinStepDuration } from '../../analysis/timing.ts';
import { assessFullLoad, hasFailureRatioRisen } from '../../analysis/verdicts.ts';
import { MIN_MEANINGFUL_REQUESTS } from './observed-share.ts';
import { describeWaitForProblemToReturn } from './open-finding.ts';
import {
  describeMissingStableRequests,
  describeProviderDataWait,
  findQueryBeyondThreshold,
  listMetricsThatCanFailRollout,
  listReasonsStepMustWait,
} from './step-gate.ts';

/** Extra time, so that a metric query sent at the last moment can still get its response. */
const FINAL_QUERY_GRACE_MS: Ms = 15_000;

/**
 * Returns how long a stage waits for metrics at most, so that a provider without data cannot block a promotion for
 * ever. A provider that scrapes only every few minutes may need longer than `no-data-timeout`.
 */
export const getMaxWaitForMetricsMs = (plan: Plan): Ms => {
  const { noDataTimeoutMs, minWindowMs } = plan.timings;
  const minWaitMs = computeMinStepDuration(plan, 'return') + 2 * getStepBucketWaitMs(plan);
  return Math.max(minWaitMs + FINAL_QUERY_GRACE_MS, Math.min(noDataTimeoutMs, Math.max(60_000, 2 * minWindowMs)));
};

const lacksQueryMeasurement = ({ plan, analysis }: Rollout, name: string): boolean =>
  plan.metrics.some((spec) => spec.name === name && spec.kind === 'measured') &&
  analysis.metrics.some((metric) => metric.name === name && metric.measurementsInStep === 0);

const describeMetricWithoutData = (rollout: Rollout): string | null =>
  rollout.control.skipsSteps
    ? null
    : (listReasonsStepMustWait(rollout).find(({ kind }) => kind === 'no-data')?.why ?? null);

/** Describes a metric that has no data about the version under test at this weight. Returns null if all have data. */
export const describeMissingData = (rollout: Rollout): string | null =>
  listReasonsStepMustWait(rollout).find(
    ({ kind, metric }) => kind === 'no-data' || lacksQueryMeasurement(rollout, metric),
  )?.why ??
  describeProviderDataWait(rollout) ??
  describeMissingStableRequests(rollout);

/** True if the requests at full load alone give evidence for some rate of errors or slowness above stable's. */
const looksWorseAtFullLoad = (
  { plan, record }: Rollout,
  { name, versionUnderTest, streams, step }: MetricState,
): boolean => {
  if (versionUnderTest !== 'canary') return false;
  // Incidents can raise stable's rate over the whole rollout so much that it hides a fault for some scrapes.
  const { requests, failures } = record.steps.at(-1)?.metrics.find((metric) => metric.name === name) ?? {};
  if (
    requests &&
    failures &&
    hasFailureRatioRisen(step.canary, { requests: requests.canary, failures: failures.canary })
  )
    return true;
  return streams
    .flatMap(({ evidence }) => evidence.starts)
    .some(
      ({ startStep, logRatios }) =>
        startStep === plan.steps.length && Math.max(...logRatios) >= Math.log(plan.analysis.holdOdds),
    );
};

/** True if a pod of the canary under test has not been scraped since a time, although other pods have. */
const hasCanaryPodMissedScrapes = (rollout: Rollout, metric: MetricState, since: Ms): boolean =>
  metric.versionUnderTest === 'canary' &&
  countUnscrapedCanaryPods(rollout, metric, Math.max(0, getNewestScrapeTime(metric) - since)) > 0;

/**
 * True if the version under test has been analysed on enough requests at this weight, in scrapes that reach
 * `finalHoldMs` into it. With little traffic, it is enough that a whole scrape interval has been read since then.
 */
const wasScrapedAtWeight = (rollout: Rollout, metric: MetricState, verifiedAt: Ms): boolean => {
  const { recentScrapes, sampledAt, streams } = metric;
  const { finalHoldMs, counterIntervalMs } = rollout.plan.timings;
  const dueAt = verifiedAt + finalHoldMs;
  const responses = assessFullLoad(rollout, metric, verifiedAt);
  // The first scrapes still hold requests of the last step, which make a fault look smaller than it is.
  if (looksWorseAtFullLoad(rollout, metric)) return (sampledAt ?? 0) >= verifiedAt + 4 * counterIntervalMs;
  if (responses === 'missing') return (sampledAt ?? 0) >= verifiedAt + 2 * counterIntervalMs;
  if ((sampledAt ?? 0) >= dueAt + counterIntervalMs) return !hasCanaryPodMissedScrapes(rollout, metric, verifiedAt);
  if (responses === 'unclear') return false;
  const subject = getVersionUnderTest(rollout);
  const readings = recentScrapes?.readings[subject] ?? [];
  // A scrape only becomes evidence once the other version has been scraped too.
  if (streams.some(({ evidence }) => evidence.subject.requests === 0)) return false;
  const requests = readings.reduce((sum, { from, to, requests }) => {
    const shareAtWeight = Math.max(0, to - Math.max(from, verifiedAt)) / Math.max(1, to - from);
    return sum + requests * shareAtWeight;
  }, 0);
  return (readings.at(-1)?.to ?? 0) >= dueAt && requests >= MIN_MEANINGFUL_REQUESTS;
};

/** Describes the wait for metrics that reflect the stage's weight. Returns null once they do, or the time is up. */
export const describeWaitForMetricsAtWeight = (rollout: Rollout, now: Ms): string | null => {
  const { plan, stage, traffic } = rollout;
  const verifiedAt = stage.verifiedAt ?? now;
  const isCanaryTested = getVersionUnderTest(rollout) === 'canary' && traffic.desired.canary === ALL_TRAFFIC;
  const analysisText = isCanaryTested ? 'the analysis at full load' : 'the analysis of the updated stable';
  if (now - verifiedAt < plan.timings.finalHoldMs) return analysisText;
  const returnWait = isCanaryTested ? describeWaitForProblemToReturn(rollout) : null;
  if (returnWait !== null) return returnWait;
  const isTimeUp = now - verifiedAt >= getMaxWaitForMetricsMs(plan);
  // The canary can still be rolled back, so its query must recover or fail. The updated stable has the stage's deadline.
  const breach = isCanaryTested || !isTimeUp ? findQueryBeyondThreshold(rollout) : undefined;
  if (breach !== undefined) return `${breach.name} to be within its thresholds`;
  // Missing data never passes the canary. `no-data-timeout` ends that wait with a rollback.
  if (isTimeUp) return isCanaryTested ? describeMetricWithoutData(rollout) : null;
  const isScrapeMissing = listMetricsThatCanFailRollout(rollout).some(
    ([{ kind, provider }, metric]) =>
      kind !== 'measured' &&
      provider === undefined &&
      metric.noDataSince === null &&
      !wasScrapedAtWeight(rollout, metric, verifiedAt),
  );
  return describeMissingData(rollout) ?? (isScrapeMissing ? analysisText : null);
};
