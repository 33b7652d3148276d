// Decides whether a step, or a whole rollout at low traffic, had the `min-requests` that a verdict needs.

import type { Evidence, UserCounts } from '../../../base/model/evidence.ts';
import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import { formatCount, formatDuration, formatVersionName } from '../../../base/util/format.ts';
import { getOtherVersion } from '../../../base/util/units.ts';
import { buildVerdict } from './answer.ts';
import type { AnalysisContext } from './scored-metric.ts';

interface RequestCountInput {
  readonly state: Pick<MetricState, 'step' | 'streams' | 'assumedScrapes'>;
  readonly evidence: Evidence;
  readonly hasLowTraffic?: boolean;
}

const formatProbesNote = ({ assumedProbes }: UserCounts): string =>
  assumedProbes?.requests ? ', not counting possible probes' : '';

/** Counts by the test that began in `step`, or by the newest in a forecast or a backtest, which have no `step`. */
const countComparedInStep = ({ starts }: Evidence, step: number | undefined): number => {
  const test = step === undefined ? starts.at(-1) : starts.find(({ startStep }) => startStep === step);
  // A step's test begins with its first compared requests.
  return test === undefined ? 0 : test.testedCounts.requests;
};

/**
 * Describes the shortage if a step has fewer than `min-requests` requests that could be compared with the other
 * version, such as `the canary had 12 of the 20 requests that a step needs`. Returns null if it has enough.
 */
const describeMissingStepRequests = (
  { state, evidence }: RequestCountInput,
  { versionUnderTest, analysis, step }: AnalysisContext,
): string | null => {
  const { minRequests, ignoreFirstMs } = analysis;
  const subjectName = formatVersionName(versionUnderTest);
  const referenceName = formatVersionName(getOtherVersion(versionUnderTest));
  const describeShortage = (count: number): string =>
    `${subjectName} had ${formatCount(count)} of the ${formatCount(minRequests)} requests that a step needs`;
  const received = state.step[versionUnderTest];
  if (received.requests < minRequests) return `${describeShortage(received.requests)}${formatProbesNote(received)}`;
  if (evidence.reference.requests === 0) return `${referenceName} had no requests to compare with`;

  const comparedRequests = countComparedInStep(evidence, step);
  if (comparedRequests >= minRequests) return null;
  if (ignoreFirstMs > 0)
    return `${describeShortage(comparedRequests)}, not counting the first ${formatDuration(ignoreFirstMs)} of each pod`;
  // The requests have arrived, but wait for the reference's scrapes of the same period.
  const countText = comparedRequests === 0 ? 'none' : `only ${formatCount(comparedRequests)}`;
  const receivedText = `the ${formatCount(received.requests)} requests that ${subjectName} had in this step`;
  return `${countText} of ${receivedText} could be compared with ${referenceName} yet`;
};

/**
 * Describes the shortage if all steps together have fewer than `min-requests` compared requests, or none of stable.
 * Returns null if they have enough. Only the canary's steps may have low traffic, so the subject is the canary.
 */
const describeMissingRolloutRequests = (
  { state, evidence }: RequestCountInput,
  { analysis: { minRequests } }: AnalysisContext,
): string | null => {
  const { subject, reference } = evidence;
  // An analysed metric has a stream, and all of its streams count the same requests.
  const users = state.streams[0]?.total.canary ?? subject;
  // The evidence includes requests that may have been probes, which must not stand in for users.
  const hasAssumedProbes = state.assumedScrapes !== undefined;
  const comparedRequests = hasAssumedProbes ? Math.min(subject.requests, users.requests) : subject.requests;
  const isNothingCompared = comparedRequests === 0 && reference.requests === 0;
  if (isNothingCompared && state.step.canary.requests === 0)
    return state.step.stable.requests > 0 ? 'only stable had user requests' : 'neither version had a user request';
  const hasEnough = comparedRequests >= minRequests;
  if (hasEnough && reference.requests === 0) return 'stable had no user request to compare the canary with';
  if (hasEnough) return null;
  const compared = `only ${formatCount(comparedRequests)} canary requests could be compared with stable`;
  const needed = `the analysis needs ${formatCount(minRequests)}`;
  return `${compared} in the whole rollout${formatProbesNote(users)}, and ${needed}`;
};

/**
 * Returns null if the step has enough requests, and otherwise `pending`. At low traffic, a step with too few is
 * `ignored` instead, and the last step also gives null if all steps together have enough.
 */
export const checkMinRequests = (input: RequestCountInput, context: AnalysisContext): MetricVerdict | null => {
  const stepShortage = describeMissingStepRequests(input, context);
  if (stepShortage === null) return null;
  if (input.hasLowTraffic !== true) return buildVerdict('pending', stepShortage);
  if (!context.isLastStep) return buildVerdict('ignored', describeLowTraffic(input, context));
  const rolloutShortage = describeMissingRolloutRequests(input, context);
  return rolloutShortage === null ? null : buildVerdict('pending', rolloutShortage);
};

const describeLowTraffic = ({ state }: RequestCountInput, { analysis }: AnalysisContext): string => {
  const stepRequests = formatCount(state.step.canary.requests);
  const shortage = `too little traffic to analyse this step (${stepRequests} canary requests)`;
  return `${shortage}. The whole rollout needs ${formatCount(analysis.minRequests)}`;
};
