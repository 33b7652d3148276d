import type { RequestCounts } from '../../../base/model/evidence.ts';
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

/**
 * Counts the restarts and readiness failures of a version's pods. A pod is only tracked once it has been ready, because
 * many healthy pods restart while they wait for a sidecar or a database.
 */
const trackPodFailures = (before: PodFailureCounts, observedPods: readonly PodHealth[]): PodFailureCounts => {
  const trackedPods = new Map(before.pods.map((pod) => [pod.name, pod]));
  const pods: TrackedPod[] = [];
  let { restarts, readinessFailures, lastTerminationReason } = before;
  for (const { terminationReasons, createdAt: _createdAt, oomKills: _oomKills, ...pod } of observedPods) {
    const previous = trackedPods.get(pod.name);
    if (previous === undefined) {
      if (pod.isReady) pods.push({ ...pod, restartsSinceReady: 0, isCountedUnready: false });
      continue;
    }
    // Containers of one pod that restart together count as one event.
    const restartIncreases = pod.containerRestarts.map(
      (count, index) => count - (previous.containerRestarts[index] ?? count),
    );
    const newRestarts = Math.max(0, ...restartIncreases);
    const hasBecomeUnready =
      newRestarts === 0 && previous.isReady && (!pod.isReady || pod.readinessChangedAt !== previous.readinessChangedAt);
    // A crash first shows as an unready pod and later as a restart, so it must be counted only once.
    readinessFailures += Number(hasBecomeUnready) - Number(newRestarts > 0 && previous.isCountedUnready);
    restarts += newRestarts;
    if (newRestarts > 0) lastTerminationReason = terminationReasons[restartIncreases.indexOf(newRestarts)] ?? '';
    pods.push({
      ...pod,
      restartsSinceReady: previous.restartsSinceReady + newRestarts,
      isCountedUnready: !pod.isReady && newRestarts === 0 && (hasBecomeUnready || previous.isCountedUnready),
    });
  }
  return { pods, restarts, readinessFailures, lastTerminationReason };
};

/**
 * Adds one poll of both versions' pod restarts and readiness failures to the evidence. The canary's expected share of
 * them is the larger of its pod share and its traffic share (`share`, from 0 to 1). This is because some pod failures
 * scale with the pod count, and others with traffic.
 */
export const updatePodHealthEvidence = (
  state: PodsState,
  podsByVersion: Readonly<Record<VersionRole, readonly PodHealth[]>>,
  share: number,
  at: Ms,
): PodsState => {
  const stable = trackPodFailures(state.stable, podsByVersion.stable);
  const canary = trackPodFailures(state.canary, podsByVersion.canary);
  const [canaryPodCount, stablePodCount] = [state.canary.pods.length, state.stable.pods.length];
  const canaryShare = Math.max(share, canaryPodCount / Math.max(1, canaryPodCount + stablePodCount));
  const countNew = (part: number, before: PodFailureCounts, after: PodFailureCounts): RequestCounts => ({
    requests: part * NOMINAL_REQUEST_COUNT,
    failures: countPodFailures(after) - countPodFailures(before),
  });
  const [subject, reference] = [
    countNew(canaryShare, state.canary, canary),
    countNew(1 - canaryShare, state.stable, stable),
  ];
  let { evidence } = state;
  if (subject.failures + reference.failures > 0)
    evidence = updateEvidence(evidence, { step: 0, subject, reference }, POD_TEST_SETTINGS);
  return { ...state, at, needsRead: false, stable, canary, evidence };
};

const formatTimesCount = (count: number): string => (count === 1 ? 'once' : `${formatCount(count)} times`);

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

/** Explains why the canary's OOM kill, restarts or unreadiness require a rollback. Returns null if they do not. */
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
