import { formatLogTail } from '../harness/action.ts';
import { getArrayAtPath, getValueAtPath } from '../harness/json.ts';
import type { RequestSample } from './apps/client/client.ts';
import type { CaseNamespace, ObservedRelease } from './scene.ts';

export const selectFailedSamples = (samples: readonly RequestSample[]): readonly RequestSample[] =>
  samples.filter(({ result }) => result !== '200');

/** Summarises the failed requests, for example as `44 of 2400 (timeout: 40, 502: 4)`. */
export const formatSampleFailures = (samples: readonly RequestSample[]): string => {
  const failed = selectFailedSamples(samples);
  const kinds = [...Map.groupBy(failed, ({ result }) => result)].map(([result, group]) => `${result}: ${group.length}`);
  return `${failed.length} of ${samples.length}${kinds.length === 0 ? '' : ` (${kinds.join(', ')})`}`;
};

export const formatReleaseOutcome = ({ run: { outputs } }: ObservedRelease): string =>
  outputs['status'] === undefined ? 'killed' : `${outputs['status']}, ${outputs['reason-code']}`;

export const countReleaseSteps = ({ run }: ObservedRelease): number => getArrayAtPath(run.result, 'steps').length;

/** Returns a count from the `result.harm` output, or null if the output does not have it. */
export const getReportedHarm = (
  { run }: ObservedRelease,
  field: 'canaryFailures' | 'canaryRequests' | 'canaryUnanswered',
): number | null => {
  const count = getValueAtPath(run.result, 'harm', field);
  return typeof count === 'number' ? count : null;
};

/** True if the report gives its count of failed requests as a lower bound. */
export const isHarmLowerBound = ({ run }: ObservedRelease): boolean =>
  getValueAtPath(run.result, 'harm', 'isLowerBound') === true;

export const expectReleaseOutcome = ({ claim }: CaseNamespace, release: ObservedRelease, expected: string): void => {
  const outcome = formatReleaseOutcome(release);
  claim(
    `${release.label} ends as ${expected}`,
    outcome === expected,
    outcome === expected ? outcome : `${outcome}: ${formatLogTail(release.run)}`,
  );
};

export const expectRolledBackByStep = (
  scene: CaseNamespace,
  release: ObservedRelease,
  maxSteps: number,
  reasonCode = 'metric-failed',
): void => {
  expectReleaseOutcome(scene, release, `rolled-back, ${reasonCode}`);
  const steps = countReleaseSteps(release);
  scene.claim(`${release.label} gets no further than step ${maxSteps}`, steps <= maxSteps, `step ${steps}`);
};

export const expectNoFailedSamples = ({ claim }: CaseNamespace, { label, samples }: ObservedRelease): void =>
  claim(
    `no request fails during ${label}`,
    samples.length > 0 && selectFailedSamples(samples).length === 0,
    formatSampleFailures(samples),
  );

/**
 * Asserts that the report counts as many failed requests as the clients did. A count that is marked as a lower bound
 * may be smaller, but not 0.
 */
export const expectAccurateHarm = ({ claim }: CaseNamespace, release: ObservedRelease): void => {
  const [reported, observed] = [
    getReportedHarm(release, 'canaryFailures'),
    selectFailedSamples(release.samples).length,
  ];
  const isAccurate =
    reported !== null && (isHarmLowerBound(release) ? reported > 0 && reported <= observed : reported === observed);
  const text = `report: ${isHarmLowerBound(release) ? 'at least ' : ''}${reported}, clients: ${observed}`;
  claim(
    `the report's failed-request count for ${release.label} matches the clients' count`,
    observed > 0 && isAccurate,
    text,
  );
};

/** Requests that hang are in none of the pods' counters, so the report estimates them from the weight. */
export const expectEstimatedHarm = ({ claim }: CaseNamespace, release: ObservedRelease): void => {
  const [estimate, observed] = [
    getReportedHarm(release, 'canaryUnanswered'),
    selectFailedSamples(release.samples).length,
  ];
  const isNear = estimate !== null && observed > 0 && Math.abs(estimate - observed) <= observed / 4;
  claim('the estimate of unanswered requests is within 25%', isNear, `report: about ${estimate}, clients: ${observed}`);
};

/**
 * Asserts that the job summary matches a pattern. The namespace is removed first, because it contains the case's name
 * and could match.
 */
export const expectReportMatches = (
  { claim }: CaseNamespace,
  { run }: ObservedRelease,
  description: string,
  pattern: RegExp,
): void => {
  const match = pattern.exec(run.summary.replaceAll(/canary-e2e[\w-]*/g, ''));
  claim(`the report ${description}`, match !== null, match?.[0] ?? `no match for ${pattern}`);
};

export const expectAllServedByVersion = (
  { claim }: CaseNamespace,
  description: string,
  samples: readonly RequestSample[],
  version: string,
): void => {
  const others = samples.filter((sample) => sample.version !== version || sample.result !== '200');
  claim(
    description,
    samples.length > 0 && others.length === 0,
    `${samples.length - others.length} of ${samples.length} answered by ${version}`,
  );
};
