// With `sticky`, only new clients follow a higher weight. If a service has few clients, all of them may stay on stable,
// and the canary could never be analysed. So each step in which the canary is idle starts a new round, in which the
// clients are split again.
import type { Rollout, StepRecord } from './rollout.ts';

/** An idle canary may still count this many requests in a step, because health probes are not subtracted exactly. */
const MAX_STRAY_REQUESTS = 2;

const wasCanaryIdleInStep = ({ weight, endedAt, metrics }: StepRecord): boolean => {
  const counts = metrics.flatMap(({ requests, minCanaryUserRequests }) =>
    requests === null ? [] : { ...requests, canary: minCanaryUserRequests ?? requests.canary },
  );
  return (
    weight > 0 &&
    endedAt !== null &&
    counts.some(({ stable }) => stable > 0) &&
    counts.every(({ canary }) => canary <= MAX_STRAY_REQUESTS)
  );
};

/** True if the current step began with a new round. */
export const wereClientsSplitForStep = (steps: readonly StepRecord[]): boolean => {
  const previousStep = steps.at(-2);
  return previousStep === undefined || wasCanaryIdleInStep(previousStep);
};

/** Returns how often the clients have been split again. */
export const getCookieGeneration = ({ record }: Pick<Rollout, 'record'>): number =>
  record.steps.filter(wasCanaryIdleInStep).length;
