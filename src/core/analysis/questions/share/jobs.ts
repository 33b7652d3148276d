// Answers whether a worker does its share of the jobs. Stable takes the jobs that the canary leaves, so they are not
// missing from the total, and the share must decide.

import type { MetricVerdict } from '../../../../base/model/metric.ts';
import { formatCount, formatPodCount } from '../../../../base/util/format.ts';
import { sumBy } from '../../../../base/util/sums.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { scorePoissonShortfall } from '../../statistics/poisson.ts';
import { MIN_SHARE_OF_JOBS } from '../../statistics/tolerances.ts';
import { buildFailure, holdAtEndOfStep, type StepProgress } from '../answer.ts';
import { MIN_EXPECTED_REQUESTS, measureShareOfWork, type ShareWindow } from './share-counts.ts';

/**
 * Chance must be ruled out, with this log-likelihood ratio, for a canary that does `margin` times the least share. If
 * 100 jobs are due and the least share is half, the count must be below 50, and too low for a true mean of 75.
 */
const LOW_SHARE = { margin: 1.5, logOdds: Math.log(1_000) } as const;

/** Holds, and then fails, a canary that clearly finishes too few of the jobs that its weight stands for. */
export const answerShareOfJobs = (window: ShareWindow, progress: StepProgress): MetricVerdict | null => {
  const { events: jobs, exposure: dueJobs } = measureShareOfWork([window]);
  const minJobs = MIN_SHARE_OF_JOBS * dueJobs;
  if (dueJobs < MIN_EXPECTED_REQUESTS || jobs >= minJobs) return null;
  if (scorePoissonShortfall(jobs, LOW_SHARE.margin * minJobs) < LOW_SHARE.logOdds) return null;
  const explanation = `the canary finished ${formatCount(jobs)} jobs, although its share was about ${formatCount(dueJobs)}. Either it is stuck or slow, or the queue gives it too few`;
  return holdAtEndOfStep(buildFailure('unanswered', explanation), progress);
};

/** The jobs that one pod has finished recently. */
export interface PodWork {
  readonly jobs: number;
  readonly ms: Ms;
}

export interface RecentPodWork {
  /** The canary's pods that had finished jobs before. */
  readonly canary: readonly PodWork[];
  readonly stable: readonly PodWork[];
}

/** A working pod that can expect this many jobs gets none of them in fewer than 1 of 1,000 cases. */
const MIN_MISSED_JOBS = 7;

/**
 * Finds canary pods that have stopped. Each step adds fresh pods, whose jobs would hide that a pod gets stuck after a
 * while. If one of stable's pods is idle too, the queue may have fewer partitions than there are pods.
 */
export const answerStoppedPods = ({ canary, stable }: RecentPodWork, progress: StepProgress): MetricVerdict | null => {
  if (stable.length === 0 || stable.some(({ jobs }) => jobs === 0)) return null;
  const jobsPerPodMs = sumBy(stable, ({ jobs }) => jobs) / sumBy(stable, ({ ms }) => ms);
  const stopped = canary.filter(({ jobs, ms }) => jobs === 0 && jobsPerPodMs * ms >= MIN_MISSED_JOBS);
  if (stopped.length === 0) return null;
  const expected = jobsPerPodMs * sumBy(stopped, ({ ms }) => ms);
  const explanation = `${formatPodCount(stopped.length)} of the canary stopped finishing jobs, where about ${formatCount(expected)} were expected. All of stable's pods still finish theirs`;
  return holdAtEndOfStep(buildFailure('unanswered', explanation), progress);
};
