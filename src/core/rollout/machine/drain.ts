import type { Rollout } from '../../../base/model/rollout.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import type { Ms } from '../../../base/util/units.ts';
import { computeScrapedPodShare } from '../../analysis/samples.ts';
import { getIdleScrapesNeededForDrain, shouldReadDrainCounters } from './drain-counters.ts';
import { listRequestCountMetrics } from './observed-share.ts';

/**
 * Describes what the canary's drain is still waiting for, or returns null once the canary is drained. One or two
 * scrapes without a new request confirm the drain. Otherwise the rollout waits for the `drain` period, and at least as
 * long as the router needs to apply a change.
 */
export const describeDrainWait = (rollout: Rollout, now: Ms): string | null => {
  if (now >= getDrainDeadline(rollout)) return null;
  if (rollout.plan.capabilities.splitUnit === 'pods')
    return rollout.observation?.canary?.ready === 0 ? null : 'the canary pods to terminate';
  const { counterIntervalMs, minWindowMs } = rollout.plan.timings;
  const neededScrapes = getIdleScrapesNeededForDrain(minWindowMs / 4);
  if (
    shouldReadDrainCounters(rollout) &&
    rollout.analysis.metrics.some(({ idleScrapes }) => idleScrapes >= neededScrapes)
  )
    return null;
  const countedMetric = listRequestCountMetrics(rollout).find(({ sampledAt }) => sampledAt !== null);
  const isQuiet =
    countedMetric !== undefined &&
    countedMetric.noDataSince === null &&
    countedMetric.idleScrapes >= getIdleScrapesNeededForDrain(counterIntervalMs);
  // The canary counts as drained only once the metric covers all of its pods. Pods started for the next weight get
  // users at once, but are first scraped later, and their failed requests must be counted too.
  return isQuiet && computeScrapedPodShare(rollout, countedMetric, 'canary') === 1 ? null : 'the canary to drain';
};

/**
 * Returns when the drain period ends, whether or not metrics confirm the drain. The time spent analysing the updated
 * stable counts towards the period.
 */
export const getDrainDeadline = ({ stage, traffic, plan: { timings } }: Rollout): Ms => {
  const trafficRemovedAt = traffic.desired.canary === 0 ? stage.verifiedAt : null;
  return (trafficRemovedAt ?? stage.since) + Math.max(timings.drainMs, timings.settleMs);
};

/** True if metrics or the pod status confirmed the drain before the drain period ran out. */
export const isDrainConfirmed = (rollout: Rollout, now: Ms): boolean =>
  now < getDrainDeadline(rollout) && describeDrainWait(rollout, now) === null && !hasLingeringPodsInRollback(rollout);

/** True if a rollback with `route: replicas` stopped waiting while canary pods were still terminating. */
const hasLingeringPodsInRollback = ({ phase, plan, observation }: Rollout): boolean =>
  isWithdrawingCanary({ phase }) && plan.capabilities.splitUnit === 'pods' && (observation?.canaryPods ?? 0) > 0;
