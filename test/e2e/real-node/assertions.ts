import { tailOf } from '../harness/action.ts';
import { at, listAt } from '../harness/json.ts';
import type { Sample } from './apps/client/client.ts';
import type { Release, Scene } from './scene.ts';

export const failedOf = (samples: readonly Sample[]): readonly Sample[] =>
  samples.filter(({ result }) => result !== '200');

/** Summarises the failed requests, for example as `44 of 2400 (timeout: 40, 502: 4)`. */
export const failuresText = (samples: readonly Sample[]): string => {
  const failed = failedOf(samples);
  const kinds = [...Map.groupBy(failed, ({ result }) => result)].map(([result, group]) => `${result}: ${group.length}`);
  return `${failed.length} of ${samples.length}${kinds.length === 0 ? '' : ` (${kinds.join(', ')})`}`;
};

export const outcomeOf = ({ run: { outputs } }: Release): string =>
  outputs['status'] === undefined ? 'killed' : `${outputs['status']}, ${outputs['reason-code']}`;

export const stepsOf = ({ run }: Release): number => listAt(run.result, 'steps').length;

/** Returns a count from the `result.harm` output, or null if the output does not have it. */
export const harmOf = (
  { run }: Release,
  field: 'canaryFailures' | 'canaryRequests' | 'canaryUnanswered',
): number | null => {
  const count = at(run.result, 'harm', field);
  return typeof count === 'number' ? count : null;
};

/** True if the report gives its count of failed requests as a lower bound. */
export const isLowerBound = ({ run }: Release): boolean => at(run.result, 'harm', 'isLowerBound') === true;

export const assertOutcome = ({ claim }: Scene, release: Release, expected: string): void => {
  const outcome = outcomeOf(release);
  claim(
    `${release.label} ends as ${expected}`,
    outcome === expected,
    outcome === expected ? outcome : `${outcome}: ${tailOf(release.run)}`,
  );
};

export const assertRolledBack = (
  scene: Scene,
  release: Release,
  maxSteps: number,
  reasonCode = 'metric-failed',
): void => {
  assertOutcome(scene, release, `rolled-back, ${reasonCode}`);
  const steps = stepsOf(release);
  scene.claim(`${release.label} gets no further than step ${maxSteps}`, steps <= maxSteps, `step ${steps}`);
};

export const assertNoFailures = ({ claim }: Scene, { label, samples }: Release): void =>
  claim(
    `no request fails during ${label}`,
    samples.length > 0 && failedOf(samples).length === 0,
    failuresText(samples),
  );

/**
 * Asserts that the report counts as many failed requests as the clients did. A count that is marked as a lower bound
 * may be smaller, but not 0.
 */
export const assertTrueHarm = ({ claim }: Scene, release: Release): void => {
  const [reported, observed] = [harmOf(release, 'canaryFailures'), failedOf(release.samples).length];
  const isAccurate =
    reported !== null && (isLowerBound(release) ? reported > 0 && reported <= observed : reported === observed);
  const text = `report: ${isLowerBound(release) ? 'at least ' : ''}${reported}, clients: ${observed}`;
  claim(`the failed-request count of ${release.label} is true`, observed > 0 && isAccurate, text);
};

/** Requests that hang are in none of the pods' counters, so the report estimates them from the weight. */
export const assertEstimatedHarm = ({ claim }: Scene, release: Release): void => {
  const [estimate, observed] = [harmOf(release, 'canaryUnanswered'), failedOf(release.samples).length];
  const isNear = estimate !== null && observed > 0 && Math.abs(estimate - observed) <= observed / 4;
  claim('the estimate of unanswered requests is within 25%', isNear, `report: about ${estimate}, clients: ${observed}`);
};

/**
 * Asserts that the job summary matches a pattern. The namespace is removed first, because it contains the case's name
 * and could match.
 */
export const assertReports = ({ claim }: Scene, { run }: Release, description: string, pattern: RegExp): void => {
  const match = pattern.exec(run.summary.replaceAll(/canary-e2e[\w-]*/g, ''));
  claim(`the report ${description}`, match !== null, match?.[0] ?? `no match for ${pattern}`);
};

export const assertAllOn = (
  { claim }: Scene,
  description: string,
  samples: readonly Sample[],
  version: string,
): void => {
  const others = samples.filter((sample) => sample.version !== version || sample.result !== '200');
  claim(
    description,
    samples.length > 0 && others.length === 0,
    `${samples.length - others.length} of ${samples.length} answered by ${version}`,
  );
};
