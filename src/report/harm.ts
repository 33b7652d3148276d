// Counts the user requests that failed on the canary.

import { REQUESTS_KEY } from '../base/model/count-keys.ts';
import { formatLoadMetricName } from '../base/model/load.ts';
import { LOGS_METRIC_NAME } from '../base/model/logs.ts';
import type { MetricState } from '../base/model/metric.ts';
import { areCountsComplete } from '../base/model/metric.ts';
import { PODS_METRIC_NAME } from '../base/model/pod-health.ts';
import { findDelayedErrorProvider } from '../base/model/provider-delay.ts';
import { countsOnlySomeRequests, isMetricInUse } from '../base/model/query-value.ts';
import { type RouteCounts, sumMatchingCounts, sumOverRoutes } from '../base/model/readings.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { hasStickySessions } from '../base/model/sticky.ts';
import { getStepWeightVerifiedAt, isStepInTrickle } from '../base/model/trickle.ts';
import { isWorker } from '../base/model/worker.ts';
import { getHttpStatusClass, isAbandonedStatus, isClientAbortStatus, isClientError } from '../base/promql/statuses.ts';
import { formatCount, formatNumber } from '../base/util/format.ts';
import type { Ms } from '../base/util/units.ts';
import {
  computeMeanLatency,
  countExpectedRequests,
  getMsPerHistogramUnit,
  getReportedLatencyCounts,
  hasUncountedCanaryGap,
  wereProbesDisproved,
} from '../core/analysis/figures.ts';
import { boldText, type InlineText, inlineText } from './inline.ts';
import { findMetric, measuresLatency } from './subject.ts';

/** A total is shown as exact if no more than this share of it is in doubt. */
const NEGLIGIBLE_SHARE = 0.01;

export interface CanaryHarm {
  readonly requests: number;
  /** Null if only a latency query counts the requests. */
  readonly failures: number | null;
  /** The requests behind the reported error rate, which include any assumed probes. */
  readonly reportedRequests: number;
  /** True if enough of `reportedRequests` may be probes to be worth a sentence. */
  readonly hasPossibleProbes: boolean;
  /** True if some of the canary's requests may not have been counted. */
  readonly isLowerBound: boolean;
  /** True if the uncounted requests may include failures. */
  readonly mayLackFailures: boolean;
  /**
   * The estimated requests that the canary never responded to, in addition to `requests`. Null if there is no sign of
   * any.
   */
  readonly unansweredRequests: number | null;
}

/** True if a rollback for hangs rests on clients that gave up, so that no estimate is needed. */
export const wereHangsCounted = (rollout: Rollout): boolean => {
  const { spec, state } = findMetric(rollout, rollout.reason?.metric);
  const abandoned = sumMatchingCounts(state?.counts?.canary ?? {}, isAbandonedStatus);
  return rollout.reason?.cause === 'unanswered' && spec?.origin !== 'preset' && abandoned > 0;
};

const countClientErrors = (counts: RouteCounts): number => sumMatchingCounts(counts, isClientError);

/**
 * Counts the user requests that failed on the canary. If 3xx and 4xx responses caused the rollback, those in excess of
 * stable's rate count as failures too.
 */
const countFailedUserRequests = (rollout: Rollout, { name, total, counts }: MetricState): number => {
  const { reason } = rollout;
  if (counts !== undefined && wereHangsCounted(rollout)) {
    // A query for 5xx does not count the clients that gave up, and one for anything but 2xx does.
    const isFailure = (status: string): boolean => isAbandonedStatus(status) || getHttpStatusClass(status) === 5;
    return Math.max(total.canary.failures, sumMatchingCounts(counts.canary, isFailure));
  }
  if (counts === undefined || reason?.cause !== 'client-errors' || reason.metric !== name) return total.canary.failures;
  const stableRate = countClientErrors(counts.stable) / Math.max(1, sumOverRoutes(counts.stable, REQUESTS_KEY));
  const excess = countClientErrors(counts.canary) - stableRate * sumOverRoutes(counts.canary, REQUESTS_KEY);
  return total.canary.failures + Math.max(0, Math.round(excess));
};

