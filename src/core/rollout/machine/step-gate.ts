import { LOGS_METRIC_NAME } from '../../../base/model/logs.ts';
import { isCountingMatchStep } from '../../../base/model/matched-users.ts';
import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import { withMetricTitle } from '../../../base/model/metric-label.ts';
import type { PlannedStep } from '../../../base/model/plan.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import { isMetricInUse } from '../../../base/model/query-value.ts';
import type { Reason, ReasonCode } from '../../../base/model/reason.ts';
import { findLastControlEnd } from '../../../base/model/recheck.ts';
import type { Rollout, Wait } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isStepIntervalOver } from '../../../base/model/step-interval.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { isWorker } from '../../../base/model/worker.ts';
import { formatCount, formatDuration } from '../../../base/util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { getLastRecheckEnd } from '../../analysis/recheck.ts';
import {
  describeMissingProviderData,
  getProviderDataReadyTime,
  hasDataForCurrentWeight,
  isAwaitingDelayedData,
} from './delayed-providers.ts';
import { areLogsSuspect, findLogsFailure, findLogsWait, needsFinalLogsRead } from './logs.ts';
import { findUncountedFailuresReason, needsNewLogErrors } from './new-log-errors.ts';
import { checkObservedShare, MIN_MEANINGFUL_REQUESTS } from './observed-share.ts';
import { findUnsettledFinding } from './open-finding.ts';
import { describeFirstLoadAnalysisWait } from './phases/load.ts';
import { checkCanaryIdleAfterSwitch, listWaitsForStableBaseline } from './switch-gate.ts';

// Decides whether the metrics allow the next step, and lists the reasons why a step must wait.

/** True for a step that mirrors requests to the canary. No user receives the canary's responses. */
const isMirroringStep = (step: PlannedStep | undefined): boolean => (step?.mirror ?? 0) > 0;

/**
 * True for a step at weight 0 without mirroring. The weight sends the canary no traffic, so there is no evidence to
 * wait for.
 */
export const isZeroWeightStep = ({ phase, plan, step }: Rollout): boolean =>
  phase === 'progressing' && plan.steps[step]?.weight === 0 && !isMirroringStep(plan.steps[step]);

/** Returns the spec and state of each metric that can hold or fail the rollout at the moment. */
export const listMetricsThatCanFailRollout = (rollout: Rollout): readonly (readonly [PlannedMetric, MetricState])[] => {
  if (rollout.plan.analysis.mode === 'dry-run') return [];
  if (isZeroWeightStep(rollout) && !isCountingMatchStep(rollout)) return [];
  const metrics: [PlannedMetric, MetricState][] = [];
  for (const spec of rollout.plan.metrics) {
    const state = rollout.analysis.metrics.find(({ name }) => name === spec.name);
    if (state === undefined || spec.dryRun) continue;
    const hasFinding = state.verdict.kind === 'failed' || state.verdict.kind === 'held';
    if (isMetricInUse(rollout, spec.name) || hasFinding) metrics.push([spec, state]);
  }
  return metrics;
};

/**
 * Describes a metric that has counted no stable requests although some were expected, or returns null. The metrics
 * provider takes a few scrapes to discover stable's new pods, and zero failures in zero requests does not show that
 * they are healthy.
 */
export const describeMissingStableRequests = (rollout: Rollout): string | null => {
  const expectedShare = 1 - rollout.traffic.desired.canary / ALL_TRAFFIC;
  for (const [{ name, kind, onNoData }, { step }] of listMetricsThatCanFailRollout(rollout)) {
    if (kind === 'measured' || onNoData === 'ignore') continue;
    const expectedRequests = (step.canary.requests + step.stable.requests) * expectedShare;
    if (step.stable.requests === 0 && expectedRequests >= MIN_MEANINGFUL_REQUESTS)
      return withMetricTitle(rollout.plan.metrics, name, 'no stable requests counted yet');
  }
  return null;
};

type MetricWait = Extract<Wait, { metric: string }>;

/**
 * Returns the reasons why the weight cannot rise when the step's interval is over. Sampling continues during these
 * waits.
 */
export const listReasonsStepMustWait = (rollout: Rollout): readonly MetricWait[] => {
  const waits: MetricWait[] = [...listWaitsForStableBaseline(rollout)];
  if (isCountingMatchStep(rollout)) return waits;
  for (const [spec, state] of listMetricsThatCanFailRollout(rollout)) {
    const wait = findMetricWait(rollout, spec, state);
    if (wait !== null) waits.push(wait);
  }
  const logsWait = findLogsWait(rollout);
  if (logsWait !== null) waits.push(logsWait);
  return waits;
};

