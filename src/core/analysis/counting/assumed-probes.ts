// A busy app without route labels does not show whether it counts its health probes, so they are subtracted. If it does
// not count them, that removes the canary's few successes and inflates its error rate. The canary has so little traffic
// that it can often disprove the assumption. Until then, the comparison allows for a mistake while users are missing.

import { addRouteCounts, type ScrapeReading } from '../../../base/model/readings.ts';
import { findRunningControl } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample } from '../../../base/model/sample.ts';
import type { CountedProbe, Signals } from '../../../base/model/signals.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { ALL_TRAFFIC, type VersionRole } from '../../../base/util/units.ts';
import { getMetricCalibration } from './calibration.ts';
import { countExpectedRequests } from './expected-requests.ts';
import { type Cursors, listSeenPods } from './increments.ts';
import { listPodIntervals, type PodInterval } from './intervals.ts';

/** This key in the cursors is a flag. Its time and value are never read. */
const DISPROVED_KEY = 'probes-not-counted';

/** True if a ready canary has never had a series. It would have one if the app counted its readiness probe. */
const lacksSeriesAlthoughReady = (cursors: Cursors, canary: Sample): boolean =>
  canary.isEmptyOnPods === true &&
  // A pod that had series and lost them has restarted.
  listSeenPods(cursors, 'canary').length === 0;

/** The kubelet may be late by this share of a probe's period. A probe every 10s is thus due twice in 22s to 31s. */
const PROBE_DELAY_SHARE = 0.2;

/** True if any run of one pod's consecutive scrapes has fewer requests than the kubelet must have sent in that time. */
const hasFewerRequestsThanProbes = (scrapes: readonly PodInterval[], probes: readonly CountedProbe[]): boolean => {
  const countDueProbes = (ms: Ms): number =>
    sumBy(probes, ({ intervalMs }) => Math.max(0, Math.floor(ms / intervalMs - PROBE_DELAY_SHARE)));
  // A single probe can time out once without the pod becoming unready. Several probes get no allowance, which errs
  // towards disproving the assumption.
  const allowedTimeouts = probes.length === 1 ? 1 : 0;
  for (const start of scrapes.keys()) {
    let requests = 0;
    let durationMs = 0;
    for (const scrape of scrapes.slice(start)) {
      requests += scrape.requests;
      durationMs += scrape.to - scrape.from;
      if (requests < countDueProbes(durationMs) - allowedTimeouts) return true;
    }
  }
  return false;
};

/**
 * True if the canary counted fewer requests than its probes sent. Probes pause while a pod starts or terminates, so the
 * answer is false unless the canary has a single pod, and that pod's scrapes are from a step that it was ready for.
 */
const isCanaryMissingProbes = ({ plan, stage, observation }: Rollout, { probes }: Signals, canary: Sample): boolean => {
  const { verifiedAt } = stage;
  if (!hasStageFlag(stage, 'holdsStep') || verifiedAt === null || observation?.canary?.replicas !== 1) return false;
  // Without a history, the service may have no users, and a mistake would let the probes pass for users.
  if (getMetricCalibration(plan.analysis, canary.metric).history === null) return false;
  const noLatencyBound = null;
  const scrapes = listPodIntervals(canary, noLatencyBound).filter(({ from }) => from >= verifiedAt);
  const podCount = new Set(scrapes.map(({ pod }) => pod)).size;
  // On a pod that has just become ready, a startup probe has stopped, and a delayed probe may not have begun.
  const runningProbes = probes.filter(({ isStartup, isDelayed }) => !isStartup && !isDelayed);
  return podCount === 1 && hasFewerRequestsThanProbes(scrapes, runningProbes);
};

/** True if the canary is ready, and no restart or failed readiness probe has been recorded for it. */
const hasCanaryAnsweredEveryProbe = ({ observation, stage, analysis }: Rollout): boolean => {
  const { restarts = 0, readinessFailures = 0 } = analysis.pods?.canary ?? {};
  const isReady = hasStageFlag(stage, 'needsReadyCanary') && (observation?.canary?.ready ?? 0) > 0;
  return isReady && restarts + readinessFailures === 0;
};

/** Returns the cursors, with a flag added if the canary's sample shows that the app does not count its probes. */
export const checkAssumedProbes = (rollout: Rollout, cursors: Cursors, signals?: Signals, canary?: Sample): Cursors => {
  if (signals === undefined || canary === undefined || !isGuessingProbes(signals, cursors)) return cursors;
  // Missing requests prove nothing if a probe went unanswered, or if the app may count the probes of another path.
  if (!signals.hasOnlyReadinessPath || !hasCanaryAnsweredEveryProbe(rollout)) return cursors;
  const isDisproved = lacksSeriesAlthoughReady(cursors, canary) || isCanaryMissingProbes(rollout, signals, canary);
  return isDisproved ? { ...cursors, [DISPROVED_KEY]: [rollout.stage.since, 0] } : cursors;
};

export const wereProbesDisproved = (cursors: Cursors): boolean => cursors[DISPROVED_KEY] !== undefined;

