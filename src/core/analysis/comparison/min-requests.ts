// Decides whether a step, or a whole rollout at low traffic, had the `min-requests` that a verdict needs.

import type { Evidence, UserCounts } from '../../../base/model/evidence.ts';
import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import type { MetricSpec } from '../../../base/model/metric-spec.ts';
import type { PlannedAnalysis } from '../../../base/model/plan.ts';
import { toReportedCounts } from '../../../base/model/reported-counts.ts';
import { formatCount, formatDuration, formatRate, formatVersionName } from '../../../base/util/format.ts';
import type { VersionRole } from '../../../base/util/units.ts';

interface RequestCountInput {
  readonly spec: Pick<MetricSpec, 'kind'>;
  readonly state: Pick<MetricState, 'step' | 'streams' | 'assumedScrapes'>;
  readonly evidence: Evidence;
  readonly hasLowTraffic?: boolean;
}

interface StepContext {
  readonly analysis: PlannedAnalysis;
  readonly versionUnderTest: VersionRole;
  readonly step?: number;
  readonly isLastStep: boolean;
}

const formatProbesNote = ({ assumedProbes }: UserCounts): string =>
  assumedProbes?.requests ? ', not counting possible probes' : '';

const buildPendingVerdict = (explanation: string): MetricVerdict => ({
  kind: 'pending',
  evidenceScore: null,
  explanation,
});

/**
 * Describes the shortage if a step has fewer than `min-requests` requests that could be compared with the other
 * version. Returns null if it has enough.
 */
const describeMissingStepRequests = (
  { state, evidence }: RequestCountInput,
  { versionUnderTest, analysis, step }: StepContext,
): string | null => {
  const { minRequests, ignoreFirstMs } = analysis;
  const reference = formatVersionName(versionUnderTest === 'canary' ? 'stable' : 'canary');
  const stepRequests = state.step[versionUnderTest].requests;
  const describeShortage = (count: number): string =>
    `${formatVersionName(versionUnderTest)} had ${formatCount(count)} of the ${formatCount(minRequests)} requests that a step needs`;
  if (stepRequests < minRequests)
    return `${describeShortage(stepRequests)}${formatProbesNote(state.step[versionUnderTest])}`;
  if (evidence.reference.requests === 0) return `${reference} had no requests to compare with`;
  const current =
    step === undefined ? evidence.starts.at(-1) : evidence.starts.find((start) => start.startStep === step);
  const analysedRequests = current?.testedCounts.requests ?? 0;
  if (analysedRequests >= minRequests) return null;
  if (ignoreFirstMs > 0)
    return `${describeShortage(analysedRequests)}, not counting the first ${formatDuration(ignoreFirstMs)} of each pod`;
  const countText = analysedRequests === 0 ? 'none' : `only ${formatCount(analysedRequests)}`;
  return `${countText} of the ${formatCount(stepRequests)} requests that ${formatVersionName(versionUnderTest)} had in this step could be compared with ${reference} yet`;
};

/**
 * A canary whose failure ratio is this high does not pass, even if there are too few requests to justify a rollback.
 */
const TOTAL_FAILURE_RATIO = 0.9;

const describeMissingRolloutRequests = (
  { spec, state, evidence }: RequestCountInput,
  { analysis: { minRequests } }: StepContext,
): string | null => {
  const { subject, reference } = evidence;
  const users = state.streams[0]?.total.canary ?? subject;
  // The evidence includes requests that may have been probes, which must not stand in for users.
  const comparedRequests =
    state.assumedScrapes === undefined ? subject.requests : Math.min(subject.requests, users.requests);
  if (comparedRequests === 0 && reference.requests === 0 && state.step.canary.requests === 0)
    return state.step.stable.requests > 0 ? 'only stable had user requests' : 'neither version had a user request';
  if (comparedRequests < minRequests || reference.requests === 0)
    return `only ${formatCount(comparedRequests)} canary requests could be compared with stable in the whole rollout${formatProbesNote(users)}, and the analysis needs ${formatCount(minRequests)}`;
  const failsAll =
    subject.failures >= TOTAL_FAILURE_RATIO * comparedRequests && 2 * reference.failures < reference.requests;
  const { failures, requests } = toReportedCounts(users);
  return spec.kind === 'counted' && failsAll
    ? `canary ${formatRate(failures, requests)}, but stable had too few requests for a comparison`
    : null;
};

/** Returns the verdict for a step without enough requests, or null if it has enough. */
export const checkMinRequests = (input: RequestCountInput, step: StepContext): MetricVerdict | null => {
  const stepShortage = describeMissingStepRequests(input, step);
  if (stepShortage === null) return null;
  if (input.hasLowTraffic !== true) return buildPendingVerdict(stepShortage);
  if (step.isLastStep) {
    const rolloutShortage = describeMissingRolloutRequests(input, step);
    return rolloutShortage === null ? null : buildPendingVerdict(rolloutShortage);
  }
  const stepRequests = formatCount(input.state.step.canary.requests);
  const explanation = `too little traffic to analyse this step (${stepRequests} canary requests). The whole rollout needs ${formatCount(step.analysis.minRequests)}`;
  return { kind: 'ignored', evidenceScore: null, explanation };
};