/**
 * Estimates how many requests to the canary got no response. A step's request counts stop one scrape before the step
 * ends, so the rest of the step is extrapolated at the same rate.
 */
const estimateUnansweredRequests = (
  { reason, plan, record, promotion, analysis: { rechecks = [] } }: Rollout,
  { traffic }: MetricState,
): number | null => {
  if (reason?.cause !== 'unanswered' && reason?.cause !== 'no-users') return null;
  if (isStepInTrickle(record.steps[0])) {
    const trickle = rechecks.findLast(({ control }) => control?.symptom === 'silence')?.control?.canary;
    return trickle === undefined ? null : Math.round(trickle.requests * (1 - trickle.level));
  }
  // Only the steps have an expected number of requests. Stable takes the jobs that a worker leaves.
  if (traffic === undefined || promotion.hadAllTraffic === true || isWorker(plan)) return null;
  const missingByStep = traffic.countsByStep.map((stepTraffic) => {
    const { answered, due } = countExpectedRequests({ ...traffic, countsByStep: [stepTraffic] }, plan);
    const step = record.steps[stepTraffic.step];
    const [verifiedAt, endedAt] = step === undefined ? [null, null] : [getStepWeightVerifiedAt(step), step.endedAt];
    // A step that ended in a recheck had no traffic from the start of that recheck.
    const withdrawnAt = rechecks.find(({ restoredAt }) => restoredAt === null)?.startedAt ?? Number.POSITIVE_INFINITY;
    const ms = verifiedAt === null || endedAt === null ? stepTraffic.ms : Math.min(endedAt, withdrawnAt) - verifiedAt;
    return (due - answered) * Math.max(1, ms / stepTraffic.ms);
  });
  return Math.max(0, Math.round(missingByStep.reduce((sum, count) => sum + count, 0)));
};

/** Returns when the canary's traffic ended for good, or 0 if it has not. */
const getCanaryTrafficEnd = ({ traffic, phase, record }: Rollout): Ms =>
  traffic.rollbackDoneAt ??
  (phase === 'promoted' ? (record.weightChanges.findLast(({ weight }) => weight === 0)?.at ?? 0) : 0);

const mayHaveSubtractedUsers = ({ hasOverSubtracted, assumedScrapes = 0, total }: MetricState): boolean =>
  hasOverSubtracted === true || assumedScrapes > NEGLIGIBLE_SHARE * total.canary.requests;

/** Scrapes and probes are subtracted from the successes, and from the 503s of a pod that may still be starting. */
const mayHaveSubtractedFailures = (metric: MetricState): boolean =>
  mayHaveSubtractedUsers(metric) &&
  sumMatchingCounts(metric.counts?.canary ?? {}, (status) => status === '503' || status === '5xx') > 0;

/** A dead pod counts nothing, and a router may not attribute its own 503s to a Service without endpoints. */
const mayCanaryHaveLostPods = ({ reason, analysis }: Rollout): boolean =>
  reason?.code === 'canary-not-ready' ||
  reason?.metric === PODS_METRIC_NAME ||
  (analysis.pods?.canary.restarts ?? 0) > 0;

const areCanaryCountsIncomplete = (rollout: Rollout, metric: MetricState): boolean =>
  countsOnlySomeRequests(findMetric(rollout, metric.name).spec) ||
  findDelayedErrorProvider(rollout.plan) !== null ||
  !areCountsComplete(metric) ||
  mayHaveSubtractedFailures(metric) ||
  hasUncountedCanaryGap(metric) ||
  rollout.reason?.metric === LOGS_METRIC_NAME ||
  rollout.reason?.cause === 'not-scraped' ||
  // The canary keeps its traffic after a run has halted or lost the lock, and that run no longer counts.
  (rollout.phase === 'halted' && (rollout.traffic.verified?.canary ?? 0) > 0) ||
  rollout.reason?.code === 'lock-lost' ||
  (rollout.reason?.code === 'metric-no-data' && metric.total.canary.requests === 0) ||
  // Under Flagger or Argo Rollouts, each job counts from its own start.
  (rollout.plan.controller !== undefined && rollout.analysis.unanalysedPeriods.length > 0) ||
  mayCanaryHaveLostPods(rollout) ||
  (metric.scrapedUntil !== undefined && metric.scrapedUntil < getCanaryTrafficEnd(rollout)) ||
  // A router counts a hanging request only when its client gives up. If some clients gave up, more requests may still
  // hang uncounted.
  rollout.analysis.metrics
    .filter((other) => other === metric || findMetric(rollout, other.name).spec?.source === 'router')
    .some(({ counts }) => sumMatchingCounts(counts?.canary ?? {}, isClientAbortStatus) > 0);