/** Returns why one metric keeps the step from ending, or null if it does not. */
const findMetricWait = (rollout: Rollout, spec: PlannedMetric, state: MetricState): MetricWait | null => {
  const { name, onNoData } = spec;
  const { verdict, noDataSince, noDataReason } = state;
  if (noDataSince !== null) {
    if (onNoData === 'ignore' && !isBeyondThreshold(spec, state) && !isCanaryInDoubt(state)) return null;
    return {
      kind: 'no-data',
      metric: name,
      since: noDataSince,
      why: withMetricTitle(rollout.plan.metrics, name, noDataReason ?? 'no data'),
    };
  }
  const missingData = verdict.kind === 'held' ? null : describeMissingProviderData(rollout, spec, state);
  if (missingData !== null) return { kind: 'evidence', metric: name, why: missingData };
  if (verdict.kind === 'pass' || verdict.kind === 'ignored') return null;
  // `on-no-data: ignore` covers insufficient data, but never a suspicious metric.
  const ignoresLackOfData = onNoData === 'ignore' && verdict.kind === 'pending';
  if (ignoresLackOfData && isStepIntervalOver(rollout) && wasSampledAtCurrentWeight(rollout, state)) return null;
  return { kind: 'evidence', metric: name, why: withMetricTitle(rollout.plan.metrics, name, verdict.explanation) };
};

/** True if the metric was sampled after the current weight was verified. */
const wasSampledAtCurrentWeight = ({ stage }: Rollout, { sampledAt }: MetricState): boolean =>
  sampledAt !== null && stage.verifiedAt !== null && sampledAt > stage.verifiedAt;

/**
 * True if a step's interval is over, but a metric was last sampled before it ended. The step waits for one more sample,
 * so that its last requests are analysed before the weight rises.
 */
export const lacksEndOfStepSample = (rollout: Rollout, { sampledAt, noDataSince }: MetricState): boolean =>
  hasStageFlag(rollout.stage, 'holdsStep') &&
  isStepIntervalOver(rollout) &&
  noDataSince === null &&
  (sampledAt ?? 0) < rollout.stage.countedUntil;

export const isAwaitingEndOfStepData = (rollout: Rollout): boolean =>
  needsFinalLogsRead(rollout) ||
  needsNewLogErrors(rollout) ||
  listMetricsThatCanFailRollout(rollout).some(
    ([spec, state]) =>
      (spec.kind !== 'measured' && lacksEndOfStepSample(rollout, state)) || isAwaitingDelayedData(rollout, spec, state),
  );

/** Describes the data for this stage that a delayed metrics provider has not reported yet, or returns null. */
export const describeProviderDataWait = (rollout: Rollout): string | null => {
  for (const [spec, state] of listMetricsThatCanFailRollout(rollout)) {
    const missingData = describeMissingProviderData(rollout, spec, state);
    if (missingData !== null) return missingData;
  }
  return null;
};

/** A metric without data is queried again within this time. */
const MAX_REQUERY_DELAY_MS: Ms = 5_000;

/**
 * True if every metric that can fail the rollout has been queried since this stage began, whether or not it returned
 * data.
 */
export const wereAllMetricsQueriedInStage = (rollout: Rollout, now: Ms): boolean =>
  listMetricsThatCanFailRollout(rollout).every(
    ([, { sampledAt, noDataSince }]) =>
      (sampledAt ?? 0) > rollout.stage.since ||
      (noDataSince !== null && now - rollout.stage.since >= rollout.plan.timings.minWindowMs + MAX_REQUERY_DELAY_MS),
  );

const isRepeatingStepAfterControl = ({ analysis, record }: Rollout): boolean => {
  const step = record.steps.at(-1);
  return step?.verdict === 'running' && (findLastControlEnd(analysis) ?? 0) > step.startedAt;
};

/**
 * True if the canary has been analysed under traffic: on enough requests or, if traffic is low, for a whole interval.
 * An early `promote` skips the remaining steps but waits for this analysis, because at 100% there is no stable traffic
 * left to compare with.
 */
export const wasCanaryAnalysed = (rollout: Rollout): boolean => {
  const { step, stage, plan } = rollout;
  if (hasStageFlag(stage, 'isRecheck')) return false;
  // The pods that follow a control decide its finding, so earlier steps do not count.
  if (isRepeatingStepAfterControl(rollout))
    return (
      hasStageFlag(stage, 'holdsStep') && isStepIntervalOver(rollout) && listReasonsStepMustWait(rollout).length === 0
    );
  if (step > plan.steps.findIndex(({ weight }) => weight > 0)) return true;
  if (isZeroWeightStep(rollout) || describeFirstLoadAnalysisWait(rollout) !== null) return false;
  if (!hasStageFlag(stage, 'holdsStep') || hasSuspectMetric(rollout) || findLogsWait(rollout) !== null) return false;
  if (
    listMetricsThatCanFailRollout(rollout).some(
      ([spec, state]) => spec.onNoData !== 'ignore' && !hasDataForCurrentWeight(rollout, spec, state),
    )
  )
    return false;
  const scrapedAt = (stage.verifiedAt ?? stage.since) + plan.timings.counterIntervalMs;
  return listMetricsThatCanFailRollout(rollout).every(
    ([{ kind, onNoData }, { sampledAt, share }]) =>
      onNoData === 'ignore' ||
      (sampledAt !== null &&
        sampledAt > scrapedAt &&
        (kind === 'measured' || share.canary >= MIN_MEANINGFUL_REQUESTS || isStepIntervalOver(rollout))),
  );
};

