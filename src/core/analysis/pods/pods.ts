import type { PlannedAnalysis } from '../../../base/model/plan.ts';
import type { PodHealth } from '../../../base/model/pod-health.ts';
import type { PodFailureCounts, PodsState, TrackedPod } from '../../../base/model/pods-state.ts';
import { formatCount } from '../../../base/util/format.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { formatEvidenceScore } from '../questions/verdict-text.ts';
import { DEFAULT_TOLERANCE } from '../service/overdispersion-estimate.ts';
import { buildSimpleSettings, computeEvidenceScore, NO_EVIDENCE, updateEvidence } from '../statistics/evidence.ts';
import { describeOomKill, findCanaryOnlyOomKill } from './oom-kills.ts';

const POD_TEST_SETTINGS = buildSimpleSettings(DEFAULT_TOLERANCE);
/**
 * Pod restarts are tested like failed requests, so each version is given its share of this made-up request count. Only
 * the shares matter, but the count must exceed any number of pod failures.
 */
const NOMINAL_REQUEST_COUNT = 1e6;
/**
 * This many restarts of one canary pod count as a crash loop if stable had no restarts. The canary is then rolled back
 * without waiting for the evidence score, which could take a dozen restarts at a high weight.
 */
const CRASH_LOOP_RESTARTS = 3;

const NO_POD_FAILURES: PodFailureCounts = { pods: [], restarts: 0, readinessFailures: 0, lastTerminationReason: '' };

export const INITIAL_PODS_STATE: PodsState = {
  at: 0,
  needsRead: false,
  stable: NO_POD_FAILURES,
  canary: NO_POD_FAILURES,
  evidence: NO_EVIDENCE,
};

const countPodFailures = ({ restarts, readinessFailures }: PodFailureCounts): number => restarts + readinessFailures;

/** Returns the restarts since the last poll. Containers of one pod that restart together count as one event. */
const countNewRestarts = (previous: TrackedPod, pod: PodHealth) => {
  const increases = pod.containerRestarts.map((count, index) => count - (previous.containerRestarts[index] ?? count));
  const newRestarts = Math.max(0, ...increases);
  return { newRestarts, terminationReason: pod.terminationReasons[increases.indexOf(newRestarts)] ?? '' };
};

/**
 * Returns the change in a pod's readiness failures since the last poll, and whether the pod is now unready with a
 * failure counted for that. A crash first shows as an unready pod and later as a restart. The restart then takes the
 * readiness failure back, so that the crash counts only once.
 */
const trackReadiness = (previous: TrackedPod, pod: PodHealth, hasRestarted: boolean) => {
  if (hasRestarted) return { failureChange: previous.isCountedUnready ? -1 : 0, isCountedUnready: false };
  // A new transition time reveals that the pod was unready between two polls.
  const hasStayedReady = pod.isReady && pod.readinessChangedAt === previous.readinessChangedAt;
  if (previous.isReady && !hasStayedReady) return { failureChange: 1, isCountedUnready: !pod.isReady };
  return { failureChange: 0, isCountedUnready: previous.isCountedUnready && !pod.isReady };
};

/**
 * Counts the restarts and readiness failures of a version's pods. A pod is only tracked once it has been ready, because
 * many healthy pods restart while they wait for a sidecar or a database.
 */
const trackPodFailures = (before: PodFailureCounts, observedPods: readonly PodHealth[]): PodFailureCounts => {
  const previousByName = new Map(before.pods.map((pod) => [pod.name, pod]));
  const pods: TrackedPod[] = [];
  let { restarts, readinessFailures, lastTerminationReason } = before;
  for (const observed of observedPods) {
    // These three fields are not saved.
    const { terminationReasons: _reasons, createdAt: _createdAt, oomKills: _oomKills, ...pod } = observed;
    const previous = previousByName.get(pod.name);
    if (previous === undefined) {
      if (pod.isReady) pods.push({ ...pod, restartsSinceReady: 0, isCountedUnready: false });
      continue;
    }
    const { newRestarts, terminationReason } = countNewRestarts(previous, observed);
    const { failureChange, isCountedUnready } = trackReadiness(previous, observed, newRestarts > 0);
    restarts += newRestarts;
    readinessFailures += failureChange;
    if (newRestarts > 0) lastTerminationReason = terminationReason;
    pods.push({ ...pod, restartsSinceReady: previous.restartsSinceReady + newRestarts, isCountedUnready });
  }
  return { pods, restarts, readinessFailures, lastTerminationReason };
};