/** No step waits for an added source, so it may never have seen the canary. That is no count of 0. */
const hasAddedSourceMissedCanary = (rollout: Rollout, { name, scrapedUntil }: MetricState): boolean =>
  scrapedUntil === undefined && findMetric(rollout, name).spec?.origin === 'added';

/**
 * Returns the canary's request and failure counts, from the counter metric with the most failures. Returns null if the
 * canary got traffic but no metric counts requests.
 */
export const countCanaryRequestsAndFailures = (rollout: Rollout): CanaryHarm | null => {
  if (rollout.traffic.firstTrafficAt === null)
    return {
      requests: 0,
      failures: 0,
      reportedRequests: 0,
      hasPossibleProbes: false,
      isLowerBound: false,
      mayLackFailures: false,
      unansweredRequests: null,
    };
  const errorSpecs = rollout.plan.metrics.filter(
    ({ kind, name }) => kind === 'counted' && isMetricInUse(rollout, name),
  );
  const countsFailures = errorSpecs.length > 0;
  const specs = countsFailures
    ? errorSpecs
    : rollout.plan.metrics.filter((spec) => spec.kind === 'latency' && spec.origin === 'query');
  const failedMetric = findMetric(rollout, rollout.reason?.metric).state;
  const harms = rollout.analysis.metrics
    .filter(({ name }) => specs.some((spec) => spec.name === name))
    .filter((metric) => !hasAddedSourceMissedCanary(rollout, metric))
    .map((metric): CanaryHarm => {
      const unansweredRequests = wereHangsCounted(rollout)
        ? null
        : estimateUnansweredRequests(rollout, failedMetric?.traffic ? failedMetric : metric);
      const mayLackFailures =
        unansweredRequests !== null ||
        rollout.reason?.cause === 'unanswered' ||
        areCanaryCountsIncomplete(rollout, metric);
      const requests = Math.round(metric.total.canary.requests);
      const probes = Math.round(metric.total.canary.assumedProbes?.requests ?? 0);
      return {
        requests,
        failures: countsFailures ? Math.min(requests, Math.round(countFailedUserRequests(rollout, metric))) : null,
        reportedRequests: requests + probes,
        hasPossibleProbes: probes > Math.max(1, NEGLIGIBLE_SHARE * requests) && !wereProbesDisproved(metric.cursors),
        isLowerBound: mayLackFailures || mayHaveSubtractedUsers(metric),
        mayLackFailures,
        unansweredRequests,
      };
    });
  return harms.toSorted((a, b) => (b.failures ?? 0) - (a.failures ?? 0) || b.requests - a.requests)[0] ?? null;
};

/** The canary's user requests and failures in `result`. Each is null if no metric counts it. */
export interface ResultHarm {
  readonly canaryRequests: number | null;
  readonly canaryFailures: number | null;
  /** True if some of the canary's requests may not have been counted. Unset if there is no sign of that. */
  readonly isLowerBound?: true;
  /** The estimated requests that the canary never responded to. Unset unless they caused the rollback. */
  readonly canaryUnanswered?: number;
}

export const buildHarmOutput = (rollout: Rollout | null): ResultHarm => {
  if (rollout === null) return { canaryRequests: 0, canaryFailures: 0 };
  const harm = countCanaryRequestsAndFailures(rollout);
  return {
    canaryRequests: harm?.requests ?? null,
    canaryFailures: harm?.failures ?? null,
    ...(harm?.isLowerBound && { isLowerBound: true }),
    ...(harm?.unansweredRequests != null && { canaryUnanswered: harm.unansweredRequests }),
  };
};