const isMetricSuspect = (rollout: Rollout, metric: string): boolean =>
  (metric === LOGS_METRIC_NAME && areLogsSuspect(rollout)) ||
  rollout.analysis.metrics.some(({ name, verdict }) => name === metric && verdict.kind === 'held');

/** Returns the waits caused by suspicious metrics. They block every stage that would raise the weight. */
export const listSuspectMetricWaits = (rollout: Rollout): readonly MetricWait[] =>
  listReasonsStepMustWait(rollout).filter(
    ({ kind, metric }) => kind === 'evidence' && isMetricSuspect(rollout, metric),
  );

/** True if a metric that can fail the rollout looks worse on the canary, and so keeps the weight from rising. */
export const hasSuspectMetric = (rollout: Rollout): boolean =>
  areLogsSuspect(rollout) ||
  listMetricsThatCanFailRollout(rollout).some(
    ([, { verdict, noDataSince }]) => verdict.kind === 'held' && noDataSince === null,
  );

/** Returns a query whose latest measurement is beyond a threshold, even if it has had no data since. */
export const findQueryBeyondThreshold = (rollout: Rollout): MetricState | undefined =>
  listMetricsThatCanFailRollout(rollout).find(([spec, state]) => isBeyondThreshold(spec, state))?.[1];

const isBeyondThreshold = ({ kind }: PlannedMetric, { verdict, queryWindow }: MetricState): boolean =>
  verdict.kind === 'held' && (kind === 'measured' || queryWindow?.breach !== undefined);

/** True if a metric holds the weight for requests that it has counted. Only more data can dismiss that, not an outage. */
const isCanaryInDoubt = ({ verdict, versionUnderTest, total }: MetricState): boolean =>
  verdict.kind === 'held' && versionUnderTest === 'canary' && total.canary.requests > 0;

/**
 * True if the step's clock is stopped, because the rollout is paused or a metric has no data. A metric that looks worse
 * on the canary, or too few requests, holds the step only once its interval is over. Most such suspicions fade before
 * then, so they do not delay a good release (test/bench/analysis).
 */
export const isStepClockStopped = (rollout: Rollout): boolean =>
  rollout.control.paused !== null ||
  listReasonsStepMustWait(rollout).some(
    ({ kind, metric }) => kind === 'no-data' && !isAwaitingFirstScrape(rollout, metric),
  );

/**
 * True while a new canary cannot have been scraped yet. Its first scrape covers its requests until then, so the step's
 * clock runs.
 */
const isAwaitingFirstScrape = ({ analysis, stage, plan }: Rollout, name: string): boolean =>
  analysis.metrics.some((metric) => metric.name === name && metric.streams.length > 0 && metric.sampledAt === null) &&
  stage.countedUntil < (stage.verifiedAt ?? stage.since) + 2 * plan.timings.counterIntervalMs;

const getFailedMetricCode = ({ plan }: Rollout, spec: PlannedMetric, cause: MetricVerdict['cause']): ReasonCode => {
  if (cause === 'not-scraped' || cause === 'shared-counters') return 'metric-no-data';
  if (cause !== 'no-users') return 'metric-failed';
  // Workflows rely on this code for their own counters, if a router's weight sends the canary nothing.
  const isSplitByRequest = plan.capabilities.splitUnit === 'requests' && !hasStickySessions(plan.target);
  return spec.origin === 'counters' && isSplitByRequest ? 'weight-not-confirmed' : 'metric-no-data';
};

/**
 * Returns why the metrics fail the release, or null. The causes are a failed metric, data that is missing for too long,
 * and a traffic share that does not match the weight.
 */