/**
 * Adds one poll of both versions' pod restarts and readiness failures to the evidence. The canary's expected share of
 * them is the larger of its pod share and its traffic share (from 0 to 1). This is because some pod failures scale with
 * the pod count, and others with traffic.
 */
export const updatePodHealthEvidence = (
  state: PodsState,
  podsByVersion: Readonly<Record<VersionRole, readonly PodHealth[]>>,
  trafficShare: number,
  at: Ms,
): PodsState => {
  const stable = trackPodFailures(state.stable, podsByVersion.stable);
  const canary = trackPodFailures(state.canary, podsByVersion.canary);
  const updated = { ...state, at, needsRead: false, stable, canary };
  const newCanaryFailures = countPodFailures(canary) - countPodFailures(state.canary);
  const newStableFailures = countPodFailures(stable) - countPodFailures(state.stable);
  if (newCanaryFailures + newStableFailures <= 0) return updated;

  // Only pods that the previous poll tracked can have new failures, so there is at least one, and they give the share.
  const podShare = state.canary.pods.length / (state.canary.pods.length + state.stable.pods.length);
  const canaryShare = Math.max(trafficShare, podShare);
  const subject = { requests: canaryShare * NOMINAL_REQUEST_COUNT, failures: newCanaryFailures };
  const reference = { requests: (1 - canaryShare) * NOMINAL_REQUEST_COUNT, failures: newStableFailures };
  // The pod test treats the whole rollout as one step.
  return { ...updated, evidence: updateEvidence(state.evidence, { step: 0, subject, reference }, POD_TEST_SETTINGS) };
};

const formatTimesCount = (count: number): string => (count === 1 ? 'once' : `${formatCount(count)} times`);

/** Returns a text such as `restarted 2 times (last: OOMKilled) and became unready once`, or `stayed up`. */
const describeRestartsAndUnreadiness = (counts: PodFailureCounts): string => {
  const { restarts, readinessFailures, lastTerminationReason } = counts;
  const lastEnd = lastTerminationReason === '' ? '' : ` (last: ${lastTerminationReason})`;
  const clauses: string[] = [];
  if (restarts !== 0) clauses.push(`restarted ${formatTimesCount(restarts)}${lastEnd}`);
  if (readinessFailures !== 0) clauses.push(`became unready ${formatTimesCount(readinessFailures)}`);
  return clauses.length === 0 ? 'stayed up' : clauses.join(' and ');
};

/**
 * Returns a text such as `canary pods restarted 3 times (last: OOMKilled), stable pods stayed up`, or null if no canary
 * pod failed.
 */
export const describePodFailures = ({ canary, stable }: PodsState): string | null =>
  countPodFailures(canary) === 0
    ? null
    : `canary pods ${describeRestartsAndUnreadiness(canary)}, stable pods ${describeRestartsAndUnreadiness(stable)}`;

/**
 * Explains why the canary's pods require a rollback, or returns null. An OOM kill that stable lacks is enough. Other
 * restarts and unreadiness must number `minFailures`, and be a crash loop or reach the rollback threshold.
 */
export const findPodFailure = (
  state: PodsState,
  { rollbackOdds, minFailures }: Pick<PlannedAnalysis, 'rollbackOdds' | 'minFailures'>,
): string | null => {
  const oomKill = findCanaryOnlyOomKill(state);
  if (oomKill !== null) return describeOomKill(oomKill);
  if (countPodFailures(state.canary) < minFailures) return null;
  const crashing = state.canary.pods.find(({ restartsSinceReady }) => restartsSinceReady >= CRASH_LOOP_RESTARTS);
  if (crashing && state.stable.restarts === 0)
    return `${describePodFailures(state)}. Pod ${crashing.name} is in a crash loop`;
  const odds = computeEvidenceScore(state.evidence, POD_TEST_SETTINGS);
  return odds < rollbackOdds
    ? null
    : `${describePodFailures(state)}. Evidence score ${formatEvidenceScore(odds)}; rollback threshold ${rollbackOdds}`;
};