/** Without a label for them, probes are subtracted from the successes only, so those that fail remain in the count. */
const mayCountFailedProbes = ({ plan }: Rollout): boolean =>
  plan.metrics.some((spec) => spec.kind === 'counted' && (spec.signals?.probes.length ?? 0) > 0);

/** True if the rollback's cause leaves work unfinished, which no counter of responses shows. */
const mayCanaryHang = ({ reason }: Rollout): boolean =>
  reason?.cause === 'unanswered' || reason?.cause === 'no-users' || reason?.cause === 'not-scraped';

const wasCanaryTooSlow = (rollout: Rollout): boolean => {
  const { reason } = rollout;
  if (reason?.code !== 'metric-failed' || mayCanaryHang(rollout)) return false;
  const { spec } = findMetric(rollout, reason.metric);
  return spec === undefined ? reason.metric === formatLoadMetricName('latency') : measuresLatency(spec);
};

/** Returns how much longer the canary's requests took on average, or null if that is unknown or not longer. */
const findAddedLatencyMs = (rollout: Rollout): Ms | null => {
  const { spec, state } = findMetric(rollout, rollout.reason?.metric);
  const counts = state && getReportedLatencyCounts(state);
  if (spec?.kind !== 'latency' || counts === undefined || rollout.reason?.cause === 'overload') return null;
  const addedMs =
    (computeMeanLatency(counts.canary) - computeMeanLatency(counts.stable)) * (getMsPerHistogramUnit(spec) ?? 0);
  return addedMs >= 1 ? Number(addedMs.toPrecision(2)) : null;
};

const describeSlowdownImpact = (rollout: Rollout, harm: CanaryHarm): InlineText => {
  const noun = isWorker(rollout.plan) ? 'job' : 'user request';
  const count = `${harm.isLowerBound ? 'At least ' : ''}${formatCount(harm.requests)} ${noun}${harm.requests === 1 ? '' : 's'}`;
  const addedMs = findAddedLatencyMs(rollout);
  const delay = addedMs === null ? '' : `, and took ${formatNumber(addedMs, 'ms')} longer on average`;
  const failures = harm.failures ? ` ${formatCount(harm.failures)} of them failed.` : '';
  return inlineText`${boldText(inlineText`${count} went to the slow canary`)}${delay}.${failures}`;
};

const describeImpactOnJobs = (rollout: Rollout): InlineText | null => {
  if (rollout.traffic.firstTrafficAt === null) return null;
  const harm = countCanaryRequestsAndFailures(rollout);
  if (harm !== null && harm.requests > 0 && wasCanaryTooSlow(rollout)) return describeSlowdownImpact(rollout, harm);
  if (harm?.failures == null) return inlineText`The number of failed jobs is unknown, because no metric counts them.`;
  if (harm.requests === 0) return inlineText`The metrics show no finished job of the canary.`;
  const requests = formatCount(harm.requests);
  if (mayCanaryHang(rollout))
    return inlineText`${boldText(inlineText`The canary finished only ${requests} jobs.`)} Jobs that it took and did not finish are not counted.`;
  // The logs may have found failures that the counter misses, so a 0 is only what the metrics count.
  if (harm.failures === 0) return inlineText`The metrics count no failure in ${requests} finished jobs on the canary.`;
  const counts = `${formatCount(harm.failures)} of ${harm.isLowerBound ? 'at least ' : ''}${requests}`;
  return inlineText`${boldText(inlineText`${harm.mayLackFailures ? 'At least ' : ''}${counts} finished jobs failed`)} on the canary.`;
};

export const describeUserImpact = (rollout: Rollout): InlineText | null => {
  if (isWorker(rollout.plan)) return describeImpactOnJobs(rollout);
  let impact = describeCanaryImpact(rollout);
  const harm = countCanaryRequestsAndFailures(rollout);
  if (impact !== null && harm?.hasPossibleProbes && !rollout.reason?.isServiceIdle)
    impact = inlineText`${impact} Including possible health probes, the canary's request count is ${formatCount(harm.reportedRequests)}.`;
  if (impact !== null && harm !== null && mayCanaryHaveLostPods(rollout))
    impact = inlineText`${impact} Requests that timed out or reached no ready pod may be missing.`;
  if (impact !== null && (rollout.reason?.cause === 'overload' || rollout.reason?.cause === 'breaks-stable'))
    impact = inlineText`${impact} Stable's users were affected too, and are not included.`;
  const hasControlFailedUsers = rollout.analysis.rechecks?.some(
    ({ control }) => control?.problem !== undefined && control.servedSince !== undefined,
  );
  return impact !== null && hasControlFailedUsers
    ? inlineText`${impact} Requests to a fresh pod of the old version may have failed too, and are not included.`
    : impact;
};