export const findMetricFailure = (rollout: Rollout, now: Ms): Reason | null => {
  // A failure without doubt comes first, because it needs no recheck.
  const metrics = listMetricsThatCanFailRollout(rollout).toSorted(
    ([, a], [, b]) => Number(a.verdict.recheckCause !== undefined) - Number(b.verdict.recheckCause !== undefined),
  );
  for (const [spec, state] of metrics) {
    // A doubt can only be rechecked once the canary has its weight back from the previous recheck.
    if (state.verdict.recheckCause !== undefined && getLastRecheckEnd(rollout) === Number.POSITIVE_INFINITY) continue;
    if (state.verdict.kind === 'failed') {
      const { explanation, cause } = state.verdict;
      return {
        code: getFailedMetricCode(rollout, spec, cause),
        metric: spec.name,
        text: withMetricTitle(rollout.plan.metrics, spec.name, explanation),
        ...(cause && { cause }),
      };
    }
  }
  const unsettled = findUnsettledFinding(rollout, now);
  if (unsettled !== null) return unsettled;
  if (hasStageFlag(rollout.stage, 'isFullLoad')) return checkNoDataTimeout(rollout, now);
  if (rollout.phase !== 'progressing' || !hasStageFlag(rollout.stage, 'holdsStep')) return null;
  return (
    findLogsFailure(rollout) ??
    findUncountedFailuresReason(rollout) ??
    checkCanaryIdleAfterSwitch(rollout) ??
    withIdleServiceCause(rollout, checkNoDataTimeout(rollout, now)) ??
    (isStepIntervalOver(rollout) ? checkObservedShare(rollout) : null)
  );
};

/**
 * Returns the earliest time at which the step could have been analysed. By then its interval was over, and the first
 * metric query that the step waits for was due.
 */
export const getEarliestAnalysisTime = (rollout: Rollout): Ms => {
  const { stage, plan } = rollout;
  return Math.max(
    stage.countedUntil,
    (stage.verifiedAt ?? stage.since) + plan.timings.minWindowMs,
    getProviderDataReadyTime(rollout),
  );
};

const checkNoDataTimeout = (rollout: Rollout, now: Ms): Reason | null => {
  const { noDataTimeoutMs } = rollout.plan.timings;
  for (const wait of listReasonsStepMustWait(rollout)) {
    if (wait.kind === 'no-data') {
      const spec = rollout.plan.metrics.find(({ name }) => name === wait.metric);
      const timeoutMs = spec?.onNoData === 'fail' ? rollout.plan.timings.minWindowMs : noDataTimeoutMs;
      if (now - wait.since >= timeoutMs)
        return withLikelyNoDataCauses(rollout, buildNoDataReason(wait.metric, wait.why, now - wait.since));
    }
    // If the interval is over and there is still too little data, `no-data-timeout` counts from then. A suspicious
    // metric is not a lack of data, and has its own time limit.
    const since = getEarliestAnalysisTime(rollout);
    if (
      wait.kind === 'evidence' &&
      !isMetricSuspect(rollout, wait.metric) &&
      isStepIntervalOver(rollout) &&
      now - since >= noDataTimeoutMs
    ) {
      return buildNoDataReason(wait.metric, wait.why, now - since);
    }
  }
  return null;
};

const buildNoDataReason = (metric: string, why: string, waitedMs: Ms): Reason => ({
  code: 'metric-no-data',
  metric,
  text: `Canary analysis had no usable data for ${formatDuration(waitedMs)} (${why})`,
});

/**
 * Adds the likely causes to a no-data message if a metric counts stable's requests but none of the canary's.
 */
const withLikelyNoDataCauses = (rollout: Rollout, reason: Reason): Reason => {
  const [spec, state] = listMetricsThatCanFailRollout(rollout).find(([{ name }]) => name === reason.metric) ?? [];
  if (
    spec?.work !== 'requests' ||
    state === undefined ||
    state.total.canary.requests > 0 ||
    state.step.stable.requests === 0
  )
    return reason;
  const causes =
    'Either the canary receives no traffic, does not respond or is not scraped, or its metrics were renamed';
  return {
    ...reason,
    text: `${reason.text}. Stable served ${formatCount(state.step.stable.requests)} requests in that time. ${causes}`,
  };
};

/** Rewords a no-data failure if neither version had users. */
const withIdleServiceCause = (rollout: Rollout, reason: Reason | null): Reason | null => {
  if (reason === null) return null;
  const [spec, state] = listMetricsThatCanFailRollout(rollout).find(([{ name }]) => name === reason.metric) ?? [];
  if (spec === undefined || spec.kind === 'measured' || spec.provider !== undefined || state === undefined)
    return reason;
  // A canary that hangs with all traffic also leaves both versions without requests.
  if (rollout.traffic.desired.canary === ALL_TRAFFIC || state.total.canary.requests + state.step.stable.requests > 0)
    return reason;
  // Missing series have other causes too.
  if (state.noDataSince !== null) return reason;
  const text = `Neither version had ${isWorker(rollout.plan) ? 'a job' : 'a user request'} for ${formatDuration(rollout.plan.timings.noDataTimeoutMs)}`;
  return { ...reason, text, isServiceIdle: true };
};
