// Checks that the canary does its share of the work, whatever kind of metric counts it. A canary that does nothing has
// no failures, so its error rate alone would pass.

import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import { areCountsComplete } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { canAnswer, isDetectingHangs, isFromPreset } from '../../../base/model/planned-metric.ts';
import { selectsSomeRoutes } from '../../../base/model/query-value.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { wereClientsSplitForStep } from '../../../base/model/sticky-round.ts';
import { isWorker } from '../../../base/model/worker.ts';
import { formatCount, formatDuration } from '../../../base/util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { buildFailure, buildVerdict } from '../questions/answer.ts';
import type { Check } from './check.ts';
import { hasReachedMaxHold } from './check.ts';
import { isOutcounted } from './other-sources.ts';
import { type CanaryIdlePeriod, findCanaryIdlePeriod, findUnansweredEvidence } from './unanswered.ts';
import { describeCountsOfProbes, findLowShare, formatWorkShare } from './work-share.ts';

/** Keeps a step from ending while a failure is only suspected. The failure stands if it lasts for the whole hold. */
const holdAtEndOfStep = (rollout: Rollout, failure: MetricVerdict): MetricVerdict | null => {
  const { plan, step, stage } = rollout;
  if (!hasStageFlag(stage, 'holdsStep') || stage.heldMs < (plan.steps[step]?.intervalMs ?? 0)) return null;
  return hasReachedMaxHold(rollout) ? failure : buildVerdict('held', failure.explanation);
};

const getCurrentStepTraffic = ({ record }: Rollout, { traffic }: MetricState) =>
  traffic?.countsByStep.find(({ step }) => step === record.steps.length - 1);

/**
 * With sticky sessions, an idle canary rises to at least this weight before it is held. With `sticky` and the default
 * weights, even three clients all stay on stable until then in only 4% of releases.
 */
const MIN_STICKY_HOLD_WEIGHT = ALL_TRAFFIC / 2;

/** With sticky sessions, only new clients reach the canary. At a low weight it can be idle for long without hanging. */
const checkIdleStickyCanary = (rollout: Rollout, metric: MetricState, idleMs: Ms): MetricVerdict | null => {
  const { plan } = rollout;
  const { steps } = rollout.record;
  const step = steps.length - 1;
  // A route's own cookie is never replaced, so there is no new split of the clients to wait for.
  const awaitsSplit = plan.target.sticky !== undefined && !wereClientsSplitForStep(steps);
  const shouldHaveClients = (steps[step]?.weight ?? 0) >= MIN_STICKY_HOLD_WEIGHT && !awaitsSplit;
  if (step < plan.steps.length - 1 && !shouldHaveClients) return null;
  const text = `the canary served no user requests for ${formatDuration(idleMs)}. Either it hangs, or all clients are pinned to stable`;
  const stepMs = getCurrentStepTraffic(rollout, metric)?.ms ?? 0;
  return Math.min(idleMs, stepMs) < plan.timings.noDataTimeoutMs
    ? buildVerdict('held', text)
    : buildFailure('no-users', text);
};

const describeWhyCanaryIsIdle = ({ plan }: Rollout): string => {
  if (isWorker(plan)) return 'Either it is stuck, or the queue gives it no jobs';
  return plan.capabilities.splitUnit === 'pods'
    ? 'Either it hangs, or keep-alive connections stay on stable'
    : 'It may hang, or fail before it counts a request. Users may also bypass the route or stay on stable';
};

const buildIdleVerdict = (rollout: Rollout, idle: CanaryIdlePeriod): MetricVerdict => {
  const [nothing, earlier] = isWorker(rollout.plan)
    ? ['finished no jobs', 'It finished jobs earlier, so it has got stuck']
    : ['served no user requests', 'It served requests earlier, so it has started to hang'];
  const state = `the canary ${nothing} for ${formatDuration(idle.durationMs)}, although about ${formatCount(idle.expectedRequests)} were expected`;
  return idle.hasAnswered
    ? buildFailure('unanswered', `${state}. ${earlier}`)
    : buildFailure('no-users', `${state}. ${describeWhyCanaryIsIdle(rollout)}`);
};

/**
 * A canary without user requests fails after this share of the step's interval, or after `no-data-timeout` if that is
 * shorter. The wait gives a router time to apply a confirmed weight, and clients time to open new connections.
 */
const MIN_IDLE_SHARE_OF_INTERVAL = 0.75;