const describeCanaryImpact = (rollout: Rollout): InlineText | null => {
  if (rollout.traffic.firstTrafficAt === null) return null;
  const harm = countCanaryRequestsAndFailures(rollout);
  if (harm === null) return inlineText`The number of failed user requests is unknown, because no metric counts them.`;
  if (rollout.reason?.isServiceIdle && harm.requests === 0)
    return inlineText`No user request to the canary was counted.`;
  const [failures, requests] = [formatCount(harm.failures ?? 0), formatCount(harm.requests)];
  const sent = harm.isLowerBound ? `at least ${requests}` : requests;
  const served = `It served ${requests} others${harm.failures ? `, of which ${failures} failed` : ''}.`;
  if (harm.unansweredRequests !== null) {
    const count = `${formatCount(harm.unansweredRequests)} user requests`;
    // A sticky client that gets no response gets no cookie either, so the weight says little about its requests.
    if (hasStickySessions(rollout.plan.target))
      return inlineText`${boldText(inlineText`The number of failed user requests is unknown`)}: none if no user reached the canary.`;
    return rollout.reason?.cause === 'no-users'
      ? inlineText`${boldText(inlineText`The number of failed user requests is unknown`)}: none if no user reached the canary, about ${formatCount(harm.unansweredRequests)} if it hangs.`
      : inlineText`${boldText(inlineText`About ${count} got no response`)} from the canary. ${served}`;
  }
  if (rollout.reason?.cause === 'unanswered' && !wereHangsCounted(rollout))
    return inlineText`${boldText(inlineText`An unknown number of user requests got no response`)} from the canary. ${served}`;
  if (harm.requests > 0 && wasCanaryTooSlow(rollout)) return describeSlowdownImpact(rollout, harm);
  if (harm.failures === null)
    return inlineText`${boldText(inlineText`The canary served ${sent} user ${harm.requests === 1 ? 'request' : 'requests'}.`)} No metric counts how many failed.`;
  if (harm.requests === 0 && harm.reportedRequests > 0)
    return boldText(
      harm.mayLackFailures
        ? inlineText`The number of failed user requests is unknown.`
        : inlineText`No failed user request was counted.`,
    );
  if (harm.mayLackFailures && harm.requests === 0)
    return inlineText`${boldText(inlineText`The number of failed user requests is unknown`)}, because none of the canary's requests was counted.`;
  if (harm.failures === 0 && (mayCanaryHaveLostPods(rollout) || mayCanaryHang(rollout)))
    return inlineText`${boldText(inlineText`The number of failed user requests is unknown.`)} The metrics count only the ${requests} that the canary answered.`;
  if (harm.mayLackFailures && harm.failures === 0)
    return inlineText`${boldText(inlineText`No failed user request was counted`)} among ${sent} sent to the canary.`;
  if (harm.failures > 0 && mayCountFailedProbes(rollout))
    return inlineText`${boldText(inlineText`${harm.mayLackFailures ? 'At least ' : ''}${failures} of ${sent} requests failed`)} on the canary. The metric may also count failed probes, for example while a pod shuts down.`;
  const failedText = `${harm.mayLackFailures ? 'At least ' : ''}${failures} user ${harm.failures === 1 ? 'request' : 'requests'}`;
  // The verdict has smaller counts of the same metric, so the sentence says how the two differ.
  const period = rollout.reason?.code === 'metric-failed' ? ', including those after the verdict' : '';
  return inlineText`${boldText(inlineText`${failedText} failed`)} out of ${sent} sent to the canary${period}.`;
};