/** True while probes are subtracted without proof that the app counts them. */
export const isGuessingProbes = ({ areProbesAssumed }: Signals, cursors: Cursors): boolean =>
  areProbesAssumed === true && !wereProbesDisproved(cursors);

/**
 * Returns the signals without their assumptions, once the canary has shown that the app does not count its probes. Only
 * the probes without a route were assumed. Such an app is not assumed to count its scrapes either.
 */
export const withoutDisprovedAssumptions = (signals: Signals, cursors: Cursors): Signals => {
  if (!signals.areProbesAssumed || !wereProbesDisproved(cursors)) return signals;
  const probes = signals.probes.filter(({ route }) => route !== null);
  if (!signals.areScrapesAssumed) return { ...signals, probes };
  // `directScrape` would have Prometheus's scrapes subtracted as one more probe.
  const { directScrape: _dropped, areScrapesAssumed: _disproved, ...certain } = signals;
  return { ...certain, probes, scrapeCounting: 'not-counted' };
};

/** False if the route sent the version no traffic between two scrapes, so that its probes cannot have been users. */
export const mayHaveHadTraffic = (
  { plan, record, analysis, traffic }: Rollout,
  version: VersionRole,
  { from, to }: ScrapeReading,
): boolean => {
  const { desired } = traffic;
  // The recorded weights do not cover these kinds of traffic.
  if (plan.controller !== undefined || desired.mirror > 0 || desired.headerRouting !== null) return true;
  // A control's pods get users, but the recorded weight is the new version's, which is then 0.
  if (findRunningControl(analysis)?.servedSince !== undefined) return true;
  // The canary's weight is 0 until its first change.
  const firstWeight = record.weightChanges.findLast(({ at }) => at <= from)?.weight ?? 0;
  const laterWeights = record.weightChanges.filter(({ at }) => at > from && at <= to).map(({ weight }) => weight);
  // The desired weight may be in effect before it is confirmed and recorded.
  const canaryWeights = [firstWeight, ...laterWeights, desired.canary];
  const weightWithoutTraffic = version === 'canary' ? 0 : ALL_TRAFFIC;
  return canaryWeights.some((weight) => weight !== weightWithoutTraffic);
};

/**
 * If the app counts its probes, the canary lacks no users. If it does not, it lacks as many as were subtracted. The
 * limit is below the midpoint, because the expected number comes from stable, which then lacks users too.
 */
const MIN_MISSING_SHARE_OF_PROBES = 1 / 3;

/**
 * Says whether the canary has so many fewer users than its weight should send it that the assumed probes may have been
 * users. If 30 requests were subtracted, at least 10 users must be missing.
 */
const assessMissingUsers = ({ plan, analysis }: Rollout): 'missing' | 'none' | 'not-measured' | 'none-due-yet' => {
  // Only a preset's error metric measures the traffic. Its `assumedScrapes` also counts the assumed probes.
  const { traffic, assumedScrapes } = analysis.metrics.find((each) => each.traffic && each.assumedScrapes) ?? {};
  if (traffic === undefined || assumedScrapes === undefined) return 'not-measured';
  const { answered, due } = countExpectedRequests(traffic, plan);
  if (due === 0) return 'none-due-yet';
  return due - answered >= MIN_MISSING_SHARE_OF_PROBES * assumedScrapes ? 'missing' : 'none';
};

/**
 * True if the comparison must allow that the assumed probes were users: while users are missing, and until that is
 * known. Under Flagger or Argo Rollouts it never will be, so the answer is false. It is also false without a history,
 * because the service may then have so few users that probes would hide their failures in every step.
 */
export const mayUsersHaveBeenSubtracted = (rollout: Rollout, name: string): boolean => {
  if (getMetricCalibration(rollout.plan.analysis, name).history === null) return false;
  const missingUsers = assessMissingUsers(rollout);
  return missingUsers === 'not-measured' ? rollout.plan.controller === undefined : missingUsers !== 'none';
};

/** Adds a reading's assumed probes to its `requests` and `failures` again, but not to its counts by route. */
export const withAssumedProbesInTotals = (reading: ScrapeReading): ScrapeReading => {
  const { assumedProbes } = reading;
  if (assumedProbes === undefined) return reading;
  const failures = reading.failures.map((count, index) => count + (assumedProbes.failures[index] ?? 0));
  return { ...reading, requests: reading.requests + assumedProbes.requests, failures };
};

/**
 * Counts a reading's assumed probes as users again, so that a wrong assumption cannot fail a version. A latency metric
 * gets them back in its counts by route too, because its mean is computed from those. An error metric does not, because
 * its counts by route also measure the traffic share.
 */
export const withAssumedProbesAsUsers = (reading: ScrapeReading, kind: 'counted' | 'latency'): ScrapeReading => {
  const restored = withAssumedProbesInTotals(reading);
  if (kind === 'counted' || reading.assumedProbes === undefined) return restored;
  return { ...restored, counts: addRouteCounts([reading.counts, reading.assumedProbes.counts]) };
};