/** A worker gets all of `no-data-timeout`, because one job may take long, and stable does the others meanwhile. */
const getMaxIdleMs = ({ plan }: Rollout, { traffic }: MetricState): Ms => {
  const intervalMs = plan.steps[traffic?.countsByStep.at(-1)?.step ?? 0]?.intervalMs ?? 0;
  return Math.min(isWorker(plan) ? Infinity : MIN_IDLE_SHARE_OF_INTERVAL * intervalMs, plan.timings.noDataTimeoutMs);
};

export const checkCanaryIsBusy: Check = (rollout, spec, metric) => {
  const { plan } = rollout;
  const idle = metric.traffic && findCanaryIdlePeriod(metric.traffic, plan, spec.signals?.probes ?? []);
  if (idle == null || !areCountsComplete(metric)) return null;
  // The versions are scraped at different moments, so a burst can make the canary look idle for one interval.
  const lastsTwoScrapes = idle.durationMs >= 2 * (spec.provider?.bucketMs ?? plan.timings.counterIntervalMs);
  const isLong = idle.durationMs >= getMaxIdleMs(rollout, metric) && (lastsTwoScrapes || spec.work === 'requests');
  if (hasStickySessions(plan.target)) return isLong ? checkIdleStickyCanary(rollout, metric, idle.durationMs) : null;
  if (isLong) return buildIdleVerdict(rollout, idle);
  return lastsTwoScrapes ? holdAtEndOfStep(rollout, buildIdleVerdict(rollout, idle)) : null;
};

/** A worker fails if it finishes less than this part of its share. Uneven partitions rarely explain so little. */
const MIN_SHARE_OF_JOBS = 0.25;

/** Stable takes the jobs that the canary leaves, so they are not missing from the total, and the share must decide. */
export const checkShareOfJobs: Check = (rollout, spec, metric) => {
  if (spec.work !== 'jobs' || !areCountsComplete(metric)) return null;
  const step = getCurrentStepTraffic(rollout, metric);
  const share = step && findLowShare(rollout, [step], MIN_SHARE_OF_JOBS);
  if (share == null) return null;
  const explanation = `the canary ${formatWorkShare(rollout, share)}. Either it is stuck or slow, or the queue gives it too few`;
  return holdAtEndOfStep(rollout, buildFailure('unanswered', explanation));
};

export const checkCountRisesWithWeight: Check = (rollout, spec, metric) => {
  const finding =
    spec.onNoData === 'ignore' || !areCountsComplete(metric) ? null : describeCountsOfProbes(rollout, metric);
  return finding === null
    ? null
    : buildFailure('no-users', `the canary ${finding}. ${describeWhyCanaryIsIdle(rollout)}`);
};

/** The evidence of hangs has about this weight in a preset's score too. */
const HANG_EVIDENCE_WEIGHT = 0.05;

export const checkMissingResponses: Check = (rollout, spec, metric) => {
  // A preset has this evidence in its score. A good version may count the requests of some routes under others.
  if (!isDetectingHangs(spec) || isFromPreset(spec) || selectsSomeRoutes(spec)) return null;
  const evidence = findUnansweredEvidence(rollout, metric);
  if (evidence === null) return null;
  const { rollbackOdds, holdOdds } = rollout.plan.analysis;
  const { explanation, symptom, needsMoreTime } = evidence;
  const evidenceScore = HANG_EVIDENCE_WEIGHT * evidence.evidenceScore;
  if (evidenceScore >= rollbackOdds)
    return { ...buildFailure('unanswered', explanation), evidenceScore, recheckCause: symptom };
  const isSuspect = needsMoreTime === true || evidenceScore >= holdOdds;
  return isSuspect && !hasReachedMaxHold(rollout) ? buildVerdict('held', explanation) : null;
};

/**
 * A good canary may never get work, because clients keep their connections or bypass the route. `on-no-data: ignore` on
 * the team's own counter accepts that without a router. So does an added source, which needs the total to fall too.
 */
export const mustCanaryWork = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): boolean => {
  const { plan } = rollout;
  const { traffic } = metric;
  const isIdleAccepted = !isFromPreset(spec) && spec.onNoData === 'ignore' && plan.capabilities.splitUnit === 'pods';
  const mayStayIdle = isIdleAccepted || spec.origin === 'added';
  const idle = traffic === undefined ? null : findCanaryIdlePeriod(traffic, plan, []);
  // Without a router, a connection may come to the canary and leave it again.
  const mayHaveLostClients = spec.origin === 'added' && plan.capabilities.splitUnit === 'pods';
  const isIdle = idle !== null && (!idle.hasAnswered || mayHaveLostClients);
  return canAnswer(spec, 'share') && !(mayStayIdle && isIdle) && !isOutcounted(rollout, spec, metric);
};
